//! The tables of the live tests have rows for every check, and for every row of `ask --store`.

#[path = "../../live/checks/rows.rs"]
mod rows;
#[path = "../../live/checks/scenario_rows.rs"]
mod scenario_rows;

use std::collections::BTreeSet;

use rows::{AUDIT, LEAKS};
use scenario_rows::{Outcome, Twins};

/// The checks that no suite can name, and that are therefore in no registry.
const UNREGISTERED: [&str; 4] = [judge::RECOVERS, judge::NODES_STAY_UP, AUDIT, LEAKS];

#[test]
fn every_check_has_a_correct_store_and_two_different_broken_ones() {
    let registry = suite::registry();
    let checks: BTreeSet<&str> =
        registry.checks.iter().map(|check| check.entry.name).chain(UNREGISTERED).collect();
    let rows = rows::all();
    assert_eq!(rows.iter().map(|row| row.check).collect::<BTreeSet<_>>(), checks);
    for row in rows {
        assert!(!row.correct.is_empty() && row.mild != row.severe, "{}", row.check);
    }
}

#[test]
fn every_row_has_a_correct_store_and_a_weak_one_that_it_tells_apart() {
    let needs_sql = |row: &answers::Row| {
        row.topic == suite::scenario::Topic::Transactions && row.situation.cell != "default"
    };
    let rows: BTreeSet<String> =
        answers::rows().unwrap().iter().filter(|row| !needs_sql(row)).map(answers::Row::id).collect();
    let table = scenario_rows::all();
    assert_eq!(table.iter().map(|twins| twins.row.to_owned()).collect::<BTreeSet<_>>(), rows);
    for Twins { row, correct, weak } in table {
        assert!(correct.0 != weak.0 && correct.1 != weak.1 && weak.1 != Outcome::Passes, "{row}");
    }
}
