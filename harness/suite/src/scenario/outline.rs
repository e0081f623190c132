//! Reads the sections `scenario:` and `situation:`, which describe a scenario without reference to a store.

use std::collections::BTreeMap;

use super::{
    ClusterSize, FaultModel, Hits, Majority, Report, SECTION, Scenario, Situation, TargetRole, Topic,
    Versions, WORST_CASE, WorstCase,
};
use crate::Bilingual;
use crate::decode::{both_languages, choice, one_of, possible};
use crate::diagnostics::{Diagnostic, Diagnostics, Problems};
use crate::fields::{Fields, scalar};
use crate::tree::{YamlNode, YamlValue};

pub(crate) const TOPICS: [(&str, Topic); 6] = [
    ("nodes", Topic::Nodes),
    ("network", Topic::Network),
    ("disks", Topic::Disks),
    ("clocks", Topic::Clocks),
    ("operations", Topic::Operations),
    ("transactions", Topic::Transactions),
];
pub(crate) const HITS: [(&str, Hits); 4] =
    [("one", Hits::One), ("minority", Hits::Minority), ("majority", Hits::Majority), ("all", Hits::All)];
pub(crate) const ROLES: [(&str, Option<TargetRole>); 2] =
    [("leader", Some(TargetRole::Leader)), ("follower", Some(TargetRole::Follower))];
pub(crate) const MAJORITIES: [(&str, Majority); 2] = [("kept", Majority::Kept), ("lost", Majority::Lost)];
pub(crate) const FAULT_MODELS: [(&str, FaultModel); 2] =
    [("inside", FaultModel::Inside), ("outside", FaultModel::Outside)];
pub(crate) const SIZES: [(&str, ClusterSize); 6] = [
    ("any", ClusterSize::Any),
    ("2+", ClusterSize::TwoOrMore),
    ("3+", ClusterSize::ThreeOrMore),
    ("5+", ClusterSize::FiveOrMore),
    ("even", ClusterSize::Even),
    ("single", ClusterSize::Single),
];
pub(crate) const VERSIONS: [(&str, Option<Versions>); 3] = [
    ("upgrade", Some(Versions::Upgrade)),
    ("mixed", Some(Versions::Mixed)),
    ("downgrade", Some(Versions::Downgrade)),
];
pub(super) const FLAGS: [(&str, bool); 2] = [("true", true), ("false", false)];

/// The key of a cell that describes it.
pub(crate) const SITUATION: &str = "situation";

/// Reads what a scenario file says about itself. Its steps are checked only when it is fitted.
pub fn outline(file: &str, bytes: &[u8]) -> Result<Scenario, Problems> {
    let source = crate::Source::read(file, bytes)?;
    source.scenario().cloned().ok_or_else(|| source.mistake(format!("the scenario has no `{SECTION}`")))
}

pub(crate) fn scenario(root: &YamlNode, out: &mut Diagnostics) -> Option<Scenario> {
    let mut fields = Fields::new(root, "the scenario", out)?;
    let name = fields.require("name", "name: leader-crash", out);
    let name = name.and_then(|entry| scalar(&entry.value, "a name", out));
    let section = fields.require(SECTION, "scenario: { topic: nodes, en: ..., zh: ... }", out);
    let matrix = fields.require("matrix", "matrix: [{ cell: leader, situation: { en: ..., zh: ... } }]", out);
    let situations = matrix.and_then(|entry| situations(&entry.value, out));

    let mut fields = Fields::new(&section?.value, "`scenario`", out)?;
    let topic = fields.require("topic", "topic: nodes", out);
    let topic = topic.and_then(|entry| choice(&entry.value, "topic", TOPICS, out));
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
    let name = fields.require("cell", "cell: leader", out);
    let name = name.and_then(|entry| scalar(&entry.value, "the name of a cell", out));
    if let Some(expect) = fields.peek("expect") {
        let message = "a scenario measures what a store does, so its cells expect nothing";
        out.push(Diagnostic::new(expect.key_place.clone(), message).label("remove this"));
    }
    let section = fields.require(SITUATION, "situation: { en: ..., zh: ... }", out)?;

    let mut fields = Fields::new(&section.value, "`situation`", out)?;
    let text = both_languages(&mut fields, out);
    let hits = one_of(&mut fields, "hits", Hits::One, HITS, out);
    let role = one_of(&mut fields, "role", None, ROLES, out);
    let store_role =
        fields.take("store-role").and_then(|entry| scalar(&entry.value, "the name of a role", out));
    let versions = one_of(&mut fields, "versions", None, VERSIONS, out);
    let majority = one_of(&mut fields, "majority", Majority::Kept, MAJORITIES, out);
    let is_brief = one_of(&mut fields, "brief", false, FLAGS, out);
    let fault_model = one_of(&mut fields, "fault-model", FaultModel::Inside, FAULT_MODELS, out);
    let size = one_of(&mut fields, "size", ClusterSize::Any, SIZES, out);
    let worst_case =
        possible(&mut fields, WORST_CASE, None, out, |node, out| worst_case(node, out).map(Some));
    let is_race = one_of(&mut fields, "race", false, FLAGS, out);
    let is_about_slowness = one_of(&mut fields, "slowness", false, FLAGS, out);
    let is_without_fault = one_of(&mut fields, "without-fault", false, FLAGS, out);
    let reports = possible(&mut fields, "reports", BTreeMap::new(), out, reports);
    fields.finish(out);
    Some(Situation {
        cell: name?.text.clone(),
        text: text?,
        hits: hits?,
        role: role?,
        store_role: store_role.map(|role| role.text.clone()),
        versions: versions?,
        majority: majority?,
        is_brief: is_brief?,
        fault_model: fault_model?,
        size: size?,
        worst_case: worst_case?,
        is_race: is_race?,
        is_about_slowness: is_about_slowness?,
        is_without_fault: is_without_fault?,
        reports: reports?,
    })
}

fn reports(node: &YamlNode, out: &mut Diagnostics) -> Option<BTreeMap<String, Report>> {
    Fields::new(node, "`reports`", out)?;
    let mut reports = BTreeMap::new();
    for entry in node.entries() {
        let mut fields = Fields::new(&entry.value, format!("the report `{}`", entry.key), out)?;
        let sentence = both_languages(&mut fields, out);
        let brief = possible(&mut fields, "brief", None, out, |node, out| {
            text(node, "`brief`".to_owned(), out).map(Some)
        });
        fields.finish(out);
        reports.insert(entry.key.clone(), Report { sentence: sentence?, brief: brief? });
    }
    Some(reports)
}

fn worst_case(node: &YamlNode, out: &mut Diagnostics) -> Option<WorstCase> {
    let mut fields = Fields::new(node, "`worst-case`", out)?;
    let [with, without] = ["with", "without"].map(|key| {
        let entry = fields.require(key, &format!("{key}: {{ en: ..., zh: ... }}"), out)?;
        text(&entry.value, format!("`{key}`"), out)
    });
    fields.finish(out);
    Some(WorstCase { with: with?, without: without? })
}

fn text(node: &YamlNode, what: String, out: &mut Diagnostics) -> Option<Bilingual> {
    let mut fields = Fields::new(node, what, out)?;
    let text = both_languages(&mut fields, out);
    fields.finish(out);
    text
}
