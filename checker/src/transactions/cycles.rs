//! The search for cycles, the plainest first.
//!
//! The [components] of the dependencies that a kind of cycle may use show whether one exists, in time linear in the
//! history. Which one is shown is a matter of its length: [`shortest`] looks for it. Reference: Elle, section 6.

use rustc_hash::{FxHashMap, FxHashSet};

use super::anomaly::FoundAnomaly;
use super::components::Components;
use super::graph::{DependencyKind, Graph, Kinds};
use super::level::Isolation;
use super::shortest::{Link, Orders, Reads, Shape};
use super::versions::Versions;
use super::watch::BudgetWatch;
use super::{Transactions, explain};
use crate::sort;
use crate::verdict::{Anomaly, Cause, Time};

/// A kind of cycle: one dependency of the kind `must`, closed by a way of others.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Goal {
    /// Only ww dependencies: G0.
    Appends,
    /// Only ww and wr dependencies, with at least one wr: G1c.
    Facts,
    /// Any dependencies, with no two rw in a row: G-single and G-nonadjacent.
    Apart,
    /// Any dependencies, with at least one rw: G2.
    Any,
}

impl Goal {
    const ALL: [Goal; 4] = [Goal::Appends, Goal::Facts, Goal::Apart, Goal::Any];

    fn shape(self, time: Time) -> Shape {
        let (must, others) = match self {
            Goal::Appends => (DependencyKind::Ww, Kinds::new(&[DependencyKind::Ww])),
            Goal::Facts => (DependencyKind::Wr, Kinds::new(&[DependencyKind::Ww, DependencyKind::Wr])),
            Goal::Apart => (
                DependencyKind::Rw,
                Kinds::new(&[
                    DependencyKind::Ww,
                    DependencyKind::Wr,
                    DependencyKind::Rw,
                    DependencyKind::Update,
                ]),
            ),
            Goal::Any => (
                DependencyKind::Rw,
                Kinds::new(&[DependencyKind::Ww, DependencyKind::Wr, DependencyKind::Rw]),
            ),
        };
        let others = match time {
            Time::Unused => others,
            Time::Process => others.and(DependencyKind::Process),
            Time::Real => others.and(DependencyKind::Process).and(DependencyKind::Realtime),
        };
        Shape { must, others, reads: if self == Goal::Apart { Reads::Apart } else { Reads::Anywhere } }
    }

    /// The name of such a cycle, by how many reads before appends it has.
    fn name(self, time: Time, reads: usize) -> Anomaly {
        match self {
            Goal::Appends => Anomaly::G0(time),
            Goal::Facts => Anomaly::G1c(time),
            Goal::Apart if reads == 1 => Anomaly::GSingle(time),
            Goal::Apart => Anomaly::GNonadjacent(time),
            Goal::Any => Anomaly::G2(time),
        }
    }
}

/// Looks for each kind of cycle that the level forbids, first without the order of time. A kind that was found is
/// looked for again with more help only if that may show a shorter one. Fails where the budget ends; what was found
/// by then is in `all` with what was there.
pub(super) fn search(
    transactions: &Transactions,
    graph: &Graph,
    versions: &Versions,
    level: Isolation,
    watch: &mut BudgetWatch<'_>,
    all: &mut Vec<FoundAnomaly>,
) -> Result<(), Cause> {
    watch.begin("the search for cycles")?;
    // Most histories have no cycle of any kind, and one look says so.
    let any = Goal::Any.shape(level.uses()).others;
    if Components::<false>::new(graph, any, watch)?.are_single() {
        return Ok(());
    }
    // The length of the shortest cycle of each kind.
    let mut lengths: FxHashMap<Goal, usize> = FxHashMap::default();
    for time in [Time::Unused, Time::Process, Time::Real] {
        for goal in Goal::ALL {
            // A cycle of a stricter kind is one of the looser ones, too, and says more.
            let implied = goal == Goal::Any && lengths.contains_key(&Goal::Apart);
            let limit = lengths.get(&goal).copied().unwrap_or(usize::MAX);
            if !level.forbids(goal.name(time, 1)) || limit == SHORTEST || implied {
                continue;
            }
            watch.begin(format!("the search for {}", goal.name(time, 1)))?;
            let shape = goal.shape(time);
            let begun = match shape.reads {
                Reads::Anywhere => begun::<false>(graph, &shape, watch)?,
                Reads::Apart => begun::<true>(graph, &shape, watch)?,
            };
            let any = !begun.is_empty();
            let mut best = None;
            let looked = shortest(transactions, versions, &shape, begun, limit, watch, &mut best);
            // A cycle that was found counts, even if the budget ended before a shorter one was found.
            if let Some(cycle) = best {
                lengths.insert(goal, cycle.len());
                let reads = cycle.iter().filter(|link| link.kind == DependencyKind::Rw).count();
                all.push(FoundAnomaly::of_cycle(
                    goal.name(time, reads),
                    cycle.iter().map(|link| link.from).collect(),
                    explain::cycle(transactions, versions, &cycle),
                ));
            }
            looked?;
            if any && !lengths.contains_key(&goal) {
                let reason = "dependencies have a cycle that cannot be told; please report this".to_owned();
                return Err(Cause::Evidence { reason });
            }
        }
    }
    Ok(())
}

/// A component with cycles.
struct CyclicComponent {
    /// The transactions of the component, ascending.
    members: Vec<u32>,
    /// A transaction that begins a cycle of the shape.
    first: u32,
}

/// The components that have a cycle of this shape, the largest last.
fn begun<const APART: bool>(
    graph: &Graph,
    shape: &Shape,
    watch: &mut BudgetWatch<'_>,
) -> Result<Vec<CyclicComponent>, Cause> {
    let components = Components::<APART>::new(graph, shape.others.and(shape.must), watch)?;
    let mut begun: Vec<Option<CyclicComponent>> = Vec::new();
    begun.resize_with(components.count(), || None);
    let transactions = 0..graph.transactions();
    for node in transactions.clone() {
        if let Some(component) = components.begun(graph, node, shape.must) {
            begun[component as usize].get_or_insert(CyclicComponent { members: Vec::new(), first: node });
        }
    }
    for node in transactions {
        for component in components.around(node) {
            if let Some(begun) = &mut begun[component as usize]
                && begun.members.last() != Some(&node)
            {
                begun.members.push(node);
            }
        }
    }
    let mut begun: Vec<CyclicComponent> = begun.into_iter().flatten().collect();
    // Of the small ones the earliest first: there things began to go wrong.
    sort::by_key(&mut begun, |begun| (begun.members.len() / SMALL, begun.members[0]));
    Ok(begun)
}

/// Two transactions are as short as a cycle can be.
const SHORTEST: usize = 2;
/// Components are searched by size, in steps of this many transactions. Within a step, the earliest is first.
const SMALL: usize = 1000;
/// Once a cycle is found, this much work goes into finding a shorter one. It covers part of the largest components and
/// all of the others.
const VISITS: usize = 20_000_000;

/// Looks in these components for the shortest cycle of this shape with fewer than `limit` transactions. Fails where the
/// budget ends.
fn shortest(
    transactions: &Transactions,
    versions: &Versions,
    shape: &Shape,
    begun: Vec<CyclicComponent>,
    mut limit: usize,
    watch: &mut BudgetWatch<'_>,
    best: &mut Option<Vec<Link>>,
) -> Result<(), Cause> {
    let mut visited = 0;
    for CyclicComponent { members, first } in begun {
        watch.visit(members.len())?;
        // The last is taken first.
        let mut next = members.clone();
        next.push(first);
        let mut orders = Orders::new(transactions, versions, members);
        if shape.others.contain(DependencyKind::Realtime) {
            next.extend(orders.overtaken(shape.must).next());
        }
        let mut tried = FxHashSet::default();
        while let Some(from) = next.pop() {
            if limit <= SHORTEST || (limit < usize::MAX && visited > VISITS) {
                return Ok(());
            }
            if !tried.insert(from) {
                continue;
            }
            let before = orders.visited();
            if let Some(cycle) = orders.cycle(from, shape, limit) {
                // The dependency that closes a long cycle lies on that cycle. It may also close a shorter one.
                next.extend(cycle.iter().map(|link| link.from));
                limit = cycle.len();
                *best = Some(cycle);
            }
            visited += orders.visited() - before;
            watch.visit(orders.visited() - before)?;
        }
    }
    Ok(())
}
