//! What the shipped store `etcd` has beside its file: three keys of `system`, and its facts in older releases.
//!
//! A store file has only texts as settings. So the keys are checked here, and then become settings of `stores/files/etcd.yaml`.

use std::time::Duration;

use stores::facts::{StoreFacts, ToldEvents};
use stores::logs::{self, LogRules};
use stores::order::OrderKind;
use stores::roles::{JudgedStatus, RoleFacts};
use stores::view::ViewField;
use vocabulary::event::EventKinds;
use vocabulary::params::{Param, Params, Setting, SettingType};

pub const NAME: &str = "etcd";

const HEARTBEAT_INTERVAL: &str = "heartbeat-interval";
const ELECTION_TIMEOUT: &str = "election-timeout";
const PRE_VOTE: &str = "pre-vote";

pub const KEYS: &[Setting] = &[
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

/// The setting of the store file, with its value, for each key that differs from its default.
pub fn settings_of(keys: &Params, defaults: &Params) -> Result<Vec<(String, String)>, String> {
    let duration = |key: &str| match keys.0.get(key).or(defaults.0.get(key)) {
        Some(Param::Duration(ns)) => Duration::from_nanos(*ns),
        _ => Duration::ZERO,
    };
    check_timers(duration(HEARTBEAT_INTERVAL), duration(ELECTION_TIMEOUT))?;
    let changed = SETTINGS.into_iter().filter_map(|(key, setting)| {
        let text = match keys.0.get(key).filter(|value| defaults.0.get(key) != Some(value))? {
            Param::Text(word) => word.clone(),
            _ => duration(key).as_millis().to_string(),
        };
        Some((setting.to_owned(), text))
    });
    Ok(changed.collect())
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

/// The facts under which releases without a store file for etcd have recorded their runs.
pub fn facts_of_older_releases() -> StoreFacts {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_store_file_has_the_defaults_of_the_keys() {
        let store = crate::shipped::description(NAME).unwrap();
        let default = |name| &*store.settings.iter().find(|setting| setting.name == name).unwrap().values[0];
        assert_eq!(SETTINGS.map(|(_, setting)| default(setting)), ["100", "1000", ""]);
    }

    #[test]
    fn timers_that_etcd_would_refuse_are_refused_first() {
        for (heartbeat_ms, election_ms, words) in
            [(300, 1000, "from 1.5s (five heartbeats)"), (0, 1000, "at least 1ms"), (100, 60_000, "to 50s")]
        {
            let why = check_timers(Duration::from_millis(heartbeat_ms), Duration::from_millis(election_ms))
                .unwrap_err();
            assert!(why.contains(words), "{why}");
        }
    }

    #[test]
    fn the_runs_of_older_releases_keep_their_checks() {
        let checks =
            ["election-safety", "vote-once", "term-monotonic", "commit-monotonic", "commit-advances"];
        assert_eq!(facts_of_older_releases().reported_checks, checks);
    }
}
