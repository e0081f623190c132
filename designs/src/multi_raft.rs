//! Multi-Raft: the keys are divided among groups, and each group has its own leader. `groups` shares their syncs and heartbeats.
//!
//! Nothing is atomic across groups, and ranges are never split.

use std::collections::HashMap;

use raftkv::host::RequestResult;
use raftkv::store::{Proposal, Store};

use crate::groups::{self, Application, Groups};
use crate::kind::{DesignKind, STORE_FUNCTIONS, Setup, Switch};
use crate::node::{self, Node, done};

pub(crate) const KIND: DesignKind = DesignKind {
    name: "multi-raft",
    summary: "A bundled design: several Raft groups in each process, with one log file.",
    functions: STORE_FUNCTIONS,
    has_leader: true,
    switches: &[GROUPS, SHARD, BALANCE],
    start: node::start::<Groups<Stores>>,
};
const GROUPS: Switch =
    Switch { name: "groups", values: &["8", "1", "2", "4", "16", "32", "64"], doc: "The number of groups." };
const SHARD: Switch = Switch {
    name: "shard",
    values: &["hash", "range"],
    doc: "The hash of a key picks its group, or its first byte does.",
};
const BALANCE: Switch = Switch {
    name: "leader_balance",
    values: &["on", "off"],
    doc: "Whether each group prefers one node, and moves its leader back there.",
};

#[derive(Default)]
struct Stores(HashMap<usize, Store>);

impl Application for Stores {
    fn groups(setup: &Setup) -> Vec<Vec<(&'static str, String)>> {
        let homes = setup.members.iter().cycle().take(setup.rule(&GROUPS).parse().unwrap_or(1));
        homes
            .map(|home| {
                vec![("election_priority", format!("{home}={}", u8::from(setup.rule(&BALANCE) == "on")))]
            })
            .collect()
    }

    fn apply(&mut self, group: usize, index: u64, command: &[u8]) -> RequestResult {
        done(self.0.entry(group).or_default().apply(index, command).reply)
    }

    async fn on_client(node: &Node<Groups<Self>>, call: Proposal) -> RequestResult {
        let key = call.command.key().as_bytes();
        let count = node.state().cores.len();
        let group = match node.setup.rule(&SHARD) {
            "hash" => crc32fast::hash(key) as usize % count,
            // Neighbours stay together. That suits scans, but keys with a common prefix load one leader.
            _ => key.first().map_or(0, |first| usize::from(*first) * count / 256),
        };
        groups::propose(node, group, call.encode()).await
    }
}
