//! From a finding to its fix, across commands. The tables in `hunt::lifecycle` have the rules; these tests have the files and the runs.

use std::fs;

use super::{KILL, Project, STORE, suite};
use crate::support::slot;

const KEPT: &str = "raftcheck-found/files/mine.yaml";

fn keep(project: &Project, failures: &str, faults: &str) {
    let kept = suite("mine", "../../files.yaml", faults).replace("quiesce: 2s", "quiesce: 10s");
    // A pass counts only if a value from before the kill is read, so no later write may replace that value.
    let kept = kept.replace("kind: register", "kind: register, write-once: 100%");
    project.write(KEPT, &format!("# store: 0\n# failures: {failures}\n{kept}"));
}

#[test]
fn the_passes_of_several_commands_add_up_on_one_store() {
    let project = Project::new("good");
    let _slot = slot();
    keep(&project, "1/10", KILL);
    let command = format!("run {KEPT} --out runs");
    let first =
        project.run(&command).exits(0).prints("not reproduced: mine").prints("0 of 1 run on the changed");
    first.prints("It takes 37 passing runs").prints(&format!("`raftcheck {command} --runs 36`"));
    project.run(&format!("{command} --runs 2 --jobs 2")).exits(0).prints("0 of 3 runs").prints("--runs 34`");
    project.write("mode", "good again");
    project.run(&command).exits(0).prints("0 of 1 run on the changed");
}

#[test]
fn a_regression_says_how_to_make_a_fresh_checkout_demand_a_new_proof() {
    let project = Project::new("logs BUG: the log is torn\n");
    let _slot = slot();
    project.write("files.yaml", &format!("{STORE}logs: {{ never: [BUG] }}\n"));
    keep(&project, "1/10", KILL);
    let kept = fs::read_to_string(project.file(KEPT)).unwrap().replace("[linearizable]", "[never]");
    project.write(KEPT, &format!("# state: fixed\n{kept}"));
    let regression = project.run(&format!("run {KEPT}")).exits(1).prints("back again: mine");
    regression.complains("still says `# state: fixed`. Remove that line");

    project.write("mode", "logs the log is whole\n");
    project.write(KEPT, &kept);
    project.run(&format!("run {KEPT} --out fresh")).exits(0).prints("It takes 37 passing runs");
}

#[test]
fn a_suite_whose_action_is_refused_shows_no_fix() {
    let project = Project::new("good");
    let _slot = slot();
    project.write("files.yaml", &format!("{STORE}actions: {{ take-snapshot: {{ post: /snapshot }} }}\n"));
    keep(&project, "5/5", &format!("take-snapshot: {{ target: n1 }}, wait: 100ms, {KILL}"));
    let gate = project.run(&format!("run {KEPT} --runs 3 --jobs 3")).exits(0);
    gate.prints("not reproduced: mine")
        .prints("could not have shown it in 3 runs (no `take-snapshot` took effect");
}

#[test]
#[ignore = "slow"]
fn the_runs_of_shrink_and_replay_close_with_their_finding_and_a_question_fails_nothing() {
    let project = Project::new("logs BUG: the log is torn\n");
    let _slot = slot();
    project.write("files.yaml", &format!("{STORE}logs: {{ never: [BUG] }}\n"));
    let judging_logs = |name, store| {
        suite(name, store, KILL).replace("[linearizable]", "[never]").replace("quiesce: 2s", "quiesce: 10s")
    };
    project.write("s.yaml", &judging_logs("s", "./files.yaml"));
    project.write(KEPT, &format!("# failures: 5/5\n{}", judging_logs("mine", "../../files.yaml")));
    project.run("run s.yaml --jobs 2").exits(1).prints("still failing: mine");
    project.run("shrink raftcheck-runs/mine/latest --for 5s --runs 1 --to small.yaml").exits(0);
    project.run("run small.yaml --no-found").exits(1);
    // This run belongs to no finding. Its replay counts as long as the run itself does.
    project.run("replay raftcheck-runs/s/latest").exits(1);
    project.run("ask --store files.yaml restart-all-recovers");
    project.run("summary").prints("0 of 5 runs as expected").prints("still failing: mine");

    project.write("mode", "logs the log is whole\n");
    project.run("run s.yaml --jobs 2").exits(0).prints("fixed: mine");
    project
        .run("summary")
        .prints("**PASS**")
        .prints("fixed: mine")
        .prints("of `ask`, which neither pass nor fail");
    let page = fs::read_to_string(project.file("raftcheck-runs/index.html")).unwrap();
    assert!(page.contains(">fixed</span>") && !page.contains(">FAIL</span>"), "{page}");
}
