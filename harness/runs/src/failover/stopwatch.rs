//! The rule by which every command reads the failover time from a run of [`super::sample::suite`].
//!
//! That suite takes the leader out, waits until another node leads, and heals the fault. So the failover has lasted as long as the
//! fault. The run reports both ends of the fault at once, and a hunt need not wait for the end of the run.

use rundir::{Phase, RunEvent};

/// A run is given up if the store acknowledges writes for this much real time, and no node says that it leads.
const LEADERLESS_NS_MAX: u64 = 5_000_000_000;
/// A fault that has lasted this share of the timeout was ended by it. The wait begins a little before the fault is reported.
const TIMED_OUT_SHARE: f64 = 0.9;

/// Why a sample has no time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoFailover {
    /// No node reported that it leads, so the run was ended early.
    NoLeader,
    /// No other node took over in time.
    NoSuccessor,
    /// The harness failed, or the host lacks something. The verdict says which.
    NoRun,
}

/// Follows the events of a run. All times are by the clock of that run.
#[derive(Clone, Debug, Default)]
pub struct Stopwatch {
    /// When the phase of the faults began. `None` in the other phases.
    faults_began: Option<u64>,
    /// For how long that phase has gone on without a leader.
    leaderless_ns: u64,
    has_had_leader: bool,
    injected_at: Option<u64>,
    healed_at: Option<u64>,
}

impl Stopwatch {
    pub fn note(&mut self, event: &RunEvent) {
        match (event, self.faults_began) {
            (RunEvent::Phase { at, phase }, _) => {
                self.faults_began = (*phase == Phase::Faults).then_some(*at)
            }
            (RunEvent::Progress { leader: Some(_), .. }, _) => self.has_had_leader = true,
            (RunEvent::Progress { at, .. }, Some(began)) => self.leaderless_ns = at.saturating_sub(began),
            (RunEvent::Fault { at, .. }, Some(_)) if self.injected_at.is_none() => {
                self.injected_at = Some(*at)
            }
            (RunEvent::Fault { at, .. }, Some(_)) if self.healed_at.is_none() => self.healed_at = Some(*at),
            _ => {}
        }
    }

    /// Whether the fault will never come, because it waits for a leader and no node says that it leads.
    pub fn lacks_leader(&self, speed: u32) -> bool {
        let is_waiting = !self.has_had_leader && self.injected_at.is_none();
        is_waiting && self.leaderless_ns >= LEADERLESS_NS_MAX * u64::from(speed)
    }

    /// The failover time, once the fault has ended. `timeout_ns` is the longest wait of the suite.
    pub fn failover_ns(&self, timeout_ns: u64) -> Option<Result<u64, NoFailover>> {
        let lasted_ns = self.healed_at?.saturating_sub(self.injected_at?);
        let has_timed_out = lasted_ns as f64 >= TIMED_OUT_SHARE * timeout_ns as f64;
        Some(if has_timed_out { Err(NoFailover::NoSuccessor) } else { Ok(lasted_ns) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    fn after(events: &[RunEvent]) -> Stopwatch {
        let mut stopwatch = Stopwatch::default();
        stopwatch.note(&RunEvent::Phase { at: SECOND, phase: Phase::Faults });
        for event in events {
            stopwatch.note(event);
        }
        stopwatch
    }

    fn fault(second: u64) -> RunEvent {
        RunEvent::Fault { at: second * SECOND, text: String::new() }
    }

    fn progress(second: u64, leader: Option<&str>) -> RunEvent {
        let (calls, active) = Default::default();
        RunEvent::Progress { at: second * SECOND, calls, leader: leader.map(str::to_owned), active }
    }

    #[test]
    fn the_failover_lasts_as_long_as_the_first_fault_unless_the_timeout_has_ended_it() {
        let failover = |events: &[RunEvent]| after(events).failover_ns(10 * SECOND);
        assert_eq!(failover(&[fault(2)]), None);
        assert_eq!(failover(&[fault(2), fault(5), fault(6)]), Some(Ok(3 * SECOND)));
        assert_eq!(failover(&[fault(2), fault(12)]), Some(Err(NoFailover::NoSuccessor)));
        let healing = RunEvent::Phase { at: 3 * SECOND, phase: Phase::Healing };
        assert_eq!(failover(&[fault(2), healing, fault(3)]), None, "the run was cut short");
    }

    #[test]
    fn a_run_is_given_up_only_if_it_has_never_had_a_leader() {
        assert!(!after(&[progress(5, None)]).lacks_leader(1));
        assert!(after(&[progress(6, None)]).lacks_leader(1));
        assert!(!after(&[progress(6, None)]).lacks_leader(2));
        assert!(!after(&[progress(2, Some("n1")), progress(9, None)]).lacks_leader(1));
        assert!(!after(&[fault(2), progress(9, None)]).lacks_leader(1));
    }
}
