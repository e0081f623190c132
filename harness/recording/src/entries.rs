//! The functions that steps wait for, as in `wait: enter commit`, and the threads that stand at their entries.
//!
//! Invariant: a thread that a step has waited for stays at the entry until the faults that follow at once are in place.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use cluster::cluster::{Cluster, WatchedFunction};
use cluster::control::ClusterControl;
use cluster::stalls::FunctionEntry;
use events::moment::Moment;
use tokio::sync::mpsc::UnboundedSender;

/// A fault may need the held thread, as a graceful stop does.
const HOLD_MAX: Duration = Duration::from_secs(1);

/// A thread stands at the entry of the function of this moment.
pub(super) struct Entered(pub(super) Moment, pub(super) FunctionEntry);

#[derive(Default)]
pub(super) struct Entries {
    watched: BTreeMap<Moment, WatchedFunction>,
    held: Vec<(FunctionEntry, Instant)>,
    /// How many faults and actions have begun, and are not in place yet.
    pub(super) under_way: usize,
}

impl Entries {
    /// Watches the functions of these moments until [`Self::end`]. `Err` says why one cannot be watched.
    pub(super) fn watch<E: From<Entered> + Send + 'static>(
        &mut self,
        moments: &[Moment],
        cluster: &Cluster,
        events: &UnboundedSender<E>,
    ) -> Result<(), String> {
        let nodes = [cluster.nodes(), cluster.spares()].concat();
        for &moment in moments {
            if !self.watched.contains_key(&moment)
                && let Some(function) = moment.function()
            {
                let events = events.clone();
                let report = move |entry| drop(events.send(Entered(moment, entry).into()));
                let watched = cluster.watch_function(function, &nodes, report);
                let watched = watched
                    .map_err(|why| format!("cannot wait for `{}`: {why}", moment.name().escape_debug()))?;
                self.watched.insert(moment, watched);
            }
        }
        Ok(())
    }

    pub(super) fn hold(&mut self, entry: FunctionEntry) {
        self.held.push((entry, Instant::now()));
    }

    /// Lets the threads go on whose faults are in place.
    pub(super) fn release(&mut self) {
        self.held.retain(|(_, since)| self.under_way > 0 && since.elapsed() < HOLD_MAX);
    }

    pub(super) fn end(&mut self) {
        self.watched.clear();
        self.held.clear();
    }
}
