//! From verdicts to the result of a run: what the suite expects against what was found.
//!
//! The order of the rules is the policy of the exit codes. A violation that nobody expects wins over everything, also
//! over a failure of the harness: what was seen was seen. An expected violation makes up for everything except an
//! unexpected one. Only then come the reasons why there is no verdict, and only then the thresholds.

use checker::verdict::Verdict;
use util::exit::Exit;

use super::judged::{Check, Expected, JudgedThreshold, ThresholdMeaning};

/// How a run was cut short.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Interrupted {
    /// The faults were healed, and everything that was recorded is there.
    InOrder,
    /// By a second signal, in the middle of everything.
    AtOnce,
}

/// The facts about a run other than its verdicts.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RunContext<'a> {
    /// The harness failed, for this reason.
    pub(super) harness: Option<&'a str>,
    /// Whether the failure in `harness` is a store that did not come up.
    pub(super) is_setup_error: bool,
    /// The host cannot run it, for this reason.
    pub(super) unavailable: Option<&'a str>,
    /// The harness itself may have made a node fail, for this reason.
    pub(super) doubt: Option<&'a str>,
    /// A part of the store file has failed without any fault, for this reason.
    pub(super) refusal: Option<&'a str>,
    /// The user cut the run short.
    pub(super) interrupted: Option<Interrupted>,
    /// Why the scenario could not be played to its end.
    pub(super) missed: Option<&'a str>,
    /// Why the thresholds decide nothing: a part of the run was not read, or the clients were frozen.
    pub(super) unmeasured: Option<&'a str>,
    /// The run has not exercised what it is meant to, for this reason.
    pub(super) vacuous: Option<&'a str>,
    /// The run is vacuous, and too few of its calls have succeeded. That also explains a check that could not be decided.
    pub(super) do_calls_fail: bool,
}

/// The result of a run and the sentence that says why.
pub(super) fn result(
    checks: &[Check],
    thresholds: &[JudgedThreshold],
    context: RunContext<'_>,
) -> (Exit, String) {
    let violated = |expected| names(checks, |check| check.is_violated() && check.expected == expected);
    let unexpected = violated(Expected::Holds);
    if !unexpected.is_empty() {
        return (Exit::Differs, format!("violated: {}", unexpected.join(", ")));
    }
    let wanted = names(checks, |check| check.expected == Expected::Violated);
    let found = violated(Expected::Violated);
    if !found.is_empty() {
        return (Exit::AsExpected, format!("found the expected violation of {}", found.join(" and ")));
    }
    if let Some(reason) = context.unavailable {
        return (Exit::Unavailable, first_line(reason));
    }
    if let Some(reason) = context.harness {
        let exit = if context.is_setup_error { Exit::Usage } else { Exit::Harness };
        return (exit, format!("no verdict: {}", first_line(reason)));
    }
    if let Some(reason) = context.doubt {
        return (Exit::Inconclusive, format!("no verdict: {reason}"));
    }
    if let Some(reason) = context.refusal.filter(|_| context.interrupted.is_none()) {
        return (Exit::Usage, format!("no verdict: {reason}"));
    }
    if let Some(interrupted) = context.interrupted {
        let how = match interrupted {
            Interrupted::InOrder => "",
            Interrupted::AtOnce => "ended at once, without healing; ",
        };
        return (Exit::Interrupted, format!("{how}no violation in what was recorded"));
    }
    // The scenario did not happen, so "no violation found" proves nothing.
    if let Some(reason) = context.missed {
        return (Exit::Inconclusive, format!("the scenario did not come about: {}", first_line(reason)));
    }
    let undecided = |expected| {
        names(checks, |check| matches!(check.verdict, Verdict::Inconclusive(_)) && check.expected == expected)
    };
    if !wanted.is_empty() {
        // Where one of them could not be decided, nobody can say that the violation did not appear.
        let open = undecided(Expected::Violated);
        if !open.is_empty() {
            return (Exit::Inconclusive, format!("could not be decided: {}", open.join(", ")));
        }
        return (Exit::Differs, format!("did not reproduce: no violation of {}", wanted.join(" or ")));
    }
    let open = undecided(Expected::Holds);
    if !open.is_empty() && !context.do_calls_fail {
        return (Exit::Inconclusive, format!("could not be decided: {}", open.join(", ")));
    }
    if let Some(reason) = context.unmeasured {
        return (Exit::Inconclusive, first_line(reason));
    }
    let missed = |meaning| {
        let missed = thresholds.iter().filter(|threshold| !threshold.kept && threshold.meaning == meaning);
        missed
            .map(|t| format!("{} {} but was {}", t.measure, t.bound, t.measured))
            .collect::<Vec<_>>()
            .join(", ")
    };
    let coverage = match context.vacuous {
        Some(reason) => first_line(reason),
        None => missed(ThresholdMeaning::Coverage),
    };
    if !coverage.is_empty() {
        return (Exit::Vacuous, format!("too little happened to say anything: {coverage}"));
    }
    let performance = missed(ThresholdMeaning::Performance);
    if !performance.is_empty() {
        return (Exit::Thresholds, format!("no violation found, but {performance}"));
    }
    (Exit::AsExpected, "no violation found".to_owned())
}

fn names(checks: &[Check], keep: impl Fn(&Check) -> bool) -> Vec<&str> {
    checks.iter().filter(|check| keep(check)).map(|check| check.name.as_str()).collect()
}

fn first_line(text: &str) -> String {
    text.lines().next().unwrap_or_default().to_owned()
}

#[cfg(test)]
mod tests {
    use checker::verdict::{Cause, Counterexample, Coverage, Verdict};

    use super::*;

    fn check(name: &str, expected: Expected, verdict: Verdict) -> Check {
        Check::new(name, expected, verdict)
    }

    fn holds() -> Verdict {
        Verdict::Holds(Coverage::default())
    }

    fn violated() -> Verdict {
        Verdict::Violated(Counterexample::new(String::new(), Vec::new()))
    }

    fn undecided() -> Verdict {
        Verdict::Inconclusive(Cause::Time { reached: String::new() })
    }

    fn threshold(kept: bool, meaning: ThresholdMeaning) -> JudgedThreshold {
        let text = || "x".to_owned();
        JudgedThreshold { measure: text(), bound: text(), measured: text(), kept, meaning }
    }

    fn exit(checks: &[Check], thresholds: &[JudgedThreshold], context: RunContext<'_>) -> Exit {
        result(checks, thresholds, context).0
    }

    #[test]
    fn a_violation_is_never_hidden_by_a_failure_of_the_harness() {
        let checks = [check("a", Expected::Holds, violated()), check("b", Expected::Holds, undecided())];
        let context = RunContext {
            do_calls_fail: false,
            harness: Some("disk full"),
            is_setup_error: false,
            interrupted: Some(Interrupted::AtOnce),
            missed: None,
            unavailable: None,
            doubt: None,
            refusal: None,
            unmeasured: None,
            vacuous: Some("no leader changed"),
        };
        assert_eq!(exit(&checks, &[threshold(false, ThresholdMeaning::Coverage)], context), Exit::Differs);
    }

    #[test]
    fn one_of_the_expected_violations_is_enough_and_no_other_is_allowed() {
        let expected = [check("a", Expected::Violated, violated()), check("b", Expected::Violated, holds())];
        assert_eq!(exit(&expected, &[], RunContext::default()), Exit::AsExpected);
        let other = [check("a", Expected::Violated, violated()), check("c", Expected::Holds, violated())];
        assert_eq!(exit(&other, &[], RunContext::default()), Exit::Differs);
        let none = [check("a", Expected::Violated, holds()), check("b", Expected::Violated, holds())];
        assert_eq!(exit(&none, &[], RunContext::default()), Exit::Differs);
        let open = [check("a", Expected::Violated, holds()), check("b", Expected::Violated, undecided())];
        assert_eq!(exit(&open, &[], RunContext::default()), Exit::Inconclusive);
    }

    #[test]
    fn a_scenario_that_did_not_come_about_shows_nothing_but_what_was_seen() {
        let missed = RunContext { missed: Some("line 7"), ..RunContext::default() };
        assert_eq!(exit(&[check("a", Expected::Holds, holds())], &[], missed), Exit::Inconclusive);
        assert_eq!(exit(&[check("a", Expected::Violated, holds())], &[], missed), Exit::Inconclusive);
        assert_eq!(exit(&[check("a", Expected::Violated, violated())], &[], missed), Exit::AsExpected);
        assert_eq!(exit(&[check("a", Expected::Holds, violated())], &[], missed), Exit::Differs);
    }

    #[test]
    fn what_is_undecided_or_too_little_is_never_green() {
        let safe = [check("a", Expected::Holds, holds())];
        let open = [check("a", Expected::Holds, undecided())];
        let harness = RunContext { harness: Some("no node started"), ..RunContext::default() };
        let interrupted = RunContext { interrupted: Some(Interrupted::InOrder), ..RunContext::default() };
        assert_eq!(exit(&safe, &[], RunContext::default()), Exit::AsExpected);
        assert_eq!(exit(&open, &[], RunContext::default()), Exit::Inconclusive);
        assert_eq!(exit(&safe, &[], harness), Exit::Harness);
        assert_eq!(exit(&safe, &[], RunContext { is_setup_error: true, ..harness }), Exit::Usage);
        assert_eq!(exit(&safe, &[], interrupted), Exit::Interrupted);
        assert_eq!(
            exit(&safe, &[threshold(false, ThresholdMeaning::Coverage)], RunContext::default()),
            Exit::Vacuous
        );
        let vacuous = RunContext { vacuous: Some("no leader changed"), ..RunContext::default() };
        assert_eq!(exit(&safe, &[], vacuous), Exit::Vacuous);
        let slow =
            [threshold(false, ThresholdMeaning::Performance), threshold(true, ThresholdMeaning::Coverage)];
        assert_eq!(exit(&safe, &slow, RunContext::default()), Exit::Thresholds);
        let unmeasured = RunContext { unmeasured: Some("the memory ran out"), ..RunContext::default() };
        assert_eq!(exit(&safe, &slow, unmeasured), Exit::Inconclusive);
    }
}
