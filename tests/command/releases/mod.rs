//! Runs of earlier releases get the same verdicts as then. `tests/releases/make` wrote the archives; what nodes have
//! stored and say is tested in `raftkv/tests/live/releases.rs`.

mod projects;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::support::{Place, finish, json, raftcheck};

/// Unpacks what each release has left, with the name of its archive.
fn left_behind() -> Vec<(String, Place)> {
    let place = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/releases");
    let files = fs::read_dir(place).unwrap().map(|entry| entry.unwrap().path());
    let mut archives: Vec<PathBuf> =
        files.filter(|path| path.extension().is_some_and(|end| end == "gz")).collect();
    archives.sort();
    assert!(!archives.is_empty());
    let unpack = |archive: PathBuf| {
        let place = Place::new();
        let mut tar = Command::new("tar");
        assert!(tar.arg("-xzf").arg(&archive).arg("-C").arg(place.path()).status().unwrap().success());
        (archive.display().to_string(), place)
    };
    archives.into_iter().map(unpack).collect()
}

/// The decided parts of a verdict: the exit, the calls, and the name, verdict and size of each check.
fn decided(verdict: &Value) -> Vec<Value> {
    let checks = verdict["checks"].as_array().unwrap().iter();
    let checks = checks.flat_map(|check| {
        [&check["name"], &check["verdict"]["verdict"], &check["verdict"]["examined"]].map(Value::clone)
    });
    [&verdict["exit"], &verdict["calls"]].map(Value::clone).into_iter().chain(checks).collect()
}

#[test]
fn runs_of_earlier_releases_are_judged_as_they_were() {
    for (archive, place) in left_behind() {
        let run = place.path().join("run");
        let then = json(&run.join("verdict.json"));
        finish(raftcheck(&["check"]).arg(&run)).exits(0).prints("PASS no violation found");
        let now = json(&run.join("verdict.json"));
        assert!(decided(&then).len() > 20, "{then}");
        assert_eq!(decided(&now), decided(&then), "{archive}");
        // The history alone, as a file that somebody has kept.
        finish(raftcheck(&["check"]).arg(run.join("history.jsonl"))).exits(0).prints("no violation");
    }
}

#[test]
fn a_run_of_a_newer_format_is_left_alone() {
    let (_, place) = left_behind().remove(0);
    let run = place.path().join("run");
    let plan = fs::read_to_string(run.join("plan.json")).unwrap();
    fs::write(run.join("plan.json"), plan.replacen("\"format\": 1", "\"format\": 2", 1)).unwrap();
    let before = fs::read(run.join("verdict.json")).unwrap();
    finish(raftcheck(&["check"]).arg(&run)).exits(64).complains("the release that wrote it, raftcheck 0.1.0");
    assert_eq!(fs::read(run.join("verdict.json")).unwrap(), before);
}
