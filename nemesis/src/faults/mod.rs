//! The registry: one file and one line for each kind of fault.

pub(crate) mod action;
mod add_member;
mod campaign;
mod cascade;
mod change_address;
mod change_members;
mod clock;
mod connections;
mod corrupt_record;
pub(crate) mod crash_at;
pub(crate) mod data_damage;
mod descriptors;
mod disk_damage;
mod disk_error;
mod disk_flip;
mod disk_full;
mod disk_slow;
mod edit_hard_state;
mod flap;
mod hold_traffic;
pub(crate) mod kill;
pub(crate) mod lose_term;
pub(crate) mod lose_vote;
mod memory;
mod messages;
mod network;
mod partition;
pub(crate) mod pause;
pub(crate) mod power_failure;
mod reconfigure;
mod remove_member;
mod rolling_restart;
mod stall_thread;
mod starve;
pub(crate) mod stop;
mod take_snapshot;
mod transfer_leader;
pub(crate) mod truncate_log;
mod twin;
mod upgrade;

use std::sync::LazyLock;

pub use crash_at::{POINTS, kinds_of_points, strikes_at_files, strikes_first_start};
pub use disk_full::NAME as DISK_FULL;
pub use remove_member::removes_for_good;
pub use stall_thread::{
    CALLEES as STALL_CALLEES, NAME as STALL_THREAD, PLACES as STALL_PLACES, stall_means, stalled_places,
};

use crate::description::FaultTraits;
use crate::fault::FaultKind;

/// Every kind of fault with its description, in the order of the reference page.
pub(crate) static FAULTS: &[(FaultKind, FaultTraits)] = &[
    (partition::KIND, partition::TRAITS),
    (network::KIND, network::TRAITS),
    (flap::KIND, flap::TRAITS),
    (connections::KIND, connections::TRAITS),
    (hold_traffic::KIND, hold_traffic::TRAITS),
    (messages::KIND, messages::TRAITS),
    (kill::KIND, kill::TRAITS),
    (stop::KIND, stop::TRAITS),
    (pause::KIND, pause::TRAITS),
    (cascade::KIND, cascade::TRAITS),
    (rolling_restart::KIND, rolling_restart::TRAITS),
    (change_address::KIND, change_address::TRAITS),
    (crash_at::KIND, crash_at::TRAITS),
    (stall_thread::KIND, stall_thread::TRAITS),
    (starve::KIND, starve::TRAITS),
    (descriptors::KIND, descriptors::TRAITS),
    (memory::KIND, memory::TRAITS),
    (twin::KIND, twin::TRAITS),
    (power_failure::KIND, power_failure::TRAITS),
    (disk_error::KIND, disk_error::TRAITS),
    (disk_full::KIND, disk_full::TRAITS),
    (disk_slow::KIND, disk_slow::TRAITS),
    (disk_flip::KIND, disk_flip::TRAITS),
    (disk_damage::KIND, disk_damage::TRAITS),
    (clock::KIND, clock::TRAITS),
    (truncate_log::KIND, truncate_log::TRAITS),
    (lose_vote::KIND, lose_vote::TRAITS),
    (lose_term::KIND, lose_term::TRAITS),
    (edit_hard_state::KIND, edit_hard_state::TRAITS),
    (corrupt_record::KIND, corrupt_record::TRAITS),
    (data_damage::KIND, data_damage::TRAITS),
    (campaign::KIND, campaign::TRAITS),
    (transfer_leader::KIND, transfer_leader::TRAITS),
    (take_snapshot::KIND, take_snapshot::TRAITS),
    (remove_member::KIND, remove_member::TRAITS),
    (add_member::KIND, add_member::TRAITS),
    (change_members::KIND, change_members::TRAITS),
    (reconfigure::KIND, reconfigure::TRAITS),
    (upgrade::KIND, upgrade::TRAITS),
    (action::KIND, action::TRAITS),
];

/// Every kind of fault, in the order of the reference page.
pub fn registry() -> &'static [FaultKind] {
    static KINDS: LazyLock<Vec<FaultKind>> = LazyLock::new(|| FAULTS.iter().map(|(kind, _)| *kind).collect());
    &KINDS
}

/// The faults that have two names: that of the registry, and that of the verb of scenarios. Both work in both places.
pub const TWO_NAMES: [(&str, &str); 3] =
    [("power-failure", "power-loss"), ("transfer-leader", "transfer"), ("take-snapshot", "snapshot")];

/// The name in the registry for either name of a fault.
pub fn registry_name(name: &str) -> &str {
    TWO_NAMES.iter().find(|(_, verb)| *verb == name).map_or(name, |(fault, _)| fault)
}

/// The kind of this name.
pub fn find(name: &str) -> Option<&'static FaultKind> {
    registry().iter().find(|kind| kind.name == registry_name(name))
}

/// Whether a fault may change, copy or wipe the files of a node that is down.
pub fn edits_files(kind: &str, params: &vocabulary::params::Params) -> bool {
    let needs = find(kind).map(|kind| (kind.needs)(params)).unwrap_or_default();
    let editors =
        [data_damage::KIND, lose_term::KIND, lose_vote::KIND, remove_member::KIND, truncate_log::KIND];
    needs.edits || needs.returns || needs.spare.is_some() || editors.iter().any(|editor| editor.name == kind)
}

/// Whether a fault can make a disk refuse a write.
pub fn refuses_writes(kind: &str, params: &vocabulary::params::Params) -> bool {
    let fails_writes = || disk_error::disk_fault(params).is_ok_and(|fault| fault.refuses_writes());
    kind == disk_full::KIND.name || (kind == disk_error::KIND.name && fails_writes())
}
