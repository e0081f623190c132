//! The two languages of questions and results. [`localized!`](crate::localized) is the only code that chooses between them.

use serde::{Deserialize, Serialize};

/// The languages of the catalogue and of results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Language {
    /// Chinese.
    Zh,
    /// English.
    En,
}

/// Evaluates its second argument for Chinese, and its third for English. A string literal is a format string, and gives a `String`.
///
/// ```text
/// localized!(language, "{count} 次运行", counted(count, "runs"))
/// ```
#[macro_export]
macro_rules! localized {
    ($language:expr, $zh:literal, $en:literal $(,)?) => {
        $crate::localized!($language, format!($zh), format!($en))
    };
    ($language:expr, $zh:literal, $en:expr $(,)?) => {
        $crate::localized!($language, format!($zh), $en)
    };
    ($language:expr, $zh:expr, $en:literal $(,)?) => {
        $crate::localized!($language, $zh, format!($en))
    };
    ($language:expr, $zh:expr, $en:expr $(,)?) => {
        match $language {
            $crate::language::Language::Zh => $zh,
            $crate::language::Language::En => $en,
        }
    };
}

/// A text that a file stores in both languages, because its reader's language is not known when it is written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bilingual {
    pub zh: String,
    pub en: String,
}

impl Bilingual {
    /// Calls `text` once for each language.
    pub fn new(text: impl Fn(Language) -> String) -> Self {
        Self { zh: text(Language::Zh), en: text(Language::En) }
    }

    pub fn text(&self, language: Language) -> &str {
        localized!(language, &self.zh, &self.en)
    }
}
