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
mod restore_backup;
mod rolling_restart;
mod stall_thread;
mod starve;
pub(crate) mod stop;
mod take_snapshot;
mod transfer_leader;
pub(crate) mod truncate_log;
mod twin;
mod upgrade;

pub use crash_at::{POINTS, kinds_of_points, strikes_at_files, strikes_first_start};
pub use disk_full::NAME as DISK_FULL;
pub use remove_member::removes_for_good;
pub use restore_backup::NAME as RESTORE_BACKUP;
pub use stall_thread::{
    CALLEES as STALL_CALLEES, NAME as STALL_THREAD, PLACES as STALL_PLACES, stall_means, stalled_places,
};

use crate::fault::FaultKind;

static FAULTS: &[FaultKind] = &[
    partition::KIND,
    network::KIND,
    flap::KIND,
    connections::KIND,
    hold_traffic::KIND,
    messages::KIND,
    kill::KIND,
    stop::KIND,
    pause::KIND,
    cascade::KIND,
    restore_backup::KIND,
    rolling_restart::KIND,
    change_address::KIND,
    crash_at::KIND,
    stall_thread::KIND,
    starve::KIND,
    descriptors::KIND,
    memory::KIND,
    twin::KIND,
    power_failure::KIND,
    disk_error::KIND,
    disk_full::KIND,
    disk_slow::KIND,
    disk_flip::KIND,
    disk_damage::KIND,
    clock::KIND,
    truncate_log::KIND,
    lose_vote::KIND,
    lose_term::KIND,
    edit_hard_state::KIND,
    corrupt_record::KIND,
    data_damage::KIND,
    campaign::KIND,
    transfer_leader::KIND,
    take_snapshot::KIND,
    remove_member::KIND,
    add_member::KIND,
    change_members::KIND,
    reconfigure::KIND,
    upgrade::KIND,
    action::KIND,
];

/// Every kind of fault, in the order of the reference page.
pub fn registry() -> &'static [FaultKind] {
    FAULTS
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
    find(kind).is_some_and(|kind| {
        let needs = (kind.needs)(params);
        needs.edits || needs.returns || needs.spare.is_some() || kind.traits.overrides.edits_files
    })
}

/// Whether a fault can make a disk refuse a write.
pub fn refuses_writes(kind: &str, params: &vocabulary::params::Params) -> bool {
    let by_settings = find(kind).and_then(|kind| kind.traits.overrides.refuses_writes);
    by_settings.is_some_and(|refuses| refuses(params))
}
