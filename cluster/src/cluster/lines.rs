//! The lines that the nodes print, as they come: on standard output and error, and in log files of their data directories.
//!
//! Invariant: a line is read once, and has the life of the process that printed it, or none. All that a node has printed is read
//! before it starts again, and before anybody edits its files. Reading never touches a disk that can fail, so it neither waits for
//! that disk nor uses up its errors.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::Instant;

use super::Cluster;
use super::node::NodeHost;
use crate::disk::{Disk, FaultyStorage};
use crate::points::PointBook;
use crate::process::NodeProcess;
use crate::process_state::NodeSignal;
use crate::system::NodeId;
use crate::timed_log::{LineKind, TIMED_LOG, TimedLog};

/// A longer line is dropped.
const LINE_BYTES_MAX: usize = 1 << 20;

/// A time in which no process of a node began anew: the number of its start, and how many of its processes had ended since. A node
/// may restart its server by itself, and what the server had in memory is gone then.
pub type Life = (u64, u64);

#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PrintedLine {
    pub node: NodeId,
    /// `None` if a process ended at about that time, or if that cannot be seen.
    pub life: Option<Life>,
    /// Only the lines of one file are in order. 0 and 1 are the standard output and error.
    pub file: u64,
    /// Whether a fault gave the node a reason to give up: errors of its disk, limits, or its removal.
    pub is_excused: bool,
    pub text: Vec<u8>,
}

/// How far the logs of one host are read.
#[derive(Default)]
pub(super) struct LogTail {
    /// The patterns of its log files. `None` while nobody follows its logs.
    patterns: Option<Vec<String>>,
    timed: Option<TimedLog>,
    pub(super) starts: u64,
    /// The life at the last reading.
    life: Option<Life>,
    /// Whether the node has ended, and everything is read.
    is_closed: bool,
    is_end_marked: bool,
    files: BTreeMap<u64, Position>,
    /// The first lines of all log files so far. A new file that begins with one of them is a copy.
    beginnings: BTreeSet<Vec<u8>>,
    unread: Vec<PrintedLine>,
}

#[derive(Default)]
struct Position {
    offset: u64,
    /// The start of a line that is not whole yet.
    rest: Vec<u8>,
}

/// A log as it is now.
struct Log<'h> {
    id: u64,
    size: u64,
    place: Place<'h>,
}

enum Place<'h> {
    Host(PathBuf),
    Disk(&'h Disk, u64),
}

impl Log<'_> {
    fn on_host(id: Option<u64>, path: PathBuf) -> Option<Self> {
        let file = fs::metadata(&path).ok().filter(fs::Metadata::is_file)?;
        Some(Self {
            id: id.unwrap_or(file.ino().saturating_add(2)),
            size: file.len(),
            place: Place::Host(path),
        })
    }

    fn read(&self, offset: u64) -> Vec<u8> {
        let length = self.size.saturating_sub(offset);
        match &self.place {
            Place::Disk(disk, inode) => disk.peek(*inode, offset, length),
            Place::Host(path) => {
                let mut bytes = vec![0; length as usize];
                // Another file may have taken the name since the look.
                let file = File::open(path)
                    .ok()
                    .filter(|file| self.id < 2 || file.metadata().is_ok_and(|now| now.ino() + 2 == self.id));
                file.and_then(|file| file.read_exact_at(&mut bytes, offset).ok())
                    .map_or_else(Vec::new, |()| bytes)
            }
        }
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
fn matching<T>(root: T, pattern: &str, entries: impl Fn(&T) -> Vec<(std::ffi::OsString, T)>) -> Vec<T> {
    pattern.split('/').fold(vec![root], |found, part| {
        let is_meant = |name: &OsStr| fits(part, &name.to_string_lossy());
        found.iter().flat_map(&entries).filter(|(name, _)| is_meant(name)).map(|(_, entry)| entry).collect()
    })
}

fn host_entries(directory: &Path) -> Vec<(std::ffi::OsString, PathBuf)> {
    fs::read_dir(directory)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| (entry.file_name(), entry.path()))
        .collect()
}

impl NodeHost {
    pub(super) fn tail(&self) -> MutexGuard<'_, LogTail> {
        self.tail.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn life(&self, starts: u64) -> Option<Life> {
        Some((starts, self.lock().as_ref()?.ended_processes()?))
    }

    fn logs(&self, patterns: &[String]) -> Vec<Log<'_>> {
        let mut logs: Vec<Log<'_>> = [&self.home.stdout, &self.home.stderr]
            .into_iter()
            .zip(0..)
            .filter_map(|(path, id)| Log::on_host(Some(id), path.clone()))
            .collect();
        for pattern in patterns {
            if let Some(FaultyStorage::Disk(disk)) = &self.disk {
                let inodes = matching(None, pattern, |directory| {
                    disk.peek_entries(*directory)
                        .into_iter()
                        .map(|(name, inode)| (name, Some(inode)))
                        .collect()
                });
                let log = |inode: u64| {
                    Some(Log { id: inode + 2, size: disk.peek_size(inode)?, place: Place::Disk(disk, inode) })
                };
                logs.extend(inodes.into_iter().flatten().filter_map(log));
            } else {
                let paths =
                    matching(self.data_dir().to_owned(), pattern, |directory| host_entries(directory));
                logs.extend(paths.into_iter().filter_map(|path| Log::on_host(None, path)));
            }
        }
        logs
    }

    /// Reads what has come since the last reading. `is_last`: the node is gone.
    pub(super) fn read_logs(&self, is_last: bool) {
        let mut tail = self.tail();
        let Some(patterns) = tail.read_patterns().filter(|_| !tail.is_closed) else { return };
        let before = self.life(tail.starts);
        let logs = self.logs(&patterns);
        // The life must be the same before the oldest new byte and after the newest one.
        let life =
            std::mem::replace(&mut tail.life, before).filter(|life| Some(*life) == self.life(tail.starts));
        let may_give_up = self.lock().as_ref().is_some_and(|process| {
            process.may_end_of_limits() || process.errors_to_blame() > 0 || process.asked().is_some()
        });
        let is_excused = may_give_up || self.disk_errors_to_blame(0) > 0 || self.is_damaged();
        tail.files.retain(|id, _| logs.iter().any(|log| log.id == *id));
        for log in &logs {
            let mut lines = tail.take(log);
            tail.write_timed(log.id, &lines, is_last);
            lines.retain(|_| tail.patterns.is_some());
            tail.unread.extend(lines.into_iter().map(|text| PrintedLine {
                node: self.host(),
                life,
                file: log.id,
                is_excused,
                text,
            }));
        }
        tail.is_closed = is_last;
    }

    /// Writes lines of the harness into the timed log.
    pub(super) fn mark(&self, kind: LineKind, lines: &[impl AsRef<[u8]>]) {
        self.mark_at(Instant::now(), kind, lines);
    }

    pub(super) fn mark_at(&self, at: Instant, kind: LineKind, lines: &[impl AsRef<[u8]>]) {
        self.tail().timed.iter_mut().for_each(|timed| timed.write(at, kind, lines));
    }

    /// Writes the last lines of a process that has ended into the timed log, and then its end. Only the first call does that.
    pub(super) fn mark_end(&self, process: &Arc<NodeProcess>, points: Option<&PointBook>) {
        let is_latest = self.lock().as_ref().is_some_and(|latest| Arc::ptr_eq(latest, process));
        let Some(status) = process.exit_status().filter(|_| is_latest) else { return };
        if std::mem::replace(&mut self.tail().is_end_marked, true) {
            return;
        }
        self.read_logs(true);
        for (at, point) in points.map(|points| points.take_last(self.host())).unwrap_or_default() {
            self.mark_at(at, LineKind::Point, &[point]);
        }
        let how = match process.asked() {
            Some(NodeSignal::Kill) => "killed".to_owned(),
            Some(_) => format!("stopped, {status}"),
            None => format!("by itself, {status}"),
        };
        self.mark(LineKind::End, &[how]);
    }

    /// Notes that the node is about to start. What its files have by now is of earlier lives, or of faults.
    pub(super) fn begin_logs(&self) {
        self.read_logs(true);
        self.mark(LineKind::Start, &[""]);
        let mut tail = self.tail();
        tail.starts += 1;
        (tail.life, tail.is_closed, tail.is_end_marked) = (Some((tail.starts, 0)), false, false);
        if let Some(patterns) = tail.read_patterns() {
            tail.files = self
                .logs(&patterns)
                .iter()
                .map(|log| (log.id, Position { offset: log.size, rest: Vec::new() }))
                .collect();
        }
    }
}

impl LogTail {
    /// The patterns of the log files. `None` if nothing is read at all.
    fn read_patterns(&self) -> Option<Vec<String>> {
        self.patterns.clone().or(self.timed.as_ref().map(|_| Vec::new()))
    }

    /// At the end of a node, a line that is not whole is written too: it may be its last words.
    fn write_timed(&mut self, file: u64, lines: &[Vec<u8>], is_last: bool) {
        let Some(timed) = &mut self.timed else { return };
        let kind = [LineKind::Out, LineKind::Err].get(file as usize).copied().unwrap_or(LineKind::File);
        timed.write(Instant::now(), kind, lines);
        if let Some(at) = self.files.get(&file).filter(|at| is_last && !at.rest.is_empty()) {
            timed.write(Instant::now(), kind, &[&at.rest]);
        }
    }

    /// The whole lines of a log that were not read yet. A line that a kill has cut off never becomes whole.
    fn take(&mut self, log: &Log<'_>) -> Vec<Vec<u8>> {
        let at = self.files.entry(log.id).or_default();
        if log.size < at.offset {
            // The standard output has reached its limit, and goes on at its new end. A log file was emptied.
            *at = Position { offset: if log.id < 2 { log.size } else { 0 }, rest: Vec::new() };
        }
        if log.size == at.offset {
            return Vec::new();
        }
        let (is_beginning, bytes) = (at.offset == at.rest.len() as u64, log.read(at.offset));
        at.offset += bytes.len() as u64;
        at.rest.extend(bytes);
        let mut lines: Vec<Vec<u8>> = at.rest.split(|byte| *byte == b'\n').map(<[u8]>::to_vec).collect();
        at.rest = lines.pop().filter(|rest| rest.len() <= LINE_BYTES_MAX).unwrap_or_default();
        let is_copy = log.id >= 2
            && is_beginning
            && lines.first().is_some_and(|first| !self.beginnings.insert(first.clone()));
        if is_copy { Vec::new() } else { lines }
    }
}

impl Cluster {
    /// Follows the logs of a host from their beginning on, with the log files of these patterns. Call it before any node has ended.
    pub fn follow_logs(&self, node: NodeId, files: &[String]) {
        self.node(node).iter().for_each(|host| host.tail().patterns = Some(files.to_vec()));
    }

    /// Writes a timed log for each host, by a clock that starts at `origin`. Call it before the first start, and call
    /// [`Self::follow_logs`] before that too, or never.
    pub fn time_logs(&self, origin: Instant, speed: u32) -> io::Result<()> {
        for host in self.nodes.iter() {
            let path = host.home.directory.join(TIMED_LOG);
            host.tail().timed = Some(TimedLog::create(&path, host.host(), origin, speed)?);
        }
        crate::spawn::task(super::log_keeper::read_often(self.this.clone()));
        Ok(())
    }

    /// The lines that have come since the last call, host by host.
    pub fn new_lines(&self) -> Vec<PrintedLine> {
        let lines = |host: &NodeHost| {
            host.read_logs(false);
            std::mem::take(&mut host.tail().unread)
        };
        self.nodes.iter().flat_map(lines).collect()
    }

    /// The present life of a node that runs, and has no reason to end. `None` if the ends of its processes cannot be seen.
    pub fn life(&self, node: NodeId) -> Option<Life> {
        let host = self
            .node(node)
            .ok()
            .filter(|host| host.running().is_some_and(|process| process.asked().is_none()))?;
        let starts = host.tail().starts;
        host.life(starts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn take(tail: &mut LogTail, path: &Path) -> Vec<String> {
        tail.take(&Log::on_host(None, path.to_owned()).unwrap())
            .into_iter()
            .map(|line| String::from_utf8(line).unwrap())
            .collect()
    }

    #[test]
    fn a_line_is_read_once_across_rotations_and_copies() {
        let (directory, mut tail) = (tempfile::tempdir().unwrap(), LogTail::default());
        let [log, renamed, copy] = ["a.log", "a.1.log", "a.2.log"].map(|name| directory.path().join(name));
        fs::write(&log, "one\ntw").unwrap();
        assert_eq!(take(&mut tail, &log), ["one"]);
        fs::write(&log, "one\ntwo\n").unwrap();
        fs::rename(&log, &renamed).unwrap();
        assert_eq!(take(&mut tail, &renamed), ["two"]);
        fs::copy(&renamed, &copy).unwrap();
        assert_eq!(take(&mut tail, &copy), [""; 0]);
        fs::write(&renamed, "new\n").unwrap();
        assert_eq!(take(&mut tail, &renamed), ["new"]);
    }

    #[test]
    fn a_star_stands_for_any_part_of_a_name() {
        assert!(fits("*.log", "é.log") && fits("pg-*-*.csv", "pg-1-2-3.csv") && fits("log", "log"));
        assert!(!fits("*.log", "a.log.gz") && !fits("log", "logs"));
    }
}
