//! Matches a question about a real store: an experiment is chosen only if the words agree with it.
//!
//! Invariant: an experiment is not clear if the words name another fault, another role or another number of nodes than its rows have.
//! Unless one is clear, the question is ranked as it is without a store, so a project offers the whole catalogue.

use std::collections::BTreeSet;

use answers::{NotTested, Row, Subject};
use util::exit::Failure;

use super::index::{self, Heading, Ranking};
use super::wording::Wording;
use super::{GOOD_FIT_MIN, LEAD_MIN, Matcher, QueryResult, find_by};
use crate::black_box::{BlackBoxIndex, Mismatch, Relation};

/// Someone who names a store more likely means a fault than a rule of Raft. So other entries get this factor.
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

/// The catalogue as it applies to one store.
pub struct StoreCatalogue<'a> {
    index: &'a BlackBoxIndex,
    subject: &'a Subject,
    cluster_size: u32,
}

impl<'a> StoreCatalogue<'a> {
    pub fn new(index: &'a BlackBoxIndex, subject: &'a Subject) -> Result<Self, Failure> {
        Ok(Self { index, subject, cluster_size: subject.control_suite(None)?.system.nodes.into() })
    }

    pub fn index(&self) -> &BlackBoxIndex {
        self.index
    }

    /// Like [`super::find`]. Entries that lead to the same experiment do not compete with each other.
    pub fn find(&self, query: &str) -> QueryResult {
        find_by(query, self)
    }

    /// How the rows of a question contradict a text.
    pub fn mismatch(&self, id: &str, text: &str) -> Option<Mismatch> {
        self.fitting(id, &self.index.wording(text))?.err()
    }

    fn is_same(&self, id: &str) -> bool {
        self.index.link(id).is_some_and(|link| link.relation == Relation::Same)
    }

    /// `None` if no scenario answers the question itself.
    fn fitting(&self, id: &str, wording: &Wording<'_>) -> Option<Result<Vec<&Row>, Mismatch>> {
        let target = self.index.link(id).filter(|_| self.is_same(id))?.targets.first()?;
        Some(self.index.fitting(target, wording.hits(self.cluster_size), wording.role))
    }

    /// The scenario of the first cue that fits. A store without a leader gets a later one that it can run, unless the words name a role.
    fn cued_scenario(&self, wording: &Wording<'_>) -> Option<&str> {
        let scenarios = self.index.cues.scenarios(&wording.meanings);
        let first = *scenarios.first()?;
        let lacks_leader = |row: &Row| matches!(self.subject.obstacle(row), Ok(Some(NotTested::MissingKeys { keys })) if keys == ["leader"]);
        if wording.role.is_some() || !self.index.rows_of(first).into_iter().all(lacks_leader) {
            return Some(first);
        }
        let can_run = |scenario: &&str| {
            self.index.rows_of(scenario).into_iter().any(|row| matches!(self.subject.obstacle(row), Ok(None)))
        };
        scenarios.into_iter().find(can_run).or(Some(first))
    }

    /// Puts the scenario of a cue first. The ranking stays in doubt if the wordings do not support that scenario,
    /// or if the text may report a symptom that they fit better.
    fn follow_cue(&self, text: &str, ranking: &mut Ranking, cued: &'static Heading) {
        let Some(&(best, first)) = ranking.entries.first() else { return };
        // A question that is plainly about a rule stays one, although it mentions a fault.
        if first != cued
            && !self.is_same(first.id)
            && best >= LEAD_MIN * ranking.best_score(|id| self.is_same(id))
        {
            return;
        }
        let experiment = self.index.experiment_of(cued.id);
        let own = ranking.best_score(|id| self.index.experiment_of(id) == experiment);
        let is_contested = ranking.fit() >= GOOD_FIT_MIN && !self.index.cues.is_bare_situation(text);
        let share_min = if is_contested { CONTESTED_SHARE_MIN } else { CUED_SHARE_MIN };
        let has_better_symptom = !self.index.cues.mood(text).is_hypothetical
            && ranking.entries.iter().any(|(score, other)| other.is_symptom() && *score > own);
        ranking.is_doubtful = own < share_min * best || has_better_symptom;
        ranking.entries.insert(0, (best * CUED_LEAD, cued));
    }

    /// The ranking in which an experiment stands out, if one does.
    fn experiment(&self, text: &str, wording: &Wording<'_>) -> Option<Ranking> {
        let (mut ranking, scenario) = match &wording.named_fault {
            Some(fault) => (self.index.cues.rank(&fault.text), Some(fault.scenario)),
            None => (self.index.cues.rank(text), self.cued_scenario(wording)),
        };
        let cued = scenario.and_then(Heading::of);
        match cued {
            Some(cued) => self.follow_cue(text, &mut ranking, cued),
            None if self.is_same(ranking.best().next()?.id) => {}
            None => return None,
        }
        for (score, heading) in &mut ranking.entries {
            if !self.is_same(heading.id) && Some(*heading) != cued {
                *score *= NOT_MEASURABLE;
            }
        }
        ranking.entries.sort_by(|(one, _), (other, _)| other.total_cmp(one));
        let mut experiments = BTreeSet::new();
        ranking.entries.retain(|(_, heading)| experiments.insert(self.index.experiment_of(heading.id)));
        ranking.is_narrow = false;
        let has_wide_lead = ranking.score(0) >= UNCUED_LEAD_MIN * ranking.score(1);
        let (_, first) = ranking.entries.first_mut()?;
        let is_confirmed = Some(*first) == cued || (self.is_same(first.id) && has_wide_lead);
        if !is_confirmed {
            return None;
        }
        if let Some(rows) = self.fitting(first.id, wording) {
            *first = rows.ok()?.first().and_then(|row| Heading::of(&row.question)).unwrap_or(first);
        }
        let is_denied = self.index.rows_of(first.id).iter().any(|row| self.index.is_denied(row, wording));
        (!is_denied && ranking.clear().is_some()).then_some(ranking)
    }
}

impl Matcher for StoreCatalogue<'_> {
    fn rank(&self, text: &str) -> Ranking {
        let mut general = self.index.cues.rank(text);
        // Somebody who reports a symptom wants its causes, and not the experiment with the fault that came before it.
        let Some(first) = general.best().next().filter(|first| !first.is_symptom()) else { return general };
        let wording = self.index.wording(text);
        if self.index.cues.is_unanswered(&wording.meanings) {
            general.is_doubtful = true;
            return general;
        }
        // In a detailed text, the word of a fault must not settle what the wordings leave open.
        if general.clear().is_none() && self.index.cues.is_detailed(text) {
            return general;
        }
        // Its answer would be that experiment, which the words have not confirmed.
        general.is_doubtful |= self.is_same(first.id);
        self.experiment(text, &wording).unwrap_or(general)
    }

    fn known(&self, text: &str) -> Option<&'static str> {
        index::known(text).filter(|id| self.mismatch(id, text).is_none())
    }
}
