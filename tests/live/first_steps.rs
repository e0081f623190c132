//! The mistakes in a first store file: each gets its cause and a hint, and a slow but correct file gets none.

use crate::support::Place;
use crate::support::twin::{Twin, twin};

/// A correct file. Like most first files it has no `startup`, which would make `try` wait longer before it names a mistake.
fn store() -> Twin {
    twin("register")
        .functions(&["read", "write"])
        .replace("startup: 60s", r#"leader: { get: /role, has: '"leads": true' }"#)
}

fn with_token(token: &str) -> Twin {
    store().store(&format!("  headers: {{ X-Key: {token} }}"))
}

#[test]
fn a_store_that_starts_slowly_and_redirects_passes_and_the_next_command_works() {
    const HABITS: &str = "failover+late-routes+needs-token+redirects";
    let store = with_token("sesame").store("nodes: [5, 3]").nodes(3).habits(HABITS);
    let done = store.tried().exits(0).prints("`failed: 307`");
    let next = done.stdout.split("Now break it: raftcheck ").nth(1).expect("a command").trim();
    assert!(next.ends_with(&format!("--store store.yaml --nodes 3 --set habits={HABITS}")), "{next}");
    store.place().typed(&format!("{next} --dry-run")).exits(0);
}

#[test]
fn a_node_at_loopback_gets_the_hint_to_bind() {
    let done = store().environment("LISTEN: 127.0.0.1").tried().exits(1);
    done.complains("n1 listens at 127.0.0.1:8000, but clients call 10.77.0.1:8000").complains("`{address}`");
}

#[test]
fn a_wrong_port_gets_the_right_one() {
    let done = store().replace("port: 8000", "port: 7200").tried().exits(1);
    done.complains("nothing listens at 10.77.0.1:7200").complains("`port: 8000`");
}

#[test]
fn a_run_shows_the_answer_to_a_wrong_ready() {
    let place = store().replace("get: /ready", "get: /ping").store("startup: 10s").place();
    let done = place.typed("run race --store store.yaml --nodes 1").exits(64);
    done.prints(r#"`GET /ping` of `ready` with 404: "no route""#);
}

#[test]
fn a_leader_that_fits_no_node_shows_the_answer() {
    let done = store().replace(r#""leads": true"#, r#""leads":true"#).tried().exits(1);
    done.prints(r#"with 200: {"leads": true, "term": 2}, which lacks `"leads":true`"#);
}

#[test]
fn a_leader_that_fits_all_nodes_is_a_mistake() {
    let done = store().nodes(2).replace(r#""leads": true"#, "leads").tried().exits(1);
    done.prints("fits all nodes at once").prints(r#"{"leads": false, "term": 2}"#);
}

#[test]
fn a_command_that_fails_shows_its_status_and_its_output() {
    const COMMAND: &str = "run: \"sh -c 'echo no such tool >&2; exit 127'\"";
    const MESSAGE: &str = "failed (exit status: 127): no such tool";
    store().replace("get: /role", COMMAND).tried().exits(1).prints(MESSAGE);
    store().store(&format!("prepare: {{ {COMMAND} }}")).tried().exits(1).complains(MESSAGE);
}

#[test]
fn a_refused_token_gets_a_header_and_no_row() {
    let done = with_token("wheat").habits("needs-token").tried().exits(1);
    assert!(!done.stdout.contains("`failed"), "{done}");
    done.prints("403: who are you").prints("`headers:");
}

#[test]
fn the_exit_of_a_node_is_explained() {
    store().before_start("sleep 600 & exit").tried().exits(1).complains("must stay in the foreground");
    store().replace("node.py", "-m node").tried().exits(1).complains("PYTHONPATH: \"{folder}\"");
}

#[test]
fn a_maelstrom_program_that_breaks_the_protocol_is_quoted() {
    let place = Place::new();
    place.write("lost.yaml", "name: lost\nmaelstrom: echo\nstart: /usr/bin/python3 -S lost.py\n");
    place.write(
        "lost.py",
        r#"import json, sys
for line in sys.stdin:
    got = json.loads(line); is_init = got["body"]["type"] == "init"
    body = {"type": "init_ok", "in_reply_to": got["body"]["msg_id"]}
    print(json.dumps({"src": got["dest"], "dest": got["src"] if is_init else "n77", "body": body}), flush=True)
"#,
    );
    let done =
        place.typed("try lost.yaml --nodes 1").exits(1).prints("n1 exited").prints("a message to `n77`");
    assert!(!done.stdout.contains("`failed"), "{done}");
}

#[test]
fn a_client_program_that_ends_is_blamed_and_its_words_go_to_the_log() {
    let place = store().functions(&[]).replace("failed: [413, 421, 429]", "program: sh client.sh").place();
    place.write("client.sh", "read first; echo \"$first\" >&2; echo no such library >&2; exit 9\n");
    let told = "the client program exited (exit status: 9) before its first answer: no such library";
    let done = place.typed("try store.yaml --nodes 2").exits(1).prints(told).prints("harness.log");
    assert_eq!(done.stderr, "");
    let log = std::fs::read_to_string(place.path().join("raftcheck-runs/try/twin/harness.log")).unwrap();
    let greetings: Vec<&str> = log.lines().filter(|line| line.contains("home")).collect();
    assert!(
        !greetings.is_empty()
            && greetings.iter().all(|line| line.contains("10.77.0.1") && line.contains("10.77.0.2"))
    );
    let done = place.typed("run race --store store.yaml --nodes 1").exits(64);
    done.prints("no verdict: the client program does not work").prints(told).prints("harness.log");
}
