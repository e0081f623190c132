//! One reply of RESP 2 or 3, from its bytes.
//!
//! Invariant: a reply of RESP 3 is read as what Redis sends in its place in RESP 2, except that a map stays a map. Half a reply is
//! none. Deliberately lacks streamed replies, which Redis does not send.
//! Reference: redis.io, "Redis serialization protocol specification".

use serde_json::Value as Json;
use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt};

use super::super::answers::{text_of, whole_number};
use crate::ids::BoxFuture;
use crate::obstacle::IS_NO_REPLY;

/// The longest text of a reply, in bytes: what Redis itself allows.
const TEXT_MAX: usize = 512 << 20;
/// How deep lists may lie in one another.
const DEPTH_MAX: usize = 16;
const CLOSED: &str = "the connection was closed before the reply";

/// A reply, as the protocol has it.
#[derive(Debug, PartialEq)]
pub(super) enum Reply {
    Word(String),
    Error(String),
    Number(i64),
    Text(String),
    Nil,
    List(Vec<Reply>),
    /// Keys and values, in turn.
    Map(Vec<Reply>),
}

impl Reply {
    pub(super) fn json(&self) -> Json {
        match self {
            Reply::Word(text) | Reply::Error(text) | Reply::Text(text) => text.as_str().into(),
            Reply::Number(number) => (*number).into(),
            Reply::Nil => Json::Null,
            Reply::List(items) => items.iter().map(Reply::json).collect(),
            Reply::Map(items) => {
                items.chunks(2).map(|pair| (text_of(&pair[0].json()), pair[1].json())).collect()
            }
        }
    }

    fn has_a_map(&self) -> bool {
        match self {
            Reply::List(items) => items.iter().any(Reply::has_a_map),
            other => matches!(other, Reply::Map(_)),
        }
    }

    /// The first error in this reply, including its nested replies.
    pub(super) fn error(&self) -> Option<&str> {
        match self {
            Reply::Error(text) => Some(text),
            Reply::List(items) | Reply::Map(items) => items.iter().find_map(Reply::error),
            _ => None,
        }
    }

    /// This reply with the word `error` for each error.
    pub(super) fn without_errors(self) -> Self {
        match self {
            Reply::Error(_) => Reply::Word("error".to_owned()),
            Reply::List(items) => Reply::List(items.into_iter().map(Reply::without_errors).collect()),
            other => other,
        }
    }
}

pub(super) async fn read(stream: &mut (impl AsyncBufRead + Unpin + Send)) -> Result<Reply, String> {
    nested(stream, 0).await
}

fn nested<S: AsyncBufRead + Unpin + Send>(
    stream: &mut S,
    depth: usize,
) -> BoxFuture<'_, Result<Reply, String>> {
    Box::pin(async move {
        loop {
            let mut line = String::new();
            let mut limited = (&mut *stream).take(TEXT_MAX as u64);
            limited.read_line(&mut line).await.map_err(|error| error.to_string())?;
            let line = line.strip_suffix("\r\n").ok_or(CLOSED)?;
            let wrong = || format!("`{}` {IS_NO_REPLY}", line.chars().take(80).collect::<String>());
            let (kind, rest) = line.split_at_checked(1).ok_or_else(wrong)?;
            let length = || rest.parse().ok().filter(|length| *length <= TEXT_MAX).ok_or_else(wrong);
            return Ok(match (kind, rest) {
                ("_", "") | ("$" | "*", "-1") => Reply::Nil,
                ("+", _) => Reply::Word(rest.to_owned()),
                ("-", _) => Reply::Error(rest.to_owned()),
                (":", _) => Reply::Number(rest.parse().map_err(|_| wrong())?),
                ("#", "t" | "f") => Reply::Number((rest == "t").into()),
                ("," | "(", _) => (rest.parse().ok().or_else(|| whole_number(rest.parse().ok()?)))
                    .map_or_else(|| Reply::Text(rest.to_owned()), Reply::Number),
                ("$", _) => Reply::Text(text(stream, length()?).await?),
                ("!", _) => Reply::Error(text(stream, length()?).await?),
                // It begins with its format: `txt:`.
                ("=", _) => {
                    Reply::Text(text(stream, length()?).await?.get(4..).ok_or_else(wrong)?.to_owned())
                }
                ("*" | "~" | ">" | "%" | "|", _) if depth < DEPTH_MAX => {
                    let mut items = Vec::new();
                    for _ in 0..length()? * if matches!(kind, "%" | "|") { 2 } else { 1 } {
                        items.push(nested(stream, depth + 1).await?);
                    }
                    match kind {
                        // A push and an attribute come before the reply, and are no part of it.
                        ">" | "|" => continue,
                        // As the name of a field, each level of such keys would double their escapes.
                        "%" if items.iter().step_by(2).any(Reply::has_a_map) => return Err(wrong()),
                        "%" => Reply::Map(items),
                        _ => Reply::List(items),
                    }
                }
                _ => return Err(wrong()),
            });
        }
    })
}

async fn text(stream: &mut (impl AsyncBufRead + Unpin), length: usize) -> Result<String, String> {
    // The memory grows with the bytes that arrive, and not with the declared length.
    let mut bytes = Vec::new();
    stream.take(length as u64 + 2).read_to_end(&mut bytes).await.map_err(|error| error.to_string())?;
    if bytes.len() < length + 2 {
        return Err(CLOSED.to_owned());
    }
    let bytes = bytes.strip_suffix(b"\r\n").ok_or("a text of the reply is longer than it says")?;
    Ok(String::from_utf8_lossy(bytes).into_owned())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[tokio::test]
    async fn each_type_of_version_3_is_read() {
        for (bytes, json) in [
            ("_\r\n", json!(null)),
            ("#t\r\n", json!(1)),
            (",7e0\r\n", json!(7)),
            (",0.5\r\n", json!("0.5")),
            ("(12\r\n", json!(12)),
            ("=6\r\ntxt:ab\r\n", json!("ab")),
            ("~2\r\n:1\r\n:2\r\n", json!([1, 2])),
            ("%1\r\n+a\r\n:1\r\n", json!({ "a": 1 })),
            (">2\r\n+invalidate\r\n_\r\n:3\r\n", json!(3)),
            ("*1\r\n|1\r\n+ttl\r\n:9\r\n:4\r\n", json!([4])),
        ] {
            assert_eq!(read(&mut bytes.as_bytes()).await.map(|reply| reply.json()), Ok(json), "{bytes:?}");
        }
        assert_eq!(read(&mut &b"!6\r\nERR no\r\n"[..]).await, Ok(Reply::Error("ERR no".to_owned())));
    }

    #[tokio::test]
    async fn a_map_is_no_key_of_a_map() {
        assert!(read(&mut &b"%1\r\n*1\r\n%1\r\n+a\r\n:1\r\n:2\r\n"[..]).await.is_err());
    }

    #[tokio::test]
    async fn half_a_reply_is_none() {
        for bytes in
            ["", "+OK", "$5\r\nab", "$1\r\nabc\r\n", "$-2\r\n", "*2\r\n+OK\r\n", "%1\r\n+a\r\n", "hello\r\n"]
        {
            assert!(read(&mut bytes.as_bytes()).await.is_err(), "{bytes:?}");
        }
    }
}
