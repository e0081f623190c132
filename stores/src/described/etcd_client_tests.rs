//! The outcomes that the client program of etcd gives for answers and for broken connections.

use serde_json::{Value as Json, json};
use vocabulary::{Key, Op, Outcome, ProcessId, Reply, Value};

use super::fill::PlaceholderValues;
use super::program::{Launch, ProgramClient};
use crate::client::Client;
use crate::drivers::wire_test::{Act, OP_TIMEOUT, Servers, guarded, serve};
use crate::ids::NodeId;

fn ok(body: Json) -> Act {
    Act::Answer(200, body.to_string())
}

fn write() -> Op {
    Op::Write { key: Key::new("r1"), value: Value::Int(7) }
}

fn read() -> Op {
    Op::Read { key: Key::new("r1") }
}

fn append() -> Op {
    Op::Append { key: Key::new("l"), value: Value::Int(2) }
}

fn empty() -> Act {
    ok(json!({ "header": {} }))
}

fn lost_txn() -> Act {
    // The mark of a list and ["1"], in base64.
    let kv = json!({ "key": "bA==", "mod_revision": "5", "value": "/1siMSJd" });
    ok(json!({ "header": {}, "responses": [{ "response_range": { "kvs": [kv] } }] }))
}

async fn call(servers: &Servers, op: &Op) -> Outcome {
    let program = concat!(env!("CARGO_MANIFEST_DIR"), "/files/etcd-client.py");
    let launch = Launch {
        command: vec!["python3".into(), program.into()],
        start_limit: Some(OP_TIMEOUT),
        ..Launch::default()
    };
    let client = ProgramClient::new(
        launch,
        (servers.port, &PlaceholderValues::new()),
        &servers.members,
        NodeId(1),
        OP_TIMEOUT,
    );
    guarded(client.call(ProcessId(0), op)).await.outcome
}

#[tokio::test]
async fn what_may_have_had_an_effect_is_unknown() {
    let leader_changed = Act::Answer(503, r#"{"error":"etcdserver: leader changed","code":14}"#.into());
    let acts = [
        leader_changed,
        Act::Answer(408, String::new()),
        Act::CloseAfterRequest,
        Act::CloseInAnswer,
        ok(json!({})),
        ok(json!("x")),
    ];
    for act in acts {
        let servers = serve(&[Some(vec![act.clone()]), Some(vec![empty()])]).await;
        let outcome = call(&servers, &write()).await;
        assert!(matches!(outcome, Outcome::Unknown(_)), "{act:?}: {outcome:?}");
        let outcome = call(&servers, &read()).await;
        assert!(matches!(outcome, Outcome::Failed(_)), "{act:?}: {outcome:?}");
        assert_eq!(servers.visited(), [1, 1], "{act:?}");
    }
}

#[tokio::test]
async fn a_node_that_is_down_is_passed_over() {
    // Only node 2 listens; the call begins at node 1.
    let servers = serve(&[None, Some(vec![empty()])]).await;
    assert_eq!(call(&servers, &write()).await, Outcome::Ok(Reply::Done));
    assert_eq!(servers.visited(), [2]);
}

#[tokio::test]
async fn an_append_tries_again_only_after_a_lost_comparison() {
    let won = ok(json!({ "header": {}, "succeeded": true }));
    let servers = serve(&[Some(vec![empty(), lost_txn(), won])]).await;
    assert_eq!(call(&servers, &append()).await, Outcome::Ok(Reply::Done));
    let requests = servers.requests();
    assert_eq!(requests.len(), 3);
    assert!(requests[1].1.contains("\"mod_revision\": \"0\""), "{}", requests[1].1);
    assert!(requests[2].1.contains("\"mod_revision\": \"5\""), "{}", requests[2].1);
    // The mark of a list and ["1", "2"], in base64.
    assert!(requests[2].1.contains("/1siMSIsICIyIl0="), "{}", requests[2].1);
}

#[tokio::test]
async fn an_append_whose_transaction_is_unclear_is_unknown_and_whose_read_is_unclear_is_not() {
    let error = || Act::Answer(503, String::new());
    let servers = serve(&[Some(vec![empty(), error(), lost_txn()])]).await;
    assert!(matches!(call(&servers, &append()).await, Outcome::Unknown(_)));
    assert_eq!(servers.visited().len(), 2);
    let servers = serve(&[Some(vec![error()])]).await;
    assert!(matches!(call(&servers, &append()).await, Outcome::Failed(_)));
}

#[tokio::test]
async fn a_rejected_request_has_failed() {
    let servers = serve(&[Some(vec![Act::Answer(400, r#"{"message":"too large"}"#.into())])]).await;
    assert_eq!(call(&servers, &write()).await, Outcome::Failed("HTTP 400: too large".into()));
}

#[tokio::test]
async fn a_cas_from_nothing_compares_the_version_and_reports_what_it_found() {
    let servers = serve(&[Some(vec![lost_txn()])]).await;
    let cas = Op::Cas { key: Key::new("l"), expected: Value::Nil, new: Value::Int(2) };
    let found = Value::List(vec![Value::Int(1)]);
    assert_eq!(call(&servers, &cas).await, Outcome::Ok(Reply::Mismatch(Some(found))));
    assert!(servers.requests()[0].1.contains(r#""target": "VERSION", "version": "0""#));
}

#[tokio::test]
async fn a_cas_from_a_value_compares_that_value() {
    let servers = serve(&[Some(vec![ok(json!({ "header": {}, "succeeded": true }))])]).await;
    let cas = Op::Cas { key: Key::new("r1"), expected: Value::Int(1), new: Value::Int(2) };
    assert_eq!(call(&servers, &cas).await, Outcome::Ok(Reply::Done));
    // 1 in base64.
    assert!(servers.requests()[0].1.contains(r#""target": "VALUE", "value": "MQ==""#));
}

#[tokio::test]
async fn a_text_that_looks_like_a_list_stays_a_text() {
    // [3] in base64.
    let servers = serve(&[Some(vec![ok(json!({ "header": {}, "kvs": [{ "value": "WzNd" }] }))])]).await;
    assert_eq!(call(&servers, &read()).await, Outcome::Ok(Reply::Value(Value::Text("[3]".into()))));
}
