//! What the scenarios know about a store: from its store file, from the host, and from a run that has watched it.

use std::collections::BTreeSet;

use rundir::{StepRecord, StepStatus};
use stores::facts::{Keeps, Speaker};
use stores::order::OrderKind;
use stores::system::StoreFacts;
use stores::view::ViewField;

/// Election timeouts are random, so the scenarios take a failover to be this much longer than the measured one.
const MARGIN: f64 = 1.3;
/// With a shorter time, the scenarios would race against the load of the host.
const FAILOVER_NS_MIN: u64 = 300_000_000;
const ASSUMED_FAILOVER_NS: u64 = 1_000_000_000;
/// The size of the values with which the scenarios fill a log.
const LARGE_VALUE_BYTES: u64 = 5000;

/// The labels in the steps of `habits` in `raft.yaml`, and whether Raft as in the paper passes each.
const MEASURED: [(&str, bool); 5] = [
    ("pre_vote", false),
    ("leads_alone", true),
    (ELECTS_ALONE, false),
    ("restarts", true),
    ("votes_at_once", true),
];
/// The habits that the store file and the host decide.
const STATED: [&str; 8] =
    ["term", "commit", "last_index", "keeps", DISKS, "requests", "large_values", "takes_snapshots"];
const ELECTS_ALONE: &str = "elects_alone";
const DISKS: &str = "disks";

/// The habits that a scenario can ask for.
pub(crate) fn names() -> impl Iterator<Item = &'static str> {
    STATED.into_iter().chain(MEASURED.map(|(name, _)| name)).filter(|name| *name != ELECTS_ALONE)
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Habits {
    failover_ns: u64,
    pub(crate) names: BTreeSet<&'static str>,
}

impl Habits {
    pub(crate) fn of_store(store: &StoreFacts) -> Self {
        // The answer of a command may be older than the step that asks for it. A store without roles reports everything.
        let role = store.roles.first();
        let keeps = store.keeps != Keeps::Nothing;
        let stated = [
            ("term", role.is_none_or(|role| role.judged.term && !role.from_commands.term)),
            ("commit", role.is_none_or(|role| role.judged.commit && !role.from_commands.commit)),
            ("last_index", role.is_none_or(|role| role.fields.contains(&ViewField::LastLogIndex))),
            ("keeps", keeps),
            (DISKS, keeps),
            ("requests", store.speaker != Speaker::Program),
            ("large_values", store.limits.value_bytes.is_none_or(|most| most >= LARGE_VALUE_BYTES)),
            ("takes_snapshots", store.orders.contains(&OrderKind::Snapshot)),
        ];
        let assumed = MEASURED.map(|(name, is_usual)| (name, is_usual && (keeps || name != "restarts")));
        let names = stated.into_iter().chain(assumed).filter(|(_, has)| *has).map(|(name, _)| name).collect();
        Self { failover_ns: ASSUMED_FAILOVER_NS, names }
    }

    pub fn set_failover(&mut self, measured_ns: u64) {
        self.failover_ns = ((measured_ns as f64 * MARGIN) as u64).max(FAILOVER_NS_MIN);
    }

    /// For a host without disks that can fail.
    pub fn do_without_disks(&mut self) {
        self.names.remove(DISKS);
    }

    /// Takes the measured habits from the steps of a run of [`crate::Checklist::measurement`].
    pub fn learn(&mut self, steps: &[StepRecord]) {
        for (name, _) in MEASURED {
            if steps.iter().any(|step| step.came == StepStatus::Done && step.label.as_deref() == Some(name)) {
                self.names.insert(name);
            } else {
                self.names.remove(name);
            }
        }
    }

    pub(crate) fn has(&self, habit: &str) -> bool {
        self.names.contains(habit)
    }

    pub(crate) fn elects_without_majority(&self) -> bool {
        self.has(ELECTS_ALONE)
    }

    pub(crate) fn failover_ns(&self) -> u64 {
        self.failover_ns
    }
}
