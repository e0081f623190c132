//! Gathers the events of the nodes while a run goes on: from their traces, views, processes and logs.
//!
//! Invariant: only whole lines are read, each once. What cannot be read is left for later. A kind of event that the traces have comes
//! from them alone. All that the logs and views report is in `events.jsonl` before anybody acts on it.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read;
use std::path::PathBuf;
use std::sync::Arc;

use cluster::cluster::{Cluster, Life, NodeExited, PrintedLine};
use cluster::control::ClusterControl;
use events::reported::{Report, ReportSource, Reported, STATUS_NUMBERS, USED_SOURCES, UsedSource};
use events::{
    Details, EventKind, EventKinds, Followed, Follower, Group, Happening, Nanos, NodeEvent, Source,
    TraceLines, ViewChanges,
};
use rundir::layout::RunDir;
use stores::facts::ToldEvents;
use stores::system::{NodeId, Role, View};

use super::clock::RunClock;
use super::error::{Result, failed};
use super::recorder::LineFile;
use super::reporter::Reporter;

/// The sources of events, and the follower of them.
pub(super) struct NodeWatch {
    cluster: Arc<Cluster>,
    store_events: ToldEvents,
    /// The kinds that conditions of steps ask for.
    asked_for: EventKinds,
    traces: Vec<(GrowingFile, TraceLines)>,
    reporter: Option<Reporter>,
    /// `None` for a store that reports nothing.
    reports: Option<LineFile>,
    /// The file that lists `used_sources`. `None` like `reports`.
    sources_file: Option<LineFile>,
    used_sources: BTreeSet<UsedSource>,
    /// The files of each node from which a line has come.
    read_files: BTreeSet<(NodeId, u64)>,
    pub(super) log_lines: u64,
    /// The groups that lines have named, in the order of their numbers.
    groups: Vec<String>,
    views: ViewChanges,
    /// The events since the last reading.
    new: Vec<NodeEvent>,
    follower: Follower,
}

impl NodeWatch {
    /// Watches all hosts, also the spare ones. Traces are read only if something waits for events.
    pub(super) fn new(
        cluster: Arc<Cluster>,
        dir: &RunDir,
        clock: &RunClock,
        asked_for: Option<EventKinds>,
    ) -> Result<Self> {
        let facts = cluster.system().facts().clone();
        let kinds = asked_for.unwrap_or_default();
        let details = if kinds == EventKinds::NONE { Details::Dropped } else { Details::Kept };
        let (mut reports, mut sources_file) = (None, None);
        if !facts.roles.is_empty() {
            reports = Some(LineFile::create(&dir.file(rundir::REPORTS))?);
            sources_file = Some(LineFile::create(&dir.file(USED_SOURCES))?);
        }
        let mut reporter = None;
        if reports.is_some() || kinds.has(EventKind::Log) {
            reporter = Some(Reporter::new(cluster.clone()).map_err(failed)?);
        }
        let mut traces = Vec::new();
        if asked_for.is_some() && facts.events.traced != EventKinds::NONE {
            for host in cluster.nodes().into_iter().chain(cluster.spares()) {
                let Some(spec) = cluster.spec(host) else { continue };
                let lines = TraceLines::new(host, clock.started().clock_origin, clock.speed(), details);
                traces.push((GrowingFile::at(spec.trace_file), lines));
            }
        }
        let (log_lines, groups, views, new, follower) = Default::default();
        Ok(Self {
            cluster,
            store_events: facts.events,
            asked_for: kinds,
            traces,
            reporter,
            reports,
            sources_file,
            used_sources: BTreeSet::new(),
            read_files: BTreeSet::new(),
            log_lines,
            groups,
            views,
            new,
            follower,
        })
    }

    pub(super) fn is_asked_for(&self, kind: EventKind) -> bool {
        self.asked_for.has(kind)
    }

    /// Whether a view or an exit has given an event since the last reading.
    pub(super) fn has_unread(&self) -> bool {
        !self.new.is_empty()
    }

    /// Whether it must be read during all of the run.
    pub(super) fn records_reports(&self) -> bool {
        self.reports.is_some()
    }

    /// Whether changes of role are seen only as often as the nodes are asked.
    pub(super) fn needs_views(&self) -> bool {
        !self.store_events.traced.has(EventKind::Role)
    }

    fn record(&mut self, report: &Report) -> Result {
        if let Some(file) = &mut self.reports {
            file.json(report)?;
        }
        Ok(())
    }

    /// Records the first time that a source delivers something at a node. The judge names the sources that never did.
    fn note_source(&mut self, node: NodeId, source: ReportSource) -> Result {
        let used = UsedSource { node, source };
        if let Some(file) = &mut self.sources_file
            && !self.used_sources.contains(&used)
        {
            file.json(&used)?;
            self.used_sources.insert(used);
        }
        Ok(())
    }

    fn note_source_of_line(&mut self, line: &PrintedLine) -> Result {
        if !self.read_files.insert((line.node, line.file)) {
            return Ok(());
        }
        // 0 and 1 are the standard output and error.
        if line.file < 2 {
            return self.note_source(line.node, ReportSource::Output);
        }
        for pattern in self.cluster.matched_log_patterns(line.node) {
            self.note_source(line.node, ReportSource::LogFile(pattern))?;
        }
        Ok(())
    }

    fn note_sources_of_view(&mut self, node: NodeId, view: &View) -> Result {
        if self.sources_file.is_none() {
            return Ok(());
        }
        for number in STATUS_NUMBERS.iter().filter(|number| (number.of_view)(view).is_some()) {
            self.note_source(node, ReportSource::Field(number.key.to_owned()))?;
        }
        if view.role == Some(Role::Leader) {
            self.note_source(node, ReportSource::Leader)?;
        }
        if self.cluster.system().shard(node).is_some() {
            self.note_source(node, ReportSource::Group)?;
        }
        Ok(())
    }

    fn add_untraced(&mut self, events: impl IntoIterator<Item = NodeEvent>) {
        let traced = self.store_events.traced;
        self.new
            .extend(events.into_iter().filter(|event| event.kind().is_some_and(|kind| !traced.has(kind))));
    }

    /// `life` is that of the node when it was asked.
    pub(super) fn viewed(&mut self, node: NodeId, view: &View, life: Option<Life>, at: Nanos) -> Result {
        self.note_sources_of_view(node, view)?;
        let change = self.views.viewed(node, view, at);
        let mut grown = self.views.grown(node, view, at);
        grown.retain(|event| event.kind().is_some_and(|kind| self.store_events.reported.has(kind)));
        self.add_untraced(change.into_iter().chain(grown));
        if let Some(reporter) = &mut self.reporter
            && let Some(report) = reporter.of_view(node, view, life, at)
        {
            self.record(&report)?;
        }
        Ok(())
    }

    pub(super) fn exited(&mut self, exited: &NodeExited, at: Nanos) -> Result {
        self.read_logs(at)?;
        self.views.ended(exited.node);
        let status = exited.status.to_string();
        self.new.push(NodeEvent::new(
            at,
            exited.node,
            Source::Process,
            Happening::Exit { status: status.clone() },
        ));
        self.record(&Report { t: at, node: exited.node, life: None, what: Reported::Exit(status) })
    }

    fn new_lines(&mut self) -> Result<Vec<PrintedLine>> {
        let lines = if self.reporter.is_some() { self.cluster.new_lines() } else { Vec::new() };
        self.log_lines += lines.len() as u64;
        for line in &lines {
            self.note_source_of_line(line)?;
        }
        Ok(lines)
    }

    pub(super) fn skipped_log_bytes(&self) -> Option<u64> {
        self.cluster.skipped_log_bytes()
    }

    /// Lets the next reading include the lines that have no line feed yet.
    pub(super) fn include_open_lines(&self) {
        self.cluster.include_open_lines();
    }

    /// Reads the logs after the history is closed. Only `never` lines count then: the audit causes elections of its own.
    pub(super) fn read_never_lines(&mut self, now: Nanos) -> Result {
        for line in self.new_lines()? {
            let Some(reporter) = &mut self.reporter else { continue };
            for report in reporter.of_line(&line, now).into_iter().filter(events::checks::is_forbidden) {
                self.record(&report)?;
            }
        }
        Ok(())
    }

    /// Takes note of the new lines of the logs. They have no time of their own.
    pub(super) fn read_logs(&mut self, now: Nanos) -> Result {
        for line in self.new_lines()? {
            if self.asked_for.has(EventKind::Log) {
                let text = String::from_utf8_lossy(line.text.trim_ascii_end()).into_owned();
                self.new.push(NodeEvent::new(now, line.node, Source::Log, Happening::Line(text)));
            }
            let Some(reporter) = &mut self.reporter else { continue };
            for report in reporter.of_line(&line, now) {
                self.record(&report)?;
                self.add_events_of_line(&report);
            }
        }
        Ok(())
    }

    fn add_events_of_line(&mut self, report: &Report) {
        let Some((logged, _)) = report.logged() else { return };
        if let Some(mut event) = report.event() {
            if let Some(name) = &logged.group {
                event.group = self.group(name);
            }
            self.add_untraced([event]);
        }
        if self.asked_for.has(logged.ev.kind())
            && let Some(event) = report.named_event()
        {
            self.new.push(event);
        }
    }

    /// The number of the group with this name. A new name gets the next number.
    fn group(&mut self, name: &str) -> Group {
        let place = self.groups.iter().position(|known| known == name).unwrap_or(self.groups.len());
        if place == self.groups.len() {
            self.groups.push(name.to_owned());
        }
        Group(u16::try_from(place + 1).unwrap_or(u16::MAX))
    }

    /// The events since the last call, oldest first.
    pub(super) fn read(&mut self, now: Nanos) -> Result<Vec<Followed>> {
        self.read_logs(now)?;
        for (trace, lines) in &mut self.traces {
            trace.each_new_line(&mut |line| self.new.extend(lines.event(line)));
        }
        self.new.sort_by_key(|event| event.at);
        Ok(self.new.drain(..).map(|event| self.follower.follow(event)).collect())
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
        let _ = file.read_to_end(&mut self.rest);
        // The bytes from before have no line feed, so only the new ones are searched.
        let Some(offset) = self.rest[known..].iter().rposition(|byte| *byte == b'\n') else { return };
        let last_line_feed = known + offset;
        for line in self.rest[..last_line_feed].split(|byte| *byte == b'\n') {
            hear(line);
        }
        self.rest.drain(..=last_line_feed);
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[test]
    fn whole_lines_are_read_once() {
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
    }
}
