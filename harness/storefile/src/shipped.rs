//! The store files that the program carries: everything in `stores/files`. Suites name them like built-in stores.
//!
//! The store `x` is `x.yaml`, with the programs `x-node.*` and `x-client.*`. Programs must be files to run, so they are written to
//! the user's cache directory before the first run.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::{fs, io};

use stores::FILES;
use stores::described::Description;
use stores::system::Unavailable;

use super::read_store;

/// The names of all stores.
pub fn names() -> impl Iterator<Item = &'static str> {
    FILES.iter().filter_map(|(file, _)| file.strip_suffix(".yaml"))
}

/// The names and texts of the files of a store. Its description is the first.
pub fn files(store: &str) -> impl Iterator<Item = (&'static str, &'static str)> {
    [".yaml", "-node.", "-client."].into_iter().filter_map(move |ending| {
        FILES
            .iter()
            .copied()
            .find(|(file, _)| file.strip_prefix(store).is_some_and(|rest| rest.starts_with(ending)))
    })
}

/// The description of a store. A test makes sure that each can be read.
pub fn description(store: &str) -> Option<Description> {
    let (file, text) = files(store).next()?;
    read_store(file, text.as_bytes(), &folder(store)).ok()
}

/// Writes the files of a store to its folder, if it is one that the program carries.
pub fn unpack(store: &Description) -> Result<(), Unavailable> {
    if !is_folder_of(&store.name, &store.folder) {
        return Ok(());
    }
    let write = |(file, text): (&str, &str)| -> io::Result<()> {
        let path = store.folder.join(file);
        if fs::read(&path).is_ok_and(|there| there == text.as_bytes()) {
            return Ok(());
        }
        fs::create_dir_all(&store.folder)?;
        util::files::replace(&path, text.as_bytes())
    };
    files(&store.name).try_for_each(write).map_err(|error| Unavailable {
        what: format!("the files of {} cannot be written to {}: {error}", store.name, store.folder.display()),
        fix: "set XDG_CACHE_HOME to a directory that you can write to".to_owned(),
    })
}

/// Whether this is the folder of a store that the program carries.
pub fn is_folder_of(store: &str, path: &Path) -> bool {
    path == folder(store)
}

/// The name depends on the content, so two releases do not disturb each other.
fn folder(store: &str) -> PathBuf {
    let mut content = DefaultHasher::new();
    files(store).for_each(|file| file.hash(&mut content));
    util::files::cache().join(format!("{store}-{:016x}", content.finish()))
}
