//! Finds the entries that a query means: by name, by number, or by your own words in English or Chinese.
//!
//! Invariant: words get an answer only if one entry stands out. Otherwise they get candidates, because the nearest entry may have the
//! opposite answer. No store takes part, so the same words mean the same question everywhere.
//! `docs/internals/matching.md` has the method and its figures.

mod affected;
mod concepts;
mod cues;
mod faults;
mod index;
mod mood;
mod negation;
mod phrases;
mod share;
mod store_role;
mod terms;
mod wording;

#[cfg(test)]
mod tests;

use std::sync::LazyLock;

pub use affected::Affected;
pub(super) use cues::Cues;
pub use index::Heading;
use index::Ranking;
pub use share::Share;
pub use store_role::RoleFault;
pub(super) use store_role::fault_of_role;
pub use terms::is_chinese;
pub use wording::Wording;

use crate::black_box::{BlackBoxIndex, BroadQuestion};

/// How many similar names an error offers.
const NEAREST: usize = 3;
/// How many entries are named if none is meant for certain.
const CANDIDATES: usize = 5;
/// The best entry is meant if its score is this many times that of the second.
const ANSWER_LEAD_MIN: f32 = 1.3;
/// The lead with which one subject fits a text better than another.
const LEAD_MIN: f32 = 1.25;
/// The lead that the best entry needs before the mood of the text has been weighed.
const PLAIN_LEAD_MIN: f32 = 1.2;
/// The [`Ranking::fit`] that an answer needs.
const FIT_OF_ANSWER_MIN: f32 = 0.09;
/// With this [`Ranking::fit`], the wordings need no support from the rest of the text.
const GOOD_FIT_MIN: f32 = 0.2;
/// With less [`Ranking::fit`], a text is about another subject.
const FIT_MIN: f32 = 0.055;

#[derive(Debug, PartialEq, Eq)]
pub enum QueryResult {
    /// The name of an entry, or a number.
    Named(&'static str),
    Words(Understood),
    /// The name or the words of a question that several experiments decide.
    Broad(&'static BroadQuestion),
    /// The query looks like a name, but no entry has that name. These entries have similar names.
    Near(Vec<&'static Heading>),
    /// The query has the form of a question number, but there is no such number. The pair is the first and
    /// the last number of the query's source, if that source exists.
    NoNumber(Option<(&'static str, &'static str)>),
}

/// What a question in words means. Both lists are empty if it is about another subject.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Understood {
    /// The name or the number of each part that is clear.
    pub meant: Vec<&'static str>,
    /// What the rest may mean, the likeliest first.
    pub candidates: Vec<&'static Heading>,
}

pub fn find(query: &str) -> QueryResult {
    let query = query.trim();
    if let Some(heading) = Heading::of(query.to_lowercase().trim_end_matches(".yaml")) {
        return QueryResult::Named(heading.id);
    }
    if let Some((source, number)) = numbered(query) {
        let whole = number.parse().ok().map(|number: u32| format!("{source}{number:03}"));
        let of_source = index::numbers().filter(|number| number.starts_with(&source));
        return match index::numbers().find(|number| Some(*number) == whole.as_deref()) {
            Some(number) => QueryResult::Named(number),
            None => QueryResult::NoNumber(of_source.clone().min().zip(of_source.max())),
        };
    }
    static INDEX: LazyLock<BlackBoxIndex> = LazyLock::new(|| {
        BlackBoxIndex::read().expect("the files are part of the program, and a test reads them")
    });
    if let Some(scenario) = INDEX.scenario_with_title(query) {
        return QueryResult::Named(scenario);
    }
    if let Some(broad) = INDEX.broad_question(query) {
        return QueryResult::Broad(broad);
    }
    // A script with a wrong name must fail, and must not get the answer to another question.
    let is_word = query.is_ascii() && !query.contains(char::is_whitespace);
    let is_misspelt = |heading: &Heading| strsim::damerau_levenshtein(heading.id, query) == 1;
    if is_word && query.contains('-') && Heading::listed().any(is_misspelt) {
        return QueryResult::Near(alike(query));
    }
    match understand(query, &INDEX) {
        nothing if is_word && nothing == Understood::default() => QueryResult::Near(alike(query)),
        understood => QueryResult::Words(understood),
    }
}

/// The share of lost nodes that a text tells.
pub fn share_of(text: &str) -> Option<Share> {
    terms::terms(text).share
}

fn understand(query: &str, experiments: &BlackBoxIndex) -> Understood {
    if let Some(name) = index::known(query) {
        return Understood { meant: vec![name], candidates: Vec::new() };
    }
    let whole = experiments.rank(query);
    if whole.fit() < FIT_MIN {
        return Understood::default();
    }
    let parts = Some(parts(query)).filter(|parts| parts.len() > 1).unwrap_or_default();
    let (mut meant, mut open) = (Vec::new(), Vec::new());
    for part in parts.iter().take(CANDIDATES) {
        let ranking = experiments.rank(part);
        // A part alone lacks its context, as in "Is that safe?". So it must fit very well, or the whole question must agree.
        let stands_alone = ranking.fit() >= GOOD_FIT_MIN;
        let clear =
            ranking.clear().filter(|id| stands_alone || whole.best().any(|heading| heading.id == *id));
        match index::known(part).or(clear) {
            Some(name) if meant.contains(&name) => {}
            Some(name) => meant.push(name),
            None if ranking.fit() >= FIT_OF_ANSWER_MIN => open.push(ranking),
            None => {}
        }
    }
    // One clear part beside a mere "Is that bad?" is one question.
    let is_first = |id: &&str| whole.best().next().is_some_and(|heading| heading.id == *id);
    if meant.is_empty() || meant.len() + open.len() < 2 && !meant.iter().all(is_first) {
        meant = whole.clear().into_iter().collect();
    }
    open.retain(|part| !part.best().any(|heading| meant.contains(&heading.id)));
    if meant.is_empty() {
        open.insert(0, whole);
    }
    Understood { meant, candidates: in_turns(&open) }
}

/// The best entries of several rankings. They take turns, so that no part of a question is left without a candidate.
fn in_turns(rankings: &[Ranking]) -> Vec<&'static Heading> {
    let mut candidates = Vec::new();
    for place in 0..CANDIDATES {
        for heading in rankings.iter().filter_map(|ranking| ranking.best().nth(place)) {
            if !candidates.contains(&heading) && candidates.len() < CANDIDATES {
                candidates.push(heading);
            }
        }
    }
    candidates
}

impl Ranking {
    fn score(&self, place: usize) -> f32 {
        self.entries.get(place).map_or(0.0, |(score, _)| *score)
    }

    /// Multiplies the scores of the symptoms. An entry that owes its lead to this is only a candidate.
    fn weigh_symptoms(&mut self, weight: f32) {
        let plain_best = self.best().next().filter(|_| self.score(0) >= PLAIN_LEAD_MIN * self.score(1));
        for (score, _) in self.entries.iter_mut().filter(|(_, heading)| heading.is_symptom()) {
            *score *= weight;
        }
        self.entries.sort_by(|(one, _), (other, _)| other.total_cmp(one));
        self.is_narrow = self.entries.first().map(|(_, heading)| *heading) != plain_best;
    }

    /// The highest score of the entries whose names pass the test.
    fn best_score(&self, is_wanted: impl Fn(&str) -> bool) -> f32 {
        let wanted = self.entries.iter().filter(|(_, heading)| is_wanted(heading.id));
        wanted.map(|(score, _)| *score).fold(0.0, f32::max)
    }

    /// How well the catalogue covers the text. A question on another subject has a low score and many strange words.
    fn fit(&self) -> f32 {
        if self.score(0) < LEAD_MIN * self.elsewhere { 0.0 } else { self.score(0) * self.familiar }
    }

    fn best(&self) -> impl Iterator<Item = &'static Heading> {
        self.entries.iter().take(CANDIDATES).map(|(_, heading)| *heading)
    }

    /// The entry that stands out.
    fn clear(&self) -> Option<&'static str> {
        let stands_out = self.fit() >= FIT_OF_ANSWER_MIN && self.score(0) >= ANSWER_LEAD_MIN * self.score(1);
        if !stands_out || self.is_doubtful || self.is_narrow {
            return None;
        }
        self.best().next().map(|heading| heading.id)
    }
}

/// The questions of a text that may have several.
fn parts(text: &str) -> Vec<String> {
    const ASKING: &str = "what what's how why when where which who can may must is are do does should will";
    let mut text = text.to_lowercase();
    for word in ASKING.split(' ') {
        for joint in ["and also", "and", "also"] {
            text = text.replace(&format!(" {joint} {word} "), &format!("?{word} "));
        }
    }
    for (joint, end) in
        [("另外", "?"), ("还有，", "?"), ("，还有", "?"), ("以及", "?"), ("吗，", "吗?"), ("呢，", "呢?")]
    {
        text = text.replace(joint, end);
    }
    let parts = text.split(['?', '？', ';', '；']).filter(|part| part.contains(char::is_alphanumeric));
    parts.map(str::to_owned).collect()
}

/// The entries with the most similar names.
fn alike(query: &str) -> Vec<&'static Heading> {
    let query = query.to_lowercase();
    let mut alike: Vec<_> =
        Heading::listed().map(|heading| (strsim::jaro_winkler(heading.id, &query) as f32, heading)).collect();
    alike.sort_by(|(one, _), (other, _)| other.total_cmp(one));
    alike.into_iter().take(NEAREST).map(|(_, heading)| heading).collect()
}

/// Splits a query that has the form of a number into two parts: "s1-23" gives "S1-" and "23".
fn numbered(query: &str) -> Option<(String, &str)> {
    let (source, number) = query.split_at(query.find('-')? + 1);
    let digits = source.strip_prefix(['s', 'S'])?.strip_suffix('-')?;
    let is_source = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_source.then(|| (source.to_uppercase(), number))
}
