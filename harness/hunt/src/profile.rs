//! The settings of the bundled node in a hunt: fast timers, and harmless settings that each episode draws anew.
//!
//! Invariant: a rule that the user has set stays as it is. Every drawn value is safe.

use checker::params::Param;
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha12Rng;
use suite::SystemUse;

const FAST_TIMERS: [(&str, &str); 2] = [("election_timeout", "60ms..120ms"), ("heartbeat_interval", "15ms")];
const FAST_BEAT_NS: u64 = 120_000_000;
/// With the fast timers, a restart takes as long as an election timeout. With these, it is much shorter, as in real clusters.
const CALM_TIMERS: [(&str, &str); 2] = [("election_timeout", "180ms..300ms"), ("heartbeat_interval", "30ms")];
const CALM_BEAT_NS: u64 = 300_000_000;

/// Half of the episodes draw a value for each of these rules.
const HARMLESS: &[(&str, &[&str])] = &[
    ("pre_vote", &["off", "off", "log_only"]),
    ("check_quorum", &["off"]),
    ("noop_on_election", &["true", "false"]),
    ("max_entries_per_append", &["1", "4"]),
    ("leader_stickiness", &["off"]),
    ("backtrack", &["term_hint", "binary"]),
    ("read_mode", &["read_index", "follower_read_index", "log"]),
    ("membership", &["single", "joint"]),
    ("snapshot", &["10", "40"]),
];

/// These checks count majorities as the paper does. They do not fit other quorums, or configurations that count when applied.
const OF_MAJORITIES: [&str; 3] = ["commit-has-quorum", "election-has-quorum", "quorum-overlap"];

pub(super) fn is_bundled(system: &SystemUse) -> bool {
    system.described.is_none() && system.system == stores::raftkv::KIND.name
}

/// Gives the bundled node fast timers, and returns its beat. A duration that the user has set may rely on the usual timers, so
/// they stay then.
pub(super) fn make_fast(system: &mut SystemUse) -> Option<u64> {
    let is_bundled = is_bundled(system);
    let rules = system.rules.as_mut().filter(|_| is_bundled)?;
    let is_time = |(name, value): (&String, &String)| {
        units::duration(value).is_ok()
            || ["time", "interval", "duration"].iter().any(|word| name.contains(word))
    };
    if rules.set.iter().any(is_time) {
        return None;
    }
    rules.set.extend(FAST_TIMERS.map(|(name, value)| (name.to_owned(), value.to_owned())));
    Some(FAST_BEAT_NS)
}

/// Replaces the fast timers by calmer ones, and returns their beat.
pub(super) fn make_calm(system: &mut SystemUse) -> Option<u64> {
    system.rules.as_mut()?.set.extend(CALM_TIMERS.map(|(name, value)| (name.to_owned(), value.to_owned())));
    Some(CALM_BEAT_NS)
}

/// Whether a check fits the rules of this system.
pub(super) fn fits(system: &SystemUse, check: &str) -> bool {
    !OF_MAJORITIES.contains(&check)
        || system.rules.as_ref().is_none_or(|rules| {
            rules.preset != "etcd-like"
                && ["quorum", "config_effective"].iter().all(|rule| !rules.set.contains_key(*rule))
        })
}

/// Draws the harmless settings.
pub(super) fn vary(system: &mut SystemUse, op_timeout_ns: u64, random: &mut ChaCha12Rng) {
    let is_bundled = is_bundled(system);
    let Some(rules) = system.rules.as_mut().filter(|_| is_bundled) else { return };
    // Leases rest on stickiness.
    let has_leases = rules.set.get("read_mode").is_some_and(|mode| mode == "lease");
    for (name, values) in HARMLESS.iter().filter(|(name, _)| !has_leases || *name != "leader_stickiness") {
        if let Some(value) = values.choose(random).filter(|_| random.random()) {
            rules.set.entry((*name).to_owned()).or_insert_with(|| (*value).to_owned());
        }
    }
    // An episode is too short to fill the usual reserve of entries behind a snapshot.
    rules
        .set
        .entry("log_keep".to_owned())
        .or_insert_with(|| ["0", "0", "5"][random.random_range(0..3)].to_owned());
    if random.random() {
        system.settings.0.insert(
            "resend-after".to_owned(),
            Param::Duration(super::storms::round(op_timeout_ns as f64 / 4.0)),
        );
    }
    if random.random_ratio(1, 3) {
        // Snapshots then have several parts, and the log may have several files.
        system.settings.0.insert("preload".to_owned(), Param::Count(random.random_range(2..=10) << 16));
    }
}

/// Takes back the settings that [`vary`] may have drawn.
pub(super) fn reset(system: &mut SystemUse) {
    let is_bundled = is_bundled(system);
    let Some(rules) = system.rules.as_mut().filter(|_| is_bundled) else { return };
    rules.set.retain(|name, value| {
        name != "log_keep"
            && !HARMLESS.iter().any(|(rule, values)| rule == name && values.contains(&value.as_str()))
    });
    system.settings = suite::defaults(stores::raftkv::KIND.settings);
}
