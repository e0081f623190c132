//! A small cluster in which the caller decides every step. Its messages are never forgotten.
//!
//! The simulation draws its events at random; here a fuzzer chooses them. Every sent message can be delivered at any later
//! time, any number of times and in any order, across restarts and terms. Every kind of message occurs, because the nodes send
//! the messages themselves. The fuzzer decides when writes end, and how much of them survives a crash.
//! Invariant: a correct node sent every message to its addressee. So with correct rules all of [`super::invariants`] must hold.
//! This is checked after every step, and a finding causes a panic.
//! Left out: the state machine, clients and the answers to their reads, and clocks that differ. The simulation has those.

use super::disk::{Crash, SimDisk, WriteResult, votes};
use super::invariants::{Invariant, InvariantChecker};
use super::snapshot::{AppliedState, WorkResult};
use crate::raft::control::AdminCommand;
use crate::raft::io::{Effects, Input, Micros, NodeId, ReadAsk, RequestId};
use crate::raft::message::Message;
use crate::raft::quorum::Configuration;
use crate::raft::recovery::RecoveryStatus;
use crate::raft::rules::Rules;
use crate::raft::trace::EntryMark;
use crate::raft::{Config, Raft};

/// This many messages are kept; the oldest go first.
const MESSAGES_MAX: usize = 2_000;

#[derive(Clone, Debug)]
pub(crate) enum PoolAction {
    /// The message at this distance from the latest arrives. It stays in the pool.
    Deliver(usize),
    /// This many milliseconds pass, and a node looks at its timers.
    Pass(NodeId, u64),
    /// A client writes this byte.
    Write(NodeId, u8),
    /// A client reads.
    Read(NodeId),
    /// An operator orders something.
    Order(NodeId, AdminCommand),
    /// The next write of a node's log ends.
    Sync(NodeId),
    /// The next work on a node's snapshots ends.
    Snapshot(NodeId),
    /// A node crashes and restarts. This many of its unsynced writes survive.
    Restart(NodeId, Crash, usize),
}

struct Member {
    raft: Raft,
    disk: SimDisk,
    state: AppliedState,
}

pub(crate) struct Pool {
    rules: Rules,
    first: Configuration,
    now: Micros,
    nodes: Vec<Member>,
    sent: Vec<(NodeId, NodeId, Message)>,
    witness: InvariantChecker,
    requests: u64,
}

impl Pool {
    /// A cluster of `members` members, and one more node that knows none of them.
    pub(crate) fn new(rules: &Rules, members: u16) -> Option<Self> {
        let first = Configuration::new((1..=members).map(NodeId).collect());
        let mut pool = Self {
            rules: rules.clone(),
            first,
            now: Micros(1_000),
            nodes: Vec::new(),
            sent: Vec::new(),
            witness: InvariantChecker::default(),
            requests: 0,
        };
        for id in (1..=members + 1).map(NodeId) {
            let disk = SimDisk::default();
            let (raft, state) = pool.boot(id, &disk)?;
            judge(pool.witness.saw_start(id, &state, &raft));
            pool.nodes.push(Member { raft, disk, state });
        }
        Some(pool)
    }

    pub(crate) fn nodes(&self) -> u16 {
        self.nodes.len() as u16
    }

    fn boot(&self, id: NodeId, disk: &SimDisk) -> Option<(Raft, AppliedState)> {
        let (found, snapshot) =
            disk.recover().unwrap_or_else(|reason| panic!("{id} refuses to start: {reason}"));
        let (snapshot, state) = snapshot.map(|snapshot| (snapshot.meta, snapshot.state)).unzip();
        let members = if self.first.contains(id) { self.first.clone() } else { Configuration::default() };
        let config = Config {
            id,
            members,
            rules: self.rules.clone(),
            hard_state: found.hard_state,
            snapshot,
            log: found.log,
            chunk_bytes: 96,
            apply_max: 2,
            commit: found.commit,
            standing: RecoveryStatus::Voter,
            seed: self.now.0 + u64::from(id.0),
        };
        Raft::new(config, self.now).ok().map(|raft| (raft, state.unwrap_or_default()))
    }

    fn node(&mut self, id: NodeId) -> &mut Member {
        let place = usize::from(id.0).saturating_sub(1) % self.nodes.len();
        &mut self.nodes[place]
    }

    /// Does what was chosen.
    pub(crate) fn act(&mut self, act: PoolAction) {
        self.requests += 1;
        let request = RequestId(self.requests);
        match act {
            PoolAction::Deliver(back) => {
                if let Some(place) = self.sent.len().checked_sub(1 + back) {
                    let (from, to, message) = self.sent[place].clone();
                    self.step(to, Input::Message { from, message });
                }
            }
            PoolAction::Pass(id, millis) => {
                self.now = self.now.plus_millis(millis);
                self.step(id, Input::Tick);
            }
            PoolAction::Write(id, byte) => self.step(id, Input::Propose { request, command: vec![byte; 3] }),
            PoolAction::Read(id) => self.step(id, Input::Read { request, ask: ReadAsk::default() }),
            PoolAction::Order(id, order) => self.step(id, Input::Order { request, order }),
            PoolAction::Sync(id) => self.sync(id),
            PoolAction::Snapshot(id) => {
                let write = self.rules.snapshot.snapshot_write;
                match self.node(id).disk.snapshots.complete(write) {
                    Some(WorkResult::Report(report)) => self.step(id, Input::Snapshot(report)),
                    Some(WorkResult::Send(to, message)) => self.post(id, vec![(to, message)]),
                    None => {}
                }
            }
            PoolAction::Restart(id, crash, kept) => self.restart(id, crash, kept),
        }
    }

    fn sync(&mut self, id: NodeId) {
        let now = self.now;
        if let Some(WriteResult::Written(write, persisted)) = self.node(id).disk.complete(now) {
            for (term, candidate) in votes(&write.events) {
                judge(self.witness.saw_vote(id, term, candidate));
            }
            self.post(id, write.messages);
            if let Some(persisted) = persisted {
                self.step(id, Input::Persisted(persisted));
            }
        }
    }

    fn restart(&mut self, id: NodeId, crash: Crash, kept: usize) {
        let now = self.now;
        let node = self.node(id);
        let at_stake = node.disk.at_stake(crash);
        node.disk.crash(now, crash, kept % (at_stake + 1));
        node.disk.snapshots.lose_work();
        let disk = std::mem::take(&mut node.disk);
        let (raft, state) = self.boot(id, &disk).expect("what a correct node wrote starts again");
        judge(self.witness.saw_start(id, &state, &raft));
        *self.node(id) = Member { raft, disk, state };
    }

    fn step(&mut self, id: NodeId, input: Input) {
        let now = self.now;
        let effects = self.node(id).raft.step(now, input);
        self.carry_out(id, effects);
    }

    fn carry_out(&mut self, id: NodeId, mut effects: Effects) {
        if let Some(restored) = effects.restore {
            let node = self.node(id);
            let snapshot = node.disk.snapshots.take_loaded(restored);
            node.state = snapshot.expect("a node installs only what it has received").state;
        }
        assert_eq!(effects.halt, None, "{id} stops");
        let place = usize::from(id.0) - 1;
        let Member { raft, state, .. } = &self.nodes[place];
        judge(self.witness.saw_step(id, raft, &effects.trace, &effects.apply, state));
        let now = self.now;
        let node = self.node(id);
        let mut states = Vec::new();
        for entry in &effects.apply {
            assert_eq!(entry.index, node.state.len() as u64 + 1, "{id} applies in order");
            node.state.push(EntryMark::from(entry));
            let hash =
                node.state.iter().fold(7, |hash: u64, mark| hash.wrapping_mul(31).wrapping_add(mark.2));
            states.push((entry.index, hash));
        }
        node.raft.note_states(&states);
        for work in std::mem::take(&mut effects.snapshots) {
            let Member { disk, state, .. } = &mut *node;
            disk.snapshots.submit(work, state, now);
        }
        node.disk.submit(&mut effects, now);
        self.post(id, effects.send);
    }

    fn post(&mut self, from: NodeId, messages: Vec<(NodeId, Message)>) {
        let known = self.nodes.len() as u16;
        let real = messages.into_iter().filter(|(to, _)| (1..=known).contains(&to.0));
        self.sent.extend(real.map(|(to, message)| (from, to, message)));
        let surplus = self.sent.len().saturating_sub(MESSAGES_MAX);
        self.sent.drain(..surplus);
    }
}

fn judge(judged: Result<(), (Invariant, String)>) {
    if let Err((invariant, detail)) = judged {
        panic!("{invariant:?}: {detail}");
    }
}
