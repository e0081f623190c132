//! How long the judge takes for each history that it is measured by. `raftcheck bench checker` prints the same cases as a
//! table, with their bars and beside the textbook search.

mod timing;

use std::time::{Duration, Instant};

use checker::generate::BARS;
use checker::linearizability::{FailedCas, check};
use checker::verdict::{Budget, Verdict};
use timing::{is_chosen, measure};

/// Most time and memory that one judgement may take.
const TIME: Duration = Duration::from_secs(60);
const MEMORY_BYTES: usize = 2 << 30;

fn main() {
    let mut family = "";
    for case in BARS {
        // Those that only say what is different belong to the one before.
        let name = match case.name.strip_prefix("  ") {
            Some(more) => format!("{family} {more}"),
            None => {
                family = case.name;
                case.name.to_owned()
            }
        };
        if !is_chosen(&name) {
            continue;
        }
        let history = case.history();
        measure(&name, || {
            let begun = Instant::now();
            let expired = || begun.elapsed() > TIME;
            let budget = Budget { expired: &expired, memory_bytes: MEMORY_BYTES };
            match check(&history, FailedCas::Observe, &budget) {
                Verdict::Inconclusive(cause) => panic!("{cause:?}"),
                decided => decided,
            }
        });
    }
}
