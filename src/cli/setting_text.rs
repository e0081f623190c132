//! The values and the default of a setting in words, for `list` and the reference pages.

use checker::params::{Setting, SettingType};

pub(super) const REQUIRED: &str = "must be given";

pub(super) fn default(setting: &Setting) -> String {
    setting.default.map_or_else(|| format!(", {REQUIRED}"), |default| format!(", default {default}"))
}

/// Describes the values that a setting accepts.
pub(super) fn form(kind: SettingType) -> String {
    match kind {
        SettingType::Duration => "a duration (250ms)".to_owned(),
        SettingType::DurationRange => "a duration or a range (2s..8s)".to_owned(),
        SettingType::Count { min, max } => format!("a whole number from {min} to {max}"),
        SettingType::Bytes { min, max } => {
            format!("a size from {} to {} (64MiB)", units::bytes_text(min), units::bytes_text(max))
        }
        SettingType::Rate => "a rate (400/s)".to_owned(),
        SettingType::Ratio => "a number from 0 to 1, or a percentage".to_owned(),
        SettingType::Flag => "true or false".to_owned(),
        SettingType::Text => "text".to_owned(),
        SettingType::Word(words) => words.join(" | "),
        SettingType::List(kind) => format!("a list of: {}", form(*kind)),
        SettingType::Weights(words) => format!("weights of {}", words.join(", ")),
        SettingType::Target => {
            "leader | follower | any | majority | minority | all | healed | a node".to_owned()
        }
        SettingType::Groups => "groups of nodes ([[n1, n2], [n3]])".to_owned(),
    }
}
