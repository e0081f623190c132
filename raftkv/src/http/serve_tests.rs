//! The server on real connections, with the test in the place of the node.

use std::io::Write;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use super::serve::run;
use super::{AddressBook, ControlAccess, HttpConfig, HttpTimeouts, plain};
use crate::inbox::{Arrivals, ClientCall, ClientRequest, Inbox, NodeEvent, RequestResult};
use crate::raft::io::{NodeId, Refusal};
use crate::store::{CommandReply, Proposal, StoredValue};

/// Longer than anything here takes; reached only by a failure.
const TIMEOUT: Duration = Duration::from_secs(20);

/// A server with these limits, and the queue of what it asks its node.
async fn server(limits: HttpTimeouts) -> (std::net::SocketAddr, Arrivals) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let (inbox, arrivals) = Inbox::new();
    tokio::spawn(run(listener, config(limits), inbox));
    (address, arrivals)
}

fn config(limits: HttpTimeouts) -> HttpConfig {
    HttpConfig {
        foreign_status: None,
        addresses: AddressBook::new(0, []),
        boot: 1,
        body_max: 1 << 20,
        read_mode: "local".into(),
        rules: crate::raft::rules::Rules::default(),
        request_timeout: TIMEOUT,
        limits,
        control: ControlAccess::Off,
        gate: crate::peers::gate::Gate::new(Arc::new(|_, _| true), Default::default()),
    }
}

async fn next_call(arrivals: &mut Arrivals) -> ClientCall {
    let mut taken = Vec::new();
    arrivals.take(&mut taken, 1).await;
    let Some(NodeEvent::Call(call)) = taken.pop() else { panic!("no call") };
    call
}

/// Sends the bytes on a new connection, and lets the node give these results. Returns the node's calls and the responses, both
/// without times.
async fn exchange(requests: &str, results: Vec<RequestResult>) -> (Vec<String>, String) {
    let (address, mut arrivals) = server(HttpTimeouts::default()).await;
    let mut stream = TcpStream::connect(address).await.unwrap();
    let last = "GET /none HTTP/1.1\r\nconnection: close\r\n\r\n";
    stream.write_all(format!("{requests}{last}").as_bytes()).await.unwrap();
    let mut calls = Vec::new();
    for result in results {
        let call = next_call(&mut arrivals).await;
        calls.push(match call.ask {
            ClientRequest::Propose(bytes) | ClientRequest::ReadLog(bytes) => {
                format!("{:?}", Proposal { stamp_ms: 0, ..Proposal::decode(&bytes).unwrap() })
            }
            read => format!("{read:?}"),
        });
        call.answer.send(result).unwrap();
    }
    let responses = read_all(&mut stream).await;
    let undated = |line| match str::strip_prefix(line, "date: ") {
        Some(date) => httpdate::parse_http_date(date).map(|_| "date").unwrap(),
        None => line,
    };
    (calls, responses.split("\r\n").map(undated).collect::<Vec<_>>().join("\n"))
}

#[test]
fn a_request_gets_the_same_answer_with_hyper_and_without() {
    let requests = [
        "GET /kv/a%20b HTTP/1.1\r\nHost: n\r\nRaft-Session-Index:  4 \r\n\r\n",
        "GET /set/s?mode=log HTTP/1.1\r\nconnection: Keep-Alive\r\n\r\n",
        "GET /kv/a? HTTP/1.1\r\ncontent-length: 0\r\n\r\n",
        "PUT /kv/a?ttl=2s HTTP/1.1\r\nraft-session: 3\r\nraft-seq: 9\r\nContent-Length: 002\r\n\r\nvw",
        "POST /kv/a/incr HTTP/1.1\r\naccept: */*\r\n\r\n",
        "DELETE /kv/a HTTP/1.1\r\n\r\n",
    ];
    for request in requests {
        assert!(plain::parse(request.as_bytes(), &config(HttpTimeouts::default())).is_some(), "{request}");
    }
    let text = |text: &str| CommandReply::Value(Some(StoredValue::Text(text.into())));
    let results = || {
        vec![
            RequestResult::Done { index: 7, reply: text("ä\"\\\n") },
            RequestResult::Refused(Refusal::NotLeader { leader: Some(NodeId(2)) }),
            RequestResult::Done { index: u64::MAX, reply: text("plain") },
            RequestResult::Unknown("deposed"),
            RequestResult::Done { index: 0, reply: CommandReply::WrongType("list".into()) },
            RequestResult::Refused(Refusal::Busy("full")),
        ]
    };
    run_test(async {
        let expected = exchange(&requests.concat(), results()).await;
        assert!(expected.1.contains(r#"{"value":"ä\"\\\n"}"#) && expected.1.contains(r#"{"value":"plain"}"#));
        // An unknown header hands the connection over, with the requests that follow.
        for first in 0..requests.len() {
            let mut changed = requests.map(str::to_owned);
            changed[first] = requests[first].replacen("\r\n", "\r\nx-other: 1\r\n", 1);
            assert_eq!(exchange(&changed.concat(), results()).await, expected, "from {first} on");
        }
    });
}

#[test]
fn every_special_case_is_left_to_hyper() {
    let mut config = config(HttpTimeouts::default());
    for request in [
        "GET /kv/a HTTP/1.0\r\n\r\n",
        "GET /kv/a HTTP/1.1\r\nhost:",
        "GET /kv/a#b HTTP/1.1\r\n\r\n",
        "GET /kv/a?mode=none HTTP/1.1\r\n\r\n",
        "GET /status HTTP/1.1\r\n\r\n",
        "GET /kv/a HTTP/1.1\r\nconnection: close\r\n\r\n",
        "GET /kv/a HTTP/1.1\r\ncontent-length: 1\r\n\r\nv",
        "HEAD /kv/a HTTP/1.1\r\n\r\n",
        "POST /kv/a/poison HTTP/1.1\r\n\r\n",
        "PUT /kv/a HTTP/1.1\r\ncontent-length: 2\r\n\r\nv",
        "PUT /kv/a HTTP/1.1\r\ncontent-length: +1\r\n\r\nv",
        "PUT /kv/a HTTP/1.1\r\ncontent-length: 1\r\ncontent-length: 0\r\n\r\nv",
        "PUT /kv/a HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\n1\r\nv\r\n0\r\n\r\n",
        "PUT /kv/a HTTP/1.1\r\nexpect: 100-continue\r\ncontent-length: 1\r\n\r\nv",
    ] {
        assert!(plain::parse(request.as_bytes(), &config).is_none(), "{request}");
    }
    config.rules.set("forward_writes", "proxy").unwrap();
    assert!(plain::parse(b"DELETE /kv/a HTTP/1.1\r\n\r\n", &config).is_none());
}

#[test]
fn the_node_learns_that_a_waiting_client_has_gone() {
    run_test(async {
        let (address, mut arrivals) = server(HttpTimeouts::default()).await;
        for header in ["host: n", "x-other: 1"] {
            let mut stream = TcpStream::connect(address).await.unwrap();
            stream.write_all(format!("GET /kv/a HTTP/1.1\r\n{header}\r\n\r\n").as_bytes()).await.unwrap();
            let mut call = next_call(&mut arrivals).await;
            assert!(!call.answer.is_closed());
            drop(stream);
            call.answer.closed().await;
        }
    });
}

fn run_test(test: impl Future<Output = ()>) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async { timeout(TIMEOUT, test).await.expect("nothing happens") });
}

/// Connects and sends without yielding, so the bytes are there before the server starts its idle timer.
fn connect_with(address: std::net::SocketAddr, bytes: &[u8]) -> TcpStream {
    let mut stream = std::net::TcpStream::connect(address).unwrap();
    stream.write_all(bytes).unwrap();
    stream.set_nonblocking(true).unwrap();
    TcpStream::from_std(stream).unwrap()
}

/// The text that arrives until the other side closes.
async fn read_all(stream: &mut TcpStream) -> String {
    let mut bytes = Vec::new();
    stream.read_to_end(&mut bytes).await.unwrap();
    String::from_utf8(bytes).unwrap()
}

#[test]
fn a_connection_without_a_whole_request_is_closed_and_one_that_waits_for_its_answer_is_not() {
    run_test(async {
        let limits = HttpTimeouts { idle: Duration::from_millis(50), body: TIMEOUT };
        let (address, mut arrivals) = server(limits).await;
        for start in ["", "GET /kv/a HTTP/1.1\r\nhost:"] {
            let mut stream = connect_with(address, start.as_bytes());
            assert_eq!(read_all(&mut stream).await, "");
        }
        let mut waiting = connect_with(address, b"GET /kv/a HTTP/1.1\r\nhost: n\r\n\r\n");
        let call = next_call(&mut arrivals).await;
        // A connection that begins later is closed earlier.
        let mut idle = TcpStream::connect(address).await.unwrap();
        assert_eq!(read_all(&mut idle).await, "");
        call.answer.send(RequestResult::Done { index: 7, reply: CommandReply::Value(None) }).unwrap();
        let response = read_all(&mut waiting).await;
        assert!(
            response.starts_with("HTTP/1.1 200") && response.ends_with(r#"{"value":null}"#),
            "{response}"
        );
    });
}

#[test]
fn a_body_that_does_not_arrive_is_refused() {
    run_test(async {
        let limits = HttpTimeouts { idle: TIMEOUT, body: Duration::from_millis(20) };
        let (address, _arrivals) = server(limits).await;
        let mut stream = TcpStream::connect(address).await.unwrap();
        let head = b"PUT /kv/a HTTP/1.1\r\nhost: n\r\nconnection: close\r\ncontent-length: 9\r\n\r\nv";
        stream.write_all(head).await.unwrap();
        let response = read_all(&mut stream).await;
        assert!(response.starts_with("HTTP/1.1 408"), "{response}");
    });
}
