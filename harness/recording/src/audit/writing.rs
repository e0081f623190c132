//! Writes the keys of the audit, each once, and deletes some of them once. The first ones come before the faults.
//!
//! Invariant: a key is known only while no call can still change it. So a writer may be aborted at any time.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use checker::history::{Key, Op, Outcome};
use rundir::audit::{AuditRecord, Change, KnownKey, key_name, value_of};
use rundir::{Nanos, WritesRecord};
use stores::client::Completion;
use stores::system::NodeId;
use tokio::sync::mpsc::UnboundedSender;
use tokio::task::JoinSet;

use super::{Auditor, write_of};
use crate::event_loop::Incoming;
use crate::prober::{Caller, RETRY_AFTER};

/// One in this many calls is a delete.
const DELETE_EVERY: u64 = 8;
/// The number of writers if there are more than `MANY_FROM` keys, or calls per second of wall-clock time.
const MANY_WRITERS: usize = 12;
const MANY_FROM: u64 = 100;

/// The keys so far, and the choice of the next call.
pub(super) struct Keys {
    pub(super) record: AuditRecord,
    /// When each call began that was the first one without an acknowledgement.
    pub(super) failures: Vec<Nanos>,
    /// The calls that were neither acknowledged nor refused. Their `end` is their `start`.
    pub(super) unknown: BTreeMap<u64, KnownKey>,
    /// The steps `fill`, `burst` and `pause-writes` that have begun.
    pub(super) steps: Vec<WritesRecord>,
    /// The written keys that are to be deleted, the oldest first. A replica may then get the write and miss the delete.
    doomed: VecDeque<u64>,
    calls: u64,
    /// The acknowledged writes of this run, and the time of the first one.
    written: u64,
    first_written_at: Option<Nanos>,
    has_failed_last: bool,
    is_preloaded: bool,
}

impl Keys {
    pub(super) fn new(record: AuditRecord) -> Self {
        let written = record.keys.iter().filter(|(_, known)| known.change == Change::Write);
        Self {
            doomed: written.map(|(key, _)| *key).step_by(DELETE_EVERY as usize).collect(),
            record,
            failures: Vec::new(),
            unknown: BTreeMap::new(),
            steps: Vec::new(),
            calls: 0,
            written: 0,
            first_written_at: None,
            has_failed_last: false,
            is_preloaded: false,
        }
    }

    pub(super) fn new_key(&mut self) -> u64 {
        self.record.next_key += 1;
        self.record.next_key - 1
    }

    /// The key to delete and its write, if it is the turn of a delete. Its state is unknown from now on.
    /// With `through`, it is a key whose write that node has acknowledged.
    fn next_delete(&mut self, through: Option<NodeId>) -> Option<(u64, KnownKey)> {
        self.calls += 1;
        if !self.calls.is_multiple_of(DELETE_EVERY) {
            return None;
        }
        let fits =
            |key| through.is_none() || self.record.keys.get(key).is_some_and(|write| write.node == through);
        let key = self.doomed.remove(self.doomed.iter().position(fits)?)?;
        self.record.keys.remove_entry(&key)
    }

    /// Makes the state of a key unknown, before a step deletes it. Returns its write, if that was acknowledged.
    fn forget(&mut self, key: u64) -> Option<KnownKey> {
        self.doomed.retain(|doomed| *doomed != key);
        self.record.keys.remove(&key)
    }

    fn acknowledged(&mut self, key: u64, known: KnownKey) {
        debug_assert!(!self.unknown.contains_key(&key), "a key is known only while no call can change it");
        self.has_failed_last = false;
        self.record.keys.insert(key, known);
        if known.change == Change::Write {
            self.written += 1;
            self.first_written_at.get_or_insert(known.end);
            // A delete would hide the loss of its key, so few of the writes between the faults are deleted.
            if self.written.is_multiple_of(if self.is_preloaded { DELETE_EVERY } else { 2 }) {
                self.doomed.push_back(key);
            }
        }
    }

    fn unacknowledged(&mut self, start: Nanos) {
        if !self.has_failed_last {
            self.failures.push(start);
        }
        self.has_failed_last = true;
    }
}

impl Auditor {
    /// Starts the writers. They send [`Incoming::Preloaded`] once, and go on until they are aborted.
    pub(super) fn start_writers(self: &Arc<Self>, sender: &UnboundedSender<Incoming>) -> JoinSet<()> {
        let serving = self.serving();
        let true_rate = self.settings.rate * f64::from(self.clock.speed());
        let is_busy = self.settings.keys > MANY_FROM || true_rate > MANY_FROM as f64;
        let count = if is_busy && self.takes_many_clients() {
            MANY_WRITERS
        } else if self.facts.limits.clients.is_some() || self.facts.limits.rate().is_some() {
            1
        } else {
            serving.len()
        };
        let interval = Duration::try_from_secs_f64(count as f64 / true_rate).unwrap_or(Duration::MAX);
        let interval = interval.min(self.suite.duration());
        let mut writers = JoinSet::new();
        for (number, home) in serving.into_iter().cycle().take(count).enumerate() {
            let (auditor, sender) = (Arc::clone(self), sender.clone());
            writers.spawn(async move {
                let mut writer = auditor.prober.through(home);
                auditor.preload(&mut writer, home, &sender).await;
                // Out of step, the writers leave no gaps.
                tokio::time::sleep(interval.mul_f64(number as f64 / count as f64)).await;
                loop {
                    tokio::join!(tokio::time::sleep(interval), auditor.change_next(&mut writer, home));
                }
            });
        }
        writers
    }

    /// Writes without a pause until the store has its first keys, or the time for them is over.
    async fn preload(&self, writer: &mut Caller, home: NodeId, sender: &UnboundedSender<Incoming>) {
        let unanswered_at = self.clock.now().saturating_add(self.clock.span(self.suite.quiesce()));
        while !self.keys().is_preloaded {
            self.change_next(writer, home).await;
            let mut keys = self.keys();
            let time = self.settings.within_ns.saturating_mul(2);
            let deadline = keys.first_written_at.map_or(unanswered_at, |first| first.saturating_add(time));
            let is_done = keys.written >= self.settings.keys || self.clock.now() >= deadline;
            // Another writer may have ended the preload during this call.
            if is_done && !keys.is_preloaded {
                keys.is_preloaded = true;
                keys.record.keys_at_start = keys.record.keys.len() as u64;
                // Once the run is over, nobody listens.
                let _ = sender.send(Incoming::Preloaded);
            }
        }
    }

    async fn change_next(&self, writer: &mut Caller, home: NodeId) {
        let _not_paused = self.pause.read().await;
        let through = self.facts.converges_ns.map(|_| home);
        let doomed = if self.can_call("delete") { self.keys().next_delete(through) } else { None };
        match doomed {
            Some((key, write)) => self.delete(writer, key, write).await,
            None => self.write_new_key(writer).await,
        };
    }

    /// An eventually consistent store may order a delete before its write, unless one node has taken both in one life.
    async fn delete(&self, writer: &mut Caller, key: u64, write: KnownKey) -> Outcome {
        let outcome = self.change(writer, key, Change::Delete).await;
        let is_in_order = |delete: &KnownKey| {
            write.node.is_some()
                && delete.node == write.node
                && write.end > 0
                && self.members.last_exit().is_none_or(|at| at < write.start)
        };
        let keys = &mut self.keys().record.keys;
        if self.facts.converges_ns.is_some() && !keys.get(&key).is_some_and(is_in_order) {
            keys.remove(&key);
        }
        outcome
    }

    pub(super) async fn write_new_key(&self, writer: &mut Caller) -> Outcome {
        let key = self.keys().new_key();
        self.change(writer, key, Change::Write).await
    }

    /// Writes a new key and deletes it. Returns the outcome of the last call.
    pub(super) async fn write_and_delete(&self, writer: &mut Caller) -> Outcome {
        let key = self.keys().new_key();
        let written = self.change(writer, key, Change::Write).await;
        let write = self.keys().forget(key);
        match write {
            Some(write) => self.delete(writer, key, write).await,
            None => written,
        }
    }

    async fn change(&self, writer: &mut Caller, key: u64, change: Change) -> Outcome {
        let op = match change {
            Change::Write => write_of(key_name(key), value_of(key)),
            Change::Delete => delete_of(key),
        };
        let start = self.clock.now();
        let call = KnownKey { change, start, end: start, node: None };
        // The writer may be aborted during the call, so the outcome counts as unknown from the start.
        self.keys().unknown.insert(key, call);
        let Completion { outcome, node } = writer.call(&op).await;
        if !matches!(outcome, Outcome::Unknown(_)) {
            self.keys().unknown.remove(&key);
        }
        if let Outcome::Ok(_) = outcome {
            self.keys().acknowledged(key, KnownKey { end: self.clock.now(), node, ..call });
        } else {
            self.keys().unacknowledged(start);
            tokio::time::sleep(RETRY_AFTER).await;
        }
        outcome
    }
}

fn delete_of(key: u64) -> Op {
    Op::Delete { key: Key::new(key_name(key)) }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn a_key_is_deleted_once_after_its_write_and_is_unknown_until_that_is_acknowledged() {
        let mut keys = Keys::new(AuditRecord::new(3));
        let known = |change| KnownKey { change, start: 1, end: 2, node: None };
        let (mut written, mut deleted) = (BTreeSet::new(), BTreeSet::new());
        for call in 0..400 {
            if let Some((key, _)) = keys.next_delete(None) {
                assert!(written.contains(&key) && deleted.insert(key));
                assert!(!keys.record.keys.contains_key(&key));
                keys.acknowledged(key, known(Change::Delete));
                continue;
            }
            let key = keys.new_key();
            if call % 5 == 0 {
                keys.unacknowledged(call);
            } else {
                written.insert(key);
                keys.acknowledged(key, known(Change::Write));
            }
        }
        assert_eq!(deleted.len(), 50);
        assert!(keys.record.keys.keys().eq(&written));

        let mut later = Keys::new(keys.record.clone().inherited());
        assert_eq!(later.new_key(), 350);
        assert!(later.doomed.iter().all(|key| written.contains(key) && !deleted.contains(key)));
    }
}
