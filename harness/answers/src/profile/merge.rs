//! Makes one table of several saved profiles: of the parts of one command, or of whole profiles side by side.
//!
//! Invariant: no answer is dropped, and the result is complete only if everything in it was.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use runs::part::Part;
use runs::part::merge::{self, PartResult, Problem};
use util::exit::{Exit, Failure};

use super::{Cell, Column, Profile, file};

/// A profile with the file that it was read from.
pub struct Saved {
    pub file: PathBuf,
    pub profile: Profile,
}

pub struct Merged {
    pub profile: Profile,
    /// The parts that are missing or unfinished.
    pub problems: Vec<Problem>,
}

/// Reads these files, and the profiles in these folders.
pub fn read_all(paths: &[PathBuf]) -> Result<Vec<Saved>, Failure> {
    for folder in paths.iter().filter(|path| path.is_dir()) {
        if merge::files(std::slice::from_ref(folder), &file::is_saved).is_empty() {
            return Err(Failure::usage(format!(
                "{} holds no profile.json and no profile-I-of-N.json. Name the --out folder of `raftcheck profile`",
                folder.display()
            )));
        }
    }
    let mut saved = Vec::new();
    for file in merge::files(paths, &file::is_saved) {
        saved.push(Saved { profile: file::read(&file)?, file });
    }
    // The result of an earlier merge may lie beside its parts.
    let parts = saved.iter().filter(|one| one.profile.part.is_some());
    let beside_parts: BTreeSet<PathBuf> =
        parts.filter_map(|part| Some(file::path(part.file.parent()?, None))).collect();
    saved.retain(|one| !(one.profile.is_merged && beside_parts.contains(&one.file)));
    Ok(saved)
}

/// It fails if parts are duplicate or do not belong together.
pub fn merge(saved: Vec<Saved>) -> Result<Merged, Failure> {
    let (parts, wholes): (Vec<Saved>, Vec<Saved>) =
        saved.into_iter().partition(|one| one.profile.part.is_some());
    if let (Some(part), Some(whole)) = (parts.first(), wholes.first()) {
        return Err(Failure::usage(format!(
            "{} is a part, and {} is a whole profile. Name only the parts, or only whole profiles",
            part.file.display(),
            whole.file.display()
        )));
    }
    if let Some((first, others)) = parts.split_first() {
        let problems = merge::problems(&parts);
        let mistakes: Vec<String> =
            problems.iter().filter(|problem| problem.exit() == Exit::Usage).map(Problem::to_string).collect();
        if !mistakes.is_empty() {
            return Err(Failure::usage(mistakes.join("\nerror: ")));
        }
        let profile = Profile { is_finished: problems.is_empty(), ..join_parts(first, others) };
        return Ok(Merged { profile, problems });
    }
    let profile = wholes.into_iter().map(|one| one.profile).reduce(side_by_side);
    Ok(Merged {
        profile: profile.ok_or_else(|| Failure::usage("no profile was named"))?,
        problems: Vec::new(),
    })
}

fn join_parts(first: &Saved, others: &[Saved]) -> Profile {
    let mut whole = Profile { part: None, is_merged: true, ..first.profile.clone() };
    for other in others {
        for (column, share) in whole.columns.iter_mut().zip(&other.profile.columns) {
            absorb(column, share);
        }
    }
    for column in &mut whole.columns {
        for row in &whole.rows {
            column.cells.entry(row.id.clone()).or_insert_with(|| Cell::pending(row));
        }
    }
    whole
}

/// Adds the cells of another column of the same store. A calibration that has shown a violation is never replaced.
fn absorb(column: &mut Column, other: &Column) {
    column.cells.extend(other.cells.clone());
    let is_clean = column.calibration.as_ref().is_none_or(|own| own.control.violations.is_empty());
    if is_clean && other.calibration.is_some() {
        column.calibration.clone_from(&other.calibration);
        column.measured.clone_from(&other.measured);
    }
}

/// Two columns become one if they have one title and one store, and were asked different questions.
fn side_by_side(mut left: Profile, right: Profile) -> Profile {
    for column in &right.columns {
        let complements = |own: &&mut Column| {
            own.title == column.title
                && own.has_same_store(column)
                && column.cells.keys().all(|id| !own.cells.contains_key(id))
        };
        let title = match left.columns.iter_mut().find(complements) {
            Some(own) => {
                absorb(own, column);
                column.title.clone()
            }
            None => {
                let title = free_title(&left, &column.title);
                left.columns.push(Column { title: title.clone(), ..column.clone() });
                title
            }
        };
        for note in right.notes.iter().filter(|note| note.column == column.title) {
            let note = super::Note { column: title.clone(), ..note.clone() };
            if !left.notes.contains(&note) {
                left.notes.push(note);
            }
        }
    }
    left.add_rows_of(&right);
    left.is_finished &= right.is_finished;
    left.title = left.title.or(right.title);
    left
}

fn free_title(profile: &Profile, wanted: &str) -> String {
    let mut title = wanted.to_owned();
    let mut number = 1;
    while profile.column(&title).is_some() {
        number += 1;
        title = format!("{wanted} ({number})");
    }
    title
}

impl PartResult for Saved {
    fn file(&self) -> &Path {
        &self.file
    }

    fn part(&self) -> Part {
        self.profile.part.unwrap_or(Part::WHOLE)
    }

    fn is_finished(&self) -> bool {
        self.profile.is_complete()
    }

    fn difference(&self, other: &Self) -> Option<String> {
        let titles = |saved: &Self| {
            saved.profile.columns.iter().map(|column| column.title.clone()).collect::<Vec<_>>()
        };
        if titles(self) != titles(other) {
            return Some(format!(
                "it has the columns {}, not {}",
                titles(self).join(", "),
                titles(other).join(", ")
            ));
        }
        if self.profile.rows != other.profile.rows {
            return Some("it was asked other questions, or by another release of raftcheck".to_owned());
        }
        let mut pairs = self.profile.columns.iter().zip(&other.profile.columns);
        let (column, _) = pairs.find(|(own, others)| !own.has_same_store(others))?;
        Some(format!(
            "the file, the settings, the size or the programs of {} differ. Give all parts one build",
            column.title
        ))
    }
}
