//! What a run must have tested before its pass counts toward a claim, such as "fixed" or `safe`.
//!
//! Invariant: only [`Exercised::covers`] makes a [`Covered`], and every claim takes one. So an exit code alone cannot build a claim.

use std::collections::BTreeSet;

use checker::history::visible;
use checker::properties::names::READ_AFTER_WRITE;
use checker::properties::{self, Applies};
use checker::verdict::{Verdict, counted};
use rundir::audit::{Gap, ReadMethod};
use rundir::{FaultSpan, Nanos};
use serde::{Deserialize, Serialize};
use stores::described::{DIGEST, LOCAL_READ};
use suite::{AUDIT, FaultPlan, FaultStep, FaultUse, Language, Suite};

use super::stalls::{self, SymbolLevel};
use super::{Exercised, Item, Omission, clients, faults};
use crate::audit::AuditCoverage;
use crate::judged::{Check, Judged};
use crate::{INVARIANTS, LOAD, NODES_STAY_UP, RECOVERS};

/// A function that succeeded less often than this in the failing run may have no success in another run by chance.
const SUCCESSES_MIN: u64 = 3;
/// Sizes are drawn, so a later run need only reach this fraction of the largest value.
const VALUE_BYTES_DIVISOR: u64 = 4;

/// The requirements of one claim. Kept suites and results store them, so a missing field requires nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Required {
    /// The checks that must have examined something.
    checks: BTreeSet<String>,
    /// The checks that must have a verdict, even if they had nothing to examine.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    decided: BTreeSet<String>,
    /// A fault of each of these kinds must have taken effect.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    faults: BTreeSet<String>,
    /// A fault of each of these classes must have taken effect. Each action of a store is a class.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    classes: BTreeSet<String>,
    /// Each of these steps, such as `fill`, must have been carried out in full.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    writes: BTreeSet<String>,
    #[serde(skip_serializing_if = "is_default")]
    any_fault: bool,
    #[serde(skip_serializing_if = "is_default")]
    crash_point: Option<String>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    moments: BTreeSet<String>,
    /// The stalls must have reached as much of their functions.
    #[serde(skip_serializing_if = "is_default")]
    symbol_level: Option<SymbolLevel>,
    /// There must have been something to lose, and an answer that would have shown the loss.
    #[serde(skip_serializing_if = "is_default")]
    update: bool,
    #[serde(skip_serializing_if = "is_default")]
    observation: bool,
    #[serde(skip_serializing_if = "is_default")]
    read_across_crash: bool,
    /// A call of each of these functions must have succeeded after the first fault.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    calls: BTreeSet<String>,
    #[serde(skip_serializing_if = "is_default")]
    value_bytes: u64,
    /// For the audit: the fewest replicas that it must have judged, and the most that may have failed to answer it, such as a witness.
    /// These are counts, because a fault may hit another node in each run.
    #[serde(skip_serializing_if = "is_default")]
    replicas: usize,
    #[serde(skip_serializing_if = "is_default")]
    silent_replicas: usize,
    /// The audit must have compared digests, which cover more than the keys that it reads.
    #[serde(skip_serializing_if = "is_default")]
    digests: bool,
    /// The audit must have compared keys whose write or delete had an unknown outcome.
    #[serde(skip_serializing_if = "is_default")]
    unknown_outcomes: bool,
}

/// The proof that a run has tested what a claim requires. It is stored as those requirements.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Covered(Required);

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

fn is_of_history(check: &str) -> bool {
    properties::find(check).is_some_and(|kind| !kind.needs.is_trace())
}

fn steps(suite: &Suite) -> impl Iterator<Item = &FaultStep> {
    suite.faults.iter().flat_map(|faults| &faults.steps)
}

fn class_of(used: &FaultUse) -> String {
    nemesis::traits::class_id(&used.fault, &used.settings)
}

/// Whether a run shows when this fault has crashed a node. It does not for a failpoint.
fn crashes(used: &FaultUse) -> bool {
    let is_at_files = nemesis::faults::strikes_at_files(&used.fault, &used.settings);
    clients::is_crash(&used.fault) || (is_at_files && clients::is_crash(&class_of(used)))
}

/// Whether the store is the reason why a replica was left out. The other reasons are limits of the store file or of the audit.
fn is_silent(gap: Gap) -> bool {
    !matches!(gap, Gap::LeaderUnknown | Gap::NeverLed | Gap::Sharded | Gap::NotCalled | Gap::AfterViolation)
}

fn has_compared_digests(audit: &AuditCoverage) -> bool {
    audit.audited.values().any(|method| *method == ReadMethod::Digest)
}

fn has_call(suite: &Suite, function: &str) -> bool {
    suite.system.described.iter().flat_map(|store| &store.client.calls).any(|call| call.op == function)
}

impl Required {
    /// For the claim that the run has a verdict.
    pub fn verdict() -> Self {
        Self::default()
    }

    /// For the claim that each check of this run has a verdict.
    pub fn all_verdicts(judged: &Judged) -> Self {
        Self { decided: judged.checks.iter().map(|check| check.name.clone()).collect(), ..Self::default() }
    }

    /// For an episode of a hunt. One of its faults is often skipped, so only the sums of all episodes can require each kind.
    pub fn any_fault() -> Self {
        Self { any_fault: true, ..Self::default() }
    }

    /// For the claim that one check holds.
    pub fn check(name: &str) -> Self {
        Self { checks: [name.to_owned()].into(), ..Self::default() }
    }

    /// For the claim that the clients of this run saw no harm.
    pub fn no_harm_to_clients(judged: &Judged) -> Self {
        let names = judged.checks.iter().map(|check| check.name.clone());
        let decided = names
            .filter(|name| is_of_history(name) || [RECOVERS, LOAD, INVARIANTS].contains(&&**name))
            .collect();
        Self { decided, observation: true, ..Self::default() }
    }

    /// For the claim that these violations are gone: all that their run had tested until they were complete.
    pub fn from_violations(checks: &[&Check], judged: &Judged, spans: &[FaultSpan], until: Nanos) -> Self {
        let Exercised { clients, audit, moments, classes, .. } = &judged.exercised;
        let causes = || spans.iter().filter(|span| span.may_have_caused(until));
        let is_audit_violated = checks.iter().any(|check| check.name == AUDIT);
        let audit = if is_audit_violated { audit.as_ref() } else { None };
        // A replica that lagged in the failing run may have been another victim of the bug.
        let may_stay_silent = |gap: &&Gap| is_silent(**gap) && **gap != Gap::Lags;
        let frequent = clients.successes.iter().filter(|(_, count)| **count >= SUCCESSES_MIN);
        Self {
            checks: checks.iter().map(|check| check.name.clone()).collect(),
            faults: causes().filter(|span| span.is_installed()).map(|span| span.kind.clone()).collect(),
            crash_point: causes().filter_map(FaultSpan::crash_point).next_back().map(|hit| hit.point.clone()),
            classes: classes
                .iter()
                .filter(|(_, first)| **first <= until)
                .map(|(class, _)| class.clone())
                .collect(),
            moments: moments.clone(),
            writes: judged.exercised.writes.clone(),
            symbol_level: judged.exercised.symbol_level,
            read_across_crash: clients.reads_across_crashes > 0
                && checks.iter().any(|check| is_of_history(&check.name)),
            update: clients.updates_before_healing > 0,
            observation: clients.observations > 0,
            calls: frequent.map(|(function, _)| function.clone()).collect(),
            value_bytes: clients.value_bytes_max / VALUE_BYTES_DIVISOR,
            unknown_outcomes: audit.is_some_and(|audit| audit.disputed_keys > 0),
            digests: audit.is_some_and(has_compared_digests),
            replicas: audit.map_or(0, |audit| audit.audited.len()),
            silent_replicas: audit
                .map_or(0, |audit| audit.unaudited.values().filter(may_stay_silent).count()),
            ..Self::default()
        }
    }

    /// For a suite whose failing run is not known: each fault of its steps, and the check that it has violated, if that is known.
    pub fn from_suite(suite: &Suite, violated: Option<&str>) -> Self {
        let first = suite.checks.first().map(|used| used.check.as_str());
        let likely = first.into_iter().chain(suite.audit.as_ref().map(|_| AUDIT));
        let checks: BTreeSet<String> = match violated {
            Some(check) => [check.to_owned()].into(),
            None => likely.map(str::to_owned).collect(),
        };
        let mut uses = suite.faults.iter().flat_map(FaultPlan::uses);
        let is_before_clients =
            uses.any(|used| nemesis::faults::strikes_first_start(&used.fault, &used.settings));
        let is_about_calls = checks.iter().any(|check| is_of_history(check));
        Self {
            faults: steps(suite).filter_map(FaultStep::fault).map(|used| used.fault.clone()).collect(),
            any_fault: suite.faults.as_ref().is_some_and(|plan| plan.uses().next().is_some()),
            classes: steps(suite).filter_map(FaultStep::fault).map(class_of).collect(),
            writes: suite.writes_steps().map(|step| step.name().to_owned()).collect(),
            update: is_about_calls && !is_before_clients,
            read_across_crash: is_about_calls
                && !is_before_clients
                && ["register", "set"].contains(&suite.workload.kind.as_str()),
            observation: is_about_calls,
            checks,
            ..Self::default()
        }
    }

    /// Without what this suite cannot test. A user may have edited it, and `shrink` takes out faults and checks.
    pub fn fitted_to(mut self, suite: &Suite) -> Self {
        let has_check = |name: &String| match name.as_str() {
            AUDIT => suite.audit.is_some(),
            RECOVERS | NODES_STAY_UP | "assertions" => true,
            name => suite.checks.iter().any(|used| used.check == name),
        };
        // The store file has weakened its promise since the failing run.
        for check in Applies::BeyondReadAfterWrite.checks().map(str::to_owned) {
            let weaker = READ_AFTER_WRITE.to_owned();
            if !has_check(&check) && has_check(&weaker) && self.checks.remove(&check) {
                self.checks.insert(weaker);
            }
        }
        // A suite that has lost all those checks cannot show the fix, and the reason then names one.
        if self.checks.iter().any(has_check) {
            self.checks.retain(has_check);
        }
        let uses = || suite.faults.iter().flat_map(FaultPlan::uses);
        let is_mix = suite.faults.as_ref().is_some_and(|plan| plan.steps.is_empty());
        if suite.script.is_none() {
            self.faults.retain(|kind| uses().any(|used| used.fault == *kind));
            self.classes.retain(|class| uses().any(|used| class_of(used) == *class));
            self.read_across_crash &= uses().any(crashes);
            self.any_fault |= is_mix && !self.faults.is_empty();
        }
        // A pattern such as `any` hits another point in each run.
        let points =
            || uses().flat_map(|used| nemesis::settings::words(&used.settings, "point").unwrap_or_default());
        self.crash_point.take_if(|point| points().all(|own| own != point));
        let awaited = |name: &String| {
            let mut moments = steps(suite).filter_map(FaultStep::moment);
            moments.any(|moment| moment.name() == name && faults::can_be_removed(moment))
        };
        self.moments.retain(awaited);
        self.writes.retain(|name| suite.writes_steps().any(|step| step.name() == name));
        if !stalls::names_a_function(suite) {
            self.symbol_level = None;
        }
        if !suite.workload.settings.0.contains_key("value-size") {
            self.value_bytes = 0;
        }
        // Older releases did not count the replicas whose digests differed. An audit with local reads asks for no digest.
        self.digests |= self.checks.contains(AUDIT) && self.replicas < 2 && has_call(suite, DIGEST);
        self.digests &= !has_call(suite, LOCAL_READ);
        self
    }

    /// For a run that aims elsewhere, because the crash point or the moment is gone. `suite` is the suite of that run.
    pub fn aimed_elsewhere(&self, suite: &Suite) -> Self {
        let faults = steps(suite).filter_map(FaultStep::fault).map(|used| &used.fault);
        let mut required = Self { crash_point: None, any_fault: true, ..self.clone() }.fitted_to(suite);
        if self.faults.iter().any(|kind| !required.faults.contains(kind)) {
            // A timed fault has taken the place of the crash point.
            required
                .faults
                .extend(faults.filter(|kind| nemesis::traits::crash_effect(kind).is_some()).cloned());
        }
        required
    }

    /// Only what the checks must have judged. That is for a run with other faults than those of the violation.
    pub fn of_checks_alone(&self) -> Self {
        let Self { checks, observation, replicas, silent_replicas, digests, .. } = self.clone();
        Self { checks, observation, replicas, silent_replicas, digests, ..Self::default() }
    }
}

impl Judged {
    /// Whether the run counts as a pass: it has no unexpected violation, and has tested all that is `required`.
    pub fn has_passed(&self, required: &Required) -> bool {
        !self.checks.iter().any(Check::is_unexpected) && self.exercised.covers(required).is_ok()
    }
}

impl Exercised {
    /// Whether the run has tested all that a claim requires, whatever its verdicts are. `Err` is the first thing that it left out.
    pub fn covers(&self, required: &Required) -> Result<Covered, Omission> {
        let lacking = self
            .omission_of(&Item::Run)
            .or_else(|| self.omission_of(&Item::Situation))
            .or_else(|| self.lacking_fault(required))
            .or_else(|| self.lacking_check(required))
            .or_else(|| self.lacking_answer(required));
        match lacking {
            Some(omission) => Err(omission),
            None => Ok(Covered(required.clone())),
        }
    }

    pub fn omission_of(&self, item: &Item) -> Option<Omission> {
        self.omissions.iter().find(|omission| omission.item == *item).cloned()
    }

    fn lacking_fault(&self, required: &Required) -> Option<Omission> {
        let kind = required.faults.iter().find(|kind| !self.struck.contains_key(*kind));
        if kind.is_some() || (required.any_fault && self.struck.is_empty()) {
            let kind = kind.cloned().unwrap_or_default();
            let why = if kind.is_empty() {
                "no fault was injected".to_owned()
            } else {
                format!("no `{kind}` took effect")
            };
            let known = self.missed_aim().cloned().or_else(|| self.omission_of(&Item::Fault(kind.clone())));
            return known.or_else(|| Some(Omission::no_effect(Item::Fault(kind), why)));
        }
        if let Some(class) = required.classes.iter().find(|class| !self.classes.contains_key(*class)) {
            return Some(Omission::no_effect(
                Item::Fault(class.clone()),
                format!("no `{}` took effect", visible(class)),
            ));
        }
        if let Some(step) = required.writes.difference(&self.writes).next() {
            let why = format!("the step `{}` was not carried out in full", visible(step));
            return Some(Omission::no_effect(Item::Calls(None), why));
        }
        if let Some(level) = required.symbol_level
            && self.symbol_level.is_some_and(|own| own < level)
        {
            let item = Item::Fault(nemesis::faults::STALL_THREAD.to_owned());
            return Some(Omission::no_effect(item, level.why_needed()));
        }
        if let Some(point) = &required.crash_point {
            match self.crash_points.get(point) {
                None => return Some(faults::unreached_point(&visible(point))),
                Some(0) => return Some(faults::missed_point(&visible(point))),
                Some(_) => {}
            }
        }
        let moment = required.moments.difference(&self.moments).next()?;
        Some(faults::unreached_moment(moment))
    }

    fn lacking_check(&self, required: &Required) -> Option<Omission> {
        if self.checks.is_empty() {
            return Some(Omission::unjudged(Item::Run, "no check came to a verdict".to_owned()));
        }
        let is_idle = |name: &&String| self.checks.get(*name).is_none_or(|has_examined| !has_examined);
        let undecided = required.decided.iter().find(|name| !self.checks.contains_key(*name));
        if let Some(name) = required.checks.iter().find(is_idle).or(undecided) {
            let item = Item::Check(name.clone());
            let why = format!("`{}` had nothing to judge", visible(name));
            return self.omission_of(&item).or_else(|| Some(Omission::unjudged(item, why)));
        }
        match &self.audit {
            Some(audit) if required.checks.contains(AUDIT) => self.lacking_replica(required, audit),
            _ => None,
        }
    }

    fn lacking_replica(&self, required: &Required, audit: &AuditCoverage) -> Option<Omission> {
        // To refuse a start on damaged files is a fix for serving their contents.
        let (refusing, others): (Vec<_>, Vec<_>) =
            audit.unaudited.iter().partition(|(node, gap)| **gap == Gap::Down && self.damaged.contains(node));
        let mut silent = others.iter().copied().filter(|(_, gap)| is_silent(**gap));
        // As many replicas may stay silent as in the failing run. The next one is named.
        if let Some((node, _)) = silent.nth(required.silent_replicas) {
            return self.omission_of(&Item::Replica(*node)).or_else(|| {
                Some(Omission::unjudged(Item::Replica(*node), format!("the audit has left out {node}")))
            });
        }
        let comparable = others.iter().filter(|(_, gap)| !matches!(gap, Gap::Sharded | Gap::NotCalled));
        let has_several = audit.audited.len() + comparable.count() > 1;
        let why = if required.digests && has_several && !has_compared_digests(audit) {
            format!(
                "no replicas were compared, because `client.{DIGEST}` failed or gave no equal digests; check it with `raftcheck try`"
            )
        } else if required.unknown_outcomes && audit.unknown_keys == 0 {
            "the audit compared no write or delete of unknown outcome".to_owned()
        } else if audit.audited.len() + refusing.len() < required.replicas {
            let judged = counted(audit.audited.len() as u64, "replicas");
            format!("the audit judged {judged}, and {} in the failing run", required.replicas)
        } else {
            return None;
        };
        Some(Omission::unjudged(Item::PartOfCheck(AUDIT.to_owned()), why))
    }

    fn lacking_answer(&self, required: &Required) -> Option<Omission> {
        if let Some(calls) = self.call_success.failing() {
            return Some(Omission::unjudged(
                Item::Calls(Some(calls.function.to_owned())),
                calls.text(Language::En),
            ));
        }
        let clients = &self.clients;
        let function = required.calls.iter().find(|function| !clients.successes.contains_key(*function));
        let why = if required.update && clients.updates_before_healing == 0 {
            "no write was acknowledged before the faults ended".to_owned()
        } else if let Some(function) = function {
            format!("no `{}` succeeded after the first fault", visible(function))
        } else if required.observation && clients.observations == 0 {
            "no read was answered after the first fault".to_owned()
        } else if required.read_across_crash && clients.reads_across_crashes == 0 {
            "no read was answered for a key that was last written before a crash".to_owned()
        } else if clients.value_bytes_max.max(clients.refused_bytes_max.unwrap_or(0)) < required.value_bytes {
            format!("no value of {} bytes or more was sent while the store took writes", required.value_bytes)
        } else {
            return None;
        };
        Some(Omission::unjudged(Item::Calls(function.cloned()), why))
    }
}

/// The checks that have a verdict, and whether each has examined anything.
pub(super) fn judged_checks(suite: &Suite, checks: &[Check]) -> impl Iterator<Item = (String, bool)> {
    // A store that prints nothing has printed no forbidden line, although the verdict leaves that check out.
    let is_silent = suite.checks.iter().any(|used| used.check == "never")
        && !checks.is_empty()
        && checks.iter().all(|check| check.name != "never");
    let decided = checks.iter().filter(|check| !matches!(check.verdict, Verdict::Inconclusive(_)));
    decided
        .map(|check| (check.name.clone(), !check.had_nothing_to_judge()))
        .chain(is_silent.then(|| ("never".to_owned(), true)))
}

#[cfg(test)]
mod tests;
