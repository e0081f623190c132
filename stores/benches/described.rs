//! The cost of one write through each kind of described client: `cargo bench -p stores --bench described`.
//!
//! The clients take turns, one call at a time, at a server on loopback that answers at once. The HTTP template and the client
//! program (Python, with a plain socket) send the same request.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::{Value as Json, json};
use stores::described::Described;
use stores::system::{NodeId, System};
use vocabulary::{Key, Op, Outcome, ProcessId, Reply, Value};

/// An address that nothing else on the host listens on.
const SERVER: (Ipv4Addr, u16) = (Ipv4Addr::new(127, 0, 77, 98), 2379);
const TURNS: usize = 15;
const CALLS: u32 = 2000;
const PROGRAM: &str = r#"
import base64, json, socket, sys
start = json.loads(input())
server = socket.create_connection((start["nodes"]["n1"], start["port"]))
for call in map(json.loads, sys.stdin):
    body = b'{"key":"%s","value":"%s"}' % (base64.b64encode(call["key"].encode()), base64.b64encode(b"%d" % call["value"]))
    server.sendall(b"POST /v3/kv/put HTTP/1.1\r\ncontent-length: %d\r\n\r\n%s" % (len(body), body))
    sys.stdout.write('{"ok":null}\n' if server.recv(4096).startswith(b"HTTP/1.1 200") else '{"unknown":""}\n')
    sys.stdout.flush()
"#;

fn serve(mut stream: TcpStream) -> std::io::Result<()> {
    let mut request = [0; 4096];
    // A client has one request open, and a short one arrives in one piece.
    while stream.read(&mut request)? > 0 {
        let http = "HTTP/1.1 200 OK\r\ncontent-length: 27\r\n\r\n{\"header\":{\"revision\":\"2\"}}";
        stream.write_all(if request[0] == b'*' { "+OK\r\n" } else { http }.as_bytes())?;
    }
    Ok(())
}

fn described(how: Json, program: &[&str]) -> Arc<dyn System> {
    let write = json!({ "op": "write", "steps": [{ "request": { "how": how } }] });
    let store = json!({ "client": { "port": SERVER.1, "program": program, "calls": [write] } });
    Arc::new(Described::new(serde_json::from_value(store).expect("a description"), &[]).expect("a store"))
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let listener = TcpListener::bind(SERVER).expect("a free port");
    std::thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            std::thread::spawn(move || serve(stream));
        }
    });
    let body = r#"{"key":"{key:base64}","value":"{value:base64}"}"#;
    let systems = [
        (
            "HTTP template",
            described(
                json!({ "http": { "method": "POST", "path": "/v3/kv/put", "body": body, "headers": [] } }),
                &[],
            ),
        ),
        ("RESP template", described(json!({ "resp": ["SET", "{key}", "{value}"] }), &[])),
        ("client program", described(json!("client"), &["python3", "-c", PROGRAM])),
    ];
    let members = [(NodeId(1), SERVER.0.into())];
    let mut rows = systems.map(|(name, system)| {
        (name, system.connect(&members, NodeId(1), Duration::from_secs(5)), Vec::new())
    });
    let op = Op::Write { key: Key::new("r1"), value: Value::Int(17) };
    // Turn 0 opens connections and starts the program.
    for turn in 0..=TURNS {
        for (_, client, times) in &mut rows {
            let begun = Instant::now();
            for _ in 0..CALLS {
                assert_eq!(client.call(ProcessId(1), &op).await.outcome, Outcome::Ok(Reply::Done));
            }
            times.extend((turn > 0).then(|| begun.elapsed() / CALLS));
            times.sort();
        }
    }
    for (name, _, times) in &rows {
        let least = times[0];
        let median = times[TURNS / 2];
        let most = times[TURNS - 1];
        let ratio = median.div_duration_f64(rows[0].2[TURNS / 2]);
        println!("{name:20} median {median:.1?} ({least:.1?} to {most:.1?}), {ratio:.2}x");
    }
}
