//! A connection that speaks the protocol of Redis: the words of a command out, one reply in.
//!
//! Invariant: after any error the connection is not used again, so that no reply is taken for that of another command. Nor does it
//! serve another call while `MULTI` or `WATCH` is in force. Deliberately lacks pipelining.
//! Reference: redis.io, "Transactions".

mod reply;

use std::net::SocketAddr;
use std::task::{Context, Waker};

use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

use super::store_answer::{Caveat, StoreAnswer};
use super::stream::Stream;
use reply::Reply;

/// A connection to one node.
pub(super) struct Connection {
    stream: BufReader<Stream>,
    node: SocketAddr,
    /// The commands since `MULTI`; `None` outside of a transaction.
    queued: Option<Vec<Vec<String>>>,
    watches: bool,
}

impl Connection {
    pub(super) fn new(stream: Stream, node: SocketAddr) -> Self {
        Self { stream: BufReader::new(stream), node, queued: None, watches: false }
    }

    /// Whether a new call to `node` can reuse this connection. It must lead there and be open, with no
    /// `MULTI` or `WATCH` of an earlier call in force.
    pub(super) fn is_open_to(&mut self, node: SocketAddr) -> bool {
        // Nothing may arrive between two commands: neither the end of the connection nor bytes that nobody asked for.
        let arriving = std::pin::pin!(tokio::task::coop::unconstrained(self.stream.fill_buf()));
        let is_silent = arriving.poll(&mut Context::from_waker(Waker::noop())).is_pending();
        self.node == node && self.queued.is_none() && !self.watches && is_silent
    }

    /// Sends a command and reads its reply.
    pub(super) async fn ask(&mut self, words: &[String]) -> Result<StoreAnswer, String> {
        let mut command = format!("*{}\r\n", words.len()).into_bytes();
        for word in words {
            command.extend_from_slice(format!("${}\r\n", word.len()).as_bytes());
            command.extend_from_slice(word.as_bytes());
            command.extend_from_slice(b"\r\n");
        }
        self.stream.get_mut().write_all(&command).await.map_err(|error| error.to_string())?;
        self.stream.get_mut().flush().await.map_err(|error| error.to_string())?;
        let reply = reply::read(&mut self.stream).await?;
        let caveat = self.follow(words, &reply);
        Ok(answer(reply, caveat))
    }

    /// Keeps track of the transaction, and says what the reply to this command leaves open.
    fn follow(&mut self, words: &[String], reply: &Reply) -> Option<Caveat> {
        match (name(words).as_str(), reply) {
            (_, Reply::Error(_)) => {}
            (_, Reply::Word(word)) if word == "QUEUED" => {
                let Some(queued) = &mut self.queued else {
                    return Some(Caveat::Unproven("it is only queued"));
                };
                queued.push(words.to_vec());
                return Some(Caveat::Queued);
            }
            ("MULTI", _) => self.queued = Some(Vec::new()),
            ("WATCH", _) => self.watches = true,
            ("UNWATCH", _) => self.watches = false,
            ("DISCARD" | "RESET", _) => (self.queued, self.watches) = (None, false),
            ("EXEC", _) => {
                self.watches = false;
                return executed(&self.queued.take().unwrap_or_default(), reply);
            }
            _ => return declines(words, reply).then_some(Caveat::Declined),
        }
        None
    }
}

/// The name of a command, in capitals.
pub(super) fn name(words: &[String]) -> String {
    words.first().map(|word| word.to_ascii_uppercase()).unwrap_or_default()
}

/// What the reply to `EXEC` leaves open. Redis takes nothing back: if one command fails, the others still take effect.
fn executed(queued: &[Vec<String>], reply: &Reply) -> Option<Caveat> {
    let Reply::List(replies) = reply else { return matches!(reply, Reply::Nil).then_some(Caveat::Aborted) };
    if let Some(error) = replies.iter().find_map(Reply::error) {
        let all_failed = replies.iter().all(|reply| matches!(reply, Reply::Error(_)));
        return (!all_failed).then(|| Caveat::Partly(error.to_owned()));
    }
    // An earlier command with a condition may only prepare the key.
    let declined = queued.last().zip(replies.last()).is_some_and(|(words, reply)| declines(words, reply));
    declined.then_some(Caveat::Unproven("the condition of its last command did not hold"))
}

/// Whether the reply says that the condition of a write did not hold.
fn declines(words: &[String], reply: &Reply) -> bool {
    let options = || words.iter().skip(3).map(|word| word.to_ascii_uppercase());
    let is_condition = |option: String| option == "NX" || option == "XX" || option.starts_with("IF");
    match (name(words).as_str(), reply) {
        // With the option GET, the reply is the old value.
        ("SET", Reply::Nil) => options().any(is_condition) && options().all(|option| option != "GET"),
        ("SETNX" | "MSETNX" | "HSETNX", Reply::Number(0)) => true,
        _ => false,
    }
}

fn answer(reply: Reply, caveat: Option<Caveat>) -> StoreAnswer {
    let good = reply.error().is_none();
    // A row about an error must not fit a transaction whose other commands took effect.
    let reply = if matches!(caveat, Some(Caveat::Partly(_))) { reply.without_errors() } else { reply };
    let json = reply.json();
    let (code, text) = match reply {
        Reply::Error(text) => (text.split(' ').next().unwrap_or_default().to_owned(), text),
        Reply::Word(text) => (text.clone(), text),
        Reply::Number(number) => (number.to_string(), number.to_string()),
        Reply::Text(text) => (String::new(), text),
        Reply::Nil => ("nil".to_owned(), String::new()),
        Reply::List(_) | Reply::Map(_) => (String::new(), json.to_string()),
    };
    StoreAnswer { code, good, text, json: Some(json), caveat, ..StoreAnswer::default() }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use serde_json::{Value as Json, json};
    use tokio::io::AsyncReadExt;
    use tokio::net::TcpListener;

    use std::time::Instant;

    use super::*;
    use crate::described::stream::connect;

    const COMMAND: &[u8] = b"*2\r\n$3\r\nGET\r\n$3\r\nkey\r\n";

    /// The client's result for a reply with these bytes.
    async fn replied(bytes: &'static str) -> Result<StoreAnswer, String> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let node = listener.local_addr().unwrap();
        let server = tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut command = [0; COMMAND.len()];
            stream.read_exact(&mut command).await.unwrap();
            stream.write_all(bytes.as_bytes()).await.unwrap();
            command
        });
        let stream = connect(node, None, Instant::now() + Duration::from_secs(60)).await.unwrap();
        let mut connection = Connection::new(Box::new(stream), node);
        assert!(connection.is_open_to(node));
        let words = ["GET".to_owned(), "key".to_owned()];
        let answer = tokio::time::timeout(Duration::from_secs(60), connection.ask(&words)).await;
        let answer = answer.expect("the server answers once it has the whole command");
        assert_eq!(server.await.unwrap(), COMMAND);
        answer
    }

    #[tokio::test]
    async fn replies_are_told_apart() {
        let answer = |code: &str, good, text: &str, json| {
            Ok(StoreAnswer {
                code: code.to_owned(),
                good,
                text: text.to_owned(),
                json: Some(json),
                ..StoreAnswer::default()
            })
        };
        assert_eq!(replied("+OK\r\n").await, answer("OK", true, "OK", json!("OK")));
        assert_eq!(replied(":0\r\n").await, answer("0", true, "0", json!(0)));
        assert_eq!(replied("$3\r\nnil\r\n").await, answer("", true, "nil", json!("nil")));
        assert_eq!(replied("$-1\r\n").await, answer("nil", true, "", Json::Null));
        let refused = "READONLY You can't write against a read only replica.";
        assert_eq!(
            replied("-READONLY You can't write against a read only replica.\r\n").await,
            answer("READONLY", false, refused, json!(refused))
        );
        let list = replied("*2\r\n*1\r\n+master\r\n$1\r\n5\r\n").await;
        assert_eq!(list, answer("", true, r#"[["master"],"5"]"#, json!([["master"], "5"])));
        // A transaction of which one part failed is no success.
        assert!(!replied("*2\r\n+OK\r\n-ERR no\r\n").await.unwrap().good);
    }
}
