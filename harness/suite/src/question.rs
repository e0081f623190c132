//! The question that a suite answers, in Chinese as it was found and in English, with the answer and its reason.
//!
//! Invariant: every text stands in both languages, and the verdicts are not among them: those come from runs.

use serde::{Deserialize, Serialize};

/// A text in both languages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bilingual {
    pub zh: String,
    pub en: String,
}

/// The languages of the catalogue and of results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Language {
    /// Chinese.
    Zh,
    /// English.
    En,
}

impl Language {
    /// The one of two texts that is in this language.
    pub fn pick<'t>(self, zh: &'t str, en: &'t str) -> &'t str {
        match self {
            Self::Zh => zh,
            Self::En => en,
        }
    }
}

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

impl Bilingual {
    pub fn text(&self, language: Language) -> &str {
        language.pick(&self.zh, &self.en)
    }
}
