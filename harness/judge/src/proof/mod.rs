//! The proof of a wrong answer in a run, as calls and values: who wrote what and when, and what a node returned afterwards.
//!
//! Invariant: this changes no verdict. A proof is restated only if the history confirms each part of the new text. Any other proof
//! keeps the summary and the evidence of its check.

mod damaged;
mod missed;
#[cfg(test)]
mod tests;
mod words;

use checker::history::{Op, Operation, Recording};
use checker::linearizability;
use checker::properties::names::{
    LINEARIZABLE, LOST_COMMITS, MONOTONIC_READS, READ_AFTER_WRITE, READ_YOUR_WRITES, STALE_READ,
};
use checker::verdict::{Counterexample, Verdict};
use damaged::DamagedValue;
use missed::{KeyKind, MissedUpdate};
use rundir::Nanos;
use rundir::layout::RunDir;
use suite::Language;
pub use words::client_name;

use super::evidence::{RecordedRun, history_of};
use super::judged::{Check, Judged};

/// The checks whose proofs are often a read that has missed an update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ValueCheck {
    Linearizable,
    LostCommits,
    StaleRead,
    /// One client has made both calls.
    Session,
}

impl ValueCheck {
    fn named(check: &str) -> Option<Self> {
        match check {
            LINEARIZABLE => Some(Self::Linearizable),
            LOST_COMMITS => Some(Self::LostCommits),
            STALE_READ | READ_AFTER_WRITE => Some(Self::StaleRead),
            MONOTONIC_READS | READ_YOUR_WRITES => Some(Self::Session),
            _ => None,
        }
    }
}

/// The counterexample of a check in words of calls and values, and over as little time as possible.
pub(super) fn restate(check: &str, found: Counterexample, recorded: &RecordedRun) -> Counterexample {
    let fault_starts: Vec<Nanos> = recorded.faults.spans.iter().map(|span| span.start).collect();
    restate_in(check, found, &recorded.history, &fault_starts)
}

fn restate_in(
    check: &str,
    found: Counterexample,
    history: &Recording,
    fault_starts: &[Nanos],
) -> Counterexample {
    if let Some(damaged) = DamagedValue::new(check, &found, history) {
        let evidence = [damaged.write, damaged.read].iter().map(linearizability::evidence).collect();
        return damaged.label(Counterexample::new(damaged.text(), evidence));
    }
    let Some(missed) = MissedUpdate::new(check, &found, history) else {
        return with_calls_of_loss(check, found, history);
    };
    let shortest = match missed.check {
        ValueCheck::Linearizable => {
            // The faults before the end of a proof are part of the id of its finding, so the end stays behind all of them.
            let end = found
                .evidence
                .iter()
                .map(|evidence| evidence.end.unwrap_or(evidence.start))
                .max()
                .unwrap_or(0);
            let last_fault = fault_starts.iter().copied().filter(|start| *start <= end).max();
            missed.with_first_wrong_answer(last_fault.unwrap_or(0)).with_last_update()
        }
        // Another final read may show the later elements of a list.
        ValueCheck::LostCommits if matches!(missed.key, KeyKind::Growing) => missed,
        // Only a final read or a CAS proves a loss, so the wrong answer stays.
        ValueCheck::LostCommits => missed.with_last_update(),
        // These are about the age of one answer, or about one client.
        ValueCheck::StaleRead | ValueCheck::Session => {
            return missed.label(Counterexample::new(missed.text(Language::En), found.evidence));
        }
    };
    let evidence = shortest.calls().iter().map(linearizability::evidence).collect();
    shortest.label(Counterexample::new(shortest.text(Language::En), evidence))
}

/// Restates the loss of an update of a register that no single pair of calls proves, as the list of its calls.
fn with_calls_of_loss(check: &str, found: Counterexample, history: &Recording) -> Counterexample {
    let is_update = |call: &Operation<'_>| {
        !call.failed() && matches!(call.op, Op::Write { .. } | Op::Cas { .. } | Op::Delete { .. })
    };
    if ValueCheck::named(check) != Some(ValueCheck::LostCommits) {
        return found;
    }
    let Some(calls) = calls_in(&found, history) else { return found };
    match calls.split_last() {
        Some((read, updates @ [_, ..]))
            if matches!(read.op, Op::Read { .. }) && updates.iter().all(is_update) =>
        {
            Counterexample::new(words::calls_of_loss(&calls, read), found.evidence)
        }
        _ => found,
    }
}

/// A counterexample with the kind and the title that its calls show.
pub(crate) fn labelled(check: &str, found: Counterexample, history: &Recording) -> Counterexample {
    if let Some(damaged) = DamagedValue::new(check, &found, history) {
        damaged.label(found)
    } else if let Some(missed) = MissedUpdate::new(check, &found, history) {
        missed.label(found)
    } else {
        found
    }
}

/// Whether the write that `lost-commits` proves lost is known only from a read. A report must not call such a write acknowledged.
pub fn is_loss_only_read(checks: &[Check], history: &Recording) -> bool {
    checks.iter().filter(|check| check.name == LOST_COMMITS).any(|check| {
        let Verdict::Violated(found) = &check.verdict else { return false };
        if let Some(missed) = MissedUpdate::new(LOST_COMMITS, found, history) {
            return !missed.is_acknowledged();
        }
        // Any other proof ends with the answer that lacks the update, and the last update before it is the lost one.
        calls_in(found, history).is_some_and(|calls| {
            let update = calls.iter().rev().skip(1).find(|call| !call.op.is_read());
            update.is_none_or(|update| update.acknowledged().is_none())
        })
    })
}

/// Like [`is_loss_only_read`], for a run whose history is not at hand. It is read only if a write was lost.
pub fn is_loss_of_run_only_read(run: &Judged) -> bool {
    run.checks.iter().any(|check| check.name == LOST_COMMITS && check.is_violated())
        && RunDir::open(&run.directory).is_ok_and(|dir| is_loss_only_read(&run.checks, &history_of(&dir)))
}

/// A proof in Chinese, without a full stop. `None` unless it consists of calls.
pub fn in_chinese(check: &str, found: &Counterexample, history: &Recording) -> Option<String> {
    missed_update_in_chinese(check, found, history)
        .or_else(|| Some(words::calls_in_chinese(&calls_in(found, history)?)))
}

/// Like [`in_chinese`], but only if the sentence says what is wrong, and does not just list the calls.
pub fn missed_update_in_chinese(check: &str, found: &Counterexample, history: &Recording) -> Option<String> {
    Some(MissedUpdate::new(check, found, history)?.text(Language::Zh))
}

/// The operations of a proof, in the order of their invocations. `None` if a piece of its evidence is no call.
fn calls_in<'h>(found: &Counterexample, history: &'h Recording) -> Option<Vec<Operation<'h>>> {
    let mut calls = found.evidence.iter().map(|item| history.call(item.call?)).collect::<Option<Vec<_>>>()?;
    calls.sort_by_key(|call| call.invoked.index);
    calls.dedup_by_key(|call| call.invoked.index);
    (!calls.is_empty()).then_some(calls)
}
