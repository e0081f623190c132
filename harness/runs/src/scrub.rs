//! Removes the secrets that a store was given from the files that its run has left: nodes log their options, and copy their configuration.
//!
//! Invariant: this happens before the judge reads the files, so no verdict or page quotes a secret. It follows no link, and leaves
//! the inputs of the run as they are. A store that names no private variable or file costs no search of its data.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex::Regex;
use rundir::audit::START_FILES;
use rundir::layout::PLAN;
use rundir::withheld::Reason;
use stores::environment::{self, Secret, Secrets};
use stores::node_directory::SHARED;
use suite::SystemUse;
use util::files::{self, named};

use crate::{RESOLVED, Runner};

/// What a replay reads. None of these files has a secret from the environment.
const INPUTS: [&str; 6] = [PLAN, RESOLVED, "suite.yaml", "env.json", "store", START_FILES];
const BLOCK_BYTES: u64 = 1 << 20;
/// A larger file is a program or an archive, and no configuration.
const PRIVATE_FILE_BYTES_MAX: u64 = 256 << 10;
/// What stands for a secret that no variable has. It sorts after the reference of one that has.
const WITHHELD: &str = "{withheld}";

/// A name and its value in YAML, TOML, JSON or code. A value without quotes is one word, which ends the line and is no expression.
static SETTING: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?mR)([A-Za-z0-9_.-]+)["']?[ \t]*[=:][ \t]*(?:"([^"\n]+)"|'([^'\n]+)'|([^ \t\r\n"'.,;(\[{]+)[ \t]*$)"#)
        .expect("a valid pattern")
});

/// What the files of a run must not hold.
#[derive(Default)]
pub(crate) struct Scrub {
    secrets: Secrets,
    /// The contents of the private files.
    contents: Vec<Vec<u8>>,
}

impl Runner {
    /// Removes the secrets of a store from the directory of a run or a trial that has ended.
    pub fn scrub(&self, system: &SystemUse, directory: &Path) -> io::Result<()> {
        Scrub::new(self, system, directory).clean_run(directory)
    }
}

impl Scrub {
    pub(crate) fn new(runner: &Runner, system: &SystemUse, directory: &Path) -> Self {
        let Some(store) = system.described.as_deref() else { return Self::default() };
        let carried = runner.carried(store, system);
        let referenced = system.referenced_variables();
        let mut secrets = Vec::new();
        for name in &carried.withheld.variables {
            let value = std::env::var(name).unwrap_or_default();
            if referenced.contains(name) || environment::is_private(name, &value) {
                secrets.extend(Secret::all_in(&value, &environment::reference(name)));
            }
        }
        let mut contents = Vec::new();
        for (file, _) in carried.withheld.files.iter().filter(|(_, reason)| **reason != Reason::Size) {
            let path = store.folder.join(file);
            let is_small =
                path.metadata().is_ok_and(|about| (1..=PRIVATE_FILE_BYTES_MAX).contains(&about.len()));
            if let Some(bytes) = is_small.then(|| fs::read(&path).ok()).flatten() {
                secrets.extend(secrets_of_file(&String::from_utf8_lossy(&bytes)));
                contents.push(bytes);
            }
        }
        if !secrets.is_empty() {
            // A text of the plan is public anyway, and the records need it: it may be the name of a fault, or of the store.
            let plan = fs::read_to_string(directory.join(PLAN)).unwrap_or_default();
            secrets.retain(|secret| !plan.contains(secret.text()));
        }
        Self { secrets: Secrets::new(secrets), contents }
    }

    pub(crate) fn mask(&self, message: &str) -> String {
        self.secrets.mask_text(message).into_owned()
    }

    pub(crate) fn clean_run(&self, directory: &Path) -> io::Result<()> {
        // Commands and client programs write there, and they have the whole environment.
        let of_commands = Self { secrets: environment::secrets().clone(), contents: Vec::new() };
        of_commands.files_to_clean(&directory.join(SHARED)).try_for_each(|file| of_commands.clean(&file))?;
        let outputs = entries(directory).filter(|path| !INPUTS.iter().any(|input| path.ends_with(input)));
        outputs.flat_map(|output| self.files_to_clean(&output)).try_for_each(|file| self.clean(&file))
    }

    /// Empties the folder of a saved cluster if it holds a secret. Nodes could not start from masked data, and a kept suite would
    /// commit the original.
    pub(crate) fn discard_if_affected(&self, saved: &Path) -> io::Result<()> {
        if self.files_to_clean(saved).next().is_none() {
            return Ok(());
        }
        fs::remove_dir_all(saved).and_then(|()| fs::create_dir(saved)).map_err(|error| named(saved, error))
    }

    /// The files at or below a path that hold a secret, or are copies of a private file.
    fn files_to_clean(&self, top: &Path) -> impl Iterator<Item = PathBuf> + use<'_> {
        let has_work = self.secrets.longest().is_some() || !self.contents.is_empty();
        let mut open = Vec::from_iter(has_work.then(|| top.to_owned()));
        std::iter::from_fn(move || {
            while let Some(path) = open.pop() {
                let Ok(about) = path.symlink_metadata() else { continue };
                if about.is_dir() {
                    open.extend(entries(&path));
                } else if about.is_file() && (self.is_copy(&path) || self.has_secret(&path).unwrap_or(false))
                {
                    return Some(path);
                }
            }
            None
        })
    }

    fn is_copy(&self, file: &Path) -> bool {
        let Ok(about) = file.metadata() else { return false };
        let mut alike = self.contents.iter().filter(|content| content.len() as u64 == about.len());
        alike.any(|content| fs::read(file).is_ok_and(|bytes| bytes == *content))
    }

    /// Reads the file in blocks, because the data of a node may be large.
    fn has_secret(&self, file: &Path) -> io::Result<bool> {
        let Some(overlap) = self.secrets.longest() else { return Ok(false) };
        let file = File::open(file)?;
        let mut block = Vec::new();
        while (&file).take(BLOCK_BYTES).read_to_end(&mut block)? > 0 {
            if self.secrets.are_in(&block) {
                return Ok(true);
            }
            block.drain(..block.len().saturating_sub(overlap));
        }
        Ok(false)
    }

    fn clean(&self, file: &Path) -> io::Result<()> {
        if self.is_copy(file) {
            return fs::remove_file(file).map_err(|error| named(file, error));
        }
        let bytes = fs::read(file).map_err(|error| named(file, error))?;
        files::replace(file, &self.secrets.mask(&bytes))
    }
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path())
}

/// The secrets that can be told from the other text of a private file.
fn secrets_of_file(text: &str) -> Vec<Secret> {
    let settings = SETTING.captures_iter(text).filter_map(|found| {
        let name = found[1].replace(['-', '.'], "_");
        // A store's code is full of variables named `key`.
        let is_secret = environment::names_a_secret(&name) && !name.eq_ignore_ascii_case("key");
        found.iter().skip(2).flatten().next().filter(|_| is_secret).map(|value| value.as_str())
    });
    let token = Some(text.trim()).filter(|text| !text.contains(char::is_whitespace));
    let values = settings.chain(token).filter(|value| environment::is_private("", value));
    assigned_secrets(text)
        .into_iter()
        .chain(values.flat_map(|value| Secret::all_in(value, WITHHELD)))
        .collect()
}

/// The values of the lines such as `DB_PASSWORD=...`, with which a file of variables sets its secrets.
fn assigned_secrets(text: &str) -> Vec<Secret> {
    let assignments =
        text.lines().filter_map(|line| line.trim().trim_start_matches("export ").split_once('='));
    let is_name = |name: &str| name.bytes().all(|byte| matches!(byte, b'A'..=b'Z' | b'0'..=b'9' | b'_'));
    assignments
        .map(|(name, value)| (name, value.trim_matches(['"', '\''])))
        .filter(|(name, _)| is_name(name) && environment::names_a_secret(name))
        .filter(|(name, value)| environment::is_distinctive(value) && environment::is_private(name, value))
        .flat_map(|(name, value)| Secret::all_in(value, &environment::reference(name)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const PRIVATE: &str = "PORT=port-8000\nexport DB_PASSWORD='open-sesame'\nKEY=message\n";

    fn scrub() -> Scrub {
        Scrub { secrets: Secrets::new(secrets_of_file(PRIVATE)), contents: vec![PRIVATE.into()] }
    }

    #[test]
    fn secrets_are_masked_and_copies_removed_in_the_outputs_of_a_run_alone() {
        let place = tempfile::tempdir().unwrap();
        let at = |name: &str| place.path().join(name);
        let padding = "x".repeat(BLOCK_BYTES as usize - 4);
        ["run/nodes/n1", "run/start-files"].iter().for_each(|name| fs::create_dir_all(at(name)).unwrap());
        for (name, text) in [
            ("run/nodes/n1/wal", &*format!("{padding}open-sesame")),
            ("run/nodes/n1/stderr.log", "message at port-8000: open-sesame"),
            ("run/nodes/n1/prod.env", PRIVATE),
            ("run/start-files/wal", "open-sesame"),
            ("outside", "open-sesame"),
        ] {
            fs::write(at(name), text).unwrap();
        }
        std::os::unix::fs::symlink(at("outside"), at("run/nodes/n1/link")).unwrap();
        scrub().clean_run(&at("run")).unwrap();
        let read = |name: &str| fs::read_to_string(at(name)).unwrap();
        assert!(read("run/nodes/n1/wal") == format!("{padding}{{environment:DB_PASSWORD}}"));
        assert_eq!(read("run/nodes/n1/stderr.log"), "message at port-8000: {environment:DB_PASSWORD}");
        assert!(!at("run/nodes/n1/prod.env").exists());
        assert_eq!([read("run/start-files/wal"), read("outside")], ["open-sesame"; 2]);
    }

    #[test]
    fn a_secret_is_found_in_the_usual_formats_but_not_in_code() {
        let mask = |file: &str, text| Secrets::new(secrets_of_file(file)).mask_text(text).into_owned();
        for file in [
            "API_KEY = \"open-sesame\" # ours",
            "db:\r\n  root-password: open-sesame\r\n",
            r#"{"user": "kv", "password": "open-sesame"}"#,
            "open-sesame\n",
        ] {
            assert_eq!(mask(file, "with open-sesame"), "with {withheld}", "{file}");
        }
        let code = "key = 'register-1'\ntoken = self.next_token\nsecret = read_secret()\nname: open-sesame";
        assert_eq!(mask(code, code), code);
    }

    #[test]
    fn a_saved_cluster_with_a_secret_is_discarded() {
        for (text, files_left) in [("harmless", 1), ("requirepass open-sesame", 0)] {
            let saved = tempfile::tempdir().unwrap();
            fs::write(saved.path().join("conf"), text).unwrap();
            scrub().discard_if_affected(saved.path()).unwrap();
            assert_eq!(fs::read_dir(saved.path()).unwrap().count(), files_left, "{text}");
        }
    }
}
