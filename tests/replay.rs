//! A recorded run, run again: `replay` never says that a violation is gone unless it has played all that matters.

use crate::support::{Done, Place, copy_run, finish, raftcheck, slot};

const STORE: &str = "name: vault
settings: { habit: { default: none } }
start: python3 vault.py {name} {address} {data} {habit}
ready: { get: /alive }
prepare: { post: /format }
logs: { never: [PANIC] }
client:
  port: 8000
  read: { get: \"/{key}\", missing: 404 }
  write: { put: \"/{key}\", body: \"{value}\" }
";
const RUN: &str = "runs/s/latest";

fn place_with(steps: &str) -> Place {
    let place = Place::new();
    place.write("vault.py", include_str!("reactions/vault.py"));
    place.write("vault.yaml", STORE);
    let suite = format!(
        "version: 1\nname: s\nsystem: {{ use: ./vault.yaml, nodes: 1 }}\n\
         workload: {{ kind: register, clients: 2, rate: 60/s, keys: 8, mix: {{ read: 3, write: 1 }}, write-once: 25% }}\n\
         duration: 10s\nfaults: {{ steps: [{steps}] }}\nquiesce: 3s\n"
    );
    place.write("s.yaml", suite);
    place
}

fn typed(place: &Place, line: &str) -> Done {
    finish(raftcheck(&line.split(' ').collect::<Vec<_>>()).current_dir(place.path()))
}

#[test]
#[ignore = "slow"]
fn a_replay_goes_on_to_a_later_bug_when_an_earlier_one_is_fixed() {
    let place = place_with("wait: 3s, kill: { target: n1, limit: none, for: 100ms }, wait: 1s");
    let _slot = slot();
    typed(&place, "run s.yaml --out runs --set habit=complains,forgets").exits(1);
    typed(&place, &format!("replay {RUN} --set habit=forgets"))
        .exits(1)
        .prints("`linearizable` was violated again in 1 of 1 runs");
    typed(&place, &format!("replay {RUN} --set habit=none"))
        .exits(0)
        .prints("`linearizable` was violated again in 0 of 1 runs")
        .prints("`never` was violated again in 0 of 1 runs");
}

#[test]
fn a_replay_at_another_speed_has_the_delays_of_the_suite() {
    let place = place_with("network: { target: n1, links: clients, delay: 40ms, for: 500ms }, wait: 600ms");
    let read = |out: &str, file: &str| -> String {
        let runs = std::fs::read_dir(place.path().join(out).join("s")).unwrap().flatten();
        runs.filter_map(|run| std::fs::read_to_string(run.path().join(file)).ok()).collect()
    };
    let _slot = slot();
    typed(&place, "run s.yaml --out runs --speed 2x").exits(0);
    assert!(read("runs", "faults.jsonl").contains("40 ms delay to and from n1, only with the clients"));
    // The ledger has what was installed, in true time.
    assert!(read("runs", "ledger.jsonl").contains("20 ms delay"));
    typed(&place, &format!("replay {RUN} --speed 1x --out again")).exits(0);
    assert!(read("again", "ledger.jsonl").contains("40 ms delay"));
}

#[test]
fn a_replay_without_the_program_that_failed_gives_no_rate() {
    let place = place_with("pause: { target: n1, limit: none, for: 100ms }, wait: 500ms");
    let _slot = slot();
    typed(&place, "run s.yaml --out runs -- false").exits(1);
    typed(&place, &format!("replay {RUN}")).exits(2).prints("`command` was not tested again");
    assert!(!place.path().join(RUN).join("replayed.json").exists());
}

#[test]
fn a_moved_run_runs_from_its_resolved_suite_and_its_draft_names_no_local_folder() {
    let first = place_with("wait: 1s");
    let second = Place::new();
    let _slot = slot();
    typed(&first, "run s.yaml --out runs --set habit=format-crashes").exits(1);
    let draft = typed(&first, &format!("report {RUN} --format markdown")).exits(0);
    assert!(!draft.stdout.contains(&*first.path().to_string_lossy()), "{draft}");
    copy_run(&first.path().join(RUN).canonicalize().unwrap(), &second.path().join("run"));
    drop(first);
    typed(&second, "run run/resolved.yaml")
        .exits(1)
        .complains("that the run carries")
        .prints("nodes-stay-up");
    let resolved = std::fs::read_to_string(second.path().join("run/resolved.yaml")).unwrap();
    second.write("run/resolved.yaml", resolved.replace("clients: 2", "clients: 3"));
    typed(&second, "run run/resolved.yaml").exits(64).complains("edit suite.yaml");
}
