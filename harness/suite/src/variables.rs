//! The variables of the environment that the settings of a store refer to.

use std::collections::BTreeSet;

use stores::environment;

use super::model::SystemUse;

impl SystemUse {
    /// The variables that the settings in force refer to, also by their defaults.
    pub fn referenced_variables(&self) -> BTreeSet<String> {
        let settings = self.described.iter().flat_map(|store| &store.settings);
        let values = settings.filter_map(|setting| self.setting(&setting.name));
        let values = values.chain(self.programs.values().flat_map(|version| version.settings.values()));
        values.flat_map(|value| environment::referenced(value)).map(str::to_owned).collect()
    }

    /// These arguments of `--set` as they are recorded. A setting with a list of values keeps no reference, because its values are public.
    pub fn as_applied(&self, sets: &[String]) -> Vec<String> {
        let applied = |set: &String| {
            let (name, value) = set.split_once('=')?;
            let chosen = self.chosen(name).filter(|chosen| **chosen == environment::expand(value))?;
            Some(format!("{name}={chosen}"))
        };
        sets.iter().map(|set| applied(set).unwrap_or_else(|| set.clone())).collect()
    }

    /// The value of a setting of a store file, also if it is the default.
    pub fn setting(&self, name: &str) -> Option<&String> {
        let default =
            || self.described.as_ref()?.settings.iter().find(|setting| setting.name == name)?.values.first();
        self.chosen(name).or_else(default)
    }

    /// The value of a setting, unless it is left at its default.
    pub fn chosen(&self, setting: &str) -> Option<&String> {
        self.rules.as_ref()?.set.get(setting)
    }
}
