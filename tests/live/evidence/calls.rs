//! A pass needs calls that succeed, and something to judge for each check that the user has named.

use crate::findings::project::{CORRECT, Project, scenario};
use crate::support::twin::{twin, writes};

#[test]
fn a_store_that_refuses_most_reads_has_not_passed_and_a_busy_one_has() {
    let store = twin("register, keys: 1, mix: { read: 3, write: 1 }").steps(&[&writes(30)]);
    store
        .clone()
        .bugs("rare-reads")
        .run()
        .done
        .exits(4)
        .prints("`read` calls (")
        .prints("429")
        .prints("`client.limits`");
    store.habits("busy/3").run().exits(0);
}

#[test]
fn a_check_with_nothing_to_judge_is_vacuous_only_if_the_user_has_named_it() {
    let steps = scenario(&["put: { key: k, value: 1 }", "get: { key: k }"]);
    let project = Project::new(CORRECT, &steps);
    project.typed("run s.yaml").exits(0);
    project.write("s.yaml", &(steps + "checks: [linearizable, mutual-exclusion]\n"));
    project.typed("run s.yaml").exits(4).prints("`mutual-exclusion` had no");
}
