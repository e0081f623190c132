//! Finds the name by which a new suite file can use the store of a suite that was read or recorded.
//!
//! Invariant: a described store stays as it was recorded, even if its file has changed since.

use std::fs;
use std::path::PathBuf;

use stores::described::Description;

use super::entries::Registry;
use super::model::SystemUse;
use super::{is_yaml, read_store, registries};

impl SystemUse {
    /// The word after `use:`, and a registry that knows it. The word is a name, or the absolute path of a store file.
    pub fn word_and_registry(&self) -> (String, Registry) {
        let registry = registries::registry();
        let shipped = registry.system(&self.system).and_then(|known| known.description);
        match self.described.as_deref() {
            Some(own) if shipped.is_none_or(|shipped| shipped.folder != own.folder) => {
                let word = file_of(own).display().to_string();
                let registry = registries::with_store(registry, &word, own.clone());
                (word, registry)
            }
            _ => (self.system.clone(), registry),
        }
    }
}

/// The file in the folder of a store that has its name. One that has not changed is preferred.
fn file_of(description: &Description) -> PathBuf {
    let folder = &description.folder;
    let files = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    files
        .filter(|path| is_yaml(path))
        .filter_map(|path| Some((read_store("", &fs::read(&path).ok()?, folder).ok()?, path)))
        .filter(|(store, _)| store.name == description.name)
        .max_by_key(|(store, _)| store == description)
        .map_or_else(|| folder.join(format!("{}.yaml", description.name)), |(_, path)| path)
}
