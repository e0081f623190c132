//! Compares the replicas of one log on the keys whose write or delete has an unknown outcome.
//!
//! Such a call may take effect at any time, but only once. So a replica that shows its effect is the reference for one that does not,
//! and the rules for acknowledged keys decide whether that one only lags.
//!
//! Invariant: the reference must keep its answer, and must follow new writes too. A deposed leader may show a write that it is about
//! to roll back, and a replica that lags shows no key, just like one that has applied the delete.

use std::collections::{BTreeMap, BTreeSet};

use judge::audit_rules::{self, Answers};
use rundir::audit::{Change, Dispute, Found, KeyRead, KnownKey, Neighbour, ReadMethod, Reading, Replica};
use stores::facts::Consistency;
use stores::system::{NodeId, ReadMode};

use super::reading::Readers;
use super::{Auditor, sample};

pub(super) struct Comparison<'a> {
    auditor: &'a Auditor,
    calls: BTreeMap<u64, KnownKey>,
    /// The last answers of each replica that has all acknowledged keys.
    answers: BTreeMap<NodeId, BTreeMap<u64, KeyRead>>,
}

impl<'a> Comparison<'a> {
    /// Compares nothing in a store without a leader, because a write that has missed its quorum may stay at a minority there.
    pub(super) fn new(auditor: &'a Auditor) -> Self {
        let has_one_log = auditor.cluster.system().facts().reports_leader
            && auditor.facts.converges_ns.is_none()
            && auditor.facts.consistency == Consistency::Linearizable;
        let keys = auditor.keys();
        let count = if has_one_log { auditor.settings.reads as usize } else { 0 };
        let chosen = sample::choose(&keys.unknown, &keys.failures, count);
        Self {
            auditor,
            calls: chosen.into_iter().map(|key| (key, keys.unknown[&key])).collect(),
            answers: BTreeMap::new(),
        }
    }

    pub(super) async fn read(&self, readers: &mut Readers) -> Vec<KeyRead> {
        self.auditor.first_pass(readers, &Vec::from_iter(self.calls.keys().copied())).await.reads
    }

    pub(super) fn add(&mut self, node: NodeId, reads: Vec<KeyRead>) {
        self.answers.entry(node).or_default().extend(reads.into_iter().map(|read| (read.key, read)));
    }

    /// The keys for which `reference` shows an effect that `node` lacks, or a possible value where `node` has an impossible one.
    fn disputes(&self, node: NodeId, reference: NodeId) -> BTreeMap<u64, Dispute> {
        let disputes = self.calls.iter().filter_map(|(key, &KnownKey { change, .. })| {
            let (own, read) = (self.answers.get(&node)?.get(key)?, self.answers.get(&reference)?.get(key)?);
            let is_disputed = matches!(
                (change, &own.found, &read.found),
                (Change::Write, Found::Nothing, Found::ItsValue)
                    | (Change::Delete, Found::ItsValue, Found::Nothing)
                    | (_, Found::Other(_), Found::Nothing | Found::ItsValue)
            );
            is_disputed.then(|| (*key, Dispute { change, reference, read: read.clone() }))
        });
        disputes.collect()
    }

    /// The replicas whose last answers lack an effect that another replica has shown.
    pub(super) fn behind(&self) -> BTreeSet<NodeId> {
        let nodes = || self.answers.keys().copied();
        nodes().filter(|node| nodes().any(|reference| !self.disputes(*node, reference).is_empty())).collect()
    }

    /// Reads a replica until it agrees with the others. Only a difference that is proved to last stays in the record.
    pub(super) async fn settle(&mut self, replica: Replica, readers: &mut Readers) {
        let auditor = self.auditor;
        for reference in Vec::from_iter(self.answers.keys().copied()) {
            let disputes = self.disputes(replica.node, reference);
            if disputes.is_empty() || audit_rules::has_violation(&auditor.keys().record) {
                continue;
            }
            let keys = Vec::from_iter(disputes.keys().copied());
            // The disputed keys count as acknowledged for now, so that the usual rules judge them.
            self.demand(disputes);
            let mut reading = Reading { replica: Some(replica), ..auditor.first_pass(readers, &keys).await };
            let is_proved = if replica.method == ReadMethod::LocalRead {
                self.settle_beside(reference, readers, &mut reading).await
            } else {
                // The reference has given its answers to clients as the leader, so no later leader may take them back.
                auditor.settle(readers, &mut reading).await;
                self.lasting_key(&reading).is_some()
            };
            if is_proved {
                return auditor.keys().record.readings.push(reading);
            }
            let agrees = Answers::new(&auditor.keys().record, &reading).are_right();
            for key in keys.iter() {
                self.withdraw(*key);
            }
            self.add(replica.node, reading.reads);
            if !agrees {
                auditor.keys().record.unknown_outcomes.undecided.insert(replica.node);
                return;
            }
        }
    }

    /// Reads the reference in each round too. Returns whether the difference lasts, and neither replica lags.
    async fn settle_beside(
        &mut self,
        reference: NodeId,
        readers: &mut Readers,
        reading: &mut Reading,
    ) -> bool {
        let auditor = self.auditor;
        let Some(mut local) = auditor.readers_of(reference, ReadMode::Local) else { return false };
        let mut ordinary = auditor.readers_through(reference);
        let mut shown = Reading::default();
        let follows = |shown: &Reading| shown.neighbours.iter().any(|neighbour| neighbour.shown.is_some());
        let after_round = async |reading: &Reading| {
            if reading.rewrites.is_empty() && !follows(&shown) {
                let common = reading.neighbours.iter().filter(|neighbour| neighbour.shown.is_some());
                shown.neighbours = common.map(|neighbour| Neighbour { shown: None, ..*neighbour }).collect();
                auditor.look_for_neighbours(&mut local, &mut shown).await;
            }
            let mut keys = Answers::new(&auditor.keys().record, reading).open_keys();
            keys.retain(|key| !reading.rewrites.contains_key(key));
            // A read repair may change the reference as well.
            auditor.first_pass(&mut ordinary, &keys).await;
            let reads = auditor.first_pass(&mut local, &keys).await.reads;
            for key in keys.iter() {
                self.confirm(*key, &reads);
            }
            self.add(reference, reads);
        };
        auditor.settle_with(readers, reading, after_round).await;
        if !follows(&shown) {
            return false;
        }
        let Some(key) = self.lasting_key(reading) else { return false };
        // The reference must follow a new write of this very key too, or it may be the one that lags.
        auditor.rewrite(&mut auditor.prober.through(reference), &mut local, &mut shown, key).await;
        shown.reads.iter().any(|read| read.found == Found::SecondValue)
    }

    fn lasting_key(&self, reading: &Reading) -> Option<u64> {
        Answers::new(&self.auditor.keys().record, reading).lasting_error().map(|error| error.last.key)
    }

    /// Makes the answers of the reference the right ones.
    fn demand(&self, disputes: BTreeMap<u64, Dispute>) {
        let record = &mut self.auditor.keys().record;
        for (key, dispute) in &disputes {
            let change = if dispute.read.found == Found::Nothing { Change::Delete } else { Change::Write };
            record.keys.insert(*key, KnownKey { change, ..self.calls[key] });
        }
        record.unknown_outcomes.disputes = disputes;
    }

    /// Withdraws a dispute unless these reads of the reference repeat its answer.
    fn confirm(&self, key: u64, reads: &[KeyRead]) {
        let same = reads.iter().find(|read| read.key == key && self.auditor.keys().record.is_right(read));
        let Some(read) = same else { return self.withdraw(key) };
        let record = &mut self.auditor.keys().record;
        if let Some(dispute) = record.unknown_outcomes.disputes.get_mut(&key) {
            dispute.read = read.clone();
        }
    }

    fn withdraw(&self, key: u64) {
        let record = &mut self.auditor.keys().record;
        record.keys.remove(&key);
        record.unknown_outcomes.disputes.remove(&key);
    }

    /// Records what was compared, and what stays open.
    pub(super) fn finish(self) {
        let is_compared =
            |key: &&u64| self.answers.values().filter(|reads| reads.contains_key(*key)).count() > 1;
        let silent = self.answers.iter().filter(|(_, reads)| reads.len() < self.calls.len());
        let outcomes = &mut self.auditor.keys().record.unknown_outcomes;
        outcomes.compared = self.calls.keys().filter(is_compared).count() as u64;
        outcomes.undecided.extend(silent.map(|(node, _)| *node).chain(self.behind()));
    }
}
