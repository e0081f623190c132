//! The limit on the logs of a node: a log that is too long keeps its beginning and its end.
//!
//! The file is shortened in place, so whoever has it open goes on appending to it.
//!
//! Invariant: the file says where something is left out.

use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;

/// A log is shortened when it is longer than this. A quarter of that stays of its beginning, and a quarter of its end.
const LIMIT_BYTES: u64 = 16 << 20;
/// How far the end of a line is looked for.
const LINE_BYTES: u64 = 4096;
/// What is appended between the last check and the cut is lost.
const CUT_NOTE: &[u8] =
    b"[raftcheck: this log was shortened at this moment, so a few lines may be missing here]\n";

/// A log of a node, over all its starts.
#[derive(Debug)]
pub(crate) struct LimitedLog {
    path: PathBuf,
    limit: u64,
    /// The length of the beginning, once that is fixed.
    head: Option<u64>,
    /// The length of the note that follows the beginning.
    note: u64,
    left_out: u64,
}

impl LimitedLog {
    pub(crate) fn new(path: PathBuf) -> Self {
        Self::with_limit(path, LIMIT_BYTES)
    }

    pub(crate) fn with_limit(path: PathBuf, limit: u64) -> Self {
        Self { path, limit, head: None, note: 0, left_out: 0 }
    }

    /// The length beyond which the log is too long.
    pub(crate) fn bytes(&self) -> u64 {
        self.limit
    }

    pub(crate) fn is_too_long(&self) -> bool {
        self.path.metadata().is_ok_and(|file| file.len() > self.limit)
    }

    /// Moves the end of the log to behind its beginning. Nobody may append meanwhile.
    pub(crate) fn shorten(&mut self) -> io::Result<()> {
        self.shorten_and_append(b"")
    }

    /// As [`Self::shorten`], while another thread may append.
    pub(crate) fn shorten_in_use(&mut self) -> io::Result<()> {
        self.shorten_and_append(CUT_NOTE)
    }

    fn shorten_and_append(&mut self, seam: &[u8]) -> io::Result<()> {
        let file = OpenOptions::new().read(true).write(true).open(&self.path)?;
        let length = file.metadata()?.len();
        let part = self.limit / 4;
        if length <= self.limit {
            return Ok(());
        }
        let head = self.head.map_or_else(|| next_line(&file, part), Ok)?;
        let tail = next_line(&file, length - part)?;
        let left_out = self.left_out + tail.saturating_sub(head + self.note);
        let note = format!(
            "[raftcheck: {left_out} bytes are left out here, because a log may have {} MiB at most]\n",
            self.limit >> 20
        );
        let mut kept = note.clone().into_bytes();
        kept.extend(read(&file, tail, length - tail)?);
        file.write_all_at(&kept, head)?;
        // The writer may have gone on meanwhile.
        let mut latest = read(&file, length, part)?;
        latest.extend(seam);
        let end = head + kept.len() as u64;
        file.write_all_at(&latest, end)?;
        file.set_len(end + latest.len() as u64)?;
        (self.head, self.note, self.left_out) = (Some(head), note.len() as u64, left_out);
        Ok(())
    }
}

/// Where the next line begins, if that is near.
fn next_line(file: &File, from: u64) -> io::Result<u64> {
    let end = read(file, from, LINE_BYTES)?.iter().position(|byte| *byte == b'\n');
    Ok(from + end.map_or(0, |end| end as u64 + 1))
}

fn read(file: &File, from: u64, most: u64) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; file.metadata()?.len().saturating_sub(from).min(most) as usize];
    file.read_exact_at(&mut bytes, from)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[test]
    fn a_long_log_keeps_its_beginning_and_its_end_and_counts_the_rest() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("log");
        let mut node = OpenOptions::new().create(true).append(true).open(&path).unwrap();
        let mut log = LimitedLog::with_limit(path.clone(), 4000);
        for line in 0..2000 {
            writeln!(node, "line {line:04}").unwrap();
            if line % 500 == 499 {
                assert!(log.is_too_long());
                log.shorten_in_use().unwrap();
                assert!(!log.is_too_long());
            }
        }
        writeln!(node, "last words").unwrap();
        let text = std::fs::read_to_string(&path).unwrap();
        assert!(text.starts_with("line 0000\n") && text.ends_with("here]\nlast words\n"), "{text}");
        assert!(text.contains("line 1999\n"));
        let kept = text.lines().filter(|line| line.starts_with("line ") && line.len() == 9).count();
        assert_eq!(text.lines().count(), kept + 3, "{text}");
        // The three earlier seams are among what is left out.
        let left_out = (2000 - kept) * 10 + 3 * CUT_NOTE.len();
        assert!(text.contains(&format!("\n[raftcheck: {left_out} bytes are left out")), "{text}");
    }
}
