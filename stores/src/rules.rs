//! The protocol rules of a store that a suite can switch: which there are, their values, and which values go together.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

/// Says whether a rule, by its name, takes a value.
pub type CheckRule = &'static (dyn Fn(&str, &str) -> Result<(), String> + Send + Sync);
/// Says whether rules together leave a cluster that can work.
pub type CheckRules = &'static (dyn Fn(&RuleUse) -> Result<(), String> + Send + Sync);

/// The switchable rules of a store.
#[derive(Clone)]
pub struct RuleBook {
    /// Named sets of rules, each with a sentence.
    pub presets: Vec<(String, String)>,
    /// The preset of a suite that names none.
    pub default_preset: String,
    pub rules: Vec<RuleEntry>,
    /// Decides whether a rule takes a value; [`RuleEntry::values`] is for readers.
    pub check: CheckRule,
    /// Decides about all rules of a suite together.
    pub validate: CheckRules,
}

#[derive(Clone, Debug)]
pub struct RuleEntry {
    /// The name, as in the store's own documentation.
    pub name: String,
    /// One sentence.
    pub summary: String,
    /// The values, where they can be listed; empty for a free form.
    pub values: Vec<String>,
    /// The look of a value that has a free form: "milliseconds".
    pub form: String,
    /// The value in the default preset.
    pub default: String,
}

/// Protocol rules as a suite sets them: those of a preset, apart from some.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct RuleUse {
    pub preset: String,
    /// The rules that override the preset, as text, including those of `--set`.
    pub set: BTreeMap<String, String>,
}

impl RuleEntry {
    /// A rule, from what may be written: either words, all of them, or descriptions and examples of a form.
    pub fn new(name: &str, summary: &str, values: &[&str], default: &str) -> Self {
        let word = |value: &&str| value.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-'));
        let shown =
            |value: &&str| if value.contains(' ') { (*value).to_owned() } else { format!("`{value}`") };
        let (values, form) = if values.iter().all(word) {
            (values.iter().map(|value| (*value).to_owned()).collect(), String::new())
        } else {
            (Vec::new(), values.iter().map(shown).collect::<Vec<_>>().join(" or "))
        };
        Self { name: name.to_owned(), summary: summary.to_owned(), values, form, default: default.to_owned() }
    }
}

impl fmt::Debug for RuleBook {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RuleBook").field("rules", &self.rules).finish_non_exhaustive()
    }
}
