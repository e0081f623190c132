//! Tests of the shrinker on simulated bugs, in virtual time.

use std::collections::BTreeMap;
use std::time::Duration;

use checker::params::Param;
use runs::run_pool::Rate;
use suite::Suite;
use util::exit::{Exit, Failure};

use super::kills::Hit;
use super::search::clean_runs_to_refuse;
use super::trials::{Outcome, Purpose, Trials};
use super::{Draft, Limits, Listener, Need, RecordedFaults, Shrunk, faults, shrink, waits};

const SECOND: Duration = Duration::from_secs(1);

/// Whether the run of this number fails, for a draft with this text.
type Bug = fn(&str, u32, Purpose) -> bool;

/// Two runs side by side. Each takes `cost`.
struct SimulatedTrials {
    bug: Bug,
    cost: Duration,
    now: Duration,
    open: Vec<(Duration, usize, bool)>,
    begun: BTreeMap<usize, u32>,
}

impl Trials for SimulatedTrials {
    fn elapsed(&self) -> Duration {
        self.now
    }

    fn is_interrupted(&self) -> bool {
        false
    }

    fn jobs(&self) -> usize {
        2
    }

    fn has_room(&mut self) -> bool {
        self.open.len() < 2
    }

    fn begin(&mut self, number: usize, draft: &Draft, purpose: Purpose) -> Result<(), Failure> {
        let text = draft.text("raftkv");
        let run = self.begun.entry(number).or_default();
        read(&text);
        self.open.push((self.now + self.cost, number, (self.bug)(&text, *run, purpose)));
        *run += 1;
        Ok(())
    }

    fn next(&mut self) -> Result<Option<(usize, Outcome)>, Failure> {
        let Some(at) = self.open.iter().position(|(end, ..)| *end <= self.now) else {
            self.now += SECOND;
            return Ok(None);
        };
        let (_, number, fails) = self.open.remove(at);
        let rate = Rate { runs: 1, failed: fails.into(), ..Rate::default() };
        Ok(Some((
            number,
            Outcome { rate, took: self.cost, example: fails.then(|| "run".into()), ..Outcome::default() },
        )))
    }

    fn cancel(&mut self, number: usize) {
        self.open.retain(|(_, other, _)| *other != number);
    }
}

impl Listener for () {
    fn log(&self, _: &str) {}
    fn show(&self, _: Duration, _: &str) {}
}

fn read(text: &str) -> Suite {
    suite::read("s.yaml", text.as_bytes(), &[], &suite::registry())
        .unwrap_or_else(|why| panic!("{why}\n{text}"))
}

fn with_steps(steps: &str) -> Suite {
    read(&format!(
        "version: 1\nname: s\nsystem: {{ use: raftkv, nodes: 5 }}\nworkload: {{ kind: register }}\nduration: 9s\n\
         checks: [linearizable]\nfaults: {{ steps: [{steps}] }}\n"
    ))
}

fn steps_of(suite: &Suite) -> String {
    suite.faults.iter().flat_map(|plan| &plan.steps).map(suite::write::step).collect::<Vec<_>>().join(", ")
}

fn recorded_faults(steps: &str) -> RecordedFaults {
    RecordedFaults { took: SECOND, ..RecordedFaults::from_suite(with_steps(steps)) }
}

/// The result after `limit` seconds at most, with the trials as they have ended.
fn shrunk(
    recorded_faults: &RecordedFaults,
    bug: Bug,
    cost: u32,
    limit: u32,
) -> (Result<Shrunk, Failure>, SimulatedTrials) {
    let mut trials = SimulatedTrials {
        bug,
        cost: cost * SECOND,
        now: Duration::ZERO,
        open: Vec::new(),
        begun: BTreeMap::new(),
    };
    (complete(shrink(recorded_faults, &mut trials, &(), Limits { time: limit * SECOND, runs: 20 })), trials)
}

/// Simulated trials advance their clock themselves, so polling is enough.
pub(crate) fn complete<T>(work: impl Future<Output = T>) -> T {
    let mut work = std::pin::pin!(work);
    std::iter::repeat_with(|| runs::workers::task::poll(work.as_mut())).flatten().next().unwrap()
}

const MANY_FAULTS: &str =
    "flap, wait: 1s, pause: { for: 2s }, partition, wait: vote, stop, kill: { for: 1ms }, campaign, flap";
/// A bug that needs a pause and a kill, and shows in three of four runs.
const PAUSE_AND_KILL: Bug = |text, run, _| text.contains("pause") && text.contains("kill") && run % 4 != 3;

#[test]
fn shrinking_leaves_the_faults_that_matter() {
    let result = shrunk(&recorded_faults(MANY_FAULTS), PAUSE_AND_KILL, 1, 3600).0.unwrap();
    let table: Vec<_> =
        result.without.iter().map(|row| (row.fault.as_str(), row.rate.failed, row.need)).collect();
    assert_eq!(table, [("pause: { for: 250ms }", 0, Need::Needed), ("kill: { for: 1ms }", 0, Need::Needed)]);
    assert_eq!((result.rate.failed, result.rate.runs, result.draft.suite.system.nodes), (15, 20, 3));
    assert!(result.is_complete);
    assert_eq!(
        shrunk(&recorded_faults("pause, flap"), PAUSE_AND_KILL, 1, 3600).0.unwrap_err().exit,
        Exit::Inconclusive
    );
    assert_eq!([1.0, 0.5, 0.2].map(clean_runs_to_refuse), [3, 6, 17]);
}

#[test]
fn a_bug_of_any_failover_is_shrunk_to_one_kill_of_the_leader_at_once() {
    let failover: Bug =
        |text, run, _| text.contains("kill: { target: leader") || (text.contains("crash-at") && run % 6 == 5);
    let recorded =
        recorded_faults("wait: 1s, crash-at: { target: all, point: sync log, how: kill }, wait: 1s");
    let result = shrunk(&recorded, failover, 4, 40).0.unwrap();
    assert!(
        steps_of(&result.draft.suite).contains("kill: { target: leader"),
        "{}",
        steps_of(&result.draft.suite)
    );
    assert_eq!(result.rate.failed, result.rate.runs);
}

#[test]
fn shrinking_never_ends_with_a_suite_that_failed_by_luck() {
    let luck: Bug = |text, _, purpose| purpose == Purpose::Search || text.contains("pause");
    let result = shrunk(&recorded_faults("pause"), luck, 1, 3600).0.unwrap();
    assert_eq!((result.rate.failed, result.without.len(), result.is_complete), (20, 1, false));
}

#[test]
fn the_limit_is_passed_by_one_run_at_most_and_the_result_is_always_measured() {
    for (cost, limit) in [(1, 0), (1, 7), (7, 180), (40, 180), (100, 180), (500, 180)] {
        let (result, trials) = shrunk(&recorded_faults(MANY_FAULTS), PAUSE_AND_KILL, cost, limit);
        assert!(trials.now <= (limit + cost) * SECOND, "{cost} {limit}: {:?}", trials.now);
        assert!(result.unwrap().rate.runs >= 2, "{cost} {limit}");
    }
}

#[test]
fn a_bold_guess_needs_no_run_of_the_whole_suite() {
    let last_alone: Bug = |text, _, _| text.contains("flap");
    let (result, trials) =
        shrunk(&recorded_faults("pause, kill, partition, stop, flap"), last_alone, 30, 180);
    assert_eq!((result.unwrap().draft.faults(), trials.begun.get(&0)), (1, None));
}

#[test]
fn a_rare_result_gets_turns_but_never_more_faults_than_the_run_had() {
    let rare: Bug = |text, run, _| text.contains("kill") && (text.contains("repeat") || run % 3 != 2);
    let given = recorded_faults("pause: { for: 1s }, flap: { for: 1s }, kill: { for: 1s }");
    assert_eq!(shrunk(&given, rare, 1, 3600).0.unwrap().draft.turns(), 1);
    let draft = shrunk(&RecordedFaults { turns_max: 4, ..given }, rare, 1, 3600).0.unwrap().draft;
    assert_eq!((draft.faults(), draft.turns(), draft.suite.duration()), (1, 3, 9 * SECOND));
}

#[test]
fn a_kill_that_never_hits_again_becomes_its_crash_point() {
    let target = Some(Param::Text("actor".to_owned()));
    let hits =
        vec![Hit { fault: "kill".to_owned(), target, point: "rename a".to_owned(), is_together: false }];
    let given = RecordedFaults {
        hits,
        ..recorded_faults("wait: write, wait: 1s, kill: { target: actor, for: 20ms }, wait: 1s")
    };
    let crash_at = "crash-at: { target: actor, point: \"rename a\", how: kill, side: after, down: 20ms }";
    assert_eq!(
        steps_of(&given.hits[0].in_suite(&given.start.suite).unwrap()),
        format!("wait: write, {crash_at}, wait: 2.02s")
    );
    let result = shrunk(&given, |text, _, _| text.contains("rename a"), 1, 3600).0.unwrap();
    assert_eq!(result.without[0].fault, crash_at);
}

#[test]
fn no_step_waits_for_a_fault_that_is_gone() {
    let suite = with_steps(
        "kill: { for: 2s }, wait: restart, wait: 1s, pause: { target: actor, for: 1s }, wait: elected, stop: { target: actor }",
    );
    assert_eq!(
        steps_of(&faults::without(&suite, &|at| at == 0)),
        "wait: 3s, wait: leader, pause: { target: actor, for: 1s }, wait: elected, stop: { target: actor }"
    );
    assert_eq!(
        steps_of(&faults::without(&suite, &|at| at < 2)),
        "wait: 3s, wait: leader, stop: { target: actor }"
    );
    assert_eq!(faults::without(&suite, &|_| true).duration(), 4 * SECOND);
}

#[test]
fn the_waits_of_missing_faults_are_joined_or_dropped() {
    let suite = with_steps(
        "wait: write, wait: 1s, wait: leader, wait: 2s, wait: write, wait: leader, wait: 50ms, kill: { target: actor, for: 1s }, \
         wait: restart, wait: write, wait: 1s, wait: write, wait: 1s",
    );
    let kill = "kill: { target: actor, for: 1s }, wait: restart";
    assert_eq!(
        steps_of(&waits::joined(&suite)),
        format!("wait: 3s, wait: write, wait: leader, wait: 50ms, {kill}, wait: 1s, wait: write, wait: 1s")
    );
    assert_eq!(steps_of(&waits::fewest(&suite)), format!("wait: leader, {kill}, wait: 2s"));
}

#[test]
fn no_fault_stays_that_the_last_measurement_shows_to_be_not_needed() {
    // The search sees the bug only with all faults, so the measurement is the first to know better.
    let kill: Bug = |text, _, purpose| {
        text.contains("kill")
            && (purpose == Purpose::Measure || (text.contains("pause") && text.contains("flap")))
    };
    let given = recorded_faults("pause: { for: 1ms }, flap, kill: { for: 1ms }");
    assert_eq!(shrunk(&given, kill, 1, 3600).0.unwrap().draft.faults(), 1);
    for limit in [12, 16, 20, 30, 40] {
        let result = shrunk(&given, kill, 1, limit).0.unwrap();
        assert!(
            result.without.iter().all(|row| row.need != Need::NotNeeded),
            "{limit}: {:?}",
            result.without
        );
    }
}

#[test]
fn a_fault_is_needed_only_if_the_numbers_say_so() {
    let rate = |failed, runs, undecided| Rate { failed, runs, undecided, ..Rate::default() };
    for (with, without, need) in [
        (rate(5, 5, 0), rate(0, 2, 0), Need::Needed),
        (rate(3, 3, 0), rate(0, 3, 0), Need::NotShown),
        (rate(2, 20, 0), rate(0, 20, 0), Need::NotShown),
        (rate(20, 20, 0), rate(0, 8, 8), Need::NotShown),
        (rate(0, 0, 0), rate(0, 0, 0), Need::NotShown),
        (rate(20, 20, 0), rate(1, 8, 0), Need::Helps),
        (rate(15, 20, 0), rate(2, 3, 0), Need::NotNeeded),
    ] {
        assert_eq!(Need::of(&with, &without), need, "{with} against {without}");
    }
}

#[test]
fn the_scenarios_of_the_catalogue_read_back_from_their_drafts() {
    let registry = suite::registry();
    let mut seen = 0;
    let folder = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../suites/questions")).unwrap();
    let mut files =
        Vec::from_iter(folder.map(|entry| entry.unwrap().path()).filter(|path| suite::is_yaml(path)));
    files.sort();
    let stride = testkit::quick_or_full(16, 1);
    for file in files.into_iter().step_by(stride) {
        let text = std::fs::read_to_string(&file).unwrap();
        let cells = suite::read_file("", text.as_bytes(), &[], &registry).unwrap().suites;
        for mut cell in cells.into_iter().filter(|cell| cell.script.is_some()) {
            cell.expect = suite::Expect::Safe;
            let written = Draft::new(cell.clone(), &text).unwrap().text(&cell.system.system);
            let again = suite::read("", written.as_bytes(), &[], &registry);
            let mut again = again.unwrap_or_else(|why| panic!("{}: {why}", file.display()));
            for script in [&mut cell, &mut again].into_iter().filter_map(|suite| suite.script.as_mut()) {
                script.walk_mut(&mut |step| (step.line, step.text) = (0, String::new()));
            }
            assert!(
                (again.script, again.system, again.workload) == (cell.script, cell.system, cell.workload),
                "{written}"
            );
            seen += 1;
        }
    }
    assert!(seen > 100 / stride, "{seen}");
}

#[test]
fn the_run_of_a_portable_scenario_is_refused_for_what_it_is() {
    let text = include_str!("../../../suites/black-box/one-of-three-down.yaml");
    let suite = suite::read("", text.as_bytes(), &[], &suite::registry()).unwrap();
    let refusal = Draft::new(suite, text).unwrap_err();
    assert!(refusal.exit == Exit::Usage && refusal.message.contains("a portable scenario"), "{refusal:?}");
}
