//! Reads of the disk that fail while a node starts. The node may refuse to start, but it must not start without its data.

use crate::support::{Done, Place, lacks_fuse};

const STORE: &str = r#"name: loader
settings: { on-error: [exit, start-empty] }
start: /usr/bin/python3 loader.py {address} {data} {on-error}
startup: 60s
client:
  port: 8000
  read: { get: "/{key}", missing: 404 }
  write: { put: "/{key}", body: "{value}" }
"#;
const SUITE: &str = "version: 1
name: unreadable
system: { use: ./loader.yaml, nodes: 1 }
workload: { kind: register, clients: 2, rate: 60/s, op-timeout: 5s, mix: { read: 1, write: 1 } }
warm-up: 0s
duration: 60s
faults:
  within: 30s
  steps:
    - wait: write
    - disk-error: { target: n1, on: read, errors: 1, limit: none }
    - wait: write
    - kill: { target: n1, limit: none, for: 10ms }
    - wait: restart
    - wait: write
quiesce: 30s
audit: { within: 30s }
";

fn run(on_error: &str) -> Done {
    let place = Place::new();
    place.write("loader.py", include_str!("loader.py"));
    place.write("loader.yaml", STORE);
    place.run(SUITE, &["--set", &format!("on-error={on_error}"), "--seed", "1"])
}

#[test]
fn a_node_may_exit_on_a_failing_read_but_not_start_empty() {
    if lacks_fuse("failing reads") {
        return;
    }
    run("exit").exits(0);
    run("start-empty").exits(1);
}
