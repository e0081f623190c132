//! Repeats the run of a Maelstrom program that expects the node names of builds before 0.1.1.
//!
//! Invariant: a run is replaced only if the program has sent a message to a node that does not exist under the names that it got,
//! and only if its store file leaves the names open. The plan of the new run records the names that were used.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::{fs, io};

use judge::Judged;
use parking_lot::Mutex;
use report::terminal;
use rundir::plan::Plan;
use util::files::named;

/// The stores that were seen to count from `n1`, by folder and name. Their further runs get those names at once.
#[derive(Debug, Default)]
pub(super) struct NodeNames(Mutex<BTreeSet<(PathBuf, String)>>);

impl NodeNames {
    /// Carries a plan out with `run`, under the names that its program expects.
    pub(super) fn run(&self, plan: &Plan, run: &dyn Fn(&Plan) -> io::Result<Judged>) -> io::Result<Judged> {
        let store = match plan.suite.system.described.as_deref() {
            Some(store) if store.first_node_is_open => store,
            _ => return run(plan),
        };
        let key = (store.folder.clone(), store.name.clone());
        let known = || self.0.lock();
        let is_known = known().contains(&key);
        if !is_known {
            let judged = run(plan)?;
            if !store.had_wrong_node_names(&judged.directory) {
                return Ok(judged);
            }
            fs::remove_dir_all(&judged.directory).map_err(|error| named(&judged.directory, error))?;
        }
        let mut renamed = store.clone();
        let note = renamed.count_nodes_from_n1();
        if known().insert(key) {
            terminal::note(&note);
        }
        let mut plan = plan.clone();
        plan.suite.system.described = Some(Box::new(renamed));
        run(&plan)
    }
}
