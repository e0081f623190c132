//! `storage` of a store file: steps damage the files that it names, and `try` checks its patterns.

use crate::support::{Place, finish, raftcheck};

/// A place with the store file `their-kv.yaml`, which has this `storage`.
fn place_with(storage: &str) -> Place {
    let place = Place::new();
    super::describe(place.path());
    let described = std::fs::read_to_string(place.path().join("their-kv.yaml")).unwrap();
    place.write("their-kv.yaml", format!("{described}storage: {storage}\n"));
    place
}

fn suite(steps: &str) -> String {
    format!(
        "version: 1
name: damage
system: {{ use: ./their-kv.yaml, nodes: 1 }}
within: 60s
op-timeout: 30s
steps:
  - wait: leader
  - put: {{ at: n1, key: x, value: 1, expect: ok }}
  - kill: n1
{steps}"
    )
}

#[test]
fn a_torn_log_loses_the_last_write_and_the_step_proves_the_damage() {
    let place = place_with("{ log: wal/*.wal }");
    // A tear of the last sector of a short log would hit its header, so this one loses a single byte.
    let steps = "  - torn-write: { node: n1, keep: 512 }
  - start: n1
  - wait: leader
  - get: { at: n1, key: x }
expect: { violates: [linearizable, lost-commits] }
";
    place.run(&suite(steps), &[]).exits(0);
    let recorded = std::fs::read_to_string(place.only_run().join("steps.jsonl")).unwrap();
    assert!(
        recorded.contains("the last 1 of the") && recorded.contains("written bytes of wal/"),
        "{recorded}"
    );
}

#[test]
fn try_rejects_a_log_pattern_that_matches_nothing_and_lists_the_files() {
    for (storage, said) in [
        ("{ log: journal/* }", "wal/0"),
        ("{ log: wal/*, vote: '*.wal' }", "`lose-vote` would remove the log"),
    ] {
        let place = place_with(storage);
        finish(raftcheck(&["try", "their-kv.yaml", "--nodes", "1"]).current_dir(place.path()))
            .exits(1)
            .prints(said);
    }
}
