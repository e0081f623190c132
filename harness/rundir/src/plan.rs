//! A plan: a suite with everything random drawn.
//!
//! Invariant: the plan is a value (`plan.json`), and running it needs nothing else of the suite file, its templates or
//! the generator of seeds. Each purpose has a random stream of its own, so that a fault added to a suite never shifts
//! what the clients ask for. The seed fixes the plan, not the scheduling of the kernel.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use checker::params::{Param, Params};
use cluster::bridge::ONLY_CUTS;
use cluster::cluster::FailingDisk;
use cluster::network::{NO_TAP, NetworkKind};
use cluster::stalls::StallMeans;
use events::moment::Moment;
use nemesis::claims::FaultId;
use nemesis::schedule::{self, Mix, MixEntry, Planned};
use nemesis::target::Target;
use rand::{Rng, RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;
use script::model::Script;
use serde::{Deserialize, Serialize};
use suite::{FaultPlan, FaultStep, FaultUse, SCRIPTED, SEED, Suite, SystemUse, WHEN};
use util::exit::Failure;
use util::{files, shell};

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
    /// The words after the `--` of that command: the program that ran beside the faults. A replay does not run it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub beside: Option<String>,
    /// The suite file as messages name it; none for a suite that was asked for in another way.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// The overrides of the command line, `name=value`.
    pub overrides: Vec<String>,
    /// If the suite has several versions of the store: what each reports or consists of, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub versions: BTreeMap<String, String>,
    /// The faults, in the order in which they are due.
    pub faults: Vec<Planned>,
    /// The fault that stays during recovery.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub permanent: Option<Planned>,
    /// In a replay: the targets that faults had in the recorded run, by the numbers of the faults.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub targets: BTreeMap<u64, Target>,
    pub streams: Streams,
    #[serde(default)]
    pub packets: Packets,
    /// The evidence that the run must gather, beside the thresholds of its suite.
    #[serde(default)]
    pub demands: Demands,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copy: Option<StartCopy>,
    /// The folder that gets the files of the nodes and the record of the audit at the end, for a later run to start from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub save_files_to: Option<PathBuf>,
    /// With this, the run notes which functions of the store it reaches. The file has those that earlier runs have reached, if it exists.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub covered_functions: Option<PathBuf>,
}

/// A folder with the data of a cluster that was started and prepared, and has served no client. It only saves time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StartCopy {
    /// The run makes it, and does nothing else.
    Make(PathBuf),
    /// The nodes begin with it.
    Use(PathBuf),
}

/// The evidence that a run must gather. A search demands less of one episode than a gate does of its only run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Demands {
    /// An outage is confirmed on its own cluster: by waiting longer, and by a restart of all nodes.
    pub confirmed_outage: bool,
    /// A node that serves nothing at the end is awaited and named even if it has an excuse. Without an excuse, it also gets a restart.
    pub every_node: bool,
    /// A silent node is restarted once even if it has an excuse.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub restart_of_silent_nodes: bool,
    /// The run is vacuous if a kind of fault could never be installed.
    pub every_fault: bool,
    /// The run is vacuous if the leader never changed.
    pub leader_change: bool,
    /// The run is vacuous unless a call that was sent again under its id got an answer.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub answered_retry: bool,
    /// The record lists the crash points, also if no fault needs them.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub crash_points: bool,
    /// `hunt` has kept the suite. The run is not vacuous if a fix has removed its crash point or its moment.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_kept_suite: bool,
    /// `hunt` has added the audit. If that has nothing to judge, the other checks still give a verdict, as in a kept suite.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub may_lack_audit: bool,
    /// The gate has added the run by itself. If it is vacuous, the gate says so and can still pass.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_optional: bool,
    /// The run answers a question of `ask`. Any outcome is an answer, so it fails no summary of its folder.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_question: bool,
    /// The status and the logs of the nodes are polled less often. In an episode with few calls, the polls cost more than the calls.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub polls_seldom: bool,
}

impl Demands {
    /// A run whose outage is a verdict, as in `up`.
    pub fn verdict() -> Self {
        Self { confirmed_outage: true, ..Self::default() }
    }

    /// The run of a suite in `raftcheck run`, which must not pass without evidence.
    pub fn gate(needs_leader_change: bool) -> Self {
        Self { every_node: true, every_fault: true, leader_change: needs_leader_change, ..Self::verdict() }
    }

    /// Like [`Self::gate`], for a suite that a hunt has kept. It has all faults of its episode, also those that were skipped then.
    pub fn gate_of_kept_suite(needs_leader_change: bool) -> Self {
        Self { every_fault: false, is_kept_suite: true, ..Self::gate(needs_leader_change) }
    }

    /// A kept suite that runs to show whether its bug is fixed.
    pub fn retest() -> Self {
        Self { is_kept_suite: true, ..Self::verdict() }
    }

    /// An episode of a hunt that has the faults of the user's suite.
    pub fn written_episode() -> Self {
        Self { every_fault: true, ..Self::verdict() }
    }

    /// An episode whose faults the hunt has drawn from its patterns.
    pub fn drawn_episode(lists_crash_points: bool) -> Self {
        Self { may_lack_audit: true, crash_points: lists_crash_points, ..Self::verdict() }
    }

    /// A run that measures a time or a failure rate. Neither depends on what would have ended an outage.
    pub fn measurement(lists_crash_points: bool) -> Self {
        Self { crash_points: lists_crash_points, ..Self::default() }
    }

    /// A run of `ask` or `profile`.
    pub fn question() -> Self {
        Self { is_question: true, ..Self::default() }
    }

    /// The run without faults that the rows of a question are compared with.
    pub fn control() -> Self {
        Self { every_node: true, ..Self::question() }
    }

    /// A row of a question about any store. An operator wants to know whether a restart helps.
    pub fn row() -> Self {
        Self { confirmed_outage: true, restart_of_silent_nodes: true, ..Self::control() }
    }

    /// For a part of this run, which cannot gather the evidence that was demanded of the whole.
    pub fn of_part(self) -> Self {
        Self { every_fault: false, leader_change: false, answered_retry: false, ..self }
    }

    /// For a repetition that only counts outages, whatever would have ended them.
    pub fn of_repetition(self) -> Self {
        Self { confirmed_outage: false, ..self }
    }
}

/// Whether the packets on the network are written down.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Packets {
    /// The packets are not written down.
    #[default]
    Forgotten,
    /// The packets go to `network.pcapng` in the run directory.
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
    fn new(seed: u64) -> Self {
        let stream = |purpose: u64| {
            let mut generator = ChaCha12Rng::seed_from_u64(seed);
            generator.set_stream(purpose);
            generator.next_u64()
        };
        Self { workload: stream(1), nodes: stream(2), faults: stream(3) }
    }
}

impl Plan {
    pub fn draw(suite: Suite, command: &str, overrides: &[String], seed: u64) -> Result<Self, Failure> {
        let overrides = suite.system.as_applied(overrides);
        let streams = Streams::new(seed);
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
            )
            .map_err(Failure::harness)?,
            None => Vec::new(),
        };
        let permanent = suite.faults.as_ref().and_then(|plan| plan.permanent.as_ref());
        let permanent = permanent.map(|used| in_order(faults.last().map_or(0, |last| last.id.0 + 1), used));
        Ok(Self {
            permanent,
            targets: BTreeMap::new(),
            format: crate::layout::FORMAT,
            seed,
            command: command.to_owned(),
            beside: None,
            file: None,
            overrides,
            suite,
            faults,
            streams,
            packets: Packets::default(),
            demands: Demands::verdict(),
            copy: None,
            save_files_to: None,
            covered_functions: None,
            versions: Default::default(),
        })
    }

    /// How many clients ever call. Each node of an eventually consistent store gets one for its final reads.
    pub fn callers(&self) -> usize {
        let Suite { system, workload, .. } = &self.suite;
        let clients = if workload.kind == SCRIPTED { 1 } else { workload.clients };
        self.suite.convergence_ns().map_or(clients, |_| clients.max(system.nodes.into()))
    }

    /// The fault of this number.
    pub fn fault(&self, id: u64) -> Option<&Planned> {
        self.faults.iter().chain(&self.permanent).find(|fault| fault.id.0 == id)
    }

    /// Whether the faults follow one another as steps.
    pub fn has_steps(&self) -> bool {
        self.suite.faults.as_ref().is_some_and(|faults| !faults.steps.is_empty())
    }

    /// A recorded target has the delays of its fault in wall-clock time. At another speed, such a fault
    /// therefore chooses its target anew.
    pub fn change_speed(&mut self, speed: u32) {
        if std::mem::replace(&mut self.suite.system.speed, speed) == speed {
            return;
        }
        for fault in &self.faults {
            if fault.params.0.values().any(|value| matches!(value, Param::Duration(1..))) {
                self.targets.remove(&fault.id.0);
            }
        }
    }

    /// Whether the load and the invariants of a store file take part. They need a healthy cluster first, and a load would disturb the steps of a rule.
    pub fn takes_application(&self) -> bool {
        self.first_start_faults().next().is_none()
            && self.suite.script.as_ref().is_none_or(|script| script.rule.is_none())
    }

    /// The faults that begin before the cluster does.
    pub fn first_start_faults(&self) -> impl Iterator<Item = &Planned> {
        self.faults.iter().filter(|fault| nemesis::faults::strikes_first_start(&fault.kind, &fault.params))
    }

    /// The time that those faults may add to the warm-up.
    pub fn first_start_delay_ns(&self) -> u64 {
        const RESTART_NS: u64 = 2_000_000_000;
        let delay = |fault: &Planned| {
            let number = |name| match fault.params.0.get(name) {
                Some(Param::Count(number) | Param::Duration(number)) => *number,
                _ => 0,
            };
            number("strikes")
                .saturating_mul(RESTART_NS.saturating_add(number("together")).saturating_add(number("down")))
        };
        self.first_start_faults().map(delay).fold(0, u64::saturating_add)
    }

    /// The faults of the suite, in any notation.
    fn fault_uses(&self) -> impl Iterator<Item = &suite::FaultUse> {
        let steps = self.suite.script.as_ref().map(Script::faults).unwrap_or_default();
        self.suite.faults.iter().flat_map(|faults| faults.uses()).chain(steps)
    }

    /// Whether a fault, a step or a copy of the cluster depends on where the nodes keep their data.
    pub fn touches_data(&self) -> bool {
        let mut edits =
            self.fault_uses().any(|used| nemesis::faults::edits_files(&used.fault, &used.settings));
        if let Some(script) = &self.suite.script {
            script.walk(&mut |step| edits |= matches!(step.verb, script::model::Verb::Edit { .. }));
        }
        let copies = self.save_files_to.is_some() || matches!(self.copy, Some(StartCopy::Make(_)));
        edits || copies || self.disk().is_some() || self.watches_files() || self.demands.crash_points
    }

    /// Whether a fault waits for an operation on a file.
    pub fn watches_files(&self) -> bool {
        self.fault_uses().any(|used| nemesis::faults::kinds_of_points(&used.fault, &used.settings).1)
    }

    /// Whether a fault waits for an operation on a file, or for a function.
    pub fn strikes_at_files(&self) -> bool {
        self.fault_uses().any(|used| nemesis::faults::strikes_at_files(&used.fault, &used.settings))
    }

    /// What the nodes need for stalls, and for the functions that are watched.
    pub fn stall_means(&self) -> StallMeans {
        let means = self.fault_uses().map(|used| nemesis::faults::stall_means(&used.fault, &used.settings));
        let breakpoints = self.covered_functions.is_some() || self.names_functions();
        means.fold(StallMeans { breakpoints, ..StallMeans::default() }, StallMeans::and)
    }

    /// Whether a fault or a moment names a function. A stall that draws its places can do without breakpoints.
    pub fn names_functions(&self) -> bool {
        self.fault_uses().any(|used| {
            nemesis::faults::stall_means(&used.fault, &used.settings).breakpoints
                && nemesis::faults::stalled_places(&used.fault, &used.settings)
                    .is_none_or(|at| !at.is_empty())
        }) || moments(&self.suite).iter().any(|moment| moment.function().is_some())
    }

    /// The disks that the faults need; `None` if a plain directory does.
    pub fn disk(&self) -> Option<FailingDisk> {
        let lost = self.suite.script.as_ref().is_some_and(Script::loses_power).then(FailingDisk::default);
        let needed = self
            .fault_uses()
            .filter_map(|used| (nemesis::faults::find(&used.fault)?.needs)(&used.settings).disk);
        needed.chain(lost).reduce(FailingDisk::and)
    }

    /// Whether a fault can make a disk refuse a write.
    pub fn refuses_writes(&self) -> bool {
        self.fault_uses().any(|used| nemesis::faults::refuses_writes(&used.fault, &used.settings))
    }

    /// Whether a command line names this plan. If none does, as in a hunt or a replay, only its run directory can reproduce it.
    pub fn has_command(&self) -> bool {
        !self.command.is_empty()
    }

    /// The command that draws and runs the same plan again. It can be pasted into a shell.
    pub fn reproduce(&self) -> String {
        let sets: String = self.overrides.iter().map(|set| format!(" --set {}", shell::quote(set))).collect();
        let beside = self.beside.as_ref().map(|words| format!(" -- {words}")).unwrap_or_default();
        format!("{}{} --seed {}{sets}{beside}", crate::layout::REPRODUCE_WITH, self.command, self.seed)
    }
}

/// Writes the system of a suite to a file of its own. The code for that is a part of the code for plans, and is compiled once.
pub fn write_system(path: &Path, system: &SystemUse) -> io::Result<()> {
    files::replace(path, &serde_json::to_vec_pretty(system)?)
}

/// Reads a file of [`write_system`]. The error names the file.
pub fn read_system(path: &Path) -> io::Result<SystemUse> {
    crate::layout::parse_file(path)
}

/// Why the network of the suite cannot do what its faults need; `None` if it can.
pub fn network_lacks(suite: &Suite) -> Option<String> {
    if suite.system.network == NetworkKind::Switch {
        return None;
    }
    let steps = suite.script.as_ref().map(Script::faults).unwrap_or_default();
    let uses = suite.faults.iter().flat_map(|faults| faults.uses()).chain(steps);
    let makes_lines_bad = |used: &&FaultUse| {
        nemesis::faults::find(&used.fault).is_some_and(|kind| (kind.needs)(&used.settings).bad_lines)
    };
    let mut names: BTreeSet<&str> = uses.filter(makes_lines_bad).map(|used| used.fault.as_str()).collect();
    if suite.script.as_ref().is_some_and(Script::loses_power) {
        names.insert("power-failure");
    }
    let names: Vec<&str> = names.into_iter().collect();
    if !names.is_empty() {
        return Some(format!("the suite injects {}, and {ONLY_CUTS}", names.join(", ")));
    }
    let inferred = inferred_moment(suite)?;
    Some(format!("the suite waits for `{}`, which this store does not report, and {NO_TAP}", inferred.name()))
}

/// Whether the network of this system shows the traffic from which moments are inferred.
pub fn shows_traffic(system: &SystemUse) -> bool {
    system.network == NetworkKind::Switch
}

/// A moment that the suite waits for, and that only the traffic between the nodes shows.
pub fn inferred_moment(suite: &Suite) -> Option<Moment> {
    let facts = suite.system.facts();
    moments(suite).into_iter().find(|moment| moment.is_inferred(&facts))
}

/// The moments that a suite waits for, in any notation.
pub fn moments(suite: &Suite) -> Vec<Moment> {
    let mut moments: Vec<Moment> = suite.script.iter().flat_map(Script::moments).collect();
    if let Some(faults) = &suite.faults {
        moments.extend(faults.uses().filter_map(|used| moment_in(&used.settings)));
        moments.extend(faults.steps.iter().filter_map(FaultStep::moment));
    }
    moments
}

/// The moment that a fault of a mix waits for.
pub fn moment_of(fault: &Planned) -> Option<Moment> {
    moment_in(&fault.params)
}

fn moment_in(settings: &Params) -> Option<Moment> {
    match settings.0.get(WHEN)? {
        Param::Text(name) => Moment::named(name),
        _ => None,
    }
}

/// Draws the length and the seed of a fault that has no time of its own.
fn planned(id: u64, used: &FaultUse, duration_ns: u64, random: &mut ChaCha12Rng) -> Planned {
    let mut params =
        nemesis::faults::find(&used.fault).map(|kind| suite::defaults(kind.settings)).unwrap_or_default();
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
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    fn suite(text: &str) -> Suite {
        suite::read("x.yaml", text.as_bytes(), &[], &suite::registry()).unwrap()
    }

    #[test]
    fn every_fitted_run_takes_the_leader_out_for_longer_than_its_failover() {
        let suites = [
            suite(include_str!("../../../suites/partition.yaml")),
            suite(include_str!("../../../suites/kill.yaml")),
            suite(include_str!("../../../suites/pause.yaml")),
            suite(include_str!("../../../suites/disk.yaml")),
        ];
        for (original, failover) in
            suites.iter().flat_map(|suite| [SECOND / 2, 2 * SECOND, 22 * SECOND].map(|ns| (suite, ns)))
        {
            let mut fitted = original.clone();
            fitted.fit_to_failover(failover);
            assert!(fitted.duration_ns <= 300 * SECOND);
            for seed in 0..50 {
                let faults = Plan::draw(fitted.clone(), "", &[], seed).unwrap().faults;
                let is_aimed = |fault: &&Planned| {
                    suite::takes_leader_out(&FaultUse {
                        fault: fault.kind.clone(),
                        weight: 1,
                        settings: fault.params.clone(),
                    })
                };
                assert!(faults[0].at_ns <= 4 * SECOND && is_aimed(&&faults[0]), "{faults:?}");
                assert!(faults.iter().filter(is_aimed).all(|fault| fault.for_ns > failover), "{faults:?}");
                assert!(
                    faults.windows(2).all(|two| two[0].at_ns + two[0].for_ns <= two[1].at_ns),
                    "{faults:?}"
                );
            }
        }
    }

    #[test]
    fn streams_differ_from_each_other_and_between_seeds() {
        let streams = Streams::new(7);
        assert_eq!(streams, Streams::new(7));
        assert_ne!(streams.workload, streams.nodes);
        assert_ne!(streams.nodes, streams.faults);
        assert_ne!(streams.workload, Streams::new(8).workload);
    }
}
