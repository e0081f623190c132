//! A result quotes the proofs of its runs and the titles of earlier findings in English. This words them again from their sources.

use checker::verdict::Verdict;
use judge::Judged;
use rundir::layout::RunDir;
use suite::{Language, localized};

use crate::finding::Finding;
use crate::results::StoredResult;
use crate::summary::Summary;

impl Summary {
    /// A copy to print, never to store. A quote stays in English if its run is gone, or its finding is in none of `results`.
    pub fn with_quotes_in(&self, language: Language, results: &[StoredResult]) -> Summary {
        localized!(language, self.with_chinese_quotes(results), self.clone())
    }

    fn with_chinese_quotes(&self, results: &[StoredResult]) -> Summary {
        let mut copy = self.clone();
        for finding in &mut copy.findings {
            if let Some(proof) = proof_in_chinese(finding) {
                finding.violated[0].1 = proof;
            }
        }
        for title in copy.earlier.iter_mut().filter_map(|review| review.title.as_mut()) {
            let mut known =
                results.iter().flat_map(|result| &result.summary.findings).flat_map(Finding::members);
            if let Some(finding) = known.find(|finding| finding.title() == *title) {
                *title = finding.title_in(Language::Zh);
            }
        }
        copy
    }
}

fn proof_in_chinese(finding: &Finding) -> Option<String> {
    let (name, proof) = finding.violated.first()?;
    let dir = RunDir::open(finding.directory()).ok()?;
    let history = judge::history_of(&dir);
    let checks = Judged::read_with_calls(&dir, &history).ok()?.checks;
    let check = checks.iter().find(|check| check.name == *name)?;
    match &check.verdict {
        Verdict::Violated(found) if found.summary == *proof => {
            judge::proof::missed_update_in_chinese(name, found, &history)
        }
        _ => None,
    }
}
