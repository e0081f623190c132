//! `raftcheck up`, and commands beside a run. `clients/test` tests the Python package and the Rust crate on a real store.

use std::fs::File;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use raftcheck_client::{Cluster, json};

use crate::support::{self, DEADLINE, Done, Live, Place, check, finish, raftcheck, until, verdict};

/// Sessions of other tests have their sockets elsewhere.
fn up(place: &Place, arguments: &[&str]) -> Command {
    let mut command = raftcheck(&["up"]);
    command
        .args(arguments)
        .current_dir(place.path())
        .env("TMPDIR", place.path())
        .env_remove("RAFTCHECK_SOCKET");
    command
}

fn typed(place: &Place, lines: &str, arguments: &[&str]) -> Done {
    let input = File::open(place.write("typed", lines)).expect("open");
    finish(up(place, &["--out", "runs"]).args(arguments).stdin(input))
}

#[test]
fn a_session_finds_a_stale_read_and_its_suite_finds_it_again() {
    let place = Place::new();
    let lines = "kil n1\npower-loss n1\nassert role(n1) = down\nlet old = leader\nput x 1\nisolate old\n\
                 wait leader() != old\nput x 2 at=leader\nget x at=old\n";
    let sets = ["--set", "read_mode=local", "--set", "check_quorum=off", "--save", "stale.yaml"];
    let done = typed(&place, lines, &sets).exits(1).prints("linearizable");
    done.prints("3 steps of the session")
        .complains("did you mean `kill`")
        .complains("with --disks")
        .complains("it does not hold");
    check(&place.only_run()).exits(1);
    finish(raftcheck(&["run", "stale.yaml"]).current_dir(place.path())).exits(1).prints("linearizable");
}

#[test]
fn a_call_waits_for_a_leader_or_says_why_it_does_not() {
    let place = Place::new();
    let lines = "put x 1\nisolate leader\nget x sees=1\nset x 3\nstart n4\nkill n1 n2\nget x\n";
    let done = typed(&place, lines, &[]).exits(0).prints("ok: 1").prints("n1 is down, n2 is down");
    done.complains("did you mean `put`").complains("--spares 1");
}

#[test]
fn the_verdict_leaves_out_the_waits_of_a_program() {
    let program =
        ["--", env!("CARGO_BIN_EXE_raftcheck"), "up", "--do", "wait running(n1)", "--do", "put x 1"];
    let done =
        typed(&Place::new(), "", &[&["--nodes", "1"], &program[..]].concat()).exits(0).prints("put: {");
    assert!(!done.stdout.contains("wait:"), "{done}");
    let all = [&["--nodes", "1", "--verbose"], &program[..]].concat();
    typed(&Place::new(), "", &all).exits(0).prints("wait: running(n1)");
}

#[test]
fn a_session_without_a_call_is_no_pass() {
    let place = Place::new();
    typed(&place, "status\n!echo at $RAFTCHECK_NODES\n", &["--nodes", "1"])
        .exits(4)
        .prints("at 10.77.0.1:7001");
    check(&place.only_run()).exits(4);
}

#[test]
fn the_exit_code_of_a_command_is_a_check() {
    let place = Place::new();
    typed(&place, "", &["--", "./absent"]).exits(64).complains("nothing was started");
    let connects = "exec 3<>/dev/tcp/$RAFTCHECK_N1/$RAFTCHECK_PORT && exit 7";
    typed(&place, "", &["--nodes", "1", "--", "bash", "-c", connects]).exits(1).prints("exited with code 7");
    check(&place.only_run()).exits(1);

    finish(raftcheck(&["run", "partition", "--for", "1ms"]).current_dir(place.path()))
        .exits(64)
        .complains("no fault fits");

    // The command outlasts the suite, and the run waits for it.
    let place = Place::new();
    let suite = "version: 1\nname: s\nsystem: { use: raftkv, nodes: 1 }\nworkload: { kind: register }\nwarm-up: 0s\n\
                 duration: 1h\nthresholds: { ops_ok: [count>=10000] }\n";
    let waits = "until grep -q settling events; do sleep 0.05; done";
    let mut run = place
        .command(suite, &["--for", "200ms", "--clients", "2", "--format", "jsonl", "--", "sh", "-c", waits]);
    let events = File::create(place.path().join("events")).expect("create");
    assert!(
        support::ended(&mut run.current_dir(place.path()).stdout(events).spawn().expect("spawn")).success()
    );
    let judged = support::json(&place.only_run().join("verdict.json"));
    assert_eq!(verdict(&judged, "command"), "holds");
    let reproduce = judged["reproduce"].as_str().expect("a line");
    assert!(
        reproduce.contains("--for 200ms --clients 2") && reproduce.ends_with(&format!("-- sh -c '{waits}'"))
    );
}

#[test]
fn recorded_calls_are_judged_and_those_of_a_lost_connection_are_unknown() {
    let place = Place::new();
    finish(&mut up(&place, &["--do", "status"])).exits(64).complains("no cluster of yours is up");
    let mut live = Live::start(&mut up(&place, &["--no-prompt", "--nodes", "1", "--out", "runs"]));
    live.wait_for("the steps", |event| event["event"] == "step");
    let mut folders = std::fs::read_dir(place.path()).expect("list").flatten().map(|entry| entry.path());
    let folder = folders.find(|folder| folder.join("socket").exists()).expect("a socket");
    assert_eq!(folder.metadata().expect("mode").permissions().mode() & 0o777, 0o700);

    let mut lost = BufReader::new(UnixStream::connect(folder.join("socket")).expect("connect"));
    for (line, is_ok) in [
        ("nonsense", false),
        (r#"{"op":"complete","call":9,"type":"ok"}"#, false),
        (r#"{"op":"invoke","f":"write","key":"x","value":1.5}"#, false),
        (r#"{"op":"invoke","f":"write","key":"x","value":1}"#, true),
    ] {
        let mut reply = String::new();
        writeln!(lost.get_mut(), "{line}").and_then(|()| lost.read_line(&mut reply)).expect("a reply");
        assert!(reply.contains(&format!("\"ok\":{is_ok}")), "{line}: {reply}");
    }
    drop(lost);
    let history = place.only_run().join("history.jsonl");
    let is_unknown = || std::fs::read_to_string(&history).ok()?.contains("its program is gone").then_some(());
    until(DEADLINE, is_unknown).expect("the lost call is recorded");

    let cluster = Cluster::connect_to(folder.join("socket")).expect("connect");
    let read = |value: Option<&str>| {
        cluster.invoke("read", "x", ()).and_then(|call| call.saw(value)).expect("recorded")
    };
    assert!(cluster.invoke("read", "x", ()).expect("recorded").ok().is_err(), "a read has to tell its value");
    read(Some("1"));
    read(None);
    assert_eq!(cluster.leader().expect("a leader").address(), "10.77.0.1:7001");
    assert_eq!(cluster.request(&json!({ "op": "status" })).expect("status")["leader"], "n1");
    finish(&mut up(&place, &["--do", "start n1"])).exits(2);
    finish(&mut up(&place, &["--do", "put y 1", "--do", "quit"])).exits(0).prints("ok");
    live.finish().0.exits(1);
    assert_eq!(verdict(&support::json(&place.only_run().join("verdict.json")), "linearizable"), "violated");
    assert!(!folder.exists());
}

#[test]
fn a_write_that_a_program_has_not_recorded_is_no_violation() {
    let place = Place::new();
    let write = r#"exec 3<>/dev/tcp/10.77.0.1/7001; printf "PUT /kv/x HTTP/1.0\r\nContent-Length: 1\r\n\r\n2" >&3; head -1 <&3"#;
    let done = typed(&place, &format!("put x 1\n!bash -c '{write}'\nget x\n"), &["--nodes", "1"]);
    done.exits(2).prints("recorded call");
}

/// A session without a prompt, and its socket.
fn session(place: &Place) -> (Child, PathBuf) {
    let mut command = up(place, &["--out", "runs", "--nodes", "1", "--no-prompt"]);
    let child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("start");
    let socket = || {
        let folders = std::fs::read_dir(place.path()).ok()?.flatten();
        folders.map(|folder| folder.path().join("socket")).find(|socket| socket.exists())
    };
    (child, until(DEADLINE, socket).expect("a socket"))
}

fn send(socket: &Path, request: &str) -> BufReader<UnixStream> {
    let mut stream = UnixStream::connect(socket).expect("connect");
    stream.set_read_timeout(Some(DEADLINE)).expect("timeout");
    writeln!(stream, "{request}").expect("write");
    BufReader::new(stream)
}

fn reply(mut stream: BufReader<UnixStream>) -> String {
    let mut line = String::new();
    stream.read_line(&mut line).expect("a reply");
    line
}

#[test]
fn a_long_wait_blocks_nobody_once_its_client_is_gone_and_never_blocks_the_end() {
    const WAIT: &str = r#"{"op":"step","step":"wait 50m"}"#;
    let place = Place::new();
    let (mut child, socket) = session(&place);
    drop(send(&socket, WAIT));
    // A client that has only finished sending, as `nc` does, still gets its answer.
    let slow_step = send(&socket, r#"{"op":"step","step":"wait 400ms"}"#);
    slow_step.get_ref().shutdown(std::net::Shutdown::Write).expect("shutdown");
    assert!(reply(slow_step).contains(r#""ok":true"#));
    let waiting = send(&socket, WAIT);
    assert!(reply(send(&socket, r#"{"op":"status"}"#)).contains(r#""ok":true"#));
    assert!(reply(send(&socket, r#"{"op":"leave"}"#)).contains(r#""ok":true"#));
    assert!(reply(waiting).contains(r#""ok":false"#));
    assert_eq!(support::ended(&mut child).code(), Some(4));
}

#[test]
fn a_killed_session_leaves_no_socket() {
    let place = Place::new();
    let (mut child, socket) = session(&place);
    child.kill().expect("kill");
    child.wait().expect("wait");
    let folder = socket.parent().expect("a folder");
    until(DEADLINE, || (!folder.exists()).then_some(())).expect("the folder is removed");
}
