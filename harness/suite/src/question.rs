//! The question that a suite answers, in Chinese as it was found and in English, with the answer and its reason.
//!
//! Invariant: every text stands in both languages, and the verdicts are not among them: those come from runs.

use serde::{Deserialize, Serialize};

use crate::Bilingual;

/// The question that a suite answers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Question {
    /// The group that it belongs to: one capital letter.
    pub group: char,
    /// Where it was asked: numbers such as `S1-023`.
    pub asked: Vec<String>,
    pub question: Bilingual,
    /// The answer in one or two sentences.
    pub answer: Bilingual,
    /// Why it is so.
    pub why: Bilingual,
    /// Where one can read about it.
    pub sources: Vec<String>,
}
