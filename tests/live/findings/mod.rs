//! The findings of a hunt: their ids, their runs, and accepting them.

mod calibration;
mod life;
pub(crate) mod project;

use std::fs;

use nix::sys::signal::Signal::{SIGKILL, SIGTERM};
use serde_json::{Value, json};

use self::project::{CORRECT, KILL, PANICKING, Project, RESULT, Store, suite};

const HUNT: &str = "hunt s.yaml --jobs 1";
const KEEP_GOING: &str = "hunt s.yaml --jobs 1 --keep-going";
const ACCEPTED: &str = "raftcheck-found/twin+s/accepted.txt";

fn has_episode(result: &Value) -> bool {
    result["episodes"].as_u64() > Some(0)
}

#[test]
fn a_killed_hunt_has_saved_its_finding_and_only_one_run_of_it() {
    let store = Store::crashing_at_restart("FATAL журнал повреждён");
    let project = Project::new(store, &suite(&format!("{KILL}, wait: 9m")));
    project.hunt_until(KEEP_GOING, SIGKILL, |result| {
        result["findings"][0]["cause"]["count"].as_u64() >= Some(3)
    });
    let id = project.finding_id();

    project.typed("hunt --merge raftcheck-runs").exits(1).prints(&id);
    let runs = fs::read_dir(project.file("raftcheck-runs/s")).unwrap().flatten();
    let judged = runs.filter(|run| !run.path().is_symlink() && run.path().join("verdict.json").exists());
    assert!(judged.count() <= 2, "the example stays, and perhaps the run that was just being removed");
    project.typed(&format!("explain {}", id.to_uppercase())).exits(0).prints("журнал повреждён");
    project.typed(&format!("report {id} --format markdown")).exits(0).prints("nodes-stay-up");
    project.typed(&format!("replay {id}")).exits(1);
    project.typed("explain fatal-other").exits(64).complains(&id);
}

#[test]
fn accepting_a_crash_hides_no_other_and_a_fix_clears_the_overview() {
    let project = Project::new(Store::crashing_at_restart("致命：索引损坏"), &suite(KILL));
    project.typed(HUNT).exits(1);
    let id = project.finding_id();
    project.write(ACCEPTED, &format!("`{id}`: known\r"));

    project.release(Store::crashing_at_restart("致命：快照损坏"));
    project.hunt_until(KEEP_GOING, SIGKILL, has_episode);
    assert_eq!(project.result()["findings"][0]["cause"]["message"], "致命：快照损坏");

    project.release(CORRECT);
    let after_the_fix = project.hunt_until(KEEP_GOING, SIGTERM, has_episode);
    after_the_fix.exits(130).prints("It failed in 0 of").prints("on the changed store");
    let page = project.read("raftcheck-runs/index.html");
    assert!(page.contains("Known findings") && page.contains(&id) && !page.contains(">FAIL</span>"));
}

#[test]
#[ignore = "slow: a hunt passes only if enough episodes fit into its time"]
fn a_hunt_and_its_merge_pass_after_a_fix() {
    let project = Project::new(Store::crashing_at_restart("FATAL"), &suite(KILL));
    project.typed(HUNT).exits(1);
    project.release(CORRECT);
    project.typed(&format!("{KEEP_GOING} --for 20s")).exits(0).prints("on the changed store");
    project.typed("hunt --merge raftcheck-runs").exits(0);
}

#[test]
fn a_hunt_without_a_finding_keeps_the_run_of_an_alarming_line() {
    let message = "CRITICAL the digests differ";
    let project = Project::new(Store { habits: "prints-message", message, ..CORRECT }, &suite(KILL));
    project.hunt_until(HUNT, SIGTERM, has_episode).exits(130);
    let result = project.result();
    let run = result["logged_runs"][message].as_str().unwrap_or_else(|| panic!("{result}"));
    project.typed(&format!("explain {run}")).exits(0).prints("the digests differ");
}

/// A start command that raises and logs a `KeyError` at each start, and an `IndexError` at each restart.
const RAISING: &str = "import os, sys, traceback
def at_start(): return {}[7]
def at_restart(): return [][7]
mark = os.environ['DATA'] + '/started'
for step in [at_start] + [at_restart] * os.path.exists(mark):
    try: step()
    except Exception: traceback.print_exc()
open(mark, 'w').close()
os.execv(sys.executable, [sys.executable, '-B', '-S', os.path.dirname(__file__) + '/node.py'])
";

#[test]
fn a_hunt_warns_of_an_exception_that_only_faults_cause_and_keeps_its_run() {
    let project = Project::new(Store { start: "/usr/bin/python3 -B -S raising.py", ..CORRECT }, &suite(KILL));
    project.write("raising.py", RAISING);
    project.hunt_until(HUNT, SIGTERM, has_episode).exits(130).prints("IndexError in at_restart");
    let result = project.result();
    let [exception] = &result["exceptions"].as_array().unwrap()[..] else { panic!("{result}") };
    assert_eq!([&exception["type"], &exception["frame"]], ["IndexError", "at_restart"]);
    project
        .typed(&format!("explain {}", exception["directory"].as_str().unwrap()))
        .exits(0)
        .prints("IndexError");
    assert!(project.read("raftcheck-runs/index.html").contains("IndexError in at_restart"));
    assert!(project.typed("hunt --merge raftcheck-runs").stdout.contains("IndexError in at_restart"));
}

#[test]
fn a_panic_is_named_by_its_message_and_the_id_of_its_last_lines_still_accepts_it() {
    let advice = "Please report this.\n".repeat(9);
    let message =
        format!("panicked at src/start.rs:41:9:\nthe log has a gap\n{advice}at the time of this error.");
    let project = Project::new(Store::crashing_at_restart(&message), &suite(KILL));
    project.typed(HUNT).exits(1).prints("panic: the log has a gap");
    let id = project.finding_id();
    let timeline =
        project.typed(&format!("explain {id}")).exits(0).prints("n1 crashed: panic: the log has a gap");
    assert!(!timeline.stdout.contains("| at the time of this error"), "{timeline}");

    project.write(ACCEPTED, "at-the-time-of-this-error-c8efba49: known");
    project.hunt_until(KEEP_GOING, SIGTERM, has_episode).exits(130);
    assert_eq!(project.result()["kept_going"]["accepted"][0]["cause"]["id"], id);
}

#[test]
fn the_run_of_an_episode_without_a_verdict_does_not_fail_the_summary() {
    let project = Project::new(PANICKING, &suite("wait: 1ms"));
    project.typed(HUNT).exits(1);
    // This is how a hunt stores a stall that did not come back.
    let mut result = project.result();
    let findings = std::mem::replace(&mut result["findings"], json!([]));
    project.write(RESULT, &result.to_string());
    project.typed("summary").exits(0).prints("VIOLATED");
    result["undecided_runs"] = json!([findings[0]["directory"]]);
    project.write(RESULT, &result.to_string());
    let summary = project.typed("summary").exits(0);
    assert!(!summary.stdout.contains("VIOLATED"), "{summary}");
}

#[test]
fn an_accepted_never_line_hides_no_other_one_of_the_same_run() {
    let line = format!("PANIC: {}", "a very long report; ".repeat(30));
    let message = &format!("{line}x > y\n{line}x < y");
    let project = Project::new(Store { message, ..PANICKING }, &suite("wait: 1ms"));
    project.write(ACCEPTED, "logs-panic-a-very-long-report-a-very-long-report: known");
    project.hunt_until(KEEP_GOING, SIGTERM, has_episode).exits(1);
    let result = project.result();
    for (findings, end) in [(&result["kept_going"]["accepted"], "x > y"), (&result["findings"], "x < y")] {
        assert_eq!(findings[0]["cause"]["message"], format!("{line}{end}"), "{result}");
    }
}

#[test]
fn a_crash_message_is_no_workflow_command_and_its_id_is_found_in_any_out_folder() {
    let project = Project::new(Store::crashing_at_restart("FATAL ##[error]the index is torn"), &suite(KILL));
    let hunt = project.typed("hunt s.yaml --jobs 1 --out a/b/c --format json").exits(1);
    let result: Value = serde_json::from_str(&hunt.stdout).unwrap();
    let cause = &result["findings"][0]["cause"];
    assert_eq!(cause["message"], "FATAL ##[error]the index is torn");
    let id = cause["id"].as_str().unwrap();

    project.typed(&format!("check {id}")).exits(64);
    let check = project.typed(&format!("check {id} --out a/b/c")).exits(1);
    let report = project.typed(&format!("report {id} --out a/b/c --format markdown")).exits(0);
    let annotations = project.typed("summary a/b/c --annotations").exits(0);
    assert!(annotations.stdout.starts_with("::error "), "{annotations}");
    for done in [hunt, check, report, annotations] {
        let printed = done.to_string();
        assert!(printed.contains("the index is torn") && !printed.contains("##["), "{printed}");
    }
    project.typed("report --out a/b/c").exits(0).prints("a/b/c/index.html");
}
