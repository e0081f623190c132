//! Finds resources of the nodes that grow steadily over repeated cycles of one fault.
//!
//! A *cycle* lasts from one injection to the next, and only the lowest count within it matters. The counts of all nodes that ran
//! throughout are added up, so that the resources of a leader do not seem to grow when another node takes over.
//! Invariant: a leak is a remark, and fails a run only through the measure `leaks`. Growth that a warm-up, a connection pool, a
//! growing log or a garbage collector can explain is not reported. Neither is growth that has ended before the run did, as that of a
//! bounded cache.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use checker::history::visible;
use checker::params::Param;
use nemesis::traits::{self, Silence};
use rundir::plan::Plan;
use rundir::{FaultSpan, MemorySample, Nanos, Phase, ResourceUsage};
use serde::{Deserialize, Serialize};
use suite::Suite;

use super::evidence::RecordedRun;

/// The cycles that are needed after the first one, which is the warm-up.
const CYCLES_MIN: usize = 8;
/// The number of cycles that are needed after the warm-up to judge resources that come from pools, which take
/// long to fill.
const POOLED_CYCLES_MIN: usize = 24;
/// Each node may open a few descriptors late, such as the pipes of an event loop.
const LATE_DESCRIPTORS: u64 = 5;
/// A node that has opened this many descriptors may have stopped growing only because it has reached its limit.
const EXHAUSTING_DESCRIPTORS: u64 = 512;
const MIB: u64 = 1 << 20;
/// The memory that a store may keep for each write, beside copies of its value.
const BYTES_PER_WRITE: u64 = 16 << 10;
const COPIES_OF_VALUES: u64 = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Resource {
    /// File descriptors other than sockets. The first descriptor of each existing file is left out, because logs grow.
    Descriptors,
    Sockets,
    Threads,
    Memory,
}

impl Resource {
    pub const ALL: [Self; 4] = [Self::Descriptors, Self::Sockets, Self::Threads, Self::Memory];

    pub fn name(self) -> &'static str {
        match self {
            Self::Descriptors => "file descriptors",
            Self::Sockets => "sockets",
            Self::Threads => "threads",
            Self::Memory => "memory",
        }
    }
}

/// Whether a run of this plan may have enough cycles of one fault. Only the order of steps is known beforehand.
pub fn may_show_leaks(plan: &Plan) -> bool {
    let mut series = plan.faults.chunk_by(|one, next| one.kind == next.kind);
    plan.suite.script.is_some() || !plan.has_steps() || series.any(|series| series.len() > CYCLES_MIN)
}

/// The search for leaks in one run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeakCheck {
    /// The resources for which the run had enough suitable cycles.
    pub checked: Vec<Resource>,
    pub found: Vec<Leak>,
    /// The fault that was repeated, and how many of its cycles were compared.
    #[serde(default)]
    pub fault: String,
    #[serde(default)]
    pub cycles: u64,
}

/// The steady growth of one resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Leak {
    pub resource: Resource,
    /// The nodes on which it grew.
    pub nodes: Vec<String>,
    /// The fault that was repeated.
    pub fault: String,
    /// The growth on all those nodes together. Memory is in bytes.
    pub growth: u64,
    /// The cycles and the leader changes during that growth.
    pub cycles: u64,
    pub elections: u64,
}

impl Leak {
    /// The growth with its rate, for people.
    pub fn sentence(&self) -> String {
        let amount = |value: f64, decimals: usize| match self.resource {
            Resource::Memory => format!("{:.1} MiB", value / MIB as f64),
            _ => format!("{value:.decimals$}"),
        };
        let has_elections = self.elections.saturating_mul(2) > self.cycles;
        let (cause, unit, count) = if has_elections {
            ("elections", "election", self.elections)
        } else {
            ("faults", "cycle", self.cycles)
        };
        let rate = self.growth as f64 / count.max(1) as f64 / self.nodes.len().max(1) as f64;
        let sentence = format!(
            "the {} of {} {} with the {cause}, by {} per {unit} and node ({} in all over {} cycles of `{}`)",
            self.resource.name(),
            self.nodes.join(", "),
            if self.resource == Resource::Memory { "grows" } else { "grow" },
            amount(rate, 1),
            amount(self.growth as f64, 0),
            self.cycles,
            self.fault
        );
        visible(&sentence).into_owned()
    }
}

impl LeakCheck {
    pub(super) fn remarks(&self) -> impl Iterator<Item = String> {
        self.found.iter().map(|leak| {
            format!("possible leak: {}. A cache or a pool that is still filling looks the same, until more cycles show its bound", leak.sentence())
        })
    }
}

/// `None` if no node ran through enough cycles of one fault.
pub(super) fn check(suite: &Suite, recorded: &RecordedRun) -> Option<LeakCheck> {
    let record = recorded.record.as_ref()?;
    let injected: Vec<&FaultSpan> = recorded.faults.spans.iter().filter(|span| span.was_injected()).collect();
    let series = injected.chunk_by(|one, next| one.kind == next.kind).max_by_key(|series| series.len())?;
    let last_start = series.last()?.start;
    if series.len() <= CYCLES_MIN {
        return None;
    }
    // The last cycle ends with the next fault, or when the run begins to settle.
    let settling = record.phases.iter().filter(|phase| phase.phase >= Phase::Settling).map(|phase| phase.at);
    let end = injected.iter().map(|span| span.start).chain(settling).filter(|at| *at > last_start).min();
    let writes = recorded.history.operations().filter(|call| workloads::is_write(call.op)).count() as u64;
    let audit_writes = suite.audit.as_ref().map_or(0.0, |audit| audit.rate * last_start as f64 / 1e9) as u64;
    let repetition = Repetition {
        fault: series[0].kind.clone(),
        starts: series.iter().map(|span| span.start).collect(),
        end: end.unwrap_or(Nanos::MAX),
        elections: record.leaders.iter().flatten().map(|leader| leader.at).collect(),
        has_lost_packets: injected.iter().any(|span| span.start <= last_start && loses_packets(&span.kind)),
        client_connections: suite.workload.clients as u64 * u64::from(suite.system.nodes),
        stored_bytes: (writes.saturating_add(audit_writes).saturating_mul(BYTES_PER_WRITE))
            .saturating_add(recorded.history.bytes() as u64 * COPIES_OF_VALUES),
        has_large_values: matches!(suite.workload.settings.0.get("value-size"), Some(Param::Count(1..))),
    };
    repetition.check(recorded.memory_samples())
}

/// Whether a node may never learn that its peer has closed a connection. The socket and its thread then stay until a timeout.
fn loses_packets(fault: &str) -> bool {
    fault == traits::CRASH_AT
        || traits::of(fault)
            .is_none_or(|fault| fault.acts_on_links || fault.silences_target == Some(Silence::PoweredOff))
}

/// Consecutive injections of one kind of fault, and what else may make the nodes grow meanwhile.
struct Repetition {
    fault: String,
    starts: Vec<Nanos>,
    /// The end of the last cycle.
    end: Nanos,
    /// When another node took the lead.
    elections: Vec<Nanos>,
    has_lost_packets: bool,
    /// The most connections that the clients keep open.
    client_connections: u64,
    /// The memory that one node may need for the data of the run.
    stored_bytes: u64,
    /// The history has only the short form of such values, and a store needs more memory for them than most leaks do.
    has_large_values: bool,
}

/// The lowest counts of one node in one cycle.
#[derive(Clone, Copy)]
struct Lows {
    /// `None` if the node was restarted within the cycle.
    pid: Option<i32>,
    descriptors: u64,
    sockets: u64,
    threads: u64,
    resident: u64,
    allocated: u64,
}

impl Lows {
    fn new(usage: ResourceUsage, resident: u64) -> Self {
        Self {
            pid: Some(usage.pid),
            descriptors: usage.descriptors.saturating_sub(usage.sockets).saturating_sub(usage.files),
            sockets: usage.sockets,
            threads: usage.threads,
            resident,
            allocated: usage.allocated,
        }
    }

    fn lower_to(&mut self, other: Self) {
        *self = Self {
            pid: if self.pid == other.pid { self.pid } else { None },
            descriptors: self.descriptors.min(other.descriptors),
            sockets: self.sockets.min(other.sockets),
            threads: self.threads.min(other.threads),
            resident: self.resident.min(other.resident),
            allocated: self.allocated.min(other.allocated),
        };
    }
}

/// A cycle that has samples.
struct Cycle {
    /// The index of the injection that began this cycle.
    number: usize,
    nodes: BTreeMap<String, Lows>,
}

/// Cycles, and the nodes that ran through all of them without a restart.
struct Stretch<'a> {
    cycles: &'a [Cycle],
    nodes: Vec<&'a str>,
}

impl<'a> Stretch<'a> {
    /// The longest series of cycles in which some node was not restarted, without its first cycle, which is
    /// the warm-up.
    fn longest(all: &'a [Cycle]) -> Option<Self> {
        let pid = |cycle: &Cycle, node: &str| cycle.nodes.get(node).and_then(|lows| lows.pid);
        let is_same_life = |one: &Cycle, next: &Cycle, node: &str| {
            pid(one, node).is_some() && pid(one, node) == pid(next, node)
        };
        // A life of a node is a series of cycles in which it has kept its process id.
        let names = all.first()?.nodes.keys().chain(all.last()?.nodes.keys());
        let lives = names.flat_map(|node| all.chunk_by(move |one, next| is_same_life(one, next, node)));
        let (first, cycles) = lives.max_by_key(|life| life.len())?.split_first()?;
        let has_run_through = |node: &&str| cycles.iter().all(|cycle| is_same_life(first, cycle, node));
        Some(Self { cycles, nodes: first.nodes.keys().map(String::as_str).filter(has_run_through).collect() })
    }

    fn quarters(&self) -> [&'a [Cycle]; 4] {
        let length = self.cycles.len();
        [0, 1, 2, 3].map(|quarter| &self.cycles[length * quarter / 4..length * (quarter + 1) / 4])
    }

    /// The lowest sum of a count over these nodes, in each quarter.
    fn lows(&self, nodes: &[&str], count: fn(&Lows) -> u64) -> [u64; 4] {
        self.quarters().map(|quarter| lowest_sum(quarter, nodes, count))
    }

    /// Whether a count has still risen by more than `noise` within the last fifth of the cycles.
    fn grows_at_the_end(&self, count: fn(&Lows) -> u64, noise: u64) -> bool {
        let length = self.cycles.len();
        let low = |from: usize| lowest_sum(&self.cycles[length - from..], &self.nodes, count);
        low(2) > low((length / 5).max(4)).saturating_add(noise)
    }

    /// The growth of a count, if it rises by `step_min` from each quarter to the next, and does not level off.
    fn steady_growth(&self, count: fn(&Lows) -> u64, step_min: u64) -> Option<u64> {
        let lows = self.lows(&self.nodes, count);
        let steps = [1, 2, 3].map(|quarter| lows[quarter].saturating_sub(lows[quarter - 1]));
        let is_steady = steps.iter().all(|step| *step >= step_min) && steps[2] >= steps[0].div_ceil(2);
        is_steady.then(|| steps.iter().sum())
    }
}

fn lowest_sum(cycles: &[Cycle], nodes: &[&str], count: fn(&Lows) -> u64) -> u64 {
    let sum = |cycle: &Cycle| {
        nodes.iter().filter_map(|node| cycle.nodes.get(*node)).map(count).fold(0, u64::saturating_add)
    };
    cycles.iter().map(sum).min().unwrap_or(0)
}

impl Repetition {
    fn check(&self, samples: impl IntoIterator<Item = MemorySample>) -> Option<LeakCheck> {
        let cycles = self.cycles(samples);
        let stretch = Stretch::longest(&cycles).filter(|stretch| stretch.cycles.len() >= CYCLES_MIN)?;
        let has_filled_pools = stretch.cycles.len() >= POOLED_CYCLES_MIN;
        let has_settled_connections = has_filled_pools && !self.has_lost_packets;
        // With a process for each connection, those that linger or fill a pool bring their own descriptors and memory.
        let grows = |count: fn(&Lows) -> u64| stretch.steady_growth(count, 1).is_some();
        if !has_settled_connections && grows(|lows| lows.sockets) && grows(|lows| lows.threads) {
            return None;
        }
        let can_check = |resource: &Resource| match resource {
            Resource::Descriptors => true,
            Resource::Sockets | Resource::Threads => has_settled_connections,
            Resource::Memory => has_filled_pools && !self.has_large_values,
        };
        let checked: Vec<Resource> = Resource::ALL.into_iter().filter(can_check).collect();
        let found = checked.iter().filter_map(|resource| self.leak(*resource, &stretch)).collect();
        Some(LeakCheck { checked, found, fault: self.fault.clone(), cycles: stretch.cycles.len() as u64 })
    }

    fn cycles(&self, samples: impl IntoIterator<Item = MemorySample>) -> Vec<Cycle> {
        let mut cycles: BTreeMap<usize, BTreeMap<String, Lows>> = BTreeMap::new();
        for sample in samples.into_iter().filter(|sample| sample.t < self.end) {
            let Some(number) = self.starts.partition_point(|start| *start <= sample.t).checked_sub(1) else {
                continue;
            };
            for (node, usage) in sample.usage {
                let Some(resident) = sample.resident.get(&node) else { continue };
                let lows = Lows::new(usage, *resident);
                cycles.entry(number).or_default().entry(node).or_insert(lows).lower_to(lows);
            }
        }
        cycles.into_iter().map(|(number, nodes)| Cycle { number, nodes }).collect()
    }

    fn leak(&self, resource: Resource, stretch: &Stretch<'_>) -> Option<Leak> {
        debug_assert!(stretch.cycles.len() >= CYCLES_MIN, "each quarter needs cycles");
        // The least growth is one for every second cycle, or 1 MiB for each.
        let quarter = stretch.cycles.len() as u64 / 4;
        let step_min = if resource == Resource::Memory { quarter * MIB } else { quarter.div_ceil(2) };
        let count: fn(&Lows) -> u64 = match resource {
            Resource::Descriptors => |lows| lows.descriptors,
            Resource::Sockets => |lows| lows.sockets,
            Resource::Threads => |lows| lows.threads,
            Resource::Memory => |lows| lows.resident,
        };
        let explained = match resource {
            Resource::Descriptors => LATE_DESCRIPTORS,
            Resource::Sockets | Resource::Threads => self.client_connections,
            Resource::Memory => self.stored_bytes.saturating_mul(stretch.nodes.len() as u64),
        };
        // The memory of a node that leaks nothing still grows by a page now and then.
        let noise = if resource == Resource::Memory { MIB } else { 0 };
        let growth_of = |nodes: &[&str]| {
            let [first, .., last] = stretch.lows(nodes, count);
            last.saturating_sub(first)
        };
        let is_exhausted = matches!(resource, Resource::Descriptors | Resource::Sockets)
            && stretch.nodes.iter().any(|node| growth_of(&[*node]) >= EXHAUSTING_DESCRIPTORS);
        let growth = match stretch.steady_growth(count, step_min) {
            Some(growth) if stretch.grows_at_the_end(count, noise) => growth,
            // Growth that levels off is no leak, unless a node may have run out of descriptors.
            _ if is_exhausted => growth_of(&stretch.nodes),
            _ => return None,
        };
        if growth <= explained {
            return None;
        }
        // A garbage-collected heap is reserved in advance and then fills up, and a mapped file is not
        // allocated at all. So the allocated memory must grow as well.
        if resource == Resource::Memory
            && stretch.steady_growth(|lows| lows.allocated, step_min).is_none_or(|bytes| bytes <= explained)
        {
            return None;
        }
        let has_grown = |node: &&&str| growth_of(&[**node]) > noise;
        let [first, .., last] = stretch.quarters().map(|quarter| quarter[0].number);
        let during = self.starts[first]..self.starts[last];
        Some(Leak {
            resource,
            nodes: stretch.nodes.iter().filter(has_grown).map(|node| (*node).to_owned()).collect(),
            fault: self.fault.clone(),
            growth,
            cycles: (last - first) as u64,
            elections: self.elections.iter().filter(|at| during.contains(at)).count() as u64,
        })
    }
}
