//! Saved runs of real bugs in real stores keep their findings and their explanations. No node is started.
//!
//! `stores/real-bugs/runs` has the archives, the snapshots, and a README that says how to renew them.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::support::{Place, finish, raftcheck};

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("stores/real-bugs/runs")
}

/// Each saved run, unpacked, with the name of its suite.
fn saved_runs() -> Vec<(String, Place)> {
    let mut runs = Vec::new();
    for entry in fs::read_dir(folder()).unwrap() {
        let archive = entry.unwrap().path();
        let Some(name) = archive.file_name().unwrap().to_str().unwrap().strip_suffix(".tar.gz") else {
            continue;
        };
        let place = Place::new();
        finish(Command::new("tar").arg("-xzf").arg(&archive).arg("-C").arg(place.path())).exits(0);
        runs.push((name.to_owned(), place));
    }
    runs.sort_by(|one, other| one.0.cmp(&other.0));
    assert!(!runs.is_empty());
    runs
}

fn assert_snapshot(name: &str, text: &str) {
    insta::with_settings!({ snapshot_path => folder(), prepend_module_to_snapshot => false, omit_expression => true }, {
        insta::assert_snapshot!(name, text);
    });
}

#[test]
fn each_run_keeps_its_explanation() {
    for (name, run) in saved_runs() {
        let explained = finish(raftcheck(&["explain"]).arg(run.path())).exits(0);
        assert_snapshot(&name, &explained.stdout);
    }
}

#[test]
fn each_run_has_a_suite_that_records_it_again() {
    let planned = finish(raftcheck(&["run", "--dry-run"]).arg(folder())).exits(0);
    for (name, _) in saved_runs() {
        assert!(planned.stdout.contains(&format!("{name}.yaml: {name}\n")), "{planned}");
    }
}
