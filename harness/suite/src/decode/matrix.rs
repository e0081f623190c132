//! `matrix:` one suite per cell, each with its expected verdict.
//!
//! A cell changes the tree of the suite before it is read: rules and nodes of the system, values of `${{ }}` templates,
//! whole sections. So every section is read and checked for every cell by the code that reads it anyway, and every
//! problem points at where the cell or the suite says so. Invariant: what comes out for a cell could have been written
//! as a suite of its own.

use serde_json::Value;
use util::suggest;
use yaml::forms::{Count, Custom};
use yaml::key::{Derived, Key, KeyDoc, Read, key, keys, without};
use yaml::shape::{anything, described, list, map, object};
use yaml::template::CellValues;

use super::forms::DirectoryName;
use super::steps::keys::{ATTEMPTS, FINISH, OP_TIMEOUT, PROCEDURES, RULE, STEPS, WITHIN};
use super::system::{RULES, SIZE};
use super::{
    CHECKS, DURATION, EXPECT, FAULTS, QUESTION, QUIESCE, SYSTEM, THRESHOLDS, WARM_UP, WORKLOAD, called,
};
use crate::diagnostics::{Diagnostic, Diagnostics, SourceSpan};
use crate::fields::Fields;
use crate::model::Suite;
use crate::tree::{MapEntry, YamlNode, YamlValue};

/// The most cells of a matrix.
const CELLS_MAX: usize = 100;

/// The name in messages for a cell without a name. No real cell can have this name.
const NAMELESS: &str = "?";

keys! {
    fn matrix_keys(cell: &Value);

    /// The cells.
    pub(crate) const MATRIX: Key<Derived<Value>> = key("matrix", Derived(|cell| list(described("A cell.", cell.clone()))));
}

keys! {
    /// The keys of a cell that a suite does not have.
    fn own_keys;

    /// The name of the cell.
    pub(crate) const CELL: Key<DirectoryName> = key("cell", DirectoryName("cell")).required("cell: durable");
    /// Protocol rules on top of those of the suite.
    const CELL_RULES: Key<Custom> = RULES;
    /// The number of nodes in this cell.
    const NODES: Key<Count> = key(SIZE.name, SIZE.form);
    /// The values of the templates in this cell.
    const VALUES: Key<Custom> = key("values", Custom(|| map(anything())));
}

/// Sections that a cell can have in place of the suite's.
const SECTIONS: [&str; 15] = [
    WORKLOAD.name,
    WARM_UP.name,
    DURATION.name,
    FAULTS.name,
    STEPS.name,
    PROCEDURES.name,
    WITHIN.name,
    OP_TIMEOUT.name,
    FINISH.name,
    QUIESCE.name,
    CHECKS.name,
    THRESHOLDS.name,
    ATTEMPTS.name,
    RULE.name,
    crate::AUDIT,
];

/// The keys of a cell, from the sections of a suite.
pub(crate) fn cell_keys(sections: &[KeyDoc]) -> Vec<KeyDoc> {
    let sections = sections.iter().filter(|key| SECTIONS.contains(&key.name) || key.name == EXPECT.name);
    sections.map(|key| key.clone().required_if(key.name == EXPECT.name)).chain(own_keys()).collect()
}

/// The schema of a file with these sections, whose matrix has cells with these keys. Only cells expect something.
pub(crate) fn shape(sections: &[KeyDoc], cell: Vec<KeyDoc>) -> Value {
    let matrix = matrix_keys(&object([cell])).into_iter().map(|key| key.required_if(true));
    object([without(sections.to_vec(), EXPECT.name), matrix.collect()])
}

/// A cell, and the suite that it makes.
pub(super) struct Cell {
    pub(super) name: String,
    /// The suite's tree with this cell's changes.
    pub(super) root: YamlNode,
    /// The value of each template in this cell.
    pub(super) notes: Vec<(SourceSpan, String)>,
}

/// The cells of a suite file; those with errors of their own are left out.
pub(super) fn read(root: &YamlNode, matrix: &MapEntry, out: &mut Diagnostics) -> Vec<Cell> {
    let YamlValue::List(list) = &matrix.value.value else {
        let message = format!("`matrix` is a list of cells, not {}", matrix.value.kind());
        let help = "write `matrix:` and below it for example `- { cell: durable, expect: safe }`";
        out.push(Diagnostic::new(matrix.value.place.clone(), message).help(help));
        return Vec::new();
    };
    if list.is_empty() || list.len() > CELLS_MAX {
        let message = format!("a matrix has 1 to {CELLS_MAX} cells, and this has {}", list.len());
        out.push(Diagnostic::new(matrix.key_place.clone(), message));
        return Vec::new();
    }
    if let Some(expect) = EXPECT.of(root) {
        let message = "a suite with a matrix expects something of each cell, not of all at once";
        let diagnostic = Diagnostic::new(expect.key_place.clone(), message);
        out.push(diagnostic.help("move `expect` into the cells"));
    }
    let mut cells: Vec<(Cell, SourceSpan)> = Vec::new();
    for item in list {
        let Some((cell, place)) = cell(root, item, out) else { continue };
        match cells.iter().find(|(other, _)| other.name == cell.name && cell.name != NAMELESS) {
            Some((_, first)) => {
                let message = format!("two cells are called `{}`", cell.name);
                let diagnostic = Diagnostic::new(place, message).label("again here");
                out.push(diagnostic.also(first.clone(), "first here"));
            }
            None => cells.push((cell, place)),
        }
    }
    let mut cells: Vec<Cell> = cells.into_iter().map(|(cell, _)| cell).collect();
    let mut roots: Vec<&mut YamlNode> = cells.iter_mut().map(|cell| &mut cell.root).collect();
    called::keep_called(&mut roots);
    cells
}

/// The tree of a suite with the changes of one of its cells.
pub(crate) fn tree_of_cell(root: &YamlNode, item: &YamlNode, out: &mut Diagnostics) -> Option<YamlNode> {
    cell(root, item, out).map(|(cell, _)| cell.root)
}

fn cell(root: &YamlNode, item: &YamlNode, out: &mut Diagnostics) -> Option<(Cell, SourceSpan)> {
    let owner = match CELL.of(item).map(|entry| &entry.value.value) {
        Some(YamlValue::Scalar(name)) => format!("the cell `{}`", name.text),
        _ => "the cell".to_owned(),
    };
    let mut fields = Fields::new(item, owner, out)?.at(item.place.clone());
    let name = CELL.entry(&mut fields, out);
    let rules = CELL_RULES.take(&mut fields);
    let nodes = NODES.take(&mut fields);
    let values = VALUES.take(&mut fields);
    let expect = EXPECT.require(&mut fields, "expect: safe", out);
    let sections: Vec<&MapEntry> = SECTIONS.into_iter().filter_map(|section| fields.take(section)).collect();
    fields.finish(out);
    // One without a name is read anyway, so that all problems are reported at once.
    let (name, place) = match name {
        Some(name) => (CELL.form.read(name, out)?, name.value.place.clone()),
        None => (NAMELESS.to_owned(), item.place.clone()),
    };
    let mut entries = match &root.value {
        YamlValue::Map(entries) => entries.clone(),
        _ => return None,
    };
    entries.retain(|entry| ![MATRIX.name, QUESTION.name, EXPECT.name].contains(&entry.key.as_str()));
    for section in sections.into_iter().chain(expect) {
        put(&mut entries, section);
    }
    if let Some(system) = entries.iter_mut().find(|entry| entry.key == SYSTEM.name) {
        change_system(&mut system.value, nodes, rules, out);
    }
    let root = YamlNode { place: root.place.clone(), value: YamlValue::Map(entries) };
    let values = CellValues::read(values, &name, out)?;
    let (root, notes) = values.fill_in(&root, out)?;
    expect?;
    Some((Cell { name, root, notes }, place))
}

/// Nodes and rules of the cell in place of those of the suite, the other rules as they are.
fn change_system(
    system: &mut YamlNode,
    nodes: Option<&MapEntry>,
    rules: Option<&MapEntry>,
    out: &mut Diagnostics,
) {
    let YamlValue::Map(entries) = &mut system.value else { return };
    if let Some(nodes) = nodes {
        put(entries, nodes);
    }
    let Some(rules) = rules else { return };
    let YamlValue::Map(more) = &rules.value.value else {
        if rules.value.value != YamlValue::Null {
            let message = format!("`rules` is a map from rules to values, not {}", rules.value.kind());
            out.push(Diagnostic::new(rules.value.place.clone(), message));
        }
        return;
    };
    match entries.iter_mut().find(|entry| entry.key == RULES.name) {
        Some(MapEntry { value: YamlNode { value: YamlValue::Map(present), .. }, .. }) => {
            more.iter().for_each(|rule| put(present, rule));
        }
        _ => put(entries, rules),
    }
}

fn put(entries: &mut Vec<MapEntry>, new: &MapEntry) {
    match entries.iter_mut().find(|entry| entry.key == new.key) {
        Some(entry) => *entry = new.clone(),
        None => entries.push(new.clone()),
    }
}

/// The names of all cells, also of those with problems.
pub(super) fn names(matrix: &MapEntry) -> Vec<&str> {
    let YamlValue::List(list) = &matrix.value.value else { return Vec::new() };
    let name = |cell| match &CELL.of(cell)?.value.value {
        YamlValue::Scalar(scalar) => Some(scalar.text.as_str()),
        _ => None,
    };
    list.iter().filter_map(name).collect()
}

/// Refuses `--set` of a rule that the cells set themselves: their expected verdicts speak of their own values.
pub(super) fn refuse_sets(matrix: &MapEntry, sets: &[String], out: &mut Diagnostics) {
    let YamlValue::List(list) = &matrix.value.value else { return };
    for (index, set) in sets.iter().enumerate() {
        let name = set.split('=').next().unwrap_or_default();
        let setting = list
            .iter()
            .filter(|cell| CELL_RULES.of(cell).is_some_and(|rules| rules.value.entry(name).is_some()));
        let cells: Vec<String> = setting
            .filter_map(|cell| match &CELL.of(cell)?.value.value {
                YamlValue::Scalar(scalar) => Some(scalar.text.clone()),
                _ => None,
            })
            .collect();
        if !cells.is_empty() {
            let cells: Vec<&str> = cells.iter().map(String::as_str).collect();
            let message = format!("the cells of the matrix differ in `{name}`");
            let diagnostic = Diagnostic::new(SourceSpan::set(index, 0..set.len()), message);
            out.push(diagnostic.help(format!("choose a cell: `--cell` {}", suggest::one_of(&cells))));
        }
    }
}

/// Refuses a control that is compared with a third cell itself.
pub(super) fn controls(suites: &[Suite], matrix: &MapEntry, out: &mut Diagnostics) {
    let find = |name: &str| suites.iter().find(|suite| suite.cell.as_deref() == Some(name));
    for suite in suites {
        let Some(control) = suite.control().and_then(find) else { continue };
        if let (Some(other), Some(cell), Some(name)) = (control.control(), &suite.cell, &control.cell) {
            let message =
                format!("`{cell}` is compared with `{name}`, which is itself compared with `{other}`");
            let diagnostic = Diagnostic::new(matrix.key_place.clone(), message);
            out.push(diagnostic.help("a control makes no comparison of its own"));
        }
    }
}
