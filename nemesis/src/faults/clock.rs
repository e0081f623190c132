//! Moves the clocks of nodes while they run: they jump, change their speed, stand still, or jump back and forth.
//!
//! ```yaml
//! - clock: { target: leader, change: [fast, slow], clocks: both, drift: 20%, for: 2s..8s }
//! ```
//!
//! `forward` and `back` are steps, and only wall clocks go back. `strobe` puts a wall clock ahead in every second `period`.
//! [clocks.md](clocks.md) has the details.
//!
//! You see the offset of each clock, and whether the node has read it. A node is skipped if one of its programs cannot get its
//! own clocks.

// Programs use the wall clock for dates and expiry, and the monotonic clock for timeouts and leases. Waits follow the moved
// clock. With `drift: 20%`, a second has 1.2 s or 0.8 s.

use cluster::clock::{ClockFamily, ClockSetting, ClockShift, Strobe, TRUE_SPEED_PPM};
use rand::Rng;
use rand::seq::IndexedRandom;
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::select::Selector;
use crate::settings::{self, FOR, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::{Moved, Target};

pub(crate) const KIND: FaultKind = FaultKind {
    name: "clock",
    summary: "Moves the clocks of nodes: they jump, change their speed, stand still, or jump back and forth.",
    source: include_str!("clock.rs"),
    settings: &[
        TARGET,
        FOR,
        Setting {
            name: "change",
            kind: SettingType::List(&SettingType::Word(&[
                "forward", "back", "fast", "slow", "freeze", "strobe",
            ])),
            default: Some("forward"),
            doc: "The change of the clocks. From a list, one is drawn each time.",
        },
        Setting {
            name: "clocks",
            kind: SettingType::Word(&["wall", "monotonic", "both"]),
            default: Some("wall"),
            doc: "The time of day, the time since boot, or both alike.",
        },
        Setting {
            name: "by",
            kind: SettingType::Duration,
            default: Some("10s"),
            doc: "The length of a step and of a strobe, at most 10000h.",
        },
        Setting {
            name: "drift",
            kind: SettingType::Ratio,
            default: Some("20%"),
            doc: "How much a fast or slow clock differs from the true speed.",
        },
        Setting {
            name: "period",
            kind: SettingType::Duration,
            default: Some("200ms"),
            doc: "The time between two jumps of `strobe`.",
        },
    ],
    needs,
    build,
    traits: FaultTraits {
        class: Some(FaultClass::CLOCK),
        can_end_process: false,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides::NONE,
    },
};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Change {
    Forward,
    Back,
    Fast,
    Slow,
    Freeze,
    Strobe,
}

/// The value of "10000h". With this limit no step makes a clock show a time before 1970.
const STEP_NS_MAX: u64 = 10_000 * 3600 * 1_000_000_000;

struct Clock {
    selector: Selector,
    changes: Vec<Change>,
    families: Vec<ClockFamily>,
    by_ns: i64,
    drift_ppm: u32,
    period_ns: u64,
}

fn needs(params: &Params) -> Requirements {
    Requirements { clocks: true, ..Selector::needs(params) }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let changes: Vec<Change> =
        settings::words(params, "change")?.into_iter().map(change).collect::<Result<_, _>>()?;
    let families = match settings::text(params, "clocks")? {
        "wall" => vec![ClockFamily::Wall],
        "monotonic" => vec![ClockFamily::Monotonic],
        "both" => vec![ClockFamily::Wall, ClockFamily::Monotonic],
        other => return Err(format!("`clocks` is `wall`, `monotonic` or `both`, not `{other}`")),
    };
    let ns = |name: &str, limit: u64| {
        let length = settings::duration(params, name)?.as_nanos();
        u64::try_from(length)
            .ok()
            .filter(|ns| (1..=limit).contains(ns))
            .ok_or_else(|| format!("`{name}` must be longer than nothing and at most 10000h"))
    };
    let drift_ppm = settings::ppm(params, "drift")?;
    let fault = Clock {
        selector: Selector::read(params, nodes)?,
        changes,
        families,
        by_ns: ns("by", STEP_NS_MAX)? as i64,
        drift_ppm,
        period_ns: ns("period", STEP_NS_MAX)?,
    };
    fault.check()?;
    Ok(Box::new(fault))
}

fn change(word: &str) -> Result<Change, String> {
    Ok(match word {
        "forward" => Change::Forward,
        "back" => Change::Back,
        "fast" => Change::Fast,
        "slow" => Change::Slow,
        "freeze" => Change::Freeze,
        "strobe" => Change::Strobe,
        other => return Err(format!("`change` knows no `{other}`")),
    })
}

impl Clock {
    /// Refuses settings that are not allowed.
    fn check(&self) -> Result<(), String> {
        if self.changes.is_empty() {
            return Err("`change` names no change".to_owned());
        }
        let goes_back = |change: &Change| matches!(change, Change::Back | Change::Strobe);
        if self.families.contains(&ClockFamily::Monotonic) && self.changes.iter().any(goes_back) {
            return Err(
                "`change: back` and `change: strobe` need `clocks: wall`: a monotonic clock never goes back"
                    .to_owned(),
            );
        }
        let drifts = |change: &Change| matches!(change, Change::Fast | Change::Slow);
        if self.drift_ppm == 0 && self.changes.iter().any(drifts) {
            return Err("`drift` is 0%, and with it `fast` and `slow` clocks are true".to_owned());
        }
        Ok(())
    }

    fn setting(&self, change: Change) -> ClockSetting {
        let still = ClockSetting { shift: ClockShift::None, speed_ppm: TRUE_SPEED_PPM, strobe: None };
        match change {
            Change::Forward => ClockSetting { shift: ClockShift::By(self.by_ns), ..still },
            Change::Back => ClockSetting { shift: ClockShift::By(-self.by_ns), ..still },
            Change::Fast => ClockSetting { speed_ppm: TRUE_SPEED_PPM + self.drift_ppm, ..still },
            Change::Slow => ClockSetting { speed_ppm: TRUE_SPEED_PPM - self.drift_ppm, ..still },
            Change::Freeze => ClockSetting { speed_ppm: 0, ..still },
            Change::Strobe => {
                let strobe = Strobe { period_ns: self.period_ns, by_ns: self.by_ns };
                ClockSetting { strobe: Some(strobe), ..still }
            }
        }
    }

    fn in_words(&self, change: Change) -> String {
        let which = match self.families.as_slice() {
            [ClockFamily::Wall] => "wall clocks",
            [ClockFamily::Monotonic] => "monotonic clocks",
            _ => "all clocks",
        };
        let seconds = self.by_ns as f64 / 1e9;
        let percent = f64::from(self.drift_ppm) / 1e4;
        match change {
            Change::Forward => format!("{which} {seconds} s ahead"),
            Change::Back => format!("{which} {seconds} s behind"),
            Change::Fast => format!("{which} {percent}% fast"),
            Change::Slow => format!("{which} {percent}% slow"),
            Change::Freeze => format!("{which} standing still"),
            Change::Strobe => {
                format!("{which} {seconds} s ahead every other {} ms", self.period_ns as f64 / 1e6)
            }
        }
    }
}

impl Fault for Clock {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let Some(change) = self.changes.choose(rng).copied() else {
            return TargetChoice::Skipped("no change to draw from".to_owned());
        };
        let nodes = self.selector.select(snapshot, rng);
        TargetChoice::of(nodes.map(|nodes| {
            Target::Clocks(Moved {
                nodes,
                families: self.families.clone(),
                setting: self.setting(change),
                what: self.in_words(change),
            })
        }))
    }
}
