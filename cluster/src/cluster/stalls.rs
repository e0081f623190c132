//! Begins and ends the stalls of threads on several nodes, and sums up what came of them.
//!
//! Invariant: a fault whose places are not all there changes nothing, and says which names come closest.

use std::sync::Arc;

use parking_lot::MutexGuard;
use stores::error::ControlError;

use super::{Cluster, functions};
use crate::clock::NodeClock;
use crate::stalls::{Armed, NodeStalls, Stall, StallMeans, StalledPlace, Stalling};
use crate::tracer;

impl Cluster {
    /// Lets faults stall the threads of the nodes by these means. Call this once, before the nodes start.
    pub fn allow_stalls(&self, means: StallMeans) {
        // Under the filter, a node could not even start without its tracer. Clocks need the same of the host.
        let system_calls = means.system_calls && !tracer::is_switched_off() && NodeClock::trial().is_ok();
        self.nodes.iter().for_each(|node| node.stalls.allow(StallMeans { system_calls, ..means }));
    }

    /// The places at which threads have been stalled. A place comes once for each fault.
    pub fn stalled_places(&self) -> Vec<StalledPlace> {
        self.stallings().iter().flat_map(|stalling| stalling.stalled()).collect()
    }

    /// Whether a fault has had breakpoints in a file that names only its exported functions.
    pub fn has_stalls_in_stripped_file(&self) -> bool {
        self.stallings().iter().any(|stalling| stalling.is_in_stripped_file())
    }

    /// Says which node may have failed because of a breakpoint, and what to do. Such a run proves nothing about the store.
    pub fn breakpoint_doubt(&self) -> Option<String> {
        self.nodes.iter().find_map(|node| node.stalls.doubt())
    }

    pub(super) async fn begin_stalling(&self, stall: &Stall) -> Result<String, ControlError> {
        let mut nodes: Vec<(Arc<NodeStalls>, Vec<i32>)> = Vec::new();
        for id in &stall.nodes {
            let node = self.node(*id)?;
            nodes.push((Arc::clone(&node.stalls), functions::processes_of(node)));
        }
        let means = nodes.first().map(|(node, _)| node.means()).unwrap_or_default();
        let stalling = Stalling::new(stall.clone());
        self.stallings().push(Arc::clone(&stalling));
        let begun = Arc::clone(&stalling);
        let begin =
            move || Vec::from_iter(nodes.iter().map(|(node, processes)| node.begin(&begun, processes)));
        let armed =
            tokio::task::spawn_blocking(Box::new(begin) as Box<dyn FnOnce() -> Vec<Armed> + Send>).await;
        let proof = proof(&stalling, means, &armed.map_err(|error| ControlError::Failed(error.to_string()))?);
        proof.map_err(|why| {
            self.end_stalling(stall);
            ControlError::Unsupported(why)
        })
    }

    pub(super) fn end_stalling(&self, stall: &Stall) {
        for stalling in self.stallings().iter().filter(|stalling| stalling.stall == *stall) {
            self.nodes.iter().for_each(|node| node.stalls.end(stalling));
            stalling.forget_sites();
        }
    }

    pub(super) fn stalled_by(&self, stall: &Stall) -> Vec<StalledPlace> {
        let stallings = self.stallings();
        stallings
            .iter()
            .rfind(|stalling| stalling.stall == *stall)
            .map(|stalling| stalling.stalled())
            .unwrap_or_default()
    }

    fn stallings(&self) -> MutexGuard<'_, Vec<Arc<Stalling>>> {
        self.stallings.lock()
    }
}

/// What is in place, or why the fault cannot work.
fn proof(stalling: &Stalling, means: StallMeans, nodes: &[Armed]) -> Result<String, String> {
    let obstacle = || functions::obstacle(nodes);
    stalling.functions().try_for_each(|name| functions::find(name, nodes))?;
    let places = &stalling.stall.places;
    let names_calls = stalling.functions().count() < places.len();
    let breakpoints: usize = nodes.iter().map(|node| node.breakpoints).sum();
    let at_calls = "the tracer sees the system calls";
    match breakpoints {
        _ if names_calls && !means.system_calls => {
            Err("system calls need the tracer, which needs ptrace and seccomp".to_owned())
        }
        0 if stalling.functions().next().is_some() => {
            Err("no breakpoint could be set in these functions".to_owned())
        }
        0 if !means.system_calls => Err(obstacle()),
        0 if names_calls => Ok(at_calls.to_owned()),
        0 => Ok(format!("{at_calls}, because {}", obstacle())),
        _ if names_calls => Ok(format!("{breakpoints} breakpoints are set, and {at_calls}")),
        _ => Ok(format!("{breakpoints} breakpoints are set")),
    }
}
