//! Lost commits that later writes could hide, and stale reads that only look like them.

use super::*;

fn unit(verdict: &Verdict) -> &str {
    let Verdict::Holds(coverage) = verdict else { panic!("{verdict:?}") };
    &coverage.unit
}

const TWO_WRITES: &str = "1 invoke write r 1\n1 ok\n1 invoke write r 2\n1 ok";
const COVERED: &str = "1 invoke write r 9\n1 ok\nfinal\n2 invoke read r\n2 ok 9";

#[test]
fn a_cas_from_the_older_value_proves_a_lost_write() {
    let lost = format!("{TWO_WRITES}\n2 invoke cas r 1 3\n2 ok\n{COVERED}");
    assert_violated(&on_history("lost-commits", &lost), "lost write: write r = 2 had replaced 1");
    let seen = format!("{TWO_WRITES}\n3 invoke cas r 1 3\n3 info\n2 invoke read r\n2 ok 3\n{COVERED}");
    assert_violated(&on_history("lost-commits", &seen), "lost write");
    for harmless in
        ["3 invoke cas r 1 3\n3 info", "2 invoke cas r 2 3\n2 mismatch 1", "2 invoke cas r 2 3\n2 ok"]
    {
        assert_holds(&on_history("lost-commits", &format!("{TWO_WRITES}\n{harmless}\n{COVERED}")));
    }
    let overlapping = "1 invoke write r 1\n1 ok\n2 invoke cas r 1 3\n1 invoke write r 2\n1 ok\n2 ok";
    assert_holds(&on_history("lost-commits", &format!("{overlapping}\n{COVERED}")));
    let again = format!("{TWO_WRITES}\n3 invoke write r 1\n3 info\n2 invoke cas r 1 3\n2 ok\n{COVERED}");
    assert_holds(&on_history("lost-commits", &again));
}

#[test]
fn holds_says_which_writes_it_could_not_judge() {
    let plain = on_history("lost-commits", &format!("{TWO_WRITES}\n{COVERED}"));
    assert_eq!(unit(&plain), "acknowledged updates; later writes replaced 2 of them, and can hide a loss");
    let missed = format!("{TWO_WRITES}\n2 invoke read r\n2 ok 1");
    assert!(
        unit(&on_history("lost-commits", &format!("{missed}\n{COVERED}"))).contains("1 of those may be lost")
    );
    let only_stale = format!("{missed}\n2 invoke read r\n2 ok 2\n{COVERED}");
    assert_eq!(unit(&on_history("lost-commits", &only_stale)), unit(&plain));
}

#[test]
fn keys_that_are_written_once_are_sampled() {
    let writes = "1 invoke write once-1 1\n1 ok\n1 invoke write once-2 2\n1 ok\nfinal";
    let on = |reads: &str| on_history("lost-commits", &format!("{writes}\n{reads}"));
    assert_eq!(
        unit(&on("2 invoke read once-1\n2 ok 1")),
        "acknowledged updates; 1 more were not read at the end"
    );
    assert_violated(&on("2 invoke read once-1\n2 ok nil"), "lost write");
    assert!(matches!(on(""), Verdict::Inconclusive(_)));
}
