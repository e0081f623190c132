//! Draws steps of faults from the grammar in `storms.yaml`, whose head explains it.

use std::sync::LazyLock;

use checker::params::Params;
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha12Rng;
use records::Lack;

static GRAMMAR: LazyLock<Vec<(String, Vec<String>)>> =
    LazyLock::new(|| suite::read_lists(include_str!("storms.yaml")).expect("a test reads this file"));

fn alternatives(name: &str) -> &'static [String] {
    &GRAMMAR.iter().find(|(known, _)| known == name).expect("a test draws every name of the grammar").1
}

/// The names of all faults of the grammar, by family.
pub(super) fn families() -> Vec<Vec<&'static str>> {
    alternatives("family").iter().map(|names| names.split_whitespace().collect()).collect()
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
    let kinds = families().into_iter().flatten().filter_map(nemesis::faults::find);
    let needing = kinds.filter(|kind| is_needing(kind.name, &suite::defaults(kind.settings), lack));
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
