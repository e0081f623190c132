//! The lines that the nodes print, as they come: on standard output and error, and in log files of their data directories.
//!
//! Invariant: a line is read once, and has the life of the process that printed it, or none. All that a node has printed is read
//! before it starts again, and before anybody edits its files.
//!
//! A log file is still read after the store has renamed or removed it.

use std::io;
use std::sync::Arc;
use std::time::Instant;

use parking_lot::MutexGuard;

use super::Cluster;
use super::eintr_log::EintrLog;
use super::log_files::{DataDirectory, LogFiles, NodeState};
use super::node::NodeHost;
use crate::output::{Arrived, Excuse, Line, LineBuffer, Origin};
use crate::points::CrashPointRegistry;
use crate::process::NodeProcess;
use crate::process_state::NodeSignal;
use crate::system::NodeId;
use crate::timed_log::{ExitCause, LineKind, TIMED_LOG, TimedLog};

/// The number of a log file is this plus its inode number.
const FIRST_FILE: u64 = 2;
/// The size limit of the buffer behind [`Cluster::new_lines`], in bytes. Further lines are skipped.
const UNREAD_BYTES_MAX: usize = 48 << 20;

/// A period in which no process of a node was restarted: the number of its start, and how many of its processes had exited since. A
/// node may restart its server by itself, and what the server had in memory is gone then.
pub type Life = (u64, u64);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PrintedLine {
    pub node: NodeId,
    /// `None` if a process ended at about that time, or if that cannot be seen.
    pub life: Option<Life>,
    /// Only the lines of one file are in order. 0 and 1 are the standard output and error.
    pub file: u64,
    /// Whether a fault gave the node a reason to give up: errors of its disk, limits, or its removal.
    pub is_excused: bool,
    /// Whether it may be cut off or out of order, as a last line without a line feed. It can show trouble, but no event.
    pub is_uncertain: bool,
    pub text: Vec<u8>,
}

/// How far the logs of one host are read.
#[derive(Default)]
pub(super) struct LogTail {
    /// The patterns of its log files. `None` while nobody follows its logs.
    patterns: Option<Vec<String>>,
    timed: Option<TimedLog>,
    pub(super) starts: u64,
    pub(super) eintr: EintrLog,
    /// The life at the last reading.
    life: Option<Life>,
    /// Whether the node has exited, and everything is read.
    is_closed: bool,
    is_end_marked: bool,
    streams: [StreamLines; 2],
    files: LogFiles,
    unread: Vec<PrintedLine>,
    /// The memory that those lines take.
    unread_bytes: usize,
    /// How many bytes of lines have come too fast.
    skipped_bytes: u64,
}

/// The open lines of the standard output or error. See [`Arrived`].
#[derive(Default)]
struct StreamLines {
    piped: LineBuffer,
    direct: LineBuffer,
}

impl StreamLines {
    fn push(&mut self, arrived: Arrived, excuse: Excuse) -> Vec<Line> {
        let mut lines = self.piped.push(&arrived.piped, excuse);
        for growth in arrived.direct {
            let is_rewritten = growth.origin == Origin::Rewritten;
            if growth.origin != Origin::Appended {
                lines.extend(self.direct.end());
            }
            for line in self.direct.push(&growth.bytes, excuse) {
                // A file that was overwritten in part repeats its other lines.
                lines.push(Line { is_uncertain: line.is_uncertain || is_rewritten, ..line });
            }
        }
        lines
    }
}

impl NodeHost {
    pub(super) fn tail(&self) -> MutexGuard<'_, LogTail> {
        self.tail.lock()
    }

    fn life(&self, starts: u64) -> Option<Life> {
        Some((starts, self.lock().as_ref()?.exited_processes()?))
    }

    fn data_directory(&self) -> DataDirectory<'_> {
        self.own_disk()
            .map_or(DataDirectory::Host(self.data_dir(), Some(self.machine.layer())), DataDirectory::Disk)
    }

    fn excuse(&self) -> Excuse {
        let may_give_up = self.lock().as_ref().is_some_and(|process| {
            process.limits_excuse_exit() || process.errors_to_blame() > 0 || process.asked().is_some()
        });
        if may_give_up || self.disk_errors_to_blame(0) > 0 || self.is_damaged() {
            Excuse::Fault
        } else {
            Excuse::None
        }
    }

    /// Reads what has come since the last reading. `is_last`: the node is gone.
    pub(super) fn read_logs(&self, is_last: bool) {
        let mut tail = self.tail();
        if is_last {
            self.output.close();
        }
        self.read_batch(&mut tail);
        if is_last && !tail.is_closed && tail.read_patterns().is_some() {
            self.read_backlog(&mut tail);
            tail.deliver_open_lines(self.host(), LineBuffer::end);
            tail.is_closed = true;
        }
    }

    /// Reads the lines that earlier batches have left. The node may never stop writing, so this ends in any case.
    fn read_backlog(&self, tail: &mut LogTail) {
        for _ in 0..LogFiles::READINGS_MAX {
            if !tail.files.is_behind() {
                return;
            }
            self.read_batch(tail);
        }
        tail.files.skip_backlog();
        tail.skipped_bytes += tail.files.take_skipped();
    }

    fn read_batch(&self, tail: &mut LogTail) {
        let Some(patterns) = tail.read_patterns().filter(|_| !tail.is_closed) else { return };
        let before = self.life(tail.starts);
        let arrived = self.output.take();
        let growths = tail.files.read(self.data_directory(), &patterns);
        // The life must be the same before the oldest new byte and after the newest one.
        let life =
            std::mem::replace(&mut tail.life, before).filter(|life| Some(*life) == self.life(tail.starts));
        // This too is asked after the reading: a fault that has caused a line is known by then.
        let excuse = self.excuse();
        for (stream, arrived) in arrived.into_iter().enumerate() {
            tail.skipped_bytes += arrived.skipped;
            let lines = tail.streams[stream].push(arrived, excuse);
            tail.deliver(self.host(), life, stream as u64, lines);
        }
        for (inode, growth) in growths {
            let (lines, life) = tail.files.lines_of(inode, &growth, NodeState { life, excuse });
            tail.deliver(self.host(), life, inode.saturating_add(FIRST_FILE), lines);
        }
        tail.skipped_bytes += tail.files.take_skipped();
    }

    /// Writes lines of the harness into the timed log.
    pub(super) fn mark(&self, kind: LineKind, lines: &[impl AsRef<[u8]>]) {
        self.mark_at(Instant::now(), kind, lines);
    }

    pub(super) fn mark_at(&self, at: Instant, kind: LineKind, lines: &[impl AsRef<[u8]>]) {
        self.tail().timed.iter_mut().for_each(|timed| timed.write(at, kind, lines));
    }

    /// Writes the last lines of a process that has ended into the timed log, and then its end. Only the first call does that.
    pub(super) fn mark_end(&self, process: &Arc<NodeProcess>, points: Option<&CrashPointRegistry>) {
        let is_latest = self.lock().as_ref().is_some_and(|latest| Arc::ptr_eq(latest, process));
        if !is_latest {
            return;
        }
        let Some(status) = process.exit_status() else { return };
        if std::mem::replace(&mut self.tail().is_end_marked, true) {
            return;
        }
        self.read_logs(true);
        for (at, point) in points.map(|points| points.take_last(self.host())).unwrap_or_default() {
            self.mark_at(at, LineKind::Point, &[point]);
        }
        let cause = match process.asked() {
            Some(NodeSignal::Kill) => ExitCause::Killed,
            Some(_) => ExitCause::Stopped,
            None => ExitCause::Unrequested,
        };
        self.mark(LineKind::End, &[cause.text(status)]);
    }

    /// Notes that the node is about to start. What its files have by now is of earlier lives, or of faults.
    pub(super) fn begin_logs(&self) {
        self.read_logs(true);
        self.mark(LineKind::Start, &[""]);
        let mut tail = self.tail();
        tail.starts += 1;
        (tail.life, tail.is_closed, tail.is_end_marked) = (Some((tail.starts, 0)), false, false);
        if let Some(patterns) = tail.read_patterns() {
            tail.files.skip_to_end(self.data_directory(), &patterns);
        }
    }
}

impl LogTail {
    /// The patterns of the log files. `None` if nothing is read at all.
    fn read_patterns(&self) -> Option<Vec<String>> {
        self.patterns.clone().or(self.timed.as_ref().map(|_| Vec::new()))
    }

    /// Writes lines into the timed log, and keeps them for whoever follows the logs.
    fn deliver(&mut self, node: NodeId, life: Option<Life>, file: u64, lines: Vec<Line>) {
        if let Some(timed) = &mut self.timed {
            let kind = [LineKind::Out, LineKind::Err].get(file as usize).copied().unwrap_or(LineKind::File);
            let texts: Vec<&Vec<u8>> =
                lines.iter().filter(|line| !line.is_preview).map(|line| &line.text).collect();
            timed.write(Instant::now(), kind, &texts);
        }
        lines.iter().for_each(|line| self.eintr.note_line(self.starts, &line.text));
        let bytes: usize = lines.iter().map(|line| line.text.len()).sum();
        if self.unread_bytes > UNREAD_BYTES_MAX {
            self.skipped_bytes += bytes as u64;
        } else if self.patterns.is_some() {
            self.unread_bytes += bytes + lines.len() * size_of::<PrintedLine>();
            self.unread.extend(lines.into_iter().map(|line| PrintedLine {
                node,
                life,
                file,
                is_excused: line.excuse == Excuse::Fault,
                is_uncertain: line.is_uncertain,
                text: line.text,
            }));
        }
    }

    /// Delivers what `take` makes of each line that has no line feed yet.
    fn deliver_open_lines(&mut self, node: NodeId, take: fn(&mut LineBuffer) -> Option<Line>) {
        let mut open = Vec::new();
        for (file, stream) in (0..).zip(&mut self.streams) {
            open.extend([(file, take(&mut stream.piped)), (file, take(&mut stream.direct))]);
        }
        for (inode, buffer) in self.files.open_lines() {
            open.push((inode.saturating_add(FIRST_FILE), take(buffer)));
        }
        for (file, line) in open {
            self.deliver(node, None, file, line.into_iter().collect());
        }
    }
}

impl Cluster {
    /// Follows the logs of a host from their beginning on, with the log files of these patterns. Call it before any node has exited.
    pub fn follow_logs(&self, node: NodeId, files: &[String]) {
        self.node(node).iter().for_each(|host| host.tail().patterns = Some(files.to_vec()));
    }

    /// Those patterns of [`Self::follow_logs`] that match a file of this host now.
    pub fn matched_log_patterns(&self, node: NodeId) -> Vec<String> {
        let Ok(host) = self.node(node) else { return Vec::new() };
        let mut patterns = host.tail().patterns.clone().unwrap_or_default();
        patterns.retain(|pattern| !host.data_directory().list(std::slice::from_ref(pattern)).is_empty());
        patterns
    }

    /// Writes a timed log for each host, by a clock that starts at `origin`. Call it before the first start, and call
    /// [`Self::follow_logs`] before that too, or never.
    pub fn time_logs(&self, origin: Instant, speed: u32) -> io::Result<()> {
        for host in self.nodes.iter() {
            let path = host.records.join(TIMED_LOG);
            host.tail().timed = Some(TimedLog::create(&path, host.host(), origin, speed)?);
            host.output.limit_backlog();
        }
        crate::spawn::task(super::log_keeper::read_often(self.this.clone()));
        Ok(())
    }

    /// The lines that have come since the last call, host by host.
    pub fn new_lines(&self) -> Vec<PrintedLine> {
        let lines = |host: &NodeHost| {
            host.read_logs(false);
            let mut tail = host.tail();
            tail.unread_bytes = 0;
            std::mem::take(&mut tail.unread)
        };
        self.nodes.iter().flat_map(lines).collect()
    }

    /// How many bytes of lines came too fast for [`Self::new_lines`], if any did.
    pub fn skipped_log_bytes(&self) -> Option<u64> {
        let followed = |host: &NodeHost| {
            Some(host.tail()).filter(|tail| tail.patterns.is_some()).map(|tail| tail.skipped_bytes)
        };
        Some(self.nodes.iter().filter_map(followed).sum()).filter(|bytes| *bytes > 0)
    }

    /// Adds the backlog of the files, and the lines that have no line feed yet, to [`Self::new_lines`]. Call this before the last call of that.
    pub fn include_open_lines(&self) {
        for host in self.nodes.iter() {
            host.read_logs(false);
            host.read_backlog(&mut host.tail());
            host.tail().deliver_open_lines(host.host(), |buffer| buffer.preview());
        }
    }

    /// The present life of a node that runs, and has no reason to end. `None` if the exits of its processes cannot be seen.
    pub fn life(&self, node: NodeId) -> Option<Life> {
        let host = self
            .node(node)
            .ok()
            .filter(|host| host.running().is_some_and(|process| process.asked().is_none()))?;
        let starts = host.tail().starts;
        host.life(starts)
    }
}
