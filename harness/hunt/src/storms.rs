//! Draws steps of faults from the grammar in `storms.yaml`, whose head explains it.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha12Rng;

static GRAMMAR: LazyLock<BTreeMap<String, Vec<String>>> =
    LazyLock::new(|| serde_yaml::from_str(include_str!("storms.yaml")).expect("a test reads this file"));

/// The families of faults. Each episode leaves out half of them (swarm testing: Groce et al., ISSTA 2012).
pub(super) const FAMILIES: [&[&str]; 8] = [
    &["partition"],
    &["network", "connections", "flap"],
    &["messages"],
    &["kill", "pause", "crash-at"],
    DISKS,
    CLOCKS,
    MEMBERS,
    &["campaign", "transfer-leader", "take-snapshot"],
];
pub(super) const DISKS: &[&str] = &["power-failure", "disk-slow", "disk-error", "disk-full"];
pub(super) const CLOCKS: &[&str] = &["clock"];
pub(super) const MEMBERS: &[&str] = &["change-members"];

/// The storm of a seed. Seeds in a row take the storms in turn, so a short hunt misses none by chance.
pub(super) fn in_turn(seed: u64) -> &'static str {
    let all = &GRAMMAR["storm"];
    &all[(seed % all.len() as u64) as usize]
}

/// The steps that a text of the grammar becomes, for a store with this beat.
pub(super) fn steps(text: &str, beat_ns: u64, random: &mut ChaCha12Rng) -> Vec<String> {
    let mut text = text.to_owned();
    while let Some((before, rest)) = text.find(['$', '<']).map(|at| text.split_at(at)) {
        let (alternatives, after): (Vec<&str>, _) =
            match rest.strip_prefix('<').and_then(|rest| rest.split_once('>')) {
                Some((inner, after)) => (inner.split('|').collect(), after),
                None => {
                    let after = rest[1..].trim_start_matches(|c: char| c.is_ascii_lowercase() || c == '-');
                    (GRAMMAR[&rest[1..rest.len() - after.len()]].iter().map(String::as_str).collect(), after)
                }
            };
        text = format!("{before}{}{after}", alternatives.choose(random).unwrap_or(&""));
    }
    let timed: String = text
        .split_inclusive('T')
        .map(|piece| with_time(piece, beat_ns, random).unwrap_or_else(|| piece.to_owned()))
        .collect();
    timed.split(';').map(str::trim).filter(|step| !step.is_empty()).map(str::to_owned).collect()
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

/// The fault of a step, or `wait`.
pub(super) fn verb(step: &str) -> &str {
    step.split(':').next().unwrap_or(step)
}
