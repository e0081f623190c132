//! Takes nodes out one after another, in random order, like a failure that spreads.
//!
//! ```yaml
//! - cascade: { target: majority, how: kill, every: 300ms, for: 2s..4s }
//! ```
//!
//! You see the order of the nodes, and that they were still out at the end.

// Between two failures, the other nodes have the time `every` to elect a leader.

use std::time::Duration;

use cluster::control::ClusterControl;
use rand::Rng;
use rand::seq::SliceRandom;
use stores::ids::list;
use stores::system::{BoxFuture, NodeId};
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, Injection, TargetChoice};
use crate::select::{Limit, Selector, take_out};
use crate::settings::{self, FOR, LIMIT, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::restarts::{self, StopMethod, begun};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "cascade",
    summary: "Takes nodes out one after another and brings all of them back at the end.",
    source: include_str!("cascade.rs"),
    settings: &[
        Setting { default: Some("majority"), ..TARGET },
        Setting {
            name: "how",
            kind: SettingType::Word(&["kill", "pause"]),
            default: Some("kill"),
            doc: "Whether nodes are killed or paused.",
        },
        Setting {
            name: "every",
            kind: SettingType::Duration,
            default: Some("300ms"),
            doc: "The time between two failures, at most 10s.",
        },
        FOR,
        LIMIT,
    ],
    needs: Selector::needs,
    build,
    traits: FaultTraits {
        class: None,
        can_end_process: true,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: false,
        overrides: Overrides::NONE,
    },
};

struct Cascade {
    selector: Selector,
    limit: Limit,
    method: StopMethod,
    every: Duration,
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let method = match settings::text(params, "how")? {
        "kill" => StopMethod::Kill,
        "pause" => StopMethod::Pause,
        other => return Err(format!("`how` is `kill` or `pause`, not `{other}`")),
    };
    let every = settings::duration(params, "every")?;
    if every > Duration::from_secs(10) {
        return Err("`every` is longer than 10s".to_owned());
    }
    Ok(Box::new(Cascade {
        selector: Selector::read(params, nodes)?,
        limit: Limit::read(params)?,
        method,
        every,
    }))
}

impl Fault for Cascade {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        match take_out(self.selector, self.limit, snapshot, rng) {
            Ok(mut nodes) => {
                nodes.shuffle(rng);
                TargetChoice::Target(if self.method == StopMethod::Pause {
                    Target::Paused(nodes)
                } else {
                    Target::Down(nodes)
                })
            }
            Err(why) => TargetChoice::Skipped(why),
        }
    }

    fn inject<'a>(&'a self, target: &'a Target, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(self.spread(target.processes(), control))
    }
}

impl Cascade {
    async fn spread(&self, nodes: &[NodeId], control: &dyn ClusterControl) -> Injection {
        for (position, node) in nodes.iter().enumerate() {
            if position > 0 {
                tokio::time::sleep(self.every).await;
            }
            if let Err(injection) =
                restarts::take_out(*node, self.method, restarts::GracePeriod::default(), control).await
            {
                return if position == 0 { injection } else { begun(injection) };
            }
        }
        Injection::installed(format!("{} {}, in this order", list(nodes), self.method.word()))
    }
}
