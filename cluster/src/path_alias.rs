//! A second path, without special characters, for a directory such as `~/My Projects & more`.
//!
//! Nodes put their paths into shell scripts and configuration files, where a space or an `&` names another file. No quoting fits
//! all of these languages, so the nodes get a path that needs none.
//!
//! Invariant: the second paths lie in a file system of the sandbox, which covers an empty directory. So nothing of the host is hidden,
//! and nothing is left. Outside of a sandbox, or on a host without such a directory, a path stays as it is.

use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::{fs, io};

use nix::mount::{MsFlags, mount};
use parking_lot::Mutex;
use stores::described::is_plain_path;

/// Directories that most hosts have, and leave empty.
const PLACES: [&str; 8] =
    ["/srv", "/mnt", "/media", "/var/empty", "/var/opt", "/var/local", "/usr/local/src", "/usr/local/games"];

static MOUNTS_ARE_PRIVATE: AtomicBool = AtomicBool::new(false);
/// The second path of each directory that has one.
static MADE: Mutex<Vec<(PathBuf, PathBuf)>> = Mutex::new(Vec::new());
static STORE_FOLDERS: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

/// Says that this process is inside a sandbox.
pub(crate) fn allow() {
    MOUNTS_ARE_PRIVATE.store(true, Ordering::Relaxed);
}

pub(crate) fn is_in_sandbox() -> bool {
    MOUNTS_ARE_PRIVATE.load(Ordering::Relaxed)
}

/// The folders that [`folder`] was asked about inside the sandbox. The nodes must be able to reach them.
pub(crate) fn store_folders() -> Vec<PathBuf> {
    STORE_FOLDERS.lock().clone()
}

/// The directory of a run. It is mounted at its second path, so that a node that resolves links finds no special character either.
pub(crate) fn directory(path: &Path) -> io::Result<PathBuf> {
    second_path(path, |second| {
        fs::create_dir(second)?;
        Ok(mount(Some(path), second, None::<&str>, MsFlags::MS_BIND | MsFlags::MS_REC, None::<&str>)?)
    })
}

/// The folder of a store file. Its second path leads through a link, so that `..` means what it means in the first.
pub fn folder(path: &Path) -> io::Result<PathBuf> {
    if is_in_sandbox() {
        STORE_FOLDERS.lock().push(path.to_owned());
    }
    let has_special_name = |part: &&Path| part.file_name().is_some_and(|name| !is_plain_path(name.as_ref()));
    let special = if path.is_dir() { path.ancestors().find(has_special_name) } else { None };
    let Some(special) = special else {
        return Ok(path.to_owned());
    };
    let mut second = second_path(special, |second| std::os::unix::fs::symlink(special, second))?;
    second.extend(path.components().skip(special.components().count()));
    Ok(second)
}

/// Notes a second path that was made elsewhere, for [`of_user`].
pub(crate) fn note(first: &Path, second: &Path) {
    let first = of_user(first);
    MADE.lock().insert(0, (first, second.to_owned()));
}

/// A path as the user knows it, for messages. A second path exists only inside the sandbox.
pub(crate) fn of_user(path: &Path) -> PathBuf {
    let made = MADE.lock();
    let known = made.iter().find_map(|(first, second)| Some(first.join(path.strip_prefix(second).ok()?)));
    known.unwrap_or_else(|| path.to_owned())
}

fn second_path(path: &Path, make: impl FnOnce(&Path) -> io::Result<()>) -> io::Result<PathBuf> {
    static PLACE: OnceLock<Option<&Path>> = OnceLock::new();
    if is_plain_path(path) || !is_in_sandbox() {
        return Ok(path.to_owned());
    }
    let Some(place) = PLACE.get_or_init(cover_an_empty_directory) else { return Ok(path.to_owned()) };
    let mut made = MADE.lock();
    if let Some((_, second)) = made.iter().find(|(first, _)| first == path) {
        return Ok(second.clone());
    }
    let second = place.join(format!("raftcheck-{}", made.len() + 1));
    make(&second)?;
    tracing::info!("for the nodes, {} is {}", path.display(), second.display());
    made.push((path.to_owned(), second.clone()));
    Ok(second)
}

fn cover_an_empty_directory() -> Option<&'static Path> {
    let is_empty = |place: &&Path| {
        !place.is_symlink() && fs::read_dir(place).is_ok_and(|mut entries| entries.next().is_none())
    };
    let flags = MsFlags::MS_NOSUID | MsFlags::MS_NODEV;
    let cover = |place: &&Path| mount(Some("tmpfs"), *place, Some("tmpfs"), flags, Some("mode=0755")).is_ok();
    PLACES.into_iter().map(Path::new).filter(is_empty).find(cover)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outside_of_a_sandbox_nothing_is_mounted() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("a b/c");
        fs::create_dir_all(&path).unwrap();
        assert_eq!(directory(&path).unwrap(), path);
        assert_eq!(folder(&path).unwrap(), path);
    }
}
