//! Carries the answers of a saved profile over into a new plan: after an interruption, or for `--update`.
//!
//! Invariant: the answers of one column all come from the same store.

use util::exit::Failure;

use super::{Column, Profile};

/// Fills the plan with the answers of an unfinished profile. Returns the titles of the columns whose store has changed since.
pub fn resume(plan: &mut Profile, saved: &Profile) -> Vec<String> {
    let mut changed = Vec::new();
    for column in &mut plan.columns {
        match saved.column(&column.title) {
            Some(earlier) if earlier.has_same_store(column) => continue_column(column, earlier),
            Some(_) => changed.push(column.title.clone()),
            None => {}
        }
    }
    changed
}

/// Keeps each answer whose scenario is unchanged.
fn continue_column(column: &mut Column, earlier: &Column) {
    for (id, cell) in &mut column.cells {
        if let Some(saved) = earlier.cells.get(id)
            && saved.scenario == cell.scenario
            && saved.answer.is_some()
        {
            cell.clone_from(saved);
        }
    }
    column.calibration.clone_from(&earlier.calibration);
    column.measured.clone_from(&earlier.measured);
    column.folder.clone_from(&earlier.folder);
}

/// The saved profile, with the cells of the plan open again. If the same update was interrupted, its answers are kept.
pub fn update(plan: &Profile, saved: &Profile) -> Result<Profile, Failure> {
    let request = checksum_of_cells(plan);
    let mut plan = plan.clone();
    if !saved.is_finished && saved.update == Some(request) {
        resume(&mut plan, saved);
    }
    let mut updated =
        Profile { is_finished: false, is_merged: false, update: Some(request), ..saved.clone() };
    for column in &plan.columns {
        let Some(earlier) = updated.columns.iter_mut().find(|earlier| earlier.title == column.title) else {
            updated.columns.push(column.clone());
            continue;
        };
        let mut kept = std::mem::take(&mut earlier.cells);
        kept.retain(|id, _| !plan.selection.has_row(id));
        if !kept.is_empty() && !earlier.has_same_store(column) {
            return Err(Failure::usage(format!(
                "the store of the column `{}` has changed, so its other answers no longer hold. Update the whole column, or \
                 ask these questions with another --out",
                column.title
            )));
        }
        *earlier = column.clone();
        earlier.cells.extend(kept);
    }
    updated.add_rows_of(&plan);
    updated.title = plan.title.or(updated.title);
    updated.release = plan.release;
    Ok(updated)
}

fn checksum_of_cells(plan: &Profile) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    for column in &plan.columns {
        for id in column.cells.keys() {
            hasher.update(format!("{}\n{id}\n", column.title).as_bytes());
        }
    }
    hasher.finalize()
}
