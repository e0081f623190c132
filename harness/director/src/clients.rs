//! Decides when each client may call: pacing, process ids, and the final reads.
//!
//! A final read without an answer is followed by a write before it is tried again. A leader that has no entry of its own term cannot
//! answer reads, and where new leaders append none by themselves, only a client can give it one (thesis 6.4).

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap, VecDeque};
use std::ops::Range;

use checker::history::{Key, Op, Outcome, ProcessId, Reply, Value};
use rundir::{FINAL_WRITES, Nanos, is_between_final_reads};
use workloads::{Context, Step, Workload};

use super::replicas::ReplicaAnswers;
use super::rereads::{Readers, Rereads};
use super::{DirectorCommand, FinalReadMode};

/// A final read that failed is tried again after this long.
const FINAL_READ_RETRY: Nanos = 50_000_000;
/// The most calls that a client makes in a rush. A workload may mostly read, and a store may refuse each update at once.
const RUSH_CALLS_MAX: u32 = 12;

/// The clients of one run. Each has at most one call open.
pub(super) struct Clients {
    workload: Box<dyn Workload>,
    /// The process id under which each client calls.
    processes: Vec<u64>,
    /// Time from one call of a client to its next; zero without a rate.
    interval: Nanos,
    /// When each client's last call was due, for an even pace.
    last_due: Vec<Nanos>,
    called: Vec<Nanos>,
    /// Idle clients by the time of their next call.
    idle: BinaryHeap<Reverse<(Nanos, usize)>>,
    /// The clients whose open call is a write of the workload.
    writing: BTreeSet<usize>,
    /// The time in which the pace does not apply, and the calls that are left for each client that has not had its update in it.
    rush: Range<Nanos>,
    rushing: BTreeMap<usize, u32>,
    final_reads: Option<FinalReads>,
}

/// The reads of the final state: each is repeated until it is answered.
struct FinalReads {
    /// The reads that any client may make.
    waiting: VecDeque<Op>,
    /// The reads that one client must make, because they are meant for its node.
    own: BTreeMap<usize, VecDeque<Op>>,
    mode: FinalReadMode,
    /// The clients whose final read is open.
    reading: BTreeSet<usize>,
    /// Calls of the phases before that are still open.
    leftover: usize,
    /// The number of writes that have been made between final reads.
    written: i64,
    /// What the clients of `own` were answered.
    answers: ReplicaAnswers,
    rereads: Rereads,
}

impl FinalReads {
    fn queue(&mut self, client: usize) -> &mut VecDeque<Op> {
        self.own.get_mut(&client).unwrap_or(&mut self.waiting)
    }

    fn any_waiting(&self) -> bool {
        !self.waiting.is_empty() || self.own.values().any(|reads| !reads.is_empty())
    }

    fn answered(&mut self, client: usize, read: &Op, reply: &Reply) {
        match self.mode {
            FinalReadMode::AtEachNode(_) => self.answers.note(client, read, reply),
            _ => self.rereads.answered(read, reply),
        }
    }

    /// A read was not answered: it is asked again, perhaps after a write.
    fn unanswered(&mut self, client: usize, read: Op) {
        self.queue(client).push_back(read);
        if self.rereads.have_begun() {
            self.rereads.failed(client);
            if self.rereads.has_given_up(client) {
                self.queue(client).clear();
            }
            return;
        }
        if self.mode != FinalReadMode::WithWrites || self.waiting.front().is_some_and(|next| !next.is_read())
        {
            return;
        }
        let key = Key::new(FINAL_WRITES);
        if self.written == 0 {
            // These writes are part of the final state, so their key is read too.
            self.waiting.push_back(Op::Read { key: key.clone() });
        }
        self.written += 1;
        self.waiting.push_front(Op::Write { key, value: Value::Int(self.written) });
    }
}

impl Clients {
    /// Makes `count` clients, whose processes are numbered from `first`.
    pub(super) fn new(count: usize, rate: Option<f64>, workload: Box<dyn Workload>, first: u64) -> Self {
        let interval = rate.map_or(0, |rate| (count as f64 / rate * 1e9) as Nanos);
        // The clients begin spread over one interval, so that an even rate is even from the start.
        let starts: Vec<Nanos> =
            (0..count).map(|client| interval * client as u64 / count.max(1) as u64).collect();
        Self {
            workload,
            processes: (0..count as u64).map(|client| first + client).collect(),
            interval,
            idle: starts.iter().enumerate().map(|(client, &at)| Reverse((at, client))).collect(),
            last_due: starts,
            called: vec![0; count],
            writing: BTreeSet::new(),
            rush: 0..0,
            rushing: BTreeMap::new(),
            final_reads: None,
        }
    }

    /// Hands out every call that is due.
    pub(super) fn due_calls(&mut self, now: Nanos, actions: &mut Vec<DirectorCommand>) {
        while let Some(&Reverse((at, client))) = self.idle.peek() {
            if at > now {
                break;
            }
            self.idle.pop();
            if self.final_reads.is_some() {
                self.final_call(client, actions);
            } else {
                self.work_call(now, client, actions);
            }
        }
    }

    /// In this time, each client calls without a pause, until the store has acknowledged an update that can be looked up.
    pub(super) fn rush(&mut self, time: Range<Nanos>) {
        self.rushing = (0..self.processes.len()).map(|client| (client, RUSH_CALLS_MAX)).collect();
        self.idle =
            self.idle.drain().map(|Reverse((at, client))| Reverse((at.min(time.start), client))).collect();
        self.rush = time;
    }

    /// Counts a call against the rush of its client, and returns whether it is a part of that.
    fn takes_rush_call(&mut self, now: Nanos, client: usize) -> bool {
        let Some(left) = self.rushing.get_mut(&client).filter(|_| self.rush.contains(&now)) else {
            return false;
        };
        *left -= 1;
        self.rushing.retain(|_, left| *left > 0);
        true
    }

    /// Takes note of a completed call and schedules the client's next one.
    pub(super) fn completed(
        &mut self,
        now: Nanos,
        client: usize,
        process: ProcessId,
        op: &Op,
        outcome: &Outcome,
    ) {
        self.workload.completed(process, op, outcome);
        self.writing.remove(&client);
        if matches!(outcome, Outcome::Unknown(_)) {
            // The old process may still be at it: its client goes on as a new one.
            self.processes[client] += self.processes.len() as u64;
        }
        if let Outcome::Ok(reply) = outcome
            && self.rush.contains(&now)
            && self.follow_up(op, reply).is_some()
        {
            self.rushing.remove(&client);
        }
        let mut next = self.last_due[client] + self.interval;
        if now < self.rush.end && self.rushing.contains_key(&client) {
            next = next.min(self.rush.start);
        }
        next = next.max(now);
        if let Some(reads) = &mut self.final_reads {
            next = now;
            if !reads.reading.remove(&client) {
                reads.leftover -= 1;
            } else if let Outcome::Ok(reply) = outcome {
                reads.answered(client, op, reply);
                let following = self.workload.next_final_read(op, reply);
                // An empty poll is asked again, because a log may deliver its messages a little later.
                if op.name() == "poll" && following.as_ref() == Some(op) {
                    next = now + FINAL_READ_RETRY;
                }
                reads.queue(client).extend(following);
            } else {
                // A write that failed is not repeated: the next read that gets no answer asks for another.
                if !is_between_final_reads(op) {
                    reads.unanswered(client, op.clone());
                }
                next = now + FINAL_READ_RETRY;
                // The node of this client may be the trouble, so the next client tries first if it has nothing to do.
                let neighbour = (client + 1) % self.processes.len();
                let idle = self.idle.len();
                self.idle.retain(|waiting| *waiting != Reverse((Nanos::MAX, neighbour)));
                if self.idle.len() < idle {
                    self.idle.push(Reverse((next, neighbour)));
                    // A shared read first gets the time to go around. Otherwise, the clients of two bad nodes
                    // could take it from each other for ever.
                    let turns = if reads.own.is_empty() { self.processes.len() - 1 } else { 1 };
                    next += turns as Nanos * FINAL_READ_RETRY;
                }
            }
        }
        self.idle.push(Reverse((next, client)));
    }

    /// Switches the clients to the final reads, which have no rate limit. They are the workload's final
    /// reads, plus those in `more`.
    pub(super) fn begin_final_reads(&mut self, now: Nanos, more: Vec<Op>, mode: FinalReadMode) {
        let mut waiting: VecDeque<Op> = self.workload.final_reads().into();
        waiting.extend(more.into_iter().filter(|read| !waiting.contains(read)).collect::<Vec<_>>());
        let mut own = BTreeMap::new();
        if let FinalReadMode::AtEachNode(nodes) = mode {
            self.add_readers(nodes);
            own.extend((0..nodes).map(|client| (client, waiting.clone())));
            waiting.clear();
        }
        self.final_reads = Some(FinalReads {
            waiting,
            own,
            mode,
            reading: BTreeSet::new(),
            leftover: self.processes.len() - self.idle.len(),
            written: 0,
            answers: ReplicaAnswers::default(),
            rereads: Rereads::default(),
        });
        self.idle = self.idle.drain().map(|Reverse((_, client))| Reverse((now, client))).collect();
    }

    /// Gives the calls that wait for their time what a freeze has taken from it.
    pub(super) fn postpone_calls(&mut self, freeze: &Range<Nanos>) {
        let postponed = |Reverse((at, client))| Reverse((super::freezes::postponed(at, freeze), client));
        self.idle = self.idle.drain().map(postponed).collect();
    }

    /// Schedules another final read at each node, at the time `at`, of the keys in which the nodes differ. Returns whether there
    /// is any such key.
    pub(super) fn read_differences_again(&mut self, at: Nanos) -> bool {
        let Some(reads) = &mut self.final_reads else { return false };
        let again = reads.answers.end_round();
        if again.is_empty() {
            return false;
        }
        for queue in reads.own.values_mut() {
            queue.extend(again.iter().cloned());
        }
        self.idle = self.idle.drain().map(|Reverse((_, client))| Reverse((at, client))).collect();
        true
    }

    /// Ends the first pass of the final reads. Returns false if that is over already, or if no read is worth repeating.
    pub(super) fn begin_rereads(&mut self) -> bool {
        let Some(reads) = &mut self.final_reads else { return false };
        let has_begun = reads.rereads.begin();
        if has_begun {
            reads.waiting.clear();
        }
        has_begun
    }

    pub(super) fn set_readers(&mut self, readers: Readers) {
        self.add_readers(readers.clients.iter().max().map_or(0, |last| last + 1));
        // A new connection is a new session, which does not inherit the guarantees of the old one.
        for &client in &readers.clients {
            self.processes[client] += self.processes.len() as u64;
        }
        if let Some(reads) = &mut self.final_reads {
            reads.rereads.set_readers(readers);
        }
    }

    /// Schedules the next round of repeated final reads. Returns whether there is one.
    pub(super) fn reread(&mut self, now: Nanos) -> bool {
        let Some(reads) = &mut self.final_reads else { return false };
        let round = reads.rereads.next_round();
        if round.is_empty() {
            return false;
        }
        reads.own.extend(round);
        self.idle = self.idle.drain().map(|Reverse((_, client))| Reverse((now, client))).collect();
        true
    }

    /// Adds idle clients until there are `count`. All clients get new process ids, because the stride between
    /// one client's ids depends on the number of clients.
    fn add_readers(&mut self, count: usize) {
        let known = self.processes.len();
        if count <= known {
            return;
        }
        let first = self.processes.iter().max().map_or(0, |highest| highest + 1);
        self.processes = (first..).take(count).collect();
        self.last_due.resize(count, 0);
        self.called.resize(count, 0);
        self.idle.extend((known..count).map(|client| Reverse((0, client))));
    }

    pub(super) fn follow_up(&self, update: &Op, reply: &Reply) -> Option<Op> {
        workloads::is_write(update).then(|| self.workload.follow_up(update, reply))?
    }

    pub(super) fn has_open_writes(&self) -> bool {
        !self.writing.is_empty()
    }

    /// When the last call of a client began.
    pub(super) fn called_at(&self, client: usize) -> Nanos {
        self.called[client]
    }

    /// Whether every final read was answered and no call is open.
    pub(super) fn final_reads_done(&self) -> bool {
        self.final_reads
            .as_ref()
            .is_some_and(|reads| !reads.any_waiting() && reads.reading.is_empty() && reads.leftover == 0)
    }

    /// When the next idle client wants to call.
    pub(super) fn next_due(&self) -> Option<Nanos> {
        let waiting = self.final_reads.as_ref().is_none_or(FinalReads::any_waiting);
        if waiting { self.idle.peek().map(|Reverse((at, _))| *at) } else { None }
    }

    fn work_call(&mut self, now: Nanos, client: usize, actions: &mut Vec<DirectorCommand>) {
        let process = ProcessId(self.processes[client]);
        match self.workload.next(&Context { client, process, now_ns: now }) {
            Step::Call(op) => {
                self.called[client] = now;
                if workloads::is_write(&op) {
                    self.writing.insert(client);
                }
                // A timer rings a little late. That must not slow the pace, but a call that hung is not made up for.
                let due = self.last_due[client] + self.interval;
                if !self.takes_rush_call(now, client) {
                    self.last_due[client] = if now <= due + self.interval / 2 { due } else { now };
                }
                actions.push(DirectorCommand::Call { client, process, op });
            }
            Step::WaitUntil(at) => self.idle.push(Reverse((at.max(now + 1), client))),
            // It stays out of the heap until the final reads, where its hands are welcome again.
            Step::Done => self.idle.push(Reverse((Nanos::MAX, client))),
        }
    }

    fn final_call(&mut self, client: usize, actions: &mut Vec<DirectorCommand>) {
        let Some(reads) = &mut self.final_reads else { return };
        let Some(op) = reads.queue(client).pop_front() else {
            // Nothing to read: wait for a failed read of another client to come back.
            self.idle.push(Reverse((Nanos::MAX, client)));
            return;
        };
        reads.reading.insert(client);
        actions.push(DirectorCommand::Call { client, process: ProcessId(self.processes[client]), op });
    }
}
