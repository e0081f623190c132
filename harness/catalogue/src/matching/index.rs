//! The index that the build has made of all wordings, and the rank of the entries for a text.
//!
//! Invariant: nothing is parsed or built at the start. The tables are searched where they lie in the program. `write.rs` makes them.

use suite::scenario::TargetRole;
use suite::{Language, localized};

use super::share::Share;
use super::terms::{fingerprint, rarity, terms, word};
use crate::SYMPTOMS;

include!(concat!(env!("OUT_DIR"), "/index.rs"));

/// Sorted records of 10 bytes: the hash of a term (4), the end of its postings (4), and how many texts have it (2).
static TERMS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/terms.bin"));
/// Records of 4 bytes: an entry (2), and the weight of the term in it (2).
static POSTINGS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/postings.bin"));
/// Sorted records of 10 bytes: the fingerprint of a question (8), and its place among the headings and then the numbers (2).
static KNOWN: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/known.bin"));

/// The factor for an entry about the loss of a majority when a majority is left, and the other way round.
const OTHER_SHARE: f32 = 0.5;
/// The factor for an entry about a follower when the text is about a leader, and the other way round.
const OTHER_ROLE: f32 = 0.75;

/// A question about one of these is not answered by an entry that never mentions it.
const ACTORS: [&str; 4] = ["leader", "follower", "learner", "client"];

/// What is known of an entry without reading its file.
#[derive(Debug, PartialEq, Eq)]
pub struct Heading {
    pub id: &'static str,
    pub group: char,
    zh: &'static str,
    en: &'static str,
    /// Whether the entry is a note, which answers numbered items that are not questions. A note is therefore
    /// not listed, and a search by words does not find it.
    pub is_note: bool,
    /// The share of lost nodes that it is about.
    pub share: Option<Share>,
}

impl Heading {
    /// The headings of all questions, sorted by name.
    pub fn listed() -> impl Iterator<Item = &'static Heading> {
        HEADINGS.iter().filter(|heading| !heading.is_note)
    }

    pub fn of(id: &str) -> Option<&'static Heading> {
        HEADINGS.iter().find(|heading| heading.id == id)
    }

    pub fn is_symptom(&self) -> bool {
        self.group == SYMPTOMS
    }

    pub fn question(&self, language: Language) -> &'static str {
        localized!(language, self.zh, self.en)
    }
}

/// An entry, and how well it matches.
type Scored = (f32, &'static Heading);

/// The entries that share a term with a text.
pub(super) struct Ranking {
    /// With the cosine between the text and the entry, the best first.
    pub(super) entries: Vec<Scored>,
    /// The part of the text's weight in terms that some entry has, from 0 to 1.
    pub(super) familiar: f32,
    /// The cosine between the text and the wordings on other subjects.
    pub(super) elsewhere: f32,
    /// Whether something speaks against the best entry, such as one of [`ACTORS`] that none of its texts has.
    pub(super) is_doubtful: bool,
    /// Whether the best entry would have no clear lead without the mood of the text.
    pub(super) is_narrow: bool,
}

/// Ranks the entries that pass the test.
pub(super) fn rank(text: &str, competes: impl Fn(&Heading) -> bool) -> Ranking {
    let terms = terms(text);
    // The last one is for the other subjects.
    let mut sums = vec![0.0; HEADINGS.len() + 1];
    let (mut all, mut familiar) = (f32::MIN_POSITIVE, 0.0);
    for &(term, weight) in &terms.weights {
        let (holders, postings) = look_up(term).unwrap_or_default();
        let (weight, mut is_familiar) = (weight * rarity(holders, TEXTS), false);
        for posting in postings.as_chunks::<4>().0 {
            let entry = number(&posting[..2]) as usize;
            sums[entry] += weight * number(&posting[2..]) as f32;
            is_familiar |= entry < HEADINGS.len();
        }
        all += weight * weight;
        familiar += if is_familiar { weight * weight } else { 0.0 };
    }
    let asked_role = role_of(text);
    let cosine = |sum: f32| sum / all.sqrt() / f32::from(u16::MAX);
    let score = |(sum, heading): (&f32, &'static Heading)| {
        let share = factor(terms.share, heading.share, OTHER_SHARE);
        let role = factor(asked_role, role_of(heading.en), OTHER_ROLE);
        (cosine(*sum) * share * role, heading)
    };
    let mut entries: Vec<_> = sums
        .iter()
        .zip(HEADINGS)
        .map(score)
        .filter(|(score, heading)| *score > 0.0 && competes(heading))
        .collect();
    entries.sort_by(|(one, _), (other, _)| other.total_cmp(one));
    let mut actors =
        ACTORS.map(word).into_iter().filter(|actor| terms.weights.iter().any(|(term, _)| term == actor));
    let is_doubtful = actors.any(|actor| entries.first().is_some_and(|(_, best)| !has(best, actor)));
    Ranking {
        entries,
        is_doubtful,
        is_narrow: false,
        familiar: familiar / all,
        elsewhere: cosine(sums[HEADINGS.len()]),
    }
}

/// One word can turn an answer around. So an entry gets `other` if it says the opposite of the text.
fn factor<T: PartialEq>(asked: Option<T>, about: Option<T>, other: f32) -> f32 {
    if asked.zip(about).is_some_and(|(asked, about)| asked != about) { other } else { 1.0 }
}

/// The role that a text names, if that is only one.
fn role_of(text: &str) -> Option<TargetRole> {
    let text = text.to_lowercase();
    match (text.contains("leader"), text.contains("follower")) {
        (true, false) => Some(TargetRole::Leader),
        (false, true) => Some(TargetRole::Follower),
        _ => None,
    }
}

/// The name or the number of the question that has exactly these words.
pub(super) fn known(text: &str) -> Option<&'static str> {
    let records = KNOWN.as_chunks::<10>().0;
    let at = records.binary_search_by_key(&fingerprint(text), |record| number(&record[..8])).ok()?;
    let mut names = HEADINGS.iter().map(|heading| heading.id).chain(NUMBERS.iter().copied());
    names.nth(number(&records[at][8..]) as usize)
}

/// All numbers, such as `S1-023`.
pub(super) fn numbers() -> impl Iterator<Item = &'static str> + Clone {
    NUMBERS.iter().copied()
}

fn has(heading: &Heading, term: u32) -> bool {
    let postings = look_up(term).unwrap_or_default().1.as_chunks::<4>().0;
    postings.iter().any(|posting| HEADINGS.get(number(&posting[..2]) as usize) == Some(heading))
}

/// How many texts have a term, and its postings.
fn look_up(term: u32) -> Option<(u32, &'static [u8])> {
    let records = TERMS.as_chunks::<10>().0;
    let at = records.binary_search_by_key(&u64::from(term), |record| number(&record[..4])).ok()?;
    let end = |at: usize| number(&records[at][4..8]) as usize;
    Some((number(&records[at][8..]) as u32, &POSTINGS[at.checked_sub(1).map_or(0, end)..end(at)]))
}

/// The number in these bytes, which begin with the lowest.
fn number(bytes: &[u8]) -> u64 {
    bytes.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}
