//! What stays of the files that a store has written itself, once its cluster is gone.
//!
//! Invariant: `check`, `explain` and `replay` read nothing that is removed here. No link is followed, and the files that stay keep
//! their content and their times, apart from their secrets.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};

use nix::fcntl::{FallocateFlags, fallocate};
use nix::unistd::{Whence, lseek};
use rundir::audit::START_FILES;
use stores::node_directory::{self, SHARED};
use stores::secrets::Secrets;
use suite::SystemUse;
use util::files::{self, named};

use crate::Runner;

const NODES: &str = "nodes";
const BLOCK_BYTES: usize = 1 << 20;
/// The unit in which file systems allocate space.
const PAGE_BYTES: usize = 4096;

impl Runner {
    /// Masks the secrets in the files that a store has written during a run or a trial.
    pub fn mask_files(&self, system: &SystemUse, directory: &Path) -> io::Result<()> {
        let secrets = self.secrets(system);
        for file in [NODES, SHARED].iter().flat_map(|name| files_with(&secrets, &directory.join(name))) {
            let bytes = fs::read(&file).map_err(|error| named(&file, error))?;
            files::replace(&file, &secrets.mask(&bytes))?;
        }
        Ok(())
    }

    /// Empties the folder of a saved cluster if it holds a secret. Nodes could not start from masked data, and a kept suite would
    /// commit the original.
    pub(crate) fn discard_if_secret(&self, system: &SystemUse, saved: &Path) -> io::Result<()> {
        if files_with(&self.secrets(system), saved).is_empty() {
            return Ok(());
        }
        fs::remove_dir_all(saved).and_then(|()| fs::create_dir(saved)).map_err(|error| named(saved, error))
    }
}

/// Frees the space of the zeros that a store has written or reserved, as stores do for their logs.
pub fn free_zeros(directory: &Path) {
    for file in [NODES, SHARED, START_FILES].iter().flat_map(|name| files_below(&directory.join(name))) {
        if let Err(error) = punch_holes(&file) {
            tracing::debug!("{} keeps its zeros: {error}", file.display());
        }
    }
}

/// Leaves only the records of each node. What cannot be removed does no harm.
pub(crate) fn remove_data(directory: &Path) {
    let of_nodes = entries(&directory.join(NODES)).flat_map(|node| entries(&node));
    for path in of_nodes.filter(|path| !path.file_name().is_some_and(node_directory::is_record)) {
        let _ = fs::remove_dir_all(&path).or_else(|_| fs::remove_file(&path));
    }
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let is_folder = folder.symlink_metadata().is_ok_and(|about| about.is_dir());
    is_folder
        .then(|| fs::read_dir(folder))
        .into_iter()
        .flatten()
        .flatten()
        .flatten()
        .map(|entry| entry.path())
}

fn files_below(top: &Path) -> Vec<PathBuf> {
    let (mut open, mut files) = (vec![top.to_owned()], Vec::new());
    while let Some(path) = open.pop() {
        open.extend(entries(&path));
        files.extend(path.symlink_metadata().is_ok_and(|about| about.is_file()).then_some(path));
    }
    files
}

/// The files at or below a path that hold a secret. They are read in blocks, because the data of a node may be large.
fn files_with(secrets: &Secrets, top: &Path) -> Vec<PathBuf> {
    let Some(overlap) = secrets.longest() else { return Vec::new() };
    let has_secret = |file: File| {
        let mut block = Vec::new();
        while (&file).take(BLOCK_BYTES as u64).read_to_end(&mut block).is_ok_and(|read| read > 0) {
            if secrets.are_in(&block) {
                return true;
            }
            block.drain(..block.len().saturating_sub(overlap));
        }
        false
    };
    files_below(top).into_iter().filter(|file| File::open(file).is_ok_and(has_secret)).collect()
}

/// Frees the pages of a file that hold only zeros, and those that are reserved behind its end.
fn punch_holes(path: &Path) -> io::Result<()> {
    let about = path.metadata()?;
    if about.blocks() * 512 <= PAGE_BYTES as u64 {
        return Ok(());
    }
    let file = OpenOptions::new().read(true).write(true).open(path)?;
    let flags = FallocateFlags::FALLOC_FL_PUNCH_HOLE | FallocateFlags::FALLOC_FL_KEEP_SIZE;
    let punch = |from: u64, to: u64| match to > from {
        true => fallocate(&file, flags, from.cast_signed(), (to - from).cast_signed()),
        false => Ok(()),
    };
    let (mut block, mut at, mut zeros_from) = (vec![0; BLOCK_BYTES], 0u64, 0);
    // Reserved space counts as a hole here, and so need not be read.
    while let Ok(data) = lseek(&file, at.cast_signed(), Whence::SeekData) {
        at = data.cast_unsigned();
        let length = file.read_at(&mut block, at)?;
        if length == 0 {
            break;
        }
        for page in block[..length].chunks(PAGE_BYTES) {
            if *page != [0; PAGE_BYTES][..page.len()] {
                punch(zeros_from, at)?;
                zeros_from = at + page.len() as u64;
            }
            at += page.len() as u64;
        }
    }
    punch(zeros_from, about.len())?;
    file.set_len(about.len())?;
    file.set_modified(about.modified()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_records_of_a_node_stay_and_no_link_is_followed() {
        let place = tempfile::tempdir().unwrap();
        let at = |name: &str| place.path().join(name);
        let kept =
            ["mine/file", "run/nodes/n1/timed.log", "run/nodes/n1/trace.jsonl", "run/start-files/n1/wal"];
        for name in
            kept.iter().chain(&["run/nodes/n1/data/wal", "run/nodes/n1/copies/a/wal", "run/nodes/n1/db"])
        {
            fs::create_dir_all(at(name).parent().unwrap()).unwrap();
            fs::write(at(name), "").unwrap();
        }
        ["run/nodes/n1/link", "run/nodes/n2"]
            .iter()
            .for_each(|link| std::os::unix::fs::symlink(at("mine"), at(link)).unwrap());
        remove_data(&at("run"));
        let mut left = files_below(place.path());
        left.sort();
        assert_eq!(left, kept.map(at));
    }

    #[test]
    fn a_secret_is_found_across_two_blocks() {
        let place = tempfile::tempdir().unwrap();
        let file = place.path().join("wal");
        fs::write(&file, "x".repeat(BLOCK_BYTES - 4) + "open-sesame").unwrap();
        fs::write(place.path().join("other"), "open-").unwrap();
        let secrets = Secrets::new(&[("open-sesame".to_owned(), String::new())].into());
        assert_eq!(files_with(&secrets, place.path()), [file]);
    }

    #[test]
    fn written_and_reserved_zeros_take_no_space_and_the_file_reads_the_same() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let content = [&b"head"[..], &vec![0; 3 << 20], b"middle", &vec![0; 1 << 20]].concat();
        fs::write(&file, &content).unwrap();
        fallocate(&file, FallocateFlags::FALLOC_FL_KEEP_SIZE, 0, 16 << 20).unwrap();
        let before = file.path().metadata().unwrap();
        punch_holes(file.path()).unwrap();
        let after = file.path().metadata().unwrap();
        assert!(after.blocks() * 512 < 1 << 20, "{} blocks", after.blocks());
        assert!(fs::read(&file).unwrap() == content);
        assert_eq!(after.modified().unwrap(), before.modified().unwrap());
    }
}
