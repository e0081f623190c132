//! The files with the results of hunts, and how several of them become one result.
//!
//! `hunt-I-of-N.json` is the newest result of its part. Each result before it stays as `hunt-I-of-N.earlier-K.json`.
//! Invariant: no hunt replaces a result, and no merge drops a finding or counts an episode twice.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use basics::exit::Exit;
use basics::files::named;
use basics::{files, shell};

use super::memory::Memory;
use super::summary::{FORMAT, Summary};

const EARLIER: &str = ".earlier-";

/// A result that was read from its file.
pub struct Stored {
    pub file: PathBuf,
    pub summary: Summary,
}

/// Whether a file has the name of a result.
pub fn is_result(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.starts_with("hunt-") && name.ends_with(".json")
}

/// Writes the result of a hunt into its folder.
pub fn save(folder: &Path, summary: &Summary) -> io::Result<()> {
    fs::create_dir_all(folder).map_err(|error| named(folder, error))?;
    let _lock = lock(folder);
    let (part, all) = summary.parts.first().copied().unwrap_or((1, 1));
    let newest = folder.join(format!("hunt-{part}-of-{all}.json"));
    let mut names = (1..).map(|number| folder.join(format!("hunt-{part}-of-{all}{EARLIER}{number}.json")));
    if let Some(earlier) = names.find(|name| name.symlink_metadata().is_err()).filter(|_| newest.is_file()) {
        fs::rename(&newest, earlier).map_err(|error| named(&newest, error))?;
    }
    files::replace(&newest, text(summary).as_bytes())
}

/// Replaces a saved result by a more complete one. Another hunt may have given it an earlier name since.
pub fn update(folder: &Path, saved: &Summary, summary: &Summary) -> io::Result<()> {
    let (_lock, saved) = (lock(folder), text(saved));
    let mut results = in_folder(folder).into_iter();
    match results.find(|file| fs::read(file).is_ok_and(|bytes| bytes == saved.as_bytes())) {
        Some(file) => files::replace(&file, text(summary).as_bytes()),
        None => Ok(()),
    }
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

/// What the hunts of this subject have tried whose results lie in this folder. The newest pace counts.
pub fn memory(folder: &Path, subject: &str) -> Memory {
    let mut files = below(folder, 1);
    files.sort_by_key(|file| file.metadata().and_then(|file| file.modified()).ok());
    let mut memory = Memory::default();
    for stored in
        files.iter().filter_map(|file| Stored::read(file).ok()).filter(|one| one.summary.subject == subject)
    {
        memory.add(stored.summary.memory);
    }
    memory
}

/// Hunts may end side by side. Where a file system has no locks, a result is still worth writing.
fn lock(folder: &Path) -> Option<File> {
    File::open(folder).ok().filter(|folder| folder.lock().is_ok())
}

fn text(summary: &Summary) -> String {
    format!("{:#}\n", serde_json::json!(summary))
}

impl Stored {
    /// Reads a result. `Err` says what is wrong with the file.
    pub fn read(file: &Path) -> Result<Self, String> {
        let bytes = fs::read(file).map_err(|error| error.to_string())?;
        let no_result = |error| format!("this is no result of a hunt: {error}");
        let json: serde_json::Value = serde_json::from_slice(&bytes).map_err(no_result)?;
        if json["format"].as_u64().is_some_and(|format| format > FORMAT.into()) {
            return Err("a newer raftcheck wrote it; read it with that release".to_owned());
        }
        let mut summary: Summary = serde_json::from_value(json).map_err(no_result)?;
        for finding in &mut summary.findings {
            finding.moved_to = beside(file, &finding.directory);
        }
        Ok(Self { file: file.to_owned(), summary })
    }

    /// Whether a later hunt has written to the same folder.
    pub fn is_earlier(&self) -> bool {
        self.file.file_name().is_some_and(|name| name.to_string_lossy().contains(EARLIER))
    }

    /// Tells that an earlier finding still counts, and how to be rid of it.
    pub fn reminder(&self) -> Option<String> {
        (self.is_earlier() && !self.summary.findings.is_empty()).then(|| {
            format!(
                "an earlier hunt of {} found a violation, and `hunt --merge` and `summary` still report it. If you have fixed \
                 the bug, hunt with a new --out folder, or remove that result:\n  rm {}",
                self.summary.subject,
                shell::path(&self.file)
            )
        })
    }

    /// The episodes of a result, as its parts with their first seed.
    fn shares(&self) -> impl Iterator<Item = ((u64, u64), Option<u64>)> {
        self.summary.parts.iter().map(|part| (*part, self.summary.seed))
    }
}

/// The run directory of a finding, if it lies beside this result. Both may have come from another machine.
fn beside(result: &Path, directory: &str) -> Option<PathBuf> {
    let run = Path::new(directory);
    let here = result.with_file_name(run.parent()?.file_name()?).join(run.file_name()?);
    here.is_dir().then_some(here)
}

/// Joins results. `Err` names each one that is about another subject.
pub fn merge(results: &[Stored]) -> Result<Summary, Vec<String>> {
    let Some(first) = results.iter().min_by_key(|one| one.is_earlier()) else {
        return Ok(Summary { format: FORMAT, ..Summary::default() });
    };
    let subject = &first.summary.subject;
    let of_other_subjects = results.iter().filter(|one| !one.is_earlier() && one.summary.subject != *subject);
    let problems: Vec<String> = of_other_subjects
        .map(|Stored { file, summary }| {
            format!("{}: it is about {}, and the others are about {subject}", file.display(), summary.subject)
        })
        .collect();
    if !problems.is_empty() {
        return Err(problems);
    }
    let mut all =
        Summary { format: FORMAT, subject: subject.clone(), seed: first.summary.seed, ..Summary::default() };
    for (one, left_out) in results.iter().zip(left_out(results, first)) {
        match left_out {
            // The later hunt went on where this one was interrupted.
            None => all.add(Summary {
                interrupted: one.summary.interrupted && !one.is_earlier(),
                ..one.summary.clone()
            }),
            Some(why) => {
                all.add_findings(one.summary.findings.clone());
                all.remarks.push(format!("the episodes of {} are not counted: {why}", one.file.display()));
            }
        }
        all.remarks.extend(one.reminder());
    }
    all.regroup();
    all.missing = all.missing_parts();
    Ok(all)
}

/// For each result, why its episodes do not count. Of two with the same episodes, the newer or else the longer one counts.
fn left_out(results: &[Stored], first: &Stored) -> Vec<Option<String>> {
    let mut order: Vec<(usize, &Stored)> = results.iter().enumerate().collect();
    order
        .sort_by_key(|(_, one)| (one.is_earlier(), Reverse((one.summary.parts.len(), one.summary.episodes))));
    let (mut reasons, mut counted) = (vec![None; results.len()], BTreeSet::new());
    for (at, one) in order {
        let is_outdated = one.is_earlier() && !first.is_earlier();
        reasons[at] = if one.summary.subject != first.summary.subject {
            Some(format!("that earlier hunt was about {}", one.summary.subject))
        } else if is_outdated && matches!(one.summary.exit(), Exit::Inconclusive | Exit::Vacuous) {
            Some("that earlier hunt came to no verdict".to_owned())
        } else if one.shares().next().is_some() && one.shares().all(|share| counted.contains(&share)) {
            Some("another result has the same part".to_owned())
        } else {
            counted.extend(one.shares());
            None
        };
    }
    reasons
}
