//! Takes one node at a time out and back in, in random order.
//!
//! ```yaml
//! - rolling-restart: { target: all, how: stop, out: 300ms, between: 500ms }
//! ```
//!
//! You see the order of the nodes.

use rand::Rng;
use rand::seq::SliceRandom;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides, Phrase};
use crate::fault::{Fault, FaultKind, TargetChoice};
use crate::select::Selector;
use crate::settings::{self, GRACE, TARGET, THEN};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::restarts::{GracePeriod, Rolled, StopMethod};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "rolling-restart",
    summary: "Takes nodes out and back in, one after another.",
    source: include_str!("rolling_restart.rs"),
    settings: &[
        Setting { default: Some("all"), ..TARGET },
        Setting {
            name: "how",
            kind: SettingType::Word(&["kill", "stop", "pause"]),
            default: Some("stop"),
            doc: "Whether nodes are killed, stopped gracefully, or paused.",
        },
        Setting {
            name: "out",
            kind: SettingType::Duration,
            default: Some("300ms"),
            doc: "How long each node is out, at most 10s.",
        },
        Setting {
            name: "between",
            kind: SettingType::Duration,
            default: Some("500ms"),
            doc: "The time from one return to the next outage, at most 10s.",
        },
        GRACE,
        THEN,
    ],
    needs: Selector::needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::KILL),
        can_end_process: true,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides {
            phrase: Some(|_| Phrase::new("a rolling restart", "滚动重启")),
            is_graceful: Some(|params| settings::text(params, "how") == Ok("stop")),
            ..Overrides::NONE
        },
    },
};

struct RollingRestart {
    selector: Selector,
    method: StopMethod,
    out_ms: u64,
    between_ms: u64,
    grace: GracePeriod,
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let method = match settings::text(params, "how")? {
        "kill" => StopMethod::Kill,
        "stop" => StopMethod::Stop,
        "pause" => StopMethod::Pause,
        other => return Err(format!("`how` is `kill`, `stop` or `pause`, not `{other}`")),
    };
    let ms = |name: &str| {
        let ms = settings::duration(params, name)?.as_millis();
        u64::try_from(ms)
            .ok()
            .filter(|ms| *ms <= 10_000)
            .ok_or_else(|| format!("`{name}` is longer than 10s"))
    };
    let selector = Selector::read(params, nodes)?;
    let grace = GracePeriod::read(params)?;
    Ok(Box::new(RollingRestart { selector, method, out_ms: ms("out")?, between_ms: ms("between")?, grace }))
}

impl Fault for RollingRestart {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        match self.selector.select(snapshot, rng) {
            Ok(mut nodes) => {
                nodes.shuffle(rng);
                let Self { method, out_ms, between_ms, grace, .. } = *self;
                TargetChoice::Target(Target::Rolled(Rolled { nodes, way: method, out_ms, between_ms, grace }))
            }
            Err(why) => TargetChoice::Skipped(why),
        }
    }
}
