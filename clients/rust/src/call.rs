//! Records the calls of your own client.
//!
//! Invariant: a call that is dropped, as by `?` or a panic, ends with an unknown outcome.

use std::fmt::Display;

use serde_json::{Value, json};

use crate::{Cluster, Error, Result};

/// A call that is recorded, and may be sent now.
#[derive(Debug)]
#[must_use = "a call that you do not complete has an unknown outcome"]
pub struct Call<'a> {
    cluster: &'a Cluster,
    /// The number that raftcheck gave the call, or `None` once the call is complete.
    number: Option<u64>,
}

impl Cluster {
    /// Records the start of a `read`, `write`, `cas`, `delete`, `append`, `add` or `members`. Call this before you send it.
    pub fn invoke(&self, function: &str, key: &str, value: impl Into<Value>) -> Result<Call<'_>> {
        let reply =
            self.request(&json!({ "op": "invoke", "f": function, "key": key, "value": value.into() }))?;
        Ok(Call { cluster: self, number: reply["call"].as_u64() })
    }

    /// Records the write that `send` makes. After an error, its outcome is unknown.
    pub fn write<E: Display>(
        &self,
        key: &str,
        value: impl Into<Value>,
        send: impl FnOnce() -> std::result::Result<(), E>,
    ) -> Result {
        let call = self.invoke("write", key, value)?;
        match send() {
            Ok(()) => call.ok(),
            Err(error) => call.unknown(&error).and(Err(Error(format!("the write of {key}: {error}")))),
        }
    }

    /// Records the read that `send` makes, and returns what it saw. `None` is an absent key.
    pub fn read<T: Clone + Into<Value>, E: Display>(
        &self,
        key: &str,
        send: impl FnOnce() -> std::result::Result<T, E>,
    ) -> Result<T> {
        let call = self.invoke("read", key, ())?;
        match send() {
            Ok(value) => call.saw(value.clone()).map(|()| value),
            Err(error) => call.unknown(&error).and(Err(Error(format!("the read of {key}: {error}")))),
        }
    }
}

impl Call<'_> {
    /// Records that the call took effect.
    pub fn ok(mut self) -> Result {
        self.complete(json!({ "type": "ok" }))
    }

    /// Records that a read returned `value`.
    pub fn saw(mut self, value: impl Into<Value>) -> Result {
        self.complete(json!({ "type": "ok", "value": value.into() }))
    }

    /// A compare-and-set has found another value.
    pub fn mismatched(mut self) -> Result {
        self.complete(json!({ "type": "ok", "mismatch": true }))
    }

    /// Records that the call certainly had no effect. A timeout does not prove that.
    pub fn failed(mut self, why: impl Display) -> Result {
        self.complete(json!({ "type": "fail", "error": why.to_string() }))
    }

    /// Records that the call may have taken effect, or may still do so.
    pub fn unknown(mut self, why: impl Display) -> Result {
        self.complete(json!({ "type": "unknown", "error": why.to_string() }))
    }

    fn complete(&mut self, mut request: Value) -> Result {
        let Some(number) = self.number.take() else { return Ok(()) };
        (request["op"], request["call"]) = ("complete".into(), number.into());
        self.cluster.request(&request).map(drop)
    }
}

impl Drop for Call<'_> {
    fn drop(&mut self) {
        // If raftcheck does not receive this, the call stays open, and that means the same.
        let _ = self.complete(json!({ "type": "unknown", "error": "the call was dropped" }));
    }
}
