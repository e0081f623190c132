//! The settings of faults in a run whose time goes faster.

use checker::params::{Param, Params};
use nemesis::fault::FaultKind;
use stores::order::OrderKind;

/// Most faults take no shorter duration, in nanoseconds.
const SHORTEST_NS: u64 = 1_000_000;

/// The settings of a fault in wall-clock time, in which the switch, the disks and the nemesis work. `grace`
/// is a timeout, and is not scaled.
pub(super) fn in_real_time(fault: &FaultKind, mut settings: Params, speed: u32) -> Params {
    let needs = (fault.needs)(&settings);
    if needs.clocks || needs.order == Some(OrderKind::Messages) {
        // The nodes measure these durations by their own clocks, which go faster already.
        return settings;
    }
    for (name, value) in &mut settings.0 {
        if let Param::Duration(ns) = value
            && name != "grace"
        {
            *ns = (*ns / u64::from(speed)).max(SHORTEST_NS.min(*ns));
        }
    }
    settings
}
