//! The table of all that differs between the kinds of source once they are drafts, and of the margins around a failover time.
//!
//! The scores of the gate and of `ask` depend on these values.

use stores::system::StoreFacts;

use super::Measured;
use crate::Suite;

const SECOND_NS: u64 = 1_000_000_000;
/// The time that `1 failover` stands for while none is known.
const ASSUMED_FAILOVER_NS: u64 = SECOND_NS;
/// The cluster of a suite for any store gets this many failover times to recover, and at least the time that other suites give it.
const RECOVERY_FAILOVERS: u64 = 10;
const RECOVERY_NS_MIN: u64 = 5 * SECOND_NS;
/// With `stretch`, a fault that takes the leader out lasts at least this many failovers.
pub(super) const STRETCHED_FAILOVERS: f64 = 1.5;

pub(super) struct Dialect {
    /// Election timeouts are random, so `1 failover` may stand for this many times the known time.
    margin: f64,
    /// With a shorter time, the steps would test the load of the host, and not the store.
    failover_ns_min: u64,
    /// Whether the time in the store file counts before anything is measured.
    takes_stated_failover: bool,
    /// Whether the timeouts of calls grow with the failover time.
    extends_timeouts: bool,
    /// Whether a lack of the store is no mistake of the file, and the recovery and the workload are fitted too.
    pub(super) is_for_any_store: bool,
    /// Whether everything is measured first, whatever the steps ask for.
    pub(super) needs_everything: bool,
    pub(super) text: RunText,
}

/// What a run keeps as `suite.yaml`, if conditions or failover times have changed its steps.
#[derive(Clone, Copy)]
pub(super) enum RunText {
    Written,
    /// The fitted cell as a suite of its own, which `shrink` and `replay` can read. The steps keep the lines of the written file.
    Fitted,
    /// The fitted cell, whose lines the steps have.
    FittedWithItsLines,
}

pub(super) const SUITE: Dialect = Dialect {
    margin: 1.0,
    failover_ns_min: SECOND_NS,
    takes_stated_failover: true,
    extends_timeouts: false,
    is_for_any_store: false,
    needs_everything: false,
    text: RunText::Fitted,
};

pub(super) const PORTABLE: Dialect =
    Dialect { extends_timeouts: true, is_for_any_store: true, text: RunText::Written, ..SUITE };

pub(super) const RULES: Dialect = Dialect {
    margin: 1.3,
    failover_ns_min: 300_000_000,
    takes_stated_failover: false,
    extends_timeouts: false,
    is_for_any_store: true,
    needs_everything: true,
    text: RunText::FittedWithItsLines,
};

impl Dialect {
    /// The time that `1 failover` stands for.
    pub(super) fn failover_ns(&self, measured: &Measured, store: &StoreFacts) -> u64 {
        let known = measured.failover_ns.or(store.failover_ns.filter(|_| self.takes_stated_failover));
        known.map_or(ASSUMED_FAILOVER_NS, |ns| ((ns as f64 * self.margin) as u64).max(self.failover_ns_min))
    }

    /// Gives the recovery and the calls of a suite for any store the time that this store needs.
    pub(super) fn add_margins(&self, suite: &mut Suite, failover_ns: u64) {
        if self.is_for_any_store {
            suite.quiesce_ns = suite.quiesce_ns.max(recovery_ns(failover_ns));
            suite.fit_workload();
        }
        if self.extends_timeouts {
            suite.fit_timeouts(failover_ns);
        }
    }
}

/// The least time that a cluster gets to recover, even if its store file promises less.
pub(super) fn recovery_ns(failover_ns: u64) -> u64 {
    failover_ns.saturating_mul(RECOVERY_FAILOVERS).max(RECOVERY_NS_MIN)
}
