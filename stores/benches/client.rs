//! The cost of one recorded call for the harness: 32 clients on one current-thread runtime, and a server on another thread
//! that answers at once. A run records 10,000 operations a second, so a call may cost 100 us at most; how much less it
//! costs is what is left for the nodes.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use stores::client::Client;
use stores::raftkv::RaftKv;
use stores::system::{NodeId, System};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use vocabulary::{Key, Op, Outcome, ProcessId, Reply, Value};

const CLIENTS: u32 = 32;
const CALLS_EACH: u32 = 1000;
const TURNS: usize = 10;
/// An address that nothing else on the host listens on.
const ADDRESS: Ipv4Addr = Ipv4Addr::new(127, 0, 77, 99);

fn serve() {
    let (ready, is_ready) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        runtime.block_on(async {
            let listener = TcpListener::bind((ADDRESS, 7001)).await.expect("a free port");
            ready.send(()).expect("the bench waits");
            loop {
                let (mut stream, _) = listener.accept().await.expect("a connection");
                stream.set_nodelay(true).expect("nodelay");
                tokio::spawn(async move {
                    let mut buffer = [0; 4096];
                    // A client has one request open, and a short one arrives in one piece.
                    while stream.read(&mut buffer).await.is_ok_and(|got| got > 0) {
                        let answer = b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\ncontent-type: application/json\r\n\r\n{}";
                        if stream.write_all(answer).await.is_err() {
                            return;
                        }
                    }
                });
            }
        });
    });
    is_ready.recv().expect("the server starts");
}

async fn calls(clients: &[Arc<dyn Client>]) {
    let tasks: Vec<_> = clients
        .iter()
        .map(|client| {
            let client = Arc::clone(client);
            tokio::spawn(async move {
                let op = Op::Write { key: Key::new("r1"), value: Value::Int(17) };
                for _ in 0..CALLS_EACH {
                    let end = client.call(ProcessId(1), &op).await;
                    assert_eq!(end.outcome, Outcome::Ok(Reply::Done));
                }
            })
        })
        .collect();
    for task in tasks {
        task.await.expect("a client");
    }
}

fn main() {
    serve();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let system = RaftKv::new("/bin/true".into(), Vec::new());
    let members = [(NodeId(1), IpAddr::V4(ADDRESS))];
    let clients: Vec<_> =
        (0..CLIENTS).map(|_| system.connect(&members, NodeId(1), Duration::from_secs(5))).collect();
    let turn = |_| {
        let begun = Instant::now();
        runtime.block_on(calls(&clients));
        begun.elapsed() / (CLIENTS * CALLS_EACH)
    };
    let best = (0..TURNS).map(turn).min().expect("a turn");
    println!("one write of {CLIENTS} raftkv clients: {best:.1?} in the best of {TURNS} turns");
}
