//! The search of Wing & Gong with Lowe's memo, for everything that no exact rule covers.
//!
//! Depth first over the calls that may come next; a configuration (which calls are placed, and the state) that once
//! led nowhere is never entered again. Against the blow-up of the textbook version: a configuration holds only the
//! window of calls around the first one that is not placed, so memory does not grow with the square of the history;
//! read-only calls that are legal are placed at once; of calls that are alike the one that returns first goes first; calls of unknown outcome are counted per class of identical
//! ones, are used only where they change the state, and not at all where nobody could ever see what they put there.
//!
//! Two cheaper questions come first. May every class of unknown calls be used without limit ([`Unknowns::Unlimited`])?
//! Then a configuration need not remember which were used: if even that explains nothing, the history is violated, and
//! if the order that is found happens to keep to the limits, it holds. Only between these two the exact count is needed.
//!
//! References: Wing & Gong 1993; Lowe, Testing for Linearizability, 2017.

use rustc_hash::{FxHashMap, FxHashSet};
use smallvec::SmallVec;

use super::calls::sort_by_call;
use super::dyn_model::DynModel;
use super::facts::{Facts, ShortestCalls};
use super::pruning::Pruning;
use super::states::States;
use super::{Call, OPEN};
use crate::model::Class;
use crate::sort;
use crate::verdict::{Budget, Cause};

#[derive(Debug, PartialEq, Eq)]
pub(super) enum SearchResult {
    Holds(Vec<usize>),
    Violated,
    /// The budget ran out, or the model does not know an operation.
    Undecided(Cause),
}

/// Decides the calls of one key.
pub(super) fn search(calls: &[Call<'_>], model: &dyn DynModel, budget: &Budget<'_>) -> SearchResult {
    search_with(calls, model, SearchLimit::Endless, budget)
}

/// Decides the calls of one key, but gives up undecided once the wrong choices exceed a limit.
pub(super) fn search_limited(
    calls: &[Call<'_>],
    model: &dyn DynModel,
    wrong: u64,
    budget: &Budget<'_>,
) -> SearchResult {
    search_with(calls, model, SearchLimit::Wrong(wrong), budget)
}

/// How many wrong choices a search may make.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SearchLimit {
    Endless,
    Wrong(u64),
}

fn search_with(
    calls: &[Call<'_>],
    model: &dyn DynModel,
    limit: SearchLimit,
    budget: &Budget<'_>,
) -> SearchResult {
    if let Some(unknown) = calls.iter().find(|call| model.class(call).is_none()) {
        return SearchResult::Undecided(Cause::Model {
            reason: format!("the model does not know {unknown}"),
        });
    }
    let Some(plan) = Plan::new(calls, model) else { return SearchResult::Violated };
    if plan.can_relax(model) {
        match explore(&plan, model, Unknowns::Unlimited, limit, budget) {
            SearchResult::Holds(order) => {
                if let Some(order) = within_limits(&plan, order)
                    && model.replays(calls, &order)
                {
                    return SearchResult::Holds(order);
                }
            }
            SearchResult::Violated => return SearchResult::Violated,
            // The other question is no easier.
            undecided if limit != SearchLimit::Endless => return undecided,
            SearchResult::Undecided(_) => {}
        }
    }
    explore(&plan, model, Unknowns::Counted, limit, budget)
}

/// How often the members of a class of unknown calls may be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unknowns {
    /// Each call is used at most once, so the search is exact.
    Counted,
    /// Each call may be used repeatedly, which allows more orders than the history does.
    Unlimited,
}

/// The search without a limit on unknown calls, by itself.
#[cfg(any(test, feature = "oracles"))]
pub(super) fn relaxed(calls: &[Call<'_>], model: &dyn DynModel, budget: &Budget<'_>) -> SearchResult {
    let Some(plan) = Plan::new(calls, model) else { return SearchResult::Violated };
    let unknowns = if plan.can_relax(model) { Unknowns::Unlimited } else { Unknowns::Counted };
    explore(&plan, model, unknowns, SearchLimit::Endless, budget)
}

/// The exact search without a look at values: a second opinion on all that relies on them.
pub(super) fn blind(calls: &[Call<'_>], model: &dyn DynModel, budget: &Budget<'_>) -> SearchResult {
    explore(&Plan::blind(calls, model), model, Unknowns::Counted, SearchLimit::Endless, budget)
}

/// Replaces each use of a class of unknown calls in `order` with a different member of that class. `None` if
/// a class has too few members.
fn within_limits(plan: &Plan<'_>, mut order: Vec<usize>) -> Option<Vec<usize>> {
    let class_of: FxHashMap<usize, usize> =
        plan.classes.iter().enumerate().map(|(class, members)| (members[0], class)).collect();
    let mut uses = vec![0; plan.classes.len()];
    for at in &mut order {
        if let Some(&class) = class_of.get(at) {
            *at = *plan.classes[class].get(uses[class])?;
            uses[class] += 1;
        }
    }
    Some(order)
}

fn explore(
    plan: &Plan<'_>,
    model: &dyn DynModel,
    unknowns: Unknowns,
    limit: SearchLimit,
    budget: &Budget<'_>,
) -> SearchResult {
    Search {
        unknowns,
        wrong: match limit {
            SearchLimit::Endless => u64::MAX,
            SearchLimit::Wrong(wrong) => wrong,
        },
        plan,
        states: model.states(),
        order: Vec::new(),
        pruning: plan.facts.as_ref().map(|facts| Pruning::new(&plan.calls, facts)),
        seen: FxHashSet::default(),
        bytes: 0,
        steps: 0,
        looked: 0,
        reached: 0,
        budget,
    }
    .run()
}

/// The calls in the shape that the search wants.
struct Plan<'h> {
    /// The calls, with the shortest intervals that follow from their values.
    calls: Vec<Call<'h>>,
    /// The rank of each call, by position. The open call with the lowest rank is tried first.
    rank: Vec<u32>,
    facts: Option<Facts>,
    /// Completed calls, by the instant of their call.
    done: Vec<usize>,
    read_only: Vec<bool>,
    /// By place in `done`: equal calls that answered the same have the same number.
    alike: Vec<u32>,
    /// Unknown calls: classes of identical ones, each by the instant of its call.
    classes: Vec<Vec<usize>>,
}

impl<'h> Plan<'h> {
    /// `None` if the calls contradict each other.
    fn new(calls: &[Call<'h>], model: &dyn DynModel) -> Option<Self> {
        match Facts::of(calls, model.specification()) {
            None => Some(Self::blind(calls, model)),
            Some(facts) => {
                let ShortestCalls { calls, rank, .. } = facts.tightened(calls)?;
                let unknown = useful_unknowns(&calls, &facts);
                Some(Self::of(calls, model, rank, unknown, Some(facts)))
            }
        }
    }

    /// A plan that draws no conclusions from the values of the calls.
    fn blind(calls: &[Call<'h>], model: &dyn DynModel) -> Self {
        let rank = calls.iter().map(|call| call.ret).collect();
        Self::of(calls.to_vec(), model, rank, unknowns(calls), None)
    }

    fn of(
        calls: Vec<Call<'h>>,
        model: &dyn DynModel,
        rank: Vec<u32>,
        unknown: Vec<usize>,
        facts: Option<Facts>,
    ) -> Self {
        let mut done: Vec<usize> = (0..calls.len()).filter(|&at| calls[at].ret != OPEN).collect();
        sort::by_number(&mut done, |&at| (calls[at].call, calls[at].ret));
        let read_only = done.iter().map(|&at| model.is_read_only(&calls[at])).collect();
        let mut classes: Vec<Vec<usize>> = Vec::new();
        let mut class_of = FxHashMap::default();
        for at in unknown {
            let class = *class_of.entry(calls[at].op).or_insert(classes.len());
            if class == classes.len() {
                classes.push(Vec::new());
            }
            classes[class].push(at);
        }
        classes.iter_mut().for_each(|class| sort_by_call(class, &calls));
        let mut numbers = FxHashMap::default();
        let alike = done
            .iter()
            .map(|&at| {
                let fresh = numbers.len() as u32;
                *numbers.entry((calls[at].op, calls[at].reply)).or_insert(fresh)
            })
            .collect();
        Plan { calls, rank, facts, done, read_only, alike, classes }
    }

    /// Whether it is worth searching with unlimited unknown calls first. It is not if repeating a call can
    /// produce new states without end, as an append does.
    fn can_relax(&self, model: &dyn DynModel) -> bool {
        let bounded = |class: &Vec<usize>| {
            matches!(model.class(&self.calls[class[0]]), Some(Class::Blind | Class::Conditional))
        };
        !self.classes.is_empty()
            && self.calls.iter().all(|call| model.class(call) != Some(Class::Total))
            && self.classes.iter().all(bounded)
    }
}

/// The calls of unknown outcome that can have changed something.
fn unknowns(calls: &[Call<'_>]) -> Vec<usize> {
    (0..calls.len()).filter(|&at| calls[at].ret == OPEN && !calls[at].is_read_only()).collect()
}

/// The unknown calls that could help to explain something. One whose value nobody can have seen, neither directly nor
/// through what other unknown calls made of it, can be left out of any order: without it, every other call finds a
/// state that suits it as well. That fails where a call wants the state to be *different* from something.
pub(super) fn useful_unknowns(calls: &[Call<'_>], facts: &Facts) -> Vec<usize> {
    let unknown = unknowns(calls);
    if calls.iter().any(|call| call.differs_from().is_some()) {
        return unknown;
    }
    let mut wanted = vec![false; facts.registers().len()];
    let mut want = |at: usize| {
        facts.saw(at).iter().for_each(|&version| wanted[version as usize] = true);
    };
    (0..calls.len()).filter(|&at| calls[at].ret != OPEN).for_each(&mut want);
    let mut kept = vec![false; calls.len()];
    loop {
        let mut grew = false;
        for &at in &unknown {
            if !kept[at] && facts.put(at).iter().any(|&version| wanted[version as usize]) {
                kept[at] = true;
                grew = true;
                facts.saw(at).iter().for_each(|&version| wanted[version as usize] = true);
            }
        }
        if !grew {
            return unknown.into_iter().filter(|&at| kept[at]).collect();
        }
    }
}

/// Which calls are placed.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Configuration {
    state: u32,
    /// All completed calls before this one are placed.
    base: u32,
    /// Bit `i`: the completed call `base + i` is placed. Bit 0 is clear, and so is the last bit of the last word's
    /// tail, so that equal sets are equal vectors.
    window: SmallVec<u64, 2>,
    /// The classes of the unknown calls that were used, in order, one entry for each use.
    used: Vec<u32>,
}

impl Configuration {
    fn has(&self, call: usize) -> bool {
        let bit = call - self.base as usize;
        self.window.get(bit / 64).is_some_and(|word| word >> (bit % 64) & 1 == 1)
    }

    fn place(&mut self, call: usize) {
        let bit = call - self.base as usize;
        if self.window.len() <= bit / 64 {
            self.window.resize(bit / 64 + 1, 0);
        }
        self.window[bit / 64] |= 1 << (bit % 64);
        self.slide();
    }

    /// Moves the window past the calls that are placed.
    fn slide(&mut self) {
        let whole = self.window.iter().take_while(|&&word| word == u64::MAX).count();
        let bits = self.window.get(whole).map_or(0, |word| word.trailing_ones());
        self.base += whole as u32 * 64 + bits;
        self.window.drain(..whole);
        if bits > 0 {
            let len = self.window.len();
            for at in 0..len {
                let above = if at + 1 < len { self.window[at + 1] << (64 - bits) } else { 0 };
                self.window[at] = self.window[at] >> bits | above;
            }
        }
        while self.window.last() == Some(&0) {
            self.window.pop();
        }
    }

    fn bytes(&self) -> usize {
        size_of::<Self>() + self.window.len() * 8 + self.used.len() * 4 + 16
    }
}

/// The budget is checked once in this many choices.
const STEPS_PER_BUDGET_CHECK: u64 = 1024;

/// Reading and writing this many bytes of states costs about as much as one choice.
const MOVED_IN_A_STEP: usize = 64 << 10;

/// A choice that can be made next.
#[derive(Clone, Copy)]
enum Move {
    /// A completed call, by its place in `Plan::done`.
    Done(usize, u32),
    /// An unknown call, by its class.
    Unknown(usize, u32),
}

type Calls = SmallVec<usize, 8>;

/// A configuration on the current path, and the choices not yet tried there, the best last.
struct Frame {
    at: Configuration,
    /// Completed calls, by their places in `Plan::done`.
    calls: Calls,
    /// The classes of unknown calls below this one are tried after all of `calls`.
    classes: usize,
    /// The first return among the calls that are not placed.
    horizon: u32,
    /// How long the order was on entering.
    placed: usize,
}

struct Search<'a, 'h, 'b> {
    unknowns: Unknowns,
    /// How many choices may turn out to be wrong.
    wrong: u64,
    plan: &'a Plan<'h>,
    states: Box<dyn States + 'a>,
    /// The calls that are placed, by their positions.
    order: Vec<usize>,
    pruning: Option<Pruning<'a>>,
    seen: FxHashSet<Configuration>,
    bytes: usize,
    steps: u64,
    /// The amount of work at the last check of the budget.
    looked: u64,
    /// The most completed calls that were ever placed without a gap.
    reached: u32,
    budget: &'a Budget<'b>,
}

impl Search<'_, '_, '_> {
    fn run(mut self) -> SearchResult {
        let start = Configuration { state: 0, base: 0, window: SmallVec::new(), used: Vec::new() };
        let mut stack = vec![self.enter(start)];
        loop {
            let Some(frame) = stack.last_mut() else { return SearchResult::Violated };
            if frame.at.base as usize == self.plan.done.len() {
                return SearchResult::Holds(self.order);
            }
            let Some(choice) = self.next_move(frame) else {
                let placed = frame.placed;
                self.go_back(placed);
                stack.pop();
                continue;
            };
            if let Some(cause) = self.spent(stack.len()) {
                return SearchResult::Undecided(cause);
            }
            let frame = &stack[stack.len() - 1];
            let mut next = frame.at.clone();
            let placed = self.order.len();
            let at = self.apply(&mut next, choice);
            self.place(at);
            let mut frame = self.enter(next);
            frame.placed = placed;
            if self.seen.contains(&frame.at) {
                self.go_back(placed);
                continue;
            }
            self.bytes += frame.at.bytes();
            self.seen.insert(frame.at.clone());
            stack.push(frame);
        }
    }

    fn place(&mut self, at: usize) {
        self.order.push(at);
        if let Some(pruning) = &mut self.pruning {
            pruning.place(at);
        }
    }

    /// Backtracks until only `placed` calls are left.
    fn go_back(&mut self, placed: usize) {
        for at in self.order.drain(placed..).rev() {
            if let Some(pruning) = &mut self.pruning {
                pruning.take_back(at);
            }
        }
    }

    /// Whether the pruning allows this call to be placed next.
    fn leads_on(&self, at: usize) -> bool {
        self.pruning.as_ref().is_none_or(|pruning| pruning.allows(at))
    }

    fn apply(&self, at: &mut Configuration, choice: Move) -> usize {
        match choice {
            Move::Done(call, state) => {
                at.state = state;
                at.place(call);
                self.plan.done[call]
            }
            Move::Unknown(class, state) => {
                at.state = state;
                if self.unknowns == Unknowns::Unlimited {
                    return self.plan.classes[class][0];
                }
                let class_number = class as u32;
                let uses = at.used.iter().filter(|&&c| c == class_number).count();
                let slot = at.used.partition_point(|&c| c <= class_number);
                at.used.insert(slot, class_number);
                self.plan.classes[class][uses]
            }
        }
    }

    /// Places all read-only calls that are legal, then lists the choices.
    fn enter(&mut self, mut at: Configuration) -> Frame {
        let placed = self.order.len();
        let candidates = loop {
            let (candidates, horizon) = self.candidates(&at);
            let mut progressed = false;
            for &call in &candidates {
                let legal = self.plan.read_only[call]
                    && self.states.step(at.state, &self.plan.calls[self.plan.done[call]]) == Some(at.state);
                if legal {
                    self.place(self.plan.done[call]);
                    at.place(call);
                    progressed = true;
                }
            }
            if !progressed {
                break (candidates, horizon);
            }
        };
        self.reached = self.reached.max(at.base);
        let (open, horizon) = candidates;
        Frame { at, calls: self.in_order(open), classes: self.plan.classes.len(), horizon, placed }
    }

    /// The completed calls that nothing else must precede, and the first return among those not placed.
    fn candidates(&self, at: &Configuration) -> (Calls, u32) {
        let calls = &self.plan.calls;
        let done = &self.plan.done;
        let mut horizon = OPEN;
        let mut open = Calls::new();
        for call in at.base as usize..done.len() {
            if calls[done[call]].call > horizon {
                break;
            }
            if !at.has(call) {
                horizon = horizon.min(calls[done[call]].ret);
                open.push(call);
            }
        }
        open.retain(|&call| calls[done[call]].call <= horizon);
        (open, horizon)
    }

    /// The calls that are worth trying, the best last.
    fn in_order(&self, mut open: Calls) -> Calls {
        let plan = self.plan;
        open.sort_by_key(|&call| std::cmp::Reverse(plan.rank[plan.done[call]]));
        // Of calls that are alike the one that returns first may as well be the first: the others can take its place later.
        let first =
            |at: usize| !open[at + 1..].iter().any(|&later| plan.alike[later] == plan.alike[open[at]]);
        (0..open.len()).filter(|&at| first(at)).map(|at| open[at]).collect()
    }

    /// The best legal choice that is left. Most choices are never needed, so the model steps only now. Calls that are known to have
    /// happened are tried before unknown calls.
    fn next_move(&mut self, frame: &mut Frame) -> Option<Move> {
        let (plan, at) = (self.plan, &frame.at);
        while let Some(call) = frame.calls.pop() {
            if self.leads_on(plan.done[call])
                && let Some(next) = self.states.step(at.state, &plan.calls[plan.done[call]])
            {
                return Some(Move::Done(call, next));
            }
        }
        while let Some(class) = frame.classes.checked_sub(1) {
            frame.classes = class;
            let uses = at.used.iter().filter(|&&used| used as usize == class).count();
            if let Some(&call) = plan.classes[class].get(uses)
                && plan.calls[call].call <= frame.horizon
                && self.leads_on(call)
                && let Some(next) = self.states.step(at.state, &plan.calls[call])
                // One that changes nothing explains nothing.
                && next != at.state
            {
                return Some(Move::Unknown(class, next));
            }
        }
        None
    }

    fn spent(&mut self, depth: usize) -> Option<Cause> {
        self.steps += 1;
        let reached = || {
            format!(
                "after {} of {} completed operations, {} configurations, {} operations of unknown outcome in play",
                self.reached,
                self.plan.done.len(),
                self.seen.len(),
                self.plan.classes.iter().map(Vec::len).sum::<usize>()
            )
        };
        // A frame holds a configuration and its choices.
        let frames = depth * (size_of::<Frame>() + 256);
        if self.bytes + self.states.bytes() + frames > self.budget.memory_bytes {
            return Some(Cause::Memory { reached: reached() });
        }
        // Of all choices those that stand are on the stack.
        let over_limit = self.steps.saturating_sub(depth as u64) > self.wrong;
        let work = self.steps + (self.states.moved() / MOVED_IN_A_STEP) as u64;
        let due = work >= self.looked + STEPS_PER_BUDGET_CHECK;
        if due {
            self.looked = work;
        }
        (over_limit || (due && (self.budget.expired)())).then(|| Cause::Time { reached: reached() })
    }
}
