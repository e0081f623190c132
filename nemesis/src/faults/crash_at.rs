//! Makes nodes kill themselves at a chosen point in their code, and starts them again when the fault ends.
//!
//! ```yaml
//! - crash-at: { target: leader, point: [after_local_append, before_fsync, mid_apply], for: 500ms..2s }
//! ```
//!
//! The hardest moments for a crash are short, so `kill` rarely hits them. Here the node sends itself SIGKILL at a
//! [failpoint](raftkv.md#failpoints), after `skip` passes. Each time, one `point` is drawn. Some points need a leader, a
//! snapshot or a change of members.
//!
//! You see which nodes crashed. If none reached the point, the fault had no effect.

use cluster::order::{Failpoint, FailpointAction, OrderKind};
use rand::Rng;
use rand::seq::IndexedRandom;
use vocabulary::params::{Params, Setting, SettingType};

use crate::fault::{Fault, FaultKind, Requirements, TargetChoice};
use crate::select::{Limit, Selector, take_out};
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

pub(crate) const KIND: FaultKind = FaultKind {
    name: "crash-at",
    summary: "Makes nodes kill themselves at a chosen point in their code.",
    source: include_str!("crash_at.rs"),
    settings: &[
        TARGET,
        Setting {
            name: "point",
            kind: SettingType::List(&SettingType::Word(POINTS)),
            default: Some("before_fsync"),
            doc: "The failpoint. From a list, one is drawn each time.",
        },
        Setting {
            name: "skip",
            kind: SettingType::Count { min: 0, max: 1_000_000 },
            default: Some("0"),
            doc: "How often the node passes the point before it crashes.",
        },
        FOR,
        LIMIT,
    ],
    needs,
    build,
};

struct CrashAt {
    selector: Selector,
    limit: Limit,
    points: Vec<String>,
    skip: u64,
}

fn needs(params: &Params) -> Requirements {
    Requirements { order: Some(OrderKind::Failpoint), ..Selector::needs(params) }
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    let points: Vec<String> = settings::words(params, "point")?.into_iter().map(str::to_owned).collect();
    if points.is_empty() {
        return Err("`point` is an empty list".to_owned());
    }
    let (selector, limit) = (Selector::read(params, nodes)?, Limit::read(params)?);
    Ok(Box::new(CrashAt { selector, limit, points, skip: settings::count(params, "skip")? }))
}

impl Fault for CrashAt {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        let point = self.points.choose(rng).cloned().unwrap_or_default();
        let failpoint = Failpoint { skip: self.skip, ..Failpoint::new(point, FailpointAction::Crash) };
        let nodes = take_out(self.selector, self.limit, snapshot, rng);
        TargetChoice::of(nodes.map(|nodes| Target::Armed(Armed { nodes, failpoint })))
    }
}
