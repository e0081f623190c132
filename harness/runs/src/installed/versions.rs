//! The names of a store's versions in results.

use std::collections::BTreeMap;

use stores::described::UNKNOWN_VERSION;
use stores::version::{OWN, Version};
use suite::SystemUse;

use super::ProbeError;
use crate::Runner;

impl Runner {
    /// Makes sure that each other version of the store is on this host.
    pub(super) fn probe_other_versions(&self, system: &SystemUse) -> Result<(), ProbeError> {
        for (name, version) in system.find_programs()?.others {
            self.report_of_version(&system.in_version(&version)).map_err(|error| error.of_version(&name))?;
        }
        Ok(())
    }

    /// What the store's `version` command prints, once in the life of this runner.
    fn report_of_version(&self, system: &SystemUse) -> Result<String, ProbeError> {
        let key = (system.system.clone(), system.options().rules);
        let mut reports = self.builds.versions.lock();
        reports.entry(key).or_insert_with(|| self.probe_store(system)).clone()
    }

    /// What stands for each version of a run: its own report if that tells it from `own`, and otherwise its settings.
    pub(crate) fn version_labels(&self, system: &SystemUse, own: &str) -> BTreeMap<String, String> {
        let found = system.find_programs().unwrap_or_default().others;
        let mut labels = BTreeMap::from_iter(system.programs.iter().map(|(name, version)| {
            let report =
                found.get(name).and_then(|found| self.report_of_version(&system.in_version(found)).ok());
            let is_telling = |report: &String| !own.is_empty() && report != own;
            (name.clone(), report.filter(is_telling).unwrap_or_else(|| version.to_string()))
        }));
        // A version that goes by its settings is set against the store's own values of these.
        let by_settings =
            system.programs.iter().filter(|(name, version)| labels.get(*name) == Some(&version.to_string()));
        let names = by_settings.flat_map(|(_, version)| version.settings.keys());
        let settings = names.filter_map(|name| Some((name.clone(), system.setting(name)?.clone()))).collect();
        let label = match (Version { settings, ..Version::default() }).to_string() {
            settings if !settings.is_empty() => settings,
            _ => own.to_owned(),
        };
        if !labels.is_empty() && !label.is_empty() && label != UNKNOWN_VERSION {
            labels.insert(OWN.to_owned(), label);
        }
        labels
    }
}
