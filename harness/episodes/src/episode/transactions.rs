//! Draws the load of an episode whose clients run transactions.
//!
//! Invariant: the check `isolation` of an episode demands no more than the store promises for the load that was drawn.

use checker::params::Param;
use checker::properties::names::ISOLATION;
use stores::isolation::{Reads, TransactionOptions};
use suite::{FaultPlan, FaultStep};

use super::Draft;
use crate::subject::is_of_transactions;

/// A database has separate code for the first versions of a row, and only a short life of its keys gets many conflicts there.
const OPS_PER_KEY: [u64; 4] = [12, 12, 32, 100];
const READ_ONLY_SHARES: [f64; 4] = [0.0, 0.0, 0.2, 0.6];
/// The longest pause between two statements, in wall-clock time.
const PAUSES_NS: [u64; 4] = [0, 0, 2_000_000, 10_000_000];
/// The share of the episodes that read at replicas, although the store file does not.
const REPLICA_SHARE: f64 = 0.15;

/// The load and the length of an episode without faults, in wall-clock time.
const CONTENTION_CLIENTS: usize = 10;
const CONTENTION_RATE: f64 = 1000.0;
const CONTENTION_NS: u64 = 10_000_000_000;

impl Draft<'_> {
    /// Draws the settings of `transactions` and of `bank`. Other workloads stay as they are.
    pub(super) fn draw_transactions(&mut self) {
        if !is_of_transactions(&self.suite) {
            return;
        }
        let mut drawn = vec![
            ("ops-per-key", Param::Count(self.pick(&OPS_PER_KEY))),
            ("read-only", Param::Number(self.pick(&READ_ONLY_SHARES))),
        ];
        // A varied setting may have changed them.
        let facts = self.suite.system.facts();
        if let Some(sql) = &facts.sql {
            drawn.push(("pause", Param::Duration(self.pick(&PAUSES_NS))));
            if sql.reads == Reads::Primary
                && facts.serving(self.suite.system.nodes).len() > 1
                && self.chance(REPLICA_SHARE)
            {
                drawn.push(("reads", Param::Text("replica".to_owned())));
            }
        }
        let settings = &mut self.suite.workload.settings;
        for (name, value) in drawn {
            settings.0.entry(name.to_owned()).and_modify(|own| *own = value);
        }
        let options = TransactionOptions::of(settings);
        let reads = options.reads.or(facts.sql.as_ref().map(|sql| sql.reads));
        if reads == Some(Reads::Replica)
            && let Some(promise) = facts.promised_isolation(options, self.suite.system.nodes)
            && let Some(check) = self.suite.checks.iter_mut().find(|used| used.check == ISOLATION)
        {
            check.settings.0.insert("level".to_owned(), Param::Text(promise));
        }
    }

    /// Plans an episode without faults, with as many transactions as the store file allows, all on one group of keys at a time.
    pub(crate) fn of_contention(&mut self) -> FaultPlan {
        let (limits, speed) = (self.facts.limits, self.suite.system.speed);
        let workload = &mut self.suite.workload;
        workload.clients = CONTENTION_CLIENTS.min(limits.clients.unwrap_or(usize::MAX));
        let rate = CONTENTION_RATE.min(limits.rate().unwrap_or(f64::INFINITY));
        workload.rate = Some((rate / f64::from(speed)).ceil());
        workload.settings.0.insert("keys".to_owned(), Param::Count(1));
        self.suite.duration_ns = CONTENTION_NS * u64::from(speed);
        FaultPlan::of_steps(vec![FaultStep::Delay(self.suite.duration_ns)])
    }
}
