//! `lost-commits`: what was acknowledged, or seen by a reader, is still there at the end, unless something replaced it.
//!
//! ```yaml
//! checks: [lost-commits]
//! ```
//!
//! Per key, the updates and one final read are judged as a history of their own: if no order explains that read,
//! then something certain was lost. An update of unknown outcome counts as certain from the moment on at which a
//! reader saw what it wrote; otherwise it may land late, and excuses what it can. What readers saw *between* plays
//! no further part, so a stale read is not a lost commit. A lock is not judged: it is nobody's to keep, and may end
//! by itself. Where a key has several final reads, all of them must prove a loss: one lagging node loses nothing.
//! A write that a later one replaced is in no final read. [`overwritten`] finds the losses among those that a CAS proves,
//! and counts the rest, so that "holds" can say what it could not judge. Of several losses, the proof shows the latest one, because
//! it spans the least time.
//!
//! With `updates: acknowledged`, a read makes nothing certain, and a CAS need not be atomic. That fits a store with plain quorums.

mod counters;
mod damaged;
mod overwritten;

use rustc_hash::{FxHashMap, FxHashSet};
use vocabulary::WRITE_ONCE_PREFIX;

use super::by_key::is_set;
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::history::{Key, Op, Recording, Value};
use crate::linearizability::{self, Call, Contradiction, FailedCas, KeyResult, OPEN};
use crate::model::Turn;
use crate::params::{Params, Setting, SettingType};
use crate::sort;
use crate::verdict::{Budget, Cause, Coverage, Verdict, counted};
pub(super) use counters::judge as of_counters;
use overwritten::{CertainUpdates, Hidden};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::LOST_COMMITS,
    summary: "The final reads have every acknowledged or observed update, unless a later or concurrent update replaced it.",
    example: "checks: [lost-commits]",
    settings: &[Setting {
        name: "updates",
        kind: SettingType::Word(&["observed", "acknowledged"]),
        default: Some("observed"),
        doc: "With `acknowledged`, an update of unknown outcome may vanish although a read has shown it.",
    }],
    needs: PropertyInput::HistoryAndFinalReads,
    shows: Harm::LostWrite,
    applies: Applies::Usually,
    judge,
};

/// The updates that a store must keep.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Durable {
    /// The updates that were acknowledged, or that a read has shown.
    Observed,
    /// Only the updates that were acknowledged.
    Acknowledged,
}

impl Durable {
    pub(super) fn of(params: &Params) -> Self {
        if is_set(params, "updates", "acknowledged") { Self::Acknowledged } else { Self::Observed }
    }
}

fn judge(run: &Run<'_>, params: &Params, budget: &Budget<'_>) -> Verdict {
    let durable = Durable::of(params);
    let evidence = |reason: String| Verdict::Inconclusive(Cause::Evidence { reason });
    let Some(from) = run.final_reads_from else {
        return evidence("the run ended before its final reads".to_owned());
    };
    match run
        .history
        .operations()
        .map(|call| call.op.name())
        .find(|name| matches!(*name, "txn" | "increment"))
    {
        Some("txn") => return super::isolation::lost_commits(run),
        Some(_) => return of_counters(run, durable, budget),
        None => {}
    }
    let is_final = |call: &Call<'_>| is_final_read(run, from, call);
    let mut undecided = None;
    let mut tally = Tally::default();
    let mut unread = Vec::<&Key>::new();
    let mut latest_loss: Loss<'_> = None;
    for (key, calls) in linearizability::split_all(run.history.operations(), FailedCas::Drop) {
        if (budget.expired)() {
            if latest_loss.is_some() {
                break;
            }
            return Verdict::Inconclusive(Cause::Time { reached: format!("key {key}") });
        }
        if calls.iter().any(|call| Turn::of(call.op).is_some()) {
            continue;
        }
        let acknowledged = acknowledged(&calls);
        let updates = certain_updates(&calls, durable);
        let reads: Vec<Call<'_>> = calls.iter().filter(|call| is_final(call)).copied().collect();
        let certain_updates = CertainUpdates::new(&updates);
        if let Some((known, _)) = &latest_loss {
            if last_acknowledged(&updates) <= last_acknowledged(known) {
                continue;
            }
        } else if let Some(loss) = certain_updates.as_ref().and_then(CertainUpdates::rolled_back) {
            return violated(run.history, loss);
        }
        match judge_key(run.history, &updates, &reads, durable, budget) {
            KeyVerdict::Kept => {
                let hidden = certain_updates.map(|certain_updates| certain_updates.hidden(&calls, is_final));
                tally.add(acknowledged, hidden.unwrap_or_default());
                tally.diverged_keys += u64::from(has_diverged(&updates, &reads));
            }
            KeyVerdict::NotRead if key.0.starts_with(WRITE_ONCE_PREFIX) => tally.not_sampled += acknowledged,
            KeyVerdict::NotRead if acknowledged > 0 => unread.push(key),
            KeyVerdict::NotRead => {}
            KeyVerdict::Lost(loss) => {
                let losses = [loss].into_iter().chain(latest_loss);
                latest_loss = losses.max_by_key(|(judged, _)| last_acknowledged(judged));
            }
            KeyVerdict::Undecided(cause) => undecided = Some(cause),
        }
    }
    if let Some(loss) = latest_loss {
        return violated(run.history, loss);
    }
    if let Some(cause) = undecided {
        return Verdict::Inconclusive(cause);
    }
    match unread.as_slice() {
        [] if tally.examined == 0 && tally.not_sampled > 0 => {
            evidence("no key was read at the end".to_owned())
        }
        [] => Verdict::Holds(tally.coverage()),
        [only] => evidence(format!("key {only} was never read at the end")),
        [first, ..] => {
            evidence(format!("{} keys were never read at the end, {first} among them", unread.len()))
        }
    }
}

/// The losses of all keys.
#[derive(Default)]
pub(super) struct Losses<'h> {
    pub(super) checked: u64,
    pub(super) lost: u64,
    pub(super) diverged_keys: u64,
    pub(super) lost_elements: u64,
    pub(super) missed: u64,
    /// The keys that have lost an update.
    pub(super) keys: FxHashSet<&'h Key>,
}

/// Judges each key as the check does, and goes on after a loss. A key that cannot be decided does not count.
pub(super) fn count<'h>(run: &Run<'h>, durable: Durable, budget: &Budget<'_>) -> Result<Losses<'h>, Cause> {
    let mut losses = Losses::default();
    let Some(from) = run.final_reads_from else { return Ok(losses) };
    for (key, calls) in linearizability::split_all(run.history.operations(), FailedCas::Drop) {
        if (budget.expired)() {
            return Err(Cause::Time { reached: format!("key {key}") });
        }
        if calls.iter().any(|call| Turn::of(call.op).is_some()) {
            continue;
        }
        let updates = certain_updates(&calls, durable);
        let reads: Vec<Call<'_>> =
            calls.iter().filter(|call| is_final_read(run, from, call)).copied().collect();
        let certain_updates = CertainUpdates::new(&updates);
        let is_rolled_back =
            certain_updates.as_ref().is_some_and(|certain_updates| certain_updates.rolled_back().is_some());
        let lost = match judge_key(run.history, &updates, &reads, durable, budget) {
            KeyVerdict::Lost(_) if only_grows(&updates) => missing_elements(&updates, &reads)?.len() as u64,
            KeyVerdict::Lost(_) => 1,
            _ if is_rolled_back => 1,
            KeyVerdict::Kept => 0,
            KeyVerdict::NotRead | KeyVerdict::Undecided(_) => continue,
        };
        losses.checked += acknowledged(&calls);
        losses.lost += lost;
        if lost > 0 {
            losses.keys.insert(key);
            losses.lost_elements += if only_grows(&updates) { lost } else { 0 };
        } else if let Some(certain_updates) = certain_updates {
            losses.missed += certain_updates.hidden(&calls, |call| is_final_read(run, from, call)).missed;
        } else if has_diverged(&updates, &reads) {
            losses.diverged_keys += 1;
        }
    }
    Ok(losses)
}

fn is_final_read(run: &Run<'_>, from: usize, call: &Call<'_>) -> bool {
    call.op.is_read() && run.history.operation(call.origin as usize).invoked.index >= from
}

fn acknowledged(calls: &[Call<'_>]) -> u64 {
    calls.iter().filter(|call| !call.is_read_only() && call.ret != OPEN).count() as u64
}

/// The instant at which the last of the certain updates returned.
fn last_acknowledged(calls: &[Call<'_>]) -> Option<u32> {
    calls.iter().filter(|call| !call.is_read_only() && call.ret != OPEN).map(|call| call.ret).max()
}

fn only_grows(updates: &[Call<'_>]) -> bool {
    updates.iter().all(|call| matches!(call.op, Op::Append { .. } | Op::Add { .. }))
}

fn violated(recording: &Recording, (judged, found): Proof<'_>) -> Verdict {
    Verdict::Violated(linearizability::counterexample(&|at| recording.operation(at), &judged, &found))
}

/// The acknowledged updates in which no loss was found.
#[derive(Default)]
struct Tally {
    examined: u64,
    hidden: Hidden,
    /// Writes to keys that are written once, and that the final reads left out.
    not_sampled: u64,
    /// The keys whose updates are spread over several final reads.
    diverged_keys: u64,
}

impl Tally {
    fn add(&mut self, acknowledged: u64, hidden: Hidden) {
        self.examined += acknowledged;
        self.hidden.replaced += hidden.replaced;
        self.hidden.missed += hidden.missed;
    }

    fn coverage(&self) -> Coverage {
        let Hidden { replaced, missed } = self.hidden;
        let diverged = counted(self.diverged_keys, "keys");
        let limits = [
            (
                self.diverged_keys,
                format!(
                    "the replicas of {diverged} have diverged, so updates may still be lost: no final read has them all"
                ),
            ),
            (replaced, format!("later writes replaced {replaced} of them, and can hide a loss")),
            (missed, format!("{missed} of those may be lost: a read missed them, and nobody saw them again")),
            (self.not_sampled, format!("{} more were not read at the end", self.not_sampled)),
        ];
        let limits = limits.into_iter().filter(|(count, _)| *count > 0);
        Coverage::new(self.examined, "acknowledged updates").with_remarks(limits.map(|(_, limit)| limit))
    }
}

enum KeyVerdict<'h> {
    Kept,
    Lost(Proof<'h>),
    NotRead,
    Undecided(Cause),
}

fn judge_key<'h>(
    history: &Recording,
    updates: &[Call<'h>],
    reads: &[Call<'h>],
    durable: Durable,
    budget: &Budget<'_>,
) -> KeyVerdict<'h> {
    if reads.is_empty() {
        return KeyVerdict::NotRead;
    }
    if updates.is_empty() {
        return KeyVerdict::Kept;
    }
    if only_grows(updates) {
        return match missing_element(updates, reads) {
            Ok(loss) => loss.map_or(KeyVerdict::Kept, KeyVerdict::Lost),
            Err(cause) => KeyVerdict::Undecided(cause),
        };
    }
    if durable == Durable::Acknowledged && reads.iter().any(|read| may_be_last(updates, read)) {
        return KeyVerdict::Kept;
    }
    let mut lost = None;
    for &read in reads {
        match replaced_by_nothing(history, updates, read, budget) {
            // One read that shows everything is enough: another may come from a node that lags.
            Ok(None) => return KeyVerdict::Kept,
            Ok(loss) => lost = lost.or(loss),
            Err(cause) => return KeyVerdict::Undecided(cause),
        }
    }
    lost.map_or(KeyVerdict::Kept, KeyVerdict::Lost)
}

/// Whether a read shows the value of an update that no acknowledged update follows. Of concurrent updates, any may win.
fn may_be_last(updates: &[Call<'_>], read: &Call<'_>) -> bool {
    let is_replaced =
        |writer: &Call<'_>| updates.iter().any(|later| writer.ret < later.call && later.ret < read.call);
    updates
        .iter()
        .any(|writer| writer.puts() == read.observes() && writer.call < read.ret && !is_replaced(writer))
}

/// The calls that were judged, and what is wrong with them.
type Proof<'h> = (Vec<Call<'h>>, Contradiction);
type Loss<'h> = Option<Proof<'h>>;

fn missing_element<'h>(updates: &[Call<'h>], reads: &[Call<'h>]) -> Result<Loss<'h>, Cause> {
    Ok(missing_elements(updates, reads)?.into_iter().max_by_key(|(gone, _)| gone.ret).map(|(gone, read)| {
        let item = gone.puts().map(Value::to_string).unwrap_or_default();
        let why = format!("{item} of {gone} is gone: the final read ({read}) does not show it");
        (vec![gone, read], Contradiction::new(vec![0, 1], why))
    }))
}

/// Lists and sets only grow: what was certain before a read began must be in it. An element is gone only if no
/// final read shows it: each of them may come from a node that lags in something else. Returns each such update with a read.
fn missing_elements<'h>(
    updates: &[Call<'h>],
    reads: &[Call<'h>],
) -> Result<Vec<(Call<'h>, Call<'h>)>, Cause> {
    let mut shown: FxHashSet<&Value> = FxHashSet::default();
    for read in reads {
        match read.observes() {
            Some(Value::List(items)) => shown.extend(items),
            Some(Value::Set(items)) => shown.extend(items.iter()),
            Some(Value::Nil) => {}
            _ => return Err(Cause::Model { reason: format!("{read} is neither a list nor a set") }),
        }
    }
    let gone = updates.iter().filter(|call| call.puts().is_some_and(|item| !shown.contains(item)));
    Ok(gone.filter_map(|call| Some((*call, *reads.iter().find(|read| call.ret < read.call)?))).collect())
}

/// Whether each final read of a list or a set lacks an element that another one has, as in a split brain. The store may still merge
/// its replicas, so that proves no loss. But it may also discard one of them.
fn has_diverged<'h>(updates: &[Call<'h>], reads: &[Call<'h>]) -> bool {
    let is_incomplete =
        |read: &Call<'h>| missing_elements(updates, &[*read]).is_ok_and(|gone| !gone.is_empty());
    reads.len() > 1 && only_grows(updates) && reads.iter().all(is_incomplete)
}

/// Registers: some order of the updates must end in what the read saw.
fn replaced_by_nothing<'h>(
    history: &Recording,
    updates: &[Call<'h>],
    read: Call<'h>,
    budget: &Budget<'_>,
) -> Result<Loss<'h>, Cause> {
    let evidence = |reason: String| Err(Cause::Evidence { reason });
    let seen = read.observes();
    if seen != Some(&Value::Nil) && !updates.iter().any(|call| call.puts() == seen) && !is_list(seen) {
        if let Some(loss) = damaged::loss(history, updates, read) {
            return Ok(Some(loss));
        }
        return evidence(format!(
            "the final {read} saw a value that no operation wrote, unless a failed one did"
        ));
    }
    let mut judged = updates.to_vec();
    judged.push(read);
    sort::by_number(&mut judged, |call| call.call);
    match linearizability::judge_key(&judged, budget) {
        KeyResult::Holds(_) => Ok(None),
        KeyResult::Undecided(cause) => Err(cause),
        KeyResult::NotCovered => evidence("no model covers its operations".to_owned()),
        KeyResult::Violated(mut found) => match linearizability::judge_key(updates, budget) {
            // The updates are possible, and the read is not: something that it should show is gone.
            KeyResult::Holds(_) => {
                found.why =
                    found.why.opening_with(format!("lost write: an update of {} is gone: ", read.op.key()));
                Ok(Some((judged, found)))
            }
            KeyResult::Violated(found) => {
                evidence(format!("the updates contradict each other without any read: {}", found.why))
            }
            KeyResult::Undecided(cause) => Err(cause),
            KeyResult::NotCovered => evidence("no model covers its operations".to_owned()),
        },
    }
}

fn is_list(value: Option<&Value>) -> bool {
    matches!(value, Some(Value::List(_)))
}

/// The updates. If observed ones are durable, one with an unknown outcome ends when the first read that saw its value does.
fn certain_updates<'h>(calls: &[Call<'h>], durable: Durable) -> Vec<Call<'h>> {
    let mut seen: FxHashMap<&Value, u32> = FxHashMap::default();
    for call in calls.iter().filter(|call| call.op.is_read() && durable == Durable::Observed) {
        let value = call.observes();
        let items = match value {
            Some(Value::List(items)) => items.as_slice(),
            _ => &[],
        };
        for value in value.into_iter().chain(items) {
            let first = seen.entry(value).or_insert(OPEN);
            *first = (*first).min(call.ret);
        }
    }
    let producers = calls.iter().filter_map(Call::puts);
    let mut once = FxHashSet::default();
    let mut twice = FxHashSet::default();
    producers.for_each(|value| {
        if !once.insert(value) {
            twice.insert(value);
        }
    });
    let updates = calls.iter().filter(|call| !call.is_read_only());
    updates
        .map(|call| {
            // Only a value with one producer identifies its update.
            let at = call
                .puts()
                .filter(|value| call.ret == OPEN && !twice.contains(value))
                .and_then(|v| seen.get(v));
            match at {
                Some(&at) if at >= call.call && !matches!(call.op, Op::Delete { .. }) => {
                    Call { ret: at, reply: Some(DONE), ..*call }
                }
                _ => *call,
            }
        })
        .collect()
}

const DONE: &crate::history::Reply = &crate::history::Reply::Done;
