//! A `status` with `run` is judged like one with a request.

use crate::support::twin::{Twin, twin, writes};
use crate::support::verdict;

/// The command prints its answer a while after it got it, so that an answer often outlives the process that gave it.
const STATUS: &str = r#"status:
  run: [bash, -c, 'exec 3<>/dev/tcp/$0/8000; printf "GET /status HTTP/1.0\r\n\r\n" >&3; tail -n 1 <&3; sleep 0.3', "{address}"]
  term: /term
  commit: /commit"#;

fn with_command() -> Twin {
    twin("echo").rate(40).store(STATUS)
}

#[test]
fn a_commit_index_that_falls_is_caught() {
    let steps = ["wait: commit(n1) > 1", "wait: commit(n1) = 1"];
    let run = with_command().bugs("commit-resets/2").steps(&steps).run().exits(1);
    assert_eq!(verdict(&run.judged, "commit-monotonic"), "violated");
}

#[test]
fn an_answer_from_before_a_restart_is_no_violation() {
    // The node loses its log, so each life begins with a lower commit index than the one before ended with.
    let life = format!("{}, let: {{ C: commit(n1) }}, wait: commit(n1) > C", writes(20));
    let run = with_command()
        .habits("in-memory")
        .steps(&[&life, "restart: n1", &life, "restart: n1", &life])
        .run()
        .exits(0);
    assert_eq!(verdict(&run.judged, "commit-monotonic"), "holds");
}

#[test]
fn try_waits_for_the_command() {
    with_command().functions(&["echo"]).tried().exits(0).prints("n1: term ");
}
