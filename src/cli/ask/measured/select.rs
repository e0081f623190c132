//! Chooses the rows that answer a question on a store.
//!
//! Invariant: the question stays the one that was matched. Its words only narrow the rows down, or lead to a scenario with the same
//! fault. Rows that contradict the words are not run, unless the user has picked their question.

use answers::{Row, Subject};
use checker::history::visible;
use suite::NotTested;
use suite::scenario::Hits;
use util::exit::Failure;

use crate::cli::ask::Args;
use crate::cli::ask::choose::Chosen;
use catalogue::black_box::{BlackBoxIndex, BroadQuestion, Mismatch, Relation};
use catalogue::{Affected, Catalogue, Heading, RoleFault, Wording};

/// A larger cluster is started only if `--nodes` asks for it.
const ADOPTED_SIZE_MAX: u16 = 7;

/// A question, and the rows that are run for it.
#[derive(Clone)]
pub(super) struct Question {
    /// The name of the question in the catalogue.
    pub(super) id: String,
    pub(super) relation: Relation,
    pub(super) rows: Vec<Row>,
    /// A row of a scenario that is about the same subject, but does not answer the question. It is named, and not run.
    pub(super) closest: Option<Row>,
    /// How the user's words contradict that scenario.
    pub(super) mismatch: Option<Mismatch>,
    /// How a count in the user's words has chosen the rows.
    pub(super) reading: Option<Reading>,
    /// Whether `--all` or `--group` has chosen it.
    pub(super) is_one_of_many: bool,
    pub(super) broad: Option<BroadQuestion>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Reading {
    pub(super) hits: Hits,
    pub(super) cluster_size: u32,
}

impl Question {
    fn new(id: &str, relation: Relation, rows: Vec<&Row>) -> Self {
        let rows = rows.into_iter().cloned().collect();
        Self {
            id: id.to_owned(),
            relation,
            rows,
            closest: None,
            mismatch: None,
            reading: None,
            is_one_of_many: false,
            broad: None,
        }
    }

    /// Takes the rows out, because they answer another question.
    fn only_name_rows(&mut self) {
        self.relation = Relation::Related;
        self.closest = std::mem::take(&mut self.rows).pop();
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

/// The questions of the catalogue that no scenario answers. A store gets their general answers.
pub(super) fn general(index: &BlackBoxIndex) -> Vec<&'static Heading> {
    Heading::listed().filter(|heading| !index.is_measurable(heading.id)).collect()
}

/// The scenarios that the questions of a group lead to. If there is none, as for the symptoms, it is those questions.
pub(super) fn of_group(index: &BlackBoxIndex, names: &[&str]) -> Vec<Question> {
    let targets = names.iter().filter_map(|name| index.link(name)?.targets.first());
    let wanted: Vec<&Row> = targets.flat_map(|target| index.rows_of(target)).collect();
    let mut questions = all(index);
    for question in &mut questions {
        question.rows.retain(|row| wanted.contains(&row));
    }
    questions.retain(|question| !question.rows.is_empty());
    if questions.is_empty() {
        questions.extend(names.iter().map(|name| Question::new(name, Relation::Related, Vec::new())));
    }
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

/// The rows of the role of the store file that these words aim at. It fails if no such row has their fault.
pub(super) fn of_role(index: &BlackBoxIndex, query: &str, args: &Args) -> Result<Option<Question>, Failure> {
    let Some((role, fault, mut rows)) = index.role_in(query) else { return Ok(None) };
    let id = rows[0].question.clone();
    match fault {
        RoleFault::Cell(cell) if args.cell.is_empty() => {
            // A role with one node has no row for one of several.
            let cell = if rows.iter().any(|row| row.situation.cell == cell) { cell } else { "down" };
            rows.retain(|row| row.situation.cell == cell);
        }
        RoleFault::Cell(_) | RoleFault::Any => {}
        RoleFault::Other => {
            return Err(Failure::usage(format!(
                "no question aims this fault at the role `{role}`\n  to see it crash, get cut off and restart: {}\n  \
                 for any other fault, write a suite with `role: {role}` in that fault",
                args.command(&id)
            )));
        }
    }
    Ok(Some(Question::new(&id, Relation::Same, rows)))
}

fn of_broad(index: &BlackBoxIndex, broad: &BroadQuestion) -> Question {
    let rows = broad.rows.iter().flat_map(|row| index.rows_of(&row.id)).collect();
    Question { broad: Some(broad.clone()), ..Question::new(&broad.id, Relation::Same, rows) }
}

/// The chosen questions with their rows. `wording` narrows their rows down, and a cluster size in it becomes that of `subject`, if the store allows it.
pub(super) fn of_chosen(
    index: &BlackBoxIndex,
    chosen: &Chosen,
    wording: Option<&str>,
    subject: &mut Subject,
) -> Result<Vec<Question>, Failure> {
    if let Some(broad) = chosen.broad {
        return Ok(vec![of_broad(index, broad)]);
    }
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
            && let Some(mismatch) = narrow(&mut question, index, &index.wording(wording), subject)?
            && !chosen.is_picked
        {
            question.mismatch = Some(mismatch);
            question.only_name_rows();
        } else if question.relation == Relation::Related {
            question.only_name_rows();
        }
        if questions.iter().all(|earlier| earlier.id != question.id) {
            questions.push(question);
        }
    }
    Ok(questions)
}

/// The question `id`, with the rows of its first target that the store can run. Earlier targets that answer
/// the question itself are kept too, so that the output names the key which the store file lacks.
fn linked(index: &BlackBoxIndex, id: &str, subject: &Subject) -> Result<Question, Failure> {
    let Some(link) = index.link(id) else { return Ok(Question::new(id, Relation::Related, Vec::new())) };
    let mut rows = Vec::new();
    for target in &link.targets {
        let of_target = index.rows_of(target);
        let can_run = can_run(&of_target, subject)?;
        if can_run || target == id || link.relation == Relation::Same {
            rows.extend(of_target);
        }
        if can_run {
            break;
        }
    }
    Ok(Question::new(id, link.relation, rows))
}

fn can_run(rows: &[&Row], subject: &Subject) -> Result<bool, Failure> {
    rows.iter().try_fold(false, |can_run, row| Ok(can_run || subject.obstacle(row)?.is_none()))
}

/// Leaves the rows that fit the words. If none does, it changes no row, and returns why.
fn narrow(
    question: &mut Question,
    index: &BlackBoxIndex,
    wording: &Wording<'_>,
    subject: &mut Subject,
) -> Result<Option<Mismatch>, Failure> {
    if question.relation != Relation::Same {
        question.rows.retain(|row| !index.is_denied(row, wording));
        return Ok(None);
    }
    let Some(first) = question.rows.first() else { return Ok(None) };
    let scenario = instead_of_leader(&first.question, index, wording, subject)?.unwrap_or(&first.question);
    let counted = wording.affected.filter(|_| index.family_of(scenario).is_some());
    let cluster_size = match counted {
        Some(affected) => adopt_size(affected, subject)?,
        None => subject.control_suite(None)?.system.nodes.into(),
    };
    match index.fitting(scenario, wording, cluster_size) {
        Ok(rows) => question.rows = rows.into_iter().cloned().collect(),
        Err(mismatch) => return Ok(Some(mismatch)),
    }
    if counted.is_some_and(|affected| !matches!(affected, Affected::Named(_))) {
        question.reading = wording.hits(cluster_size).map(|hits| Reading { hits, cluster_size });
    }
    Ok(None)
}

/// Another scenario with the fault of the words, if this one needs a leader that the store lacks and the words do not ask about.
fn instead_of_leader<'i>(
    scenario: &str,
    index: &'i BlackBoxIndex,
    wording: &Wording<'_>,
    subject: &Subject,
) -> Result<Option<&'i str>, Failure> {
    let lacks_leader = |row: &Row| matches!(subject.obstacle(row), Ok(Some(NotTested::MissingKeys { keys })) if keys == ["leader"]);
    if wording.role.is_none() && index.rows_of(scenario).into_iter().all(lacks_leader) {
        for other in index.cued_scenarios(wording) {
            if can_run(&index.rows_of(other), subject)? {
                return Ok(Some(other));
            }
        }
    }
    Ok(None)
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
