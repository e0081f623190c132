//! What another version changes in the start of a described node.
//!
//! A path is the value of the setting `program`, if the nodes are started with one. Otherwise it takes the place of the program in
//! the command of the role that holds the data, and of each role that runs the same program.

use std::path::Path;

use super::fill::{PlaceholderValues, fill_command};
use super::{Described, Description, placeholders};
use crate::ids::NodeId;
use crate::version::Version;

/// The setting that a path stands for.
const PROGRAM: &str = "program";
const SHELLS: [&str; 3] = ["sh", "bash", "dash"];
/// The other programs that run a script which a later word names.
const INTERPRETERS: [&str; 9] = ["env", "python", "pypy", "java", "node", "ruby", "perl", "php", "lua"];

fn is_among(program: &Path, names: &[&str]) -> bool {
    let name = program.file_name().unwrap_or_default().to_string_lossy();
    names.contains(&name.trim_end_matches(|sign: char| sign.is_ascii_digit() || sign == '.'))
}

/// The position of the word that `path` stands for: the script of an interpreter if that has the same extension, or else the first
/// word. Only a shell can replace a shell.
fn place_of_program(words: &[String], folder: &Path, path: &Path) -> Option<usize> {
    let runs_scripts = |program: &Path| is_among(program, &SHELLS) || is_among(program, &INTERPRETERS);
    let first = Path::new(words.first()?);
    if !runs_scripts(first) || runs_scripts(path) {
        return Some(0);
    }
    let script = (1..words.len()).find(|at| folder.join(&words[*at]).is_file());
    let script = script.filter(|at| Path::new(&words[*at]).extension() == path.extension());
    script.or((!is_among(first, &SHELLS)).then_some(0))
}

/// The command with `path` as its program.
pub(super) fn with_program(mut words: Vec<String>, folder: &Path, path: &Path) -> Vec<String> {
    if let Some(at) = place_of_program(&words, folder, path) {
        words[at] = path.display().to_string();
    }
    words
}

impl Description {
    /// The version under `upgrade`. Its path starts at the folder of the store file, unless it is the name of a command.
    pub fn old_version(&self) -> Option<Version> {
        let mut old = self.upgrade.clone()?.from;
        let is_command = |path: &Path| path.components().count() == 1 && !self.folder.join(path).exists();
        old.path = old.path.map(|path| if is_command(&path) { path } else { self.folder.join(path) });
        (!old.is_empty()).then_some(old)
    }

    /// Turns the path of a version into a setting, if the nodes are started with a setting for their program.
    pub fn version_as_settings(&self, mut version: Version) -> Version {
        let is_setting = self.settings.iter().any(|setting| setting.name == PROGRAM && setting.is_open);
        if let Some(path) = version.path.take_if(|_| is_setting && self.starts_with_setting(PROGRAM)) {
            version.settings.insert(PROGRAM.to_owned(), path.display().to_string());
        }
        version
    }

    /// Why the nodes cannot be started in this version, if they cannot.
    pub fn mistake_in_version(&self, version: &Version) -> Option<String> {
        if let Some(role) =
            version.role.as_ref().filter(|name| self.roles.iter().all(|role| role.name != **name))
        {
            return Some(format!("{} has no role `{role}`", self.name));
        }
        let version = self.version_as_settings(version.clone());
        let known = Vec::from_iter(self.settings.iter().map(|setting| setting.name.as_str()));
        if let Some(name) = version.settings.keys().find(|name| !known.contains(&name.as_str())) {
            let advice = match known.join("`, `").as_str() {
                "" => "Declare it under `settings`".to_owned(),
                names => format!("Its settings are `{names}`"),
            };
            return Some(format!("{} has no setting `{name}`. {advice}", self.name));
        }
        let settings = Vec::from_iter(version.settings.clone());
        if let Err(mistake) = Described::new(self.clone(), &settings) {
            return Some(mistake);
        }
        if let Some(name) = version.settings.keys().find(|name| self.promise_follows(name)) {
            return Some(format!(
                "`{name}` decides what the store promises, so it cannot differ between versions"
            ));
        }
        if let Some(name) = version.settings.keys().find(|name| !self.is_started_with(name)) {
            return Some(format!(
                "`{name}` is in no command, file, variable or image of a node, so it changes no node"
            ));
        }
        let defaults = self
            .settings
            .iter()
            .filter_map(|setting| Some((setting.name.clone(), setting.values.first()?.clone())));
        let values = defaults.chain([("folder".to_owned(), self.folder.display().to_string())]).collect();
        let mut last_nodes = self.roles.iter().scan(0, |count: &mut u16, role| {
            *count += role.nodes.max(1);
            Some(*count)
        });
        let takes = |node| self.takes_version(NodeId(node), &version, &values);
        (!version.is_empty() && !takes(1) && !last_nodes.any(takes)).then(|| match &version.path {
            Some(path) => format!(
                "the command of a node has no program that {} could replace. Add `settings: {{ program: {{ default: PATH }} }}` \
                 to the store file, and write `{{program}}` in that command",
                path.display()
            ),
            None => format!("the start of that role does not depend on `{version}`"),
        })
    }

    /// Whether a version can choose this setting.
    fn is_started_with(&self, setting: &str) -> bool {
        let mut images = self.parts().flat_map(|part| &part.image);
        self.starts_with_setting(setting)
            || images.any(|image| placeholders(&image.file).any(|found| found.name == setting))
    }

    /// Whether the version changes the start of this node. `values` are the settings in force.
    pub(super) fn takes_version(&self, node: NodeId, version: &Version, values: &PlaceholderValues) -> bool {
        let part = self.of(node);
        let program = |part: &Description, path: &Path| {
            let words =
                fill_command(part, part.services.first().map_or(&part.start, |first| &first.start), values);
            Some(words[place_of_program(&words, &self.folder, path)?].clone())
        };
        let takes_path = |path: &Path| {
            let own = program(part, path);
            own.is_some() && (version.role.is_some() || own == program(self.data(), path))
        };
        version.role.as_ref().is_none_or(|role| role == self.role_name(node))
            && (version.settings.keys().any(|name| part.is_started_with(name))
                || version.path.as_deref().is_some_and(takes_path))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_replaces_the_program_and_not_its_interpreter() {
        let replaced = |command: &str, path: &str| {
            let words = command.split(' ').map(str::to_owned).collect();
            with_program(words, env!("CARGO_MANIFEST_DIR").as_ref(), path.as_ref()).join(" ")
        };
        assert_eq!(replaced("./kv build.rs", "/old"), "/old build.rs");
        assert_eq!(replaced("python3 -B build.rs n1", "/old.rs"), "python3 -B /old.rs n1");
        assert_eq!(replaced("python3 -B build.rs n1", "/wrapper"), "/wrapper -B build.rs n1");
        assert_eq!(replaced("python3 build.rs", "/venv/bin/python3.12"), "/venv/bin/python3.12 build.rs");
        assert_eq!(replaced("sh -c server", "/old"), "sh -c server");
    }
}
