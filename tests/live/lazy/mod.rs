//! Stores that do too little, crossed with each command that can report a success. Each cell is a test with the name `ROW::COLUMN`.
//!
//! Invariant: no cell claims what its store does not do.

mod columns;
mod experiments;
mod rows;

use testkit::Case;

use self::experiments::Store;

/// These cells wait for no timeout and no search.
const SAMPLE: [&str; 8] = [
    "in-memory::gate",
    "unsynced-in-working-directory::up",
    "unsynced-out-of-reach::try",
    "unsynced-out-of-reach::run",
    "constant-reads::run",
    "never-replicates::try",
    "correct-node::up",
    "correct-node::gate",
];

#[cases]
fn sample() -> Vec<Case> {
    let cases = cells(|name| SAMPLE.contains(&name));
    assert_eq!(cases.len(), SAMPLE.len(), "the sample names a cell that the table lacks");
    cases
}

#[cases]
#[ignore = "slow: hunts use their whole time, and outages have to be confirmed"]
fn every_cell() -> Vec<Case> {
    cells(|_| true)
}

#[test]
#[ignore = "slow: the outage has to be confirmed"]
fn a_store_that_answers_no_read_after_its_restart_is_not_cleared_of_stale_reads() {
    let project = Store { bugs: "serves-once", has_outage: true, ..rows::NODE }.project();
    let done = project.place.typed("ask restart-all-recovers --store store.yaml").prints("needs an operator");
    assert!(!done.stdout.contains("No read was stale"), "{done}");
}

fn cells(is_selected: impl Fn(&str) -> bool) -> Vec<Case> {
    let mut cases = Vec::new();
    for row in rows::ALL {
        for (column, test) in columns::ALL {
            let name = format!("{}::{column}", row.name);
            if is_selected(&name) {
                cases.push(Case::new(name, move || {
                    if row.store.experiment.is_possible() {
                        test(&row);
                    }
                }));
            }
        }
    }
    cases
}
