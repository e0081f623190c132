//! Decides when the nodes are asked about themselves. Each round costs the harness and every node some processor time.
//!
//! Invariant: before a fault chooses its target, the usual pace has returned for at least [`TIMEOUT`].

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rundir::Nanos;
use stores::system::NodeId;
use suite::Suite;

use super::clock::RunClock;

/// The usual timeout of a status request.
const TIMEOUT: Duration = Duration::from_millis(300);
/// The usual time between two rounds, by the clock of the nodes.
pub(super) const USUAL: Duration = Duration::from_millis(100);
/// The lower limit, in real time, of the usual interval between two rounds of status requests. A fast clock
/// does not make a node answer sooner.
const USUAL_MIN: Duration = Duration::from_millis(60);
/// The time between two rounds while the run waits for a change.
const OFTEN: Duration = Duration::from_millis(20);
/// The time between two rounds while only the progress line shows the views.
const SELDOM: Duration = Duration::from_millis(300);

/// The pause between two questions to a node that a step waits for is this fraction of the wait so far, up to [`OFTEN`].
const PAUSE_DIVISOR: u64 = 100;

/// The need of a run for the views of its nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Need {
    /// The run waits for a change in them.
    Waiting,
    /// A decision may depend on them at any time.
    Always,
    /// No decision depends on them before this time.
    From(Nanos),
}

/// The timeout of a status request in this suite. A store that may be slow gets as long as for a call, or it
/// would never report its leader. Scenarios keep the short timeout, because their steps also wait for nodes
/// to stop answering.
pub(super) fn timeout(suite: &Suite) -> Duration {
    let may_be_slow = suite.system.facts().may_be_slow && suite.script.is_none();
    if may_be_slow { suite.op_timeout().max(TIMEOUT) } else { TIMEOUT }
}

/// How long a view must count at least. Its age counts from the question, and a slow node takes as long again for the next answer.
pub(super) fn lifetime(timeout: Duration) -> Duration {
    if timeout > TIMEOUT { 2 * timeout } else { TIMEOUT }
}

/// The time of the round after the one at `last`.
pub(super) fn next(clock: &RunClock, last: Nanos, need: Need) -> Nanos {
    let after = |pause| last + clock.span(pause);
    let usual = after(USUAL_MIN.max(USUAL / clock.speed()));
    match need {
        Need::Waiting => after(OFTEN),
        Need::Always => usual,
        Need::From(time) => time.saturating_sub(clock.span(TIMEOUT)).clamp(usual, after(SELDOM)),
    }
}

/// The nodes that steps are waiting for. They are asked without a pause at first, because most waits are short and the next step
/// must follow at once. A long wait would otherwise send a store hundreds of requests a second.
pub(super) struct AwaitedNodes {
    /// The bundled node answers cheaply, and its scenarios wait for states that last a millisecond.
    slows_down: bool,
    waits: BTreeMap<NodeId, Wait>,
}

struct Wait {
    since: Nanos,
    next_question: Nanos,
}

impl AwaitedNodes {
    pub(super) fn new(suite: &Suite) -> Self {
        Self { slows_down: suite.system.facts().may_be_slow, waits: BTreeMap::new() }
    }

    /// The nodes in `awaited` that are due to be asked for their status now.
    pub(super) fn due(
        &mut self,
        clock: &RunClock,
        now: Nanos,
        mut awaited: BTreeSet<NodeId>,
    ) -> BTreeSet<NodeId> {
        if !self.slows_down {
            return awaited;
        }
        self.waits.retain(|node, _| awaited.contains(node));
        awaited.retain(|node| {
            let wait = self.waits.entry(*node).or_insert(Wait { since: now, next_question: now });
            let is_due = now >= wait.next_question;
            if is_due {
                wait.next_question = now + clock.span(OFTEN).min((now - wait.since) / PAUSE_DIVISOR);
            }
            is_due
        });
        awaited
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Nanos = 1_000_000;

    /// The first rounds after one at 0, in ms of the run.
    fn rounds<const N: usize>(speed: u32, need: Need) -> [Nanos; N] {
        let clock = RunClock::start(speed);
        let mut last = 0;
        std::array::from_fn(|_| {
            last = next(&clock, last, need);
            last / MS
        })
    }

    #[test]
    fn the_usual_pace_returns_in_time_for_a_fault() {
        assert_eq!(rounds(1, Need::From(1050 * MS)), [300, 600, 750, 850, 950, 1050]);
        assert_eq!(rounds(1, Need::From(200 * MS)), [100, 200]);
        // A node answers no sooner because its clock is fast.
        assert_eq!(rounds(4, Need::From(3000 * MS)), [1200, 1800, 2040, 2280]);
    }

    #[test]
    fn a_long_wait_asks_less_often_and_a_new_one_at_once() {
        let clock = RunClock::start(1);
        let mut nodes = AwaitedNodes { slows_down: true, waits: BTreeMap::new() };
        let mut questions = |span: std::ops::Range<u64>, awaited: &[NodeId]| {
            span.map(|ms| nodes.due(&clock, ms * MS, awaited.iter().copied().collect()).len()).sum::<usize>()
        };
        assert_eq!(questions(0..100, &[NodeId(1)]), 100);
        assert_eq!(questions(5000..6000, &[NodeId(1)]), 50);
        assert_eq!(questions(6000..6001, &[]), 0);
        assert_eq!(questions(6001..6011, &[NodeId(1)]), 10);
    }

    #[test]
    fn a_fast_clock_does_not_flood_the_nodes() {
        assert_eq!(rounds(1, Need::Waiting), [20, 40]);
        assert_eq!(rounds(4, Need::Always), [240, 480]);
        assert_eq!(rounds(10, Need::Always), [600, 1200]);
    }
}
