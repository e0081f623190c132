//! The bundled node in a search for violations. Invariant: every value here is safe, also together with the others.

use super::{PRELOAD, RESEND_AFTER};
use crate::search::{
    EpisodeShare, HarmlessRule, HarmlessSetting, SearchProfile, SettingDraw, Timers, UnfitChecks,
};

pub(super) const PROFILE: SearchProfile = SearchProfile {
    sizes: &[3, 3, 3, 4, 5, 5],
    jobs_per_core: 3,
    keeps_speed: true,
    fast_timers: Some(Timers {
        rules: &[("election_timeout", "60ms..120ms"), ("heartbeat_interval", "15ms")],
        beat_ns: 120_000_000,
    }),
    // With the fast timers, a restart takes as long as an election timeout. With these, it is much shorter, as in real clusters.
    calm_timers: Some(Timers {
        rules: &[("election_timeout", "180ms..300ms"), ("heartbeat_interval", "30ms")],
        beat_ns: 300_000_000,
    }),
    harmless_rules: &[
        rule("pre_vote", &["off", "off", "log_only"]),
        rule("check_quorum", &["off"]),
        rule("noop_on_election", &["true", "false"]),
        rule("max_entries_per_append", &["1", "4"]),
        // Leases rest on stickiness.
        HarmlessRule { unless: Some(("read_mode", "lease")), ..rule("leader_stickiness", &["off"]) },
        rule("backtrack", &["term_hint", "binary"]),
        rule("read_mode", &["read_index", "follower_read_index", "log"]),
        rule("membership", &["single", "joint"]),
        rule("snapshot", &["10", "40"]),
        // An episode is too short to fill the usual reserve of entries behind a snapshot.
        HarmlessRule { share: EpisodeShare::All, ..rule("log_keep", &["0", "0", "5"]) },
    ],
    harmless_settings: &[
        HarmlessSetting {
            name: RESEND_AFTER,
            value: SettingDraw::ShareOfTimeout(0.25),
            share: EpisodeShare::Half,
        },
        // Snapshots then have several parts, and the log may have several files.
        HarmlessSetting {
            name: PRELOAD,
            value: SettingDraw::Multiple { unit: 64 << 10, least: 2, most: 10 },
            share: EpisodeShare::Third,
        },
    ],
    // They count majorities as the paper does. That does not fit other quorums, or configurations that count when applied.
    unfit_checks: &[UnfitChecks {
        checks: &["commit-has-quorum", "election-has-quorum", "quorum-overlap"],
        presets: &["etcd-like"],
        rules: &["quorum", "config_effective"],
    }],
};

const fn rule(name: &'static str, values: &'static [&'static str]) -> HarmlessRule {
    HarmlessRule { name, values, share: EpisodeShare::Half, unless: None }
}
