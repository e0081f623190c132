//! `raftcheck profile`: its table, its gate, and resuming after a kill.

use std::fs;
use std::process::Stdio;
use std::time::Duration;

use serde_json::Value;

use crate::support::{Done, Place, finish, json, raftcheck, slot, until};

/// Two rows of the bundled node, as the first release with profiles saved them.
const FORMAT_1: &str = include_str!("format-1.json");
const FOLLOWER: &str = "one-of-three-down/follower";

fn typed(place: &Place, line: &str) -> Done {
    finish(raftcheck(&line.split(' ').collect::<Vec<_>>()).env("LC_ALL", "C").current_dir(place.path()))
}

fn save_with_verdict(place: &Place, name: &str, verdict: &str) {
    let mut profile: Value = serde_json::from_str(FORMAT_1).unwrap();
    profile["columns"][0]["cells"][FOLLOWER]["answer"]["verdict"] = verdict.into();
    place.write(name, profile.to_string());
}

#[test]
fn a_saved_profile_is_shown_joined_and_compared_without_running() {
    let place = Place::new();
    place.write("saved.json", FORMAT_1);
    save_with_verdict(&place, "worse.json", "unsafe");
    save_with_verdict(&place, "untested.json", "not-tested");
    typed(&place, "profile --show saved.json").exits(0).prints(FOLLOWER).prints("2 × safe");
    typed(&place, "profile --show saved.json --format markdown --lang zh")
        .exits(0)
        .prints("| 情形 | raftkv |");
    typed(&place, "profile --show saved.json --baseline saved.json").exits(0).prints("PASS");
    typed(&place, "profile --show worse.json --baseline saved.json").exits(1).prints("safe → unsafe");
    typed(&place, "profile --show untested.json --baseline saved.json").exits(2).prints("no longer tested");
    assert!(!place.path().join("raftcheck-profile").exists());

    typed(&place, "profile --merge saved.json worse.json --out both").exits(0);
    assert!(fs::read_to_string(place.path().join("both/profile.html")).unwrap().contains("raftkv (2)"));
    typed(&place, "profile raftkv --out both --baseline both").exits(64).complains("its own baseline");

    place.write("newer.json", FORMAT_1.replacen("\"format\": 1", "\"format\": 2", 1));
    typed(&place, "profile --show newer.json").exits(64).complains("newer release");
}

#[test]
fn files_that_powershell_has_saved_are_read() {
    let place = Place::new();
    let save = |name: &str, text: &str| {
        let text = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        place.write(name, text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>());
    };
    save("saved.json", FORMAT_1);
    save(
        "notes.yaml",
        "- { column: raftkv, row: one-of-three-down, verdict: safe, kind: remark, text: Größe }\n",
    );
    save("columns.yaml", "columns:\n- { store: raftkv, title: Größe }\n");
    typed(&place, "profile --show saved.json --baseline saved.json --notes notes.yaml")
        .exits(0)
        .prints("PASS")
        .prints("Größe");
    typed(&place, "profile --columns columns.yaml --dry-run").exits(0).prints("Größe");
}

#[test]
fn a_merge_passes_only_if_each_part_has_started_and_passed_its_baseline() {
    let place = Place::new();
    let _slot = slot();
    // No cluster of one node can answer this row, so only the control run takes time.
    let mut baseline: Value = serde_json::from_str(FORMAT_1).unwrap();
    place.write("other.json", FORMAT_1);
    baseline["selection"]["questions"] = serde_json::json!([FOLLOWER]);
    baseline["outage_limit_ms"] = 8000.into();
    place.write("baseline.json", baseline.to_string());
    let part = "profile raftkv --nodes 1 --part 1/1 --out parts";
    typed(&place, &format!("{part} --baseline baseline.json")).exits(2).prints("limit is 8.0 s");
    typed(&place, "profile --merge parts --out merged")
        .exits(2)
        .prints("no longer tested")
        .complains("part 1/1 ended with exit code 2");
    typed(&place, "profile --merge parts --out merged --baseline baseline.json").exits(2);
    typed(&place, "profile --merge parts --baseline other.json").exits(64).complains("another baseline");

    typed(&place, &format!("{part} --baseline missing.json")).exits(64);
    typed(&place, "profile --merge parts --out merged").exits(2).complains("part 1/1 did not finish");
    assert_eq!(json(&place.path().join("parts/profile-1-of-1.earlier.json"))["is_finished"], true);
}

#[test]
fn columns_and_questions_are_checked_before_anything_starts() {
    let place = Place::new();
    let line =
        format!("profile raftkv --vary read_mode=log,local --question {FOLLOWER} --dry-run --part 2/2");
    let done = typed(&place, &line).exits(0).prints("raftkv read_mode=local");
    assert_eq!(done.stdout.lines().count(), 1, "{done}");
    typed(&place, "profile raftkv --question one-of-tree-down").exits(64).complains("one-of-three-down");
    typed(&place, "profile raftkv --outage-limit 0s").exits(64).complains("at least 1ms");
    typed(&place, "profile raftkv raftkv").exits(64).complains("--title");
    typed(&place, "profile raftkv --set no_such=1").exits(64).complains("no_such");
    assert_eq!(fs::read_dir(place.path()).unwrap().count(), 0);
}

#[test]
#[ignore = "slow"]
fn a_killed_profile_resumes_and_each_cell_links_to_its_run() {
    let place = Place::new();
    let _slot = slot();
    let line =
        format!("profile raftkv --nodes 3 --jobs 1 --question {FOLLOWER},unavailability-during-election");
    let saved = place.path().join("raftcheck-profile/profile.json");
    let mut command = raftcheck(&line.split(' ').collect::<Vec<_>>());
    let mut child =
        command.current_dir(place.path()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let first_page = until(Duration::from_secs(120), || {
        let profile: Value = serde_json::from_slice(&fs::read(&saved).ok()?).ok()?;
        profile["columns"][0]["cells"][FOLLOWER]["answer"]["page"].as_str().map(str::to_owned)
    });
    child.kill().unwrap();
    child.wait().unwrap();
    typed(&place, "profile --show raftcheck-profile").exits(2).prints("unfinished");

    typed(&place, &line).exits(0).complains("resuming with 1 of");
    let cells = json(&saved)["columns"][0]["cells"].take();
    assert_eq!(cells[FOLLOWER]["answer"]["page"].as_str(), first_page.as_deref());
    let html = fs::read_to_string(saved.with_extension("html")).unwrap();
    for cell in cells.as_object().unwrap().values() {
        let page = cell["answer"]["page"].as_str().unwrap();
        assert!(saved.with_file_name(page).is_file() && html.contains(page), "{page}");
    }
}

#[test]
fn the_table_of_real_stores_is_printed_from_its_saved_profile_and_every_unsafe_cell_has_a_note() {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
    let line = "profile --show profile.json --notes notes.yaml --no-links --lang en --format";
    let show = |format: &str| {
        let words: Vec<&str> = line.split(' ').chain([format]).collect();
        finish(raftcheck(&words).current_dir(root.join("stores/current"))).exits(0)
    };
    let page = fs::read_to_string(root.join("docs/real-stores.md")).unwrap();
    let intro = fs::read_to_string(root.join("stores/current/intro.md")).unwrap();
    let page = page.replacen(&format!("{intro}\n"), "", 1);
    assert!(page.starts_with(show("markdown").stdout.trim_end()), "run `stores/current/make-table --page`");

    let profile: Value = serde_json::from_str(&show("json").stdout).unwrap();
    let notes = profile["notes"].as_array().unwrap();
    for column in profile["columns"].as_array().unwrap() {
        for (row, cell) in column["cells"].as_object().unwrap() {
            let explains = |note: &Value| {
                let named = note["row"].as_str().unwrap();
                let fits_row = row == named || row.starts_with(&format!("{named}/"));
                let classifies = note["verdict"] == "unsafe" && note["kind"] != "remark";
                let fits_column = [&column["title"], &column["label"]["product"]].contains(&&note["column"]);
                fits_row && fits_column && classifies
            };
            let is_unsafe = cell["answer"]["verdict"] == "unsafe";
            assert!(
                !is_unsafe || notes.iter().any(explains),
                "{row} of {} is not classified",
                column["title"]
            );
        }
    }
}
