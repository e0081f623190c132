//! A recording has all that `explain` needs. The tests of its wording and its options use saved runs.

use crate::findings::project::{CORRECT, Project, Store, suite};
use crate::support::lacks_fuse;

#[test]
fn the_timeline_has_the_fault_the_lost_file_and_the_crash_message() {
    if lacks_fuse("the timeline of a power failure") {
        return;
    }
    let store = Store { habits: "checkpoints", bugs: "unsynced-version", ..CORRECT };
    let project = Project::new(store, &suite("power-failure: { target: n1, limit: none, for: 10ms }"));
    project.typed("hunt s.yaml --jobs 1").exits(1);

    let timeline = project.typed("explain raftcheck-runs/s/latest").exits(0);
    let unwrapped = Vec::from_iter(timeline.stdout.split_whitespace()).join(" ");
    let mut rest = &*unwrapped;
    for row in [
        "nodes-stay-up: ",
        "!! power-failure n1",
        "n1 lost what was not synced: ",
        "all 2 bytes of version",
        "n1 restarted",
        "n1 | ValueError: invalid literal",
        "n1 crashed in load_version (side_files.py:",
        "=> n1 crashed (exit status: 1)",
    ] {
        rest = rest.split_once(row).unwrap_or_else(|| panic!("`{row}` is not next in {timeline}")).1;
    }
    assert!(!timeline.stdout.contains("n1 | saved "), "the usual lines are left out: {timeline}");
    project.typed("explain raftcheck-runs/s/latest --from 0 --lines 5000").exits(0).prints("n1 | saved ");

    let timed = project.output("n1", "timed.log");
    for (log, marker) in [("stdout.log", " n1 out "), ("stderr.log", " n1 err ")] {
        let printed: Vec<&str> = timed.iter().filter_map(|line| Some(line.split_once(marker)?.1)).collect();
        assert_eq!(printed, project.output("n1", log));
    }
}
