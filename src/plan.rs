//! A plan: a suite with everything random drawn.
//!
//! Invariant: the plan is a value (`plan.json`), and running it needs nothing else of the suite file, its templates or
//! the generator of seeds. Each purpose has a random stream of its own, so that a fault added to a suite never shifts
//! what the clients ask for. The seed fixes the plan, not the scheduling of the kernel.

use std::collections::{BTreeMap, BTreeSet};

use checker::params::Param;
use cluster::bridge::ONLY_CUTS;
use cluster::cluster::FailingDisk;
use cluster::network::NetworkKind;
use nemesis::claims::FaultId;
use nemesis::schedule::{self, Mix, MixEntry, Planned};
use nemesis::target::Target;
use rand::{Rng, RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;
use serde::{Deserialize, Serialize};

use crate::director::{Background, Cue, Cues, DirectorSettings, FaultTime, FinalReadMode};
use crate::moment::Moment;
use crate::script::model::Script;
use crate::shell;
use crate::suite::{FaultPlan, FaultStep, FaultUse, SCRIPTED, SEED, Suite, WHEN};

/// Acknowledged calls that end the warm-up, and after healing count as progress: those of a second, up to this.
const CALLS_MAX: u64 = 20;
/// A cluster that has not acknowledged those by then cannot be tested.
const WARM_UP_LIMIT_NS: u64 = 20_000_000_000;
/// The longest that the nodes may take to agree before the final state is read anyway.
const SETTLE_LIMIT_NS: u64 = 2_000_000_000;
/// How many writes a second the client tries that comes after the steps.
const LAST_CLIENT_RATE: f64 = 100.0;
/// The same after steps, where the nodes have little to catch up with; those that differ for good never agree.
const STEPS_SETTLE_LIMIT_NS: u64 = 300_000_000;
/// The longest that the final reads may take.
const FINAL_READS_LIMIT_NS: u64 = 10_000_000_000;

/// The longest wait for a moment, unless the suite says otherwise.
const WITHIN_NS: u64 = 1_000_000_000;

/// Everything about a run that is decided before it begins.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Plan {
    /// The version of this format.
    pub format: u32,
    /// The seed that everything below was drawn from.
    pub seed: u64,
    /// The suite, resolved.
    pub suite: Suite,
    /// The command that asked for it, without its seed, as a shell reads it: "raftcheck run suites/kill.yaml". It may be empty.
    pub command: String,
    /// The suite file as messages name it; none for a suite that was asked for in another way.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// The overrides of the command line, `name=value`.
    pub overrides: Vec<String>,
    /// The faults, in the order in which they are due.
    pub faults: Vec<Planned>,
    /// The fault that stays during recovery.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub permanent: Option<Planned>,
    /// In a replay: the targets that faults had in the recorded run, by the numbers of the faults.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub targets: BTreeMap<u64, Target>,
    /// Seeds of the random streams.
    pub streams: Streams,
    /// Whether the packets on the network are written down.
    #[serde(default)]
    pub packets: Packets,
    /// The evidence that the run must gather, beside the thresholds of its suite.
    #[serde(default)]
    pub demands: Demands,
}

/// The evidence that a run must gather. A search demands less of one episode than a gate does of its only run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Demands {
    /// An outage is confirmed on its own cluster: by waiting longer, and by a restart of all nodes.
    pub confirmed_outage: bool,
    /// Each node is called at the end, and named if it serves nothing.
    pub every_node: bool,
    /// The run is vacuous if a kind of fault could never be installed.
    pub every_fault: bool,
    /// The run is vacuous if the leader never changed.
    pub leader_change: bool,
}

/// Whether the packets on the network are written down.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Packets {
    /// No.
    #[default]
    Forgotten,
    /// To `network.pcapng` in the run directory.
    Captured,
}

/// One seed per purpose.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Streams {
    /// The seed of the clients' calls.
    pub workload: u64,
    /// The nodes' own randomness (election timeouts).
    pub nodes: u64,
    /// When which fault is due, and what it chooses.
    pub faults: u64,
}

impl Streams {
    fn of(seed: u64) -> Self {
        let stream = |purpose: u64| {
            let mut generator = ChaCha12Rng::seed_from_u64(seed);
            generator.set_stream(purpose);
            generator.next_u64()
        };
        Self { workload: stream(1), nodes: stream(2), faults: stream(3) }
    }
}

impl Plan {
    /// Draws the plan of a suite. `Err` says why its faults cannot be drawn.
    pub fn draw(suite: Suite, command: &str, overrides: &[String], seed: u64) -> Result<Self, String> {
        let streams = Streams::of(seed);
        let mut random = ChaCha12Rng::seed_from_u64(streams.faults);
        let mut in_order = |id: u64, used: &FaultUse| planned(id, used, suite.duration_ns, &mut random);
        let faults = match &suite.faults {
            Some(faults) if faults.mix.is_empty() => (0..)
                .zip(faults.all_steps().filter_map(FaultStep::fault))
                .map(|(id, used)| in_order(id, used))
                .collect(),
            Some(faults) => schedule::draw_in(
                faults.order,
                faults.first_ns,
                &mix(faults),
                suite.duration_ns,
                streams.faults,
            )?,
            None => Vec::new(),
        };
        let permanent = suite.faults.as_ref().and_then(|plan| plan.permanent.as_ref());
        let permanent = permanent.map(|used| in_order(faults.last().map_or(0, |last| last.id.0 + 1), used));
        Ok(Self {
            permanent,
            targets: BTreeMap::new(),
            format: crate::rundir::FORMAT,
            seed,
            command: command.to_owned(),
            file: None,
            overrides: overrides.to_vec(),
            suite,
            faults,
            streams,
            packets: Packets::default(),
            demands: Demands { confirmed_outage: true, ..Demands::default() },
        })
    }

    /// The numbers that the director needs.
    pub fn director_settings(&self) -> DirectorSettings {
        let suite = &self.suite;
        let faults = self.faults.iter().filter(|fault| !self.has_steps() && moment_of(fault).is_none());
        // A process starts no faster at a higher speed. So patience goes by the true time.
        let patience = |ns: u64| ns.saturating_mul(suite.system.speed.into());
        let calls = suite.workload.rate.map_or(CALLS_MAX, |rate| (rate as u64).clamp(1, CALLS_MAX));
        let alone = suite.workload.kind == SCRIPTED;
        DirectorSettings {
            clients: if alone { 1 } else { suite.workload.clients },
            rate: if alone { Some(LAST_CLIENT_RATE) } else { suite.workload.rate },
            warm_up: suite.warm_up_ns,
            // Where elections begin by steps only, nothing is acknowledged before the first of them.
            warm_up_calls: if suite.script.is_some() { 0 } else { calls },
            warm_up_limit: suite.warm_up_ns.saturating_add(patience(WARM_UP_LIMIT_NS)),
            // Steps end by themselves.
            duration: if suite.script.is_some() { u64::MAX / 4 } else { suite.duration_ns },
            faults: faults.map(time_of).collect(),
            quiesce: patience(suite.quiesce_ns),
            recovery_calls: if alone { 1 } else { calls },
            settle_limit: patience(match self.convergence_ns() {
                Some(ns) => ns,
                None if suite.script.is_some() || self.has_steps() => STEPS_SETTLE_LIMIT_NS,
                None => SETTLE_LIMIT_NS,
            }),
            final_reads: self.final_reads(),
            final_reads_limit: patience(match suite.system.described {
                // Some stores need long until a node that was killed serves again.
                Some(_) => FINAL_READS_LIMIT_NS.max(suite.quiesce_ns),
                None => FINAL_READS_LIMIT_NS,
            }),
            background: if alone { Background::Nobody } else { Background::Clients },
        }
    }

    /// Whether the faults follow one another as steps.
    pub fn has_steps(&self) -> bool {
        self.suite.faults.as_ref().is_some_and(|faults| !faults.steps.is_empty())
    }

    /// The faults that wait for more than the clock.
    pub fn cues(&self) -> Cues {
        let Some(plan) = &self.suite.faults else { return Cues::default() };
        let mut cues =
            Cues::new(plan.within_ns.unwrap_or(WITHIN_NS), self.permanent.as_ref().map(|fault| fault.id.0));
        if self.has_steps() {
            let mut faults = self.faults.iter().map(time_of);
            cues.set_steps(
                plan.all_steps()
                    .filter_map(|step| match step {
                        FaultStep::Fault(_) => faults.next().map(Cue::Fault),
                        FaultStep::Delay(ns) => Some(Cue::Delay(*ns)),
                        FaultStep::Wait(moment) => Some(Cue::Wait(*moment)),
                    })
                    .collect(),
            );
        }
        for fault in &self.faults {
            if let Some(moment) = moment_of(fault) {
                cues.add(moment, time_of(fault));
            }
        }
        cues
    }

    /// The time in which the nodes of an eventually consistent store promise to agree.
    fn convergence_ns(&self) -> Option<u64> {
        self.suite.system.described.as_ref()?.converges_ns
    }

    fn final_reads(&self) -> FinalReadMode {
        let system = &self.suite.system;
        let has_registers =
            system.described.as_ref().is_none_or(|store| store.has("write") && store.has("read"));
        // The checks of other workloads know no registers.
        let kind = workloads::find(&self.suite.workload.kind);
        let is_key_value = kind.is_none_or(|kind| kind.checks.contains(&"lost-commits"));
        match self.convergence_ns() {
            Some(_) => FinalReadMode::AtEachNode(system.nodes.into()),
            None if has_registers && is_key_value => FinalReadMode::WithWrites,
            None => FinalReadMode::Plain,
        }
    }

    /// The disks that the faults need; `None` if a plain directory does.
    pub fn disk(&self) -> Option<FailingDisk> {
        let script = self.suite.script.as_ref();
        let steps = script.map(Script::faults).unwrap_or_default();
        let uses = self.suite.faults.iter().flat_map(|faults| faults.uses()).chain(steps);
        let lost = script.is_some_and(Script::loses_power).then(FailingDisk::default);
        let needed = uses.filter_map(|one| (nemesis::faults::find(&one.fault)?.needs)(&one.settings).disk);
        needed.chain(lost).reduce(FailingDisk::and)
    }

    /// Whether a command line names this plan. If none does, as in a hunt or a replay, only its run directory can reproduce it.
    pub fn has_command(&self) -> bool {
        !self.command.is_empty()
    }

    /// The command that draws and runs the same plan again. It can be pasted into a shell.
    pub fn reproduce(&self) -> String {
        let sets: String = self.overrides.iter().map(|set| format!(" --set {}", shell::quote(set))).collect();
        format!("REPRODUCE WITH: {} --seed {}{sets}", self.command, self.seed)
    }
}

/// Why the network of the suite cannot do what its faults need; `None` if it can.
pub fn network_lacks(suite: &Suite) -> Option<String> {
    if suite.system.network == NetworkKind::Switch {
        return None;
    }
    let steps = suite.script.as_ref().map(Script::faults).unwrap_or_default();
    let uses = suite.faults.iter().flat_map(|faults| faults.uses()).chain(steps);
    let makes_lines_bad = |one: &&FaultUse| {
        nemesis::faults::find(&one.fault).is_some_and(|kind| (kind.needs)(&one.settings).bad_lines)
    };
    let mut names: BTreeSet<&str> = uses.filter(makes_lines_bad).map(|one| one.fault.as_str()).collect();
    if suite.script.as_ref().is_some_and(Script::loses_power) {
        names.insert("power-failure");
    }
    let names: Vec<&str> = names.into_iter().collect();
    (!names.is_empty()).then(|| format!("the suite injects {}, and {ONLY_CUTS}", names.join(", ")))
}

fn time_of(fault: &Planned) -> FaultTime {
    FaultTime { id: fault.id.0, at: fault.at_ns, lasts: fault.for_ns }
}

/// The moment that a fault of a mix waits for.
pub fn moment_of(fault: &Planned) -> Option<Moment> {
    match fault.params.0.get(WHEN)? {
        Param::Text(name) => Moment::named(name),
        _ => None,
    }
}

/// Draws the length and the seed of a fault that has no time of its own.
fn planned(id: u64, used: &FaultUse, duration_ns: u64, random: &mut ChaCha12Rng) -> Planned {
    let mut params = nemesis::faults::find(&used.fault)
        .map(|kind| crate::suite::defaults(kind.settings))
        .unwrap_or_default();
    let for_ns = match used.settings.0.get("for") {
        Some(Param::Range(low, high)) => random.random_range(*low..=*high),
        _ if params.0.contains_key("for") => duration_ns,
        _ => 0,
    };
    let seed = match used.settings.0.get(SEED) {
        Some(Param::Count(seed)) => *seed,
        _ => random.next_u64(),
    };
    params.0.extend(used.settings.0.clone());
    Planned { id: FaultId(id), at_ns: 0, for_ns, kind: used.fault.clone(), params, seed }
}

fn mix(faults: &FaultPlan) -> Mix {
    let entry = |fault: &FaultUse| MixEntry {
        kind: fault.fault.clone(),
        params: fault.settings.clone(),
        weight: fault.weight,
    };
    Mix { every_ns: faults.every_ns, entries: faults.mix.iter().map(entry).collect() }
}

#[cfg(test)]
mod tests {
    use super::{Plan, Streams};

    fn settings(source: &str) -> crate::director::DirectorSettings {
        let suite = crate::suite::read("x.yaml", source.as_bytes(), &[], &crate::suite::vocabulary());
        let suite = suite.unwrap_or_else(|problems| panic!("{problems}"));
        Plan::draw(suite, "raftcheck run x.yaml", &[], 1).expect("it can be drawn").director_settings()
    }

    #[test]
    fn steps_wait_for_no_calls_of_the_clients_beside_them() {
        let head = "version: 1\nname: x\nsystem: { use: raftkv, nodes: 3 }\nworkload: { kind: register }\n";
        let steps = settings(&format!("{head}steps:\n  - campaign: n1\n"));
        assert_eq!((steps.warm_up, steps.warm_up_calls), (0, 0));
        let stated = settings(&format!("{head}warm-up: 300ms\nsteps:\n  - campaign: n1\n"));
        assert_eq!((stated.warm_up, stated.warm_up_calls), (300_000_000, 0));
        let planned = settings(&format!(
            "{head}duration: 10s\nfaults: {{ every: 2s..4s, mix: [{{ kill: {{ target: leader, for: 500ms }} }}] }}\n"
        ));
        assert!(planned.warm_up_calls > 0);
    }

    #[test]
    fn streams_differ_from_each_other_and_between_seeds() {
        let streams = Streams::of(7);
        assert_eq!(streams, Streams::of(7));
        assert_ne!(streams.workload, streams.nodes);
        assert_ne!(streams.nodes, streams.faults);
        assert_ne!(streams.workload, Streams::of(8).workload);
    }
}
