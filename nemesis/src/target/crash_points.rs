//! Nodes with armed crash points at their file operations or functions.
//!
//! The cluster injects the fault, and restarts its victims. In steps, other faults may meet the same nodes meanwhile: they bring
//! about the recoveries, snapshots and actions that have the rare points.

use cluster::control::{ClusterControl, ProcessState};
use cluster::points::{ArmedCrashPoint, CrashEffect, CrashPointHit, function_of};
use stores::ids::list;
use stores::system::{BoxFuture, NodeId};

use super::family::{Before, Family, Undoing};
use crate::moves::{AfterExit, bring_back};
use crate::outcome::{Effect, Injection, Undone};

impl Family for ArmedCrashPoint {
    fn describe(&self) -> String {
        let points = match &self.points[..] {
            [one] => format!("`{}`", one.escape_debug()),
            many => format!("{} points", many.len()),
        };
        format!("{}: {} {} {points}", list(&self.nodes), self.blow.word(), self.side.word())
    }

    fn processes(&self) -> &[NodeId] {
        &self.nodes
    }

    fn takes_out(&self) -> usize {
        if self.together_ms > 0 { self.nodes.len() } else { 1 }
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(async {
            match control.arm_crash_point(self) {
                Ok(()) if self.points.iter().all(|point| function_of(point).is_some()) => {
                    Injection::installed(format!("the functions of {} have breakpoints", list(&self.nodes)))
                }
                Ok(()) => Injection::installed(format!(
                    "the kernel asks before each change of a file of {}",
                    list(&self.nodes)
                )),
                Err(error) => Injection::Skipped(error.to_string()),
            }
        })
    }

    /// Only undoing shows whether a point was hit.
    fn effect(&self, _: &Before, _: &dyn ClusterControl) -> Effect {
        if self.points.iter().all(|point| function_of(point).is_some()) {
            return Effect::None("no thread entered the function".to_owned());
        }
        Effect::None(
            "no node came to such a point; `points` in run.json lists those that they came to".to_owned(),
        )
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(async {
            let hits = control.disarm_crash_point(self).await;
            // An error may have ended one server of a node, and not the node.
            let has_erred = |node: &NodeId| {
                hits.iter().any(|hit| hit.effect == CrashEffect::Error && hit.nodes.contains(node))
            };
            let mut erred = self.nodes.clone();
            erred.retain(|node| has_erred(node) && control.process(*node) == ProcessState::Running);
            bring_back(&erred, AfterExit::StartWhole, control).await?;
            let said: Vec<String> = hits.iter().map(in_words).collect();
            let effect = (!said.is_empty()).then(|| Effect::Seen(said.join("; ")));
            Ok(Undone { effect, ..Undone::new("the calls go on") })
        })
    }
}

fn in_words(hit: &CrashPointHit) -> String {
    let CrashPointHit { point, nodes, effect, side, losses, .. } = hit;
    let losses = if losses.is_empty() { String::new() } else { format!(" ({})", losses.join(", ")) };
    format!("{} of {} {} `{point}`{losses}", effect.event(point), list(nodes), side.word())
}
