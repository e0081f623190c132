//! The first commands of a new user: a first suite, another size, the summary for CI, and the manual pages.

use crate::support::Place;
use crate::support::saved::saved_run;

#[test]
fn a_first_suite_fits_the_bundled_store_and_a_first_store_file() {
    let place = Place::new();
    place.typed("init --suite").exits(0).prints("raftcheck run my-suite.yaml");
    place.typed("init --suite").exits(64).complains("exists already");
    place.typed("init").exits(0);
    place.typed("init own --suite --store my-kv.yaml").exits(0);
    place.typed("run my-suite.yaml own.yaml --dry-run --format json").exits(0).prints("my-kv");
}

#[test]
fn the_store_file_of_the_tutorial_needs_no_edit() {
    let place = Place::new();
    place.typed("init --tutorial").exits(0).prints("Now type: raftcheck try\n");
    let file = std::fs::read_to_string(place.path().join("my-kv.yaml")).unwrap();
    assert!(file.contains("\nstart: python3 kv.py --id ") && file.contains("\nstatus: "), "{file}");
    assert!(!file.contains("Fill in"), "{file}");
    place.typed("run partition --dry-run").exits(0);
}

#[test]
fn a_template_leaves_the_choice_of_the_next_test_to_try() {
    for protocol in ["http", "redis", "postgres", "mysql", "program", "maelstrom"] {
        let place = Place::new();
        place.typed(&format!("init --from {protocol}")).exits(0).prints("type: raftcheck try\n");
        let file = std::fs::read_to_string(place.path().join("my-kv.yaml")).unwrap();
        assert!(!file.contains("raftcheck run") && !file.contains("raftcheck hunt"), "{file}");
    }
}

#[test]
fn the_number_of_nodes_is_replaced_before_the_suite_is_checked() {
    let place = Place::new();
    place
        .typed("run mixed --nodes 3 --dry-run --format json")
        .exits(0)
        .prints(r#""nodes": 3"#)
        .prints("run mixed --nodes 3");
    place.write("five.yaml", "version: 1\nname: five\nsystem: { use: raftkv }\nsteps: [kill: n5]\n");
    place.typed("run five.yaml --nodes 3 --dry-run").exits(64).complains("n5");
}

#[test]
fn a_violation_reaches_the_summary_the_annotations_and_the_diagram() {
    Place::new().typed("summary .").exits(64).complains("has no results");
    let (place, _) = saved_run("stale");
    place.typed("report runs/stale/saved").exits(0);
    place.write("runs/hunt-1-of-1.json", "{");
    place
        .typed("summary runs")
        .exits(0)
        .prints("## raftcheck: FAIL\n\n### raftcheck: 0 of 1 run as expected")
        .prints("write 100% = 1")
        .complains("hunt-1-of-1.json");
    let done = place.typed("summary runs --annotations --file a,b.yaml")
        .prints("::error file=a%2Cb.yaml,")
        .prints("100%25")
        .prints("::warning file=a%2Cb.yaml,line=1,title=raftcheck INCONCLUSIVE::runs/hunt-1-of-1.json is left out");
    assert_eq!(done.stdout.lines().count(), 2, "{done}");
    let page = std::fs::read_to_string(place.only_run().join("report.html")).unwrap();
    assert!(page.contains("Between the nodes") && page.contains("vote, term"));
}

#[test]
fn explain_alone_explains_the_newest_run_with_a_violation() {
    saved_run("passing").0.typed("explain --out runs").exits(64).complains("has no run with a violation");
    let (place, _) = saved_run("stale");
    let named = place.typed("explain runs/stale/saved").exits(0).stdout;
    for line in ["explain --out runs", "explain latest --out runs"] {
        assert_eq!(place.typed(line).exits(0).complains("runs/stale/saved").stdout, named);
    }
}

#[test]
fn every_command_that_takes_a_store_takes_it_as_an_option() {
    for command in ["try", "up", "profile", "hunt", "run partition", "ask majority-down"] {
        let done =
            Place::new().typed(&format!("{command} --store absent.yaml")).exits(64).complains("absent.yaml");
        assert!(!done.stderr.contains("unexpected argument"), "{done}");
    }
}

#[test]
fn public_commands_have_man_pages() {
    let place = Place::new();
    place.typed("man man1").exits(0);
    assert!(std::fs::read_to_string(place.path().join("man1/raftcheck-hunt.1")).unwrap().contains("shrink"));
    assert!(!place.path().join("man1/raftcheck-record.1").exists());
}

#[test]
fn a_store_file_may_have_a_long_timeout_without_a_recovery_time() {
    let place = Place::new();
    let client = "{ port: 1, limits: { op-timeout: 30s }, read: { get: '/{key}' }, write: { put: '/{key}', body: '{value}' } }";
    place.write("slow.yaml", format!("name: slow\nstart: sleep 600\nclient: {client}\n"));
    place
        .typed("run partition --store slow.yaml --dry-run --format json")
        .exits(0)
        .prints(r#""quiesce-ns": 30000000000"#);
}
