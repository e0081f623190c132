//! The timeline of a run as the data of `lanes.js`: a lane for each node on one time axis, and the lines of the logs.
//!
//! Invariant: the size is bounded whatever the run has recorded. What lies nearest to the proof is kept, and a note counts the rest.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use checker::history::formats::Clock;
use checker::history::{Recording, Reply};
use checker::properties::Harm;
use checker::verdict::counted;
use nemesis::target::Effect;
use rundir::{FaultOutcome, FaultSpan, Nanos, TrafficSample};
use serde::Serialize;

use super::escape::{clip, cost};
use super::page::{Band, Mark};
use crate::explain::{ProofEntry, TimeUnit};
use crate::timeline::{Line, LineClass, NodeState, NodeTimeline, RoleSpan, RunTimeline, faults};

/// Changes of role of all nodes together, and faults.
const SPANS: usize = 6_000;
const FAULTS: usize = 400;
/// The new leaders that "Over time" marks.
const LEADERS: usize = 400;
/// Bytes of all lines together, and what a line takes beside its text.
const LOG_BYTES: usize = 2_000_000;
const LINE_BYTES: usize = 36;
/// Characters of a line, and of any other text.
const LINE: usize = 1_000;
const LONG: usize = 240;
/// With more links, each node gets one strip for all that it receives.
const LINKS: usize = 20;
/// Intervals of all strips together.
const INTERVALS: usize = 20_000;
const ACKNOWLEDGED: &str = "acknowledged";

#[derive(Debug, Serialize)]
pub struct Lanes {
    nodes: Vec<Lane>,
    /// The entries of the first counterexample.
    calls: Vec<Call>,
    /// The position among `calls` of the write that was lost. The page opens at its acknowledgement.
    lost: Option<usize>,
    /// The decimals that tell the times of `calls` apart.
    decimals: usize,
    traffic: Traffic,
    lines: Vec<LogLine>,
    end: Nanos,
    /// What is missing, and where you find it.
    #[serde(skip)]
    pub(super) notes: Vec<String>,
}

#[derive(Debug, Serialize)]
struct Lane {
    name: String,
    /// From, to, the role, and the term.
    spans: Vec<(Nanos, Nanos, &'static str, Option<u64>)>,
}

#[derive(Debug, Serialize)]
struct Call {
    from: Nanos,
    to: Option<Nanos>,
    letter: String,
    what: String,
    who: String,
    wrong: bool,
    /// How the call ended, such as "acknowledged". `None` if it has no end, or is an event or an outage.
    ending: Option<&'static str>,
}

#[derive(Debug, Default, Serialize)]
struct Traffic {
    /// The end of each interval. The first one begins at 0.
    times: Vec<Nanos>,
    links: Vec<Link>,
}

/// The frames of each interval.
#[derive(Debug, Serialize)]
struct Link {
    /// `None`: from all other nodes.
    from: Option<String>,
    to: String,
    passed: Vec<u64>,
    dropped: Vec<u64>,
}

/// The time, the node, the kind, the class, the message, and the whole line if it has more than that.
#[derive(Debug, Serialize)]
struct LogLine(Nanos, String, &'static str, &'static str, String, String);

/// The times of a proof, in order.
struct Anchors(Vec<Nanos>);

impl Anchors {
    fn new(proof: &[ProofEntry], end: Nanos) -> Self {
        let mut times: Vec<Nanos> =
            proof.iter().flat_map(|entry| [Some(entry.start), entry.end]).flatten().collect();
        if proof.is_empty() {
            times.push(end);
        }
        times.sort_unstable();
        Self(times)
    }

    /// How far a stretch of time is from the nearest one.
    fn distance(&self, from: Nanos, to: Nanos) -> Nanos {
        let next = self.0.partition_point(|time| *time < from);
        let behind = self.0.get(next).map(|time| time.saturating_sub(to));
        behind.into_iter().chain(next.checked_sub(1).map(|last| from - self.0[last])).min().unwrap_or(0)
    }

    /// The `limit` items of `all` that lie nearest to the times of the proof, in their original order.
    fn nearest<'a, T>(&self, all: &'a [T], limit: usize, span: impl Fn(&T) -> (Nanos, Nanos)) -> Vec<&'a T> {
        let mut order: Vec<(Nanos, usize)> =
            all.iter().map(span).map(|(from, to)| self.distance(from, to)).zip(0..).collect();
        order.sort_unstable();
        let kept: BTreeSet<usize> = order.into_iter().take(limit).map(|(_, at)| at).collect();
        kept.into_iter().map(|at| &all[at]).collect()
    }
}

/// The lanes, and the faults that all figures of the page show.
pub(super) fn of(
    timeline: &RunTimeline,
    history: &Recording,
    samples: &[TrafficSample],
    proof: &[ProofEntry],
) -> (Lanes, Vec<Band>) {
    let anchors = Anchors::new(proof, timeline.end);
    let faults =
        anchors.nearest(&timeline.faults, FAULTS, |fault| (fault.start, fault.end().unwrap_or(Nanos::MAX)));
    let nodes: Vec<Lane> = timeline
        .nodes
        .iter()
        .map(|node| lane(node, timeline.roles_known_until, SPANS / timeline.nodes.len(), &anchors))
        .collect();
    let lines: Vec<LogLine> = chosen(&timeline.lines, &anchors).into_iter().map(log_line).collect();
    let spans = timeline
        .nodes
        .iter()
        .zip(&nodes)
        .map(|(all, shown)| all.spans.len() - shown.spans.len())
        .sum::<usize>();
    let near = if proof.is_empty() { "the end of the run" } else { "the proof" };
    let left_out = |count: u64, unit, place| {
        (count > 0).then(|| format!("Left out: {}, far from {near}. {place}", counted(count, unit)))
    };
    let notes = [
        left_out(
            timeline.lines_left_out + (timeline.lines.len() - lines.len()) as u64,
            "log lines",
            "`sort -n nodes/*/timed.log` in the run directory prints all lines.",
        ),
        left_out(spans as u64, "roles", "A lane is empty there."),
        left_out((timeline.faults.len() - faults.len()) as u64, "faults", "`faults.jsonl` has all faults."),
        (!timeline.has_timed_logs).then(|| {
            "This run has no times for its log lines, so only those that fit a pattern are here. `nodes/` in the run directory has \
             the whole logs."
                .to_owned()
        }),
        samples.is_empty().then(|| "This run has no record of the traffic between the nodes.".to_owned()),
    ];
    let calls = Vec::from_iter(proof.iter().map(|entry| call(entry, history)));
    let lanes = Lanes {
        nodes,
        lost: lost_write(timeline, &calls),
        decimals: TimeUnit::Seconds.decimals(proof, Clock::Nanoseconds),
        calls,
        traffic: traffic(samples),
        lines,
        end: timeline.end,
        notes: notes.into_iter().flatten().collect(),
    };
    (lanes, faults.into_iter().map(band).collect())
}

/// When a node began to lead.
pub(super) fn leaders(timeline: &RunTimeline) -> Vec<Mark> {
    let mut marks = Vec::new();
    for NodeTimeline { name, spans } in &timeline.nodes {
        marks.extend(spans.iter().filter(|span| span.state == NodeState::Leader).map(|span| Mark {
            at: span.from,
            label:
                span.term.map_or_else(|| format!("{name} leads"), |term| format!("{name} leads term {term}")),
            kind: "leader",
        }));
    }
    marks.sort_by_key(|mark| mark.at);
    let step = marks.len().div_ceil(LEADERS).max(1);
    marks.into_iter().step_by(step).collect()
}

fn lane(node: &NodeTimeline, roles_known_until: Nanos, limit: usize, anchors: &Anchors) -> Lane {
    let word = |state| match state {
        NodeState::Leader => "leader",
        NodeState::Candidate => "candidate",
        NodeState::Follower => "follower",
        NodeState::Down => "down",
    };
    let end = |span: &RoleSpan| match span.state {
        NodeState::Down => span.to,
        _ => span.to.min(roles_known_until).max(span.from),
    };
    let spans = anchors.nearest(&node.spans, limit, |span| (span.from, span.to)).into_iter();
    Lane {
        name: node.name.clone(),
        spans: spans.map(|span| (span.from, end(span), word(span.state), span.term)).collect(),
    }
}

fn band(fault: &FaultSpan) -> Band {
    let mut detail = match &fault.outcome {
        FaultOutcome::Installed { proof, .. } => proof.clone(),
        FaultOutcome::Indeterminate { why } => format!("perhaps active: {why}"),
        FaultOutcome::CrashPoint(injection) => {
            format!(
                "the call was held until the fault was injected, in the stage `{}`",
                injection.stage.word()
            )
        }
        FaultOutcome::Skipped { .. } | FaultOutcome::Unrecorded => String::new(),
    };
    if let Some(undone) = &fault.undone {
        let (Effect::Seen(effect) | Effect::None(effect)) = &undone.effect;
        detail += &format!("; {effect}");
    }
    let remark = if fault.had_no_effect() { " (no effect)" } else { "" };
    Band {
        from: fault.start,
        to: fault.end(),
        label: clip(&faults::label(fault), LONG) + remark,
        detail: clip(&detail, LONG),
    }
}

/// The last acknowledged call of a proof, if that is the proof of a loss.
fn lost_write(timeline: &RunTimeline, calls: &[Call]) -> Option<usize> {
    timeline.violation.as_ref().filter(|violation| violation.harm == Harm::LostWrite)?;
    calls.iter().rposition(|call| !call.wrong && call.ending == Some(ACKNOWLEDGED))
}

fn call(entry: &ProofEntry, history: &Recording) -> Call {
    let ending = match entry.operation.map(|at| history.operation(at)) {
        Some(operation) if operation.failed() => Some("failed"),
        Some(operation) => {
            operation.reply().map(|reply| if *reply == Reply::Done { ACKNOWLEDGED } else { "answered" })
        }
        // A transaction is a call, but no operation of the history.
        None => entry.call.map(|_| "answered"),
    };
    Call {
        ending: entry.end.and(ending),
        from: entry.start,
        to: entry.end,
        letter: entry.letter.clone(),
        what: clip(&entry.what, LONG),
        who: clip(&entry.who, LONG),
        wrong: entry.is_wrong,
    }
}

/// The lines that fit. Half of the room is for the most important ones, so a flood near the proof hides no panic, and the other half is
/// for the nearest ones, so a flood of warnings does not hide what stands around the proof.
fn chosen<'l>(lines: &'l [Line], anchors: &Anchors) -> Vec<&'l Line> {
    let distance = |at: usize| anchors.distance(lines[at].at, lines[at].at);
    let mut near: Vec<usize> = (0..lines.len()).collect();
    near.sort_by_cached_key(|at| distance(*at));
    let mut important: Vec<usize> =
        near.iter().copied().filter(|at| lines[*at].class > LineClass::Usual).collect();
    important.sort_by_key(|at| Reverse(lines[*at].class));
    let mut kept = BTreeSet::new();
    let mut spent = 0;
    for (order, room) in [(important, LOG_BYTES / 2), (near, LOG_BYTES)] {
        for at in order {
            if spent >= room {
                break;
            }
            if kept.insert(at) {
                let LogLine(.., message, whole) = log_line(&lines[at]);
                spent += LINE_BYTES + cost(&message) + cost(&whole);
            }
        }
    }
    kept.into_iter().map(|at| &lines[at]).collect()
}

fn log_line(line: &Line) -> LogLine {
    let class = match line.class {
        LineClass::Usual => "usual",
        LineClass::Unusual => "unusual",
        LineClass::Event => "event",
        LineClass::Warning => "warning",
        LineClass::Alarm => "alarm",
        LineClass::Mark => "mark",
    };
    // A frame of a stack trace is known by its indentation.
    let is_all = line.message.is_empty() || line.message == line.text.trim();
    let (message, whole) = if is_all { (&line.text, "") } else { (&line.message, line.text.as_str()) };
    LogLine(line.at, line.node.clone(), line.kind.word(), class, clip(message, LINE), clip(whole, LINE))
}

fn traffic(samples: &[TrafficSample]) -> Traffic {
    let pairs: BTreeSet<_> =
        samples.iter().flat_map(|sample| &sample.links).map(|link| (link.to, link.from)).collect();
    let key = |to, from| if pairs.len() <= LINKS { (to, Some(from)) } else { (to, None) };
    let strips = pairs.iter().map(|(to, from)| key(*to, *from)).collect::<BTreeSet<_>>().len();
    if strips == 0 {
        return Traffic::default();
    }
    let intervals: Vec<&[TrafficSample]> =
        samples.chunks((samples.len() * strips).div_ceil(INTERVALS)).collect();
    let mut links = BTreeMap::new();
    for (at, interval) in intervals.iter().enumerate() {
        for counted in interval.iter().flat_map(|sample| &sample.links) {
            let (to, from) = key(counted.to, counted.from);
            let link = links.entry((to, from)).or_insert_with(|| Link {
                from: from.map(|from| from.to_string()),
                to: to.to_string(),
                passed: vec![0; intervals.len()],
                dropped: vec![0; intervals.len()],
            });
            link.passed[at] = link.passed[at].saturating_add(counted.passed);
            link.dropped[at] = link.dropped[at].saturating_add(counted.dropped);
        }
    }
    let times = intervals.iter().filter_map(|interval| Some(interval.last()?.t)).collect();
    Traffic { times, links: links.into_values().collect() }
}

#[cfg(test)]
mod tests {
    use rundir::LinkTraffic;
    use stores::system::NodeId;

    use super::*;

    #[test]
    fn every_frame_of_a_long_run_of_many_nodes_is_counted_once() {
        let pairs =
            (1..=9).flat_map(|from| (1..=9).map(move |to| (from, to))).filter(|(from, to)| from != to);
        let links: Vec<LinkTraffic> = pairs
            .map(|(from, to)| LinkTraffic { from: NodeId(from), to: NodeId(to), passed: 3, dropped: 1 })
            .collect();
        let samples: Vec<TrafficSample> =
            (1..=5_000).map(|t| TrafficSample { t, links: links.clone() }).collect();
        let traffic = traffic(&samples);
        assert_eq!((traffic.links.len(), traffic.times.last()), (9, Some(&5_000)));
        assert!(traffic.times.len() * 9 <= INTERVALS);
        assert_eq!(traffic.links.iter().flat_map(|link| &link.passed).sum::<u64>(), 5_000 * 72 * 3);
        assert_eq!(traffic.links.iter().flat_map(|link| &link.dropped).sum::<u64>(), 5_000 * 72);
    }

    #[test]
    fn what_is_in_force_at_the_proof_is_nearest() {
        let spans = [(0, 10), (20, 2_000), (900, 910), (1_001, 1_002), (5_000, 6_000)];
        assert_eq!(Anchors(vec![1_000]).nearest(&spans, 2, |span| *span), [&(20, 2_000), &(1_001, 1_002)]);
    }
}
