//! Stops nodes with SIGTERM, or as [the store file says](store-clusters.md#stopping-a-node). Any exit code is fine.
//!
//! ```yaml
//! - stop: { target: any, for: 2s..5s, grace: 5s }
//! ```
//!
//! Without `then: kill`, a node that outlasts `grace` makes the fault indeterminate.
//!
//! You see that the nodes exited by themselves, or which ones were killed.

// This is the shutdown of a service manager. A node that outlasts `grace` is restarted if it exits later, for which the final
// healing waits up to 30 s. Processes that outlive the first one are killed when `grace` is over.

use cluster::control::ClusterControl;
use rand::Rng;
use stores::ids::list;
use stores::system::{BoxFuture, NodeId};
use vocabulary::params::Params;

use crate::description::{FaultClass, FaultTraits, Overrides, Phrase, Silence};
use crate::fault::{Fault, FaultKind, Injection, TargetChoice};
use crate::moves::stop_methods;
use crate::select::{Limit, Selector, take_out};
use crate::settings::{FOR, GRACE, LIMIT, TARGET, THEN};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::restarts::GracePeriod;

pub(crate) const KIND: FaultKind = FaultKind {
    name: "stop",
    summary: "Stops nodes gracefully and starts them again at the end.",
    source: include_str!("stop.rs"),
    settings: &[TARGET, FOR, LIMIT, GRACE, THEN],
    needs: Selector::needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::KILL),
        can_end_process: true,
        silences_target: Some(Silence::ShutDown),
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides {
            phrase: Some(|_| Phrase::new("a stop with SIGTERM", "进程被 SIGTERM 停止")),
            is_graceful: Some(|_| true),
            ..Overrides::NONE
        },
    },
};

struct Stop {
    selector: Selector,
    limit: Limit,
    grace: GracePeriod,
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let selector = Selector::read(params, nodes)?;
    Ok(Box::new(Stop { selector, limit: Limit::read(params)?, grace: GracePeriod::read(params)? }))
}

impl Fault for Stop {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        TargetChoice::of(take_out(self.selector, self.limit, snapshot, rng).map(Target::Down))
    }

    fn inject<'a>(&'a self, target: &'a Target, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(stop(target.processes(), self.grace, control))
    }
}

async fn stop(nodes: &[NodeId], grace: GracePeriod, control: &dyn ClusterControl) -> Injection {
    let method = stop_methods(nodes, control);
    match grace.stop(nodes, control).await {
        Ok(killed) if killed.is_empty() => {
            Injection::installed(format!("{} exited after {method}", list(nodes)))
        }
        Ok(killed) => Injection::installed(format!(
            "{} got {method}, and {} had to be killed after the grace period",
            list(nodes),
            list(&killed)
        )),
        Err(injection) => injection,
    }
}
