//! Cuts English and Chinese text into the terms that are compared: words, concepts, pairs of either, and pieces of words.
//!
//! Invariant: `build.rs` has this file too, so a question and a wording go the same way. An ending that is cut wrongly still
//! matches itself. There are no stop words, because rarity weighs them.

use super::concepts::concepts;
use super::share::{self, Share};

/// The weights of the kinds of terms, beside 1 for a word or a Chinese character.
const ENGLISH_PAIR: f32 = 0.5;
const CHINESE_PAIR: f32 = 0.8;
const PIECE: f32 = 0.35;
const CONCEPT: f32 = 1.5;
const CONCEPT_PAIR: f32 = 0.5;
const SHARE: f32 = 2.0;
/// The letters of a piece. Pieces match a misspelt word, and `nextIndex` with `next index`.
const PIECE_LETTERS: usize = 4;
/// A concept is paired with those of this many following phrases.
const PAIRED_PHRASES: usize = 4;

/// The terms of a text.
pub(super) struct Terms {
    /// The hash of each term with its weight, sorted. No term is there twice.
    pub(super) weights: Vec<(u32, f32)>,
    pub(super) share: Option<Share>,
}

pub(super) fn terms(text: &str) -> Terms {
    let mut words = words(text);
    let mut weights = concept_terms(&words);
    let share = share::take(&mut words);
    let stems: Vec<&str> = words.iter().map(|word| stem(word)).collect();
    weights.extend(words.iter().map(|text| (word(text), 1.0)));
    for pair in stems.windows(2) {
        let is_english = pair.iter().all(|word| word.is_ascii());
        weights.push(term(&["pair", pair[0], pair[1]], if is_english { ENGLISH_PAIR } else { CHINESE_PAIR }));
    }
    for word in words.iter().filter(|word| word.is_ascii()).map(|word| format!("<{word}>")) {
        let ends = PIECE_LETTERS..=word.len();
        weights.extend(ends.map(|end| term(&["piece", &word[end - PIECE_LETTERS..end]], PIECE)));
    }
    match share {
        Some(Share::Few) => weights.push(term(&["share", "few"], SHARE)),
        Some(Share::Most) => weights.push(term(&["share", "most"], SHARE)),
        Some(Share::Untold) | None => {}
    }
    weights.sort_unstable_by_key(|(term, _)| *term);
    weights.dedup_by_key(|(term, _)| *term);
    Terms { weights, share }
}

/// The concepts, and their pairs. A pair has no order, because that differs between English and Chinese.
fn concept_terms(words: &[String]) -> Vec<(u32, f32)> {
    let (phrases, mut weights) = (concepts(words), Vec::new());
    for (at, phrase) in phrases.iter().enumerate() {
        for &one in *phrase {
            weights.push(term(&["concept", one], CONCEPT));
            let others = phrases[at + 1..].iter().take(PAIRED_PHRASES).copied().flatten();
            for &other in others.filter(|other| **other != one) {
                weights.push(term(&["near", one.min(other), one.max(other)], CONCEPT_PAIR));
            }
        }
    }
    weights
}

fn term(parts: &[&str], weight: f32) -> (u32, f32) {
    (hash(parts) as u32, weight)
}

/// The term of one word.
pub(super) fn word(word: &str) -> u32 {
    hash(&["word", stem(word)]) as u32
}

/// The weight of a term that this many of all texts have.
pub(super) fn rarity(holders: u32, texts: u32) -> f32 {
    (1.0 + texts as f32 / (holders + 1) as f32).ln()
}

/// A hash of `text` that is the same for texts that differ only in case, punctuation and the endings of
/// words.
pub(super) fn fingerprint(text: &str) -> u64 {
    hash(&words(text).iter().map(|word| stem(word)).collect::<Vec<_>>())
}

/// FNV-1a with 64 bits. Its upper half is folded into the lower one, which terms keep.
pub(super) fn hash(parts: &[&str]) -> u64 {
    let mut hash = 0xcbf2_9ce4_8422_2325_u64;
    for part in parts {
        for byte in part.bytes().chain([0]) {
            hash = (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        }
    }
    hash ^ (hash >> 32)
}

pub fn is_chinese(character: char) -> bool {
    ('\u{3400}'..='\u{9fff}').contains(&character)
}

/// English words in lower case, and single Chinese characters.
pub(super) fn words(text: &str) -> Vec<String> {
    let (mut words, mut word) = (Vec::new(), String::new());
    for character in text.chars().chain([' ']) {
        // Chinese keyboards also type Latin letters in full width.
        let character = match character {
            '！'..='～' => char::from((u32::from(character) - 0xfee0) as u8),
            other => other,
        };
        if character.is_ascii_alphanumeric() || character == '%' {
            word.push(character.to_ascii_lowercase());
            continue;
        }
        if !word.is_empty() {
            words.push(std::mem::take(&mut word));
        }
        if is_chinese(character) {
            words.push(character.to_string());
        }
    }
    words
}

/// A word without `-s`, `-ed`, `-ing` and `-e`, and without a doubled last letter. `stall` stays apart from `stale`.
pub(super) fn stem(mut word: &str) -> &str {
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
