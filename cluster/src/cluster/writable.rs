//! The paths under `writable`. A missing one is a folder on trial: it stays on the host only if a node puts something into it.
//!
//! Its name cannot tell whether the user meant a folder, a file or a socket, but its use can. Such a folder gets a fixed modification
//! time, which its first entry changes. So a later run also knows the folder that a killed run has left.
//! Invariant: no folder is removed while a parallel run uses it. Reference: "Open file description locks" in fcntl(2).

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use nix::fcntl::{FcntlArg, fcntl};

use crate::path_alias;

/// The modification time of a folder on trial, in seconds of Unix time. Every file system can store it.
const UNUSED_SINCE: Duration = Duration::from_secs(1_000_000_000);

/// The byte of a folder that a run locks. A directory can only have read locks, which no lock of a node conflicts with.
#[derive(Clone, Copy)]
enum Claim {
    Use,
    Removal,
}

#[derive(Debug, Default)]
pub(super) struct WritablePaths {
    /// The paths without links.
    pub(super) paths: Vec<PathBuf>,
    /// The writable folders, each with its claim.
    folders: Vec<(PathBuf, File)>,
}

impl WritablePaths {
    pub(super) fn open(named: &[PathBuf]) -> io::Result<Self> {
        let mut all = Self::default();
        let mut created = Vec::new();
        let opened = named.iter().try_for_each(|path| {
            all.add(path, &mut created).map_err(|error| {
                io::Error::new(error.kind(), format!("{}: {error}", path_alias::of_user(path).display()))
            })
        });
        // One of them may lie in another. A folder that keeps its time is only not removed.
        for folder in created {
            let _ = File::open(folder).and_then(|folder| folder.set_modified(unused_time()));
        }
        opened.map(|()| all)
    }

    fn add(&mut self, path: &Path, created: &mut Vec<PathBuf>) -> io::Result<()> {
        let folder = loop {
            if !path.exists() {
                created.extend(path.ancestors().take_while(|above| !above.exists()).map(Path::to_owned));
                fs::create_dir_all(path)?;
            }
            match File::options().read(true).custom_flags(libc::O_DIRECTORY).open(path) {
                Ok(folder) if claim_use(&folder) => break Some(folder),
                Err(error) if error.kind() != io::ErrorKind::NotFound => break None,
                // A parallel run is removing it.
                _ => std::thread::yield_now(),
            }
        };
        let path = path.canonicalize()?;
        if path.parent().is_none() {
            return Err(io::Error::other("it is the whole host. Name the folders that the nodes change"));
        }
        self.folders.extend(folder.map(|folder| (path.clone(), folder)));
        self.paths.push(path);
        Ok(())
    }

    /// The paths that were missing, and into which nobody has put anything so far.
    pub(super) fn unused(&self) -> Vec<PathBuf> {
        let paths = self.folders.iter().map(|(path, _)| path);
        paths.filter(|path| is_unused(path)).map(|path| path_alias::of_user(path)).collect()
    }
}

impl Drop for WritablePaths {
    fn drop(&mut self) {
        for (_, folder) in &self.folders {
            let _ = set_lock(folder, Claim::Use, libc::F_UNLCK);
        }
        // The removal of a folder changes the time of the one above it.
        let mut unused = Vec::from_iter(
            self.folders.iter().flat_map(|(path, _)| path.ancestors().take_while(|path| is_unused(path))),
        );
        unused.sort();
        for path in unused.into_iter().rev() {
            if let Ok(folder) = File::open(path)
                && set_lock(&folder, Claim::Removal, libc::F_RDLCK).is_ok()
                && !is_claimed(&folder, Claim::Use)
            {
                // This fails unless the folder is empty.
                let _ = fs::remove_dir(path);
            }
        }
    }
}

fn unused_time() -> SystemTime {
    SystemTime::UNIX_EPOCH + UNUSED_SINCE
}

fn is_unused(folder: &Path) -> bool {
    folder.metadata().and_then(|found| found.modified()).is_ok_and(|time| time == unused_time())
}

/// Returns false if the folder is being removed. Each side makes its claim before it looks for the other's, so one of them gives way.
fn claim_use(folder: &File) -> bool {
    // Without locks, no run removes the folder either.
    set_lock(folder, Claim::Use, libc::F_RDLCK).is_err()
        || !(is_claimed(folder, Claim::Removal) || folder.metadata().is_ok_and(|found| found.nlink() == 0))
}

fn lock_of(claim: Claim, kind: libc::c_int) -> libc::flock {
    libc::flock { l_type: kind as _, l_whence: libc::SEEK_SET as _, l_start: claim as _, l_len: 1, l_pid: 0 }
}

fn set_lock(folder: &File, claim: Claim, kind: libc::c_int) -> nix::Result<()> {
    fcntl(folder, FcntlArg::F_OFD_SETLK(&lock_of(claim, kind))).map(drop)
}

/// Whether another open description of the folder has this claim.
fn is_claimed(folder: &File, claim: Claim) -> bool {
    let mut lock = lock_of(claim, libc::F_WRLCK);
    fcntl(folder, FcntlArg::F_OFD_GETLK(&mut lock)).is_ok() && libc::c_int::from(lock.l_type) != libc::F_UNLCK
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_folders_that_were_there_or_were_used_stay() {
        let top = tempfile::tempdir().unwrap();
        let top = top.path().canonicalize().unwrap();
        fs::create_dir(top.join("own")).unwrap();
        let named = ["own", "a/b/socket", "a/b/file", "c/used", "c/idle"].map(|path| top.join(path));
        let paths = WritablePaths::open(&named).unwrap();
        assert!(named.iter().all(|path| path.is_dir()));
        fs::write(top.join("c/used/profile"), "").unwrap();
        assert_eq!(paths.unused(), ["a/b/socket", "a/b/file", "c/idle"].map(|path| top.join(path)));
        drop(paths);
        let exists = |path| top.join(path).exists();
        assert_eq!(["own", "c/used/profile", "c/idle", "a"].map(exists), [true, true, false, false]);
    }

    #[test]
    fn the_last_of_several_runs_removes_an_unused_folder() {
        let top = tempfile::tempdir().unwrap();
        let named = [top.path().join("socket")];
        let [first, second] = [(); 2].map(|()| WritablePaths::open(&named).unwrap());
        drop(first);
        assert!(named[0].is_dir());
        drop(second);
        assert!(!named[0].exists());
    }
}
