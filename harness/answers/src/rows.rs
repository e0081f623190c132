//! The scenarios that the program carries, as rows: one for each situation.

use stores::roles::RoleFacts;
use suite::Bilingual;
use suite::scenario::{self, Situation, Topic};
use util::exit::Failure;

/// The name and the text of each file of `suites/black-box`.
static FILES: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/scenarios.rs"));

/// One situation of one question. It takes one run to answer.
#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    /// The name of the scenario, which is also that of a question in the catalogue.
    pub question: String,
    pub topic: Topic,
    /// The question as an operator asks it.
    pub title: Bilingual,
    pub situation: Situation,
    /// The scenario's file.
    pub text: &'static str,
}

impl Row {
    /// `question/cell`.
    pub fn id(&self) -> String {
        format!("{}/{}", self.question, self.situation.cell)
    }
}

/// All rows, by topic and then by question.
pub fn rows() -> Result<Vec<Row>, Failure> {
    let mut rows = Vec::new();
    for (file, text) in FILES {
        rows.extend(of_file(file, text)?);
    }
    rows.sort_by_key(|row| row.topic);
    Ok(rows)
}

/// The rows of a role that has this many nodes.
pub(crate) fn of_role(role: &RoleFacts, nodes: usize) -> Result<Vec<Row>, Failure> {
    let text = include_str!("role_scenario.yaml").replace("ROLE_NAME", &role.name);
    let text = text.replace("WITHOUT_ROLE", if role.is_proxy { "lost" } else { "kept" });
    let mut rows = of_file("the scenario of a role", stores::intern::text(&text))?;
    rows.retain(|row| nodes > 1 || row.situation.cell != "one-down");
    Ok(rows)
}

/// The row with the usual clients and no fault.
pub(crate) fn control() -> Result<Row, Failure> {
    let rows = of_file("the control scenario", scenario::CONTROL)?;
    rows.into_iter().next().ok_or_else(|| Failure::harness("the control scenario has no cell"))
}

fn of_file(file: &str, text: &'static str) -> Result<Vec<Row>, Failure> {
    let outline = scenario::outline(file, text.as_bytes()).map_err(Failure::harness)?;
    let row = |situation: &Situation| Row {
        question: outline.name.clone(),
        topic: outline.topic,
        title: outline.question.clone(),
        situation: situation.clone(),
        text,
    };
    Ok(outline.situations.iter().map(row).collect())
}

#[cfg(test)]
mod tests;
