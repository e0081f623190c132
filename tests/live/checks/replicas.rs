//! `converges` reads every replica, and reads again before it calls a difference a violation.

use super::{REGISTER, SET};
use crate::support::twin::twin;

#[test]
fn an_update_that_takes_effect_during_the_final_reads_is_no_violation() {
    let run = twin(SET).nodes(2).habits("late-add@n2:1").store("converges: 200ms").run().exits(0);
    run.done.prints("converges: no violation found in 4 final reads");
}

#[test]
fn a_suite_that_names_converges_reads_every_replica_of_any_store() {
    let run = twin(REGISTER).nodes(2).store("logs: { never: PANIC }").suite("checks: [converges]").run();
    let run = run.exits(0).notes("not checked: never. The store reports enough for that");
    run.done.prints("converges: no violation found in 2 final reads");
}

#[test]
fn a_single_replica_is_compared_with_nothing() {
    let run = twin("append").store("converges: 100ms").run();
    run.exits(0).notes("not checked: whether replicas agree");
}
