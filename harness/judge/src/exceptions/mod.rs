//! The exceptions that the nodes of a run have logged and survived, and the defects of which a node has died while it had an excuse.
//!
//! Invariant: no verdict depends on them, because a correct store may log an exception and go on. One run is too short to show which
//! exceptions a store logs anyway, so it only reports those before its first fault, and a hunt uses those of all its runs as the control.

mod defects;
mod ordinary;
#[cfg(test)]
mod tests;
mod traces;

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read;
use std::ops::Range;
use std::path::Path;

use checker::history::visible;
use nemesis::traits::{self, FaultClass};
use rundir::layout::RunDir;
use rundir::timed_log::{self, ExitCause, LineKind, TIMED_LOG};
use rundir::{CrashEffect, FaultSpan, Nanos, RunRecord, StepRecord};
use script::model::Verb;
use serde::{Deserialize, Serialize};
use stores::logs::{SERVICE_EXIT, without_colours};
use suite::Suite;

use self::traces::Trace;
use super::evidence::RecordedRun;

/// Only this much of the beginning of a node's log is read.
const LOG_BYTES_MAX: u64 = 16 << 20;
/// The most kinds of exception that a run reports, both with and without faults.
const KINDS_MAX: usize = 32;
/// The most bytes of a type, a frame or a message.
const TEXT_BYTES_MAX: usize = 200;
/// The wall-clock time within which an exit follows from an exception, or an exception from a fault that has ended.
const AFTERMATH_NS: Nanos = 3_000_000_000;
/// The faults that make system calls fail, besides those of the class of disk errors.
const LIMITS: [&str; 2] = ["descriptors", "memory"];

/// What tells one exception from another. It has no line number, so it survives edits of the store.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ExceptionKind {
    /// The class of the exception, or `panic`.
    #[serde(rename = "type")]
    pub type_name: String,
    /// The innermost function outside the standard library, or its file if the trace names no function.
    pub frame: String,
}

/// The exceptions of one kind in a run. The other fields describe the first of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoggedException {
    #[serde(flatten)]
    pub kind: ExceptionKind,
    pub count: u64,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub message: String,
    pub node: String,
    /// In nanoseconds since the start of the run.
    pub at: Nanos,
    /// Whether the node has died of it, while a fault allowed it to exit.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_fatal: bool,
}

impl ExceptionKind {
    fn of(trace: &Trace) -> Self {
        Self { type_name: short(&trace.type_name), frame: short(&trace.frame) }
    }
}

/// The exceptions of a run that are neither about a connection nor about an injected error.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Exceptions {
    pub without_faults: BTreeSet<ExceptionKind>,
    /// The exceptions that came only after a fault, and that were survived or had an excuse.
    pub after_faults: Vec<LoggedException>,
}

/// What a run has done to its nodes, as far as that explains exceptions.
#[derive(Default)]
struct Circumstances {
    /// `None` if the run had no fault.
    first_fault: Option<Nanos>,
    /// The periods in which system calls were made to fail.
    errors: Vec<Range<Nanos>>,
    /// The nodes whose files a fault has damaged.
    damaged: Vec<String>,
    /// The nodes that have lost one of their processes, each with the time.
    deaths: Vec<(String, Nanos)>,
    /// [`AFTERMATH_NS`] by the clock of the run.
    aftermath: Nanos,
}

impl Circumstances {
    fn new(suite: &Suite, recorded: &RecordedRun, record: &RunRecord) -> Self {
        let aftermath = AFTERMATH_NS * u64::from(suite.system.speed);
        let injected = || recorded.faults.spans.iter().filter(|span| span.was_injected());
        let steps = first_disturbing_step(suite, &recorded.steps);
        // Saved files have been through the faults of earlier runs.
        let earlier_runs = suite.start_files().map(|_| 0);
        let period =
            |span: &FaultSpan| span.start..span.end().unwrap_or(Nanos::MAX).saturating_add(aftermath);
        Self {
            first_fault: injected().map(|span| span.start).chain(steps).chain(earlier_runs).min(),
            errors: injected().filter(|span| fails_system_calls(span)).map(period).collect(),
            damaged: record.damaged.iter().map(ToString::to_string).collect(),
            deaths: record.deaths.iter().map(|death| (death.node.to_string(), death.at)).collect(),
            aftermath,
        }
    }

    /// Whether an injected error or damage explains an exception of this node at this time.
    fn explain(&self, trace: &Trace, node: &str, at: Nanos) -> bool {
        let names_error = |period: &Range<Nanos>| period.start <= at && ordinary::names_system_error(trace);
        !ordinary::is_defect(trace)
            && (self.damaged.iter().any(|damaged| damaged == node)
                || self.errors.iter().any(|period| period.contains(&at) || names_error(period)))
    }
}

/// When a scenario first did more than call, wait and compute. Its kills and cuts have no spans.
fn first_disturbing_step(suite: &Suite, taken: &[StepRecord]) -> Option<Nanos> {
    let (mut harmless, mut disturbing) = (BTreeSet::new(), BTreeSet::new());
    if let Some(script) = &suite.script {
        script.walk(&mut |step| {
            let is_harmless = matches!(
                step.verb,
                Verb::Operation(_)
                    | Verb::Retry { .. }
                    | Verb::Wait { .. }
                    | Verb::Assert(_)
                    | Verb::Violation { .. }
                    | Verb::If { .. }
                    | Verb::Let(_)
                    | Verb::Repeat { .. }
                    | Verb::ForEach { .. }
                    | Verb::Parallel(_)
                    | Verb::Call { .. }
            );
            let lines = if is_harmless { &mut harmless } else { &mut disturbing };
            lines.insert(step.line);
        });
    }
    // The steps of a guest are not in the suite, and one line may have several steps.
    let disturbs = |step: &&StepRecord| disturbing.contains(&step.line) || !harmless.contains(&step.line);
    taken.iter().filter(disturbs).map(|step| step.from).min()
}

fn fails_system_calls(span: &FaultSpan) -> bool {
    span.crash_point().is_some_and(|hit| hit.how == CrashEffect::Error)
        || LIMITS.contains(&span.kind.as_str())
        || traits::of(&span.kind).is_some_and(|traits| traits.class == Some(FaultClass::DISK_ERROR))
}

impl Exceptions {
    pub fn is_empty(&self) -> bool {
        self.without_faults.is_empty() && self.after_faults.is_empty()
    }

    /// A run without a record has none, because nobody knows whether its nodes survived.
    pub(super) fn of_run(suite: &Suite, dir: &RunDir, recorded: &RecordedRun) -> Self {
        let mut exceptions = Self::default();
        let Some(record) = &recorded.record else { return exceptions };
        let circumstances = Circumstances::new(suite, recorded, record);
        for (node, folder) in dir.node_dirs().unwrap_or_default() {
            let traces = exceptions.add_log(&node, &read(&folder.join(TIMED_LOG)), &circumstances);
            for defect in defects::of_node(record, &node, &traces, circumstances.aftermath) {
                // It is a defect even if the store also logs and survives it without faults.
                exceptions.without_faults.remove(&defect.kind);
                exceptions.add(defect);
            }
        }
        exceptions
    }

    /// Adds the exceptions that a node has survived. Returns all traces of its timed log.
    fn add_log(&mut self, node: &str, log: &[u8], circumstances: &Circumstances) -> Vec<(Nanos, Trace)> {
        let all = log.split(|byte| *byte == b'\n').filter_map(timed_log::parse);
        let lines = Vec::from_iter(all.take_while(|(_, kind, _)| *kind != LineKind::Over));
        let deaths = circumstances.deaths.iter().filter(|(own, _)| own == node).map(|(_, at)| *at);
        let exits = lines.iter().filter(|(_, kind, text)| is_exit(*kind, text)).map(|(at, ..)| *at);
        let exits = Vec::from_iter(exits.chain(deaths));
        let traces = timed_traces(&lines);
        for &(at, ref trace) in &traces {
            if ordinary::is_about_connection(trace) || circumstances.explain(trace, node, at) {
                continue;
            }
            let kind = ExceptionKind::of(trace);
            if circumstances.first_fault.is_none_or(|first| at < first) {
                // The log of another node may have shown this kind after a fault. It is still ordinary.
                self.after_faults.retain(|known| known.kind != kind);
                if self.without_faults.len() < KINDS_MAX {
                    self.without_faults.insert(kind);
                }
            } else if exits.iter().all(|exit| exit.abs_diff(at) > circumstances.aftermath) {
                let message = short(&trace.message);
                self.add(LoggedException {
                    kind,
                    count: 1,
                    message,
                    node: node.to_owned(),
                    at,
                    is_fatal: false,
                });
            }
        }
        traces
    }

    fn add(&mut self, new: LoggedException) {
        let has_room = self.after_faults.len() < KINDS_MAX;
        match self.after_faults.iter_mut().find(|known| known.kind == new.kind) {
            Some(known) if (!new.is_fatal, new.at) < (!known.is_fatal, known.at) => {
                *known = LoggedException { count: known.count + 1, ..new }
            }
            Some(known) => known.count += 1,
            None if has_room && !self.without_faults.contains(&new.kind) => self.after_faults.push(new),
            None => {}
        }
    }
}

fn read(file: &Path) -> Vec<u8> {
    let mut bytes = Vec::new();
    // A log that is missing or unreadable has no exceptions to show.
    let _ = File::open(file).and_then(|file| file.take(LOG_BYTES_MAX).read_to_end(&mut bytes));
    bytes
}

/// Whether a line says that the node, or one of its services, has exited by itself.
fn is_exit(kind: LineKind, text: &[u8]) -> bool {
    match kind {
        LineKind::End => ExitCause::parse(&String::from_utf8_lossy(text)) == Some(ExitCause::Unrequested),
        _ => text.starts_with(SERVICE_EXIT.as_bytes()),
    }
}

/// The traces of a timed log. Its streams are read apart, because the lines of one may arrive in the middle of a trace in another.
fn timed_traces(lines: &[(Nanos, LineKind, &[u8])]) -> Vec<(Nanos, Trace)> {
    let mut found = Vec::new();
    for stream in [LineKind::Out, LineKind::Err, LineKind::File] {
        let mut texts: Vec<(Nanos, String)> = Vec::new();
        for (at, _, text) in
            lines.iter().filter(|(_, kind, text)| *kind == stream && !text.trim_ascii().is_empty())
        {
            let text = String::from_utf8_lossy(without_colours(text).trim_ascii_end()).into_owned();
            texts.extend(traces::unfolded(text).into_iter().map(|line| (*at, line)));
        }
        let traces = traces::find(&Vec::from_iter(texts.iter().map(|(_, text)| text.as_str())));
        found.extend(traces.into_iter().map(|trace| (texts[trace.line].0, trace)));
    }
    found
}

/// A bounded text that is safe for a terminal.
fn short(text: &str) -> String {
    visible(&text[..text.floor_char_boundary(TEXT_BYTES_MAX)]).into_owned()
}
