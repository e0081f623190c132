//! Applies the keys that `system` has for the shipped store `etcd`, also in the plans of releases that had no file for it.

pub(super) use storefile::etcd::{KEYS, facts_of_older_releases};
use storefile::etcd::{NAME, settings_of};

use super::entries::SystemEntry;
use super::model::{RuleUse, SystemUse};
use super::{registries, settings};

/// Gives the keys to the entry of a shipped store, if that is etcd.
pub(super) fn with_keys(mut store: SystemEntry) -> SystemEntry {
    if store.entry.name == NAME {
        store.entry.settings = KEYS;
        store.entry.example = "{ use: etcd, nodes: 3, election-timeout: 1s }".into();
    }
    store
}

/// Turns each key that differs from its default into a setting of the store file, unless that is set already.
/// No other store file has keys, so all other stores stay as they are.
pub(super) fn move_keys_to_rules(system: &mut SystemUse) -> Result<(), String> {
    let (Some(_), Some(rules)) = (&system.described, &mut system.rules) else { return Ok(()) };
    for (setting, text) in settings_of(&std::mem::take(&mut system.settings), &settings::defaults(KEYS))? {
        rules.set.entry(setting).or_insert(text);
    }
    Ok(())
}

/// Whether this is etcd in the plan of a release that had no store file for it.
pub(super) fn is_of_older_release(system: &SystemUse) -> bool {
    system.system == NAME && system.described.is_none()
}

impl SystemUse {
    /// Gives the plan of an older release the store file of etcd, so that it can run again.
    pub fn add_missing_store_file(&mut self) -> Result<(), String> {
        let registry = is_of_older_release(self).then(registries::registry);
        let Some(store) = registry.as_ref().and_then(|registry| registry.system(NAME)) else {
            return Ok(());
        };
        self.described = store.description.cloned().map(Box::new);
        self.rules =
            store.rules.as_ref().map(|book| RuleUse { preset: book.default_preset.clone(), set: [].into() });
        move_keys_to_rules(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(keys: &str, sets: &[String]) -> Result<SystemUse, String> {
        let text =
            format!("version: 1\nname: x\nsystem: {{ use: etcd, nodes: 3{keys} }}\nsteps: [kill: n1]\n");
        let suite = crate::read("x.yaml", text.as_bytes(), sets, &registries::registry());
        suite.map(|suite| suite.system).map_err(|problems| problems.to_string())
    }

    fn rules(system: SystemUse) -> Vec<String> {
        system.rules.unwrap().set.iter().map(|(name, value)| format!("{name}={value}")).collect()
    }

    #[test]
    fn the_keys_become_settings_of_the_store_file() {
        let keys = ", heartbeat-interval: 20ms, election-timeout: 0.5s, pre-vote: true";
        assert_eq!(rules(read(keys, &[]).unwrap()), ["election-ms=500", "heartbeat-ms=20", "pre-vote=true"]);
        assert_eq!(rules(read(", pre-vote: true", &["pre-vote=false".into()]).unwrap()), ["pre-vote=false"]);
        assert!(rules(read(", election-timeout: 1s, pre-vote: default", &[]).unwrap()).is_empty());
        assert!(read(", heartbeat-interval: 300ms", &[]).unwrap_err().contains("five heartbeats"));
    }

    #[test]
    fn the_plan_of_an_older_release_keeps_its_facts_and_can_run_again() {
        let stored = r#"{"use": "etcd", "nodes": 3, "data": "disk", "rules": null, "settings":
            {"election-timeout": {"duration": 500000000}, "heartbeat-interval": {"duration": 100000000}}}"#;
        let mut system: SystemUse = serde_json::from_str(stored).unwrap();
        assert!(system.facts().reports_leader && !system.facts().has_store_file);
        assert!(crate::write::system(&system, NAME).contains(&"election-timeout: 500ms".to_owned()));
        system.add_missing_store_file().unwrap();
        assert_eq!(system, read(", election-timeout: 500ms", &[]).unwrap());
    }
}
