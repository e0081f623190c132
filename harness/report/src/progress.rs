//! The status line of a run that goes on. It is on standard error, so every format of the results has it.
//!
//! Invariant: the time and the fault in force always get their room. The counts and the leader follow if they fit.

use judge::{Judged, Omission, RuleVerdict};
use parking_lot::Mutex;
use rundir::plan::Plan;
use rundir::{CallCounts, Phase, RunEvent};
use util::exit::Exit;

use crate::Reporter;
use crate::gate::GateReport;
use crate::kept::KeptTally;
use crate::terminal::{self, Busy, columns, shorten};

/// A longer name of a suite would push the fault out.
const TITLE_MAX: usize = 24;

/// Adds the status line to a reporter. `runs` is how many there will be.
pub fn with_progress(reporter: impl Reporter + 'static, runs: usize) -> Box<dyn Reporter> {
    let progress = Mutex::new(Progress { line: None, phase: Phase::Starting, done: 0 });
    Box::new(WithProgress { reporter, runs, progress })
}

struct WithProgress<R> {
    reporter: R,
    runs: usize,
    progress: Mutex<Progress>,
}

struct Progress {
    /// The status line of the run that sent the latest event.
    line: Option<Busy>,
    phase: Phase,
    done: usize,
}

impl<R: Reporter> Reporter for WithProgress<R> {
    fn event(&self, plan: &Plan, event: &RunEvent) {
        let mut progress = self.progress.lock();
        let titled = |what: &str| format!("{}  {what}", plan.suite.title());
        match event {
            RunEvent::Phase { phase, .. } => {
                progress.phase = *phase;
                if matches!(phase, Phase::Starting | Phase::Stopping) {
                    progress.line = Some(terminal::busy(&titled(&format!("{} the nodes", phase.label()))));
                }
            }
            RunEvent::Progress { at, calls, leader, active } => {
                let status = RunStatus {
                    number: progress.done + 1,
                    runs: self.runs,
                    at_ns: *at,
                    phase: progress.phase,
                    calls: *calls,
                    leader: leader.as_deref(),
                    active,
                };
                let busy = progress.line.get_or_insert_with(|| terminal::busy(""));
                busy.show(&line(plan, &status, busy.room()));
            }
            RunEvent::Kept { .. } => {
                progress.line = Some(terminal::waiting(&titled("the nodes keep running until Ctrl-C")));
            }
            RunEvent::Finished { .. } => progress.line = Some(terminal::busy(&titled("judging"))),
            _ => {}
        }
        self.reporter.event(plan, event);
    }

    fn judged(&self, judged: &Judged) {
        let mut progress = self.progress.lock();
        progress.done += 1;
        progress.line = None;
        self.reporter.judged(judged);
    }

    fn left_out(&self, rule: &RuleVerdict) {
        self.reporter.left_out(rule);
    }

    fn finished(&self, all: &[Judged]) {
        self.progress.lock().line = None;
        self.reporter.finished(all);
    }

    fn concluded(
        &self,
        all: &[Judged],
        not_run: &[Omission],
        kept: &KeptTally,
        gate: &GateReport,
        exit: Exit,
    ) {
        self.progress.lock().line = None;
        self.reporter.concluded(all, not_run, kept, gate, exit);
    }
}

/// What a run is doing now.
struct RunStatus<'a> {
    /// The number of this run, counted from 1.
    number: usize,
    /// How many runs there will be.
    runs: usize,
    at_ns: u64,
    phase: Phase,
    calls: CallCounts,
    leader: Option<&'a str>,
    active: &'a [String],
}

fn line(plan: &Plan, status: &RunStatus<'_>, room: usize) -> String {
    let seconds = |ns: u64| (ns as f64 / 1e9).round();
    let planned_ns = plan.suite.warm_up_ns + plan.suite.duration_ns;
    // Nobody knows how long steps take, or the recovery after the faults.
    let time = if plan.suite.script.is_none() && status.phase <= Phase::Faults {
        format!("{}/{} s", seconds(status.at_ns.min(planned_ns)), seconds(planned_ns))
    } else {
        format!("{} s", seconds(status.at_ns))
    };
    let number = if status.runs > 1 {
        format!(" (run {} of {})", status.number.min(status.runs), status.runs)
    } else {
        String::new()
    };
    let head = format!("{}{number}  {time}  ", shorten(&plan.suite.title(), TITLE_MAX));
    let doing = match status.phase {
        _ if !status.active.is_empty() => status.active.join("; "),
        Phase::Faults => "no fault".to_owned(),
        phase => phase.label().to_owned(),
    };
    let mut line = format!("{head}{}", shorten(&doing, room.saturating_sub(columns(&head))));
    let CallCounts { ok, failed, unknown } = status.calls;
    let all = format!("{ok} ok, {failed} failed, {unknown} unknown");
    let least = format!("{ok} ok");
    let leader = status.leader.map(|leader| format!("  {leader}")).unwrap_or_default();
    let tails = [format!("  {all}{leader}"), format!("  {least}{leader}"), format!("  {least}")];
    let left = room.saturating_sub(columns(&line));
    line.extend(tails.into_iter().find(|tail| columns(tail) <= left));
    line
}
