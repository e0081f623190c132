//! The suites that are tried in the place of a finding's own. Pure.

use std::collections::BTreeSet;

use episodes::episode::plain;
use episodes::subject::{FaultSource, Subject};
use nemesis::traits::FaultClass;
use shrink::{class_of, stalls};
use suite::{FaultPlan, FaultStep, Suite};

use crate::cause::Cause;
use crate::follow_ups;

/// A repeated suite has this many times the turns, and may take this many times as long.
const MORE_TURNS: u32 = 4;
const MORE_TIME: u64 = 2;
const TURNS_MAX: u32 = 200;
/// An early episode reaches hundreds of functions for the first time, which says nothing about its finding.
const NEW_FUNCTIONS_MAX: usize = 20;
/// The most crash points that are tried alone.
const POINTS_MAX: usize = 3;

pub(crate) struct Forms<'a> {
    pub(crate) subject: &'a Subject,
    /// The faults that the user or the host leaves out.
    pub(crate) banned: Vec<String>,
    /// Other faults may show another bug, so they are not tried if the hunt knows one with the same symptom.
    pub(crate) may_change_faults: bool,
    /// Whether the hunt ends with this finding. It loses nothing then if another bug with the same symptom takes its place.
    pub(crate) is_only_finding: bool,
    /// The finding's suite without the faults that had no effect or came too late, if there were any.
    pub(crate) until_violation: Option<Suite>,
    /// The functions in which the failing runs differed from all episodes before them.
    pub(crate) new_functions: Vec<String>,
}

impl Forms<'_> {
    /// The classes of the faults of a suite and its varied settings, without the stalls.
    pub(super) fn classes_of(&self, suite: &Suite) -> BTreeSet<String> {
        let of_faults = suite.faults.iter().flat_map(FaultPlan::uses).map(class_of);
        of_faults.filter(|class| class != FaultClass::STALL.id).chain(self.subject.varied_in(suite)).collect()
    }

    /// The plain suites up to those with these classes, in their fixed order, the one without faults first. They keep the stalls of `suite`.
    pub(super) fn plainer(&self, suite: &Suite, needs: &BTreeSet<String>) -> Vec<Suite> {
        if self.subject.faults != FaultSource::Patterns {
            return Vec::new();
        }
        let steps = suite.faults.iter().flat_map(|plan| &plan.steps);
        let stalls = steps
            .clone()
            .filter(|step| step.fault().is_some_and(|used| class_of(used) == FaultClass::STALL.id));
        let mut forms = plain::forms(self.subject, suite, &self.banned);
        // A crash point is less plain than a timed fault of its class, and so are the steps of an episode.
        let last_own = forms.iter().rposition(|form| self.classes_of(form) == *needs);
        forms.truncate(last_own.map_or(usize::MAX, |at| at + 1));
        let is_without_stalls =
            |step: &&FaultStep| step.fault().is_none_or(|used| class_of(used) != FaultClass::STALL.id);
        let own_steps = Vec::from_iter(steps.filter(is_without_stalls).cloned());
        let is_own = |form: &Suite| form.faults.as_ref().is_some_and(|plan| plan.steps == own_steps);
        forms.truncate(forms.iter().position(is_own).unwrap_or(usize::MAX));
        forms.retain(|form| self.may_change_faults || self.classes_of(form).is_subset(needs));
        for plan in forms.iter_mut().filter_map(|form| form.faults.as_mut()) {
            plan.steps.splice(..0, stalls.clone().take(1).cloned());
        }
        forms
    }

    /// The suite with these classes of faults alone. Stalls stay, because they are judged by how much they help.
    pub(super) fn with_classes(&self, suite: &Suite, classes: &BTreeSet<String>) -> Suite {
        follow_ups::with_classes(suite, self.subject, &|class| {
            classes.contains(class) || class == FaultClass::STALL.id
        })
    }

    pub(super) fn without_stalls(&self, suite: &Suite) -> Suite {
        let without = stalls::moved_to(suite, &[]);
        // A suite without any fault would be shortened, which would favour the stalls.
        match (&without.faults, &suite.faults) {
            (None, Some(plan)) => {
                let steps = Vec::from_iter(plan.steps.iter().filter(|step| step.fault().is_none()).cloned());
                if steps.is_empty() {
                    without
                } else {
                    Suite { faults: Some(FaultPlan { steps, ..plan.clone() }), ..suite.clone() }
                }
            }
            _ => without,
        }
    }

    /// The suites that may fail more often without any new kind of fault: with the likeliest crash points alone, and with more turns.
    pub(super) fn repeated(&self, suite: &Suite, cause: &Cause) -> Vec<Suite> {
        let points = cause.suspects.iter().take(if cause.suspects.len() > 1 { POINTS_MAX } else { 0 });
        let mut longer = Suite { duration_ns: suite.duration_ns.saturating_mul(MORE_TIME), ..suite.clone() };
        longer
            .faults
            .iter_mut()
            .for_each(|plan| plan.repeat = (plan.repeat * MORE_TURNS).min(TURNS_MAX).max(plan.repeat));
        points.map(|point| follow_ups::at_one_point(&longer, point)).chain([longer.clone()]).collect()
    }

    /// The plain suites and this one with stalls at the places of the cause, or else at random ones. Then this one with stalls where the
    /// failing runs differed.
    pub(super) fn with_stalls(
        &self,
        suite: &Suite,
        cause: &Cause,
        needs: &BTreeSet<String>,
        only_plain: bool,
    ) -> Vec<Suite> {
        let own = Vec::from_iter(cause.stalled_places.iter().map(String::as_str));
        let Some(mut stalled) = plain::with_stalls(self.subject, &self.without_stalls(suite), &self.banned)
        else {
            return Vec::from_iter((!own.is_empty()).then(|| suite.clone()));
        };
        if !own.is_empty() {
            stalled = stalls::moved_to(&stalled, &own);
        }
        let new = Vec::from_iter(self.new_functions.iter().map(String::as_str));
        let in_new = (1..=NEW_FUNCTIONS_MAX).contains(&new.len()).then(|| stalls::moved_to(&stalled, &new));
        let mut suites = self.plainer(&stalled, needs);
        // Its own stalls may be longer than the usual ones.
        let whole = if own.is_empty() { stalled } else { suite.clone() };
        suites.extend([whole].into_iter().chain(in_new).filter(|_| !only_plain));
        suites
    }
}
