//! The checks that the logs and the status of a store can decide.
//!
//! Invariant: a violation is two reports that no correct store gives together. Nothing is argued from a missing report, or from the
//! time at which one was read. A correct node may forget a term, a vote or a commit index that it has not stored yet. So those are
//! compared only within one life, unless another node proves that the vote was sent.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use checker::history::visible;
use checker::properties::names::{COMMIT_MONOTONIC, ELECTION_SAFETY, TERM_MONOTONIC, VOTE_ONCE};
use checker::verdict::{Actor, Counterexample, Coverage, Evidence, Summary, Verdict};
use stores::logs::{LogEvent, LoggedEvent};
use stores::system::{NodeId, Role, StoreFacts};

use crate::reported::{Report, Reported, Status};

/// Reads the reports of a run from their beginning, as often as it is called.
pub type Reports<'r> = &'r dyn Fn() -> Box<dyn Iterator<Item = Report> + 'r>;

/// How many things a check has examined, or the summary and the proof of a violation.
type Examined = Result<u64, (Summary, Vec<Report>)>;

/// What else explains two leaders or a falling term.
const SEVERAL_GROUPS: &str =
    "If a node has several Raft groups, its store file must tell them apart with `group`";

/// Judges the check of this name. `None` if it is none of these.
pub fn judge(check: &str, facts: &StoreFacts, reports: Reports<'_>) -> Option<Verdict> {
    let (examined, unit) = match check {
        ELECTION_SAFETY => (one_leader(&Groups::new(facts, reports), reports), "terms with a leader"),
        VOTE_ONCE => (one_vote(&Groups::new(facts, reports), reports), "votes"),
        TERM_MONOTONIC => (never_falls("term", reports, |report| own_term(report, facts)), "reported terms"),
        COMMIT_MONOTONIC => {
            (never_falls("commit index", reports, |report| commit(report, facts)), "reported commit indexes")
        }
        _ => return None,
    };
    Some(match examined {
        Ok(examined) => Verdict::Holds(Coverage::new(examined, unit)),
        Err((summary, proof)) => {
            Verdict::Violated(Counterexample::new(summary, proof.iter().map(evidence).collect()))
        }
    })
}

/// Whether a report is a line that violates `never`.
pub fn is_forbidden(report: &Report) -> bool {
    matches!(&report.what, Reported::Line(line) if line.finding.is_forbidden() && !line.is_excused)
}

pub fn evidence(report: &Report) -> Evidence {
    let what = match &report.what {
        Reported::Line(line) => format!("logs: {}", visible(&line.text)),
        Reported::Status(Status { role, term, commit, .. }) => {
            let leads = (*role == Some(Role::Leader)).then(|| "it leads".to_owned());
            let numbers = [("term", term), ("commit index", commit)]
                .map(|(name, number)| number.map(|number| format!("{name} {number}")));
            format!(
                "reports: {}",
                leads.into_iter().chain(numbers.into_iter().flatten()).collect::<Vec<_>>().join(", ")
            )
        }
        Reported::Exit(status) => format!("exits ({status})"),
    };
    Evidence::event(report.t, Actor::node(report.node), what)
}

/// The terms of one source. `None` is the status; a log has the place of its patterns, and the group that a line names.
type Series = Option<(usize, Option<String>)>;

fn series(event: &LoggedEvent) -> Series {
    Some((event.set, event.group.clone()))
}

/// Which nodes share their terms.
struct Groups<'f> {
    facts: &'f StoreFacts,
    /// All shards that each node has named in the run.
    shards: BTreeMap<NodeId, BTreeSet<String>>,
}

impl<'f> Groups<'f> {
    fn new(facts: &'f StoreFacts, reports: Reports<'_>) -> Self {
        let mut shards: BTreeMap<NodeId, BTreeSet<String>> = BTreeMap::new();
        for report in reports().take_while(|_| facts.roles.iter().any(|role| role.has_shards)) {
            if let Reported::Status(Status { shard: Some(shard), .. }) = report.what {
                shards.entry(report.node).or_default().insert(shard);
            }
        }
        Self { facts, shards }
    }

    /// The role and the shard of a node. `None` if it was not in one shard all the time, and the report does not name its group.
    fn key(&self, node: NodeId, series: Series) -> Option<(&str, Option<&String>, Series)> {
        let role = self.facts.role_of(node)?;
        let shard = match (role.has_shards, &series) {
            (false, _) | (_, Some((_, Some(_)))) => None,
            (true, _) => Some(self.shards.get(&node).filter(|shards| shards.len() == 1)?.first()?),
        };
        Some((&role.name, shard, series))
    }
}

/// Whether the role in a status is as recent as its term.
fn has_current_role(node: NodeId, status: &Status, facts: &StoreFacts) -> bool {
    status.is_fresh || facts.role_of(node).is_none_or(|role| !role.from_commands.role)
}

fn one_leader(groups: &Groups<'_>, reports: Reports<'_>) -> Examined {
    let mut leaders = BTreeMap::new();
    let mut last_views = BTreeMap::new();
    for report in reports() {
        let claim = match (&report.what, report.logged()) {
            (_, Some((event, _))) => {
                if event.ev == LogEvent::Leader {
                    event.term.map(|term| (series(event), term))
                } else {
                    None
                }
            }
            // An answer may have the role of one moment and the term of the next. Two in a row enclose a moment with both.
            (Reported::Status(status), _) if has_current_role(report.node, status, groups.facts) => {
                let now = (report.life, status.role, status.term);
                let is_confirmed = last_views.insert(report.node, now) == Some(now) && report.life.is_some();
                if is_confirmed && status.role == Some(Role::Leader) {
                    own_term(&report, groups.facts).map(|(_, term)| (None, term))
                } else {
                    None
                }
            }
            _ => None,
        };
        let Some((group, term)) =
            claim.and_then(|(series, term)| Some((groups.key(report.node, series)?, term)))
        else {
            continue;
        };
        let first: &mut Report = leaders.entry((group, term)).or_insert_with(|| report.clone());
        if first.node != report.node {
            return Err((
                Summary::from(format!("{} and {} both lead term {term}", first.node, report.node))
                    .then(SEVERAL_GROUPS),
                vec![first.clone(), report],
            ));
        }
    }
    Ok(leaders.keys().map(|((role, shard, _), term)| (role, shard, term)).collect::<BTreeSet<_>>().len()
        as u64)
}

/// Whose votes are compared.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Voter {
    InLife(NodeId, (u64, u64)),
    Saved(NodeId),
    /// A voter that is known by the name under which candidates report its vote.
    Heard(String),
}

fn one_vote(groups: &Groups<'_>, reports: Reports<'_>) -> Examined {
    let mut votes: BTreeMap<_, (String, Report)> = BTreeMap::new();
    for report in reports() {
        let Some((event, _)) = report.logged() else { continue };
        let vote = match event.ev {
            LogEvent::Vote => report.life.map(|life| Voter::InLife(report.node, life)).zip(event.to.clone()),
            LogEvent::SavedVote => event.to.clone().map(|to| (Voter::Saved(report.node), to)),
            // A candidate counts its own vote before that is on its disk.
            LogEvent::GotVote => {
                let own = [event.to.clone(), Some(report.node.to_string()), Some(report.node.0.to_string())];
                if own.contains(&event.from) {
                    None
                } else {
                    event.from.clone().map(|from| (Voter::Heard(from), report.node.to_string()))
                }
            }
            _ => None,
        };
        let (Some((voter, to)), Some(term), Some(group)) =
            (vote, event.term, groups.key(report.node, series(event)))
        else {
            continue;
        };
        let name =
            if let Voter::Heard(name) = &voter { visible(name).to_string() } else { report.node.to_string() };
        match votes.entry((group, voter, term)) {
            Entry::Vacant(free) => drop(free.insert((to, report))),
            Entry::Occupied(first) if first.get().0 != to => {
                let summary = format!(
                    "{name} votes for {} and for {} in term {term}",
                    visible(&first.get().0),
                    visible(&to)
                );
                return Err((summary.into(), vec![first.remove().1, report]));
            }
            Entry::Occupied(_) => {}
        }
    }
    Ok(votes.len() as u64)
}

/// A number of a report, and the series in which it must not fall: that of its source, in its file or in its shard.
type Measure = Option<((Series, u64, Option<String>), u64)>;

fn own_term(report: &Report, facts: &StoreFacts) -> Measure {
    match (&report.what, report.logged()) {
        (_, Some((event, line))) => {
            if event.ev.has_own_term() {
                event.term.map(|term| ((series(event), line.file, None), term))
            } else {
                None
            }
        }
        (Reported::Status(status), _) => {
            let role = facts.role_of(report.node)?;
            if !role.judged.term || (role.from_commands.term && !status.is_fresh) {
                return None;
            }
            status.term.map(|term| ((None, 0, status.shard.clone()), term))
        }
        _ => None,
    }
}

fn commit(report: &Report, facts: &StoreFacts) -> Measure {
    let Reported::Status(status) = &report.what else { return None };
    let role = facts.role_of(report.node)?;
    if !role.judged.commit || (role.from_commands.commit && !status.is_fresh) {
        return None;
    }
    status.commit.map(|commit| ((None, 0, status.shard.clone()), commit))
}

fn never_falls(what: &str, reports: Reports<'_>, measure: impl Fn(&Report) -> Measure) -> Examined {
    let mut highest = BTreeMap::<_, (u64, Report)>::new();
    let mut examined = 0;
    for report in reports() {
        // A server whose Raft has not begun, or has stopped, reports zeros.
        let Some(((series, number), life)) =
            measure(&report).filter(|(_, number)| *number > 0).zip(report.life)
        else {
            continue;
        };
        let is_logged = series.0.is_some();
        let Some((before, first)) = highest.insert((report.node, series), (number, report.clone())) else {
            continue;
        };
        if first.life == Some(life) && number < before {
            let fall = format!("the {what} of {} fell from {before} to {number} while it ran", report.node);
            return Err((
                Summary::from(fall).then_all(is_logged.then_some(SEVERAL_GROUPS)),
                vec![first, report],
            ));
        }
        examined += u64::from(first.life == Some(life));
    }
    Ok(examined)
}

#[cfg(test)]
mod tests;
