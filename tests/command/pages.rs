//! What the page of a run and the overview of a hunt tell their reader, from the saved projects of the manual.

use std::fs;

use serde_json::Value;

use crate::support::Place;
use crate::support::saved::saved_project;

/// This run violates `linearizable` first, and `lost-commits` at its final reads.
const LOSING_RUN: &str = "raftcheck-runs/partition/latest";

#[track_caller]
fn between<'t>(text: &'t str, from: &str, to: &str) -> &'t str {
    let (_, rest) = text.split_once(from).unwrap_or_else(|| panic!("{from} is missing:\n{text}"));
    rest.split_once(to).unwrap_or_else(|| panic!("{to} is missing:\n{rest}")).0
}

fn page_of(place: &Place, path: &str) -> String {
    let done = place.typed(&format!("report {path}")).exits(0);
    fs::read_to_string(place.path().join(done.stdout.trim())).unwrap()
}

fn overview_of(project: &str) -> String {
    let place = saved_project(project);
    // The archive has an empty file in its place.
    fs::remove_file(place.path().join("raftcheck-runs/index.html")).unwrap();
    page_of(&place, "raftcheck-runs")
}

#[test]
fn the_page_of_a_run_that_lost_a_write_opens_with_that_write_and_its_acknowledgement() {
    let page = page_of(&saved_project("failed"), LOSING_RUN);
    let title = between(&page, "<h1>", "</h1>");
    assert!(title.starts_with("An acknowledged write to ") && title.ends_with(" was lost"), "{title}");
    assert!(between(&page, "<section class=\"found\"><h2>", "</h2>").starts_with("lost-commits"));
    assert!(between(&page, "Other violations", "</section>").contains("<b>linearizable</b>"));
    let data: Value = serde_json::from_str(between(&page, "id=\"data\">", "</script>")).unwrap();
    let lanes = &data["story"];
    let lost = &lanes["calls"][lanes["lost"].as_u64().unwrap() as usize];
    assert_eq!(lost["ending"], "acknowledged", "{lost}");
    assert!(lost["what"].as_str().unwrap().starts_with("write "), "{lost}");
}

#[test]
fn an_explanation_is_titled_by_the_loss_unless_the_reader_chooses_a_check() {
    let place = saved_project("failed");
    let title = |options: &str| {
        let done = place.typed(&format!("explain {LOSING_RUN}{options}")).exits(0);
        done.stdout.lines().next().unwrap().to_owned()
    };
    assert_eq!(title(""), "An acknowledged write was lost");
    assert!(title(" --check linearizable").starts_with("A client got a stale value of "));
}

#[test]
fn the_overview_of_a_hunt_gives_each_piece_of_advice_once() {
    let page = overview_of("several");
    for advice in ["more time with --for", "tries the empty cells first", "did not fit into --for"] {
        assert_eq!(page.matches(advice).count(), 1, "{advice}");
    }
    let keys = between(&page, "further keys in the store file", "</table>");
    assert!(keys.contains("<code>client.delete</code>") && !keys.contains("to the store file"), "{keys}");
    assert!(page.contains("a start with existing data") && !page.contains("files of an earlier episode"));
}

#[test]
fn a_hunt_that_stopped_at_its_first_finding_does_not_ask_for_more_time() {
    let page = overview_of("found");
    let gaps = between(&page, "<h2>Not tested</h2>", "</section>");
    assert!(gaps.contains("add --keep-going") && !gaps.contains("--for"), "{gaps}");
}

#[test]
fn the_counts_of_a_hunt_agree_or_say_what_they_count() {
    let page = overview_of("several");
    assert!(page.contains("15, of which 14 tested the store") && page.contains("3 nodes (14)"));
    let total: u64 = between(&page, "injected faults</dt><dd>", "<").parse().unwrap();
    let cells = between(&page, "<h3>Kinds of faults</h3>", "<h3>").split("<td>");
    let counts = cells.filter_map(|cell| cell.split_once(" time")?.0.parse::<u64>().ok());
    assert_eq!(counts.sum::<u64>(), total);
    assert!(!page.contains("partition ("), "a second list counts the faults in another way");
    assert!(page.contains("count as another kind below: read-error (2)<"));
}

#[test]
fn the_heat_map_has_a_scale_that_its_cells_follow() {
    let page = overview_of("several");
    let map = between(&page, "<h2>Situations and faults</h2>", "</section>");
    for (level, count, range) in [(0, 1, "1 to 2"), (1, 6, "3 to 8"), (2, 10, "9 to 26"), (3, 27, "27")] {
        assert!(map.contains(&format!("<td class=\"heat-{level}\">{count}<")), "{count}: {map}");
        assert!(map.contains(&format!("key heat-{level}\"></span>{range}<")), "{range}: {map}");
    }
}
