//! The excused exits that are no orderly ones.
//!
//! A node may give up after a disk error, by `exit`, `abort` or a panic that quotes the error. A null pointer in the code that handles
//! the error is still a defect. Invariant: no verdict depends on this, because the node was allowed to exit.

use rundir::exits::{ExitBasis, ExitExcuse, NodeExit};
use rundir::{Nanos, RunRecord, stack};

use super::traces::{PANIC, Trace};
use super::{ExceptionKind, LoggedException, ordinary, short};

/// No program sends itself these signals in order to exit. SIGBUS is how a failed read of a mapped file arrives.
const SIGNALS: [&str; 2] = ["SIGSEGV", "SIGFPE"];

/// The defects of which a node has died while it had an excuse. `traces` has those of its log, and `aftermath` is how long an exit may
/// take after its exception.
pub(super) fn of_node(
    record: &RunRecord,
    node: &str,
    traces: &[(Nanos, Trace)],
    aftermath: Nanos,
) -> Vec<LoggedException> {
    let mut defects = Vec::new();
    let mut life_start = 0;
    for exit in record.exits.iter().filter(|exit| exit.record.node == node) {
        let at = exit.record.at;
        let from = std::mem::replace(&mut life_start, at).max(at.saturating_sub(aftermath));
        if exit.excuse().is_none_or(|excuse| excuse == ExitExcuse::Expected) {
            continue;
        }
        // A line may be stamped a moment after the exit of its process.
        let is_near = |(printed, _): &&(Nanos, Trace)| (from..at + aftermath / 30).contains(printed);
        let last = Vec::from_iter(traces.iter().filter(is_near).map(|(_, trace)| trace));
        let found = in_traces(&last).or_else(|| by_signal(exit));
        defects.extend(found.map(|(kind, message)| LoggedException {
            kind,
            count: 1,
            message,
            node: node.to_owned(),
            at,
            is_fatal: true,
        }));
    }
    defects
}

fn in_traces(last: &[&Trace]) -> Option<(ExceptionKind, String)> {
    // A panic may cause further ones while it unwinds.
    let first_panic = last.iter().find(|trace| trace.type_name == PANIC);
    let trace = first_panic.or(last.last())?;
    let quotes_error = trace.type_name == PANIC && ordinary::names_system_error(trace);
    (ordinary::is_defect(trace) && !ordinary::is_assertion(trace) && !quotes_error)
        .then(|| (ExceptionKind::of(trace), short(&trace.message)))
}

fn by_signal(exit: &NodeExit) -> Option<(ExceptionKind, String)> {
    let ExitBasis::Facts(facts) = &exit.basis else { return None };
    // A stack that cannot grow under a memory limit ends in SIGSEGV too.
    let signal = facts.signal.as_deref().filter(|signal| SIGNALS.contains(signal) && !facts.was_limited)?;
    let lines = Vec::from_iter(exit.record.printed_lines());
    let frame = stack::top_function(&lines, 0).unwrap_or_else(|| "an unknown function".to_owned());
    Some((ExceptionKind { type_name: signal.to_owned(), frame: short(&frame) }, String::new()))
}

impl LoggedException {
    /// The note on an exception of which a node has died.
    pub(crate) fn defect_remark(&self) -> String {
        let Self { node, kind, message, .. } = self;
        let colon = if message.is_empty() { "" } else { ": " };
        format!(
            "{node} died of a defect, although a fault allowed it to exit: {} in {}{colon}{message}",
            kind.type_name, kind.frame
        )
    }
}

#[cfg(test)]
mod tests {
    use super::super::traces;
    use super::*;

    fn defect(log: &str) -> Option<String> {
        let traces = traces::find(&Vec::from_iter(log.lines().filter(|line| !line.is_empty())));
        assert!(!traces.is_empty(), "{log}");
        in_traces(&Vec::from_iter(&traces)).map(|(kind, _)| kind.frame)
    }

    #[test]
    fn only_a_panic_that_is_about_no_error_is_a_defect() {
        let go = |heading: &str| {
            format!("{heading}\n\ngoroutine 7 [running]:\nmain.(*wal).cut(0x0)\n\t/kv/wal.go:9 +0x1d\n")
        };
        let nil = "panic: runtime error: invalid memory address or nil pointer dereference";
        let signal = "[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x4f]";
        assert!(defect(&go(&format!("{nil}\n{signal}"))).is_some_and(|frame| frame.contains("cut")));
        assert_eq!(defect(&go("panic: write wal: input/output error")), None);
        assert_eq!(defect(&go(&format!("panic: write wal: input/output error\n\t{nil}"))), None);

        let rust = |message: &str| format!("thread 'main' panicked at src/wal.rs:9:5:\n{message}\n");
        let none = rust("called `Option::unwrap()` on a `None` value");
        assert!(defect(&none).is_some());
        assert_eq!(defect(&(rust("cannot sync: Input/output error (os error 5)") + &none)), None);
        assert_eq!(defect(&rust("assertion failed: synced.is_ok()")), None);
    }
}
