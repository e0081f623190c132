//! Disks that fail or are slow while their nodes run.

use cluster::control::ClusterControl;
use cluster::disk::{DiskFault, DiskStats, Wait};
use serde::{Deserialize, Serialize};
use stores::ids::list;
use stores::system::{BoxFuture, NodeId};

use super::family::{Before, Family, Undoing};
use crate::moves::{AfterExit, bring_back};
use crate::outcome::{Effect, Injection, Installed, NotUndone, Undone};

/// A fault of the disks of nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultyDisks {
    pub nodes: Vec<NodeId>,
    pub trouble: DiskFault,
}

impl FaultyDisks {
    /// Whether the disks do everything right, only late.
    pub(super) fn is_only_slow(&self) -> bool {
        !stops_writing(&self.trouble) && self.trouble.flip_ppm == 0
    }

    /// Whether nothing fails but reads. Most programs read their files only when they start.
    pub(super) fn fails_only_reads(&self) -> bool {
        let DiskFault { read_error_ppm, errors_max, .. } = self.trouble;
        self.trouble == DiskFault { read_error_ppm, errors_max, ..DiskFault::default() }
    }
}

impl Family for FaultyDisks {
    fn describe(&self) -> String {
        format!("{}: {}", list(&self.nodes), in_words(&self.trouble))
    }

    fn describe_after(&self, fault: &str) -> String {
        let is_only_full =
            self.trouble.full && DiskFault { full: false, ..self.trouble } == DiskFault::default();
        if fault == "disk-full" && is_only_full { list(&self.nodes) } else { self.describe() }
    }

    fn processes(&self) -> &[NodeId] {
        &self.nodes
    }

    fn takes_out(&self) -> usize {
        if stops_writing(&self.trouble) { self.nodes.len() } else { 0 }
    }

    fn may_crash_late(&self) -> bool {
        self.trouble.gives_errors()
    }

    fn before(&self, control: &dyn ClusterControl) -> Before {
        Before { disks: counters(&self.nodes, control), ..Before::default() }
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(async { install(self, control) })
    }

    fn effect(&self, before: &Before, control: &dyn ClusterControl) -> Effect {
        let waiting = |node: &NodeId| control.disk(*node).map_or(0, |disk| disk.waiting);
        effect(before, &counters(&self.nodes, control), self.nodes.iter().map(waiting).sum())
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(undo(&self.nodes, control))
    }
}

/// Gives the disks their fault.
fn install(disks: &FaultyDisks, control: &dyn ClusterControl) -> Injection {
    let mut effective = None;
    for (done, node) in disks.nodes.iter().enumerate() {
        match control.set_disk(*node, disks.trouble) {
            Ok(instant) => effective = Some(instant),
            Err(error) if error.did_nothing() && done == 0 => {
                return Injection::Skipped(error.to_string());
            }
            Err(error) => return Injection::Indeterminate(format!("{node}: {error}")),
        }
    }
    let proof = format!("the disks of {} obey", list(&disks.nodes));
    Injection::Installed(Installed { proof, effective })
}

/// Whether this fault may take a node out of service. A node that can make nothing durable acknowledges
/// nothing, and is right to stop. A slow disk only delays it, and a flipped bit is noticed at the next start,
/// if at all.
fn stops_writing(fault: &DiskFault) -> bool {
    fault.gives_errors() || [fault.sync_wait, fault.read_wait].contains(&Wait::Held)
}

fn counters(nodes: &[NodeId], control: &dyn ClusterControl) -> Vec<DiskStats> {
    nodes.iter().map(|node| control.disk(*node).unwrap_or_default().stats).collect()
}

/// Reads one counter of a disk.
type DiskCounter = fn(&DiskStats) -> u64;

/// The effects of a faulty disk on requests: a description and a counter for each.
const ANSWERS: [(&str, DiskCounter); 8] = [
    ("syncs failed with EIO", |stats| stats.sync_errors),
    ("writes failed with EIO", |stats| stats.write_errors),
    ("reads failed with EIO", |stats| stats.read_errors),
    ("requests failed with ENOSPC", |stats| stats.no_space),
    ("requests failed with EROFS", |stats| stats.read_only),
    ("writes stored with a wrong bit", |stats| stats.flipped),
    ("syncs made to wait", |stats| stats.syncs_waited),
    ("reads made to wait", |stats| stats.reads_waited),
];

fn effect(before: &Before, now: &[DiskStats], waiting: u64) -> Effect {
    let earlier = |index: usize| before.disks.get(index).copied().unwrap_or_default();
    let since = |count: DiskCounter| -> u64 {
        let disks = now.iter().enumerate();
        disks.map(|(index, stats)| count(stats).saturating_sub(count(&earlier(index)))).sum()
    };
    let mut seen: Vec<String> = ANSWERS
        .iter()
        .map(|(word, count)| (since(*count), word))
        .filter(|(count, _)| *count > 0)
        .map(|(count, word)| format!("{count} {word}"))
        .collect();
    if waiting > 0 {
        seen.push(format!("{waiting} of them until the end"));
    }
    if seen.is_empty() {
        let asked = since(|stats| stats.writes + stats.reads + stats.syncs);
        return Effect::None(format!("none of the {asked} requests to the disk was touched"));
    }
    Effect::Seen(seen.join(", "))
}

fn in_words(fault: &DiskFault) -> String {
    let share =
        |ppm: u32, what: &str| (ppm > 0).then(|| format!("{} % of {what}", f64::from(ppm) / 10_000.0));
    let wait = |wait: Wait, what: &str| match wait {
        Wait::None => None,
        Wait::For(us) => Some(format!("{what} {} ms later", f64::from(us) / 1000.0)),
        Wait::Held => Some(format!("{what} held")),
    };
    let parts = [
        share(fault.sync_error_ppm, "syncs fail"),
        share(fault.write_error_ppm, "writes fail"),
        share(fault.read_error_ppm, "reads fail"),
        share(fault.flip_ppm, "writes stored wrong"),
        fault.full.then(|| "disk full".to_owned()),
        fault.read_only.then(|| "disk read-only".to_owned()),
        wait(fault.sync_wait, "syncs"),
        wait(fault.read_wait, "reads"),
    ];
    let parts: Vec<String> = parts.into_iter().flatten().collect();
    if parts.is_empty() { "a sound disk".to_owned() } else { parts.join(", ") }
}

/// Makes the disks sound, and starts the nodes that the fault has ended.
async fn undo(nodes: &[NodeId], control: &dyn ClusterControl) -> Result<Undone, NotUndone> {
    let mut effective = None;
    for node in nodes {
        let released = control.set_disk(*node, DiskFault::default());
        effective = Some(released.map_err(|error| format!("{node}: {error}"))?);
    }
    let undone = bring_back(nodes, AfterExit::StartWhole, control).await?;
    Ok(Undone { effective, ..undone })
}
