//! Chooses the rows that answer a question on a store.
//!
//! Invariant: the words of a question only narrow the rows down, or lead to a scenario with the same fault. A question whose rows
//! contradict them gets here only if the user has picked it, and then all its rows are run.

use answers::{Row, Subject};
use checker::history::visible;
use suite::scenario::Hits;
use util::exit::Failure;

use crate::cli::ask::Args;
use crate::cli::ask::choose::Chosen;
use catalogue::black_box::{BlackBoxIndex, BroadQuestion, Relation};
use catalogue::{Affected, Catalogue, Heading, RoleFault};

/// A larger cluster is started only if `--nodes` asks for it.
const ADOPTED_SIZE_MAX: u16 = 7;

/// A question, and the rows that are run for it.
#[derive(Clone)]
pub(super) struct Question {
    /// The name of the question in the catalogue.
    pub(super) id: String,
    pub(super) relation: Relation,
    pub(super) rows: Vec<Row>,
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
        Self { id: id.to_owned(), relation, rows, reading: None, is_one_of_many: false, broad: None }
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
    let is_measured = |id| index.link(id).is_some_and(|link| link.relation == Relation::Same);
    Heading::listed().filter(|heading| !is_measured(heading.id)).collect()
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

/// The scenario whose title this is, as `--list` prints it.
pub(super) fn by_title(index: &BlackBoxIndex, query: &str) -> Option<Question> {
    let letters = |text: &str| text.to_lowercase().replace(|sign: char| !sign.is_alphanumeric(), "");
    let is_title =
        |row: &&Row| [&row.title.en, &row.title.zh].iter().any(|title| letters(title) == letters(query));
    let scenario = &index.rows().iter().find(is_title)?.question;
    Some(Question::new(scenario, Relation::Same, index.rows_of(scenario)))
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

/// The broad question that has this name, or that these words ask.
pub(super) fn broad(index: &BlackBoxIndex, query: &str) -> Option<Question> {
    let broad = index.broad_question(query)?;
    let rows = broad.rows.iter().flat_map(|row| index.rows_of(&row.id)).collect();
    Some(Question { broad: Some(broad.clone()), ..Question::new(&broad.id, Relation::Same, rows) })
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

/// The question `id`, with the rows of its first target that the store can run. Earlier targets that answer
/// the question itself are kept too, so that the output names the key which the store file lacks.
fn linked(index: &BlackBoxIndex, id: &str, subject: &Subject) -> Result<Question, Failure> {
    let Some(link) = index.link(id) else { return Ok(Question::new(id, Relation::Related, Vec::new())) };
    let mut rows = Vec::new();
    for target in &link.targets {
        let of_target = index.rows_of(target);
        let mut can_run = false;
        for row in &of_target {
            can_run |= subject.obstacle(row)?.is_none();
        }
        if can_run || target == id || link.relation == Relation::Same {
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
    let wording = index.wording(query);
    if question.relation != Relation::Same {
        question.rows.retain(|row| !index.is_denied(row, &wording));
        return Ok(());
    }
    let counted = wording.affected.filter(|_| index.family_of(&scenario).is_some());
    let cluster_size = match counted {
        Some(affected) => adopt_size(affected, subject)?,
        None => subject.control_suite(None)?.system.nodes.into(),
    };
    let hits = wording.hits(cluster_size);
    let Ok(rows) = index.fitting(&scenario, hits, wording.role) else { return Ok(()) };
    if counted.is_some_and(|affected| !matches!(affected, Affected::Named(_))) {
        question.reading = hits.map(|hits| Reading { hits, cluster_size });
    }
    question.id.clone_from(&rows[0].question);
    question.rows = rows.into_iter().cloned().collect();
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
