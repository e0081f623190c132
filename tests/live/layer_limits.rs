//! A layer that is too small, or that hides a file of the clients from an invariant, leads neither to a pass nor to an accusation.

use std::fs;

use testkit::Case;

use crate::findings::project::Project;
use crate::layers::{PUT, scripted};

const SMALL: &str = "layer-size: 16MiB";

/// Each script ignores its errors, and the node serves afterwards.
#[cases]
fn a_node_gets_no_verdict_if_it_fills_its_layer_with() -> Vec<Case> {
    let case = |name: &str, script: &'static str, culprit: &'static str| {
        Case::new(name, move || {
            let project = scripted(&format!("set +e; {script}"), SMALL, &[]);
            let done = project.typed("run s.yaml").exits(2);
            done.prints("n1 has filled its layer of 16MiB").prints(culprit).prints("`layer-size`");
        })
    };
    vec![
        case("a_file", "cat /dev/zero >/var/tmp/raftcheck-spill", "with /var/tmp/raftcheck-spill."),
        case(
            "a_refused_reservation",
            "fallocate -l 5G /tmp/raftcheck-spill; rm /tmp/raftcheck-spill",
            "with /tmp/raftcheck-spill.",
        ),
        case(
            "a_removed_file",
            "exec 9>/tmp/raftcheck-spill; rm /tmp/raftcheck-spill; cat /dev/zero >&9",
            "/tmp/raftcheck-spill (deleted)",
        ),
        case(
            "empty_files",
            "mkdir /tmp/raftcheck-spool; seq -f /tmp/raftcheck-spool/%g 5000 | xargs touch",
            "files in /tmp/raftcheck-spool.",
        ),
        case(
            "shared_memory_and_a_file",
            "head -c 10M /dev/zero >/dev/shm/raftcheck-spill; head -c 7M /dev/zero >/run/raftcheck-spill",
            "with /dev/shm/raftcheck-spill.",
        ),
    ]
}

#[test]
fn a_copy_of_a_large_file_of_the_host_keeps_a_node_from_starting() {
    let project = scripted("echo more >>$FOLDER/fixture.db", SMALL, &[]);
    fs::write(project.file("fixture.db"), vec![1; 100 << 20]).unwrap();
    project.typed("run s.yaml").exits(64).prints("/fixture.db").prints("`layer-size`");
    project.typed("try store.yaml").exits(1).complains("/fixture.db").complains("`layer-size`");
}

#[test]
fn a_load_that_fills_the_layer_of_the_clients_is_named() {
    let project = scripted(
        "",
        &format!("{SMALL}\nload: {{ prepare: fallocate -l 17M /tmp/raftcheck-rows, run: 'true' }}"),
        &[],
    );
    project
        .typed("try store.yaml")
        .exits(1)
        .prints("the client programs have filled their layer")
        .prints("/tmp/raftcheck-rows");
}

#[test]
fn a_data_directory_in_memory_has_the_size_of_the_disk() {
    let project = scripted("head -c 9M /dev/zero >$DATA/table", "disk-size: 8MiB", &[]);
    project.edit("s.yaml", "nodes: 1", "nodes: 1, data: memory");
    project.typed("run s.yaml").exits(2).prints("`disk-size`");
}

/// The load runs `load`, and the invariant runs `check`, which has to print 0.
fn with_application(start: &str, load: &str, check: &str) -> Project {
    let keys = "load: sh -e load.sh {address}\ninvariants: { kept: { run: sh check.sh, equals: 0 } }";
    let project = scripted(start, keys, &[PUT]);
    let call = "exec /usr/bin/python3 -S -c \"import socket; socket.create_connection(('$1', 8000))\"";
    project.write("load.sh", &format!("{load}\n{call}"));
    project.write("check.sh", check);
    project
}

#[cases]
fn an_invariant_is_refused_if_it_misses() -> Vec<Case> {
    let case = |name: &str, load: &'static str, check: &'static str, path: &'static str| {
        Case::new(name, move || {
            let done = with_application("", load, check).typed("run s.yaml").exits(64);
            done.prints(&format!("`kept` looks for {path}")).prints("`{shared}`");
        })
    };
    vec![
        case(
            "a_file",
            "echo k >>/var/tmp/raftcheck-sent",
            "test -e /var/tmp/raftcheck-sent && echo 1 || echo 0",
            "/var/tmp/raftcheck-sent ",
        ),
        case(
            "the_files_of_a_pattern",
            "echo k >/tmp/raftcheck-sent.1",
            "cat /tmp/raftcheck-sent.* | wc -l",
            "/tmp/raftcheck-sent.1 ",
        ),
    ]
}

#[test]
fn nodes_and_clients_may_have_equal_paths_of_their_own() {
    let load = "echo 1 | tee /tmp/raftcheck-errors /tmp/raftcheck-scratch >/tmp/raftcheck-load.log";
    let check = "ls /tmp >/tmp/raftcheck-scratch; grep -q . /tmp/raftcheck-scratch && rm /tmp/raftcheck-scratch; wc -l </tmp/raftcheck-errors";
    with_application(": >/tmp/raftcheck-errors", load, check).typed("run s.yaml").exits(0);
}

/// Any other scenario of a rule that ends without a verdict is only listed as not tested.
#[test]
fn a_filled_layer_is_no_gap_of_a_gate() {
    let keys = format!("{SMALL}\nactions: {{ spill: {{ run: fallocate -l 17M /tmp/raftcheck-spill }} }}");
    let project = scripted("", &keys, &[]);
    let rule = "name: rule\nrule: { says: A write stays., must: Apply it., keys: [k] }";
    project.write("rule.yaml", &(project.read("s.yaml").replace("name: s", rule) + "  - spill: n1\n"));
    project.typed("run s.yaml rule.yaml").exits(2).prints("`layer-size`");
}
