//! The sentences about a violation, held in the parts that reports need, so that no report has to take their text apart.

use std::fmt;

use super::{ProcessNamer, process_name};
use crate::history::ProcessId;

/// One or more sentences, without the last full stop. The first one is the title of the violation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Summary(Vec<Part>);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Words(String),
    Process(ProcessId),
    FullStop,
}

impl Summary {
    /// Adds a sentence.
    pub fn then(mut self, sentence: impl Into<String>) -> Self {
        if !self.0.is_empty() {
            self.0.push(Part::FullStop);
        }
        self.and(sentence)
    }

    /// Adds each of these sentences.
    pub fn then_all(self, sentences: impl IntoIterator<Item = impl Into<String>>) -> Self {
        sentences.into_iter().fold(self, Self::then)
    }

    /// Continues the last sentence.
    pub fn and(mut self, words: impl Into<String>) -> Self {
        self.0.push(Part::Words(words.into()));
        self
    }

    /// Continues the last sentence with the name of a process.
    pub fn and_process(mut self, process: ProcessId) -> Self {
        self.0.push(Part::Process(process));
        self
    }

    /// Puts words before the first sentence.
    pub fn opening_with(mut self, words: impl Into<String>) -> Self {
        self.0.insert(0, Part::Words(words.into()));
        self
    }

    pub(crate) fn map_words(mut self, change: impl Fn(&str) -> String) -> Self {
        for part in &mut self.0 {
            if let Part::Words(words) = part {
                *words = change(words);
            }
        }
        self
    }

    pub(super) fn first_sentence(&self) -> String {
        text(self.0.iter().take_while(|part| **part != Part::FullStop), &process_name)
    }

    pub(super) fn names_process(&self) -> bool {
        self.0.iter().any(|part| matches!(part, Part::Process(_)))
    }

    pub(super) fn text(&self, namer: ProcessNamer<'_>) -> String {
        text(self.0.iter(), namer)
    }
}

fn text<'p>(parts: impl Iterator<Item = &'p Part>, namer: ProcessNamer<'_>) -> String {
    let words = |part: &Part| match part {
        Part::Words(words) => words.clone(),
        Part::Process(process) => namer(*process),
        Part::FullStop => ". ".to_owned(),
    };
    parts.map(words).collect()
}

impl From<String> for Summary {
    fn from(sentence: String) -> Self {
        Self::default().and(sentence)
    }
}

impl From<&str> for Summary {
    fn from(sentence: &str) -> Self {
        Self::default().and(sentence)
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text(&process_name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::verdict::Counterexample;

    #[test]
    fn a_key_can_neither_end_the_title_nor_pass_for_a_process() {
        let summary =
            Summary::default().and_process(ProcessId(3)).and(" read a. process 4").then("That is old");
        let found = Counterexample::new(summary.opening_with("stale: ").and(" by now"), Vec::new());
        assert_eq!(found.title, "stale: process 3 read a. process 4");
        assert_eq!(found.summary, "stale: process 3 read a. process 4. That is old by now");
        assert_eq!(
            found.summary_with(&|process| format!("client {}", process.0)),
            "stale: client 3 read a. process 4. That is old by now"
        );
    }
}
