//! A `status` with `run` is judged like one with a request.

use super::{Mock, mock};
use crate::support::{finish, raftcheck, slot, verdict};

/// The command prints its answer a while after it got it, so that an answer often outlives the process that gave it.
const STATUS: &str = r#"status:
  run: [bash, -c, 'exec 3<>/dev/tcp/$0/8000; printf "GET / HTTP/1.0\r\n\r\n" >&3; tail -n 1 <&3; sleep 0.3', "{address}"]
  term: /term
  commit: /commit"#;

fn with_command(bug: &'static str) -> Mock {
    mock("echo", bug).store(STATUS)
}

#[test]
fn a_term_that_falls_is_caught() {
    let steps = "within: 60s\nsteps:\n  - wait: commit(n1) > 0\n  - wait: 1500ms";
    let run = with_command("term-falls").suite(steps).run().exits(1);
    assert_eq!(verdict(&run.judged, "term-monotonic"), "violated");
}

#[test]
fn an_answer_from_before_a_restart_is_no_violation() {
    let restart = "  - wait: 1s\n  - restart: n1\n";
    let run =
        with_command("none").suite(&format!("steps:\n{restart}{restart}  - wait: 1500ms")).run().exits(0);
    assert_eq!(verdict(&run.judged, "term-monotonic"), "holds");
}

#[test]
fn try_waits_for_the_command() {
    let place = with_command("none").place();
    let _slot = slot();
    let store = "name: mock\nnodes: 1\nstart: /usr/bin/python3 store.py {name} {address} - {data} {trace} none\n\
                 client: { port: 8000, echo: { post: \"/echo/{key}\", body: \"{value}\" } }\n";
    place.write("echo.yaml", format!("{store}{STATUS}\n"));
    finish(raftcheck(&["try", "echo.yaml"]).current_dir(place.path())).exits(0).prints("n1: term ");
}
