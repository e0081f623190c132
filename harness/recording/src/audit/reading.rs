//! Reads keys through the clients of one replica, and gathers evidence until a wrong answer has gone or is known to last.
//!
//! Invariant: the rules are asked only after a whole round. So they know whether anything else has arrived together with a rewrite.

use std::time::Duration;

use checker::history::{Key, Op, Reply, Value};
use judge::audit_rules::{self, Answers};
use rundir::Nanos;
use rundir::audit::{
    Found, KeyRead, Neighbour, ReadMethod, Reading, Side, key_name, second_value_of, value_of,
};
use stores::system::{NodeId, ReadMode};
use tokio::task::JoinSet;

use super::{Auditor, write_of};
use crate::prober::{Caller, RETRY_AFTER};

/// The clients that read one replica side by side.
const READERS: usize = 6;
/// The pause of a round doubles up to this.
const ROUND_PAUSE_MAX: Duration = Duration::from_millis(400);
/// The most neighbours that are written in one round, and for one replica.
const NEIGHBOURS_PER_ROUND: usize = 12;
const NEIGHBOURS_MAX: usize = 300;
/// The most keys that are rewritten for one replica.
const REWRITES_MAX: usize = 3;
const REWRITE_PAUSE: Duration = Duration::from_millis(5);

/// The clients that read one replica.
pub(super) struct Readers {
    home: NodeId,
    callers: Vec<Caller>,
}

/// The name of a key, and the number that gives its value.
type NamedKey = (String, u64);

/// What the answers so far call for.
struct NextRound {
    open_keys: Vec<u64>,
    /// The newest, a middle and the oldest suspect. They may lie in different ranges.
    suspects: Vec<u64>,
    rewrite: Option<u64>,
    last_progress: Nanos,
}

impl Auditor {
    fn reader_count(&self) -> usize {
        if self.takes_many_clients() { READERS } else { 1 }
    }

    pub(super) fn readers_of(&self, node: NodeId, read_mode: ReadMode) -> Option<Readers> {
        let callers: Option<_> = (0..self.reader_count()).map(|_| self.prober.at(node, read_mode)).collect();
        Some(Readers { home: node, callers: callers? })
    }

    /// Ordinary clients, which may go on to other nodes.
    pub(super) fn readers_through(&self, home: NodeId) -> Readers {
        Readers { home, callers: (0..self.reader_count()).map(|_| self.prober.through(home)).collect() }
    }

    /// Reads each key once. The caller says whose state that was.
    pub(super) async fn first_pass(&self, readers: &mut Readers, keys: &[u64]) -> Reading {
        let reads = self.read(&mut readers.callers, named(keys)).await;
        Reading { first_pass_end: self.clock.now(), reads, ..Reading::default() }
    }

    /// Writes next to the wrong keys and reads them again, until none is left, one is known to last, or the time is over.
    pub(super) async fn settle(&self, readers: &mut Readers, reading: &mut Reading) {
        self.settle_with(readers, reading, async |_| {}).await;
    }

    /// Like [`Self::settle`], and calls `after_round` before the rules see the answers of a round.
    pub(super) async fn settle_with(
        &self,
        readers: &mut Readers,
        reading: &mut Reading,
        mut after_round: impl AsyncFnMut(&Reading),
    ) {
        let begun = self.clock.now();
        let is_local = reading.replica.is_some_and(|replica| replica.method == ReadMethod::LocalRead);
        let mut ordinary: Option<Readers> = None;
        let mut pause = RETRY_AFTER;
        let mut all_repaired_at = 0;
        while let Some(round) = self.next_round(reading, begun) {
            let ordinary = &mut ordinary.get_or_insert_with(|| self.readers_through(readers.home)).callers;
            match round.rewrite {
                Some(key) => self.rewrite(&mut ordinary[0], readers, reading, key).await,
                None => self.write_neighbours(&mut ordinary[0], reading, &round).await,
            }
            if is_local {
                // A store may repair only at some of its reads, so all keys get another one while that helps.
                let is_helping = round.last_progress > all_repaired_at;
                let keys = if is_helping { &round.open_keys } else { &round.suspects };
                reading.ordinary_reads.extend(self.read(ordinary, named(keys)).await);
                all_repaired_at = self.clock.now();
            }
            pause = ROUND_PAUSE_MAX.min(pause * 2);
            tokio::time::sleep(pause).await;
            self.look_for_neighbours(readers, reading).await;
            reading.reads.extend(self.read(&mut readers.callers, named(&round.open_keys)).await);
            after_round(reading).await;
        }
    }

    /// Plans the next round of reads. `None` if the replica is already proved right or wrong, or if more time
    /// is unlikely to decide that.
    fn next_round(&self, reading: &Reading, begun: Nanos) -> Option<NextRound> {
        let record = &self.keys().record;
        let answers = Answers::new(record, reading);
        let (open_keys, suspects) = (answers.open_keys(), answers.suspects());
        let rewrite = if reading.rewrites.len() < REWRITES_MAX { answers.key_to_rewrite() } else { None };
        // Any progress renews the time of the replica.
        let mut deadline = begun.max(answers.last_progress).saturating_add(self.settings.within_ns);
        let shows_writes = reading.neighbours.iter().any(|neighbour| neighbour.shown.is_some());
        let is_alone = self.suite.system.nodes == 1;
        if record.is_lag_limited || is_alone || (shows_writes && !suspects.is_empty()) {
            deadline = deadline.max(answers.patience_end).saturating_add(record.patience_ns);
        }
        // A round of a slow store may begin before `patience_end`, and end after the deadline.
        let was_read_after_deadline = reading.reads.last().is_none_or(|last| last.start >= deadline);
        let is_overdue = self.clock.now() >= deadline.saturating_add(self.settings.within_ns);
        let is_over = (rewrite.is_none() && was_read_after_deadline) || is_overdue;
        if open_keys.is_empty() || is_over || answers.lasting_error().is_some() {
            return None;
        }
        let mut suspects: Vec<u64> = [suspects.first(), suspects.get(suspects.len() / 2), suspects.last()]
            .into_iter()
            .flatten()
            .copied()
            .collect();
        suspects.dedup();
        Some(NextRound { open_keys, suspects, rewrite, last_progress: answers.last_progress })
    }

    /// Some stores pass a commit on only with the next write. So a replica without a suspect gets newer writes too.
    async fn write_neighbours(&self, writer: &mut Caller, reading: &mut Reading, round: &NextRound) {
        debug_assert!(!round.open_keys.is_empty(), "a round is planned only for open keys");
        let keys = if round.suspects.is_empty() { &round.open_keys[..1] } else { &round.suspects };
        let mut places: Vec<_> =
            keys.iter().flat_map(|key| [(*key, Side::Before), (*key, Side::After)]).collect();
        // A fixed rotation could be in step with a replica that drops every other write.
        let shown = reading.neighbours.iter().filter(|neighbour| neighbour.shown.is_some());
        let shown: Vec<_> = shown.map(|neighbour| (neighbour.of, neighbour.side)).collect();
        if !places.iter().all(|place| shown.contains(place)) {
            places.retain(|place| !shown.contains(place));
        }
        // Most replicas are only a moment behind.
        let wanted = if reading.neighbours.is_empty() { 2 } else { NEIGHBOURS_PER_ROUND };
        let count = wanted.min(NEIGHBOURS_MAX - reading.neighbours.len());
        for (of, side) in places.into_iter().cycle().take(count) {
            let number = self.keys().new_key();
            let write = write_of(side.name(of, number), value_of(number));
            let Some(answer) = writer.attempt(&write).await else { return };
            reading.neighbours.push(Neighbour {
                of,
                side,
                number,
                written: answer.end,
                missed: None,
                shown: None,
            });
        }
    }

    pub(super) async fn look_for_neighbours(&self, readers: &mut Readers, reading: &mut Reading) {
        let unshown = reading.neighbours.iter().filter(|neighbour| neighbour.shown.is_none());
        let keys =
            unshown.map(|neighbour| (neighbour.side.name(neighbour.of, neighbour.number), neighbour.number));
        for read in self.read(&mut readers.callers, keys.collect()).await {
            for neighbour in reading.neighbours.iter_mut().filter(|neighbour| neighbour.number == read.key) {
                match read.found {
                    Found::ItsValue => neighbour.shown = Some(read.end),
                    _ => neighbour.missed = Some(read.start),
                }
            }
        }
    }

    /// Writes a second value until the replica shows it, or is too late. The replica may drop most writes.
    pub(super) async fn rewrite(
        &self,
        writer: &mut Caller,
        readers: &mut Readers,
        reading: &mut Reading,
        key: u64,
    ) {
        let begun = self.clock.now();
        let deadline = begun.saturating_add(audit_rules::prompt_ns(&self.keys().record, reading));
        reading.rewrites.insert(key, begun);
        while self.clock.now() < deadline {
            writer.attempt(&write_of(key_name(key), second_value_of(key))).await;
            let reads = self.read(&mut readers.callers, named(&[key])).await;
            let is_shown = reads.iter().any(|read| read.found == Found::SecondValue);
            reading.reads.extend(reads);
            if is_shown {
                return;
            }
            tokio::time::sleep(REWRITE_PAUSE).await;
        }
    }

    /// The answers for these keys. A client gives up once it has got none for too long.
    async fn read(&self, callers: &mut Vec<Caller>, keys: Vec<NamedKey>) -> Vec<KeyRead> {
        let (clock, within_ns) = (self.clock, self.settings.within_ns);
        let mut tasks = JoinSet::new();
        let keys_per_caller = keys.len().div_ceil(callers.len()).max(1);
        let shares = keys.chunks(keys_per_caller);
        // Each task owns its caller while it reads, and hands it back with the answers.
        for (mut caller, keys) in callers.drain(..shares.len()).zip(shares.map(<[_]>::to_vec)) {
            tasks.spawn(async move {
                let mut reads = Vec::new();
                for (name, key) in keys {
                    let op = Op::Read { key: Key::new(name) };
                    let deadline = clock.now().saturating_add(within_ns);
                    let Some(answer) = caller.repeat(&op, deadline).await else { break };
                    let Reply::Value(value) = answer.reply else { break };
                    reads.push(KeyRead {
                        key,
                        start: answer.start,
                        end: answer.end,
                        found: found(key, &value),
                    });
                }
                (caller, reads)
            });
        }
        let (done, reads): (Vec<_>, Vec<_>) = tasks.join_all().await.into_iter().unzip();
        callers.extend(done);
        reads.concat()
    }
}

fn named(keys: &[u64]) -> Vec<NamedKey> {
    keys.iter().map(|key| (key_name(*key), *key)).collect()
}

fn found(key: u64, value: &Value) -> Found {
    match value {
        Value::Int(number) if *number == value_of(key) => Found::ItsValue,
        Value::Int(number) if *number == second_value_of(key) => Found::SecondValue,
        // Stores differ in what they answer for a key that they do not have.
        Value::Nil => Found::Nothing,
        Value::List(items) if items.is_empty() => Found::Nothing,
        Value::Text(text) if text.is_empty() => Found::Nothing,
        other => Found::Other(other.to_string()),
    }
}
