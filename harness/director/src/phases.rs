//! The order of a run's phases, and which faults are due in the fault phase.

use std::collections::BTreeMap;
use std::ops::Range;

use events::moment::Moment;
use rundir::{Nanos, Phase};

use super::freezes::{Freezes, postponed};
use super::{DirectorCommand, DirectorSettings, FaultTime};

/// The meaning of an interruption in the current phase.
pub(super) enum Interruption {
    /// Faults may be in force: undo them.
    Heal,
    /// Nothing to undo.
    Stop,
    /// The run is already ending.
    AlreadyEnding,
}

pub(super) struct Phases {
    phase: Phase,
    since: Nanos,
    freezes: Freezes,
    interrupted: bool,
    /// Acknowledged calls, and among them writes, since the phase began.
    acknowledged: u64,
    acknowledged_writes: u64,
    /// Faults not yet asked for, the next one last.
    pending: Vec<FaultTime>,
    /// How long each fault lasts that was asked for and is not yet known to be in force.
    asked: BTreeMap<u64, Nanos>,
    /// When each fault in force has to end.
    ends: BTreeMap<u64, Nanos>,
    /// The faults from which the store has not recovered yet, each with its start time and whether a leader
    /// has been elected since.
    unanswered: BTreeMap<u64, (Nanos, bool)>,
}

impl Phases {
    pub(super) fn new(settings: &DirectorSettings) -> Self {
        let mut pending = settings.faults.clone();
        pending.sort_by_key(|fault| std::cmp::Reverse((fault.at, fault.id)));
        Self {
            phase: Phase::Starting,
            since: 0,
            freezes: Freezes::default(),
            interrupted: false,
            acknowledged: 0,
            acknowledged_writes: 0,
            pending,
            asked: BTreeMap::new(),
            ends: BTreeMap::new(),
            unanswered: BTreeMap::new(),
        }
    }

    pub(super) fn phase(&self) -> Phase {
        self.phase
    }

    pub(super) fn interrupted(&self) -> bool {
        self.interrupted
    }

    pub(super) fn enter(&mut self, now: Nanos, phase: Phase) {
        debug_assert!(phase > self.phase, "phases only move forward");
        self.phase = phase;
        self.since = now;
        self.acknowledged = 0;
        self.acknowledged_writes = 0;
    }

    /// Counts the time of the current phase from `at`, which may lie ahead.
    pub(super) fn restart(&mut self, at: Nanos) {
        self.since = at;
    }

    /// How long the current phase has lasted, without freezes.
    pub(super) fn lasted(&self, now: Nanos) -> Nanos {
        self.freezes.running_time(self.since..now)
    }

    /// When the current phase will have lasted this long.
    pub(super) fn time_after(&self, length: Nanos) -> Nanos {
        self.since.saturating_add(length).saturating_add(self.freezes.within(self.since..Nanos::MAX))
    }

    pub(super) fn note_freeze(&mut self, freeze: Range<Nanos>) {
        self.since = postponed(self.since, &freeze);
        self.ends.values_mut().for_each(|end| *end = postponed(*end, &freeze));
        self.freezes.add(freeze);
    }

    pub(super) fn acknowledged(&mut self, read: bool) {
        self.acknowledged += 1;
        self.acknowledged_writes += u64::from(!read);
    }

    /// Whether a write was acknowledged in the current phase.
    pub(super) fn has_written(&self) -> bool {
        self.acknowledged_writes > 0
    }

    /// Whether the warm-up has done its work.
    pub(super) fn warm(&self, now: Nanos, settings: &DirectorSettings) -> bool {
        self.lasted(now) >= settings.warm_up && self.answers(settings)
    }

    /// Whether the cluster has acknowledged enough for the warm-up.
    fn answers(&self, settings: &DirectorSettings) -> bool {
        let demanded = settings.warm_up_calls;
        demanded == 0 || (self.acknowledged >= demanded && self.has_written())
    }

    /// Whether the healed cluster has shown progress. A read alone does not show it: a deposed leader can answer one.
    pub(super) fn recovered(&self, settings: &DirectorSettings) -> bool {
        self.acknowledged >= settings.recovery_calls && self.has_written()
    }

    /// Whether clients make calls in this phase.
    pub(super) fn clients_work(&self) -> bool {
        !self.interrupted
            && matches!(
                self.phase,
                Phase::WarmUp | Phase::Faults | Phase::Healing | Phase::Recovery | Phase::FinalReads
            )
    }

    pub(super) fn interrupt(&mut self) -> Interruption {
        if self.interrupted || self.phase == Phase::Stopping {
            return Interruption::AlreadyEnding;
        }
        self.interrupted = true;
        match self.phase {
            Phase::Faults => Interruption::Heal,
            Phase::Healing => Interruption::AlreadyEnding,
            _ => Interruption::Stop,
        }
    }

    /// A fault is in force: its end is counted from now.
    pub(super) fn installed(&mut self, now: Nanos, id: u64) {
        if let Some(lasts) = self.asked.remove(&id) {
            self.ends.insert(id, now.saturating_add(lasts));
            self.unanswered.insert(id, (now, false));
        }
    }

    /// Shortens the faults during which a leader was elected, and then a write acknowledged. They stay a quarter longer, because an
    /// old leader does its harm only now.
    pub(super) fn reacted(&mut self, moment: Moment, at: Nanos) {
        self.unanswered.retain(|id, (since, has_elected)| {
            *has_elected |= moment == Moment::Elected && at > *since;
            let is_over = *has_elected && moment == Moment::Write;
            if is_over && let Some(end) = self.ends.get_mut(id) {
                *end = (*end).min(at.saturating_add(at.saturating_sub(*since) / 4));
            }
            !is_over
        });
    }

    /// When the current phase began.
    pub(super) fn since(&self) -> Nanos {
        self.since
    }

    /// Takes note of a fault that a cue has asked for.
    pub(super) fn ask(&mut self, fault: FaultTime) {
        self.asked.insert(fault.id, fault.lasts);
    }

    /// Whether a fault has yet to end by its time.
    pub(super) fn has_timed_faults(&self) -> bool {
        !self.asked.is_empty() || !self.ends.is_empty()
    }

    /// A fault was skipped, or a step has ended it.
    pub(super) fn forget(&mut self, id: u64) {
        self.asked.remove(&id);
        self.ends.remove(&id);
    }

    /// Asks for the faults that are due and ends those whose time is over. Only in the fault phase: at its end
    /// everything is healed at once.
    pub(super) fn due_faults(&mut self, now: Nanos, actions: &mut Vec<DirectorCommand>) {
        if self.phase != Phase::Faults {
            return;
        }
        self.ends.retain(|&id, &mut end| {
            if end <= now {
                actions.push(DirectorCommand::Undo { id });
            }
            end > now
        });
        while let Some(fault) = self.pending.last().copied() {
            if self.time_after(fault.at) > now {
                break;
            }
            self.pending.pop();
            self.asked.insert(fault.id, fault.lasts);
            actions.push(DirectorCommand::Inject { id: fault.id, actor: None });
        }
    }

    /// In the fault phase: when the next planned fault starts, or else when the phase ends.
    pub(super) fn next_fault_or_end(&self, settings: &DirectorSettings) -> Nanos {
        let next = self.pending.last().map_or(Nanos::MAX, |fault| fault.at);
        self.time_after(next.min(settings.duration))
    }

    /// When the phase or a fault needs attention if nothing happens before.
    pub(super) fn next_due(&self, settings: &DirectorSettings) -> Option<Nanos> {
        let limit = match self.phase {
            Phase::WarmUp if self.answers(settings) => Some(settings.warm_up),
            Phase::WarmUp => Some(settings.warm_up_limit),
            Phase::Faults => Some(settings.duration),
            Phase::Recovery => Some(settings.quiesce),
            Phase::Settling => Some(settings.settle_limit),
            Phase::FinalReads => Some(settings.final_reads_limit),
            Phase::Starting | Phase::Healing | Phase::Stopping => None,
        };
        let limit = limit.map(|limit| self.time_after(limit));
        if self.phase != Phase::Faults {
            return limit;
        }
        let start = self.pending.last().map(|fault| self.time_after(fault.at));
        let end = self.ends.values().min().copied();
        limit.into_iter().chain(start).chain(end).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_ends_early_only_after_an_election_and_then_a_write() {
        let mut phases = Phases::new(&crate::tests::settings());
        phases.ask(FaultTime { id: 7, at: 0, lasts: 1000 });
        phases.installed(100, 7);
        for (moment, at, end) in
            [(Moment::Write, 200, 1100), (Moment::Elected, 300, 1100), (Moment::Write, 500, 600)]
        {
            phases.reacted(moment, at);
            assert_eq!(phases.ends[&7], end);
        }
    }
}
