//! The verdicts and remarks that rest on what the nodes have reported in their logs, their status and their assertions.
//!
//! Invariant: a check that had nothing to examine is no pass. It is left out, with a remark, or undecided if the suite names it.

pub(super) mod assertions;
pub(super) mod unused;

use std::collections::BTreeMap;

use checker::history::visible;
use checker::properties;
use checker::properties::names::COMMIT_ADVANCES;
use checker::verdict::{Actor, Coverage, Evidence, Verdict};
use events::checks::{evidence, is_forbidden};
use events::reported::{Report, Reported};
use rundir::layout::RunDir;
use rundir::{CatchUp, REPORTS, RunRecord};
use stores::logs::LineMatch;
use stores::system::StoreFacts;
use suite::{CheckUse, Suite};

use super::evidence::{RecordedRun, lines};
use super::limitations::{self, Effect, Unseen};
use super::restores::Restores;
use super::{undecided, violated};

/// How many lines are shown as evidence, and how many kinds of line get a remark.
const SHOWN_MAX: usize = 4;

pub fn reports(dir: &RunDir) -> impl Iterator<Item = Report> + use<> {
    // A cut last line is a report less, no more.
    lines(&dir.file(REPORTS)).filter_map(|line| serde_json::from_slice(&line).ok())
}

/// Whether a check is judged from logs and status. If the store traces all events that the check needs, the
/// traces decide instead.
pub(super) fn decides(check: &str, facts: &StoreFacts) -> bool {
    facts.reported_checks.contains(&check)
        && properties::find(check).is_none_or(|kind| !facts.events.traced.has_all(kind.events()))
}

/// `None` if the check is left out.
pub(super) fn verdict(
    check: &CheckUse,
    facts: &StoreFacts,
    dir: &RunDir,
    recorded: &RecordedRun,
) -> Option<Verdict> {
    let verdict = match check.check.as_str() {
        "never" => never(dir, recorded),
        "assertions" => recorded.assertions.verdict(),
        // A node that a fault still keeps out need not catch up.
        COMMIT_ADVANCES if !recorded.faults.left.is_empty() => commit_advances(None),
        COMMIT_ADVANCES => commit_advances(recorded.record.as_ref()),
        name => of_each_generation(name, facts, dir, &recorded.restores)?,
    };
    match verdict {
        Verdict::Holds(Coverage { examined: 0, unit, .. }) => {
            check.named.then(|| undecided(format!("there were no {unit}")))
        }
        verdict => Some(verdict),
    }
}

/// Reports from before a restore are not compared with those after it.
fn of_each_generation(check: &str, facts: &StoreFacts, dir: &RunDir, restores: &Restores) -> Option<Verdict> {
    let mut sum = Coverage::default();
    for generation in restores.generations() {
        let own = move |report: &Report| restores.generation(report.t) == Some(generation);
        match events::checks::judge(check, facts, &|| Box::new(reports(dir).filter(own)))? {
            Verdict::Holds(coverage) => {
                sum = Coverage { examined: sum.examined + coverage.examined, ..coverage }
            }
            other => return Some(other),
        }
    }
    Some(Verdict::Holds(sum))
}

fn holds(examined: u64, unit: &str) -> Verdict {
    Verdict::Holds(Coverage::new(examined, unit))
}

fn never(dir: &RunDir, recorded: &RecordedRun) -> Verdict {
    let found: Vec<Evidence> =
        reports(dir).filter(is_forbidden).take(SHOWN_MAX).map(|report| evidence(&report)).collect();
    match found.first() {
        Some(first) => sanitizer_reports(dir).unwrap_or_else(|| {
            let summary = format!("{} printed a line that its store file lists under `never`", first.actor);
            violated(summary, found.clone())
        }),
        None => match skipped_lines(recorded) {
            Some(why) => undecided(why),
            None => holds(recorded.record.as_ref().map_or(0, |record| record.log_lines), "lines of the logs"),
        },
    }
}

/// The violation of `never` by a sanitizer. It counts whether or not the suite has that check.
pub(super) fn sanitizer_reports(dir: &RunDir) -> Option<Verdict> {
    let found =
        Vec::from_iter(reports(dir).filter(is_of_sanitizer).take(SHOWN_MAX).map(|report| evidence(&report)));
    let summary =
        format!("a sanitizer reported an error in {}, and no fault explains it", found.first()?.actor);
    Some(violated(summary, found))
}

fn is_of_sanitizer(report: &Report) -> bool {
    is_forbidden(report)
        && matches!(&report.what, Reported::Line(line) if line.finding == LineMatch::Sanitizer)
}

/// Says how much of the logs nobody has judged.
pub(super) fn skipped_lines(recorded: &RecordedRun) -> Option<String> {
    limitations::reason(recorded.record.as_ref()?, Effect::Hides(Unseen::LogLines))
}

fn commit_advances(record: Option<&RunRecord>) -> Verdict {
    const UNIT: &str = "nodes that could be asked after the healing";
    let Some(record) = record else { return holds(0, UNIT) };
    let Some(CatchUp { from, until, examined, standing, .. }) = &record.catch_up else {
        return holds(0, UNIT);
    };
    let votes = |node| {
        record.roster.as_ref().is_none_or(|roster| roster.state(node).is_member() && !roster.is_learner(node))
    };
    let standing = Vec::from_iter(standing.iter().filter(|standing| votes(standing.node)));
    let Some(first) = standing.first() else {
        return holds(*examined, if *examined == 0 { UNIT } else { "nodes" });
    };
    let item = |standing: &rundir::StandingNode| Evidence {
        start: *from,
        end: Some(*until),
        actor: Actor::node(standing.node),
        call: None,
        what: format!(
            "reports the commit index {} all the time, while its group goes on to {}",
            standing.index, standing.highest
        ),
    };
    let seconds = until.saturating_sub(*from) / 1_000_000_000;
    let summary =
        format!("the commit index of {} stood still for {seconds} s after everything was healed", first.node);
    violated(summary, standing.into_iter().map(item).collect())
}

/// A remark on the members that `commit-advances` has not judged, because they do not vote.
pub(super) fn uncounted_members(suite: &Suite, record: &RunRecord) -> Option<String> {
    let (catch_up, roster) = (record.catch_up.as_ref()?, record.roster.as_ref()?);
    let demoted =
        catch_up.standing.iter().map(|standing| standing.node).filter(|node| roster.is_learner(*node));
    let nodes = Vec::from_iter(catch_up.non_voters.iter().copied().chain(demoted));
    (!nodes.is_empty() && suite.checks.iter().any(|used| used.check == COMMIT_ADVANCES)).then(|| {
        format!(
            "not checked: whether the commit index of {} advances. It was behind, but a member that does not vote need not get entries",
            stores::ids::list(&nodes)
        )
    })
}

/// Lines of one kind that look like trouble, and violate no check.
pub(super) struct Trouble {
    first: Evidence,
    /// The first line of this kind, made safe for a terminal.
    pub(super) text: String,
    pub(super) is_excused: bool,
    count: u64,
}

impl Trouble {
    pub(super) fn remark(&self) -> String {
        let more =
            if self.count > 1 { format!(", and {} more like it", self.count - 1) } else { String::new() };
        let cause = if self.is_excused { ", perhaps because of a fault" } else { "" };
        format!(
            "{} logged at {:.1} s{cause}{more}: {}",
            self.first.actor,
            self.first.start as f64 / 1e9,
            self.text
        )
    }
}

/// The first kinds of trouble. Those that no fault explains come first.
pub(super) fn troubles(suite: &Suite, dir: &RunDir) -> Vec<Trouble> {
    let judges_never = suite.checks.iter().any(|check| check.check == "never");
    let mut kinds: BTreeMap<_, Trouble> = BTreeMap::new();
    let is_violation = |report: &Report| is_of_sanitizer(report) || (judges_never && is_forbidden(report));
    for report in reports(dir).filter(|report| report.logged().is_none() && !is_violation(report)) {
        let Reported::Line(line) = &report.what else { continue };
        let first = || Trouble {
            first: evidence(&report),
            text: visible(&line.text).to_string(),
            is_excused: line.is_excused,
            count: 0,
        };
        kinds.entry((line.is_excused, rundir::without_numbers(&line.text))).or_insert_with(first).count += 1;
    }
    let mut kinds: Vec<Trouble> = kinds.into_values().collect();
    kinds.sort_by_key(|trouble| (trouble.is_excused, trouble.first.start));
    kinds.truncate(SHOWN_MAX);
    kinds
}
