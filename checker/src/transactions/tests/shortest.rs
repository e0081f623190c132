//! The cycles that are shown against all cycles of small random histories: none is shorter.

use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use super::super::*;
use super::orders::random;
use crate::verdict::Time;

/// The reason why one transaction depends on another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Reason {
    Ww,
    Wr,
    Rw,
    /// Both appended to what the first had read.
    Update,
    Process,
    Time,
}

/// The longest list that anybody read.
fn longest(all: &Transactions, key: u32) -> &[Element] {
    let steps = all.list.iter().flat_map(|transaction| &transaction.steps);
    let lists = steps.filter_map(|step| match step {
        MicroOp::Read { key: of, seen: Some(seen) } if *of == key => Some(&seen[..]),
        _ => None,
    });
    lists.max_by_key(|seen| seen.len()).unwrap_or_default()
}

/// Why the second transaction comes after the first, straight from the definitions.
fn reasons(all: &Transactions, first: &Transaction, second: &Transaction) -> Vec<Reason> {
    let place =
        |element: &Element| longest(all, all.key_of(*element)).iter().position(|listed| listed == element);
    let mut reasons = Vec::new();
    for (step, later) in
        first.steps.iter().flat_map(|step| second.steps.iter().map(move |later| (step, later)))
    {
        match (step, later) {
            (MicroOp::Append(x), MicroOp::Append(y))
                if all.key_of(*x) == all.key_of(*y)
                    && place(x).is_some_and(|x| place(y).is_none_or(|y| y > x)) =>
            {
                reasons.push(Reason::Ww);
            }
            (MicroOp::Append(x), MicroOp::Read { seen: Some(seen), .. }) if seen.contains(x) => {
                reasons.push(Reason::Wr)
            }
            (MicroOp::Read { key, seen: Some(seen) }, MicroOp::Append(y))
                if *key == all.key_of(*y) && !seen.contains(y) =>
            {
                reasons.push(Reason::Rw);
                let unread = |step: &MicroOp| matches!(step, MicroOp::Append(x) if all.key_of(*x) == *key && place(x).is_none());
                let whole = seen.len() == longest(all, *key).len();
                if whole && unread(later) && first.steps.iter().any(unread) {
                    reasons.push(Reason::Update);
                }
            }
            _ => {}
        }
    }
    if first.fate == Fate::Committed && first.completed < second.invoked {
        reasons.push(Reason::Time);
        if first.process == second.process {
            reasons.push(Reason::Process);
        }
    }
    reasons
}

/// Whether a cycle for these reasons has this name.
fn is(anomaly: Anomaly, cycle: &[Reason]) -> bool {
    let count = |reason| cycle.iter().filter(|edge| **edge == reason).count();
    let apart = || {
        let pairs = cycle.iter().zip(cycle.iter().cycle().skip(1));
        count(Reason::Rw) > 0 && pairs.into_iter().all(|(a, b)| [a, b] != [&Reason::Rw; 2])
    };
    let (time, fits) = match anomaly {
        Anomaly::G0(time) => (
            time,
            count(Reason::Ww) > 0 && count(Reason::Wr) + count(Reason::Rw) + count(Reason::Update) == 0,
        ),
        Anomaly::G1c(time) => (time, count(Reason::Wr) > 0 && count(Reason::Rw) + count(Reason::Update) == 0),
        Anomaly::GSingle(time) | Anomaly::GNonadjacent(time) => (time, apart()),
        Anomaly::G2(time) => (time, count(Reason::Rw) > 0 && count(Reason::Update) == 0),
        _ => return false,
    };
    fits && (time >= Time::Process || count(Reason::Process) == 0)
        && (time == Time::Real || count(Reason::Time) == 0)
}

/// Whether these transactions, one after the other, are a cycle of this name.
fn closes(all: &Transactions, anomaly: Anomaly, cycle: &[usize], so_far: &mut Vec<Reason>) -> bool {
    let at = so_far.len();
    if at == cycle.len() {
        return is(anomaly, so_far);
    }
    let first = &all.list[cycle[at]];
    let second = &all.list[cycle[(at + 1) % cycle.len()]];
    reasons(all, first, second).into_iter().any(|reason| {
        so_far.push(reason);
        let found = closes(all, anomaly, cycle, so_far);
        so_far.pop();
        found
    })
}

/// Whether a cycle of this anomaly and length exists that continues the given path.
fn exists(all: &Transactions, anomaly: Anomaly, way: &mut Vec<usize>, length: usize) -> bool {
    if way.len() == length {
        return closes(all, anomaly, way, &mut Vec::new());
    }
    (0..all.list.len()).any(|next| {
        if way.contains(&next) {
            return false;
        }
        way.push(next);
        let found = exists(all, anomaly, way, length);
        way.pop();
        found
    })
}

#[test]
fn no_cycle_is_shorter_than_the_one_that_is_shown() {
    let histories =
        std::env::var("CHECKER_HISTORIES").ok().and_then(|text| text.parse().ok()).unwrap_or(3_000);
    let budget = Budget { expired: &|| false, memory_bytes: usize::MAX };
    let mut lengths = [0; 6];
    for seed in testkit::seeds(histories) {
        let transactions = random(&mut ChaCha8Rng::seed_from_u64(seed));
        let mut found = Vec::new();
        look(&transactions, Isolation::default(), &mut BudgetWatch::new(&budget), &mut found)
            .unwrap_or_else(|cause| panic!("seed {seed}: {cause:?}\n{transactions:?}"));
        let direct = |found: &FoundAnomaly| found.anomaly < Anomaly::G0(Time::Unused);
        // Lists that contradict each other, or show what was rolled back, have no order.
        if found.iter().any(direct) {
            continue;
        }
        for FoundAnomaly { anomaly, transactions: shown, why, .. } in found {
            if anomaly == Anomaly::LostUpdate {
                continue;
            }
            lengths[shown.len()] += 1;
            let cycle: Vec<usize> = shown.iter().map(|&number| number as usize).collect();
            let described = || format!("seed {seed}: {anomaly} of {shown:?}: {why}\n{transactions:?}");
            assert!(closes(&transactions, anomaly, &cycle, &mut Vec::new()), "is none, {}", described());
            let shorter =
                (2..shown.len()).any(|length| exists(&transactions, anomaly, &mut Vec::new(), length));
            assert!(!shorter, "is long, {}", described());
        }
    }
    println!("cycles by their length: {lengths:?}");
    assert!(lengths[2] > histories / 50 && lengths[3] > 0, "{lengths:?}");
}
