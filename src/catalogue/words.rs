//! Cuts English and Chinese text into the terms that the search compares. `index-words.yaml` has the words.
//!
//! Invariant: a query and an entry go the same way, so an ending that is cut wrongly still matches itself.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use serde::Deserialize;

/// The most units of a known word.
const UNITS_MAX: usize = 5;

/// The content of `index-words.yaml`.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct WordsFile {
    silent: String,
    decisive: String,
    implied: String,
    subject: String,
    same: Vec<String>,
    symptoms: BTreeMap<String, Vec<String>>,
}

pub(super) struct Words {
    /// The term of each known word; `None` for a silent one.
    known: HashMap<Vec<String>, Option<String>>,
    symptoms: BTreeMap<String, Vec<String>>,
    decisive: BTreeSet<String>,
    implied: BTreeSet<String>,
    subject: BTreeSet<String>,
}

/// All that a text says, also with the small words that the search leaves out.
pub(super) struct Meaning {
    pub(super) terms: BTreeSet<String>,
    /// The terms that can turn an answer around, in order.
    pub(super) decisive: Vec<String>,
    /// How many questions it has.
    pub(super) parts: usize,
}

enum Piece {
    Term(String),
    Silent(String),
    /// Chinese characters in a row that are in no known word.
    Characters(Vec<String>),
}

impl Words {
    pub(super) fn new(file: WordsFile) -> Self {
        let mut known: HashMap<_, _> =
            file.silent.split_whitespace().map(|word| (units(word), None)).collect();
        for line in &file.same {
            let term = line.split(',').next().map(str::to_owned);
            known.extend(line.split(',').map(|word| (units(word), term.clone())));
        }
        let term = |word| known.get(&units(word)).cloned().flatten().unwrap_or_else(|| units(word).concat());
        let [decisive, implied, subject] = [&file.decisive, &file.implied, &file.subject]
            .map(|list| list.split_whitespace().map(term).collect());
        Self { known, symptoms: file.symptoms, decisive, implied, subject }
    }

    /// Cuts a text at the known words, the longest first.
    fn pieces(&self, text: &str) -> Vec<Piece> {
        let (units, mut pieces) = (units(text), Vec::new());
        let mut rest = units.as_slice();
        while let Some(unit) = rest.first() {
            let known = (1..=UNITS_MAX.min(rest.len()))
                .rev()
                .find_map(|length| Some((length, self.known.get(&rest[..length])?)));
            match (known, pieces.last_mut()) {
                (Some((_, Some(term))), _) => pieces.push(Piece::Term(term.clone())),
                (Some((length, None)), _) => pieces.push(Piece::Silent(rest[..length].concat())),
                (None, _) if unit.is_ascii() => pieces.push(Piece::Term(unit.clone())),
                (None, Some(Piece::Characters(row))) => row.push(unit.clone()),
                (None, _) => pieces.push(Piece::Characters(vec![unit.clone()])),
            }
            rest = &rest[known.map_or(1, |(length, _)| length)..];
        }
        pieces
    }

    /// The terms of a text, in order.
    pub(super) fn terms(&self, text: &str) -> Vec<String> {
        let terms = |piece| match piece {
            Piece::Term(term) => vec![term],
            Piece::Silent(_) => Vec::new(),
            Piece::Characters(row) => pairs(&row),
        };
        self.pieces(text).into_iter().flat_map(terms).collect()
    }

    pub(super) fn meaning(&self, text: &str) -> Meaning {
        let is_decisive =
            |term: &String| self.decisive.contains(term) || term.bytes().all(|byte| byte.is_ascii_digit());
        let terms = |piece| match piece {
            Piece::Term(term) => vec![term],
            Piece::Silent(word) => Some(word).into_iter().filter(is_decisive).collect(),
            Piece::Characters(row) if row.len() == 1 => row,
            Piece::Characters(row) => {
                pairs(&row).into_iter().chain(row.into_iter().filter(is_decisive)).collect()
            }
        };
        let spelt =
            text.to_lowercase().replace("n't", " not").replace("n’t", " not").replace("cannot", "can not");
        let terms: Vec<String> = self.pieces(&spelt).into_iter().flat_map(terms).collect();
        let mut decisive: Vec<String> = terms.iter().filter(|term| is_decisive(term)).cloned().collect();
        decisive.dedup();
        Meaning { terms: terms.into_iter().collect(), decisive, parts: parts(text).len() }
    }

    /// Whether any question may add this term without a change of its meaning.
    pub(super) fn is_implied(&self, term: &str) -> bool {
        self.implied.contains(term)
    }

    /// Whether a text has a word of the subject of the catalogue.
    pub(super) fn names_subject(&self, text: &str) -> bool {
        self.terms(text).iter().chain(&units(text)).any(|term| self.subject.contains(term))
    }

    /// The terms of a query, and those of the causes of its symptoms.
    pub(super) fn sought(&self, query: &str) -> Vec<String> {
        let said = units(query);
        let is_said = |symptom: &String| {
            let symptom = units(symptom);
            said.windows(symptom.len()).any(|part| part == symptom)
        };
        let causes = self.symptoms.iter().filter(|(_, symptoms)| symptoms.iter().any(is_said));
        let mut terms = self.terms(query);
        terms.extend(causes.flat_map(|(cause, _)| self.terms(cause)));
        terms.sort();
        terms.dedup();
        terms
    }
}

fn pairs(characters: &[String]) -> Vec<String> {
    characters.windows(2).map(<[String]>::concat).collect()
}

/// The questions of a text that may have several.
pub fn parts(text: &str) -> Vec<String> {
    const ASKING: [&str; 15] = [
        "what", "how", "why", "when", "where", "which", "who", "can", "may", "must", "is", "are", "do",
        "does", "also",
    ];
    const JOINING: [&str; 5] = ["另外", "还有，", "以及", "吗，", "呢，"];
    let joints = ASKING.iter().map(|word| format!(" and {word} ")).chain(JOINING.map(str::to_owned));
    let marked = joints.fold(text.to_lowercase(), |text, joint| text.replace(&joint, "?"));
    marked.split(['?', '？', ';', '；']).filter(|part| !units(part).is_empty()).map(str::to_owned).collect()
}

pub fn is_chinese(character: char) -> bool {
    ('\u{3400}'..='\u{9fff}').contains(&character)
}

/// English words without their endings, and single Chinese characters. Case, hyphens and punctuation are gone.
pub(super) fn units(text: &str) -> Vec<String> {
    let (mut units, mut word) = (Vec::new(), String::new());
    for character in text.chars().chain([' ']) {
        // Chinese keyboards also type Latin letters in full width.
        let character = match character {
            '！'..='～' => char::from((u32::from(character) - 0xfee0) as u8),
            other => other,
        };
        if character.is_ascii_alphanumeric() {
            word.push(character.to_ascii_lowercase());
            continue;
        }
        if !word.is_empty() {
            units.push(stem(&std::mem::take(&mut word)).to_owned());
        }
        if is_chinese(character) {
            units.push(character.to_string());
        }
    }
    units
}

/// A word without `-s`, `-ed`, `-ing` and `-e`, and without a doubled last letter. `stall` stays apart from `stale`.
fn stem(mut word: &str) -> &str {
    const SHORTEST: usize = 3;
    for ending in ["s", "ing", "ed", "e"] {
        word = word.strip_suffix(ending).filter(|stem| stem.len() >= SHORTEST).unwrap_or(word);
    }
    match word.as_bytes() {
        [_, _, .., one, other] if one == other && one.is_ascii_alphabetic() && *one != b'l' => {
            &word[..word.len() - 1]
        }
        _ => word,
    }
}
