//! The protocol of Redis (RESP 2): the words of a command out, one reply in.
//!
//! Invariant: after any error the connection is not used again, so that no reply is taken for that of another command.
//! Deliberately lacks pipelining and RESP 3, which nobody gets who does not ask for it.
//! Reference: redis.io, "Redis serialization protocol specification".

use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::time::Instant;

use serde_json::Value as Json;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpSocket, TcpStream};

use super::wire::StoreAnswer;
use crate::drivers::http::{HttpError, note_lack};

/// The longest text of a reply, in bytes: what Redis itself allows.
const TEXT_MAX: usize = 512 << 20;

/// Connects to a node until `deadline`, from this address if one is given.
pub(super) async fn connect(
    node: SocketAddr,
    own: Option<IpAddr>,
    deadline: Instant,
) -> Result<TcpStream, HttpError> {
    let attempt = async {
        let socket = if node.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
        if let Some(own) = own {
            socket.bind(SocketAddr::new(own, 0))?;
        }
        let stream = socket.connect(node).await?;
        stream.set_nodelay(true)?;
        Ok(stream)
    };
    match tokio::time::timeout_at(deadline.into(), attempt).await {
        Ok(connected) => connected.map_err(|error: std::io::Error| {
            note_lack(&error);
            HttpError::NotSent(error.to_string())
        }),
        Err(_) => Err(HttpError::NotSent("no connection in time".to_owned())),
    }
}

/// A connection to one node.
pub(super) struct Connection {
    stream: BufReader<TcpStream>,
    node: SocketAddr,
}

impl Connection {
    pub(super) fn new(stream: TcpStream, node: SocketAddr) -> Self {
        Self { stream: BufReader::new(stream), node }
    }

    /// Whether it leads to this node, which has not closed it.
    pub(super) fn is_open_to(&self, node: SocketAddr) -> bool {
        // Nothing may arrive between two commands: neither the end of the connection nor bytes that nobody asked for.
        let silent = |error: std::io::Error| error.kind() == std::io::ErrorKind::WouldBlock;
        self.node == node && self.stream.get_ref().try_read(&mut [0]).is_err_and(silent)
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
        self.reply(0).await.map(answer)
    }

    fn reply(&mut self, depth: usize) -> Pin<Box<dyn Future<Output = Result<Reply, String>> + Send + '_>> {
        Box::pin(async move {
            let mut line = String::new();
            self.stream.read_line(&mut line).await.map_err(|error| error.to_string())?;
            let line = line.strip_suffix("\r\n").ok_or("the connection was closed before the reply")?;
            let (kind, rest) = line.split_at_checked(1).ok_or("an empty line is no reply")?;
            let length = || rest.parse::<i64>().map_err(|_| format!("`{line}` is no reply"));
            Ok(match kind {
                "+" => Reply::Word(rest.to_owned()),
                "-" => Reply::Error(rest.to_owned()),
                ":" => Reply::Number(length()?),
                "$" => match usize::try_from(length()?) {
                    Err(_) => Reply::Nil,
                    Ok(length) if length > TEXT_MAX => return Err(format!("a text of {length} bytes")),
                    Ok(length) => Reply::Text(self.text(length).await?),
                },
                "*" if depth < 8 => match usize::try_from(length()?) {
                    Err(_) => Reply::Nil,
                    Ok(length) => {
                        let mut items = Vec::new();
                        for _ in 0..length {
                            items.push(self.reply(depth + 1).await?);
                        }
                        Reply::List(items)
                    }
                },
                _ => return Err(format!("`{line}` is no reply")),
            })
        })
    }

    async fn text(&mut self, length: usize) -> Result<String, String> {
        let mut bytes = vec![0; length + 2];
        self.stream.read_exact(&mut bytes).await.map_err(|error| error.to_string())?;
        bytes.truncate(length);
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }
}

/// A reply, as the protocol has it.
enum Reply {
    Word(String),
    Error(String),
    Number(i64),
    Text(String),
    Nil,
    List(Vec<Reply>),
}

impl Reply {
    fn json(&self) -> Json {
        match self {
            Reply::Word(text) | Reply::Error(text) | Reply::Text(text) => text.as_str().into(),
            Reply::Number(number) => (*number).into(),
            Reply::Nil => Json::Null,
            Reply::List(items) => items.iter().map(Reply::json).collect(),
        }
    }

    /// Whether any part of it is an error: of a transaction, the rest may have taken effect.
    fn is_good(&self) -> bool {
        match self {
            Reply::Error(_) => false,
            Reply::List(items) => items.iter().all(Reply::is_good),
            _ => true,
        }
    }
}

fn answer(reply: Reply) -> StoreAnswer {
    let (json, good) = (reply.json(), reply.is_good());
    let (code, text) = match reply {
        Reply::Error(text) => (text.split(' ').next().unwrap_or_default().to_owned(), text),
        Reply::Word(text) => (text.clone(), text),
        Reply::Number(number) => (number.to_string(), number.to_string()),
        Reply::Text(text) => (String::new(), text),
        Reply::Nil => ("nil".to_owned(), String::new()),
        Reply::List(_) => (String::new(), json.to_string()),
    };
    StoreAnswer { code, good, text, json: Some(json) }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use serde_json::json;
    use tokio::net::TcpListener;

    use super::*;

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
        let stream = connect(node, None, Instant::now() + Duration::from_secs(5)).await.unwrap();
        let mut connection = Connection::new(stream, node);
        assert!(connection.is_open_to(node));
        let words = ["GET".to_owned(), "key".to_owned()];
        let answer = tokio::time::timeout(Duration::from_secs(30), connection.ask(&words)).await;
        let answer = answer.expect("the server answers once it has the whole command");
        assert_eq!(server.await.unwrap(), COMMAND);
        answer
    }

    #[tokio::test]
    async fn replies_are_told_apart() {
        let answer = |code: &str, good, text: &str, json| {
            Ok(StoreAnswer { code: code.to_owned(), good, text: text.to_owned(), json: Some(json) })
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

    #[tokio::test]
    async fn half_a_reply_is_none() {
        for bytes in ["", "+OK", "$5\r\nab", "*2\r\n+OK\r\n", "hello\r\n"] {
            assert!(replied(bytes).await.is_err(), "{bytes:?}");
        }
    }
}
