//! Matches a question about a real store: the words must agree with the experiment, and only what the store can run is offered.
//!
//! Invariant: an entry is not clear if the words name another fault, another role or another number of nodes than its rows have.
//! What the store cannot run still competes, so that a question about it gets the missing key, and not another experiment.

use std::collections::BTreeSet;

use answers::{NotTested, Row, Subject};
use util::exit::Failure;

use super::index::{self, Heading, Ranking, Scored};
use super::wording::Wording;
use super::{LEAD_MIN, Matcher, QueryResult, find_by};
use crate::catalogue::black_box::{BlackBoxIndex, Mismatch, Relation};

/// Someone who names a store more likely means a fault than a rule of Raft. So other entries get this factor.
const NOT_MEASURABLE: f32 = 0.85;
/// A cue decides only if the wordings give its scenario this share of the best score.
const CUED_SHARE_MIN: f32 = 0.5;
/// The factor by which the scenario of a cue leads the best other entry. This makes it a clear match, provided
/// that it has reached `CUED_SHARE_MIN`.
const CUED_LEAD: f32 = 1.3;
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

    /// The scenario that answers this very question, if the store can run it.
    pub fn measurable(&self, id: &str) -> Option<&'static Heading> {
        let targets = &self.index.link(id)?.targets;
        let own = targets.iter().filter(|target| self.is_same(id) || *target == id);
        self.first_runnable(own.flat_map(|target| self.index.rows_of(target)))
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

    fn first_runnable<'r>(&self, rows: impl IntoIterator<Item = &'r Row>) -> Option<&'static Heading> {
        let mut rows = rows.into_iter();
        Heading::of(&rows.find(|row| matches!(self.subject.obstacle(row), Ok(None)))?.question)
    }

    /// The closest scenario to a question that the store can run.
    fn offer(&self, id: &str, wording: &Wording<'_>) -> Option<&'static Heading> {
        if let Some(Ok(rows)) = self.fitting(id, wording) {
            return self.first_runnable(rows);
        }
        self.first_runnable(self.index.link(id)?.targets.iter().flat_map(|target| self.index.rows_of(target)))
    }

    /// The scenario of the first cue that fits. A store without a leader gets a later one that it can run, unless the words name a role.
    fn cued_scenario(&self, wording: &Wording<'_>) -> Option<&str> {
        let scenarios = self.index.cues.scenarios(&wording.meanings);
        let first = *scenarios.first()?;
        let lacks_leader = |row: &Row| matches!(self.subject.obstacle(row), Ok(Some(NotTested::MissingKeys { keys })) if keys == ["leader"]);
        if wording.role.is_some() || !self.index.rows_of(first).into_iter().all(lacks_leader) {
            return Some(first);
        }
        let can_run = |scenario: &&str| self.first_runnable(self.index.rows_of(scenario)).is_some();
        scenarios.into_iter().find(can_run).or(Some(first))
    }

    /// Puts the scenario of a cue first. The ranking stays in doubt if the wordings do not support that scenario.
    fn follow_cue(&self, ranking: &mut Ranking, cued: &'static Heading) {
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
        ranking.is_doubtful = own < CUED_SHARE_MIN * best;
        ranking.entries.insert(0, (best * CUED_LEAD, cued));
    }
}

impl Matcher for StoreCatalogue<'_> {
    fn rank(&self, text: &str) -> Ranking {
        let wording = self.index.wording(text);
        let (mut ranking, scenario) = match &wording.named_fault {
            Some(fault) => (self.index.cues.rank(&fault.text), Some(fault.scenario)),
            None => (self.index.cues.rank(text), self.cued_scenario(&wording)),
        };
        let cued = scenario.and_then(Heading::of);
        if let Some(cued) = cued {
            self.follow_cue(&mut ranking, cued);
        }
        for (score, heading) in &mut ranking.entries {
            if !self.is_same(heading.id) && Some(*heading) != cued {
                *score *= NOT_MEASURABLE;
            }
        }
        ranking.entries.sort_by(|(one, _), (other, _)| other.total_cmp(one));
        let mut experiments = BTreeSet::new();
        ranking.entries.retain(|(_, heading)| experiments.insert(self.index.experiment_of(heading.id)));
        let has_wide_lead = ranking.score(0) >= UNCUED_LEAD_MIN * ranking.score(1);
        let Some((_, first)) = ranking.entries.first_mut() else { return ranking };
        ranking.is_doubtful |= self.is_same(first.id) && Some(*first) != cued && !has_wide_lead;
        ranking.is_doubtful |= self.index.cues.is_unanswered(&wording.meanings);
        match self.fitting(first.id, &wording) {
            Some(Ok(rows)) => {
                *first = rows.first().and_then(|row| Heading::of(&row.question)).unwrap_or(first)
            }
            Some(Err(_)) => ranking.is_doubtful = true,
            None => {}
        }
        ranking
    }

    fn known(&self, text: &str) -> Option<&'static str> {
        index::known(text).filter(|id| self.mismatch(id, text).is_none())
    }

    fn offered(&self, entries: &[Scored], text: &str, count: usize) -> Vec<&'static Heading> {
        let wording = self.index.wording(text);
        let mut seen = BTreeSet::new();
        let offers = entries.iter().filter_map(|(_, heading)| self.offer(heading.id, &wording));
        offers.filter(|heading| seen.insert(heading.id)).take(count).collect()
    }
}
