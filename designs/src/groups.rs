//! Several Raft groups in one process. Each is the unchanged core of `raftkv`, and all nodes are members of all groups.
//!
//! One turn steps all groups. Their writes share one record and one sync, and their messages to a peer share one frame. Their clock
//! moves in whole ticks, so their heartbeats fall into the same turn. Reads go through the log.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::rc::Rc;

use raftkv::host::{RequestResult, drawn_seed};
use raftkv::raft::control::AdminCommand;
use raftkv::raft::io::{Effects, HardState, Input, Micros, NodeId, RequestId};
use raftkv::raft::log::{Entry, Payload};
use raftkv::raft::message::ForeignKind::Write;
use raftkv::raft::message::Message;
use raftkv::raft::quorum::Configuration;
use raftkv::raft::rules::Rules;
use raftkv::raft::trace::{Detail, Role};
use raftkv::raft::{Config, Raft};
use raftkv::store::Proposal;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use tokio::sync::oneshot;

use tokio::time::{Instant, timeout};

use crate::kind::Setup;
use crate::node::{self, Design, Node, TICK, TIMEOUT, decode, encode};

/// The state machines of all groups, and the way from a client's call to a group.
pub(crate) trait Application: Default + 'static {
    /// The rules of each group, on top of the defaults.
    fn groups(setup: &Setup) -> Vec<Vec<(&'static str, String)>>;
    /// Applies a committed command.
    fn apply(&mut self, group: usize, index: u64, command: &[u8]) -> RequestResult;
    async fn on_client(node: &Node<Groups<Self>>, call: Proposal) -> RequestResult;
    fn start(_: &Rc<Node<Groups<Self>>>) {}
    fn add_status(&self, _: &mut Json) {}

    /// The bytes for a peer.
    fn seal(_: &Setup, _to: NodeId, bundle: Bundle) -> Vec<u8> {
        encode(&bundle)
    }

    /// The messages in the bytes of a peer.
    fn open(_: &Node<Groups<Self>>, _from: NodeId, bytes: &[u8]) -> Option<Bundle> {
        decode(bytes)
    }
}

/// Messages with the numbers of their groups.
pub(crate) type Bundle = Vec<(usize, Message)>;

/// One group's part of a record.
#[derive(Serialize, Deserialize)]
pub(crate) struct GroupWrite {
    group: usize,
    hard_state: Option<HardState>,
    truncate_from: Option<u64>,
    entries: Vec<Entry>,
}

#[derive(Default)]
pub(crate) struct Groups<A> {
    pub(crate) application: A,
    pub(crate) cores: Vec<Raft>,
    /// The inputs for the next turn, by group.
    inputs: HashMap<usize, VecDeque<Input>>,
    waiting: HashMap<RequestId, oneshot::Sender<RequestResult>>,
    recovered: HashMap<usize, (HardState, Vec<Entry>)>,
}

impl<A: Application> Design for Groups<A> {
    type Request = Vec<u8>;
    type Response = ();
    type Record = Vec<GroupWrite>;

    /// Rebuilds the logs during recovery. It is not called later, because the cores keep their logs in
    /// memory.
    fn apply(&mut self, writes: Self::Record) {
        for write in writes {
            let (hard_state, log) = self.recovered.entry(write.group).or_default();
            *hard_state = write.hard_state.unwrap_or(*hard_state);
            log.truncate(write.truncate_from.map_or(usize::MAX, |from| from as usize - 1));
            log.extend(write.entries);
        }
    }

    fn start(node: &Rc<Node<Self>>) {
        for (group, rules) in A::groups(&node.setup).iter().enumerate() {
            let (hard_state, log) = node.state().recovered.remove(&group).unwrap_or_default();
            node.state()
                .cores
                .push(core(&node.setup, rules, hard_state, log).unwrap_or_else(|why| node::stop(why)));
        }
        node::spawn(take_turns(node.clone()));
        A::start(node);
    }

    fn on_request(node: &Node<Self>, from: NodeId, bytes: Vec<u8>) -> Option<()> {
        for (group, message) in A::open(node, from, &bytes)? {
            feed(node, group, Input::Message { from, message });
        }
        None
    }

    async fn on_client(node: &Node<Self>, call: Proposal) -> RequestResult {
        A::on_client(node, call).await
    }

    async fn campaign(node: &Node<Self>) {
        let count = node.state().cores.len();
        for group in 0..count {
            feed(node, group, Input::Order { request: RequestId(0), order: AdminCommand::Campaign });
        }
    }

    /// A node counts as a leader if it leads any group. Terms and indexes are sums over the groups.
    fn status(node: &Node<Self>) -> Json {
        let state = node.state();
        let sum = |of: fn(&Raft) -> u64| state.cores.iter().map(of).sum::<u64>();
        let leads = sum(|core| u64::from(core.role() == Role::Leader));
        let mut status = json!({
            "role": if leads > 0 { "leader" } else { "follower" },
            "groups_led": leads,
            "members": node.setup.members.iter().map(NodeId::to_string).collect::<Vec<_>>(),
            "outgoing": [], "learners": [], "witnesses": [],
            "term": sum(Raft::term),
            "last_log_index": sum(|core| core.log().last_index()),
            "commit_index": sum(|core| core.status().commit),
            "last_applied": sum(|core| core.status().applied),
        });
        state.application.add_status(&mut status);
        status
    }
}

fn core(
    setup: &Setup,
    own: &[(&str, String)],
    hard_state: HardState,
    log: Vec<Entry>,
) -> Result<Raft, String> {
    let mut rules = Rules::default();
    let common = [("snapshot", "off"), ("periodic_hash_check", "off"), ("election_timeout", "300ms..600ms")];
    for (name, value) in common.into_iter().chain(own.iter().map(|(name, value)| (*name, value.as_str()))) {
        rules.set(name, value).map_err(|error| error.to_string())?;
    }
    let members = Configuration::new(setup.members.clone());
    let config = Config {
        id: setup.id,
        members,
        rules,
        hard_state,
        log,
        snapshot: None,
        commit: 0,
        standing: Default::default(),
        chunk_bytes: 1,
        apply_max: 1 << 30,
        seed: drawn_seed(),
    };
    let mut core = Raft::new(config, Micros(0))?;
    core.trace_in(Detail::NoEntries);
    Ok(core)
}

fn feed<A: Application>(node: &Node<Groups<A>>, group: usize, input: Input) {
    node.state().inputs.entry(group).or_default().push_back(input);
    node.wake();
}

/// Puts a command into the log of a group, and returns the result of applying it.
pub(crate) async fn propose<A: Application>(
    node: &Node<Groups<A>>,
    group: usize,
    command: Vec<u8>,
) -> RequestResult {
    let request = RequestId(drawn_seed());
    let (sender, receiver) = oneshot::channel();
    node.state().waiting.insert(request, sender);
    feed(node, group, Input::Propose { request, command });
    let result = timeout(TIMEOUT, receiver).await;
    node.state().waiting.remove(&request);
    result
        .ok()
        .and_then(Result::ok)
        .unwrap_or(RequestResult::Unknown("the entry is not known to be committed"))
}

pub(crate) fn send<A: Application>(node: &Node<Groups<A>>, to: NodeId, bundle: Bundle) {
    node.notify(to, Write, &A::seal(&node.setup, to, bundle));
}

/// The output of all groups in one turn.
#[derive(Default)]
struct Turn {
    at_once: BTreeMap<NodeId, Bundle>,
    writes: Vec<GroupWrite>,
    after_sync: BTreeMap<NodeId, Bundle>,
}

async fn take_turns<A: Application>(node: Rc<Node<Groups<A>>>) {
    let begun = Instant::now();
    let mut ticks = 0;
    loop {
        node.until((TICK * (ticks + 1)).saturating_sub(begun.elapsed()), |state| !state.inputs.is_empty())
            .await;
        ticks = (begun.elapsed().as_millis() / TICK.as_millis()) as u32;
        let turn = node.state().step(Micros((TICK * ticks).as_micros() as u64));
        node.wake();
        turn.at_once.into_iter().for_each(|(to, bundle)| send(&node, to, bundle));
        if !turn.writes.is_empty() {
            // The messages leave first, so that the followers sync at the same time.
            tokio::task::yield_now().await;
            node.persist(&turn.writes);
        }
        turn.after_sync.into_iter().for_each(|(to, bundle)| send(&node, to, bundle));
        tokio::task::yield_now().await;
    }
}

impl<A: Application> Groups<A> {
    fn step(&mut self, now: Micros) -> Turn {
        let mut turn = Turn::default();
        let mut all = std::mem::take(&mut self.inputs);
        for group in 0..self.cores.len() {
            let mut inputs = all.remove(&group).unwrap_or_default();
            if !inputs.is_empty() || self.cores[group].deadline().is_some_and(|due| due <= now) {
                let mut effects = self.cores[group].steps(now, &mut inputs);
                if let Some(write) = effects.persist.take() {
                    // The next turn begins after the sync.
                    inputs.push_front(Input::Persisted(write.id));
                    turn.writes.push(GroupWrite {
                        group,
                        hard_state: write.hard_state,
                        truncate_from: write.truncate_from,
                        entries: write.entries,
                    });
                }
                self.carry_out(group, effects, &mut turn);
            }
            if !inputs.is_empty() {
                self.inputs.insert(group, inputs);
            }
        }
        turn
    }

    fn carry_out(&mut self, group: usize, effects: Effects, turn: &mut Turn) {
        if let Some(why) = effects.halt {
            node::stop(why);
        }
        for (bundles, messages) in
            [(&mut turn.at_once, effects.send), (&mut turn.after_sync, effects.send_durable)]
        {
            messages
                .into_iter()
                .for_each(|(to, message)| bundles.entry(to).or_default().push((group, message)));
        }
        let mut results = HashMap::new();
        for entry in effects.apply {
            if let Payload::Command(command) = entry.payload {
                results.insert(entry.index, self.application.apply(group, entry.index, command.as_bytes()));
            }
        }
        let applied = effects.applied.into_iter().map(|(request, index)| (request, results.remove(&index)));
        let refusals =
            effects.refused.into_iter().map(|(request, why)| (request, Some(RequestResult::Refused(why))));
        for (request, result) in
            applied.chain(refusals).chain(effects.dropped.into_iter().map(|request| (request, None)))
        {
            if let Some((caller, result)) = self.waiting.remove(&request).zip(result) {
                let _ = caller.send(result);
            }
        }
    }
}
