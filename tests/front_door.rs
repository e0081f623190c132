//! The first commands of a new user: a first suite, another size, the summary for CI, and the manual pages.

use crate::support::{Done, Place, finish, raftcheck, slot};

fn typed(place: &Place, line: &str) -> Done {
    finish(raftcheck(&line.split(' ').collect::<Vec<_>>()).current_dir(place.path()))
}

#[test]
fn a_first_suite_fits_the_bundled_store_and_a_first_store_file() {
    let place = Place::new();
    typed(&place, "init --suite").exits(0).prints("raftcheck run my-suite.yaml");
    typed(&place, "init --suite").exits(64).complains("exists already");
    typed(&place, "init").exits(0);
    typed(&place, "init own --suite --store my-kv.yaml").exits(0);
    typed(&place, "run my-suite.yaml own.yaml --dry-run --format json").exits(0).prints("my-kv");
}

#[test]
fn the_number_of_nodes_is_replaced_before_the_suite_is_checked() {
    let place = Place::new();
    typed(&place, "run mixed --nodes 3 --dry-run --format json")
        .exits(0)
        .prints(r#""nodes": 3"#)
        .prints("run mixed --nodes 3");
    place.write("five.yaml", "version: 1\nname: five\nsystem: { use: raftkv }\nsteps: [kill: n5]\n");
    typed(&place, "run five.yaml --nodes 3 --dry-run").exits(64).complains("n5");
}

#[test]
fn a_violation_reaches_the_summary_the_annotations_and_the_diagram() {
    let place = Place::new();
    let _slot = slot();
    place.write(
        "stale.yaml",
        "version: 1
name: stale
system: { use: raftkv, nodes: 3, rules: { election_timer: manual, read_mode: local } }
steps:
  - elect: n1
  - isolate: n3
  - put: { at: n1, key: 100%, value: 1, expect: ok }
  - get: { at: n3, key: 100%, expect: ok }
checks: [linearizable]
",
    );
    typed(&place, "summary .").exits(64).complains("has no results");
    typed(&place, "run stale.yaml --out runs")
        .exits(1)
        .prints("`raftcheck replay`")
        .prints("raftcheck explain runs/stale/");
    place.write("runs/hunt-1-of-1.json", "{");
    typed(&place, "summary runs")
        .exits(0)
        .prints("0 of 1 run as expected")
        .prints("write 100% = 1")
        .complains("hunt-1-of-1.json");
    let done = typed(&place, "summary runs --annotations --file a,b.yaml")
        .prints("::error file=a%2Cb.yaml,")
        .prints("100%25")
        .prints("::warning file=a%2Cb.yaml,line=1,title=raftcheck INCONCLUSIVE::runs/hunt-1-of-1.json is left out");
    assert_eq!(done.stdout.lines().count(), 2, "{done}");
    let page = std::fs::read_to_string(place.only_run().join("report.html")).unwrap();
    assert!(page.contains("Between the nodes") && page.contains("vote, term"));
}

#[test]
fn the_bug_of_the_demo_needs_its_partition_and_the_proof_has_the_calls_of_the_introduction() {
    let place = Place::new();
    let _slot = slot();
    let done = typed(&place, "demo").exits(0).prints("write x = 2").prints("read x -> 1");
    assert!(!done.stdout.contains("may be lost") && !done.stdout.contains("--runs"), "{done}");
    let scenario = include_str!("../src/cli/demo/scenario.yaml");
    let without_fault =
        scenario.replace("  - isolate: old\n", "").replace("{ violates: [linearizable] }", "safe");
    place.write("healthy.yaml", without_fault);
    typed(&place, "run healthy.yaml --cell local-reads").exits(0).prints("ok: 2");
}

#[test]
fn public_commands_have_man_pages() {
    let place = Place::new();
    typed(&place, "man man1").exits(0);
    assert!(std::fs::read_to_string(place.path().join("man1/raftcheck-hunt.1")).unwrap().contains("shrink"));
    assert!(!place.path().join("man1/raftcheck-record.1").exists());
}

#[test]
fn every_link_of_the_docs_leads_to_a_file_and_a_heading() {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
    let pages = ["", "docs", "checker", "raftkv"]
        .into_iter()
        .flat_map(|folder| root.join(folder).read_dir().unwrap());
    for page in pages
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|end| end == "md"))
    {
        let text = std::fs::read_to_string(&page).unwrap();
        for link in text
            .split("](")
            .skip(1)
            .filter_map(|rest| rest.split(')').next())
            .filter(|link| !link.contains("://"))
        {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            // GitHub drops the punctuation of a heading.
            let is_heading = |line: &str| {
                line.to_lowercase()
                    .replace([',', ':', '`', '\''], "")
                    .replace(' ', "-")
                    .ends_with(&format!("#-{anchor}"))
            };
            let has_heading = || std::fs::read_to_string(&target).unwrap().lines().any(is_heading);
            assert!(target.exists() && (anchor.is_empty() || has_heading()), "{}: {link}", page.display());
        }
    }
}
