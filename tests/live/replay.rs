//! A recorded run, run again: `replay` never says that a violation is gone unless it has played all that matters.

use std::fs;
use std::process::Stdio;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;

use crate::findings::project::{CORRECT, KILL, PANICKING, Project, Store, suite};
use crate::support::{DEADLINE, Place, copy_run, run_dirs, until};

const RUN: &str = "raftcheck-runs/s/latest";

#[test]
fn a_replay_goes_on_to_a_later_bug_when_an_earlier_one_is_fixed() {
    // A replay that ended soon after the time of the first violation would not reach the kill.
    let project = Project::new(CORRECT, &suite(&format!("wait: 2s, {KILL}")));
    project.edit("s.yaml", "rate: 100/s", "rate: 40/s");
    project.typed("run s.yaml --set habits=prints-message+in-memory").exits(1);
    project
        .typed(&format!("replay {RUN} --set habits=in-memory"))
        .exits(1)
        .prints("`linearizable` was violated again in 1 of 1 runs");
    project
        .typed(&format!("replay {RUN} --set habits=none"))
        .exits(0)
        .prints("`linearizable` was violated again in 0 of 1 runs")
        .prints("`never` was violated again in 0 of 1 runs");
}

#[test]
fn a_replay_of_a_run_that_was_stopped_early_is_as_short() {
    let long = suite(&format!("wait: 9m, {KILL}")) + "thresholds: { ops_ok: [count>=9000] }\n";
    let project = Project::new(PANICKING, &long);
    project.typed("hunt s.yaml --jobs 1").exits(1);
    project
        .typed(&format!("replay {RUN} --set habits=none"))
        .exits(0)
        .complains("--whole")
        .prints("in 0 of 1");
    assert!(!project.latest_run().join("replayed.json").exists(), "that was another store");
}

#[test]
fn an_interrupted_replay_does_not_count_the_run_that_it_cut_short() {
    let project = Project::new(PANICKING, &suite("wait: 9m"));
    project.typed("hunt s.yaml --jobs 1").exits(1);
    let mut replay = project.place.raftcheck(&format!("replay {RUN} --whole --out again --format json"));
    let child = replay.stdout(Stdio::piped()).spawn().unwrap();
    let begun =
        || run_dirs(&project.file("again")).into_iter().find(|run| run.join("history.jsonl").exists());
    let run = until(DEADLINE, begun);
    kill(Pid::from_raw(child.id() as i32), Signal::SIGINT).unwrap();
    let result: Value = serde_json::from_slice(&child.wait_with_output().unwrap().stdout).unwrap();
    assert!(run.is_some(), "the replay never began: {result}");
    assert_eq!(result["cut_short"], 1, "{result}");
    assert_eq!(result["again"]["never"]["runs"], 0, "{result}");
}

#[test]
fn a_replay_at_another_speed_has_the_delays_of_the_suite() {
    let faults =
        format!("network: {{ target: n1, links: clients, delay: 40ms }}, {KILL}, wait: healed, wait: write");
    let project = Project::new(CORRECT, &(suite(&faults) + "  within: 2m\n"));
    project.typed("run s.yaml --speed 2x").exits(0);
    assert!(
        project
            .read(&format!("{RUN}/faults.jsonl"))
            .contains("40 ms delay to and from n1, only with the clients")
    );
    // The ledger has what was installed, in wall-clock time.
    assert!(project.read(&format!("{RUN}/ledger.jsonl")).contains("20 ms delay"));
    project.typed(&format!("replay {RUN} --speed 1x --out again")).exits(0);
    assert!(project.read("again/s/latest/ledger.jsonl").contains("40 ms delay"));
}

#[test]
fn a_replay_without_the_program_that_failed_gives_no_rate() {
    let project = Project::new(CORRECT, &suite("pause: { target: n1, limit: none, for: 10ms }"));
    project.typed("run s.yaml -- false").exits(1);
    project.typed(&format!("replay {RUN}")).exits(2).prints("`command` was not tested again");
    assert!(!project.latest_run().join("replayed.json").exists());
}

#[test]
fn a_moved_run_runs_from_its_resolved_suite_and_its_draft_names_no_local_folder() {
    let first =
        Project::new(Store { keys: "prepare: { post: /format/now }", ..CORRECT }, &suite("wait: 1ms"));
    first.typed("run s.yaml --set bugs=crashes-in-format").exits(1);
    let draft = first.typed(&format!("report {RUN} --format markdown")).exits(0);
    assert!(!draft.stdout.contains(&*first.place.path().to_string_lossy()), "{draft}");

    let second = Place::new();
    copy_run(&first.latest_run(), &second.path().join("run"));
    drop(first);
    second.typed("run run/resolved.yaml").exits(1).complains("that the run carries").prints("nodes-stay-up");
    let resolved = fs::read_to_string(second.path().join("run/resolved.yaml")).unwrap();
    second.write("run/resolved.yaml", resolved.replace("clients: 1", "clients: 3"));
    second.typed("run run/resolved.yaml").exits(64).complains("edit suite.yaml");
}

#[test]
fn a_replay_prefers_the_working_directory_and_says_what_has_changed() {
    let [original, copy] = [(); 2].map(|()| Project::new(PANICKING, &suite(KILL)));
    original.typed("run s.yaml").exits(1);
    copy_run(&original.latest_run(), &copy.file("run"));
    original.edit("node.py", "import journal", "os.environ['MESSAGE'] = 'all is well'\nimport journal");
    let folder = copy.place.path().file_name().unwrap().to_string_lossy();
    let same = copy.typed("replay run").exits(1).complains(&folder);
    assert!(!same.stderr.contains("has changed"), "{same}");

    original.release(CORRECT);
    let fixed = original.typed(&format!("replay {RUN}")).exits(0);
    fixed.complains("the store has changed").complains("the store file has changed");
}
