//! The decisions of a hunt. Each test is deterministic, because nothing in it reads a real clock.

use std::cell::RefCell;
use std::path::Path;

use episodes::options::SearchOptions;
use episodes::subject::Subject;
use runs::part::Part;
use runs::run_pool::RunPool;
use runs::workers::Capacity;
use tempfile::TempDir;
use util::exit::Exit;

use super::store::{Bug, POINTS};
use super::*;
use crate::accepted::Accepted;
use crate::finding::Finding;
use crate::found::KeptSuite;
use crate::lifecycle::FailureRate;
use crate::search::Search;
use crate::summary::{Summary, sum};

const SECOND: Duration = Duration::from_secs(1);
const STORE_FILE: &str = "name: kv\nstart: ./kv {name}\nleader: { get: /status, has: leader }\nstatus: { get: /status, term: /term }\n\
    client:\n  port: 80\n  read: { get: \"/{key}\", missing: 404 }\n  write: { put: \"/{key}\", body: \"{value}\" }\n  \
    limits: { value-size: 0 }\n";
const CORRECT: Store = Store {
    start: SECOND,
    failover: Some(SECOND),
    recovery: SECOND,
    hangs_in: None,
    load: 0.2,
    bugs: Vec::new(),
};

fn with_bugs(bugs: &[Bug]) -> Store {
    Store { bugs: bugs.to_vec(), ..CORRECT }
}

/// The command line of a hunt.
struct Options {
    seconds: u32,
    capacity: Capacity,
    keeps_going: bool,
    accepted: &'static str,
    kept_suites: usize,
    with: &'static [&'static str],
    interrupted_at: Duration,
}

fn keep_going(seconds: u32) -> Options {
    Options {
        seconds,
        capacity: Capacity::fixed(4),
        keeps_going: true,
        accepted: "",
        kept_suites: 0,
        with: &[],
        interrupted_at: Duration::MAX,
    }
}

fn until_first_finding(seconds: u32) -> Options {
    Options { keeps_going: false, ..keep_going(seconds) }
}

struct Hunted {
    summary: Summary,
    simulation: Simulation,
    notes: Vec<String>,
    steps: Vec<String>,
    out: TempDir,
}

fn hunt(store: Store, options: Options) -> Hunted {
    let out = tempfile::tempdir().unwrap();
    let file = suite::read_store_file("kv.yaml", STORE_FILE.as_bytes(), Path::new("/")).unwrap();
    let mut subject = Subject::from_store(
        "kv.yaml",
        &[],
        &suite::with_store(suite::registry(), "kv.yaml", file.description),
    )
    .unwrap();
    subject.include(&Vec::from_iter(options.with.iter().map(|name| name.parse().unwrap()))).unwrap();
    std::fs::write(out.path().join("accepted.txt"), options.accepted).unwrap();
    let accepted = Accepted::read(out.path()).unwrap();
    let kept = |number| KeptSuite::new(format!("kept-{number}.yaml"), subject.suite().clone(), String::new());
    let (notes, mut steps) = (RefCell::new(Vec::new()), Vec::new());
    let search = Search {
        subject: &subject,
        options: &SearchOptions::TUNED,
        name: "kv",
        speed: None,
        cache: None,
        pool: &RunPool {
            runner: Default::default(),
            out: out.path().to_owned(),
            jobs: 1,
            version: String::new(),
        },
        limit: options.seconds * SECOND,
        seed: 1,
        part: Part::WHOLE,
        episodes_max: None,
        kept: &Vec::from_iter((0..options.kept_suites).map(kept)),
        left_out: Default::default(),
        keep_in: Some(out.path().join("found")),
        keep_going: options.keeps_going.then_some(&accepted),
        coverage: Default::default(),
        capacity: options.capacity,
        reduces_findings: true,
        covers_functions: false,
        language: suite::Language::En,
        note: &|note| notes.borrow_mut().push(note.to_owned()),
    };
    let mut simulation = Simulation {
        store,
        out: out.path().to_owned(),
        now: Duration::ZERO,
        interrupted_at: options.interrupted_at,
        running: BTreeMap::new(),
        ended: Vec::new(),
        busy: Vec::new(),
    };
    let summary = search.run(&mut simulation, None, |_, step| steps.extend(step)).unwrap();
    assert!(summary.seconds <= (1.07 * f64::from(options.seconds)).max(61.0), "{} s", summary.seconds);
    assert!(simulation.running.values().all(|cluster| cluster.control == Control::Kill));
    Hunted { summary, simulation, notes: notes.take(), steps, out }
}

impl Hunted {
    #[track_caller]
    fn assert_percent(&self, strategy: &str, expected: std::ops::RangeInclusive<u64>) {
        let seconds = &self.summary.worker_seconds;
        assert!(
            expected.contains(&(100 * seconds.get(strategy).unwrap_or(&0) / sum(seconds))),
            "{strategy}: {seconds:?}"
        );
    }

    fn ids(&self) -> Vec<String> {
        self.summary.all_findings().map(Finding::id).collect()
    }

    fn highest_speed(&self) -> u32 {
        self.simulation.ended.iter().map(|cluster| cluster.plan.suite.system.speed).max().unwrap()
    }

    fn run_directories(&self) -> usize {
        self.out
            .path()
            .join("hunt")
            .read_dir()
            .unwrap()
            .filter(|entry| entry.as_ref().unwrap().file_type().unwrap().is_dir())
            .count()
    }
}

#[test]
fn each_strategy_gets_its_share_of_the_seconds_and_a_pass_leaves_no_run() {
    let hunted = hunt(CORRECT, keep_going(240));
    assert_eq!((hunted.summary.exit(), hunted.run_directories()), (Exit::AsExpected, 0));
    hunted.assert_percent("rounds", 35..=45);
    hunted.assert_percent("overlaps", 55..=65);
    hunted.assert_percent("calibration", 0..=2);
    assert_eq!(hunted.summary.coverage.share_of_points(), (POINTS.len(), POINTS.len()));
    let overlaps = &hunted.summary.coverage.overlaps;
    assert!(overlaps.share().0 > 0 && overlaps.unseen().is_empty(), "{overlaps:?}");
}

#[test]
fn frequent_findings_get_a_fifth_and_no_worker_waits() {
    let sometimes = |bug| Bug { is_in: |_, run| run.is_multiple_of(3), ..bug };
    let bugs =
        [Bug::new("linearizable", &["power-failure"]), Bug::new("election-safety", &["kill", "network"])];
    let hunted = hunt(with_bugs(&bugs.map(sometimes)), keep_going(180));
    assert_eq!(hunted.ids().len(), 2, "{:?}", hunted.ids());
    hunted.assert_percent("findings", 15..=25);
    assert!(hunted.simulation.busy[10..340].iter().all(|busy| *busy == 4), "{:?}", hunted.simulation.busy);
    assert!(hunted.run_directories() <= 2);
}

#[test]
fn the_only_finding_gets_all_workers_and_is_reduced_rated_and_kept() {
    let hunted =
        hunt(with_bugs(&[Bug::new("linearizable", &["network", "power-failure"])]), until_first_finding(600));
    let [finding] = &hunted.summary.findings[..] else { panic!("{:?}", hunted.ids()) };
    assert_eq!(finding.id(), "wrong-value+network+power-failure");
    assert!(
        matches!(finding.rate, Some(FailureRate { failed, runs }) if failed == runs && runs >= 5),
        "{:?}",
        finding.rate
    );
    assert!(Path::new(finding.file.as_ref().unwrap()).is_file() && finding.directory().is_dir());
    assert!(hunted.summary.seconds < finding.after_seconds + 135.0);
    assert!(
        hunted.steps.iter().any(|step| step.starts_with("reducing for up to ") && step.contains("trying"))
    );
}

#[test]
fn a_bug_at_a_crash_point_is_reduced_to_that_point_and_credited_to_its_strategy() {
    let hunted =
        hunt(with_bugs(&[Bug::new("election-safety", &["rename snap.tmp"])]), until_first_finding(600));
    let cause = hunted.summary.findings[0].cause.as_ref().unwrap();
    assert_eq!(cause.suspects, ["rename snap.tmp"]);
    assert_eq!(cause.found_by.as_deref(), Some("overlaps"));
}

#[test]
fn an_accepted_violation_before_any_fault_hides_no_later_one() {
    let bugs = [Bug::new("linearizable", &[]), Bug::new("election-safety", &["power-failure"])];
    let hunted =
        hunt(with_bugs(&bugs), Options { accepted: "wrong-value+no-fault: known\n", ..keep_going(120) });
    assert_eq!(hunted.ids(), ["election-safety", "wrong-value+no-fault"]);
    assert_eq!((hunted.summary.findings.len(), hunted.summary.exit()), (1, Exit::Differs));
}

#[test]
fn a_wrong_read_that_needs_no_fault_does_not_hide_a_lost_write() {
    for check in ["stale-read", "linearizable"] {
        let bugs = [Bug::new(check, &[]), Bug::new("lost-commits", &["power-failure"])];
        let hunted =
            hunt(with_bugs(&bugs), Options { accepted: "wrong-value+no-fault: known\n", ..keep_going(120) });
        assert_eq!(hunted.ids(), ["wrong-value+power-failure", "wrong-value+no-fault"], "{check}");
        assert!(hunted.summary.findings[0].has_lost_data());
    }
}

#[test]
fn a_stale_read_never_takes_the_place_of_a_lost_write() {
    // Only the first episodes lose a write, and the runs of the reducer show a stale read after any kill.
    let loss = Bug { is_in: |_, run| run == 0, ..Bug::new("lost-commits", &["kill"]) };
    let stale = Bug { is_in: |_, run| run > 5, ..Bug::new("stale-read", &["kill"]) };
    let hunted = hunt(with_bugs(&[loss, stale]), until_first_finding(120));
    assert!(hunted.summary.findings[0].has_lost_data());
    assert!(
        hunted.simulation.ended.iter().any(|run| run
            .recording
            .violations
            .iter()
            .any(|check| check.name == "stale-read"))
    );
}

#[test]
fn an_outage_counts_only_if_it_comes_back_also_beside_a_known_violation() {
    let known = Bug::new("election-safety", &[]);
    // The first drawn episode has the outage. Its repetitions do not confirm one.
    let once = Bug {
        is_in: |plan, _| plan.seed == 1 && plan.suite.audit.is_some() && plan.demands.confirmed_outage,
        ..Bug::new("recovers", &[])
    };
    let hunted =
        hunt(with_bugs(&[known, once]), Options { accepted: "election-safety: known\n", ..keep_going(120) });
    assert_eq!((hunted.summary.findings.len(), sum(&hunted.summary.undecided)), (0, 1));
    let always = hunt(with_bugs(&[Bug::new("recovers", &["kill"])]), until_first_finding(120));
    assert!(always.ids()[0].starts_with("recovers+kill"), "{:?}", always.ids());
}

#[test]
fn a_violation_that_only_the_speed_causes_is_no_finding_and_the_search_goes_on_at_1x() {
    for needs in [&[][..], &["kill"]] {
        for options in [keep_going(600), until_first_finding(600)] {
            let bug = Bug { is_in: |plan, _| plan.suite.system.speed > 1, ..Bug::new("linearizable", needs) };
            let hunted = hunt(Store { failover: Some(6 * SECOND), ..with_bugs(&[bug]) }, options);
            assert_eq!((hunted.ids(), hunted.summary.exit()), (Vec::new(), Exit::AsExpected), "{needs:?}");
            assert!(hunted.summary.remarks.concat().contains("went on at 1x"));
            assert_eq!(hunted.summary.coverage.calibration.unwrap().speed, 1);
        }
    }
}

#[test]
fn every_finding_of_a_faster_run_is_tried_at_1x_before_it_is_reduced() {
    let bugs =
        [Bug::new("linearizable", &["power-failure"]), Bug::new("election-safety", &["kill", "network"])];
    let hunted = hunt(Store { failover: Some(6 * SECOND), ..with_bugs(&bugs) }, keep_going(200));
    assert!(hunted.highest_speed() > 1 && hunted.ids().len() >= 2, "{:?}", hunted.ids());
    for finding in hunted.summary.all_findings() {
        assert!(finding.true_speed.as_ref().is_none_or(|at_1x| at_1x.failed > 0), "{finding:?}");
    }
}

#[test]
fn the_findings_of_a_hunt_that_keeps_going_get_short_suites_that_fail() {
    let bugs =
        [Bug::new("linearizable", &["power-failure"]), Bug::new("election-safety", &["network", "pause"])];
    let hunted = hunt(with_bugs(&bugs), keep_going(240));
    assert_eq!(hunted.ids().len(), 2, "{:?}", hunted.ids());
    for Finding { steps, rate, suite, .. } in hunted.summary.all_findings() {
        let mostly_fails = rate.is_some_and(|rate| 2 * rate.failed >= rate.runs);
        assert!(matches!(steps, Some(1..=10)) && mostly_fails, "{steps:?} {rate:?}\n{suite}");
    }
}

#[test]
fn a_suite_of_more_than_ten_steps_is_printed_as_its_path() {
    let mut summary =
        hunt(with_bugs(&[Bug::new("linearizable", &["kill"])]), until_first_finding(120)).summary;
    let text = |summary: &Summary| summary.text(crate::text::Detail::Short, suite::Language::En);
    assert!(text(&summary).contains("  steps:\n"), "{}", text(&summary));
    summary.findings[0].steps = Some(11);
    let path = format!("Its suite has 11 steps: {}", summary.findings[0].file.as_ref().unwrap());
    assert!(text(&summary).contains(&path) && !text(&summary).contains("  steps:\n"));
}

#[test]
fn clocks_are_sped_up_only_if_more_clusters_do_not_help() {
    let speed = |load, capacity, seconds| {
        hunt(Store { load, ..CORRECT }, Options { capacity, ..keep_going(seconds) }).highest_speed()
    };
    assert_eq!(speed(0.3, Capacity::filling(1, 2), 110), 1);
    assert_eq!(speed(0.1, Capacity::fixed(1), 110), 2, "the processors are idle");
    assert_eq!(speed(0.3, Capacity::filling(1, 2), 20), 2, "an episode at 1x would take all the time");
}

#[test]
fn a_store_that_starts_slowly_gets_its_faults_early_and_many_in_each_cluster() {
    let hunted = hunt(Store { start: 20 * SECOND, recovery: 20 * SECOND, ..CORRECT }, keep_going(240));
    let runs = &hunted.simulation.ended;
    let first_episode = runs.iter().filter(|run| run.plan.suite.audit.is_some()).map(|run| run.began).min();
    assert!(first_episode.unwrap() < 25 * SECOND);
    assert!(
        runs.iter().any(|run| run.began.is_zero() && run.recording.faults.len() > 1),
        "the first cluster only measured"
    );
    assert!(runs.iter().any(|run| run.recording.faults.len() > 30));
    assert_eq!((hunted.summary.exit(), &hunted.summary.unfinished_work[..]), (Exit::AsExpected, &[][..]));
}

#[test]
fn a_time_that_cannot_suffice_is_named_with_one_that_does() {
    let store = Store { start: 20 * SECOND, ..CORRECT };
    let options = |seconds| Options { capacity: Capacity::fixed(1), ..keep_going(seconds) };
    let short = hunt(store.clone(), options(40));
    let warning = short.notes.iter().find(|note| note.contains("needs 20s to start")).unwrap();
    assert_eq!(short.summary.exit(), Exit::Vacuous);
    assert!(
        short.summary.remarks.iter().any(|remark| warning.ends_with(remark)),
        "{:?}",
        short.summary.remarks
    );
    let named = units::duration(warning.rsplit(' ').next().unwrap()).unwrap();
    let long = hunt(store, options((named / 1_000_000_000) as u32));
    assert_eq!((long.summary.exit(), long.notes.concat().contains("too short")), (Exit::AsExpected, false));
}

#[test]
fn an_episode_that_the_time_ends_is_healed_and_counts() {
    // The time may also end between two episodes, so one hunt is not enough.
    let cut_short = [16, 18, 20].map(|seconds| {
        let hunted = hunt(CORRECT, keep_going(seconds));
        let runs = &hunted.simulation.ended;
        assert_eq!(
            runs.iter().filter(|run| !run.recording.faults.is_empty()).count() as u64,
            hunted.summary.episodes
        );
        runs.iter().any(|run| run.control == Control::EndFaults && !run.pending.is_empty())
    });
    assert!(cut_short.contains(&true));
}

#[test]
fn an_outage_that_outlasts_the_hunt_is_no_pass_in_any_phase() {
    let hanging_in = |phase| Store { hangs_in: Some(phase), ..CORRECT };
    for store in
        [Store { recovery: FOR_EVER, ..CORRECT }, hanging_in(Phase::WarmUp), hanging_in(Phase::FinalReads)]
    {
        let hunted = hunt(store.clone(), keep_going(30));
        assert_eq!(hunted.summary.exit(), Exit::Inconclusive, "{:?}", store.hangs_in);
        assert_eq!(hunted.run_directories(), hunted.summary.unfinished_runs.len());
    }
}

#[test]
fn a_store_without_a_failover_does_not_keep_the_search_waiting() {
    let hunted = hunt(Store { failover: None, load: 0.05, ..CORRECT }, keep_going(120));
    let episodes = hunted.simulation.ended.iter().filter(|run| run.plan.suite.audit.is_some());
    assert!(episodes.map(|run| run.began).min().unwrap() <= 40 * SECOND);
}

#[test]
fn kept_suites_and_requested_faults_get_half_of_the_time() {
    hunt(CORRECT, Options { kept_suites: 8, ..until_first_finding(40) }).assert_percent("retests", 30..=55);
    hunt(CORRECT, Options { with: &["bit-rot"], ..keep_going(60) })
        .assert_percent("requested-faults", 35..=55);
}

#[test]
fn each_kept_suite_runs_although_a_finding_has_ended_the_search() {
    let options = Options { kept_suites: 8, ..until_first_finding(600) };
    let hunted = hunt(with_bugs(&[Bug::new("linearizable", &["kill"])]), options);
    assert!(!hunted.summary.findings.is_empty());
    assert!(
        !hunted.summary.kept_suites.text("ran").contains("ended first"),
        "{:?}",
        hunted.summary.kept_suites
    );
}

#[test]
fn ctrl_c_ends_the_work_on_a_finding_and_keeps_it() {
    let options = Options { interrupted_at: 10 * SECOND, ..until_first_finding(600) };
    let hunted = hunt(with_bugs(&[Bug::new("linearizable", &["kill"])]), options);
    assert!(hunted.summary.interrupted && hunted.summary.seconds <= 11.0);
    assert!(hunted.summary.findings[0].directory().is_dir());
}
