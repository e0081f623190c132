//! What the nodes behind a wrong answer knew: their log lines and commit indexes at their last start, election, vote, truncation and snapshot.
//!
//! A bug often shows in the numbers of a line that every run prints, such as "elected with 41 entries, commit 37". So these lines are
//! chosen by their topic, and not by how rare they are. Invariant: the topics are words of the field, and of no particular store.

use std::collections::{BTreeMap, BTreeSet};

use events::reported::{Report, Reported, Status};
use rundir::Nanos;

use super::lines::Line;
use super::relevance::Relevance;
use super::roles::{NodeState, RoleSpan};
use super::rows::{Row, RowKind};
use super::{LineKind, RunTimeline, SECOND, message};

/// The beginnings of words that show the topic of a line.
const RECOVERY: &[&str] =
    &["recover", "load", "restor", "replay", "open", "boot", "start", "restart", "found", "read"];
const ELECTION: &[&str] = &["elected", "lead", "won", "primary", "master"];
const VOTE: &[&str] = &["vote", "voting", "grant", "promis"];
const TRUNCATION: &[&str] =
    &["trunc", "conflict", "discard", "overwr", "rollback", "rewind", "diverg", "trim"];
const SNAPSHOT: &[&str] = &["snap", "compact", "checkpoint"];
/// A line about a start or an election is chosen only if it also has one of these, because stores print many such lines.
const STATE: &[&str] = &[
    "term", "epoch", "ballot", "view", "slot", "index", "commit", "entr", "appl", "log", "zxid", "offset",
    "snap", "vote",
];

/// A node reports what it has recovered within this time after its start.
const RECOVERY_TIME: Nanos = 3 * SECOND;
const RECOVERY_LINES_MAX: usize = 2;
/// A line about an election lies this near to the time at which the node was seen to lead.
const ELECTION_MARGIN: Nanos = SECOND / 4;
/// A node that prints no more shapes of lines than this logs little but its decisions, whatever words it has for them.
const TERSE_SHAPES_MAX: usize = 12;

/// A node whose state may explain the violation.
struct Witness<'t> {
    node: &'t str,
    /// The node's last restart before the violation.
    restart: Option<Nanos>,
    /// The node's last leadership that began before the violation.
    leadership: Option<&'t RoleSpan>,
    /// When the first election of the cluster was over. The nodes knew nothing in that one, so it does not count.
    formed: Nanos,
}

impl RunTimeline {
    /// The node of the last piece of the proof, the leader at that time, whose state a follower only copies, and the node that restarted
    /// last during the proof, which may have forgotten something.
    fn witnesses(&self) -> Vec<Witness<'_>> {
        let Some(violation) = self.violation.as_ref().filter(|violation| violation.crashes().is_empty())
        else {
            return Vec::new();
        };
        let end = violation.end();
        let last = violation.proof.iter().max_by_key(|evidence| evidence.end.unwrap_or(evidence.start));
        let wrong = last.and_then(|evidence| evidence.actor.at_node()).map(str::to_owned);
        let elections =
            self.nodes.iter().filter_map(|node| Some((last_leadership(&node.spans, end)?.from, &node.name)));
        let leader = elections.max().filter(|_| !self.has_shards).map(|(_, node)| node.clone());
        let proof = violation.anchors.first().copied().unwrap_or(end)..=end;
        let restart =
            self.lines.iter().rfind(|line| line.kind == LineKind::Start && proof.contains(&line.at));
        let names = [wrong, leader, restart.map(|line| line.node.clone())];
        let leaderships =
            self.nodes.iter().flat_map(|node| &node.spans).filter(|span| span.state == NodeState::Leader);
        let formed = leaderships.map(|span| span.from + ELECTION_MARGIN).min().unwrap_or(0);
        let nodes = self.nodes.iter().filter(|node| names.iter().flatten().any(|name| *name == node.name));
        nodes
            .map(|node| {
                let starts =
                    self.lines.iter().filter(|line| line.kind == LineKind::Start && line.node == node.name);
                Witness {
                    node: &node.name,
                    restart: starts.skip(1).map(|line| line.at).filter(|at| *at <= end).last(),
                    leadership: last_leadership(&node.spans, end).filter(|span| span.from > formed),
                    formed,
                }
            })
            .collect()
    }

    /// The lines that show what the witnesses knew, however usual and however old they are.
    pub(super) fn knowledge_lines(&self) -> Vec<(&Line, Relevance)> {
        let end = self.violation.as_ref().map_or(0, super::Violation::end);
        let mut chosen: Vec<(&Line, Relevance)> = Vec::new();
        for witness in self.witnesses() {
            let is_own = |line: &&Line| {
                line.node == witness.node
                    && line.kind.is_printed()
                    && (witness.formed..=end).contains(&line.at)
                    && !message::is_frame(&line.text)
            };
            let own: Vec<&Line> = self.lines.iter().filter(is_own).collect();
            let by_topic = witness.lines_by_topic(&own).into_iter().map(|line| (line, Relevance::Clue));
            let others = last_of_each_shape(&own).into_iter().map(|line| (line, Relevance::Unusual));
            for (line, relevance) in by_topic.chain(others) {
                if chosen.iter().all(|(known, _)| !std::ptr::eq(*known, line)) {
                    chosen.push((line, relevance));
                }
            }
        }
        // The lines lie in one slice, in the order in which they were printed.
        chosen.sort_by_key(|(line, _)| std::ptr::from_ref::<Line>(line));
        chosen
    }

    /// The commit index of each witness after its restart, as a new leader, and at the violation if it lagged then.
    pub(super) fn commit_rows(&self, reports: &[Report]) -> Vec<Row> {
        let end = self.violation.as_ref().map_or(0, super::Violation::end);
        let commits: Vec<Commit> =
            reports.iter().filter(|report| report.t <= end).filter_map(Commit::new).collect();
        // The indexes of different shards cannot be compared.
        let all: &[Commit] = if self.has_shards { &[] } else { &commits };
        let mut rows = Vec::new();
        for witness in self.witnesses() {
            let own = || commits.iter().filter(|commit| commit.node == witness.node);
            let first_since = |since: Nanos| own().find(|commit| commit.at >= since);
            // A commit index that a restart has lowered has a row already.
            let is_news = |commit: &&Commit| self.facts.iter().all(|row| row.at != commit.at);
            let occasions = [
                (witness.leadership.and_then(|span| first_since(span.from)), "in its first status as leader"),
                (
                    witness.restart.and_then(first_since).filter(is_news),
                    "in its first status after the restart",
                ),
                (own().next_back().filter(|last| last.highest_of(all).is_some()), "in its last status"),
            ];
            let mut shown = BTreeSet::new();
            for (commit, occasion) in occasions {
                if let Some(commit) = commit.filter(|commit| shown.insert(commit.at)) {
                    rows.push(commit.row(occasion, all));
                }
            }
        }
        rows
    }
}

fn last_leadership(spans: &[RoleSpan], until: Nanos) -> Option<&RoleSpan> {
    spans.iter().rfind(|span| span.state == NodeState::Leader && span.earliest <= until)
}

impl Witness<'_> {
    /// `own` are the lines that it has printed between the first election and the violation.
    fn lines_by_topic<'l>(&self, own: &[&'l Line]) -> Vec<&'l Line> {
        let about = |topic: &'static [&str]| own.iter().copied().filter(move |line| has_word(line, topic));
        let with_state = |topic| about(topic).filter(|line| has_word(line, STATE));
        let mut lines = Vec::new();
        if let Some(restart) = self.restart {
            let recovery =
                with_state(RECOVERY).filter(|line| (restart..restart + RECOVERY_TIME).contains(&line.at));
            lines.extend(recovery.rev().take(RECOVERY_LINES_MAX));
        }
        if let Some(span) = self.leadership {
            let election = span.earliest.saturating_sub(ELECTION_MARGIN)..=span.from + ELECTION_MARGIN;
            lines.extend(with_state(ELECTION).find(|line| election.contains(&line.at)));
        }
        let last = [VOTE, TRUNCATION, SNAPSHOT].into_iter().filter_map(|topic| about(topic).next_back());
        lines.extend(last);
        lines
    }
}

/// Whether a line has a number, and a word that begins like one of these.
fn has_word(line: &Line, beginnings: &[&str]) -> bool {
    let begins = |word: &str, beginning: &str| {
        word.get(..beginning.len()).is_some_and(|head| head.eq_ignore_ascii_case(beginning))
    };
    let mut words = line.shape.split(|sign: char| !sign.is_ascii_alphabetic());
    line.shape.contains('#') && words.any(|word| beginnings.iter().any(|beginning| begins(word, beginning)))
}

/// The last line of each shape. The result is empty if the node prints more than `TERSE_SHAPES_MAX` shapes.
fn last_of_each_shape<'l>(own: &[&'l Line]) -> Vec<&'l Line> {
    let last: BTreeMap<&str, &Line> = own.iter().map(|line| (&*line.shape, *line)).collect();
    let has_text = |line: &&Line| line.message.contains(char::is_alphanumeric);
    if last.len() <= TERSE_SHAPES_MAX { last.into_values().filter(has_text).collect() } else { Vec::new() }
}

/// A commit index that a node has reported in its status.
struct Commit {
    at: Nanos,
    node: String,
    index: u64,
}

impl Commit {
    fn new(report: &Report) -> Option<Self> {
        let Reported::Status(Status { commit: Some(index), .. }) = report.what else { return None };
        Some(Self { at: report.t, node: report.node.to_string(), index })
    }

    /// The highest index that any node had reported by then, if that is higher.
    fn highest_of<'c>(&self, all: &'c [Commit]) -> Option<&'c Commit> {
        all.iter()
            .filter(|other| other.at <= self.at && other.index > self.index)
            .max_by_key(|other| other.index)
    }

    /// A commit index says little by itself, so the row has the highest one of the cluster too.
    fn row(&self, occasion: &str, all: &[Commit]) -> Row {
        let comparison = match self.highest_of(all) {
            Some(highest) => format!("; {} had reported {}", highest.node, highest.index),
            None => String::new(),
        };
        let text = format!("reported commit index {} {occasion}{comparison}", self.index);
        Row::new(self.at, RowKind::Fact, text, Relevance::Warning).at_node(&self.node)
    }
}
