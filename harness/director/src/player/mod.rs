//! Plays a scenario: what happened, and when -> what to do next. Pure, in virtual time.
//!
//! The event loop tells it what it sees ([`ScriptEvent`]) and does what comes back ([`ScriptCommand`]). Invariant: a step is taken only after
//! the one before it is done; a wait is fulfilled only by what was asked for after it began; and a step that times out stops the scenario
//! with a [`StepFailure`], with the step and what was known then. Deliberately absent: verdicts.

mod action;
mod calls;
mod election;
mod last;
mod live;
mod program;
mod results;
mod routing;
mod threads;

use std::collections::{BTreeMap, BTreeSet};

pub use action::{Action, ActionResult, ActionStatus, Attempt, Invocation, StorageEdit};
use calls::Aim;
use checker::history::{Key, Op, Outcome, ProcessId};
use cluster::control::ProcessState;
use election::CutLinks;
use events::NodeEvent;
use events::moment::Moment;
pub use last::LastClient;
use live::Supply;
use program::{Opcode, Program};
use results::BegunOrder;
use rundir::{Nanos, StepFailure, StepRecord};
use script::model::{Script, ScriptStep};
use script::scene::{ObservedNode, Scene};
use stores::client::RequestNumber;
use stores::system::{NodeId, Role, System, View, WriteMode};
use stores::view::Vote;
use threads::Thread;
use vocabulary::lease::Lease;

/// A report of the event loop.
#[derive(Clone, Debug)]
pub enum ScriptEvent {
    /// A node was asked about itself.
    Seen {
        node: NodeId,
        /// When it was asked.
        asked: Nanos,
        /// The state that the node reported, if it answered.
        view: Option<Box<View>>,
        /// The state of the node's process when the node was asked.
        process: ProcessState,
    },
    /// A process of the node has exited.
    Process {
        node: NodeId,
        /// The new state of the node's process.
        process: ProcessState,
    },
    /// A node has reported the shard that it belongs to.
    Shard {
        node: NodeId,
        shard: String,
    },
    Executed {
        ticket: u64,
        result: ActionResult,
    },
    /// An attempt of an operation has ended.
    Ended {
        number: u64,
        outcome: Outcome,
        /// The node that handled it, if the client knows that.
        node: Option<NodeId>,
    },
    /// The events were read up to now. These are new, and of kinds that conditions ask for.
    Happened {
        events: Vec<NodeEvent>,
    },
    Moment {
        moment: Moment,
        actor: NodeId,
        at: Nanos,
    },
    /// The next step of a scenario that stays open.
    Given(Box<ScriptStep>),
    /// Nobody wants the result of that step any more. It is missed at its next wait.
    Abandoned,
    /// No more steps will be given.
    Closed,
}

/// A command for the event loop.
#[derive(Clone, Debug, PartialEq)]
pub enum ScriptCommand {
    /// Do this, and answer with [`ScriptEvent::Executed`].
    /// `within_ns` is the limit that the step itself states.
    Execute { ticket: u64, action: Action, within_ns: Option<u64> },
    /// Call this, and answer with [`ScriptEvent::Ended`].
    Invoke(Invocation),
    /// Write this into the step log of the run.
    Log(StepRecord),
    /// A scenario that stays open waits for its next step. The last one succeeded, or was missed like this.
    Settled(Option<StepFailure>),
}

/// The progress of a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScriptProgress {
    Going,
    Done,
    /// A step was missed.
    Missed,
}

/// The things that the event loop should poll as often as it can.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WatchList {
    pub nodes: BTreeSet<NodeId>,
    pub events: bool,
}

/// How often an open wait is looked at if nothing happens.
const TICK: Nanos = 2_000_000;
/// The first process id of operations of steps.
const PROCESSES_FROM: u64 = 1;
/// The first session of operations that can be repeated; those of clients are counted from 1.
const SESSIONS_FROM: u64 = 1 << 32;

/// A scenario that is being played.
pub struct Player {
    program: Program,
    within_ns: Nanos,
    op_timeout_ns: Nanos,
    scene: Scene,
    /// The moments that any step waits for.
    moments: Vec<Moment>,
    threads: Vec<Thread>,
    tickets: u64,
    /// Orders in the background, by the numbers of their actions.
    orders: BTreeMap<u64, BegunOrder>,
    operations: BTreeMap<u64, Operation>,
    clients: BTreeMap<String, NamedClient>,
    cut_links: CutLinks,
    first_process: u64,
    missed: Option<StepFailure>,
    supply: Supply,
    pub(crate) freezes: crate::freezes::Freezes,
}

/// A client that several operations belong to.
struct NamedClient {
    /// Under which process it calls; a new one is due where there is none.
    process: Option<ProcessId>,
    /// The number of the client's open operation, if it has one.
    open: Option<u64>,
    /// The session of its writes.
    session: u64,
    /// How many writes the session has had.
    written: u64,
}

/// The facts about an operation other than its outcome.
struct Operation {
    name: Option<String>,
    op: Op,
    process: ProcessId,
    client: Option<String>,
    attempt: Attempt,
    /// Under which number it is sent.
    place: Option<RequestNumber>,
    write_mode: WriteMode,
    timeout_ns: Nanos,
    outcome: Option<Outcome>,
    /// An attempt got no definite answer.
    unanswered: bool,
    /// Why it was sent without the leader that it asked for.
    obstacle: Option<String>,
    /// `None` if any node may answer its last attempt.
    aim: Option<Aim>,
}

impl Player {
    /// A scenario on `nodes` nodes and `spares` spare hosts. Processes of operations are counted from `first_process`.
    pub fn new(script: &Script, nodes: u16, spares: u16, first_process: u64) -> Self {
        let mut scene = Scene { members: (1..=nodes).map(NodeId).collect(), ..Scene::default() };
        for number in 1..=nodes + spares {
            let process = if number <= nodes { ProcessState::Running } else { ProcessState::Down };
            scene.nodes.insert(NodeId(number), ObservedNode { process, ..ObservedNode::default() });
        }
        Self {
            program: Program::new(script),
            within_ns: script.within_ns,
            op_timeout_ns: script.op_timeout_ns,
            scene,
            moments: script.moments(),
            threads: vec![Thread::at(0, None)],
            tickets: 0,
            orders: BTreeMap::new(),
            operations: BTreeMap::new(),
            clients: BTreeMap::new(),
            cut_links: CutLinks::default(),
            first_process: first_process.max(PROCESSES_FROM),
            missed: None,
            supply: Supply::Closed,
            freezes: Default::default(),
        }
    }

    /// Learns the role of each node, and whether the store reports its leader.
    pub fn set_store(&mut self, store: &dyn System) {
        let facts = store.facts();
        self.scene.is_leaderless = !facts.reports_leader;
        for (node, seen) in &mut self.scene.nodes {
            seen.group.role = facts.role_of(*node).map(|role| role.name.clone()).unwrap_or_default();
            seen.group.is_internal = !facts.holds_data(*node);
            seen.group.is_proxy = facts.is_proxy(*node);
        }
    }

    /// Begins, or goes on because a time has come.
    pub fn tick(&mut self, now: Nanos, out: &mut Vec<ScriptCommand>) {
        self.go_on(now, out);
        self.give_up_waiting(now, out);
        self.settle(out);
    }

    /// Takes note of something and goes on.
    pub fn hear(&mut self, now: Nanos, event: ScriptEvent, out: &mut Vec<ScriptCommand>) {
        self.note(now, event, out);
        self.tick(now, out);
    }

    /// Records an event without taking a step. This is for events before the first step.
    pub fn note(&mut self, now: Nanos, event: ScriptEvent, out: &mut Vec<ScriptCommand>) {
        match event {
            ScriptEvent::Seen { node, asked, view, process } => {
                if let Some(seen) = self.scene.nodes.get_mut(&node) {
                    seen.view = view.map(|view| *view);
                    seen.asked = Some(asked);
                    // A change that was reported since then is newer.
                    if seen.process_at <= asked {
                        seen.process = process;
                        seen.process_at = asked;
                    }
                }
            }
            ScriptEvent::Process { node, process } => {
                if let Some(seen) = self.scene.nodes.get_mut(&node) {
                    seen.process = process;
                    seen.process_at = now;
                    (seen.view, seen.asked) = (None, None);
                }
            }
            ScriptEvent::Shard { node, shard } => {
                if let Some(seen) = self.scene.nodes.get_mut(&node) {
                    seen.group.shard = Some(shard);
                }
            }
            ScriptEvent::Executed { ticket, result } => self.executed(now, ticket, result, out),
            ScriptEvent::Ended { number, outcome, node } => {
                self.note_other_node(now, number, node, out);
                self.ended(number, outcome);
            }
            ScriptEvent::Given(step) => self.take(&step),
            ScriptEvent::Abandoned => self.abandon(),
            ScriptEvent::Closed => self.supply = Supply::Closed,
            ScriptEvent::Happened { events } => {
                self.scene.events.extend(events);
                self.scene.events_read = now;
            }
            ScriptEvent::Moment { moment, actor, at } => {
                // A function may be entered all the time, so only the last entry at each node is kept.
                if moment.function().is_some() {
                    self.scene.moments.retain(|(other, node, _)| (*other, *node) != (moment, actor));
                }
                let is_wanted = moment.function().is_some() || self.moments.contains(&moment);
                self.scene.moments.extend(is_wanted.then_some((moment, actor, at)));
            }
        }
    }

    pub fn progress(&self) -> ScriptProgress {
        match (&self.missed, self.threads.first()) {
            _ if self.supply != Supply::Closed => ScriptProgress::Going,
            (Some(_), _) => ScriptProgress::Missed,
            (None, Some(thread)) if !thread.is_over() => ScriptProgress::Going,
            _ => ScriptProgress::Done,
        }
    }

    /// Why the scenario could not be played to its end, if so.
    pub fn missed(&self) -> Option<&StepFailure> {
        self.missed.as_ref()
    }

    /// The things that an open wait depends on.
    pub fn wants(&self) -> WatchList {
        let mut wants = WatchList::default();
        if self.progress() == ScriptProgress::Going {
            self.threads.iter().for_each(|thread| self.wants_of(thread, &mut wants));
        }
        wants
    }

    /// The moments that open waits are for.
    pub fn awaited(&self) -> impl Iterator<Item = Moment> {
        self.threads.iter().filter(|thread| thread.is_looking()).filter_map(|thread| {
            match self.program.instructions[thread.pc].what {
                Opcode::Wait { moment, .. } => moment,
                _ => None,
            }
        })
    }

    /// The first members of the cluster.
    pub fn everybody(&self) -> WatchList {
        WatchList { nodes: self.scene.members.clone(), events: false }
    }

    /// When to come back if nothing happens.
    pub fn next_due(&self, now: Nanos) -> Option<Nanos> {
        let open = self.progress() == ScriptProgress::Going && self.threads.iter().any(Thread::is_looking);
        open.then_some(now.saturating_add(TICK))
    }

    /// The reads that show everything that the operations ever touched.
    pub fn final_reads(&self) -> Vec<Op> {
        let mut reads: Vec<Op> = Vec::new();
        let is_of_lock = |op: &Op| matches!(op, Op::Other { .. }) && Lease::of(op).is_none();
        let of_lock = self.operations.values().filter(|operation| is_of_lock(&operation.op));
        let locks: BTreeSet<Key> = of_lock.map(|operation| operation.op.key().clone()).collect();
        for operation in self.operations.values() {
            let key = operation.op.key().clone();
            let read = match &operation.op {
                Op::Add { .. } | Op::Members { .. } => Op::Members { key },
                _ => Op::Read { key },
            };
            // Locks get no final read: the holder of a lock is not a value that a client wrote.
            let is_lock = locks.contains(operation.op.key());
            if !is_lock && !reads.contains(&read) {
                reads.push(read);
            }
        }
        reads
    }

    fn ended(&mut self, number: u64, outcome: Outcome) {
        let Some(operation) = self.operations.get_mut(&number) else { return };
        let ends = match operation.attempt {
            Attempt::Only => true,
            Attempt::First => !matches!(outcome, Outcome::Unknown(_)),
            Attempt::Later => matches!(outcome, Outcome::Ok(_)),
        };
        if ends {
            operation.outcome = Some(outcome.clone());
        }
        operation.unanswered = !ends;
        let known = script::scene::OperationState { outcome: operation.outcome.clone(), unanswered: !ends };
        let name = operation.name.clone();
        let client = operation.client.clone();
        if let Some(name) = name {
            self.scene.operations.insert(name, known);
        }
        // An operation stays open while its client may still send it again. A session takes its writes one after another.
        if ends && let Some(client) = client.and_then(|client| self.clients.get_mut(&client)) {
            client.open = None;
            if matches!(outcome, Outcome::Unknown(_)) {
                // The old process may still be at it: its client goes on as a new one.
                client.process = None;
            }
        }
    }

    /// Describes the state of every node, as far as it is known.
    fn views(&self) -> Vec<String> {
        let asked = |seen: &ObservedNode| match seen.asked {
            // A node that no step has looked at lately may have changed since.
            Some(asked) => format!(" (asked at {:.1} ms)", asked as f64 / 1e6),
            None => String::new(),
        };
        let nodes = self.scene.nodes.iter();
        nodes.map(|(node, seen)| format!("{node}: {}{}", in_words(seen), asked(seen))).collect()
    }
}

/// Describes the last known state of a node.
fn in_words(seen: &ObservedNode) -> String {
    let process = match seen.process {
        ProcessState::Down => return "down".to_owned(),
        ProcessState::Paused => "paused; ",
        ProcessState::Running => "",
    };
    let Some(view) = &seen.view else { return format!("{process}no answer") };
    let number = |value: Option<u64>| value.map_or_else(|| "?".to_owned(), |value| value.to_string());
    let role = match view.role {
        Some(Role::Follower) => "follower",
        Some(Role::PreCandidate) => "pre_candidate",
        Some(Role::Candidate) => "candidate",
        Some(Role::Leader) => "leader",
        None => "?",
    };
    let mut text = format!("{process}{role}@{}", number(view.term));
    match view.voted_for {
        Some(Vote::For(node)) => text.push_str(&format!(", voted for {node}")),
        Some(Vote::Nobody) => text.push_str(", voted for none"),
        None => {}
    }
    if let Some(index) = view.last_log_index {
        text.push_str(&format!(", last log {index}/{}", number(view.last_log_term)));
    }
    text.push_str(&format!(", commit {}, applied {}", number(view.commit_index), number(view.last_applied)));
    for held in view.held.iter().flatten() {
        text.push_str(&format!(", held at {}", held.point));
    }
    if let Some(config) = view.config.as_ref().filter(|config| config.index > 0) {
        let voters: Vec<String> = config.voters.iter().map(NodeId::to_string).collect();
        text.push_str(&format!(", voters {} of entry {}", voters.join(" "), config.index));
    }
    text
}

#[cfg(test)]
mod tests;
