//! What a store on trial tells of itself: its roles, its status and its logs.
//!
//! Invariant: a check of these that a cluster without faults violates is a mistake of the file, until the user has looked.

use std::collections::{BTreeMap, BTreeSet};

use checker::verdict::Verdict;
use cluster::cluster::PrintedLine;
use events::reported::{Report, Reported};
use recording::reporter::Reporter;
use stores::logs::{Finding, shipped};
use stores::obstacle::excerpt;
use stores::roles::RoleFacts;
use stores::system::{NodeId, View};
use stores::view::ViewField;

use super::report::{conclude, say};
use super::store::{ANSWER_LIMIT, Trial};

/// The number of a view.
type Number = fn(&View) -> Option<u64>;

const FIELDS: [(ViewField, &str, Number); 5] = [
    (ViewField::Term, "term", |view| view.term),
    (ViewField::CommitIndex, "commit", |view| view.commit_index),
    (ViewField::LastApplied, "applied", |view| view.last_applied),
    (ViewField::LastLogIndex, "last-index", |view| view.last_log_index),
    (ViewField::SnapshotIndex, "snapshot", |view| view.snapshot_index),
];

/// " of `meta`", or nothing in a store without roles.
fn of_role(role: &RoleFacts) -> String {
    if role.name.is_empty() { String::new() } else { format!(" of `{}`", role.name) }
}

impl Trial {
    fn nodes_of(&self, role: &RoleFacts) -> Vec<NodeId> {
        self.hosts()
            .filter(|node| self.facts.role_of(*node).is_some_and(|own| own.name == role.name))
            .collect()
    }

    /// Prints the roles, and what `status` finds at each node. Returns the mistakes.
    pub(super) async fn status(&self) -> Vec<String> {
        let mut mistakes = Vec::new();
        for role in &self.facts.roles {
            let (nodes, mut found) = (self.nodes_of(role), BTreeSet::new());
            if !role.name.is_empty() {
                let called = if role.is_backstage { "" } else { ", which clients call" };
                say("role", &format!("{}: {}{called}", role.name, stores::ids::list(&nodes)));
            }
            let stated = || FIELDS.iter().filter(|(field, ..)| role.fields.contains(field));
            for node in nodes.into_iter().filter(|_| role.has_shards || stated().next().is_some()) {
                let view = self.cluster.observe(node, 4 * ANSWER_LIMIT).await.unwrap_or_default();
                let numbers =
                    stated().filter_map(|(_, name, number)| Some((*name, number(&view)?.to_string())));
                let values: Vec<(&str, String)> =
                    numbers.chain(self.system.shard(node).map(|shard| ("group", excerpt(&shard)))).collect();
                found.extend(values.iter().map(|(name, _)| *name));
                let values: Vec<String> =
                    values.iter().map(|(name, value)| format!("{name} {value}")).collect();
                say(
                    "status",
                    &format!(
                        "{node}: {}",
                        if values.is_empty() { "nothing".to_owned() } else { values.join(", ") }
                    ),
                );
            }
            let absent = stated()
                .map(|(_, name, _)| *name)
                .chain(role.has_shards.then_some("group"))
                .filter(|name| !found.contains(name));
            mistakes.extend(absent.map(|name| {
                format!("`status`{} finds no `{name}` at any node\n  to fix it: check its request. Write `{name}: /pointer` for JSON, or the text before the value", of_role(role))
            }));
        }
        mistakes
    }

    /// Prints what the patterns find in all lines so far, and proposes built-in ones. Returns the mistakes.
    pub(super) fn logs(&self, reporter: &mut Reporter) -> Vec<String> {
        let lines: Vec<PrintedLine> = self.cluster.new_lines();
        let reports: Vec<Report> = lines.iter().flat_map(|line| reporter.of_line(line, 0)).collect();
        let mut mistakes = Vec::new();
        for role in &self.facts.roles {
            let nodes = self.nodes_of(role);
            let mut counts: BTreeMap<_, u64> = role.logs.events().map(|(event, _)| (*event, 0)).collect();
            for (event, _) in
                reports.iter().filter(|report| nodes.contains(&report.node)).filter_map(Report::logged)
            {
                *counts.entry(event.ev).or_default() += 1;
            }
            let seen: Vec<String> = counts
                .iter()
                .filter(|(_, count)| **count > 0)
                .map(|(event, count)| format!("{count} {}", event.name()))
                .collect();
            let unseen: Vec<&str> =
                counts.iter().filter(|(_, count)| **count == 0).map(|(event, _)| event.name()).collect();
            let own: Vec<&[u8]> =
                lines.iter().filter(|line| nodes.contains(&line.node)).map(|line| &line.text[..]).collect();
            if !seen.is_empty() {
                let unseen = if unseen.is_empty() {
                    String::new()
                } else {
                    format!("\nnot seen so far: {}", unseen.join(", "))
                };
                say(
                    "logs",
                    &format!("{} lines{} tell of {}{unseen}", own.len(), of_role(role), seen.join(", ")),
                );
            } else if !counts.is_empty() {
                let cure = "raise the level of the log, or name its `files` if it is not on standard output or error. Ignore this if your events are rare";
                conclude(
                    "note",
                    &format!(
                        "no pattern of `logs`{} fits any of {} lines\n  to do better: {cure}",
                        of_role(role),
                        own.len()
                    ),
                );
            }
            let known = shipped::recognise(&own);
            if seen.is_empty() && !known.is_empty() {
                let names =
                    if let [only] = known[..] { only.to_owned() } else { format!("[{}]", known.join(", ")) };
                say(
                    "logs",
                    &format!(
                        "raftcheck knows the lines{}. For more checks and moments, add `logs: {names}`",
                        of_role(role)
                    ),
                );
            }
        }
        for report in reports
            .iter()
            .filter(|report| matches!(&report.what, Reported::Line(line) if line.finding == Finding::Note))
            .take(3)
        {
            say("logs", &format!("{} {}", report.node, events::checks::evidence(report).what));
        }
        mistakes.extend(reports.iter().find(|report| events::checks::is_forbidden(report)).map(|report| {
            format!("{} {}\n  That line is under `never`, so every run would fail. If it is harmless, narrow the pattern.", report.node, events::checks::evidence(report).what)
        }));
        for check in &self.facts.reported_checks {
            if let Some(Verdict::Violated(found)) =
                events::checks::judge(check, &self.facts, &|| Box::new(reports.iter().cloned()))
            {
                let proof: String =
                    found.evidence.iter().map(|item| format!("\n  {} {}", item.who, item.what)).collect();
                mistakes.push(format!("the logs violate `{check}` already: {}{proof}", found.summary));
            }
        }
        let checks: Vec<&str> =
            self.facts.reported_checks.iter().copied().filter(|check| *check != "assertions").collect();
        if !checks.is_empty() {
            say("checks", &format!("logs and status can decide {}", checks.join(", ")));
        }
        mistakes
    }
}
