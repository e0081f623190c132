//! The keys that `system` has for the shipped store `etcd`, and the plans in which older releases name that store.
//!
//! A store file has only texts as settings. So the keys are checked here, and then become settings of `stores/files/etcd.yaml`.
//! Invariant: a plan without that file is judged by the facts under which it was recorded.

use std::time::Duration;

use checker::params::{Param, Setting, SettingType};
use events::EventKinds;
use stores::facts::{StoreFacts, ToldEvents};
use stores::logs::{self, LogRules};
use stores::order::OrderKind;
use stores::roles::{JudgedStatus, RoleFacts};
use stores::view::ViewField;

use super::entries::SystemEntry;
use super::model::{RuleUse, SystemUse};
use super::{registries, settings};

const NAME: &str = "etcd";

const HEARTBEAT_INTERVAL: &str = "heartbeat-interval";
const ELECTION_TIMEOUT: &str = "election-timeout";
const PRE_VOTE: &str = "pre-vote";

pub(super) const KEYS: &[Setting] = &[
    Setting {
        name: HEARTBEAT_INTERVAL,
        kind: SettingType::Duration,
        default: Some("100ms"),
        doc: "How often a leader tells its followers that it is there.",
    },
    Setting {
        name: ELECTION_TIMEOUT,
        kind: SettingType::Duration,
        default: Some("1s"),
        doc: "How long a follower waits for the leader before it stands for election; at least five heartbeats.",
    },
    Setting {
        name: PRE_VOTE,
        kind: SettingType::Word(&["default", "true", "false"]),
        default: Some("default"),
        doc: "Whether a member asks before it raises its term. etcd does so by default from version 3.5 on.",
    },
];

/// The setting of the store file that each key fills.
const SETTINGS: [(&str, &str); 3] =
    [(HEARTBEAT_INTERVAL, "heartbeat-ms"), (ELECTION_TIMEOUT, "election-ms"), (PRE_VOTE, PRE_VOTE)];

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
    let given = std::mem::take(&mut system.settings.0);
    let defaults = settings::defaults(KEYS).0;
    let duration = |key: &str| match given.get(key).or(defaults.get(key)) {
        Some(Param::Duration(ns)) => Duration::from_nanos(*ns),
        _ => Duration::ZERO,
    };
    check_timers(duration(HEARTBEAT_INTERVAL), duration(ELECTION_TIMEOUT))?;
    for (key, setting) in SETTINGS {
        let text = match given.get(key).filter(|value| defaults.get(key) != Some(value)) {
            None => continue,
            Some(Param::Text(word)) => word.clone(),
            Some(_) => duration(key).as_millis().to_string(),
        };
        rules.set.entry(setting.to_owned()).or_insert(text);
    }
    Ok(())
}

/// Refuses the timers with which etcd would not start.
fn check_timers(heartbeat: Duration, election: Duration) -> Result<(), String> {
    if heartbeat < Duration::from_millis(1) {
        return Err(format!("{HEARTBEAT_INTERVAL} must be at least 1ms"));
    }
    let lowest = heartbeat * 5;
    if election < lowest || election > Duration::from_secs(50) {
        return Err(format!(
            "{ELECTION_TIMEOUT} must be from {lowest:?} (five heartbeats) to 50s, not {election:?}"
        ));
    }
    Ok(())
}

/// Whether this is etcd in the plan of a release that had no store file for it.
pub(super) fn is_of_older_release(system: &SystemUse) -> bool {
    system.system == NAME && system.described.is_none()
}

/// The facts under which such a plan was recorded.
pub(super) fn facts_of_older_releases() -> StoreFacts {
    const ORDERS: &[OrderKind] = &[OrderKind::Transfer, OrderKind::Members];
    let role = RoleFacts {
        tells_leader: true,
        logs: logs::shipped::find("etcd-raft").map(LogRules::of).unwrap_or_default(),
        judged: JudgedStatus { term: true, commit: true },
        orders: ORDERS.to_vec(),
        ..RoleFacts::default()
    };
    let facts = StoreFacts {
        ops: &["read", "write", "cas", "delete", "append", "add", "members"],
        has_registers: true,
        events: ToldEvents::new(EventKinds::NONE, true),
        reports_leader: true,
        orders: ORDERS,
        ..StoreFacts::default()
    };
    facts.with_roles(vec![role], &[ViewField::CommitIndex, ViewField::LastApplied])
}

impl SystemUse {
    /// Gives the plan of an older release the store file of etcd, so that it can run again.
    pub fn add_missing_store_file(&mut self) -> Result<(), String> {
        let vocabulary = is_of_older_release(self).then(registries::vocabulary);
        let Some(store) = vocabulary.as_ref().and_then(|vocabulary| vocabulary.system(NAME)) else {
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
        let suite = crate::read("x.yaml", text.as_bytes(), sets, &registries::vocabulary());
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
    }

    #[test]
    fn the_store_file_has_the_defaults_of_the_keys() {
        let store = read("", &[]).unwrap().described.unwrap();
        let default = |name| &*store.settings.iter().find(|setting| setting.name == name).unwrap().values[0];
        assert_eq!(SETTINGS.map(|(_, setting)| default(setting)), ["100", "1000", ""]);
    }

    #[test]
    fn timers_that_etcd_would_refuse_are_refused_first() {
        for (keys, words) in [
            (", heartbeat-interval: 300ms", "from 1.5s (five heartbeats)"),
            (", heartbeat-interval: 0s", "at least 1ms"),
            (", election-timeout: 1m", "to 50s"),
        ] {
            let problems = read(keys, &[]).unwrap_err();
            assert!(problems.contains(words), "{problems}");
        }
    }

    #[test]
    fn the_plan_of_an_older_release_keeps_its_facts_and_can_run_again() {
        let stored = r#"{"use": "etcd", "nodes": 3, "data": "disk", "rules": null, "settings":
            {"election-timeout": {"duration": 500000000}, "heartbeat-interval": {"duration": 100000000}}}"#;
        let mut system: SystemUse = serde_json::from_str(stored).unwrap();
        let facts = system.facts();
        let checks =
            ["election-safety", "vote-once", "term-monotonic", "commit-monotonic", "commit-advances"];
        assert_eq!((&facts.reported_checks[..], facts.has_store_file), (&checks[..], false));
        assert!(crate::write::system(&system, NAME).contains(&"election-timeout: 500ms".to_owned()));
        system.add_missing_store_file().unwrap();
        assert_eq!(system, read(", election-timeout: 500ms", &[]).unwrap());
    }
}
