//! Transactions on registers: named anomalies, and random histories against every order of their transactions.

use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::super::*;
use super::orders::{described, is_ordered, random};

const BUDGET: Budget<'static> = Budget { expired: &|| false, memory_bytes: usize::MAX };

fn judge(all: &Transactions, level: Isolation) -> Verdict {
    check_at(all, Objects::Registers, level, &BUDGET)
}

/// The weakest level at which committed transactions of these processes, one after the other, are violated, and why.
fn verdict(transactions: &[(u32, &str)]) -> String {
    let entry = |(process, steps): &(u32, &str)| {
        ["invoke", "ok"]
            .map(|kind| format!("{{:process {process} :type :{kind} :f :txn :value [{steps}]}}\n"))
    };
    let text: String = transactions.iter().flat_map(entry).collect();
    let all = Objects::Registers.read_from(&mut text.as_bytes(), &BUDGET).unwrap().transactions;
    let violated = |level: Isolation| match judge(&all, level) {
        Verdict::Violated(proof) => Some(format!("{} {}", level.name(), proof.summary)),
        Verdict::Holds(_) => None,
        Verdict::Inconclusive(cause) => Some(cause.to_string()),
    };
    let untimed = Isolation::ALL.into_iter().filter(|level| !level.name().contains("strong-read"));
    untimed
        .filter(|level| level.name() != "strong-session-read-uncommitted")
        .find_map(violated)
        .unwrap_or_default()
}

#[test]
fn each_anomaly_has_its_name_and_its_level() {
    let cases: &[(&str, &[(u32, &str)])] = &[
        ("read-uncommitted garbage-read", &[(0, "[:r x 7]")]),
        ("read-uncommitted G0", &[(0, "[:w x 1] [:r y 2] [:w y 1]"), (1, "[:w y 2] [:r x 1] [:w x 2]")]),
        ("read-committed future-read", &[(0, "[:r x 1] [:w x 1]")]),
        ("read-committed G1b", &[(0, "[:w x 1] [:w x 2]"), (1, "[:r x 1]")]),
        ("read-committed G1c", &[(0, "[:w x 1] [:r y 2]"), (1, "[:w y 2] [:r x 1]")]),
        ("strong-session-read-committed G1c-process", &[(0, "[:r x 1]"), (0, "[:w x 1]")]),
        ("snapshot-isolation internal", &[(0, "[:w x 1] [:r x nil]")]),
        ("snapshot-isolation lost-update", &[(0, "[:r x nil] [:w x 1]"), (1, "[:r x nil] [:w x 2]")]),
        (
            "snapshot-isolation G-single",
            &[(0, "[:w x 1] [:w y 1]"), (1, "[:w x 2] [:w y 2]"), (2, "[:r x 1] [:r y 2]")],
        ),
        (
            "snapshot-isolation G-nonadjacent",
            &[(0, "[:w x 1]"), (1, "[:w y 1]"), (2, "[:r x 1] [:r y nil]"), (3, "[:r x nil] [:r y 1]")],
        ),
        ("strong-snapshot-isolation G-single-realtime", &[(0, "[:w x 1]"), (1, "[:r x nil]")]),
        ("not enough evidence: 1 is written to x twice", &[(0, "[:w x 1]"), (1, "[:w x 1]")]),
    ];
    for (expected, transactions) in cases {
        assert!(verdict(transactions).starts_with(expected), "{expected}: {}", verdict(transactions));
    }
    assert_eq!(
        verdict(&[(0, "[:w x 1]"), (0, "[:w x 2]"), (0, "[:r x 1]")]),
        "strong-session-snapshot-isolation G-single-process: T1 read x as 1 before T2 wrote 2 to it. T2 completed before T1 was \
         invoked by the same process. So neither can be the first. That assumes that T3 wrote x before T2 did, but the other order \
         has a cycle too"
    );
}

#[test]
fn every_word_names_a_level() {
    assert!(Isolation::WORDS.iter().all(|word| Isolation::named(word).is_some()));
    assert!(Consistency::ALL.iter().all(|&(level, name)| Isolation::named(name) == Some(level.into())));
}

type State = Vec<Option<Element>>;

/// Whether the transactions that follow this order can commit so that a store of this level gives all their answers.
fn explained(all: &Transactions, level: Isolation, order: &mut Vec<usize>, states: &mut Vec<State>) -> bool {
    let is_left = |number: &usize| !order.contains(number) && all.list[*number].fate != Fate::Aborted;
    let left: Vec<usize> = (0..all.list.len()).filter(is_left).collect();
    left.iter().all(|&number| all.list[number].fate == Fate::Unknown)
        || left.iter().any(|&next| {
            let transaction = &all.list[next];
            let waits = left.iter().any(|&other| is_ordered(level, &all.list[other], transaction));
            if waits || !may_commit(all, level, transaction, order, states) {
                return false;
            }
            let mut state = states[order.len()].clone();
            writes(&transaction.steps).for_each(|value| state[all.key_of(value) as usize] = Some(value));
            order.push(next);
            states.push(state);
            let found = explained(all, level, order, states);
            order.pop();
            states.pop();
            found
        })
}

fn writes(steps: &[MicroOp]) -> impl Iterator<Item = Element> {
    steps.iter().filter_map(|step| if let MicroOp::Append(value) = step { Some(*value) } else { None })
}

fn may_commit(
    all: &Transactions,
    level: Isolation,
    transaction: &Transaction,
    order: &[usize],
    states: &[State],
) -> bool {
    let mut reads = transaction.steps.iter().enumerate().filter_map(|(at, step)| match step {
        MicroOp::Read { key, seen: Some(seen) } => {
            Some((&transaction.steps[..at], *key, seen.first().copied()))
        }
        _ => None,
    });
    let now = order.len();
    if level.base() == Consistency::ReadCommitted {
        return reads.all(|(before, key, seen)| {
            states.iter().any(|state| state[key as usize] == seen)
                || writes(before).any(|own| Some(own) == seen)
        });
    }
    let oldest = if level.base() == Consistency::SnapshotIsolation { 0 } else { now };
    (oldest..=now).any(|from| {
        let own = |before, key| writes(before).filter(|value| all.key_of(*value) == key).last();
        reads.clone().all(|(before, key, seen)| own(before, key).or(states[from][key as usize]) == seen)
            && writes(&transaction.steps)
                .map(|value| all.key_of(value) as usize)
                .all(|key| states[from][key] == states[now][key])
            && !order[from..].iter().any(|&missed| is_ordered(level, &all.list[missed], transaction))
    })
}

/// Random transactions on lists, of which each read sees only the last element.
fn short(chance: &mut ChaCha8Rng) -> Transactions {
    let mut all = random(chance);
    for step in all.list.iter_mut().flat_map(|transaction| &mut transaction.steps) {
        if let MicroOp::Read { seen: Some(seen), .. } = step {
            *seen = seen.last().copied().into_iter().collect();
        }
    }
    all
}

/// Concurrent blind writes of three registers, and reads of any values. Here the search must take choices back.
fn tangled(chance: &mut ChaCha8Rng) -> Transactions {
    let mut all = Transactions { keys: (0..3).map(Value::Int).collect(), ..Transactions::default() };
    let mut steps = vec![Vec::new(); 7];
    for own in &mut steps {
        for key in (0..3).filter(|_| chance.random_bool(0.4)) {
            own.push(MicroOp::Append(Element(all.elements.len() as u32)));
            all.elements.push((key, Value::Int(all.elements.len() as i64)));
        }
    }
    for own in &mut steps {
        let unwritten = |key: &u32| writes(own).all(|value| all.key_of(value) != *key);
        for key in (0..3).filter(unwritten).collect::<Vec<_>>() {
            let values: Vec<_> = (0..all.elements.len() as u32)
                .map(Element)
                .filter(|element| all.key_of(*element) == key)
                .collect();
            if chance.random_bool(0.5) {
                own.push(MicroOp::Read {
                    key,
                    seen: Some(values.choose(chance).copied().into_iter().collect()),
                });
            }
        }
    }
    steps.shuffle(chance);
    for (at, steps) in steps.into_iter().enumerate() {
        let process = ProcessId(at as u64);
        let fate = Fate::Committed;
        all.list.push(Transaction {
            process,
            invoked: at,
            completed: 10 + at,
            times: (0, None),
            fate,
            steps,
        });
    }
    all
}

/// The transactions of a store with snapshots that may be old. A transaction aborts if a register that it writes has changed since.
fn of_snapshots(chance: &mut ChaCha8Rng, count: usize) -> Transactions {
    let mut all = Transactions { keys: (0..8).map(Value::Int).collect(), ..Transactions::default() };
    let mut states: Vec<State> = vec![vec![None; 8]];
    for at in 0..count {
        let mut latest = states[states.len() - 1].clone();
        let mut steps = Vec::new();
        let mut seen = states[states.len().saturating_sub(chance.random_range(1..5))].clone();
        let snapshot = seen.clone();
        let before = latest.clone();
        for _ in 0..chance.random_range(1..5) {
            let key = chance.random_range(0..8);
            if chance.random_bool(0.5) {
                steps.push(MicroOp::Read { key, seen: Some(seen[key as usize].into_iter().collect()) });
                continue;
            }
            let value = Element(all.elements.len() as u32);
            all.elements.push((key, Value::Int(value.0.into())));
            (seen[key as usize], latest[key as usize]) = (Some(value), Some(value));
            steps.push(MicroOp::Append(value));
        }
        if (0..8).all(|key| latest[key] == before[key] || snapshot[key] == before[key]) {
            states.push(latest);
            // The answers do not come in the order of the commits.
            let process = ProcessId(at as u64);
            let completed = 100 * (at + chance.random_range(1..9)) + at % 100;
            all.list.push(Transaction {
                process,
                invoked: 100 * at,
                completed,
                times: (0, None),
                fate: Fate::Committed,
                steps,
            });
        }
    }
    all
}

#[test]
fn a_long_history_of_snapshots_is_not_serializable_and_no_more() {
    for seed in testkit::seeds(testkit::rounds(4)) {
        let all = of_snapshots(&mut ChaCha8Rng::seed_from_u64(seed), testkit::quick_or_full(1000, 3000));
        assert!(matches!(judge(&all, Consistency::SnapshotIsolation.into()), Verdict::Holds(_)), "{seed}");
        assert!(matches!(judge(&all, Consistency::Serializable.into()), Verdict::Violated(_)), "{seed}");
    }
}

#[test]
fn random_histories_agree_with_every_order_of_their_transactions() {
    let histories = std::env::var("CHECKER_HISTORIES")
        .ok()
        .and_then(|text| text.parse().ok())
        .unwrap_or(testkit::rounds(5_000));
    let levels = Isolation::ALL.into_iter().filter(|level| level.base() > Consistency::ReadUncommitted);
    let mut counts = [0, 0];
    for seed in testkit::seeds(histories) {
        let chance = &mut ChaCha8Rng::seed_from_u64(seed);
        let all = if seed % 4 == 0 { tangled(chance) } else { short(chance) };
        for level in levels.clone().filter(|level| seed % 4 != 0 || !level.name().starts_with("str")) {
            let expected = explained(&all, level, &mut Vec::new(), &mut vec![vec![None; all.keys.len()]]);
            let verdict = judge(&all, level);
            let agrees = match verdict {
                Verdict::Holds(_) => expected,
                Verdict::Violated(_) => !expected,
                Verdict::Inconclusive(_) => false,
            };
            assert!(agrees, "seed {seed}, {}: {verdict:?}\n{}", level.name(), described(&all));
            counts[usize::from(expected)] += 1;
        }
    }
    assert!(counts.iter().all(|count| *count > histories), "{counts:?}");
}
