//! The user's cache of unpacked images.
//!
//! Invariant: an image gets its name in the cache only when it is verified, complete and on the disk. A changed image gets another name.

use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use util::files::{cache, named};

use crate::paths::remove;
use crate::spec::Config;
use crate::{CONFIG, ROOT, UnpackError, layer, layout};

/// Raise this when the same image is unpacked or verified differently, so that the trees of older releases are not used.
const FORMAT: u32 = 3;

/// The files that the image in this archive or folder consists of.
pub fn files(file: &Path) -> Vec<PathBuf> {
    if file.is_dir() { layout::files(file) } else { vec![file.to_owned()] }
}

/// Where the image in this archive or folder is unpacked.
pub fn place(file: &Path) -> io::Result<PathBuf> {
    let file = file.canonicalize().map_err(|error| named(file, error))?;
    let mut state = DefaultHasher::new();
    for source in files(&file) {
        // Reproducible builds and `cp -p` keep the modification time. Nothing can keep the change time.
        let stamp = fs::metadata(source)
            .map(|file| (file.ino(), file.len(), file.mtime(), file.ctime(), file.ctime_nsec()));
        stamp.ok().hash(&mut state);
    }
    Ok(cache().join(format!("images/v{FORMAT}-{:016x}", state.finish())))
}

/// The `STOPSIGNAL` of the image that is unpacked at this place.
pub fn stop_signal(place: &Path) -> Option<String> {
    serde_json::from_slice::<Config>(&fs::read(place.join(CONFIG)).ok()?).ok()?.stop_signal
}

/// Unpacks an image to its place, unless it is there.
pub fn unpack(file: &Path) -> Result<(), UnpackError> {
    File::open(file).map_err(UnpackError::Absent)?;
    unpack_to(file, &place(file).map_err(UnpackError::Absent)?)
}

pub(crate) fn unpack_to(file: &Path, place: &Path) -> Result<(), UnpackError> {
    let is_unpacked = || place.join(CONFIG).is_file() && place.join(ROOT).is_dir();
    if is_unpacked() {
        return Ok(());
    }
    let images = place.parent().unwrap_or(place);
    let unwritable = |error| UnpackError::Cache(named(images, error));
    fs::create_dir_all(images).map_err(unwritable)?;
    // One process unpacks at a time, so whatever is in `partial` was left by one that was killed.
    let lock = File::create(images.join("lock")).map_err(unwritable)?;
    lock.lock().map_err(unwritable)?;
    if is_unpacked() {
        return Ok(());
    }
    let partial = images.join("partial");
    remove(&partial).map_err(unwritable)?;
    let unpacked = unpack_in(file, &partial).and_then(|made| publish(&made, place).map_err(unwritable));
    // The next call tries again if this fails.
    let _ = remove(&partial);
    unpacked
}

/// Returns the directory below `work` that holds the result.
fn unpack_in(file: &Path, work: &Path) -> Result<PathBuf, UnpackError> {
    let made = work.join("image");
    let extracted = work.join("archive");
    let root = made.join(ROOT);
    fs::create_dir_all(&root).and_then(|()| fs::create_dir(&extracted)).map_err(UnpackError::Cache)?;
    let image = if file.is_dir() {
        layout::read(file)?
    } else {
        layer::extract_archive(file, &extracted)?;
        layout::read(&extracted)?
    };
    for layer in &image.layers {
        layer::apply(layer, &root)?;
    }
    let config = serde_json::to_vec(&image.config).map_err(io::Error::from);
    config.and_then(|config| fs::write(made.join(CONFIG), config)).map_err(UnpackError::Cache)?;
    remove(&extracted).map_err(UnpackError::Cache)?;
    Ok(made)
}

fn publish(made: &Path, place: &Path) -> io::Result<()> {
    // Otherwise a crash of the host could leave empty files under the final name.
    nix::unistd::syncfs(File::open(made)?)?;
    remove(place)?;
    fs::rename(made, place)
}
