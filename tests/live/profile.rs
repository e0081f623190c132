//! `raftcheck profile` in parts, and resumed after a kill.

use std::fs;
use std::process::Stdio;

use serde_json::Value;

use crate::support::{DEADLINE, Place, json, until};

const FORMAT_1: &str = include_str!("../command/profile/format-1.json");
const FOLLOWER: &str = "one-of-three-down/follower";

#[test]
fn a_merge_passes_only_if_each_part_has_started_and_passed_its_baseline() {
    let place = Place::new();
    // No cluster of one node can answer this row, so only the control run takes time.
    let mut baseline: Value = serde_json::from_str(FORMAT_1).unwrap();
    place.write("other.json", FORMAT_1);
    baseline["selection"]["questions"] = serde_json::json!([FOLLOWER]);
    baseline["outage_limit_ms"] = 8000.into();
    place.write("baseline.json", baseline.to_string());
    let part = "profile raftkv --nodes 1 --part 1/1 --out parts";
    place.typed(&format!("{part} --baseline baseline.json")).exits(2).prints("limit is 8.0 s");
    place
        .typed("profile --merge parts --out merged")
        .exits(2)
        .prints("no longer tested")
        .complains("part 1/1 ended with exit code 2");
    place.typed("profile --merge parts --out merged --baseline baseline.json").exits(2);
    place.typed("profile --merge parts --baseline other.json").exits(64).complains("another baseline");

    place.typed(&format!("{part} --baseline missing.json")).exits(64);
    place.typed("profile --merge parts --out merged").exits(2).complains("part 1/1 did not finish");
    assert_eq!(json(&place.path().join("parts/profile-1-of-1.earlier.json"))["is_finished"], true);
}

#[test]
#[ignore = "slow: it makes many runs"]
fn a_killed_profile_resumes_and_each_cell_links_to_its_run() {
    let place = Place::new();
    let line = format!(
        "profile raftkv --nodes 3 --jobs 1 --outage-limit 60s --question {FOLLOWER},unavailability-during-election"
    );
    let saved = place.path().join("raftcheck-profile/profile.json");
    let mut child = place.raftcheck(&line).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let first_page = until(DEADLINE, || {
        let profile: Value = serde_json::from_slice(&fs::read(&saved).ok()?).ok()?;
        profile["columns"][0]["cells"][FOLLOWER]["answer"]["page"].as_str().map(str::to_owned)
    });
    child.kill().unwrap();
    child.wait().unwrap();
    place.typed("profile --show raftcheck-profile").exits(2).prints("unfinished");

    place.typed(&line).exits(0).complains("resuming with 1 of");
    let cells = json(&saved)["columns"][0]["cells"].take();
    assert_eq!(cells[FOLLOWER]["answer"]["page"].as_str(), first_page.as_deref());
    let html = fs::read_to_string(saved.with_extension("html")).unwrap();
    for cell in cells.as_object().unwrap().values() {
        let page = cell["answer"]["page"].as_str().unwrap();
        assert!(saved.with_file_name(page).is_file() && html.contains(page), "{page}");
    }
}
