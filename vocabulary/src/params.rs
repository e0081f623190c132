//! The settings that a check, a workload, a system or a fault takes, described as data.
//!
//! Every registry entry of every layer lists its [`Setting`]s. The suite reader checks a file against them, `raftcheck
//! list` and the JSON schema print them, and a plan carries the [`Params`] that were read, so that a setting has one
//! description and nothing to keep in step with it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// One setting of a registry entry.
#[derive(Clone, Copy, Debug)]
pub struct Setting {
    /// The key in the suite file, in kebab-case.
    pub name: &'static str,
    pub kind: SettingType,
    /// The value if the key is absent, written as in a suite file; `None` for a key that must be given.
    pub default: Option<&'static str>,
    /// One sentence for the reference page.
    pub doc: &'static str,
}

/// The type of a setting's value.
#[derive(Clone, Copy, Debug)]
pub enum SettingType {
    /// A duration with its unit: `250ms`, `2s`, `1m30s`.
    Duration,
    /// A duration, or a range `2s..8s` from which the plan draws.
    DurationRange,
    /// A whole number within the bounds, both inclusive.
    Count { min: u64, max: u64 },
    /// A size within the bounds, both in bytes and inclusive: `64MiB`, or a number of bytes.
    Bytes { min: u64, max: u64 },
    /// Operations per second: `400/s`.
    Rate,
    /// A number from 0 to 1: `0.25` or `25%`.
    Ratio,
    /// `true` or `false`.
    Flag,
    /// Free text.
    Text,
    /// One of these words.
    Word(&'static [&'static str]),
    /// A list of these, or one of them alone.
    List(&'static SettingType),
    /// A map from these words to relative weights (whole numbers): `{ read: 5, write: 4 }`.
    Weights(&'static [&'static str]),
    /// A node selector: `leader`, `follower`, `any`, `majority`, `minority`, `all`, or a node's name.
    Target,
    /// Groups of node names: `[[n1, n2], [n3, n4, n5]]`.
    Groups,
}

/// One value, as read. Durations are nanoseconds.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Param {
    /// A [`SettingType::Duration`], in nanoseconds.
    Duration(u64),
    /// A [`SettingType::DurationRange`], in nanoseconds, low then high; both equal for a plain duration.
    Range(u64, u64),
    /// A [`SettingType::Count`], or the bytes of a [`SettingType::Bytes`].
    Count(u64),
    /// A [`SettingType::Rate`] (per second) or a [`SettingType::Ratio`].
    Number(f64),
    /// A [`SettingType::Flag`].
    Flag(bool),
    /// A [`SettingType::Text`], [`SettingType::Word`] or [`SettingType::Target`].
    Text(String),
    /// A [`SettingType::List`], or one group of [`SettingType::Groups`].
    List(Vec<Param>),
    /// A [`SettingType::Weights`].
    Weights(BTreeMap<String, u64>),
}

/// The settings of one entry by name. The reader has filled in every default, so that a setting with a default, and
/// one that must be given, is always there.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Params(pub BTreeMap<String, Param>);
