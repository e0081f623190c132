//! Damage to the log, vote and snapshot files of a store whose formats are unknown.
//!
//! Invariant: damage hits written data. Many stores preallocate a log with zeros, or create the next segments in advance. So a
//! file counts only up to its last byte that is not zero, and a file without such a byte does not count.

use std::fs::{self, File, OpenOptions};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use stores::storage::{FileKind, Storage};

use super::{DataError, failed, files, matches, sync_directory};
use crate::edit::FileEdit;

/// The unit in which a disk loses or tears writes. It stands in for a log entry, whose size is unknown.
const SECTOR: u64 = 512;
/// How much of a file is searched for written data at a time.
const CHUNK: usize = 256 * 1024;

/// A file that holds data.
#[derive(Debug)]
pub struct WrittenFile {
    /// The path of the file, relative to the data directory.
    pub name: String,
    pub path: PathBuf,
    pub length: u64,
    /// The length without the zeros at its end.
    pub written: u64,
}

/// The files below `data` that match one of the patterns, relative to it and sorted.
pub fn matching(data: &Path, patterns: &[String]) -> Result<Vec<PathBuf>, DataError> {
    let mut found = files(data)?;
    found.retain(|file| {
        let name = file.as_os_str().as_encoded_bytes();
        patterns.iter().any(|pattern| matches(pattern.as_bytes(), name))
    });
    Ok(found)
}

/// The names of all files below `data` that hold data, relative to it and sorted.
pub(crate) fn with_data(data: &Path) -> Result<Vec<String>, DataError> {
    let mut names = Vec::new();
    for file in files(data)? {
        if written_length(&data.join(&file))? > 0 {
            names.push(file.display().to_string());
        }
    }
    Ok(names)
}

/// The matching file with data that was modified last.
pub fn newest_written(data: &Path, patterns: &[String]) -> Result<Option<WrittenFile>, DataError> {
    let mut by_age = Vec::new();
    for file in matching(data, patterns)? {
        let path = data.join(&file);
        let modified = fs::metadata(&path).and_then(|about| about.modified());
        by_age.push((modified.map_err(failed("look at", &path))?, file));
    }
    by_age.sort();
    for (_, file) in by_age.into_iter().rev() {
        let path = data.join(&file);
        let written = written_length(&path)?;
        let length = fs::metadata(&path).map_err(failed("look at", &path))?.len();
        if written > 0 {
            return Ok(Some(WrittenFile { name: file.display().to_string(), path, length, written }));
        }
    }
    Ok(None)
}

/// The length of a file without the zeros at its end.
pub(super) fn written_length(path: &Path) -> Result<u64, DataError> {
    let file = File::open(path).map_err(failed("open", path))?;
    let zeros = vec![0; CHUNK];
    let mut buffer = vec![0; CHUNK];
    let mut end = file.metadata().map_err(failed("look at", path))?.len();
    while end > 0 {
        let start = end.saturating_sub(CHUNK as u64);
        let chunk = &mut buffer[..(end - start) as usize];
        file.read_exact_at(chunk, start).map_err(failed("read", path))?;
        // Comparing slices is much faster than looking at each byte.
        if *chunk != zeros[..chunk.len()] {
            let last = chunk.iter().rposition(|byte| *byte != 0).unwrap_or_default();
            return Ok(start + last as u64 + 1);
        }
        end = start;
    }
    Ok(0)
}

fn patterns(storage: &Storage, kind: FileKind) -> Result<&[String], DataError> {
    storage.patterns(kind).map_err(|missing| DataError::Nothing(missing.to_string()))
}

fn no_file(kind: FileKind, patterns: &[String]) -> DataError {
    DataError::Nothing(format!("no {} file with data matches {}", kind.name(), patterns.join(" or ")))
}

/// The file that damage to this kind of file is aimed at.
pub(super) fn target(data: &Path, storage: &Storage, kind: FileKind) -> Result<WrittenFile, DataError> {
    let patterns = patterns(storage, kind)?;
    newest_written(data, patterns)?.ok_or_else(|| no_file(kind, patterns))
}

/// Makes an edit for which [`FileKind::of_edit`] names a kind. Returns the line of proof.
pub(crate) fn edit(data: &Path, storage: &Storage, edit: &FileEdit) -> Result<String, DataError> {
    match edit {
        FileEdit::TruncateLog { entries } => {
            let log = target(data, storage, FileKind::Log)?;
            let kept_sectors = log.written.div_ceil(SECTOR).saturating_sub(*entries);
            // Without its header, the file would be no shorter log, but no log at all.
            let header = SECTOR.min(log.written / 2);
            lose_tail(&log, header.max(kept_sectors * SECTOR))
        }
        FileEdit::TornWrite { keep } => {
            let log = target(data, storage, FileKind::Log)?;
            let last_byte = log.written - 1;
            let last_sector = last_byte - last_byte % SECTOR;
            lose_tail(&log, last_byte.min(last_sector.saturating_add(*keep)))
        }
        FileEdit::LoseVote | FileEdit::LoseTerm => remove_vote(data, storage),
        _ => Err(DataError::Nothing("the format of its files is not known".to_owned())),
    }
}

/// Removes the data from the offset `keep` on. A preallocated file keeps its length, as it does when a disk loses writes.
pub(super) fn lose_tail(file: &WrittenFile, keep: u64) -> Result<String, DataError> {
    let WrittenFile { name, path, length, written } = file;
    let lost = written.saturating_sub(keep);
    if lost == 0 {
        return Err(DataError::Nothing(format!("{name} has no data to lose")));
    }
    let opened = OpenOptions::new().write(true).open(path).map_err(failed("open", path))?;
    let is_preallocated = length - written >= SECTOR;
    let verb = if is_preallocated {
        opened.write_all_at(&vec![0; lost as usize], keep).map_err(failed("write", path))?;
        "zeroed"
    } else {
        opened.set_len(keep).map_err(failed("cut", path))?;
        "cut off"
    };
    opened.sync_all().map_err(failed("sync", path))?;
    Ok(format!("{verb} the last {lost} of the {written} written bytes of {name}"))
}

/// Removes all files of the vote, because a store may keep two copies of it.
fn remove_vote(data: &Path, storage: &Storage) -> Result<String, DataError> {
    let patterns = patterns(storage, FileKind::Vote)?;
    let mut removed = Vec::new();
    for file in matching(data, patterns)? {
        let path = data.join(&file);
        fs::remove_file(&path).map_err(failed("remove", &path))?;
        sync_directory(path.parent().unwrap_or(data))?;
        removed.push(file.display().to_string());
    }
    if removed.is_empty() {
        return Err(no_file(FileKind::Vote, patterns));
    }
    Ok(format!("removed {}", removed.join(", ")))
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, SystemTime};

    use super::super::EditPaths;
    use super::*;
    use crate::edit::DataEdit;

    fn storage() -> Storage {
        let mut storage = Storage::default();
        storage.set_patterns(FileKind::Log, vec!["open-*".to_owned(), "closed-*".to_owned()]);
        storage.set_patterns(FileKind::Vote, vec!["vote*".to_owned()]);
        storage
    }

    /// A data directory with these files, each newer than the one before. A file is the given number of ones, followed by zeros.
    fn directory(files: &[(&str, usize, usize)]) -> tempfile::TempDir {
        let data = tempfile::tempdir().unwrap();
        for (second, (name, ones, zeros)) in files.iter().enumerate() {
            let path = data.path().join(name);
            fs::write(&path, content(*ones, *zeros)).unwrap();
            let modified = SystemTime::UNIX_EPOCH + Duration::from_secs(second as u64);
            File::open(path).unwrap().set_modified(modified).unwrap();
        }
        data
    }

    fn content(ones: usize, zeros: usize) -> Vec<u8> {
        [vec![1; ones], vec![0; zeros]].concat()
    }

    fn read(data: &tempfile::TempDir, name: &str) -> Vec<u8> {
        fs::read(data.path().join(name)).unwrap()
    }

    #[test]
    fn a_preallocated_log_loses_written_sectors_and_keeps_its_length() {
        let data = directory(&[("open-9", 700, 0), ("open-10", 2100, 2 * CHUNK), ("open-11", 0, 4096)]);
        let proof = edit(data.path(), &storage(), &FileEdit::TruncateLog { entries: 2 }).unwrap();
        assert_eq!(proof, "zeroed the last 564 of the 2100 written bytes of open-10");
        assert!(read(&data, "open-10") == content(1536, 564 + 2 * CHUNK));
        assert_eq!(read(&data, "open-9"), content(700, 0));
    }

    #[test]
    fn an_appended_log_is_cut_and_keeps_its_header() {
        for (written, kept) in [(5000, 512), (100, 50)] {
            let data = directory(&[("closed-1", written, 3)]);
            edit(data.path(), &storage(), &FileEdit::TruncateLog { entries: u64::MAX }).unwrap();
            assert_eq!(read(&data, "closed-1"), content(kept, 0));
        }
    }

    #[test]
    fn a_torn_write_always_loses_something() {
        for (keep, kept) in [(0, 512), (20, 532), (u64::MAX, 1023)] {
            let data = directory(&[("open-1", 1024, 0)]);
            edit(data.path(), &storage(), &FileEdit::TornWrite { keep }).unwrap();
            assert_eq!(read(&data, "open-1").len(), kept);
        }
    }

    #[test]
    fn every_copy_of_the_vote_is_removed_and_a_second_loss_has_no_proof() {
        let data = directory(&[("vote1", 8, 0), ("vote2", 8, 0), ("open-1", 8, 0)]);
        let lose = || edit(data.path(), &storage(), &FileEdit::LoseVote);
        assert_eq!(lose().unwrap(), "removed vote1, vote2");
        assert_eq!(files(data.path()).unwrap(), [PathBuf::from("open-1")]);
        assert_eq!(lose().unwrap_err().to_string(), "no vote file with data matches vote*");
    }

    #[test]
    fn flipped_bits_of_a_placeholder_hit_no_padding() {
        let data = directory(&[("closed-1", 8, 0)]);
        let padded = [content(2, 5000), content(2, 5000)].concat();
        fs::write(data.path().join("open-1"), &padded).unwrap();
        let paths =
            EditPaths { data: data.path().into(), copies: PathBuf::new(), other: None, storage: storage() };
        let flip = |file: &str| {
            super::super::edit(&paths, &DataEdit::FlipBits { file: file.into(), bits: 9, seed: 1 })
        };
        assert_eq!(flip("{log}").unwrap(), "flipped 4 bits of open-1, drawn from seed 1");
        let after = read(&data, "open-1");
        let changed: Vec<usize> = (0..padded.len()).filter(|at| after[*at] != padded[*at]).collect();
        assert_eq!(changed, [0, 1, 5002, 5003]);
        assert!(flip("{snapshot}").unwrap_err().to_string().contains("`storage.snapshot`"));
    }
}
