//! Decides which final reads are repeated through each node, so that a write is called lost only if no node has it.
//!
//! Invariant: this only gathers evidence. The check `lost-commits` compares the recorded answers itself.

use std::collections::{BTreeMap, VecDeque};

use checker::history::{Key, Op, Reply, Value};
use vocabulary::WRITE_ONCE_PREFIX;

/// A node may pass a read on to any replica, so one read through each node can reach the same lagging replica each time.
/// If two of three replicas lag, 10 rounds miss the third one in 5 of a million cases.
const ROUNDS_MAX: u32 = 10;
/// A client gives up its node after this many failed reads, because the node may be down.
const FAILURES_MAX: u32 = 3;
/// The most keys in a sample.
const SAMPLE_MAX: usize = 16;

/// The clients that repeat the final reads, each at a node of its own.
#[derive(Clone, Debug, Default)]
pub struct Readers {
    pub clients: Vec<usize>,
    /// Whether one round over a few keys is enough, because no write seems lost. That round only looks for a stale replica.
    pub is_sample: bool,
}

#[derive(Default)]
pub(super) struct Rereads {
    /// The reads that may show a loss, with their first answers.
    doubtful: BTreeMap<Key, (Op, Reply)>,
    /// Whether a repeated read got another answer than the first one. Only then is there more than one round.
    have_answers_differed: bool,
    have_begun: bool,
    readers: Readers,
    rounds: u32,
    failures: BTreeMap<usize, u32>,
}

impl Rereads {
    pub(super) fn have_begun(&self) -> bool {
        self.have_begun
    }

    /// Returns false if the repetitions have begun before, or if there is nothing to repeat.
    pub(super) fn begin(&mut self) -> bool {
        !self.doubtful.is_empty() && !std::mem::replace(&mut self.have_begun, true)
    }

    pub(super) fn set_readers(&mut self, readers: Readers) {
        self.readers = readers;
    }

    pub(super) fn answered(&mut self, read: &Op, reply: &Reply) {
        let key = read.key();
        if let Some((_, first)) = self.doubtful.get(key) {
            self.have_answers_differed |= first != reply;
        }
        let is_transaction = read.name() == "txn";
        let has_its_only_value = !is_transaction
            && key.0.starts_with(WRITE_ONCE_PREFIX)
            && matches!(reply, Reply::Value(value) if *value != Value::Nil);
        if has_its_only_value {
            self.doubtful.remove(key);
        } else if !self.have_begun() && (is_transaction || read.is_read()) {
            self.doubtful.insert(key.clone(), (read.clone(), reply.clone()));
        }
    }

    pub(super) fn failed(&mut self, client: usize) {
        *self.failures.entry(client).or_default() += 1;
    }

    pub(super) fn has_given_up(&self, client: usize) -> bool {
        self.failures.get(&client).is_some_and(|failures| *failures >= FAILURES_MAX)
    }

    /// The clients that read next, each with its reads. There are none once the rounds are over.
    pub(super) fn next_round(&mut self) -> Vec<(usize, VecDeque<Op>)> {
        let Readers { clients, is_sample } = &self.readers;
        let needs_more = self.have_answers_differed && !is_sample && self.rounds < ROUNDS_MAX;
        if self.doubtful.is_empty() || (self.rounds > 0 && !needs_more) {
            return Vec::new();
        }
        self.rounds += 1;
        let stride = if *is_sample { self.doubtful.len().div_ceil(SAMPLE_MAX) } else { 1 };
        let reads = VecDeque::from_iter(self.doubtful.values().step_by(stride).map(|(read, _)| read.clone()));
        let readers = clients.iter().filter(|client| !self.has_given_up(**client));
        readers.map(|client| (*client, reads.clone())).collect()
    }
}
