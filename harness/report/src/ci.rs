//! Results for a CI server: a summary in Markdown, and annotations for GitHub.
//!
//! Invariant: recorded texts are untrusted. They stand in code blocks or are escaped, so they never become markup or a command.
//! Reference: "Workflow commands for GitHub Actions".

use checker::verdict::{Verdict, counted};
use judge::{Judged, RuleOutcome};
use util::exit::Exit;
use util::job_log;

use super::document::{Document, Text};
use super::{cut, word};

/// GitHub drops a summary of more than 1 MiB. These bounds keep it below that.
const RUNS_SHOWN: usize = 20;
const PROOF_CHARACTERS: usize = 8_000;
/// GitHub keeps only this many UTF-16 units of an annotation.
const ANNOTATION_UNITS: usize = 4_096;

/// Begins a summary with its verdict.
pub fn summary(exit: Exit) -> Document {
    let mut summary = Document::default();
    summary.heading(2, format!("raftcheck: {}", word(exit)));
    summary
}

/// Adds the count of the runs, and the proof of each unexpected result. `beside` is the worst of the other results of the summary.
pub fn add_runs(summary: &mut Document, runs: &[Judged], beside: Exit) {
    let (passed, mut others): (Vec<&Judged>, Vec<&Judged>) =
        runs.iter().partition(|run| run.exit == Exit::AsExpected);
    others.sort_by_key(|run| run.exit != Exit::Differs);
    summary.heading(
        3,
        format!("raftcheck: {} of {} as expected", passed.len(), counted(runs.len() as u64, "runs")),
    );
    for run in others.iter().take(RUNS_SHOWN) {
        summary.paragraph(Text::strong(word(run.exit)));
        summary.output(&proof(run));
    }
    if !passed.is_empty() {
        let is_pass = others.is_empty() && beside == Exit::AsExpected;
        summary.paragraph(if is_pass { Text::strong("PASS") } else { "As expected:".into() });
        summary.output(&headlines(&passed));
    }
    if others.len().max(passed.len()) > RUNS_SHOWN {
        summary.paragraph("The run directories have the other runs.");
    }
}

/// The line that makes GitHub show an unexpected result, at a file of the repository if one is given.
pub fn annotation(run: &Judged, file: Option<&str>) -> Option<String> {
    annotate(run.exit, &proof(run), file)
}

/// Like [`annotation`], for any result with its text.
pub fn annotate(exit: Exit, text: &str, file: Option<&str>) -> Option<String> {
    let level = match exit {
        Exit::AsExpected => return None,
        Exit::Differs | Exit::Thresholds | Exit::Usage => "error",
        _ => "warning",
    };
    let data = |text: &str| text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A");
    let property = |text: &str| data(text).replace(':', "%3A").replace(',', "%2C");
    let place = file.map(|file| format!("file={},line=1,", property(file))).unwrap_or_default();
    let message = data(&fitting(&job_log::escape(text)));
    Some(format!("::{level} {place}title=raftcheck {}::{message}\n", word(exit)))
}

/// A text that GitHub does not cut. Its end stays, because the command to reproduce stands there.
fn fitting(text: &str) -> String {
    let shorter = (0..=ANNOTATION_UNITS).rev().step_by(128).map(|most| cut::to(most, text));
    shorter.into_iter().find(|text| text.encode_utf16().count() <= ANNOTATION_UNITS).unwrap_or_default()
}

/// Names the runs that later ones have replaced, so that a failure among them is not lost from sight.
pub fn add_earlier_runs(summary: &mut Document, runs: &[Judged]) {
    let others: Vec<&Judged> = runs.iter().filter(|run| run.exit != Exit::AsExpected).collect();
    summary.paragraph(format!(
        "Not counted: {} of the same commands, {} of them not as expected. `--all` counts them.",
        counted(runs.len() as u64, "earlier runs"),
        others.len()
    ));
    summary.output(&headlines(&others));
}

fn headlines(runs: &[&Judged]) -> String {
    runs.iter().take(RUNS_SHOWN).map(|run| headline(run)).collect()
}

fn headline(run: &Judged) -> String {
    format!("{}, seed {}: {}\n", run.suite, run.seed, cut::lines(&run.headline))
}

fn proof(run: &Judged) -> String {
    let checks = run.checks.iter().filter(|check| !matches!(check.verdict, Verdict::Holds(_)));
    let parts: Vec<String> = checks
        .map(|check| crate::check_text_once(check, run).trim_end().to_owned())
        .chain([&run.missed, &run.unavailable, &run.harness_failure].into_iter().flatten().cloned())
        .collect();
    let broken = run.rule.iter().filter(|rule| rule.outcome == RuleOutcome::Broken);
    let parts = Vec::from_iter(broken.filter_map(|_| run.remarks.first().cloned()).chain(parts));
    let shown = cut::to(PROOF_CHARACTERS, &cut::lines(&parts.join("\n")));
    format!("{}{shown}\n{}", headline(run), run.reproduce)
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_long_annotation_keeps_the_command_to_reproduce() {
        for filler in ["x", "\u{1f600}"] {
            let text = super::fitting(&format!(
                "head\n{}\nREPRODUCE WITH: raftcheck run kill",
                filler.repeat(9_000)
            ));
            assert!(text.encode_utf16().count() <= 4_096 && text.starts_with("head\n"));
            assert!(text.ends_with("\nREPRODUCE WITH: raftcheck run kill"));
        }
    }
}
