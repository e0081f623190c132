//! Draws one episode: cluster, clients, and a few faults at moments. The subject, the seed, the guide and the options determine it.

pub mod plain;
mod rounds;
mod topic;
mod transactions;
mod windows;
mod workloads;
mod writes;

use std::collections::BTreeSet;

use checker::params::Param;
use events::moment::Moment;
use nemesis::traits::ACTION;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;
use rundir::Stage;
use stores::action::ActionFacts;
use stores::order::OrderKind;
use stores::system::StoreFacts;
use suite::{FaultPlan, FaultStep, FaultUse, Suite, WHEN};
use util::exit::Failure;

use super::crash_points::CrashPointChoice;
use super::fault_patterns::{self, WITHIN_FAILOVERS, round};
use super::grown::{AuditDraw, Start};
use super::leases::{self, LeaseTimes};
use super::options::{EpisodeOptions, SearchOptions};
use super::overlaps::Window;
use super::situations::{Pair, READ_ERROR};
use super::subject::{FaultSource, Subject, can_spare_a_node};
use super::topic::{EpisodeTopic, MIXED_VERSIONS};
use super::{coverage, profile, value_sizes};

pub use self::workloads::single_workloads;
pub use writes::snapshot_probe;

/// How often a text of the grammar is drawn until the store can take it.
const TRIES: usize = 60;
/// Linux waits at least this long before it sends a lost TCP packet again, so only a shorter time needs to be set.
const USUAL_TCP_RETRY_NS: u64 = 200_000_000;

/// A drawn suite, and the text that it was read from.
pub struct Episode {
    pub suite: Suite,
    pub text: String,
}

/// What the hunt so far suggests for the next episode.
#[derive(Default)]
pub struct Guide {
    /// Faults, actions and settings to do without.
    pub banned: Vec<String>,
    /// Workloads to do without, if there are others.
    pub avoided: Vec<String>,
    /// If there are any, the episode is about these crash points.
    pub crash_points: Option<CrashPointChoice>,
    /// If there are any, the episode consists of these windows.
    pub windows: Vec<Window>,
    /// If there is one, the episode is about this topic, provided that the store can take it.
    pub topic: Option<&'static EpisodeTopic>,
    /// For a topic that looks for leaks: how often it repeats its fault.
    pub cycles: u32,
    /// If there are any, the episode has one round for each of these pairs.
    pub rounds: Vec<Pair>,
    /// The kind of workload that it must have. With `rounds`, this is its first episode: the store's actions come before the rounds,
    /// and all nodes restart after them, because a store has separate code to compact and to recover each kind of data.
    pub workload: Option<String>,
    /// Whether all workloads that can share a run do so.
    pub has_all_workloads: bool,
    /// Whether its cluster has one node.
    pub has_single_node: bool,
    /// Whether it must have a workload with values from empty to large, if there is one.
    pub has_sized_values: bool,
    /// Whether many clients work on few keys at the full rate, at first without any fault. At the usual rate, two updates of
    /// a key seldom overlap on a store with slow timers.
    pub has_racing_clients: bool,
    /// Which fault pattern comes first. `None` leaves that to the seed.
    pub pattern_turn: Option<u64>,
    /// The pairs of a moment and a fault that are not new.
    pub tried_pairs: BTreeSet<String>,
    pub start: Start,
}

/// Draws the episode of a seed. `None` if no fault is left that can be done to the store.
pub fn draw(
    subject: &Subject,
    seed: u64,
    guide: &Guide,
    options: &SearchOptions,
) -> Result<Option<Episode>, Failure> {
    if subject.faults == FaultSource::AsWritten {
        return Ok(Some(Episode { suite: subject.suite().clone(), text: subject.text.clone() }));
    }
    let has_aim = guide.crash_points.is_some() || !guide.rounds.is_empty() || !guide.windows.is_empty();
    let count = if has_aim || guide.tried_pairs.is_empty() { 1 } else { options.candidates };
    // Of equally good candidates the last one is taken, which is that of stream 0.
    let candidates = (0..count).rev().filter_map(|stream| candidate(subject, seed, stream, guide, options));
    let untried = |suite: &Suite| {
        suite.faults.as_ref().map_or(0, |plan| coverage::untried_pairs(plan, &guide.tried_pairs))
    };
    candidates.max_by_key(untried).map(|suite| Episode::new(&suite, subject)).transpose()
}

/// The faults of a cluster that has measured the failover time. They wait only for moments, because that time is not known when
/// they are drawn.
pub fn after_measurement(subject: &Subject, suite: &Suite, seed: u64) -> Vec<FaultStep> {
    let random = ChaCha12Rng::seed_from_u64(seed);
    let mut draft =
        Draft::new(subject, suite.clone(), &SearchOptions::TUNED.episode, &subject.without, random);
    ["$first-snapshot", "$first-restarts"]
        .into_iter()
        .filter_map(|text| draft.expand(text))
        .flatten()
        .collect()
}

impl Episode {
    /// Writes a suite, and reads it as a user's suite is read.
    pub fn new(suite: &Suite, subject: &Subject) -> Result<Self, Failure> {
        let (suite, text) = subject.store.written_and_read(suite)?;
        Ok(Self { suite, text })
    }
}

fn candidate(
    subject: &Subject,
    seed: u64,
    stream: u64,
    guide: &Guide,
    options: &SearchOptions,
) -> Option<Suite> {
    let mut random = ChaCha12Rng::seed_from_u64(seed);
    random.set_stream(stream);
    let suite = workloads::draw(subject, guide, &options.episode, &mut random)?;
    let mut draft = Draft::new(subject, suite, &options.episode, &guide.banned, random);
    draft.draw_cluster_and_clients(guide);
    let mut plan = draft.faults(guide, seed, options)?;
    if guide.has_racing_clients && subject.faults == FaultSource::Patterns {
        draft.let_clients_race();
        plan.steps.splice(..0, draft.expand("$plain-calm").unwrap_or_default());
    }
    if guide.topic != Some(&MIXED_VERSIONS) {
        draft.add_upgrades(&mut plan.steps);
    }
    plan.within_ns = Some(draft.failovers(WITHIN_FAILOVERS as f64));
    // The calm end takes as long as the faults, so only an episode of leases alone has it.
    if let Some(times) = draft.lease_times
        && draft.suite.workload.also.is_empty()
        && guide.cycles == 0
    {
        times.add_calm_end(&mut draft.suite, &mut plan, &options.episode.leases);
    }
    if subject.starts_slowly() {
        draft.fit_to_slow_start(&mut plan);
    }
    draft.add_time_of_fills(&plan);
    draft.vary_file_system(&mut plan);
    let Draft { suite, failover_ns, mut random, banned, .. } = draft;
    let mut suite = Suite { faults: Some(plan), ..suite };
    AuditDraw { subject, options: &options.audit, start: &guide.start, failover_ns, banned: &banned }
        .add_to(&mut suite, &mut random);
    Some(suite)
}

/// An episode while it is drawn.
pub(crate) struct Draft<'a> {
    subject: &'a Subject,
    options: &'a EpisodeOptions,
    suite: Suite,
    facts: StoreFacts,
    failover_ns: u64,
    random: ChaCha12Rng,
    banned: Vec<&'a str>,
    /// `None` unless the workload has leases.
    lease_times: Option<LeaseTimes>,
}

fn faults(steps: &[FaultStep]) -> impl Iterator<Item = &FaultUse> {
    steps.iter().filter_map(FaultStep::fault)
}

fn faults_in(steps: &[FaultStep]) -> usize {
    faults(steps).count()
}

/// Whether the steps have one of these faults or actions.
fn has_any(steps: &[FaultStep], names: &[&str]) -> bool {
    let is_named_action = |used: &FaultUse| {
        used.fault == ACTION
            && nemesis::settings::text(&used.settings, "name").is_ok_and(|name| names.contains(&name))
    };
    let is_named = |used: &FaultUse| {
        names.contains(&used.fault.as_str()) || (names.contains(&READ_ERROR) && is_read_error(used))
    };
    faults(steps).any(|used| is_named(used) || is_named_action(used))
}

fn is_read_error(used: &FaultUse) -> bool {
    crate::situations::name_in_pair(&used.fault, &used.settings) == READ_ERROR
}

fn changes_members(used: &FaultUse) -> bool {
    nemesis::faults::find(&used.fault)
        .is_some_and(|kind| (kind.needs)(&used.settings).order == Some(OrderKind::Members))
}

/// The step for an action of the store file. `target` applies if the file leaves that open.
fn action_step(action: &ActionFacts, target: &str) -> String {
    let lasts = if action.has_undo { ", for: 0.5..2T" } else { "" };
    let is_free = action.target == "any" && !action.names_target;
    let target = if is_free { format!(", target: {target}") } else { String::new() };
    format!("{ACTION}: {{ name: {}{target}{lasts} }}", action.name)
}

impl<'a> Draft<'a> {
    fn new(
        subject: &'a Subject,
        suite: Suite,
        options: &'a EpisodeOptions,
        banned: &'a [String],
        random: ChaCha12Rng,
    ) -> Self {
        Self {
            subject,
            options,
            facts: suite.system.facts(),
            suite,
            failover_ns: subject.failover_ns,
            random,
            banned: banned.iter().map(String::as_str).collect(),
            lease_times: None,
        }
    }

    /// The faults that the guide asks for, or else a fault pattern.
    fn faults(&mut self, guide: &Guide, seed: u64, options: &SearchOptions) -> Option<FaultPlan> {
        let plan = if self.subject.faults == FaultSource::Mix {
            self.of_mix()?
        } else if let Some(plan) = self.of_windows(&guide.windows, &options.overlaps) {
            return Some(plan);
        } else if let Some(plan) = self.of_rounds(guide, options) {
            return Some(plan);
        } else if let Some(plan) = guide.topic.and_then(|topic| (topic.plan)(self, guide, options)) {
            return Some(plan);
        } else if let Some(plan) = guide.crash_points.as_ref().and_then(|choice| self.of_crash_points(choice))
        {
            return Some(plan);
        } else if options.takes_patterns_in_turn {
            self.of_patterns(fault_patterns::in_turn("pattern", guide.pattern_turn.unwrap_or(seed)))?
        } else {
            self.of_patterns("$pattern")?
        };
        Some(self.in_turns(plan, self.options.turns))
    }

    /// Repeats the steps. A slow store sometimes heals each fault as soon as it has got over it.
    fn in_turns(&mut self, plan: FaultPlan, repeat: u32) -> FaultPlan {
        let heals_early = self.failover_ns >= self.options.slow_failover_ns
            && self.chance(self.options.early_healing_share);
        FaultPlan { repeat, ends_early: plan.ends_early || heals_early, ..plan }
    }

    /// Lets the faults go on for longer, and waits after each turn for the nodes that it has restarted.
    fn fit_to_slow_start(&mut self, plan: &mut FaultPlan) {
        let factor = self.options.slow_start_factor;
        self.suite.duration_ns = self.suite.duration_ns.max(self.start_ns()).saturating_mul(factor.into());
        if plan.repeat > 1 {
            plan.repeat *= factor;
            self.await_slow_restart(&mut plan.steps);
        }
    }

    /// Lets some episodes lose the names that no sync of their directory has made durable, if the store file allows that.
    fn vary_file_system(&mut self, plan: &mut FaultPlan) {
        if !self.facts.hunt.has_strict_directories || !self.chance(self.options.strict_directories_share) {
            return;
        }
        for step in &mut plan.steps {
            if let FaultStep::Fault(used) = step
                && let Some(directories) = used.settings.0.get_mut("directories")
            {
                *directories = Param::Text("strict".to_owned());
            }
        }
    }

    /// Adds a wait to steps that restart a slow node. Otherwise the next faults would hit a node that is still starting.
    fn await_slow_restart(&self, steps: &mut Vec<FaultStep>) {
        let ends_process =
            |used: &FaultUse| nemesis::traits::of(&used.fault).is_some_and(|traits| traits.can_end_process);
        if self.subject.starts_slowly() && faults(steps).any(ends_process) {
            steps.push(FaultStep::Delay(self.start_ns()));
        }
    }

    /// The time of a start by the clocks of the nodes. Faster clocks do not shorten the work of a start.
    fn start_ns(&self) -> u64 {
        round(self.subject.start_ns as f64 * f64::from(self.suite.system.speed))
    }

    fn pick<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.random.random_range(0..values.len())]
    }

    fn chance(&mut self, share: f64) -> bool {
        self.random.random_bool(share)
    }

    /// Converts a multiple of the failover time to nanoseconds.
    fn failovers(&self, failovers: f64) -> u64 {
        round(failovers * self.failover_ns as f64)
    }

    fn draw_cluster_and_clients(&mut self, guide: &Guide) {
        if let Some(timers) = self.subject.slower_timers
            && self.chance(self.options.slower_timers_share)
        {
            profile::set_timers(&mut self.suite.system, timers);
            self.failover_ns = timers.beat_ns;
        }
        "hunt".clone_into(&mut self.suite.name);
        self.suite.warm_up_ns = 0;
        self.suite.duration_ns = self.failovers(self.options.duration_failovers);
        let nodes_min = guide.rounds.iter().map(|pair| pair.situation.description().nodes_min).max();
        let mut sizes = self.subject.sizes.clone();
        sizes.retain(|size| Some(*size) >= nodes_min);
        let nodes = match &guide.start {
            Start::Saved(saved) => saved.nodes,
            _ if guide.has_single_node => 1,
            _ if sizes.is_empty() || !guide.windows.is_empty() => self.subject.sizes[0],
            _ => self.pick(&sizes),
        };
        self.subject.set_size(&mut self.suite, nodes);
        for (name, values) in &self.subject.varied {
            let Some(value) = values[1..].choose(&mut self.random) else { continue };
            let is_banned = self.banned.contains(&format!("{name}={value}").as_str());
            if self.chance(self.options.varied_share)
                && !is_banned
                && let Some(rules) = &mut self.suite.system.rules
            {
                rules.set.insert(name.clone(), value.clone());
            }
        }
        let tcp_retry_ns = self.failovers(self.options.tcp_retry_failovers);
        self.suite.system.tcp_retry_ns = (tcp_retry_ns < USUAL_TCP_RETRY_NS).then_some(tcp_retry_ns);
        let (keys, workload) = (self.pick(self.options.keys), &mut self.suite.workload);
        for settings in workload.also.iter_mut().map(|(_, settings)| settings).chain([&mut workload.settings])
        {
            settings.0.entry("keys".to_owned()).and_modify(|count| *count = Param::Count(keys));
        }
        if self.subject.faults != FaultSource::Mix {
            let has_sizes = guide.has_sized_values || self.chance(self.options.value_sizes.share);
            if has_sizes
                && !guide.has_racing_clients
                && guide.windows.is_empty()
                && self.suite.workload.also.is_empty()
                && guide.topic.is_none_or(|topic| topic.takes_large_values)
            {
                self.subject.value_range.draw(
                    &mut self.suite,
                    self.subject,
                    &self.options.value_sizes,
                    &mut self.random,
                );
            }
            self.draw_clients();
            self.draw_transactions();
        }
    }

    /// The clients, their rate and timeout, and the harmless settings that depend on that timeout.
    fn draw_clients(&mut self) {
        let limits = self.facts.limits;
        let speed = self.suite.system.speed;
        // Each workload has a client at each node.
        let per_node = self.pick(self.options.clients_per_node).max(self.suite.workload.kinds().count());
        let clients = self.facts.serving(self.suite.system.nodes).len() * per_node;
        self.suite.workload.clients = clients.min(limits.clients.unwrap_or(usize::MAX));
        // The rate is bounded by the processors, so it is drawn in wall-clock time.
        let timer_ratio = self.subject.failover_ns as f64 / self.failover_ns as f64;
        let rate = timer_ratio
            * self.pick(self.options.rate_shares)
            * self.suite.workload.rate.unwrap_or(self.options.default_rate);
        let enough = self.pick(self.options.calls_per_failover) * 1e9 / self.failover_ns as f64;
        self.suite.workload.rate =
            Some((rate / f64::from(speed)).min(enough.max(self.options.rate_min)).ceil());
        let timeout_failovers = self.pick(self.options.call_timeout_failovers);
        let least_ns = limits
            .timeout_ns
            .unwrap_or(0)
            .max(value_sizes::least_timeout_ns(&self.suite, &self.options.value_sizes))
            .max(round(self.options.call_timeout_latencies_min * self.subject.call_ns as f64));
        let op_timeout_ns = self.failovers(timeout_failovers).max(least_ns.saturating_mul(speed.into()));
        self.suite.quiesce_ns =
            self.suite.quiesce_ns.max(op_timeout_ns).max(self.failovers(self.options.recovery_failovers_min));
        // A measured failover time is the control. An assumed one says nothing about how long a recovery may take.
        self.suite.is_quiesce_guessed &= !self.subject.fails_over;
        self.suite.workload.op_timeout_ns = op_timeout_ns;
        profile::vary(&mut self.suite.system, &self.subject.profile, op_timeout_ns, &mut self.random);
        if leases::has_leases(&self.suite) {
            let least_ns = least_ns.saturating_mul(speed.into());
            self.lease_times =
                Some(LeaseTimes::fit(&mut self.suite, self.failover_ns, least_ns, &self.options.leases));
            self.banned.push(leases::EXCUSING_FAULT);
        }
    }

    /// A `crash-at`, and steps that make the nodes reach its points.
    fn of_crash_points(&mut self, choice: &CrashPointChoice) -> Option<FaultPlan> {
        let step = choice.step(self.options, self.failover_ns, &mut self.random);
        let mut steps = self.subject.store.read_steps(&step, &self.suite.system).ok()?;
        let has_actions = self.facts.harmless_actions().next().is_some();
        let activity = match choice.stage {
            Stage::FirstStart => "$first-start-activity",
            Stage::Recovery if choice.method.is_together => "$restart-all",
            Stage::Recovery => "$recovery-activity",
            Stage::Run if has_actions => "$activity-with-actions",
            Stage::Run => "$activity; $activity",
        };
        steps.extend(self.expand(activity).or_else(|| self.expand("$idle"))?);
        let turns = if choice.stage == Stage::FirstStart { 1 } else { self.options.crash_point_turns };
        Some(self.in_turns(FaultPlan::of_steps(steps), turns))
    }

    /// Spreads the upgrades of all nodes among the steps. One that is skipped comes again in the next turn.
    fn add_upgrades(&mut self, steps: &mut Vec<FaultStep>) {
        let nodes =
            Vec::from_iter(self.suite.system.program.keys().copied().filter(|_| self.subject.upgrades()));
        let length = steps.len();
        for (position, node) in nodes.iter().enumerate().rev() {
            let at = length * (position + 1) / nodes.len();
            steps.splice(at..at, self.upgrades_of(&[*node]));
        }
    }

    /// The steps and the permanent fault of an episode that begins with this pattern, or with another one if the store cannot take it.
    fn of_patterns(&mut self, preferred: &str) -> Option<FaultPlan> {
        let faults_min = *self.options.faults.start();
        let faults_max = *self.options.faults.end();
        // Few patterns fit a store that does not report its leader.
        let mut steps =
            [preferred, "$pattern", "$fault-after-write"].iter().find_map(|text| self.expand(text))?;
        // A second pattern meets the cluster as the first one has left it.
        let second = self.expand("$second-pattern").unwrap_or_default();
        if faults_in(&steps) + faults_in(&second) <= faults_max {
            steps.extend(second);
        }
        if faults_in(&steps) < faults_max && self.chance(self.options.background_share) {
            steps.splice(..0, self.expand("$background").unwrap_or_default());
        }
        if faults_in(&steps) < faults_min
            || (faults_in(&steps) < faults_max && self.chance(self.options.extra_fault_share))
        {
            steps.extend(self.expand("$fault-at-moment").unwrap_or_default());
        }
        if self.facts.harmless_actions().next().is_some() && self.chance(self.options.action_share) {
            let action = self.expand("$with-action").unwrap_or_default();
            let at = if self.random.random() { 0 } else { steps.len() };
            steps.splice(at..at, action);
        }
        steps.extend(self.expand("$final-wait")?);
        Some(self.with_permanent_fault(steps))
    }

    /// The plan of these steps, which sometimes leaves a node broken during the recovery.
    fn with_permanent_fault(&mut self, steps: Vec<FaultStep>) -> FaultPlan {
        // After a change of the members, one node may be more than a minority.
        let has_permanent = !faults(&steps).any(changes_members) && self.chance(self.options.permanent_share);
        let permanent = if has_permanent { self.permanent_fault() } else { None };
        FaultPlan { permanent, ..FaultPlan::of_steps(steps) }
    }

    /// A fault of one node that stays during the recovery, if the store can do without a node.
    fn permanent_fault(&mut self) -> Option<FaultUse> {
        if !self.subject.fails_over || !can_spare_a_node(&self.facts, self.suite.system.nodes) {
            return None;
        }
        self.expand("$permanent")?.last().and_then(FaultStep::fault).cloned()
    }

    /// The actions of the store file that this episode need not do without.
    fn allowed_actions(&self) -> impl Iterator<Item = &ActionFacts> {
        self.facts.harmless_actions().filter(|action| !self.banned.contains(&action.name.as_str()))
    }

    /// The alternatives that this store has for `$store-action`, and for `$member-change` if it takes one change at a time.
    fn store_alternatives(&self) -> Vec<(&'static str, Vec<String>)> {
        let step = |action| action_step(action, "<actor|any|all>");
        let mut alternatives = vec![("store-action", self.allowed_actions().map(step).collect())];
        if self.facts.roles.iter().any(|role| role.rejoin.is_some()) {
            alternatives.push(("member-change", vec!["$rejoin".to_owned()]));
        }
        if let Some(beyond) = self.lease_times.map(LeaseTimes::beyond_ttl) {
            alternatives.push(("hang", vec![format!("<0.8..2|{:.1}..{:.1}>T", beyond.start, beyond.end)]));
        }
        if !Moment::Leader.is_visible(&self.facts) {
            alternatives.push(("round-start", vec!["wait: write".to_owned()]));
        }
        alternatives.extend(self.writes_alternatives());
        alternatives
    }

    /// Steps of the grammar that the store can take.
    fn expand(&mut self, text: &str) -> Option<Vec<FaultStep>> {
        self.expand_with(text, Vec::new(), *self.options.faults.end())
    }

    /// Expands `text` by the grammar into steps that the store can take, with at most `faults_max` faults.
    /// `own` gives the caller's alternatives for some names.
    fn expand_with(
        &mut self,
        text: &str,
        mut own: Vec<(&'static str, Vec<String>)>,
        faults_max: usize,
    ) -> Option<Vec<FaultStep>> {
        // The reader refuses `target: actor` unless a moment comes before it. In the episode, an earlier step provides that moment.
        let text = format!("wait: write; {text}");
        own.extend(self.store_alternatives());
        (0..TRIES).find_map(|_| {
            let drawn = fault_patterns::expand(&text, &own, self.failover_ns, &mut self.random);
            // Reading takes far longer than drawing.
            if self.banned.iter().any(|fault| fault_patterns::has_step(&drawn, fault)) {
                return None;
            }
            let steps = self.subject.store.read_steps(&drawn, &self.suite.system).ok()?.split_off(1);
            (faults_in(&steps) <= faults_max && !has_any(&steps, &self.banned)).then_some(steps)
        })
    }

    /// Faults from half of the mix. Their limits stay, so an episode does no more harm than its suite allows.
    fn of_mix(&mut self) -> Option<FaultPlan> {
        let mut plan = self.suite.faults.take()?;
        plan.mix.retain(|used| !self.banned.contains(&used.fault.as_str()));
        if plan.mix.is_empty() {
            return None;
        }
        plan.mix.shuffle(&mut self.random);
        plan.mix.truncate(plan.mix.len().div_ceil(2));
        let moments: Vec<Moment> = self.subject.moments().collect();
        let mut steps = vec![FaultStep::Wait(Moment::Write)];
        for _ in 0..self.random.random_range(self.options.faults.clone()) {
            let Ok(mut used) = plan.mix.choose_weighted(&mut self.random, |used| used.weight).cloned() else {
                break;
            };
            let settings = &mut used.settings.0;
            let length = self.random.random_range(self.options.mix_fault_failovers.clone());
            let delay = self.random.random_range(self.options.mix_delay_failovers.clone());
            settings
                .entry("for".to_owned())
                .and_modify(|lasts| *lasts = Param::Range(self.failovers(length), self.failovers(length)));
            if let Some(Param::Text(name)) = settings.remove(WHEN) {
                steps.extend(Moment::named(&name).map(FaultStep::Wait));
            }
            if let Some(Param::Text(target)) = settings.get_mut("target")
                && target == "any"
                && self.chance(self.options.mix_actor_share)
            {
                "actor".clone_into(target);
            }
            steps.push(FaultStep::Fault(used));
            steps.push(if self.chance(self.options.mix_moment_share) {
                FaultStep::Wait(self.pick(&moments))
            } else {
                FaultStep::Delay(self.failovers(delay))
            });
        }
        Some(FaultPlan { permanent: plan.permanent, ..FaultPlan::of_steps(steps) })
    }
}
