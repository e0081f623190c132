//! Converts the profiles that older releases saved. Only `profile::file`, their reader, calls this.
//!
//! Invariant: the phrase here is the one that the older releases wrote, so it never follows a change of wording.

use crate::profile::{Cell, Profile};

/// Gives each answer, also in the copy of a baseline, the complaints of the store that it has only in its notes.
pub(crate) fn convert(profile: &mut Profile) {
    let cells = profile.columns.iter_mut().flat_map(|column| column.cells.values_mut());
    for answer in cells.flat_map(Cell::answers_mut).filter(|answer| answer.complaints.is_none()) {
        let checks = Vec::from_iter(answer.notes.iter().filter_map(|note| complaint(&note.en)));
        answer.complaints = (!checks.is_empty()).then_some(checks);
    }
    if let Some(baseline) = profile.part_gate.as_mut().and_then(|gate| gate.baseline.as_mut()) {
        convert(baseline);
    }
}

/// The check in the note of an answer whose store had reported an error itself.
fn complaint(note: &str) -> Option<String> {
    note.strip_prefix("The store itself reported an error (`")?.split('`').next().map(str::to_owned)
}
