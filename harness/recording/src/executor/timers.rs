//! The step `timers` on a store that takes no order for it: a fault of the monotonic clock of each node.
//!
//! Invariant: a node has at most one such fault, so the step can be repeated. The fault outlasts restarts of the node.

use checker::params::Param;
use nemesis::snapshot::{ClusterSnapshot, NodeSnapshot};
use script::model::TimerSpeed;
use stores::ids::list;
use stores::system::{NodeId, Role};

use super::{Done, StepExecutor, disregard_processes};

impl StepExecutor {
    pub(super) async fn set_timers(
        &self,
        ticket: u64,
        nodes: &[NodeId],
        speed: &TimerSpeed,
        mut snapshot: ClusterSnapshot,
    ) -> Done {
        // The clock belongs to the host.
        disregard_processes(&mut snapshot);
        let mut changed = Vec::new();
        for node in nodes.iter().copied() {
            // No label of a user has a space.
            let label = format!("timers of {node}");
            match (speed, self.is_in_force(&label).await) {
                (TimerSpeed::SlowUnlessLeading(_), _) if leads(node, &snapshot) => continue,
                (TimerSpeed::Slow(used) | TimerSpeed::SlowUnlessLeading(used), false) => {
                    let mut used = used.clone();
                    used.settings.0.insert("target".to_owned(), Param::Text(node.to_string()));
                    let aimed = self.aim(ticket, &used, None, snapshot.clone())?;
                    self.begin_fault(label, aimed.overlapping()).await?;
                }
                (TimerSpeed::Normal, true) => drop(self.end_fault(&label).await?),
                _ => continue,
            }
            changed.push(node);
        }
        let how = if *speed == TimerSpeed::Normal { "at the true speed" } else { "slowly" };
        Ok(if changed.is_empty() {
            String::new()
        } else {
            format!("the clock of {} runs {how}", list(&changed))
        })
    }

    async fn is_in_force(&self, label: &str) -> bool {
        let slot = self.active.lock().await.faults.get(label).cloned();
        match slot {
            Some(slot) => slot.lock().await.is_some(),
            None => false,
        }
    }
}

fn leads(node: NodeId, snapshot: &ClusterSnapshot) -> bool {
    let says_so =
        |seen: &NodeSnapshot| seen.view.as_ref().is_some_and(|(view, _)| view.role == Some(Role::Leader));
    snapshot.nodes.iter().any(|seen| seen.id == node && says_so(seen))
}
