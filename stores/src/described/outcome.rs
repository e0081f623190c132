//! Turns an answer into the outcome of a call.
//!
//! Invariant: an update counts as failed only if a response matcher says so, or nothing of it was sent. An
//! answer that no matcher fits is unknown, for ever. An answer to a read that no matcher fits is a failure of
//! the read, which changes nothing.

use serde::{Deserialize, Serialize};

use super::fill::{Escaping, PlaceholderValues, fill};
use super::store_answer::{Caveat, StoreAnswer};

/// The response matchers of one request, by the meaning that they give to an answer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Meanings {
    /// The request succeeded. If this list is empty, every answer counts that proves a success by its
    /// protocol and fits no other matcher.
    pub ok: Vec<Pattern>,
    /// There is no such key.
    pub missing: Vec<Pattern>,
    /// Another value is there, and nothing was changed.
    pub mismatch: Vec<Pattern>,
    /// The request had no effect and never will. Another node may be asked.
    pub failed: Vec<Pattern>,
}

/// A response matcher. All parts must fit, and an empty part fits any answer. Each may hold placeholders.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Pattern {
    /// The status of HTTP; the first word of an error of RESP, or a reply that is no text: `nil`, `0`, `OK`; the code of an error of SQL.
    pub code: String,
    /// A part of the answer's text.
    pub has: String,
    /// A text that is not in the answer.
    pub lacks: Option<String>,
}

/// The meaning of an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Meaning {
    /// See [`Meanings::ok`].
    Ok,
    /// See [`Meanings::missing`].
    Missing,
    /// See [`Meanings::mismatch`].
    Mismatch,
    /// See [`Meanings::failed`].
    Failed,
    /// No response matcher fits, or the protocol leaves the outcome open.
    Unknown,
}

impl Pattern {
    fn fits_code(&self, answer: &StoreAnswer, values: &PlaceholderValues) -> bool {
        self.code.is_empty() || fill(&self.code, values, Escaping::Plain) == answer.code
    }

    pub(super) fn fits(&self, answer: &StoreAnswer, values: &PlaceholderValues) -> bool {
        let has = |text: &String| answer.text.contains(&fill(text, values, Escaping::Plain));
        self.fits_code(answer, values) && has(&self.has) && !self.lacks.as_ref().is_some_and(has)
    }
}

impl Meanings {
    /// The meaning of the answer. Refusals are matched first, because some stores send them with a status that looks good.
    pub(super) fn of(&self, answer: &StoreAnswer, values: &PlaceholderValues) -> Meaning {
        let rows = [
            (&self.failed, Meaning::Failed),
            (&self.mismatch, Meaning::Mismatch),
            (&self.missing, Meaning::Missing),
            (&self.ok, Meaning::Ok),
        ];
        let fits = |patterns: &[Pattern]| patterns.iter().any(|pattern| pattern.fits(answer, values));
        let row = rows.into_iter().find(|(patterns, _)| fits(patterns)).map(|(_, meaning)| meaning);
        match (row, &answer.caveat) {
            (Some(row @ (Meaning::Failed | Meaning::Mismatch)), _) => row,
            (_, Some(Caveat::Aborted)) | (None, Some(Caveat::Declined)) => Meaning::Failed,
            (_, Some(Caveat::Queued | Caveat::Partly(_))) => Meaning::Unknown,
            (Some(row), _) => row,
            (None, None) if self.ok.is_empty() && answer.good => Meaning::Ok,
            (None, _) => Meaning::Unknown,
        }
    }

    /// Whether the text of the answer has a say in its meaning.
    pub(super) fn look_at_text(&self, answer: &StoreAnswer, values: &PlaceholderValues) -> bool {
        let mut patterns = [&self.failed, &self.mismatch, &self.missing, &self.ok].into_iter().flatten();
        patterns.any(|pattern| {
            pattern.fits_code(answer, values) && (!pattern.has.is_empty() || pattern.lacks.is_some())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(code: &str, good: bool, text: &str) -> StoreAnswer {
        StoreAnswer { code: code.to_owned(), good, text: text.to_owned(), ..StoreAnswer::default() }
    }

    fn pattern(code: &str, has: &str) -> Vec<Pattern> {
        vec![Pattern { code: code.to_owned(), has: has.to_owned(), lacks: None }]
    }

    #[test]
    fn what_no_row_fits_is_unknown() {
        let meanings = Meanings { failed: pattern("421", ""), ..Meanings::default() };
        assert_eq!(meanings.of(&answer("200", true, ""), &[].into()), Meaning::Ok);
        assert_eq!(meanings.of(&answer("421", false, ""), &[].into()), Meaning::Failed);
        for code in ["500", "503", "404", "302"] {
            assert_eq!(meanings.of(&answer(code, false, ""), &[].into()), Meaning::Unknown, "{code}");
        }
    }

    #[test]
    fn a_refusal_may_have_a_good_status() {
        let meanings = Meanings { failed: pattern("", "ForwardToLeader"), ..Meanings::default() };
        assert_eq!(
            meanings.of(&answer("200", true, r#"{"Err":{"ForwardToLeader":{}}}"#), &[].into()),
            Meaning::Failed
        );
        assert_eq!(meanings.of(&answer("200", true, r#"{"Ok":{}}"#), &[].into()), Meaning::Ok);
    }

    #[test]
    fn a_row_for_ok_leaves_no_other_answer_good() {
        let meanings = Meanings { ok: pattern("", "true"), ..Meanings::default() };
        assert_eq!(meanings.of(&answer("200", true, "true"), &[].into()), Meaning::Ok);
        assert_eq!(meanings.of(&answer("200", true, "<html>"), &[].into()), Meaning::Unknown);
    }
}
