//! The files with the results of hunts.
//!
//! `hunt-I-of-N.json` is the newest result of its part. Each result before it stays as `hunt-I-of-N.earlier-K.json`.
//! Invariant: no hunt replaces a result, and a hunt that was begun never leaves an older result as the newest one.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use episodes::coverage::HuntCoverage;
use runs::StoreMatch;
use runs::part::Part;
use util::exit::Failure;
use util::files;
use util::files::named;

use super::lifecycle::{Timestamp, run_time};
use super::older_releases;
use super::summary::{FORMAT, Summary};

const EARLIER: &str = ".earlier-";

/// A result that was read from its file.
pub struct StoredResult {
    pub file: PathBuf,
    pub summary: Summary,
    /// When the hunt began. For a result of an older release, this is the earliest time that its runs and its name allow.
    pub(crate) time: Timestamp,
}

/// Whether a file has the name of a result.
pub fn is_result(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.starts_with("hunt-") && name.ends_with(".json")
}

/// The result of a running hunt. It is on disk from the start, so a hunt that is killed never leaves an older pass as the newest result.
pub struct ResultFile {
    folder: PathBuf,
    /// The result before the first episode.
    first: Summary,
    /// The text that this hunt last wrote. Another hunt may rename the file at any time, so the file is
    /// recognised by its content.
    written: Option<String>,
    error: Option<io::Error>,
}

impl ResultFile {
    pub fn begin(folder: &Path, subject: &str, part: Part, seed: u64) -> Self {
        let first = Summary {
            started: Some(Timestamp::now()),
            format: FORMAT,
            subject: subject.to_owned(),
            parts: vec![(part.index(), part.count())],
            seed: Some(seed),
            next_seed: seed,
            interrupted: true,
            unfinished: true,
            ..Summary::default()
        };
        let mut file = Self { folder: folder.to_owned(), first: first.clone(), written: None, error: None };
        file.write(&first);
        file
    }

    /// Replaces the result, and returns whether that has worked. A hunt goes on if not, and [`Self::finish`] has the error.
    pub(super) fn write(&mut self, summary: &Summary) -> bool {
        self.error = self.replace(summary).err();
        self.error.is_none()
    }

    fn replace(&mut self, summary: &Summary) -> io::Result<()> {
        util::output_folder::create(&self.folder)?;
        let _lock = lock(&self.folder);
        let file = match self.own_file() {
            Some(file) => file,
            None => make_room(&self.folder, summary)?,
        };
        let text = text(summary);
        files::replace(&file, text.as_bytes())?;
        self.written = Some(text);
        Ok(())
    }

    fn own_file(&self) -> Option<PathBuf> {
        let written = self.written.as_ref()?;
        // The newest comes last. A killed hunt may have left the same content under an earlier name.
        let is_own = |file: &PathBuf| fs::read(file).is_ok_and(|bytes| bytes == written.as_bytes());
        in_folder(&self.folder).into_iter().rfind(is_own)
    }

    /// Fails if the last state of the result is not on disk.
    pub fn finish(self) -> io::Result<()> {
        self.error.map_or(Ok(()), Err)
    }

    /// Records that the hunt could not run. It reports that itself, so an error of the disk is ignored here.
    pub fn fail(mut self, failure: &Failure) {
        let error = format!("the hunt could not run: {}", failure.message.lines().next().unwrap_or_default());
        self.write(&Summary { error: Some(error), ..self.first.clone() });
    }

    /// Like [`Self::fail`], for a hunt that does not even know its subject. Without an earlier result, there is nothing to replace.
    pub fn fail_early(folder: &Path, part: Part, failure: &Failure) {
        if let Ok(before) = StoredResult::read(&newest_file(folder, (part.index(), part.count()))) {
            Self::begin(folder, &before.summary.subject, part, 0).fail(failure);
        }
    }
}

fn newest_file(folder: &Path, (number, count): (u64, u64)) -> PathBuf {
    folder.join(format!("hunt-{number}-of-{count}.json"))
}

fn earlier_names(newest: &Path) -> impl Iterator<Item = PathBuf> {
    let stem = newest.file_stem().unwrap_or_default().to_string_lossy();
    (1..).map(move |number| newest.with_file_name(format!("{stem}{EARLIER}{number}.json")))
}

/// Gives the newest result of a part an earlier name, and returns the name that is free now.
fn make_room(folder: &Path, summary: &Summary) -> io::Result<PathBuf> {
    let newest = newest_file(folder, summary.parts.first().copied().unwrap_or((1, 1)));
    if newest.is_file()
        && let Some(earlier) = earlier_names(&newest).find(|name| name.symlink_metadata().is_err())
    {
        fs::rename(&newest, earlier).map_err(|error| named(&newest, error))?;
    }
    Ok(newest)
}

/// The files of results that lie directly in a folder, sorted by name.
pub fn in_folder(folder: &Path) -> Vec<PathBuf> {
    let mut files = below(folder, 0);
    files.sort();
    files
}

/// The files of results in a folder, and in its folders down to this depth.
pub fn below(folder: &Path, depth: usize) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for path in fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()) {
        if is_result(&path) {
            files.push(path);
        } else if depth > 0 {
            files.extend(below(&path, depth - 1));
        }
    }
    files
}

/// The results among these files that can be read, the oldest first.
pub fn read_all(files: Vec<PathBuf>) -> Vec<StoredResult> {
    let mut results: Vec<StoredResult> =
        files.iter().filter_map(|file| StoredResult::read(file).ok()).collect();
    infer_times(&mut results);
    results.sort_by_key(|result| result.time);
    results
}

/// Where an older release has recorded no time, the names of the files still give the order within one part.
pub fn infer_times(results: &mut [StoredResult]) {
    let mut ordered: Vec<&mut StoredResult> = results.iter_mut().collect();
    ordered.sort_by_key(|result| result.position());
    for at in 1..ordered.len() {
        if ordered[at].summary.started.is_none() && ordered[at].position().0 == ordered[at - 1].position().0 {
            ordered[at].time = ordered[at].time.max(ordered[at - 1].time.next());
        }
    }
}

/// The results in an `--out` folder, in the working directory, and directly below both. The oldest comes first.
pub fn near(out: &Path) -> Vec<StoredResult> {
    let files = [out, Path::new(".")].into_iter().flat_map(|folder| below(folder, 1));
    let distinct: BTreeSet<PathBuf> = files.filter_map(|file| file.canonicalize().ok()).collect();
    read_all(distinct.into_iter().collect())
}

/// The coverage of all hunts of this subject whose results lie in this folder, with the newest calibration.
pub fn coverage(folder: &Path, subject: &str) -> HuntCoverage {
    let mut coverage = HuntCoverage::default();
    for stored in read_all(below(folder, 1)).into_iter().filter(|result| result.summary.subject == subject) {
        coverage.add(stored.summary.coverage);
    }
    coverage
}

/// Hunts may end side by side. Where a file system has no locks, a result is still worth writing.
fn lock(folder: &Path) -> Option<File> {
    File::open(folder).ok().filter(|folder| folder.lock().is_ok())
}

fn text(summary: &Summary) -> String {
    format!("{:#}\n", serde_json::json!(summary))
}

impl StoredResult {
    /// Reads a result. `Err` says what is wrong with the file.
    pub fn read(file: &Path) -> Result<Self, String> {
        let text = yaml::encoding::read_unnamed(file).map_err(|error| error.to_string())?;
        let no_result = |error| format!("this is no result of a hunt: {error}");
        let mut json: serde_json::Value = serde_json::from_str(&text).map_err(no_result)?;
        if json["format"].as_u64().is_some_and(|format| format > FORMAT.into()) {
            return Err("a newer raftcheck wrote it; read it with that release".to_owned());
        }
        older_releases::phrases::convert(&mut json);
        let mut summary: Summary = serde_json::from_value(json).map_err(no_result)?;
        older_releases::convert(&mut summary);
        let accepted = summary.kept_going.iter_mut().flat_map(|part| &mut part.accepted);
        for finding in summary.findings.iter_mut().chain(accepted) {
            finding.moved_to = beside(file, &finding.directory);
            for duplicate in &mut finding.also {
                duplicate.moved_to = beside(file, &duplicate.directory);
            }
        }
        for exception in &mut summary.exceptions {
            if let Some(here) = beside(file, &exception.directory) {
                exception.directory = files::shown(&here);
            }
        }
        Ok(Self::new(file.to_owned(), summary))
    }

    pub(crate) fn new(file: PathBuf, summary: Summary) -> Self {
        let findings = summary.all_findings();
        let runs = findings.map(|finding| &finding.directory).chain(summary.runs_without_finding());
        let time = summary.started.or_else(|| runs.filter_map(|run| run_time(run.as_ref())).max());
        // The header of a kept suite has the times before these.
        Self { file, time: time.unwrap_or(Timestamp::default().next().next()), summary }
    }

    /// The file of the newest result of its part, and its place among the results of that part.
    fn position(&self) -> (PathBuf, u64) {
        let stem = self.file.file_stem().unwrap_or_default().to_string_lossy();
        let (part, number) = stem.split_once(EARLIER).unwrap_or((&stem, ""));
        (self.file.with_file_name(part), number.parse().unwrap_or(u64::MAX))
    }

    /// Whether both are the newest results of parts of one hunt.
    pub(crate) fn is_sibling_of(&self, other: &Self) -> bool {
        let count = |result: &Self| result.summary.parts.first().map(|(_, count)| *count);
        !other.is_earlier()
            && self.summary.subject == other.summary.subject
            && count(self) == count(other)
            && count(self) > Some(1)
            && !self.has_other_store(other)
    }

    /// Whether the two are known to have tested different builds.
    pub(crate) fn has_other_store(&self, other: &Self) -> bool {
        let both = self.summary.fingerprint.as_ref().zip(other.summary.fingerprint.as_ref());
        both.is_some_and(|(own, other)| StoreMatch::of(own, other) == StoreMatch::Different)
    }

    /// Whether a later hunt has written to the same folder.
    pub fn is_earlier(&self) -> bool {
        self.file.file_name().is_some_and(|name| name.to_string_lossy().contains(EARLIER))
    }
}

/// The run directory of a finding, if it lies beside this result. Both may have come from another machine.
fn beside(result: &Path, directory: &str) -> Option<PathBuf> {
    let run = Path::new(directory);
    let here = result.with_file_name(run.parent()?.file_name()?).join(run.file_name()?);
    here.is_dir().then_some(here)
}
