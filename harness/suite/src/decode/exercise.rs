//! The defaults of a suite whose store is a Maelstrom program.
//!
//! Invariant: what the suite says itself stays as it is.

use super::system::SystemSection;
use super::workload::{OP_TIMEOUT, WorkloadSection};
use super::{Timed, WORKLOAD};
use crate::tree::YamlNode;

/// Lets clients wait as long as those of Maelstrom, unless the suite has an `op-timeout`. No call outlasts `quiesce`.
pub(super) fn wait_as_maelstrom(
    root: &YamlNode,
    system: &SystemSection<'_>,
    quiesce: Option<&Timed>,
    workload: &mut WorkloadSection<'_>,
) {
    let Some(exercise) = system.entry.and_then(|system| system.facts.exercise) else { return };
    let is_default = WORKLOAD.of(root).is_some_and(|given| OP_TIMEOUT.of(&given.value).is_none());
    if let (true, Some(used), Some(quiesce)) = (is_default, &mut workload.value, quiesce) {
        used.op_timeout_ns = quiesce.ns.min(exercise.op_timeout().as_nanos() as u64).max(used.op_timeout_ns);
    }
}
