//! What the builder of a store observes, with its likely causes. Each file of `symptoms/` has one symptom.
//!
//! Invariant: each cause names the question that explains it, and a test that runs on any store. A test of the catalogue checks that both exist.

use serde::Deserialize;
use suite::Bilingual;

/// A file of `symptoms/`.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct SymptomFile {
    pub(super) id: String,
    pub(super) group: char,
    pub(super) question: Bilingual,
    /// What to look at first.
    pub(super) answer: Bilingual,
    /// The likeliest comes first.
    pub(super) causes: Vec<Cause>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cause {
    /// The mistake, and how it shows in its test unless that names it as a broken rule.
    pub text: Bilingual,
    /// The question that explains it.
    pub question: String,
    pub test: CauseTest,
}

/// What tells a cause from the others on the user's store.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CauseTest {
    /// Cells of `raftcheck run rules`.
    Rules(Vec<String>),
    /// A built-in suite.
    Suite(String),
    /// A scenario of `suites/black-box`.
    Scenario(String),
}

impl CauseTest {
    /// The command, without the options that name the store.
    pub fn command(&self) -> String {
        match self {
            CauseTest::Rules(names) => {
                let cells: String = names.iter().map(|name| format!(" --cell {name}")).collect();
                format!("raftcheck run {}{cells}", gate::rules::NAME)
            }
            CauseTest::Suite(name) => format!("raftcheck run {name}"),
            CauseTest::Scenario(name) => format!("raftcheck ask {name}"),
        }
    }

    /// The rules that name this question as their explanation, if there are any.
    pub fn of_rules_on(question: &str) -> Option<Self> {
        let file = gate::rules::built_in();
        let names = file.rules().filter(|name| file.text_of_rule(name, "question") == Some(question));
        Some(Vec::from_iter(names.map(str::to_owned))).filter(|names| !names.is_empty()).map(Self::Rules)
    }
}
