//! Asks the open cells of a profile, one column after another and several rows at a time.
//!
//! Invariant: the files are written before the first run and after each answer. So a kill loses only the rows that were running,
//! and never leaves an older, finished profile in their place.

use std::fs::{self, File, TryLockError};
use std::io::ErrorKind;
use std::path::PathBuf;
use std::time::SystemTime;

use answers::profile::gate::Baseline;
use answers::profile::{Column, Measured, PartGate, Profile, file, limit, resume};
use answers::{Examiner, HostCheck, Row};
use parking_lot::{Mutex, MutexGuard};
use report::terminal;
use util::exit::{Exit, Failure};
use util::files;

use super::plan::{Request, TitledSubject};
use super::progress::Progress;
use super::{Args, Outcome};
use crate::interrupt::{self, runner};

/// A row mostly waits for the store's timers, so a core has room for two.
const JOBS_PER_CORE: usize = 2;
/// More clusters than this compete for the disk and the memory of an ordinary host.
const USUAL_JOBS_MAX: usize = 8;
/// The most characters of a title that go into the name of a folder.
const FOLDER_NAME_MAX: usize = 40;

struct Session<'a> {
    args: &'a Args,
    request: &'a Request,
    baseline: Option<&'a Baseline>,
    seed: u64,
    state: Mutex<State>,
}

struct State {
    profile: Profile,
    progress: Progress,
    exit: Exit,
}

pub(super) fn main(args: &Args, request: &Request, baseline: Option<&Baseline>) -> Result<Outcome, Failure> {
    interrupt::watch()?;
    let mut plan = plan(args, request)?;
    plan.part_gate = args.part.map(|_| PartGate::new(baseline));
    if let Some(baseline) = baseline {
        // Columns that do not match should fail now, and not after all runs.
        baseline.compare(&plan)?;
    }
    args.make_out()?;
    let _lock = lock(args)?;
    let mut profile = starting_point(args, plan)?;
    if let Some(notes) = &request.notes {
        profile.notes.clone_from(notes);
    }
    file::write(&args.file(), &profile, None, args.language())?;

    let columns = request.columns.iter().filter_map(|column| profile.column(&column.title));
    let total = columns.map(|column| open_rows(request, column).len()).sum();
    let state = State { profile, progress: Progress::new(total, args.language()), exit: Exit::AsExpected };
    let seed = args.seed.unwrap_or_else(runs::random_seed);
    let session = Session { args, request, baseline, seed, state: Mutex::new(state) };
    for column in &request.columns {
        if let Err(failure) = session.ask_column(column)
            && !interrupt::interrupted()
        {
            terminal::note(&format!("error: {}: {failure}", column.title));
            session.state().fail(&failure);
        }
    }
    let State { mut profile, mut exit, .. } = session.state.into_inner();
    if interrupt::interrupted() {
        terminal::note("note: the answers so far are saved. Run the same command again to resume");
        exit = exit.worst(Exit::Interrupted);
    } else {
        profile.is_finished = true;
    }
    Ok(Outcome { profile, exit })
}

/// Looks at every store first, so that one that is not installed does not fail the command after an hour.
fn plan(args: &Args, request: &Request) -> Result<Profile, Failure> {
    let mut columns = Vec::new();
    for TitledSubject { title, label, subject } in &request.columns {
        let _busy = terminal::busy(&format!("preparing {title}"));
        columns
            .push(Column { label: label.clone(), ..Column::new(title.clone(), subject.identify(runner())?) });
    }
    let mut plan = Profile::plan(&request.rows, columns, request.selection.clone(), args.part);
    plan.title.clone_from(&request.title);
    plan.outage_limit_ms = Some(request.outage_limit_ms);
    Ok(plan)
}

/// Locks the profile, because two commands would overwrite each other's answers. On a file system without
/// locks, the command goes on unlocked.
fn lock(args: &Args) -> Result<File, Failure> {
    let folder = args.out.join(file::RUNS);
    let path = file::path(&folder, args.part).with_extension("lock");
    let created = fs::create_dir_all(&folder).and_then(|()| File::create(&path));
    let lock = created.map_err(|error| files::named(&path, error))?;
    if matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) {
        return Err(Failure::usage(format!(
            "another raftcheck is writing {}. Wait for it, or choose another --out",
            args.file().display()
        )));
    }
    Ok(lock)
}

/// The plan, with the answers that can be kept from the profile in `--out`.
fn starting_point(args: &Args, mut plan: Profile) -> Result<Profile, Failure> {
    let path = args.file();
    if args.update {
        let updated = resume::update_in(Some(&args.out), &plan, &file::read(&path)?)?;
        if let Some(warning) = updated.mixed_limits() {
            terminal::note(&format!("warning: {warning}"));
        }
        file::keep_earlier(&path)?;
        return Ok(updated);
    }
    if !path.exists() || file::read(&path).is_ok_and(|saved| !saved.is_planned()) {
        return Ok(plan);
    }
    if !args.fresh {
        let saved = file::read(&path)
            .map_err(|failure| Failure::usage(format!("{failure}\n  To replace that file, add --fresh")))?;
        if !saved.is_complete() {
            note_other_limit(&plan, &saved);
            for (title, why) in resume::resume_in(Some(&args.out), &mut plan, &saved) {
                let changed =
                    if why == runs::StoreMatch::Different { "has changed" } else { "may have changed" };
                terminal::note(&format!(
                    "note: the store of `{title}` {changed}, so its column starts again"
                ));
            }
        }
        let kept = plan.answers().count();
        if kept > 0 {
            let all = plan.cells().count();
            terminal::note(&format!(
                "note: resuming with {kept} of {all} cells answered; --fresh starts again"
            ));
        }
        if kept == saved.answers().count() {
            return Ok(plan);
        }
    }
    let copy = file::keep_earlier(&path)?;
    terminal::note(&format!("note: the profile that was there is now {}", copy.display()));
    Ok(plan)
}

fn note_other_limit(plan: &Profile, saved: &Profile) {
    if saved.outage_limit_ms == plan.outage_limit_ms || !saved.has_verdicts() {
        return;
    }
    let why = match saved.outage_limit_ms {
        Some(ms) => format!("has an outage limit of {}", limit::text(ms)),
        None => "is from an older release, which had no outage limit".to_owned(),
    };
    terminal::note(&format!("note: the unfinished profile {why}, so all its cells start again"));
}

fn open_rows<'a>(request: &'a Request, column: &Column) -> Vec<&'a Row> {
    let is_open = |row: &&Row| column.cells.get(&row.id()).is_some_and(|cell| cell.answer.is_none());
    request.rows.iter().filter(is_open).collect()
}

impl Session<'_> {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    fn ask_column(&self, column: &TitledSubject) -> Result<(), Failure> {
        let title = &column.title;
        let Some(position) = self.state().profile.columns.iter().position(|own| own.title == *title) else {
            return Ok(());
        };
        let open = open_rows(self.request, &self.state().profile.columns[position]);
        let open = self.possible_on_host(column, position, open)?;
        if interrupt::interrupted() || (open.is_empty() && self.next_repetition(position).is_none()) {
            return Ok(());
        }
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let jobs = self.args.jobs.unwrap_or((JOBS_PER_CORE * cores).min(USUAL_JOBS_MAX));
        let folder = self.folder(position)?;
        terminal::note(&format!("{title}: measuring the failover time, and running without a fault"));
        let busy = terminal::busy(&format!("calibrating {title}"));
        let cache = runs::failover::Cache { out: &self.args.out, may_reuse: !self.args.fresh };
        let examiner = Examiner::prepare(runner(), &column.subject, &folder, cache)?;
        drop(busy);
        let reuse = examiner.notes_of_reuse(self.args.language());
        for sentence in examiner.calibration().sentences(self.args.language()).into_iter().chain(reuse) {
            terminal::note(&format!("{title}: {sentence}"));
        }
        let date = chrono::DateTime::<chrono::Utc>::from(SystemTime::now()).date_naive().to_string();
        let mut state = self.state();
        state.profile.columns[position].calibration = Some(examiner.calibration().clone());
        state.profile.columns[position].measured = Some(Measured { date, cores, jobs });
        drop(state);

        // A row on latency runs alone, because it would otherwise measure the load of the other clusters.
        let (alone, together): (Vec<&Row>, Vec<&Row>) =
            open.into_iter().partition(|row| row.situation.is_about_slowness);
        for (jobs, rows) in [(jobs, together), (1, alone)] {
            // A row that fails has been reported, and the others go on.
            runner().in_order(jobs, &rows, |_, row, _| self.ask(&examiner, position, row).is_ok(), |_| ());
        }
        // A repetition runs alone, so that the other rows cannot slow it down.
        while let Some(row) = self.next_repetition(position) {
            terminal::note(&format!("{title}: {} is worse than the baseline, so it runs again", row.id()));
            self.state().progress.add_repetition();
            if self.ask(&examiner, position, row).is_err() {
                break;
            }
        }
        Ok(())
    }

    /// Answers the rows whose faults this host cannot inject, and returns the others.
    fn possible_on_host<'r>(
        &self,
        column: &TitledSubject,
        position: usize,
        mut rows: Vec<&'r Row>,
    ) -> Result<Vec<&'r Row>, Failure> {
        let host = HostCheck::new(runner(), &column.subject, &rows)?;
        for sentence in host.sentences(self.args.language()) {
            terminal::note(&format!("{}: {sentence}", column.title));
        }
        let mut state = self.state();
        for answer in host.untested {
            let id = answer.id();
            rows.retain(|row| row.id() != id);
            state.progress.finish(&column.title, &id, &Ok(answer.clone()));
            state.profile.columns[position].cells.entry(id).or_default().record(answer);
        }
        Ok(rows)
    }

    fn next_repetition(&self, position: usize) -> Option<&Row> {
        let baseline = self.baseline?;
        if interrupt::interrupted() {
            return None;
        }
        let state = self.state();
        self.request.rows.iter().find(|row| {
            baseline.wants_repetition(&state.profile, &state.profile.columns[position], &row.id())
        })
    }

    /// Asks one cell, and saves the outcome.
    fn ask(&self, examiner: &Examiner, position: usize, row: &Row) -> Result<(), Failure> {
        let id = row.id();
        let mut state = self.state();
        state.progress.start(&id);
        let cell = state.profile.columns[position].cells.get(&id);
        let attempts =
            cell.map_or(0, |cell| cell.earlier_attempts.len() + usize::from(cell.answer.is_some()));
        drop(state);

        let result = examiner.answer(row, self.seed.wrapping_add(attempts as u64));
        if result.is_err() && interrupt::interrupted() {
            return result.map(drop);
        }
        let mut state = self.state();
        let State { profile, progress, .. } = &mut *state;
        let column = &mut profile.columns[position];
        progress.finish(&column.title, &id, &result);
        let cell = column.cells.entry(id).or_default();
        match &result {
            Ok(answer) => cell.record(answer.clone()),
            Err(failure) => {
                cell.failure = Some(failure.message.clone());
                state.fail(failure);
            }
        }
        if let Err(failure) = file::write(&self.args.file(), &state.profile, None, self.args.language()) {
            terminal::note(&format!("warning: the answers so far were not saved: {failure}"));
        }
        result.map(drop)
    }

    /// The folder for the runs of a column. Only a resumed column uses an old one, because it holds the calibration.
    fn folder(&self, position: usize) -> Result<PathBuf, Failure> {
        let root = self.args.out.canonicalize()?.join(file::RUNS);
        let mut state = self.state();
        let column = &mut state.profile.columns[position];
        if let Some(name) = &column.folder
            && !name.is_empty()
            && name.chars().all(is_plain)
        {
            return Ok(root.join(name));
        }
        let stem: String =
            column.title.chars().take(FOLDER_NAME_MAX).map(|c| if is_plain(c) { c } else { '-' }).collect();
        let mut number = 1;
        loop {
            let name = format!("{}-{number}", stem.trim_matches('-')).trim_start_matches('-').to_owned();
            let folder = root.join(&name);
            // Parts on other machines may share this folder, and only one of them can create the name.
            match fs::create_dir(&folder) {
                Ok(()) => {
                    column.folder = Some(name);
                    return Ok(folder);
                }
                Err(error) if error.kind() == ErrorKind::AlreadyExists => number += 1,
                Err(error) => return Err(files::named(&folder, error).into()),
            }
        }
    }
}

impl State {
    fn fail(&mut self, failure: &Failure) {
        self.exit = self.exit.worst(failure.exit);
    }
}

fn is_plain(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '-'
}
