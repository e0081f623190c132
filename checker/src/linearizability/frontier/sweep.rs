//! The configurations of one instant, taken from event to event.
//!
//! Invariant: as long as nothing was dropped, the live configurations stand for every way in which the calls up to here
//! can have taken effect.

use super::configuration::{Antichain, SearchState, UsedUnknowns};
use super::plan::{CallEvent, NIL, RegisterEffect, SweepPlan, UNSEEN};
use super::shared::SharedFacts;
use super::slots::Slots;
use super::trail::{START, Trail, TrailEntry};
use super::{Condition, Ended, InitialValue, Preference, SweepOptions, Width};
use crate::linearizability::search::Unknowns;
use crate::sort;
use crate::verdict::{Budget, Cause};

/// How much work is done between two checks of the clock. The unit is a comparison of two configurations.
const STRIDE: u64 = 1 << 14;
/// The work of extending one configuration, in comparisons.
const EXTENSION: u64 = 64;
/// How many ready configurations a beam looks for, as a multiple of its width: more, because some dominate others.
const READY: usize = 4;
/// How many configurations a beam extends for one event, as a multiple of its width.
const EXTENDED: usize = 16;

/// A call that takes effect: a completed one by its slot, or an unknown one by its kind.
#[derive(Clone, Copy)]
enum Actor {
    Slot(usize),
    Unknown(u32),
}

pub(super) struct Sweep<'a, 'b, const W: usize> {
    plan: &'a SweepPlan,
    pub(super) options: SweepOptions,
    budget: &'a Budget<'b>,
    pub(super) shared: SharedFacts<'a, W>,
    pub(super) live: Vec<SearchState<W>>,
    pub(super) trail: Trail,
    /// Whether a configuration was dropped that might have led to an order.
    pub(super) dropped: bool,
    /// Memory that is held beside the sweep, in bytes.
    pub(super) set_aside: usize,
    work: u64,
    next_look: u64,
    ready: Antichain<W>,
    seen: Antichain<W>,
    needs: Needs,
}

impl<'a, 'b, const W: usize> Sweep<'a, 'b, W> {
    pub(super) fn new(
        plan: &'a SweepPlan,
        options: SweepOptions,
        start: InitialValue,
        budget: &'a Budget<'b>,
    ) -> Self {
        let at = |state| SearchState {
            state,
            trail: START,
            placed: Slots::default(),
            hideable: Slots::default(),
            used: UsedUnknowns::default(),
        };
        let live = match start {
            InitialValue::Initially => vec![at(NIL)],
            InitialValue::Whatever => (0..plan.values as u32).chain([UNSEEN]).map(at).collect(),
        };
        Sweep {
            plan,
            options,
            budget,
            shared: SharedFacts::new(plan),
            live,
            trail: Trail::default(),
            dropped: false,
            set_aside: 0,
            work: 0,
            next_look: STRIDE,
            ready: Antichain::default(),
            seen: Antichain::default(),
            needs: Needs::default(),
        }
    }

    /// Goes past the next event. Where no configuration is left the event has not happened.
    pub(super) fn step(&mut self) -> Result<(), Cause> {
        let (_, event, at) = self.plan.events[self.shared.happened];
        let slot = self.plan.slot_of[at] as usize;
        match event {
            CallEvent::Begins => {
                self.shared.step();
                if self.plan.kind_of[at] == usize::MAX {
                    self.look(slot);
                }
            }
            CallEvent::Returns => {
                self.complete(slot)?;
                if !self.live.is_empty() {
                    self.shared.step();
                    self.close(slot);
                }
            }
        }
        Ok(())
    }

    /// Whether all events have happened.
    pub(super) fn is_over(&self) -> bool {
        self.shared.happened == self.plan.events.len()
    }

    fn requires(&self, condition: Condition) -> bool {
        self.options.lacking != Some(condition)
    }

    /// Places a read-only call that has just begun in every configuration whose value fits its answer.
    fn look(&mut self, slot: usize) {
        let effect = self.shared.effect(slot);
        let entry = TrailEntry::Call(self.shared.calls[slot] as u32);
        for configuration in &mut self.live {
            let legal = match effect {
                RegisterEffect::Read(value) => configuration.state == value,
                RegisterEffect::Differs(value) => configuration.state != value,
                RegisterEffect::Write(_) | RegisterEffect::Cas(..) => return,
            };
            if legal {
                configuration.trail = self.trail.extend(configuration.trail, entry);
                configuration.placed |= Slots::one(slot);
                configuration.state = seen_later(&self.shared, configuration.state, configuration.placed);
            }
        }
    }

    /// Frees the slot of a call that has returned and has taken effect in every configuration.
    fn close(&mut self, slot: usize) {
        let gone = !Slots::one(slot);
        let refusal = matches!(self.shared.effect(slot), RegisterEffect::Differs(_));
        for configuration in &mut self.live {
            configuration.placed = configuration.placed & gone;
            configuration.hideable = configuration.hideable & gone;
            if refusal {
                configuration.state = seen_later(&self.shared, configuration.state, configuration.placed);
            }
        }
    }

    /// Makes the call in this slot take effect in every configuration.
    fn complete(&mut self, slot: usize) -> Result<(), Cause> {
        if self.live.iter().all(|c| c.placed.has(slot)) {
            return Ok(());
        }
        self.ready.clear();
        self.seen.clear();
        // By how many unknown calls took effect for the sake of this one; what took fewer steps stands first.
        let mut levels: Vec<Vec<SearchState<W>>> = vec![Vec::new()];
        for configuration in std::mem::take(&mut self.live) {
            self.sort_in(configuration, slot, 0, &mut levels);
        }
        let (enough, allowance) = match self.options.width {
            Width::Whole => (usize::MAX, usize::MAX),
            Width::Beam(width, _) => (width * READY, width * EXTENDED),
        };
        let mut level = 0;
        let mut extended = 0;
        while level < levels.len() {
            let mut next = 0;
            while let Some(configuration) = levels[level].get(next).cloned() {
                if self.ready.len() >= enough || extended >= allowance {
                    self.dropped = true;
                    break;
                }
                next += 1;
                if !self.seen.insert(configuration.clone(), &self.shared.open) {
                    continue;
                }
                extended += 1;
                let queued = levels.iter().map(Vec::len).sum::<usize>() * size_of::<SearchState<W>>();
                self.spend(queued)?;
                self.extend(&configuration, slot, level, &mut levels);
            }
            // Of what is extended nobody stands there any more.
            levels[level] = Vec::new();
            level += 1;
            if self.ready.len() > 0 && self.options.width != Width::Whole {
                self.dropped |= levels[level..].iter().any(|rest| !rest.is_empty());
                break;
            }
        }
        self.ready.drain(&mut self.live);
        self.narrow();
        Ok(())
    }

    fn sort_in(
        &mut self,
        configuration: SearchState<W>,
        slot: usize,
        level: usize,
        levels: &mut Vec<Vec<SearchState<W>>>,
    ) {
        if configuration.placed.has(slot) {
            self.ready.insert(configuration, &self.shared.open);
            return;
        }
        if levels.len() <= level {
            levels.resize_with(level + 1, Vec::new);
        }
        levels[level].push(configuration);
    }

    /// Keeps the most promising configurations: few unknown calls used, few writes gone, few reads left.
    fn narrow(&mut self) {
        let Width::Beam(width, preference) = self.options.width else { return };
        if self.live.len() <= width {
            return;
        }
        let open = self.shared.open;
        sort::by_key(&mut self.live, |c| {
            let gone = (c.placed & open.writes).len();
            let left = (open.reads & !c.placed).len();
            let uses = c.used.total();
            let first = if preference == Preference::FewWrites { uses + gone } else { uses };
            (first, gone, left, c.state, c.placed)
        });
        self.live.truncate(width);
        self.dropped = true;
    }

    /// Generates the successors of the configuration `from`, in each of which another call takes effect.
    fn extend(
        &mut self,
        from: &SearchState<W>,
        slot: usize,
        level: usize,
        levels: &mut Vec<Vec<SearchState<W>>>,
    ) {
        let mut needs = std::mem::take(&mut self.needs);
        self.find_needs(from, &mut needs);
        if from.hideable.has(slot) {
            let trail = self.trail.extend(from.trail, TrailEntry::Hidden(self.shared.calls[slot] as u32));
            let placed = from.placed | Slots::one(slot);
            self.sort_in(SearchState { placed, trail, ..from.clone() }, slot, level, levels);
        }
        let candidates = (self.shared.open.writes | self.shared.open.swaps) & !from.placed;
        for other in candidates.iter() {
            let effect = self.shared.effect(other);
            let useful = match effect {
                RegisterEffect::Write(value) => {
                    other == slot
                        || (needs.covers(value)
                            && (self.requires(Condition::RewriteHides) || value != from.state))
                }
                RegisterEffect::Cas(expected, _) => expected == from.state,
                RegisterEffect::Read(_) | RegisterEffect::Differs(_) => false,
            };
            if useful
                && (other == slot || !self.after_its_like(candidates, other))
                && let Some(next) = self.place(from, effect, Actor::Slot(other))
            {
                self.sort_in(next, slot, level, levels);
            }
        }
        self.use_unknowns(from, &needs, &mut |sweep, kind, effect| {
            if let Some(next) = sweep.place(from, effect, Actor::Unknown(kind)) {
                sweep.sort_in(next, slot, level + 1, levels);
            }
        });
        self.needs = needs;
    }

    /// Whether an equal open call that returns earlier should take effect before this one: the two can change places.
    /// A write that could also be hidden is no exception, because the other one can hide behind it.
    fn after_its_like(&self, candidates: Slots<W>, this: usize) -> bool {
        let effect = self.shared.effect(this);
        let makers = match effect.makes() {
            Some(value) => self.shared.of_value[value as usize].makers,
            None => return false,
        };
        let order = |slot: usize| match self.requires(Condition::EarliestLikeFirst) {
            true => (self.shared.ret(slot), slot),
            false => (u32::MAX - self.shared.ret(slot), slot),
        };
        let rank = order(this);
        (candidates & makers).iter().any(|other| self.shared.effect(other) == effect && order(other) < rank)
    }

    /// The unknown calls that may take effect now and could be of use.
    fn use_unknowns(
        &mut self,
        from: &SearchState<W>,
        needs: &Needs,
        place: &mut dyn FnMut(&mut Self, u32, RegisterEffect),
    ) {
        let mut consider = |sweep: &mut Self, kind: u32| {
            let effect = sweep.plan.kinds[kind as usize].effect;
            // One that is alike and must take effect anyway goes first.
            let makers =
                effect.makes().map_or(Slots::default(), |v| sweep.shared.of_value[v as usize].makers);
            let like = (makers & !from.placed).iter().any(|slot| sweep.shared.effect(slot) == effect);
            if !like && sweep.available(from, kind) {
                place(sweep, kind, effect);
            }
        };
        match needs.anything {
            true => {
                for kind in 0..self.plan.kinds.len() {
                    if matches!(self.plan.kinds[kind].effect, RegisterEffect::Write(_)) {
                        consider(self, kind as u32);
                    }
                }
            }
            false => {
                for &value in &needs.values {
                    if let Some(kind) = self.shared.of_value[value as usize].written_by {
                        consider(self, kind);
                    }
                }
            }
        }
        if from.state != UNSEEN {
            let state = from.state as usize;
            for at in 0..self.shared.of_value[state].swapped_from_by.len() {
                let kind = self.shared.of_value[state].swapped_from_by[at];
                if self.plan.kinds[kind as usize].effect.makes().is_some_and(|value| needs.covers(value)) {
                    consider(self, kind);
                }
            }
        }
    }

    fn available(&self, from: &SearchState<W>, kind: u32) -> bool {
        let begun = self.shared.begun[kind as usize];
        match self.options.unknowns {
            Unknowns::Unlimited => begun > 0,
            Unknowns::Counted => begun > 0 && begun > from.used.of(kind),
        }
    }

    /// Finds the values that the open calls wait for. Only calls that have not taken effect count.
    fn find_needs(&self, from: &SearchState<W>, needs: &mut Needs) {
        needs.anything = !(self.shared.refusals & !from.placed).is_empty();
        needs.values.clear();
        for slot in ((self.shared.open.reads | self.shared.open.swaps) & !from.placed).iter() {
            if let RegisterEffect::Read(value) | RegisterEffect::Cas(value, _) = self.shared.effect(slot) {
                needs.add(value);
            }
        }
        let mut next = 0;
        while let Some(&value) = needs.values.get(next) {
            for &kind in &self.shared.of_value[value as usize].swapped_to_by {
                if let RegisterEffect::Cas(from, _) = self.plan.kinds[kind as usize].effect {
                    needs.add(from);
                }
            }
            next += 1;
        }
    }

    /// The state after this act takes effect; `None` if that state is a dead end.
    fn place(
        &mut self,
        from: &SearchState<W>,
        effect: RegisterEffect,
        actor: Actor,
    ) -> Option<SearchState<W>> {
        let state = effect.makes()?;
        let mut next = from.clone();
        let entry = match (actor, effect) {
            (Actor::Slot(slot), RegisterEffect::Write(_)) => {
                TrailEntry::Write(self.shared.calls[slot] as u32)
            }
            (Actor::Slot(slot), _) => TrailEntry::Call(self.shared.calls[slot] as u32),
            (Actor::Unknown(kind), _) => TrailEntry::Unknown(kind),
        };
        match actor {
            Actor::Slot(slot) => next.placed |= Slots::one(slot),
            Actor::Unknown(kind) if self.options.unknowns == Unknowns::Counted => {
                next.used = next.used.plus(kind)
            }
            Actor::Unknown(_) => {}
        }
        if state != from.state && self.is_stranded(from.state, &next) {
            return None;
        }
        let hides = self.requires(Condition::RewriteHides) || state != from.state;
        if matches!(effect, RegisterEffect::Write(_)) && hides {
            self.absorb(&mut next, state);
            next.hideable = self.shared.open.writes;
        }
        next.hideable = next.hideable & !next.placed;
        next.trail = self.trail.extend(next.trail, entry);
        next.state = state;
        let of_value = &self.shared.of_value[state as usize];
        let served = of_value.reads | (self.shared.refusals & !of_value.refusals);
        self.serve(&mut next, served);
        next.state = seen_later(&self.shared, state, next.placed);
        Some(next)
    }

    fn serve(&mut self, next: &mut SearchState<W>, readers: Slots<W>) {
        for slot in (readers & !next.placed).iter() {
            next.trail = self.trail.extend(next.trail, TrailEntry::Call(self.shared.calls[slot] as u32));
        }
        next.placed |= readers;
    }

    /// Puts every open write whose remaining readers are all open, with these, before the blind write to come.
    fn absorb(&mut self, next: &mut SearchState<W>, to_come: u32) {
        if self.shared.refusals_left > 0 && self.requires(Condition::AbsorbOnlyWithoutRefusals) {
            return;
        }
        for slot in (self.shared.open.writes & !next.placed).iter() {
            let RegisterEffect::Write(value) = self.shared.effect(slot) else { continue };
            let of_value = &self.shared.of_value[value as usize];
            let readers = of_value.reads & !next.placed;
            let all_open = of_value.lasting == 0 && self.shared.wanted(value, next.placed) == 0;
            if value == to_come || readers.is_empty() || !all_open {
                continue;
            }
            next.trail = self.trail.extend(next.trail, TrailEntry::Call(self.shared.calls[slot] as u32));
            next.placed |= Slots::one(slot);
            self.serve(next, readers);
        }
    }

    /// Whether a value that is gone in `next` is still wanted there, and can never come back.
    fn is_stranded(&self, value: u32, next: &SearchState<W>) -> bool {
        if value == UNSEEN || self.shared.wanted(value, next.placed) == 0 {
            return false;
        }
        let of_value = &self.shared.of_value[value as usize];
        let mut unknown = of_value.written_by.iter().chain(&of_value.swapped_to_by);
        of_value.makers_to_come == 0
            && (of_value.makers & !next.placed).is_empty()
            && !unknown.any(|&kind| self.available(next, kind))
    }

    /// Counts the work and the memory, and ends the sweep where either is used up.
    fn spend(&mut self, queued: usize) -> Result<(), Cause> {
        self.work += EXTENSION + self.ready.take_compared() + self.seen.take_compared();
        let held = queued + self.ready.bytes() + self.seen.bytes() + self.trail.bytes() + self.set_aside;
        if held > self.budget.memory_bytes {
            return Err(Cause::Memory { reached: self.reached() });
        }
        if self.work >= self.next_look {
            self.next_look = self.work + STRIDE;
            if (self.budget.expired)() {
                return Err(Cause::Time { reached: self.reached() });
            }
        }
        Ok(())
    }

    fn reached(&self) -> String {
        let returns = self.plan.events.iter().filter(|event| event.1 == CallEvent::Returns).count();
        format!(
            "after {} of {returns} completed operations, {} configurations, {} operations of unknown outcome in play",
            self.shared.returned,
            self.ready.len() + self.seen.len(),
            self.plan.unknowns()
        )
    }

    /// The order in which a configuration came to the end.
    pub(super) fn arrived(&self) -> Ended {
        let mut order: Vec<usize> = Vec::new();
        // By position in `order`: what is hidden just before it. Only the last blind write gathers.
        let mut last_write = 0;
        let mut uses = vec![0; self.plan.kinds.len()];
        let best = self.live.iter().min_by_key(|configuration| configuration.used.total());
        let Some(best) = best else { return Ended::Lost };
        for entry in self.trail.entries(best.trail) {
            match entry {
                TrailEntry::Call(at) => order.push(at as usize),
                TrailEntry::Write(at) => {
                    last_write = order.len();
                    order.push(at as usize);
                }
                TrailEntry::Hidden(at) => {
                    order.insert(last_write, at as usize);
                    last_write += 1;
                }
                TrailEntry::Unknown(kind) => {
                    let kind = kind as usize;
                    let Some(&at) = self.plan.kinds[kind].members.get(uses[kind]) else {
                        return Ended::Overdrawn;
                    };
                    uses[kind] += 1;
                    if matches!(self.plan.kinds[kind].effect, RegisterEffect::Write(_)) {
                        last_write = order.len();
                    }
                    order.push(at);
                }
            }
        }
        Ended::Arrived(order)
    }
}

/// Returns `state` if a remaining call can observe that value, and `UNSEEN` otherwise.
fn seen_later<const W: usize>(shared: &SharedFacts<'_, W>, state: u32, placed: Slots<W>) -> u32 {
    let seen =
        state != UNSEEN && (shared.of_value[state as usize].lasting > 0 || shared.wanted(state, placed) > 0);
    if seen { state } else { UNSEEN }
}

/// The values that open calls wait for.
#[derive(Default)]
struct Needs {
    /// Whether an open refused CAS waits for any change of the value.
    anything: bool,
    values: Vec<u32>,
}

impl Needs {
    fn covers(&self, value: u32) -> bool {
        self.anything || self.values.contains(&value)
    }

    fn add(&mut self, value: u32) {
        if !self.values.contains(&value) {
            self.values.push(value);
        }
    }
}
