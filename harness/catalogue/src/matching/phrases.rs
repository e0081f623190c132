//! A list of phrases from `index-cues.yaml`, and where they stand in a text.
//!
//! Invariant: the list is split into stems once, when it is read.

use std::ops::Range;

use serde::Deserialize;

use super::terms::{stem, words};

/// A list of phrases, written with commas between them. A phrase that begins with `!` is an exception: no match within it counts.
#[derive(Debug, Default, Deserialize)]
#[serde(from = "String")]
pub(crate) struct Phrases {
    wanted: Vec<Vec<String>>,
    exceptions: Vec<Vec<String>>,
}

impl From<String> for Phrases {
    fn from(list: String) -> Self {
        let mut phrases = Self::default();
        for phrase in list.split(',') {
            let is_exception = phrase.trim_start().starts_with('!');
            if is_exception { &mut phrases.exceptions } else { &mut phrases.wanted }.push(stems(phrase));
        }
        phrases
    }
}

impl Phrases {
    /// Where the phrases stand among the stems of a text.
    pub(super) fn places(&self, text: &[&str]) -> Vec<Range<usize>> {
        let excepted =
            Vec::from_iter(self.exceptions.iter().flat_map(|phrase| places_of_stems(phrase, text)));
        let found = self.wanted.iter().flat_map(|phrase| places_of_stems(phrase, text));
        found.filter(|place| !excepted.iter().any(|outer| is_within(place, outer))).collect()
    }

    pub(super) fn occur_in(&self, text: &str) -> bool {
        !self.places(&Vec::from_iter(words(text).iter().map(|word| stem(word)))).is_empty()
    }
}

/// Where a phrase stands among the stems of a text.
pub(super) fn places(phrase: &str, text: &[&str]) -> Vec<Range<usize>> {
    places_of_stems(&stems(phrase), text)
}

fn places_of_stems(phrase: &[String], text: &[&str]) -> Vec<Range<usize>> {
    if phrase.is_empty() {
        return Vec::new();
    }
    let starts = text.windows(phrase.len()).enumerate().filter(|(_, window)| *window == phrase);
    starts.map(|(at, _)| at..at + phrase.len()).collect()
}

fn stems(phrase: &str) -> Vec<String> {
    words(phrase).iter().map(|word| stem(word).to_owned()).collect()
}

pub(super) fn is_within(inner: &Range<usize>, outer: &Range<usize>) -> bool {
    outer.start <= inner.start && inner.end <= outer.end
}
