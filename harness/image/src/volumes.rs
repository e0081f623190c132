//! The volumes of an image, each as a folder in the data directory of a node.
//!
//! Invariant: a new volume has all files of the image durably, or it does not exist. The store would not be to blame for their loss.

use std::collections::HashMap;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileTypeExt, MetadataExt, symlink};
use std::path::{Path, PathBuf};

use nix::sys::stat::Mode;

use crate::paths::{inside, is_directory, normalized, remove};

/// Leaves room for a suffix within the 255 bytes of a file name.
const NAME_LENGTH_MAX: usize = 248;

#[derive(Debug)]
pub(crate) struct Volume {
    /// Its place in the container, without links, and relative to the root.
    pub(crate) path: PathBuf,
    /// Its folder in the data directory.
    pub(crate) folder: String,
}

/// The volumes of an unpacked image, in the order of mounting: outer ones come first.
pub(crate) fn of_image(image: &Path, declared: &[String]) -> io::Result<Vec<Volume>> {
    let mut volumes = Vec::new();
    for text in declared {
        let place = inside(image, &normalized(text.as_ref()))?;
        let path = place.strip_prefix(image).map_err(io::Error::other)?.to_owned();
        let is_reserved = ["", "dev"].map(Path::new).contains(&path.as_path())
            || path.starts_with("proc")
            || path.starts_with("sys");
        if !is_reserved {
            let mut folder = format!("volume-{}", text.trim_matches('/').replace('/', "-"));
            folder.truncate(folder.floor_char_boundary(NAME_LENGTH_MAX));
            volumes.push(Volume { path, folder });
        }
    }
    volumes.sort_by(|one, other| one.path.cmp(&other.path).then_with(|| one.folder.cmp(&other.folder)));
    volumes.dedup_by(|one, other| one.path == other.path);
    for position in 0..volumes.len() {
        let wanted = volumes[position].folder.clone();
        if volumes[..position].iter().any(|earlier| earlier.folder == wanted) {
            let mut numbered = (2..=volumes.len()).map(|number| format!("{wanted}-{number}"));
            let free = numbered.find(|name| volumes.iter().all(|other| other.folder != *name));
            volumes[position].folder = free.unwrap_or(wanted);
        }
    }
    Ok(volumes)
}

/// Creates the folders that `data` lacks, and fills them with the files of the image, as Docker does.
///
/// They are filled in `staging`, a directory in `data`. It exists until they are durable, so an interrupted call is repeated.
pub(crate) fn create_missing(
    volumes: &[Volume],
    image: &Path,
    data: &Path,
    staging: &Path,
) -> io::Result<()> {
    let missing: Vec<&Volume> = volumes.iter().filter(|volume| !data.join(&volume.folder).exists()).collect();
    if missing.is_empty() && !staging.exists() {
        return Ok(());
    }
    fs::create_dir_all(staging)?;
    for volume in missing {
        let source = image.join(&volume.path);
        let draft = staging.join(&volume.folder);
        remove(&draft)?;
        let mount_points = volumes.iter().map(|other| image.join(&other.path)).collect();
        let mut copy = TreeCopy { mount_points, originals: HashMap::new(), unsynced: Vec::new() };
        if is_directory(&source) {
            copy.directory(&source, &draft)?;
        } else {
            fs::create_dir(&draft)?;
        }
        copy.unsynced.iter().try_for_each(|path| sync(path))?;
        fs::rename(&draft, data.join(&volume.folder))?;
    }
    sync(data)?;
    remove(staging)?;
    sync(data)
}

fn sync(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// Copies a directory with its modes, times and links. No link is followed.
struct TreeCopy {
    /// The files below these belong to other volumes.
    mount_points: Vec<PathBuf>,
    /// The copy of each inode so far, for hard links.
    originals: HashMap<u64, PathBuf>,
    unsynced: Vec<PathBuf>,
}

impl TreeCopy {
    fn directory(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        fs::create_dir(to)?;
        for entry in fs::read_dir(from)? {
            let entry = entry?;
            self.entry(&entry.path(), &to.join(entry.file_name()))?;
        }
        self.finish(to, &fs::metadata(from)?)
    }

    fn entry(&mut self, from: &Path, to: &Path) -> io::Result<()> {
        let about = fs::symlink_metadata(from)?;
        if self.mount_points.iter().any(|place| place == from) {
            fs::create_dir(to)
        } else if about.is_dir() {
            self.directory(from, to)
        } else if about.is_symlink() {
            symlink(fs::read_link(from)?, to)
        } else if about.file_type().is_fifo() {
            Ok(nix::unistd::mkfifo(to, Mode::from_bits_truncate(about.mode()))?)
        } else if let Some(original) = self.originals.get(&about.ino()) {
            fs::hard_link(original, to)
        } else {
            self.originals.insert(about.ino(), to.to_owned());
            fs::copy(from, to)?;
            self.finish(to, &about)
        }
    }

    fn finish(&mut self, copy: &Path, original: &fs::Metadata) -> io::Result<()> {
        self.unsynced.push(copy.to_owned());
        File::open(copy)?.set_modified(original.modified()?)?;
        fs::set_permissions(copy, original.permissions())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn volumes(image: &Path, declared: &[&str]) -> Vec<Volume> {
        of_image(image, &declared.iter().map(ToString::to_string).collect::<Vec<_>>()).unwrap()
    }

    #[test]
    fn outer_volumes_come_first_and_no_two_share_a_folder() {
        let image = tempfile::tempdir().unwrap();
        symlink("/z", image.path().join("link")).unwrap();
        let mut declared = ["/link/in", "/x-y", "/x/y/", "/x/y", "/x/y/2", "/z", "/", "/sys/fs", "/../up"];
        for _ in 0..2 {
            let found = volumes(image.path(), &declared);
            let found: Vec<String> =
                found.iter().map(|volume| format!("{} {}", volume.path.display(), volume.folder)).collect();
            let expected = [
                "up volume-..-up",
                "x/y volume-x-y",
                "x/y/2 volume-x-y-2",
                "x-y volume-x-y-3",
                "z volume-z",
                "z/in volume-link-in",
            ];
            assert_eq!(found, expected);
            declared.reverse();
        }
    }

    #[test]
    fn a_volume_is_filled_once_and_an_interrupted_copy_is_repeated() {
        let image = tempfile::tempdir().unwrap();
        let data = tempfile::tempdir().unwrap();
        let image = image.path();
        let data = data.path();
        fs::create_dir_all(image.join("db/log")).unwrap();
        fs::write(image.join("db/seed"), "seed").unwrap();
        fs::write(image.join("db/log/first"), "first").unwrap();
        symlink("/nowhere", image.join("db/link")).unwrap();
        let staging = data.join("staging");
        fs::create_dir_all(staging.join("volume-db")).unwrap();
        fs::write(staging.join("volume-db/seed"), "se").unwrap();
        let volumes = volumes(image, &["/db", "/db/log", "/new"]);
        let read = |path: &str| fs::read_to_string(data.join(path)).ok();

        create_missing(&volumes, image, data, &staging).unwrap();
        assert_eq!(read("volume-db/seed").unwrap(), "seed");
        assert_eq!(read("volume-db-log/first").unwrap(), "first");
        assert_eq!(read("volume-db/log/first"), None);
        assert_eq!(fs::read_link(data.join("volume-db/link")).unwrap(), Path::new("/nowhere"));
        assert!(data.join("volume-new").is_dir() && !staging.exists());

        fs::remove_file(data.join("volume-db/seed")).unwrap();
        fs::remove_dir_all(data.join("volume-db-log")).unwrap();
        create_missing(&volumes, image, data, &staging).unwrap();
        assert_eq!(read("volume-db/seed"), None);
        assert_eq!(read("volume-db-log/first").unwrap(), "first");
    }
}
