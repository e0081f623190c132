//! Which finding a line of `accepted.txt` with an old id was written for.
//!
//! Invariant: such a line accepts one message, although several may have had its id.

use std::collections::BTreeSet;
use std::path::PathBuf;

use judge::store_message;

use super::symptom::symptom;
use crate::accepted::{Accepted, Decision, Entry};
use crate::cause::FindingCause;
use crate::dedup::milliseconds;
use crate::finding::Finding;
use crate::found;
use crate::results::StoredResult;

/// The findings that had one old id in the past.
#[derive(Clone, Debug, Default)]
pub(crate) struct Origin {
    /// The symptoms of the findings, from the files of release 0.1.1.
    symptoms: BTreeSet<String>,
    /// The whole messages of the findings, from the files of releases after 0.1.1.
    messages: BTreeSet<String>,
}

impl Decision {
    /// The decision about a finding that no line names.
    pub(crate) fn without_line(cause: &FindingCause) -> Self {
        Self { owns_old_id: cause.is_old_id_complete(), ..Self::default() }
    }
}

impl Accepted {
    /// Learns from earlier results and from the kept suites which messages the old ids were written for.
    pub fn learn_origins(&mut self, results: &[StoredResult], kept: &[PathBuf]) {
        // People write a line for a finding that failed their hunt. One that was accepted may have slipped in under that line.
        let failing = results.iter().flat_map(|result| &result.summary.findings).flat_map(Finding::members);
        let accepted = results.iter().flat_map(|result| result.summary.accepted());
        let mut reported = BTreeSet::new();
        for cause in failing.filter_map(|finding| finding.cause.as_ref()) {
            if cause.message.is_none() {
                self.origin(&cause.id).symptoms.insert(cause.symptom.clone());
                reported.insert(cause.id.clone());
            }
        }
        for cause in accepted.filter_map(|finding| finding.cause.as_ref()) {
            match &cause.message {
                None if !reported.contains(&cause.id) => {
                    self.origin(&cause.id).symptoms.insert(cause.symptom.clone());
                }
                Some(message) if self.entry_for(&cause.id).is_none() => {
                    self.origin(&cause.old_id()).messages.insert(message.clone());
                }
                _ => {}
            }
        }
        for file in kept {
            let header = found::Header::read(file);
            if let Some((old_id, message)) = header.old_id.zip(header.message) {
                self.origin(&old_id).messages.insert(message);
            } else if let Some(assertion) = header.assertion {
                self.origin(&found::id_of(file)).symptoms.insert(symptom(&assertion));
            }
        }
    }

    fn origin(&mut self, old_id: &str) -> &mut Origin {
        self.origins.entry(old_id.to_owned()).or_default()
    }

    /// `None` if no line has an old id of this finding.
    pub(crate) fn decide_by_old_id(&self, cause: &FindingCause, all: &[Finding]) -> Option<Decision> {
        let Entry { place, id, reason } = cause.old_ids().find_map(|id| self.entry_for(&id))?;
        let new_id = &cause.id;
        let release = if cause.former.is_some() { "an earlier release" } else { "release 0.1.1" };
        if !self.is_origin(cause, all) {
            let warning = format!(
                "{place}: `{id}` is an id of {release}, and stands for another message that begins alike. So it does not accept `{new_id}`"
            );
            return Some(Decision { warning: Some(warning), ..Decision::default() });
        }
        let mut warning = None;
        if !cause.is_old_id_complete() {
            warning = Some(format!(
                "{place}: `{id}` is an id of {release}, which different messages can share. If you mean \"{}\", replace it by `{new_id}`",
                report::cut::lines(cause.quote().unwrap_or_default())
            ));
        }
        Some(Decision { reason: Some(reason.clone()), owns_old_id: true, warning })
    }

    /// Whether the line with its old id may have been written for this finding.
    fn is_origin(&self, cause: &FindingCause, all: &[Finding]) -> bool {
        let old_id = cause.old_id();
        let origin = self.origins.get(&old_id).cloned().unwrap_or_default();
        let has_known_message = |cause: &FindingCause| {
            cause.message.as_ref().is_some_and(|message| origin.messages.contains(message))
        };
        let fits = |cause: &FindingCause| {
            let symptom = store_message::normalise(&cause.symptom);
            (origin.symptoms.is_empty()
                || origin.symptoms.iter().any(|old| store_message::normalise(old) == symptom))
                && (origin.messages.is_empty()
                    || has_known_message(cause)
                    || cause.former.as_ref().is_some_and(|former| origin.messages.contains(&former.message)))
        };
        if !fits(cause) {
            return false;
        }
        // Each message that was reported under the id may have been meant. Otherwise the line stands for one of those in this hunt.
        let is_competitor = |other: &FindingCause| {
            other.old_id() == old_id
                && fits(other)
                && self.entry_for(&other.id).is_none()
                && (origin.symptoms.is_empty() || other.symptom == cause.symptom)
        };
        let causes = all.iter().filter_map(|finding| Some((finding, finding.cause.as_ref()?)));
        let likeliest = causes.filter(|(_, other)| is_competitor(other)).min_by_key(|(finding, other)| {
            let is_of_its_suite = finding
                .file
                .as_ref()
                .is_some_and(|file| other.old_ids().any(|id| id == found::id_of(file.as_ref())));
            (!is_of_its_suite, !other.is_old_id_complete(), milliseconds(other.first_after_seconds))
        });
        has_known_message(cause) || likeliest.is_none_or(|(_, other)| other.message == cause.message)
    }
}
