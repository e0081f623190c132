//! What a search for violations may do with a store: its sizes, its timers, and the settings that do no harm.
//!
//! Invariant: a correct store stays correct under every value named here. Deliberately absent: randomness. The search draws.

use serde::{Deserialize, Serialize};

use crate::rules::RuleUse;

/// The key `hunt` of a store file: the clusters beside the usual ones in which the store keeps its promises.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct HuntVariations {
    /// Whether the file has the key.
    pub is_stated: bool,
    /// The further numbers of nodes.
    pub nodes: Vec<u16>,
    /// Whether a power failure may lose each name whose directory was not synced.
    pub has_strict_directories: bool,
}

impl HuntVariations {
    pub fn is_absent(&self) -> bool {
        !self.is_stated
    }
}

/// How `hunt` sets up the episodes of a store.
#[derive(Clone, Copy, Debug)]
pub struct SearchProfile {
    /// The numbers of nodes to draw from. Never empty. The failover is measured with the first one.
    pub sizes: &'static [u16],
    /// How many clusters one processor core can run side by side.
    pub jobs_per_core: usize,
    /// Whether its clocks go faster only if the user asks for that.
    pub keeps_speed: bool,
    /// Timers that make a failover short. They are used unless the user has set a duration.
    pub fast_timers: Option<Timers>,
    /// Timers that take the place of the fast ones in some episodes.
    pub calm_timers: Option<Timers>,
    pub harmless_rules: &'static [HarmlessRule],
    pub harmless_settings: &'static [HarmlessSetting],
    pub unfit_checks: &'static [UnfitChecks],
}

/// Rules that set the timers of a store.
#[derive(Clone, Copy, Debug)]
pub struct Timers {
    /// Names and values.
    pub rules: &'static [(&'static str, &'static str)],
    /// The failover time with these timers.
    pub beat_ns: u64,
}

/// A rule that episodes draw, unless the user has set it.
#[derive(Clone, Copy, Debug)]
pub struct HarmlessRule {
    pub name: &'static str,
    /// A value that stands here twice is drawn twice as often.
    pub values: &'static [&'static str],
    pub share: EpisodeShare,
    /// Another rule and its value, under which these values would do harm.
    pub unless: Option<(&'static str, &'static str)>,
}

/// A setting of the store that episodes draw.
#[derive(Clone, Copy, Debug)]
pub struct HarmlessSetting {
    pub name: &'static str,
    pub value: SettingDraw,
    pub share: EpisodeShare,
}

/// The episodes in which a value is drawn.
#[derive(Clone, Copy, Debug)]
pub enum EpisodeShare {
    All,
    Half,
    Third,
}

/// How the value of a setting is drawn.
#[derive(Clone, Copy, Debug)]
pub enum SettingDraw {
    /// A duration that is this share of the time that a client waits for an answer.
    ShareOfTimeout(f64),
    /// A count from `least` to `most` times the `unit`.
    Multiple { unit: u64, least: u64, most: u64 },
}

/// Checks that would accuse a correct store under some of its rules.
#[derive(Clone, Copy, Debug)]
pub struct UnfitChecks {
    pub checks: &'static [&'static str],
    /// The presets under which the checks do not apply.
    pub presets: &'static [&'static str],
    /// The checks also do not apply if one of these rules is set, to any value.
    pub rules: &'static [&'static str],
}

impl Default for SearchProfile {
    fn default() -> Self {
        Self {
            sizes: &[3, 3, 5],
            jobs_per_core: 1,
            keeps_speed: false,
            fast_timers: None,
            calm_timers: None,
            harmless_rules: &[],
            harmless_settings: &[],
            unfit_checks: &[],
        }
    }
}

impl SearchProfile {
    /// Whether a check may judge the store under these rules.
    pub fn fits(&self, check: &str, rules: &RuleUse) -> bool {
        !self.unfit_checks.iter().filter(|unfit| unfit.checks.contains(&check)).any(|unfit| {
            unfit.presets.contains(&rules.preset.as_str())
                || unfit.rules.iter().any(|rule| rules.set.contains_key(*rule))
        })
    }
}
