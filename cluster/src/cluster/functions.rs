//! Watches the functions of the nodes: the entries of a named one, and the coverage of all.
//!
//! Invariant: a name that no running program has is refused, with the names that come closest.

use std::sync::Arc;

use super::Cluster;
use super::node::NodeHost;
use crate::code;
use crate::stalls::{Armed, CoverageWatch, EntryWatch, FunctionCoverage, FunctionEntry, NodeStalls};
use stores::system::NodeId;

/// The breakpoints at the entries of a function. They are removed when this is dropped.
#[derive(Debug)]
pub struct WatchedFunction {
    watch: Arc<EntryWatch>,
    nodes: Vec<Arc<NodeStalls>>,
}

impl Drop for WatchedFunction {
    fn drop(&mut self) {
        self.nodes.iter().for_each(|node| node.end_watch(&self.watch));
    }
}

/// The coverage of a run while it goes on.
pub struct WatchedCoverage {
    watch: Arc<CoverageWatch>,
    nodes: Arc<[NodeHost]>,
}

impl WatchedCoverage {
    /// Counts the programs that are running now as those of the store. `Err` says why none of them has functions.
    pub fn note_servers(&self) -> Result<(), String> {
        let found =
            Vec::from_iter(self.nodes.iter().map(|node| node.stalls.note_servers(&processes_of(node))));
        let mut programs = found.iter().flat_map(|node| &node.programs);
        if programs.all(|program| program.is_stripped()) { Err(obstacle(&found)) } else { Ok(()) }
    }

    /// Whether any program of the nodes has had functions to watch, be it a server or a tool.
    pub fn had_breakpoints(&self) -> bool {
        self.watch.had_breakpoints()
    }

    pub fn result(&self) -> FunctionCoverage {
        self.watch.result()
    }
}

impl Cluster {
    /// Notes which functions the nodes reach, apart from those that are reached in `earlier`. Call this before the nodes start, and allow
    /// them breakpoints.
    pub fn watch_coverage(&self, earlier: FunctionCoverage) -> WatchedCoverage {
        let watch = CoverageWatch::new(earlier);
        self.nodes.iter().for_each(|node| node.stalls.cover(&watch));
        WatchedCoverage { watch, nodes: Arc::clone(&self.nodes) }
    }

    /// Hands the threads of these nodes that enter a function to `report`, which must not wait. `Err` says why that cannot work.
    pub fn watch_function(
        &self,
        name: &str,
        nodes: &[NodeId],
        report: impl Fn(FunctionEntry) + Send + Sync + 'static,
    ) -> Result<WatchedFunction, String> {
        let hosts = Vec::from_iter(self.nodes.iter().filter(|host| nodes.contains(&host.host())));
        if hosts.iter().any(|host| !host.stalls.means().breakpoints) {
            return Err("these nodes were started without breakpoints".to_owned());
        }
        let watch = EntryWatch::new(name, report);
        let found =
            Vec::from_iter(hosts.iter().map(|host| host.stalls.begin_watch(&watch, &processes_of(host))));
        let watched =
            WatchedFunction { watch, nodes: hosts.iter().map(|host| Arc::clone(&host.stalls)).collect() };
        // The programs of nodes that are down, or have not started yet, are not known.
        if found.iter().any(|node| !node.programs.is_empty() || !node.obstacles.is_empty()) {
            find(name, &found)?;
            if found.iter().all(|node| node.breakpoints == 0) {
                return Err(format!("`{}` has no entry at which a breakpoint is safe", name.escape_debug()));
            }
        }
        Ok(watched)
    }
}

pub(super) fn processes_of(node: &NodeHost) -> Vec<i32> {
    node.running().map(|process| process.members()).unwrap_or_default()
}

/// Why these nodes have no functions.
pub(super) fn obstacle(nodes: &[Armed]) -> String {
    // A wrapper script starts the store, so the last process says most.
    let last = nodes.iter().flat_map(|node| &node.obstacles).next_back();
    last.cloned().unwrap_or_else(|| "no program of the node is running".to_owned())
}

/// Makes sure that a program of these nodes has a function or a line.
pub(super) fn find(name: &str, nodes: &[Armed]) -> Result<(), String> {
    let programs = || nodes.iter().flat_map(|node| &node.programs).map(Arc::as_ref);
    let shown = name.escape_debug();
    if programs().all(|program| program.is_stripped() && program.named(name).next().is_none()) {
        return Err(format!("the function `{shown}` cannot be found: {}", obstacle(nodes)));
    }
    if programs()
        .any(|program| program.named(name).next().is_some() || !program.sites_at_line(name).is_empty())
    {
        return Ok(());
    }
    if code::is_line(name) {
        return Err(format!(
            "the program has no call or atomic operation at `{shown}`. A line needs debug information, and a file name without folders"
        ));
    }
    let closest = code::closest(programs(), name).join("`, `");
    let lack = programs()
        .find_map(code::Program::missing_names)
        .map(|lack| format!(". It {lack}"))
        .unwrap_or_default();
    Err(format!("the program has no function `{shown}`. The closest names are `{closest}`{lack}"))
}
