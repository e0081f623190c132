//! The parts of `logs`, `status` and `leader` in a store file that delivered nothing in a run.
//!
//! Invariant: each role is looked at by itself, so that a role which reports much never hides one that reports nothing.

use std::collections::BTreeSet;

use checker::history::visible;
use events::reported::{ReportSource, STATUS_NUMBERS, USED_SOURCES, UsedSource};
use rundir::REPORTS;
use rundir::layout::RunDir;
use stores::logs::{LogEvent, shipped};
use stores::roles::RoleFacts;
use stores::system::{NodeId, StoreFacts};
use stores::view::ViewField;

use super::reports;
use crate::evidence::lines;

const STATUS_ADVICE: &str = "`raftcheck try` shows what the store file finds";

/// One remark for each key of the store file that had no effect.
pub(crate) fn remarks(facts: &StoreFacts, dir: &RunDir) -> Vec<String> {
    if !dir.file(REPORTS).exists() {
        return Vec::new();
    }
    let logged: BTreeSet<(NodeId, LogEvent)> =
        reports(dir).filter_map(|report| Some((report.node, report.logged()?.0.ev))).collect();
    let mut remarks = Vec::new();
    for role in &facts.roles {
        let events = logged.iter().filter(|(node, _)| has_role(facts, *node, role)).map(|(_, event)| *event);
        remarks.extend(of_patterns(role, &Vec::from_iter(events)));
        if let Some(sources) = sources_of(facts, role, dir) {
            remarks.extend(of_logs(role, &sources));
            remarks.extend(of_status(facts, role, &sources));
        }
    }
    remarks
}

/// The first number that `status` names, and that no node has reported. `try` calls that a mistake too.
pub(crate) fn absent_number(facts: &StoreFacts, dir: &RunDir) -> Option<String> {
    facts.roles.iter().find_map(|role| absent_numbers(role, &sources_of(facts, role, dir)?))
}

/// The first log file that `never` was to judge, and to which no node has written.
pub(crate) fn unread_log(facts: &StoreFacts, dir: &RunDir) -> Option<String> {
    let mut with_never =
        facts.roles.iter().filter(|role| !role.logs.never.is_empty() && !role.logs.files.is_empty());
    with_never.find_map(|role| of_logs(role, &sources_of(facts, role, dir)?))
}

fn has_role(facts: &StoreFacts, node: NodeId, role: &RoleFacts) -> bool {
    facts.role_of(node).is_some_and(|own| own.name == role.name)
}

/// What has delivered a report at the nodes of a role. `None` if the run has not recorded that.
fn sources_of(facts: &StoreFacts, role: &RoleFacts, dir: &RunDir) -> Option<Vec<ReportSource>> {
    let file = Some(dir.file(USED_SOURCES)).filter(|file| file.exists())?;
    let used = lines(&file).filter_map(|line| serde_json::from_slice::<UsedSource>(&line).ok());
    Some(used.filter(|used| has_role(facts, used.node, role)).map(|used| used.source).collect())
}

/// A key of the store file, with its role if there are several.
fn key(name: &str, role: &RoleFacts) -> String {
    if role.name.is_empty() { format!("`{name}`") } else { format!("`{name}` of the role `{}`", role.name) }
}

/// The remarks on the log patterns of a role that no line has matched.
/// Built-in patterns cover events that a store may never have, so only the user's own patterns are named one by one.
fn of_patterns(role: &RoleFacts, seen: &[LogEvent]) -> Vec<String> {
    const ADVICE: &str = "`raftcheck try` shows what the patterns find";
    let logs = key("logs", role);
    let of_all = (seen.is_empty() && role.logs.events().next().is_some())
        .then(|| format!("no line of the logs matched an event of {logs}. {ADVICE}"));
    let built_in: Vec<(LogEvent, String)> =
        shipped::ALL.iter().filter_map(|set| shipped::find(set.name)).flat_map(|set| set.events).collect();
    let unseen = role.logs.events().filter(|own| !seen.contains(&own.0) && !built_in.contains(own));
    let names: BTreeSet<&str> = unseen.map(|(event, _)| event.name()).collect();
    let remark = |name| format!("no line of the logs matched the event `{name}` of {logs}. {ADVICE}");
    // The gate takes a pattern for matched if a run has no remark on it, so each is named even if none has matched.
    of_all.into_iter().chain(names.into_iter().map(remark)).collect()
}

fn of_logs(role: &RoleFacts, sources: &[ReportSource]) -> Option<String> {
    let is_unread = |pattern: &&String| !sources.contains(&ReportSource::LogFile((*pattern).clone()));
    let unread: Vec<&str> = role.logs.files.iter().filter(is_unread).map(String::as_str).collect();
    if !unread.is_empty() {
        return Some(format!(
            "not checked: `files` of {}. No node wrote a line to {} below its data directory",
            key("logs", role),
            visible(&unread.join(" or "))
        ));
    }
    if role.logs.never.is_empty() || !role.logs.files.is_empty() || sources.contains(&ReportSource::Output) {
        return None;
    }
    Some(format!(
        "not checked: {}. No node printed a line. If the store writes its log to a file, name that under `files` of `logs`",
        key("never", role)
    ))
}

fn absent_numbers(role: &RoleFacts, sources: &[ReportSource]) -> Option<String> {
    let stated = STATUS_NUMBERS.iter().filter(|number| role.fields.contains(&number.field));
    let mut absent = Vec::from_iter(stated.map(|number| number.key).filter(|name| !has_field(sources, name)));
    if role.has_shards && !sources.contains(&ReportSource::Group) {
        absent.push("group");
    }
    let names = absent.join("` and no `");
    (!absent.is_empty())
        .then(|| format!("{} found no `{names}` at any node. {STATUS_ADVICE}", key("status", role)))
}

fn has_field(sources: &[ReportSource], name: &str) -> bool {
    sources.contains(&ReportSource::Field(name.to_owned()))
}

fn of_status(facts: &StoreFacts, role: &RoleFacts, sources: &[ReportSource]) -> Vec<String> {
    let mut remarks = Vec::from_iter(absent_numbers(role, sources));
    // A run is vacuous if none of the nodes that hold the data ever leads.
    if !role.holds_data() && role.tells_leader && !sources.contains(&ReportSource::Leader) {
        remarks.push(format!("{} never fitted a node. {STATUS_ADVICE}", key("leader", role)));
    }
    let names_term = facts.leader_question.as_ref().is_some_and(|question| !question.term.is_empty());
    let needs_term =
        names_term && role.tells_leader && role.holds_data() && !role.fields.contains(&ViewField::Term);
    if needs_term && !has_field(sources, "term") {
        remarks.push(format!("{} found no `term` at any node. {STATUS_ADVICE}", key("leader", role)));
    }
    remarks
}
