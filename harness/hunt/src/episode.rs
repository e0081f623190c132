//! Draws one episode: cluster, clients, and two to six faults at moments. The subject, the seed and the guide fix it.

use checker::params::Param;
use events::moment::Moment;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha12Rng;
use rundir::Stage;
use stores::order::OrderKind;
use stores::system::StoreFacts;
use suite::{FaultPlan, FaultStep, FaultUse, Suite, WHEN, write};
use util::exit::Failure;

use super::memory::Memory;
use super::storms::{self, round};
use super::subject::{FaultSource, Subject};
use super::traps::TrapChoice;
use super::{cause, profile};

const FAULTS: std::ops::RangeInclusive<usize> = 2..=6;
/// The faults of an episode last so many beats at most.
const BEATS: f64 = 12.0;
/// The steps are taken again until the time is over, at most so often. A start of the cluster costs more than a turn.
const TURNS: u32 = 4;
/// How often a text of the grammar is drawn until the store can take it.
const TRIES: usize = 60;
/// Of so many draws, the one with the most new pairs of a moment and a fault is taken.
const CANDIDATES: u64 = 3;
/// From this beat on, the faults of half of the episodes end when the store has got over them.
const SLOW_BEAT_NS: u64 = 500_000_000;
/// The time for each check. A history that needs longer is not worth the wait.
const CHECK_NS: u64 = 5_000_000_000;

/// A drawn suite, and the text that it was read from.
pub(super) struct Episode {
    pub(super) suite: Suite,
    pub(super) text: String,
}

/// What the hunt so far says about the next episode.
#[derive(Default)]
pub(super) struct Guide {
    /// Faults, actions and settings to do without.
    pub(super) banned: Vec<String>,
    /// Workloads to do without, if there are others.
    pub(super) avoided: Vec<String>,
    /// If there is one, the episode is about its crash points.
    pub(super) trap: Option<TrapChoice>,
    pub(super) memory: Memory,
}

/// Draws the episode of a seed. `None` if no fault is left that can be done to the store.
pub(super) fn draw(subject: &Subject, seed: u64, guide: &Guide) -> Result<Option<Episode>, Failure> {
    if subject.faults == FaultSource::AsWritten {
        return Ok(Some(Episode { suite: subject.suite().clone(), text: subject.text.clone() }));
    }
    let count = if guide.trap.is_some() || guide.memory.pairs.is_empty() { 1 } else { CANDIDATES };
    let candidates = (0..count).rev().filter_map(|stream| draft(subject, (seed, stream), guide));
    let news = |suite: &Suite| suite.faults.as_ref().map_or(0, |plan| guide.memory.news_in(plan));
    candidates.max_by_key(news).map(|suite| Episode::of(&suite, subject)).transpose()
}

impl Episode {
    /// Writes a suite, and reads it as a user's suite is read.
    pub(super) fn of(suite: &Suite, subject: &Subject) -> Result<Self, Failure> {
        let text = write::suite(suite, &subject.store.word);
        let mut suite = subject.store.read(&text).map_err(Failure::harness)?;
        suite.checks.iter_mut().for_each(|check| check.timeout_ns = CHECK_NS);
        Ok(Self { suite, text })
    }
}

fn draft(subject: &Subject, (seed, stream): (u64, u64), guide: &Guide) -> Option<Suite> {
    let mut random = ChaCha12Rng::seed_from_u64(seed);
    random.set_stream(stream);
    let is_wanted = |base: &&Suite| !guide.avoided.contains(&cause::workload_of(base, subject));
    let wanted: Vec<&Suite> = subject.bases.iter().filter(is_wanted).collect();
    let suite = wanted.choose(&mut random).copied().or_else(|| subject.bases.choose(&mut random))?.clone();
    let (facts, banned) = (suite.system.facts(), guide.banned.iter().map(String::as_str).collect());
    let mut draft = Draft { subject, suite, facts, beat_ns: subject.beat_ns, random, banned };
    draft.draw_cluster_and_clients();
    let mut plan = match subject.faults {
        FaultSource::Mix => draft.of_mix()?,
        _ => guide
            .trap
            .as_ref()
            .and_then(|trap| draft.of_trap(trap))
            .or_else(|| draft.of_storms(storms::in_turn(seed)))?,
    };
    draft.add_upgrades(&mut plan.steps);
    plan.repeat = match guide.trap.as_ref().map(|trap| trap.stage) {
        None => TURNS,
        Some(Stage::FirstStart) => 1,
        // A strike cuts a snapshot or a recovery short, so each needs one of its own.
        Some(_) => 3 * TURNS,
    };
    plan.within_ns = Some(draft.beats(3.0));
    plan.ends_early = draft.beat_ns >= SLOW_BEAT_NS && draft.random.random();
    Some(Suite { faults: Some(plan), ..draft.suite })
}

/// An episode while it is drawn.
struct Draft<'a> {
    subject: &'a Subject,
    suite: Suite,
    facts: StoreFacts,
    beat_ns: u64,
    random: ChaCha12Rng,
    banned: Vec<&'a str>,
}

fn faults(steps: &[FaultStep]) -> impl Iterator<Item = &FaultUse> {
    steps.iter().filter_map(FaultStep::fault)
}

fn faults_in(steps: &[FaultStep]) -> usize {
    faults(steps).count()
}

fn has_any(steps: &[FaultStep], names: &[&str]) -> bool {
    let action = |used| nemesis::settings::text(used, "name").unwrap_or_default();
    faults(steps).any(|used| names.contains(&used.fault.as_str()) || names.contains(&action(&used.settings)))
}

fn changes_members(used: &FaultUse) -> bool {
    nemesis::faults::find(&used.fault)
        .is_some_and(|kind| (kind.needs)(&used.settings).order == Some(OrderKind::Members))
}

impl Draft<'_> {
    fn pick<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.random.random_range(0..values.len())]
    }

    fn beats(&self, beats: f64) -> u64 {
        round(beats * self.beat_ns as f64)
    }

    fn draw_cluster_and_clients(&mut self) {
        if let Some(timers) = self.subject.calm_timers
            && self.random.random_ratio(1, 5)
        {
            profile::set_timers(&mut self.suite.system, timers);
            self.beat_ns = timers.beat_ns;
        }
        "hunt".clone_into(&mut self.suite.name);
        (self.suite.warm_up_ns, self.suite.duration_ns) = (0, self.beats(BEATS));
        let nodes = self.pick(&self.subject.sizes);
        self.subject.set_size(&mut self.suite.system, nodes);
        for (name, values) in &self.subject.varied {
            let value = values[1..].choose(&mut self.random).filter(|_| self.random.random());
            let value = value.filter(|value| !self.banned.contains(&&*format!("{name}={value}")));
            if let Some((rules, value)) = self.suite.system.rules.as_mut().zip(value) {
                rules.set.insert(name.clone(), value.clone());
            }
        }
        self.suite.system.tcp_retry_ns = Some(self.beats(0.1)).filter(|ns| *ns < 200_000_000);
        let keys = self.pick(&[1, 2, 4]);
        self.suite
            .workload
            .settings
            .0
            .entry("keys".to_owned())
            .and_modify(|count| *count = Param::Count(keys));
        if self.subject.faults == FaultSource::Mix {
            return;
        }
        let (limits, speed) = (self.facts.limits, self.suite.system.speed);
        let clients = self.facts.serving(self.suite.system.nodes).len() * self.pick(&[2, 3, 4]);
        self.suite.workload.clients = clients.min(limits.clients.unwrap_or(usize::MAX));
        // The rate is bounded by the processors, so it is drawn in true time.
        let pace = self.subject.beat_ns as f64 / self.beat_ns as f64;
        let rate = pace * self.pick(&[0.4, 0.6, 1.0]) * self.suite.workload.rate.unwrap_or(400.0);
        self.suite.workload.rate = Some((rate / f64::from(speed)).ceil());
        let patience = self.pick(&[0.5, 1.0, 2.0, 3.0]);
        let least_ns = limits.timeout_ns.unwrap_or(0).max(round(3.0 * self.subject.call_ns as f64));
        let op_timeout_ns = self.beats(patience).max(least_ns.saturating_mul(speed.into()));
        self.suite.quiesce_ns = self.suite.quiesce_ns.max(op_timeout_ns).max(self.beats(3.0));
        self.suite.workload.op_timeout_ns = op_timeout_ns;
        profile::vary(&mut self.suite.system, &self.subject.profile, op_timeout_ns, &mut self.random);
    }

    /// A trap, and steps that make the nodes come to its points.
    fn of_trap(&mut self, trap: &TrapChoice) -> Option<FaultPlan> {
        let beat_ns = self.beat_ns as f64;
        let step = trap.step(|beats| round(beats * beat_ns), &mut self.random);
        let mut steps = self.subject.store.read_steps(&step, &self.suite.system).ok()?;
        let has_actions = self.facts.actions().next().is_some();
        let stirring = match trap.stage {
            Stage::FirstStart => "wait: write; wait: 0.3T",
            Stage::Recovery if trap.is_together => "$all-restart",
            Stage::Recovery => "<$restart|$restart|$stirring; $restart>",
            Stage::Run if has_actions => "<$stirring|$operating>; <$stirring|$operating|$operating>",
            Stage::Run => "$stirring; $stirring",
        };
        steps.extend(self.expand(stirring).or_else(|| self.expand("wait: 3T"))?);
        Some(FaultPlan::of_steps(steps))
    }

    /// Spreads the upgrades of all nodes among the steps. One that is skipped comes again in the next turn.
    fn add_upgrades(&mut self, steps: &mut Vec<FaultStep>) {
        let (nodes, length) = (usize::from(self.suite.system.nodes), steps.len());
        for node in (1..=nodes).rev().filter(|_| self.subject.upgrades()) {
            let upgrade = self
                .expand(&format!("upgrade: {{ target: n{node}, back: false, for: 0.01T }}; wait: 0.3..1T"));
            let at = length * node / nodes;
            steps.splice(at..at, upgrade.unwrap_or_default());
        }
    }

    /// The steps and the permanent fault of a storm.
    fn of_storms(&mut self, first: &str) -> Option<FaultPlan> {
        // Few storms fit a store that does not tell its leader.
        let mut steps =
            [first, "$storm", "wait: write; $strike"].into_iter().find_map(|text| self.expand(text))?;
        // A second storm meets the cluster as the first one has left it.
        let second = self.expand("wait: 0.5..2T; $storm").unwrap_or_default();
        if faults_in(&steps) + faults_in(&second) <= *FAULTS.end() {
            steps.extend(second);
        }
        // The families of the storm stay. Of the others, as many go as make half of all.
        let mut families = storms::families();
        let half = families.len() / 2;
        families.retain(|family| !has_any(&steps, family));
        families.shuffle(&mut self.random);
        self.banned.extend(families.into_iter().take(half).flatten().filter(|fault| *fault != "action"));
        if faults_in(&steps) < *FAULTS.end() && self.random.random() {
            steps.splice(..0, self.expand("$weather").unwrap_or_default());
        }
        if faults_in(&steps) < *FAULTS.start()
            || (faults_in(&steps) < *FAULTS.end() && self.random.random_ratio(1, 4))
        {
            steps.extend(self.expand("$aimed").unwrap_or_default());
        }
        if self.facts.actions().next().is_some() && self.random.random_ratio(2, 3) {
            let action = self.expand("$acting").unwrap_or_default();
            let at = if self.random.random() { 0 } else { steps.len() };
            steps.splice(at..at, action);
        }
        steps.extend(self.expand("wait: 1..3T")?);
        // After a change of the members, one node may be more than a minority.
        let can_spare_one =
            self.subject.fails_over && self.smallest_group() >= 3 && !faults(&steps).any(changes_members);
        let permanent = (can_spare_one && self.random.random_ratio(1, 4))
            .then(|| self.expand("$permanent")?.pop()?.fault().cloned());
        Some(FaultPlan { permanent: permanent.flatten(), ..FaultPlan::of_steps(steps) })
    }

    /// The nodes of the smallest role. Nobody knows how small a shard is.
    fn smallest_group(&self) -> u16 {
        let (nodes, roles) = (self.suite.system.nodes, &self.facts.roles);
        let sizes = roles
            .iter()
            .rev()
            .skip(1)
            .map(|role| role.nodes)
            .chain([(nodes + 1).saturating_sub(self.facts.nodes_min())]);
        sizes.min().filter(|_| roles.iter().all(|role| !role.has_shards)).unwrap_or(1)
    }

    /// The alternatives that this store has for `$action`, and for `$change` if it takes one change at a time.
    fn in_own_words(&self) -> Vec<(&'static str, Vec<String>)> {
        let aimed = |action: &stores::action::ActionFacts| {
            let lasts = if action.has_undo { ", for: 0.5..2T" } else { "" };
            let target =
                if action.target == "any" && !action.names_target { ", target: <actor|any|all>" } else { "" };
            format!("action: {{ name: {}{target}{lasts} }}", action.name)
        };
        let rejoins = self.facts.roles.iter().any(|role| role.rejoin.is_some());
        [("action", self.facts.actions().map(aimed).collect())]
            .into_iter()
            .chain(rejoins.then(|| ("change", vec!["$rejoin".to_owned()])))
            .collect()
    }

    /// Steps of the grammar that the store can take.
    fn expand(&mut self, text: &str) -> Option<Vec<FaultStep>> {
        // An earlier step may have named the actor. The first one here stands for it.
        let text = format!("wait: write; {text}");
        (0..TRIES).find_map(|_| {
            let drawn = storms::expand(&text, &self.in_own_words(), self.beat_ns, &mut self.random);
            let steps = self.subject.store.read_steps(&drawn, &self.suite.system).ok()?.split_off(1);
            (faults_in(&steps) <= *FAULTS.end() && !has_any(&steps, &self.banned)).then_some(steps)
        })
    }

    /// Faults from half of the mix. Their limits stay, so an episode does no more harm than its suite allows.
    fn of_mix(&mut self) -> Option<FaultPlan> {
        let mut plan = self.suite.faults.take()?;
        plan.mix.retain(|used| !self.banned.contains(&used.fault.as_str()));
        plan.mix.first()?;
        plan.mix.shuffle(&mut self.random);
        plan.mix.truncate(plan.mix.len().div_ceil(2));
        let moments: Vec<Moment> = self.subject.moments().collect();
        let mut steps = vec![FaultStep::Wait(Moment::Write)];
        for _ in 0..self.random.random_range(FAULTS) {
            let Ok(mut used) = plan.mix.choose_weighted(&mut self.random, |used| used.weight).cloned() else {
                break;
            };
            let settings = &mut used.settings.0;
            let (length, delay) = (self.random.random_range(0.1..3.0), self.random.random_range(0.1..2.0));
            settings
                .entry("for".to_owned())
                .and_modify(|lasts| *lasts = Param::Range(self.beats(length), self.beats(length)));
            if let Some(Param::Text(name)) = settings.remove(WHEN) {
                steps.extend(Moment::named(&name).map(FaultStep::Wait));
            }
            if let Some(Param::Text(target)) = settings.get_mut("target")
                && target == "any"
                && self.random.random()
            {
                "actor".clone_into(target);
            }
            steps.push(FaultStep::Fault(used));
            steps.push(if self.random.random_ratio(2, 3) {
                FaultStep::Wait(self.pick(&moments))
            } else {
                FaultStep::Delay(self.beats(delay))
            });
        }
        Some(FaultPlan { permanent: plan.permanent, ..FaultPlan::of_steps(steps) })
    }
}
