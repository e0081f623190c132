//! Finding an entry by name, by number, or by words in either language.
//!
//! Words of Latin letters are compared whole or by their beginning, Chinese by pairs of characters that stand beside each
//! other. Invariant: the same query gives the same answer, and what is found contains something of the query, or of what it is a
//! common name for.

use std::collections::BTreeSet;

use super::{Catalogue, CatalogueEntry, EntryAnswer};

/// How many entries are named where none is meant for certain.
const NEAREST: usize = 3;

/// Words that tell no question from another.
const SILENT: &str = "a after an and are as at be been before but by can could did do does for from get gets got had has have how \
     i in is it its me my not of on or our should so than that the their them then there they this to us was we were what when \
     where which while who why will with would you your";

/// How people in trouble say it (the beginning of their words, or Chinese), and the words of the catalogue for it.
const SAID: &[(&str, &str)] = &[
    ("hang", "slow"),
    ("stall", "slow"),
    ("stuck", "slow"),
    ("freez", "slow"),
    ("卡住", "slow"),
    ("卡顿", "slow"),
    ("变慢", "slow"),
    ("disk space", "disk full"),
    ("满了", "full"),
    ("split brain", "dual leader"),
    ("two leaders", "dual leader"),
    ("脑裂", "dual leader"),
    ("no leader", "majority down"),
    ("选不出", "majority down"),
    ("没有主", "majority down"),
    ("leader keeps changing", "fewer elections"),
    ("flap", "fewer elections"),
    ("频繁", "fewer elections"),
    ("power failure", "power loss"),
    ("断电", "power loss"),
    ("drift", "clock jump"),
    ("漂移", "clock jump"),
    ("outdated", "lagging read"),
    ("stale", "lagging read"),
    ("旧数据", "lagging read"),
    ("timed out", "unknown"),
    ("超时", "unknown"),
    ("crashed", "down"),
    ("挂了", "down"),
];

/// The result of a query.
pub enum QueryResult<'c> {
    /// These entries, for certain.
    Entries(Vec<&'c CatalogueEntry>),
    /// All of these are about that, the best first.
    Several(Vec<&'c CatalogueEntry>),
    /// None; these have similar names.
    Near(Vec<&'c CatalogueEntry>),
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
        let wanted = wanted(query);
        let mut scored: Vec<(u64, &CatalogueEntry)> = self
            .entries()
            .map(|entry| (self.score(entry, &wanted), entry))
            .filter(|(score, _)| *score > 0)
            .collect();
        scored.sort_by(|(one, first), (other, second)| other.cmp(one).then(first.id.cmp(&second.id)));
        match scored.as_slice() {
            // As good as nothing else.
            [(best, entry), rest @ ..] if rest.first().is_none_or(|(second, _)| *best >= 2 * second) => {
                QueryResult::Entries(vec![entry])
            }
            [] => QueryResult::Near(self.alike(query)),
            // A name that was misspelt is nearer than what merely has a word in common.
            _ if query.contains('-') => QueryResult::Near(self.alike(query)),
            scored => QueryResult::Several(scored.iter().take(NEAREST).map(|(_, entry)| *entry).collect()),
        }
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

    /// How much of the query an entry holds: names and questions count more than answers.
    fn score(&self, entry: &CatalogueEntry, wanted: &BTreeSet<String>) -> u64 {
        let numbers = entry.asked.iter().filter_map(|number| self.number(number));
        let found = numbers.map(|number| format!("{} {}", number.question.zh, number.question.en));
        let question = format!("{} {}", entry.question.zh, entry.question.en);
        let answer = match &entry.answer {
            EntryAnswer::Words { text, .. } => format!("{} {}", text.zh, text.en),
            EntryAnswer::Runs(runs) => runs.suite.question.as_ref().map_or_else(String::new, |question| {
                format!(
                    "{} {} {} {}",
                    question.answer.zh, question.answer.en, question.why.zh, question.why.en
                )
            }),
            EntryAnswer::NotYet => String::new(),
        };
        let places: Vec<(u64, BTreeSet<String>)> = vec![
            (8, parts(&entry.id)),
            (6, parts(&question)),
            (3, parts(&found.collect::<Vec<_>>().join(" "))),
            (1, parts(&answer)),
        ];
        let one = |part: &String| {
            let holds = |(weight, place): &(u64, BTreeSet<String>)| {
                place
                    .iter()
                    .any(|word| word == part || (part.len() >= 4 && word.starts_with(part.as_str())))
                    .then_some(*weight)
            };
            places.iter().filter_map(holds).max().unwrap_or(0)
        };
        // Two words that stand there are worth more than one that stands everywhere.
        let scores: Vec<u64> = wanted.iter().map(one).collect();
        let hits = scores.iter().filter(|score| **score > 0).count() as u64;
        scores.iter().sum::<u64>() * hits
    }
}

/// What has the form of a number, in two parts: "s1-23" is "S1-" and "23".
fn numbered(query: &str) -> Option<(String, &str)> {
    let (source, number) = query.split_at(query.find('-')? + 1);
    let digits = source.strip_prefix(['s', 'S'])?.strip_suffix('-')?;
    let is_source = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_source.then(|| (source.to_uppercase(), number))
}

/// The parts of a query that are looked for.
fn wanted(query: &str) -> BTreeSet<String> {
    let mut wanted = parts(query);
    let tells = |part: &String| !SILENT.split(' ').any(|silent| silent == part);
    if wanted.iter().any(tells) {
        wanted.retain(tells);
    }
    let plain = |character: char| if character.is_ascii_alphanumeric() { character } else { ' ' };
    let spoken = query.to_lowercase();
    let words = format!(" {}", spoken.chars().map(plain).collect::<String>());
    for (said, meant) in SAID {
        if said.is_ascii() && words.contains(&format!(" {said}")) {
            wanted.retain(|part| !said.split(' ').any(|word| part.starts_with(word)));
            wanted.extend(parts(meant));
        } else if !said.is_ascii() && spoken.contains(said) {
            wanted.extend(parts(meant));
        }
    }
    wanted
}

/// The parts of a text that are compared: words in lower case, pairs of Chinese characters.
fn parts(text: &str) -> BTreeSet<String> {
    let mut parts = BTreeSet::new();
    let mut word = String::new();
    let mut before: Option<char> = None;
    for character in text.chars().chain([' ']) {
        if character.is_ascii_alphanumeric() {
            word.extend(character.to_lowercase());
        } else if !word.is_empty() {
            parts.insert(std::mem::take(&mut word));
        }
        let chinese = !character.is_ascii() && character.is_alphabetic();
        if let (Some(before), true) = (before, chinese) {
            parts.insert([before, character].iter().collect());
        }
        before = chinese.then_some(character);
    }
    parts
}

#[cfg(test)]
mod tests {
    use super::parts;

    #[test]
    fn words_and_pairs() {
        let found: Vec<String> = parts("votedFor 丢失了, S1").into_iter().collect();
        assert_eq!(found, ["s1", "votedfor", "丢失", "失了"]);
        assert!(parts("").is_empty());
        assert!(parts("，。 -").is_empty());
    }
}
