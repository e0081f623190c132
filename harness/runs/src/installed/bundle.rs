//! Finds the small files that a store needs beside its store file. `carried` copies the public ones into a run directory.
//!
//! Invariant: only files that the store names are taken, and those that they import. Hidden files, private keys and links that leave
//! the folder never are. The result depends neither on git nor on permissions, because it is a part of the fingerprint.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Component, Path, PathBuf};

use rundir::withheld::Reason;
use serde_json::Value;
use stores::described::Description;
use stores::environment;
use suite::SystemUse;

pub(super) const FILE_BYTES_MAX: u64 = 256 << 10;
/// A folder with more files, or more bytes, is installed and not written by hand.
const FILES_MAX: usize = 64;
const BYTES_MAX: u64 = 1 << 20;

type Files = BTreeSet<PathBuf>;

/// The files of a store, by their paths from its folder.
#[derive(Debug, Default)]
pub(super) struct Bundle {
    pub(super) files: Files,
    /// The other files and folders that it names.
    pub(super) left_out: BTreeMap<PathBuf, Reason>,
}

/// The store file, the small files that it names, and those that they import.
pub(super) fn needed(store: &Description, system: &SystemUse) -> Bundle {
    let word = system.word_and_registry().0;
    let path = Path::new(&word);
    let own = if path.is_absolute() { path.file_name() } else { None };
    let Some(own) = own else {
        let files = suite::shipped::files(&store.name).map(|(name, _)| name.into()).collect();
        return Bundle { files, ..Bundle::default() };
    };
    let mut packing =
        Packing { folder: &store.folder, files: [own.into()].into(), left_out: BTreeMap::new(), bytes: 0 };
    let mut is_module = false;
    for word in &words_of_store(store, system) {
        let below = word
            .strip_prefix("{folder}/")
            .or_else(|| Path::new(word).strip_prefix(&store.folder).ok()?.to_str());
        match below {
            Some(path) => packing.add_all(Path::new(path)),
            None if is_module => packing.add_module(Path::new(""), word, "py"),
            None => packing.add(Path::new(word)),
        }
        is_module = word == "-m";
    }
    Bundle { files: packing.files, left_out: packing.left_out }
}

/// The words of a store file and of its chosen settings. Any of them may name a file.
pub(super) fn words_of_store(store: &Description, system: &SystemUse) -> Vec<String> {
    let is_separator = |sign: char| sign.is_whitespace() || "\"'=:,;()".contains(sign);
    texts_of_store(store, system)
        .iter()
        .flat_map(|text| text.split(is_separator))
        .map(str::to_owned)
        .collect()
}

/// The texts of a store file and the values of its settings. Each word of a command is one of them.
pub(super) fn texts_of_store(store: &Description, system: &SystemUse) -> Vec<String> {
    let mut texts: Vec<String> = system.options().rules.into_iter().map(|(_, value)| value).collect();
    texts.extend(system.programs.values().flat_map(|version| version.settings.values().cloned()));
    collect_texts(serde_json::json!(store), &mut texts);
    texts.iter().map(|text| environment::expand(text).into_owned()).collect()
}

fn collect_texts(value: Value, texts: &mut Vec<String>) {
    match value {
        Value::String(text) => texts.push(text),
        Value::Array(items) => items.into_iter().for_each(|item| collect_texts(item, texts)),
        Value::Object(fields) => {
            let used =
                fields.into_iter().filter(|(key, _)| !matches!(key.as_str(), "about" | "name" | "folder"));
            used.for_each(|(_, field)| collect_texts(field, texts));
        }
        _ => {}
    }
}

pub(super) fn words(line: &str) -> impl Iterator<Item = &str> {
    line.split(|sign: char| !sign.is_alphanumeric() && !"._-/".contains(sign))
}

struct Packing<'a> {
    folder: &'a Path,
    files: Files,
    left_out: BTreeMap<PathBuf, Reason>,
    bytes: u64,
}

impl Packing<'_> {
    /// Takes a small file, and what it imports.
    fn add(&mut self, file: &Path) {
        let Some(file) = self.inside(file) else { return self.leave_out(file, Reason::Location) };
        if self.files.contains(&file) {
            return;
        }
        let path = self.folder.join(&file);
        let is_small = |about: &fs::Metadata| {
            about.is_file() && about.len() <= FILE_BYTES_MAX.min(BYTES_MAX - self.bytes)
        };
        let Some(bytes) = path.metadata().ok().filter(is_small).and_then(|_| fs::read(&path).ok()) else {
            return self.leave_out(&file, Reason::Size);
        };
        let text = String::from_utf8_lossy(&bytes);
        if text.contains("PRIVATE KEY-----") {
            return self.leave_out(&file, Reason::PrivateKey);
        }
        if self.files.len() >= FILES_MAX {
            return self.leave_out(&file, Reason::Size);
        }
        self.bytes = BYTES_MAX.min(self.bytes + bytes.len() as u64);
        self.files.insert(file.clone());
        let (Some(beside), Some(ending)) =
            (file.parent(), file.extension().and_then(|ending| ending.to_str()))
        else {
            return;
        };
        let imports = |line: &&str| {
            words(line)
                .any(|word| ["import", "require", "require_relative", "source", "include"].contains(&word))
        };
        for name in text.lines().filter(imports).flat_map(words).filter(|name| !name.is_empty()) {
            self.add(&beside.join(name));
            self.add_module(beside, name, ending);
        }
    }

    /// Notes a file that is not taken. Most words of a store name no file, and an absolute path belongs to the host.
    fn leave_out(&mut self, file: &Path, reason: Reason) {
        let file: PathBuf = file.components().filter(|part| *part != Component::CurDir).collect();
        if file.is_relative() && self.folder.join(&file).is_file() && !self.files.contains(&file) {
            self.left_out.insert(file, reason);
        }
    }

    /// Takes `name.ENDING`, or the package of that name.
    fn add_module(&mut self, beside: &Path, name: &str, ending: &str) {
        self.add(&beside.join(format!("{name}.{ending}")));
        let package = beside.join(name.split('.').next().unwrap_or_default());
        let is_source = |file: &PathBuf| file.extension().is_some_and(|own| own == ending);
        if package != beside {
            self.below(&package).iter().filter(|file| is_source(file)).for_each(|file| self.add(file));
        }
    }

    /// Takes a file, or the files of a small folder.
    fn add_all(&mut self, path: &Path) {
        self.add(path);
        let files = self.below(path);
        files.iter().for_each(|file| self.add(file));
        let entries = fs::read_dir(self.folder.join(path)).into_iter().flatten().flatten();
        let entries = Vec::from_iter(entries.map(|entry| path.join(entry.file_name())));
        if !files.is_empty() {
            let refused = Vec::from_iter(entries.iter().filter(|entry| self.inside(entry).is_none()));
            refused.into_iter().for_each(|entry| self.leave_out(entry, Reason::Location));
        } else if !entries.is_empty() && path.file_name().is_some() {
            let reason = if self.inside(path).is_some() { Reason::Size } else { Reason::Location };
            self.left_out.insert(path.to_owned(), reason);
        }
    }

    /// The files below a folder. None if it has too many.
    fn below(&self, folder: &Path) -> Vec<PathBuf> {
        let mut open = Vec::from_iter(self.inside(folder));
        let mut files = Vec::new();
        while files.len() <= FILES_MAX
            && let Some(folder) = open.pop()
        {
            for entry in fs::read_dir(self.folder.join(&folder)).into_iter().flatten().flatten() {
                let list =
                    if entry.file_type().is_ok_and(|kind| kind.is_dir()) { &mut open } else { &mut files };
                list.extend(self.inside(&folder.join(entry.file_name())));
            }
        }
        if files.len() <= FILES_MAX { files } else { Vec::new() }
    }

    fn inside(&self, path: &Path) -> Option<PathBuf> {
        inside(self.folder, path)
    }
}

/// The path without `./`, if it leads to something below the folder that is neither hidden nor installed.
pub(super) fn inside(folder: &Path, path: &Path) -> Option<PathBuf> {
    let path: PathBuf = path.components().filter(|part| *part != Component::CurDir).collect();
    let is_plain = |part| matches!(part, Component::Normal(name) if !name.as_encoded_bytes().starts_with(b".") && name != "__pycache__");
    let is_installed = |part: &Path| folder.join(part).join("pyvenv.cfg").exists();
    let real = folder.join(&path).canonicalize().ok()?;
    let is_inside = real != folder && real.starts_with(folder) && path.components().all(is_plain);
    (is_inside && !path.ancestors().any(is_installed)).then_some(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_files_that_a_store_names_are_carried_and_secrets_are_not() {
        let place = tempfile::tempdir().unwrap();
        let folder = place.path().canonicalize().unwrap();
        let store = "name: kv\nstart: python3 node.py {folder}/conf {folder}/.env {folder}/venv/bin/kv big.jar ../outside link\n\
                     client: { port: 1, read: { get: /notes.txt }, write: { put: /, body: '{value}' } }\n";
        let large = "x".repeat(1 << 20);
        let key = "-----BEGIN PRIVATE KEY-----";
        let files = [
            ("kv.yaml", store),
            ("node.py", "import os, helper\nfrom pkg.log import Log\nprint('unused')"),
            ("helper.py", "import node"),
            ("unused.py", ""),
            ("pkg/log.py", ""),
            ("conf/a.conf", ""),
            ("conf/server.key", key),
            (".env", ""),
            ("notes.txt", ""),
            ("big.jar", &large),
            ("venv/pyvenv.cfg", ""),
            ("venv/bin/kv", ""),
        ];
        for (name, text) in files {
            fs::create_dir_all(folder.join(name).parent().unwrap()).unwrap();
            fs::write(folder.join(name), text).unwrap();
        }
        std::os::unix::fs::symlink(concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml"), folder.join("link"))
            .unwrap();
        let store = suite::read_store("kv.yaml", store.as_bytes(), &folder).unwrap();
        let registry = suite::with_store(suite::registry(), "./kv.yaml", store.clone());
        let text = "version: 1\nname: s\nsystem: { use: ./kv.yaml }\nsteps: [kill: n1]\n";
        let system = suite::read("s.yaml", text.as_bytes(), &[], &registry).unwrap().system;
        let carried = ["conf/a.conf", "helper.py", "kv.yaml", "node.py", "pkg/log.py"];
        let bundle = needed(&store, &system);
        assert_eq!(bundle.files, carried.map(PathBuf::from).into());
        let left_out = [
            (".env", Reason::Location),
            ("big.jar", Reason::Size),
            ("conf/server.key", Reason::PrivateKey),
            ("link", Reason::Location),
            ("venv/bin/kv", Reason::Location),
        ];
        assert_eq!(bundle.left_out, left_out.map(|(file, reason)| (file.into(), reason)).into());
    }
}
