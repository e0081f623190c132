//! What each limitation of raftcheck or of the host does to the verdict of a run.
//!
//! Invariant: a limitation never accuses a store, and only one that can corrupt the run itself excuses a wrong answer. The rest of
//! the judge asks for an [`Effect`], so a new kind of limitation needs one arm in [`effect`].

use checker::history::visible;
use rundir::{Limitation, LowDisk, RunRecord};

const UNKNOWN_REACH: &str = "not checked: whether the disk faults reached all data of the nodes. That needs seccomp, and no RAFTCHECK_TRACER=off";
const UNUSED_DISKS: &str = "the store acknowledged writes, but changed no data in `{data}`, so the disk faults had nothing to lose. \
    If it keeps its data elsewhere, move that to `{data}`. If it keeps it only in memory, write `keeps: nothing`";
const UNTRACED_PROCESS: &str =
    "`crashes: violation` needs to trace every process, and one could not be traced";
const STRIPPED_FILE: &str = "the stalls could reach only the exported functions";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Effect<'r> {
    /// All checks are dropped.
    VoidsAllChecks(Remedy),
    /// The run has no verdict, unless it proves a wrong answer.
    VoidsAllButWrongAnswers,
    /// The run has no verdict, unless it violates a check other than `invariants`.
    VoidsInvariants,
    /// The run has no verdict if it has violations, and all of them are a loss of service.
    VoidsLossOfService,
    /// A loss of service has no verdict if the times and the logs point to this disk.
    MayVoidLossOfService(&'r LowDisk),
    /// A loss of service counts, and gets a remark.
    RemarksOnLossOfService,
    /// A run without a violation is vacuous.
    PreventsPass,
    /// A run without a violation is vacuous if the store has acknowledged a write.
    PreventsPassAfterWrites,
    /// A pass does not cover this.
    Hides(Unseen),
}

/// What has to change before a run whose checks were dropped can get a verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Remedy {
    /// The nodes need timers that follow their clocks, so the run cannot be made as it is.
    OtherTimers,
    /// The nodes need more of something that the store file or the suite sets.
    HigherLimit,
    NoBreakpoints,
}

/// What raftcheck could not see.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unseen {
    /// Whether the disk faults have reached all data. The run gets an omission.
    Data,
    /// The deaths of some processes. With `crashes: violation`, `nodes-stay-up` is inconclusive.
    Deaths,
    /// Some lines of the logs. `never` is inconclusive, and the run gets a remark.
    LogLines,
    /// The functions that a program does not export. Its stalls prove no fix of a bug that a build with symbols has shown.
    Functions,
}

/// The effect of a limitation, and the reason that the user gets. `None` if another limitation of the run says more.
fn effect<'r>(limitation: &'r Limitation, record: &RunRecord) -> Option<(Effect<'r>, String)> {
    let has_unreached_data = || record.limitations.iter().any(|other| other.unreached_data().is_some());
    Some(match limitation {
        Limitation::UnscaledTime { why } => (Effect::VoidsAllChecks(Remedy::OtherTimers), why.clone()),
        Limitation::Breakpoint { why } => (Effect::VoidsAllChecks(Remedy::NoBreakpoints), why.clone()),
        Limitation::FilledDisk(disk) => (Effect::VoidsAllChecks(Remedy::HigherLimit), disk.to_string()),
        Limitation::FilledLayer(layer) => (Effect::VoidsAllChecks(Remedy::HigherLimit), layer.to_string()),
        Limitation::UnsharedFile(file) => (Effect::VoidsInvariants, file.to_string()),
        Limitation::Overload(overload) => (Effect::VoidsAllButWrongAnswers, overload.to_string()),
        Limitation::NearlyFilledDisk(disk) => (Effect::VoidsLossOfService, disk.to_string()),
        Limitation::InterruptibleNode(node) if node.has_logged_eintr => {
            (Effect::VoidsLossOfService, node.to_string())
        }
        Limitation::InterruptibleNode(node) => (Effect::RemarksOnLossOfService, node.to_string()),
        Limitation::LowHostDisk(disk) => (Effect::MayVoidLossOfService(disk), disk.to_string()),
        Limitation::UnreachedData(data) => (
            Effect::PreventsPass,
            format!(
                "{data}. The disk faults did not reach those files, so move them to `{{data}}`. If they hold no data, list them under `not-data`"
            ),
        ),
        Limitation::UnusedDisks => (Effect::PreventsPassAfterWrites, UNUSED_DISKS.to_owned()),
        Limitation::UnknownReach => (Effect::Hides(Unseen::Data), UNKNOWN_REACH.to_owned()),
        Limitation::PossiblyUnreachedData(_) if has_unreached_data() => return None,
        Limitation::PossiblyUnreachedData(files) => (
            Effect::Hides(Unseen::Data),
            format!(
                "not checked: whether {} keeps data in {}, which the disk faults did not reach. A `kill` in the suite can show that. \
                 If those files hold no data, list them under `not-data`",
                files.node,
                visible(&files.paths.join(", "))
            ),
        ),
        Limitation::UntracedProcess => (Effect::Hides(Unseen::Deaths), UNTRACED_PROCESS.to_owned()),
        Limitation::SkippedLogs { bytes } => (
            Effect::Hides(Unseen::LogLines),
            format!(
                "the nodes wrote their logs faster than raftcheck can read them, so it skipped {} MB. Lower their log level",
                bytes.div_ceil(1_000_000)
            ),
        ),
        Limitation::StallsInStrippedFile => (Effect::Hides(Unseen::Functions), STRIPPED_FILE.to_owned()),
    })
}

fn effects(record: &RunRecord) -> impl Iterator<Item = (Effect<'_>, String)> {
    record.limitations.iter().filter_map(|limitation| effect(limitation, record))
}

/// The reasons of all limitations of the run that have this effect.
pub(crate) fn reasons<'r>(record: &'r RunRecord, wanted: Effect<'r>) -> impl Iterator<Item = String> {
    effects(record).filter_map(move |(effect, why)| (effect == wanted).then_some(why))
}

/// The reason of the first limitation of the run that has this effect.
pub(crate) fn reason(record: &RunRecord, wanted: Effect<'_>) -> Option<String> {
    reasons(record, wanted).next()
}

/// The disk of the host that may explain a loss of service, with the reason that the user gets if it does.
pub(crate) fn low_host_disk(record: &RunRecord) -> Option<(&LowDisk, String)> {
    effects(record).find_map(|(effect, why)| match effect {
        Effect::MayVoidLossOfService(disk) => Some((disk, why)),
        _ => None,
    })
}

/// Whether the checks of a run were dropped because a node may have failed at a breakpoint.
pub fn blames_breakpoints(record: &RunRecord) -> bool {
    reason(record, Effect::VoidsAllChecks(Remedy::NoBreakpoints)).is_some()
}

/// Whether the checks of a run were dropped because a disk or a layer was too small.
pub(crate) fn needs_higher_limit(record: &RunRecord) -> bool {
    reason(record, Effect::VoidsAllChecks(Remedy::HigherLimit)).is_some()
}

/// Whether a node has logged an EINTR that raftcheck may have caused.
pub fn blames_eintr(record: &RunRecord) -> bool {
    let is_logged =
        |known: &Limitation| matches!(known, Limitation::InterruptibleNode(node) if node.has_logged_eintr);
    record.limitations.iter().any(is_logged)
}

/// A remark in Chinese and in English, if the host did not allow a search for the data beyond the reach of disk faults.
pub fn unknown_reach(record: &RunRecord) -> Option<(&'static str, &'static str)> {
    let zh = "未检查磁盘故障是否触及了节点的全部数据。这需要 seccomp，并且不能设置 RAFTCHECK_TRACER=off";
    record.limitations.contains(&Limitation::UnknownReach).then_some((zh, UNKNOWN_REACH))
}

#[cfg(test)]
mod tests;
