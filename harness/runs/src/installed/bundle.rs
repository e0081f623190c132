//! Puts the store file, and the small files that it needs, into the folder `store` of a run directory. So the run can travel.
//!
//! Invariant: only files that the store names are taken, and those that they import. Hidden files, private keys and links that leave
//! the folder never are, because run directories get published.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use parking_lot::Mutex;
use rundir::layout::RunDir;
use serde_json::Value;
use stores::described::Description;
use suite::SystemUse;

use crate::Runner;

const FOLDER: &str = "store";
const FILE_BYTES_MAX: u64 = 256 << 10;
/// A folder with more files, or more bytes, is installed and not written by hand.
const FILES_MAX: usize = 64;
const BYTES_MAX: u64 = 1 << 20;

/// The files of each store so far, by its folder and its name. They are named from the folder on.
#[derive(Debug, Default)]
pub(super) struct Lists(Mutex<BTreeMap<(PathBuf, String), Arc<Files>>>);

type Files = BTreeSet<PathBuf>;

impl Runner {
    /// Copies the files of a described store into a run directory, unless it has a copy already. A failure is
    /// only logged, because the run is useful without the copy.
    pub fn carry_store(&self, system: &SystemUse, dir: &RunDir) {
        let Some(store) = system.described.as_deref() else { return };
        if dir.file(FOLDER).exists() {
            return;
        }
        let mut lists = self.builds.lists.0.lock();
        let key = (store.folder.clone(), store.name.clone());
        let files = Arc::clone(lists.entry(key).or_insert_with(|| Arc::new(needed(store, system))));
        drop(lists);
        let copy = |file: &PathBuf| -> io::Result<()> {
            let to = dir.file(FOLDER).join(file);
            to.parent().map_or(Ok(()), fs::create_dir_all)?;
            fs::copy(store.folder.join(file), to).map(drop)
        };
        if let Err(error) = files.iter().try_for_each(copy) {
            tracing::info!("{} has no whole copy of its store: {error}", dir.path().display());
        }
    }
}

/// The store file, the small files that it names, and those that they import.
pub(super) fn needed(store: &Description, system: &SystemUse) -> Files {
    let word = system.word_and_vocabulary().0;
    let path = Path::new(&word);
    let own = if path.is_absolute() { path.file_name() } else { None };
    let Some(own) = own else {
        return suite::shipped::files(&store.name).map(|(name, _)| name.into()).collect();
    };
    let mut packing = Packing { folder: &store.folder, files: [own.into()].into(), bytes: 0 };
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
    packing.files
}

/// The words of a store file and of its chosen settings. Any of them may name a file.
pub(super) fn words_of_store(store: &Description, system: &SystemUse) -> Vec<String> {
    let mut texts: Vec<String> = system.options().rules.into_iter().map(|(_, value)| value).collect();
    collect_texts(serde_json::json!(store), &mut texts);
    let is_separator = |sign: char| sign.is_whitespace() || "\"'=:,;()".contains(sign);
    texts.iter().flat_map(|text| text.split(is_separator)).map(str::to_owned).collect()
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
    bytes: u64,
}

impl Packing<'_> {
    /// Takes a small file, and what it imports.
    fn add(&mut self, file: &Path) {
        let Some(file) = self.inside(file).filter(|file| !self.files.contains(file)) else { return };
        let path = self.folder.join(&file);
        let is_small = |about: &fs::Metadata| {
            about.is_file() && about.len() <= FILE_BYTES_MAX.min(BYTES_MAX - self.bytes)
        };
        let Some(bytes) = path.metadata().ok().filter(is_small).and_then(|_| fs::read(&path).ok()) else {
            return;
        };
        let text = String::from_utf8_lossy(&bytes);
        if text.contains("PRIVATE KEY-----") || self.files.len() >= FILES_MAX {
            return;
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
        self.below(path).iter().for_each(|file| self.add(file));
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

    /// The path without `./`, if it leads to something below the folder that is neither hidden nor installed.
    fn inside(&self, path: &Path) -> Option<PathBuf> {
        let path: PathBuf = path.components().filter(|part| *part != Component::CurDir).collect();
        let is_plain = |part| matches!(part, Component::Normal(name) if !name.as_encoded_bytes().starts_with(b".") && name != "__pycache__");
        let is_installed = |part: &Path| self.folder.join(part).join("pyvenv.cfg").exists();
        let real = self.folder.join(&path).canonicalize().ok()?;
        let is_inside =
            real != self.folder && real.starts_with(self.folder) && path.components().all(is_plain);
        (is_inside && !path.ancestors().any(is_installed)).then_some(path)
    }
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
        let vocabulary = suite::with_store(suite::vocabulary(), "./kv.yaml", store.clone());
        let text = "version: 1\nname: s\nsystem: { use: ./kv.yaml }\nsteps: [kill: n1]\n";
        let system = suite::read("s.yaml", text.as_bytes(), &[], &vocabulary).unwrap().system;
        let carried = ["conf/a.conf", "helper.py", "kv.yaml", "node.py", "pkg/log.py"];
        assert_eq!(needed(&store, &system), carried.map(PathBuf::from).into());
    }
}
