//! The subject of a hunt: a store, or the store and the faults of a suite.

use std::sync::Arc;

use checker::params::Params;
use checker::properties::Applies;
use events::EventKinds;
use events::moment::Moment;
use stores::search::{SearchProfile, Timers};
use stores::system::StoreFacts;
use suite::{CheckUse, Registry, Suite};
use tempfile::TempDir;
use util::exit::Failure;
use util::suggest::one_of;

use super::exercised::{DRAWN_EPISODES_MIN, Needs};
use super::optional_fault::OptionalFault;
use super::store::Store;
use super::value_sizes::ValueRange;
use super::{fault_patterns, profile};

const SECOND: u64 = 1_000_000_000;
/// The least timeout for a recovery. It is long, because episodes share the processors.
const QUIESCE_NS_MIN: u64 = 10 * SECOND;

/// The smallest group in which a majority is left without one node.
const GROUP_WITH_A_SPARE_MIN: u16 = 3;
/// The most episodes side by side, unless the user asks for more or the processors are idle.
const USUAL_JOBS_MAX: usize = 64;

/// The workloads of a hunt: each kind of the registry, some of them with a mix that finds more than their default.
fn workloads() -> impl Iterator<Item = &'static str> {
    workloads::registry().iter().flat_map(|kind| match kind.name {
        "register" => vec!["register", "register, mix: { read: 9, write: 2 }"],
        "set" => vec!["set, mix: { add: 3, members: 1 }"],
        // A store keeps a delete as a tombstone, which has its own code in a compaction and in a restart.
        "watch" => vec!["watch, mix: { change: 3, erase: 2, watch: 5 }"],
        name => vec![name],
    })
}

/// Whether the clients of a suite run transactions of several statements.
pub fn is_of_transactions(suite: &Suite) -> bool {
    matches!(suite.workload.kind.as_str(), "transactions" | "bank")
}

/// The origin of the faults of episodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FaultSource {
    /// The fault patterns, with drawn settings and sizes.
    Patterns,
    /// The mix of a suite, at drawn moments.
    Mix,
    /// The suite as it is, with new seeds.
    AsWritten,
}

/// Whether each role keeps a majority without one of its nodes. The size of a shard is unknown, so no shard does.
pub(super) fn can_spare_a_node(facts: &StoreFacts, nodes: u16) -> bool {
    // The last role gets all nodes that the others leave.
    let last_role = (nodes + 1).saturating_sub(facts.nodes_min());
    let smallest = facts.roles.iter().rev().skip(1).map(|role| role.nodes).fold(last_role, u16::min);
    smallest >= GROUP_WITH_A_SPARE_MIN && facts.roles.iter().all(|role| !role.has_shards)
}

/// The sizes to draw from. A larger cluster costs more, so the further sizes of `hunt.nodes` are drawn less often than the usual ones.
fn with_further_sizes(usual: &[u16], further: &[u16]) -> Vec<u16> {
    const USUAL_WEIGHT: usize = 7;
    let further = Vec::from_iter(further.iter().copied().filter(|size| *size > 1 && !usual.contains(size)));
    let weight = if further.is_empty() { 1 } else { USUAL_WEIGHT };
    [usual.repeat(weight), further].concat()
}

/// The fixed part of all episodes.
#[derive(Clone)]
pub struct Subject {
    pub store: Store,
    /// One suite for each workload. Never empty.
    pub bases: Vec<Suite>,
    /// The file of a suite that runs as it is.
    pub text: String,
    pub faults: FaultSource,
    pub profile: SearchProfile,
    /// The sizes of clusters to draw from. The first is the usual one, and one that stands here twice is drawn twice as often.
    pub sizes: Vec<u16>,
    /// Whether some episodes have a cluster of one node. Most faults need more nodes, so that size is not drawn like the others.
    pub allows_single_node: bool,
    /// Whether the store takes a snapshot on request.
    pub takes_snapshots: bool,
    /// How many writes a node must miss until it needs a snapshot. `None` unless the calibration has seen that.
    pub snapshot_writes: Option<u64>,
    /// How many writes a node must miss until it needs a snapshot, if its peers restart after them. A store that keeps its old entries
    /// only in memory then needs far fewer.
    pub snapshot_writes_with_restart: Option<u64>,
    /// The time from the failure of a leader to the next leader, by the clocks of the nodes. It is the unit of time for all faults.
    /// It is 0 until the calibration, and an assumed value if no failover can be seen.
    pub failover_ns: u64,
    /// Whether the store was seen to replace its leader.
    pub fails_over: bool,
    /// The timers for some episodes, if the hunt has given the store its fast ones.
    pub slower_timers: Option<Timers>,
    /// Whether the user or the suite asks for a higher speed. A hunt gives up only a speed that a hunt has chosen.
    pub has_given_speed: bool,
    /// The usual time of a call, in wall-clock time. 0 if it was not measured.
    pub call_ns: u64,
    /// The wall-clock time from the start of a new cluster to its first fault. 0 if it was not measured.
    pub start_ns: u64,
    /// The sizes of values that episodes draw from. The calibration finds them.
    pub value_range: ValueRange,
    /// The files of a prepared cluster of the first size, if episodes begin with them.
    pub copy: Option<Arc<TempDir>>,
    /// The faults and actions that the user leaves out.
    pub without: Vec<String>,
    /// The faults that the user adds.
    pub with: Vec<OptionalFault>,
    /// Whether a leak fails the hunt.
    pub fails_on_leaks: bool,
    /// The settings that each episode draws, with their values. The first value is the default.
    pub varied: Vec<(String, Vec<String>)>,
}

impl Subject {
    /// The store of this name in the registry, with these `--set` arguments.
    pub fn from_store(name: &str, sets: &[String], registry: &Registry) -> Result<Self, Failure> {
        let mut bases = Vec::new();
        let mut problem = None;
        let target = suite::Target { sets: sets.to_vec(), ..suite::Target::store(name) };
        // The reader replaces each workload that the store cannot do by one that it can.
        for workload in workloads() {
            let text = format!(
                "version: 1\nname: hunt\nsystem: {{ nodes: 3, data: memory }}\nworkload: {{ kind: {workload} }}\nduration: 1s\n"
            );
            match suite::read_for("the suite of the hunt", text.as_bytes(), &target, registry) {
                Ok(base) if bases.contains(&base) => {}
                Ok(base) => bases.push(base),
                Err(problems) => problem = problem.or(Some(problems.message())),
            }
        }
        let first = bases.first().ok_or_else(|| Failure::usage(problem.unwrap_or_default()))?;
        let mut subject = Self { faults: FaultSource::Patterns, ..Self::from_suite(first.clone(), "") };
        let profile = subject.profile;
        let facts = first.system.facts();
        let usual_sizes = if facts.sizes.is_empty() { profile.sizes } else { &facts.sizes };
        subject.sizes = with_further_sizes(usual_sizes, &facts.hunt.nodes);
        subject.allows_single_node = facts.hunt.nodes.contains(&1);
        subject.takes_snapshots = subject.store.read_steps("take-snapshot: {}", &first.system).is_ok();
        let fast_timers = if profile::has_own_times(&first.system) { None } else { profile.fast_timers };
        let has_traces = facts.events.traced == EventKinds::TRACED;
        for base in &mut bases {
            if has_traces {
                base.checks.extend(Applies::OnlyIfNamed.checks().map(|name| CheckUse {
                    check: name.to_owned(),
                    named: false,
                    timeout_ns: SECOND,
                    settings: Params::default(),
                }));
            }
            if let Some(rules) = &base.system.rules {
                base.checks.retain(|used| profile.fits(&used.check, rules));
            }
            base.quiesce_ns = base.quiesce_ns.max(QUIESCE_NS_MIN);
            if let Some(timers) = fast_timers {
                profile::set_timers(&mut base.system, timers);
                subject.failover_ns = timers.beat_ns;
                subject.fails_over = true;
                subject.slower_timers = profile.calm_timers;
            }
        }
        Ok(Self { bases, ..subject })
    }

    /// The store, the workload, the faults and the checks of a suite.
    pub fn from_suite(suite: Suite, text: &str) -> Self {
        // Claims are about the whole length of a suite.
        let has_mix = suite.faults.as_ref().is_some_and(|faults| !faults.mix.is_empty())
            && suite.expect.claims().is_empty();
        Self {
            store: Store::new(&suite.system),
            profile: suite.system.facts().search,
            sizes: vec![suite.system.nodes],
            allows_single_node: false,
            takes_snapshots: false,
            snapshot_writes: None,
            snapshot_writes_with_restart: None,
            text: text.to_owned(),
            faults: if has_mix { FaultSource::Mix } else { FaultSource::AsWritten },
            bases: vec![suite],
            failover_ns: 0,
            fails_over: false,
            slower_timers: None,
            has_given_speed: false,
            call_ns: 0,
            start_ns: 0,
            value_range: ValueRange::default(),
            copy: None,
            without: Vec::new(),
            with: Vec::new(),
            fails_on_leaks: false,
            varied: Vec::new(),
        }
    }

    /// The kinds of its workloads, each once.
    pub fn workload_kinds(&self) -> Vec<&str> {
        let mut kinds = Vec::new();
        for kind in self.bases.iter().map(|base| base.workload.kind.as_str()) {
            if !kinds.contains(&kind) {
                kinds.push(kind);
            }
        }
        kinds
    }

    /// A suite that stands for all episodes.
    pub fn suite(&self) -> &Suite {
        &self.bases[0]
    }

    /// The first workload of a suite with its calls: "register (read, write)".
    pub fn workload_of(&self, suite: &Suite) -> String {
        let entry = self.store.registry.workload(&suite.workload.kind);
        let calls = entry.map(|entry| (entry.functions)(&suite.workload.settings)).unwrap_or_default();
        format!("{} ({})", suite.workload.kind, calls.join(", "))
    }

    /// Gives every episode this many nodes.
    pub fn fix_nodes(&mut self, nodes: u16) {
        self.sizes = vec![nodes];
        self.allows_single_node = false;
    }

    /// Leaves out the checks of traces, logs and status.
    pub fn judge_clients_only(&mut self) {
        for base in &mut self.bases {
            self.store.keep_client_checks(base);
        }
    }

    /// The moments that episodes can reach.
    pub fn moments(&self) -> impl Iterator<Item = Moment> {
        let store = match self.faults {
            FaultSource::AsWritten => None,
            _ => self.store.registry.system(&self.store.word),
        };
        let can_see = if rundir::plan::shows_traffic(&self.suite().system) {
            Moment::is_visible
        } else {
            Moment::is_reported
        };
        Moment::ALL
            .iter()
            .copied()
            .filter(|moment| *moment != Moment::Held)
            .filter(move |moment| store.is_some_and(|store| can_see(*moment, &store.facts)))
    }

    /// How many episodes fit side by side on this machine.
    pub fn usual_jobs(suite: &Suite) -> usize {
        (runs::load::cores() * suite.system.facts().search.jobs_per_core).min(USUAL_JOBS_MAX)
    }

    /// Leaves these faults and actions out of every episode.
    pub fn leave_out(&mut self, names: &[String]) -> Result<(), Failure> {
        // The id of a finding calls that fault `slow-disk`.
        let usual_name = |name: &String| match name.as_str() {
            "slow-disk" => "disk-slow".to_owned(),
            name => nemesis::faults::registry_name(name).to_owned(),
        };
        let facts = self.suite().system.facts();
        let mut known: Vec<&str> = match self.faults {
            FaultSource::Patterns => [
                fault_patterns::drawn_faults(),
                vec![OptionalFault::StallThread.name(), crate::situations::READ_ERROR],
                facts.actions().map(|action| &*action.name).collect(),
                Vec::from_iter(self.old_version().map(|_| "upgrade")),
            ]
            .concat(),
            FaultSource::Mix => {
                self.suite().faults.iter().flat_map(|plan| &plan.mix).map(|used| &*used.fault).collect()
            }
            FaultSource::AsWritten => Vec::new(),
        };
        known.sort_unstable();
        known.dedup();
        let is_known = |name: &String| known.contains(&name.as_str());
        let names = Vec::from_iter(
            names.iter().map(|name| if is_known(name) { name.clone() } else { usual_name(name) }),
        );
        match names.iter().find(|name| !is_known(name)) {
            Some(_) if known.is_empty() => {
                Err(Failure::usage("this suite runs as it is, so --without cannot change it"))
            }
            Some(name) => Err(Failure::usage(format!(
                "this hunt draws no fault `{}`. --without takes {}",
                name.escape_debug(),
                one_of(&known)
            ))),
            None => {
                self.without = names;
                Ok(())
            }
        }
    }

    /// Lets each episode draw these settings of the store.
    pub fn vary(&mut self, names: &[String]) -> Result<(), Failure> {
        let rules = self.store.registry.system(&self.store.word).and_then(|store| store.rules.as_ref());
        let is_set =
            |name: &String| self.suite().system.rules.iter().any(|rules| rules.set.contains_key(name));
        let free: Vec<_> = rules
            .iter()
            .flat_map(|all| &all.rules)
            .filter(|rule| rule.values.len() > 1 && !is_set(&rule.name))
            .collect();
        let mut varied = Vec::new();
        for name in names {
            if self.suite().system.described.as_ref().is_some_and(|store| store.promise_follows(name)) {
                return Err(Failure::usage(format!(
                    "`{name}` cannot be varied, because it decides what the store promises. Hunt each value with --set"
                )));
            }
            let Some(rule) =
                free.iter().find(|rule| rule.name == *name && self.faults == FaultSource::Patterns)
            else {
                let known: Vec<&str> = free.iter().map(|rule| &*rule.name).collect();
                let advice = match self.faults {
                    FaultSource::Patterns if known.is_empty() => {
                        "the store has no setting with a list of values".to_owned()
                    }
                    FaultSource::Patterns => format!("name {}, and do not --set it", one_of(&known)),
                    _ => "hunt a store, not a suite".to_owned(),
                };
                return Err(Failure::usage(format!("`{}` cannot be varied: {advice}", name.escape_debug())));
            };
            let others = rule.values.iter().filter(|value| **value != rule.default);
            varied.push((name.clone(), [&rule.default].into_iter().chain(others).cloned().collect()));
        }
        self.varied = varied;
        Ok(())
    }

    /// The varied settings of an episode that are no defaults, each as `name=value`.
    pub fn varied_in<'s>(&'s self, suite: &'s Suite) -> impl Iterator<Item = String> + 's {
        self.varied
            .iter()
            .filter_map(|(name, _)| Some(format!("{name}={}", suite.system.rules.as_ref()?.set.get(name)?)))
    }

    /// Resets each varied setting of `suite` to its default if `is_reset` accepts its `name=value`.
    pub fn reset_varied(&self, suite: &mut Suite, is_reset: impl Fn(&str) -> bool) {
        let is_varied = |name: &String| self.varied.iter().any(|(varied, _)| varied == name);
        for rules in suite.system.rules.iter_mut() {
            rules.set.retain(|name, value| !is_varied(name) || !is_reset(&format!("{name}={value}")));
        }
    }

    pub fn has_transactions(&self) -> bool {
        self.bases.iter().any(is_of_transactions)
    }

    pub fn has_failpoints(&self) -> bool {
        self.store.registry.system(&self.store.word).is_some_and(|store| !store.failpoints.is_empty())
    }

    pub(super) fn set_size(&self, suite: &mut Suite, nodes: u16) {
        suite.resize(nodes);
        if self.upgrades() {
            self.begin_with_old_version(suite);
        }
    }

    pub fn set_speed(&mut self, speed: u32) {
        self.bases.iter_mut().for_each(|base| base.system.speed = speed);
    }

    /// The evidence that a pass needs, before the episodes add their calls.
    pub fn needs(&self) -> Needs {
        let mix = self.suite().faults.iter().flat_map(|faults| &faults.mix);
        let shows_failover = self.sizes[0] > 1 && self.moments().any(|moment| moment == Moment::Elected);
        let aims_at_leader = match self.faults {
            FaultSource::Patterns => true,
            FaultSource::Mix => self.suite().faults_against_leader().next().is_some(),
            FaultSource::AsWritten => false,
        };
        Needs {
            episodes: if self.faults == FaultSource::AsWritten { 1 } else { DRAWN_EPISODES_MIN },
            calls: 0,
            leader_change: aims_at_leader && shows_failover,
            faults: mix
                .map(|used| used.fault.clone())
                .filter(|fault| !self.without.contains(fault))
                .collect(),
        }
    }
}
