//! Turns a cell of a scenario into the tree of an ordinary suite for one store, and reads that.
//!
//! Order: the cell's own tree -> the defaults -> the store and its workload -> calls -> durations -> the reader of suites.
//! Invariant: what a store lacks is found by the reader's own checks, which attach it to their diagnostics as data.

use script::model::{BeforeStart, Signal, Verb};
use stores::described::Keeps;

use super::calls::StoreCalls;
use super::failovers::{self, FAILOVER_NS_MIN};
use super::outline::{self, ParsedScenario, SITUATION};
use super::{
    Case, Fitted, Majority, SECTION, ScenarioSource, Situation, TargetRole, Topic, Unfit, bindings, size,
};
use crate::adapt::{self, entry_mut, scalar_at};
use crate::diagnostics::{Diagnostic, Diagnostics, Problems, SourceSpan};
use crate::entries::{Registry, SystemEntry};
use crate::model::{FaultPlan, Suite, SuiteFile};
use crate::tree::{self, MapEntry, YamlNode, YamlValue};
use crate::{Replaced, decode, scalars};

/// The sections, procedures and steps that all scenarios share.
const DEFAULTS: &str = include_str!("defaults.yaml");
/// The store of a scenario if the command line names none.
const BUNDLED: &str = "raftkv";
/// The cluster gets at least this many failover times to recover, even if its store file promises less.
const RECOVERY_FAILOVERS: u64 = 10;
/// The fewest clients. A larger cluster gets one for each node.
const CLIENTS_MIN: u16 = 6;
/// A smaller cluster cannot lose a node and keep a majority.
const FAULT_TOLERANT_NODES: usize = 3;

/// Fits one cell of a scenario to a store.
pub fn fit(
    replaced: Replaced<'_>,
    source: ScenarioSource<'_>,
    sets: &[String],
    registry: &Registry,
) -> Result<Fitted, Unfit> {
    let parsed = outline::parse(source.file, source.bytes).map_err(Unfit::Invalid)?;
    let fitter = Fitter { replaced, file: source.file, parsed: &parsed, sets, registry };
    match parsed.scenario.situations.iter().position(|situation| situation.cell == source.cell) {
        Some(index) => fitter.cell(index, source.case),
        None => Err(Unfit::Invalid(fitter.mistake(format!("there is no cell `{}`", source.cell)))),
    }
}

/// Fits the worst case of all cells that can run on the store. Also returns a sentence for each change, and for each cell
/// that is left out.
pub(crate) fn fit_all(
    replaced: Replaced<'_>,
    file: &str,
    bytes: &[u8],
    sets: &[String],
    registry: &Registry,
) -> Result<(SuiteFile, Vec<String>), Problems> {
    let parsed = outline::parse(file, bytes)?;
    let fitter = Fitter { replaced, file, parsed: &parsed, sets, registry };
    let mut suites = Vec::new();
    let mut notes = Vec::new();
    let mut left_out = Vec::new();
    for (index, situation) in parsed.scenario.situations.iter().enumerate() {
        match fitter.cell(index, Case::Worst) {
            Ok(fitted) => {
                suites.push(fitted.suite);
                for note in fitted.notes {
                    if !notes.contains(&note) {
                        notes.push(note);
                    }
                }
            }
            Err(Unfit::Invalid(problems)) => return Err(problems),
            Err(unfit) => left_out.push(format!("the cell `{}` cannot run: {unfit}", situation.cell)),
        }
    }
    if suites.is_empty() {
        return Err(fitter.mistake(left_out.join("; ")));
    }
    notes.extend(left_out);
    Ok((SuiteFile { question: None, suites, warnings: None, source: parsed.source }, notes))
}

struct Fitter<'a> {
    replaced: Replaced<'a>,
    file: &'a str,
    parsed: &'a ParsedScenario,
    sets: &'a [String],
    registry: &'a Registry,
}

impl Fitter<'_> {
    fn cell(&self, index: usize, case: Case) -> Result<Fitted, Unfit> {
        let situation = &self.parsed.scenario.situations[index];
        let name = self.replaced.store.unwrap_or(BUNDLED);
        let Some(store) = self.registry.system(name) else {
            return Err(Unfit::Invalid(self.mistake(format!("there is no store `{name}`"))));
        };
        // Most stores have no transactions, so their files lack nothing.
        if self.parsed.scenario.topic == Topic::Transactions && !store.facts.ops.contains(&"txn") {
            let why = "the store file describes no transactions. If the store has them, add `txn` or `sql` under `client`";
            return Err(Unfit::Unsupported(why.to_owned()));
        }
        if situation.role.is_some() && store.facts.is_data_role_unknown() {
            return Err(Unfit::Keys(vec!["data-role".to_owned()]));
        }
        let nodes = size::nodes(situation.size, &store.facts, self.replaced.nodes);
        let nodes = nodes.ok_or(Unfit::Size(situation.size))?;
        let failover_ns = self.replaced.failover_ns.or(store.facts.failover_ns).unwrap_or_default();
        let failover_ns = failover_ns.max(FAILOVER_NS_MIN);

        let mut out = Diagnostics::default();
        let Some(mut root) = self.tree_of_cell(index, &mut out) else { return Err(self.unfit(out)) };
        case.keep(&mut root, &mut out);
        let mut notes = self.fit_to_store(&mut root, store, nodes, &mut out);
        self.fit_times(&mut root, store, failover_ns);
        self.bind_nodes(&mut root, situation, store, nodes)?;
        let suite = decode::file(&root, self.sets, self.registry, &mut out);
        let mut suite = match suite.and_then(|(_, mut suites)| suites.pop()) {
            Some(suite) if out.is_empty() => suite,
            _ => return Err(self.unfit(out)),
        };
        if store.facts.keeps == Keeps::Nothing && ends_a_node(&suite, store) {
            return Err(Unfit::KeepsNothing);
        }
        if suite.faults.is_some() && store.facts.has_first_command {
            let why = "its first start has a command of its own, and nobody knows which command is right after a crash in it";
            return Err(Unfit::Unsupported(why.to_owned()));
        }
        crate::number_lines(&mut suite, &self.parsed.source);
        suite.cell = Some(situation.cell.clone());
        suite.fit_workload();
        suite.fit_timeouts(failover_ns);

        let hits_any_node = situation.role.is_some() && !store.facts.reports_leader;
        if hits_any_node {
            notes
                .push(format!("{} does not report its leader, so the fault hits any node", store.entry.name));
        }
        let replicas = store.facts.replicas(nodes).len();
        if let Some(script) = &mut suite.script {
            // A bundled design without a leader has none, and nor has a store whose nodes each answer for themselves.
            let may_have_leader =
                store.facts.has_store_file && store.facts.converges_ns.is_none() && replicas > 1;
            script.is_portable = true;
            script.assumes_leader =
                hits_any_node && situation.role == Some(TargetRole::Leader) && may_have_leader;
        }
        let is_fault_tolerant = replicas >= FAULT_TOLERANT_NODES;
        let majority = if is_fault_tolerant { situation.majority } else { Majority::Lost };
        Ok(Fitted {
            suite,
            situation: Situation { majority, ..situation.clone() },
            failover_ns,
            hits_any_node,
            notes,
        })
    }

    /// The cell as a suite of its own, with the defaults filled in.
    fn tree_of_cell(&self, index: usize, out: &mut Diagnostics) -> Option<YamlNode> {
        let mut root = self.parsed.root.clone();
        remove(&mut root, SECTION);
        let YamlValue::List(cells) = &root.entry("matrix")?.value.value else { return None };
        let mut cell = cells.get(index)?.clone();
        remove(&mut cell, SITUATION);
        self.set(&mut cell, "expect", "safe");
        let mut root = decode::tree_of_cell(&root, &cell, out)?;

        let mut defaults = tree::parse(DEFAULTS, out)?;
        defaults.move_to(&self.place());
        let before = remove(&mut defaults, "before")?;
        let after = remove(&mut defaults, "after")?;
        let steps = match entry_mut(&mut root, &["steps"]).map(|steps| &mut steps.value) {
            Some(YamlValue::List(steps)) => steps,
            _ => {
                out.push(Diagnostic::new(cell.place, "this cell has no list of `steps`"));
                return None;
            }
        };
        steps.splice(..0, crate::fields::items(&before).iter().cloned());
        steps.extend_from_slice(crate::fields::items(&after));
        // A scenario that names its own kind of workload has settings of its own too.
        if root.entry("workload").is_some_and(|workload| workload.value.entry("kind").is_some()) {
            let own_kind = entry_mut(&mut defaults, &["workload"])?;
            keep_only(own_kind, &adapt::CLIENTS);
        }
        for section in defaults.entries() {
            match entry_mut(&mut root, &[&section.key]) {
                Some(own) => fill_in(own, &section.value),
                None => push(&mut root, section.clone()),
            }
        }
        Some(root)
    }

    /// Returns a sentence for each change.
    fn fit_to_store(
        &self,
        root: &mut YamlNode,
        store: &SystemEntry,
        nodes: u16,
        out: &mut Diagnostics,
    ) -> Vec<String> {
        if let Some(system) = entry_mut(root, &["system"]) {
            self.set(system, "nodes", &nodes.to_string());
        }
        let Some(workload) = entry_mut(root, &["workload"]) else { return Vec::new() };
        if workload.entry("clients").is_none() {
            self.set(workload, "clients", &nodes.max(CLIENTS_MIN).to_string());
        }
        let written = workload.clone();
        let written_kind = scalar_at(&written, "kind").unwrap_or_default();
        // Any workload can stand in for registers. A scenario that names another kind asks about that kind.
        let kind = if written_kind == "register" { self.replaced.workload } else { Some(written_kind) };
        let system = root.entry("system").map(|system| system.value.clone());
        let checks = root.entry("checks").cloned();
        let notes = adapt::adapt(root, store, kind, self.registry);
        // A scenario is written for any store, so its own checks stay.
        if let Some(checks) = checks {
            push(root, checks);
        }
        if store.entry.name == BUNDLED
            && let (Some(adapted), Some(system)) = (entry_mut(root, &["system"]), system)
        {
            fill_in(adapted, &system);
        }

        let Some(workload) = entry_mut(root, &["workload"]) else { return notes };
        let kind = scalar_at(workload, "kind").unwrap_or_default().to_owned();
        if kind == written_kind {
            fill_in(workload, &written);
            adapt::drop_pause(workload, store);
        }
        StoreCalls { store, workload: &kind }.fit(root, out);
        decode::drop_uncalled(root);
        notes
    }

    /// Adds the steps that bind the nodes of the cell's role and of its upgrade, and starts the latter in their old version.
    fn bind_nodes(
        &self,
        root: &mut YamlNode,
        situation: &Situation,
        store: &SystemEntry,
        size: u16,
    ) -> Result<(), Unfit> {
        let mut steps = Vec::new();
        if let Some(role) = &situation.store_role {
            steps.push(bindings::step(bindings::ROLE, &bindings::of_role(role, store, size)?));
        }
        if situation.versions.is_some() {
            let mut out = Diagnostics::default();
            let system = decode::only_system(root, self.sets, self.registry, &mut out)
                .ok_or_else(|| self.unfit(out))?;
            steps.push(bindings::step(bindings::UPGRADED, &bindings::of_upgrade(situation, store, &system)?));
            entry_mut(root, &["system"])
                .into_iter()
                .for_each(|system| self.set(system, "program", stores::version::OLD));
        }
        if let Some(YamlValue::List(own)) = entry_mut(root, &["steps"]).map(|steps| &mut steps.value) {
            for mut step in steps.iter().filter_map(|text| tree::parse(text, &mut Diagnostics::default())) {
                step.move_to(&self.place());
                own.insert(0, step);
            }
        }
        Ok(())
    }

    fn fit_times(&self, root: &mut YamlNode, store: &SystemEntry, failover_ns: u64) {
        let stated_ns = store.quiesce.and_then(|text| scalars::duration(text).ok()).unwrap_or_default();
        let recovery = units::duration_text(stated_ns.max(failover_ns.saturating_mul(RECOVERY_FAILOVERS)));
        self.set(root, "quiesce", &recovery);
        if root.entry("within").is_none() {
            self.set(root, "within", &recovery);
        }
        failovers::expand(root, failover_ns);
    }

    /// Where everything that the file does not say itself is shown.
    fn place(&self) -> SourceSpan {
        let root = &self.parsed.root;
        root.entry(SECTION).map_or(&root.place, |section| &section.key_place).clone()
    }

    fn set(&self, map: &mut YamlNode, key: &str, value: &str) {
        remove(map, key);
        push(
            map,
            MapEntry {
                key: key.to_owned(),
                key_place: self.place(),
                value: adapt::text(value, &self.place()),
            },
        );
    }

    fn mistake(&self, message: String) -> Problems {
        let mut out = Diagnostics::default();
        out.push(Diagnostic::new(self.place(), message));
        out.into_problems(self.file, self.parsed.source.clone(), self.sets)
    }

    fn unfit(&self, out: Diagnostics) -> Unfit {
        Unfit::of(crate::problems(out, self.file, self.parsed.source.clone(), self.sets))
    }
}

/// Whether a step ends the process of a node, or may do so.
fn ends_a_node(suite: &Suite, store: &SystemEntry) -> bool {
    let mut ends =
        suite.faults.iter().flat_map(FaultPlan::uses).any(|used| store.loses_state(&used.fault).is_some());
    if let Some(script) = &suite.script {
        script.walk(&mut |step| {
            ends |= match &step.verb {
                Verb::Signal { signal, .. } => matches!(signal, Signal::Kill | Signal::Stop),
                Verb::Start { first, .. } => *first == BeforeStart::Kill,
                Verb::PowerLoss { .. } => true,
                Verb::Fault { used, .. } => store.loses_state(&used.fault).is_some(),
                _ => false,
            };
        });
    }
    ends
}

fn remove(map: &mut YamlNode, key: &str) -> Option<YamlNode> {
    let YamlValue::Map(entries) = &mut map.value else { return None };
    let at = entries.iter().position(|entry| entry.key == key)?;
    Some(entries.remove(at).value)
}

fn keep_only(map: &mut YamlNode, keys: &[&str]) {
    if let YamlValue::Map(entries) = &mut map.value {
        entries.retain(|entry| keys.contains(&entry.key.as_str()));
    }
}

fn push(map: &mut YamlNode, entry: MapEntry) {
    if let YamlValue::Map(entries) = &mut map.value {
        entries.push(entry);
    }
}

/// Adds the entries of `defaults` that a map lacks.
fn fill_in(map: &mut YamlNode, defaults: &YamlNode) {
    for entry in defaults.entries() {
        if map.entry(&entry.key).is_none() {
            push(map, entry.clone());
        }
    }
}
