//! Decides from the name of a folder whether its suites were found under the settings and with the suite of a command.
//!
//! Invariant: values are compared, and not the spelling of `--set`. A setting that the name does not mention has its default.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use suite::SystemUse;

use super::{as_in_folder_name, key};

const PRESET: &str = "preset";

/// A subject whose kept suites a command runs.
#[derive(Clone, Debug, PartialEq)]
pub struct Wanted {
    /// The name of the folder that a first hunt with these arguments writes.
    pub key: String,
    pub(super) store: String,
    /// The folder of its store file.
    pub(super) store_folder: Option<PathBuf>,
    /// The title of the suite, unless the subject is the store alone. Like the values below, it is spelled as in a folder's name.
    suite: Option<String>,
    in_force: BTreeMap<String, String>,
    /// The settings to which `--set` gives another value than their default.
    changed: BTreeSet<String>,
}

/// Why the suites of a folder are not those of a subject. A later variant is nearer to a match.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Mismatch {
    /// The folder has this suite in its name, or none.
    Suite(Option<String>),
    /// The folder has this `name=value`, which is not in force.
    OtherValue(String),
    /// The folder lacks this `name=value`.
    Unset(String),
}

impl Mismatch {
    pub(super) fn why(&self) -> String {
        match self {
            Mismatch::Suite(Some(suite)) => {
                format!("it was found with the suite `{suite}`, which this command does not name")
            }
            Mismatch::Suite(None) => "it was found by a hunt of the store, and not of this suite".to_owned(),
            Mismatch::OtherValue(setting) => format!("it was found with `{setting}`, which is not in force"),
            Mismatch::Unset(setting) => format!("it was found without `{setting}`"),
        }
    }
}

impl Wanted {
    /// `system` has the `--set` arguments in `sets` applied.
    pub fn new(system: &SystemUse, suite: Option<&str>, sets: &[String]) -> Self {
        let defaults = defaults(system);
        let mut in_force = defaults.clone();
        if let Some(rules) = &system.rules {
            if defaults.get(PRESET).is_some_and(|usual| *usual != rules.preset) {
                // Only the store knows which rules its presets change.
                in_force = BTreeMap::from([(PRESET.to_owned(), rules.preset.clone())]);
            }
            in_force.extend(rules.set.clone());
        }
        let has_other_preset = in_force.get(PRESET) != defaults.get(PRESET);
        let names = sets.iter().filter_map(|set| Some(set.split_once('=')?.0));
        let changed = names.filter(|name| has_other_preset || in_force.get(*name) != defaults.get(*name));
        Self {
            key: key(&system.system, suite, &system.as_applied(sets)),
            store: system.system.clone(),
            store_folder: system.described.as_ref().map(|store| store.folder.clone()),
            suite: suite.map(as_in_folder_name),
            changed: changed.map(str::to_owned).collect(),
            in_force: in_force.iter().map(|(name, value)| (name.clone(), as_in_folder_name(value))).collect(),
        }
    }

    /// `None` if the name of a folder fits, apart from the store in it. That may have been renamed.
    pub(super) fn mismatch(&self, folder: &str) -> Option<Mismatch> {
        let (suite, settings) = parse(folder);
        if folder == self.key || folder.strip_prefix(store_of(folder)) == self.key.strip_prefix(&self.store) {
            return None;
        }
        if suite != self.suite {
            return Some(Mismatch::Suite(suite));
        }
        if let Some((name, value)) =
            settings.iter().find(|(name, value)| self.in_force.get(name) != Some(value))
        {
            return Some(Mismatch::OtherValue(format!("{name}={value}")));
        }
        let unset = self.changed.iter().find(|changed| settings.iter().all(|(name, _)| name != *changed))?;
        Some(Mismatch::Unset(format!("{unset}={}", self.in_force.get(unset)?)))
    }
}

fn defaults(system: &SystemUse) -> BTreeMap<String, String> {
    if let Some(store) = &system.described {
        let settings = store.settings.iter();
        return settings
            .filter_map(|setting| Some((setting.name.clone(), setting.values.first()?.clone())))
            .collect();
    }
    let kind = suite::built_in_systems().iter().find(|kind| kind.name == system.system);
    let Some(book) = kind.and_then(|kind| kind.rules) else { return BTreeMap::new() };
    let rules = book.rules.iter().map(|rule| (rule.name.clone(), rule.default.clone()));
    rules.chain([(PRESET.to_owned(), book.default_preset.clone())]).collect()
}

/// The name of the store in the name of a folder.
pub(super) fn store_of(folder: &str) -> &str {
    folder.split_once('+').map_or(folder, |(store, _)| store)
}

/// The suite and the settings in the name of a folder. A value may have a `+` of its own.
fn parse(folder: &str) -> (Option<String>, Vec<(String, String)>) {
    let mut suite: Vec<&str> = Vec::new();
    let mut settings: Vec<(String, String)> = Vec::new();
    for part in folder.split('+').skip(1) {
        match (part.split_once('='), settings.last_mut()) {
            (Some((name, value)), _) => settings.push((name.to_owned(), value.to_owned())),
            (None, Some((_, value))) => *value += &format!("+{part}"),
            (None, None) => suite.push(part),
        }
    }
    ((!suite.is_empty()).then(|| suite.join("+")), settings)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wanted(store: &str, suite: Option<&str>, sets: &str) -> Wanted {
        let file = "name: kv\nsettings: { log: [info, debug], flags: { default: a+b/c } }\nstart: kv {log} {flags}\nmaelstrom: lin-kv";
        let description = suite::read_store("kv.yaml", file.as_bytes(), "/".as_ref()).unwrap();
        let registry = suite::with_store(suite::registry(), "kv.yaml", description);
        let text = format!("version: 1\nname: s\nsystem: {{ use: {store} }}\nsteps: [wait: 1s]");
        let sets: Vec<String> = sets.split_whitespace().map(str::to_owned).collect();
        Wanted::new(&suite::read("s.yaml", text.as_bytes(), &sets, &registry).unwrap().system, suite, &sets)
    }

    #[test]
    fn a_folder_fits_if_its_values_are_in_force() {
        for (sets, folder, why) in [
            ("", "kv", ""),
            ("log=info", "kv", ""),
            ("", "kv+log=info", ""),
            ("", "kv+flags=a+b-c+log=info", ""),
            ("log=debug flags=a+b/c", "old-name+log=debug", ""),
            ("log=info log=debug", "kv+log=debug", ""),
            ("log=debug flags=x+y=z", "kv+flags=x+y=z+log=debug", ""),
            ("log=debug", "kv", "without `log=debug`"),
            ("", "kv+log=debug", "with `log=debug`"),
            ("", "kv+removed=1", "with `removed=1`"),
            ("", "kv+race+log=info", "the suite `race`"),
        ] {
            let found = wanted("kv.yaml", None, sets)
                .mismatch(folder)
                .map(|mismatch| mismatch.why())
                .unwrap_or_default();
            assert!(found.contains(why) && found.is_empty() == why.is_empty(), "{sets}, {folder}: {found}");
        }
        assert_eq!(wanted("kv.yaml", Some("race/slow"), "log=info").mismatch("kv+race-slow"), None);
    }

    #[test]
    fn the_rules_of_the_bundled_store_have_defaults_too() {
        assert_eq!(wanted("raftkv", None, "fsync=before_ack").mismatch("raftkv"), None);
        assert!(wanted("raftkv", None, "fsync=never").mismatch("raftkv").is_some());
    }
}
