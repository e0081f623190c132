//! [Holds single threads](stalls.md) for a moment, which exposes races. A correct store survives this.
//!
//! ```yaml
//! - stall-thread: { target: all, hold: 20ms, for: 2s..4s }
//! ```
//!
//! You see how often a thread was stalled at each place. If none came to any of them, the fault had no effect.

// A race between two threads has a window of microseconds, which a busy machine opens once in a while. This fault opens it on
// purpose.

use std::time::Duration;

use cluster::stalls::{Stall, StallMeans, system_call_of, system_calls};
use rand::Rng;
use vocabulary::params::{Param, Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, TargetChoice};
use crate::select::Selector;
use crate::settings::{self, FOR, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;

/// The name of the fault, and those of its settings for the places.
pub const NAME: &str = "stall-thread";
pub const PLACES: &str = "at";
pub const CALLEES: &str = "callees";
/// In the place of names, this lets the fault draw a few places.
const ANY: &str = "any";
/// A pause of the node has to wait for a held thread, and gives up after twice as long.
const HOLD_MAX: Duration = Duration::from_secs(5);

pub(crate) const KIND: FaultKind = FaultKind {
    name: NAME,
    summary: "Holds single threads of nodes for a moment, in functions or at system calls.",
    source: include_str!("stall_thread.rs"),
    settings: &[
        TARGET,
        Setting {
            name: PLACES,
            kind: SettingType::List(&SettingType::Text),
            default: Some(ANY),
            doc: "The places, which are all used: names of functions, lines such as `kv.c:57`, system calls such as `syscall fsync`, or `any` for a few random places.",
        },
        Setting {
            name: CALLEES,
            kind: SettingType::Flag,
            default: Some("false"),
            doc: "Whether a named function includes the store's own functions that it calls directly.",
        },
        Setting {
            name: "hold",
            kind: SettingType::Duration,
            default: Some("40ms"),
            doc: "The longest stall, at most 5s. The shortest is a twentieth of it.",
        },
        FOR,
    ],
    needs: Selector::needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::STALL),
        can_end_process: false,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: false,
        overrides: Overrides::NONE,
    },
};

/// The places that a fault names, if it stalls threads. The list is empty if it draws them.
pub fn stalled_places<'a>(fault: &str, params: &'a Params) -> Option<Vec<&'a str>> {
    let places = settings::words(params, PLACES).ok().filter(|_| fault == NAME)?;
    Some(if places == [ANY] { Vec::new() } else { places })
}

/// What the nodes must be started with for a fault.
pub fn stall_means(fault: &str, params: &Params) -> StallMeans {
    if super::kinds_of_points(fault, params).0 {
        return StallMeans::BREAKPOINTS;
    }
    stalled_places(fault, params).map(|places| StallMeans::of(&places)).unwrap_or_default()
}

struct StallThread {
    selector: Selector,
    /// The stall to inject, without its nodes and its seed, which are filled in when the target is chosen.
    stall: Stall,
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let written = settings::words(params, PLACES)?;
    if written.is_empty() || written.contains(&"") {
        return Err("`at` is empty: name a function, or write `any`".to_owned());
    }
    if written.len() > 1 && written.contains(&ANY) {
        return Err("`at` has `any` beside other places: write one or the other".to_owned());
    }
    let mut calls = written.iter().filter_map(|place| system_call_of(place));
    if let Some(call) = calls.find(|call| !system_calls().contains(call)) {
        let (call, known) = (call.escape_debug(), system_calls().join("`, `"));
        return Err(format!("`at` cannot be the system call `{call}`: there are `{known}`"));
    }
    let hold = settings::duration(params, "hold")?;
    if hold.is_zero() || hold > HOLD_MAX {
        return Err("`hold` is longer than 0s, and at most 5s".to_owned());
    }
    let places = stalled_places(NAME, params).into_iter().flatten().map(str::to_owned).collect();
    // A plan of an earlier release lacks this setting.
    let Param::Flag(has_callees) = *params.0.get(CALLEES).unwrap_or(&Param::Flag(false)) else {
        return Err(format!("`{CALLEES}` is true or false"));
    };
    let stall = Stall {
        nodes: Vec::new(),
        places,
        has_callees,
        hold_us: hold.as_nanos().div_ceil(1000) as u64,
        seed: 0,
    };
    Ok(Box::new(StallThread { selector: Selector::read(params, nodes)?, stall }))
}

impl Fault for StallThread {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let nodes = self.selector.select(snapshot, rng);
        TargetChoice::of(
            nodes.map(|nodes| Target::Stalled(Stall { nodes, seed: rng.next_u64(), ..self.stall.clone() })),
        )
    }
}
