//! Rules that a run draws, because every value of them is safe, and handovers of leadership.
//!
//! Invariant: a rule that the caller chose stays as it is. Only rules without an unsafe value are drawn.

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::Scenario;
use super::fault_patterns::FaultPattern;
use crate::raft::io::NodeId;
use crate::raft::rules::Rules;

/// The rules that are drawn, with their values. A value that is listed more often is drawn more often.
const HARMLESS: &[(&str, &[&str])] = &[
    ("election_priority", &["none", "none", "n1=10", "n3=10,n2=5"]),
    ("backtrack", &["term_hint", "term_hint", "binary"]),
    ("pipelining", &["on", "on", "on", "off"]),
    ("batching", &["on", "on", "on", "off"]),
    ("max_inflight", &["256", "256", "2"]),
    ("leader_transfer", &["checked", "checked", "blind"]),
    ("snapshot", &["off", "5", "20", "20", "100", "2KiB"]),
    ("log_keep", &["0", "0", "3", "50"]),
    ("read_mode", &["read_index", "read_index", "lease", "lease", "follower_read_index", "log"]),
    ("read_batch", &["on", "on", "off"]),
    ("read_redirect", &["true", "false"]),
];

/// How many entries are applied in a step at most. Drawn aside, so that the rest of a run's randomness stays as it is.
pub(super) fn apply_max(seed: u64) -> usize {
    let mut random = ChaCha8Rng::seed_from_u64(seed ^ 0x6170_706c_7920_6d65);
    [1, 3, 1 << 14, 1 << 14][random.random_range(0..4)]
}

/// Whether everything that a lease rests on is as the correct rules have it. With `leader_stickiness=off` (the paper's protocol)
/// only reads by lease are unsafe.
fn leases_are_safe(chosen: &Rules) -> bool {
    let honest = Rules::default();
    chosen.vote == honest.vote && chosen.read == honest.read && chosen.membership == honest.membership
}

/// Rules that slow replication down. Combined with small messages, they would keep a follower from catching
/// up within a run.
const SLOW: &[&str] = &["pipelining", "batching", "max_inflight"];

/// Draws a value for each of the rules in [`HARMLESS`]. A rule that the caller has chosen is left out of the
/// result.
pub(super) fn rules(
    random: &mut ChaCha8Rng,
    chosen: &Rules,
    entries_per_append: usize,
) -> Vec<(&'static str, &'static str)> {
    let defaults = Rules::default().list();
    let unchanged: Vec<_> = chosen.list().into_iter().filter(|rule| defaults.contains(rule)).collect();
    let mut drawn = Vec::new();
    for (name, values) in HARMLESS {
        // Drawn in any case, so that the choice of one rule leaves the rest of the run's randomness as it is.
        let value = values[random.random_range(0..values.len())];
        let needs_honest_votes = *name == "read_mode" && !leases_are_safe(chosen);
        let is_too_slow = SLOW.contains(name)
            && (entries_per_append < 1000 || drawn.iter().any(|(rule, _)| SLOW.contains(rule)));
        if !is_too_slow
            && !needs_honest_votes
            && unchanged.iter().any(|(rule, text)| rule == name && text != value)
        {
            drawn.push((*name, value));
        }
    }
    drawn
}

/// Fault patterns about leases need leases, where those are safe and the caller did not choose.
pub(super) fn prefer_leases(
    pattern: FaultPattern,
    chosen: &Rules,
    drawn: &mut Vec<(&'static str, &'static str)>,
) {
    let is_about_leases = matches!(pattern, FaultPattern::Leases | FaultPattern::Restarts);
    if is_about_leases {
        prefer_short_timeouts(chosen, drawn);
    }
    if is_about_leases && chosen.read == Rules::default().read && leases_are_safe(chosen) {
        drawn.retain(|(rule, _)| *rule != "read_mode");
        drawn.push(("read_mode", "lease"));
    }
}

/// An election is close to the end of a lease only if the election timeout is always close to its minimum.
fn prefer_short_timeouts(chosen: &Rules, drawn: &mut Vec<(&'static str, &'static str)>) {
    let chosen = &chosen.vote;
    let honest = &Rules::default().vote;
    if chosen.election_timeout == honest.election_timeout && chosen.election_timer == honest.election_timer {
        drawn.push(("election_timeout", "150ms..170ms"));
    }
}

/// Sends one entry per message in the pattern `Leaders`, which needs entries to arrive without their
/// successors.
pub(super) fn prefer_one_at_a_time(pattern: FaultPattern, shape: &mut Scenario) {
    if pattern == FaultPattern::Leaders && !shape.rules.iter().any(|(rule, _)| SLOW.contains(rule)) {
        shape.entries_per_append = 1;
    }
}

/// How fast the clocks of each node run, in thousandths: any two are apart by a factor below 1.1, and often by nearly that.
pub(super) fn clocks(random: &mut ChaCha8Rng, nodes: u16) -> Vec<u64> {
    const RATES: &[u64] = &[1000, 1000, 954, 1049];
    let slow = random.random_range(0..nodes);
    match random.random_range(0..3) {
        0 => vec![1000; usize::from(nodes)],
        1 => (0..nodes).map(|_| RATES[random.random_range(0..RATES.len())]).collect(),
        // The worst for a lease: a leader that is slower than all its voters.
        _ => (0..nodes).map(|node| if node == slow { 954 } else { 1049 }).collect(),
    }
}

/// To whom a leader is told to hand over: anybody, itself included, or whom it chooses.
pub(super) fn target(random: &mut ChaCha8Rng, nodes: &[NodeId]) -> Option<NodeId> {
    if random.random_range(0..3) == 0 { None } else { Some(nodes[random.random_range(0..nodes.len())]) }
}
