//! The question that the suite of a run answers, and the result of the run as an answer.
//!
//! Invariant: "safe" and "unsafe" stand only for a run that came out as expected.

use rundir::layout::RunDir;
use serde::Deserialize;
use suite::{Claim, Expect};
use util::exit::Exit;

use super::page::Tone;

#[derive(Debug, Deserialize)]
pub struct Question {
    #[serde(flatten)]
    pub(super) question: Texts,
    pub(super) answer: Texts,
    #[serde(default)]
    pub(super) why: Texts,
}

#[derive(Debug, Default, Deserialize)]
pub(super) struct Texts {
    pub(super) en: String,
    pub(super) zh: String,
}

/// The question in the suite file of a run. Only these keys are read, so the store of the suite need not be at hand.
pub(super) fn read(dir: &RunDir) -> Option<Question> {
    #[derive(Deserialize)]
    struct File {
        question: Question,
    }
    let bytes = std::fs::read(dir.file("suite.yaml")).ok()?;
    serde_yaml::from_slice(&bytes).ok().map(|file: File| file.question)
}

/// The word that `ask` prints for this result.
pub(super) fn result(exit: Exit, expect: &Expect) -> (&'static str, Tone) {
    let stalls = expect.claims().iter().any(|claim| matches!(claim, Claim::Stalls(_)));
    match (exit, expect) {
        (Exit::AsExpected, Expect::Violates(_)) => ("unsafe", Tone::Bad),
        (Exit::AsExpected, _) if stalls => ("stalls", Tone::Unclear),
        (Exit::AsExpected, _) => ("safe", Tone::Good),
        (Exit::Differs, _) => ("NOT AS EXPECTED", Tone::Bad),
        _ => ("NO VERDICT", Tone::Unclear),
    }
}
