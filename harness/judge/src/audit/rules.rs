//! The rules that tell a replica that is wrong from one that lags. Pure. The recording process asks again until they decide.
//!
//! A correct replica may lag as a whole, or in one range or hash shard. It may also get a missed write only by a read repair, or by
//! anti-entropy. So a wrong answer counts only if it outlasts a waiting time in which the replica
//! has caught up on nothing, and if there is a [`Proof`].
//!
//! Invariant: a replica with a wrong answer is accused or gets a [`Gap`], and never counts as right.
//!
//! Before a wrong key counts, it is read in the ordinary way through that node, so that a read repair can fix it.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use rundir::Nanos;
use rundir::audit::{
    AuditRecord, DigestRound, Found, Gap, KeyRead, KnownKey, Neighbour, ReadMethod, Reading, Side,
};

pub use super::members::{suspect_lists, wrong_member_list};
pub use super::missing_members::{lasting_missing_member, missing_members};

/// The least number of newer writes that a replica must show, unless it shows a rewrite.
const NEWER_KEYS: usize = 20;
/// The number of writes, all over the key space, that must each change every digest.
/// Digests that still differ afterwards rule out a lagging range, unless it is narrow, and one of a few hash shards. A digest names no
/// key, so the audit can neither repair the key by a read nor write next to it.
pub const DIGEST_WRITES: usize = 50;
/// The accepted probability that all newer writes have missed the hash shards that lag.
const CHANCE_MAX: f64 = 1e-4;

/// A wrong answer must last this many times as long as the replica takes to show a write.
const PROMPTS_PER_PATIENCE: u64 = 3;

/// Why a lag does not explain a wrong answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Proof<'r> {
    /// The store file limits the lag, and that time is over.
    LagLimit,
    /// There is no other node to lag behind, or nobody has written the value.
    Repeated,
    /// The replica has shown all of this many newer writes. Some lie on each side of the key, so its range does not lag. They are
    /// too many to have missed a hash shard that lags.
    Neighbours(usize),
    /// This read has shown a rewrite of the key promptly, and nothing else arrived with it. That holds for any placement of keys,
    /// and for a replica that drops most writes.
    Rewrite(&'r KeyRead),
    /// The replica has shown this many newer writes. A record of format 1 has no better evidence.
    NewerKeys(usize),
}

/// A wrong answer that no lag explains.
#[derive(Clone, Copy, Debug)]
pub struct LastingError<'r> {
    pub key: KnownKey,
    pub first: &'r KeyRead,
    pub last: &'r KeyRead,
    pub proof: Proof<'r>,
}

/// A key of the first pass that the replica has never answered rightly.
#[derive(Clone, Copy)]
struct WrongKey<'r> {
    known: KnownKey,
    first: &'r KeyRead,
    /// The last wrong answer before `rewritten`.
    last: &'r KeyRead,
    /// The first read that has shown a rewrite.
    rewritten: Option<&'r KeyRead>,
}

/// What one replica has answered so far.
pub struct Answers<'r> {
    record: &'r AuditRecord,
    reading: &'r Reading,
    /// The newest come first, so that a violation names an inherited key only if this run has lost none of its own.
    wrong: Vec<WrongKey<'r>>,
    /// When the replica was last seen to catch up on something, or else when the audit began to watch it.
    pub last_progress: Nanos,
    /// A wrong answer counts from this time on. A replica that took long for some keys gets as long again for the others.
    pub patience_end: Nanos,
}

impl<'r> Answers<'r> {
    pub fn new(record: &'r AuditRecord, reading: &'r Reading) -> Self {
        let begun = reading.neighbours.first().map_or(reading.first_pass_end, |first| first.written);
        let prompt = prompt_ns(record, reading);
        // After the first pass, only keys that were wrong are read.
        let caught_up = reading.reads.iter().filter(|read| record.is_right(read)).map(|read| read.end);
        let was_overdue = |neighbour: &&Neighbour| {
            neighbour.missed.is_some_and(|missed| missed > neighbour.written.saturating_add(prompt))
        };
        let late = reading.neighbours.iter().filter(was_overdue).filter_map(|neighbour| neighbour.shown);
        let last_progress = caught_up.chain(late).fold(begun, Nanos::max);
        let catch_up_ns = last_progress - begun;
        let patience_ns = record.patience_ns.max(prompt * PROMPTS_PER_PATIENCE).max(catch_up_ns);
        let patience_end = last_progress.saturating_add(patience_ns);
        Self { record, reading, wrong: wrong_keys(record, reading), last_progress, patience_end }
    }

    pub fn are_right(&self) -> bool {
        self.wrong.is_empty()
    }

    /// The number of keys for which the replica has never given the right answer.
    pub fn unconfirmed(&self) -> usize {
        self.wrong.len()
    }

    /// The wrong keys whose answer may still become right.
    pub fn open_keys(&self) -> Vec<u64> {
        self.open().map(|wrong| wrong.first.key).collect()
    }

    /// The open keys that could be held against the replica.
    pub fn suspects(&self) -> Vec<u64> {
        self.open().filter(|wrong| !self.may_await_repair(wrong)).map(|wrong| wrong.first.key).collect()
    }

    /// A suspect that lacks only the proof of a rewrite.
    pub fn key_to_rewrite(&self) -> Option<u64> {
        let ready = self.open().filter(|wrong| self.has_lasted(wrong) && self.is_in_live_range(wrong));
        ready.map(|wrong| wrong.first.key).find(|key| !self.reading.rewrites.contains_key(key))
    }

    pub fn lasting_error(&self) -> Option<LastingError<'r>> {
        self.wrong.iter().find_map(|wrong| {
            let proof =
                if self.record.format < 2 { self.proof_of_format_1(wrong) } else { self.proof(wrong) };
            Some(LastingError { key: wrong.known, first: wrong.first, last: wrong.last, proof: proof? })
        })
    }

    /// Why a replica without a lasting error is not right either.
    pub fn gap(&self) -> Option<Gap> {
        if self.are_right() {
            None
        } else if self.wrong.iter().all(|wrong| self.may_await_repair(wrong)) {
            Some(Gap::AwaitsRepair)
        } else {
            Some(Gap::Lags)
        }
    }

    fn open(&self) -> impl Iterator<Item = &WrongKey<'r>> {
        self.wrong.iter().filter(|wrong| wrong.rewritten.is_none())
    }

    fn proof(&self, wrong: &WrongKey<'r>) -> Option<Proof<'r>> {
        if !self.has_lasted(wrong) {
            return None;
        }
        if self.record.is_lag_limited {
            return Some(Proof::LagLimit);
        }
        // A witness may answer every key with the same text.
        let has_data = || self.reading.neighbours.iter().any(|neighbour| neighbour.shown.is_some());
        if self.is_read(ReadMethod::OnlyNode) || (matches!(wrong.last.found, Found::Other(_)) && has_data()) {
            return Some(Proof::Repeated);
        }
        if !self.is_in_live_range(wrong) {
            return None;
        }
        self.prompt_rewrite(wrong)
            .map(Proof::Rewrite)
            .or_else(|| self.shown_neighbours(wrong).map(Proof::Neighbours))
    }

    fn has_lasted(&self, wrong: &WrongKey<'_>) -> bool {
        wrong.last.start >= self.patience_end && wrong.last.found != Found::SecondValue
    }

    fn is_read(&self, method: ReadMethod) -> bool {
        self.reading.replica.is_some_and(|replica| replica.method == method)
    }

    /// Whether clients get the wrong answer too. `None` if no ordinary read of the key was answered, so none could repair it.
    fn is_wrong_for_clients(&self, wrong: &WrongKey<'_>) -> Option<bool> {
        if !self.is_read(ReadMethod::LocalRead) {
            return Some(true);
        }
        let is_earlier = |read: &&KeyRead| read.key == wrong.last.key && read.end <= wrong.last.start;
        let read = self.reading.ordinary_reads.iter().rfind(is_earlier)?;
        Some(!self.record.is_right(read) && read.found != Found::SecondValue)
    }

    /// Whether a fault may have kept the write from this replica, in a store that need not send it again.
    fn may_await_repair(&self, wrong: &WrongKey<'_>) -> bool {
        self.record.may_miss_writes_from.is_some_and(|from| wrong.known.end >= from)
            && !matches!(wrong.last.found, Found::Other(_))
            && self.is_wrong_for_clients(wrong) == Some(false)
    }

    /// Whether neither a missing repair nor the lag of a range explains the answer. A range may begin or end at the key itself, so
    /// the replica must have shown a newer key on each side.
    fn is_in_live_range(&self, wrong: &WrongKey<'_>) -> bool {
        let has_shown = |side| {
            self.reading.neighbours.iter().any(|neighbour| {
                (neighbour.of, neighbour.side) == (wrong.last.key, side)
                    && is_shown_before(neighbour, wrong.last)
            })
        };
        has_shown(Side::Before)
            && has_shown(Side::After)
            && self.is_wrong_for_clients(wrong).is_some()
            && !self.may_await_repair(wrong)
    }

    fn prompt_rewrite(&self, wrong: &WrongKey<'r>) -> Option<&'r KeyRead> {
        let begun = self.reading.rewrites.get(&wrong.last.key)?;
        let deadline = begun.saturating_add(prompt_ns(self.record, self.reading));
        wrong.rewritten.filter(|shown| shown.end <= deadline)
    }

    /// The number of neighbours that were due, if the replica has shown them all, and that is no accident of hashing.
    fn shown_neighbours(&self, wrong: &WrongKey<'_>) -> Option<usize> {
        let is_due = |neighbour: &&Neighbour| {
            neighbour.written.saturating_add(prompt_ns(self.record, self.reading)) <= wrong.last.start
        };
        let due: Vec<&Neighbour> = self.reading.neighbours.iter().filter(is_due).collect();
        let is_proof = due.len() >= NEWER_KEYS
            && due.iter().all(|neighbour| is_shown_before(neighbour, wrong.last))
            && (self.is_wrong_for_clients(wrong)? || self.chance_to_miss_shards(due.len()) < CHANCE_MAX);
        is_proof.then_some(due.len())
    }

    /// A hash shard that lags lacks its share of all keys since the oldest wrong one. This is an upper bound of the probability that
    /// the other wrong keys all lie in the first pass, and none among this many newer keys.
    fn chance_to_miss_shards(&self, newer: usize) -> f64 {
        let oldest = self.wrong.iter().map(|wrong| wrong.known.end).min().unwrap_or(0);
        let is_since = |key: &u64| self.record.keys.get(key).is_some_and(|known| known.end >= oldest);
        let since: BTreeSet<u64> = self.reading.reads.iter().map(|read| read.key).filter(is_since).collect();
        (since.len() as f64 / (since.len() + newer) as f64).powf(self.wrong.len() as f64 - 1.0)
    }

    fn proof_of_format_1(&self, wrong: &WrongKey<'_>) -> Option<Proof<'r>> {
        let Self { record, reading, .. } = self;
        let is_shown = |key: u64| {
            reading
                .reads
                .iter()
                .any(|read| read.key == key && record.is_right(read) && read.end <= wrong.last.start)
        };
        let newer = record.keys.iter().filter(|(_, known)| known.start > reading.first_pass_end);
        let shown = newer.take(NEWER_KEYS).filter(|(key, _)| is_shown(**key)).count();
        let has_lasted = wrong.last.start >= reading.first_pass_end.saturating_add(record.patience_ns);
        (has_lasted && shown == NEWER_KEYS).then_some(Proof::NewerKeys(shown))
    }
}

/// The time within which this replica should show a write, unless a part of it lags. It is 1.5 times the
/// replica's median delay, within bounds that follow from `patience_ns`. With a fixed time, a replica that
/// gets every write late would have its losses excused too.
pub fn prompt_ns(record: &AuditRecord, reading: &Reading) -> Nanos {
    let mut delays: Vec<Nanos> = reading
        .neighbours
        .iter()
        .filter_map(|neighbour| Some(neighbour.shown?.saturating_sub(neighbour.written)))
        .collect();
    delays.sort_unstable();
    let usual = delays.get(delays.len() / 2).copied().unwrap_or(0);
    usual.saturating_add(usual / 2).clamp(record.patience_ns / PROMPTS_PER_PATIENCE, record.patience_ns)
}

fn is_shown_before(neighbour: &Neighbour, read: &KeyRead) -> bool {
    neighbour.shown.is_some_and(|shown| shown <= read.start)
}

fn wrong_keys<'r>(record: &AuditRecord, reading: &'r Reading) -> Vec<WrongKey<'r>> {
    let mut wrong = BTreeMap::new();
    for read in &reading.reads {
        let Some(&known) = record.keys.get(&read.key) else { continue };
        if known.end > reading.first_pass_end {
            continue;
        }
        let key =
            wrong.entry(read.key).or_insert(WrongKey { known, first: read, last: read, rewritten: None });
        match (key.rewritten, &read.found) {
            (None, Found::SecondValue) => key.rewritten = Some(read),
            (None, _) => key.last = read,
            (Some(_), _) => {}
        }
    }
    // One right answer clears a key, whether it came before the wrong ones or after them.
    for read in reading.reads.iter().filter(|read| record.is_right(read)) {
        wrong.remove(&read.key);
    }
    wrong.into_values().rev().collect()
}

/// The first reading with a lasting error, and that error.
pub fn first_error(record: &AuditRecord) -> Option<(&Reading, LastingError<'_>)> {
    record.readings.iter().find_map(|reading| Some((reading, Answers::new(record, reading).lasting_error()?)))
}

/// The last round, if the digests rest and differ, and no lag explains that. A digest names no key, so no read can repair it, and
/// only writes all over the key space show that no shard lags.
pub fn lasting_digest_difference(record: &AuditRecord) -> Option<&DigestRound> {
    let differs =
        |round: &DigestRound| !round.agrees() && round.end.saturating_sub(round.start) >= record.patience_ns;
    let is_proved = if record.format < 2 {
        // It has one write between two rounds.
        record.digests.last_chunk::<3>()?.windows(2).all(|pair| {
            let has_changed = |(node, digest)| pair[0].digests.get(node) != Some(digest);
            differs(&pair[1]) && pair[1].digests.iter().all(has_changed)
        })
    } else {
        record.is_lag_limited
            || (record.may_miss_writes_from.is_none() && record.writes_in_digests >= DIGEST_WRITES)
    };
    record.digests.last().filter(|round| is_proved && differs(round))
}

pub fn has_violation(record: &AuditRecord) -> bool {
    lasting_digest_difference(record).is_some() || first_error(record).is_some()
}

/// Whether a replica has not shown its keys, although the store file promises that every replica catches up. A replica that refuses
/// the keys which it has lost must not pass where one that denies them fails.
pub fn lacks_promised_answers(record: &AuditRecord) -> bool {
    record.format >= 2
        && record.is_lag_limited
        && record.gaps.values().any(|gap| matches!(gap, Gap::NoAnswer | Gap::Lags))
}

/// Whether the replicas that may have lost writes are a majority. Followers that drop every write look like that, and must not
/// pass where a milder bug fails. Witnesses are a minority.
pub fn do_most_replicas_lag(record: &AuditRecord) -> bool {
    let count = |wanted| record.gaps.values().filter(|gap| **gap == wanted).count();
    record.format >= 2 && 2 * count(Gap::Lags) + count(Gap::NotCalled) > usize::from(record.nodes)
}
