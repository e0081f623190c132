//! What the logs of a store on trial show, and which checks they can decide.
//!
//! Invariant: a check is promised only if a line that it needs was seen. If a cluster without faults violates one, that is a mistake
//! of the file, until the user has looked.

use std::collections::{BTreeMap, BTreeSet};

use checker::verdict::Verdict;
use cluster::cluster::PrintedLine;
use events::reported::{Report, Reported};
use recording::reporter::Reporter;
use stores::logs::{LineMatch, LogEvent, shipped};
use stores::roles::RoleFacts;

use super::inside::of_role;
use super::report::{conclude, say};
use super::store::Trial;

impl Trial {
    /// Prints what the patterns find in all lines so far, and proposes built-in ones. Returns the mistakes.
    pub(super) fn logs(&self, reporter: &mut Reporter) -> Vec<String> {
        let lines: Vec<PrintedLine> = self.cluster.new_lines();
        let reports: Vec<Report> = lines.iter().flat_map(|line| reporter.of_line(line, 0)).collect();
        let mut confirmed = Vec::new();
        for role in &self.facts.roles {
            let nodes = self.nodes_of(role);
            let own: Vec<&[u8]> =
                lines.iter().filter(|line| nodes.contains(&line.node)).map(|line| &line.text[..]).collect();
            let logged =
                reports.iter().filter(|report| nodes.contains(&report.node)).filter_map(Report::logged);
            show_events(role, &own, logged.map(|(event, _)| event.ev));
            let mut seen = role.clone();
            seen.logs = role.logs.seen_in(&own);
            confirmed.push(seen);
        }
        let is_note = |report: &&Report| matches!(&report.what, Reported::Line(line) if line.finding == LineMatch::Note);
        for report in reports.iter().filter(is_note).take(3) {
            say("logs", &format!("{} {}", report.node, events::checks::evidence(report).what));
        }
        self.show_checks(&confirmed);
        self.violations(&reports)
    }

    /// `confirmed` are the roles, with only the patterns that have matched.
    fn show_checks(&self, confirmed: &[RoleFacts]) {
        let offered = |check: &&str| self.facts.roles.iter().any(|role| role.decides(check));
        let (seen, unseen): (Vec<&str>, Vec<&str>) = (self.facts.reported_checks.iter().copied())
            .filter(offered)
            .partition(|check| confirmed.iter().any(|role| role.decides(check)));
        if !seen.is_empty() {
            say("checks", &format!("logs and status can decide {}", seen.join(", ")));
        }
        if !unseen.is_empty() {
            say(
                "checks",
                &format!("no line so far has the terms or votes that these need: {}", unseen.join(", ")),
            );
        }
    }

    fn violations(&self, reports: &[Report]) -> Vec<String> {
        let mut mistakes = Vec::new();
        if let Some(report) = reports.iter().find(|report| events::checks::is_forbidden(report)) {
            mistakes.push(format!(
                "{} {}\n  That line is under `never`, so every run would fail. If it is harmless, narrow the pattern.",
                report.node,
                events::checks::evidence(report).what
            ));
        }
        for check in &self.facts.reported_checks {
            if let Some(Verdict::Violated(found)) =
                events::checks::judge(check, &self.facts, &|| Box::new(reports.iter().cloned()))
            {
                let proof: String =
                    found.evidence.iter().map(|item| format!("\n  {} {}", item.actor, item.what)).collect();
                mistakes.push(format!("the logs violate `{check}` already: {}{proof}", found.summary));
            }
        }
        mistakes
    }
}

/// Prints how often each event was found in the lines of a role, or what to do if none was.
fn show_events(role: &RoleFacts, lines: &[&[u8]], found: impl Iterator<Item = LogEvent>) {
    let mut counts: BTreeMap<LogEvent, u64> = BTreeMap::new();
    for event in found {
        *counts.entry(event).or_default() += 1;
    }
    let unseen: BTreeSet<LogEvent> =
        role.logs.events().map(|(event, _)| *event).filter(|event| !counts.contains_key(event)).collect();
    if !counts.is_empty() {
        let seen: Vec<String> =
            counts.iter().map(|(event, count)| format!("{count} {}", event.name())).collect();
        let mut text = format!("{} lines{} report {}", lines.len(), of_role(role), seen.join(", "));
        if !unseen.is_empty() {
            let names: Vec<&str> = unseen.iter().map(|event| event.name()).collect();
            text.push_str(&format!("\nnot seen so far: {}", names.join(", ")));
        }
        return say("logs", &text);
    }
    let mut known = shipped::recognise(lines);
    let is_named = |name: &&str| role.logs.sets.iter().any(|set| set.name == *name);
    if !unseen.is_empty() {
        let hint = if known.iter().any(is_named) {
            "the library is the right one, but this version may word its lines differently: write patterns for them under `events`"
        } else {
            "raise the level of the log, or name its `files` if it is not on standard output or error"
        };
        let what = format!("no pattern of `logs`{} fits any of {} lines", of_role(role), lines.len());
        conclude("note", &format!("{what}\n  to do better: {hint}. Ignore this if your events are rare"));
    }
    known.retain(|name| !is_named(name));
    let names = match known[..] {
        [] => return,
        [only] => only.to_owned(),
        _ => format!("[{}]", known.join(", ")),
    };
    let addition = if role.logs == Default::default() {
        format!("`logs: {names}`")
    } else {
        format!("`like: {names}` under `logs`")
    };
    say(
        "logs",
        &format!("raftcheck knows the lines{}. For more checks and moments, add {addition}", of_role(role)),
    );
}
