//! Injects a fault at a [crash point](crash-points.md), such as `rename snap.tmp`, or at a
//! [failpoint](../raft/raftkv.md#failpoints) of the bundled store.
//!
//! ```yaml
//! - crash-at: { target: leader, point: [after_local_append, before_fsync, mid_apply], for: 500ms..2s }
//! ```
//!
//! Only failpoints need support by the store, and of several one is drawn. Operations on files work in any program.
//!
//! You see which nodes were hit, and where. If none reached the point, the fault had no effect.

// The hardest moments for a crash are short, so `kill` rarely hits them. The bundled node sends itself SIGKILL at a failpoint.

use cluster::cluster::FailingDisk;
use cluster::points::{self, ArmedCrashPoint, CrashEffect, Side, Stage};
use rand::Rng;
use rand::seq::IndexedRandom;
use stores::order::{Failpoint, FailpointAction, OrderKind};
use vocabulary::params::{Params, Setting, SettingType};

use crate::description::{FaultClass, FaultTraits, Overrides};
use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::select::{Limit, Selector, choose_within, take_out};
use crate::settings::{self, FOR, LIMIT, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;
use crate::target::armed::Armed;

/// The places that the bundled node knows. A test of the program compares them with its own list.
pub const POINTS: &[&str] = &[
    "before_append",
    "after_local_append",
    "after_send_to_k",
    "after_majority_ack_before_commit",
    "after_commit_before_apply",
    "mid_apply",
    "after_apply_before_reply",
    "after_reply_before_commit_broadcast",
    "hard_state_mid_write",
    "wal_mid_record",
    "before_fsync",
    "segment_roll",
    "snapshot_write",
    "snapshot_fsync",
    "snapshot_rename",
    "snapshot_compact",
    "snapshot_load",
    "install_chunk_n",
    "config_append",
    "config_commit",
    "config_apply",
];

/// The name of the fault that arms crash points.
pub const NAME: &str = "crash-at";

pub(crate) const KIND: FaultKind = FaultKind {
    name: NAME,
    summary: "Injects a fault at a chosen file operation or function of a node, or at a failpoint.",
    source: include_str!("crash_at.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "point",
            kind: SettingType::List(&SettingType::Text),
            default: Some("before_fsync"),
            doc: "Operations on files, `any` for all of them, `enter FUNCTION`, or failpoints.",
        },
        Setting {
            name: "skip",
            kind: SettingType::Count { min: 0, max: 1_000_000 },
            default: Some("0"),
            doc: "How often the node passes the point before it crashes.",
        },
        Setting {
            name: "how",
            kind: SettingType::Word(&CrashEffect::WORDS),
            default: Some("kill"),
            doc: "What happens at an operation on a file.",
        },
        Setting {
            name: "side",
            kind: SettingType::Word(&["before", "after"]),
            default: Some("before"),
            doc: "Whether the operation is carried out first.",
        },
        Setting {
            name: "strikes",
            kind: SettingType::Count { min: 1, max: 1000 },
            default: Some("1"),
            doc: "How many times the fault is injected, each time at another point.",
        },
        Setting {
            name: "together",
            kind: SettingType::Duration,
            default: Some("0s"),
            doc: "How long the first node waits at the point for the other targets. With `0s`, it is hit alone.",
        },
        Setting {
            name: "down",
            kind: SettingType::Duration,
            default: Some("100ms"),
            doc: "How long a crashed node stays down, or its call is held.",
        },
        Setting {
            name: "hold",
            kind: SettingType::Duration,
            default: Some("0s"),
            doc: "How long the call is held before it fails, or its node crashes.",
        },
        Setting {
            name: "during",
            kind: SettingType::Word(&["any", "first-start", "recovery", "run"]),
            default: Some("any"),
            doc: "The part of a node's life in which the points count.",
        },
        FOR,
        LIMIT,
    ],
    needs,
    build,
    traits: FaultTraits {
        class: None,
        can_end_process: true,
        silences_target: None,
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides { class_id: Some(class_id), ..Overrides::NONE },
    },
};

/// A crash point is in the class of the fault that has the same effect.
fn class_id(params: &Params) -> String {
    let how = settings::text(params, "how").unwrap_or_default();
    let effect =
        CrashEffect::ALL.into_iter().find(|effect| effect.word() == how).unwrap_or(CrashEffect::Kill);
    let class = match effect {
        CrashEffect::Kill => FaultClass::KILL,
        CrashEffect::PowerFailure => FaultClass::POWER_FAILURE,
        CrashEffect::Error => FaultClass::DISK_ERROR,
        CrashEffect::Hold => FaultClass::SLOW_DISK,
    };
    class.id.to_owned()
}

pub(crate) fn timed_fault(effect: CrashEffect) -> &'static str {
    match effect {
        CrashEffect::Kill => super::kill::KIND.name,
        CrashEffect::PowerFailure => super::power_failure::KIND.name,
        CrashEffect::Error => super::disk_error::KIND.name,
        CrashEffect::Hold => super::disk_slow::KIND.name,
    }
}

struct CrashAt {
    selector: Selector,
    limit: Limit,
    /// The crash point to arm, without its nodes, which are filled in when the target is chosen. Failpoints
    /// use only its `points` and its `skip`.
    armed: ArmedCrashPoint,
    is_at_files: bool,
}

/// Whether a fault is injected at file operations or functions, which must then be watched. The other points are failpoints.
pub fn strikes_at_files(fault: &str, params: &Params) -> bool {
    let points = settings::words(params, "point").unwrap_or_default();
    fault == KIND.name && points.iter().any(|point| points::is_pattern(point) == Ok(true))
}

/// Whether a fault has points at functions, and whether it has any at files.
pub fn kinds_of_points(fault: &str, params: &Params) -> (bool, bool) {
    let points =
        settings::words(params, "point").ok().filter(|_| strikes_at_files(fault, params)).unwrap_or_default();
    let functions = points.iter().filter_map(|point| points::function_of(point)).count();
    (functions > 0, functions < points.len())
}

/// Whether a fault begins before the cluster does.
pub fn strikes_first_start(fault: &str, params: &Params) -> bool {
    fault == KIND.name && settings::text(params, "during") == Ok(Stage::FirstStart.word())
}

fn needs(params: &Params) -> Requirements {
    let is_at_files = strikes_at_files(KIND.name, params);
    let loses_power = is_at_files && settings::text(params, "how") == Ok(CrashEffect::PowerFailure.word());
    Requirements {
        order: (!is_at_files).then_some(OrderKind::Failpoint),
        disk: loses_power.then(FailingDisk::default),
        bad_lines: loses_power,
        ..Selector::needs(params)
    }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let armed = armed(params)?;
    let is_at_files = strikes_at_files(KIND.name, params);
    if armed.points.is_empty() {
        return Err("`point` is an empty list".to_owned());
    }
    for point in &armed.points {
        match (points::is_pattern(point)?, POINTS.contains(&point.as_str())) {
            (false, false) => {
                let point = point.escape_debug();
                let advice = points::advice();
                return Err(format!(
                    "`point` cannot be `{point}`: {advice}. The bundled node also has {}",
                    POINTS.join(", ")
                ));
            }
            (false, true) if is_at_files => {
                return Err("`point` has failpoints and files: make two faults of it".to_owned());
            }
            _ => {}
        }
    }
    let is_plain = (armed.blow, armed.side, armed.strikes, armed.together_ms, armed.stage)
        == (CrashEffect::Kill, Side::Before, 1, 0, None);
    if !is_at_files && !is_plain {
        return Err("this `point` is a failpoint, which only kills. `how`, `side`, `strikes`, `together` and `during` are for files".to_owned());
    }
    let crashes_before =
        matches!(armed.blow, CrashEffect::Kill | CrashEffect::PowerFailure) && armed.side == Side::Before;
    if kinds_of_points(KIND.name, params).0 && !crashes_before {
        return Err("a node can only crash before it enters a function. To hold a thread there, use `stall-thread`. For any other fault, \
            write `wait: enter FUNCTION` before it".to_owned());
    }
    if armed.hold_ms > 0
        && (armed.blow == CrashEffect::Hold || kinds_of_points(KIND.name, params) != (false, true))
    {
        return Err("`hold` delays a crash or an error at an operation on a file. With `how: hold`, `down` is the time".to_owned());
    }
    if (armed.blow, armed.side) == (CrashEffect::Error, Side::After) {
        return Err("`side` cannot be `after`: a call that fails is not carried out".to_owned());
    }
    let selector = Selector::read(params, nodes)?;
    let limit = Limit::read(params)?;
    if armed.stage == Some(Stage::FirstStart)
        && matches!(selector, Selector::Leader | Selector::Follower | Selector::Healed)
    {
        return Err(
            "this `target` is not known before the first start: write `all`, `any` or the name of a node"
                .to_owned(),
        );
    }
    Ok(Box::new(CrashAt { selector, limit, armed, is_at_files }))
}

/// A plan of an earlier release has only `point` and `skip`.
fn armed(params: &Params) -> Result<ArmedCrashPoint, String> {
    let is_given = |name: &&str| params.0.contains_key(*name);
    let word = |name| Some(name).filter(is_given).map(|name| settings::text(params, name)).transpose();
    let millis = |name| {
        let time = Some(name).filter(is_given).map(|name| settings::duration(params, name)).transpose();
        time.map(|time| time.unwrap_or_default().as_nanos().div_ceil(1_000_000) as u64)
    };
    let how = word("how")?;
    let during = word("during")?;
    Ok(ArmedCrashPoint {
        nodes: Vec::new(),
        points: settings::words(params, "point")?.into_iter().map(str::to_owned).collect(),
        blow: CrashEffect::ALL.into_iter().find(|blow| Some(blow.word()) == how).unwrap_or(CrashEffect::Kill),
        side: if word("side")? == Some(Side::After.word()) { Side::After } else { Side::Before },
        stage: Stage::ALL.into_iter().find(|stage| Some(stage.word()) == during),
        skip: settings::count(params, "skip")?,
        strikes: if is_given(&"strikes") { settings::count(params, "strikes")? } else { 1 },
        together_ms: millis("together")?,
        down_ms: millis("down")?,
        hold_ms: millis("hold")?,
    })
}

impl Fault for CrashAt {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        if self.is_at_files {
            let target = |nodes| Target::Trapped(ArmedCrashPoint { nodes, ..self.armed.clone() });
            return choose_within(self.selector, self.limit, snapshot, rng, target);
        }
        let point = self.armed.points.choose(rng).cloned().unwrap_or_default();
        let failpoint = Failpoint { skip: self.armed.skip, ..Failpoint::new(point, FailpointAction::Crash) };
        let nodes = take_out(self.selector, self.limit, snapshot, rng);
        TargetChoice::of(nodes.map(|nodes| Target::Armed(Armed { nodes, failpoint })))
    }
}
