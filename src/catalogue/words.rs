//! Cuts English and Chinese text into the terms that the search compares. `index-words.yaml` has the words.
//!
//! Invariant: a query and an entry go the same way, so an ending that is cut wrongly still matches itself.

use std::collections::{BTreeMap, HashMap};

use serde::Deserialize;

/// The most units of a known word.
const UNITS_MAX: usize = 5;

/// The content of `index-words.yaml`.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct WordsFile {
    silent: String,
    same: Vec<String>,
    symptoms: BTreeMap<String, Vec<String>>,
}

/// The known words.
pub(super) struct Words {
    /// The term of each known word; `None` for a silent one.
    known: HashMap<Vec<String>, Option<String>>,
    symptoms: BTreeMap<String, Vec<String>>,
}

impl Words {
    pub(super) fn new(file: WordsFile) -> Self {
        let mut known: HashMap<_, _> =
            file.silent.split_whitespace().map(|word| (units(word), None)).collect();
        for line in &file.same {
            let term = line.split(',').next().map(str::to_owned);
            known.extend(line.split(',').map(|word| (units(word), term.clone())));
        }
        Self { known, symptoms: file.symptoms }
    }

    /// The terms of a text, in order.
    pub(super) fn terms(&self, text: &str) -> Vec<String> {
        let (units, mut terms) = (units(text), Vec::new());
        let (mut rest, mut character_before) = (units.as_slice(), None);
        while let Some(unit) = rest.first() {
            let known = (1..=UNITS_MAX.min(rest.len()))
                .rev()
                .find_map(|length| Some((length, self.known.get(&rest[..length])?)));
            let before = character_before.take();
            match known {
                Some((_, term)) => terms.extend(term.clone()),
                None if unit.is_ascii() => terms.push(unit.clone()),
                None => {
                    terms.extend(before.map(|before| format!("{before}{unit}")));
                    character_before = Some(unit);
                }
            }
            rest = &rest[known.map_or(1, |(length, _)| length)..];
        }
        terms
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

/// Whether a character is a Chinese one.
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
