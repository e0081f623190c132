//! From a finding to its fix, across commands. The tables in `hunt::lifecycle` have the rules; these tests have the files and the runs.

use nix::sys::signal::Signal::SIGTERM;
use serde_json::Value;

use super::project::{CORRECT, KILL, PANICKING, Project, Store, scenario, suite};

const KEPT: &str = "raftcheck-found/twin/mine.yaml";
/// The header of a suite that has always failed on another build of the store, and that of one that has failed rarely.
const FREQUENT: &str = "# store: 0\n# failures: 5/5";
const RARE: &str = "# store: 0\n# failures: 1/10";
/// A fault that needs no second start of the node.
const PAUSE: &str = "pause: { target: n1, limit: none, for: 10ms }";

/// A project whose own suite has one write and one read.
fn project(store: Store<'_>) -> Project {
    Project::new(store, &scenario(&["put: { key: k, value: 1 }", "get: { key: k }"]))
}

fn kept_suite(header: &str, faults: &str, check: &str) -> String {
    let suite = suite(faults).replace("name: s", "name: mine").replace("./store.yaml", "../../store.yaml");
    format!("{header}\n{suite}checks: [{check}]\n")
}

#[track_caller]
fn assert_overview_shows_a_fix(project: &Project) {
    let page = project.read("raftcheck-runs/index.html");
    assert!(page.contains(">fixed</span>") && !page.contains(">FAIL</span>"), "{page}");
}

#[test]
fn the_passes_of_several_commands_add_up_on_one_store() {
    let project = project(CORRECT);
    project.write(KEPT, &kept_suite(RARE, KILL, "linearizable"));
    let command = format!("run {KEPT} --out runs");
    let first =
        project.typed(&command).exits(0).prints("not reproduced: mine").prints("0 of 1 run on the changed");
    first.prints("It takes 37 passing runs").prints(&format!("`raftcheck {command} --runs 36`"));
    project.typed(&format!("{command} --runs 2")).exits(0).prints("0 of 3 runs").prints("--runs 34`");
    project.typed("summary runs").prints("raftcheck: INCONCLUSIVE");
    project.write("node.py", &(project.read("node.py") + "# This is the next release.\n"));
    project.typed(&command).exits(0).prints("0 of 1 run on the changed");
}

#[test]
fn a_fresh_checkout_trusts_a_fix_only_on_the_build_that_has_shown_it() {
    let project = project(PANICKING);
    let kept = kept_suite(RARE, PAUSE, "never");
    project.write(KEPT, &format!("# state: fixed\n{kept}"));
    project.typed(&format!("run {KEPT}")).exits(1).prints("back again: mine");

    project.release(CORRECT);
    project.typed("run s.yaml --out fresh").exits(0).prints("fixed earlier, and passed again: mine");
    project.typed("summary fresh").prints("raftcheck: PASS");
    let environment = crate::support::json(&project.file("fresh/mine/latest/env.json"));
    let build = environment["fingerprint"].as_str().unwrap();
    project.write(KEPT, &format!("# state: fixed\n# fixed-in: {build}\n{kept}"));
    project.typed(&format!("run {KEPT} --out same")).exits(0).prints("fixed: mine");
}

#[test]
fn a_suite_whose_action_is_refused_shows_no_fix() {
    let project = project(Store { keys: "actions: { take-snapshot: { post: /read/absent } }", ..CORRECT });
    let faults = format!("{PAUSE}, wait: healed, take-snapshot: {{ target: n1 }}");
    project.write(KEPT, &kept_suite(FREQUENT, &faults, "linearizable"));
    project.edit(KEPT, "faults:", "faults:\n  within: 60s");
    let gate = project.typed(&format!("run {KEPT} --runs 3")).exits(0);
    gate.prints("not reproduced: mine")
        .prints("could not have shown it in 3 runs (no `take-snapshot` took effect");
}

#[test]
fn a_kept_suite_passes_with_a_note_when_its_crash_point_is_gone() {
    let project = project(CORRECT);
    let gone = "crash-at: { target: all, point: truncate journal, how: kill, during: run, for: 10ms }";
    // A suite with a generated name takes the name of its file.
    let kept = kept_suite("", gone, "linearizable").replace("name: mine", "name: nodes-stay-up-7");
    project.write("raftcheck-found/twin/torn+kill.yaml", &kept);
    project.write("raftcheck-found/twin/accepted.txt", "panic-*: all of them");
    project.write("own.yaml", &suite(gone));
    let gate = project.typed("run s.yaml --junit gate.xml").exits(0).prints("torn+kill");
    gate.prints("but the run never reached the crash point `truncate journal`")
        .complains("accepted.txt:1: `panic-*` accepts nothing");
    assert!(project.read("gate.xml").contains("never reached the crash point"));
    project.typed("check raftcheck-runs/torn+kill/latest").exits(0);
    project.typed("run own.yaml --no-found").exits(4);
}

#[test]
#[ignore = "slow: it makes many runs"]
fn the_gate_calls_a_finding_fixed_after_its_fix_but_not_after_its_file_was_renamed() {
    let broken = Store { habits: "identity", bugs: "in-place", ..CORRECT };
    let project = project(broken);
    let torn = "crash-at: { target: all, point: write identity following create, how: kill, down: 10ms, during: first-start }";
    project.write(KEPT, &kept_suite(FREQUENT, torn, "linearizable"));
    let hunt = project.typed("hunt store.yaml --jobs 1 --speed 1x --junit hunt.xml").exits(1);
    let hunt = hunt.prints("Kept suites:\n  1 of 1 ran");
    hunt.complains("still failing: A node crashed with \"FATAL").complains("[fatal-identity-is-empty-");
    let junit = project.read("hunt.xml");
    assert!(junit.contains("name=\"state\" value=\"still failing\""), "{junit}");
    project.typed(&format!("check {}", project.finding_id())).exits(1);

    project.release(Store { habits: "identity+renamed-files", ..broken });
    let gate = "run s.yaml --junit gate.xml";
    project.typed(gate).exits(1).prints("still failing: A node crashed").prints("tried the nearest ones");

    project.release(Store { bugs: "none", ..broken });
    let fixed = project.typed(gate).exits(0).prints("fixed: A node crashed");
    fixed.prints("runs on the changed store; it failed 5 of 5");
    assert!(project.read("gate.xml").contains("note: fixed: "));
    assert_overview_shows_a_fix(&project);
    project.typed("summary").exits(0).prints("fixed: A node crashed").prints("**PASS**");

    // The gate leaves the suite unchanged, and a hunt on a later build records the fix.
    assert!(!project.read(KEPT).contains("# state:"));
    project.write("node.py", &(project.read("node.py") + "# This is the next release.\n"));
    let has_passed = |result: &Value| result["earlier"][0]["runs"]["passed"].as_u64() > Some(0);
    let _ = project.hunt_until("hunt store.yaml --jobs 1 --speed 1x", SIGTERM, has_passed);
    assert!(project.read(KEPT).contains("# state: fixed"), "{}", project.read(KEPT));

    project.release(broken);
    project.typed(gate).exits(1).prints("back again: A node crashed");
}

#[test]
#[ignore = "slow: it makes many runs"]
fn the_runs_of_shrink_and_replay_close_with_their_finding_and_a_question_fails_nothing() {
    let project = project(PANICKING);
    project.write(KEPT, &kept_suite("# failures: 5/5", PAUSE, "never"));
    project.typed("run s.yaml").exits(1).prints("still failing: mine");
    project.typed("shrink raftcheck-runs/mine/latest --for 1ms --jobs 1 --to small.yaml").exits(0);
    project.typed("run small.yaml --no-found").exits(1);
    // This run belongs to no finding. Its replay counts as long as the run itself does.
    project.typed("replay raftcheck-runs/s/latest").exits(1);
    project.typed("ask --store store.yaml restart-all-recovers").exits(0);
    project.typed("summary").exits(0).prints("0 of 5 runs as expected").prints("still failing: mine");

    project.release(CORRECT);
    project.typed("run s.yaml").exits(0).prints("fixed: mine");
    let summary = project.typed("summary").exits(0).prints("**PASS**").prints("fixed: mine");
    summary.prints("of `ask`, which neither pass nor fail");
    assert_overview_shows_a_fix(&project);
}

#[test]
#[ignore = "slow: it makes many runs"]
fn a_gate_and_a_hunt_in_another_folder_run_the_kept_suites_of_a_renamed_store() {
    let project = project(PANICKING);
    let kept = kept_suite(FREQUENT, PAUSE, "never");
    project.write(KEPT, &kept);
    project.write("raftcheck-found/twin+pause/other.yaml", &kept);
    project.edit("store.yaml", "name: twin", "name: triplet");
    project.write("ci/job", "");
    let in_ci = |line: &str| {
        let mut command = crate::support::raftcheck(&Vec::from_iter(line.split(' ')));
        crate::support::finish(command.current_dir(project.file("ci")))
    };
    in_ci("run ../s.yaml").exits(1).prints("Kept suites: 1 of 2 ran").prints("twin+pause/other.yaml");
    in_ci("summary").exits(0).prints("Kept suites: 1 of 2 ran").prints("the suite `pause`");
    in_ci("hunt ../store.yaml --jobs 1 --speed 1x").exits(1).prints("mine").prints("twin+pause/other.yaml");
    assert!(!project.file("ci/raftcheck-found").exists());
}
