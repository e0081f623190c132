//! Other versions of the store that nodes can run: where their programs are, and which nodes they change.
//!
//! A path is what it is in a shell: relative to the working directory, or the name of a command. Invariant: what is handed to a
//! cluster was found; what was not found comes with the command that gets it, if the suite names one.

use std::env;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use cluster::programs::Programs;
use stores::environment::expand;
use stores::system::{NodeId, Unavailable};
use stores::version::Version;

use super::model::SystemUse;

impl SystemUse {
    /// The versions of the suite, and who runs which.
    pub fn find_programs(&self) -> Result<Programs, Unavailable> {
        let mut programs = Programs { first: self.program.clone(), ..Programs::default() };
        for (name, version) in &self.programs {
            // An interpreter runs a script that is not executable.
            let script = |path: &Path| std::path::absolute(path).ok().filter(|path| path.is_file());
            let find = |path: &PathBuf| {
                let found = find(path).or_else(|| self.described.as_ref().and_then(|_| script(path)));
                found.ok_or_else(|| Unavailable {
                    what: format!("the program `{name}` is missing: there is no {}", path.display()),
                    fix: version
                        .get
                        .clone()
                        .unwrap_or_else(|| "put it there, or name another one".to_owned()),
                })
            };
            let mut found = self.as_settings(&Version {
                path: version.path.as_ref().map(find).transpose()?,
                ..version.clone()
            });
            found.settings.values_mut().for_each(|value| *value = expand(value).into_owned());
            programs.others.insert(name.clone(), found);
        }
        Ok(programs)
    }

    fn as_settings(&self, version: &Version) -> Version {
        self.described.iter().fold(version.clone(), |version, store| store.version_as_settings(version))
    }

    /// The store with the settings of another version as its own.
    pub fn in_version(&self, version: &Version) -> Self {
        let mut system = Self { programs: Default::default(), program: Default::default(), ..self.clone() };
        system.rules.iter_mut().for_each(|rules| rules.set.extend(self.as_settings(version).settings));
        system
    }

    /// The nodes whose start a version changes.
    pub fn nodes_with(&self, version: &Version) -> Vec<NodeId> {
        let (Ok(system), version) = (self.build(), self.as_settings(version)) else { return Vec::new() };
        (1..=self.nodes).map(NodeId).filter(|node| system.takes_version(*node, &version)).collect()
    }

    /// Whether a version has only the settings that the store has anyway.
    pub fn is_own_version(&self, version: &Version) -> bool {
        let version = self.as_settings(version);
        version.path.is_none()
            && version.settings.iter().all(|(name, value)| self.setting(name) == Some(value))
    }
}

/// The executable that a shell would start.
pub fn find(path: &Path) -> Option<PathBuf> {
    let is_program = |path: &PathBuf| {
        path.metadata().is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
    };
    let places = if path.components().count() > 1 || path.is_absolute() {
        vec![path.to_owned()]
    } else {
        env::split_paths(&env::var_os("PATH")?).map(|place| place.join(path)).collect()
    };
    places.into_iter().find(is_program).and_then(|path| std::path::absolute(path).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_are_found_as_in_a_shell() {
        let shell = find(Path::new("sh")).expect("a shell");
        assert!(shell.is_absolute() && shell.ends_with("sh"));
        assert_eq!(find(&shell), Some(shell.clone()));
        assert_eq!(find(Path::new("Cargo.toml")), None, "the working directory is not searched");
        assert_eq!(find(Path::new("./Cargo.toml")), None, "it cannot be executed");
        assert_eq!(find(shell.parent().expect("a directory")), None);
    }
}
