//! How bad a violation is. Hunts and overviews both rank by this.
//!
//! Invariant: the severity decides which check names a finding, so a change here can change the ids in users' files.

use checker::properties::Harm;
use serde::{Deserialize, Serialize};

/// The worst comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Severity {
    /// A client has noticed it. Claims of a suite and the user's own test count as clients.
    WrongAnswer,
    ClusterDown,
    NodeDown,
    /// The nodes broke a rule of their protocol, and no client has noticed.
    BrokenRule,
}

impl Severity {
    pub fn of(harm: Harm) -> Self {
        match harm {
            Harm::LostWrite
            | Harm::WrongReplica
            | Harm::DivergedReplicas
            | Harm::DuplicateUpdate
            | Harm::StaleRead
            | Harm::WrongValue
            | Harm::WrongAnswer
            | Harm::NoProgress
            | Harm::UnmetExpectation => Severity::WrongAnswer,
            Harm::ClusterDown => Severity::ClusterDown,
            Harm::NodeDown => Severity::NodeDown,
            Harm::LostEntry
            | Harm::DivergedState
            | Harm::StuckNode
            | Harm::LoggedError
            | Harm::FailedAssertion
            | Harm::BrokenRule => Severity::BrokenRule,
        }
    }

    pub fn text(self) -> &'static str {
        match self {
            Severity::WrongAnswer => "A wrong answer or a lost write",
            Severity::ClusterDown => "The cluster stays down",
            Severity::NodeDown => "A node crashes, or cannot start",
            Severity::BrokenRule => "A rule is broken inside the store",
        }
    }
}

#[cfg(test)]
mod tests {
    use judge::harm_of;
    use suite::EvidenceSource;

    use super::*;

    #[test]
    fn only_checks_of_internal_events_are_broken_rules() {
        for check in suite::registry().checks {
            let is_internal = matches!(check.evidence, EvidenceSource::Trace(_) | EvidenceSource::Reports(_));
            let severity = if is_internal { Severity::BrokenRule } else { Severity::WrongAnswer };
            assert_eq!(Severity::of(harm_of(check.entry.name)), severity, "{}", check.entry.name);
        }
        for check in ["live", "stalls", judge::AUDIT, judge::COMMAND] {
            assert_eq!(Severity::of(harm_of(check)), Severity::WrongAnswer, "{check}");
        }
    }
}
