//! Calls against servers that give prepared answers.

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use vocabulary::Key;

use super::super::outcome::{Meanings, Pattern};
use super::super::{ClientDescription, RequestTemplate, Transport};
use super::*;
use crate::drivers::wire_test::{OP_TIMEOUT, own_subnet};

const DONE: Outcome = Outcome::Ok(Reply::Done);

fn resp(command: &str) -> CallStep {
    let failed = vec![code("READONLY"), has("WRONGTYPE")];
    let how = Transport::Resp(command.split(' ').map(str::to_owned).collect());
    let request = RequestTemplate::of(how);
    CallStep { request, meanings: Meanings { failed, ..Meanings::default() }, ..CallStep::default() }
}

fn http(method: &str) -> CallStep {
    let how = Transport::Http {
        method: method.into(),
        path: "/{key}".into(),
        body: String::new(),
        headers: Vec::new(),
    };
    CallStep { request: RequestTemplate::of(how), ..CallStep::default() }
}

fn code(code: &str) -> Pattern {
    Pattern { code: code.to_owned(), ..Pattern::default() }
}

fn has(text: &str) -> Pattern {
    Pattern { has: text.to_owned(), ..Pattern::default() }
}

fn read() -> Op {
    Op::Read { key: Key::new("a/b") }
}

fn write() -> Op {
    Op::Write { key: Key::new("a/b"), value: Value::Int(1) }
}

fn saw(number: i64) -> Outcome {
    Outcome::Ok(Reply::Value(Value::Int(number)))
}

/// A client, and a server that takes one connection for each list of answers. It stops listening before it closes the last one, as a
/// node that dies. It returns the requests.
async fn serve(
    op: &Op,
    steps: Vec<CallStep>,
    connections: Vec<Vec<String>>,
) -> (TemplateClient, JoinHandle<String>) {
    let listener = TcpListener::bind((own_subnet()(1), 0)).await.unwrap();
    let node = listener.local_addr().unwrap();
    let server = tokio::spawn(async move {
        let mut requests = String::new();
        let mut last = None;
        for answers in connections {
            drop(last.take());
            let (stream, _) = last.insert(listener.accept().await.unwrap());
            for answer in answers {
                let mut request = [0; 1024];
                let length = stream.read(&mut request).await.unwrap();
                requests.push_str(&String::from_utf8_lossy(&request[..length]));
                if length > 0 {
                    stream.write_all(answer.as_bytes()).await.unwrap();
                }
            }
        }
        drop(listener);
        requests
    });
    let calls = vec![CallTemplate { op: op.name().to_owned(), steps }];
    let client = ClientDescription { port: node.port(), calls, ..ClientDescription::default() };
    let store = Arc::new(Description { client, ..Description::default() });
    let members = [(NodeId(1), node.ip())];
    (TemplateClient::new((store, Arc::default()), [].into(), &members, NodeId(1), OP_TIMEOUT), server)
}

fn lines(replies: &[&str]) -> Vec<String> {
    replies.iter().map(|reply| format!("{reply}\r\n")).collect()
}

async fn by_resp(op: Op, steps: impl Into<Vec<CallStep>>, replies: &[&str]) -> Outcome {
    serve(&op, steps.into(), vec![lines(replies)]).await.0.perform(&op, None).await.outcome
}

/// Each response has a connection of its own. It is given from its status on.
async fn by_http(op: Op, steps: impl Into<Vec<CallStep>>, responses: &[&str]) -> Outcome {
    let connections = responses.iter().map(|response| vec![format!("HTTP/1.0 {response}")]).collect();
    serve(&op, steps.into(), connections).await.0.perform(&op, None).await.outcome
}

fn whole(body: &str) -> String {
    format!("200 OK\r\nContent-Length: {}\r\n\r\n{body}", body.len())
}

#[tokio::test]
async fn after_a_change_nothing_proves_a_failure() {
    for changes in [true, false] {
        let steps = || {
            [CallStep { changes, ..resp("SET") }, CallStep { at_least: Some("2".to_owned()), ..resp("WAIT") }]
        };
        assert_eq!(by_resp(write(), steps(), &["+OK", ":2"]).await, DONE);
        assert!(matches!(by_resp(write(), steps(), &["-READONLY"]).await, Outcome::Failed(_)));
        for replies in [&["+OK", ":1"][..], &["+OK", "-READONLY"], &["+OK"], &[]] {
            assert!(matches!(by_resp(write(), steps(), replies).await, Outcome::Unknown(_)), "{replies:?}");
        }
    }
}

#[tokio::test]
async fn a_transaction_does_not_go_on_over_a_new_connection() {
    let outcome = by_resp(write(), ["MULTI", "SET", "EXEC"].map(resp), &["+OK"]).await;
    assert!(matches!(outcome, Outcome::Failed(_)), "{outcome:?}");
}

#[tokio::test]
async fn the_reply_to_exec_decides() {
    for changes in [true, false] {
        let exec = async |reply| {
            let mut steps =
                [resp("multi"), CallStep { changes, ..resp("INCR n") }, resp("SET k 1 XX"), resp("exec")];
            steps[3].meanings.missing = vec![code("nil")];
            by_resp(write(), steps, &["+OK", "+QUEUED", "+QUEUED", reply]).await
        };
        assert_eq!(exec("*2\r\n:1\r\n+OK").await, DONE);
        for nothing_done in ["*-1", "_", "*2\r\n-WRONGTYPE\r\n-WRONGTYPE"] {
            assert!(matches!(exec(nothing_done).await, Outcome::Failed(_)), "{nothing_done}");
        }
        for partly in ["*2\r\n-WRONGTYPE\r\n+OK", "*2\r\n:1\r\n$-1"] {
            assert!(matches!(exec(partly).await, Outcome::Unknown(_)), "{partly}");
        }
    }
    let aborted = by_resp(read(), ["MULTI", "GET", "EXEC"].map(resp), &["+OK", "+QUEUED", "*-1"]).await;
    assert!(matches!(aborted, Outcome::Failed(_)), "{aborted:?}");
}

#[tokio::test]
async fn a_write_that_was_queued_or_declined_is_no_success() {
    assert!(matches!(
        by_resp(write(), ["MULTI", "SET"].map(resp), &["+OK", "+QUEUED"]).await,
        Outcome::Unknown(_)
    ));
    assert!(matches!(by_resp(write(), [resp("SET k 1 XX")], &["$-1"]).await, Outcome::Failed(_)));
    assert_eq!(by_resp(write(), ["SETNX k 0", "INCR k"].map(resp), &[":0", ":1"]).await, DONE);
    assert_eq!(by_resp(write(), [resp("SET k 1 XX GET")], &["$-1"]).await, DONE);
    assert_eq!(by_resp(write(), [resp("EVAL s 0")], &["$-1"]).await, DONE);
}

#[tokio::test]
async fn a_connection_that_watches_a_key_serves_no_other_call() {
    // The first connection would answer a third request.
    let connections = vec![lines(&["+OK", ":1", "-ERR used again"]), lines(&["+OK", ":2"])];
    let (client, _) = serve(&read(), ["WATCH k", "GET k"].map(resp).into(), connections).await;
    assert_eq!(client.perform(&read(), None).await.outcome, saw(1));
    assert_eq!(client.perform(&read(), None).await.outcome, saw(2));
}

#[tokio::test]
async fn a_body_without_a_length_counts_only_if_the_node_lives_on() {
    let digits = "200 OK\r\n\r\n12";
    let empty = "200 OK\r\n\r\n";
    assert_eq!(by_http(read(), [http("GET")], &[digits, ""]).await, saw(12));
    assert_eq!(by_http(read(), [http("GET")], &[empty, empty]).await, Outcome::Ok(Reply::Value(Value::Nil)));
    assert_eq!(by_http(read(), [http("GET")], &["200 OK\r\n\r\n\"12\""]).await, saw(12));
    for cut in [&[digits][..], &[empty], &[empty, digits], &["200 OK\r\nContent-Length: 3\r\n\r\n12"]] {
        assert!(matches!(by_http(read(), [http("GET")], cut).await, Outcome::Failed(_)), "{cut:?}");
    }
    assert_eq!(by_http(write(), [http("PUT")], &[empty]).await, DONE, "the status is enough");
    let mut by_text = http("PUT");
    by_text.meanings.failed = vec![Pattern { lacks: Some("stored".to_owned()), ..code("200") }];
    assert!(matches!(by_http(write(), [by_text], &[empty]).await, Outcome::Unknown(_)));
}

#[tokio::test]
async fn a_line_that_a_dying_node_does_not_answer_is_unknown() {
    let step =
        CallStep { request: RequestTemplate::of(Transport::Line("put".into())), ..CallStep::default() };
    let (client, _) = serve(&write(), vec![step], vec![vec![String::new()]]).await;
    assert!(matches!(client.perform(&write(), None).await.outcome, Outcome::Unknown(_)));
}

#[tokio::test]
async fn encoded_bytes_a_part_and_an_object_are_no_value() {
    for response in [
        "200 OK\r\nContent-Encoding: br\r\nContent-Length: 1\r\n\r\n7",
        "206 Partial Content\r\nContent-Length: 1\r\n\r\n7",
        &whole(r#"[{"value": 7}]"#),
    ] {
        assert!(
            matches!(by_http(read(), [http("GET")], &[response]).await, Outcome::Failed(_)),
            "{response}"
        );
    }
}

#[tokio::test]
async fn an_accepted_request_is_unknown_unless_the_file_says_otherwise() {
    let accepted = "202 Accepted\r\nContent-Length: 0\r\n\r\n";
    let outcome = by_http(write(), [http("PUT")], &[accepted]).await;
    assert!(matches!(&outcome, Outcome::Unknown(why) if why.contains("list 202 under `ok`")), "{outcome:?}");
    let mut listed = http("PUT");
    listed.meanings.ok = vec![code("202")];
    assert_eq!(by_http(write(), [listed], &[accepted]).await, DONE);
    assert_eq!(by_http(write(), [http("POST"), http("PUT")], &[accepted, &whole("")]).await, DONE);
}

#[tokio::test]
async fn a_request_names_its_coding_and_an_empty_body_its_length() {
    let response = "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n".to_owned();
    let (client, server) = serve(&write(), vec![http("PUT")], vec![vec![response]]).await;
    assert_eq!(client.perform(&write(), None).await.outcome, DONE);
    let request = server.await.unwrap();
    for part in ["PUT /a%2Fb ", "content-length: 0\r\n", "accept-encoding: identity\r\n"] {
        assert!(request.contains(part), "{request}");
    }
}

#[tokio::test]
async fn a_whole_number_has_many_spellings() {
    for body in ["50", "50.0", "5e1", "0.5E+2", " 50\n", "\u{feff}50"] {
        assert_eq!(by_http(read(), [http("GET")], &[&whole(body)]).await, saw(50), "{body}");
    }
    assert_ne!(by_http(read(), [http("GET")], &[&whole("50.5")]).await, saw(50));
}

#[tokio::test]
async fn pointers_and_rows_have_the_placeholders_of_the_call() {
    let mut step = CallStep { value: "/{key}".to_owned(), ..http("GET") };
    step.meanings.missing = vec![Pattern { lacks: Some("{key}".to_owned()), ..code("200") }];
    assert_eq!(by_http(read(), [step.clone()], &[&whole(r#"{"a/b": 4}"#)]).await, saw(4));
    assert_eq!(by_http(read(), [step], &[&whole("{}")]).await, Outcome::Ok(Reply::Value(Value::Nil)));
}

#[tokio::test]
async fn take_and_equals_hold_from_the_change_on() {
    let change =
        CallStep { changes: true, take: vec![("job".to_owned(), "/{key}".to_owned())], ..http("PUT") };
    let steps = || [change.clone(), CallStep { equals: Some("{job}".to_owned()), ..http("GET") }];
    let job = whole(r#"{"a/b": 9}"#);
    assert_eq!(by_http(write(), steps(), &[&job, &whole("9")]).await, DONE);
    assert!(matches!(by_http(write(), steps(), &[&job, &whole("8")]).await, Outcome::Unknown(_)));
}

#[tokio::test]
async fn a_set_in_pages_is_read_until_two_passes_agree() {
    let page = Some(crate::described::Paging { first: "0".into(), next: "/0".into(), more: String::new() });
    let step = CallStep { value: "/1".into(), page, ..resp("SSCAN {key} {page}") };
    let reply = |cursor: u8, element: u8| format!("*2\r\n$1\r\n{cursor}\r\n*1\r\n$1\r\n{element}");
    // The first pass has missed an element on its first page.
    let replies = [reply(7, 3), reply(0, 3), reply(7, 1), reply(0, 3), reply(7, 1), reply(0, 3)];
    let members = Op::Members { key: Key::new("s") };
    let both = Outcome::Ok(Reply::Value(Value::List(vec![Value::Int(1), Value::Int(3)])));
    assert_eq!(by_resp(members.clone(), [step.clone()], &replies.each_ref().map(String::as_str)).await, both);
    assert!(matches!(by_resp(members, [step], &[&replies[0], "-LOADING"]).await, Outcome::Failed(_)));
}

/// Reads a set whose server gives these pages, twice if it is asked again.
async fn paged(next: &str, more: &str, pages: &[&str]) -> Outcome {
    let page = Some(crate::described::Paging { first: "0".into(), next: next.into(), more: more.into() });
    let responses: Vec<String> = pages.iter().chain(pages).map(|page| whole(page)).collect();
    let responses: Vec<&str> = responses.iter().map(String::as_str).collect();
    by_http(
        Op::Members { key: Key::new("s") },
        [CallStep { value: "/all".into(), page, ..http("GET") }],
        &responses,
    )
    .await
}

fn elements(count: i64) -> Outcome {
    Outcome::Ok(Reply::Value(Value::List((1..=count).map(Value::Int).collect())))
}

#[tokio::test]
async fn pages_go_on_in_every_spelling_of_more() {
    for (yes, no) in [
        ("true", "false"),
        ("1", "0"),
        (r#""true""#, r#""False""#),
        ("17", "0"),
        ("true", "null"),
        ("null", "false"),
    ] {
        let pages =
            [format!(r#"{{"all":[1],"at":1,"go":{yes}}}"#), format!(r#"{{"all":[2],"at":2,"go":{no}}}"#)];
        assert_eq!(paged("/at", "/go", &[&pages[0], &pages[1]]).await, elements(2), "{yes} {no}");
    }
    let pages = [r#"{"all":[1],"at":1,"go":true}"#, r#"{"all":[2],"at":2}"#, r#"{"all":[],"at":3}"#];
    assert_eq!(paged("/at", "/og", &pages).await, elements(2), "a wrong pointer ends nothing");
    assert_eq!(paged("/at", "/go", &[r#"{"all":[1],"at":1}"#; 2]).await, elements(1), "`false` is left out");
    assert_eq!(paged("/at", "", &[r#"{"all":[1],"cursor":"0","more":false}"#]).await, elements(1));
}

#[tokio::test]
async fn a_page_that_is_not_understood_is_not_the_last_one() {
    for (more, page, named) in [
        ("/go", r#"{"all":[1],"at":1,"go":"later"}"#, "`more: /go`"),
        ("/go", r#"{"all":[1],"at":1,"go":{}}"#, "`more: /go`"),
        ("/go", r#"{"all":[1],"go":1}"#, "`next: /at`"),
        ("/go", r#"{"all":[1],"at":0,"go":1}"#, "circle"),
        ("", r#"{"all":[1],"at":true}"#, "`next: /at`"),
        ("", r#"{"all":[1],"meta":{"next_cursor":"b"}}"#, "`/meta/next_cursor`"),
    ] {
        let outcome = paged("/at", more, &[page]).await;
        assert!(matches!(&outcome, Outcome::Failed(why) if why.contains(named)), "{page}: {outcome:?}");
    }
}

#[test]
fn a_redirect_may_name_its_node_by_host_name() {
    let nodes = [1, 2, 12].map(|number| (NodeId(number.into()), IpAddr::from([10, 77, 0, number])));
    for (location, text, node) in [
        (Some("http://n2:8000/kv/n1"), "", Some(2)),
        (Some("https://me@N12./?from=n1"), "", Some(12)),
        (Some("/kv/n1"), "", None),
        (Some("http://n2.example.org/"), "", None),
        (None, "MOVED 1 n2:6379", Some(2)),
        (None, "MOVED 1 10.77.0.12:6379", Some(12)),
        (None, r#"{"leader": "n2:8000", "term": 1}"#, Some(2)),
    ] {
        let answer = StoreAnswer {
            location: location.map(str::to_owned),
            text: text.to_owned(),
            ..StoreAnswer::default()
        };
        assert_eq!(redirect_target(&answer, &nodes), node.map(NodeId), "{location:?} {text}");
    }
}

#[tokio::test]
async fn a_redirect_is_followed_to_a_node_of_the_cluster_and_nowhere_else() {
    let ask = |address| lines(&[&format!("-ASK 5 {address}:1")]);
    for (named, is_followed) in [(3, true), (9, false)] {
        let host = own_subnet();
        let (mut client, _first) =
            serve(&write(), vec![resp("SET {key} {value}")], vec![ask(host(named))]).await;
        let port = client.description.client.port;
        let third = TcpListener::bind((host(3), port)).await.unwrap();
        let mut store = Description::clone(&client.description);
        store.client.follow = vec!["ASK".to_owned()];
        store.client.calls[0].steps[0].meanings.failed.push(code("ASK"));
        let members = [client.addresses[0], (NodeId(2), host(2)), (NodeId(3), host(3))];
        client = TemplateClient::new(
            (Arc::new(store), Arc::default()),
            [].into(),
            &members,
            NodeId(1),
            OP_TIMEOUT,
        );
        let first_request = async {
            let (mut stream, _) = third.accept().await.unwrap();
            let mut request = [0; 64];
            let length = stream.read(&mut request).await.unwrap();
            stream.write_all(b"+OK\r\n").await.unwrap();
            if stream.read(&mut [0; 64]).await.is_ok() {
                let _ = stream.write_all(b"+OK\r\n").await;
            }
            String::from_utf8_lossy(&request[..length]).into_owned()
        };
        let (done, request) =
            tokio::join!(async move { client.perform(&write(), None).await }, first_request);
        assert_eq!(
            (done.outcome, done.node, request.contains("ASKING")),
            (DONE, Some(NodeId(3)), is_followed)
        );
    }
}

#[tokio::test]
async fn a_watch_goes_on_with_its_stream_and_repairs_nothing() {
    let step =
        CallStep { events: "/events".into(), revision: "/at".into(), value: "/value".into(), ..http("GET") };
    let watch = |from| Op::Other { key: Key::new("k"), function: "watch".into(), argument: Value::Int(from) };
    let stream =
        "HTTP/1.1 200 OK\r\n\r\n{}\ndata: {\"events\": [{\"at\": \"7\", \"value\": 1}, {\"at\": 4}]}\n{\"ev";
    let (client, _server) = serve(&watch(5), vec![step], vec![vec![stream.to_owned(), String::new()]]).await;
    let event = |at, value| Value::List(vec![Value::Int(at), value]);
    let nothing = Outcome::Ok(Reply::Value(Value::List(Vec::new())));
    // The server takes one connection only, so later calls that get an answer have used the first stream.
    let mut outcome = nothing.clone();
    while outcome == nothing {
        outcome = client.perform(&watch(5), None).await.outcome;
    }
    assert_eq!(
        outcome,
        Outcome::Ok(Reply::Value(Value::List(vec![event(7, Value::Int(1)), event(4, Value::Nil)])))
    );
    assert_eq!(client.perform(&watch(5), None).await.outcome, nothing);
}

#[test]
fn a_body_that_was_written_as_a_text_is_not_read_as_json() {
    let key = Key::new("with texts");
    let read = |step: &CallStep, body: &str| {
        let answer = StoreAnswer { good: true, text: body.to_owned(), ..StoreAnswer::default() };
        match meant(step, &answer, &Op::Read { key: key.clone() }, &[].into()) {
            Ending::Reply(Reply::Value(value)) => Some(value),
            _ => None,
        }
    };
    let mut step = http("GET");
    assert_eq!(read(&step, "[3]"), Some(Value::List(vec![Value::Int(3)])));
    for text in ["[3]", "2.0", " 4", "{}", "line\n", "null"] {
        written_texts::record(&Op::Write { key: key.clone(), value: Value::Text(text.into()) });
        assert_eq!(read(&step, text), (text != "null").then(|| Value::Text(text.into())));
    }
    assert_eq!(read(&step, "2"), Some(Value::Int(2)));
    step.meanings.missing.push(code("404"));
    assert_eq!(read(&step, "null\n"), Some(Value::Text("null".into())));
}
