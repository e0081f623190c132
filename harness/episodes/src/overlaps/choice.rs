//! Lays the table out from what a hunt has seen, and chooses the windows of an episode. The cells with the fewest tries come first.
//!
//! No window avoids the point of a known finding. The ledger keeps its cell from coming again soon, and the other cells may show other bugs there.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use nemesis::traits::{CRASH_AT, timed_fault};
use rand::seq::IndexedRandom;
use rand_chacha::ChaCha12Rng;
use rundir::{CrashEffect, PointName};

use super::ledger::{Ledger, Tries};
use super::{CALLS, Event, INSTALL, MANY_WRITES, Overlap, Role, TORN_WRITES, Window};
use crate::options::OverlapOptions;

/// The most probes in one episode.
const PROBES_MAX: usize = 5;
/// One in this many episodes with windows may repeat the probes that have shown nothing.
const SECOND_PROBE_EVERY: usize = 8;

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
                    let fits =
                        |second: &&Event| second.second_at.contains(&role) && second.can_meet(activity);
                    cells.extend(self.events.iter().filter(fits).map(|second| Cell {
                        row: format!("{name} at {}", role.phrase()),
                        role,
                        activity,
                        points: if second.id == TORN_WRITES {
                            most_written(&points, seen)
                        } else {
                            points.clone()
                        },
                        second,
                    }));
                }
            }
        }
        cells.retain(|cell| !cell.points.is_empty());
        cells
    }
}

/// A write to the file that an activity writes most often, and that ordinary calls do not sync. A probe may end before its sync.
fn most_written<'a>(points: &[&'a String], seen: &Ledger) -> Vec<&'a String> {
    let is_of = |point: &str, operation: &str, write: &str| {
        let name = PointName::of(point);
        name.operation == operation && name.path == PointName::of(write).path
    };
    let of_calls = seen.points_of_calls();
    let writes = points.iter().copied().filter(|point| PointName::of(point).operation == "write");
    let own = writes.filter(|write| !of_calls.iter().any(|point| is_of(point, "sync", write)));
    let count = |write: &str| points.iter().filter(|point| is_of(point, "write", write)).count();
    Vec::from_iter(own.min_by_key(|write| Reverse(count(write))))
}

/// The names of the rows of an activity, each with its operations.
fn rows_of<'a>(
    activity: &Event,
    seen: &'a Ledger,
    options: &OverlapOptions,
) -> Vec<(String, Vec<&'a String>)> {
    let of_calls = seen.points_of_calls();
    let mut points = Vec::from_iter(seen.activities.get(&activity.id).into_iter().flatten());
    if activity.id == MANY_WRITES {
        points.retain(|point| !of_calls.contains(point));
    }
    if activity.id != CALLS {
        return Vec::from_iter((!points.is_empty()).then(|| (activity.id.clone(), points)));
    }
    let mut rows: Vec<(String, Vec<&String>)> = Vec::new();
    for point in of_calls {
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
    /// How many episodes have had windows.
    episodes: usize,
    probes: BTreeMap<String, u64>,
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
    /// The filler writes after which a node needs a snapshot.
    pub fill_writes: u64,
}

impl WindowChooser<'_> {
    fn is_allowed(&self, event: &Event) -> bool {
        self.banned.iter().all(|name| *name != event.id && !event.faults.contains(name))
    }

    /// The probes and the windows of the next episode, with `factor` times their usual number. There are none until a probe has ended.
    pub fn next(&self, factor: usize, aims: &mut Aims, random: &mut ChaCha12Rng) -> Vec<Window> {
        let forbids_holds = |fault: &String| fault == CRASH_AT || fault == timed_fault(CrashEffect::Hold);
        if self.banned.iter().any(forbids_holds) {
            return Vec::new();
        }
        let mut probes = self.probes(0, aims);
        if probes.is_empty() && aims.episodes % SECOND_PROBE_EVERY == SECOND_PROBE_EVERY - 1 {
            probes = self.probes(1, aims);
        }
        let count = (self.options.per_episode * factor).saturating_sub(probes.len());
        let windows = [self.windows(count, probes.first().map(|probe| probe.role), aims, random), probes];
        aims.episodes += usize::from(!windows[0].is_empty());
        // A window may end the episode, so the probes come first.
        windows.into_iter().rev().flatten().collect()
    }

    /// The probes of one episode, for activities that have had `earlier` probes and have shown nothing.
    pub(crate) fn probes(&self, earlier: u64, aims: &mut Aims) -> Vec<Window> {
        let is_unseen =
            |activity: &Event| self.this_hunt.activities.get(&activity.id).is_none_or(Vec::is_empty);
        let mut windows = Vec::new();
        for activity in
            self.layout.activities().filter(|activity| self.is_allowed(activity) && is_unseen(activity))
        {
            let probes = aims.probes.entry(activity.id.clone()).or_default();
            if *probes == earlier && windows.len() < PROBES_MAX {
                *probes += 1;
                windows.push(Window {
                    role: self.layout.roles[0],
                    activity: activity.clone(),
                    overlap: None,
                });
            }
        }
        windows
    }

    /// The windows of one episode. They are all for a cluster of one node, or none of them is, as with a probe of this role.
    pub(crate) fn windows(
        &self,
        count: usize,
        role: Option<Role>,
        aims: &mut Aims,
        random: &mut ChaCha12Rng,
    ) -> Vec<Window> {
        let mut cells = self.layout.cells(self.this_hunt, self.options);
        cells.retain(|cell| {
            let is_dropped =
                self.this_hunt.tries(&cell.row, cell.second.column()).is_some_and(Tries::is_dropped);
            self.is_allowed(cell.activity)
                && self.is_allowed(cell.second)
                && !is_dropped
                && role.is_none_or(|role| role.shares_cluster_with(cell.role))
        });
        let mut windows = Vec::new();
        while windows.len() < count
            && let Ok(cell) = cells.choose_weighted(random, |cell| self.weight(cell, aims))
        {
            aims.cells.count(&cell.row, cell.second.column(), Tries { done: 1, missed: 0 });
            let overlap = self.overlap(cell, random);
            let role = cell.role;
            windows.push(Window { role, activity: cell.activity.clone(), overlap: Some(overlap) });
            cells.retain(|other| role.shares_cluster_with(other.role));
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
        let of_second = match cell.second.id.as_str() {
            // Only in these columns does the operation mostly fail, which it can do in several ways.
            CALLS | CRASH_AT | TORN_WRITES => self.options.failure_column_weight,
            second if self.this_hunt.unseen().contains(&second) && cell.second.is_action() => {
                self.options.idle_action_weight
            }
            second => self.breadth(second).sqrt(),
        };
        let of_activity = match cell.activity.id.as_str() {
            CALLS => self.options.calls_row_weight,
            // Only its own operations tell it from the calls, which have rows already.
            MANY_WRITES => 1.0,
            activity => self.breadth(activity),
        };
        let of_role = if cell.role == Role::Only { self.options.single_node_factor } else { 1.0 };
        // The steps of the protocol mostly exclude one another, but an action can run beside any of them.
        let events = [cell.activity, cell.second];
        let conflicts = events.iter().any(|event| event.is_action())
            && events.iter().all(|event| self.replaces_file(&event.id));
        let due = if conflicts { self.options.conflict_tries } else { 1.0 };
        due * of_activity * of_role * of_second
            / cost
            / (1.0 + tried.max(0.0) / due).powi(self.options.cell_decay)
    }

    /// Whether an activity renames a file, and ordinary calls do not.
    fn replaces_file(&self, activity: &str) -> bool {
        let mut points = self.this_hunt.activities.get(activity).into_iter().flatten();
        points.any(|point| PointName::of(point).operation == "rename" && !self.is_of_calls(point))
    }

    /// An activity with many operations of its own needs many tries.
    fn breadth(&self, activity: &str) -> f64 {
        let points = self.this_hunt.activities.get(activity).into_iter().flatten();
        let own = BTreeSet::from_iter(points.filter(|point| !self.is_of_calls(point)));
        (own.len().max(1) as f64).sqrt()
    }

    fn is_of_calls(&self, point: &String) -> bool {
        self.this_hunt.points_of_calls().contains(&point)
    }

    /// Draws the operation. It is mostly one that ordinary calls do not make, and mostly an early pass of that.
    fn overlap(&self, cell: &Cell<'_>, random: &mut ChaCha12Rng) -> Overlap {
        let numbered = Vec::from_iter(cell.points.iter().enumerate().map(|(at, &point)| Overlap {
            row: cell.row.clone(),
            points: vec![point.clone()],
            skip: cell.points[..at].iter().filter(|earlier| **earlier == point).count(),
            is_shared: self.is_of_calls(point),
            second: cell.second.clone(),
        }));
        if cell.second.id == TORN_WRITES {
            let sync = format!("sync {}", PointName::of(cell.points[0]).path);
            return Overlap { points: vec![sync], is_shared: false, ..numbered[0].clone() };
        }
        if cell.second.id == CRASH_AT && cell.activity.needs_absence() {
            let points = BTreeSet::from_iter(cell.points.iter().copied().cloned());
            return Overlap { points: points.into_iter().collect(), ..numbered[0].clone() };
        }
        let weight = |overlap: &Overlap| {
            let of_sharing = if overlap.is_shared { self.options.shared_point_weight } else { 1.0 };
            of_sharing / (1 + overlap.skip).pow(2) as f64
        };
        numbered.choose_weighted(random, weight).expect("a cell has points").clone()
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
        seen.note_points(
            CALLS,
            ["write log", "sync log", "write db"]
                .repeat(2)
                .into_iter()
                .chain(["create snap"])
                .map(str::to_owned),
        );
        seen.note_points("compact", ["write log", "rename db.tmp"].map(str::to_owned));
        seen
    }

    fn chooser<'a>(
        layout: &'a Layout,
        earlier_hunts: &'a Ledger,
        this_hunt: &'a Ledger,
    ) -> WindowChooser<'a> {
        WindowChooser { options: OPTIONS, layout, earlier_hunts, this_hunt, banned: &[], fill_writes: 0 }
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
        assert_eq!(all.unseen(), ["catch-up", "election", "install", "many-writes", "recovery"]);
    }

    #[test]
    fn pages_are_torn_at_the_sync_of_the_file_that_an_action_writes_most() {
        let (layout, mut seen) = (layout(), seen());
        let torn = |seen: &Ledger| {
            let cells = layout.cells(seen, OPTIONS).into_iter().filter(|cell| cell.second.id == TORN_WRITES);
            let mut random = ChaCha12Rng::seed_from_u64(1);
            Vec::from_iter(
                cells.flat_map(|cell| chooser(&layout, seen, seen).overlap(&cell, &mut random).points),
            )
        };
        assert_eq!(torn(&seen), [""; 0]);
        let checkpoint =
            ["write state", "sync state", "write table following sync", "write table following write"];
        seen.note_points("compact", checkpoint.map(str::to_owned));
        assert_eq!(torn(&seen), ["sync table"; 2]);
    }

    #[test]
    fn two_activities_that_replace_files_meet_more_often_than_others() {
        let (layout, nothing, seen) = (layout(), Ledger::default(), seen());
        let (mut aims, mut random) = (Aims::default(), ChaCha12Rng::seed_from_u64(1));
        chooser(&layout, &nothing, &seen).windows(150, None, &mut aims, &mut random);
        let tries = |column| aims.cells.tries("compact at a follower", column).unwrap_or_default().done;
        assert!(tries("compact") > 2 * tries("reset").max(tries("election")), "{:?}", aims.cells);
    }

    #[test]
    fn each_unseen_activity_gets_one_probe_in_each_pass() {
        let (layout, nothing, seen, mut aims) = (layout(), Ledger::default(), seen(), Aims::default());
        let chooser = chooser(&layout, &nothing, &seen);
        let probes = [0, 0, 1].map(|earlier| chooser.probes(earlier, &mut aims).len());
        assert_eq!(probes, [5, 0, 5]);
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
            None,
            &mut Aims::default(),
            &mut ChaCha12Rng::seed_from_u64(1),
        );
        let seconds = BTreeSet::from_iter(
            windows.iter().flat_map(|window| &window.overlap).map(|overlap| &*overlap.second.id),
        );
        assert_eq!((windows.len(), seconds), (6, ["reset"].into()));
    }
}
