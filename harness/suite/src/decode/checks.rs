//! `checks:` what is judged.

use checker::params::{Param, Params};
use checker::properties::{Applies, names};
use checker::transactions::{Anomaly, Isolation};
use nemesis::faults::RESTORE_BACKUP;
use nemesis::traits::ACTION;
use script::model::{Finish, Script};
use serde_json::Value;
use stores::action::RESTORE;
use stores::facts::Consistency;
use stores::isolation::{Reads, TransactionOptions};
use stores::system::StoreFacts;
use yaml::key::{Key, key, keys};
use yaml::shape::{any_of, described, one_or_more};

use super::forms::{TIME, Time};
use super::steps::HasSteps;
use super::system::SystemSection;
use super::workload::WorkloadSection;
use super::{CHECKS, WORKLOAD, named, shapes, unknown};
use crate::diagnostics::{Diagnostic, Diagnostics, StoreLack};
use crate::entries::{CheckEntry, EvidenceSource, Registry, WorkloadEntry};
use crate::fields::{Fields, items};
use crate::model::{CheckUse, Expect, FaultPlan, FaultUse, Suite};
use crate::settings::{self, LocatedSettings, Scope};
use crate::tree::{YamlNode, YamlValue};

keys! {
    /// The keys that each check has beside its settings.
    fn check_keys;

    /// The most time that its judgement may take.
    const TIMEOUT: Key<Time> = key("timeout", TIME).or("60s");
}

pub(super) fn shape(registry: &Registry) -> Value {
    let checks = registry.checks.iter().flat_map(|check| shapes::named(&check.entry, check_keys()));
    one_or_more(described("A check.", any_of(checks)))
}

/// The time that replicas get to agree if a suite names `converges`, and the store file does not.
const DEFAULT_CONVERGENCE_NS: u64 = 2_000_000_000;

impl Suite {
    /// How long the replicas get to agree, by the clock of the run. `None` unless each of them is read at the end.
    pub fn convergence_ns(&self) -> Option<u64> {
        let is_checked = self.checks.iter().any(|used| used.check == names::CONVERGES);
        let stated = self.system.facts().converges_ns.or(is_checked.then_some(DEFAULT_CONVERGENCE_NS))?;
        // A process works no faster at a higher speed.
        Some(stated.saturating_mul(self.system.speed.into()))
    }

    /// Replaces the checks that demand more than the store file promises. Returns whether there were any.
    pub fn fit_checks_to_promise(&mut self) -> bool {
        let demands_more = |used: &CheckUse| Applies::of(&used.check) == Applies::BeyondReadAfterWrite;
        let Some(first) = self.checks.iter().position(demands_more) else { return false };
        if self.system.facts().consistency != Consistency::ReadAfterWrite {
            return false;
        }
        if self.checks.iter().all(|used| used.check != names::READ_AFTER_WRITE) {
            let weaker = &mut self.checks[first];
            names::READ_AFTER_WRITE.clone_into(&mut weaker.check);
            weaker.settings = Params::default();
        }
        self.checks.retain(|used| !demands_more(used));
        true
    }

    /// Changes the size of the cluster. A level of isolation that was the promise for the old size becomes that for the new one.
    pub fn resize(&mut self, nodes: u16) {
        let (facts, options) = (self.system.facts(), TransactionOptions::of(&self.workload.settings));
        let [old, new] =
            [self.system.nodes, nodes].map(|nodes| facts.promised_isolation(options, nodes).map(Param::Text));
        self.system.nodes = nodes;
        let isolation = self.checks.iter_mut().find(|used| used.check == names::ISOLATION);
        if let (Some(level), Some(new)) = (isolation.and_then(|used| used.settings.0.get_mut("level")), new)
            && old.as_ref() == Some(level)
        {
            *level = new;
        }
    }

    /// The settings that say which updates count as lost: those of the check `lost-commits`, or else those of the store's promise.
    pub fn loss_settings(&self) -> Params {
        match self.checks.iter().find(|used| used.check == names::LOST_COMMITS) {
            Some(used) => used.settings.clone(),
            None => Params(
                promised(
                    &self.system.facts(),
                    self.system.nodes,
                    TransactionOptions::default(),
                    names::LOST_COMMITS,
                )
                .into_iter()
                .collect(),
            ),
        }
    }
}

impl SystemSection<'_> {
    /// The facts about the store under the settings of the suite, as far as those could be read.
    fn facts(&self) -> Option<StoreFacts> {
        let mut facts = self.entry?.facts.clone();
        if let Some(system) = &self.value {
            let chosen = system.facts();
            (facts.consistency, facts.isolation, facts.sql) =
                (chosen.consistency, chosen.isolation, chosen.sql);
        }
        Some(facts)
    }
}

pub(super) fn read(
    suite: &mut Fields<'_>,
    scripted: HasSteps,
    finish: Finish,
    system: &SystemSection<'_>,
    workload: &WorkloadSection<'_>,
    registry: &Registry,
    out: &mut Diagnostics,
) -> Option<Vec<CheckUse>> {
    let (workload, also, options) = (workload.entry, &workload.also, workload.transaction_options);
    let is_eventual = system.entry.and_then(|system| system.facts.converges_ns).is_some();
    // Steps may call any function of a store. Their operations determine the model.
    let fits_calls = |check: &str| match workload {
        Some(workload) if is_eventual && workload.optional_checks.contains(&names::CONVERGES) => {
            check == names::CONVERGES
        }
        Some(workload) if also.iter().chain([&workload]).any(|one| one.checks.contains(&check)) => true,
        Some(workload) if !workload.checks.contains(&names::LOST_COMMITS) => false,
        _ => scripted == HasSteps::Yes && Applies::of(check) != Applies::WithItsWorkload,
    };
    let is_weaker = system.facts().is_some_and(|facts| facts.consistency == Consistency::ReadAfterWrite);
    let fits = |check: &str| match check {
        names::READ_AFTER_WRITE => is_weaker && fits_calls(names::LINEARIZABLE),
        // On counters, `linearizable` does the work of this check too.
        names::LOST_COMMITS if is_weaker => fits_calls(names::LINEARIZABLE),
        _ if is_weaker && Applies::of(check) == Applies::BeyondReadAfterWrite => false,
        _ => fits_calls(check),
    };
    let workloads =
        Vec::from_iter(workload.into_iter().chain(also.clone()).filter(|_| scripted == HasSteps::No));
    let Some(entry) = CHECKS.take(suite) else {
        if is_eventual && fits(names::LINEARIZABLE) {
            let message = "this store is eventually consistent (`converges`), and the checks of this workload ask for more";
            out.push(Diagnostic::new(suite.place().clone(), message).help(
                "use the workload `register`, `set`, `append`, `counter` or `log`, or name the `checks`",
            ));
        }
        if fits(names::TOTAL_BALANCE) {
            refuse_bank_at_weak_level(suite, system, options, out);
        }
        let checks = all_that_fit(system, finish, &fits, options, registry, out);
        return if !workloads.is_empty() || scripted == HasSteps::Yes { checks } else { None };
    };
    let before = out.len();
    let list = items(&entry.value);
    if list.is_empty() {
        let message = "a suite without a check finds nothing";
        out.push(
            Diagnostic::new(entry.key_place.clone(), message).help("leave `checks` out for all that fit"),
        );
    }
    let mut checks: Vec<CheckUse> = Vec::new();
    for item in list {
        let Some(check) = check(item, system, &workloads, options, registry, out) else { continue };
        if checks.iter().any(|known| known.check == check.check) {
            let message = format!("the check `{}` stands here twice", check.check);
            out.push(Diagnostic::new(item.place.clone(), message).label("again here"));
        }
        checks.push(check);
    }
    (out.len() == before).then_some(checks)
}

/// A level that allows lost updates allows the total of a bank to change. Reads at a replica do not, because it applies whole commits.
fn refuse_bank_at_weak_level(
    suite: &Fields<'_>,
    system: &SystemSection<'_>,
    options: TransactionOptions,
    out: &mut Diagnostics,
) {
    let at_primary = TransactionOptions { reads: Some(Reads::Primary), ..options };
    let promise = system.facts().and_then(|facts| facts.promised_isolation(at_primary, system.nodes?));
    if let Some(level) =
        promise.as_deref().and_then(Isolation::named).filter(|level| !level.forbids(Anomaly::LostUpdate))
    {
        let message = format!(
            "this store promises only `{}`, under which the total of a bank may change",
            level.name()
        );
        let help = "ask for a stronger `level`. To check the total at this level anyway, write `checks: [total-balance]`";
        out.push(Diagnostic::new(suite.place().clone(), message).help(help));
    }
}

/// Refuses the restore of a backup under a workload whose checks would then accuse a correct store.
pub(super) fn refuse_across_restore(root: &YamlNode, suite: &Suite, out: &mut Diagnostics) {
    let restores = |used: &FaultUse| {
        let action = nemesis::settings::text(&used.settings, "name").ok().filter(|_| used.fault == ACTION);
        used.fault == RESTORE_BACKUP || action == Some(RESTORE)
    };
    let planned = suite.faults.iter().flat_map(FaultPlan::uses);
    let mut used = planned.chain(suite.script.iter().flat_map(Script::faults));
    if !used.any(restores) || suite.system.facts().restore.is_none() {
        return;
    }
    let place = WORKLOAD.of(root).map_or(&root.place, |entry| &entry.key_place);
    for kind in suite.workload.kinds().filter_map(workloads::find) {
        let workloads::AfterRestore::Invalid(why) = kind.after_restore else { continue };
        let why =
            format!("the workload `{}` cannot be judged across the restore of a backup: {why}", kind.name);
        let help = "use a workload such as `register`, `set` or `append`, or leave the restore out";
        out.push(Diagnostic::new(place.clone(), &why).help(help).lacks([StoreLack::Unsupported(why)]));
    }
}

/// A feature of the steps that some checks of the history do not support.
struct Misfit<'w> {
    /// The action of the steps, worded as a reason.
    does: &'w str,
    /// The feature that the checks do not know.
    unknown: &'w str,
    /// The way in which the checks would misread it.
    label: &'w str,
    help: &'w str,
}

/// Refuses checks of the history that would misjudge what the steps do: where a key ends by itself that looks like a lost
/// write, and a lock among keys is not linearizable as any of them.
pub(super) fn refuse_misfits(
    root: &YamlNode,
    script: &Script,
    workload: Option<&WorkloadEntry>,
    registry: &Registry,
    out: &mut Diagnostics,
) {
    // The checks of all other workloads would take an expired lease for a lost write.
    if script.grants_leases()
        && !workload.is_some_and(|workload| workload.checks.contains(&names::LEASE_EXPIRY))
    {
        let place = WORKLOAD.of(root).map_or(&root.place, |entry| &entry.key_place);
        out.push(
            Diagnostic::new(place.clone(), "the step `grant-lease` needs the workload `lease`")
                .help("write a suite with `workload: { kind: lease }`"),
        );
    }
    if script.expires() {
        let misfit = Misfit {
            does: "a step writes with a `ttl`",
            unknown: "that keys with a `ttl` expire",
            label: "it would take that for a lost write",
            help: "judge it by checks of the traces, such as `state-machine-safety`",
        };
        let of_history = |name: &str| registry.check(name).is_some_and(CheckEntry::is_of_history);
        refuse(root, &misfit, &of_history, out);
    }
    if script.locks() {
        let misfit = Misfit {
            does: "a step takes a lock",
            unknown: "locks that expire beside other keys",
            label: "it has no model of them",
            help: "judge locks by `mutual-exclusion`, and the protected data by `lost-commits` and the session guarantees",
        };
        refuse(root, &misfit, &|name| name == names::LINEARIZABLE, out);
    }
}

fn refuse(root: &YamlNode, misfit: &Misfit<'_>, judges: &dyn Fn(&str) -> bool, out: &mut Diagnostics) {
    let help = misfit.help;
    let Some(entry) = CHECKS.of(root) else {
        let message = format!("{}, so that not every check fits", misfit.does);
        out.push(Diagnostic::new(root.place.clone(), message).label("name the `checks`").help(help));
        return;
    };
    for item in items(&entry.value) {
        let Some(name) = name_of(item) else { continue };
        if judges(name) {
            let message = format!("`{name}` does not know {}", misfit.unknown);
            out.push(Diagnostic::new(item.place.clone(), message).label(misfit.label).help(help));
        }
    }
}

/// Warns of a check that a run which ends as it is can never decide, unless an expected violation decides the run.
pub(super) fn warn_of_undecided(
    root: &YamlNode,
    script: &Script,
    expect: &Expect,
    registry: &Registry,
    out: &mut Diagnostics,
) {
    let (Some(entry), Finish::AsIs) = (CHECKS.of(root), script.finish) else { return };
    for item in items(&entry.value) {
        let Some(name) = name_of(item) else { continue };
        let needs_reads =
            registry.check(name).is_some_and(|check| check.evidence == EvidenceSource::FinalReads);
        let decides =
            matches!(expect, Expect::Violates(names) if names.iter().all(|violated| violated != name));
        if needs_reads && !decides {
            let message =
                format!("`{name}` stays undecided: `finish: as-is` leaves out the reads that it needs");
            let diagnostic =
                Diagnostic::new(item.place.clone(), message).label("this run ends with exit code 2");
            out.warn(diagnostic.help(format!("remove `{name}`, or write `finish: heal`")));
        }
    }
}

/// The name of an entry of `checks`.
fn name_of(item: &YamlNode) -> Option<&str> {
    match &item.value {
        YamlValue::Scalar(scalar) => Some(&scalar.text),
        YamlValue::Map(entries) => entries.first().map(|entry| entry.key.as_str()),
        _ => None,
    }
}

/// The checks that apply if the suite names none.
fn all_that_fit(
    system: &SystemSection<'_>,
    finish: Finish,
    fits_model: &dyn Fn(&str) -> bool,
    options: TransactionOptions,
    registry: &Registry,
    out: &mut Diagnostics,
) -> Option<Vec<CheckUse>> {
    let (facts, nodes) = (system.facts()?, system.nodes?);
    let system = system.entry?;
    let fits = |check: &&CheckEntry| match check.evidence {
        _ if Applies::of(check.entry.name) == Applies::OnlyIfNamed => false,
        EvidenceSource::Any => true,
        // The judge adds `assertions` to every run in which the store makes some.
        EvidenceSource::Reports(_) => {
            check.entry.name != "assertions" && system.reports_for(check.entry.name)
        }
        EvidenceSource::Model => fits_model(check.entry.name),
        EvidenceSource::FinalReads => finish == Finish::Heal && fits_model(check.entry.name),
        EvidenceSource::Trace(needed) => {
            system.untraced(needed).is_none() || system.reports_for(check.entry.name)
        }
    };
    let mut checks = Vec::new();
    for check in registry.checks.iter().filter(fits) {
        let place = super::SourceSpan::file(0..0);
        let mut fields = Fields::none(format!("`{}`", check.entry.name), place);
        let mut settings = settings::read(check.entry.settings, &mut fields, &Scope::default(), out)?.params;
        settings.0.extend(promised(&facts, nodes, options, check.entry.name));
        let timeout_ns = TIMEOUT.default_in(&fields)?.ns;
        checks.push(CheckUse { check: check.entry.name.to_owned(), named: false, timeout_ns, settings });
    }
    Some(checks)
}

/// The settings with which a check asks no more and no less than the store promises.
fn promised(
    store: &StoreFacts,
    nodes: u16,
    options: TransactionOptions,
    check: &str,
) -> Vec<(String, Param)> {
    let word = |word: &str| Param::Text(word.to_owned());
    let settings = match check {
        names::LEASE_EXPIRY => vec![
            ("expiry-delay", store.limits.expiry_delay_ns.map(Param::Duration)),
            ("resolution", store.limits.ttl_resolution_ns.map(Param::Duration)),
        ],
        names::LOST_COMMITS if store.consistency == Consistency::ReadAfterWrite => {
            vec![("updates", Some(word("acknowledged")))]
        }
        names::ISOLATION => vec![("level", store.promised_isolation(options, nodes).map(Param::Text))],
        // Maelstrom is content if any node delivers a message.
        names::LOG_ORDER if store.exercise.is_some() => vec![("tail", Some(word("at-some-node")))],
        names::LOG_ORDER => vec![("tail", store.converges_ns.map(|_| word("at-each-node")))],
        _ => Vec::new(),
    };
    settings.into_iter().filter_map(|(setting, value)| Some((setting.to_owned(), value?))).collect()
}

fn check(
    node: &YamlNode,
    system: &SystemSection<'_>,
    workloads: &[&WorkloadEntry],
    options: TransactionOptions,
    registry: &Registry,
    out: &mut Diagnostics,
) -> Option<CheckUse> {
    let named = named(node, "check", "- linearizable: { timeout: 60s }", out)?;
    let Some(found) = registry.check(named.name) else {
        out.push(unknown(named.place, "check", named.name, &names(registry)));
        return None;
    };
    let misfit = match found.evidence {
        _ if system.entry.is_some_and(|system| system.reports_for(named.name)) => None,
        EvidenceSource::Reports(needs) => {
            system.entry.map(|_| format!("`{}` needs a store file with {needs}", named.name))
        }
        EvidenceSource::Trace(needed) => (system.entry.and_then(|system| system.untraced(needed)))
            .map(|why| format!("`{}` is judged from the traces of the nodes, and {why}", named.name)),
        EvidenceSource::Model | EvidenceSource::FinalReads => workloads
            .first()
            .filter(|_| {
                workloads.iter().all(|one| ![one.checks, one.optional_checks].concat().contains(&named.name))
            })
            .map(|workload| {
                let name = workload.entry.name;
                format!("`{}` cannot judge the workload `{name}`", named.name)
            }),
        EvidenceSource::Any => None,
    };
    if let Some(message) = misfit {
        out.push(Diagnostic::new(named.place.clone(), message).label("remove this check"));
    }
    let mut fields = named.fields(out)?;
    let timeout = TIMEOUT.read_or_default(&mut fields, out);
    let read = settings::read(found.entry.settings, &mut fields, &system.scope(), out);
    fields.finish(out);
    let LocatedSettings { mut params, places } = read?;
    let promised = system
        .facts()
        .zip(system.nodes)
        .into_iter()
        .flat_map(|(facts, nodes)| promised(&facts, nodes, options, named.name));
    params.0.extend(promised.filter(|(setting, _)| !places.contains_key(setting.as_str())));
    Some(CheckUse { check: named.name.to_owned(), named: true, timeout_ns: timeout?.ns, settings: params })
}

pub(super) fn names(registry: &Registry) -> Vec<&'static str> {
    registry.checks.iter().map(|check| check.entry.name).collect()
}
