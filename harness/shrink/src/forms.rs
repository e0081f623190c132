//! The suites that a hunt tries in the place of a finding's own. Pure.

use std::collections::BTreeSet;

use episodes::episode::plain;
use episodes::subject::{FaultSource, Subject};
use nemesis::traits::FaultClass;
use suite::{FaultPlan, FaultStep, Suite};

use crate::{Draft, class_of, stalls};

/// A repeated suite has this many times the turns, and may take this many times as long.
const MORE_TURNS: u32 = 4;
const MORE_TIME: u64 = 2;
pub(super) const TURNS_MAX: u32 = 200;
/// An early episode reaches hundreds of functions for the first time, which says nothing about its finding.
const NEW_FUNCTIONS_MAX: usize = 20;

/// What a hunt knows about a finding that it wants to make reliable.
pub struct CandidateSuites<'a> {
    pub subject: &'a Subject,
    /// The faults that the user or the host leaves out.
    pub banned: Vec<String>,
    /// Whether the hunt ends with this finding. It loses nothing then if another bug with the same symptom takes its place, so
    /// other kinds of faults may be tried. Nor does the finding share the workers with a search.
    pub is_only_finding: bool,
    /// Whether a message or a check identifies the finding, whatever faults it needs.
    pub is_distinctive: bool,
    /// The functions in which the failing runs differed from all episodes before them.
    pub new_functions: Vec<String>,
}

impl CandidateSuites<'_> {
    /// The classes of the faults of a suite and its varied settings, without the stalls.
    pub(super) fn classes_of(&self, suite: &Suite) -> BTreeSet<String> {
        let of_faults = suite.faults.iter().flat_map(FaultPlan::uses).map(class_of);
        of_faults.filter(|class| class != FaultClass::STALL.id).chain(self.subject.varied_in(suite)).collect()
    }

    /// The plain suites up to those with the classes of `suite`, in their fixed order, the one without faults first. They keep its stalls.
    pub(super) fn plainer(&self, suite: &Suite) -> Vec<Suite> {
        if self.subject.faults != FaultSource::Patterns {
            return Vec::new();
        }
        let needs = &self.classes_of(suite);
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
        forms.retain(|form| self.is_only_finding || self.classes_of(form).is_subset(needs));
        for plan in forms.iter_mut().filter_map(|form| form.faults.as_mut()) {
            plan.steps.splice(..0, stalls.clone().take(1).cloned());
        }
        let has_named_place = crate::faults::uses(suite).any(|used| stalls::named_places(used).is_some());
        if has_named_place {
            forms.iter().map(|form| stalls::prolonged(form, stalls::DURATION_NS_MIN)).collect()
        } else {
            forms
        }
    }

    /// The draft without one class of faults. A varied setting counts as a class of its own.
    pub(super) fn without_class(&self, draft: &Draft, class: &str) -> Draft {
        let mut draft = draft.keeping(&|part| part.class.as_deref() != Some(class));
        self.subject.reset_varied(&mut draft.suite, |setting| setting == class);
        draft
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

    /// The suite with more turns, and more time for them.
    pub(super) fn repeated(&self, suite: &Suite) -> Suite {
        let mut longer = Suite { duration_ns: suite.duration_ns.saturating_mul(MORE_TIME), ..suite.clone() };
        longer
            .faults
            .iter_mut()
            .for_each(|plan| plan.repeat = (plan.repeat * MORE_TURNS).min(TURNS_MAX).max(plan.repeat));
        longer
    }

    /// The plain suites with stalls at random places. Then also this suite with such stalls, and with stalls
    /// where the failing run differed from the episodes before it.
    pub(super) fn with_stalls(&self, suite: &Suite) -> Vec<Suite> {
        let Some(stalled) = plain::with_stalls(self.subject, &self.without_stalls(suite), &self.banned)
        else {
            return Vec::new();
        };
        let new = Vec::from_iter(self.new_functions.iter().map(String::as_str));
        let in_new = (1..=NEW_FUNCTIONS_MAX).contains(&new.len()).then(|| stalls::moved_to(&stalled, &new));
        let mut suites = self.plainer(&stalled);
        suites.extend([stalled].into_iter().chain(in_new));
        suites
    }
}
