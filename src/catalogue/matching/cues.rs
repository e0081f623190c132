//! Words that name a fault outright, such as "power" or "OOM". `index-cues.yaml` tells which scenario they point to.
//!
//! The wordings of the catalogue overlap: dozens of them mention a leader that crashes. On a real store only the fault matters, so
//! a cue breaks such a tie. Invariant: a cue only chooses among the entries that the wordings have ranked near the top.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::terms::{stem, words};

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(in crate::catalogue) struct Cues {
    /// For each meaning, its phrases with commas between them.
    pub(in crate::catalogue) words: BTreeMap<String, String>,
    /// Each is a scenario, followed by the meanings that must all occur.
    pub(in crate::catalogue) cues: Vec<Vec<String>>,
}

impl Cues {
    /// The scenario of the first cue that fits.
    pub(super) fn scenario(&self, text: &str) -> Option<&str> {
        let text = stems(text);
        let has_phrase = |phrase: &str| {
            let phrase = stems(phrase);
            !phrase.is_empty() && text.windows(phrase.len()).any(|window| window == phrase)
        };
        let has_meaning = |meaning: &String| {
            self.words.get(meaning).is_some_and(|phrases| phrases.split(',').any(has_phrase))
        };
        let mut cues = self.cues.iter().filter_map(|cue| cue.split_first());
        cues.find(|(_, meanings)| meanings.iter().all(has_meaning)).map(|(scenario, _)| scenario.as_str())
    }
}

fn stems(text: &str) -> Vec<String> {
    words(text).iter().map(|word| stem(word).to_owned()).collect()
}
