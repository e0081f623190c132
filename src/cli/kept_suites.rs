//! Loads the kept suites and the accepted findings of a selection, for `run` and `hunt`.
//!
//! Invariant: only a mistake in the folder that has exactly the subject's name stops the command. Elsewhere it is reported.

use std::path::{Path, PathBuf};

use hunt::accepted::Accepted;
use hunt::found::selection::{self, OfSubject, Selected, Selection};
use hunt::found::{self, Wanted};
use report::kept::KeptTally;
use report::terminal::note;
use suite::{NotTested, Target};
use util::exit::Failure;
use util::shell;

use super::failure;
use super::run::sources::{self, Source};
use gate::LoadedSuite;

pub(super) const NO_FOUND: &str = "--no-found is given";

/// Finds the kept suites of these subjects. `files` are the suites or the store that the command names.
pub(super) fn select(wanted: &[Wanted], named: Option<&Path>, files: &[&Path]) -> Selection {
    // A job may name its folder before the first finding.
    if let Some(folder) = named.filter(|folder| !folder.is_dir()) {
        note(&format!(
            "warning: --found names {}, but there is no such folder, so no kept suite runs",
            shell::path(folder)
        ));
    }
    let mut folders: Vec<PathBuf> = files
        .iter()
        .filter(|file| file.is_file())
        .filter_map(|file| Some(file.parent()?.to_owned()))
        .collect();
    folders.sort();
    folders.dedup();
    selection::select(wanted, named, &folders)
}

/// Reads `accepted.txt` in all folders of a subject.
pub(super) fn accepted(subject: &OfSubject) -> Result<Accepted, Failure> {
    let mut accepted = Accepted::default();
    accepted.file = subject.home.join(hunt::accepted::FILE);
    for folder in &subject.folders {
        match Accepted::read(folder) {
            Ok(own) => accepted.add(own),
            Err(failure) if subject.has_exact_home && *folder == subject.home => return Err(failure),
            Err(failure) => note(&format!("warning: {}. So that file accepts nothing", failure.message)),
        }
    }
    accepted.warnings.iter().for_each(|warning| note(&format!("warning: {warning}")));
    Ok(accepted)
}

/// Reads the suites, and prints the problems of all of them. Those that cannot be read go into `tally`.
pub(super) fn load(suites: &[&Selected], tally: &mut KeptTally) -> Result<Vec<LoadedSuite>, Failure> {
    let mut all = Vec::new();
    let mut exit = None;
    for Selected { file, is_exact, store_file } in suites {
        let source = match store_file {
            Some(store) => {
                let (suite, shown) = (shell::path(file), shell::path(store));
                note(&format!(
                    "note: {suite} names the store file of another checkout, and runs on {shown} instead"
                ));
                Source::WithStore { file: file.clone(), store: store.clone() }
            }
            None => Source::File(file.clone()),
        };
        match sources::check_ending(file)
            .and_then(|()| sources::load(&[source], &Target::default(), &suite::registry().into()))
        {
            Ok(loaded) => all.extend(loaded),
            Err(failure) if *is_exact => exit = Some(failure::print(failure)),
            Err(_) if !suite::is_yaml(file) => {
                tally.leave_out(
                    &file.display().to_string(),
                    NotTested::unsupported("its name does not end in .yaml or .yml"),
                );
            }
            Err(_) => tally.leave_out(&file.display().to_string(), NotTested::unsupported("it has mistakes")),
        }
    }
    if let Some(exit) = exit {
        return Err(failure::printed(exit));
    }
    for loaded in &mut all {
        loaded.is_found = true;
        found::name_by_id(&mut loaded.suite, loaded.file.as_ref());
        fit_to_promise(loaded);
    }
    Ok(all)
}

/// A hunt has chosen the checks of a kept suite, by what the store file promised at that time.
pub(super) fn fit_to_promise(kept: &mut LoadedSuite) {
    if kept.suite.fit_checks_to_promise() {
        note(&format!(
            "note: {} is judged by `read-after-write`, because the store file now promises no more",
            kept.file
        ));
    }
}
