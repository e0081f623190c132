//! Shards that move between Raft groups under load. Group 0 is the controller, and the groups 1 and 2 hold the data.
//!
//! A move is five entries in three logs:
//!
//! 1. The controller *begins* the move, and gives it a number.
//! 2. The old group *freezes* the shard. Later entries of clients have no effect there.
//! 3. The new group *installs* the frozen shard, with its table of sessions.
//! 4. The old group *removes* its copy.
//! 5. The controller *ends* the move.
//!
//! Any leader goes on from the committed state, and a repeated entry changes nothing. All groups live on the same nodes, so a
//! leader reads the other groups from its local replicas. The controller moves one shard after another, forever.

use std::rc::Rc;
use std::time::Duration;

use raftkv::host::RequestResult;
use raftkv::raft::rules::Rules;
use raftkv::raft::trace::Role;
use raftkv::store::{CommandReply, Proposal, Store};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use tokio::time::sleep;

use crate::groups::{self, Application, Groups};
use crate::kind::{DesignKind, STORE_FUNCTIONS, Setup, Switch};
use crate::node::{self, Node, TIMEOUT, decode, done, encode, refused};

pub(crate) const KIND: DesignKind = DesignKind {
    name: "sharded",
    summary: "A bundled design: a replicated controller moves shards between Raft groups.",
    functions: STORE_FUNCTIONS,
    has_leader: true,
    switches: &[SESSIONS, HANDOVER],
    start: node::start::<Groups<Shards>>,
};
const SESSIONS: Switch = Switch {
    name: "shard_sessions",
    values: &["moved", "left_behind"],
    doc: "Whether the deduplication table moves with the data.",
};
const HANDOVER: Switch = Switch {
    name: "shard_handover",
    values: &["after_freeze", "at_once"],
    doc: "Whether the new group waits until the old one has stopped serving.",
};

const CONTROLLER: usize = 0;
const SHARDS: usize = 4;
/// The pause between two moves.
const REST: Duration = Duration::from_millis(20);

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Move {
    /// Counts all moves, from 1.
    number: usize,
    shard: usize,
    from: usize,
    to: usize,
}

#[derive(Serialize, Deserialize)]
enum Step {
    Call(usize, Vec<u8>),
    Begin(Move),
    Freeze(Move),
    /// With the number of applied calls, and the image of the store.
    Install(Move, u64, Vec<u8>),
    Remove(Move),
    End(Move),
}

/// One group's copy of one shard.
#[derive(Default)]
struct Holding {
    /// The move that brought the shard to this group.
    since: usize,
    serves: bool,
    calls: u64,
    store: Option<Store>,
}

struct Shards {
    /// The state of the controller.
    owners: [usize; SHARDS],
    moves_done: usize,
    moving: Option<Move>,
    /// The states of the other groups, by group and shard.
    held: [[Holding; SHARDS]; 3],
}

impl Default for Shards {
    fn default() -> Self {
        let mut shards = Self { owners: [1, 2, 1, 2], moves_done: 0, moving: None, held: Default::default() };
        for (shard, owner) in shards.owners.into_iter().enumerate() {
            shards.held[owner][shard] =
                Holding { serves: true, store: Some(Store::default()), ..Holding::default() };
        }
        shards
    }
}

impl Application for Shards {
    fn groups(setup: &Setup) -> Vec<Vec<(&'static str, String)>> {
        setup
            .members
            .iter()
            .cycle()
            .take(3)
            .map(|home| {
                vec![
                    ("election_priority", format!("{home}=1")),
                    ("max_entry_bytes", raftkv::raft::rules::MAX_ENTRY_BYTES_MAX.to_string()),
                ]
            })
            .collect()
    }

    /// Invariant: an entry reads and changes the state of its own group only.
    fn apply(&mut self, group: usize, _: u64, command: &[u8]) -> RequestResult {
        let held = &mut self.held[group];
        match decode(command) {
            Some(Step::Call(shard, call)) => {
                let Holding { serves: true, store: Some(store), calls, .. } = &mut held[shard] else {
                    return refused("the shard has moved");
                };
                *calls += 1;
                return done(store.apply(*calls, &call).reply);
            }
            Some(Step::Begin(next)) if next.number == self.moves_done + 1 => self.moving = Some(next),
            Some(Step::End(last)) if self.moving == Some(last) => {
                (self.owners[last.shard], self.moves_done, self.moving) = (last.to, last.number, None);
            }
            Some(Step::Freeze(Move { shard, number, .. })) if held[shard].since < number => {
                held[shard].serves = false
            }
            Some(Step::Remove(Move { shard, number, .. })) if held[shard].since < number => {
                held[shard].store = None
            }
            Some(Step::Install(Move { shard, number, .. }, calls, image)) if held[shard].since < number => {
                let store = Store::decode(&image, &Rules::default()).unwrap_or_else(|why| node::stop(why));
                held[shard] = Holding { since: number, serves: true, calls, store: Some(store) };
            }
            _ => {}
        }
        done(CommandReply::Done)
    }

    async fn on_client(node: &Node<Groups<Self>>, call: Proposal) -> RequestResult {
        let shard = crc32fast::hash(call.command.key().as_bytes()) as usize % SHARDS;
        node.until(TIMEOUT, |state| state.application.server(shard).is_some()).await;
        let Some(group) = node.state().application.server(shard) else {
            return refused("the shard is moving");
        };
        groups::propose(node, group, encode(&Step::Call(shard, call.encode()))).await
    }

    fn start(node: &Rc<Node<Groups<Self>>>) {
        node::spawn(drive_moves(node.clone()));
    }

    /// Steps see the number of finished moves as `config_index`.
    fn add_status(&self, status: &mut Json) {
        (status["config_index"], status["config_committed"]) =
            (self.moves_done.into(), self.moving.is_none().into());
        status["owners"] = json!(self.owners);
    }
}

impl Shards {
    /// The group that serves a shard, as far as this node knows.
    fn server(&self, shard: usize) -> Option<usize> {
        (1..=2)
            .filter(|group| self.held[*group][shard].serves)
            .max_by_key(|group| self.held[*group][shard].since)
    }

    /// The next step of the current move, and its group. Local replicas may lag, so `None` means: wait.
    fn next_step(&self, setup: &Setup) -> Option<(usize, Step)> {
        let Some(current) = self.moving else {
            let shard = self.moves_done % SHARDS;
            let from = self.owners[shard];
            return Some((
                CONTROLLER,
                Step::Begin(Move { number: self.moves_done + 1, shard, from, to: 3 - from }),
            ));
        };
        let old = &self.held[current.from][current.shard];
        let new = &self.held[current.to][current.shard];
        // Only the copy from this shard's last move may be passed on.
        if old.since != current.number.saturating_sub(SHARDS) {
            return None;
        }
        let may_copy = !old.serves || setup.rule(&HANDOVER) == "at_once";
        Some(match &old.store {
            None => (CONTROLLER, Step::End(current)),
            Some(_) if new.since < current.number && may_copy => {
                (current.to, Step::Install(current, old.calls, Vec::new()))
            }
            Some(_) if old.serves => (current.from, Step::Freeze(current)),
            Some(_) => (current.from, Step::Remove(current)),
        })
    }

    fn image(&self, setup: &Setup, current: Move) -> Vec<u8> {
        let mut store = self.held[current.from][current.shard].store.clone().unwrap_or_default();
        if setup.rule(&SESSIONS) == "left_behind" {
            store.forget_sessions();
        }
        store.encode()
    }
}

/// Proposes each step that belongs to a group which this node leads.
async fn drive_moves(node: Rc<Node<Groups<Shards>>>) {
    let own_step = |state: &Groups<Shards>| {
        state
            .application
            .next_step(&node.setup)
            .filter(|(group, _)| state.cores[*group].role() == Role::Leader)
    };
    loop {
        node.until(TIMEOUT, |state| own_step(state).is_some()).await;
        let Some((group, mut step)) = own_step(&node.state()) else { continue };
        if let Step::Install(current, _, image) = &mut step {
            *image = node.state().application.image(&node.setup, *current);
        }
        let result = groups::propose(&node, group, encode(&step)).await;
        if matches!(step, Step::End(_)) || !matches!(result, RequestResult::Done { .. }) {
            sleep(REST).await;
        }
    }
}
