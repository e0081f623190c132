//! Which kept suites a gate runs, and what it says about the others. A dry run shows both.

use serde_json::Value;

use crate::support::{Place, finish};

const STORE: &str = r#"name: cache
settings: { sync: [always, never], size: [small, large] }
start: ./cache {address} {sync} {size}
client: { port: 80, read: { get: "/{key}", missing: 404 }, write: { put: "/{key}", body: "{value}" } }
"#;
const GATE: &str = "run kill --store db/cache.yaml --dry-run";

/// A repository with `db/cache.yaml`, and a kept suite in each of these folders.
fn project(folders: &[&str]) -> Place {
    let place = Place::new();
    place.write(".git/HEAD", "");
    place.write("db/cache.yaml", STORE);
    for folder in folders {
        let top = "../".repeat(folder.split('/').count());
        let suite = format!(
            "version: 1\nname: lost\nsystem: {{ use: {top}db/cache.yaml, nodes: 1 }}\nsteps: [put: {{ key: a, value: 1 }}]\n"
        );
        place.write(&format!("{folder}/lost.yaml"), suite);
    }
    place
}

#[track_caller]
fn assert_runs(place: &Place, options: &str, file: &str) {
    place
        .typed(&format!("{GATE}{options}"))
        .exits(0)
        .prints(&format!("{file}: lost"))
        .complains("Kept suites: 1 of");
}

#[track_caller]
fn assert_leaves_out(place: &Place, options: &str, why: &str) {
    let done = place
        .typed(&format!("{GATE}{options} --format json"))
        .exits(0)
        .complains("Kept suites: 0 of 1 would run");
    let plan: Value = serde_json::from_str(&done.stdout).unwrap();
    let left_out = &plan["kept_suites"]["not_run"][0];
    assert!(left_out["why"].as_str().unwrap().contains(why), "{left_out}");
    assert!(left_out["file"].as_str().unwrap().ends_with("/lost.yaml"), "{left_out}");
    assert_eq!(plan["runs"].as_array().unwrap().len(), 1);
}

#[test]
fn kept_suites_are_found_beside_and_above_the_store_file() {
    assert_runs(&project(&["db/raftcheck-found/cache"]), "", "db/raftcheck-found/cache/lost.yaml");
    let place = project(&["raftcheck-found/cache"]);
    let from_below = || {
        let mut gate = place.raftcheck("run kill --store cache.yaml --dry-run");
        finish(gate.current_dir(place.path().join("db"))).exits(0)
    };
    from_below().prints("raftcheck-found/cache/lost.yaml: lost");
    place.write("db/.git", "");
    from_below().complains("no earlier findings are retested");
}

#[test]
fn the_kept_suites_of_another_checkout_run_on_this_one() {
    let place = project(&["raftcheck-found/cache"]);
    place.write("branch/cache.yaml", STORE.replace("[small, large]", "[tiny, small]"));
    let suite = std::fs::read_to_string(place.path().join("raftcheck-found/cache/lost.yaml")).unwrap();
    // Only the store file of the branch has this value.
    place.write(
        "raftcheck-found/cache/lost.yaml",
        suite.replace("nodes: 1", "nodes: 1, rules: { size: tiny }"),
    );
    let gate = place.typed("run kill --store branch/cache.yaml --found raftcheck-found --dry-run");
    gate.exits(0).prints("lost.yaml: lost").complains("branch/cache.yaml instead");
}

#[test]
fn a_renamed_store_keeps_its_suites_and_a_moved_one_has_them_named() {
    let place = project(&["raftcheck-found/cache"]);
    place.write("db/cache.yaml", STORE.replace("name: cache", "name: vault"));
    assert_runs(&place, "", "raftcheck-found/cache/lost.yaml");
    std::fs::rename(place.path().join("db"), place.path().join("vault")).unwrap();
    let moved = place.typed("run kill --store vault/cache.yaml --dry-run").exits(0);
    moved.complains("is missing or has mistakes").complains("raftcheck-found/cache/lost.yaml");
}

#[test]
fn the_accepted_findings_of_another_store_do_not_apply() {
    let place = project(&["db/raftcheck-found/cache"]);
    place.write("other.yaml", STORE.replace("name: cache", "name: other"));
    let suite = std::fs::read_to_string(place.path().join("db/raftcheck-found/cache/lost.yaml")).unwrap();
    place.write("raftcheck-found/cache/lost.yaml", suite.replace("../db/cache.yaml", "other.yaml"));
    place.write("raftcheck-found/cache/accepted.txt", "lost\n");
    let done = place.typed(GATE).exits(0).prints("db/raftcheck-found/cache/lost.yaml: lost");
    done.complains("it tests another store, `other`");
}

#[test]
fn the_values_in_force_choose_the_folder() {
    let plain = project(&["raftcheck-found/cache"]);
    assert_runs(&plain, " --set sync=always", "cache/lost.yaml");
    assert_leaves_out(&plain, " --set sync=never", "without `sync=never`");
    let unsynced = project(&["raftcheck-found/cache+sync=never"]);
    assert_leaves_out(&unsynced, "", "with `sync=never`");
    assert_runs(&unsynced, " --set sync=never --set size=small", "sync=never/lost.yaml");
    unsynced.write("db/cache.yaml", STORE.replace("always, never", "never, always"));
    assert_runs(&unsynced, "", "sync=never/lost.yaml");
}

#[test]
fn every_suite_that_is_left_out_has_its_reason() {
    let place = project(&["db/raftcheck-found/cache"]);
    assert_leaves_out(&place, " --no-found", "--no-found");
    assert_leaves_out(&place, " --found typo", "--found names another folder");
    place.typed(&format!("{GATE} --found typo")).exits(0).complains("warning: --found names typo");
    place.write("db/raftcheck-found/cache/accepted.txt", "lost: it is only a cache");
    assert_leaves_out(&place, "", "accepted.txt");
    assert_leaves_out(&project(&["raftcheck-found/cache+pause"]), "", "the suite `pause`");
    assert_leaves_out(&project(&["raftcheck-found"]), "", "only suites in");
    assert_leaves_out(&project(&["raftcheck-found/cache"]), " --part 2/2", "another part");
}

#[test]
fn no_name_or_place_hides_a_kept_suite() {
    let renamed = |folder: &str, name: &str| {
        let place = project(&[folder]);
        let folder = place.path().join(folder);
        std::fs::rename(folder.join("lost.yaml"), folder.join(name)).unwrap();
        place
    };
    for name in ["index-lost.yaml", "lost.YML"] {
        assert_runs(&renamed("raftcheck-found/cache", name), "", name);
    }
    renamed("raftcheck-found/cache", "lost.txt")
        .typed(GATE)
        .exits(64)
        .complains("lost.txt")
        .complains("rename");
    renamed("db/raftcheck-found/cache", "lost.txt").typed(GATE).exits(0).complains("does not end in .yaml");
    assert_leaves_out(&project(&["raftcheck-found/cache/a/b/c/d/e"]), "", "only suites in");
    let place = project(&[]);
    place.write("raftcheck-found/lost.yaml", "system: [");
    place.write("raftcheck-found/cache.yaml", STORE);
    assert_leaves_out(&place, "", "only suites in");
}

#[test]
fn a_damaged_suite_stops_the_gate_only_in_the_folder_of_its_exact_name() {
    for (folder, exit) in [("raftcheck-found/cache", 64), ("db/raftcheck-found/cache", 0)] {
        let place = project(&[folder]);
        let file = format!("{folder}/lost.yaml");
        let text = std::fs::read_to_string(place.path().join(&file)).unwrap();
        place.write(&file, text + "unknown: key\n");
        place.typed(GATE).exits(exit).complains(&file);
    }
}
