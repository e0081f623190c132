//! Adds up the results of hunts, and checks their verdicts.

use std::path::Path;

use episodes::exercised::{ExercisedTotals, Needs, Skipped, calls_needed};
use episodes::subject::Subject;
use runs::part::Part;
use suite::Language;
use util::exit::{Exit, Failure};

use super::finding::Finding;
use super::lifecycle::record::Record;
use super::results::{self, ResultFile, StoredResult};
use super::summary::Summary;
use super::true_speed::TrueSpeed;
use crate::text::Detail;

fn etcd() -> Subject {
    Subject::from_store("etcd", &[], &suite::registry()).unwrap()
}

#[test]
fn a_moment_is_unreached_only_if_no_part_reached_it() {
    let part = |part, install| Summary {
        parts: vec![(part, 3)],
        episodes: 4,
        reached: [("install".to_owned(), install), ("truncate".to_owned(), 0)].into(),
        ..Summary::default()
    };
    let mut all = part(1, 0);
    all.add(part(3, 1));
    assert!(
        all.text(Detail::All, Language::En)
            .starts_with("Never reached in 8 episodes:\n  no log was truncated\n\n"),
        "{}",
        all.text(Detail::Short, Language::En)
    );
    all.undecided.insert("busy".to_owned(), 3);
    assert_eq!((all.exit(), Summary::default().exit()), (Exit::Inconclusive, Exit::Vacuous));
}

/// A hunt that has earned its pass.
pub(super) fn clean(seed: u64) -> Summary {
    let needs = Needs { calls: 400, ..etcd().needs() };
    Summary {
        subject: "etcd".to_owned(),
        parts: vec![(1, 1)],
        seed: Some(seed),
        episodes: 4,
        faults: [("kill".to_owned(), 9)].into(),
        exercised: Some(ExercisedTotals {
            counting: 4,
            calls: 2000,
            leader_changes: Some(5),
            needs,
            ..ExercisedTotals::default()
        }),
        ..Summary::default()
    }
}

fn failed(subject: &str, directory: &str) -> Summary {
    let finding = Finding {
        violated: vec![("linearizable".to_owned(), "a read saw an old value".to_owned())],
        seed: 1,
        after_seconds: 1.0,
        directory: directory.to_owned(),
        ..Finding::default()
    };
    Summary { subject: subject.to_owned(), findings: vec![finding], ..clean(1) }
}

pub(super) fn save(folder: &Path, summary: &Summary) -> ResultFile {
    let mut file = ResultFile::begin(folder, &summary.subject, Part::WHOLE, 1);
    file.write(summary);
    file
}

pub(super) fn merged(folder: &Path) -> Summary {
    merge(&results::read_all(results::in_folder(folder)))
}

fn merge(results: &[StoredResult]) -> Summary {
    super::merge::merge(results, &Record::of(results, &[])).unwrap()
}

#[test]
fn a_hunt_that_tested_too_little_says_why_and_does_not_pass() {
    let falls_short = |reduce: &dyn Fn(&mut ExercisedTotals), words: &str| {
        let mut summary = clean(1);
        reduce(summary.exercised.as_mut().unwrap());
        assert_eq!(summary.exit(), Exit::Vacuous, "{words}");
        assert!(
            summary.text(Detail::Short, Language::En).contains(words),
            "{}",
            summary.text(Detail::Short, Language::En)
        );
    };
    assert!(
        clean(1)
            .text(Detail::Short, Language::En)
            .ends_with("; 5 leader changes, 0 restarts\nPASS  no violation found\n")
    );
    assert_eq!(clean(1).exit(), Exit::AsExpected);
    let reads = r#"{ "read": { "all": { "ok": 3, "calls": 100 }, "calm": { "ok": 1, "calls": 30 } } }"#;
    falls_short(
        &|exercised| exercised.call_success = serde_json::from_str(reads).unwrap(),
        "97 of 100 `read` calls",
    );
    falls_short(&|exercised| exercised.counting = 2, "2 episodes tested the store, and a pass needs 3");
    falls_short(&|exercised| exercised.calls = 320, "The store answered 320 calls");
    falls_short(&|exercised| exercised.leader_changes = Some(0), "The leader never changed");
    falls_short(
        &|exercised| exercised.vacuous.extend([("no fault was injected".to_owned(), 13)]),
        "13 of 17 episodes tested nothing",
    );
    let never_a_clock = |exercised: &mut ExercisedTotals| {
        exercised.needs.faults.insert("clock".to_owned());
        exercised.skipped.insert("clock".to_owned(), Skipped { count: 8, why: "no way".to_owned() });
    };
    falls_short(&never_a_clock, "`clock` was skipped all 8 times: no way");
    assert_eq!(
        [Some(10.0), Some(400.0), None].map(|rate| calls_needed(rate, 12_000_000_000)),
        [15, 100, 100]
    );
}

#[test]
fn a_merge_passes_only_if_every_part_has_passed_on_one_build() {
    let part = |index, change: &dyn Fn(&mut Summary)| {
        let mut summary =
            Summary { parts: vec![(index, 2)], fingerprint: Some("0000000a".to_owned()), ..clean(1) };
        change(&mut summary);
        StoredResult::new(format!("hunt-{index}-of-2.json").into(), summary)
    };
    type Change<'a> = &'a dyn Fn(&mut Summary);
    let rows: [(Change<'_>, Exit); 10] = [
        (&|_| (), Exit::AsExpected),
        (&|old| (old.exercised, old.fingerprint) = (None, None), Exit::AsExpected),
        (&|short| short.exercised.as_mut().unwrap().counting = 2, Exit::Vacuous),
        (&|busy| busy.undecided.extend([("busy".to_owned(), 2)]), Exit::Inconclusive),
        (&|untraced| untraced.has_failure_after_eintr = true, Exit::Inconclusive),
        (&|killed| (killed.unfinished, killed.interrupted) = (true, true), Exit::Inconclusive),
        (&|stopped| stopped.interrupted = true, Exit::Interrupted),
        (&|other| other.fingerprint = Some("0000000b".to_owned()), Exit::Usage),
        (&|misnumbered| misnumbered.parts = vec![(1, 2)], Exit::Inconclusive),
        (&|found| found.findings = failed("etcd", "x").findings, Exit::Differs),
    ];
    for (row, (change, exit)) in rows.into_iter().enumerate() {
        let all = merge(&[part(1, &|_| ()), part(2, change)]);
        assert_eq!(all.exit(), exit, "row {row}: {}", all.text(Detail::Short, Language::En));
        assert_eq!(all.verdict(Language::En).0 == "PASS", exit == Exit::AsExpected, "row {row}");
    }
}

#[test]
fn a_hunt_with_leader_changes_does_not_deny_its_elections() {
    let reached = [("campaign".to_owned(), 0)].into();
    let mut summary = Summary { reached, ..clean(1) };
    assert!(summary.text(Detail::All, Language::En).contains("the moment `campaign` could not be observed"));
    summary.exercised.as_mut().unwrap().leader_changes = Some(0);
    assert!(summary.text(Detail::All, Language::En).contains("no node stood for election"));
}

#[test]
fn a_later_hunt_hides_no_finding_and_says_how_to_remove_it() {
    for subject in ["etcd", "etcd+reads=local"] {
        let folder = tempfile::tempdir().unwrap();
        let first = failed(subject, "elsewhere/hunt/run-1");
        let mut file = save(folder.path(), &first);
        save(folder.path(), &clean(1));
        file.write(&Summary { calls: 7, ..first.clone() });
        std::fs::create_dir_all(folder.path().join("hunt/run-1")).unwrap();

        let all = merged(folder.path());
        let earlier = folder.path().join("hunt-1-of-1.earlier-1.json");
        assert_eq!(StoredResult::read(&earlier).unwrap().summary.calls, 7);
        assert_eq!((all.exit(), all.subject.as_str()), (Exit::Differs, "etcd"));
        for command in
            [format!("rm {}", earlier.display()), format!("shrink {}/hunt/run-1", folder.path().display())]
        {
            assert!(
                all.text(Detail::Short, Language::En).contains(&command),
                "{}",
                all.text(Detail::Short, Language::En)
            );
        }
        std::fs::remove_file(earlier).unwrap();
        assert_eq!(merged(folder.path()).exit(), Exit::AsExpected);
    }
}

#[test]
fn earlier_hunts_add_their_episodes_and_do_not_spoil_a_pass() {
    let folder = tempfile::tempdir().unwrap();
    let undecided = Summary { undecided: [("busy".to_owned(), 4)].into(), ..clean(2) };
    for summary in [Summary { interrupted: true, ..clean(1) }, undecided, clean(3)] {
        save(folder.path(), &summary);
    }
    let all = merged(folder.path());
    assert_eq!((all.exit(), all.episodes, all.parts), (Exit::AsExpected, 8, vec![(1, 1)]));
}

#[test]
fn a_part_that_is_there_twice_counts_once_with_all_its_findings() {
    let stored = |folder: &str, run| {
        StoredResult::new(Path::new(folder).join("hunt-1-of-1.json"), failed("etcd", run))
    };
    let copies = [stored("a", "x"), stored("b", "x"), stored("c", "y")];
    let all = merge(&copies);
    assert_eq!((all.episodes, all.findings.len(), all.faults["kill"]), (4, 2, 9));
}

#[test]
fn a_finding_that_does_not_come_again_at_the_true_speed_stays_a_finding() {
    let mut summary = failed("etcd", "x");
    summary.findings[0].true_speed = Some(TrueSpeed { found_at: 5, runs: 5, failed: 0 });
    assert!(
        summary
            .text(Detail::Short, Language::En)
            .contains("did not come again in 5 runs. It may be an effect of the speed")
    );
    assert_eq!(summary.exit(), Exit::Differs);
}

#[test]
fn a_killed_hunt_never_merges_into_a_pass_and_neither_does_one_that_could_not_run() {
    let folder = tempfile::tempdir().unwrap();
    save(folder.path(), &clean(1));
    let mut running = ResultFile::begin(folder.path(), "etcd", Part::WHOLE, 2);
    assert_eq!(merged(folder.path()).exit(), Exit::Inconclusive);
    running.write(&Summary { unfinished: true, interrupted: true, ..clean(2) });
    assert_eq!(merged(folder.path()).exit(), Exit::Inconclusive);
    running.write(&Summary { unfinished: true, interrupted: true, ..failed("etcd", "x") });
    assert_eq!(merged(folder.path()).exit(), Exit::Differs);
    running.fail(&Failure::usage("the store does not start"));
    assert_eq!(merged(folder.path()).exit(), Exit::Inconclusive);
    assert!(
        merged(folder.path())
            .text(Detail::Short, Language::En)
            .contains("the hunt could not run: the store does not start")
    );
    // On a full disk, a hunt can rename the result before it, and can write none.
    std::fs::remove_file(folder.path().join("hunt-1-of-1.json")).unwrap();
    assert_eq!(merged(folder.path()).missing, ["1/1"]);

    ResultFile::begin(folder.path(), "etcd", Part::WHOLE, 3);
    save(folder.path(), &clean(4));
    assert_eq!(merged(folder.path()).exit(), Exit::AsExpected, "a later hunt has come to its end");
}
