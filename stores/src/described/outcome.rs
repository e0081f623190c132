//! Turns an answer into the outcome of a call.
//!
//! Invariant: an update counts as failed only if a row of the file says so, or nothing of it was sent. An answer that no row fits
//! is unknown, for ever. An answer to a read that no row fits is a failure of the read, which changes nothing.

use serde::{Deserialize, Serialize};

use super::wire::StoreAnswer;

/// The rows of one request, each a list of answers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Meanings {
    /// It took effect, or it is what was asked for. Empty: every good answer that no other row fits.
    pub ok: Vec<Pattern>,
    /// There is no such key.
    pub missing: Vec<Pattern>,
    /// Another value is there, and nothing was changed.
    pub mismatch: Vec<Pattern>,
    /// It had no effect and never will. Another node may be asked.
    pub failed: Vec<Pattern>,
}

/// Which answers a row is about. All parts must fit; an empty part fits all.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Pattern {
    /// The status of HTTP; the first word of an error of RESP, or a reply that is no text: `nil`, `0`, `OK`.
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
    /// No row fits.
    Unknown,
}

impl Pattern {
    fn fits(&self, answer: &StoreAnswer) -> bool {
        (self.code.is_empty() || self.code == answer.code)
            && answer.text.contains(&self.has)
            && self.lacks.as_ref().is_none_or(|text| !answer.text.contains(text))
    }
}

impl Meanings {
    /// The meaning of the answer. Refusals are matched first, because some stores send them with a status that looks good.
    pub(super) fn of(&self, answer: &StoreAnswer) -> Meaning {
        let rows = [
            (&self.failed, Meaning::Failed),
            (&self.mismatch, Meaning::Mismatch),
            (&self.missing, Meaning::Missing),
            (&self.ok, Meaning::Ok),
        ];
        let fits = |patterns: &[Pattern]| patterns.iter().any(|pattern| pattern.fits(answer));
        match rows.into_iter().find(|(patterns, _)| fits(patterns)) {
            Some((_, meaning)) => meaning,
            None if self.ok.is_empty() && answer.good => Meaning::Ok,
            None => Meaning::Unknown,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(code: &str, good: bool, text: &str) -> StoreAnswer {
        StoreAnswer { code: code.to_owned(), good, text: text.to_owned(), json: None }
    }

    fn pattern(code: &str, has: &str) -> Vec<Pattern> {
        vec![Pattern { code: code.to_owned(), has: has.to_owned(), lacks: None }]
    }

    #[test]
    fn what_no_row_fits_is_unknown() {
        let meanings = Meanings { failed: pattern("421", ""), ..Meanings::default() };
        assert_eq!(meanings.of(&answer("200", true, "")), Meaning::Ok);
        assert_eq!(meanings.of(&answer("421", false, "")), Meaning::Failed);
        for code in ["500", "503", "404", "302"] {
            assert_eq!(meanings.of(&answer(code, false, "")), Meaning::Unknown, "{code}");
        }
    }

    #[test]
    fn a_refusal_may_have_a_good_status() {
        let meanings = Meanings { failed: pattern("", "ForwardToLeader"), ..Meanings::default() };
        assert_eq!(meanings.of(&answer("200", true, r#"{"Err":{"ForwardToLeader":{}}}"#)), Meaning::Failed);
        assert_eq!(meanings.of(&answer("200", true, r#"{"Ok":{}}"#)), Meaning::Ok);
    }

    #[test]
    fn a_row_for_ok_leaves_no_other_answer_good() {
        let meanings = Meanings { ok: pattern("", "true"), ..Meanings::default() };
        assert_eq!(meanings.of(&answer("200", true, "true")), Meaning::Ok);
        assert_eq!(meanings.of(&answer("200", true, "<html>")), Meaning::Unknown);
    }
}
