//! What a store file or a suite asks for is used, or the verdict says that it was not.

use crate::support::twin::twin;

#[test]
fn keys_of_a_store_file_that_find_nothing_are_named() {
    let store = r#"converges: 100ms
isolation: serializable
status: { get: /status, term: /epoch, applied: /applied, commit: /commit }
logs:
  files: [server.log, store.log]
  never: PANIC
  events: { follower: started, vote: 'gave its vote to (?<to>\w+) in (?<term>\d+)' }"#;
    let run = twin("echo").store(store).steps(&["wait: commit(n1) > 1"]).run().exits(0);
    run.notes("not checked: vote-once, term-monotonic. The logs and the status showed nothing")
        .notes("`status` found no `term` and no `applied` at any node")
        .notes("No node wrote a line to server.log below")
        .notes("no line of the logs matched the event `vote` of `logs`")
        .notes("not checked: `converges` of the store file")
        .notes("not checked: `isolation` of the store file")
        .notes("built without CGO");
}

#[test]
fn a_log_pattern_is_named_also_if_no_pattern_has_matched() {
    let run = twin("echo").store("logs: { events: { follower: never printed } }").run().exits(0);
    run.notes("matched an event of `logs`").notes("matched the event `follower` of `logs`");
}

#[test]
fn a_role_that_prints_nothing_is_not_covered_by_another() {
    let roles = "roles:
  quiet: { nodes: 1, start: sleep 1000, logs: { never: PANIC } }
  loud: { environment: { MEMBERS: '{address}' }, logs: { never: PANIC } }";
    let store = twin("echo").nodes(2).store(roles).suite("checks: [echoes, never]");
    store.run().exits(0).notes("not checked: `never` of the role `quiet`");
}

#[test]
fn a_status_without_its_number_is_a_mistake_of_the_store_file() {
    let run = |pointer: &str| {
        let status = format!("status: {{ get: /status, commit: {pointer} }}");
        twin("echo").store(&status).faults(&["kill: { target: n1, for: 100ms }"]).run()
    };
    run("/commit").exits(0);
    run("/comit").exits(4).done.prints("`status` found no `commit` at any node");
}

#[test]
fn a_named_never_has_to_see_its_log_files() {
    let run = |file: &str| {
        twin("echo").store(&format!("logs: {{ never: PANIC, files: {file} }}")).suite("checks: [never]").run()
    };
    run("store.log").exits(0);
    run("sotre.log").exits(4).done.prints("No node wrote a line to sotre.log");
}
