//! Which black-box scenario answers a question of the catalogue on a real store. `index-black-box.yaml` has the links.
//!
//! Invariant: a question with a scenario of its own name needs no link. A test checks that every other suite has one, even if it is empty.

use std::collections::BTreeMap;

use answers::Row;
use serde::{Deserialize, Serialize};
use util::exit::Failure;

use super::data;
use super::matching::Cues;

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct IndexFile {
    families: Vec<Vec<String>>,
    same: BTreeMap<String, Vec<String>>,
    rule: BTreeMap<String, Vec<String>>,
    related: BTreeMap<String, Vec<String>>,
}

/// How a question relates to the scenario that is run for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Relation {
    /// The scenario answers the question.
    Same,
    /// The question is about a rule of Raft, for which a real store has no switch. The scenario would show the harm of breaking it.
    Rule,
    /// No experiment from outside answers the question. The scenario is about the same subject.
    Related,
}

#[derive(Clone, Debug)]
pub struct Link {
    pub relation: Relation,
    /// Each is `scenario` or `scenario/cell`. The first one that the store can run is taken. There may be none.
    pub targets: Vec<String>,
}

pub struct BlackBoxIndex {
    rows: Vec<Row>,
    links: BTreeMap<String, Link>,
    families: Vec<Vec<String>>,
    pub(super) cues: Cues,
}

impl BlackBoxIndex {
    pub fn read() -> Result<Self, Failure> {
        let file: IndexFile = data::items("index-black-box.yaml", None)?;
        let rows = answers::rows()?;
        let mut links = BTreeMap::new();
        for row in &rows {
            links.insert(
                row.question.clone(),
                Link { relation: Relation::Same, targets: vec![row.question.clone()] },
            );
        }
        let sections =
            [(Relation::Same, file.same), (Relation::Rule, file.rule), (Relation::Related, file.related)];
        for (relation, section) in sections {
            links.extend(section.into_iter().map(|(id, targets)| (id, Link { relation, targets })));
        }
        Ok(Self { rows, links, families: file.families, cues: data::items("index-cues.yaml", None)? })
    }

    /// All rows, by topic.
    pub fn rows(&self) -> &[Row] {
        &self.rows
    }

    pub fn link(&self, id: &str) -> Option<&Link> {
        self.links.get(id)
    }

    #[cfg(test)]
    pub(super) fn links(&self) -> &BTreeMap<String, Link> {
        &self.links
    }

    /// The rows of a scenario, or the one row of `scenario/cell`.
    pub fn rows_of(&self, target: &str) -> Vec<&Row> {
        self.rows.iter().filter(|row| row.question == target || row.id() == target).collect()
    }

    /// The scenarios that inject the same fault as this one into other nodes, or into more of them. It is among them.
    pub fn family_of(&self, scenario: &str) -> Option<&[String]> {
        self.families.iter().find(|family| family.iter().any(|name| name == scenario)).map(Vec::as_slice)
    }

    /// A name that is equal for all questions that lead to the same scenario or family.
    pub(super) fn experiment_of<'a>(&'a self, id: &'a str) -> &'a str {
        let Some(target) = self.link(id).and_then(|link| link.targets.first()) else { return id };
        let scenario = target.split('/').next().unwrap_or(target);
        self.family_of(scenario).and_then(<[String]>::first).map_or(scenario, String::as_str)
    }
}
