//! Finds the concepts of a text, so that "primary", "leader" and "主节点" match each other. `concepts.txt` lists their phrases.
//!
//! Invariant: `build.rs` has this file too. A word belongs to at most one phrase, which is the first and longest one that fits.

use std::collections::HashMap;
use std::sync::LazyLock;

use super::terms::{hash, stem, words};

/// Each concept with its phrases, which have commas between them.
pub(super) fn listed() -> impl Iterator<Item = (&'static str, &'static str)> {
    let lines = include_str!("../../data/concepts.txt").lines();
    lines.filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once(':'))
}

/// The concepts of each phrase, by the hash of its stems. The beginning of a phrase is there too, if need be without a concept.
static PHRASES: LazyLock<HashMap<u64, Vec<&'static str>>> = LazyLock::new(|| {
    let mut all: HashMap<u64, Vec<&str>> = HashMap::new();
    for (concept, phrases) in listed() {
        for phrase in phrases.split(',').map(words) {
            let stems = Vec::from_iter(phrase.iter().map(|word| stem(word)));
            for length in 1..stems.len() {
                all.entry(hash(&stems[..length])).or_default();
            }
            all.entry(hash(&stems)).or_default().push(concept);
        }
    }
    all
});

/// The concepts of each phrase among these words, in the order of the text.
pub(super) fn concepts(words: &[String]) -> Vec<&'static [&'static str]> {
    let stems = Vec::from_iter(words.iter().map(|word| stem(word)));
    let (mut found, mut rest) = (Vec::new(), stems.as_slice());
    while !rest.is_empty() {
        let beginnings =
            (1..=rest.len()).map_while(|length| Some((length, PHRASES.get(&hash(&rest[..length]))?)));
        let longest = beginnings.filter(|(_, concepts)| !concepts.is_empty()).last();
        found.extend(longest.map(|(_, concepts)| concepts.as_slice()));
        rest = &rest[longest.map_or(1, |(length, _)| length)..];
    }
    found
}
