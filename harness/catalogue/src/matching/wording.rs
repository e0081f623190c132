//! Reads what a question says about its fault: the meanings of its words, and the role and the number of the nodes that are hit.
//!
//! Invariant: a role counts as hit only if it stands nearest to the fault, or if no node stands beside a fault. In "can the leader
//! write if a follower is down", the leader is not hit.

use std::ops::Range;

use suite::scenario::{Hits, TargetRole};

use super::affected::{Affected, affected_nodes};
use super::cues::{Cues, Mention, NamedFault};
use super::negation::Affirmed;
use super::share::count;
use super::terms::words;

const PUNCTUATION: [char; 12] = [',', '.', ';', ':', '?', '!', '，', '。', '；', '：', '？', '！'];
/// A clause that begins with one of these states the fault, and another clause asks for its effect.
const CONDITIONS: [&str; 6] = ["if", "when", "after", "while", "because", "once"];
const OTHER_CONJUNCTIONS: [&str; 4] = ["and", "but", "then", "so"];
const ASKING: [&str; 8] = ["do", "does", "will", "would", "can", "会", "吗", "否"];
const AND: [&str; 5] = ["and", "plus", "和", "与", "跟"];
/// Nouns with at most this many words between them belong together, as in "the leader's host" and "the leader and one follower".
const GAP_MAX: usize = 4;

/// What a question says about its fault.
#[derive(Debug)]
pub struct Wording<'c> {
    /// With `leader-hit` or `follower-hit` for the role.
    pub(crate) meanings: Vec<&'c str>,
    /// The fault that the question names, if its symptom would lead to another question.
    pub(super) named_fault: Option<NamedFault<'c>>,
    /// The meanings of the faults that the question denies.
    pub(crate) denied: Vec<&'c str>,
    /// The role of the node that the fault hits.
    pub role: Option<TargetRole>,
    pub affected: Option<Affected>,
}

/// A word for a node.
pub(super) struct Noun {
    pub(super) role: Option<TargetRole>,
    pub(super) place: Range<usize>,
}

/// The words of a text, and the positions of those of each clause.
pub(super) struct Clauses {
    pub(super) words: Vec<String>,
    places: Vec<Range<usize>>,
}

impl<'c> Wording<'c> {
    pub(crate) fn read(text: &str, cues: &'c Cues) -> Self {
        let Affirmed { text, denied } = Affirmed::read(text, cues);
        let text = text.as_str();
        let clauses = Clauses::new(text);
        let mut mentions = cues.mentions(&clauses.words);
        let is_fault = |mention: &&Mention<'_>| cues.faults.iter().any(|fault| fault == mention.meaning);
        let is_asked = |mention: &Mention<'_>| clauses.is_question(mention.place.start);
        if mentions.iter().filter(is_fault).any(|fault| !is_asked(fault)) {
            mentions.retain(|mention| {
                !(is_asked(mention) && cues.effects.iter().any(|effect| effect == mention.meaning))
            });
        }
        let mut meanings: Vec<&str> = mentions.iter().map(|mention| mention.meaning).collect();
        let nouns = nouns(&mentions, &clauses);
        let mut faults: Vec<&Mention<'_>> = mentions.iter().filter(is_fault).collect();
        faults.sort_by_key(|fault| !clauses.is_condition(fault.place.start));
        let told = affected_nodes(text);
        let (role, mut affected) = match faults.iter().find_map(|fault| nearest(&nouns, fault, &clauses)) {
            Some(victim) => match with_leader(victim, &nouns, &faults, &clauses.words) {
                Some(nodes) => (None, Some(Affected::Count { nodes, of: size(told) })),
                None => (victim.role, affected_beside(victim, told, &clauses)),
            },
            None => (only_role(&nouns), told),
        };
        if role == Some(TargetRole::Follower) && meanings.contains(&"all-followers") {
            affected = Some(Affected::Survivors { nodes: 1, of: size(told) });
        }
        let hit = role.map(|role| match role {
            TargetRole::Leader => "leader-hit",
            TargetRole::Follower => "follower-hit",
        });
        meanings.extend(hit);
        let named_fault = cues.named_fault(&clauses.words, &mentions, hit);
        Self { meanings, named_fault, denied, role, affected }
    }

    /// How many nodes are hit, if the store has this many and the text tells no other size. A role alone is one node.
    pub fn hits(&self, usual_size: u32) -> Option<Hits> {
        self.affected.map(|affected| affected.hits(usual_size)).or(self.role.map(|_| Hits::One))
    }
}

impl Clauses {
    pub(super) fn new(text: &str) -> Self {
        let (mut all, mut starts) = (Vec::new(), Vec::new());
        for piece in text.split(PUNCTUATION) {
            for (at, word) in words(piece).into_iter().enumerate() {
                if at == 0 || CONDITIONS.contains(&&*word) || OTHER_CONJUNCTIONS.contains(&&*word) {
                    starts.push(all.len());
                }
                all.push(word);
            }
        }
        starts.push(all.len());
        Self { words: all, places: starts.windows(2).map(|pair| pair[0]..pair[1]).collect() }
    }

    /// The text with only the words whose positions pass the test. Commas keep its clauses apart.
    pub(super) fn text(&self, is_kept: impl Fn(usize) -> bool) -> String {
        let clause = |place: &Range<usize>| {
            Vec::from_iter(place.clone().filter(|at| is_kept(*at)).map(|at| self.words[at].as_str()))
                .join(" ")
        };
        Vec::from_iter(self.places.iter().map(clause).filter(|clause| !clause.is_empty())).join(", ")
    }

    /// The clause with the word at this position.
    pub(super) fn around(&self, at: usize) -> Range<usize> {
        self.places.iter().find(|place| place.contains(&at)).cloned().unwrap_or_default()
    }

    fn is_question(&self, at: usize) -> bool {
        !self.is_condition(at)
            && self.words[self.around(at)].iter().any(|word| ASKING.contains(&word.as_str()))
    }

    fn is_condition(&self, at: usize) -> bool {
        CONDITIONS.contains(&self.words[self.around(at).start].as_str())
    }
}

/// The roles, and the other words for nodes that do not belong to a role.
pub(super) fn nouns(mentions: &[Mention<'_>], clauses: &Clauses) -> Vec<Noun> {
    let noun = |mention: &Mention<'_>| {
        let role = match mention.meaning {
            "leader" => Some(TargetRole::Leader),
            "follower" => Some(TargetRole::Follower),
            "node" => None,
            _ => return None,
        };
        Some(Noun { role, place: mention.place.clone() })
    };
    let (mut roles, mut others): (Vec<Noun>, Vec<Noun>) =
        mentions.iter().filter_map(noun).partition(|noun| noun.role.is_some());
    others.retain(|other| {
        let clause = clauses.around(other.place.start);
        let is_near = |role: &Noun| {
            role.place.start <= other.place.end && other.place.start <= role.place.end + GAP_MAX
        };
        !roles.iter().any(|role| clause.contains(&role.place.start) && is_near(role))
    });
    roles.append(&mut others);
    roles
}

/// The noun of a fault's clause that the fault hits. One before the fault is preferred, because it is usually the subject.
pub(super) fn nearest<'n>(nouns: &'n [Noun], fault: &Mention<'_>, clauses: &Clauses) -> Option<&'n Noun> {
    let clause = clauses.around(fault.place.start);
    // In "the leader answered but died before a follower knew", the subject is that of the clause before.
    if fault.place.start == clause.start + 1 && OTHER_CONJUNCTIONS.contains(&&*clauses.words[clause.start]) {
        let before = clauses.around(clause.start.checked_sub(1)?);
        return nouns
            .iter()
            .filter(|noun| before.contains(&noun.place.start))
            .min_by_key(|noun| noun.place.start);
    }
    let distance = |noun: &&Noun| match noun.place.start.checked_sub(fault.place.end) {
        Some(gap) => 3 * gap + 2,
        None => fault.place.start.saturating_sub(noun.place.end),
    };
    nouns.iter().filter(|noun| clause.contains(&noun.place.start)).min_by_key(distance)
}

/// The number of nodes in "the leader and two followers", if the victim is a part of such a phrase.
fn with_leader(victim: &Noun, nouns: &[Noun], faults: &[&Mention<'_>], words: &[String]) -> Option<u32> {
    let role = victim.role?;
    nouns.iter().filter(|other| other.role.is_some_and(|other| other != role)).find_map(|other| {
        let count = || gap(victim, other).find_map(|at| count(words, at)).unwrap_or(1).saturating_add(1);
        are_joined(victim, other, faults, words).then(count)
    })
}

/// The positions of the words between two nouns.
fn gap(one: &Noun, other: &Noun) -> Range<usize> {
    one.place.end.min(other.place.end)..one.place.start.max(other.place.start)
}

/// Whether a fault hits both nouns, as in "the leader and a follower crash".
pub(super) fn are_joined(one: &Noun, other: &Noun, faults: &[&Mention<'_>], words: &[String]) -> bool {
    let gap = gap(one, other);
    gap.len() <= GAP_MAX
        && gap.clone().any(|at| AND.contains(&words[at].as_str()))
        && !faults.iter().any(|fault| gap.contains(&fault.place.start))
}

/// In "we have three nodes, and the leader crashes", the count is the size of the cluster.
fn affected_beside(victim: &Noun, told: Option<Affected>, clauses: &Clauses) -> Option<Affected> {
    let one = Affected::Named(Hits::One);
    let local = affected_nodes(&clauses.words[clauses.around(victim.place.start)].join(" "));
    let is_one = local == Some(one)
        || (local.is_none() && victim.role.is_some())
        || (victim.role == Some(TargetRole::Leader)
            && matches!(local, Some(Affected::Count { of: None, .. })));
    if !is_one {
        // In "one disk is slow, does everything stall", the other clause tells the effect.
        let is_named = |affected| matches!(affected, Some(Affected::Named(_)));
        return if is_named(local) || is_named(told) { local.or(told) } else { told };
    }
    let of = match told {
        Some(Affected::Count { nodes, of: None }) if nodes > 2 => Some(nodes),
        _ => size(told),
    };
    Some(if of.is_some() { Affected::Count { nodes: 1, of } } else { one })
}

/// The size that a text tells. The two of "one leader and two followers" is none.
fn size(told: Option<Affected>) -> Option<u32> {
    told?.cluster_size().filter(|size| *size > 2)
}

fn only_role(nouns: &[Noun]) -> Option<TargetRole> {
    let mut roles = nouns.iter().filter_map(|noun| noun.role);
    roles.next().filter(|first| roles.all(|role| role == *first))
}
