//! The content of a page, as a value.

use checker::history::formats::Clock;
use serde::{Serialize, Serializer};
use util::exit::Exit;

use super::HistoryTimeline;
use super::escape::clip;
use super::lanes::Lanes;
use super::question::Question;
use super::sequence::Sequence;
use crate::explain::{Explanation, TimeUnit};

/// Everything on a page.
#[derive(Debug, Default)]
pub struct Page {
    /// The name of the run or of the history file.
    pub title: String,
    /// What happened, in a sentence. The page opens with it, unless it has a question.
    pub heading: Option<String>,
    /// The question that the run answers. The page opens with it.
    pub question: Option<Question>,
    /// The result in a word: "PASS".
    pub word: String,
    pub tone: Tone,
    /// The result in a sentence.
    pub headline: String,
    /// The facts at the top: names and values.
    pub facts: Vec<(&'static str, String)>,
    /// The command that does it again.
    pub repeat: Option<String>,
    /// The verdicts, the violated ones first.
    pub findings: Vec<VerdictCard>,
    /// The whole history over time.
    pub timeline: HistoryTimeline,
    /// What happened at each node. A history has none.
    pub lanes: Option<Lanes>,
    /// The operations around what was found.
    pub picture: Chart,
    /// The messages between nodes before the first counterexample.
    pub messages: Option<Sequence>,
    pub tables: Vec<Table>,
    pub remarks: Vec<String>,
}

/// How good a result is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tone {
    /// As it should be.
    Good,
    /// A violation.
    Bad,
    /// A violation that the suite expects or allows.
    Expected,
    /// No answer, or one that nobody waits for.
    #[default]
    Unclear,
}

impl Tone {
    pub(super) fn of(exit: Exit) -> Self {
        match exit {
            Exit::AsExpected => Tone::Good,
            Exit::Differs | Exit::Harness | Exit::Usage => Tone::Bad,
            _ => Tone::Unclear,
        }
    }

    /// The class of this tone in the style sheet.
    pub(super) fn class(self) -> &'static str {
        match self {
            Tone::Good => "good",
            Tone::Bad => "bad",
            Tone::Expected => "expected",
            Tone::Unclear => "unclear",
        }
    }
}

#[derive(Debug)]
pub struct VerdictCard {
    /// The verdict in a word: "VIOLATED".
    pub word: String,
    pub tone: Tone,
    /// The suite's expectation: "expected".
    pub note: String,
    pub explanation: Explanation,
    /// The tab of the picture that shows it, if one does.
    pub tab: Option<usize>,
}

#[derive(Debug)]
pub struct Table {
    pub title: &'static str,
    /// The names of the columns.
    pub head: Vec<&'static str>,
    pub rows: Vec<Vec<String>>,
}

/// The data that the script draws.
#[derive(Debug, Default, Serialize)]
pub struct Chart {
    /// A tab for each key.
    pub tabs: Vec<Tab>,
    /// Keys that are not drawn, with their number of operations, the largest first.
    pub others: Vec<(String, u64)>,
    /// How many more keys there are, beside `others`.
    pub more: u64,
    pub bands: Vec<Band>,
    /// Phases and changes of leadership.
    pub marks: Vec<Mark>,
    /// Whether times are lines of a file.
    pub lines: bool,
    /// The reading of the clock at time 0, in nanoseconds.
    pub zero: i64,
    pub unit: TimeUnit,
}

/// One tab of the picture.
#[derive(Debug, Default, Serialize)]
pub struct Tab {
    /// The name of the key.
    pub label: String,
    /// The name for the items: "operations", "transactions".
    pub unit: &'static str,
    /// A note for the reader.
    pub note: String,
    /// Why the operations of the counterexample cannot all be true; empty if there is none here.
    pub reason: String,
    /// Whether a violation lies here.
    pub violated: bool,
    /// The rows.
    pub lanes: Vec<String>,
    /// The bars, in the order of their beginnings.
    pub items: Vec<Item>,
    /// All items of the tab, drawn or not.
    pub total: u64,
    /// All items over `span` in equal parts: how many began there.
    pub density: Vec<u32>,
    /// From the first to the last.
    pub span: (u64, u64),
    /// The part that the drawn bars cover.
    pub drawn: (u64, u64),
}

/// A bar.
#[derive(Clone, Debug, Default)]
pub struct Item {
    /// The position in [`Tab::lanes`].
    pub lane: usize,
    pub start: u64,
    /// `None` if it never ended.
    pub end: Option<u64>,
    pub shape: BarShape,
    pub label: String,
    /// The letter of the counterexample's entry; `!` where the longest order breaks; empty for others.
    pub letter: String,
    /// Whether it is the entry that completes the contradiction.
    pub is_wrong: bool,
    /// The place in the order that was found, from 1, and the moment of the effect there.
    pub order: Option<(usize, u64)>,
    /// The operation or event in words.
    pub words: String,
    pub who: String,
    /// Where it stands in the file.
    pub place: String,
}

/// How a bar looks; colour alone never carries the meaning. The numbers are known to the script.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BarShape {
    /// The operation took effect.
    #[default]
    Ok = 0,
    /// The operation provably had no effect.
    Failed = 1,
    /// Nobody knows.
    Unknown = 2,
}

impl Chart {
    /// A picture without anything, for times of this clock.
    pub fn new(clock: Clock) -> Self {
        Chart { lines: clock == Clock::Lines, zero: clock.told(0), ..Chart::default() }
    }

    /// The meaning of the times.
    pub fn clock(&self) -> Clock {
        match (self.lines, self.zero) {
            (true, _) => Clock::Lines,
            (false, 0) => Clock::Nanoseconds,
            (false, zero) => Clock::Since(zero),
        }
    }

    /// Gives each tab the reason why its content is a violation.
    pub fn give_reasons(&mut self, findings: &[VerdictCard]) {
        for card in findings {
            if let Some(tab) = card.tab.and_then(|tab| self.tabs.get_mut(tab)) {
                tab.reason = clip(&card.explanation.sentence, 1_000);
            }
        }
    }
}

impl Serialize for Item {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        let (place, effect) = self.order.unwrap_or((0, 0));
        let head = (self.lane, self.start, self.end, self.shape as u8, &self.label, &self.letter);
        let Self { words, who, place: lines, is_wrong, .. } = self;
        (
            head.0,
            head.1,
            head.2,
            head.3,
            head.4,
            head.5,
            place,
            effect,
            words,
            who,
            lines,
            u8::from(*is_wrong),
        )
            .serialize(to)
    }
}

/// The time in which a fault was in force.
#[derive(Debug, Serialize)]
pub struct Band {
    pub from: u64,
    /// `None` if the fault lasted until the end.
    pub to: Option<u64>,
    pub label: String,
    /// The proof that it was in force, and how it ended.
    pub detail: String,
}

/// Something that happened at one time.
#[derive(Debug, Serialize)]
pub struct Mark {
    pub at: u64,
    pub label: String,
    /// `phase` or `leader`.
    pub kind: &'static str,
}
