//! Keeps the files of a hunt up to date while it runs: its result, the suites of its findings, and their run directories.
//!
//! Invariant: a file is removed only after the result that no longer names it was written. So a kill at any moment loses no finding.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use episodes::subject::FaultSource;
use nemesis::traits::FaultClass;
use rundir::audit::START_FILES;
use rundir::layout;
use runs::workers::Run;
use shrink::{stalls, suite_file};
use suite::Suite;

use super::Search;
use crate::accepted::Decision;
use crate::dedup;
use crate::finding::Finding;
use crate::found::{self, Header, KeptSuite};
use crate::results::ResultFile;
use crate::state::State;
use crate::summary::Summary;

/// The most run directories of findings that a hunt keeps. The suites of all findings stay.
const RUNS_MAX: usize = 40;
/// The most runs that stay until the hunt ends, because they may still become the example of a finding.
const SPARE_RUNS_MAX: usize = 100;

pub(super) struct Writer<'a> {
    search: &'a Search<'a>,
    result: Option<&'a mut ResultFile>,
    /// The last result that the writer was given, in the form in which it is on disk.
    pub(super) saved: Summary,
    /// The suites that this hunt has written, each with its run and its header.
    suites: BTreeMap<PathBuf, (String, Header)>,
    /// The run directories of findings and exceptions that are on disk.
    runs: BTreeSet<String>,
}

impl<'a> Writer<'a> {
    pub(super) fn new(search: &'a Search<'a>, result: Option<&'a mut ResultFile>) -> Self {
        Self { search, result, saved: Summary::default(), suites: BTreeMap::new(), runs: BTreeSet::new() }
    }

    /// Takes over the directory of a run. It is removed as soon as neither the result nor an investigation needs it.
    pub(super) fn add_run(&mut self, run: &Run) {
        run.keep();
        self.runs.insert(util::files::shown(&run.judged.directory));
    }

    /// The failing findings whose suites this hunt has written.
    pub(super) fn with_new_suites(&self) -> Vec<Finding> {
        let is_new = |finding: &&Finding| {
            finding.file.as_ref().is_some_and(|file| self.suites.contains_key(Path::new(file)))
        };
        self.saved.findings.iter().flat_map(Finding::members).filter(is_new).cloned().collect()
    }

    /// Sets the accepted findings aside, merges the others, writes everything, and removes what is not needed any more.
    pub(super) fn save(&mut self, summary: &mut Summary, state: &State) {
        self.saved.fingerprint.clone_from(&summary.fingerprint);
        let decisions = self.decide(summary);
        if let Some(kept_going) = &mut summary.kept_going {
            kept_going.accepted =
                summary.findings.extract_if(.., |finding| finding.reason.is_some()).collect();
        }
        summary.merge_findings();
        // The suites are written before the result, which names their files.
        let mut current = BTreeSet::new();
        let mut keep = |finding: &mut Finding, same_as: Option<String>| {
            let decision = decisions.get(&finding.id()).cloned().unwrap_or_default();
            match self.keep_suite(finding, &decision, same_as) {
                Ok(Some(file)) => {
                    current.insert(file);
                }
                Ok(None) => {}
                Err(error) => summary
                    .remarks
                    .push(format!("the suite could not be kept, and is in the run directory only: {error}")),
            }
            finding.steps = self.steps_of(finding);
            if !self.runs.contains(&finding.directory) {
                summary.remarks.push(format!("the run of {} was removed to save disk space", finding.id()));
            }
        };
        let accepted = summary.kept_going.iter_mut().flat_map(|part| &mut part.accepted);
        for finding in summary.findings.iter_mut().chain(accepted) {
            keep(finding, None);
            let id = finding.id();
            let mut ids = BTreeSet::from([id.clone()]);
            for member in finding.also.iter_mut().filter(|member| ids.insert(member.id())) {
                keep(member, Some(id.clone()));
            }
        }
        summary.spare_runs = if summary.unfinished { self.spare_runs(summary, state) } else { Vec::new() };
        let is_written = self.result.as_mut().is_none_or(|result| result.write(summary));
        self.saved = summary.clone();
        // On a full disk, the result from before stays, and so must the files that it names.
        if !is_written {
            return;
        }
        // The new result no longer names these files, so they can go now.
        for (outdated, _) in self.suites.extract_if(.., |file, _| !current.contains(file)) {
            let _ = rundir::saved_cluster::remove(&suite_file::start_files_of(&outdated));
            let _ = fs::remove_file(outdated);
        }
        self.remove_runs(summary);
    }

    /// Gives the accepted findings their reasons. Returns what `accepted.txt` says about each id.
    fn decide(&self, summary: &mut Summary) -> BTreeMap<String, Decision> {
        let findings = summary.findings.clone();
        let mut decisions = BTreeMap::new();
        for finding in &mut summary.findings {
            let decision = match (&finding.cause, self.search.keep_going) {
                (Some(cause), Some(accepted)) => accepted.decide(cause, &findings),
                (Some(cause), None) => Decision::without_line(cause),
                (None, _) => Decision::default(),
            };
            finding.reason.clone_from(&decision.reason);
            if let Some(warning) = &decision.warning {
                summary.remarks.push(format!("warning: {warning}"));
            }
            decisions.insert(finding.id(), decision);
        }
        decisions
    }

    fn spare_runs(&self, summary: &Summary, state: &State) -> Vec<String> {
        let is_spare = |run: &&String| {
            self.runs.contains(*run) && summary.all_findings().all(|finding| finding.directory != **run)
        };
        let possible =
            dedup::possible_examples(&state.occurrences).into_iter().map(|finding| &finding.directory);
        let held = state.investigations.iter().flat_map(|investigation| &investigation.held_runs);
        held.filter(is_spare).chain(possible.filter(is_spare).take(SPARE_RUNS_MAX)).cloned().collect()
    }

    fn remove_runs(&mut self, summary: &Summary) {
        let needed = Vec::from_iter(
            summary.all_findings().filter(|finding| self.runs.contains(&finding.directory)).take(RUNS_MAX),
        );
        let is_kept = |run: &String| {
            summary.runs_without_finding().any(|kept| kept == run)
                || summary.has_exception_in(run)
                || summary.leaks.found.iter().any(|leak| leak.directory == *run)
                || needed.iter().any(|finding| finding.directory == *run)
        };
        for run in self.runs.extract_if(.., |run| !is_kept(run)) {
            runs::run_pool::remove_run(Path::new(&run));
        }
        if let Some(worst) = needed.first() {
            layout::make_latest(worst.directory());
        }
    }

    /// Writes the suite of a finding, unless an earlier hunt has. Returns the file if this hunt wrote it.
    fn keep_suite(
        &mut self,
        finding: &mut Finding,
        decision: &Decision,
        same_as: Option<String>,
    ) -> io::Result<Option<PathBuf>> {
        let Some(folder) = &self.search.keep_in else { return Ok(None) };
        if self.search.subject.faults == FaultSource::AsWritten && finding.file.is_none() {
            return Ok(None);
        }
        if let Some(file) = &finding.file {
            // `run` leaves out the suite of an accepted finding, so another finding in it needs a copy.
            let is_left_out = self.search.kept.iter().any(|kept| kept.file == *file && kept.is_accepted);
            if !is_left_out || finding.reason.is_some() {
                return Ok(None);
            }
        }
        let Some(path) = self.file_for(folder, finding, decision) else { return Ok(None) };
        let source = (finding.directory.clone(), Header { same_as, ..self.header(finding, decision) });
        if self.suites.get(&path) != Some(&source) {
            self.write_suite(&path, finding, &source.1)?;
            self.suites.insert(path.clone(), source);
        }
        finding.file = Some(path.display().to_string());
        Ok(Some(path))
    }

    /// `None` if the finding has a suite from an earlier hunt. That may have been shrunk or edited.
    fn file_for(&self, folder: &Path, finding: &Finding, decision: &Decision) -> Option<PathBuf> {
        let id = finding.id();
        if let Some(own) = self.suites.keys().find(|file| found::id_of(file) == id) {
            return Some(own.clone());
        }
        let has_file = |id: &str| folder.join(format!("{id}.yaml")).symlink_metadata().is_ok();
        let has_old_file = decision.owns_old_id
            && finding.cause.as_ref().is_some_and(|cause| cause.old_ids().any(|id| has_file(&id)));
        if self.search.keep_going.is_some() && (has_file(&id) || has_old_file) {
            return None;
        }
        Some(found::free_file_for_id(folder, &id))
    }

    /// The number of steps of the suite that brings a finding back. That may be the suite of an earlier hunt, or the hunted one.
    fn steps_of(&self, finding: &Finding) -> Option<usize> {
        let is_its_own = |kept: &&KeptSuite| match &finding.file {
            Some(file) => kept.file == *file,
            None => found::id_of(kept.file.as_ref()) == finding.id(),
        };
        let subject = self.search.subject;
        match self.search.kept.iter().find(is_its_own) {
            Some(kept) => shrink::steps_of(&kept.suite),
            None if subject.faults == FaultSource::AsWritten => shrink::steps_of(subject.suite()),
            None => shrink::steps_of(&subject.store.read(&finding.suite).ok()?),
        }
    }

    /// The suite that is kept for a finding.
    fn suite_of(&self, finding: &Finding) -> io::Result<Suite> {
        let store = &self.search.subject.store;
        // The text of a kept suite names its store by a relative path.
        let kept = self.search.kept.iter().find(|kept| finding.file.as_ref() == Some(&kept.file));
        let episode = match kept {
            Some(kept) => kept.suite.clone(),
            None => store.read(&finding.suite).map_err(|why| io::Error::other(why.to_string()))?,
        };
        let mut suite = Suite { name: found::suite_name(&finding.id()), ..episode };
        suite.relocate_start_files(finding.directory().join(START_FILES));
        let checks: Vec<&str> = finding.violated.iter().map(|(name, _)| name.as_str()).collect();
        suite_file::narrow_checks(&mut suite, &checks);
        Ok(stalls::with_callees(&suite))
    }

    fn header(&self, finding: &Finding, decision: &Decision) -> Header {
        let mut header = Header {
            store: self.saved.fingerprint.clone(),
            title: Some(finding.title()),
            rate: finding.rate,
            required: finding.required.clone(),
            ..Header::default()
        };
        if let Some(cause) = &finding.cause {
            header.message.clone_from(&cause.message);
            header.proven_needs.clone_from(&cause.proven_needs);
            if cause.has_come_without_stalls
                && let Some(proven) = &mut header.proven_needs
            {
                proven.remove(FaultClass::STALL.id);
            }
            if decision.owns_old_id && cause.message.is_some() {
                header.old_id = Some(cause.old_id());
            }
        }
        header
    }

    fn write_suite(&self, path: &Path, finding: &Finding, header: &Header) -> io::Result<()> {
        let store = &self.search.subject.store;
        let mut suite = self.suite_of(finding)?;
        suite_file::carry_start_files(&mut suite, path)?;
        let mut comment = vec![format!("`raftcheck hunt` found this with seed {}.", finding.seed)];
        if let Some((check, sentence)) = finding.violated.first() {
            comment.push(format!("{check}: {sentence}"));
        }
        let required = header.required.clone().map(|required| required.fitted_to(&suite));
        comment.extend(Header { required, ..header.clone() }.lines());
        found::save(path, &comment, &|store| suite::write::suite(&suite, store), store)
    }
}
