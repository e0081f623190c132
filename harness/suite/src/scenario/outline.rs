//! Reads the sections `scenario:` and `situation:`, which describe a scenario without reference to a store.

use std::collections::BTreeMap;

use serde_json::Value;
use yaml::forms::{Choice, Custom, Flag, Mode, Parsed, Text};
use yaml::key::{Key, KeyDoc, key, keys, without};
use yaml::shape::{anything, described, map, object};

use super::{
    ClusterSize, FaultModel, Hits, Majority, Report, SECTION, Scenario, Situation, TargetRole, Topic,
    Versions, WorstCase,
};
use crate::decode::{
    self, CELL, EXPECT, FAULTS, LANGUAGES, MATRIX, NAME, PROCEDURES, SYSTEM, WORKLOAD, both_languages,
    language_keys,
};
use crate::diagnostics::{Diagnostic, Diagnostics, Problems};
use crate::fields::{Fields, scalar};
use crate::tree::{YamlNode, YamlValue};
use crate::{Bilingual, conditions};

const TOPICS: [(&str, Topic); 6] = [
    ("nodes", Topic::Nodes),
    ("network", Topic::Network),
    ("disks", Topic::Disks),
    ("clocks", Topic::Clocks),
    ("operations", Topic::Operations),
    ("transactions", Topic::Transactions),
];
const HITS: [(&str, Hits); 4] =
    [("one", Hits::One), ("minority", Hits::Minority), ("majority", Hits::Majority), ("all", Hits::All)];
const ROLES: [(&str, TargetRole); 2] = [("leader", TargetRole::Leader), ("follower", TargetRole::Follower)];
const MAJORITIES: [(&str, Majority); 2] = [("kept", Majority::Kept), ("lost", Majority::Lost)];
const FAULT_MODELS: [(&str, FaultModel); 2] =
    [("inside", FaultModel::Inside), ("outside", FaultModel::Outside)];
const SIZES: [(&str, ClusterSize); 6] = [
    ("any", ClusterSize::Any),
    ("2+", ClusterSize::TwoOrMore),
    ("3+", ClusterSize::ThreeOrMore),
    ("5+", ClusterSize::FiveOrMore),
    ("even", ClusterSize::Even),
    ("single", ClusterSize::Single),
];
const VERSIONS: [(&str, Versions); 3] =
    [("upgrade", Versions::Upgrade), ("mixed", Versions::Mixed), ("downgrade", Versions::Downgrade)];

/// The key of a cell that describes it.
pub(crate) const SITUATION: &str = "situation";

keys! {
    /// The keys in which a scenario differs from a suite.
    fn file_keys;

    /// The question.
    const ABOUT: Key<Custom> = key(SECTION, Custom(|| object([about_keys(), language_keys()])))
        .required("scenario: { topic: nodes, en: ..., zh: ... }");
    /// The keys of the system that differ from the defaults.
    const OWN_SYSTEM: Key<Custom> = key(SYSTEM.name, PARTIAL);
}

keys! {
    /// The keys in which a cell differs from that of a suite.
    fn cell_keys;

    /// What the cell does to the cluster.
    const CELL_SITUATION: Key<Custom> = key(SITUATION, Custom(|| object([situation_keys(), language_keys()])))
        .required("situation: { en: ..., zh: ... }");
}

keys! {
    /// The keys in which both the file and its cells differ.
    fn shared_keys;

    /// The keys of the workload that differ from the defaults.
    const OWN_WORKLOAD: Key<Custom> = key(WORKLOAD.name, PARTIAL);
    /// Faults of the first start.
    const OWN_FAULTS: Key<Custom> = key(FAULTS.name, PARTIAL);
    /// Steps with a name, for `call`. Their verbs may be actions of a store file.
    const OWN_PROCEDURES: Key<Custom> = key(PROCEDURES.name, PARTIAL);
}

/// A section that can be checked only once it is fitted to a store.
const PARTIAL: Custom = Custom(|| map(anything()));

keys! {
    fn about_keys;

    /// The part of the table that it belongs to.
    const TOPIC: Key<Choice<Topic>> = key("topic", Choice(&TOPICS)).required("topic: nodes");
}

keys! {
    fn situation_keys;

    /// How many nodes the fault hits.
    const HIT: Key<Mode<Hits>> = key("hits", Mode(&HITS));
    /// The role of the node that the fault hits.
    const ROLE: Key<Choice<TargetRole>> = key("role", Choice(&ROLES));
    /// The role of the store file that the fault hits.
    const STORE_ROLE: Key<Text> = key("store-role", Text("the name of a role"));
    /// How the versions of the nodes change.
    const VERSION_CHANGE: Key<Choice<Versions>> = key("versions", Choice(&VERSIONS));
    /// Whether a healthy majority is left during the fault.
    const MAJORITY: Key<Mode<Majority>> = key("majority", Mode(&MAJORITIES));
    /// Whether the fault is undone at once.
    const BRIEF: Key<Flag> = key("brief", Flag);
    /// Whether consensus promises to survive the fault.
    const FAULT_MODEL: Key<Mode<FaultModel>> = key("fault-model", Mode(&FAULT_MODELS));
    /// The number of nodes that the cell needs.
    const SIZE: Key<Mode<ClusterSize>> = key("size", Mode(&SIZES));
    /// What the steps of the worst case add.
    const WORST_CASE: Key<Custom> = key(conditions::WORST_CASE.name, Custom(|| object([case_keys()])));
    /// Whether timing decides the outcome.
    const RACE: Key<Flag> = key("race", Flag);
    /// Whether the answer reports latency and rate.
    const SLOWNESS: Key<Flag> = key("slowness", Flag);
    /// Whether the cell injects no fault.
    const WITHOUT_FAULT: Key<Flag> = key("without-fault", Flag);
    /// Sentences by label. Each is reported if the step with that label was done.
    const REPORTS: Key<Custom> = key("reports", Custom(|| map(described("A sentence.", object([report_keys(), language_keys()])))));
}

keys! {
    fn case_keys;

    /// The condition of the worst case.
    const WITH: Key<Parsed<Bilingual>> = key("with", LANGUAGES).required("with: { en: ..., zh: ... }");
    /// The condition of the ordinary case.
    const WITHOUT: Key<Parsed<Bilingual>> = key("without", LANGUAGES).required("without: { en: ..., zh: ... }");
}

keys! {
    fn report_keys;

    /// The sentence in a few words, for a table.
    const IN_BRIEF: Key<Parsed<Bilingual>> = key("brief", LANGUAGES);
}

impl Scenario {
    /// The schema of a scenario file, from the sections of a suite.
    pub(crate) fn shape(sections: &[KeyDoc]) -> Value {
        let cell = [without(decode::cell_keys(sections), EXPECT.name), shared_keys(), cell_keys()].concat();
        decode::matrix_shape(&[sections, &shared_keys(), &file_keys()].concat(), cell)
    }
}

/// Reads what a scenario file says about itself. Its steps are checked only when it is fitted.
pub fn outline(file: &str, bytes: &[u8]) -> Result<Scenario, Problems> {
    let source = crate::Source::read(file, bytes)?;
    source.scenario().cloned().ok_or_else(|| source.mistake(format!("the scenario has no `{SECTION}`")))
}

pub(crate) fn scenario(root: &YamlNode, out: &mut Diagnostics) -> Option<Scenario> {
    let mut fields = Fields::new(root, "the scenario", out)?;
    let name = NAME.require(&mut fields, "name: leader-crash", out);
    let name = name.and_then(|entry| scalar(&entry.value, "a name", out));
    let section = ABOUT.entry(&mut fields, out);
    let matrix =
        MATRIX.require(&mut fields, "matrix: [{ cell: leader, situation: { en: ..., zh: ... } }]", out);
    let situations = matrix.and_then(|entry| situations(&entry.value, out));

    let mut fields = Fields::new(&section?.value, "`scenario`", out)?;
    let topic = TOPIC.read(&mut fields, out);
    let question = both_languages(&mut fields, out);
    fields.finish(out);
    Some(Scenario { name: name?.text.clone(), topic: topic?, question: question?, situations: situations? })
}

fn situations(matrix: &YamlNode, out: &mut Diagnostics) -> Option<Vec<Situation>> {
    let cells = match &matrix.value {
        YamlValue::List(cells) if !cells.is_empty() => cells,
        _ => {
            out.push(Diagnostic::new(matrix.place.clone(), "`matrix` is a list of at least one cell"));
            return None;
        }
    };
    let mut read: Vec<Situation> = Vec::new();
    for cell in cells {
        let Some(situation) = situation(cell, out) else { continue };
        if read.iter().any(|other| other.cell == situation.cell) {
            out.push(Diagnostic::new(
                cell.place.clone(),
                format!("two cells are called `{}`", situation.cell),
            ));
        }
        read.push(situation);
    }
    Some(read)
}

fn situation(cell: &YamlNode, out: &mut Diagnostics) -> Option<Situation> {
    let mut fields = Fields::new(cell, "the cell", out)?;
    let name = CELL.require(&mut fields, "cell: leader", out);
    let name = name.and_then(|entry| scalar(&entry.value, "the name of a cell", out));
    if let Some(expect) = EXPECT.of(cell) {
        let message = "a scenario measures what a store does, so its cells expect nothing";
        out.push(Diagnostic::new(expect.key_place.clone(), message).label("remove this"));
    }
    let section = CELL_SITUATION.entry(&mut fields, out)?;

    let mut fields = Fields::new(&section.value, "`situation`", out)?;
    let text = both_languages(&mut fields, out);
    let hits = HIT.read(&mut fields, out);
    let role = ROLE.read(&mut fields, out);
    let store_role = STORE_ROLE.read(&mut fields, out);
    let versions = VERSION_CHANGE.read(&mut fields, out);
    let majority = MAJORITY.read(&mut fields, out);
    let is_brief = BRIEF.read(&mut fields, out) == Some(true);
    let fault_model = FAULT_MODEL.read(&mut fields, out);
    let size = SIZE.read(&mut fields, out);
    let worst_case = WORST_CASE.take(&mut fields).and_then(|entry| worst_case(&entry.value, out));
    let [is_race, is_about_slowness, is_without_fault] =
        [RACE, SLOWNESS, WITHOUT_FAULT].map(|key| key.read(&mut fields, out) == Some(true));
    let reports = REPORTS.take(&mut fields).and_then(|entry| reports(&entry.value, out));
    fields.finish(out);
    Some(Situation {
        cell: name?.text.clone(),
        text: text?,
        hits,
        role,
        store_role,
        versions,
        majority,
        is_brief,
        fault_model,
        size,
        worst_case,
        is_race,
        is_about_slowness,
        is_without_fault,
        reports: reports.unwrap_or_default(),
    })
}

fn reports(node: &YamlNode, out: &mut Diagnostics) -> Option<BTreeMap<String, Report>> {
    Fields::new(node, "`reports`", out)?;
    let mut reports = BTreeMap::new();
    for entry in node.entries() {
        let mut fields = Fields::new(&entry.value, format!("the report `{}`", entry.key), out)?;
        let sentence = both_languages(&mut fields, out);
        let brief = IN_BRIEF.read(&mut fields, out);
        fields.finish(out);
        reports.insert(entry.key.clone(), Report { sentence: sentence?, brief });
    }
    Some(reports)
}

fn worst_case(node: &YamlNode, out: &mut Diagnostics) -> Option<WorstCase> {
    let mut fields = Fields::new(node, "`worst-case`", out)?;
    let [with, without] = [WITH, WITHOUT].map(|key| key.read(&mut fields, out));
    fields.finish(out);
    Some(WorstCase { with: with?, without: without? })
}
