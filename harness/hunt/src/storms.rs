//! Draws steps of faults from the grammar in `storms.yaml`, whose head explains it.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use checker::params::Params;
use nemesis::fault::FaultKind;
use nemesis::traits::{self, SwarmGroup};
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha12Rng;
use rundir::Lack;

/// Each name of the grammar, with its alternatives.
type Grammar = Vec<(String, Vec<String>)>;

static GRAMMAR: LazyLock<Grammar> = LazyLock::new(|| {
    let mut grammar = written_grammar();
    for kind in drawn_kinds() {
        add_if_missing(&mut grammar, kind);
    }
    grammar
});

fn written_grammar() -> Grammar {
    suite::read_lists(include_str!("storms.yaml")).expect("a test reads this file")
}

fn drawn_kinds() -> impl Iterator<Item = &'static FaultKind> {
    families().into_iter().flatten().filter_map(nemesis::faults::find)
}

/// Whether a text of the grammar has a step with this fault.
fn has_step(text: &str, fault: &str) -> bool {
    let is_in_name = |sign: char| sign.is_ascii_lowercase() || sign == '-';
    text.match_indices(&format!("{fault}: {{")).any(|(at, _)| !text[..at].ends_with(is_in_name))
}

/// Gives a fault that no alternative names a storm of its own, and a place among the faults that come at any moment.
fn add_if_missing(grammar: &mut Grammar, kind: &FaultKind) {
    if grammar.iter().flat_map(|(_, texts)| texts).any(|text| has_step(text, kind.name)) {
        return;
    }
    let step = default_step(kind);
    for (name, texts) in grammar {
        match name.as_str() {
            "storm" => texts.push(format!("wait: <leader|write>; {step}; $aimed")),
            "strike" => texts.push(step.clone()),
            _ => {}
        }
    }
}

/// A fault with its default settings. It may be aimed at the actor, and its length is in beats, so that it fits an episode.
fn default_step(kind: &FaultKind) -> String {
    let mut settings = Vec::new();
    for setting in kind.settings {
        match (setting.name, setting.default) {
            ("target", Some("any")) => settings.push("target: <actor|any>"),
            ("for", _) => settings.push("for: 1..3T"),
            _ => {}
        }
    }
    format!("{}: {{ {} }}", kind.name, settings.join(", "))
}

fn alternatives(name: &str) -> &'static [String] {
    &GRAMMAR.iter().find(|(known, _)| known == name).expect("a test draws every name of the grammar").1
}

/// The names of all faults that a hunt draws, by swarm group. An episode leaves out half of the groups.
pub(super) fn families() -> Vec<Vec<&'static str>> {
    let mut groups: BTreeMap<SwarmGroup, Vec<&str>> = BTreeMap::new();
    for (name, traits) in traits::all() {
        if let Some(group) = traits.swarm_group {
            groups.entry(group).or_default().push(name);
        }
    }
    groups.into_values().collect()
}

/// Whether a fault with these settings cannot be done while this is lacking.
pub(super) fn is_needing(fault: &str, settings: &Params, lack: Lack) -> bool {
    let needs = nemesis::faults::find(fault).map(|kind| (kind.needs)(settings)).unwrap_or_default();
    match lack {
        Lack::Disks => needs.disk.is_some(),
        Lack::Clocks | Lack::Timers => needs.clocks,
        _ => false,
    }
}

/// The faults of the grammar that cannot be done while this is lacking.
pub(super) fn faults_needing(lack: Lack) -> Vec<&'static str> {
    let needing = drawn_kinds().filter(|kind| is_needing(kind.name, &suite::defaults(kind.settings), lack));
    needing.map(|kind| kind.name).collect()
}

/// The storm of a seed. Seeds in a row take the storms in turn, so a short hunt misses none by chance.
pub(super) fn in_turn(seed: u64) -> &'static str {
    let all = alternatives("storm");
    &all[(seed % all.len() as u64) as usize]
}

/// Makes all choices in a text of the grammar, for a store with this beat and these alternatives of its `own`.
/// The result is a text for [`suite::read_steps`].
pub(super) fn expand(
    text: &str,
    own: &[(&str, Vec<String>)],
    beat_ns: u64,
    random: &mut ChaCha12Rng,
) -> String {
    let mut text = text.to_owned();
    while let Some((before, rest)) = text.find(['$', '<']).map(|at| text.split_at(at)) {
        let (choices, after): (Vec<&str>, _) =
            match rest.strip_prefix('<').and_then(|rest| rest.split_once('>')) {
                Some((inner, after)) => (inner.split('|').collect(), after),
                None => {
                    let after = rest[1..].trim_start_matches(|c: char| c.is_ascii_lowercase() || c == '-');
                    let name = &rest[1..rest.len() - after.len()];
                    let own = own.iter().find(|(known, _)| *known == name).map(|(_, texts)| &texts[..]);
                    (own.unwrap_or_else(|| alternatives(name)).iter().map(String::as_str).collect(), after)
                }
            };
        text = format!("{before}{}{after}", choices.choose(random).unwrap_or(&""));
    }
    let timed: String = text
        .split_inclusive('T')
        .map(|piece| with_time(piece, beat_ns, random).unwrap_or_else(|| piece.to_owned()))
        .collect();
    timed.split(';').map(str::trim).filter(|step| !step.is_empty()).collect::<Vec<_>>().join(", ")
}

/// Replaces the beats at the end of a text by a duration.
fn with_time(piece: &str, beat_ns: u64, random: &mut ChaCha12Rng) -> Option<String> {
    let (before, beats) = piece.strip_suffix('T')?.rsplit_once(' ')?;
    let (low, high) = beats.split_once("..").unwrap_or((beats, beats));
    let beats = random.random_range(low.parse::<f64>().ok()?..=high.parse().ok()?);
    Some(format!("{before} {}", units::duration_text(round(beats * beat_ns as f64))))
}

/// Nanoseconds, rounded to two digits and to at least one whole millisecond.
pub(super) fn round(ns: f64) -> u64 {
    let unit = 10_f64.powf(ns.max(1.0).log10().floor() - 1.0).max(1e6);
    ((ns / unit).round().max(1.0) * unit) as u64
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;
    use crate::subject::Subject;

    fn kind(name: &str) -> &'static FaultKind {
        nemesis::faults::find(name).unwrap()
    }

    #[test]
    fn a_fault_that_the_grammar_names_gets_no_more_alternatives() {
        let mut grammar = written_grammar();
        for name in ["kill", "pause", "action", "remove-member", "take-snapshot"] {
            add_if_missing(&mut grammar, kind(name));
        }
        assert_eq!(grammar, written_grammar());
        assert!(!has_step("disk-error: { target: all }", "error"));
    }

    #[test]
    fn a_fault_that_the_grammar_lacks_gets_steps_that_a_store_can_take() {
        let mut grammar = written_grammar();
        add_if_missing(&mut grammar, kind("starve"));
        let subject = Subject::of_store("etcd", &[], &suite::vocabulary()).unwrap();
        let mut random = ChaCha12Rng::seed_from_u64(1);
        for name in ["storm", "strike"] {
            let (_, texts) = grammar.iter().find(|(known, _)| known == name).unwrap();
            let text = format!("wait: write; {}", texts.last().unwrap().replace("$aimed", ""));
            let drawn = expand(&text, &[], 100_000_000, &mut random);
            let steps = subject.store.read_steps(&drawn, &subject.suite().system).unwrap();
            let used = steps.iter().find_map(suite::FaultStep::fault).unwrap();
            assert_eq!(used.fault, "starve");
            let (_, longest_ns) = nemesis::settings::for_range(&used.settings).unwrap();
            assert!(longest_ns <= 300_000_000, "{drawn}");
        }
    }
}
