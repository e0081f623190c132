//! The facts of one instant that all configurations share: which calls are open, and who makes a value or looks for it.
//!
//! Invariant: it is a function of the number of events that happened, and it can go back as it came. So a sweep that
//! lost its way starts again in the middle, and pays for the way back only.

use super::configuration::OpenCalls;
use super::plan::{CallEvent, RegisterEffect, SweepPlan};
use super::slots::Slots;

/// The calls that write a value, and the calls that look for it.
#[derive(Clone, Default)]
pub(super) struct ValueCalls<const W: usize> {
    /// The number of completed reads and CAS calls that need this value and have not returned yet.
    pub(super) observers: u32,
    /// The number of CAS calls that expect this value and are unknown, or refused and yet to return.
    pub(super) lasting: u32,
    /// The number of calls that write this value and have not begun.
    pub(super) makers_to_come: u32,
    /// The slots of the open calls.
    pub(super) reads: Slots<W>,
    pub(super) refusals: Slots<W>,
    pub(super) swaps_from: Slots<W>,
    pub(super) makers: Slots<W>,
    /// The kinds of unknown calls that have begun.
    pub(super) written_by: Option<u32>,
    pub(super) swapped_to_by: Vec<u32>,
    pub(super) swapped_from_by: Vec<u32>,
}

pub(super) struct SharedFacts<'p, const W: usize> {
    plan: &'p SweepPlan,
    /// By number of the value.
    pub(super) of_value: Vec<ValueCalls<W>>,
    /// How many of each kind of unknown calls have begun.
    pub(super) begun: Vec<u32>,
    /// Which call each slot is for, by position; meant only where the slot is in use.
    pub(super) calls: Vec<usize>,
    pub(super) open: OpenCalls<W>,
    pub(super) refusals: Slots<W>,
    /// Refused CAS that have not returned, open or not.
    pub(super) refusals_left: u32,
    /// How many events have happened.
    pub(super) happened: usize,
    /// How many calls have returned.
    pub(super) returned: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum TimeDirection {
    On,
    Back,
}

impl<'p, const W: usize> SharedFacts<'p, W> {
    pub(super) fn new(plan: &'p SweepPlan) -> Self {
        let mut of_value = vec![ValueCalls::default(); plan.values];
        let mut refusals_left = 0;
        for (at, effect) in plan.effects.iter().enumerate() {
            let Some(effect) = *effect else { continue };
            let unknown = plan.kind_of[at] != usize::MAX;
            match effect {
                RegisterEffect::Read(value) => of_value[value as usize].observers += 1,
                RegisterEffect::Cas(value, _) if unknown => of_value[value as usize].lasting += 1,
                RegisterEffect::Cas(value, _) => of_value[value as usize].observers += 1,
                RegisterEffect::Differs(value) => {
                    of_value[value as usize].lasting += 1;
                    refusals_left += 1;
                }
                RegisterEffect::Write(_) => {}
            }
            if let Some(value) = effect.makes() {
                of_value[value as usize].makers_to_come += 1;
            }
        }
        SharedFacts {
            plan,
            of_value,
            begun: vec![0; plan.kinds.len()],
            calls: vec![0; plan.width],
            open: OpenCalls::default(),
            refusals: Slots::default(),
            refusals_left,
            happened: 0,
            returned: 0,
        }
    }

    /// The effect of the call in this slot.
    pub(super) fn effect(&self, slot: usize) -> RegisterEffect {
        // A slot is given to calls that do something.
        self.plan.effects[self.calls[slot]].unwrap_or(RegisterEffect::Write(0))
    }

    /// When the call in this slot returns.
    pub(super) fn ret(&self, slot: usize) -> u32 {
        self.plan.returns[self.calls[slot]]
    }

    /// Goes past the next event.
    pub(super) fn step(&mut self) {
        let (_, event, at) = self.plan.events[self.happened];
        self.happened += 1;
        self.pass(event, at, TimeDirection::On);
    }

    /// Rewinds to the state after `happened` events.
    pub(super) fn go_back(&mut self, happened: usize) {
        while self.happened > happened {
            self.happened -= 1;
            let (_, event, at) = self.plan.events[self.happened];
            self.pass(event, at, TimeDirection::Back);
        }
    }

    fn pass(&mut self, event: CallEvent, at: usize, direction: TimeDirection) {
        let Some(effect) = self.plan.effects[at] else { return };
        match event {
            CallEvent::Begins => {
                if let Some(value) = effect.makes() {
                    count(&mut self.of_value[value as usize].makers_to_come, -1, direction);
                }
                match self.plan.kind_of[at] {
                    usize::MAX => {
                        self.calls[self.plan.slot_of[at] as usize] = at;
                        self.toggle(effect, self.plan.slot_of[at] as usize);
                    }
                    kind => self.kind_begins(effect, kind, direction),
                }
            }
            CallEvent::Returns => {
                let slot = self.plan.slot_of[at] as usize;
                self.calls[slot] = at;
                self.toggle(effect, slot);
                match effect {
                    RegisterEffect::Read(value) | RegisterEffect::Cas(value, _) => {
                        count(&mut self.of_value[value as usize].observers, -1, direction);
                    }
                    RegisterEffect::Differs(value) => {
                        count(&mut self.of_value[value as usize].lasting, -1, direction);
                        count(&mut self.refusals_left, -1, direction);
                    }
                    RegisterEffect::Write(_) => {}
                }
                match direction {
                    TimeDirection::On => self.returned += 1,
                    TimeDirection::Back => self.returned -= 1,
                }
            }
        }
    }

    fn kind_begins(&mut self, effect: RegisterEffect, kind: usize, direction: TimeDirection) {
        count(&mut self.begun[kind], 1, direction);
        let number = kind as u32;
        match (direction, self.begun[kind], effect) {
            (TimeDirection::On, 1, RegisterEffect::Write(value)) => {
                self.of_value[value as usize].written_by = Some(number)
            }
            (TimeDirection::On, 1, RegisterEffect::Cas(from, to)) => {
                self.of_value[to as usize].swapped_to_by.push(number);
                self.of_value[from as usize].swapped_from_by.push(number);
            }
            (TimeDirection::Back, 0, RegisterEffect::Write(value)) => {
                self.of_value[value as usize].written_by = None
            }
            // The call that was pushed last is removed first.
            (TimeDirection::Back, 0, RegisterEffect::Cas(from, to)) => {
                self.of_value[to as usize].swapped_to_by.pop();
                self.of_value[from as usize].swapped_from_by.pop();
            }
            _ => {}
        }
    }

    /// Notes that the call in this slot is open, or that it is not any more.
    fn toggle(&mut self, effect: RegisterEffect, slot: usize) {
        let bit = Slots::one(slot);
        match effect {
            RegisterEffect::Read(value) => {
                self.open.reads ^= bit;
                self.of_value[value as usize].reads ^= bit;
            }
            RegisterEffect::Differs(value) => {
                self.open.reads ^= bit;
                self.refusals ^= bit;
                self.of_value[value as usize].refusals ^= bit;
            }
            RegisterEffect::Write(_) => self.open.writes ^= bit,
            RegisterEffect::Cas(value, _) => {
                self.open.swaps ^= bit;
                self.of_value[value as usize].swaps_from ^= bit;
            }
        }
        if let Some(value) = effect.makes() {
            self.of_value[value as usize].makers ^= bit;
        }
    }

    /// The number of completed calls that still need `value`, apart from its open reads and the CAS calls in
    /// `placed`.
    pub(super) fn wanted(&self, value: u32, placed: Slots<W>) -> u32 {
        let of_value = &self.of_value[value as usize];
        of_value.observers - of_value.reads.len() - (of_value.swaps_from & placed).len()
    }
}

fn count(of: &mut u32, step: i32, direction: TimeDirection) {
    let step = if direction == TimeDirection::On { step } else { -step };
    *of = of.wrapping_add_signed(step);
}
