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
        .prints("0 of 1 run as expected")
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
fn public_commands_have_man_pages() {
    let place = Place::new();
    place.typed("man man1").exits(0);
    assert!(std::fs::read_to_string(place.path().join("man1/raftcheck-hunt.1")).unwrap().contains("shrink"));
    assert!(!place.path().join("man1/raftcheck-record.1").exists());
}

#[test]
fn every_link_of_the_docs_leads_to_a_file_and_a_heading() {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
    let pages = ["", "docs", "checker", "raftkv", "real-stores", "real-stores/runs"]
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
