//! The title of a finding: one sentence that says what went wrong, and after which faults.
//!
//! Invariant: it names only faults that were shown to be needed.

use checker::history::visible;
use judge::{NODES_STAY_UP, RECOVERS};
use nemesis::traits::{self, FaultClass};
use report::terminal::shorten;

use super::cause::{Anomaly, Cause, NEVER_FORMS, Trigger, WRONG_VALUE};
use super::finding::Finding;
use super::severity::Severity;

/// The columns for the store's own message.
const QUOTE_COLUMNS: usize = 100;
const WITHOUT_FAULTS: &str = " without any fault";

/// What the violation of a check means. Any other check is called by its name.
const VIOLATIONS: [(&str, &str); 31] = [
    (WRONG_VALUE, "A client got a wrong answer"),
    (RECOVERS, "The cluster did not recover"),
    (NEVER_FORMS, "The cluster never came up"),
    ("commit-advances", "A node stopped committing"),
    ("commit-has-quorum", "A leader committed an entry without a majority"),
    ("commit-monotonic", "A node's commit index went back"),
    ("config-in-log", "A node kept a configuration whose entry had left its log"),
    ("converges", "The replicas did not converge"),
    ("delivery", "A queue lost or invented an element"),
    ("durable-before-ack", "A node acknowledged an entry before it was durable"),
    ("echoes", "An echo was answered with another value"),
    ("election-has-quorum", "A node became the leader without a majority"),
    ("election-safety", "Two nodes led in the same term"),
    ("exactly-once", "An update took effect twice"),
    ("isolation", "Transactions broke their isolation level"),
    ("keeps-promises", "A node forgot its vote or its entries, or served an outdated leader"),
    ("leader-append-only", "A leader removed entries of its own log"),
    ("leader-completeness", "A new leader lacked a committed entry"),
    ("lease-expiry", "A lease expired too early, or not at all"),
    ("lease-overlap", "A node read by its lease while another one led"),
    ("log-matching", "The logs of two nodes diverged"),
    ("log-order", "A log lost, skipped or reordered messages"),
    ("mutual-exclusion", "A lock did not exclude its earlier holder"),
    ("quorum-overlap", "Two consecutive configurations had disjoint majorities"),
    ("role-transitions", "A node changed its role in a way that Raft forbids"),
    ("state-hash-equal", "Two replicas had different states at the same index"),
    ("state-machine-safety", "Two nodes applied different entries at the same index"),
    ("term-monotonic", "A node's term went back"),
    ("unique-ids", "The same id was given out twice"),
    ("vote-once", "A node voted twice in the same term"),
    ("watch-order", "A watch lost, repeated or reordered events"),
];

impl Finding {
    /// The check that its title is about: the worst one, or the crash behind an outage.
    pub fn main_check(&self) -> Option<&str> {
        let is_crash = self.cause.as_ref().is_some_and(|cause| cause.severity != Severity::WrongAnswer)
            && self.violated.iter().any(|(check, _)| check == NODES_STAY_UP);
        if is_crash { Some(NODES_STAY_UP) } else { self.violated.first().map(|(check, _)| check.as_str()) }
    }

    pub fn title(&self) -> String {
        let check = self.main_check().unwrap_or_default();
        let Some(cause) = &self.cause else { return visible(&violation(check)).into_owned() };
        let has_crashed = check == NODES_STAY_UP;
        let anomalies = self.members().filter_map(|member| member.cause.as_ref()?.anomaly);
        let title = match (cause.quote(), anomalies.max()) {
            (Some(quote), _) => {
                let what = match check {
                    _ if has_crashed => "A node crashed with",
                    "assertions" => "The store reported",
                    _ => "A node logged",
                };
                format!("{what} \"{}\"{}", shorten(quote, QUOTE_COLUMNS), stall(cause))
            }
            (None, _) if has_crashed => {
                format!("A node exited without a message{}", self.circumstances(cause))
            }
            (None, Some(Anomaly::LostWrite)) => {
                format!("An acknowledged write was lost{}", self.circumstances(cause))
            }
            (None, Some(Anomaly::WrongReplica)) => {
                format!("A replica had wrong data{}", self.circumstances(cause))
            }
            (None, Some(Anomaly::StaleRead)) => {
                format!("A read returned a stale value{}", self.circumstances(cause))
            }
            (None, None) if cause.is_distinctive => violation(&cause.symptom) + &stall(cause),
            (None, None) => violation(&cause.symptom) + &self.circumstances(cause),
        };
        visible(&title).into_owned()
    }

    /// " after a kill". It is empty if the merged findings have nothing of that kind in common.
    fn circumstances(&self, own: &Cause) -> String {
        let causes = || self.members().filter_map(|member| member.cause.as_ref());
        if causes().any(Cause::is_stale_without_faults) {
            return WITHOUT_FAULTS.to_owned();
        }
        if causes().any(|cause| !cause.is_distinctive && cause.needs != own.needs) {
            let is_failover = causes().all(|cause| cause.trigger == Some(Trigger::Failover));
            return if is_failover { " after a failover".to_owned() } else { String::new() };
        }
        let named = own.needs.iter().filter(|class| own.is_proven(class) && *class != FaultClass::STALL.id);
        let phrases: Vec<String> = named.map(|class| phrase(class, own)).collect();
        match phrases.split_last() {
            None if own.needs.is_empty() => WITHOUT_FAULTS.to_owned(),
            None => stall(own),
            Some((only, [])) => format!(" after {only}{}", stall(own)),
            Some((last, others)) => format!(" after {} and {last}{}", others.join(", "), stall(own)),
        }
    }
}

/// " when a thread stalled in `commit` (kv.c:57)". It is empty unless the stall was shown to be needed.
fn stall(cause: &Cause) -> String {
    let line = cause.stalled_line.as_ref().map(|line| format!(" ({line})")).unwrap_or_default();
    match &cause.stalled_places[..] {
        _ if !cause.is_proven(FaultClass::STALL.id) => String::new(),
        [place] => format!(" when a thread stalled in `{place}`{line}"),
        _ => " when threads stalled".to_owned(),
    }
}

fn violation(check: &str) -> String {
    match VIOLATIONS.iter().find(|(name, _)| *name == check) {
        Some((_, sentence)) => (*sentence).to_owned(),
        None => format!("The store violated `{check}`"),
    }
}

fn phrase(class: &str, cause: &Cause) -> String {
    match traits::all().filter_map(|(_, traits)| traits.class).find(|known| known.id == class) {
        Some(FaultClass::NETWORK) => "a network fault".to_owned(),
        Some(FaultClass::KILL) if cause.is_after_graceful_stops => "a stop with SIGTERM".to_owned(),
        Some(known) => known.phrase.to_owned(),
        None => format!("`{class}`"),
    }
}
