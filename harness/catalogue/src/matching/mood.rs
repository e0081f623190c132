//! Tells a report of what has happened from a question about what could happen.
//!
//! A symptom has the same words as the questions about its causes, so only the form of the text tells them apart.
//! Invariant: the mood changes the order of the entries, but it never makes an answer clear on its own.

use serde::Deserialize;

use super::phrases::Phrases;
use super::terms::{stem, words};

/// The section `mood` of `index-cues.yaml`, which explains each key.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct MoodPhrases {
    reports: Phrases,
    hypotheses: Phrases,
    openings: Phrases,
}

/// What the phrases of a text say about it. A plain statement has neither kind.
#[derive(Clone, Copy)]
pub(super) struct Mood {
    pub(super) is_reported: bool,
    pub(super) is_hypothetical: bool,
}

impl MoodPhrases {
    pub(super) fn read(&self, text: &str) -> Mood {
        let words = words(text);
        let stems = Vec::from_iter(words.iter().map(|word| stem(word)));
        let opens_as_question = self.openings.places(&stems).iter().any(|place| place.start == 0);
        Mood {
            is_reported: !self.reports.places(&stems).is_empty(),
            is_hypothetical: opens_as_question || !self.hypotheses.places(&stems).is_empty(),
        }
    }
}

impl Mood {
    /// The factor for the score of a symptom.
    pub(super) fn symptom_weight(self) -> f32 {
        match (self.is_reported, self.is_hypothetical) {
            (true, false) => 1.2,
            (false, false) => 1.15,
            (true, true) => 0.95,
            (false, true) => 0.75,
        }
    }
}
