//! Lets the fault that a text names decide among the questions whose wordings fit it.
//!
//! Invariant: a question about a rule stays if the wordings single it out. A fault decides only for a question whose experiment injects
//! that fault, into the role and the number of nodes that the text names.

use std::collections::BTreeSet;

use super::index::{Heading, Ranking};
use super::wording::Wording;
use super::{FIT_OF_ANSWER_MIN, GOOD_FIT_MIN, LEAD_MIN};
use crate::black_box::BlackBoxIndex;

/// The size of the cluster that a text such as "two servers are down" is about, unless it tells another.
const USUAL_CLUSTER_SIZE: u32 = 3;
/// Someone who names a fault more likely means its effect than a rule of Raft. So entries without an experiment get this factor.
const NOT_MEASURABLE: f32 = 0.85;
/// A cue decides only if the wordings give its scenario this share of the best score.
const CUED_SHARE_MIN: f32 = 0.5;
/// The share that it needs if the wordings of another question fit the text very well, and it says more than its fault.
const CONTESTED_SHARE_MIN: f32 = 0.85;
/// The factor by which the scenario of a cue leads the best other entry. This makes it a clear match, provided
/// that it has reached `CUED_SHARE_MIN`.
const CUED_LEAD: f32 = 1.5;
/// The lead that an experiment needs if no cue confirms it.
const UNCUED_LEAD_MIN: f32 = 1.4;

impl BlackBoxIndex {
    /// The ranking of a text by the wordings, or else by its fault if that settles it.
    pub(super) fn rank(&self, text: &str) -> Ranking {
        let mut by_wordings = self.cues.rank(text);
        // Somebody who reports a symptom wants its causes, and not the experiment with the fault that came before it.
        let is_symptom = by_wordings.best().next().is_none_or(Heading::is_symptom);
        // In a detailed text, the word of a fault must not settle what the wordings leave open.
        if is_symptom || (by_wordings.clear().is_none() && self.cues.is_detailed(text)) {
            return by_wordings;
        }
        let wording = self.wording(text);
        if let Some(id) = by_wordings.clear() {
            let has_its_fault = |scenario: &&str| self.experiment_of(scenario) == self.experiment_of(id);
            let is_confirmed = self.scenario_of(&wording).as_ref().is_none_or(has_its_fault);
            if is_confirmed || !self.is_measurable(id) {
                return by_wordings;
            }
            by_wordings.is_doubtful = true;
        }
        self.by_fault(text, &wording).unwrap_or(by_wordings)
    }

    /// The scenario that injects the fault of a text.
    fn scenario_of<'s>(&'s self, wording: &Wording<'s>) -> Option<&'s str> {
        let named = wording.named_fault.as_ref().map(|fault| fault.scenario);
        named.or_else(|| self.cued_scenarios(wording).first().copied())
    }

    /// Puts the scenario of a cue first. The ranking stays in doubt if the wordings do not support that scenario,
    /// or if the text may report a symptom that they fit better.
    fn follow_cue(&self, text: &str, ranking: &mut Ranking, cued: &'static Heading) {
        let Some(&(best, first)) = ranking.entries.first() else { return };
        // A question that is plainly about a rule stays one, although it mentions a fault.
        if first != cued
            && !self.is_measurable(first.id)
            && best >= LEAD_MIN * ranking.best_score(|id| self.is_measurable(id))
        {
            return;
        }
        let experiment = self.experiment_of(cued.id);
        let own = ranking.best_score(|id| self.experiment_of(id) == experiment);
        let is_contested = ranking.fit() >= GOOD_FIT_MIN && !self.cues.is_bare_situation(text);
        let share_min = if is_contested { CONTESTED_SHARE_MIN } else { CUED_SHARE_MIN };
        let has_better_symptom = !self.cues.mood(text).is_hypothetical
            && ranking.entries.iter().any(|(score, other)| other.is_symptom() && *score > own);
        ranking.is_doubtful = own < share_min * best || has_better_symptom;
        ranking.entries.insert(0, (best * CUED_LEAD, cued));
    }

    /// The ranking in which a question with an experiment stands out, if one does. Questions with the same experiment do not compete.
    fn by_fault(&self, text: &str, wording: &Wording<'_>) -> Option<Ranking> {
        let mut ranking = self.cues.rank(wording.named_fault.as_ref().map_or(text, |fault| &fault.text));
        // A text on another subject may have the word of a fault too.
        if ranking.fit() < FIT_OF_ANSWER_MIN {
            return None;
        }
        let least = CUED_SHARE_MIN * ranking.score(0);
        let supported = Vec::from_iter(
            ranking.entries.iter().filter(|(score, _)| *score >= least).map(|(_, heading)| *heading),
        );
        let cued = self.scenario_of(wording).and_then(Heading::of);
        match cued {
            Some(cued) => self.follow_cue(text, &mut ranking, cued),
            None if self.is_measurable(ranking.best().next()?.id) => {}
            None => return None,
        }
        for (score, heading) in &mut ranking.entries {
            if !self.is_measurable(heading.id) && Some(*heading) != cued {
                *score *= NOT_MEASURABLE;
            }
        }
        ranking.entries.sort_by(|(one, _), (other, _)| other.total_cmp(one));
        let mut experiments = BTreeSet::new();
        ranking.entries.retain(|(_, heading)| experiments.insert(self.experiment_of(heading.id)));
        ranking.is_narrow = false;
        let has_wide_lead = ranking.score(0) >= UNCUED_LEAD_MIN * ranking.score(1);
        let (_, first) = ranking.entries.first_mut()?;
        let is_confirmed = Some(*first) == cued || (self.is_measurable(first.id) && has_wide_lead);
        if !is_confirmed {
            return None;
        }
        if self.is_measurable(first.id) {
            let target = self.link(first.id)?.targets.first()?;
            let rows = self.fitting(target, wording, USUAL_CLUSTER_SIZE).ok()?;
            // The count may lead to another scenario of the family, whose question is about something else than the text.
            let scenario = &rows.first()?.question;
            *first = supported.into_iter().find(|heading| heading.id == scenario).unwrap_or(first);
        }
        ranking.clear().is_some().then_some(ranking)
    }
}
