//! The processes of the nodes that exited although no fault killed them.
//!
//! Invariant: only the exit of a node's first process is a violation by itself. A store may replace its other processes, and may stop
//! them by a signal. So by default, only a signal of the processor makes their deaths a violation. `crashes` in the store file changes that.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use checker::history::visible;
use checker::verdict::{Actor, Coverage, Evidence, Verdict};
use rundir::crash_message::Alarm;
use rundir::exits::ExitExcuse;
use rundir::{DeathRecord, ExitRecord, FaultOutcome, FaultSpan, RunRecord};
use stores::facts::Crashes;
use suite::Suite;

use super::limitations::{self, Effect, Unseen};
use super::{undecided, violated};

/// How many kinds of death get a remark, and how many deaths are shown as evidence.
const SHOWN_MAX: usize = 4;
/// The signals with which the processor stops a program.
const DEFECT_SIGNALS: [&str; 4] = ["SIGSEGV", "SIGBUS", "SIGILL", "SIGFPE"];
/// Only the program itself sends these. Erlang ends its resolver in that way at each start.
const OWN_SIGNALS: [&str; 2] = ["SIGUSR1", "SIGUSR2"];

/// The verdict of `nodes-stay-up`.
pub(super) fn stay_up(suite: &Suite, record: &RunRecord) -> Verdict {
    if record.first_unexpected_exit().is_some() {
        let evidence = record.unexpected_exits().map(of_exit).collect();
        return violated("a node crashed, and no fault had killed it".to_owned(), evidence);
    }
    let crashes: Vec<Evidence> =
        record.deaths.iter().filter(|death| violates(suite, death)).take(SHOWN_MAX).map(of_death).collect();
    if !crashes.is_empty() {
        return violated("a process of a node crashed, and no fault had killed it".to_owned(), crashes);
    }
    if suite.system.facts().crashes == Crashes::Violation
        && let Some(why) = limitations::reason(record, Effect::Hides(Unseen::Deaths))
    {
        return undecided(why);
    }
    Verdict::Holds(Coverage::new(u64::from(suite.system.nodes), "nodes"))
}

/// Remarks on the exits and deaths that are no violation.
pub(super) fn remarks(suite: &Suite, record: &RunRecord) -> Vec<String> {
    [
        record.excused_exits(ExitExcuse::Fault).map(remark_on_exit_of_fault).collect(),
        remarks_on_exits(
            record.excused_exits(ExitExcuse::Damage),
            "after a fault had damaged its data. Refusing to run on such data is no violation",
        ),
        remarks_on_exits(
            record.excused_exits(ExitExcuse::RemovedByStore),
            "after the store had removed it from its members, which is no violation",
        ),
        remarks_on_exits(
            record.excused_exits(ExitExcuse::Repair),
            "while the cluster was down and waited for its `repair`, which is no violation",
        ),
        remarks_on_deaths(suite, record),
        match limitations::blames_eintr(record) {
            true => remarks_on_exits(record.unexpected_exits(), "after it had logged EINTR"),
            false => Vec::from_iter(hint_at_supervisor(suite, record)),
        },
    ]
    .concat()
}

fn remark_on_exit_of_fault(exit: &ExitRecord) -> String {
    // Skip the `note:` line of a panic. It is advice, not the panic message.
    let mut lines = exit.last.lines().rev().map(str::trim);
    let said =
        visible(lines.find(|line| !line.is_empty() && !line.starts_with("note: ")).unwrap_or_default());
    let why = "because of what a fault did to its disk, memory or descriptors";
    let label = if said.is_empty() { "" } else { "; its last log line: " };
    format!("{} exited ({}) {why}{label}{said}", exit.node, exit.status)
}

/// A hint to use `restart: always`, if the first unexpected exit looks deliberate.
/// Some stores exit on purpose, for example without a majority at their start, and rely on systemd or Kubernetes to try again.
fn hint_at_supervisor(suite: &Suite, record: &RunRecord) -> Option<String> {
    let exit = record.first_unexpected_exit()?;
    let may_be_on_purpose =
        exit.has_exit_code() && exit.words.as_deref().is_none_or(|line| Alarm::of(line) <= Alarm::Fatal);
    let has_store_file = suite.system.facts().has_store_file;
    let may_lack_room = limitations::low_host_disk(record).is_some_and(|(disk, _)| disk.is_nearly_full());
    if !may_be_on_purpose || !has_store_file || may_lack_room {
        return None;
    }
    Some(format!(
        "if {} exited on purpose and expects a supervisor, start it under `services` with `restart: always` in the store file",
        exit.node
    ))
}

/// Why the first graceful stop that is indeterminate does not count as installed. The usual reason is a `grace` that is too short.
pub(super) fn unconfirmed_stop(spans: &[FaultSpan]) -> Option<String> {
    let may_be_graceful = |span: &&FaultSpan| {
        nemesis::traits::of(&span.kind).is_some_and(|traits| traits.overrides.is_graceful.is_some())
    };
    spans.iter().filter(may_be_graceful).find_map(|span| match &span.outcome {
        FaultOutcome::Indeterminate { why } => {
            Some(format!("`{}` is indeterminate: {}", span.kind, visible(why)))
        }
        _ => None,
    })
}

/// One remark for each node among these exits, which all have the same explanation.
fn remarks_on_exits<'r>(exits: impl Iterator<Item = &'r ExitRecord>, explanation: &str) -> Vec<String> {
    let mut first_exits: BTreeMap<&str, &ExitRecord> = BTreeMap::new();
    for exit in exits {
        first_exits.entry(&exit.node).or_insert(exit);
    }
    let remark = |exit: &ExitRecord| {
        let line = visible(exit.words.as_deref().unwrap_or("none"));
        format!("{} exited ({}) {explanation}. Its message: {line}", exit.node, exit.status)
    };
    first_exits.into_values().map(remark).collect()
}

/// Remarks on the processes that died without violating a check. Crashes come first.
fn remarks_on_deaths(suite: &Suite, record: &RunRecord) -> Vec<String> {
    let mut kinds: BTreeMap<_, (&DeathRecord, u64)> = BTreeMap::new();
    // A node that gives up kills its other processes. That is no news.
    let is_news = |death: &&DeathRecord| {
        !violates(suite, death)
            && (death.is_crash || !record.has_crashed(death.node))
            && !OWN_SIGNALS.contains(&death.signal.as_str())
    };
    for death in record.deaths.iter().filter(is_news) {
        let kind = (Reverse(death.is_crash), death.is_excused, &death.program, &death.signal);
        kinds.entry(kind).or_insert((death, 0)).1 += 1;
    }
    let remark = |(first, count): (&DeathRecord, u64)| {
        let more = if count > 1 { format!(", and {} more like it", count - 1) } else { String::new() };
        let meaning = match (first.is_excused, first.is_crash) {
            (true, _) => "A fault may have caused that",
            (false, true) => "With `crashes: violation` in the store file, that fails the run",
            (false, false) => "No fault has sent that signal",
        };
        let at = first.at as f64 / 1e9;
        format!("{}: {} at {at:.1} s{more}. {meaning}", first.node, of_death(first).what)
    };
    kinds.into_values().take(SHOWN_MAX).map(remark).collect()
}

fn violates(suite: &Suite, death: &DeathRecord) -> bool {
    let counts = match suite.system.facts().crashes {
        Crashes::Note => false,
        Crashes::Defects => DEFECT_SIGNALS.contains(&death.signal.as_str()),
        Crashes::Violation => death.is_crash,
    };
    counts && !death.is_excused
}

fn of_exit(exit: &ExitRecord) -> Evidence {
    let lines = exit.last.lines().map(str::trim_end).filter(|line| !line.is_empty());
    // In one line, in which nothing acts on a terminal.
    let lines: Vec<_> = exit.earlier_crash_message().into_iter().chain(lines).map(visible).collect();
    let what = format!("{}; its last log lines: {}", exit.summary(), lines.join(" | "));
    Evidence::event(exit.at, Actor::node(&exit.node), what)
}

fn of_death(death: &DeathRecord) -> Evidence {
    let what = format!("its process `{}` died by {}", visible(&death.program), visible(&death.signal));
    Evidence::event(death.at, Actor::node(death.node), what)
}
