//! `isolation`: transactions show no anomaly that their isolation level forbids.
//!
//! A `txn` is a list of steps `[function, key, value]`: `r` with `append` on lists, or `r` with `w` on registers. Lists show the order
//! of their versions, so [`crate::transactions`] decides every level. Registers do not show it. For them, `strict-serializable` is
//! decided by a search. The two weakest levels are checked for dirty and circular reads. The levels between hold if the strictest
//! holds, and are undecided if it does not. Written values must be unique.

use rustc_hash::FxHashMap;

use super::by_key::{Examined, answer, argument, is_set, items, judge_keys, undecided, violated};
use super::{PackedRun, PropertyInput, PropertyKind};
use crate::history::formats::Specification;
use crate::history::{Operation, Value};
use crate::linearizability::{self, FailedCas};
use crate::params::{Params, Setting, SettingType};
use crate::transactions::{self, Consistency, Element, Fate, MicroOp, Transaction, Transactions};
use crate::verdict::{Budget, Verdict};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: "isolation",
    summary: "Transactions show no anomaly that their isolation level forbids.",
    example: "checks: [isolation]",
    settings: &[Setting {
        name: "level",
        kind: SettingType::Word(&[
            "strict-serializable",
            "strong-session-serializable",
            "serializable",
            "snapshot-isolation",
            "read-committed",
            "read-uncommitted",
        ]),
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
    let level = Consistency::ALL.iter().find(|(_, name)| is_set(params, "level", name));
    let level = level.map_or_else(Consistency::default, |(level, _)| *level);
    let mut on_registers = false;
    for call in run.history.operations() {
        let Some(steps) = steps(&call) else {
            return undecided(format!(
                "{} is no transaction",
                linearizability::describe(call.op, call.reply())
            ));
        };
        on_registers |= steps.iter().any(|(function, ..)| *function == "w");
    }
    if on_registers {
        return of_registers(run, level, budget);
    }
    let Some(lists) = lists(run) else {
        return undecided("a read of a list was answered with something else".to_owned());
    };
    let mut verdict = transactions::check(&lists, level, budget);
    if let Verdict::Violated(proof) = &mut verdict {
        // The report of a run shows evidence by time, not in the order of the cycle.
        proof.evidence.sort_by_key(|evidence| evidence.start);
    }
    verdict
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

/// The history in the form of [`crate::transactions`].
fn lists(run: &PackedRun<'_>) -> Option<Transactions> {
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
                ("append", _) => MicroOp::Append(element(value)),
                (_, Fate::Committed) => {
                    MicroOp::Read { key, seen: Some(items(value)?.iter().map(element).collect()) }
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

fn of_registers(run: &PackedRun<'_>, level: Consistency, budget: &Budget<'_>) -> Verdict {
    let reads = judge_keys(run, budget, "committed transactions", |calls| clean_reads(calls, level));
    if level <= Consistency::ReadCommitted || !matches!(reads, Verdict::Holds(_)) {
        return reads;
    }
    match linearizability::check_recording(run.history, Specification::MultiRegister, FailedCas::Drop, budget)
    {
        Verdict::Violated(_) if level != Consistency::StrictSerializable => undecided(format!(
            "the history is not strict-serializable, and registers cannot show whether it is {}: use `of: lists`",
            level.name()
        )),
        verdict => verdict,
    }
}

/// Looks for reads of values that nobody wrote, and from `read-committed` on for Adya's G1a, G1b and G1c.
fn clean_reads(calls: &[Operation<'_>], level: Consistency) -> Examined {
    let steps: Vec<Vec<TxnStep<'_>>> = calls.iter().map(|call| steps(call).unwrap_or_default()).collect();
    let of = |at: usize, wanted| steps[at].iter().filter(move |(function, ..)| *function == wanted);
    let writes = |at| of(at, "w").map(move |(_, key, value)| ((*key, *value), at));
    let writers: FxHashMap<_, usize> = (0..calls.len()).flat_map(writes).collect();
    let mut sources = vec![Vec::new(); calls.len()];
    let committed = || calls.iter().enumerate().filter(|(_, call)| call.reply().is_some());
    for (at, reader) in committed() {
        for &(_, key, value) in of(at, "r").filter(|(.., value)| **value != Value::Nil) {
            let Some(&writer) = writers.get(&(key, value)) else {
                return Err(violated(
                    format!("a read of {key} saw {value}, which nobody wrote there"),
                    &[reader],
                ));
            };
            if writer == at || level == Consistency::ReadUncommitted {
                continue;
            }
            let proof = [&calls[writer], reader];
            if calls[writer].failed() {
                return Err(violated(
                    format!("G1a: a read of {key} saw {value} of an aborted transaction"),
                    &proof,
                ));
            }
            if of(writer, "w").rfind(|step| step.1 == key).is_some_and(|last| last.2 != value) {
                return Err(violated(
                    format!("G1b: a read of {key} saw {value}, which its writer replaced"),
                    &proof,
                ));
            }
            sources[at].push(writer);
        }
    }
    if let Some(cycle) = cycle(&sources) {
        let proof: Vec<_> = cycle.into_iter().map(|at| &calls[at]).collect();
        return Err(violated("G1c: these transactions read from one another in a circle".to_owned(), &proof));
    }
    Ok(committed().count() as u64)
}

/// A cycle in a graph, by a depth-first search. `edges[from]` lists the targets.
fn cycle(edges: &[Vec<usize>]) -> Option<Vec<usize>> {
    let mut untried: Vec<_> = edges.iter().map(|targets| targets.iter()).collect();
    let mut on_path = vec![false; edges.len()];
    for start in 0..edges.len() {
        let mut path = vec![start];
        while let Some(&at) = path.last() {
            on_path[at] = true;
            match untried[at].next() {
                Some(&to) if on_path[to] => {
                    return Some(path.into_iter().skip_while(|one| *one != to).collect());
                }
                Some(&to) => path.push(to),
                None => {
                    on_path[at] = false;
                    path.pop();
                }
            }
        }
    }
    None
}
