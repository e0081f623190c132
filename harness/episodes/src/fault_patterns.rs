//! Draws steps of faults from the grammar in `fault_patterns.yaml`, which begins with its syntax.

use std::sync::LazyLock;

use checker::params::Params;
use nemesis::fault::FaultKind;
use nemesis::traits;
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha12Rng;
use suite::Lack;

/// How many failover times a step of an episode waits for its moment. `replay` derives the failover time of a suite from this.
pub const WITHIN_FAILOVERS: u64 = 3;
const MILLISECOND_NS: f64 = 1e6;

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
    suite::read_lists(include_str!("fault_patterns.yaml")).expect("a test reads this file")
}

pub(super) fn drawn_kinds() -> impl Iterator<Item = &'static FaultKind> {
    drawn_faults().into_iter().filter_map(nemesis::faults::find)
}

fn is_in_name(sign: char) -> bool {
    sign.is_ascii_lowercase() || sign == '-'
}

/// Whether a text of the grammar has a step with this fault.
pub(super) fn has_step(text: &str, fault: &str) -> bool {
    text.match_indices(&format!("{fault}: {{")).any(|(at, _)| !text[..at].ends_with(is_in_name))
}

/// Gives a fault that no alternative names a pattern of its own, and a place among the faults that come at any moment.
fn add_if_missing(grammar: &mut Grammar, kind: &FaultKind) {
    if grammar.iter().flat_map(|(_, texts)| texts).any(|text| has_step(text, kind.name)) {
        return;
    }
    let step = default_step(kind);
    for (name, texts) in grammar {
        match name.as_str() {
            "pattern" => texts.push(format!("wait: <leader|write>; {step}; $fault-at-moment")),
            "fault" => texts.push(step.clone()),
            _ => {}
        }
    }
}

/// A fault with its default settings. It may be aimed at the actor, and its length is in failover times, so that it fits an episode.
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

/// The names of all faults that a hunt draws.
pub fn drawn_faults() -> Vec<&'static str> {
    traits::all().filter(|(_, traits)| traits.is_drawn_by_hunts).map(|(name, _)| name).collect()
}

/// The faults that rounds inject, apart from the actions of a store file.
pub(super) fn injected_faults() -> impl Iterator<Item = &'static str> {
    GRAMMAR.iter().filter_map(|(name, _)| name.strip_prefix("inject-"))
}

/// Whether a fault with these settings cannot be done while this is lacking.
pub fn is_needing(fault: &str, settings: &Params, lack: Lack) -> bool {
    let needs = nemesis::faults::find(fault).map(|kind| (kind.needs)(settings)).unwrap_or_default();
    match lack {
        Lack::Disks => needs.disk.is_some(),
        Lack::Clocks | Lack::Timers => needs.clocks,
        _ => false,
    }
}

/// The faults of the grammar that cannot be done while this is lacking.
pub fn faults_needing(lack: Lack) -> Vec<&'static str> {
    let needing = drawn_kinds().filter(|kind| is_needing(kind.name, &suite::defaults(kind.settings), lack));
    needing.map(|kind| kind.name).collect()
}

/// The text of the grammar that upgrades the node of this number.
pub(super) fn upgrade_of(node: usize) -> String {
    alternatives("upgrade")[0].replace("NODE", &format!("n{node}"))
}

/// One alternative of a name of the grammar, aimed at the node of this number.
pub(super) fn at_node(name: &str, node: u16, random: &mut ChaCha12Rng) -> String {
    alternatives(name)
        .choose(random)
        .map(|text| text.replace("NODE", &format!("n{node}")))
        .unwrap_or_default()
}

/// The number of turns in which every pattern comes once.
pub fn turns_of_a_round() -> u64 {
    alternatives("pattern").len() as u64
}

/// The alternative of a name whose turn it is. Consecutive turns take each alternative once, so a short hunt misses none by chance.
/// They lie far apart in the list, because neighbours are about the same weakness.
pub(super) fn in_turn(name: &str, turn: u64) -> &'static str {
    let all = alternatives(name);
    let count = all.len() as u64;
    let is_coprime = |stride: &u64| {
        (2..=*stride).all(|factor| !stride.is_multiple_of(factor) || !count.is_multiple_of(factor))
    };
    // A stride near the golden section spreads any number of turns evenly.
    let stride = (count * 5 / 13..count).find(|stride| *stride > 0 && is_coprime(stride)).unwrap_or(1);
    &all[(turn % count * stride % count) as usize]
}

/// Makes all choices in a text of the grammar, for a store with this failover time. `own` replaces the alternatives of some names.
/// The result is a text for [`suite::read_steps`].
pub(super) fn expand(
    text: &str,
    own: &[(&str, Vec<String>)],
    failover_ns: u64,
    random: &mut ChaCha12Rng,
) -> String {
    let mut text = text.to_owned();
    while let Some((before, rest)) = text.find(['$', '<']).map(|at| text.split_at(at)) {
        let (choices, after) = first_choice(rest, own);
        text = format!("{before}{}{after}", choices.choose(random).unwrap_or(&""));
    }
    let timed: String = text
        .split_inclusive('T')
        .map(|piece| with_time(piece, failover_ns, random).unwrap_or_else(|| piece.to_owned()))
        .collect();
    timed.split(';').map(str::trim).filter(|step| !step.is_empty()).collect::<Vec<_>>().join(", ")
}

/// The alternatives of the `<a|b>` or the `$name` that a text begins with, and the text after it.
fn first_choice<'t>(text: &'t str, own: &'t [(&str, Vec<String>)]) -> (Vec<&'t str>, &'t str) {
    if let Some((inner, after)) = text.strip_prefix('<').and_then(|text| text.split_once('>')) {
        return (inner.split('|').collect(), after);
    }
    let after = text[1..].trim_start_matches(is_in_name);
    let name = &text[1..text.len() - after.len()];
    let texts = match own.iter().find(|(known, _)| *known == name) {
        Some((_, texts)) => texts.as_slice(),
        None => alternatives(name),
    };
    (texts.iter().map(String::as_str).collect(), after)
}

/// Replaces the `T` time at the end of a text by a duration.
fn with_time(piece: &str, failover_ns: u64, random: &mut ChaCha12Rng) -> Option<String> {
    let (before, failovers) = piece.strip_suffix('T')?.rsplit_once(' ')?;
    let (low, high) = failovers.split_once("..").unwrap_or((failovers, failovers));
    let failovers = random.random_range(low.parse::<f64>().ok()?..=high.parse().ok()?);
    Some(format!("{before} {}", units::duration_text(round(failovers * failover_ns as f64))))
}

/// Nanoseconds, rounded to two digits and to at least one whole millisecond.
pub fn round(ns: f64) -> u64 {
    let unit = 10_f64.powf(ns.max(1.0).log10().floor() - 1.0).max(MILLISECOND_NS);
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
    fn a_round_of_turns_takes_every_alternative_once() {
        for (name, texts) in GRAMMAR.iter() {
            let turns = (0..texts.len() as u64).map(|turn| in_turn(name, u64::MAX - turn));
            let mut taken = Vec::from_iter(turns);
            let mut all = Vec::from_iter(texts.iter().map(String::as_str));
            taken.sort_unstable();
            all.sort_unstable();
            assert_eq!(taken, all, "{name}");
        }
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
        let subject = Subject::from_store("etcd", &[], &suite::registry()).unwrap();
        let mut random = ChaCha12Rng::seed_from_u64(1);
        for name in ["pattern", "fault"] {
            let (_, texts) = grammar.iter().find(|(known, _)| known == name).unwrap();
            let text = format!("wait: write; {}", texts.last().unwrap().replace("$fault-at-moment", ""));
            let drawn = expand(&text, &[], 100_000_000, &mut random);
            let steps = subject.store.read_steps(&drawn, &subject.suite().system).unwrap();
            let used = steps.iter().find_map(suite::FaultStep::fault).unwrap();
            assert_eq!(used.fault, "starve");
            let (_, longest_ns) = nemesis::settings::for_range(&used.settings).unwrap();
            assert!(longest_ns <= 300_000_000, "{drawn}");
        }
    }
}
