//! The files of a profile: `profile.json`, and the same table as Markdown and as a page.
//!
//! Invariant: paths are absolute in memory and relative in the files, so a folder can be moved. Each file is replaced in one piece.

use std::fs;
use std::path::{Component, Path, PathBuf};

use runs::part::Part;
use runs::part::merge;
use serde::de::DeserializeOwned;
use suite::Language;
use util::exit::Failure;
use util::files;

use super::gate::{Baseline, Comparison};
use super::{Cell, FORMAT, Profile, Selection, render};
use crate::older_releases;

/// The folder with the run directories, beside the files.
pub const RUNS: &str = "profile-runs";
const COMMAND: &str = "profile";
const EARLIER: &str = "earlier.json";

/// The path of the JSON file of a profile, or of one of its parts.
pub fn path(folder: &Path, part: Option<Part>) -> PathBuf {
    let stem = part.map_or(COMMAND.to_owned(), |part| part.file_stem(COMMAND));
    folder.join(stem + ".json")
}

/// Whether a file is named like a saved profile, or like a part of one.
pub fn is_saved(file: &Path) -> bool {
    merge::is_result_of(COMMAND, file) || file.ends_with(path(Path::new(""), None))
}

pub fn read(file: &Path) -> Result<Profile, Failure> {
    let mut profile: Profile = merge::read(file, "a saved profile", FORMAT)?;
    older_releases::convert(&mut profile);
    let folder = folder_of(file);
    profile.change_paths(&|path| Some(normalized(&folder.join(path))));
    Ok(profile)
}

/// Writes the JSON file, and the Markdown and the page beside it.
pub fn write(
    file: &Path,
    profile: &Profile,
    comparison: Option<&Comparison>,
    language: Language,
) -> Result<(), Failure> {
    let profile = profile.seen_from(&folder_of(file));
    let table = render::Table::new(&profile, comparison, language);
    files::replace(&file.with_extension("md"), table.markdown().as_bytes())?;
    files::replace(&file.with_extension("html"), table.html().as_bytes())?;
    // A merge reads this file, so it must not report a pass before the other writes have worked.
    Ok(files::replace(file, json(&profile)?.as_bytes())?)
}

/// Marks a part as unfinished, so that the merge does not find an older result if this command fails to start. An unfinished
/// result stays, to be resumed.
pub fn begin_part(folder: &Path, part: Part, language: Language) -> Result<(), Failure> {
    let file = path(folder, Some(part));
    if read(&file).is_ok_and(|saved| saved.is_complete()) {
        // Unlike a copy, this works on a full disk.
        fs::rename(&file, file.with_extension(EARLIER)).map_err(|error| files::named(&file, error))?;
    }
    if file.exists() {
        return Ok(());
    }
    write(&file, &Profile::plan(&[], Vec::new(), Selection::default(), Some(part)), None, language)
}

/// Copies a saved profile before answers in it are replaced, because they took minutes to get. Returns the copy.
pub fn keep_earlier(file: &Path) -> Result<PathBuf, Failure> {
    let copy = file.with_extension(EARLIER);
    let bytes = fs::read(file).map_err(|error| files::named(file, error))?;
    files::replace(&copy, &bytes)?;
    Ok(copy)
}

pub fn json(profile: &Profile) -> Result<String, Failure> {
    Ok(serde_json::to_string_pretty(profile).map_err(Failure::harness)? + "\n")
}

pub(super) fn read_yaml<T: DeserializeOwned>(file: &Path) -> Result<T, Failure> {
    let text = yaml::encoding::read(file)?;
    serde_yaml::from_str(&text).map_err(|error| Failure::usage(format!("{}: {error}", file.display())))
}

impl Profile {
    /// A copy whose paths begin at this absolute folder.
    pub fn seen_from(&self, folder: &Path) -> Profile {
        let mut copy = self.clone();
        copy.change_paths(&|path| Some(relative(path, folder)));
        copy
    }

    /// A copy that names no run directory, for a place where those do not exist.
    pub fn without_links(&self) -> Profile {
        let mut copy = self.clone();
        copy.change_paths(&|_| None);
        copy
    }

    /// A path that is not optional is removed by making it empty.
    fn change_paths(&mut self, change: &dyn Fn(&Path) -> Option<PathBuf>) {
        let mut required = Vec::new();
        for column in &mut self.columns {
            if let Some(calibration) = &mut column.calibration {
                required.push(&mut calibration.control.page);
                required
                    .extend(calibration.control.violations.iter_mut().map(|violation| &mut violation.page));
            }
            for answer in column.cells.values_mut().flat_map(Cell::answers_mut) {
                for run in &mut answer.runs {
                    run.page = run.page.as_deref().and_then(change);
                }
                answer.run = answer.run.as_deref().and_then(change);
                answer.page = answer.page.as_deref().and_then(change);
                let violations = answer.violations.iter_mut().chain(&mut answer.without_fault);
                required.extend(violations.map(|violation| &mut violation.page));
            }
        }
        for path in required.into_iter().filter(|path| !path.as_os_str().is_empty()) {
            *path = change(path).unwrap_or_default();
        }
    }
}

fn folder_of(file: &Path) -> PathBuf {
    let absolute = std::path::absolute(file).unwrap_or_else(|_| file.to_owned());
    let folder = absolute.parent().unwrap_or(&absolute);
    folder.canonicalize().unwrap_or_else(|_| folder.to_owned())
}

/// Resolves `..` without the file system, because the run may have stayed on another machine.
fn normalized(path: &Path) -> PathBuf {
    let mut result = PathBuf::new();
    for component in path.components() {
        if component == Component::ParentDir {
            result.pop();
        } else {
            result.push(component);
        }
    }
    result
}

fn relative(path: &Path, folder: &Path) -> PathBuf {
    let shared = path.components().zip(folder.components()).take_while(|(one, other)| one == other).count();
    let up = folder.components().skip(shared).map(|_| Component::ParentDir);
    up.chain(path.components().skip(shared)).collect()
}

impl Baseline {
    /// `path` is a saved profile, or its folder.
    pub fn read(path: &Path) -> Result<Self, Failure> {
        let saved = if path.is_dir() { self::path(path, None) } else { path.to_owned() };
        let profile = read(&saved)?;
        let mistake = if profile.part.is_some() {
            "it is only a part. Merge the parts first"
        } else if !profile.is_complete() {
            "it is unfinished. Run its command again to finish it"
        } else if !profile.has_verdicts() {
            "none of its rows was tested"
        } else {
            return Ok(Self::new(&profile));
        };
        Err(Failure::usage(format!("{} cannot be a baseline: {mistake}", saved.display())))
    }
}
