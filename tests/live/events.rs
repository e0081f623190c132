//! Scenarios that wait for moments and events, on a store with traces and on one without.

use crate::support::twin::twin;
use crate::support::{Place, json_lines};

/// Elections begin by steps only, so each actor is known.
#[test]
fn a_scenario_targets_the_actor_of_a_moment() {
    let place = Place::new();
    let suite = "version: 1
name: moments
system: { use: raftkv, nodes: 3, rules: { preset: paper, election_timer: manual } }
within: 60s
quiesce: 60s
steps:
  - campaign: n1
  - wait: leader
  - assert: actor = n1
  - take-snapshot: actor
  - { fault: { pause: { target: neighbour } }, label: nap }
  - assert: paused(n2)
  - heal: nap
  - wait: healed
  - kill: actor
  - wait: event(n2, exit)
  - start: n2
  - wait: restart
  - assert: actor = n2
";
    place.run(suite, &[]).exits(0);
    let faults = json_lines(&place.only_run().join("faults.jsonl"));
    let recorded: Vec<String> =
        faults.iter().map(|line| format!("{} {}", line["fault"], line["event"]).replace('"', "")).collect();
    assert_eq!(recorded, ["pause installed", "pause undone", "kill installed", "kill undone"]);
}

#[test]
fn a_store_without_traces_shows_roles_exits_starts_and_its_log() {
    let place = Place::new();
    let node = env!("CARGO_BIN_EXE_raftcheck");
    place.write(
        "kv.yaml",
        format!(
            r#"name: kv
members: "{{name}}={{address}}"
start:
  first: sh -c 'echo a first start; exec {node} node --id {{name}} --members {{members}} --data-dir {{data}} --bootstrap'
  again: sh -c 'echo back again >&2; exec {node} node --id {{name}} --members {{members}} --data-dir {{data}}'
leader: {{ get: /status, value: /role, has: leader, term: /term }}
client: {{ port: 7001, read: {{ get: "/kv/{{key}}", value: /value }}, write: {{ put: "/kv/{{key}}", body: "{{value}}" }}, failed: 421 }}
"#
        ),
    );
    let suite = |last: &str| {
        format!(
            r#"version: 1
name: events
system: {{ use: ./kv.yaml, nodes: 3 }}
within: 30s
quiesce: 30s
steps:
  - wait: leader
  - let: {{ old: actor }}
  - {{ kill: old, label: killed }}
  - wait: elected
  - assert: event(old, exit) and event(actor, role, role = leader)
  - start: old
  - wait: restart
  - assert: event(old, log, has = "back again", since = killed)
  - assert: {last}
"#
        )
    };
    place.run(&suite(r#"events(any, log, has = "first start") = 3 and not event(any, log, has = "first start", since = killed)"#), &[]).exits(0);
    place
        .run(&suite("event(old, commit)"), &[])
        .exits(64)
        .complains("`kv` does not report the event `commit`");
}

#[test]
fn clients_and_faults_go_on_while_a_node_floods_its_log() {
    let flood = format!("(yes {} &)", "too many open files ".repeat(20));
    let steps =
        ["wait: write", "{ fault: { pause: { target: n1 } }, label: nap }", "heal: nap", "wait: write"];
    twin("set").before_start(&flood).store("logs: { never: PANIC }").steps(&steps).run().exits(0);
}

#[test]
fn the_proof_of_never_shows_a_match_at_the_end_of_a_very_long_line() {
    let store =
        twin("set").before_start("printf %0100000d 0; echo PANIC at last").store("logs: { never: PANIC }");
    store.steps(&["wait: write"]).run().exits(1).done.prints("PANIC at last");
}
