//! All mistakes of a suite, each with its position and a way out.
//!
//! Invariant: every diagnostic points at a place in the file or in a `--set` argument, and its message stands on its
//! own without the picture. A suite with a problem is not run. A warning is about something that can be run, and probably
//! does not mean what its author meant.

use std::fmt;
use std::ops::Range;

use annotate_snippets::renderer::DecorStyle;
use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet};
use serde::Serialize;

use super::{characters, placeholders};

/// The text in which a place lies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SourceText {
    /// The suite file.
    File,
    /// The `--set` argument of this number, counted from 0.
    Set(usize),
}

/// A range of bytes in the suite file or in a `--set` argument.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceSpan {
    pub origin: SourceText,
    pub range: Range<usize>,
}

impl SourceSpan {
    pub fn file(range: Range<usize>) -> Self {
        Self { origin: SourceText::File, range }
    }

    pub fn set(argument: usize, range: Range<usize>) -> Self {
        Self { origin: SourceText::Set(argument), range }
    }
}

/// One problem.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    pub place: SourceSpan,
    /// The mistake, in one sentence.
    pub message: String,
    /// The text under the caret; may be empty.
    pub label: String,
    /// Other places that have to do with it, each with what it has to do with it.
    pub also: Vec<(SourceSpan, String)>,
    /// How to put it right.
    pub help: Vec<String>,
    /// What the store would need, if the suite itself is right.
    pub lacks: Vec<StoreLack>,
    /// What the reader has expected, if the mistake is the kind of the value. Braces that were meant as text make such mistakes.
    pub expected: Option<ExpectedKind>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExpectedKind {
    Scalar,
    List,
    /// A map with a key that this one lacks.
    OtherMap,
}

/// Why a store cannot do what a suite asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StoreLack {
    /// Its store file lacks this key, such as `actions.transfer-leader`.
    Key(String),
    /// No key would help, for this reason.
    Unsupported(String),
}

impl Diagnostic {
    pub fn new(place: SourceSpan, message: impl Into<String>) -> Self {
        Self {
            place,
            message: message.into(),
            label: String::new(),
            also: Vec::new(),
            help: Vec::new(),
            lacks: Vec::new(),
            expected: None,
        }
    }

    pub fn expected(mut self, kind: ExpectedKind) -> Self {
        self.expected = Some(kind);
        self
    }

    /// Records what the store lacks, for callers that need it as data.
    pub fn lacks(mut self, lacks: impl IntoIterator<Item = StoreLack>) -> Self {
        self.lacks.extend(lacks);
        self
    }

    /// Writes this under the caret.
    pub fn label(mut self, label: impl Into<String>) -> Self {
        self.label = label.into();
        self
    }

    /// Points at another place, too.
    pub fn also(mut self, place: SourceSpan, label: impl Into<String>) -> Self {
        self.also.push((place, label.into()));
        self
    }

    /// Adds a way out.
    pub fn help(mut self, help: impl Into<String>) -> Self {
        self.help.push(help.into());
        self
    }
}

/// The problems found so far.
#[derive(Clone, Debug, Default)]
pub struct Diagnostics {
    found: Vec<Diagnostic>,
    warnings: Vec<Diagnostic>,
}

impl Diagnostics {
    pub fn push(&mut self, diagnostic: Diagnostic) {
        // A broken anchor is met at each of its aliases; one report of it is enough.
        if !self.found.contains(&diagnostic) {
            self.found.push(diagnostic);
        }
    }

    /// Adds a warning, unless the same one has been added already.
    pub fn warn(&mut self, warning: Diagnostic) {
        // The cells of a matrix share most of their text.
        if !self.warnings.contains(&warning) {
            self.warnings.push(warning);
        }
    }

    /// Whether there is no problem; warnings do not count.
    pub fn is_empty(&self) -> bool {
        self.found.is_empty()
    }

    pub fn len(&self) -> usize {
        self.found.len()
    }

    /// The problems, in the order in which they were found.
    pub fn all(&self) -> &[Diagnostic] {
        &self.found
    }

    pub(crate) fn first(&self) -> Option<&Diagnostic> {
        self.found.first()
    }

    /// Moves everything found since there were `mark` problems to this place, for text that is not in any file.
    pub fn relocate(&mut self, mark: usize, place: &SourceSpan, note: &str) {
        for diagnostic in &mut self.found[mark..] {
            diagnostic.place = place.clone();
            diagnostic.also.clear();
            diagnostic.help.insert(0, note.to_owned());
        }
    }

    /// Adds what the templates stand for to everything found since there were `mark` problems at a template's place.
    pub fn annotate(&mut self, mark: usize, notes: &[(SourceSpan, String)]) {
        for diagnostic in &mut self.found[mark..] {
            let notes = notes.iter().filter(|(place, _)| *place == diagnostic.place);
            diagnostic.help.extend(notes.map(|(_, note)| note.clone()));
        }
    }

    /// Adds a way out to everything found since there were `mark` problems.
    pub fn advise(&mut self, mark: usize, help: &str) {
        self.found[mark..].iter_mut().for_each(|found| found.help.push(help.to_owned()));
    }

    /// Ends the reading of a suite that cannot be run: what was found, with the texts to show it in.
    pub fn into_problems(mut self, file: &str, source: String, sets: &[String]) -> Problems {
        for found in &mut self.found {
            placeholders::explain(found, &source);
            characters::explain(found, &source);
        }
        Problems::new(Severity::Error, self.found, file, source, sets)
    }

    /// Ends the reading of a suite that can be run: what its author should know, if anything.
    pub fn into_warnings(self, file: &str, source: &str, sets: &[String]) -> Option<Problems> {
        let some = !self.warnings.is_empty();
        some.then(|| Problems::new(Severity::Warning, self.warnings, file, source.to_owned(), sets))
    }
}

/// Whether a suite with such a diagnostic can be run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Severity {
    /// The suite cannot be run.
    Error,
    /// The suite can be run.
    Warning,
}

/// Everything that is wrong with a suite, or all warnings, in the order of the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problems {
    severity: Severity,
    file: String,
    source: String,
    sets: Vec<String>,
    found: Vec<Diagnostic>,
}

/// Whether a rendering is meant for a terminal that shows colours.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Colour {
    /// No escape sequences.
    Plain,
    /// ANSI escape sequences.
    Ansi,
}

/// A problem for machines. Its line and column are counted from 1.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Located {
    /// The file, or `--set`.
    pub file: String,
    pub line: usize,
    /// The column, in characters.
    pub column: usize,
    pub message: String,
    /// The text under the caret.
    pub label: String,
    /// How to put it right.
    pub help: Vec<String>,
}

impl Problems {
    fn new(
        severity: Severity,
        mut found: Vec<Diagnostic>,
        file: &str,
        source: String,
        sets: &[String],
    ) -> Self {
        found.sort_by_key(|found| (found.place.origin, found.place.range.start, found.place.range.end));
        Self { severity, file: file.to_owned(), source, sets: sets.to_vec(), found }
    }

    /// The problems; never none.
    pub fn all(&self) -> &[Diagnostic] {
        &self.found
    }

    /// The problems with line and column, for `--format json`.
    pub fn located(&self) -> Vec<Located> {
        let located = |found: &Diagnostic| {
            let (path, text) = self.text(found.place.origin);
            let before = &text[..found.place.range.start];
            Located {
                file: path.to_owned(),
                line: before.matches('\n').count() + 1,
                column: before.rsplit('\n').next().unwrap_or("").chars().count() + 1,
                message: found.message.clone(),
                label: found.label.clone(),
                help: found.help.clone(),
            }
        };
        self.found.iter().map(located).collect()
    }

    /// The report for a person: every problem with its line and a caret, then how many there are.
    pub fn render(&self, colour: Colour) -> String {
        let renderer = match colour {
            Colour::Plain => Renderer::plain(),
            Colour::Ansi => Renderer::styled(),
        };
        let renderer = renderer.decor_style(DecorStyle::Ascii);
        let mut report = String::new();
        for found in &self.found {
            report.push_str(&renderer.render(&[self.group(found)]));
            report.push_str("\n\n");
        }
        let (what, then) = match self.severity {
            Severity::Error => ("error", ", nothing was run"),
            Severity::Warning => ("warning", ""),
        };
        let count = self.found.len();
        let plural = if count == 1 { "" } else { "s" };
        report.push_str(&format!("{}: {count} {what}{plural}{then}\n", self.file));
        report
    }

    /// The plain report without its first word, for a caller that prints `error: ` itself.
    pub fn message(&self) -> String {
        self.render(Colour::Plain).trim_start_matches("error: ").to_owned()
    }

    fn group<'a>(&'a self, found: &'a Diagnostic) -> Group<'a> {
        let (path, text) = self.text(found.place.origin);
        let mut snippet = Snippet::source(text).path(path).fold(true);
        let primary = AnnotationKind::Primary.span(found.place.range.clone());
        snippet =
            snippet.annotation(if found.label.is_empty() { primary } else { primary.label(&found.label) });
        for (place, label) in found.also.iter().filter(|(place, _)| place.origin == found.place.origin) {
            snippet = snippet.annotation(AnnotationKind::Context.span(place.range.clone()).label(label));
        }
        let level = match self.severity {
            Severity::Error => Level::ERROR,
            Severity::Warning => Level::WARNING,
        };
        let group = level.primary_title(&found.message).element(snippet);
        found.help.iter().fold(group, |group, help| group.element(Level::HELP.message(help)))
    }

    fn text(&self, origin: SourceText) -> (&str, &str) {
        match origin {
            SourceText::File => (&self.file, &self.source),
            SourceText::Set(argument) => ("--set", &self.sets[argument]),
        }
    }
}

impl fmt::Display for Problems {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.render(Colour::Plain))
    }
}

impl std::error::Error for Problems {}
