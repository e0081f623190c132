//! Decides whether a question in the user's words is one of the catalogue.
//!
//! The rank of the search cannot tell that. "Seven nodes, four die" is most like "Three nodes, one dies", and has the opposite answer.
//! Invariant: a match is clear only if the entry explains every word of the query. `everyday.txt` measures how often that is wrong.

use std::collections::BTreeSet;

use super::words::Meaning;
use super::{Catalogue, CatalogueEntry};

/// A query and a wording must share more than this much of their weight.
pub(super) const CLOSENESS_MIN: f64 = 0.5;
/// No other entry may come nearer than this share of the closeness of the best one.
const RIVAL_MAX: f64 = 0.75;
/// The first entry of the search is meant if its score is this many times that of the second, and it is close at all.
const LEAD_MIN: f64 = 1.5;
/// The lead that a mere topic needs, such as "figure 8". It has no decisive word, so the entry may have any.
const LEAD_OF_TOPIC_MIN: f64 = 2.0;
/// A query without a word of the subject is about something else, unless the catalogue knows this share of its words.
const KNOWN_MIN: f64 = 0.7;

impl Catalogue {
    /// How close a query is to the nearest wording of an entry, from 0 to 1. It is 0 if they may mean different things.
    pub(super) fn closeness(&self, query: &Meaning, entry: &CatalogueEntry) -> f64 {
        let wordings = self.explaining(query, entry).unwrap_or_default();
        let weight = |terms: BTreeSet<String>| terms.iter().map(|term| self.rarity(term)).sum::<f64>();
        wordings
            .iter()
            .filter(|wording| wording.decisive == query.decisive && wording.parts >= query.parts)
            .map(|wording| weight(&wording.terms & &query.terms) / weight(&wording.terms | &query.terms))
            .fold(0.0, f64::max)
    }

    /// The first entry of the search, if it stands out and explains the query.
    pub(super) fn outstanding<'c>(
        &self,
        query: &Meaning,
        ranked: &[(f64, &'c CatalogueEntry)],
    ) -> Option<&'c CatalogueEntry> {
        let ((best, entry), others) = ranked.split_first()?;
        let leads_by = |factor: f64| others.first().is_none_or(|(second, _)| *best >= factor * second);
        let is_topic =
            query.decisive.is_empty() && query.parts == 1 && self.explaining(query, entry).is_some();
        let is_close = self.closeness(query, entry) > 0.0;
        (is_close && leads_by(LEAD_MIN) || is_topic && leads_by(LEAD_OF_TOPIC_MIN)).then_some(entry)
    }

    /// The wordings of an entry, if each word of the query is in one of them.
    fn explaining(&self, query: &Meaning, entry: &CatalogueEntry) -> Option<Vec<Meaning>> {
        let wordings: Vec<Meaning> = self.wordings(entry).map(|text| self.words.meaning(text)).collect();
        let is_explained = |term: &String| {
            self.words.is_implied(term) || wordings.iter().any(|wording| wording.terms.contains(term))
        };
        (!query.terms.is_empty() && query.terms.iter().all(is_explained)).then_some(wordings)
    }

    /// The name and the titles of an entry, and the questions that it answers best.
    fn wordings<'c>(&'c self, entry: &'c CatalogueEntry) -> impl Iterator<Item = &'c str> {
        let numbers = entry.asked.iter().filter_map(|number| self.number(number));
        let questions = numbers.filter(|number| number.best == entry.id).map(|number| &number.question);
        let texts = questions.chain([&entry.question]).flat_map(|text| [text.zh.as_str(), text.en.as_str()]);
        texts.chain([entry.id.trim_start_matches("t-")])
    }

    /// Whether a query may be about the subject of the catalogue at all.
    pub(super) fn is_on_subject(&self, query: &str) -> bool {
        let terms: BTreeSet<String> = self.words.terms(query).into_iter().collect();
        let known = terms.iter().filter(|term| self.index().contains_key(*term)).count();
        self.words.names_subject(query) || known as f64 >= KNOWN_MIN * terms.len() as f64
    }
}

/// The entry that is meant, among entries with their closeness.
pub(super) fn clear_match<'c>(close: &[(f64, &'c CatalogueEntry)]) -> Option<&'c CatalogueEntry> {
    let (best, entry) = close.iter().max_by(|(one, _), (other, _)| one.total_cmp(other))?;
    let as_close = close.iter().filter(|(closeness, _)| *closeness > RIVAL_MAX * best).count();
    (*best > CLOSENESS_MIN && as_close == 1).then_some(entry)
}
