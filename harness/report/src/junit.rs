//! JUnit XML for CI servers: one test suite per raftcheck suite, one test case per run.
//!
//! Invariant: a test case has the same name in every report of the same command, whatever its seed, so that a server can follow it;
//! no two in a report have the same. Suites that could not be run are in the report too.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::time::Duration;

use checker::verdict::Verdict;
use judge::{Judged, Omission};
use quick_junit::{NonSuccessKind, Property, Report, TestCase, TestCaseStatus, TestSuite};
use util::exit::Exit;
use util::files;

use super::cut;

/// CI servers refuse or hide large reports. The page of the run has the whole proof.
const PROOF_CHARACTERS: usize = 20_000;

/// The test suite that has a skipped case for each gap of a gate.
const NOT_TESTED: &str = "not tested";

pub fn write(path: &Path, all: &[Judged], not_run: &[Omission], gaps: &[Omission]) -> io::Result<()> {
    files::replace(path, text(all, not_run, gaps)?.as_bytes())
}

/// A finding of a hunt.
#[derive(Clone, Debug)]
pub struct FindingCase {
    pub id: String,
    /// "still failing".
    pub state: &'static str,
    pub title: String,
    /// The exit code of a run with the same kind of test case: one that passes, fails or is skipped.
    pub exit: Exit,
    pub details: String,
}

/// One test suite, with a case for the hunt itself and one for each finding. The name of a case is the id of its finding.
pub fn write_hunt(
    path: &Path,
    subject: &str,
    exit: Exit,
    headline: &str,
    findings: &[FindingCase],
) -> io::Result<()> {
    let mut cases = vec![TestCase::new("hunt", status_of(exit, headline))];
    for FindingCase { id, state, title, exit, details } in findings {
        let message = format!("{state}: {title}");
        let mut case = TestCase::new(id.as_str(), status_of(*exit, &message));
        case.set_system_out(cut::to(PROOF_CHARACTERS, &cut::lines(&format!("{message}\n{details}\n"))));
        case.add_properties([Property::new("state", *state)]);
        cases.push(case);
    }
    let mut suite = TestSuite::new(subject);
    for mut case in cases {
        case.set_classname(subject);
        suite.add_test_case(case);
    }
    let mut report = Report::new("raftcheck");
    report.add_test_suite(suite);
    files::replace(path, report.to_string().map_err(io::Error::other)?.as_bytes())
}

fn text(all: &[Judged], not_run: &[Omission], gaps: &[Omission]) -> io::Result<String> {
    let mut suites: BTreeMap<&str, TestSuite> = BTreeMap::new();
    let cases = all.iter().map(|judged| (judged.suite.as_str(), judged_case(judged)));
    let missing =
        not_run.iter().map(|skipped| (skipped.item.suite().unwrap_or(NOT_TESTED), missing_case(skipped)));
    for (name, mut case) in cases.chain(missing) {
        let suite = suites.entry(name).or_insert_with(|| TestSuite::new(name));
        let before = suite.test_cases.len();
        case.name = if before == 0 { name.into() } else { format!("{name} #{}", before + 1).into() };
        case.set_classname(name);
        suite.add_test_case(case);
    }
    for Omission { item, reason } in gaps {
        let mut case = TestCase::new(item.to_string(), status_of(Exit::Unavailable, &reason.why()));
        case.set_classname(NOT_TESTED);
        suites.entry(NOT_TESTED).or_insert_with(|| TestSuite::new(NOT_TESTED)).add_test_case(case);
    }
    let mut report = Report::new("raftcheck");
    report.add_test_suites(suites.into_values());
    report.to_string().map_err(io::Error::other)
}

fn judged_case(judged: &Judged) -> TestCase {
    let mut case = TestCase::new("", status(judged));
    let seed = judged.seed.to_string();
    let directory = judged.directory.display().to_string();
    case.set_time(Duration::from_nanos(judged.lasted));
    let notes: String =
        judged.remarks.iter().map(|remark| format!("note: {}\n", cut::lines(remark))).collect();
    case.set_system_out(format!("seed {seed}\n{}\nrun directory {directory}\n{notes}", judged.reproduce));
    case.add_properties([Property::new("seed", seed), Property::new("run-directory", directory)]);
    case
}

fn missing_case(skipped: &Omission) -> TestCase {
    let mut status = match skipped.reason.exit() {
        Exit::Unavailable => TestCaseStatus::skipped(),
        _ => TestCaseStatus::non_success(NonSuccessKind::Error),
    };
    status.set_message(cut::lines(&skipped.reason.why()));
    TestCase::new("", status)
}

fn status_of(exit: Exit, message: &str) -> TestCaseStatus {
    let mut status = match exit {
        Exit::AsExpected => return TestCaseStatus::success(),
        Exit::Unavailable => TestCaseStatus::skipped(),
        Exit::Differs | Exit::Thresholds => TestCaseStatus::non_success(NonSuccessKind::Failure),
        _ => TestCaseStatus::non_success(NonSuccessKind::Error),
    };
    status.set_message(cut::lines(message));
    status
}

fn status(judged: &Judged) -> TestCaseStatus {
    let mut status = status_of(judged.exit, &judged.headline);
    if matches!(judged.exit, Exit::AsExpected | Exit::Unavailable) {
        return status;
    }
    let evidence: Vec<String> = judged
        .checks
        .iter()
        .filter(|check| !matches!(check.verdict, Verdict::Holds(_)))
        .map(crate::check_text)
        .collect();
    status.set_description(cut::to(PROOF_CHARACTERS, &cut::lines(&evidence.join("\n"))));
    status
}

#[cfg(test)]
mod tests {
    use super::*;

    fn judged(suite: &str, seed: u64, exit: &str) -> Judged {
        let value = serde_json::json!({
            "format": 1, "suite": suite, "seed": seed, "directory": "/runs/x", "cluster": "", "expect": "safe",
            "exit": exit, "headline": "why", "lasted": 1, "calls": { "ok": 1, "failed": 0, "unknown": 0 },
            "faults": { "installed": 0, "skipped": 0, "indeterminate": 0, "idle": 0 }, "checks": [],
            "thresholds": [], "first_violation": null, "harness_failure": null, "remarks": [],
            "reproduce": format!("REPRODUCE WITH: raftcheck run {suite} --seed {seed}"),
        });
        serde_json::from_value(value).expect("a judged run")
    }

    fn names(text: &str) -> Vec<&str> {
        let cases = text.split("<testcase name=\"").skip(1);
        cases.filter_map(|case| case.split_once('"').map(|(name, _)| name)).collect()
    }

    #[test]
    fn a_test_case_is_called_the_same_whatever_its_seed() {
        let report = |first: u64| {
            let all = [judged("kill", first, "as-expected"), judged("kill", first + 1, "differs")];
            text(&all, &[], &[]).unwrap()
        };
        assert_eq!(names(&report(1)), ["kill", "kill #2"]);
        assert_eq!(names(&report(1)), names(&report(70)));
        assert!(report(70).contains("<property name=\"seed\" value=\"71\"/>"), "{}", report(70));
        assert!(report(70).contains("REPRODUCE WITH: raftcheck run kill --seed 71"));
    }

    #[test]
    fn a_long_value_is_cut_in_every_report_for_a_ci() {
        let mut run = judged("pages", 1, "differs");
        let summary = format!("read k -> {} was never written", "<p>".repeat(1 << 20));
        let verdict = Verdict::Violated(checker::verdict::Counterexample::new(summary, Vec::new()));
        let expected = judge::Expected::Holds;
        run.checks.push(judge::Check::new("linearizable", expected, verdict));
        let annotation = crate::ci::annotation(&run, None).unwrap();
        for report in [annotation, text(&[run], &[], &[]).unwrap()] {
            assert!(report.len() < 8_000 && report.contains("was never written"), "{} bytes", report.len());
            assert!(report.contains("REPRODUCE WITH"));
        }
    }

    #[test]
    fn what_could_not_be_run_is_in_the_report() {
        let missing = |exit, why: &str| Omission::failed("etcd", util::exit::Failure::new(exit, why));
        let missing = [missing(Exit::Unavailable, "no etcd here"), missing(Exit::Harness, "no disk")];
        let text = text(&[judged("kill", 1, "as-expected")], &missing, &[]).unwrap();
        assert_eq!(names(&text), ["etcd", "etcd #2", "kill"]);
        assert!(text.contains("<skipped message=\"no etcd here\"/>"), "{text}");
        assert!(text.contains("<error message=\"no disk\"/>"), "{text}");
    }
}
