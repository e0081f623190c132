//! The checks and thresholds of a run, for people.
//!
//! Invariant: `ok` is earned. A check that had nothing to judge does not get it, nor one that a broader check contradicts. The
//! short form only counts what held without any reservation.

use std::fmt::Write as _;

use checker::properties::Harm;
use checker::properties::names::LINEARIZABLE;
use checker::verdict::{Coverage, Verdict, counted, render};
use judge::{Check, Expected, Judged, JudgedThreshold};

use super::Detail;
use crate::Style;

/// The most checks that the summary line of the checks that held lists by name. If there are more, or if the
/// run has a violation, the line only counts them.
const NAMED_MAX: usize = 2;
/// The short form says which share of wrong answers a check would have noticed only if the share is lower than this.
const POWER_PERCENT_MIN: u64 = 50;

/// The lines of the checks and of the thresholds.
pub(super) fn lines(judged: &Judged, detail: Detail, style: Style) -> String {
    let is_shown = |check: &&Check| detail == Detail::All || is_news(check, judged);
    let (shown, others): (Vec<&Check>, Vec<&Check>) = judged.checks.iter().partition(is_shown);
    let mut text: String = shown.iter().map(|check| line(check, judged, detail, style)).collect();
    // That anything happened at all is only news if nothing did.
    let thresholds =
        judged.thresholds.iter().filter(|threshold| !threshold.kept || threshold.bound != "count>=1");
    let (shown, kept): (Vec<&JudgedThreshold>, Vec<_>) =
        thresholds.partition(|threshold| detail == Detail::All || !threshold.kept);
    for threshold in shown {
        let mark = if threshold.kept { style.good("ok") } else { style.bad("missed") };
        let _ = writeln!(text, "  {mark} {} {}: {}", threshold.measure, threshold.bound, threshold.measured);
    }
    text + &rest(&others, kept.len(), judged, style)
}

/// Whether the short form has a line for a check: it did not hold, it held with a remark, or the suite is about it.
fn is_news(check: &Check, judged: &Judged) -> bool {
    let Verdict::Holds(coverage) = &check.verdict else { return true };
    let is_first = judged.checks.first().is_some_and(|first| first.name == check.name);
    let has_remark = is_weak(coverage) || !coverage.remarks.is_empty();
    check.is_claim() || has_remark || is_first && !has_violation(judged)
}

/// Whether many wrong answers would have gone unnoticed in the history.
fn is_weak(coverage: &Coverage) -> bool {
    coverage.power.and_then(|power| power.percent()).is_some_and(|percent| percent < POWER_PERCENT_MIN)
}

fn has_violation(judged: &Judged) -> bool {
    judged.checks.iter().any(Check::is_violated)
}

/// The checks that have no line of their own, and the number of such thresholds.
fn rest(checks: &[&Check], thresholds: usize, judged: &Judged, style: Style) -> String {
    let (idle, held): (Vec<&Check>, Vec<&Check>) =
        checks.iter().partition(|check| check.had_nothing_to_judge());
    let names =
        |checks: &[&Check]| checks.iter().map(|check| check.name.as_str()).collect::<Vec<_>>().join(", ");
    let mut parts = Vec::new();
    match held.len() {
        0 => {}
        count if count <= NAMED_MAX && !has_violation(judged) => parts.push(format!("{} held", names(&held))),
        count => parts.push(format!("{} held", counted(count as u64, "other checks"))),
    }
    if thresholds > 0 {
        parts.push(format!("{} kept", counted(thresholds as u64, "thresholds")));
    }
    let mut text = String::new();
    if !parts.is_empty() {
        let mark = if has_violation(judged) { style.faint("--") } else { style.good("ok") };
        let _ = writeln!(text, "  {mark} {} {}", parts.join(", "), style.faint("(--verbose shows each)"));
    }
    if !idle.is_empty() {
        let _ = writeln!(text, "  {} nothing to judge for {}", style.faint("--"), names(&idle));
    }
    text
}

fn line(check: &Check, judged: &Judged, detail: Detail, style: Style) -> String {
    // A check of stale reads sees only some of the wrong answers that `linearizable` sees.
    let is_contradicted = check.harm() == Harm::StaleRead
        && judged.checks.iter().any(|other| other.name == LINEARIZABLE && other.is_violated());
    let body = match &check.verdict {
        Verdict::Holds(coverage) if detail == Detail::Short && !is_weak(coverage) => {
            render(&check.name, &Verdict::Holds(Coverage { power: None, ..coverage.clone() }))
        }
        _ if detail == Detail::Short => crate::check_text_once(check, judged),
        _ => crate::check_text(check),
    };
    let (mark, body) = match (&check.verdict, check.expected) {
        (Verdict::Holds(coverage), _) if check.had_nothing_to_judge() => {
            (style.faint("--"), format!("{}: nothing to judge: {}", check.name, coverage.text()))
        }
        (Verdict::Holds(_), _) if is_contradicted => (
            style.faint("--"),
            format!("{}; it tests less than linearizable, which is violated", body.trim_end()),
        ),
        (_, Expected::Tolerated) => (style.faint("--"), body),
        (Verdict::Holds(_), Expected::Holds) => (style.good("ok"), body),
        (Verdict::Violated(_), Expected::Violated) => (style.good("found"), body),
        (Verdict::Holds(_), Expected::Violated) => (style.warn("--"), body),
        (Verdict::Violated(_), Expected::Holds) => (style.bad("!!"), body),
        (Verdict::Inconclusive(_), _) => (style.warn("??"), body),
    };
    format!("  {mark} {}\n", body.trim_end().replace('\n', "\n     "))
}
