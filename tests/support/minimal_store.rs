//! The bundled node behind a store file that has only `start`, `leader`, `read` and `write`.

use std::process::Command;

use super::{Place, raftcheck};

const STORE: &str = r#"
name: minimal
settings:
  program: { default: raftcheck }
  rule: { default: fsync=before_ack }
nodes: [3, 1]
failover: 1s
members: "{name}={address}"
start: "{program} node --id {name} --members {members} --data-dir {data}/db --set {rule} --bootstrap"
leader: { get: /status, value: /role, has: leader }
client:
  port: 7001
  read: { get: "/kv/{key}", value: /value, missing: { status: 200, has: '"value":null' } }
  write: { put: "/kv/{key}", body: "{value}" }
"#;

/// `raftcheck ask --store` with that file.
pub(crate) fn ask(place: &Place, arguments: &[&str]) -> Command {
    let program = format!("program={}", env!("CARGO_BIN_EXE_raftcheck"));
    let mut command = raftcheck(&[&["ask", "--set", &program], arguments].concat());
    command.arg("--store").arg(place.write("minimal.yaml", STORE)).arg("--out").arg(place.out());
    command
}
