//! Lays the table out from what a hunt has seen, and chooses the windows of an episode. The cells with the fewest tries come first.

use std::collections::{BTreeMap, BTreeSet};

use nemesis::traits::{CRASH_AT, timed_fault};
use rand::RngExt;
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha12Rng;
use rundir::{CrashEffect, PointName};

use super::ledger::{Ledger, Tries};
use super::{CALLS, Event, INSTALL, Overlap, Role, Window};
use crate::options::OverlapOptions;

/// One in this many episodes of overlaps has no windows.
pub const SINGLE_POINTS_EVERY: usize = 3;
/// One in this many of them may look again at the activities that have shown nothing.
const SECOND_LOOK_EVERY: usize = 15;

/// The events and the roles that a store allows.
#[derive(Clone, Debug, Default)]
pub struct Layout {
    pub(crate) events: Vec<Event>,
    /// The activities are watched at the first one.
    pub(crate) roles: Vec<Role>,
}

struct Cell<'a> {
    row: String,
    role: Role,
    activity: &'a Event,
    points: Vec<&'a String>,
    second: &'a Event,
}

impl Layout {
    fn activities(&self) -> impl Iterator<Item = &Event> {
        self.events.iter().filter(|event| self.roles.iter().any(|role| event.held_at.contains(role)))
    }

    /// Each activity, and each cell that follows from `seen`, without any try.
    pub fn outline(&self, seen: &Ledger, options: &OverlapOptions) -> Ledger {
        let mut outline = Ledger::default();
        self.activities().for_each(|activity| outline.note_points(&activity.id, []));
        for cell in self.cells(seen, options) {
            outline.count(&cell.row, cell.second.column(), Tries::default());
        }
        outline
    }

    fn cells<'a>(&'a self, seen: &'a Ledger, options: &OverlapOptions) -> Vec<Cell<'a>> {
        let mut cells = Vec::new();
        for activity in &self.events {
            for (name, points) in rows_of(activity, seen, options) {
                for &role in self.roles.iter().filter(|role| activity.held_at.contains(role)) {
                    let fits = |second: &&Event| {
                        second.second_at.contains(&role) && (!second.needs_absence() || activity.is_local())
                    };
                    cells.extend(self.events.iter().filter(fits).map(|second| Cell {
                        row: format!("{name} at {}", role.phrase()),
                        role,
                        activity,
                        points: points.clone(),
                        second,
                    }));
                }
            }
        }
        cells
    }
}

/// The names of the rows of an activity, each with its operations.
fn rows_of<'a>(
    activity: &Event,
    seen: &'a Ledger,
    options: &OverlapOptions,
) -> Vec<(String, Vec<&'a String>)> {
    let points = Vec::from_iter(seen.activities.get(&activity.id).into_iter().flatten());
    if activity.id != CALLS {
        return Vec::from_iter((!points.is_empty()).then(|| (activity.id.clone(), points)));
    }
    let mut rows: Vec<(String, Vec<&String>)> = Vec::new();
    for point in points {
        let name = format!("{CALLS} on {}", PointName::of(point).path);
        match rows.iter_mut().find(|(known, _)| *known == name) {
            Some((_, points)) => points.push(point),
            None => rows.push((name, vec![point])),
        }
    }
    rows.truncate(options.files_max);
    rows
}

/// What one hunt has aimed at. That counts at once, because episodes run side by side.
#[derive(Default)]
pub struct Aims {
    looks: BTreeMap<String, u64>,
    cells: Ledger,
}

/// Everything that the choice depends on.
pub struct WindowChooser<'a> {
    pub options: &'a OverlapOptions,
    pub layout: &'a Layout,
    pub earlier_hunts: &'a Ledger,
    /// The store may have changed, so the operations are only those that this hunt has seen.
    pub this_hunt: &'a Ledger,
    /// The faults, actions and events to leave out.
    pub banned: &'a [String],
    /// The points that have led to a known finding.
    pub avoided: &'a BTreeSet<String>,
    /// The filler writes after which a node needs a snapshot.
    pub fill_writes: u64,
}

impl WindowChooser<'_> {
    fn is_allowed(&self, event: &Event) -> bool {
        self.banned.iter().all(|name| *name != event.id && !event.faults.contains(name))
    }

    /// The windows of the episode with this turn, with `factor` times their usual number. Without any, it has single crash points.
    pub fn of_turn(
        &self,
        turn: usize,
        factor: usize,
        aims: &mut Aims,
        random: &mut ChaCha12Rng,
    ) -> Vec<Window> {
        let forbids_holds = |fault: &String| fault == CRASH_AT || fault == timed_fault(CrashEffect::Hold);
        if turn % SINGLE_POINTS_EVERY == 1 || self.banned.iter().any(forbids_holds) {
            return Vec::new();
        }
        let mut windows = self.looks(0, aims);
        if windows.is_empty() && turn.is_multiple_of(SECOND_LOOK_EVERY) {
            windows = self.looks(1, aims);
        }
        if windows.is_empty() {
            self.windows(self.options.per_episode * factor, aims, random)
        } else {
            windows
        }
    }

    /// The looks of one episode, at activities that have had `earlier` looks and have shown nothing.
    pub(crate) fn looks(&self, earlier: u64, aims: &mut Aims) -> Vec<Window> {
        let is_unseen =
            |activity: &Event| self.this_hunt.activities.get(&activity.id).is_none_or(Vec::is_empty);
        let mut windows = Vec::new();
        for activity in
            self.layout.activities().filter(|activity| self.is_allowed(activity) && is_unseen(activity))
        {
            let looks = aims.looks.entry(activity.id.clone()).or_default();
            if *looks == earlier && windows.len() < self.options.per_episode {
                *looks += 1;
                windows.push(Window {
                    role: self.layout.roles[0],
                    activity: activity.clone(),
                    overlap: None,
                });
            }
        }
        windows
    }

    /// The windows of one episode. They are all for a cluster of one node, or none of them is.
    pub(crate) fn windows(&self, count: usize, aims: &mut Aims, random: &mut ChaCha12Rng) -> Vec<Window> {
        let mut cells = self.layout.cells(self.this_hunt, self.options);
        cells.retain_mut(|cell| {
            cell.points.retain(|point| !self.avoided.contains(*point));
            let is_dropped =
                self.this_hunt.tries(&cell.row, cell.second.column()).is_some_and(Tries::is_dropped);
            self.is_allowed(cell.activity)
                && self.is_allowed(cell.second)
                && !is_dropped
                && !cell.points.is_empty()
        });
        let mut windows = Vec::new();
        while windows.len() < count
            && let Ok(cell) = cells.choose_weighted(random, |cell| self.weight(cell, aims))
        {
            aims.cells.count(&cell.row, cell.second.column(), Tries { done: 1, missed: 0 });
            let overlap = Overlap {
                row: cell.row.clone(),
                point: self.point(cell, random),
                second: cell.second.clone(),
            };
            let role = cell.role;
            windows.push(Window { role, activity: cell.activity.clone(), overlap: Some(overlap) });
            cells.retain(|other| (other.role == Role::Only) == (role == Role::Only));
        }
        windows
    }

    fn weight(&self, cell: &Cell<'_>, aims: &Aims) -> f64 {
        let tries = |ledger: &Ledger| ledger.tries(&cell.row, cell.second.column()).unwrap_or_default();
        let (earlier, own) = (tries(self.earlier_hunts), tries(self.this_hunt));
        // A window that has missed gets its second try early.
        let tried = earlier.done as f64 + earlier.missed as f64 / 2.0 + tries(&aims.cells).done as f64
            - own.missed as f64 / 2.0;
        let fills = [cell.activity, cell.second].iter().filter(|event| event.id == INSTALL).count();
        let cost = 1.0 + fills as f64 * self.fill_writes as f64 / self.options.fill_writes_per_window;
        // An activity with many operations of its own needs many tries. One without any is much like the calls.
        let breadth = match self.own_points(cell).len() {
            0 if cell.activity.id == CALLS => 1.0,
            0 => self.options.shared_row_weight,
            own => (own as f64).sqrt(),
        };
        breadth / cost / (1.0 + tried.max(0.0)).powi(self.options.cell_decay)
    }

    /// The operations of a cell that ordinary calls do not make.
    fn own_points<'c>(&self, cell: &Cell<'c>) -> Vec<&'c String> {
        let of_calls = self.this_hunt.activities.get(CALLS).map_or(&[][..], Vec::as_slice);
        cell.points.iter().copied().filter(|point| !of_calls.contains(point)).collect()
    }

    /// Mostly an operation that ordinary calls do not make, because a call could otherwise be held in the activity's place.
    fn point(&self, cell: &Cell<'_>, random: &mut ChaCha12Rng) -> String {
        let own = self.own_points(cell);
        let points = if own.is_empty() || !random.random_bool(self.options.own_point_share) {
            &cell.points
        } else {
            &own
        };
        points[random.random_range(0..points.len())].clone()
    }
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;

    use super::*;
    use crate::options::SearchOptions;

    const OPTIONS: &OverlapOptions = &SearchOptions::TUNED.overlaps;

    fn layout() -> Layout {
        let events = [Event::built_in(), vec![Event::action("compact", String::new())]].concat();
        Layout { events, roles: vec![Role::Follower, Role::Leader] }
    }

    fn seen() -> Ledger {
        let mut seen = Ledger::default();
        seen.note_points(CALLS, ["write log", "sync log", "write db"].map(str::to_owned));
        seen.note_points("compact", ["write log", "rename db.tmp"].map(str::to_owned));
        seen
    }

    fn chooser<'a>(
        layout: &'a Layout,
        earlier_hunts: &'a Ledger,
        this_hunt: &'a Ledger,
    ) -> WindowChooser<'a> {
        const NO_POINTS: &BTreeSet<String> = &BTreeSet::new();
        WindowChooser {
            options: OPTIONS,
            layout,
            earlier_hunts,
            this_hunt,
            banned: &[],
            avoided: NO_POINTS,
            fill_writes: 0,
        }
    }

    #[test]
    fn only_what_was_seen_has_rows_and_only_an_action_can_meet_an_install() {
        let outline = layout().outline(&seen(), OPTIONS);
        let rows = Vec::from_iter(outline.cells.keys().filter_map(|row| row.strip_suffix(" at a follower")));
        assert_eq!(rows, ["calls on db", "calls on log", "compact"]);
        let meeting = outline.cells.iter().filter(|(_, cells)| cells.contains_key(INSTALL));
        assert_eq!(Vec::from_iter(meeting.map(|(row, _)| row)), ["compact at a follower"]);
        let mut all = seen();
        all.add(outline);
        assert_eq!(all.unseen(), ["catch-up", "election", "install", "recovery"]);
    }

    #[test]
    fn each_unseen_activity_gets_one_look_in_each_pass() {
        let (layout, nothing, seen, mut aims) = (layout(), Ledger::default(), seen(), Aims::default());
        let chooser = chooser(&layout, &nothing, &seen);
        let looks = [0, 0, 1].map(|earlier| chooser.looks(earlier, &mut aims).len());
        assert_eq!(looks, [4, 0, 4]);
    }

    #[test]
    fn the_next_hunt_begins_with_the_cells_that_are_left_and_spares_the_dropped_ones() {
        let (layout, mut seen, mut earlier) = (layout(), seen(), Ledger::default());
        for (row, cells) in layout.outline(&seen, OPTIONS).cells {
            for column in cells.keys().filter(|column| !["reset", "transfer"].contains(&column.as_str())) {
                earlier.count(&row, column, Tries { done: 9, missed: 0 });
            }
            seen.count(&row, "transfer", Tries { done: 0, missed: 2 });
        }
        let windows = chooser(&layout, &earlier, &seen).windows(
            6,
            &mut Aims::default(),
            &mut ChaCha12Rng::seed_from_u64(1),
        );
        let seconds = BTreeSet::from_iter(
            windows.iter().flat_map(|window| &window.overlap).map(|overlap| &*overlap.second.id),
        );
        assert_eq!((windows.len(), seconds), (6, ["reset"].into()));
    }
}
