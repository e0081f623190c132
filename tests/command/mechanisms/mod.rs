//! One scenario on real nodes for each mechanism of fault injection. It passes a correct store and catches a broken one.
//!
//! Invariant: the steps force the violation, and it needs the fault. Only steps begin elections, so the speed of the host decides
//! nothing, and a fault that is reported but not injected fails the test.

use testkit::Case;

use crate::support::{Done, Place, lacks_fuse};

const LOST_WRITE: &str = "linearizable, lost-commits";
const STALE_READ: &str = "linearizable";

/// The name of each file beside this one, and the checks that its cell `broken` violates.
const SCENARIOS: [(&str, &str); 10] = [
    ("kill", LOST_WRITE),
    ("pause", LOST_WRITE),
    ("partition", STALE_READ),
    ("message-loss", STALE_READ),
    ("clock-skew", STALE_READ),
    ("log-truncation", LOST_WRITE),
    ("lost-vote", "election-safety"),
    ("wiped-disk", LOST_WRITE),
    ("power-failure", LOST_WRITE),
    ("disk-error", LOST_WRITE),
];
const NEED_FUSE: [&str; 2] = ["power-failure", "disk-error"];

fn run(scenario: &str, cell: &str) -> Done {
    let file = format!("{}/tests/command/mechanisms/{scenario}.yaml", env!("CARGO_MANIFEST_DIR"));
    Place::new().run(&std::fs::read_to_string(file).expect("a scenario"), &["--cell", cell])
}

#[cases]
fn a_correct_store_passes_and_a_broken_one_is_caught() -> Vec<Case> {
    let case = |(scenario, violated): (&'static str, &'static str)| {
        Case::new(scenario, move || {
            if NEED_FUSE.contains(&scenario) && lacks_fuse(scenario) {
                return;
            }
            run(scenario, "correct").exits(0).prints("PASS no violation found\n");
            run(scenario, "broken").exits(1).prints(&format!("FAIL violated: {violated}\n"));
        })
    };
    SCENARIOS.map(case).into()
}
