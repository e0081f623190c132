//! No answer over HTTP or RESP makes a call panic.

use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::super::exchange::{self, Exchange};
use super::super::{http, resp};
use super::*;
use crate::drivers::wire_test::{block_on, every_op, scripted};

/// Reads an answer in each way that a store file can ask for.
pub(in crate::described) fn read_as_any_call(answer: &StoreAnswer) {
    let pointed = |value: &str| CallStep { value: value.to_owned(), ..CallStep::default() };
    let steps = [
        CallStep::default(),
        CallStep { base64: true, ..pointed("/kvs/*/value") },
        CallStep { equals: Some("5".into()), at_least: Some("2".into()), ..pointed("/0/-1") },
        CallStep { take: vec![("revision".into(), "/header/revision".into())], ..pointed("/value") },
    ];
    redirect_target(answer, &[(NodeId(1), [10, 77, 0, 1].into())]);
    for step in &steps {
        before_the_change(step, answer, &mut [].into());
        for op in every_op() {
            if let Ending::Unclear(why) | Ending::NoEffect(why) = meant(step, answer, &op, &[].into()) {
                crate::obstacle::of_answer(&why);
            }
        }
    }
}

#[test]
fn no_response_of_http_panics() {
    let samples = [
        "HTTP/1.1 200 OK\r\nContent-Length: 14\r\n\r\n[[1,5],[2,17]]",
        "HTTP/1.0 200 OK\r\n\r\n{\"header\":{\"revision\":\"7\"},\"kvs\":[{\"value\":\"NQ==\"}],\"value\":5.0}",
        "HTTP/1.0 200 OK\r\n\r\npadded_7_64_0_abcdefgh\n",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nContent-Encoding: gzip\r\n\r\n2\r\n17\r\n0\r\n\r\n",
        "HTTP/1.1 307 Temporary Redirect\r\nLocation: http://n1:8000/kv/a?b\r\n\r\n{\"leader\": \"10.77.0.1\"}",
    ];
    testkit::mutated::check(&samples, 4000, |bytes| {
        let (near, mut far) = tokio::io::duplex(bytes.len() + 1024);
        let server = async move {
            far.read_u8().await.unwrap();
            far.write_all(bytes).await.unwrap();
        };
        let request = http::request(([127, 0, 0, 1], 1).into(), "GET", "/", "", &[], &[].into()).unwrap();
        let client =
            async { exchange::whole(Exchange::over(Box::new(near)).await?.begin(request).await?).await };
        if let (_, Ok(response)) = block_on(async { tokio::join!(server, client) }) {
            read_as_any_call(&http::answer(&response));
        }
    });
}

#[test]
fn no_reply_of_resp_panics() {
    let samples = [
        "+OK\r\n+QUEUED\r\n*2\r\n$-1\r\n-ERR wrong type\r\n",
        "$2\r\n17\r\n*2\r\n*2\r\n:1\r\n$1\r\n5\r\n*0\r\n-MOVED 3999 10.77.0.1:6379\r\n",
        "|1\r\n+ttl\r\n:9\r\n%1\r\n+value\r\n,7e0\r\n=6\r\ntxt:ab\r\n>1\r\n#t\r\n!6\r\nERR no\r\n",
    ];
    testkit::mutated::check(&samples, 4000, |bytes| {
        let mut connection = resp::Connection::new(scripted(bytes), ([127, 0, 0, 1], 1).into());
        for command in ["MULTI", "SET k 1 NX", "EXEC"] {
            let words = Vec::from_iter(command.split(' ').map(str::to_owned));
            let Ok(answer) = block_on(connection.ask(&words)) else { break };
            read_as_any_call(&answer);
        }
    });
}
