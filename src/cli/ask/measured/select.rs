//! Chooses the rows that answer a question on a store.
//!
//! Invariant: the words of a question only narrow the rows down, or lead to a scenario with the same fault. If no row fits them,
//! all rows of the scenario are run.

use answers::{Row, Subject};
use checker::history::visible;
use suite::scenario::{Hits, TargetRole};
use util::exit::Failure;

use crate::catalogue::black_box::{BlackBoxIndex, Relation};
use crate::catalogue::{Affected, Catalogue, affected_nodes, role_of};
use crate::cli::ask::choose::Chosen;

/// A larger cluster is started only if `--nodes` asks for it.
const ADOPTED_SIZE_MAX: u16 = 7;

/// A question, and the rows that are run for it.
#[derive(Clone)]
pub(super) struct Question {
    /// Its name in the catalogue.
    pub(super) id: String,
    pub(super) relation: Relation,
    pub(super) rows: Vec<Row>,
    /// How a count in the user's words has chosen the rows.
    pub(super) reading: Option<Reading>,
    /// Whether `--all` or `--group` has chosen it.
    pub(super) is_one_of_many: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Reading {
    pub(super) hits: Hits,
    pub(super) cluster_size: u32,
}

impl Question {
    fn new(id: &str, relation: Relation, rows: Vec<&Row>) -> Self {
        let rows = rows.into_iter().cloned().collect();
        Self { id: id.to_owned(), relation, rows, reading: None, is_one_of_many: false }
    }
}

/// Every scenario, by topic.
pub(super) fn all(index: &BlackBoxIndex) -> Vec<Question> {
    let scenarios = index.rows().chunk_by(|one, other| one.question == other.question);
    let question = |rows: &[Row]| Question {
        is_one_of_many: true,
        ..Question::new(&rows[0].question, Relation::Same, rows.iter().collect())
    };
    scenarios.map(question).collect()
}

/// The scenarios that the questions of a group lead to.
pub(super) fn of_group(index: &BlackBoxIndex, names: &[&str]) -> Vec<Question> {
    let targets = names.iter().filter_map(|name| index.link(name)?.targets.first());
    let wanted: Vec<&Row> = targets.flat_map(|target| index.rows_of(target)).collect();
    let mut questions = all(index);
    for question in &mut questions {
        question.rows.retain(|row| wanted.contains(&row));
    }
    questions.retain(|question| !question.rows.is_empty());
    questions
}

/// The scenario, or the row `scenario/cell`, with exactly this name. A question about a rule is more than its scenario.
pub(super) fn by_row_id(index: &BlackBoxIndex, id: &str) -> Option<Question> {
    if index.link(id).is_some_and(|link| link.relation != Relation::Same) {
        return None;
    }
    let rows = index.rows_of(id);
    Some(Question::new(&rows.first()?.question.clone(), Relation::Same, rows))
}

/// The scenario whose title this is, as `--list` prints it.
pub(super) fn by_title(index: &BlackBoxIndex, query: &str) -> Option<Question> {
    let letters = |text: &str| text.to_lowercase().replace(|sign: char| !sign.is_alphanumeric(), "");
    let is_title =
        |row: &&Row| [&row.title.en, &row.title.zh].iter().any(|title| letters(title) == letters(query));
    let scenario = &index.rows().iter().find(is_title)?.question;
    Some(Question::new(scenario, Relation::Same, index.rows_of(scenario)))
}

/// The questions with these names or numbers. `wording` narrows their rows down, and a cluster size in it becomes that of `subject`, if the store allows it.
pub(super) fn of_names(
    index: &BlackBoxIndex,
    chosen: &Chosen,
    wording: Option<&str>,
    subject: &mut Subject,
) -> Result<Vec<Question>, Failure> {
    let names: Vec<&str> = chosen.names.iter().map(String::as_str).collect();
    let catalogue = Catalogue::part(&names)?;
    let mut questions: Vec<Question> = Vec::new();
    for name in names {
        let id = catalogue.number(name).map_or(name, |number| number.best.as_str());
        let mut question = linked(index, id, subject)?;
        // In a question with several parts, nobody knows to which one a count belongs.
        if let Some(wording) = wording
            && chosen.is_in_words
            && chosen.names.len() == 1
        {
            narrow(&mut question, index, wording, subject)?;
        }
        if questions.iter().all(|earlier| earlier.id != question.id) {
            questions.push(question);
        }
    }
    Ok(questions)
}

/// The rows of the first target that the store can run. Those of the question's own scenario stay, to tell the key that is missing.
fn linked(index: &BlackBoxIndex, id: &str, subject: &Subject) -> Result<Question, Failure> {
    let Some(link) = index.link(id) else { return Ok(Question::new(id, Relation::Related, Vec::new())) };
    let mut rows = Vec::new();
    for target in &link.targets {
        let of_target = index.rows_of(target);
        let mut can_run = false;
        for row in &of_target {
            can_run |= subject.obstacle(row)?.is_none();
        }
        if can_run || target == id || (rows.is_empty() && link.targets.last() == Some(target)) {
            rows.extend(of_target);
        }
        if can_run {
            break;
        }
    }
    Ok(Question::new(id, link.relation, rows))
}

fn narrow(
    question: &mut Question,
    index: &BlackBoxIndex,
    query: &str,
    subject: &mut Subject,
) -> Result<(), Failure> {
    let Some(scenario) = question.rows.first().map(|row| row.question.clone()) else { return Ok(()) };
    if question.relation != Relation::Same {
        return Ok(());
    }
    let family = index.family_of(&scenario);
    let mut hits = None;
    if let (Some(_), Some(affected)) = (family, affected_nodes(query)) {
        let cluster_size = adopt_size(affected, subject)?;
        hits = Some(affected.hits(cluster_size));
        if !matches!(affected, Affected::Named(_)) {
            question.reading = hits.map(|hits| Reading { hits, cluster_size });
        }
    }
    let mut candidates = index.rows_of(&scenario);
    if hits.is_some() {
        let relatives = family.unwrap_or_default().iter().filter(|name| **name != scenario);
        candidates.extend(relatives.flat_map(|name| index.rows_of(name)));
    }
    let rows = fitting(&candidates, hits, role_of(query));
    if rows.is_empty() {
        question.reading = None;
    } else {
        question.id.clone_from(&rows[0].question);
        question.rows = rows.into_iter().cloned().collect();
    }
    Ok(())
}

/// Returns the size of the cluster that the question is about.
fn adopt_size(affected: Affected, subject: &mut Subject) -> Result<u32, Failure> {
    let system = subject.control_suite(None)?.system;
    let Some(told) = affected.cluster_size() else { return Ok(system.nodes.into()) };
    let sizes = system.facts().sizes;
    if let Ok(nodes) = u16::try_from(told)
        && subject.nodes.is_none()
        && nodes != system.nodes
        && nodes <= ADOPTED_SIZE_MAX
        && (sizes.is_empty() || sizes.contains(&nodes))
    {
        subject.nodes = Some(nodes);
    }
    Ok(told)
}

/// The rows that fit the count and the role, of the first scenario that has any. Empty if nothing is asked for, or nothing fits.
fn fitting<'r>(candidates: &[&'r Row], hits: Option<Hits>, role: Option<TargetRole>) -> Vec<&'r Row> {
    let mut rows: Vec<&Row> = candidates.to_vec();
    if let Some(hits) = hits {
        // Without a row for a minority, one node is the nearest: a majority is left in both.
        let has_row = rows.iter().any(|row| row.situation.hits == hits);
        let wanted = if hits == Hits::Minority && !has_row { Hits::One } else { hits };
        rows.retain(|row| row.situation.hits == wanted);
    }
    let has_role = |row: &&Row| role.is_some() && row.situation.role == role;
    if rows.iter().any(has_role) {
        rows.retain(has_role);
    } else if hits.is_none() {
        return Vec::new();
    }
    let first = rows.first().map(|row| row.question.as_str());
    rows.retain(|row| Some(row.question.as_str()) == first);
    rows
}

/// Leaves only the rows that `--cell` names.
pub(super) fn keep_cells(questions: &mut Vec<Question>, cells: &[String]) -> Result<(), Failure> {
    if cells.is_empty() {
        return Ok(());
    }
    let rows = questions.iter().flat_map(|question| &question.rows);
    let mut known: Vec<&str> = rows.map(|row| row.situation.cell.as_str()).collect();
    known.sort_unstable();
    known.dedup();
    if let Some(unknown) = cells.iter().find(|cell| !known.contains(&cell.as_str())) {
        let known = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
        return Err(Failure::usage(format!(
            "there is no cell `{}`; the cells are {known}",
            visible(unknown)
        )));
    }
    for question in questions.iter_mut() {
        question.rows.retain(|row| cells.contains(&row.situation.cell));
    }
    questions.retain(|question| !question.rows.is_empty());
    Ok(())
}

#[cfg(test)]
mod tests;
