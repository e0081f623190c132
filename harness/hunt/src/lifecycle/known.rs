//! The findings that a command knows when it begins, from earlier results and from kept suites, and how it recognises them.

use std::collections::BTreeSet;
use std::path::Path;

use judge::Required;
use suite::Suite;
use util::shell;

use super::Timestamp;
use super::observation::{FindingRef, Observation, Observed};
use crate::finding::Finding;
use crate::found::{self, Header, KeptSuite};
use crate::id;
use crate::results::StoredResult;

/// The usual `--out` folder.
const OUT: &str = "raftcheck-runs";

/// A finding with one of its suites.
#[derive(Clone, Debug)]
pub(super) struct Known {
    pub(super) reference: FindingRef,
    /// What a run of the suite must test.
    pub(super) required: Required,
    /// The example of the finding in the newest result that lists it.
    pub(super) finding: Option<Finding>,
    header: Header,
}

/// What a command knows.
pub(super) struct Sources<'a> {
    pub(super) subject: &'a str,
    /// The earlier results, the oldest first.
    pub(super) results: &'a [StoredResult],
    pub(super) kept: &'a [KeptSuite],
    /// A hunted suite that runs as it is. It is the suite of all its findings.
    pub(super) hunted: Option<&'a Suite>,
    pub(super) out: &'a Path,
}

impl Sources<'_> {
    /// The findings of the results, and the kept suites that none of them names.
    pub(super) fn known(&self) -> Vec<Known> {
        let mut all: Vec<Known> = Vec::new();
        let results = self.results.iter().filter(|result| result.summary.subject == self.subject);
        for head in results.flat_map(|result| &result.summary.findings) {
            let mut ids = BTreeSet::new();
            for finding in head.members().filter(|member| ids.insert(member.id())) {
                let known = self.of_finding(finding, head);
                all.retain(|earlier| earlier.reference.id != known.reference.id);
                all.push(known);
            }
        }
        for kept in self.kept.iter().filter(|kept| !kept.is_accepted) {
            if all.iter().all(|known| known.reference.suite.as_ref() != Some(&kept.file)) {
                all.push(self.of_suite(kept));
            }
        }
        all
    }

    fn of_suite(&self, kept: &KeptSuite) -> Known {
        let header = kept.header.clone();
        let reference = FindingRef {
            subject: self.subject.to_owned(),
            id: found::id_of(kept.file.as_ref()),
            title: header.title.clone(),
            same_as: header.same_as.clone(),
            suite: Some(kept.file.clone()),
            rate: header.rate,
            rerun: Some(self.command_for(kept.file.as_ref())),
            is_accepted: kept.is_accepted,
        };
        Known { reference, required: kept.required(), finding: None, header }
    }

    fn of_finding(&self, finding: &Finding, head: &Finding) -> Known {
        let mut known = match suite_of(finding, self.kept) {
            Some(kept) => self.of_suite(kept),
            None => {
                let of_suite = |suite| match &finding.required {
                    Some(required) => required.clone().fitted_to(suite),
                    None => Required::from_suite(suite, finding.main_check()),
                };
                let reference = FindingRef {
                    subject: self.subject.to_owned(),
                    rate: finding.rate,
                    ..FindingRef::default()
                };
                Known {
                    reference,
                    required: self.hunted.map(of_suite).unwrap_or_default(),
                    finding: None,
                    header: Header::default(),
                }
            }
        };
        known.reference.id = finding.id();
        known.reference.title = Some(finding.title());
        known.reference.same_as = (finding.id() != head.id()).then(|| head.id());
        Known { finding: Some(finding.clone()), ..known }
    }

    fn command_for(&self, suite: &Path) -> String {
        let option = |name: &str, path: &Path, usual: &str| {
            if path == Path::new(usual) { String::new() } else { format!(" --{name} {}", shell::path(path)) }
        };
        let folder = suite
            .ancestors()
            .nth(2)
            .filter(|folder| !folder.as_os_str().is_empty())
            .unwrap_or(Path::new("."));
        format!(
            "raftcheck run {}{}{}",
            shell::path(suite),
            option("found", folder, found::FOLDER),
            option("out", self.out, OUT)
        )
    }
}

/// The suite that is named after a finding, or else the one that it was found with.
fn suite_of<'k>(finding: &Finding, kept: &'k [KeptSuite]) -> Option<&'k KeptSuite> {
    let has_its_id = |kept: &&KeptSuite| {
        let id = found::id_of(kept.file.as_ref());
        id == finding.id() || finding.cause.as_ref().is_some_and(|cause| cause.had_own_id(&id))
    };
    let name = finding.file.as_ref().and_then(|file| Path::new(file).file_name());
    let is_its_file = |kept: &&KeptSuite| Path::new(&kept.file).file_name() == name;
    kept.iter().find(has_its_id).or_else(|| kept.iter().find(is_its_file))
}

impl Known {
    /// What the header of its suite says. A fresh checkout has no other observations.
    pub(super) fn observations_of_header(&self) -> Vec<Observation> {
        let observation = |store, time, result| {
            let finding = FindingRef { rerun: None, is_accepted: false, ..self.reference.clone() };
            Observation { finding, store, command: time, time, run: None, result }
        };
        // A header does not say when the finding was reported, so the report precedes every real time.
        let first = Timestamp::default();
        let mut all = Vec::new();
        if self.reference.suite.is_some() {
            all.push(observation(self.header.store.clone(), first, Observed::Reported));
        }
        if let Some(state) = self.header.state {
            let since = self.header.since.unwrap_or(first.next());
            all.push(observation(self.header.fixed_in.clone(), since, Observed::Declared { state }));
        }
        all
    }

    /// Whether a finding of this command is the known one. `occurrences` are those of all its findings.
    /// While the bug `may_be_fixed`, a finding that only resembles it may be another bug.
    pub(super) fn is(&self, new: &Finding, occurrences: &[Finding], may_be_fixed: impl Fn() -> bool) -> bool {
        let id = &self.reference.id;
        let has_its_id = new.id() == *id || new.cause.as_ref().is_some_and(|cause| cause.had_own_id(id));
        let is_alike = match (&self.finding, &new.cause) {
            (Some(old), _) => is_same(old, new),
            (None, Some(cause)) => cause.is_or_was_covered_by(id),
            (None, None) => false,
        };
        // A run of its own suite may fail after other faults. A suite that is not named after a finding owns any failure.
        let has_no_id = self.finding.is_none() && !id.contains('+') && id::readable_part(id).is_none();
        let is_its_failure = |occurrence: &Finding| {
            occurrence.file.is_some()
                && occurrence.file == self.reference.suite
                && (has_no_id || occurrence.id().split('+').next() == id.split('+').next())
        };
        (is_alike && (has_its_id || !may_be_fixed()))
            || occurrences
                .iter()
                .any(|occurrence| is_its_failure(occurrence) && new.has_occurrence(occurrence))
    }
}

fn is_same(old: &Finding, new: &Finding) -> bool {
    match (&old.cause, &new.cause) {
        (Some(old), Some(new)) => {
            old.id == new.id || new.is_renamed_from(old) || old.explains(new) || new.explains(old)
        }
        _ => new.violated.iter().any(|(check, _)| old.violated.iter().any(|(own, _)| own == check)),
    }
}
