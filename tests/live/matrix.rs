//! A matrix with real processes: each cell is a run with a verdict of its own, and cells are compared.

use crate::support::{Place, finish, raftcheck};

/// Two of three nodes are killed, or none. Only steps begin elections, so their number is known.
const MATRIX: &str = "\
version: 1
name: majority
system: { use: raftkv, nodes: 3, data: memory, rules: { preset: paper, election_timer: manual } }
within: 60s
op-timeout: 60s
quiesce: 60s
steps: [campaign: n1, wait: role(n1) = leader, put: { at: n1, key: k, value: 1, expect: ok }]
checks: [linearizable, lost-commits, election-safety]
matrix:
  - cell: killed
    steps:
      - campaign: n1
      - wait: role(n1) = leader
      - kill: [n2, n3]
      - put: { at: n1, key: k, value: 1, timeout: 500ms }
      - restart: all
      - campaign: n1
      - wait: role(n1) = leader
    expect:
      stalls: { for: 200ms }
      degrades: { measure: elections.count, at-least: 2x, control: whole }
      behaviour: [{ occurs: restarts }, { never: exits }]
  - cell: whole
    expect: { behaviour: { never: restarts } }
";

#[test]
fn every_cell_has_a_verdict_and_a_control_runs_first() {
    let place = Place::new();
    let done = place.run(MATRIX, &["--seed", "7", "--format", "json"]).exits(0);
    let report: serde_json::Value = serde_json::from_str(&done.stdout).expect("one JSON document");
    let runs = report["runs"].as_array().expect("runs");
    let suites: Vec<&str> = runs.iter().filter_map(|run| run["suite"].as_str()).collect();
    // In the order of the file, whatever the order in which they were made.
    assert_eq!(suites, ["majority/killed", "majority/whole"]);
    let verdict = |run: usize, check: &str| {
        let checks = runs[run]["checks"].as_array().expect("checks");
        let found = checks
            .iter()
            .find(|found| found["name"] == check)
            .unwrap_or_else(|| panic!("no {check}: {done}"));
        found["verdict"]["verdict"].as_str().map(str::to_owned)
    };
    for (run, check) in [(0, "stalls"), (0, "degrades"), (0, "behaviour"), (1, "behaviour")] {
        assert_eq!(verdict(run, check).as_deref(), Some("holds"), "{check}");
    }
    // Judged again from its files, the comparison included.
    let killed = runs[0]["directory"].as_str().expect("a directory");
    finish(&mut raftcheck(&["check", killed])).exits(0).prints("times worse than");
}

#[test]
fn a_cell_can_be_chosen_and_a_misspelt_one_is_named() {
    let place = Place::new();
    finish(&mut place.command(MATRIX, &["--cell", "whol"])).exits(64).complains("did you mean `whole`?");
    let alone = "version: 1\nname: alone\nsystem: { use: raftkv }\nworkload: { kind: set }\nduration: 1s\n";
    finish(&mut place.command(alone, &["--cell", "whole"])).exits(64).complains("have no matrix");
    let done = place.run(MATRIX, &["--cell", "whole", "--seed", "9"]).exits(0);
    assert!(done.stdout.contains("majority/whole") && !done.stdout.contains("majority/killed"), "{done}");
}
