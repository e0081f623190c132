//! Makes one table of several saved profiles: of the parts of one command, or of whole profiles side by side.
//!
//! Invariant: no answer is dropped, the result is complete only if everything in it was, and a part that has failed fails the merge.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use runs::StoreMatch;
use runs::part::Part;
use runs::part::merge::{self, PartResult, Problem};
use util::exit::{Exit, Failure};

use super::gate::Baseline;
use super::{Cell, Column, Profile, file, limit};

/// A profile with the file that it was read from.
pub struct Saved {
    pub file: PathBuf,
    pub profile: Profile,
}

pub struct Merged {
    pub profile: Profile,
    /// One for each part that is missing, unfinished or has failed.
    pub problems: Vec<Failure>,
    pub warning: Option<String>,
    /// The baseline that the parts were compared with.
    pub baseline: Option<Baseline>,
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
    let parts = saved.iter().filter(|saved| saved.profile.part.is_some());
    let beside_parts: BTreeSet<PathBuf> =
        parts.filter_map(|part| Some(file::path(part.file.parent()?, None))).collect();
    saved.retain(|saved| !(saved.profile.is_merged && beside_parts.contains(&saved.file)));
    Ok(saved)
}

/// Merges the parts of one profile, or puts whole profiles side by side. Fails if parts are duplicates or do
/// not belong together.
pub fn merge(saved: Vec<Saved>) -> Result<Merged, Failure> {
    let (parts, wholes): (Vec<Saved>, Vec<Saved>) =
        saved.into_iter().partition(|saved| saved.profile.part.is_some());
    if let (Some(part), Some(whole)) = (parts.first(), wholes.first()) {
        return Err(Failure::usage(format!(
            "{} is a part, and {} is a whole profile. Name only the parts, or only whole profiles",
            part.file.display(),
            whole.file.display()
        )));
    }
    if !parts.is_empty() {
        return merge_parts(parts);
    }
    check_limits(&wholes)?;
    let profile = wholes.into_iter().map(|saved| saved.profile).reduce(side_by_side);
    let profile = profile.ok_or_else(|| Failure::usage("no profile was named"))?;
    Ok(Merged { warning: profile.mixed_limits(), profile, problems: Vec::new(), baseline: None })
}

fn check_limits(wholes: &[Saved]) -> Result<(), Failure> {
    let Some(first) = wholes.iter().find(|saved| saved.profile.outage_limit_ms.is_some()) else {
        return Ok(());
    };
    for other in wholes {
        if let Some([first_limit, other_limit]) = limit::conflict(&first.profile, &other.profile) {
            return Err(Failure::usage(format!(
                "{} has an outage limit of {first_limit}, and {} one of {other_limit}, so their verdicts cannot stand in one \
                 table. Measure the second again with --outage-limit {first_limit}",
                first.file.display(),
                other.file.display()
            )));
        }
    }
    Ok(())
}

/// There is at least one part.
fn merge_parts(mut parts: Vec<Saved>) -> Result<Merged, Failure> {
    // The first part gives the table its rows and columns.
    parts.sort_by_key(|part| !part.profile.is_planned());
    let problems = merge::problems(&parts);
    let mistakes: Vec<String> =
        problems.iter().filter(|problem| problem.exit() == Exit::Usage).map(Problem::to_string).collect();
    if !mistakes.is_empty() {
        return Err(Failure::usage(mistakes.join("\nerror: ")));
    }
    let profile = Profile { is_finished: problems.is_empty(), ..join_parts(&parts[0], &parts[1..]) };
    let incomplete = problems.iter().map(|problem| Failure::new(problem.exit(), problem));
    let baseline = parts.iter().find_map(|part| part.profile.part_gate.as_ref()?.baseline.clone());
    Ok(Merged {
        profile,
        problems: incomplete.chain(parts.iter().filter_map(failure_of_part)).collect(),
        warning: merge::warning(&parts),
        baseline: baseline.map(|profile| Baseline(*profile)),
    })
}

fn failure_of_part(part: &Saved) -> Option<Failure> {
    // An interrupted part is only unfinished.
    let exit = part.profile.part_gate.as_ref()?.exit.filter(|_| part.profile.is_finished)?;
    (exit != Exit::AsExpected).then(|| Failure::new(exit, merge::failed_part(part, exit)))
}

fn join_parts(first: &Saved, others: &[Saved]) -> Profile {
    let mut whole = Profile { part: None, part_gate: None, is_merged: true, ..first.profile.clone() };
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
        for note in right.notes.iter().filter(|note| note.names(column)) {
            let note = super::Note { column: title.clone(), ..note.clone() };
            if !left.notes.contains(&note) {
                left.notes.push(note);
            }
        }
    }
    left.add_rows_of(&right);
    left.is_finished &= right.is_finished;
    left.outage_limit_ms = left.outage_limit_ms.or(right.outage_limit_ms);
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
        if !self.profile.is_planned() || !other.profile.is_planned() {
            return None;
        }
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
        if let Some([own, others]) = limit::conflict(&self.profile, &other.profile) {
            return Some(format!(
                "its outage limit is {own}, not {others}. Give all parts the same --outage-limit"
            ));
        }
        if let (Some(own), Some(others)) = (&self.profile.part_gate, &other.profile.part_gate)
            && own.baseline != others.baseline
        {
            return Some("they differ in --baseline. Give all parts the same one".to_owned());
        }
        let column = self.column_with(StoreMatch::Different, other)?;
        Some(format!(
            "the file, the settings, the size or the programs of {} differ. Give all parts one build",
            column.title
        ))
    }

    fn may_be_other_build(&self, other: &Self) -> bool {
        self.column_with(StoreMatch::Unknown, other).is_some()
    }
}

impl Saved {
    /// The first column whose store compares like this with that of another part.
    fn column_with(&self, wanted: StoreMatch, other: &Self) -> Option<&Column> {
        let mut pairs = self.profile.columns.iter().zip(&other.profile.columns);
        pairs.find(|(own, others)| own.store_match(others) == wanted).map(|(own, _)| own)
    }
}
