//! What the restore of a backup takes back: everything from the beginning of that backup to the end of the restore.
//!
//! The outcome of each update in that time becomes unknown, and its reads are left out. So the usual checks demand every earlier write,
//! allow each later one to be missing, and still find an invented value or a part of a transaction.

use std::collections::HashMap;
use std::ops::RangeInclusive;

use checker::history::{Event, EventBody, Outcome, ProcessId, Reply};
use nemesis::faults::RESTORE_BACKUP;
use nemesis::target::Target;
use rundir::layout::RunDir;
use rundir::{FaultOutcome, FaultSpan, GUEST_PROCESSES, Nanos};
use stores::action::{BACKUP, RESTORE};

/// The reason in the outcome of a call that was answered between a backup and its restore.
pub(crate) const TAKEN_BACK: &str = "taken back by a restore";
/// The first process under which a client goes on whose call was taken back.
const PROCESSES_FROM: u64 = 900_000_000;
/// The first process under which a guest goes on whose call was taken back. It lies within [`GUEST_PROCESSES`].
const GUEST_PROCESSES_FROM: u64 = 400_000_000;

/// The times that restores have taken back, in their order.
#[derive(Clone, Debug, Default)]
pub struct Restores {
    periods: Vec<RangeInclusive<Nanos>>,
    /// Why a restore may be incomplete. Its period has no end.
    pub(crate) failure: Option<String>,
}

impl Restores {
    pub fn read(dir: &RunDir, spans: &[FaultSpan]) -> Self {
        let ledger = dir.ledger_entries().unwrap_or_default();
        let is_action = |span: &FaultSpan, name: &str| {
            let mut own = ledger.iter().filter(|entry| Some(entry.id.0) == span.id);
            own.any(|entry| matches!(&entry.target, Target::Acted(acted) if acted.name == name))
        };
        let (mut restores, mut backup) = (Self::default(), None);
        for span in spans {
            if span.is_installed() && is_action(span, BACKUP) {
                backup = Some(span.start);
            }
            let Some(begun) = backup.filter(|_| span.kind == RESTORE_BACKUP || is_action(span, RESTORE))
            else {
                continue;
            };
            match &span.outcome {
                FaultOutcome::Installed { effective, .. } => restores.periods.push(begun..=*effective),
                FaultOutcome::Skipped { .. } if span.kind == RESTORE_BACKUP => {}
                FaultOutcome::Skipped { why } | FaultOutcome::Indeterminate { why } => {
                    restores.periods.push(begun..=Nanos::MAX);
                    restores.failure = Some(why.clone());
                }
                FaultOutcome::Unrecorded | FaultOutcome::CrashPoint(_) => {
                    restores.periods.push(begun..=Nanos::MAX)
                }
            }
        }
        // A restore that is still under way has only its line in the ledger.
        let is_open = |id: u64| spans.iter().all(|span| span.id != Some(id));
        if ledger.iter().any(|entry| matches!(entry.target, Target::Restored(_)) && is_open(entry.id.0)) {
            restores.periods.push(backup.unwrap_or_default()..=Nanos::MAX);
        }
        restores
    }

    pub fn is_empty(&self) -> bool {
        self.periods.is_empty()
    }

    pub fn takes_back(&self, from: Nanos, to: Nanos) -> bool {
        self.periods.iter().any(|period| from <= *period.end() && to >= *period.start())
    }

    /// Whether the data at this time may lack what was acknowledged.
    pub(crate) fn may_precede(&self, time: Nanos) -> bool {
        self.takes_back(0, time)
    }

    /// How many restores have ended before this time, unless one takes it back. Terms and indexes begin anew after each.
    pub(crate) fn generation(&self, time: Nanos) -> Option<usize> {
        (!self.takes_back(time, time))
            .then(|| self.periods.iter().filter(|period| *period.end() < time).count())
    }

    pub(crate) fn generations(&self) -> RangeInclusive<usize> {
        0..=self.periods.len()
    }
}

/// Rewrites the events of a history in their order.
#[derive(Default)]
pub(crate) struct Rewriter {
    restores: Restores,
    /// When the open call of each process began, and whether it only reads.
    open: HashMap<ProcessId, (Nanos, bool)>,
    /// A process makes no call after one of unknown outcome, so it goes on as this one.
    successors: HashMap<ProcessId, ProcessId>,
    made: u64,
}

impl Rewriter {
    pub(crate) fn new(restores: Restores) -> Self {
        Self { restores, ..Self::default() }
    }

    pub(crate) fn rewrite(&mut self, event: &mut Event) {
        if self.restores.is_empty() {
            return;
        }
        let recorded = event.process;
        event.process = self.successors.get(&recorded).copied().unwrap_or(recorded);
        match &mut event.body {
            EventBody::Invoke(op) => drop(self.open.insert(recorded, (event.time, op.is_read()))),
            EventBody::Complete(outcome) => {
                let open = self
                    .open
                    .remove(&recorded)
                    .filter(|(begun, _)| self.restores.takes_back(*begun, event.time));
                let (Some((_, is_read)), Outcome::Ok(reply)) = (open, &*outcome) else { return };
                let why = TAKEN_BACK.to_owned();
                if is_read || matches!(reply, Reply::Mismatch(_)) {
                    *outcome = Outcome::Failed(why);
                } else {
                    *outcome = Outcome::Unknown(why);
                    self.made += 1;
                    let is_guest = GUEST_PROCESSES.contains(&recorded.0);
                    let first = if is_guest { GUEST_PROCESSES_FROM } else { PROCESSES_FROM };
                    self.successors.insert(recorded, ProcessId(first + self.made));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use checker::history::{Key, Op, Value};

    use super::*;

    #[test]
    fn each_call_that_touches_the_time_between_a_backup_and_its_restore_loses_its_answer() {
        let mut rewriter = Rewriter::new(Restores { periods: vec![10..=20, 30..=40], failure: None });
        let (read, write) =
            (Op::Read { key: Key::new("k") }, Op::Write { key: Key::new("k"), value: Value::Int(1) });
        let calls = [(1, 9, &write), (9, 10, &write), (12, 13, &read), (20, 25, &write), (26, 27, &write)];
        let rewritten = calls.map(|(begun, ended, op)| {
            let bodies = [
                (begun, EventBody::Invoke(op.clone())),
                (ended, EventBody::Complete(Outcome::Ok(Reply::Done))),
            ];
            let [_, completion] = bodies.map(|(time, body)| {
                let mut event = Event { time, process: ProcessId(0), node: None, body };
                rewriter.rewrite(&mut event);
                event
            });
            let word = match completion.body {
                EventBody::Complete(Outcome::Ok(_)) => "ok",
                EventBody::Complete(Outcome::Failed(_)) => "failed",
                _ => "unknown",
            };
            (completion.process.0.saturating_sub(PROCESSES_FROM), word)
        });
        assert_eq!(rewritten, [(0, "ok"), (0, "unknown"), (1, "failed"), (1, "unknown"), (2, "ok")]);
    }
}
