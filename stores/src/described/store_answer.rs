//! The answer to a request in one form, however it travelled.

use serde_json::Value as Json;

use super::json_pointer::{point, point_in_text};

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct StoreAnswer {
    /// The answer in one word, if it is not a text: `404`, `nil`, `READONLY`.
    pub(super) code: String,
    /// Whether its protocol calls it a success.
    pub(super) good: bool,
    pub(super) text: String,
    /// The parts of the answer, if the protocol has any.
    pub(super) json: Option<Json>,
    pub(super) body: Body,
    pub(super) caveat: Option<Caveat>,
    /// Where a redirect of HTTP leads.
    pub(super) location: Option<String>,
}

/// Whether the text of an answer is what the store meant to say.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Body {
    #[default]
    Whole,
    /// Only the end of the connection marks its end. A node that dies also ends its connections.
    UntilClose,
    /// The body has this content or transfer coding, and is not decoded.
    Encoded(String),
}

/// Why an answer is no plain success, although it is no error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Caveat {
    /// The answer proves no effect, for this reason, unless the file lists it under `ok`.
    Unproven(&'static str),
    /// The command waits for `EXEC`.
    Queued,
    /// `EXEC` ran no command, because a watched key had changed.
    Aborted,
    /// A write with a condition was not done.
    Declined,
    /// A command of a transaction failed with this error, and others did not.
    Partly(String),
}

impl StoreAnswer {
    /// The part at a pointer such as `/kv/value`.
    pub(super) fn part(&self, pointer: &str) -> Option<Json> {
        match &self.json {
            Some(json) => point(json, pointer),
            None => point_in_text(&self.text, pointer),
        }
    }
}

/// The pointer to the first field that `fits`, by its name and its value. It looks into objects, and not into lists.
pub(super) fn find_field(json: &Json, fits: &dyn Fn(&str, &Json) -> bool) -> Option<String> {
    json.as_object()?.iter().find_map(|(name, value)| {
        if fits(name, value) {
            return Some(format!("/{name}"));
        }
        find_field(value, fits).map(|rest| format!("/{name}{rest}"))
    })
}
