//! Faults that wait for moments, or for the steps before them. Pure, in virtual time.
//!
//! Invariant: no wait blocks a run. If its moment does not come in time, the next step follows, and the actor stays the same.
//! All times count from the start of the fault phase.

use std::collections::{BTreeMap, VecDeque};

use events::moment::Moment;
use rundir::Nanos;
use stores::system::NodeId;
use suite::WritesStep;

use super::FaultTime;

/// One step on the way to a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cue {
    Delay(Nanos),
    /// Waits for a moment, whose node becomes the actor.
    Wait(Moment),
    /// Waits for a moment, and keeps the actor.
    After(Moment),
    Fault(FaultTime),
    /// Ends the fault of this number.
    Heal(u64),
    /// Waits until the event loop has carried the step out. The step has its own timeout.
    Writes(WritesStep),
}

impl Cue {
    fn moment(self) -> Option<Moment> {
        match self {
            Cue::Wait(moment) | Cue::After(moment) => Some(moment),
            _ => None,
        }
    }
}

/// What is due at one instant.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Due {
    /// Each with the actor that aims it.
    pub(super) faults: Vec<(FaultTime, Option<NodeId>)>,
    /// The numbers of the faults that end.
    pub(super) healed: Vec<u64>,
}

/// Cues that follow one another.
#[derive(Debug)]
struct Chain {
    cues: VecDeque<Cue>,
    /// When the first cue began.
    since: Nanos,
    actor: Option<NodeId>,
}

#[derive(Debug, Default)]
pub struct Cues {
    /// The chains that have not begun, the next one first.
    later: VecDeque<Chain>,
    open: Vec<Chain>,
    within: Nanos,
    has_steps: bool,
    /// How often a step has waited for each moment in vain.
    pub(super) missed: BTreeMap<Moment, u64>,
    pub(super) permanent: Option<u64>,
    /// Whether a fault ends soon after the store has got over it.
    pub(super) ends_early: bool,
}

impl Cues {
    /// No cues yet. A wait takes `within` at most. `permanent` is the fault that stays during recovery.
    pub fn new(within: Nanos, permanent: Option<u64>) -> Self {
        Self { within, permanent, ..Self::default() }
    }

    /// Lets the fault phase consist of these steps.
    pub fn set_steps(&mut self, cues: VecDeque<Cue>) {
        self.has_steps = true;
        self.open = vec![Chain { cues, since: 0, actor: None }];
    }

    /// Adds a fault that waits for a moment once it is due. Add faults in the order of their times.
    pub fn add(&mut self, moment: Moment, fault: FaultTime) {
        self.later.push_back(Chain {
            cues: [Cue::Wait(moment), Cue::Fault(fault)].into(),
            since: fault.at,
            actor: None,
        });
    }

    /// Whether any cue is left.
    pub fn is_pending(&self) -> bool {
        !self.open.is_empty() || !self.later.is_empty()
    }

    pub(super) fn steps_are_done(&self) -> bool {
        self.has_steps && !self.is_pending()
    }

    pub(super) fn awaited(&self) -> impl Iterator<Item = Moment> {
        self.open.iter().filter_map(Chain::awaited)
    }

    /// Takes note of a moment. The next cue counts from `at`, because the news may be late.
    pub(super) fn happened(&mut self, moment: Moment, actor: NodeId, at: Nanos) {
        // A step of writes may itself bring about the hold that the next step waits for.
        for chain in self.open.iter_mut().filter(|_| moment == Moment::Held) {
            if let (Some(Cue::Writes(_)), Some(Cue::After(Moment::Held))) =
                (chain.cues.front(), chain.cues.get(1))
            {
                chain.cues.remove(1);
            }
        }
        for chain in self.open.iter_mut().filter(|chain| chain.awaited() == Some(moment) && at >= chain.since)
        {
            chain.since = at;
            if let Some(Cue::Wait(_)) = chain.cues.pop_front() {
                chain.actor = Some(actor);
            }
        }
    }

    /// The step of writes whose turn it is, with the actor.
    pub(super) fn writes(&self) -> Option<(WritesStep, Option<NodeId>)> {
        self.open.iter().find_map(|chain| match chain.cues.front()? {
            Cue::Writes(step) => Some((*step, chain.actor)),
            _ => None,
        })
    }

    /// Goes on after that step.
    pub(super) fn writes_have_ended(&mut self, now: Nanos) {
        for chain in &mut self.open {
            if chain.cues.pop_front_if(|cue| matches!(cue, Cue::Writes(_))).is_some() {
                chain.since = now;
            }
        }
    }

    pub(super) fn due(&mut self, now: Nanos) -> Due {
        let begun = self.later.partition_point(|chain| chain.since <= now);
        self.open.extend(self.later.drain(..begun));
        let mut due = Due::default();
        for chain in &mut self.open {
            while chain.end(self.within).is_some_and(|end| end <= now) {
                match chain.cues.pop_front() {
                    Some(Cue::Fault(fault)) => due.faults.push((fault, chain.actor)),
                    Some(Cue::Heal(id)) => due.healed.push(id),
                    wait => {
                        chain.since = now;
                        if let Some(moment) = wait.and_then(Cue::moment).filter(|_| self.has_steps) {
                            *self.missed.entry(moment).or_default() += 1;
                        }
                    }
                }
            }
        }
        self.open.retain(|chain| !chain.cues.is_empty());
        due
    }

    pub(super) fn next_due(&self) -> Option<Nanos> {
        self.open
            .iter()
            .filter_map(|chain| chain.end(self.within))
            .chain(self.later.front().map(|chain| chain.since))
            .min()
    }
}

impl Chain {
    fn awaited(&self) -> Option<Moment> {
        self.cues.front()?.moment()
    }

    /// When its first cue is over at the latest.
    fn end(&self, within: Nanos) -> Option<Nanos> {
        Some(self.since.saturating_add(match self.cues.front()? {
            Cue::Delay(ns) => *ns,
            Cue::Wait(_) | Cue::After(_) => within,
            Cue::Fault(_) | Cue::Heal(_) => 0,
            Cue::Writes(_) => return None,
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FAULT: FaultTime = FaultTime { id: 0, at: 50, lasts: 5 };

    #[test]
    fn a_fault_waits_for_a_moment_after_its_time() {
        let mut cues = Cues::new(100, None);
        cues.add(Moment::Vote, FAULT);
        assert_eq!((cues.due(60).faults, cues.next_due()), (vec![], Some(150)));
        cues.happened(Moment::Vote, NodeId(1), 49);
        cues.happened(Moment::Elected, NodeId(2), 61);
        assert_eq!(cues.due(62).faults, []);
        cues.happened(Moment::Vote, NodeId(3), 63);
        assert_eq!(cues.due(64).faults, [(FAULT, Some(NodeId(3)))]);
        assert!(!cues.steps_are_done(), "a mix lasts for its whole duration");
    }

    #[test]
    fn steps_go_on_with_the_old_actor_if_a_moment_does_not_come() {
        let mut cues = Cues::new(100, None);
        cues.set_steps(
            [Cue::Wait(Moment::Leader), Cue::Wait(Moment::Vote), Cue::Delay(7), Cue::Fault(FAULT)].into(),
        );
        cues.happened(Moment::Leader, NodeId(2), 10);
        assert_eq!((cues.due(110).faults, cues.next_due()), (vec![], Some(117)));
        assert_eq!(cues.due(117).faults, [(FAULT, Some(NodeId(2)))]);
        assert!(cues.steps_are_done());
        assert_eq!(cues.missed, [(Moment::Vote, 1)].into());
    }

    #[test]
    fn a_hold_during_a_step_of_writes_is_not_awaited_after_it() {
        let mut cues = Cues::new(100, None);
        let fill = WritesStep::Fill { writes: 9, within_ns: 1000 };
        cues.set_steps([Cue::Writes(fill), Cue::After(Moment::Held), Cue::Fault(FAULT)].into());
        cues.happened(Moment::Held, NodeId(2), 10);
        assert_eq!(cues.due(20), Due::default());
        cues.writes_have_ended(30);
        assert_eq!(cues.due(30).faults, [(FAULT, None)]);
    }

    #[test]
    fn after_keeps_the_actor_and_a_healing_takes_no_time() {
        let mut cues = Cues::new(100, None);
        cues.set_steps(
            [Cue::Wait(Moment::Leader), Cue::After(Moment::Elected), Cue::Heal(7), Cue::Fault(FAULT)].into(),
        );
        cues.happened(Moment::Leader, NodeId(2), 10);
        assert_eq!(cues.due(20), Due::default());
        cues.happened(Moment::Elected, NodeId(3), 30);
        assert_eq!(cues.due(30), Due { faults: vec![(FAULT, Some(NodeId(2)))], healed: vec![7] });
    }
}
