//! The registry: one file and one line for each kind of fault.

mod action;
mod add_member;
mod campaign;
mod cascade;
mod change_members;
mod clock;
mod connections;
mod corrupt_record;
mod crash_at;
mod data_damage;
mod descriptors;
mod disk_damage;
mod disk_error;
mod disk_flip;
mod disk_full;
mod disk_slow;
mod edit_hard_state;
mod flap;
mod kill;
mod lose_term;
mod lose_vote;
mod memory;
mod messages;
mod network;
mod partition;
mod pause;
mod power_failure;
mod reconfigure;
mod remove_member;
mod rolling_restart;
mod starve;
mod stop;
mod take_snapshot;
mod transfer_leader;
mod truncate_log;
mod twin;
mod upgrade;

pub use crash_at::{POINTS, strikes_at_files, strikes_first_start};

use crate::fault::FaultKind;

/// Every kind of fault, in the order of the reference page.
pub fn registry() -> &'static [FaultKind] {
    &[
        partition::KIND,
        network::KIND,
        flap::KIND,
        connections::KIND,
        messages::KIND,
        kill::KIND,
        stop::KIND,
        pause::KIND,
        cascade::KIND,
        rolling_restart::KIND,
        crash_at::KIND,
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
    ]
}

/// The faults that have two names: that of the registry, and that of the verb of choreographies. Both work in both places.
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
