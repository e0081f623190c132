//! The kept suites that `run` adds to those of its command line, and the account of all others.
//!
//! Invariant: every kept suite within reach ends up in the tally, as run or with a reason.

use std::fs;
use std::path::{Path, PathBuf};

use hunt::found::selection::{Selected, Selection};
use hunt::found::{self, Wanted};
use report::kept::KeptTally;
use report::terminal::note;
use suite::NotTested;
use util::exit::Failure;

use super::share::Share;
use super::{Args, stored};
use crate::cli::kept_suites;
use gate::LoadedSuite;

/// The file in the `--out` folder that has the tally of the last gate, for `summary`. A part has its own file.
pub(in crate::cli) const TALLY_FILE: &str = "kept-suites.json";
const TALLY_FORMAT: u64 = 1;

/// The suites that `hunt` has kept for these suites and their stores, and the tally of those that are left out. `None` if the
/// command names only kept suites, which then run alone.
pub(super) fn kept_suites(
    args: &Args,
    loaded: &[LoadedSuite],
) -> Result<(Vec<LoadedSuite>, Option<KeptTally>), Failure> {
    let (named, asked): (Vec<&LoadedSuite>, Vec<&LoadedSuite>) =
        loaded.iter().partition(|loaded| is_kept(args, loaded));
    if asked.is_empty() {
        return Ok((Vec::new(), None));
    }
    let files: Vec<&Path> = asked.iter().map(|loaded| Path::new(&loaded.file)).collect();
    let Selection { subjects, left_out: mut tally } =
        kept_suites::select(&wanted(args, &asked), args.found.as_deref(), &files);
    let mut chosen: Vec<&Selected> = Vec::new();
    for subject in subjects.iter().filter(|subject| !subject.folders.is_empty()) {
        let switched_off = why_switched_off(args);
        let accepted =
            if switched_off.is_some() { Default::default() } else { kept_suites::accepted(subject)? };
        for suite in &subject.suites {
            if let Some(why) = switched_off.or(accepted.has_suite(&suite.file).then_some(found::ACCEPTED)) {
                tally.leave_out(&suite.file.display().to_string(), NotTested::not_chosen(why));
            } else if chosen.iter().all(|known| known.file != suite.file) {
                chosen.push(suite);
            }
        }
    }
    // A suite that the command line names is counted under that name.
    let named: Vec<PathBuf> = named.iter().filter_map(|loaded| fs::canonicalize(&loaded.file).ok()).collect();
    tally.not_run.retain(|left_out| {
        !fs::canonicalize(left_out.item.to_string()).is_ok_and(|file| named.contains(&file))
    });
    let kept = kept_suites::load(&chosen, &mut tally)?;
    kept.iter().for_each(|loaded| note(&format!("note: a known finding runs first: {}", loaded.file)));
    let has_store_file = args.store.as_deref().is_some_and(Path::is_file);
    if kept.is_empty() && named.is_empty() && tally.is_empty() && has_store_file && args.found.is_none() {
        note(&format!(
            "note: no earlier findings are retested. A hunt saves their suites in {}/, and there are none here or near the store file",
            found::FOLDER
        ));
    }
    Ok((kept, Some(tally)))
}

/// Each store, and each suite on its store.
fn wanted(args: &Args, asked: &[&LoadedSuite]) -> Vec<Wanted> {
    let mut all = Vec::new();
    for LoadedSuite { suite, .. } in asked {
        for title in [None, Some(suite.title())] {
            let subject = Wanted::new(&suite.system, title.as_deref(), &args.set);
            if !all.contains(&subject) {
                all.push(subject);
            }
        }
    }
    all
}

fn why_switched_off(args: &Args) -> Option<&'static str> {
    if args.no_found {
        return Some(kept_suites::NO_FOUND);
    }
    args.keep_running.then_some("--keep-running allows only one suite")
}

pub(super) fn is_kept(args: &Args, loaded: &LoadedSuite) -> bool {
    loaded.is_found || found::is_kept(loaded.file.as_ref(), args.found.as_deref())
}

/// Adds the kept suites among `loaded` to the tally.
pub(super) fn count(
    args: &Args,
    loaded: &[LoadedSuite],
    has_run: impl Fn(&LoadedSuite) -> bool,
    tally: &mut KeptTally,
) {
    let share = Share::of(args, loaded);
    for suite in loaded.iter().filter(|loaded| is_kept(args, loaded)) {
        if share.runs_of(suite).next().is_none() {
            tally.leave_out(&suite.file, NotTested::not_chosen("it belongs to another part"));
        } else if has_run(suite) {
            tally.add_run(&suite.file);
        } else {
            let why = "its run could not start, or was interrupted".to_owned();
            tally.leave_out(&suite.file, NotTested::Undecided { why });
        }
    }
}

/// Replaces the tally of the last gate in the `--out` folder.
pub(super) fn save(out: &Path, tally: &KeptTally) {
    stored::save(
        &out.join(TALLY_FILE),
        TALLY_FORMAT,
        Some(tally).filter(|tally| !tally.is_empty()),
        "the kept suites",
    );
}

pub(in crate::cli) fn read_tally(file: &Path) -> KeptTally {
    stored::read(file, TALLY_FORMAT)
}
