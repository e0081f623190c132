//! Runs the program of a node from a container image, without a daemon and without root.
//!
//! An image is unpacked once, into the user's cache. Each start of a node gets a new writable layer over it, as a new container does.
//! Invariant: nothing in an image can make raftcheck write outside of that cache. Deliberately absent: registries, and more than one
//! user id in a container.

mod enter;
mod layer;
mod layout;

use std::hash::{DefaultHasher, Hash, Hasher};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

use basics::files::{cache, named};
pub use enter::enter;

/// The files of an unpacked image, and its configuration.
const ROOT: &str = "root";
const CONFIG: &str = "config.json";

/// Where the image in this archive or folder is unpacked. A changed file gets another place.
pub fn place(file: &Path) -> io::Result<PathBuf> {
    let described = |path: PathBuf| {
        fs::metadata(path).ok().map(|file| (file.ino(), file.len(), file.mtime(), file.mtime_nsec()))
    };
    let file = file.canonicalize().map_err(|error| named(file, error))?;
    let mut state = DefaultHasher::new();
    [file.clone(), file.join("index.json"), file.join("manifest.json")].map(described).hash(&mut state);
    Ok(cache().join(format!("images/{:016x}", state.finish())))
}

/// Unpacks an image to its place, unless it is there.
pub fn unpack(file: &Path) -> io::Result<()> {
    let place = place(file)?;
    if place.exists() {
        return Ok(());
    }
    let images = place.parent().unwrap_or(&place);
    fs::create_dir_all(images).map_err(|error| named(images, error))?;
    let (made, blobs) = (tempfile::tempdir_in(images)?, tempfile::tempdir_in(images)?);
    let layout =
        if file.is_dir() { file } else { layer::extract(file, blobs.path()).map(|()| blobs.path())? };
    let (config, layers) = layout::read(layout)?;
    let root = made.path().join(ROOT);
    fs::create_dir(&root)?;
    layers.iter().try_for_each(|one| layer::apply(one, &root))?;
    fs::write(made.path().join(CONFIG), serde_json::to_vec(&config)?)?;
    // Another raftcheck may have been faster.
    fs::rename(made.path(), &place).or_else(|error| if place.exists() { Ok(()) } else { Err(error) })
}
