//! The result of a hunt as JUnit XML: a test case for the hunt, and one for each finding.

use std::path::Path;

use hunt::finding::Finding;
use hunt::lifecycle::FindingState;
use hunt::summary::Summary;
use report::{FindingCase, write_junit_of_hunt};
use suite::Language;
use util::exit::{Exit, Failure};

pub(super) fn write(path: &Path, summary: &Summary) -> Result<(), Failure> {
    let found = |finding: &Finding| {
        let state = summary.state_of(finding);
        let sentences = finding.violated.iter().map(|(check, sentence)| format!("{check}: {sentence}"));
        let review = summary.review_of(finding).map(|review| review.sentence(Language::En));
        let run = format!("run directory {}", finding.directory().display());
        let lines: Vec<String> = sentences.chain(review).chain(finding.reason.clone()).chain([run]).collect();
        // The finding of an earlier hunt fails a merge until it is fixed.
        let exit = if state == FindingState::Accepted { Exit::Unavailable } else { Exit::Differs };
        FindingCase {
            id: finding.id(),
            state: state.words(),
            title: finding.title(),
            exit,
            details: lines.join("\n"),
        }
    };
    let mut cases: Vec<FindingCase> = summary.findings.iter().chain(summary.accepted()).map(found).collect();
    cases.extend(summary.not_found_again().into_iter().map(|review| FindingCase {
        state: review.state().words(),
        exit: if review.state() == FindingState::Fixed { Exit::AsExpected } else { Exit::Unavailable },
        details: review.sentence(Language::En),
        title: review.title.unwrap_or_default(),
        id: review.id,
    }));
    write_junit_of_hunt(path, &summary.subject, summary.exit(), &summary.verdict(Language::En).1, &cases)
        .map_err(|error| Failure::harness(format!("the JUnit report could not be written: {error}")))
}
