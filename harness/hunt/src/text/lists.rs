//! The lists between the findings of a hunt and its verdict: what it has tested, what it has not, and what else the reader should know.

use std::collections::BTreeMap;

use checker::history::visible;
use checker::verdict::counted;
use episodes::scope::{MORE_TIME, Priority, Scope};
use events::moment::Moment;
use rundir::without_numbers;
use util::exit::Exit;

use super::Detail;
use crate::finding::Finding;
use crate::id::covers;
use crate::lifecycle::review;
use crate::summary::{KeptGoing, Summary};

/// The most names in the list of crash points that were not hit.
const UNHIT_SHOWN: usize = 12;
/// The short form names this many of the things that were not tested, and this many alarming lines of the logs.
const GAPS_SHOWN: usize = 3;
const LOGGED_SHOWN: usize = 2;
const KEEP_GOING: &str = "the hunt stopped at its first finding; add --keep-going";

/// A title and its lines. A list without lines is not printed.
type List = (String, Vec<String>);

fn list(title: &str, lines: impl IntoIterator<Item = String>) -> List {
    (title.to_owned(), lines.into_iter().collect())
}

/// The first lines, and how many others there are.
fn first(mut lines: Vec<String>, shown: usize, place_of_others: &str) -> Vec<String> {
    if lines.len() > shown {
        let others = lines.split_off(shown).len();
        lines.push(format!("and {others} more, {place_of_others}"));
    }
    lines
}

fn never(counts: &BTreeMap<String, u64>) -> impl Iterator<Item = &String> {
    counts.iter().filter(|(_, count)| **count == 0).map(|(name, _)| name)
}

/// One line for each reason. Reasons that differ only in their numbers share a line, or a busy host would fill several screens.
fn counted_reasons(counts: &BTreeMap<String, u64>) -> Vec<String> {
    let mut alike: BTreeMap<String, Vec<(&String, u64)>> = BTreeMap::new();
    for (why, count) in counts {
        alike.entry(without_numbers(why)).or_default().push((why, *count));
    }
    let line = |reasons: Vec<(&String, u64)>| {
        let count = reasons.iter().map(|(_, count)| *count).fold(0, u64::saturating_add);
        let others = if reasons.len() > 1 { " (the numbers vary)" } else { "" };
        format!("{count} x {}{others}", reasons[0].0)
    };
    alike.into_values().map(line).collect()
}

impl Summary {
    pub(super) fn lists(&self, detail: Detail) -> String {
        let coverage = match detail {
            Detail::Short => vec![list("Not tested", self.main_gaps())],
            Detail::All => self.coverage_lists(),
        };
        let lists = coverage.into_iter().chain(self.news(detail)).filter(|(_, lines)| !lines.is_empty());
        lists.map(|(title, lines)| format!("{title}:\n  {}\n\n", lines.join("\n  "))).collect()
    }

    /// Everything that was not tested, each with its remedy.
    pub fn not_tested(&self) -> Vec<String> {
        self.scope.not_tested(if self.has_stopped_early() { KEEP_GOING } else { MORE_TIME })
    }

    /// Why a moment is missing from all episodes.
    pub fn absence_of(&self, moment: Moment) -> String {
        let leader_changes = self.exercised.as_ref().and_then(|exercised| exercised.leader_changes);
        let is_of_election = matches!(moment, Moment::Campaign | Moment::Vote | Moment::Elected);
        if is_of_election && leader_changes > Some(0) {
            format!("the leader changed, but the moment `{}` could not be observed", moment.name())
        } else {
            moment.absence().to_owned()
        }
    }

    fn has_stopped_early(&self) -> bool {
        !self.findings.is_empty() && self.kept_going.is_none()
    }

    /// A hunt that has stopped at its first finding had no time to reach much.
    fn has_searched(&self) -> bool {
        self.episodes > 0 && !self.has_stopped_early()
    }

    /// After a finding or a hunt that tested too little, the reader has something else to do first.
    fn scope_to_show(&self) -> Scope {
        if self.findings.is_empty() && self.exit() != Exit::Vacuous {
            self.scope.clone()
        } else {
            self.scope.ruled_out()
        }
    }

    fn coverage_lists(&self) -> Vec<List> {
        let scope = self.scope_to_show();
        let mut lists = vec![list("Tested", scope.tested()), list("Not tested", scope.not_tested(MORE_TIME))];
        if self.has_searched() {
            let unhit =
                first(self.coverage.unhit_points(), UNHIT_SHOWN, "which `memory` in the JSON result names");
            let unreached =
                self.unreached_moments().chain(self.idle_faults()).chain(self.unreached_assertions());
            lists.push(list("Crash points that were not hit", unhit));
            lists.push(list(&format!("Never reached in {}", counted(self.episodes, "episodes")), unreached));
        }
        lists
    }

    /// The gaps that are most worth closing. The store's own assertions say what its authors want to see tested, so they rank high.
    fn main_gaps(&self) -> Vec<String> {
        let scope = self.scope_to_show();
        let gaps = scope.gaps(MORE_TIME);
        let mut ranked: Vec<(Priority, String)> =
            gaps.iter().map(|gap| (gap.priority, gap.short_line())).collect();
        if self.has_searched() {
            let assertions =
                self.unreached_assertions().map(|assertion| format!("{assertion} was never reached"));
            ranked.extend(assertions.map(|line| (Priority::KeyThatAimsFaults, line)));
            ranked.extend(self.unreached_moments().map(|line| (Priority::OtherKey, line)));
            // The scope of a suite lists no faults.
            ranked.extend(self.idle_faults().filter(|_| gaps.is_empty()).map(|line| (Priority::Time, line)));
        }
        ranked.sort_by_key(|(priority, _)| *priority);
        first(
            ranked.into_iter().map(|(_, line)| line).collect(),
            GAPS_SHOWN,
            "which --details and the overview list",
        )
    }

    fn unreached_moments(&self) -> impl Iterator<Item = String> {
        never(&self.reached).filter_map(|name| Some(self.absence_of(Moment::named(name)?)))
    }

    fn idle_faults(&self) -> impl Iterator<Item = String> {
        // "Not tested" has the actions by their names.
        let faults = never(&self.faults).filter(|name| *name != nemesis::traits::ACTION);
        faults.map(|name| format!("`{name}` was drawn and never injected"))
    }

    fn unreached_assertions(&self) -> impl Iterator<Item = String> {
        never(&self.assertions).map(|message| format!("the assertion \"{}\"", visible(message)))
    }

    /// What has happened beside the findings.
    fn news(&self, detail: Detail) -> Vec<List> {
        let kept_going = self.kept_going.clone().unwrap_or_default();
        let mut undecided = counted_reasons(&self.undecided);
        // A few episodes without a verdict are usual under faults, so a pass gives only their reasons.
        if detail == Detail::All || self.exit() != Exit::AsExpected {
            undecided.extend(self.undecided_runs.iter().map(|run| format!("see {run}")));
        }
        let logged = self.logged_lines().map(|(count, line)| format!("{count} x {line}")).collect();
        let logged_shown = if detail == Detail::All { usize::MAX } else { LOGGED_SHOWN };
        vec![
            list("Accepted", kept_going.lines()),
            list("Accepted, and not found this time", kept_going.unseen()),
            list("Episodes without a verdict", undecided),
            list("In the logs", first(logged, logged_shown, "which the overview lists")),
            list("Possible leaks", self.leaks.lines()),
            list("Parts without a result", self.missing.clone()),
            list("Parts that keep the merge from passing", self.problems.iter().map(|one| one.why.clone())),
            list(
                "Did not fit into --for",
                self.unfinished_work.iter().map(|line| visible(line).into_owned()),
            ),
            list("Remarks", self.error.iter().chain(&self.remarks).cloned()),
            list("Known findings", review::lines(&self.earlier)),
            list(
                "Too little was tested",
                if self.exit() == Exit::Vacuous { self.shortfalls() } else { Vec::new() },
            ),
        ]
    }
}

impl KeptGoing {
    fn lines(&self) -> Vec<String> {
        let line = |finding: &Finding| {
            let cause = finding.cause.as_ref()?;
            let reason = finding.reason.as_deref()?;
            Some(visible(&format!("{} x {}: {reason}", cause.count, cause.id)).into_owned())
        };
        self.accepted.iter().filter_map(line).collect()
    }

    /// The accepted ids that no finding has, so that the user can remove their lines.
    fn unseen(&self) -> Vec<String> {
        let seen = || self.accepted.iter().filter_map(|finding| finding.cause.as_ref());
        let is_seen = |id: &str| seen().any(|cause| covers(id, &cause.id) || covers(id, &cause.old_id()));
        self.ids.iter().filter(|id| !is_seen(id)).map(|id| visible(id).into_owned()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reasons_that_differ_only_in_their_numbers_share_a_line() {
        let counts = [("53 of 65 calls timed out", 1), ("7 of 9 calls timed out", 2), ("n1 hangs", 4)];
        assert_eq!(
            counted_reasons(&counts.map(|(why, count)| (why.to_owned(), count)).into()),
            ["3 x 53 of 65 calls timed out (the numbers vary)", "4 x n1 hangs"]
        );
    }
}
