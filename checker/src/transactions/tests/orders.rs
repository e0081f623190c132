//! Random histories against every order of their transactions, at every level of consistency.
//!
//! The oracle knows no dependencies and no anomalies. It takes the transactions in every order, and asks of each
//! whether a store of that level could have answered the reads then. The weaker levels are defined by the states that a
//! read may show, as in Crooks, Pu, Alvisi and Clement, "Seeing is Believing: A Client-Centric Specification of
//! Database Isolation", PODC 2017.

use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::super::*;
use super::judge;
use crate::verdict::Time;

/// The lists of all keys at one moment.
type State = Vec<Vec<Element>>;

/// Whether a store of this level could have answered so: in some order of all committed transactions, and of any of
/// those whose outcome is unknown.
fn explained(transactions: &Transactions, level: Isolation) -> bool {
    match level.base() {
        Consistency::ReadUncommitted => {
            let transactions = without_uncommitted(transactions);
            let lists = || {
                transactions.list.iter().flat_map(|transaction| reads(&transaction.steps)).map(|read| read.2)
            };
            lists().all(|seen| possible(&transactions, seen)) && extend(&transactions, level, &mut Vec::new())
        }
        _ => extend(transactions, level, &mut Vec::new()),
    }
}

/// Where reads may show what was rolled back, only what was committed proves anything.
fn without_uncommitted(transactions: &Transactions) -> Transactions {
    let mut rest = transactions.clone();
    rest.list.retain(|transaction| transaction.fate == Fate::Committed);
    let dirty = |element: &Element| {
        let appends = |transaction: &Transaction| transaction.steps.contains(&MicroOp::Append(*element));
        transactions
            .list
            .iter()
            .any(|transaction| transaction.fate != Fate::Committed && appends(transaction))
    };
    for step in rest.list.iter_mut().flat_map(|transaction| &mut transaction.steps) {
        if let MicroOp::Read { seen: Some(seen), .. } = step {
            *seen = seen.iter().copied().filter(|element| !dirty(element)).collect();
        }
    }
    rest
}

/// Whether there may be such a list at all: of elements that somebody appended, each once.
fn possible(transactions: &Transactions, seen: &[Element]) -> bool {
    let appended = |element: &Element| {
        transactions.list.iter().any(|transaction| transaction.steps.contains(&MicroOp::Append(*element)))
    };
    seen.iter().enumerate().all(|(at, element)| appended(element) && !seen[..at].contains(element))
}

/// Whether the order of time that the level keeps puts the first before the second.
pub(super) fn is_ordered(level: Isolation, first: &Transaction, second: &Transaction) -> bool {
    let kept = match level.uses() {
        Time::Unused => false,
        Time::Process => first.process == second.process,
        Time::Real => true,
    };
    kept && first.fate == Fate::Committed && first.completed < second.invoked
}

/// Tries all ways to go on with this order.
fn extend(transactions: &Transactions, level: Isolation, order: &mut Vec<usize>) -> bool {
    let all = &transactions.list;
    let left: Vec<usize> = (0..all.len())
        .filter(|number| !order.contains(number) && all[*number].fate != Fate::Aborted)
        .collect();
    if left.iter().all(|&number| all[number].fate == Fate::Unknown) && allows(transactions, level, order) {
        return true;
    }
    left.iter().any(|&next| {
        if left.iter().any(|&other| is_ordered(level, &all[other], &all[next])) {
            return false;
        }
        order.push(next);
        let found = extend(transactions, level, order);
        order.pop();
        found
    })
}

/// Whether a store of this level could have answered every read, had the transactions been committed in this order.
fn allows(transactions: &Transactions, level: Isolation, order: &[usize]) -> bool {
    let all = &transactions.list;
    let mut states: Vec<State> = vec![vec![Vec::new(); transactions.keys.len()]];
    for &number in order {
        let mut state = states.last().cloned().unwrap_or_default();
        for (key, element) in appends(transactions, &transactions.list[number].steps) {
            state[key as usize].push(element);
        }
        states.push(state);
    }
    order.iter().enumerate().all(|(place, &number)| {
        let steps = &transactions.list[number].steps;
        match level.base() {
            Consistency::ReadUncommitted => {
                let last = &states[order.len()];
                reads(steps)
                    .all(|(_, key, seen)| disputed(transactions, key) || last[key as usize].starts_with(seen))
            }
            Consistency::ReadCommitted => reads(steps).all(|(at, key, seen)| {
                let own: Vec<Element> = appends(transactions, &steps[..at])
                    .filter(|(of, _)| *of == key)
                    .map(|(_, element)| element)
                    .collect();
                let before = &states[place][key as usize];
                states[..=place].iter().any(|state| state[key as usize] == seen)
                    || (0..=own.len()).any(|count| [&before[..], &own[..count]].concat() == seen)
            }),
            Consistency::SnapshotIsolation => (0..=place).any(|from| {
                // Nobody else committed an append to the same list since.
                appends(transactions, steps)
                    .all(|(key, _)| states[from][key as usize] == states[place][key as usize])
                    && replays(transactions, steps, &states[from])
                    && !order[from..place].iter().any(|&missed| is_ordered(level, &all[missed], &all[number]))
            }),
            _ => replays(transactions, steps, &states[place]),
        }
    })
}

/// Whether the reads of a list contradict each other, or the order in which a transaction appended to it: then they
/// show what was rolled back and done again, and say nothing of the order.
fn disputed(transactions: &Transactions, key: u32) -> bool {
    let all = || {
        transactions
            .list
            .iter()
            .flat_map(|transaction| reads(&transaction.steps))
            .filter(|read| read.1 == key)
    };
    let compatible = |a: &[Element], b: &[Element]| a.starts_with(b) || b.starts_with(a);
    let in_order = |seen: &[Element], transaction: &Transaction| {
        let own: Vec<Element> = appends(transactions, &transaction.steps)
            .filter(|(of, _)| *of == key)
            .map(|(_, element)| element)
            .collect();
        let shown: Vec<Element> = seen.iter().copied().filter(|element| own.contains(element)).collect();
        own.starts_with(&shown)
    };
    all().any(|(_, _, a)| {
        all().any(|(_, _, b)| !compatible(a, b))
            || !transactions.list.iter().all(|transaction| in_order(a, transaction))
    })
}

/// Whether the steps, one after the other, show what they showed.
fn replays(transactions: &Transactions, steps: &[MicroOp], state: &State) -> bool {
    let mut lists = state.clone();
    steps.iter().all(|step| match step {
        MicroOp::Append(element) => {
            lists[transactions.key_of(*element) as usize].push(*element);
            true
        }
        MicroOp::Read { key, seen: Some(seen) } => lists[*key as usize][..] == seen[..],
        MicroOp::Read { seen: None, .. } => true,
    })
}

fn appends(transactions: &Transactions, steps: &[MicroOp]) -> impl Iterator<Item = (u32, Element)> {
    steps.iter().filter_map(|step| match step {
        MicroOp::Append(element) => Some((transactions.key_of(*element), *element)),
        MicroOp::Read { .. } => None,
    })
}

/// The position of each read, its list, and what it showed.
fn reads(steps: &[MicroOp]) -> impl Iterator<Item = (usize, u32, &[Element])> {
    steps.iter().enumerate().filter_map(|(at, step)| match step {
        MicroOp::Read { key, seen: Some(seen) } => Some((at, *key, seen.as_ref())),
        _ => None,
    })
}

/// A few transactions on two lists. They run one after the other in an order that fits their times, some on a state
/// that is no longer the latest, and then some reads are falsified. A process goes on after an unknown outcome,
/// too.
pub(super) fn random(random: &mut ChaCha8Rng) -> Transactions {
    let mut transactions =
        Transactions { keys: vec![Value::Int(0), Value::Int(1)], ..Transactions::default() };
    let mut states: Vec<State> = vec![vec![Vec::new(); 2]];
    let mut position = 0;
    let mut open: Vec<usize> = Vec::new();
    let mut next = || {
        position += 1;
        position
    };
    for _ in 0..random.random_range(2..=5) {
        let busy = |process: &u64| open.iter().any(|&at| transactions.list[at].process.0 == *process);
        let process = (0..).find(|process| !busy(process)).expect("few are open");
        let fate = match random.random_range(0..8) {
            0 => Fate::Unknown,
            1 => Fate::Aborted,
            _ => Fate::Committed,
        };
        let steps = steps(random, &mut transactions, &mut states, fate);
        // Each begins now; some end now, some later.
        transactions.list.push(Transaction {
            process: ProcessId(process),
            invoked: next(),
            completed: usize::MAX,
            times: (0, None),
            fate,
            steps,
        });
        open.push(transactions.list.len() - 1);
        open.retain(|&number| {
            let ends = random.random_bool(0.5);
            if ends {
                transactions.list[number].completed = next();
            }
            !ends
        });
    }
    for number in open {
        transactions.list[number].completed = next();
    }
    falsify(random, &mut transactions);
    transactions
}

/// The steps of the next transaction, as it ran. Now and then its appends come before the last element of a list.
fn steps(
    random: &mut ChaCha8Rng,
    transactions: &mut Transactions,
    states: &mut Vec<State>,
    fate: Fate,
) -> Vec<MicroOp> {
    let latest = states[states.len() - 1].clone();
    let mut seen = latest.clone();
    if random.random_bool(0.2) {
        seen.clone_from(states.choose(random).unwrap_or(&latest));
    }
    let mut after = latest;
    let early = [(); 2].map(|()| random.random_bool(0.1));
    let mut steps = Vec::new();
    for _ in 0..random.random_range(1..=4) {
        let key = random.random_range(0..2_u32);
        if random.random_bool(0.5) {
            let element = Element(transactions.elements.len() as u32);
            transactions.elements.push((key, Value::Int(i64::from(element.0))));
            seen[key as usize].push(element);
            let list = &mut after[key as usize];
            list.insert(list.len().saturating_sub(usize::from(early[key as usize])), element);
            steps.push(MicroOp::Append(element));
        } else {
            let seen = (fate == Fate::Committed).then(|| seen[key as usize].clone().into_boxed_slice());
            steps.push(MicroOp::Read { key, seen });
        }
    }
    if fate == Fate::Committed || (fate == Fate::Unknown && random.random_bool(0.5)) {
        states.push(after);
    }
    steps
}

/// Some reads lose an element, or show one more: one that the transaction appends only later, or any other.
fn falsify(random: &mut ChaCha8Rng, transactions: &mut Transactions) {
    // One that nobody appends.
    transactions.elements.push((0, Value::Int(-1)));
    let everybodys: Vec<(u32, Element)> =
        (0..).map(Element).zip(&transactions.elements).map(|(element, &(key, _))| (key, element)).collect();
    let own: Vec<Vec<(u32, Element)>> = transactions
        .list
        .iter()
        .map(|transaction| appends(transactions, &transaction.steps).collect())
        .collect();
    for (transaction, own) in transactions.list.iter_mut().zip(own) {
        for step in &mut transaction.steps {
            let MicroOp::Read { key, seen: Some(seen) } = step else { continue };
            if !random.random_bool(0.15) {
                continue;
            }
            let mut shown = seen.to_vec();
            let of_key = |all: &[(u32, Element)]| -> Vec<Element> {
                all.iter()
                    .filter(|(of, element)| of == key && !seen.contains(element))
                    .map(|transaction| transaction.1)
                    .collect()
            };
            match random.random_range(0..7) {
                0 => drop(shown.pop()),
                1 if shown.len() > 1 => shown.swap(0, 1),
                2 => shown.clear(),
                3 => shown.extend(of_key(&everybodys).choose(random)),
                4 => shown.extend_from_within(shown.len().saturating_sub(1)..),
                _ => {
                    // It was not seen yet, so it is appended later.
                    if let Some(&element) = of_key(&own).choose(random) {
                        let place = random.random_range(0..=shown.len());
                        shown.insert(place, element);
                    }
                }
            }
            *seen = shown.into_boxed_slice();
        }
    }
}

#[test]
fn random_histories_agree_with_every_order_of_their_transactions() {
    let histories = std::env::var("CHECKER_HISTORIES")
        .ok()
        .and_then(|text| text.parse().ok())
        .unwrap_or(testkit::quick_or_full(300, 30_000));
    let mut counts = vec![(0, 0); Isolation::ALL.len()];
    let mut wrong = Vec::new();
    let mut missed = 0;
    for seed in testkit::seeds(histories) {
        let transactions = random(&mut ChaCha8Rng::seed_from_u64(seed));
        for (level, (held, violated)) in Isolation::ALL.into_iter().zip(&mut counts) {
            let name = level.name();
            let expected = explained(&transactions, level);
            *(if expected { held } else { violated }) += 1;
            let verdict = judge(&transactions, level);
            let holds = matches!(verdict, Verdict::Holds(_));
            if holds && !expected && level.base() == Consistency::SnapshotIsolation {
                // Of two appends that nobody read either order would be a contradiction: that is not looked for.
                missed += 1;
            } else if holds != expected {
                wrong.push(format!("seed {seed}, {name}: {verdict:?}\n{}", described(&transactions)));
            }
        }
    }
    assert!(
        wrong.is_empty(),
        "{} differ, such as\n{}",
        wrong.len(),
        wrong[..wrong.len().min(5)].join("\n\n")
    );
    assert!(missed <= histories / 5_000, "{missed} were missed");
    println!("held and violated: {counts:?}");
    assert!(counts.iter().all(|&(held, violated)| held.min(violated) > histories / 25), "{counts:?}");
}

pub(super) fn described(transactions: &Transactions) -> String {
    let described = transactions.list.iter().map(|transaction| {
        format!(
            "{}..{} process {}: {}",
            transaction.invoked,
            transaction.completed,
            transaction.process.0,
            describe(transactions, transaction)
        )
    });
    described.collect::<Vec<_>>().join("\n")
}
