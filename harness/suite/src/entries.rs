//! The words of a suite file: what systems, workloads, faults, checks and measures there are.
//!
//! Invariant: whatever a suite may say about an entry (its settings, what it needs) stands here as data; the reader has
//! no branch for any single entry. An entry checks its own settings by being built on trial; an error that begins with
//! the name of a setting is shown at that setting. Deliberately absent: the real entries; see `registries.rs`.

use std::borrow::Cow;
use std::sync::LazyLock;

use checker::params::{Params, Setting};
use events::EventKinds;
use nemesis::fault::{Fault, Requirements};
use nemesis::traits;
use script::expr::Function;
use stores::described::{Description, Keeps};
use stores::registry::SystemBuilder;
pub use stores::rules::{RuleBook, RuleEntry};
use stores::system::StoreFacts;
use stores::version::Version;
use workloads::Workload;

/// All that a suite can name.
#[derive(Clone)]
pub struct Registry {
    /// The systems that are written in Rust, and those of the user's store files.
    pub(crate) own: Vec<SystemEntry>,
    /// The store files that the program carries, by name. Each is read only when it is asked for.
    pub(crate) shipped: &'static [(&'static str, ShippedSystem)],
    pub workloads: Vec<WorkloadEntry>,
    pub faults: Vec<FaultEntry>,
    /// Checks: properties of the history and of the traces.
    pub checks: Vec<CheckEntry>,
    /// Measures that thresholds bound.
    pub measures: Vec<MeasureEntry>,
}

pub(crate) type ShippedSystem =
    LazyLock<Option<SystemEntry>, Box<dyn FnOnce() -> Option<SystemEntry> + Send>>;

#[derive(Clone, Debug)]
pub struct RegistryEntry {
    /// The name in suite files.
    pub name: &'static str,
    /// One sentence.
    pub summary: &'static str,
    /// A piece of a suite file that uses it.
    pub example: Cow<'static, str>,
    pub settings: &'static [Setting],
}

/// Makes a workload for a number of clients and a seed.
pub type BuildWorkload = fn(&Params, usize, u64) -> Result<Box<dyn Workload>, String>;
/// Makes a fault for a cluster of a given size.
pub type BuildFault = fn(&Params, usize) -> Result<Box<dyn Fault>, String>;

#[derive(Clone)]
pub struct SystemEntry {
    pub entry: RegistryEntry,
    pub facts: StoreFacts,
    /// The failpoints of its nodes; empty where they have none.
    pub failpoints: &'static [&'static str],
    /// The functions that a condition can use on it.
    pub tells: Vec<Function>,
    /// The protocol rules of the system, if it has any.
    pub rules: Option<RuleBook>,
    /// The system's own default for `quiesce`, if it has one.
    pub quiesce: Option<&'static str>,
    /// Makes it from its settings and rules.
    pub build: SystemBuilder,
    /// The store file that describes it, and its name as suites write it; `None` for a built-in one.
    pub description: Option<&'static Description>,
    /// The name of that file, as suites write it.
    pub file: Option<String>,
    /// The version from which it is upgraded, by its store file or by `--upgrade-from`.
    pub old_version: Option<Version>,
}

#[derive(Clone)]
pub struct WorkloadEntry {
    pub entry: RegistryEntry,
    /// The functions, by name, that it calls with these settings.
    pub functions: fn(&Params) -> Vec<&'static str>,
    /// The checks of evidence [`EvidenceSource::Model`] that fit it.
    pub checks: &'static [&'static str],
    /// Checks that fit it too, but are made only if the suite or the store asks for them.
    pub optional_checks: &'static [&'static str],
    /// Makes it for a number of clients and a seed.
    pub build: BuildWorkload,
}

#[derive(Clone)]
pub struct FaultEntry {
    pub entry: RegistryEntry,
    /// The capabilities that a system needs for a fault with these settings.
    pub needs: fn(&Params) -> Requirements,
    /// Makes it for a cluster of a given size.
    pub build: BuildFault,
}

/// The input of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EvidenceSource {
    /// The client history, with a model that the workload has to have.
    Model,
    /// The client history with its model, and what clients read of the healed cluster in the end.
    FinalReads,
    /// Evidence that every run has.
    Any,
    /// The events of the given kinds in the traces of the nodes.
    Trace(EventKinds),
    /// What the nodes report in their logs, their status or their assertions. The text says what a store file needs for it.
    Reports(&'static str),
}

#[derive(Clone, Debug)]
pub struct CheckEntry {
    pub entry: RegistryEntry,
    pub evidence: EvidenceSource,
}

#[derive(Clone, Copy, Debug)]
pub struct MeasureEntry {
    /// The name in suite files.
    pub name: &'static str,
    /// One sentence.
    pub summary: &'static str,
    /// The aggregates of the measure, such as `count` or `max`, each with its unit.
    pub aggregates: &'static [(&'static str, Unit)],
    /// Whether a higher or a lower value is worse.
    pub direction: WorseDirection,
    /// Whether the measure is available for individual nodes.
    pub of_nodes: bool,
    /// The upper bound of its `count` in any run of a suite.
    pub ceiling: CountCeiling,
    /// The threshold of a suite that sets none for this measure.
    pub default: Option<&'static str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    Number,
    Time,
    /// A part of the whole, from 0 to 1.
    Ratio,
    Bytes,
}

/// Which way a measure is worse.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WorseDirection {
    /// A higher number is worse: times, elections.
    MoreIsWorse,
    /// A lower number is worse: acknowledged calls.
    LessIsWorse,
}

/// The upper bound of a count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CountCeiling {
    /// The suite implies no upper bound.
    Open,
    /// The calls that the clients can make at their rate.
    Calls,
    /// The faults that fit into the duration.
    Faults,
}

impl Registry {
    /// The system that this word after `use:` stands for: a store file, else a built-in store, else the name in a store file.
    pub fn system(&self, word: &str) -> Option<&SystemEntry> {
        let named = |has_file| {
            self.own.iter().find(|system| system.entry.name == word && system.file.is_some() == has_file)
        };
        (self.own.iter().find(|system| system.file.as_deref() == Some(word)))
            .or_else(|| named(false))
            .or_else(|| self.shipped.iter().find(|(name, _)| *name == word)?.1.as_ref())
            .or_else(|| named(true))
    }

    /// All systems, the built-in ones first.
    pub fn systems(&self) -> impl Iterator<Item = &SystemEntry> {
        let is_shipped =
            |system: &SystemEntry| self.shipped.iter().any(|(name, _)| *name == system.entry.name);
        let in_rust = self.own.iter().filter(move |system| system.file.is_none() && !is_shipped(system));
        let shipped = self.shipped.iter().filter_map(|(name, _)| self.system(name));
        in_rust.chain(shipped).chain(self.own.iter().filter(|system| system.file.is_some()))
    }

    /// Gives a store the old version that the arguments of `--upgrade-from` name.
    pub fn upgrade_from(&mut self, store: &str, arguments: &[String]) -> Result<(), String> {
        let failed = |why: String| format!("--upgrade-from: {why}");
        let mut entry = self.system(store).ok_or_else(|| format!("there is no store `{store}`"))?.clone();
        let old = Version::of_arguments(arguments).map_err(|error| failed(error.to_string()))?;
        let old = Version { role: entry.facts.upgrade.from.role.clone(), ..old };
        entry.mistake_in_version(&old).map(failed).map_or(Ok(()), Err)?;
        entry.old_version = Some(old);
        match self.system(store).and_then(|known| self.own.element_offset(known)) {
            Some(at) => self.own[at] = entry,
            None => self.own.push(entry),
        }
        Ok(())
    }

    pub fn workload(&self, name: &str) -> Option<&WorkloadEntry> {
        self.workloads.iter().find(|workload| workload.entry.name == name)
    }

    pub fn fault(&self, name: &str) -> Option<&FaultEntry> {
        self.faults.iter().find(|fault| fault.entry.name == nemesis::faults::registry_name(name))
    }

    pub fn check(&self, name: &str) -> Option<&CheckEntry> {
        self.checks.iter().find(|check| check.entry.name == name)
    }

    pub(super) fn measure(&self, name: &str) -> Option<&MeasureEntry> {
        self.measures.iter().find(|measure| measure.name == name)
    }
}

impl CheckEntry {
    /// Whether it is judged from what clients saw.
    pub(super) fn is_of_history(&self) -> bool {
        matches!(self.evidence, EvidenceSource::Model | EvidenceSource::FinalReads)
    }
}

impl SystemEntry {
    /// Why its nodes cannot be started in this version, if they cannot.
    pub(super) fn mistake_in_version(&self, version: &Version) -> Option<String> {
        if let Some(description) = self.description {
            return description.mistake_in_version(version);
        }
        let no_such = |what: &str, name: &str| format!("{} has no {what} `{name}`", self.entry.name);
        let of_rule = |(name, value): (&String, &String)| match &self.rules {
            Some(rules) => (rules.check)(name, value).err(),
            None => Some(no_such("setting", name)),
        };
        version
            .role
            .as_ref()
            .map(|role| no_such("role", role))
            .or_else(|| version.settings.iter().find_map(of_rule))
    }

    /// Why something that is judged from these events cannot be judged on this store, if it cannot.
    pub(super) fn untraced(&self, needed: EventKinds) -> Option<String> {
        let name = self.entry.name;
        let traced = self.facts.events.traced;
        (!traced.has_all(needed)).then(|| match traced {
            EventKinds::NONE => format!("`{name}` writes none"),
            _ => format!("those of `{name}` lack the events {}", needed.without(traced).names().join(", ")),
        })
    }

    /// Whether its logs or its status can decide this check.
    pub(super) fn reports_for(&self, check: &str) -> bool {
        self.facts.reported_checks.contains(&check)
    }

    /// Why a fault with these settings cannot be done to this store.
    pub(super) fn lacks(&self, fault: &FaultEntry, settings: &Params) -> Vec<String> {
        let needs = (fault.needs)(settings);
        let mut lacks = needs.missing(&self.facts);
        if !lacks.is_empty() {
            return lacks;
        }
        if let Some(unsupported) =
            traits::of(fault.entry.name).and_then(|traits| traits.overrides.unsupported)
        {
            lacks.extend(unsupported(settings, &self.facts));
        }
        if needs.starts {
            let rules = nemesis::settings::words(settings, "rules").unwrap_or_default();
            lacks.extend(rules.into_iter().find_map(|rule| self.cannot_restart_with(rule)));
        }
        lacks
    }

    /// Why a restart of a described store with this `name=value` would change nothing.
    pub(super) fn cannot_restart_with(&self, rule: &str) -> Option<String> {
        let description = self.description?;
        let (name, value) = rule.split_once('=')?;
        if description.promise_follows(name.trim()) {
            return Some(format!(
                "`{}` decides what the store promises, so it cannot change during a run",
                name.trim()
            ));
        }
        let is_setting =
            self.rules.as_ref().is_some_and(|rules| (rules.check)(name.trim(), value.trim()).is_ok());
        (!is_setting || !description.starts_with_setting(name.trim()))
            .then(|| format!("its nodes are not started with a setting `{rule}`"))
    }

    /// Why the store cannot survive this fault, if its nodes keep nothing on disk and the fault may end them.
    pub(super) fn loses_state(&self, fault: &str) -> Option<String> {
        let name = self.entry.name;
        let can_end_process = traits::of(fault).is_none_or(|traits| traits.can_end_process);
        (self.facts.keeps == Keeps::Nothing && can_end_process).then(|| {
            format!("it can kill a node, and a node of {name} forgets everything then (`keeps: nothing`)")
        })
    }
}
