//! `raftcheck profile` on saved profiles: its table and its gate.

use std::fs;

use serde_json::Value;

use crate::support::{Place, finish, raftcheck};

/// Two rows of the bundled node, as the first release with profiles saved them.
const FORMAT_1: &str = include_str!("format-1.json");
const FOLLOWER: &str = "one-of-three-down/follower";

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
    place.typed("profile --show saved.json").exits(0).prints(FOLLOWER).prints("2 × safe");
    place.typed("profile --show saved.json --format markdown --lang zh").exits(0).prints("| 情形 | raftkv |");
    place.typed("profile --show saved.json --baseline saved.json").exits(0).prints("PASS");
    place.typed("profile --show worse.json --baseline saved.json").exits(1).prints("safe → unsafe");
    place.typed("profile --show untested.json --baseline saved.json").exits(2).prints("no longer tested");
    assert!(!place.path().join("raftcheck-profile").exists());

    place.typed("profile --merge saved.json worse.json --out both").exits(0);
    assert!(fs::read_to_string(place.path().join("both/profile.html")).unwrap().contains("raftkv (2)"));
    place.typed("profile raftkv --out both --baseline both").exits(64).complains("its own baseline");

    place.write("newer.json", FORMAT_1.replacen("\"format\": 1", "\"format\": 2", 1));
    place.typed("profile --show newer.json").exits(64).complains("newer release");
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
    place
        .typed("profile --show saved.json --baseline saved.json --notes notes.yaml")
        .exits(0)
        .prints("PASS")
        .prints("Größe");
    place.typed("profile --columns columns.yaml --dry-run").exits(0).prints("Größe");
}

#[test]
fn columns_and_questions_are_checked_before_anything_starts() {
    let place = Place::new();
    let line =
        format!("profile raftkv --vary read_mode=log,local --question {FOLLOWER} --dry-run --part 2/2");
    let done = place.typed(&line).exits(0).prints("raftkv read_mode=local");
    assert_eq!(done.stdout.lines().count(), 1, "{done}");
    place.typed("profile raftkv --question one-of-tree-down").exits(64).complains("one-of-three-down");
    place.typed("profile raftkv --outage-limit 0s").exits(64).complains("at least 1ms");
    place.typed("profile raftkv raftkv").exits(64).complains("--title");
    place.typed("profile --store raftkv --dry-run").exits(0).prints(FOLLOWER);
    place.typed("profile raftkv --store raftkv --store raftkv --title a").exits(64).complains("columns is 3");
    place.typed("profile raftkv --set no_such=1").exits(64).complains("no_such");
    assert_eq!(fs::read_dir(place.path()).unwrap().count(), 0);
}

#[test]
fn the_table_of_real_stores_is_printed_from_its_saved_profile_and_every_unsafe_cell_has_a_note() {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
    let line = "profile --show profile.json --notes notes.yaml --no-links --lang en --format";
    let show = |format: &str| {
        let words: Vec<&str> = line.split(' ').chain([format]).collect();
        finish(raftcheck(&words).current_dir(root.join("real-stores/table"))).exits(0)
    };
    let page = fs::read_to_string(root.join("real-stores/profile.md")).unwrap();
    let intro = fs::read_to_string(root.join("real-stores/table/intro.md")).unwrap();
    let page = page.replacen(&format!("{intro}\n"), "", 1);
    assert!(
        page.starts_with(show("markdown").stdout.trim_end()),
        "run `real-stores/table/make-table --page`"
    );
    for text in ["(5 nodes)", "A verdict rests on 1 to", "<sub>split cluster, "] {
        assert!(page.contains(text), "{text}");
    }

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
