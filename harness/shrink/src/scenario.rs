//! The steps of a scenario as its author wrote them, so that some can be left out and the rest written again. Pure.
//!
//! Invariant: a step stays whole, with all that is inside it. The cell of a matrix becomes a suite of its own.

use std::collections::BTreeSet;

use rundir::StepRecord;
use script::model::{BeforeStart, Script, ScriptStep, Signal, TimerSpeed, Verb};
use suite::{SCRIPTED, Suite};
use yaml::diagnostics::Diagnostics;
use yaml::tree::{self, MapEntry, YamlNode, YamlScalar, YamlValue};
use yaml::write::{block, flow};

use super::faults::Part;

/// The keys beside `steps` that the writer of suites does not know.
const KEYS: [&str; 5] = ["within", "op-timeout", "finish", "attempts", "rule"];
/// The verbs that end the fault of an earlier step.
const ENDINGS: [&str; 3] = ["start", "resume", "heal"];

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Scenario {
    steps: Vec<Step>,
    procedures: Vec<MapEntry>,
    settings: Vec<MapEntry>,
    has_clients: bool,
}

#[derive(Clone, Debug, PartialEq)]
struct Step {
    keys: Vec<MapEntry>,
    words: String,
    /// The verbs of the faults in it.
    faults: Vec<String>,
}

impl Scenario {
    /// `None` if the text is not that of the suite.
    pub(super) fn read(suite: &Suite, text: &str) -> Option<Self> {
        let root = tree::parse(text, &mut Diagnostics::default())?;
        let script = suite.script.as_ref()?;
        let is_own = |cell: &&YamlNode| get(cell, "cell").and_then(scalar) == suite.cell.as_deref();
        let cell = get(&root, "matrix").and_then(|matrix| items(matrix).iter().find(is_own));
        let values = cell.and_then(|cell| get(cell, "values")).map_or(&[][..], entries);
        let section = |key: &str| {
            let found = cell.into_iter().chain([&root]).flat_map(entries).find(|entry| entry.key == key)?;
            Some(MapEntry { value: filled(&found.value, values), ..found.clone() })
        };
        let written = section("steps")?.value;
        let step = |node: &YamlNode, read: &ScriptStep| Step {
            keys: entries(node).to_vec(),
            words: read.text.clone(),
            faults: within(read).into_iter().filter(|step| is_fault(&step.verb)).map(verb).collect(),
        };
        if items(&written).len() != script.steps.len() {
            return None;
        }
        Some(Self {
            steps: items(&written).iter().zip(&script.steps).map(|(node, read)| step(node, read)).collect(),
            procedures: section("procedures").map(|all| entries(&all.value).to_vec()).unwrap_or_default(),
            settings: KEYS.into_iter().filter_map(section).collect(),
            has_clients: suite.workload.kind != SCRIPTED,
        })
    }

    pub(super) fn faults(&self) -> usize {
        self.steps.iter().map(|step| step.faults.len()).sum()
    }

    pub(super) fn parts(&self) -> Vec<Part> {
        let part = |step: &Step| Part {
            words: step.words.clone(),
            class: step.faults.first().cloned(),
            is_point: false,
        };
        self.steps.iter().map(part).collect()
    }

    /// The steps that had begun at this time of their run.
    pub(super) fn until(&self, script: &Script, log: &[StepRecord], until: u64) -> Self {
        // A line of a procedure may have been played earlier. Its step then stays.
        let began = |step: &ScriptStep| {
            let lines: BTreeSet<usize> = within(step).iter().map(|step| step.line).collect();
            log.iter().filter(|played| lines.contains(&played.line)).map(|played| played.from).min()
        };
        let last = script.steps.iter().rposition(|step| began(step).is_some_and(|at| at <= until));
        // A step that was cut short is not in the log.
        let is_late =
            |at: &usize| began(&script.steps[*at]).is_some() || last.is_some_and(|last| *at > last + 1);
        let end = (last.map_or(1, |last| last + 1)..self.steps.len()).find(is_late);
        self.without(&|at| end.is_some_and(|end| at >= end))
    }

    /// The scenario without these steps, and without those that end their faults.
    pub(super) fn without(&self, is_gone: &dyn Fn(usize) -> bool) -> Self {
        let mut steps = Vec::new();
        let mut missing = Vec::<String>::new();
        for (at, step) in self.steps.iter().enumerate() {
            let ending = step.keys.iter().find(|entry| ENDINGS.contains(&entry.key.as_str()));
            let ended = ending.and_then(|entry| missing.iter().position(|step| *step == flow(&entry.value)));
            match ended {
                Some(ended) => drop(missing.remove(ended)),
                None if !is_gone(at) => steps.push(step.clone()),
                None if step.faults.is_empty() => {}
                None => missing.extend(step.keys.iter().map(|entry| flow(&entry.value))),
            }
        }
        Self { steps, ..self.clone() }
    }

    /// Puts the steps into the text of a suite without faults, in the place of its duration.
    pub(super) fn in_suite(&self, text: &str) -> String {
        let line = |line: &str| match line.split(':').next() {
            Some("duration") => self.text(),
            Some("workload") if !self.has_clients => String::new(),
            _ => format!("{line}\n"),
        };
        text.lines().map(line).collect()
    }

    fn text(&self) -> String {
        let mut text: String = self.settings.iter().map(|entry| block(entry) + "\n").collect();
        let called = self.called();
        for (number, procedure) in
            self.procedures.iter().filter(|procedure| called.contains(&procedure.key)).enumerate()
        {
            text += &format!("{}  {}\n", if number == 0 { "procedures:\n" } else { "" }, block(procedure));
        }
        text += "steps:\n";
        for step in &self.steps {
            text += &format!("  - {}\n", step.keys.iter().map(block).collect::<Vec<_>>().join("\n    "));
        }
        text
    }

    /// The procedures that are still called. The reader refuses any other.
    fn called(&self) -> BTreeSet<String> {
        let mut open: Vec<&MapEntry> = self.steps.iter().flat_map(|step| &step.keys).collect();
        let mut called = BTreeSet::new();
        while let Some(entry) = open.pop() {
            match scalar(&entry.value) {
                Some(name) if entry.key == "call" && called.insert(name.to_owned()) => {
                    open.extend(self.procedures.iter().find(|procedure| procedure.key == name));
                }
                _ => open.extend(entries_below(&entry.value)),
            }
        }
        called
    }
}

/// A step and all steps inside it.
fn within(step: &ScriptStep) -> Vec<&ScriptStep> {
    std::iter::once(step).chain(step.inner().into_iter().flatten().flat_map(within)).collect()
}

fn verb(step: &ScriptStep) -> String {
    step.text.split(':').next().unwrap_or_default().to_owned()
}

fn is_fault(verb: &Verb) -> bool {
    match verb {
        Verb::Signal { signal, .. } => *signal != Signal::Resume,
        Verb::Start { first, .. } => *first == BeforeStart::Kill,
        Verb::PowerLoss { .. } | Verb::Failpoint { .. } | Verb::Fault { .. } | Verb::Edit { .. } => true,
        Verb::Timers { speed, .. } => *speed != TimerSpeed::Normal,
        Verb::Cut(_) | Verb::Isolate(_) | Verb::Partition(_) | Verb::Messages { .. } => true,
        _ => false,
    }
}

fn entries(node: &YamlNode) -> &[MapEntry] {
    if let YamlValue::Map(entries) = &node.value { entries } else { &[] }
}

fn items(node: &YamlNode) -> &[YamlNode] {
    if let YamlValue::List(items) = &node.value { items } else { &[] }
}

/// The entries of a map, or of the maps in a list.
fn entries_below(node: &YamlNode) -> Vec<&MapEntry> {
    entries(node).iter().chain(items(node).iter().flat_map(entries_below)).collect()
}

fn get<'n>(node: &'n YamlNode, key: &str) -> Option<&'n YamlNode> {
    entries(node).iter().find(|entry| entry.key == key).map(|entry| &entry.value)
}

fn scalar(node: &YamlNode) -> Option<&str> {
    if let YamlValue::Scalar(scalar) = &node.value { Some(&scalar.text) } else { None }
}

/// The node with the values of a cell in the place of its templates.
fn filled(node: &YamlNode, values: &[MapEntry]) -> YamlNode {
    let value = match &node.value {
        YamlValue::Null => YamlValue::Null,
        YamlValue::List(items) => YamlValue::List(items.iter().map(|item| filled(item, values)).collect()),
        YamlValue::Map(entries) => YamlValue::Map(
            entries
                .iter()
                .map(|entry| MapEntry { value: filled(&entry.value, values), ..entry.clone() })
                .collect(),
        ),
        YamlValue::Scalar(written) => {
            let mut pieces = written.text.split("${{");
            let mut text = pieces.next().unwrap_or_default().to_owned();
            for (name, after) in pieces.filter_map(|piece| piece.split_once("}}")) {
                let value = values.iter().find(|entry| entry.key == name.trim()).map(|entry| &entry.value);
                let is_only_a_template = written.text.len() == name.len() + "${{}}".len();
                if is_only_a_template && let Some(whole) = value {
                    return whole.clone();
                }
                text = text + value.and_then(scalar).unwrap_or_default() + after;
            }
            YamlValue::Scalar(YamlScalar { text, style: written.style })
        }
    };
    YamlNode { value, place: node.place.clone() }
}
