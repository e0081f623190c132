//! Gathers the events of the nodes while a run goes on: from their traces, views, processes and logs.
//!
//! Invariant: only whole lines are read, each once. What cannot be read is left for later. A kind of event comes from one source
//! only: from the traces if the store has it there, and else from the views.

use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::PathBuf;

use cluster::cluster::{Cluster, NodeExited};
use cluster::control::ClusterControl;
use events::{
    Details, EventKind, EventKinds, Followed, Follower, Happening, Nanos, NodeEvent, Source, TraceLines,
    ViewChanges,
};
use stores::system::{NodeId, View};

use super::clock::RunClock;

/// The sources of events, and the follower of them.
pub(super) struct NodeWatch {
    traced: EventKinds,
    /// The kinds that conditions of steps ask for.
    asked_for: EventKinds,
    traces: Vec<(GrowingFile, TraceLines)>,
    logs: Vec<(GrowingFile, NodeId)>,
    views: ViewChanges,
    /// The events since the last reading.
    new: Vec<NodeEvent>,
    follower: Follower,
}

impl NodeWatch {
    /// Watches all hosts, also the spare ones. Logs are read only if they are `asked_for`.
    pub(super) fn new(cluster: &Cluster, clock: &RunClock, asked_for: EventKinds) -> Self {
        let traced = cluster.system().facts().events.traced;
        let details = if asked_for == EventKinds::NONE { Details::Dropped } else { Details::Kept };
        let (mut traces, mut logs) = (Vec::new(), Vec::new());
        for host in cluster.nodes().into_iter().chain(cluster.spares()) {
            let Some(trace) = cluster.spec(host).map(|spec| spec.trace_file) else { continue };
            if asked_for.has(EventKind::Log) {
                logs.extend(
                    ["stdout.log", "stderr.log"]
                        .map(|log| (GrowingFile::at(trace.with_file_name(log)), host)),
                );
            }
            if traced != EventKinds::NONE {
                let lines = TraceLines::new(host, clock.started().clock_origin, clock.speed(), details);
                traces.push((GrowingFile::at(trace), lines));
            }
        }
        let (views, follower) = Default::default();
        Self { traced, asked_for, traces, logs, views, new: Vec::new(), follower }
    }

    pub(super) fn is_asked_for(&self, kind: EventKind) -> bool {
        self.asked_for.has(kind)
    }

    /// Whether changes of role are seen only as often as the nodes are asked.
    pub(super) fn needs_views(&self) -> bool {
        !self.traced.has(EventKind::Role)
    }

    pub(super) fn viewed(&mut self, node: NodeId, view: &View, at: Nanos) {
        let is_untraced = |event: &NodeEvent| event.kind().is_some_and(|kind| !self.traced.has(kind));
        self.new.extend(self.views.viewed(node, view, at).filter(is_untraced));
    }

    pub(super) fn exited(&mut self, exited: &NodeExited, at: Nanos) {
        self.views.ended(exited.node);
        let what = Happening::Exit { status: exited.status.to_string() };
        self.new.push(NodeEvent::new(at, exited.node, Source::Process, what));
    }

    /// Takes note of the new lines of the logs. They have no time of their own, so this must come before whatever is told next.
    pub(super) fn read_logs(&mut self, now: Nanos) {
        for (log, node) in &mut self.logs {
            log.each_new_line(&mut |line| {
                let text = String::from_utf8_lossy(line.trim_ascii_end()).into_owned();
                self.new.push(NodeEvent::new(now, *node, Source::Log, Happening::Line(text)));
            });
        }
    }

    /// The events since the last call, oldest first.
    pub(super) fn read(&mut self, now: Nanos) -> Vec<Followed> {
        self.read_logs(now);
        for (trace, lines) in &mut self.traces {
            trace.each_new_line(&mut |line| self.new.extend(lines.event(line)));
        }
        self.new.sort_by_key(|event| event.at);
        self.new.drain(..).map(|event| self.follower.follow(event)).collect()
    }
}

/// A file that somebody appends lines to. It need not be there yet.
struct GrowingFile {
    path: PathBuf,
    file: Option<File>,
    /// The start of a line that is not whole yet.
    rest: Vec<u8>,
}

impl GrowingFile {
    fn at(path: PathBuf) -> Self {
        Self { path, file: None, rest: Vec::new() }
    }

    fn each_new_line(&mut self, hear: &mut dyn FnMut(&[u8])) {
        if self.file.is_none() {
            self.file = File::open(&self.path).ok();
        }
        let Some(file) = &mut self.file else { return };
        let known = self.rest.len();
        if file.read_to_end(&mut self.rest).is_ok_and(|read| read == 0) && was_shortened(file) {
            // A log has reached its limit. Its next lines come at its new end.
            let _ = file.seek(SeekFrom::End(0));
        }
        let Some(end) = self.rest[known..].iter().rposition(|byte| *byte == b'\n') else { return };
        self.rest[..known + end].split(|byte| *byte == b'\n').for_each(hear);
        self.rest.drain(..=known + end);
    }
}

fn was_shortened(mut file: &File) -> bool {
    file.metadata().is_ok_and(|now| file.stream_position().is_ok_and(|read| now.len() < read))
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[test]
    fn whole_lines_are_read_once_also_after_the_file_was_shortened() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("log");
        let mut growing = GrowingFile::at(path.clone());
        let mut read = || {
            let mut lines = Vec::new();
            growing.each_new_line(&mut |line| lines.push(String::from_utf8_lossy(line).into_owned()));
            lines
        };
        assert!(read().is_empty(), "there is no file yet");
        let mut file = File::options().create(true).append(true).open(&path).unwrap();
        write!(file, "one\ntwo\nthr").unwrap();
        assert_eq!(read(), ["one", "two"]);
        assert!(read().is_empty());
        writeln!(file, "ee").unwrap();
        assert_eq!(read(), ["three"]);
        file.set_len(4).unwrap();
        assert!(read().is_empty());
        writeln!(file, "four").unwrap();
        assert_eq!(read(), ["four"]);
    }
}
