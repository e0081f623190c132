//! Which violations an expected one brings with it.
//!
//! One wrong answer is often seen by several checks. A suite that expects the violation of one of them expects what the
//! others say of the same thing, and nothing else. Invariant: only what was found can imply something, and nothing is
//! concluded from a conclusion. Deliberately absent: the checks of the traces. What breaks one rule of Raft may break
//! another one later, and whether it does is what their suites ask.

use checker::params::Param;
use checker::properties::names;
use suite::{CheckUse, Expect, Suite};

use super::judged::{Check, Expected};

/// How certain it is that one violation comes with another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Implication {
    /// Every violation of the expected check also violates the implied check.
    Certain,
    /// A violation of the expected check usually shows in the implied check too.
    Usual,
    /// A violation of the expected check may show in the implied check. A suite that names the implied check
    /// in `checks`, and expects no violation of it, asks whether it holds nevertheless.
    UnlessNamed,
}

/// An expected violation, and those that come with it.
type Row = (&'static str, Implication, &'static [&'static str]);

/// All implications between checks. Nothing else is implied, above all not `lost-commits`: an answer can be
/// wrong while nothing is lost.
const TABLE: &[Row] = &[
    // No order of the operations explains any of these.
    (names::STALE_READ, Implication::Certain, &[names::LINEARIZABLE, names::READ_AFTER_WRITE]),
    (names::MONOTONIC_READS, Implication::Certain, &[names::LINEARIZABLE]),
    (names::EXACTLY_ONCE, Implication::Certain, &[names::LINEARIZABLE]),
    (names::LOST_COMMITS, Implication::Certain, &[names::LINEARIZABLE]),
    (names::READ_AFTER_WRITE, Implication::Certain, &[names::LINEARIZABLE]),
    // The client's own write had replaced what it reads.
    (
        names::READ_YOUR_WRITES,
        Implication::Certain,
        &[names::LINEARIZABLE, names::READ_AFTER_WRITE, names::STALE_READ],
    ),
    // The ways in which an answer is wrong. The second is one of a client that knew better.
    (names::LINEARIZABLE, Implication::Usual, &[names::STALE_READ]),
    (names::READ_AFTER_WRITE, Implication::Usual, &[names::STALE_READ]),
    (names::READ_AFTER_WRITE, Implication::UnlessNamed, &[names::READ_YOUR_WRITES, names::EXACTLY_ONCE]),
    (names::EXACTLY_ONCE, Implication::UnlessNamed, &[names::READ_AFTER_WRITE]),
    (
        names::LINEARIZABLE,
        Implication::UnlessNamed,
        &[names::MONOTONIC_READS, names::READ_YOUR_WRITES, names::EXACTLY_ONCE],
    ),
    (names::STALE_READ, Implication::UnlessNamed, &[names::MONOTONIC_READS, names::READ_YOUR_WRITES]),
    (names::MONOTONIC_READS, Implication::UnlessNamed, &[names::STALE_READ]),
    // After a loss, every read shows an older value.
    (
        names::LOST_COMMITS,
        Implication::UnlessNamed,
        &[names::READ_AFTER_WRITE, names::STALE_READ, names::MONOTONIC_READS, names::READ_YOUR_WRITES],
    ),
];

/// Marks a violation as expected if it is implied by another violation that the suite expects and that the
/// run has shown.
pub(super) fn mark(checks: &mut [Check], suite: &Suite) {
    let Expect::Violates(expected) = &suite.expect else { return };

    let found: Vec<String> =
        checks.iter().filter(|check| check.is_violated()).map(|check| check.name.clone()).collect();
    let implied = |name: &str| {
        TABLE.iter().any(|(first, implication, with)| {
            let is_expected = expected.iter().any(|expected| expected == first);
            let is_shown = found.iter().any(|found| found == first) || proves(name, first);
            with.contains(&name) && is_expected && is_shown && holds(*implication, name, suite)
        })
    };
    for check in checks.iter_mut().filter(|check| check.is_violated()) {
        if check.expected == Expected::Holds && implied(&check.name) {
            check.expected = Expected::Violated;
        }
    }
}

/// Whether a violation of one check is one of another, even where that could not be decided.
fn proves(one: &str, other: &str) -> bool {
    TABLE.iter().any(|(first, implication, with)| {
        *first == one && *implication == Implication::Certain && with.contains(&other)
    })
}

fn holds(implication: Implication, name: &str, suite: &Suite) -> bool {
    let Some(used) = suite.checks.iter().find(|check| check.check == name) else { return true };
    // A bound on the age of answers is a promise of its own.
    let is_bound = |check: &CheckUse| matches!(check.settings.0.get("max-age"), Some(Param::Duration(1..)));
    !is_bound(used) && (implication != Implication::UnlessNamed || !used.named)
}

#[cfg(test)]
mod tests {
    use checker::history::{Event, EventBody, History, Key, Op, Outcome, ProcessId, Recording, Reply, Value};
    use checker::properties::{self, Run};
    use checker::verdict::{Budget, Counterexample, Coverage, Verdict};
    use rand::{RngExt, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;

    const HEAD: &str = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 3 }\nsteps: [{ elect: n1 }]\n";

    /// Whether a suite with this ending goes as expected when it finds these violations.
    fn fine(expect_and_checks: &str, found: &[&str]) -> bool {
        let text = format!("{HEAD}{expect_and_checks}\n");
        let suite = suite::read("s.yaml", text.as_bytes(), &[], &suite::registry())
            .unwrap_or_else(|problems| panic!("{problems}"));
        let check = |used: &CheckUse| {
            let summary = String::new();
            let evidence = Vec::new();
            let verdict = match found.contains(&used.check.as_str()) {
                true => Verdict::Violated(Counterexample::new(summary, evidence)),
                false => Verdict::Holds(Coverage::default()),
            };
            Check::new(&used.check.clone(), crate::expected(&used.check, &suite), verdict)
        };
        let mut checks: Vec<Check> = suite.checks.iter().map(check).collect();
        mark(&mut checks, &suite);
        let (exit, _) = crate::expectation::result(&checks, &[], crate::RunContext::default());
        exit == util::exit::Exit::AsExpected
    }

    #[test]
    fn what_an_expected_violation_brings_with_it_is_expected() {
        let linearizable = "expect: { violates: [linearizable] }";
        assert!(fine(linearizable, &["linearizable", "stale-read"]));
        assert!(fine(linearizable, &["linearizable", "stale-read", "read-your-writes", "exactly-once"]));
        assert!(fine("expect: { violates: [stale-read] }", &["linearizable", "stale-read"]));
        assert!(fine(
            "expect: { violates: [lost-commits] }",
            &["linearizable", "lost-commits", "stale-read"]
        ));
    }

    #[test]
    fn nothing_else_is_hidden() {
        let linearizable = "expect: { violates: [linearizable] }";
        assert!(
            !fine(linearizable, &["linearizable", "lost-commits"]),
            "an answer was wrong, and data is gone"
        );
        assert!(!fine(linearizable, &["linearizable", "election-safety"]));
        let stale = "expect: { violates: [stale-read] }";
        assert!(!fine(stale, &["linearizable"]), "another wrong answer than the expected one");
        assert!(
            !fine(stale, &["stale-read", "linearizable", "exactly-once"]),
            "nothing follows from what follows"
        );
        assert!(!fine("expect: { violates: [vote-once] }", &["vote-once", "election-safety"]));
        assert!(!fine("expect: safe", &["stale-read"]));
    }

    #[test]
    fn who_names_a_check_asks_whether_it_holds_nevertheless() {
        let named =
            |more: &str| format!("checks: [linearizable, {more}]\nexpect: {{ violates: [linearizable] }}");
        assert!(fine(&named("stale-read"), &["linearizable", "stale-read"]));
        assert!(!fine(&named("monotonic-reads"), &["linearizable", "monotonic-reads"]));
        assert!(
            !fine(&named("stale-read: { max-age: 1s }"), &["linearizable", "stale-read"]),
            "a bound is a promise"
        );
        let stale = "checks: [linearizable, stale-read]\nexpect: { violates: [stale-read] }";
        assert!(fine(stale, &["linearizable", "stale-read"]), "no run could have one without the other");
    }

    #[test]
    fn the_page_has_the_table() {
        let page = include_str!("../../../docs/reference/suites.md");
        for (first, _, with) in TABLE {
            let row = page.lines().find(|line| line.starts_with(&format!("| `{first}` |")));
            let row = row.unwrap_or_else(|| panic!("the page has no row of {first}"));
            assert!(with.iter().all(|second| row.contains(&format!("`{second}`"))), "{row}");
        }
    }

    /// A register and a list that answer anything.
    fn history(rng: &mut ChaCha8Rng) -> (History, usize) {
        let mut events = Vec::new();
        let mut call = |process, op, reply| {
            for body in [EventBody::Invoke(op), EventBody::Complete(Outcome::Ok(reply))] {
                events.push(Event {
                    time: events.len() as u64,
                    process: ProcessId(process),
                    node: None,
                    body,
                });
            }
        };
        let register = Key::new("x");
        let list = Key::new("l");
        let some = |rng: &mut ChaCha8Rng| Value::Int(rng.random_range(1..5));
        for value in 1..5 {
            let value = Value::Int(value);
            call(
                rng.random_range(0..3),
                Op::Write { key: register.clone(), value: value.clone() },
                Reply::Done,
            );
            call(rng.random_range(0..3), Op::Append { key: list.clone(), value }, Reply::Done);
            call(rng.random_range(0..3), Op::Read { key: register.clone() }, Reply::Value(some(rng)));
            let items = (0..rng.random_range(0..4)).map(|_| some(rng)).collect();
            call(rng.random_range(0..3), Op::Read { key: list.clone() }, Reply::Value(Value::List(items)));
        }
        call(9, Op::Read { key: register }, Reply::Value(some(rng)));
        let last = (1..rng.random_range(2..6)).map(Value::Int).collect();
        call(9, Op::Read { key: list }, Reply::Value(Value::List(last)));
        let final_reads = events.len() - 4;
        (History { events }, final_reads)
    }

    #[test]
    fn certain_means_in_every_history() {
        let mut seen = std::collections::BTreeSet::new();
        for seed in testkit::seeds(testkit::quick_or_full(200, 4000)) {
            let (history, from) = history(&mut ChaCha8Rng::seed_from_u64(seed));
            let history = Recording::new(history).unwrap();
            let run = Run::of_history(&history, Some(from));
            let judge = |name: &str| {
                let kind = properties::find(name).expect(name);
                let budget = Budget { expired: &|| false, memory_bytes: 1 << 26 };
                (kind.judge)(&run, &suite::defaults(kind.settings), &budget)
            };
            for (first, _, with) in
                TABLE.iter().filter(|(_, implication, _)| *implication == Implication::Certain)
            {
                if !matches!(judge(first), Verdict::Violated(_)) {
                    continue;
                }
                for second in *with {
                    seen.insert((first, second));
                    assert!(matches!(judge(second), Verdict::Violated(_)), "{seed}: {first}, {second}");
                }
            }
        }
        assert_eq!(seen.len(), 9, "each of them was seen: {seen:?}");
    }
}
