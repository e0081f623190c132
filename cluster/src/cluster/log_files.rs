//! Follows the log files in the data directory of a node, across truncation, rotation and copies.
//!
//! Invariants: a file that loses its name is still read to its end; a copy of a file repeats no line. Reading never touches a disk
//! that can fail, so it neither waits for that disk nor uses up its errors.

use std::collections::{BTreeMap, HashSet, VecDeque};
use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::lines::Life;
use crate::disk::Disk;
use crate::layer::Layer;
use crate::output::{Cursor, Excuse, Growth, Line, LineBuffer, Origin, ReadLimit, read_at};

/// How long a file is followed after it has lost its name. The node writes to it until it has opened the next one.
const UNLISTED_FOR: Duration = Duration::from_secs(2);
/// A node does not wait for the reader of a file. A batch is judged in a few milliseconds, so the clients keep their pace.
const READ_LIMIT: ReadLimit = ReadLimit { batch: 256 << 10, backlog: 16 << 20 };
/// How many files of a node stay open between two readings.
const OPEN_MAX: usize = 32;
/// How many lines are remembered, to recognise them in a copy.
const KNOWN_LINES_MAX: usize = 1 << 20;

/// Where the log files of a node are.
#[derive(Clone, Copy)]
pub(super) enum DataDirectory<'a> {
    /// A plain directory, with the layer into which its links lead.
    Host(&'a Path, Option<&'a Layer>),
    Disk(&'a Disk),
}

/// The log files of one node, by their inode numbers.
#[derive(Default)]
pub(super) struct LogFiles {
    files: BTreeMap<u64, LogFile>,
    known: KnownLines,
}

#[derive(Default)]
struct LogFile {
    /// The latest path of the log file. A file on a [`Disk`] needs none.
    path: PathBuf,
    handle: Option<File>,
    cursor: Cursor,
    /// The size of the file at the last reading.
    size: u64,
    /// The end of each part of the backlog, with the state of the node when that part was first seen. The oldest comes first.
    parts: VecDeque<(u64, NodeState)>,
    lines: LineBuffer,
    /// Whether its first line has been read, or was there before this start of the node.
    is_past_first_line: bool,
    unlisted_since: Option<Instant>,
    /// Whether it has been read for the last time.
    is_gone: bool,
}

/// What a line means depends on the state of its node when it was written, however late it is read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct NodeState {
    pub(super) life: Option<Life>,
    pub(super) excuse: Excuse,
}

/// The hashes of the lines of all log files so far.
#[derive(Default)]
struct KnownLines {
    first: HashSet<u64>,
    all: HashSet<u64>,
}

impl LogFiles {
    /// Skips all that the files have now.
    pub(super) fn skip_to_end(&mut self, directory: DataDirectory<'_>, patterns: &[String]) {
        self.files.clear();
        for (inode, path) in directory.list(patterns) {
            let mut file = LogFile { path, ..LogFile::default() };
            file.open(directory, inode);
            let Some(size) = file.size(directory, inode) else { continue };
            file.cursor =
                Cursor::at_end(size, |at, length| read(directory, inode, file.handle.as_ref(), at, length));
            file.is_past_first_line = size > 0;
            file.handle = None;
            self.files.insert(inode, file);
        }
    }

    /// The new bytes of each file. Pass each result to [`Self::lines_of`].
    pub(super) fn read(&mut self, directory: DataDirectory<'_>, patterns: &[String]) -> Vec<(u64, Growth)> {
        self.files.retain(|_, file| !file.is_gone);
        let listed = directory.list(patterns);
        for (inode, path) in &listed {
            self.files.entry(*inode).or_default().path.clone_from(path);
        }
        let mut found = Vec::new();
        for (position, (inode, file)) in self.files.iter_mut().enumerate() {
            found.push((*inode, file.read(directory, *inode)));
            if position >= OPEN_MAX {
                file.handle = None;
            }
            if listed.contains_key(inode) {
                file.unlisted_since = None;
            } else {
                let unlisted_for = file.unlisted_since.get_or_insert_with(Instant::now).elapsed();
                file.is_gone = unlisted_for > UNLISTED_FOR && !file.cursor.is_behind();
            }
        }
        found
    }

    /// The lines of a reading with their life. `now` is the state of the node since the reading before.
    pub(super) fn lines_of(
        &mut self,
        inode: u64,
        growth: &Growth,
        now: NodeState,
    ) -> (Vec<Line>, Option<Life>) {
        let Some(file) = self.files.get_mut(&inode) else { return (Vec::new(), None) };
        let NodeState { life, excuse } = file.state_of(growth, now);
        let mut lines = Vec::new();
        if growth.origin != Origin::Appended {
            lines.extend(file.lines.end());
            file.is_past_first_line = growth.origin == Origin::Skipped;
        }
        let mut new = file.lines.push(&growth.bytes, excuse);
        if let Some(first) = new.iter().find(|line| !line.is_preview)
            && !std::mem::replace(&mut file.is_past_first_line, true)
            && !self.known.first.insert(hash(first))
        {
            // This is a copy, or a new log that begins as an old one did. Only its unknown lines are news, in no certain order.
            new.retain(|line| !self.known.all.contains(&hash(line)));
            new.iter_mut().for_each(|line| line.is_uncertain = true);
        }
        if self.known.all.len() > KNOWN_LINES_MAX {
            self.known.all.clear();
        }
        self.known.all.extend(new.iter().map(hash));
        lines.extend(new);
        if file.is_gone {
            lines.extend(file.lines.end());
        }
        (lines, life)
    }

    /// How many more readings a backlog gets at the end. Some of them are short, because each lies within one of its parts.
    pub(super) const READINGS_MAX: u64 = 2 * READ_LIMIT.backlog / READ_LIMIT.batch;

    /// Whether the last reading has left lines for the next one.
    pub(super) fn is_behind(&self) -> bool {
        self.files.values().any(|file| file.cursor.is_behind())
    }

    /// Gives up the lines that earlier readings have left.
    pub(super) fn skip_backlog(&mut self) {
        self.files.values_mut().for_each(|file| file.cursor.skip_backlog());
    }

    /// The number of bytes that were skipped since the last call.
    pub(super) fn take_skipped(&mut self) -> u64 {
        self.files.values_mut().map(|file| file.cursor.take_skipped()).sum()
    }

    /// The line of each file that is not complete yet.
    pub(super) fn open_lines(&mut self) -> impl Iterator<Item = (u64, &mut LineBuffer)> {
        self.files.iter_mut().map(|(inode, file)| (*inode, &mut file.lines))
    }
}

impl LogFile {
    /// The state in which the bytes of the last reading were written.
    fn state_of(&mut self, growth: &Growth, now: NodeState) -> NodeState {
        if growth.origin != Origin::Appended {
            self.parts.clear();
        }
        match self.parts.back_mut() {
            Some((end, state)) if *state == now => *end = self.size.max(*end),
            Some((end, _)) if *end >= self.size => {}
            _ => self.parts.push_back((self.size, now)),
        }
        let state = self.parts.front().map_or(now, |(_, state)| *state);
        self.parts.retain(|(end, _)| *end > self.cursor.offset());
        state
    }

    fn open(&mut self, directory: DataDirectory<'_>, inode: u64) {
        if matches!(directory, DataDirectory::Host(..)) && self.handle.is_none() {
            // Another file may have taken the name since the listing.
            let is_same = |file: &File| file.metadata().is_ok_and(|found| found.ino() == inode);
            self.handle = File::open(&self.path).ok().filter(is_same);
        }
    }

    fn size(&self, directory: DataDirectory<'_>, inode: u64) -> Option<u64> {
        match directory {
            DataDirectory::Host(..) => Some(self.handle.as_ref()?.metadata().ok()?.len()),
            DataDirectory::Disk(disk) => disk.peek_size(inode),
        }
    }

    fn read(&mut self, directory: DataDirectory<'_>, inode: u64) -> Growth {
        self.open(directory, inode);
        match self.size(directory, inode) {
            Some(size) => {
                let in_part = self.parts.front().map_or(u64::MAX, |(end, _)| end - self.cursor.offset());
                let limit = ReadLimit { batch: READ_LIMIT.batch.min(in_part), ..READ_LIMIT };
                self.size = size;
                self.cursor.advance(size, limit, |at, length| {
                    read(directory, inode, self.handle.as_ref(), at, length)
                })
            }
            None => {
                self.cursor.skip_backlog();
                Growth { origin: Origin::Appended, bytes: Vec::new() }
            }
        }
    }
}

fn hash(line: &Line) -> u64 {
    let mut hasher = DefaultHasher::new();
    line.text.hash(&mut hasher);
    hasher.finish()
}

fn read(
    directory: DataDirectory<'_>,
    inode: u64,
    handle: Option<&File>,
    offset: u64,
    length: u64,
) -> Vec<u8> {
    match directory {
        DataDirectory::Host(..) => handle.map(|file| read_at(file, offset, length)).unwrap_or_default(),
        DataDirectory::Disk(disk) => disk.peek(inode, offset, length),
    }
}

impl DataDirectory<'_> {
    /// The regular files that match one of the patterns.
    pub(super) fn list(self, patterns: &[String]) -> BTreeMap<u64, PathBuf> {
        let mut files = BTreeMap::new();
        for pattern in patterns {
            match self {
                Self::Host(root, layer) => {
                    for path in matching(root.to_owned(), pattern, |directory| host_entries(directory, layer))
                    {
                        if let Some(found) = fs::metadata(&path).ok().filter(fs::Metadata::is_file) {
                            files.insert(found.ino(), path);
                        }
                    }
                }
                Self::Disk(disk) => {
                    let entries = |directory: &Option<u64>| {
                        let entries = disk.peek_entries(*directory).into_iter();
                        entries.map(|(name, inode)| (name, Some(inode))).collect()
                    };
                    let inodes = matching(None, pattern, entries).into_iter().flatten();
                    let regular = inodes.filter(|inode| disk.peek_size(*inode).is_some());
                    files.extend(regular.map(|inode| (inode, PathBuf::new())));
                }
            }
        }
        files
    }
}

/// Whether a name fits a pattern in which `*` stands for any part.
fn fits(pattern: &str, name: &str) -> bool {
    match pattern.split_once('*') {
        None => pattern == name,
        Some((head, tail)) => name.strip_prefix(head).is_some_and(|rest| {
            (0..=rest.len()).any(|skipped| rest.get(skipped..).is_some_and(|rest| fits(tail, rest)))
        }),
    }
}

/// Follows a pattern of a path from `root` on. `entries` lists a directory.
fn matching<T>(root: T, pattern: &str, entries: impl Fn(&T) -> Vec<(OsString, T)>) -> Vec<T> {
    pattern.split('/').fold(vec![root], |found, part| {
        let is_meant = |name: &OsStr| fits(part, &name.to_string_lossy());
        found.iter().flat_map(&entries).filter(|(name, _)| is_meant(name)).map(|(_, entry)| entry).collect()
    })
}

fn host_entries(directory: &Path, layer: Option<&Layer>) -> Vec<(OsString, PathBuf)> {
    let located =
        |entry: fs::DirEntry| match layer.filter(|_| entry.file_type().is_ok_and(|kind| kind.is_symlink())) {
            Some(layer) => Some((entry.file_name(), layer.locate(&entry.path())?)),
            None => Some((entry.file_name(), entry.path())),
        };
    fs::read_dir(directory).into_iter().flatten().flatten().filter_map(located).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The new lines of `*.log`. An uncertain one ends with a question mark.
    fn take(files: &mut LogFiles, directory: &Path) -> Vec<String> {
        let found = files.read(DataDirectory::Host(directory, None), &["*.log".to_owned()]);
        let text =
            |line: Line| String::from_utf8(line.text).unwrap() + if line.is_uncertain { "?" } else { "" };
        found
            .into_iter()
            .flat_map(|(inode, growth)| files.lines_of(inode, &growth, NodeState::default()).0)
            .map(text)
            .collect()
    }

    #[test]
    fn a_line_is_read_once_across_rotations_and_copies() {
        let directory = tempfile::tempdir().unwrap();
        let mut files = LogFiles::default();
        let [log, renamed, copy] = ["a.log", "a.1.log", "a.2.log"].map(|name| directory.path().join(name));
        fs::write(&log, "one\ntw").unwrap();
        assert_eq!(take(&mut files, directory.path()), ["one"]);
        fs::write(&log, "one\ntwo\n").unwrap();
        fs::rename(&log, &renamed).unwrap();
        assert_eq!(take(&mut files, directory.path()), ["two"]);
        fs::copy(&renamed, &copy).unwrap();
        assert_eq!(take(&mut files, directory.path()), [""; 0]);
        fs::write(&renamed, "new\n").unwrap();
        assert_eq!(take(&mut files, directory.path()), ["new"]);
    }

    #[test]
    fn no_line_is_lost_when_a_file_is_rewritten_or_removed() {
        let directory = tempfile::tempdir().unwrap();
        let mut files = LogFiles::default();
        let log = directory.path().join("a.log");
        fs::write(&log, "banner\nopen").unwrap();
        assert_eq!(take(&mut files, directory.path()), ["banner"]);
        fs::write(&log, "banner\nlonger than before\n").unwrap();
        assert_eq!(take(&mut files, directory.path()), ["open?", "longer than before?"]);
        fs::write(&log, "banner\nlonger than before\nlast\n").unwrap();
        fs::remove_file(&log).unwrap();
        assert_eq!(take(&mut files, directory.path()), ["last"]);
    }

    #[test]
    fn a_fault_excuses_no_line_that_was_written_before_it_however_late_that_is_read() {
        let directory = tempfile::tempdir().unwrap();
        let (mut files, log) = (LogFiles::default(), directory.path().join("a.log"));
        let mut excuses = |now| {
            let mut found = files.read(DataDirectory::Host(directory.path(), None), &["a.log".to_owned()]);
            let (inode, growth) = found.remove(0);
            let (lines, _) = files.lines_of(inode, &growth, NodeState { life: None, excuse: now });
            Vec::from_iter(lines.iter().filter(|line| line.text == b"PANIC").map(|line| line.excuse))
        };
        let before = "filler\n".repeat(READ_LIMIT.batch as usize / 4) + "PANIC\n";
        fs::write(&log, &before).unwrap();
        assert_eq!(excuses(Excuse::None), []);
        fs::write(&log, before + "PANIC\n").unwrap();
        assert_eq!([excuses(Excuse::Fault), excuses(Excuse::None)], [[Excuse::None], [Excuse::Fault]]);
    }

    #[test]
    fn a_star_stands_for_any_part_of_a_name() {
        assert!(fits("*.log", "é.log") && fits("pg-*-*.csv", "pg-1-2-3.csv") && fits("log", "log"));
        assert!(!fits("*.log", "a.log.gz") && !fits("log", "logs"));
    }
}
