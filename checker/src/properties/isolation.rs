//! `isolation`: transactions show no anomaly that their isolation level forbids.
//!
//! A `txn` is a list of steps `[function, key, value]`: `r` with `append` on lists, or `r` with `w` on registers. Written values must
//! be unique. [`crate::transactions`] decides every level. No level allows a store to lose a commit, although the weaker ones allow
//! reads that miss it. So [`lost`] also compares the commits with the final reads.

mod lost;

use rustc_hash::FxHashMap;

use super::by_key::{answer, argument, items, undecided};
use super::{PackedRun, PropertyInput, PropertyKind};
use crate::history::formats::Specification;
use crate::history::{Operation, Value};
use crate::linearizability::{self, FailedCas};
use crate::params::{Param, Params, Setting, SettingType};
use crate::transactions::{
    self, Consistency, Element, Fate, Isolation, MicroOp, Objects, Transaction, Transactions,
};
use crate::verdict::{Budget, Coverage, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: "isolation",
    summary: "Transactions show no anomaly that their isolation level forbids, and no committed one is lost.",
    example: "checks: [isolation]",
    settings: &[Setting {
        name: "level",
        kind: SettingType::Word(&Isolation::WORDS),
        default: Some("strict-serializable"),
        doc: "The isolation level that the store promises.",
    }],
    needs: PropertyInput::History,
    judge: |run, params, budget| super::judge_history(run, params, budget, judge),
    judge_packed: judge,
};

/// One step of a transaction: function, key and value.
type TxnStep<'h> = (&'h str, &'h Value, &'h Value);

fn judge(run: &PackedRun<'_>, params: &Params, budget: &Budget<'_>) -> Verdict {
    let level = match params.0.get("level") {
        Some(Param::Text(word)) => match Isolation::named(word) {
            Some(level) => level,
            None => return undecided(format!("this raftcheck knows no isolation level called {word}")),
        },
        _ => Isolation::default(),
    };
    let (all, objects) = match transactions_of(run) {
        Ok(read) => read,
        Err(reason) => return undecided(reason),
    };
    let commits = match lost::judge(run, (&all, objects), level) {
        Ok(commits) => commits,
        Err(lost) => return lost,
    };
    match anomalies(run, (&all, objects), level, budget) {
        Verdict::Holds(coverage) => {
            Verdict::Holds(Coverage { unit: commits.qualify(&coverage.unit), ..coverage })
        }
        Verdict::Violated(mut proof) => {
            // The report of a run shows evidence by time, not in the order of the cycle.
            proof.evidence.sort_by_key(|evidence| evidence.start);
            Verdict::Violated(proof)
        }
        undecided @ Verdict::Inconclusive(_) => undecided,
    }
}

/// The check `lost-commits` on transactions. It knows no level, so it assumes a weak one.
pub(super) fn lost_commits(run: &PackedRun<'_>) -> Verdict {
    match transactions_of(run) {
        Ok((all, objects)) => match lost::judge(run, (&all, objects), Consistency::ReadCommitted.into()) {
            Ok(commits) => commits.verdict(),
            Err(lost) => lost,
        },
        Err(reason) => undecided(reason),
    }
}

fn anomalies(
    run: &PackedRun<'_>,
    (all, objects): (&Transactions, Objects),
    level: Isolation,
    budget: &Budget<'_>,
) -> Verdict {
    if objects == Objects::Lists || level != Isolation::default() {
        return transactions::check_at(all, objects, level, budget);
    }
    // Strict serializability is linearizability of each group of registers, which is decided group by group.
    match transactions::check_at(all, objects, Consistency::ReadCommitted.into(), budget) {
        dirty @ Verdict::Violated(_) => dirty,
        _ => linearizability::check_recording(
            run.history,
            Specification::MultiRegister,
            FailedCas::Drop,
            budget,
        ),
    }
}

/// The steps as they were answered, or as they were asked if there is no answer.
fn steps<'h>(call: &Operation<'h>) -> Option<Vec<TxnStep<'h>>> {
    let asked = argument(call, "txn")?;
    let step = |step: &'h Value| match items(step)? {
        [Value::Text(function), key, value] => Some((&**function, key, value)),
        _ => None,
    };
    let steps = items(answer(call).unwrap_or(asked))?;
    (steps.len() == items(asked)?.len()).then(|| steps.iter().map(step).collect())?
}

/// The history in the form of [`crate::transactions`], or why it has none. Each operation becomes one transaction.
fn transactions_of(run: &PackedRun<'_>) -> Result<(Transactions, Objects), String> {
    let mut objects = Objects::Lists;
    for call in run.history.operations() {
        let strange = || format!("{} is no transaction", linearizability::describe(call.op, call.reply()));
        if steps(&call).ok_or_else(strange)?.iter().any(|(function, ..)| *function == "w") {
            objects = Objects::Registers;
        }
    }
    let all = numbered(run, objects).ok_or("a read of a list was answered with something else")?;
    Ok((all, objects))
}

fn numbered(run: &PackedRun<'_>, objects: Objects) -> Option<Transactions> {
    let mut all = Transactions::default();
    let (mut keys, mut elements) = (FxHashMap::default(), FxHashMap::default());
    for call in run.history.operations() {
        let fate = match call.reply() {
            Some(_) => Fate::Committed,
            None if call.failed() => Fate::Aborted,
            None => Fate::Unknown,
        };
        let mut micro_ops = Vec::new();
        for (function, name, value) in steps(&call)? {
            let key = *keys.entry(name).or_insert_with(|| {
                all.keys.push(name.clone());
                all.keys.len() as u32 - 1
            });
            let mut element = |value: &Value| {
                *elements.entry((key, value.clone())).or_insert_with(|| {
                    all.elements.push((key, value.clone()));
                    Element(all.elements.len() as u32 - 1)
                })
            };
            micro_ops.push(match (function, fate) {
                ("append" | "w", _) => MicroOp::Append(element(value)),
                (_, Fate::Committed) => {
                    let seen = match objects {
                        Objects::Registers if *value != Value::Nil => std::slice::from_ref(value),
                        _ => items(value)?,
                    };
                    MicroOp::Read { key, seen: Some(seen.iter().map(element).collect()) }
                }
                _ => MicroOp::Read { key, seen: None },
            });
        }
        all.list.push(Transaction {
            process: call.process,
            invoked: call.invoked.index,
            completed: call.settled().map_or(usize::MAX, |end| end.index),
            times: (call.invoked.time, call.settled().map(|end| end.time)),
            fate,
            steps: micro_ops,
        });
    }
    Some(all)
}
