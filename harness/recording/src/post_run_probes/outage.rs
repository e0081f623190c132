//! Confirms an outage on the cluster that has it: first by waiting longer, then by restarting all nodes from their files.
//!
//! A new run may never come into the same state again, so only this cluster can tell a slow recovery from a dead store.

use std::time::Duration;

use cluster::control::ClusterControl;
use cluster::running_clock::RunningInstant;
use rundir::{Nanos, Outage, OutageEnd, RunRecord};
use stores::described::Keeps;
use suite::Expect;

use super::PostRunProbes;
use crate::interventions::restart;
use crate::served::CallKind;

impl PostRunProbes<'_> {
    /// Notes an outage of writes or of reads in the record, with what has ended it.
    pub(super) async fn examine_outage(&mut self, healed: Nanos, record: &mut RunRecord) {
        // Other suites ask for an outage.
        let wants_cause = self.plan.demands.confirmed_outage && self.plan.suite.expect == Expect::Safe;
        let op = if record.recovered_after.is_none() {
            if wants_cause { self.served.stuck_write() } else { None }
        } else {
            // A node may refuse reads after a disk error until it is restarted, which is too late for the final reads.
            let has_excuse =
                self.cluster.nodes().into_iter().any(|node| self.cluster.has_met_disk_error(node));
            let must_serve_reads = self.demands_full_recovery() && !has_excuse;
            record.read_outage = if must_serve_reads { self.served.read_outage(healed) } else { None };
            if record.read_outage.is_some() { self.served.example(None, CallKind::Read) } else { None }
        };
        let Some(op) = op.cloned() else { return };
        let calls = if record.read_outage.is_some() { "read" } else { "write" };
        self.save(record);

        let (begun, limit) = (RunningInstant::now(), self.confirmation_time());
        let nodes = self.cluster.nodes();
        let waiting = self.prober.is_served(&nodes, &op, limit);
        let Some(has_helped) = self.wait.with(&format!("no {calls} succeeds: waiting longer"), waiting).await
        else {
            return;
        };
        let waited_ns = self.wait.clock.span(begun.elapsed());
        let end = if has_helped { OutageEnd::Waiting } else { OutageEnd::NotWaiting };
        // A permanent fault has ended by now, so a recovery says nothing.
        record.outage = (!has_helped || self.plan.permanent.is_none()).then_some(Outage { waited_ns, end });
        self.save(record);
        let facts = self.plan.suite.system.facts();
        let survives_restart = facts.keeps != Keeps::Nothing && !facts.has_repair;
        if has_helped || !wants_cause || !survives_restart {
            return;
        }

        let restarting = async {
            if let Err(error) = restart(&self.cluster, &nodes, Duration::ZERO).await {
                tracing::warn!("the nodes could not be restarted after the outage: {error}");
                return None;
            }
            Some(self.prober.is_served(&nodes, &op, limit).await)
        };
        if let Some(Some(has_helped)) =
            self.wait.with(&format!("no {calls} succeeds: restarting all nodes"), restarting).await
        {
            let end = if has_helped { OutageEnd::Restart } else { OutageEnd::Nothing };
            record.outage = Some(Outage { waited_ns, end });
        }
    }
}
