//! Which black-box scenario answers a question of the catalogue on a real store. `index-black-box.yaml` has the links.
//!
//! Invariant: a question with a scenario of its own name needs no link. A test checks that every other suite has one, even if it is empty.

use std::collections::BTreeMap;

use answers::Row;
use serde::{Deserialize, Serialize};
use suite::Bilingual;
use suite::scenario::{Hits, TargetRole, Topic};
use util::exit::Failure;

use super::matching::{Cues, RoleFault, fault_of_role};
use super::{Heading, Wording, data};

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct IndexFile {
    families: Vec<Vec<String>>,
    both_roles: Vec<String>,
    broad: Vec<BroadQuestion>,
    same: BTreeMap<String, Vec<String>>,
    rule: BTreeMap<String, Vec<String>>,
    related: BTreeMap<String, Vec<String>>,
}

/// A question that names no fault. Several rows decide it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BroadQuestion {
    pub id: String,
    pub concern: Concern,
    pub title: Bilingual,
    pub rows: Vec<DecidingRow>,
}

/// What a broad question wants to know of its rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Concern {
    LostWrites,
    StaleReads,
    Linearizability,
    FailoverTime,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DecidingRow {
    /// `scenario/cell`.
    pub id: String,
    /// The words for the row's situation in the closing sentence, such as "the leader crashed".
    pub when: Bilingual,
}

/// How the words of a question contradict all rows of a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mismatch {
    /// The words name this role, and the rows hit the other one.
    Role(TargetRole),
    Count,
    /// The words deny the fault that the rows inject.
    DeniedFault,
}

/// How a question relates to its scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Relation {
    /// The scenario answers the question.
    Same,
    /// The question is about a rule of Raft, for which a real store has no switch. The scenario would show the harm of breaking it.
    Rule,
    /// No experiment from outside answers the question. The scenario is about the same subject, and is only named.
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
    pub(super) both_roles: Vec<String>,
    broad: Vec<BroadQuestion>,
    pub(super) cues: Cues,
}

impl BlackBoxIndex {
    pub fn read() -> Result<Self, Failure> {
        let file: IndexFile = data::BLACK_BOX.read()?;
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
        let cues = data::CUES.read()?;
        Ok(Self {
            rows,
            links,
            families: file.families,
            both_roles: file.both_roles,
            broad: file.broad,
            cues,
        })
    }

    /// Adds the rows that only one store has.
    pub fn with_rows(mut self, rows: Vec<Row>) -> Self {
        self.rows.extend(rows);
        self.rows.sort_by_key(|row| row.topic);
        self
    }

    /// The role of the store file that the fault of a question hits, that fault, and all rows of the role.
    pub fn role_in(&self, query: &str) -> Option<(&str, RoleFault, Vec<&Row>)> {
        // The name of a question may contain that of a role.
        if Heading::of(&query.trim().to_lowercase()).is_some() {
            return None;
        }
        self.rows.iter().find_map(|row| {
            let role = row.situation.store_role.as_deref()?;
            Some((role, fault_of_role(query, role, &self.cues)?, self.rows_of(&row.question)))
        })
    }

    /// All rows, by topic.
    pub fn rows(&self) -> &[Row] {
        &self.rows
    }

    pub fn link(&self, id: &str) -> Option<&Link> {
        self.links.get(id)
    }

    /// Whether a scenario answers this question itself.
    pub fn is_measurable(&self, id: &str) -> bool {
        self.link(id).is_some_and(|link| link.relation == Relation::Same)
    }

    /// The scenario whose title this is, as the list for a store prints it.
    pub(super) fn scenario_with_title(&self, query: &str) -> Option<&str> {
        let letters = |text: &str| text.to_lowercase().replace(|sign: char| !sign.is_alphanumeric(), "");
        let query = letters(query);
        let has_title =
            |row: &&Row| [&row.title.en, &row.title.zh].iter().any(|title| letters(title) == query);
        Some(&self.rows.iter().find(has_title)?.question)
    }

    /// The scenarios that inject the fault of a question, the most specific one first.
    pub fn cued_scenarios(&self, wording: &Wording<'_>) -> Vec<&str> {
        self.cues.scenarios(&wording.meanings)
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

    pub fn broad_questions(&self) -> &[BroadQuestion] {
        &self.broad
    }

    /// The broad question that has this name, or that these words ask.
    pub(super) fn broad_question(&self, query: &str) -> Option<&BroadQuestion> {
        // The name of another question may consist of the words of a broad one.
        if Heading::of(&query.to_lowercase()).is_some() {
            return None;
        }
        let with_id = |id: &str| self.broad.iter().find(|broad| broad.id == id);
        with_id(query).or_else(|| with_id(self.cues.broad_question(query)?))
    }

    pub fn wording(&self, text: &str) -> Wording<'_> {
        Wording::read(text, &self.cues)
    }

    /// Whether a row injects a fault that the question denies.
    pub fn is_denied(&self, row: &Row, wording: &Wording<'_>) -> bool {
        wording.denied.iter().any(|fault| self.cues.names(&row.situation.text.en, fault))
    }

    /// The rows of a scenario, or of another one of its family, that hit the role and the number of nodes that a question names.
    pub fn fitting(
        &self,
        scenario: &str,
        wording: &Wording<'_>,
        cluster_size: u32,
    ) -> Result<Vec<&Row>, Mismatch> {
        let (hits, role) = (wording.hits(cluster_size), wording.role);
        let mut rows = self.rows_of(scenario);
        match (hits, self.family_of(scenario)) {
            (Some(hits), Some(family)) => {
                let relatives = family.iter().filter(|name| *name != scenario);
                rows.extend(relatives.flat_map(|name| self.rows_of(name)));
                rows.retain(|row| row.situation.hits == hits);
            }
            // The counts of a partition or of a membership change are its sides and its sizes, and not the nodes that are hit.
            (Some(Hits::Minority | Hits::Majority | Hits::All), None) => rows.retain(|row| {
                row.situation.hits != Hits::One || matches!(row.topic, Topic::Network | Topic::Operations)
            }),
            (Some(Hits::One) | None, _) => {}
        }
        if rows.is_empty() || self.cues.is_unanswered(&wording.meanings) {
            return Err(Mismatch::Count);
        }
        if let Some(role) = role.filter(|_| !self.both_roles.iter().any(|name| name == scenario)) {
            let wanted = Some(role).filter(|role| rows.iter().any(|row| row.situation.role == Some(*role)));
            // Beside rows with roles, one that hits a single node chooses it in another way, and need not hit this role.
            let has_roles = rows.iter().any(|row| row.situation.role.is_some());
            let misses_role = |row: &Row| has_roles && wanted.is_none() && row.situation.hits == Hits::One;
            rows.retain(|row| row.situation.role == wanted && !misses_role(row));
            if rows.is_empty() {
                return Err(Mismatch::Role(role));
            }
            // Pausing all nodes does not tell what the pause of one follower does.
            let is_everywhere = |row: &&Row| row.topic != Topic::Network && row.situation.hits == Hits::All;
            if hits.is_none_or(|hits| hits == Hits::One) && rows.iter().all(is_everywhere) {
                return Err(Mismatch::Count);
            }
        }
        rows.retain(|row| !self.is_denied(row, wording));
        let first = &rows.first().ok_or(Mismatch::DeniedFault)?.question;
        Ok(rows.iter().copied().filter(|row| row.question == *first).collect())
    }

    /// A name that is equal for all questions that lead to the same scenario or family.
    pub(super) fn experiment_of<'a>(&'a self, id: &'a str) -> &'a str {
        let Some(target) = self.link(id).and_then(|link| link.targets.first()) else { return id };
        let scenario = target.split('/').next().unwrap_or(target);
        self.family_of(scenario).and_then(<[String]>::first).map_or(scenario, String::as_str)
    }
}
