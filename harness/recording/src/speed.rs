//! The settings of faults in a run whose time goes faster.

use checker::params::{Param, Params};

/// The durations of these faults are measured by the clocks of the nodes, which go faster already.
const BY_NODE_CLOCKS: [&str; 2] = ["clock", "messages"];
/// Most faults take no shorter duration, in nanoseconds.
const SHORTEST_NS: u64 = 1_000_000;

/// The settings of a fault in true time, in which the switch, the disks and the nemesis work. `grace` is patience, and stays.
pub(super) fn in_true_time(fault: &str, mut settings: Params, speed: u32) -> Params {
    for (name, value) in &mut settings.0 {
        if let Param::Duration(ns) = value
            && name != "grace"
            && !BY_NODE_CLOCKS.contains(&fault)
        {
            *ns = (*ns / u64::from(speed)).max(SHORTEST_NS.min(*ns));
        }
    }
    settings
}
