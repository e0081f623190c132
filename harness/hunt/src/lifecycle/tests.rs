//! The life of a finding, as tables of commands. No cluster is started.

use std::path::{Path, PathBuf};
use std::time::Duration;

use episodes::subject::Subject;
use judge::{Exercised, Item, Omission, Required};
use suite::{Language, NotTested};
use util::exit::Exit;

use super::observation::{FindingRef, Observed, Substitute};
use super::record::Record;
use super::review::Outcome;
use super::*;
use crate::found::{self, Header, KeptSuite};
use crate::keep_going_tests::finding;
use crate::results::{self, StoredResult};
use crate::summary::Summary;
use crate::tests::{clean, merged, save};
use crate::text::known_findings;

const ID: &str = "wrong-value+kill";
/// A fix then needs 3 passes.
const RATE: FailureRate = FailureRate { failed: 5, runs: 5 };

fn at(seconds: usize) -> Timestamp {
    Timestamp::default().after(Duration::from_secs(1 + seconds as u64))
}

fn result(letter: char) -> Observed {
    let run = Exercised { checks: [("linearizable".to_owned(), true)].into(), ..Exercised::default() };
    let pass = |substitute| Observed::Passed {
        evidence: run.covers(&Required::verdict()).unwrap(),
        milliseconds: 2000,
        substitute,
    };
    let point = |reason| Observed::NoEvidence {
        omission: Omission { item: Item::CrashPoint("sync log".to_owned()), reason },
        substitute: None,
    };
    match letter {
        'R' => Observed::Reported,
        'C' => Observed::CameBack { found_as: ID.to_owned(), count: 1 },
        'S' => Observed::Reproduced,
        'f' => Observed::Failed { substitute: None },
        'p' => pass(None),
        '1' | '2' => pass(Some(Substitute { name: letter.to_string(), of: 2 })),
        'u' => point(NotTested::NotReached { what: "the crash point `sync log`".to_owned() }),
        'm' => point(NotTested::NoEffect { why: "it was missed".to_owned() }),
        '?' => Observed::NoEvidence {
            omission: run.covers(&Required::any_fault()).unwrap_err(),
            substitute: None,
        },
        '-' => Observed::NotRun,
        'F' => Observed::Declared { state: FindingState::Fixed },
        'B' => Observed::Declared { state: FindingState::BackAgain },
        _ => panic!("no observation is written as {letter}"),
    }
}

/// Each word is a command: its store, a colon, and a letter of [`result`] for each observation. The store `_` is unknown, and a `!`
/// at the end says that `accepted.txt` lists the finding.
fn observations(commands: &str) -> Vec<Observation> {
    let mut all = Vec::new();
    for (number, command) in commands.split(' ').enumerate() {
        let (store, letters) = command.split_once(':').unwrap();
        let finding = FindingRef {
            subject: "etcd".to_owned(),
            id: ID.to_owned(),
            suite: Some(format!("found/etcd/{ID}.yaml")),
            rate: Some(RATE),
            rerun: Some("raftcheck run it.yaml".to_owned()),
            is_accepted: letters.ends_with('!'),
            ..FindingRef::default()
        };
        for (run, letter) in letters.trim_end_matches('!').chars().enumerate() {
            all.push(Observation {
                finding: finding.clone(),
                store: (store != "_").then(|| store.repeat(8)),
                command: at(number),
                time: at(number),
                run: Some(format!("suite/{number}-{run}")),
                result: result(letter),
            });
        }
    }
    all
}

fn review_of(all: Vec<Observation>) -> Review {
    let record = Record::new(all);
    state::reviews(&record.about("etcd", ID)).remove(0)
}

#[test]
fn the_state_follows_from_the_observations() {
    use FindingState::*;
    use Outcome::*;
    for (why, commands, state, outcome) in [
        ("found", "a:R", New, CameBack),
        ("shrunk", "a:R a:S a:S", New, CameBack),
        ("found again", "a:R a:fC", StillFailing, CameBack),
        ("a fix that does not work", "a:R b:ppfC", StillFailing, CameBack),
        ("enough passes", "a:R b:ppp", Fixed, Gone),
        ("too few passes", "a:R b:pp", NotReproduced, Gone),
        ("passes add up", "a:R b:p b:p b:p", Fixed, Gone),
        ("also with another store in between", "a:R b:pp c:p b:p", Fixed, Gone),
        ("but not those of different stores", "a:R b:pp c:pp", NotReproduced, Gone),
        ("an unchanged store", "a:R a:pppppp", NotReproduced, NotSeen),
        ("an unknown store", "_:R b:pppppp", NotReproduced, NotSeen),
        ("until it fails on a known one", "_:R a:fC b:ppp", Fixed, Gone),
        ("luck on a store whose fix has failed", "a:R b:fC b:pppppp", NotReproduced, NotSeen),
        ("a replay has shown that too", "a:R b:S b:pppppp", NotReproduced, NotSeen),
        ("a failure in the command of the passes", "a:R b:ppppC", StillFailing, CameBack),
        ("runs without a fault", "a:R b:?????", NotReproduced, NotSeen),
        ("such runs do not spoil the passes", "a:R b:p?p?p", Fixed, Gone),
        ("another failure may hide it", "a:R b:pppf", NotReproduced, NotSeen),
        ("a point that is gone", "a:R b:uuu", NotReproduced, NotSeen),
        ("passes at all substitutes", "a:R b:u121", Fixed, Gone),
        ("a substitute that had no turn", "a:R b:u111", NotReproduced, NotSeen),
        ("a point that was only missed", "a:R b:u121m", NotReproduced, NotSeen),
        ("a point that is only rare", "a:R b:u121p", NotReproduced, Gone),
        ("one pass on a later store", "a:R b:ppp c:p", NotReproduced, Gone),
        ("a later store earns it too", "a:R b:ppp c:p c:pp", Fixed, Gone),
        ("the store of the fix keeps it", "a:R b:ppp c:p b:-", Fixed, Gone),
        ("a later store that the suite cannot test", "a:R b:ppp c:??", NotReproduced, Gone),
        ("a command that does not run the suite", "a:R b:ppp c:-", NotReproduced, Gone),
        ("it keeps a weaker result too", "a:R b:p c:-", NotReproduced, Gone),
        ("and closes nothing", "a:R b:-", NotReproduced, NotSeen),
        ("a regression", "a:R b:ppp c:fC", BackAgain, CameBack),
        ("a regression stays one", "a:R b:ppp c:fC d:fC", BackAgain, CameBack),
        ("and needs a new proof", "a:R b:ppp c:fC d:p", NotReproduced, Gone),
        ("a revert", "a:R b:ppp a:pppppp", NotReproduced, NotSeen),
        ("a replay fails after a revert", "a:R b:ppp a:S", BackAgain, CameBack),
        ("the header says fixed", "a:R b:F b:p", Fixed, Gone),
        ("of another store", "a:R b:F c:p", NotReproduced, Gone),
        ("of an unknown store", "a:R _:F c:p", NotReproduced, Gone),
        ("and it fails", "a:R _:F c:fC", BackAgain, CameBack),
        ("the header says back again", "a:R b:ppp _:B d:p", NotReproduced, Gone),
        ("accepted", "a:R a:fC!", Accepted, CameBack),
        ("no longer accepted", "a:R a:fC! a:fC", StillFailing, CameBack),
        ("accepted, and then fixed", "a:R b:ppp!", Fixed, Gone),
    ] {
        let mut all = observations(commands);
        let review = review_of(all.clone());
        assert_eq!((review.state(), review.outcome), (state, outcome), "{why}: {commands}");

        let store = all.last().unwrap().store.clone().unwrap();
        let carried = Record::new(all.clone()).extract("etcd", ID, &store);
        let carried = serde_json::from_str(&serde_json::to_string(&carried).unwrap()).unwrap();
        if !commands.ends_with("b:p c:-") {
            assert_eq!(review_of(carried).state(), state, "the extract of {commands}");
        }
        all.reverse();
        assert_eq!(review_of(all).state(), state, "the order of the files decides nothing: {commands}");
    }
}

#[test]
fn the_sentence_names_what_is_missing() {
    for (commands, sentence) in [
        (
            "a:R b:p",
            "It failed in 0 of 1 run on the changed store; it failed 5 of 5 before. It takes 3 passing runs to call it fixed. \
             To add 2 in about 4s, run `raftcheck run it.yaml --runs 2`.",
        ),
        ("a:R b:???", "Its suite could not have shown it in 3 runs (no fault was injected)."),
        (
            "a:R b:u121",
            "It failed in 0 of 3 runs on the changed store; it failed 5 of 5 before. Its suite no longer reaches the crash point \
             `sync log`, so 3 runs tried the nearest ones, such as `1` and `2`.",
        ),
    ] {
        assert_eq!(review_of(observations(commands)).sentence(Language::En), sentence);
    }
}

#[test]
fn the_runs_of_a_finding_close_with_it_unless_they_tested_the_newest_store() {
    let closed = |commands: &str| {
        let all = observations(commands);
        let runs: Vec<PathBuf> =
            all.iter().map(|observation| Path::new("out").join(observation.run.as_ref().unwrap())).collect();
        let closed =
            Record::new(all).closed_runs(&runs).into_iter().map(|run| run_name(run)).collect::<Vec<_>>();
        closed.join(" ").replace("suite/", "")
    };
    assert_eq!(closed("a:R a:S b:? b:p"), "0-0 1-0");
    assert_eq!(closed("a:R a:S a:ppp"), "");
    assert_eq!(closed("a:R a:S b:???"), "");
    assert_eq!(closed("a:R b:ppp c:fC"), "");
}

#[test]
fn a_merged_finding_is_fixed_when_all_its_suites_are() {
    let lines = |of_member: &str| {
        let mut all = observations(of_member);
        for observation in &mut all {
            observation.finding = FindingRef {
                id: "other".to_owned(),
                same_as: Some(ID.to_owned()),
                suite: None,
                ..observation.finding.clone()
            };
        }
        all.extend(observations("a:R b:ppp"));
        known_findings(&Record::new(all).reviews(None), Language::En)
    };
    assert_eq!(
        lines("a:R b:ppp"),
        [format!(
            "fixed: {ID}\n    It failed in 0 of 6 runs on the changed store; it failed 10 of 10 before."
        )]
    );
    assert!(matches!(&lines("a:R b:p")[..], [only] if only.starts_with(&format!("not reproduced: {ID}"))));
}

#[test]
fn a_suite_with_a_name_of_its_own_keeps_its_history_under_the_id_of_its_failure() {
    let mut all = observations("a:R b:fC b:ppp");
    for observation in &mut all {
        observation.finding.suite = Some("mine.yaml".to_owned());
        if observation.command < at(2) {
            observation.finding.id = "mine".to_owned();
        }
    }
    let reviews = Record::new(all).reviews(None);
    assert!(
        matches!(&reviews[..], [only] if only.id == ID && only.outcome == Outcome::NotSeen),
        "{reviews:?}"
    );
}

fn hunt(store: &str, started: Option<Timestamp>) -> Summary {
    Summary { fingerprint: Some(store.repeat(8)), started, ..clean(u64::from(store.as_bytes()[0])) }
}

fn found_by(hunt: Summary) -> Summary {
    Summary { findings: vec![finding("wrong-value", &["kill"], "set")], ..hunt }
}

#[test]
fn a_finding_fails_a_merge_until_a_later_result_has_evidence_against_it() {
    for (commands, exit) in [
        ("b:p", Exit::AsExpected),
        ("b:???", Exit::Differs),
        ("a:ppp", Exit::Differs),
        ("b:-", Exit::Differs),
    ] {
        let folder = tempfile::tempdir().unwrap();
        save(folder.path(), &found_by(hunt("a", Some(at(0)))));
        let observations = observations(&format!("a:R {commands}"));
        save(folder.path(), &Summary { observations, ..hunt(&commands[..1], Some(at(1))) });
        assert_eq!(merged(folder.path()).exit(), exit, "{commands}");
    }
}

#[test]
fn the_parts_of_a_hunt_add_their_passes_and_a_failure_in_any_part_counts() {
    let state = |letters: [&str; 2]| {
        let part = |number: usize| {
            let mut observations =
                observations(&format!("a:R {}b:{}", "b: ".repeat(number), letters[number]));
            observations.iter_mut().for_each(|observation| observation.run = None);
            observations.iter_mut().zip(0..).for_each(|(observation, ms)| {
                observation.time = observation.time.after(Duration::from_millis(ms))
            });
            let summary = Summary {
                observations,
                parts: vec![(number as u64 + 1, 2)],
                ..hunt("b", Some(at(1 + number)))
            };
            StoredResult::new(format!("hunt-{}-of-2.json", number + 1).into(), summary)
        };
        Record::of(&[part(0), part(1)], &[]).reviews(None)[0].state()
    };
    assert_eq!([["pp", "p"], ["fC", "ppp"]].map(state), [FindingState::Fixed, FindingState::StillFailing]);
}

/// The conclusion of an older release.
fn stored(state: &str, outcome: &str) -> Review {
    let review = serde_json::json!({
        "id": ID, "found_in": "aaaaaaaa", "outcome": outcome, "store": "changed", "state": state, "count": 0,
        "suite": format!("found/etcd/{ID}.yaml"), "runs": { "passed": 2, "failed": 0, "unreached": 0 },
    });
    serde_json::from_value(review).unwrap()
}

#[test]
fn the_files_of_an_older_release_keep_their_states_whatever_their_times_on_disk() {
    let state = |of_gate: Option<(&str, &str)>| {
        let folder = tempfile::tempdir().unwrap();
        save(folder.path(), &found_by(hunt("a", None)));
        save(folder.path(), &Summary { earlier: vec![stored("fixed", "gone")], ..hunt("b", None) });
        let run = folder.path().join(ID).join("20260102T030405Z-s1");
        if let Some((store, state)) = of_gate {
            let file = serde_json::json!({ "format": 1, "fingerprint": store, "findings": [stored(state, "came-back")], "fixed_runs": [] });
            std::fs::create_dir_all(&run).unwrap();
            std::fs::write(run.join("finding.json"), file.to_string()).unwrap();
        }
        let mut states = Vec::new();
        for file in results::in_folder(folder.path()) {
            let tomorrow =
                std::time::SystemTime::now() + Duration::from_secs(86_400 * (1 + states.len() as u64));
            std::fs::File::open(file).unwrap().set_modified(tomorrow).unwrap();
            let record =
                Record::of(&results::read_all(results::in_folder(folder.path())), std::slice::from_ref(&run));
            states.push(record.reviews(None)[0].state());
        }
        assert_eq!(states[0], states[1]);
        states[0]
    };
    assert_eq!(state(None), FindingState::Fixed);
    assert_eq!(state(Some(("aaaaaaaa", "still-failing"))), FindingState::Fixed);
    assert_eq!(state(Some(("cccccccc", "back-again"))), FindingState::BackAgain);
}

#[test]
fn the_passes_of_an_older_release_do_not_add_to_new_ones() {
    let mut all = observations("a:R b:- b:p");
    all[1].result = Observed::Reviewed { review: Box::new(stored("not-reproduced", "gone")) };
    assert_eq!(review_of(all).runs.passed, 1);
}

#[test]
fn a_kept_suite_records_its_state_and_keeps_everything_else() {
    let folder = tempfile::tempdir().unwrap();
    let suite = Subject::from_store("raftkv", &[], &suite::registry()).unwrap().suite().clone();
    let mut kept =
        KeptSuite::new(folder.path().join("crash.yaml").display().to_string(), suite, String::new());
    let required = Some(Required::from_suite(&kept.suite, None));
    kept.header = Header { store: Some("buggy".to_owned()), rate: Some(RATE), required, ..Header::default() };
    let text = found::comment(&kept.header.lines()) + "version: 1\n";
    std::fs::write(&kept.file, &text).unwrap();
    for state in [FindingState::Fixed, FindingState::BackAgain] {
        found::record_state(&kept, state, Some("good"), at(0)).unwrap();
        kept.header.fixed_in = (state == FindingState::Fixed).then(|| "good".to_owned());
        (kept.header.state, kept.header.since) = (Some(state), Some(at(0)));
        assert_eq!(Header::read(kept.file.as_ref()), kept.header);
    }
    let state = "# state: back again\n# since: 1970-01-01T00:00:01.000Z\n";
    assert_eq!(std::fs::read_to_string(&kept.file).unwrap(), format!("{state}{text}"));
}
