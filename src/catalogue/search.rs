//! Finds an entry by name, by number, by its exact question, or by words in either language.
//!
//! Words are ranked by BM25F: a rare word counts more than a common one, and a title more than an answer.
//! Reference: Robertson and Zaragoza, "The probabilistic relevance framework: BM25 and beyond", 2009.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use suite::Bilingual;

use super::clear::{CLOSENESS_MIN, clear_match};
use super::words::{parts, units};
use super::{Catalogue, CatalogueEntry, EntryAnswer};

/// How many similar names an error offers.
const NEAREST: usize = 3;
/// How many entries are named if none is meant for certain.
pub(super) const CANDIDATES: usize = 8;
/// So many of the best entries of the search may be a clear match.
const COMPARED: usize = 16;
/// The weights of an entry's name, title, questions as they were asked, short answer and long answer.
const WEIGHTS: [f64; 5] = [3.0, 2.0, 0.7, 0.4, 0.15];
/// BM25's `k1` and `b`: how soon repetitions stop counting, and how much the length of a text matters.
const SATURATION: f64 = 2.0;
const LENGTH: f64 = 0.6;

/// For each term, the entries that have it, by their positions, with its weighted frequency.
pub(super) type Index = HashMap<String, BTreeMap<usize, f64>>;

pub enum QueryResult<'c> {
    /// These entries, for certain.
    Entries(Vec<&'c CatalogueEntry>),
    /// It is not clear which is meant. These may be, the likeliest first.
    Unclear(Vec<&'c CatalogueEntry>),
    /// None; these have similar names.
    Near(Vec<&'c CatalogueEntry>),
    /// No entry is about that.
    Nothing,
    /// It has the form of a number, and there is none such: the first and the last of its source, if there is that.
    NoNumber(Option<(&'c str, &'c str)>),
}

impl Catalogue {
    /// The entries that a query means.
    pub fn find(&self, query: &str) -> QueryResult<'_> {
        let query = query.trim();
        if let Some(entry) = self.entry(&query.to_lowercase()) {
            return QueryResult::Entries(vec![entry]);
        }
        if let Some((source, number)) = numbered(query) {
            let whole = number
                .parse()
                .map_or_else(|_| query.to_owned(), |number: u32| format!("{source}{number:03}"));
            return match self.number(&whole) {
                Some(number) => {
                    QueryResult::Entries(number.entries.iter().filter_map(|id| self.entry(id)).collect())
                }
                None => QueryResult::NoNumber(self.source(&source)),
            };
        }
        if let Some(exact) = self.exactly(query) {
            return exact;
        }
        let close = self.closest(query);
        let outstanding = || self.outstanding(&self.words.meaning(query), &self.ranked(query));
        if let Some(entry) = clear_match(&close).or_else(outstanding) {
            return QueryResult::Entries(vec![entry]);
        }
        let is_word = query.is_ascii() && !query.contains(char::is_whitespace);
        match !close.is_empty() && self.is_on_subject(query) {
            true => QueryResult::Unclear(self.candidates(query, &close)),
            false if is_word => QueryResult::Near(self.alike(query)),
            false => QueryResult::Nothing,
        }
    }

    /// The best entries of the search with their closeness, the likeliest first.
    fn closest(&self, query: &str) -> Vec<(f64, &CatalogueEntry)> {
        let meaning = self.words.meaning(query);
        let ranked = self.ranked(query).into_iter().take(COMPARED);
        let mut close: Vec<_> = ranked.map(|(_, entry)| (self.closeness(&meaning, entry), entry)).collect();
        // Among entries that are not close, the search knows better.
        close.sort_by(|(one, _), (other, _)| other.max(CLOSENESS_MIN).total_cmp(&one.max(CLOSENESS_MIN)));
        close
    }

    /// The entries that a query may mean. Its parts take turns, so that none of them is left without a candidate.
    fn candidates<'c>(&'c self, query: &str, close: &[(f64, &'c CatalogueEntry)]) -> Vec<&'c CatalogueEntry> {
        let parts = Some(parts(query)).filter(|parts| parts.len() > 1).unwrap_or_default();
        let of_parts: Vec<_> = parts.iter().take(CANDIDATES).map(|part| self.closest(part)).collect();
        let lists = || of_parts.iter().map(Vec::as_slice).chain([close]);
        let mut seen = BTreeSet::new();
        (0..CANDIDATES)
            .flat_map(|place| lists().filter_map(move |list| list.get(place)))
            .map(|(_, entry)| *entry)
            .filter(|entry| seen.insert(&entry.id))
            .take(CANDIDATES)
            .collect()
    }

    /// The entry with this title, the entries of a question that was asked in these words, or a misspelt name.
    fn exactly(&self, query: &str) -> Option<QueryResult<'_>> {
        let asked = units(query);
        let is_same = |question: &Bilingual| units(&question.zh) == asked || units(&question.en) == asked;
        if let Some(entry) = self.entries().find(|entry| is_same(&entry.question)) {
            return Some(QueryResult::Entries(vec![entry]));
        }
        if let Some((_, number)) = self.numbers().find(|(_, number)| is_same(&number.question)) {
            let mut entries: Vec<&CatalogueEntry> =
                number.entries.iter().filter_map(|id| self.entry(id)).collect();
            entries.sort_by_key(|entry| entry.id != number.best);
            return Some(QueryResult::Entries(entries));
        }
        // A script with a wrong name must fail, and must not get the answer to another question.
        let is_name = query.contains('-') && !query.contains(' ');
        (is_name && self.entries().any(|entry| strsim::damerau_levenshtein(&entry.id, query) == 1))
            .then(|| QueryResult::Near(self.alike(query)))
    }

    /// The entries that have a term of the query, the best first.
    fn ranked(&self, query: &str) -> Vec<(f64, &CatalogueEntry)> {
        let mut ranked: Vec<(f64, &CatalogueEntry)> = self.entries().map(|entry| (0.0, entry)).collect();
        for term in self.words.sought(query) {
            let rarity = self.rarity(&term);
            for (at, frequency) in self.index().get(&term).into_iter().flatten() {
                ranked[*at].0 += rarity * frequency / (SATURATION + frequency);
            }
        }
        ranked.retain(|(score, _)| *score > 0.0);
        ranked.sort_by(|(one, _), (other, _)| other.total_cmp(one));
        ranked
    }

    /// The weight of a term. An entry that only mentions a term hardly makes it a common one.
    pub(super) fn rarity(&self, term: &str) -> f64 {
        let holders = self.index().get(term).into_iter().flat_map(BTreeMap::values);
        let common: f64 = holders.map(|frequency| frequency.min(1.0)).sum();
        (1.0 + self.entries.len() as f64 / (common + 1.0)).ln()
    }

    pub(super) fn index(&self) -> &Index {
        self.index.get_or_init(|| self.build_index())
    }

    fn build_index(&self) -> Index {
        let entries: Vec<[Vec<String>; 5]> =
            self.entries().map(|entry| self.texts(entry).map(|text| self.words.terms(&text))).collect();
        let mut index = Index::new();
        for (field, weight) in WEIGHTS.into_iter().enumerate() {
            let mean =
                entries.iter().map(|entry| entry[field].len()).sum::<usize>() as f64 / entries.len() as f64;
            for (at, entry) in entries.iter().enumerate() {
                let each = weight / (1.0 - LENGTH + LENGTH * entry[field].len() as f64 / mean);
                for term in &entry[field] {
                    *index.entry(term.clone()).or_default().entry(at).or_default() += each;
                }
            }
        }
        index
    }

    /// The texts of an entry, in the order of [`WEIGHTS`].
    fn texts(&self, entry: &CatalogueEntry) -> [String; 5] {
        let both = |text: &Bilingual| format!("{} {} ", text.zh, text.en);
        let asked = entry
            .asked
            .iter()
            .filter_map(|number| self.number(number))
            .map(|number| both(&number.question))
            .collect();
        let (short, long) = match &entry.answer {
            EntryAnswer::Runs(runs) => {
                runs.suite.question.as_ref().map(|question| (&question.answer, &question.why)).unzip()
            }
            EntryAnswer::Words { text, .. } => (None, Some(text)),
            EntryAnswer::NotYet => (self.brief_answer(&entry.id), None),
        };
        [
            entry.id.trim_start_matches("t-").to_owned(),
            both(&entry.question),
            asked,
            short.map(both).unwrap_or_default(),
            long.map(both).unwrap_or_default(),
        ]
    }

    /// The first and the last number of a source.
    fn source(&self, source: &str) -> Option<(&str, &str)> {
        let mut numbers =
            self.numbers().map(|(number, _)| number).filter(|number| number.starts_with(source));
        let first = numbers.next()?;
        Some((first, numbers.last().unwrap_or(first)))
    }

    /// The entries with the most similar names.
    fn alike(&self, query: &str) -> Vec<&CatalogueEntry> {
        let query = query.to_lowercase();
        let mut entries: Vec<&CatalogueEntry> = self.entries().collect();
        entries.sort_by(|one, other| {
            strsim::jaro_winkler(&other.id, &query).total_cmp(&strsim::jaro_winkler(&one.id, &query))
        });
        entries.truncate(NEAREST);
        entries
    }
}

/// Splits a query that has the form of a number into two parts: "s1-23" gives "S1-" and "23".
fn numbered(query: &str) -> Option<(String, &str)> {
    let (source, number) = query.split_at(query.find('-')? + 1);
    let digits = source.strip_prefix(['s', 'S'])?.strip_suffix('-')?;
    let is_source = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_source.then(|| (source.to_uppercase(), number))
}
