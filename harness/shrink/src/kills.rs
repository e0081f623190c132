//! Turns a timed kill into the crash point that it hit.
//!
//! Invariant: this only makes guesses. The timed log of a node has its last points if the run has watched them.

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::Path;

use checker::params::Param;
use nemesis::traits::{self, CRASH_AT};
use rundir::CrashEffect;
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::timed_log::{self, LineKind, TIMED_LOG};
use suite::{FaultStep, FaultUse, Suite};

use super::faults::{self, length_ns, needs_actor};
use crate::replay::failover_ns;

/// The number of kills, counting back from a violation, for which the nodes' last crash points are looked up.
const KILLS: usize = 2;

/// The last point that a node had come to when a fault killed it.
#[derive(Clone, Debug, PartialEq)]
pub struct Hit {
    pub(super) fault: String,
    pub(super) target: Option<Param>,
    pub(super) point: String,
    /// Whether the fault has killed several nodes.
    pub(super) is_together: bool,
}

/// Whether a fault kills nodes in a way that a crash point can too.
pub(super) fn is_kill(fault: &str) -> bool {
    matches!(traits::crash_effect(fault), Some(CrashEffect::Kill | CrashEffect::PowerFailure))
}

/// The hits of a run until this time, the last one first.
pub(super) fn hits(dir: &RunDir, plan: &Plan, until: u64) -> Vec<Hit> {
    let ledger = dir.ledger_entries().unwrap_or_default();
    let mut spans = dir.fault_spans();
    spans.retain(|span| span.is_installed() && span.start <= until && is_kill(&span.kind));
    let kills = spans.iter().rev().filter_map(|span| Some((plan.fault(span.id?)?, span.start)));
    let mut hits = Vec::new();
    for (kill, at) in kills.take(KILLS) {
        let nodes =
            ledger.iter().find(|entry| entry.id == kill.id).map_or(&[][..], |entry| entry.target.processes());
        let points =
            nodes.iter().filter_map(|node| last_point(&dir.file(&format!("nodes/{node}/{TIMED_LOG}")), at));
        hits.extend(points.map(|point| Hit {
            fault: kill.kind.clone(),
            target: kill.params.0.get("target").cloned(),
            point,
            is_together: nodes.len() > 1,
        }));
    }
    hits
}

/// The last point of the first process of a node that ended at or after this time.
fn last_point(log: &Path, from: u64) -> Option<String> {
    let mut point = None;
    for line in BufReader::new(File::open(log).ok()?).split(b'\n') {
        match timed_log::parse(&line.ok()?) {
            Some((_, LineKind::Point, text)) => point = Some(String::from_utf8_lossy(text).into_owned()),
            Some((at, LineKind::End, _)) if at >= from => return point,
            Some((_, LineKind::End, _)) => point = None,
            _ => {}
        }
    }
    None
}

impl Hit {
    /// The suite with a `crash-at` in the place of its last such kill. `None` if it has none.
    pub(super) fn in_suite(&self, suite: &Suite) -> Option<Suite> {
        let steps = &suite.faults.as_ref()?.steps;
        let is_it = |used: &FaultUse| {
            used.fault == self.fault && used.settings.0.get("target") == self.target.as_ref()
        };
        let at = steps.iter().rposition(|step| step.fault().is_some_and(is_it))?;
        let kill = steps[at].fault()?;
        let crash_at = self.crash_at(kill, failover_ns(suite))?;
        // The node came to the point before the kill, and may not come to it again. So the point is armed early.
        let moment = steps[..at].iter().rposition(|step| matches!(step, FaultStep::Wait(_)));
        let early = match moment {
            Some(moment) if needs_actor(kill) => moment + 1,
            _ => 0,
        };
        Some(faults::with_plan(suite, |plan| {
            plan.steps.remove(at);
            plan.steps.push(FaultStep::Delay(length_ns(kill)));
            plan.steps.insert(early, FaultStep::Fault(crash_at));
            plan.steps = faults::tidy(std::mem::take(&mut plan.steps), faults::steady_moment(suite));
        }))
    }

    fn crash_at(&self, kill: &FaultUse, failover_ns: u64) -> Option<FaultUse> {
        let mut settings = suite::defaults(nemesis::faults::find(CRASH_AT)?.settings);
        let word = |text: &str| Param::Text(text.to_owned());
        settings.0.remove("for");
        let aiming =
            kill.settings.0.iter().filter(|(name, _)| matches!(name.as_str(), "target" | "limit" | "role"));
        settings.0.extend(aiming.map(|(name, value)| (name.clone(), value.clone())));
        let together_ns =
            if self.is_together { episodes::fault_patterns::round(failover_ns as f64) } else { 0 };
        let effect = traits::crash_effect(&self.fault)?;
        settings.0.insert("how".to_owned(), word(effect.word()));
        settings.0.insert("side".to_owned(), word("after"));
        settings.0.insert("together".to_owned(), Param::Duration(together_ns));
        let down_ns = length_ns(kill);
        if down_ns > 0 {
            settings.0.insert("down".to_owned(), Param::Duration(down_ns));
        }
        faults::at_points(&FaultUse { fault: CRASH_AT.to_owned(), weight: 1, settings }, &[&self.point])
    }
}
