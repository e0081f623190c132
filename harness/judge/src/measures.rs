//! Measures of a run, from its history and its record of phases.

mod leadership;
mod memory;

use std::ops::Range;

use checker::history::{OperationEvent, Recording};
use leadership::Leadership;
use rundir::{LeaderRecord, Phase, PhaseRecord};
use suite::{Suite, Unit, WorseDirection};

use super::evidence::RecordedRun;
use super::judged::{JudgedThreshold, ThresholdMeaning};

/// A time without an acknowledged call that counts as a window of unavailability, in nanoseconds.
const GAP: u64 = 100_000_000;

/// Compares the measures of a run with the bounds of its suite.
pub(super) fn thresholds(suite: &Suite, recorded: &RecordedRun) -> Vec<JudgedThreshold> {
    suite.thresholds.iter().map(|threshold| compare(threshold, recorded)).collect()
}

fn compare(threshold: &suite::Threshold, recorded: &RecordedRun) -> JudgedThreshold {
    let measured = measure(&threshold.measure, &threshold.aggregate, None, recorded);
    JudgedThreshold {
        measure: threshold.measure.clone(),
        bound: threshold.text.clone(),
        measured: measured.map_or_else(|| "not measured".to_owned(), |(value, unit)| text(value, unit)),
        kept: measured.is_some_and(|(value, _)| threshold.comparison.holds(value, threshold.value)),
        meaning: match threshold.measure.as_str() {
            "ops_ok" | "faults_installed" => ThresholdMeaning::Coverage,
            _ => ThresholdMeaning::Performance,
        },
    }
}

/// How long the clients were frozen while they timed this measure. Other measures do not depend on the clients.
fn frozen_ns(name: &str, recorded: &RecordedRun) -> u64 {
    let is_timed_by_clients = matches!(name, "unavailability" | "latency" | "throughput" | "recovery");
    match recorded.record.as_ref().and_then(|record| window(&record.phases, &recorded.history)) {
        Some(window) if is_timed_by_clients => recorded.frozen_ns(window.from..window.to),
        _ => 0,
    }
}

/// Fails if a freeze of the clients has distorted this measure.
pub(super) fn require_undistorted(name: &str, recorded: &RecordedRun) -> Result<(), String> {
    match frozen_ns(name, recorded) {
        0 => Ok(()),
        frozen_ns => Err(crate::describe_freeze(frozen_ns)),
    }
}

/// Describes the freeze of the clients that may have decided whether this threshold is met.
fn deciding_freeze(threshold: &suite::Threshold, recorded: &RecordedRun) -> Option<String> {
    let (name, aggregate) = (threshold.measure.as_str(), threshold.aggregate.as_str());
    let freeze = require_undistorted(name, recorded).err()?;
    let value = measure(name, aggregate, None, recorded).map(|(value, _)| value);
    // The lowest and the highest value that the measure could have had without the freeze.
    let extremes = match (name, aggregate, value) {
        ("throughput", _, Some(value)) => [value, f64::INFINITY],
        ("unavailability", "max" | "total", Some(value)) | ("recovery", _, Some(value)) => {
            [0.0, value + frozen_ns(name, recorded) as f64]
        }
        _ => [0.0, f64::INFINITY],
    };
    let [at_lowest, at_highest] = extremes.map(|value| threshold.comparison.holds(value, threshold.value));
    (at_lowest != at_highest).then_some(freeze)
}

/// Says why the `judged` thresholds of the suite decide nothing. `unread` is the reason why a part of the run was not read.
pub(super) fn doubt(
    suite: &Suite,
    judged: &[JudgedThreshold],
    unread: Option<String>,
    recorded: &RecordedRun,
) -> Option<String> {
    if unread.is_some() && judged.iter().any(|threshold| !threshold.kept) {
        return unread;
    }
    let mut doubt = None;
    for threshold in &suite.thresholds {
        // A kept suite that has missed its aim is not held to all of its thresholds.
        let is_its =
            |result: &&JudgedThreshold| result.measure == threshold.measure && result.bound == threshold.text;
        let Some(result) = judged.iter().find(is_its) else { continue };
        match deciding_freeze(threshold, recorded) {
            Some(freeze) => doubt = doubt.or(Some(freeze)),
            // One threshold that was missed regardless of any freeze decides the run.
            None if !result.kept => return None,
            None => {}
        }
    }
    doubt
}

/// Which way a measure is worse.
pub(super) fn direction(name: &str) -> WorseDirection {
    let entry = suite::measures().into_iter().find(|entry| entry.name == name);
    entry.map_or(WorseDirection::MoreIsWorse, |entry| entry.direction)
}

/// The value of a measure with its unit. `node` restricts a per-node measure to one node. Returns `None` if
/// the run did not get far enough, or if the needed files were not read in full.
pub(super) fn measure(
    name: &str,
    aggregate: &str,
    node: Option<&str>,
    recorded: &RecordedRun,
) -> Option<(f64, Unit)> {
    let entry = suite::measures().into_iter().find(|entry| entry.name == name)?;
    let (_, unit) = entry.aggregates.iter().find(|(known, _)| *known == aggregate)?;
    let value = match name {
        // Of a part of the history no number is that of the run.
        "ops_ok" | "unavailability" | "latency" | "throughput" if recorded.history_spent.is_some() => {
            return None;
        }
        "elections" | "terms" | "leader_changes" | "leaderless" if recorded.trace_spent.is_some() => {
            return None;
        }
        "ops_ok" => acknowledged(recorded) as f64,
        "faults_installed" => recorded.faults.counts.installed as f64,
        "leaks" => recorded.leaks.as_ref()?.found.len() as f64,
        "recovery" => recorded.record.as_ref()?.recovered_after? as f64,
        _ => during_faults(name, aggregate, node, recorded)?,
    };
    Some((value, *unit))
}

/// How often another node took the lead from the first fault on. Traces show every change, and views most of them.
pub(super) fn leader_changes(recorded: &RecordedRun) -> Option<u64> {
    let record = recorded.record.as_ref()?;
    let window = window(&record.phases, &recorded.history)?;
    let traced = if recorded.trace_spent.is_none() { Leadership::new(&recorded.trace, window) } else { None };
    let is_within = |leader: &&LeaderRecord| (window.from..=window.to).contains(&leader.at);
    let viewed =
        record.leaders.as_ref().map(|leaders| leaders.iter().skip(1).filter(is_within).count() as u64);
    traced.map(|leadership| leadership.changes).or(viewed)
}

/// A measure over the period in which faults were injected and undone.
fn during_faults(name: &str, aggregate: &str, node: Option<&str>, recorded: &RecordedRun) -> Option<f64> {
    let record = recorded.record.as_ref()?;
    let phases = &record.phases;
    let window = window(phases, &recorded.history)?;
    // An outage may outlast the fault that caused it. Calls that are served as if nothing had been would hide those that were not.
    let healing = start(phases, Phase::Healing).unwrap_or(window.to);
    let pauses = Vec::from_iter(record.writes.iter().filter_map(|step| step.pause(healing)));
    let minutes = window.to.saturating_sub(window.from) as f64 / 60e9;
    let per_minute = |count: u64| (minutes > 0.0).then(|| count as f64 / minutes);
    let leadership = || Leadership::new(&recorded.trace, window);
    match (name, aggregate) {
        ("unavailability", aggregate) => {
            let gaps = Gaps::new(&recorded.history, window, &pauses);
            Some(match aggregate {
                "max" => gaps.longest as f64,
                "total" => gaps.outages as f64,
                _ => gaps.count as f64,
            })
        }
        ("latency", aggregate) => quantile(&mut latencies(&recorded.history, window, healing), aggregate),
        ("throughput", _) => {
            let until_healing = Window { to: healing, ..window };
            let answered = answered(&recorded.history, until_healing).count() as f64;
            let seconds = time_of_calls(window.from..healing, &pauses) as f64 / 1e9;
            (seconds > 0.0).then(|| answered / seconds)
        }
        ("elections", "count") => Some(leadership()?.elections as f64),
        ("elections", _) => per_minute(leadership()?.elections),
        ("terms", "count") => Some(leadership()?.terms as f64),
        ("terms", _) => per_minute(leadership()?.terms),
        ("leader_changes", _) => Some(leader_changes(recorded)? as f64),
        ("memory", _) => memory::most(recorded.memory_samples(), node, window).map(|bytes| bytes as f64),
        ("leaderless", "max") => Some(leadership()?.leaderless.iter().copied().max().unwrap_or(0) as f64),
        ("leaderless", _) => Some(leadership()?.leaderless.iter().sum::<u64>() as f64),
        _ => None,
    }
}

/// The latencies of the acknowledged calls that began by the time of the healing, in nanoseconds. Answers
/// after the healing count, because a fault may have delayed them.
fn latencies(history: &Recording, window: Window, healing: u64) -> Vec<u64> {
    let made = answered(history, window).filter(|(invoked, _)| *invoked <= healing);
    made.map(|(invoked, end)| end - invoked).collect()
}

/// When the calls that were acknowledged in the window began and ended.
fn answered(history: &Recording, window: Window) -> impl Iterator<Item = (u64, u64)> {
    let times = history
        .operations()
        .filter_map(|operation| Some((operation.invoked.time, operation.acknowledged()?.time)));
    times.filter(move |(_, end)| (window.from..=window.to).contains(end))
}

/// The quantile of this name, by the nearest rank; `None` of nothing.
fn quantile(times: &mut [u64], name: &str) -> Option<f64> {
    times.sort_unstable();
    let share = match name {
        "p50" => 0.50,
        "p99" => 0.99,
        _ => 1.0,
    };
    let rank = (times.len() as f64 * share).ceil() as usize;
    times.get(rank.max(1) - 1).map(|time| *time as f64)
}

/// Calls acknowledged before the final reads.
fn acknowledged(recorded: &RecordedRun) -> usize {
    let until = recorded.final_reads_from().unwrap_or(usize::MAX);
    let ends = recorded.history.operations().filter_map(|operation| operation.acknowledged());
    ends.filter(|end| end.index < until).count()
}

/// A measured number with its unit.
pub(super) fn text(value: f64, unit: Unit) -> String {
    match unit {
        Unit::Time if value < 1e9 => format!("{:.2} ms", value / 1e6),
        Unit::Time => format!("{:.2} s", value / 1e9),
        Unit::Number => format!("{}", (value * 100.0).round() / 100.0),
        Unit::Ratio => format!("{:.1} %", value * 100.0),
        Unit::Bytes => format!("{:.1} MiB", value / f64::from(1 << 20)),
    }
}

/// The part of the run in which faults came and went, in nanoseconds since its start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Window {
    from: u64,
    to: u64,
}

/// The fault phase up to the end of the recovery; `None` if the run never reached it.
fn window(phases: &[PhaseRecord], history: &Recording) -> Option<Window> {
    let from = start(phases, Phase::Faults)?;
    let to = start(phases, Phase::Settling).or_else(|| start(phases, Phase::Stopping));
    let to = to.unwrap_or_else(|| history.end().max(from));
    Some(Window { from, to })
}

/// When a phase began.
fn start(phases: &[PhaseRecord], wanted: Phase) -> Option<u64> {
    phases.iter().find(|record| record.phase == wanted).map(|record| record.at)
}

/// The length of a period without the `pauses`, in which a step has let no client call.
fn time_of_calls(period: Range<u64>, pauses: &[Range<u64>]) -> u64 {
    let overlap =
        |pause: &Range<u64>| pause.end.min(period.end).saturating_sub(pause.start.max(period.start));
    period.end.saturating_sub(period.start).saturating_sub(pauses.iter().map(overlap).sum())
}

/// The stretches of a window without any acknowledged call, in nanoseconds; also the ones at both ends.
#[derive(Debug, Default, PartialEq, Eq)]
struct Gaps {
    longest: u64,
    /// How many gaps last [`GAP`] or longer.
    count: u64,
    /// The total length of the gaps that last [`GAP`] or longer.
    outages: u64,
}

impl Gaps {
    fn new(history: &Recording, window: Window, pauses: &[Range<u64>]) -> Self {
        let mut last = window.from;
        let mut gaps = Self::default();
        for moment in history.operation_events() {
            let OperationEvent::Completed(operation) = moment else { continue };
            let Some(end) = operation.acknowledged().filter(|end| end.time >= window.from) else { continue };
            if end.time > window.to {
                break;
            }
            gaps.add(time_of_calls(last..end.time, pauses));
            last = end.time;
        }
        gaps.add(time_of_calls(last..window.to, pauses));
        gaps
    }

    fn add(&mut self, gap: u64) {
        self.longest = self.longest.max(gap);
        if gap >= GAP {
            self.count += 1;
            self.outages += gap;
        }
    }
}

#[cfg(test)]
mod tests {
    use checker::history::{Key, Op, Outcome, ProcessId, Recorder, Recording, Reply};

    use rundir::{Phase, PhaseRecord, RunRecord};

    use super::{GAP, Gaps, RecordedRun, Window, doubt, latencies, quantile, thresholds};

    #[test]
    fn a_freeze_leaves_a_latency_undecided_although_another_threshold_was_dropped() {
        let text = "version: 1\nname: s\nsystem: { use: raftkv }\nworkload: { kind: register }\nduration: 10s\n\
                    faults: { every: 2s, mix: [kill] }\nthresholds: { faults_installed: [count>=1], latency: [max<1ms] }\n";
        let suite = suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap();
        let mut record = RunRecord::empty();
        record.phases = vec![PhaseRecord { phase: Phase::Faults, at: 0, events: 0 }];
        record.freezes.push(GAP..9 * GAP);
        let recorded = RecordedRun {
            history: history(&[(0, 10 * GAP)]),
            record: Some(record),
            ..RecordedRun::default()
        };
        let mut judged = thresholds(&suite, &recorded);
        assert_eq!(doubt(&suite, &judged, None, &recorded), None, "no fault was installed, freeze or not");
        judged.retain(|threshold| threshold.measure == "latency");
        assert!(doubt(&suite, &judged, None, &recorded).is_some());
    }

    /// Calls that were acknowledged, by their begin and end.
    fn history(calls: &[(u64, u64)]) -> Recording {
        let mut ends: Vec<(u64, usize, bool)> = Vec::new();
        for (process, &(begin, end)) in calls.iter().enumerate() {
            ends.extend([(begin, process, false), (end, process, true)]);
        }
        ends.sort_by_key(|(time, ..)| *time);
        let mut recorder = Recorder::default();
        for (time, process, is_end) in ends {
            let process = ProcessId(process as u64);
            match is_end {
                true => recorder.complete(time, process, None, Outcome::Ok(Reply::Done)),
                false => recorder.invoke(time, process, None, Op::Delete { key: Key::new("a") }),
            }
            .unwrap();
        }
        recorder.finish()
    }

    #[test]
    fn the_gaps_at_both_ends_of_the_window_count() {
        let window = Window { from: 100, to: 200 };
        let longest = |ends: &[u64]| {
            let calls: Vec<(u64, u64)> = ends.iter().map(|&end| (end, end)).collect();
            Gaps::new(&history(&calls), window, &[]).longest
        };
        assert_eq!(longest(&[50, 110, 120, 195, 300]), 75);
        assert_eq!(longest(&[50, 160, 199]), 60);
        assert_eq!(longest(&[50, 110, 300]), 90);
        assert_eq!(longest(&[]), 100);
    }

    #[test]
    fn only_long_gaps_are_outages() {
        let window = Window { from: 0, to: 5 * GAP };
        let gaps = Gaps::new(&history(&[(0, GAP), (0, GAP + 7), (0, 3 * GAP + 7)]), window, &[]);
        assert_eq!(gaps, Gaps { longest: 2 * GAP, count: 3, outages: 5 * GAP - 7 });
    }

    #[test]
    fn a_pause_of_the_clients_is_no_outage_and_hides_none_beside_it() {
        let window = Window { from: 0, to: 9 * GAP };
        let pauses = [GAP..4 * GAP, 5 * GAP..6 * GAP];
        let gaps = Gaps::new(&history(&[(0, GAP), (0, 4 * GAP + 7)]), window, &pauses);
        assert_eq!(gaps, Gaps { longest: 4 * GAP - 7, count: 2, outages: 5 * GAP - 7 });
    }

    #[test]
    fn quantiles_are_ranks_of_what_was_acknowledged_in_the_window() {
        assert_eq!(quantile(&mut [], "p50"), None);
        assert_eq!(quantile(&mut [7], "p99"), Some(7.0));
        assert_eq!(quantile(&mut (1..=100).rev().collect::<Vec<_>>(), "p99"), Some(99.0));
        assert_eq!(quantile(&mut (1..=100).collect::<Vec<_>>(), "p50"), Some(50.0));
        assert_eq!(quantile(&mut [3, 1, 2], "max"), Some(3.0));
        let window = Window { from: 100, to: 200 };
        let quick = [(50, 50), (110, 110), (150, 150), (300, 300)];
        assert_eq!(latencies(&history(&quick), window, 200), [0, 0]);
        assert_eq!(latencies(&history(&quick), window, 120), [0], "the third was made after healing");
        assert_eq!(latencies(&history(&[(110, 150)]), window, 120), [40], "it was answered after healing");
    }
}
