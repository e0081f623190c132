//! The episodes that begin with an older version of the store.

use stores::system::NodeId;
use stores::version::{OLD, Version};
use suite::Suite;
use util::exit::Failure;

use crate::subject::{FaultSource, Subject};

impl Subject {
    /// Lets each episode begin with this older version, and upgrade its nodes one by one. Without it, only the episodes about an
    /// upgrade begin with the version that the store file names.
    pub fn upgrade_from(&mut self, arguments: &[String]) -> Result<(), Failure> {
        if self.faults != FaultSource::Patterns {
            return Err(Failure::usage(
                "--upgrade-from is for a store. A suite has its own `programs`, and the fault `upgrade`",
            ));
        }
        self.store.registry.upgrade_from(&self.store.word, arguments).map_err(Failure::usage)?;
        let old = self.old_version().cloned();
        let old =
            old.ok_or_else(|| Failure::usage("--upgrade-from names the version that the store has anyway"))?;
        for base in &mut self.bases {
            base.system.programs.insert(OLD.to_owned(), old.clone());
        }
        Ok(())
    }

    /// Whether every episode has an upgrade.
    pub fn upgrades(&self) -> bool {
        self.faults == FaultSource::Patterns && !self.suite().system.programs.is_empty()
    }

    /// The version from which episodes upgrade the store.
    pub fn old_version(&self) -> Option<&Version> {
        let old = self.store.registry.system(&self.store.word)?.old_version.as_ref()?;
        (self.faults == FaultSource::Patterns && !self.suite().system.is_own_version(old)).then_some(old)
    }

    /// A suite that needs every version that an episode may run.
    pub fn suite_with_all_versions(&self) -> Suite {
        let mut suite = self.suite().clone();
        if !self.without.iter().any(|name| name == "upgrade") {
            self.begin_with_old_version(&mut suite);
        }
        suite
    }

    /// Returns the nodes that the old version changes.
    pub(super) fn begin_with_old_version(&self, suite: &mut Suite) -> Vec<NodeId> {
        let Some(old) = self.old_version() else { return Vec::new() };
        let nodes = suite.system.nodes_with(old);
        suite.system.programs.insert(OLD.to_owned(), old.clone());
        suite.system.program = nodes.iter().map(|node| (*node, OLD.to_owned())).collect();
        nodes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::episode::{self, Guide};
    use crate::options::SearchOptions;
    use crate::topic::MIXED_VERSIONS;

    #[test]
    fn an_old_node_gets_two_chances_to_succeed_a_new_leader() {
        let etcd = Subject::from_store("etcd-gateway", &[], &suite::registry()).unwrap();
        let mut etcd = Subject { failover_ns: 1_000_000_000, fails_over: true, ..etcd };
        etcd.fix_nodes(5);
        etcd.upgrade_from(&["pre-vote=false".to_owned()]).unwrap();
        let guide = Guide { topic: Some(&MIXED_VERSIONS), ..Guide::default() };
        let episode = episode::draw(&etcd, 1, &guide, &SearchOptions::TUNED).unwrap().unwrap();
        let plan = episode.suite.faults.unwrap();
        let count = |fault: &str| plan.uses().filter(|used| used.fault == fault).count();
        assert_eq!((count("kill"), count("connections")), (6, 2), "{}", episode.text);
        assert!(count("upgrade") >= 3 && episode.suite.system.program.len() == 5, "{}", episode.text);
    }
}
