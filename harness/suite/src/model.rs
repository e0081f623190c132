//! A suite as it was read: typed, complete, serialisable.
//!
//! Invariant: every default is filled in and every name is known to the registry that the suite was read with, so that
//! nothing after this point asks what was meant. Durations are nanoseconds. Deliberately absent: positions (they end
//! with the reading) and anything random (the plan draws it).

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use checker::params::{Params, Setting};
use cluster::network::NetworkKind;
use events::moment::Moment;
pub use nemesis::schedule::FaultOrder;
pub use script::model::FaultUse;
use script::model::Script;
use serde::{Deserialize, Serialize};
use stores::described::Description;
use stores::registry::SystemOptions;
pub use stores::rules::RuleUse;
use stores::system::{NodeId, StoreFacts, System, Unavailable};

pub use yaml::scalars::BoundComparison;

use super::audit::AuditUse;
use super::claim::Claim;
use super::diagnostics::Problems;
use super::etcd;
use super::question::Question;
use super::writes::WritesStep;

/// The kind of workload of a scenario without clients. Its only operations are those of its steps.
pub const SCRIPTED: &str = "scripted";

/// The content of a suite file.
#[derive(Clone, Debug, PartialEq)]
pub struct SuiteFile {
    /// The question that the file answers, if it says so.
    pub question: Option<Question>,
    /// The suite, or one for each cell of its matrix, in the order of the file; never none.
    pub suites: Vec<Suite>,
    /// Warnings about parts that can run and are probably not meant.
    pub warnings: Option<Problems>,
    /// The text of the file, whatever its encoding was.
    pub source: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Suite {
    /// The version of the suite format.
    pub version: u64,
    /// Also the name of the directory of its runs.
    pub name: String,
    /// The cell of the matrix that this is; `None` for a suite without a matrix.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cell: Option<String>,
    pub system: SystemUse,
    pub workload: WorkloadUse,
    /// How long the clients work before the first fault can come.
    pub warm_up_ns: u64,
    /// How long faults are injected.
    pub duration_ns: u64,
    /// The faults; `None` for a run without any.
    pub faults: Option<FaultPlan>,
    /// Whether `run` is to stretch the faults to the failover time of the store. A plan has the result, and so lacks this.
    #[serde(skip)]
    pub stretch: bool,
    /// Whether a run is vacuous unless a call that was sent again under its id gets an answer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_answered_retry: bool,
    /// The scenario that replaces `faults`. `None` for a run without one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub script: Option<Script>,
    /// The longest that the cluster may take to acknowledge writes again after everything is healed.
    pub quiesce_ns: u64,
    /// Whether that time is only raftcheck's default, because neither the suite nor the store file states one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_quiesce_guessed: bool,
    /// `None` unless every replica is read at the end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub audit: Option<AuditUse>,
    /// The checks, in the order of the file.
    pub checks: Vec<CheckUse>,
    /// The bounds beyond which a run says too little or is too slow, in the order of the file.
    pub thresholds: Vec<Threshold>,
    pub expect: Expect,
}

/// The system under test.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct SystemUse {
    /// The store's name in the registry.
    #[serde(rename = "use")]
    pub system: String,
    pub nodes: u16,
    /// The number of further hosts, for nodes that come later.
    #[serde(default)]
    pub spares: u16,
    /// Where the nodes keep their data.
    pub data: DataPlace,
    #[serde(default)]
    pub network: NetworkKind,
    /// The clocks of the nodes and of the run go this many times as fast as real time.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    pub speed: u32,
    /// The shortest time until TCP sends a lost segment again; `None` for that of Linux.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tcp_retry_ns: Option<u64>,
    /// Protocol rules; `None` for a system without any.
    pub rules: Option<RuleUse>,
    /// The system's own settings.
    pub settings: Params,
    /// The store file as it was read, so that a run can be repeated after the file has changed; `None` for a built-in store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub described: Option<Box<Description>>,
    /// Other versions of the store, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub programs: BTreeMap<String, stores::version::Version>,
    /// The nodes that run one of the `programs` from the beginning.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub program: BTreeMap<NodeId, String>,
}

/// Where data directories lie.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DataPlace {
    /// On the disk that the run directory lies on.
    Disk,
    /// In memory (tmpfs).
    Memory,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct WorkloadUse {
    /// The kind's name in the registry.
    pub kind: String,
    pub clients: usize,
    /// Operations per second over all clients; `None` for as many as they can.
    pub rate: Option<f64>,
    /// The longest that one call may take until its outcome is unknown.
    pub op_timeout_ns: u64,
    /// The kind's own settings.
    pub settings: Params,
    /// The further kinds that share the clients and the rate, each with its settings.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub also: Vec<(String, Params)>,
}

/// Faults that are drawn at random, or that follow one another.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct FaultPlan {
    /// The time between the beginnings of two faults, and before the first, lowest then highest.
    pub every_ns: (u64, u64),
    /// The faults to draw from.
    pub mix: Vec<FaultUse>,
    /// How each fault is chosen from the mix.
    #[serde(default, skip_serializing_if = "is_random")]
    pub order: FaultOrder,
    /// The time before the first fault of the mix, in a suite that was fitted to a slow store. `None`: a draw of `every_ns`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_ns: Option<u64>,
    /// Faults and waits in order, in the place of a mix.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub steps: Vec<FaultStep>,
    /// How often the steps are taken.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    pub repeat: u32,
    /// The longest wait for a moment; `None` for one second.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub within_ns: Option<u64>,
    /// A fault that stays while the rest of the cluster must recover.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub permanent: Option<FaultUse>,
    /// Whether a step's fault ends before its time, once a new leader has acknowledged a write.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ends_early: bool,
}

/// One entry of `faults: steps`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FaultStep {
    /// Begins a fault and goes on at once. Without the setting `for`, the fault lasts until the final healing.
    Fault(FaultUse),
    /// Waits this many nanoseconds.
    Delay(u64),
    /// Waits for a moment, or until its time is over. The node of the moment becomes the actor.
    Wait(Moment),
    /// Waits likewise, but the actor stays the same.
    After(Moment),
    /// Ends the faults of these kinds that earlier steps have begun.
    Heal(Vec<String>),
    /// Adds writes, or pauses them. The suite must have an audit.
    Writes(WritesStep),
}

impl FaultStep {
    /// `None` for a step that begins no fault.
    pub fn fault(&self) -> Option<&FaultUse> {
        match self {
            FaultStep::Fault(used) => Some(used),
            _ => None,
        }
    }

    /// The moment that it waits for.
    pub fn moment(&self) -> Option<Moment> {
        match self {
            FaultStep::Wait(moment) | FaultStep::After(moment) => Some(*moment),
            _ => None,
        }
    }

    /// Whether it ends the faults of this kind.
    pub fn heals(&self, fault: &str) -> bool {
        matches!(self, FaultStep::Heal(kinds) if kinds.iter().any(|kind| kind == fault))
    }
}

impl FaultPlan {
    /// A plan that takes `steps` once.
    pub fn of_steps(steps: Vec<FaultStep>) -> Self {
        Self {
            every_ns: (0, 0),
            mix: Vec::new(),
            order: FaultOrder::Random,
            first_ns: None,
            steps,
            repeat: 1,
            within_ns: None,
            permanent: None,
            ends_early: false,
        }
    }

    /// The faults of the mix or of the steps, and then the permanent one.
    pub fn uses(&self) -> impl Iterator<Item = &FaultUse> {
        self.mix.iter().chain(self.steps.iter().filter_map(FaultStep::fault)).chain(&self.permanent)
    }

    /// The steps of one turn that add writes or pause them.
    pub fn writes(&self) -> impl Iterator<Item = WritesStep> {
        self.steps
            .iter()
            .filter_map(|step| if let FaultStep::Writes(step) = step { Some(*step) } else { None })
    }

    /// The steps of all turns. A fault that lasts until the final healing begins in the first turn only.
    pub fn all_steps(&self) -> impl Iterator<Item = &FaultStep> {
        let stays = move |used: &FaultUse| {
            !used.settings.0.contains_key("for")
                && !self.steps.iter().any(|step| step.heals(&used.fault))
                && nemesis::faults::find(&used.fault)
                    .is_some_and(|kind| kind.settings.iter().any(|setting| setting.name == "for"))
        };
        (0..self.repeat).flat_map(move |turn| {
            self.steps.iter().filter(move |step| turn == 0 || !step.fault().is_some_and(stays))
        })
    }
}

/// The steps with only those kinds in each `heal` of which a fault has begun since their last healing.
pub fn without_idle_heals(mut steps: Vec<FaultStep>) -> Vec<FaultStep> {
    let mut begun = std::collections::BTreeSet::new();
    steps.retain_mut(|step| match step {
        FaultStep::Heal(kinds) => {
            kinds.retain(|kind| begun.remove(kind));
            !kinds.is_empty()
        }
        _ => {
            begun.extend(step.fault().map(|used| used.fault.clone()));
            true
        }
    });
    steps
}

/// The setting of a fault in a mix that names the moment to wait for.
pub const WHEN: &str = "when";
/// The setting of a fault in steps that fixes its random choices.
pub const SEED: &str = "seed";

fn is_random(order: &FaultOrder) -> bool {
    *order == FaultOrder::Random
}

fn one() -> u32 {
    1
}

fn is_one(number: &u32) -> bool {
    *number == 1
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct CheckUse {
    /// The property's name in the registry.
    pub check: String,
    /// Whether the suite names it. Then it matters that there was something to judge.
    #[serde(default)]
    pub named: bool,
    /// The most time that judging this check may take.
    pub timeout_ns: u64,
    pub settings: Params,
}

/// A bound on a measure of the run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Threshold {
    pub measure: String,
    /// The number of the measure that is bounded, such as `count` or `max`.
    pub aggregate: String,
    pub comparison: BoundComparison,
    /// The bound. A time is in nanoseconds.
    pub value: f64,
    /// The threshold as it was written, for reports: `max<8s`.
    pub text: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Expect {
    /// No check is violated.
    Safe,
    /// At least one of these is violated, and no other check.
    Violates(Vec<String>),
    /// No check is violated, and all of these come out.
    Shows(Vec<Claim>),
}

impl Expect {
    /// Whether the suite expects a violation of this check.
    pub fn violates(&self, check: &str) -> bool {
        matches!(self, Expect::Violates(names) if names.iter().any(|name| name == check))
    }

    /// The expectation in words: "safe", "violates linearizable or lost-commits".
    pub fn words(&self) -> String {
        match self {
            Expect::Safe => "safe".to_owned(),
            Expect::Violates(names) => format!("violates {}", names.join(" or ")),
            Expect::Shows(claims) => {
                let claims: Vec<String> = claims.iter().map(Claim::words).collect();
                format!("safe, {}", claims.join(", "))
            }
        }
    }

    /// The claims beside safety.
    pub fn claims(&self) -> &[Claim] {
        match self {
            Expect::Shows(claims) => claims,
            Expect::Safe | Expect::Violates(_) => &[],
        }
    }
}

impl Suite {
    /// The functions that its clients call.
    pub fn functions(&self) -> Vec<&'static str> {
        let of_part = |(kind, settings)| Some((workloads::find(kind)?.functions)(settings));
        self.workload.parts().filter_map(of_part).flatten().collect()
    }

    /// The name, and that of the cell after a `/`; also the directory of its runs.
    pub fn title(&self) -> String {
        match &self.cell {
            Some(cell) => format!("{}/{cell}", self.name),
            None => self.name.clone(),
        }
    }

    /// The cell that this one is compared with, if it claims to be worse or no worse than another.
    pub fn control(&self) -> Option<&str> {
        self.expect.claims().iter().find_map(|claim| match claim {
            Claim::Degrades(degrades) => Some(degrades.control.as_str()),
            _ => None,
        })
    }

    /// The steps of the suite that add writes or pause them.
    pub fn writes_steps(&self) -> impl Iterator<Item = WritesStep> {
        self.faults.iter().flat_map(FaultPlan::writes)
    }

    pub fn duration(&self) -> Duration {
        Duration::from_nanos(self.duration_ns)
    }

    pub fn warm_up(&self) -> Duration {
        Duration::from_nanos(self.warm_up_ns)
    }

    pub fn quiesce(&self) -> Duration {
        Duration::from_nanos(self.quiesce_ns)
    }

    /// The longest that one call may take, in wall-clock time.
    pub fn op_timeout(&self) -> Duration {
        Duration::from_nanos(self.workload.op_timeout_ns) / self.system.speed
    }
}

impl SystemUse {
    /// The store, ready to be started. Inside a sandbox, its folder gets a path that no script can split.
    pub fn build(&self) -> Result<Arc<dyn System>, String> {
        let mut description = self.described.as_deref().cloned();
        for (name, file) in self.named_images(|_| true) {
            // `image::unpack` reports a file that is missing.
            let directory = image::place(&file).unwrap_or_default();
            let stop_signal =
                image::stop_signal(&directory).and_then(|name| util::signals::stop_signal_named(&name));
            let unpacked = stores::described::UnpackedImage { directory, stop_signal };
            description
                .iter_mut()
                .for_each(|store| drop(store.unpacked_images.insert(name.clone(), unpacked.clone())));
        }
        if let Some(Description { folder, .. }) = &mut description {
            *folder = cluster::path_alias::folder(folder)
                .map_err(|error| format!("{}: {error}", folder.display()))?;
        }
        stores::build(super::built_in_systems(), &self.system, description, &self.options())
    }

    /// The facts about the store. One that this release does not know has the usual ones.
    pub fn facts(&self) -> StoreFacts {
        if etcd::is_of_older_release(self) {
            return etcd::facts_of_older_releases();
        }
        let description = self.described.as_deref().cloned();
        // Only the promises of a store file depend on the settings.
        let follows_setting = description.as_ref().is_some_and(Description::facts_follow_settings);
        let options = if follows_setting { self.options() } else { SystemOptions::default() };
        let built = stores::build(super::built_in_systems(), &self.system, description, &options);
        built.map(|system| system.facts().clone()).unwrap_or_default()
    }

    /// The settings that the store has beside its rules.
    pub fn known_settings(&self) -> &'static [Setting] {
        if etcd::is_of_older_release(self) {
            return etcd::KEYS;
        }
        super::built_in_systems()
            .iter()
            .find(|kind| kind.name == self.system)
            .map_or(&[], |kind| kind.settings)
    }

    /// The files of the store's images, in all of its versions.
    pub fn images(&self) -> Vec<PathBuf> {
        self.named_images(|_| true).into_iter().map(|(_, file)| file).collect()
    }

    /// The name and the file of each image of the wanted kinds of nodes, in all versions.
    pub fn named_images(&self, is_wanted: fn(&Description) -> bool) -> Vec<(String, PathBuf)> {
        let Some(store) = self.described.as_deref() else { return Vec::new() };
        let others = self.programs.values().map(|version| self.in_version(version).options());
        [self.options()]
            .into_iter()
            .chain(others)
            .flat_map(|options| store.image_files(&options.rules, is_wanted))
            .collect()
    }

    /// Writes the files of a store that comes with raftcheck to its folder.
    pub fn unpack(&self) -> Result<(), Unavailable> {
        self.described.as_deref().map_or(Ok(()), super::shipped::unpack)
    }

    pub fn options(&self) -> SystemOptions {
        let mut rules = Vec::new();
        if let Some(used) = &self.rules {
            rules.push(("preset".to_owned(), used.preset.clone()));
            rules.extend(used.set.iter().map(|(name, value)| (name.clone(), value.clone())));
        }
        SystemOptions { params: self.settings.clone(), rules }
    }
}

impl CheckUse {
    pub fn timeout(&self) -> Duration {
        Duration::from_nanos(self.timeout_ns)
    }
}
