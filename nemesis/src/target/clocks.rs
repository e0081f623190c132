//! Moving the clocks of several nodes, undoing that, and what came of it.
//!
//! Invariant: undoing sets the same state whatever it finds, so that twice is the same as once.

use std::time::{Duration, Instant};

use cluster::clock::{ClockFamily, ClockSetting};
use cluster::control::ClusterControl;
use cluster::running_clock::RunningInstant;
use serde::{Deserialize, Serialize};
use stores::ids::list;
use stores::system::{BoxFuture, NodeId};

use super::family::{Before, Family, Undoing};
use crate::outcome::{Effect, Injection, Installed, Undone};

/// How long an injection waits for the nodes to read their clocks, and how often it looks.
const READING_LIMIT: Duration = Duration::from_millis(100);
const POLL_INTERVAL: Duration = Duration::from_millis(1);

/// A change of the clocks of nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Moved {
    pub nodes: Vec<NodeId>,
    pub families: Vec<ClockFamily>,
    pub setting: ClockSetting,
    /// A description for people: "clocks 20% fast".
    pub what: String,
}

impl Family for Moved {
    fn describe(&self) -> String {
        format!("{} with {}", list(&self.nodes), self.what)
    }

    fn processes(&self) -> &[NodeId] {
        &self.nodes
    }

    /// A node with a wrong clock still runs and answers.
    fn takes_out(&self) -> usize {
        0
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(install(self, control))
    }

    fn effect(&self, _: &Before, control: &dyn ClusterControl) -> Effect {
        effect(self, control)
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(async {
            let undone = undo(self, control)?;
            // Clocks change at an instant that lies a little ahead, and a call of the next step could arrive before it.
            if let Some(effective) = undone.effective {
                tokio::time::sleep_until(effective.into()).await;
            }
            Ok(undone)
        })
    }
}

/// Moves the clocks, and waits for a while until the nodes have read them.
async fn install(moved: &Moved, control: &dyn ClusterControl) -> Injection {
    let mut effective: Option<Instant> = None;
    for (node, family) in each(moved) {
        match control.set_clock(node, family, &moved.setting) {
            Ok(instant) => effective = effective.max(Some(instant)),
            Err(error) if error.did_nothing() && effective.is_none() => {
                return Injection::Skipped(format!("{node}: {error}"));
            }
            Err(error) => return Injection::Indeterminate(format!("{node}: {error}")),
        }
    }
    let wrong: Vec<String> = each(moved)
        .filter(|(node, family)| {
            control.clock(*node, *family).is_none_or(|state| state.speed_ppm != moved.setting.speed_ppm)
        })
        .map(|(node, family)| format!("the {} clock of {node} does not go as it was set", word(family)))
        .collect();
    if !wrong.is_empty() {
        return Injection::Indeterminate(wrong.join(", "));
    }
    let deadline = RunningInstant::now() + READING_LIMIT;
    while !unread(moved, control).is_empty() && RunningInstant::now() < deadline {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Injection::Installed(Installed { proof: readings(moved, control), effective })
}

/// Returns the clocks to their normal speed. A wall clock jumps to real time. A monotonic clock must not go
/// back, so it keeps its offset.
fn undo(moved: &Moved, control: &dyn ClusterControl) -> Result<Undone, String> {
    let mut effective = None;
    let mut failed = Vec::new();
    let mut ahead = Vec::new();
    for (node, family) in each(moved) {
        match control.set_clock(node, family, &ClockSetting::healed(family)) {
            Ok(instant) => effective = effective.max(Some(instant)),
            Err(error) => failed.push(format!("the {} clock of {node}: {error}", word(family))),
        }
        if let (ClockFamily::Monotonic, Some(state)) = (family, control.clock(node, family)) {
            ahead.push(format!("{node} {}", seconds(state.offset_ns)));
        }
    }
    if !failed.is_empty() {
        return Err(failed.join("; "));
    }
    let kept = if ahead.is_empty() {
        String::new()
    } else {
        format!("; monotonic clocks keep {}", ahead.join(", "))
    };
    let done = format!("clocks of {} go at the true speed{kept}", list(&moved.nodes));
    Ok(Undone { effective, ..Undone::new(done) })
}

/// Whether the nodes have read the clocks since they were moved.
fn effect(moved: &Moved, control: &dyn ClusterControl) -> Effect {
    if unread(moved, control).len() == moved.nodes.len() * moved.families.len() {
        return Effect::None(format!("no process of {} read the clocks that were moved", list(&moved.nodes)));
    }
    Effect::Seen(readings(moved, control))
}

fn each(moved: &Moved) -> impl Iterator<Item = (NodeId, ClockFamily)> {
    moved.nodes.iter().flat_map(|node| moved.families.iter().map(|family| (*node, *family)))
}

fn unread(moved: &Moved, control: &dyn ClusterControl) -> Vec<(NodeId, ClockFamily)> {
    let is_read = |(node, family): &(NodeId, ClockFamily)| {
        control.clock(*node, *family).is_some_and(|state| state.read)
    };
    each(moved).filter(|each| !is_read(each)).collect()
}

/// "n1 reads wall +10.000 s, n1 has not read monotonic yet".
fn readings(moved: &Moved, control: &dyn ClusterControl) -> String {
    let words = each(moved).filter_map(|(node, family)| {
        let state = control.clock(node, family)?;
        Some(if state.read {
            let strobe = if state.strobing { ", to and fro" } else { "" };
            format!("{node} reads {} {}{strobe}", word(family), seconds(state.offset_ns))
        } else {
            format!("{node} has not read {}", word(family))
        })
    });
    words.collect::<Vec<_>>().join(", ")
}

fn word(family: ClockFamily) -> &'static str {
    match family {
        ClockFamily::Wall => "wall",
        ClockFamily::Monotonic => "monotonic",
    }
}

fn seconds(ns: i64) -> String {
    format!("{:+.3} s", ns as f64 / 1e9)
}
