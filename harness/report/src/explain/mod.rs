//! A verdict in words: the sentence, who did what, what forces the contradiction, and what would change the answer.
//!
//! Invariant: what is said follows from the verdict and the recorded operations alone; a claim such as "without b the others
//! can be explained" was checked by the checker before it is made. Text and page both show an [`Explanation`], so they
//! cannot differ. It has no search of its own: where the checker knows no reason, none is invented.

mod entries;
mod operations;
mod sketch;
mod text;

use checker::history::Recording;
use checker::history::formats::{Clock, Specification};
use checker::linearizability::FailedCas;
use checker::properties;
use checker::properties::names::LINEARIZABLE;
use checker::verdict::{
    Cause, Counterexample, Coverage, Dependency, ProcessNamer, Verdict, ViolationKind, distinct_decimals,
    milliseconds_with, seconds_with,
};
pub use entries::{LineMapping, ProofEntry};
pub use sketch::{OperationBar, Sketch};
pub use text::text;
pub(crate) use text::when;

/// The most operations of a counterexample that are shown, because a reader looks at no more. They are the
/// last ones, where the contradiction appears.
const SHOWN: usize = 40;

/// What is needed to explain a verdict, beside the verdict itself.
#[derive(Clone, Copy)]
pub struct ExplainContext<'m> {
    /// The operations of the history; none for transactions.
    pub recording: &'m Recording,
    /// The model of the history.
    pub specification: Specification,
    /// How a refused CAS was judged.
    pub failed_cas: FailedCas,
    pub clock: Clock,
    pub unit: TimeUnit,
    /// Where operations stand in their file.
    pub origin: LineMapping,
    /// Bytes that may be held beside the operations, about.
    pub room: usize,
    /// How the processes of the history are called.
    pub namer: ProcessNamer<'m>,
}

/// One verdict, explained.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    pub property: String,
    /// The answer, in one sentence.
    pub sentence: String,
    /// The operations or events that prove a violation, in the order of time.
    pub entries: Vec<ProofEntry>,
    /// How many earlier operations are not among `entries`.
    pub left_out: usize,
    /// The entries as bars, a row for each process or node.
    pub sketch: Sketch,
    /// The dependencies of transactions that form a cycle.
    pub cycle: Vec<Dependency>,
    /// The details, by heading.
    pub points: Vec<Section>,
    pub clock: Clock,
    pub unit: TimeUnit,
}

/// A few statements under a heading.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Section {
    /// The heading, without a colon.
    pub heading: &'static str,
    /// The statements, a sentence each.
    pub lines: Vec<String>,
}

impl Section {
    fn new(heading: &'static str, lines: Vec<String>) -> Option<Self> {
        (!lines.is_empty()).then_some(Self { heading, lines })
    }
}

pub fn explain(property: &str, verdict: &Verdict, context: &ExplainContext<'_>) -> Explanation {
    let explanation = match verdict {
        Verdict::Violated(counterexample) => violated(property, counterexample, context),
        Verdict::Holds(coverage) => holds(property, coverage, context),
        Verdict::Inconclusive(cause) => inconclusive(cause),
    };
    Explanation { clock: context.clock, unit: context.unit, ..about(property, explanation) }
}

/// Explains why there is no answer, also where no recording could be read.
pub fn undecided(property: &str, cause: &Cause) -> Explanation {
    about(property, inconclusive(cause))
}

fn about(property: &str, mut explanation: Explanation) -> Explanation {
    explanation.property = property.to_owned();
    let lines = explanation.points.iter_mut().flat_map(|point| &mut point.lines);
    let reasons = explanation.cycle.iter_mut().map(|arrow| &mut arrow.why);
    for text in lines.chain(reasons).chain([&mut explanation.sentence]) {
        *text = super::cut::lines(text);
    }
    if let Some(kind) = properties::find(property) {
        explanation
            .points
            .insert(0, Section { heading: "What it demands", lines: vec![kind.summary.to_owned()] });
    }
    explanation
}

fn plain(sentence: String, points: Vec<Option<Section>>) -> Explanation {
    Explanation {
        property: String::new(),
        sentence,
        entries: Vec::new(),
        left_out: 0,
        sketch: Sketch::default(),
        cycle: Vec::new(),
        points: points.into_iter().flatten().collect(),
        clock: Clock::Nanoseconds,
        unit: TimeUnit::default(),
    }
}

fn violated(property: &str, counterexample: &Counterexample, context: &ExplainContext<'_>) -> Explanation {
    let left_out = counterexample.evidence.len().saturating_sub(SHOWN);
    let mut entries = entries::entries(&counterexample.evidence[left_out..], context);
    if property == judge::NODES_STAY_UP {
        // Each of these crashes is a violation by itself.
        entries.iter_mut().for_each(|entry| entry.is_wrong = true);
    }
    let complete = left_out == 0;
    let cycle = match &counterexample.kind {
        ViolationKind::Anomaly { cycle, .. } => cycle.to_vec(),
        _ => Vec::new(),
    };
    let points = match property {
        LINEARIZABLE => operations::sections(&entries, complete, context),
        _ => Vec::new(),
    };
    Explanation {
        sketch: Sketch::new(&entries, context.namer),
        entries,
        left_out,
        cycle,
        ..plain(counterexample.summary_with(context.namer), points)
    }
}

fn holds(property: &str, coverage: &Coverage, context: &ExplainContext<'_>) -> Explanation {
    let sentence = format!("no violation found in {}", coverage.text());
    let of_history = |kind: &properties::PropertyKind| !kind.needs.is_trace();
    let mut examined = if properties::find(property).is_some_and(of_history) {
        operations::examined(context)
    } else {
        Vec::new()
    };
    if let Some((power, percent)) = coverage.power.and_then(|power| Some((power, power.percent()?))) {
        examined.push(format!(
            "power: {} old values were tried in the place of real answers. This history refutes {} of them ({percent} %)",
            power.tried, power.refuted
        ));
    }
    let limits = vec!["This is true for this recording only. Another run may find a violation.".to_owned()];
    plain(
        sentence,
        vec![Section::new("What was examined", examined), Section::new("What it does not say", limits)],
    )
}

fn inconclusive(cause: &Cause) -> Explanation {
    let (sentence, reached, help): (&str, &str, &[&str]) = match cause {
        Cause::Time { reached } => (
            "the time ran out before there was an answer",
            reached,
            &[
                "more time (--timeout 10m; for a run, `timeout` of the check in its suite)",
                "values that are written only once: then an exact rule decides without a search",
                "more keys with fewer operations each, and fewer operations of unknown outcome",
            ],
        ),
        Cause::Memory { reached } => (
            "the memory ran out before there was an answer",
            reached,
            &[
                "more memory (--memory 4GiB)",
                "values that are written only once: then an exact rule decides without a search",
                "fewer clients at a time, and fewer operations of unknown outcome",
            ],
        ),
        Cause::Evidence { reason } => (
            "the recording is not enough for a verdict",
            reason,
            &["a longer run, or a complete recording. More time or memory would not help"],
        ),
        Cause::Model { reason } => (
            "no model fits",
            reason,
            &["the right --model, or a workload that uses one kind of operation on each key"],
        ),
    };
    let help = help.iter().map(|&line| line.to_owned()).collect();
    plain(
        format!("inconclusive: {sentence}"),
        vec![
            Section::new("How far it came", vec![reached.to_owned()]),
            Section::new("What would help", help),
            Section::new(
                "What it says of the store",
                vec!["Nothing. It is neither a violation nor a pass.".to_owned()],
            ),
        ],
    )
}

/// The one unit in which an explanation or a page gives all times.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub enum TimeUnit {
    /// For a history file.
    #[default]
    #[serde(rename = "ms")]
    Milliseconds,
    /// For a run, whose clock begins at 0.
    #[serde(rename = "s")]
    Seconds,
}

impl TimeUnit {
    pub(crate) fn symbol(self) -> &'static str {
        match self {
            TimeUnit::Milliseconds => "ms",
            TimeUnit::Seconds => "s",
        }
    }

    pub(crate) fn nanoseconds(self) -> f64 {
        match self {
            TimeUnit::Milliseconds => 1e6,
            TimeUnit::Seconds => 1e9,
        }
    }

    /// The decimals that tell the times of these entries apart.
    pub(crate) fn decimals(self, entries: &[ProofEntry], clock: Clock) -> usize {
        let periods = entries.iter().map(|entry| (entry.start, entry.end));
        distinct_decimals(periods, |at, decimals| self.number(at, clock, decimals))
    }

    /// A time of this clock, without the symbol.
    fn number(self, at: u64, clock: Clock, decimals: usize) -> String {
        match self {
            TimeUnit::Milliseconds => milliseconds_with(clock.told(at), decimals),
            TimeUnit::Seconds => seconds_with(at, decimals),
        }
    }
}

/// A time with its unit, or a line of the file.
pub(crate) fn time(at: u64, clock: Clock, unit: TimeUnit) -> String {
    time_with(at, clock, unit, 3)
}

fn time_with(at: u64, clock: Clock, unit: TimeUnit, decimals: usize) -> String {
    match clock {
        Clock::Lines => format!("line {at}"),
        Clock::Nanoseconds | Clock::Since(_) => {
            format!("{} {}", unit.number(at, clock, decimals), unit.symbol())
        }
    }
}
