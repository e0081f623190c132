//! The first part of a fingerprint: a checksum of a store's file, its settings, and the programs and files that its sources name.
//!
//! Invariant: the result never changes for the same store, because earlier releases have stored it as the whole fingerprint.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader};
use std::num::NonZero;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use crc32fast::Hasher;
use ring::pbkdf2;
use stores::described::Description;
use suite::SystemUse;

use super::bundle;

/// The store and its settings, with the values of their variables. It is a key in memory, and never written.
pub(super) fn configuration(system: &SystemUse) -> String {
    let values = system.referenced_variables().into_iter().map(std::env::var_os);
    format!("{}{:?}", recorded_configuration(system), Vec::from_iter(values))
}

fn recorded_configuration(system: &SystemUse) -> String {
    let name = system.described.as_ref().map_or(&system.system, |store| &store.name);
    serde_json::json!([name, system.rules, system.settings]).to_string()
}

/// A digest of the values of the variables that the settings refer to, if there are any. It is slow, because they may be passwords.
pub(super) fn digest_of_variables(system: &SystemUse) -> Option<u32> {
    const ROUNDS: NonZero<u32> = NonZero::new(50_000).unwrap();
    let names = Some(system.referenced_variables()).filter(|names| !names.is_empty())?;
    let values = Vec::from_iter(names.iter().map(|name| std::env::var(name).unwrap_or_default())).join("\0");
    let (salt, mut digest) = (recorded_configuration(system), [0; 4]);
    pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, ROUNDS, salt.as_bytes(), values.as_bytes(), &mut digest);
    Some(u32::from_be_bytes(digest))
}

/// `is_output` leaves out a file that the nodes write, such as their pid file.
pub(super) fn checksum_of_store(system: &SystemUse, is_output: &dyn Fn(&Path) -> bool) -> u32 {
    let mut sums: Vec<u32> = match system.described.as_deref() {
        Some(store) => files_of(store, system)
            .iter()
            .filter(|file| !is_output(file))
            .filter_map(|file| checksum(file).ok())
            .collect(),
        // The bundled node is a part of this program.
        None => vec![crc32fast::hash(env!("CARGO_PKG_VERSION").as_bytes())],
    };
    sums.sort_unstable();
    let mut hasher = Hasher::new();
    hasher.update(recorded_configuration(system).as_bytes());
    for sum in sums {
        hasher.update(&sum.to_le_bytes());
    }
    hasher.finalize()
}

fn files_of(store: &Description, system: &SystemUse) -> BTreeSet<PathBuf> {
    let mut files = BTreeSet::new();
    for source in bundle::needed(store, system).files {
        let source = store.folder.join(source);
        files.extend(named_in(&source, &store.folder));
        files.insert(source);
    }
    for word in bundle::words_of_store(store, system) {
        files.extend(file_named(&word, &store.folder));
    }
    files.retain(|file| file.extension().is_none_or(|extension| extension != "log"));
    files
}

/// The files of the store's folder whose names stand in a source file, such as its configuration or the binary that it starts.
fn named_in(source: &Path, folder: &Path) -> Vec<PathBuf> {
    // A comment of the store file may name any file, and the file's own words are looked up anyway.
    if suite::is_yaml(source) {
        return Vec::new();
    }
    let text = fs::read_to_string(source).unwrap_or_default();
    let names: BTreeSet<&str> = bundle::words(&text).map(|word| word.trim_start_matches('/')).collect();
    let places = [folder, source.parent().unwrap_or(folder)];
    let candidates = names.into_iter().flat_map(|name| places.map(|place| place.join(name)));
    candidates.filter(|path| path.is_file()).collect()
}

/// The file that a word of a store file stands for: a file in its folder, or a program elsewhere.
fn file_named(word: &str, folder: &Path) -> Option<PathBuf> {
    let path = folder.join(word.strip_prefix("{folder}/").unwrap_or(word));
    if path.is_file() && (path.starts_with(folder) || is_program(&path)) {
        return Some(path);
    }
    if word.contains('/') {
        return None;
    }
    let search_path = std::env::var_os("PATH")?;
    std::env::split_paths(&search_path).map(|place| place.join(word)).find(|path| is_program(path))
}

fn is_program(path: &Path) -> bool {
    let is_archive = path.extension().is_some_and(|extension| extension == "jar" || extension == "tar");
    path.metadata().is_ok_and(|file| file.is_file() && (is_archive || file.permissions().mode() & 0o111 != 0))
}

pub(super) fn checksum(path: &Path) -> io::Result<u32> {
    let mut reader = BufReader::with_capacity(1 << 16, File::open(path)?);
    let mut hasher = Hasher::new();
    loop {
        let block = reader.fill_buf()?;
        if block.is_empty() {
            return Ok(hasher.finalize());
        }
        hasher.update(block);
        let length = block.len();
        reader.consume(length);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STORE: &str = "# See notes.md.\nname: kv\nstart: sh start.sh {folder}/server.jar\n\
                         client: { port: 1, read: { get: /k }, write: { put: /k, body: '{value}' } }\n";

    /// The checksum of a store in a new folder, after one of its files got this content.
    fn checksum_with(changed: &str, content: &str) -> u32 {
        let place = tempfile::tempdir().unwrap();
        let folder = place.path().canonicalize().unwrap();
        let large = "x".repeat(2 << 20);
        let files = [
            ("kv.yaml", STORE),
            ("start.sh", "exec \"$(dirname \"$0\")/engine\" --config tuning.conf 2>>server.log"),
            ("engine", &large),
            ("server.jar", &large),
            ("tuning.conf", "sync = always"),
            (changed, content),
        ];
        for (name, text) in files {
            fs::write(folder.join(name), text).unwrap();
        }
        let store = suite::read_store("kv.yaml", STORE.as_bytes(), &folder).unwrap();
        let registry = suite::with_store(suite::registry(), "./kv.yaml", store);
        let text = "version: 1\nname: s\nsystem: { use: ./kv.yaml }\nsteps: [kill: n1]\n";
        checksum_of_store(&suite::read("s.yaml", text.as_bytes(), &[], &registry).unwrap().system, &|_| false)
    }

    #[test]
    fn only_the_files_that_a_store_names_change_its_checksum() {
        let original = checksum_with("summary.md", "");
        for unrelated in ["summary.md", "notes.md", "server.log"] {
            assert_eq!(checksum_with(unrelated, "news"), original, "{unrelated}");
        }
        for part in ["start.sh", "engine", "server.jar", "tuning.conf"] {
            assert_ne!(checksum_with(part, "fixed"), original, "{part}");
        }
    }
}
