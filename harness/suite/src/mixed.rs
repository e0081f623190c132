//! The further workloads of a suite, which `also` names.

use checker::history::Key;
use checker::params::Params;

use crate::model::WorkloadUse;

impl WorkloadUse {
    /// Each workload with its settings, the first one first.
    pub fn parts(&self) -> impl Iterator<Item = (&str, &Params)> {
        let further = self.also.iter().map(|(kind, settings)| (kind.as_str(), settings));
        [(self.kind.as_str(), &self.settings)].into_iter().chain(further)
    }

    pub fn kinds(&self) -> impl Iterator<Item = &str> {
        self.parts().map(|(kind, _)| kind)
    }

    /// The workload that has this key.
    pub fn kind_of(&self, key: &Key) -> &str {
        self.kinds().nth(workloads::owner(self.kinds(), key)).unwrap_or(&self.kind)
    }

    /// The workloads whose calls a check judges: those that have it by default, or else those that allow it.
    /// So `linearizable` does not demand a FIFO order of a queue that runs beside registers.
    pub fn judged_by(&self, check: &str) -> Vec<&str> {
        let with = |checks_of: fn(&workloads::WorkloadKind) -> &[&str]| {
            let has =
                |kind: &&str| workloads::find(kind).is_some_and(|kind| checks_of(kind).contains(&check));
            Vec::from_iter(self.kinds().filter(has))
        };
        let by_default = with(|kind| kind.checks);
        if by_default.is_empty() { with(|kind| kind.optional_checks) } else { by_default }
    }
}
