//! A conflict in words: one of its cycles, and the order of two writes that this cycle assumes.

use super::facts::Facts;
use super::graph::Link;
use super::search::{Conflict, Cycle};
use crate::transactions::anomaly::FoundAnomaly;
use crate::transactions::explain::{called, held};
use crate::transactions::graph::DependencyKind;
use crate::transactions::{MicroOp, Transactions};
use crate::verdict::{Anomaly, Dependency, Time};

/// The anomaly that a conflict without free choices proves.
pub(super) fn anomaly(all: &Transactions, facts: &Facts, conflict: &Conflict) -> FoundAnomaly {
    // The store may have chosen either order, so it is accused of the milder anomaly.
    let mildest = conflict.cycles.iter().max_by_key(|cycle| name(&cycle.links, conflict.time));
    let Cycle { mut links, assumed } = mildest.cloned().unwrap_or(Cycle { links: Vec::new(), assumed: None });
    let first = links.iter().position(|link| link.kind == DependencyKind::Rw).unwrap_or(0);
    links.rotate_left(first);
    let mut transactions: Vec<u32> = links.iter().map(|link| link.from).collect();
    let others: Vec<u32> = conflict
        .transactions
        .iter()
        .copied()
        .filter(|transaction| !transactions.contains(transaction))
        .collect();
    transactions.extend(others);
    let number =
        |wanted: u32| transactions.iter().take_while(|transaction| **transaction != wanted).count() + 1;
    let label = |transaction: u32| format!("T{}", number(transaction));
    let cycle = arrows(&links).map(|(link, next)| Dependency {
        from: number(link.from),
        to: number(next.from),
        relation: link.kind.relation(),
        why: reason(all, facts, link, next.from, &label),
    });
    let mut found =
        FoundAnomaly::of_cycle(name(&links, conflict.time), transactions.clone(), cycle.collect());
    if let Some((first, second)) =
        assumed.map(|(first, second)| (&facts.versions[first], &facts.versions[second]))
        && let Some(((earlier, _), (later, _))) = first.write.zip(second.write)
    {
        let earlier = label(earlier);
        let later = label(later);
        let key = called(all, first.key);
        found.why = found.why.then(format!(
            "That assumes that {earlier} wrote {key} before {later} did, but the other order has a cycle too"
        ));
    }
    found
}

/// Each link of a cycle with the next one.
fn arrows(links: &[Link]) -> impl Iterator<Item = (&Link, &Link)> {
    links.iter().zip(links.iter().cycle().skip(1))
}

fn name(links: &[Link], time: Time) -> Anomaly {
    let count = |kind| links.iter().filter(|link| link.kind == kind).count();
    let in_a_row =
        arrows(links).any(|(one, next)| one.kind == DependencyKind::Rw && next.kind == DependencyKind::Rw);
    match count(DependencyKind::Rw) {
        0 if count(DependencyKind::Wr) == 0 => Anomaly::G0(time),
        0 => Anomaly::G1c(time),
        1 => Anomaly::GSingle(time),
        _ if in_a_row => Anomaly::G2(time),
        _ => Anomaly::GNonadjacent(time),
    }
}

fn reason(
    all: &Transactions,
    facts: &Facts,
    link: &Link,
    next: u32,
    label: &dyn Fn(u32) -> String,
) -> String {
    let from = label(link.from);
    let to = label(next);
    let version = || &facts.versions[link.version as usize];
    let key = || called(all, version().key);
    let value = || held(all, version().write.map(|(_, value)| value));
    let newer = || {
        let written = all.list[next as usize].steps.iter().rev().find_map(|step| match step {
            MicroOp::Append(value) if all.key_of(*value) == version().key => Some(*value),
            _ => None,
        });
        held(all, written)
    };
    match link.kind {
        DependencyKind::Ww => format!("{from} wrote {} to {} before {to} wrote {}", value(), key(), newer()),
        DependencyKind::Wr => format!("{from} wrote {} to {} before {to} saw it there", value(), key()),
        DependencyKind::Rw | DependencyKind::Update => {
            format!("{from} read {} as {} before {to} wrote {} to it", key(), value(), newer())
        }
        DependencyKind::Process => format!("{from} completed before {to} was invoked by the same process"),
        DependencyKind::Realtime => format!("{from} completed before {to} was invoked"),
    }
}
