//! Takes the faults that a question denies out of it, as in "when nothing has crashed" and "没有分区".
//!
//! Invariant: a negation reaches only the next fault of its own clause, and the faults that are listed with that one.
//! A negation that belongs to the question, as in "does it not crash?", denies nothing.

use std::cmp::Reverse;
use std::ops::Range;

use serde::Deserialize;

use super::cues::{Cues, Mention};
use super::phrases::Phrases;
use super::terms::stem;
use super::wording::Clauses;

/// The section `negation` of `index-cues.yaml`, which explains each key.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Negation {
    pub(crate) deniable: Vec<String>,
    denials: Phrases,
    between: Phrases,
    pub(crate) subjects: Vec<String>,
    joints: Phrases,
    weak: Phrases,
    contrasts: Phrases,
}

/// A question without the faults that it denies.
pub(super) struct Affirmed<'c> {
    pub(super) text: String,
    /// The meanings that it denies, and does not state elsewhere.
    pub(super) denied: Vec<&'c str>,
}

impl<'c> Affirmed<'c> {
    pub(super) fn read(text: &str, cues: &'c Cues) -> Self {
        let clauses = Clauses::new(text);
        let stems = Vec::from_iter(clauses.words.iter().map(|word| stem(word)));
        let negations = cues.negation.places(&stems);
        let mentions = if negations.is_empty() { Vec::new() } else { cues.mentions(&clauses.words) };
        // The denied faults, and the whole phrases that deny them.
        let (mut removed, mut phrases) = (Vec::new(), Vec::new());
        for negation in negations {
            let reach = negation.end..clauses.around(negation.start).end;
            let faults = cues.negation.faults_at_start_of(reach, &stems, &mentions);
            phrases.extend(faults.last().map(|last| negation.start..last.end));
            removed.extend(faults);
        }
        if removed.is_empty() {
            return Self { text: text.to_owned(), denied: Vec::new() };
        }
        let is_outside = |places: &[Range<usize>], at: usize| !places.iter().any(|place| place.contains(&at));
        let faults = mentions.iter().filter(|mention| cues.negation.is_deniable(mention));
        let (stated, mut denied): (Vec<_>, Vec<_>) =
            faults.partition(|fault| fault.place.clone().all(|at| is_outside(&removed, at)));
        // "Down" has several meanings. Only the longest phrase at a place counts, with its first meaning.
        denied.sort_by_key(|fault| (fault.place.start, Reverse(fault.place.end)));
        denied.dedup_by_key(|fault| fault.place.start);
        let is_stated = |meaning: &&str| stated.iter().any(|fault| fault.meaning == *meaning);
        let denied = denied.iter().map(|fault| fault.meaning).filter(|meaning| !is_stated(meaning)).collect();
        // That nothing has failed is itself a clue, but beside another fault it only distracts.
        let removed = if stated.is_empty() { removed } else { phrases };
        Self { text: clauses.text(|at| is_outside(&removed, at)), denied }
    }
}

impl Negation {
    fn is_deniable(&self, mention: &Mention<'_>) -> bool {
        self.deniable.iter().any(|meaning| meaning == mention.meaning)
    }

    /// Where the negations stand that can deny a fault.
    fn places(&self, stems: &[&str]) -> Vec<Range<usize>> {
        let contrasts = self.contrasts.places(stems);
        let mut places = self.weak.places(stems);
        places.retain(|place| contrasts.iter().any(|contrast| contrast.start > place.end));
        places.extend(self.denials.places(stems));
        places
    }

    /// The places of the faults with which these words begin, as in "node has crashed or restarted".
    fn faults_at_start_of(
        &self,
        mut reach: Range<usize>,
        stems: &[&str],
        mentions: &[Mention<'_>],
    ) -> Vec<Range<usize>> {
        let subjects =
            mentions.iter().filter(|mention| self.subjects.iter().any(|name| name == mention.meaning));
        let mut skipped = self.between.places(stems);
        skipped.extend(subjects.map(|subject| subject.place.clone()));
        let joints = self.joints.places(stems);
        let faults = mentions.iter().filter(|mention| self.is_deniable(mention));
        let faults = Vec::from_iter(faults.map(|fault| fault.place.clone()));
        let (mut found, mut is_open) = (Vec::new(), true);
        while !reach.is_empty() {
            let end_of = |places: &[Range<usize>]| {
                places.iter().filter(|place| place.start == reach.start).map(|place| place.end).max()
            };
            reach.start = if let Some(end) = end_of(&faults) {
                found.push(reach.start..end);
                is_open = false;
                end
            } else if let Some(end) = end_of(if is_open { &skipped } else { &joints }) {
                is_open = true;
                end
            } else {
                break;
            };
        }
        found
    }
}
