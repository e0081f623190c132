//! Sees the moments of a run while it goes on: in the traces of the nodes, or else in their views.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::Path;

use events::moment::Moment;
use records::Nanos;
use serde::Deserialize;
use stores::system::{NodeId, Role, View};

use super::clock::RunClock;

/// A moment that has happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Sighting {
    pub(super) moment: Moment,
    pub(super) actor: NodeId,
    pub(super) at: Nanos,
    pub(super) term: u64,
}

/// The fields of a trace line that tell its moment.
#[derive(Deserialize)]
struct Line<'a> {
    t: u64,
    n: &'a str,
    term: u64,
    ev: &'a str,
    #[serde(default, alias = "role")]
    state: &'a str,
    to: Option<&'a str>,
}

/// The state from which changes are told.
#[derive(Default)]
pub(super) struct MomentWatch {
    /// Each trace, with the start of a line that is not whole yet.
    traces: Vec<(NodeId, BufReader<File>, Vec<u8>)>,
    leaders: BTreeSet<NodeId>,
    /// The nodes that have ended and have not answered since.
    ended: BTreeSet<NodeId>,
    /// How often each moment happened during the faults.
    pub(super) counts: BTreeMap<Moment, u64>,
}

impl MomentWatch {
    /// Follows the trace of a node, if it has one.
    pub(super) fn follow(&mut self, node: NodeId, trace: &Path) {
        self.traces.extend(File::open(trace).ok().map(|file| (node, BufReader::new(file), Vec::new())));
    }

    pub(super) fn has_traces(&self) -> bool {
        !self.traces.is_empty()
    }

    /// The moments in the new lines of the traces, oldest first.
    pub(super) fn read(&mut self, clock: &RunClock) -> Vec<Sighting> {
        let mut seen = Vec::new();
        for (actor, trace, text) in &mut self.traces {
            while trace.read_until(b'\n', text).is_ok() && text.ends_with(b"\n") {
                if let Ok(line) = serde_json::from_slice::<Line<'_>>(text)
                    && let Some(moment) = moment_of(&line, *actor, &mut self.leaders)
                {
                    seen.push(Sighting {
                        moment,
                        actor: *actor,
                        at: clock.of_trace(line.t).max(0) as Nanos,
                        term: line.term,
                    });
                }
                text.clear();
            }
        }
        seen.sort_by_key(|sighting| sighting.at);
        seen
    }

    /// Takes note of the end of a process.
    pub(super) fn ended(&mut self, node: NodeId) {
        self.ended.insert(node);
        self.leaders.remove(&node);
    }

    /// The moment that a view shows. Traces tell it sooner, if there are any.
    pub(super) fn viewed(&mut self, node: NodeId, view: &View) -> Option<Moment> {
        match view.role {
            _ if self.has_traces() => None,
            _ if self.ended.remove(&node) => Some(Moment::Restart),
            Some(Role::Leader) => self.leaders.insert(node).then_some(Moment::Elected),
            Some(_) => self.leaders.remove(&node).then_some(Moment::Deposed),
            None => None,
        }
    }
}

fn moment_of(line: &Line<'_>, node: NodeId, leaders: &mut BTreeSet<NodeId>) -> Option<Moment> {
    let leads =
        if matches!(line.ev, "role" | "boot") { leaders.remove(&node) } else { leaders.contains(&node) };
    Some(match (line.ev, line.state) {
        ("role", "leader") => {
            leaders.insert(node);
            Moment::Elected
        }
        ("role", _) if leads => Moment::Deposed,
        ("vote", _) if line.to == Some(line.n) => Moment::Campaign,
        ("vote", _) => Moment::Vote,
        ("transfer", "told") => Moment::Transfer,
        ("append", _) if leads => Moment::Append,
        ("ack", _) => Moment::Ack,
        ("commit", _) if leads => Moment::Commit,
        ("truncate", _) => Moment::Truncate,
        ("config", "append") if leads => Moment::Config,
        ("config", "rollback") => Moment::Rollback,
        ("snapshot", "taken") => Moment::Snapshot,
        ("snapshot", "installed") => Moment::Install,
        ("boot", _) => Moment::Restart,
        _ => return None,
    })
}
