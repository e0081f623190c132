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

    /// The workloads whose calls a check judges.
    pub fn judged_by(&self, check: &str) -> Vec<&'static str> {
        workloads::judged_by(self.kinds(), check)
    }
}
