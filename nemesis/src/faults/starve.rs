//! Lets nodes run for only a part of each period, like a container that uses up its CPU quota.
//!
//! ```yaml
//! - starve: { target: leader, share: 10%, period: 100ms, for: 2s..4s }
//! ```
//!
//! You see how often and how long the node stood still, and its processor time.

// The node always answers, but late: heartbeats come in bursts, and leases expire between two instructions. The fault sends
// SIGSTOP and SIGCONT in turns, so it also stops a node that only waits. The node stands still at the beginning of each
// period.

use cluster::limits::{Duty, Limits};
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind};
use crate::limit_faults::Limiting;
use crate::select::{Limit, Selector};
use crate::settings::{self, FOR, TARGET};

/// The shortest turn that a machine under load can be expected to keep.
const TURN_US_MIN: u64 = 1_000;
const PERIOD_US_MAX: u64 = 60_000_000;

pub(crate) const KIND: FaultKind = FaultKind {
    name: "starve",
    summary: "Lets nodes run for only a part of the time.",
    source: include_str!("starve.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "share",
            kind: SettingType::Ratio,
            default: Some("10%"),
            doc: "The share of each period in which the node runs.",
        },
        Setting {
            name: "period",
            kind: SettingType::Duration,
            default: Some("100ms"),
            doc: "The length of a period, at most 1m.",
        },
        FOR,
    ],
    needs: Selector::needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::PAUSE),
        can_end_process: false,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: false,
        overrides: Overrides::NONE,
    },
};

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let share = u64::from(settings::ppm(params, "share")?);
    let period = settings::duration(params, "period")?.as_micros();
    let period = u64::try_from(period).ok().filter(|period| *period <= PERIOD_US_MAX);
    let period = period.ok_or("`period` is at most 1m")?;
    let run = period * share / 1_000_000;
    let turn = |us: u64| if us >= TURN_US_MIN { u32::try_from(us).ok() } else { None };
    let short = || {
        format!(
            "with this `share` of this `period` the node would run for {run} us and stand still for {} us; both have to be 1ms or longer",
            period - run
        )
    };
    let duty = Duty { run_us: turn(run).ok_or_else(short)?, stop_us: turn(period - run).ok_or_else(short)? };
    let limits = Limits { duty: Some(duty), ..Limits::default() };
    let selector = Selector::read(params, nodes)?;
    let limit = Limit::None;
    Ok(Box::new(Limiting { selector, limit, limits }))
}
