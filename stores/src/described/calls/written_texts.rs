//! The texts that clients have written to registers. They are kept for the whole process, which records one run.
//!
//! A read does not say whether it expects a text, a number or a list, and an answer such as `[1, 2]` or `1.0` could be any of them.
//! Invariant: an answer that is exactly a text which was written to its key is that text.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;
use vocabulary::padding::Padded;
use vocabulary::{Key, Op, Value};

static TEXTS: Mutex<BTreeMap<Key, BTreeSet<String>>> = Mutex::new(BTreeMap::new());

/// Call this before the call is sent. The padded and the empty values of workloads have their own rules.
pub(in crate::described) fn record(op: &Op) {
    if let Op::Write { key, value } | Op::Cas { key, new: value, .. } = op
        && let Value::Text(text) = value
        && !text.is_empty()
        && Padded::of(value).is_none()
    {
        TEXTS.lock().entry(key.clone()).or_default().insert(text.to_string());
    }
}

pub(super) fn contains(key: &Key, text: &str) -> bool {
    TEXTS.lock().get(key).is_some_and(|texts| texts.contains(text))
}

pub(in crate::described) fn has_anywhere(text: &str) -> bool {
    TEXTS.lock().values().any(|texts| texts.contains(text))
}
