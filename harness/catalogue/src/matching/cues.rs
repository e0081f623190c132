//! Words that name a fault outright, such as "power" or "OOM". `index-cues.yaml` tells which scenario they point to.
//!
//! The wordings of the catalogue overlap: dozens of them mention a leader that crashes. If the text says little more than its fault,
//! a cue breaks such a tie. Invariant: this file only finds phrases. `faults.rs` decides how far a cue is trusted.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::Deserialize;
use suite::Language;

use super::index::{self, Heading, Ranking};
use super::mood::{Mood, MoodPhrases};
use super::negation::{Affirmed, Negation};
use super::phrases::{Phrases, is_within};
use super::terms::{stem, words};

/// The meaning of the words that any question may have.
const FILLER: &str = "filler";
/// A broad question may have this many words without a known meaning, such as the name of the store.
const STRANGE_WORDS_MAX: usize = 1;
/// A text is detailed if it has this many words without a known meaning.
const DETAILED_WORDS_MIN: usize = 4;
/// The usual length of a Chinese word.
const CHARACTERS_PER_WORD: usize = 2;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Cues {
    /// For each meaning, its phrases.
    pub(crate) words: BTreeMap<String, Phrases>,
    mood: MoodPhrases,
    /// The meanings that describe a situation, and not its outcome.
    pub(crate) situations: Vec<String>,
    /// The meanings that say what happens to a node.
    pub(crate) faults: Vec<String>,
    /// The meanings in `faults` that may also be the effect of a fault, as in "does it hang".
    pub(crate) effects: Vec<String>,
    /// The meanings that say what clients see, such as a stale read.
    pub(crate) symptoms: Vec<String>,
    /// The meanings that name a guarantee. They count as symptoms.
    pub(crate) properties: Vec<String>,
    /// The phrases for faults that may also describe a call. They outweigh no symptom.
    ambiguous: Phrases,
    pub(crate) negation: Negation,
    /// Each is a list of meanings, as in a cue, that together describe a situation without a scenario.
    pub(crate) unanswered: Vec<Vec<String>>,
    /// For each question that assumes something, the meaning that a text must have to get its answer.
    pub(crate) premises: BTreeMap<String, String>,
    /// Each is a scenario, followed by the meanings that must all occur. `no MEANING` must not occur.
    pub(crate) cues: Vec<Vec<String>>,
    /// The cues for broad questions. Each is the id of a question, followed by the meanings that must all
    /// occur. A meaning written as `no MEANING` must not occur.
    pub(crate) broad: Vec<Vec<String>>,
}

/// A phrase of a text, and what it means.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Mention<'c> {
    pub(super) meaning: &'c str,
    /// The positions of its words.
    pub(super) place: Range<usize>,
}

/// The reading of a question in which a fault outweighs a symptom.
#[derive(Debug)]
pub(super) struct NamedFault<'c> {
    /// The scenario that injects the fault.
    pub(super) scenario: &'c str,
    /// The question without the words of the symptom.
    pub(super) text: String,
}

impl Cues {
    /// All phrases that these words contain, by position.
    pub(super) fn mentions(&self, words: &[String]) -> Vec<Mention<'_>> {
        let text: Vec<&str> = words.iter().map(|word| stem(word)).collect();
        let mut mentions = Vec::new();
        for (meaning, phrases) in &self.words {
            let found = phrases.places(&text).into_iter();
            mentions.extend(found.map(|place| Mention { meaning, place }));
        }
        mentions.sort_by_key(|mention| mention.place.start);
        mentions
    }

    /// Whether these meanings describe a situation that only resembles a scenario.
    pub(crate) fn is_unanswered(&self, meanings: &[&str]) -> bool {
        self.unanswered.iter().any(|wanted| fits(wanted, meanings))
    }

    /// The scenarios of the cues that fit these meanings, the most specific one first.
    pub(crate) fn scenarios(&self, meanings: &[&str]) -> Vec<&str> {
        let cues = self.cues.iter().filter_map(|cue| cue.split_first());
        cues.filter(|(_, wanted)| fits(wanted, meanings)).map(|(scenario, _)| scenario.as_str()).collect()
    }

    /// The ranking of a text, without the questions whose premise it does not state, or whose fault it denies.
    /// The mood of the text decides how a symptom ranks.
    pub(super) fn rank(&self, text: &str) -> Ranking {
        let Affirmed { text, denied } = Affirmed::read(text, self);
        let mut ranking = index::rank(&text, |heading| {
            let lacks_premise =
                self.premises.get(heading.id).is_some_and(|premise| !self.names(&text, premise));
            heading.is_symptom()
                || !lacks_premise && !denied.iter().any(|fault| self.is_about(heading, fault))
        });
        ranking.weigh_symptoms(self.mood(&text).symptom_weight());
        ranking
    }

    pub(super) fn mood(&self, text: &str) -> Mood {
        let mut mood = self.mood.read(text);
        mood.is_hypothetical |= self.is_bare_situation(text);
        mood
    }

    /// Whether the cues know so few words of a text that its fault may be beside the point.
    pub(super) fn is_detailed(&self, text: &str) -> bool {
        let words = words(text);
        let mentions = self.mentions(&words);
        let is_known = |at: &usize| mentions.iter().any(|mention| mention.place.contains(at));
        count_strange_words(&words, is_known) >= DETAILED_WORDS_MIN
    }

    /// Whether a text names a situation and nothing that follows from it, as in "all nodes restart".
    pub(super) fn is_bare_situation(&self, text: &str) -> bool {
        let words = words(text);
        !self.mood.read(text).is_reported && says_no_more(&self.situations, &words, &self.mentions(&words))
    }

    /// Whether a text says that something has happened, and a symptom fits it best.
    fn reports_symptom(&self, text: &str) -> bool {
        let Mood { is_reported, is_hypothetical } = self.mood(text);
        is_reported && !is_hypothetical && self.rank(text).best().next().is_some_and(Heading::is_symptom)
    }

    /// Whether the title of a question names this fault, or each of its cues does.
    fn is_about(&self, heading: &Heading, fault: &str) -> bool {
        let mut cues =
            self.cues.iter().filter(|cue| cue.first().is_some_and(|id| id == heading.id)).peekable();
        (cues.peek().is_some() && cues.all(|cue| cue.iter().any(|meaning| meaning == fault)))
            || self.names(heading.question(Language::En), fault)
    }

    /// Whether a text has a phrase with this meaning.
    pub(crate) fn names(&self, text: &str, meaning: &str) -> bool {
        self.words.get(meaning).is_some_and(|phrases| phrases.occur_in(text))
    }

    /// The scenario and the meanings of the first cue whose meanings pass the test.
    fn first_cue(&self, test: impl Fn(&[String]) -> bool) -> Option<(&String, &[String])> {
        self.cues.iter().filter_map(|cue| cue.split_first()).find(|(_, wanted)| test(wanted))
    }

    /// The fault that a question names, if its symptom would lead to another question.
    /// `role` is `leader-hit` or `follower-hit`.
    pub(super) fn named_fault(
        &self,
        words: &[String],
        mentions: &[Mention<'_>],
        role: Option<&str>,
    ) -> Option<NamedFault<'_>> {
        let is_in = |list: &[String], meaning: &str| list.iter().any(|name| name == meaning);
        let is_property = |mention: &Mention<'_>| is_in(&self.properties, mention.meaning);
        let is_symptom = |place: &Range<usize>| {
            let mut around = mentions.iter().filter(|mention| is_within(place, &mention.place));
            around.any(|mention| is_in(&self.symptoms, mention.meaning) || is_property(mention))
        };
        let stems: Vec<&str> = words.iter().map(|word| stem(word)).collect();
        let ambiguous = self.ambiguous.places(&stems);
        let others: Vec<&Mention<'_>> =
            mentions.iter().filter(|mention| !is_symptom(&mention.place)).collect();
        let has_named_fault = |wanted: &[String]| {
            let mut faults = others.iter().filter(|mention| is_in(&self.faults, mention.meaning));
            faults.any(|fault| is_in(wanted, fault.meaning) && !ambiguous.contains(&fault.place))
        };
        let all: Vec<&str> = mentions.iter().map(|mention| mention.meaning).chain(role).collect();
        // "Can a crash cause stale reads" is about a node, although it mentions none.
        let rest: Vec<&str> =
            others.iter().map(|mention| mention.meaning).chain(role).chain(["node"]).collect();
        let (_, first) = self.first_cue(|wanted| fits(wanted, &all))?;
        let is_misled = match fits(first, &rest) {
            // The cue is right, but the words of a property would rank its definition above the scenario.
            true => has_named_fault(first) && mentions.iter().any(is_property),
            false => !has_named_fault(first),
        };
        if !is_misled {
            return None;
        }
        let (scenario, _) = self.first_cue(|wanted| fits(wanted, &rest) && has_named_fault(wanted))?;
        let kept = (0..words.len()).filter(|&at| !is_symptom(&(at..at + 1)));
        let text = kept.map(|at| words[at].as_str()).collect::<Vec<_>>().join(" ");
        Some(NamedFault { scenario, text })
    }

    /// The broad question that a text asks. A text that says more than that, such as a fault or a role, asks none.
    /// Nor does a report such as "my write is gone", which asks for causes.
    pub(crate) fn broad_question(&self, text: &str) -> Option<&str> {
        let words = words(text);
        let mentions = self.mentions(&words);
        let meanings: Vec<&str> = mentions.iter().map(|mention| mention.meaning).collect();
        let mut cues = self.broad.iter().filter_map(|cue| cue.split_first());
        let (id, _) =
            cues.find(|(_, wanted)| fits(wanted, &meanings) && says_no_more(wanted, &words, &mentions))?;
        // It may be a numbered question. Or its one strange word names a store that has a question of its own.
        let is_known = |at: &usize| mentions.iter().any(|mention| mention.place.contains(at));
        let known = index::known(text);
        let has_own_question = known.is_some_and(|name| Heading::of(name).is_none())
            || (count_strange_words(&words, is_known) > 0
                && known.or_else(|| self.rank(text).clear()).is_some());
        (!has_own_question && !self.reports_symptom(text)).then_some(id)
    }
}

/// Whether a text consists of these meanings and of filler, apart from one word without a known meaning.
fn says_no_more(wanted: &[String], words: &[String], mentions: &[Mention<'_>]) -> bool {
    let (own, other): (Vec<&Mention<'_>>, Vec<_>) = mentions
        .iter()
        .partition(|mention| mention.meaning == FILLER || wanted.iter().any(|name| name == mention.meaning));
    let is_own = |at: &usize| own.iter().any(|mention| mention.place.contains(at));
    count_strange_words(words, is_own) <= STRANGE_WORDS_MAX
        && other.iter().all(|mention| mention.place.clone().all(|at| is_own(&at)))
}

fn count_strange_words(words: &[String], is_known: impl Fn(&usize) -> bool) -> usize {
    let length = |at: usize| if words[at].is_ascii() { CHARACTERS_PER_WORD } else { 1 };
    (0..words.len()).filter(|at| !is_known(at)).map(length).sum::<usize>().div_ceil(CHARACTERS_PER_WORD)
}

fn fits(wanted: &[String], meanings: &[&str]) -> bool {
    wanted.iter().all(|wanted| match wanted.strip_prefix("no ") {
        Some(unwanted) => !meanings.contains(&unwanted),
        None => meanings.contains(&wanted.as_str()),
    })
}
