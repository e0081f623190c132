//! Makes the draft of one cell of a portable scenario, and relates the fitted suite to the situation of that cell.
//!
//! Order: the cell's own tree -> the defaults -> the store and its workload -> the recovery -> the nodes that only the store file names.

mod bindings;
mod size;

use script::model::{BeforeStart, Signal, Verb};
use stores::described::Keeps;

use super::edit::{self, entry_mut, fill_in, push, remove, scalar_at};
use super::{Draft, FitError, Fitted, Fitter, dialect, retarget};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::entries::SystemEntry;
use crate::model::{FaultPlan, Suite};
use crate::scenario::{Majority, SECTION, SITUATION, Scenario, Situation, TargetRole, Topic};
use crate::tree::{MapEntry, YamlNode, YamlValue};
use crate::{NotTested, decode, scalars};

/// The sections, procedures and steps that all scenarios share.
const DEFAULTS: &str = include_str!("defaults.yaml");
/// The fewest clients. A larger cluster gets one for each node.
const CLIENTS_MIN: u16 = 6;
/// A smaller cluster cannot lose a node and keep a majority.
const FAULT_TOLERANT_NODES: usize = 3;

impl Fitted {
    /// Whether the cell names a role, and an arbitrary node took its place because the store does not report its leader.
    pub fn hits_any_node(&self) -> bool {
        self.situation.as_ref().is_some_and(|situation| situation.role.is_some())
            && !self.suite.system.facts().reports_leader
    }
}

impl Fitter<'_> {
    pub(super) fn portable_draft(
        &self,
        scenario: &Scenario,
        cell: Option<&str>,
        out: &mut Diagnostics,
    ) -> Result<Draft, FitError> {
        let index = scenario.situations.iter().position(|situation| Some(&*situation.cell) == cell);
        let index = index.ok_or_else(|| self.no_such_cell(cell))?;
        let situation = &scenario.situations[index];
        let store = self.store()?;
        // Most stores have no transactions, so their files lack nothing.
        if scenario.topic == Topic::Transactions && !store.facts.ops.contains(&"txn") {
            let why = "the store file describes no transactions. If the store has them, add `txn` or `sql` under `client`";
            return Err(NotTested::unsupported(why).into());
        }
        if situation.role.is_some() && store.facts.is_data_role_unknown() {
            return Err(NotTested::missing_keys(&["data-role"]).into());
        }
        let nodes = size::nodes(situation.size, &store.facts, self.target.nodes);
        let nodes = nodes.ok_or(NotTested::ClusterSize { needs: situation.size })?;

        let Some(mut root) = self.tree_of_cell(index, out) else {
            return Err(self.refusal(std::mem::take(out)));
        };
        let notes = self.fit_to_store(&mut root, store, nodes);
        decode::drop_uncalled(&mut root);
        self.state_recovery(&mut root, store);
        self.bind_nodes(&mut root, situation, store, nodes)?;
        Ok(Draft { root, notes, dropped_checks: Vec::new(), situation: Some(situation.clone()) })
    }

    /// Refuses the faults that the store promises nothing about, and says what the situation means for this cluster.
    pub(super) fn place_in_situation(
        &self,
        fitted: &mut Fitted,
        situation: &Situation,
    ) -> Result<(), FitError> {
        let store = self.store()?;
        let facts = &store.facts;
        if facts.keeps == Keeps::Nothing && ends_a_node(&fitted.suite, store) {
            return Err(NotTested::KeepsNothing.into());
        }
        if fitted.suite.faults.is_some() && facts.has_first_command {
            let why = "its first start has a command of its own, and nobody knows which command is right after a crash in it";
            return Err(NotTested::unsupported(why).into());
        }
        let replicas = facts.replicas(fitted.suite.system.nodes).len();
        let majority = if replicas >= FAULT_TOLERANT_NODES { situation.majority } else { Majority::Lost };
        fitted.situation = Some(Situation { majority, ..situation.clone() });
        fitted.suite.cell = Some(situation.cell.clone());
        let hits_any_node = fitted.hits_any_node();
        if hits_any_node {
            fitted
                .notes
                .push(format!("{} does not report its leader, so the fault hits any node", store.entry.name));
        }
        if let Some(script) = &mut fitted.suite.script {
            // A bundled design without a leader has none, and nor has a store whose nodes each answer for themselves.
            let may_have_leader = facts.has_store_file && facts.converges_ns.is_none() && replicas > 1;
            script.is_portable = true;
            script.assumes_leader =
                hits_any_node && situation.role == Some(TargetRole::Leader) && may_have_leader;
        }
        Ok(())
    }

    fn store(&self) -> Result<&SystemEntry, FitError> {
        let name = self.target.store_or_bundled();
        self.registry
            .system(name)
            .ok_or_else(|| FitError::Invalid(self.source.mistake(format!("there is no store `{name}`"))))
    }

    /// The cell as a suite of its own, with the defaults filled in.
    fn tree_of_cell(&self, index: usize, out: &mut Diagnostics) -> Option<YamlNode> {
        let mut root = self.source.root.clone();
        remove(&mut root, SECTION);
        let YamlValue::List(cells) = &root.entry("matrix")?.value.value else { return None };
        let mut cell = cells.get(index)?.clone();
        remove(&mut cell, SITUATION);
        self.set(&mut cell, "expect", "safe");
        let mut root = decode::tree_of_cell(&root, &cell, out)?;

        let mut defaults = edit::parsed(DEFAULTS, self.source.place())?;
        let before = remove(&mut defaults, "before")?;
        let after = remove(&mut defaults, "after")?;
        let Some(YamlValue::List(steps)) = entry_mut(&mut root, &["steps"]).map(|steps| &mut steps.value)
        else {
            out.push(Diagnostic::new(cell.place, "this cell has no list of `steps`"));
            return None;
        };
        steps.splice(..0, crate::fields::items(&before).iter().cloned());
        steps.extend_from_slice(crate::fields::items(&after));
        // A scenario that names its own kind of workload has settings of its own too.
        if root.entry("workload").is_some_and(|workload| workload.value.entry("kind").is_some())
            && let YamlValue::Map(entries) = &mut entry_mut(&mut defaults, &["workload"])?.value
        {
            entries.retain(|entry| retarget::CLIENTS.contains(&entry.key.as_str()));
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
    fn fit_to_store(&self, root: &mut YamlNode, store: &SystemEntry, nodes: u16) -> Vec<String> {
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
        let kind =
            if written_kind == "register" { self.target.workload.as_deref() } else { Some(written_kind) };
        let system = root.entry("system").map(|system| system.value.clone());
        let checks = root.entry("checks").cloned();
        let notes = retarget::adapt(root, store, kind, self.registry);
        // A scenario is written for any store, so its own checks stay.
        if let Some(checks) = checks {
            push(root, checks);
        }
        if store.entry.name == stores::registry::BUNDLED.name
            && let (Some(adapted), Some(system)) = (entry_mut(root, &["system"]), system)
        {
            fill_in(adapted, &system);
        }

        let Some(workload) = entry_mut(root, &["workload"]) else { return notes };
        let kind = scalar_at(workload, "kind").unwrap_or_default().to_owned();
        if kind == written_kind {
            fill_in(workload, &written);
            retarget::drop_pause(workload, store);
        }
        edit::for_each_map(root, &mut |entries| {
            entries.iter_mut().for_each(|entry| rename_call(entry, &kind))
        });
        notes
    }

    /// Adds the steps that bind the nodes of the cell's role and of its upgrade, and starts the latter in their old version.
    fn bind_nodes(
        &self,
        root: &mut YamlNode,
        situation: &Situation,
        store: &SystemEntry,
        size: u16,
    ) -> Result<(), FitError> {
        let mut steps = Vec::new();
        if let Some(role) = &situation.store_role {
            steps.push(bindings::step(bindings::ROLE, &bindings::of_role(role, store, size)?));
        }
        if situation.versions.is_some() {
            let mut out = Diagnostics::default();
            let system = decode::only_system(root, &self.target.sets, self.registry, &mut out)
                .ok_or_else(|| self.refusal(out))?;
            steps.push(bindings::step(bindings::UPGRADED, &bindings::of_upgrade(situation, store, &system)?));
            if let Some(system) = entry_mut(root, &["system"]) {
                self.set(system, "program", stores::version::OLD);
            }
        }
        if let Some(YamlValue::List(own)) = entry_mut(root, &["steps"]).map(|steps| &mut steps.value) {
            own.splice(..0, steps.iter().rev().filter_map(|text| edit::parsed(text, self.source.place())));
        }
        Ok(())
    }

    /// The cluster is held to this time, and each step may wait as long.
    fn state_recovery(&self, root: &mut YamlNode, store: &SystemEntry) {
        let stated_ns = store.quiesce.and_then(|text| scalars::duration(text).ok()).unwrap_or_default();
        let least_ns = dialect::recovery_ns(self.dialect().failover_ns(&self.target.measured, &store.facts));
        let recovery = units::duration_text(stated_ns.max(least_ns));
        self.set(root, "quiesce", &recovery);
        if root.entry("within").is_none() {
            self.set(root, "within", &recovery);
        }
    }

    fn set(&self, map: &mut YamlNode, key: &str, value: &str) {
        edit::set(map, key, value, self.source.place());
    }
}

/// Scenarios are written with `put` and `get`. One history has one model, so on a store of sets or lists they become its calls.
fn rename_call(entry: &mut MapEntry, workload: &str) {
    // Only `put` can fill a value up to a size.
    if entry.value.entry("bytes").is_some() {
        return;
    }
    let verb = match (workload, entry.key.as_str()) {
        ("set", "put") => "add",
        ("set", "get") => "members",
        ("append", "put") => "append",
        _ => return,
    };
    verb.clone_into(&mut entry.key);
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
