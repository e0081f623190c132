//! From the node's answer to an HTTP response.

use std::sync::Arc;

use http_body_util::Full;
use hyper::body::Bytes;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::{Response, StatusCode};
use serde_json::{Value as Json, json};

use super::HttpConfig;
use super::addresses::AddressBook;
use super::request::{ReadShape, Refused};
use crate::inbox::RequestResult;
use crate::raft::io::Refusal;
use crate::raft::rules::{Rules, TimeoutReply};
use crate::store::{CommandReply, StoredValue};

/// A response. Its body is JSON.
pub(super) struct Answer {
    pub(super) status: StatusCode,
    /// The index at which the request was decided.
    pub(super) index: Option<u64>,
    pub(super) body: Bytes,
}

impl From<Answer> for Response<Full<Bytes>> {
    fn from(answer: Answer) -> Self {
        let mut response = Response::new(Full::new(answer.body));
        *response.status_mut() = answer.status;
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        if let Some(index) = answer.index {
            response.headers_mut().insert(INDEX, HeaderValue::from(index));
        }
        response
    }
}

/// The header that gives the index at which a request was decided.
pub(super) const INDEX: &str = "raft-index";

/// A response with text that is JSON.
pub(super) fn json_response(status: StatusCode, body: impl Into<Bytes>) -> Answer {
    Answer { status, index: None, body: body.into() }
}

/// A response in JSON.
pub(super) fn object(status: StatusCode, body: &Json) -> Answer {
    json_response(status, body.to_string())
}

/// The response to a request that makes no sense.
pub(super) fn refused(refused: &Refused) -> Answer {
    object(refused.status, &json!({ "error": refused.error, "reason": refused.reason }))
}

/// The response to a request whose outcome nobody knows.
pub(super) fn unknown(reason: &str) -> Answer {
    object(StatusCode::GATEWAY_TIMEOUT, &json!({ "error": "unknown", "reason": reason }))
}

/// The response to a request that was taken in and whose outcome this node does not know.
pub(super) fn undecided(reason: &str, rules: &Rules) -> Answer {
    // Correct rule: a timeout is neither success nor failure. The entry may be committed later by this leader or by the next
    // one (section 8 of the paper: a leader may crash "after committing the log entry but before responding to the client").
    match rules.client.timeout_reply {
        TimeoutReply::Unknown => unknown(reason),
        TimeoutReply::Failed => {
            object(StatusCode::SERVICE_UNAVAILABLE, &json!({ "error": "failed", "reason": reason }))
        }
    }
}

/// The response where nobody leads.
pub(super) fn no_leader() -> Answer {
    object(StatusCode::SERVICE_UNAVAILABLE, &json!({ "error": "no_leader" }))
}

/// The response to a node's answer.
pub(super) fn answer(answer: RequestResult, shape: ReadShape, config: &HttpConfig) -> Answer {
    match answer {
        RequestResult::Done { index, reply } => Answer { index: Some(index), ..done(reply, shape) },
        RequestResult::Refused(refusal) => not_taken(&refusal, &config.addresses),
        RequestResult::Unknown(reason) => undecided(reason, &config.rules),
    }
}

fn not_taken(refusal: &Refusal, addresses: &AddressBook) -> Answer {
    match refusal {
        Refusal::NotLeader { leader: Some(leader) } => {
            let address = addresses.of(*leader).map(|at| at.to_string());
            let body = json!({ "error": "not_leader", "leader": leader.to_string(), "addr": address });
            object(StatusCode::MISDIRECTED_REQUEST, &body)
        }
        Refusal::NotLeader { leader: None } => no_leader(),
        Refusal::TooLarge { bytes, max } => {
            let reason =
                format!("an entry may have {max} bytes (rule max_entry_bytes), this one would have {bytes}");
            object(StatusCode::PAYLOAD_TOO_LARGE, &json!({ "error": "too_large", "reason": reason }))
        }
        Refusal::Busy(reason) => {
            object(StatusCode::SERVICE_UNAVAILABLE, &json!({ "error": "busy", "reason": reason }))
        }
    }
}

fn done(reply: CommandReply, shape: ReadShape) -> Answer {
    let conflict = |body: Json| object(StatusCode::CONFLICT, &body);
    match reply {
        CommandReply::Done => json_response(StatusCode::OK, "{}"),
        CommandReply::Value(value) => read(value.as_ref(), shape),
        CommandReply::Swapped => json_response(StatusCode::OK, r#"{"swapped":true}"#),
        CommandReply::NotSwapped(actual) => {
            conflict(json!({ "swapped": false, "actual": actual_json(actual.as_ref()) }))
        }
        CommandReply::WrongType(kind) => conflict(json!({ "error": "wrong_type", "type": kind })),
        CommandReply::SessionExpired => conflict(json!({ "error": "session_expired" })),
        CommandReply::StaleSequence { last } => conflict(json!({ "error": "stale_sequence", "last": last })),
        CommandReply::Malformed => conflict(json!({ "error": "malformed_command" })),
        CommandReply::Number(number) => object(StatusCode::OK, &json!({ "value": number })),
        CommandReply::Locked(token) => object(StatusCode::OK, &json!({ "locked": true, "token": token })),
        CommandReply::NotLocked(actual) => {
            conflict(json!({ "locked": false, "actual": actual_json(actual.as_ref()) }))
        }
        CommandReply::Skipped => conflict(json!({ "error": "skipped" })),
    }
}

fn read(value: Option<&StoredValue>, shape: ReadShape) -> Answer {
    let body = match (value, shape) {
        (None, ReadShape::Set) => list("members", &mut std::iter::empty()),
        (Some(StoredValue::Set(set)), _) => list("members", &mut set.iter()),
        (Some(other), ReadShape::Set) => {
            return object(StatusCode::CONFLICT, &json!({ "error": "wrong_type", "type": other.kind() }));
        }
        (None, ReadShape::Any) => r#"{"value":null}"#.into(),
        (Some(StoredValue::Text(text)), ReadShape::Any) => {
            let mut body = Vec::with_capacity(text.len() + 16);
            body.extend_from_slice(br#"{"value":"#);
            push_json(text, &mut body);
            body.push(b'}');
            body
        }
        (Some(StoredValue::List(elements)), ReadShape::Any) => list("list", &mut elements.iter()),
        (Some(lock @ StoredValue::Lock(..)), ReadShape::Any) => {
            actual_json(Some(lock)).to_string().into_bytes()
        }
    };
    json_response(StatusCode::OK, body)
}

/// `{"name":["a","b"]}`, without a tree in between: lists grow long.
fn list(name: &str, elements: &mut dyn Iterator<Item = &Arc<str>>) -> Vec<u8> {
    let mut body = format!("{{\"{name}\":[").into_bytes();
    for (position, element) in elements.enumerate() {
        if position > 0 {
            body.push(b',');
        }
        push_json(element, &mut body);
    }
    body.extend_from_slice(b"]}");
    body
}

fn push_json(text: &str, body: &mut Vec<u8>) {
    // Most texts need no escapes. Without an early exit, this looks at many bytes at once.
    if text.bytes().fold(false, |found, byte| found | (byte < b' ') | (byte == b'"') | (byte == b'\\')) {
        serde_json::to_writer(body, text).expect("a string is always JSON, and memory takes it");
    } else {
        body.push(b'"');
        body.extend_from_slice(text.as_bytes());
        body.push(b'"');
    }
}

fn actual_json(value: Option<&StoredValue>) -> Json {
    match value {
        None => Json::Null,
        Some(StoredValue::Text(text)) => Json::from(&**text),
        Some(StoredValue::List(elements)) => json!({ "list": elements }),
        Some(StoredValue::Set(elements)) => json!({ "members": elements }),
        Some(StoredValue::Lock(owner, token)) => json!({ "owner": owner, "token": token }),
    }
}
