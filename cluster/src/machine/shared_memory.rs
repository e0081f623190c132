//! The `/dev/shm` of a machine: a tmpfs of its own, which covers that of the host.
//!
//! Some users keep their runs, their store file or their programs in `/dev/shm`, because it is fast.
//! Invariant: a machine sees an entry of the host's `/dev/shm` only if the run or one of its commands needs something in it.
//! It sees that entry through its layer.

use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use nix::mount::{MsFlags, mount};
use parking_lot::Mutex;

use crate::layer::{open_directory, path_of};
use crate::quota::{Layout, Quota, Tmpfs};

const DIRECTORY: &str = "/dev/shm";
/// The variables that say where programs and libraries are.
const SEARCH_PATHS: [&str; 6] =
    ["PATH", "LD_LIBRARY_PATH", "LD_PRELOAD", "PYTHONPATH", "CLASSPATH", "NODE_PATH"];

/// The paths of the host that every machine of a run needs.
#[derive(Debug)]
pub(super) struct NeededPaths {
    run_dir: PathBuf,
    paths: Vec<PathBuf>,
    /// Whether the nodes may really change the whole directory.
    is_writable: bool,
}

impl NeededPaths {
    pub(super) fn from_run(run_dir: &Path, writable: &[PathBuf]) -> Self {
        let mut paths = vec![run_dir.to_owned(), crate::path_alias::of_user(run_dir)];
        paths.extend(writable.iter().cloned().chain(std::env::current_exe()));
        // Unpacked images lie in the cache.
        paths.extend(std::env::var_os("XDG_CACHE_HOME").map(|cache| Path::new(&cache).join("raftcheck")));
        paths.extend(std::env::home_dir().map(|home| home.join(".cache/raftcheck")));
        paths.extend(std::env::var_os("TMPDIR").map(PathBuf::from));
        for list in SEARCH_PATHS.iter().filter_map(std::env::var_os) {
            paths.extend(absolute_paths_in(&list).map(Path::to_owned));
        }
        for folder in crate::path_alias::store_folders() {
            // The folder may be `/dev/shm` itself, or have links into it, such as a `target` of Cargo.
            paths.extend(fs::read_dir(&folder).into_iter().flatten().flatten().map(|entry| entry.path()));
            paths.push(folder);
        }
        let mut paths = with_resolved(paths);
        paths.retain(|path| path.starts_with(place()));
        Self { run_dir: run_dir.to_owned(), paths, is_writable: writable.contains(&place()) }
    }

    /// The needed paths, plus the files and search paths that `command` names. Any other directory that it
    /// names is left out, because it may be meant for data.
    pub(super) fn with_those_of(&self, command: &Command) -> Vec<PathBuf> {
        let mut paths = Vec::new();
        let mut words: Vec<&OsStr> = command.get_args().chain([command.get_program()]).collect();
        for (name, value) in command.get_envs() {
            let value = value.unwrap_or_default();
            if SEARCH_PATHS.iter().any(|list| name == *list) {
                paths.extend(absolute_paths_in(value));
            } else {
                words.push(value);
            }
        }
        // The run directory holds disks that may be slow, and it is needed anyway.
        let named = words.into_iter().flat_map(absolute_paths_in);
        paths.extend(named.filter(|path| !path.starts_with(&self.run_dir) && path.is_file()));
        let mut paths = with_resolved(paths.into_iter().map(Path::to_owned).collect());
        paths.extend(self.paths.iter().cloned());
        paths
    }
}

/// The absolute paths in a word of a command, which may be a list or a script.
fn absolute_paths_in(word: &OsStr) -> impl Iterator<Item = &Path> {
    let parts = word.as_bytes().split(|byte| b" \t\n:;,=\"'()<>|&".contains(byte));
    let whole = std::iter::once(word.as_bytes());
    whole.chain(parts).filter(|part| part.starts_with(b"/")).map(|part| Path::new(OsStr::from_bytes(part)))
}

/// Keeps the paths that exist, and returns each both as given and with its symbolic links resolved.
fn with_resolved(paths: Vec<PathBuf>) -> Vec<PathBuf> {
    let both = |path: PathBuf| Some([path.canonicalize().ok()?, path]);
    paths.into_iter().filter_map(both).flatten().collect()
}

/// On some hosts `/dev/shm` is a link.
fn place() -> PathBuf {
    Path::new(DIRECTORY).canonicalize().unwrap_or_else(|_| DIRECTORY.into())
}

/// The names of the entries of `directory` in which these paths lie.
fn entries_with(directory: &Path, paths: &[PathBuf]) -> BTreeSet<OsString> {
    let entry = |path: &PathBuf| match path.strip_prefix(directory).ok()?.components().next()? {
        std::path::Component::Normal(name) => Some(name.to_owned()),
        _ => None,
    };
    paths.iter().filter_map(entry).collect()
}

#[derive(Debug)]
pub(super) struct SharedMemory {
    place: PathBuf,
    /// The directory of the host, which now lies under the tmpfs.
    covered: File,
    _counted: Arc<Tmpfs>,
    shown: Mutex<BTreeSet<OsString>>,
}

impl SharedMemory {
    /// Mounts an empty one in the calling thread's namespace. `None` if the host has no such directory, or shares it.
    pub(super) fn mount(needed: &NeededPaths, quota: &Quota) -> io::Result<Option<Self>> {
        let place = place();
        let (Ok(covered), false) = (open_directory(&place), needed.is_writable) else { return Ok(None) };
        let counted = quota.mount(&place, 0o1777, Layout::Plain)?;
        Ok(Some(Self { place, covered, _counted: counted, shown: Mutex::default() }))
    }

    /// The entries of the host that these paths need, and that are not shown yet.
    pub(super) fn missing(&self, paths: Vec<PathBuf>) -> BTreeSet<OsString> {
        &entries_with(&self.place, &paths) - &*self.shown.lock()
    }

    /// Shows these entries of the host. Call this in the namespace of the machine.
    pub(super) fn show(&self, entries: BTreeSet<OsString>) -> io::Result<()> {
        let mut shown = self.shown.lock();
        for entry in &entries - &*shown {
            let source = path_of(&self.covered).join(&entry);
            let target = self.place.join(&entry);
            // The user may have removed it since the run began, or the node has taken the name.
            let Ok(found) = source.symlink_metadata() else { continue };
            if target.symlink_metadata().is_ok() {
                continue;
            }
            if found.is_symlink() {
                std::os::unix::fs::symlink(source.read_link()?, &target)?;
            } else {
                if found.is_dir() {
                    fs::create_dir(&target)?;
                } else {
                    File::create(&target)?;
                }
                let flags = MsFlags::MS_BIND | MsFlags::MS_REC;
                mount(Some(&source), &target, None::<&str>, flags, None::<&str>)?;
            }
            shown.insert(entry);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_needs_its_programs_and_libraries_but_not_a_directory_for_data() {
        let memory = tempfile::tempdir().unwrap();
        let memory = memory.path().canonicalize().unwrap();
        for directory in ["build", "libraries", "data", "other"] {
            fs::create_dir(memory.join(directory)).unwrap();
        }
        File::create(memory.join("build/server")).unwrap();
        let at = memory.display();
        let mut command = Command::new("sh");
        command.args(["-c", &format!("exec '{at}/build/server' --dir={at}/data --pid {at}/other/pid")]);
        command
            .env("LD_LIBRARY_PATH", format!("/nonexistent:{at}/libraries"))
            .env("DATA", memory.join("data"));
        let needed = NeededPaths { run_dir: "/nonexistent".into(), paths: Vec::new(), is_writable: false };
        let entries = entries_with(&memory, &needed.with_those_of(&command));
        assert_eq!(entries, ["build", "libraries"].map(OsString::from).into());
    }
}
