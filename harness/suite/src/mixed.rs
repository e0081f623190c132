//! The further workloads of a suite, which `also` names.

use checker::history::Key;
use checker::params::Params;

use crate::model::WorkloadUse;

/// Whether a check judges the calls of this kind of workload.
pub fn judges(check: &str, kind: &str) -> bool {
    workloads::find(kind).is_some_and(|kind| [kind.checks, kind.optional_checks].concat().contains(&check))
}

impl WorkloadUse {
    /// Each workload with its settings, the first one first.
    pub fn parts(&self) -> impl Iterator<Item = (&str, &Params)> {
        let further = self.also.iter().map(|(kind, settings)| (kind.as_str(), settings));
        [(self.kind.as_str(), &self.settings)].into_iter().chain(further)
    }

    pub fn kinds(&self) -> impl Iterator<Item = &str> {
        self.parts().map(|(kind, _)| kind)
    }

    /// Whether a check is about the calls on this key.
    pub fn is_judged_by(&self, check: &str, key: &Key) -> bool {
        self.kinds().nth(workloads::owner(self.kinds(), key)).is_some_and(|kind| judges(check, kind))
    }
}
