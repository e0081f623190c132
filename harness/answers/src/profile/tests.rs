//! Resuming, updating, merging, gating and rendering, on profiles whose answers are made up.

mod outages;
mod pages;

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use report::Style;
use report::terminal::columns;
use suite::{Language, NotTested};
use util::exit::Exit;

use super::gate::{Baseline, ChangeKind};
use super::merge::{self, Saved};
use super::render::Table;
use super::*;
use crate::{Control, Failover, Numbers};
use AnswerVerdict::{NeedsOperator, Safe, Stalls, Unsafe, UnsafeWithoutFault};

fn three_rows() -> Vec<Row> {
    static ROWS: LazyLock<Vec<Row>> = LazyLock::new(|| crate::rows().unwrap().into_iter().take(3).collect());
    ROWS.clone()
}

fn column(title: &str, fingerprint: &str) -> Column {
    let store = Identity {
        name: "kv".to_owned(),
        version: "1.0".to_owned(),
        nodes: 3,
        fingerprint: fingerprint.to_owned(),
        settings: Vec::new(),
    };
    Column::new(title.to_owned(), store)
}

fn plan(columns: &[Column], part: Option<&str>) -> Profile {
    Profile::plan(
        &three_rows(),
        columns.to_vec(),
        Selection::default(),
        part.map(|part| part.parse().unwrap()),
    )
}

fn plan_of_first_row(column: Column) -> Profile {
    let rows = three_rows();
    let selection = Selection { questions: vec![rows[0].id()], ..Selection::default() };
    Profile::plan(&rows[..1], vec![column], selection, None)
}

fn answer(row: &Row, verdict: AnswerVerdict) -> Answer {
    match verdict {
        AnswerVerdict::NotTested => {
            Answer::untested(row, NotTested::NoEffect { why: "nothing happened".to_owned() })
        }
        _ => Answer { verdict, numbers: Some(Numbers::default()), ..Answer::blank(row) },
    }
}

/// Gives every open cell this verdict.
fn finished(mut profile: Profile, verdict: AnswerVerdict) -> Profile {
    for row in three_rows() {
        for cell in profile.columns.iter_mut().filter_map(|column| column.cells.get_mut(&row.id())) {
            cell.answer.get_or_insert_with(|| answer(&row, verdict));
        }
    }
    Profile { is_finished: true, ..profile }
}

/// A profile whose first row was asked once for each of these verdicts. Its other rows are safe.
fn with_attempts(verdicts: &[AnswerVerdict]) -> Profile {
    let mut profile = plan(&[column("kv", "a")], None);
    for verdict in verdicts {
        first_cell(&mut profile).record(answer(&three_rows()[0], *verdict));
    }
    finished(profile, Safe)
}

fn first_cell(profile: &mut Profile) -> &mut Cell {
    profile.columns[0].cells.get_mut(&profile.rows[0].id).unwrap()
}

fn merged(profiles: &[&Profile]) -> Result<merge::Merged, util::exit::Failure> {
    let saved = |profile: &&Profile| Saved { file: PathBuf::from("saved.json"), profile: (*profile).clone() };
    merge::merge(profiles.iter().map(saved).collect())
}

#[test]
fn answers_are_resumed_only_for_the_same_store_and_scenario() {
    let mut saved = finished(plan(&[column("old", "a"), column("new", "b")], None), Safe);
    first_cell(&mut saved).scenario += 1;
    let mut again = plan(&[column("old", "a"), column("new", "rebuilt")], None);
    assert_eq!(resume::resume(&mut again, &saved), ["new"]);
    assert_eq!(again.answers().count(), 2);
    assert_eq!(first_cell(&mut again).answer, None);
}

#[test]
fn an_update_opens_only_the_selected_cells_and_resumes_too() {
    let saved = finished(plan(&[column("kv", "a"), column("db", "b")], None), Safe);
    let one_row = plan_of_first_row(column("kv", "a"));
    let opened = resume::update(&one_row, &saved).unwrap();
    assert_eq!((opened.pending(), opened.rows.len()), (1, 3));
    let interrupted = Profile { is_finished: false, ..finished(opened, Stalls) };
    assert_eq!(resume::update(&one_row, &interrupted).unwrap().pending(), 0);
    assert_eq!(resume::update(&one_row, &finished(interrupted, Safe)).unwrap().pending(), 1);

    let refused = resume::update(&plan_of_first_row(column("kv", "rebuilt")), &saved).unwrap_err();
    assert!(refused.message.contains("has changed"), "{refused}");
    assert_eq!(resume::update(&plan(&[column("kv", "rebuilt")], None), &saved).unwrap().pending(), 3);
}

#[test]
fn only_all_parts_of_one_command_are_a_complete_profile() {
    let stores = [column("kv", "a"), column("db", "b")];
    let part = |part| finished(plan(&stores, Some(part)), Safe);
    let whole = merged(&[&part("2/2"), &part("1/2")]).unwrap().profile;
    assert_eq!(whole, Profile { is_merged: true, ..finished(plan(&stores, None), Safe) });

    let lone = merged(&[&part("1/2")]).unwrap();
    assert_eq!((lone.profile.pending(), lone.problems.len()), (3, 1));
    // The seventh part has no cell, so only its file can show that it is missing.
    let six = ["1/7", "2/7", "3/7", "4/7", "5/7", "6/7"].map(part);
    assert!(!merged(&six.each_ref()).unwrap().profile.is_complete());
    let killed = Profile { is_finished: false, ..part("2/2") };
    assert!(!merged(&[&part("1/2"), &killed]).unwrap().profile.is_complete());

    let rebuilt = finished(plan(&[column("kv", "a"), column("db", "c")], Some("2/2")), Safe);
    let mut fewer_rows = part("2/2");
    fewer_rows.rows.pop();
    for stranger in [part("1/2"), part("2/3"), rebuilt, fewer_rows, whole] {
        assert_eq!(merged(&[&part("1/2"), &stranger]).err().map(|failure| failure.exit), Some(Exit::Usage));
    }
}

#[test]
fn a_measured_profile_is_not_mistaken_for_the_merge_of_the_parts_beside_it() {
    let place = tempfile::tempdir().unwrap();
    let save = |profile: &Profile| {
        file::write(&file::path(place.path(), profile.part), profile, None, Language::En).unwrap()
    };
    let merge_folder = || merge::merge(merge::read_all(&[place.path().to_owned()]).unwrap());
    save(&finished(plan(&[column("kv", "a")], Some("1/1")), Safe));
    save(&merge_folder().unwrap().profile);
    assert_eq!(merge_folder().unwrap().profile.columns.len(), 1);
    save(&with_attempts(&[Unsafe]));
    assert!(merge_folder().is_err());
}

#[test]
fn joining_profiles_drops_no_answer() {
    let joined = merged(&[&with_attempts(&[Safe]), &with_attempts(&[Unsafe])]).unwrap().profile;
    let titles: Vec<&str> = joined.columns.iter().map(|column| column.title.as_str()).collect();
    assert_eq!(titles, ["kv", "kv (2)"]);
    assert_eq!(Baseline(with_attempts(&[Safe])).compare(&joined).unwrap().exit(), Exit::Differs);

    let other = finished(plan_of_first_row(column("db", "b")), Safe);
    let joined = merged(&[&other, &with_attempts(&[Safe])]).unwrap().profile;
    assert!(joined.is_complete() && joined.rows.len() == 3);
    assert_eq!(Table::new(&joined, None, Language::En).markdown().matches("| not asked | safe |").count(), 2);
}

#[test]
fn a_violation_fails_at_once_and_a_stall_only_when_it_repeats() {
    const UNTESTED: AnswerVerdict = AnswerVerdict::NotTested;
    let cases: [(AnswerVerdict, &[AnswerVerdict], Exit, bool); 13] = [
        (Safe, &[Safe], Exit::AsExpected, false),
        (Safe, &[Unsafe], Exit::Differs, false),
        (Stalls, &[UnsafeWithoutFault], Exit::Differs, false),
        (UNTESTED, &[Unsafe], Exit::Differs, false),
        (Safe, &[Stalls], Exit::Inconclusive, true),
        (Safe, &[Stalls, Safe], Exit::AsExpected, false),
        (Safe, &[Stalls, Stalls, Stalls], Exit::Differs, false),
        (Stalls, &[NeedsOperator; 3], Exit::Differs, false),
        (Safe, &[UNTESTED], Exit::Inconclusive, true),
        (Safe, &[UNTESTED; 3], Exit::Inconclusive, false),
        (Safe, &[UNTESTED, UNTESTED, Stalls], Exit::Inconclusive, false),
        (Unsafe, &[Unsafe], Exit::AsExpected, false),
        (Unsafe, &[Safe], Exit::AsExpected, false),
    ];
    for (before, attempts, exit, is_repeated) in cases {
        let baseline = Baseline(with_attempts(&[before]));
        let now = with_attempts(attempts);
        assert_eq!(baseline.compare(&now).unwrap().exit(), exit, "{before:?} {attempts:?}");
        assert_eq!(
            baseline.wants_repetition(&now, &now.columns[0], &now.rows[0].id),
            is_repeated,
            "{before:?} {attempts:?}"
        );
    }
}

fn violations(checks: &str) -> Vec<Violation> {
    let violation = |check: &str| Violation {
        check: check.to_owned(),
        proof: String::new(),
        proof_zh: None,
        page: PathBuf::new(),
    };
    checks.split_whitespace().map(violation).collect()
}

/// A profile whose first row has this verdict, and violates these checks: "UNDER THE FAULT | WITHOUT A FAULT".
fn with_violations((verdict, checks): (AnswerVerdict, &str)) -> Profile {
    let mut profile = with_attempts(&[verdict]);
    let (under_fault, without_fault) = checks.split_once('|').unwrap_or((checks, ""));
    let answer = first_answer(&mut profile);
    answer.violations = violations(under_fault);
    answer.without_fault = violations(without_fault);
    profile
}

fn first_answer(profile: &mut Profile) -> &mut Answer {
    first_cell(profile).answer.as_mut().unwrap()
}

/// The exit code, and whether the first row is repeated.
fn gated(before: &Profile, now: &Profile) -> (Exit, bool) {
    let baseline = Baseline(before.clone());
    (baseline.compare(now).unwrap().exit(), baseline.wants_repetition(now, &now.columns[0], &now.rows[0].id))
}

#[test]
fn a_newly_violated_check_fails_at_once_whatever_the_verdict() {
    let stale_anyway = (UnsafeWithoutFault, "| stale-read linearizable");
    for (before, now) in [
        (stale_anyway, (UnsafeWithoutFault, "| lost-commits stale-read linearizable")),
        (stale_anyway, (Unsafe, "lost-commits | stale-read")),
        (stale_anyway, (Stalls, "| lost-commits")),
        ((Safe, ""), (AnswerVerdict::NotTested, "| stale-read")),
        ((AnswerVerdict::NotTested, ""), (AnswerVerdict::NotTested, "| stale-read")),
        ((Unsafe, "stale-read linearizable"), (Unsafe, "lost-commits linearizable")),
        ((Unsafe, "stale-read linearizable"), (Unsafe, "exactly-once linearizable")),
        ((Unsafe, "lost-commits"), (Unsafe, "lost-commits election-safety")),
        ((Unsafe, "lost-commits"), (UnsafeWithoutFault, "| lost-commits")),
        ((Unsafe, "lost-commits stale-read"), (Unsafe, "lost-commits | stale-read")),
        ((Unsafe, "state-hash-equal"), (Unsafe, "lost-commits")),
    ] {
        let result = gated(&with_violations(before), &with_violations(now));
        assert_eq!(result, (Exit::Differs, false), "{before:?} {now:?}");
    }

    let mut counted = with_violations(stale_anyway);
    first_answer(&mut counted).numbers = Some(Numbers { lost_writes: Some(4), ..Numbers::default() });
    assert_eq!(gated(&with_violations(stale_anyway), &counted), (Exit::Differs, false));
}

#[test]
fn a_new_loss_fails_nothing_if_the_store_file_allows_it() {
    let before = with_violations((AnswerVerdict::Safe, ""));
    let losing = |is_loss_allowed| {
        let mut now = before.clone();
        first_answer(&mut now).numbers =
            Some(Numbers { lost_writes: Some(2), is_loss_allowed, ..Numbers::default() });
        gated(&before, &now).0
    };
    assert_eq!([losing(true), losing(false)], [Exit::AsExpected, Exit::Differs]);

    // A baseline of an older release has no count beside a violation of `converges`.
    let diverging = with_violations((Unsafe, "converges"));
    let mut counted = diverging.clone();
    first_answer(&mut counted).numbers = Some(Numbers { lost_writes: Some(2), ..Numbers::default() });
    assert_eq!(gated(&diverging, &counted).0, Exit::AsExpected);
}

#[test]
fn another_check_of_a_known_anomaly_fails_nothing() {
    for (before, now) in [
        ((Unsafe, "stale-read linearizable"), (Unsafe, "monotonic-reads read-your-writes linearizable")),
        ((Unsafe, "linearizable"), (Unsafe, "stale-read linearizable")),
        ((Unsafe, "stale-read"), (Unsafe, "stale-read | linearizable")),
        ((Unsafe, "lost-commits"), (Unsafe, "stale-read linearizable state-machine-safety")),
        ((UnsafeWithoutFault, "| stale-read"), (UnsafeWithoutFault, "| read-your-writes")),
        ((UnsafeWithoutFault, "| lost-commits"), (Unsafe, "lost-commits stale-read")),
    ] {
        let result = gated(&with_violations(before), &with_violations(now));
        assert_eq!(result, (Exit::AsExpected, false), "{before:?} {now:?}");
    }
}

#[test]
fn a_new_row_and_the_control_run_fail_only_with_a_new_violation() {
    let control = |mut profile: Profile, checks| {
        let column = &mut profile.columns[0];
        column.calibration = Some(Calibration {
            store: column.store.clone(),
            failover: Failover::NotMeasurable,
            control: Control { violations: violations(checks), ..Control::default() },
        });
        profile
    };
    let mut before = control(with_attempts(&[Safe]), "stale-read");
    before.columns[0].cells.remove(&before.rows[0].id);
    assert_eq!(gated(&before, &with_violations((Unsafe, "lost-commits"))).0, Exit::Differs);
    assert_eq!(gated(&before, &with_violations((UnsafeWithoutFault, "| linearizable"))).0, Exit::AsExpected);

    let now = control(with_attempts(&[Safe]), "stale-read lost-commits");
    let comparison = Baseline(before).compare(&now).unwrap();
    let text = Table::new(&now, Some(&comparison), Language::En).terminal(None, Style::Plain);
    assert!(text.contains("FAIL") && text.contains("without a fault now violates lost-commits"), "{text}");
}

#[test]
fn a_new_complaint_of_the_store_is_a_worsening() {
    let complaining = |mut profile: Profile| {
        for answer in first_cell(&mut profile).answers_mut() {
            answer.complaints = Some(vec!["never".to_owned()]);
        }
        profile
    };
    let quiet = with_attempts(&[Safe]);
    assert_eq!(gated(&quiet, &complaining(quiet.clone())), (Exit::Inconclusive, true));
    assert_eq!(gated(&quiet, &complaining(with_attempts(&[Safe; 3]))), (Exit::Differs, false));

    let mut of_older_release = quiet.clone();
    let en = "The store itself reported an error (`never`): n1 printed a line".to_owned();
    first_answer(&mut of_older_release).notes.push(Bilingual { en, zh: String::new() });
    crate::older_releases::convert(&mut of_older_release);
    assert_eq!(gated(&of_older_release, &complaining(quiet)), (Exit::AsExpected, false));

    for (fault_model, exit) in [(FaultModel::Inside, Exit::Differs), (FaultModel::Outside, Exit::AsExpected)]
    {
        let mut losing = with_violations((Unsafe, "lost-commits"));
        losing.rows[0].fault_model = fault_model;
        assert_eq!(gated(&losing, &complaining(losing.clone())), (exit, false));
    }
}

#[test]
fn a_merge_knows_the_baseline_and_the_exit_code_of_each_part() {
    let baseline = Baseline(with_attempts(&[Safe]));
    let other_baseline = Baseline(with_attempts(&[Unsafe]));
    let part = |part, baseline, exit| Profile {
        part_gate: Some(PartGate { exit: Some(exit), ..PartGate::new(baseline) }),
        ..finished(plan(&[column("kv", "a")], Some(part)), Safe)
    };
    let first = part("1/2", Some(&baseline), Exit::AsExpected);
    let passed = merged(&[&first, &part("2/2", Some(&baseline), Exit::AsExpected)]).unwrap();
    assert!(passed.problems.is_empty() && passed.baseline.as_ref() == Some(&baseline));
    assert_eq!(passed.profile.part_gate, None);

    for exit in
        [Exit::Differs, Exit::Inconclusive, Exit::Vacuous, Exit::Usage, Exit::Harness, Exit::Unavailable]
    {
        let failed = merged(&[&first, &part("2/2", Some(&baseline), exit)]).unwrap();
        assert_eq!(failed.problems.iter().map(|problem| problem.exit).collect::<Vec<_>>(), [exit]);
    }
    for other in [None, Some(&other_baseline)] {
        let refused = merged(&[&first, &part("2/2", other, Exit::AsExpected)]).err().unwrap();
        assert!(refused.message.contains("differ in --baseline"), "{refused}");
    }
}

#[test]
fn a_row_or_a_column_that_has_vanished_is_no_pass() {
    let baseline = Baseline(finished(plan(&[column("kv", "a"), column("db", "b")], None), Safe));
    let mut now = finished(plan_of_first_row(column("kv", "a")), Safe);
    let comparison = baseline.compare(&now).unwrap();
    assert_eq!((comparison.exit(), comparison.changes[0].column.as_str()), (Exit::Inconclusive, "db"));
    now.selection.columns.push("kv".to_owned());
    let comparison = baseline.compare(&now).unwrap();
    assert_eq!((comparison.exit(), comparison.not_selected), (Exit::AsExpected, 5));
    now.selection.questions.clear();
    assert_eq!(baseline.compare(&now).unwrap().changes[0].kind, ChangeKind::NoLongerTested);
    assert!(baseline.compare(&plan(&[column("other", "a")], None)).is_err());
}

#[test]
fn links_follow_a_folder_that_is_moved() {
    let place = tempfile::tempdir().unwrap();
    let root = place.path().canonicalize().unwrap();
    fs::create_dir(root.join("first")).unwrap();
    let mut profile = with_attempts(&[Safe]);
    first_cell(&mut profile).answer.as_mut().unwrap().page = Some(root.join("first/runs/a b/report.html"));
    file::write(&file::path(&root.join("first"), None), &profile, None, Language::En).unwrap();
    fs::rename(root.join("first"), root.join("moved")).unwrap();

    let moved = merge::read_all(&[root.join("moved")]).unwrap().remove(0).profile;
    let page = fs::read_to_string(root.join("moved/profile.html")).unwrap();
    assert!(page.contains("href=\"./runs/a%20b/report.html\""), "{page}");
    let markdown = Table::new(&moved.seen_from(&root.join("other")), None, Language::En).markdown();
    assert!(markdown.contains("[safe](./../moved/runs/a%20b/report.html)"), "{markdown}");
    assert!(!file::json(&moved.without_links()).unwrap().contains("report.html"));
}

fn notes(folder: &Path, text: &str) -> Result<Vec<Note>, util::exit::Failure> {
    fs::write(folder.join("notes.yaml"), text).unwrap();
    Note::read_all(&folder.join("notes.yaml"))
}

#[test]
fn a_note_shows_only_on_the_verdict_that_it_explains() {
    let place = tempfile::tempdir().unwrap();
    let row = three_rows()[0].id();
    let text = format!(
        "- {{ column: kv, row: {row}, kind: documented, link: 'https://kv.example/a', text: {{ en: Why, zh: 原因 }} }}"
    );
    let read = notes(place.path(), &text).unwrap();
    let noted = Profile { notes: read.clone(), ..with_attempts(&[Unsafe]) };
    assert!(
        Table::new(&noted, None, Language::En)
            .markdown()
            .contains("1. [documented](https://kv.example/a): Why")
    );
    assert!(Table::new(&noted, None, Language::Zh).html().contains("文档已说明</a></b> 原因"));
    let fixed = Profile { notes: read, ..with_attempts(&[Safe]) };
    assert!(!Table::new(&fixed, None, Language::En).markdown().contains("documented"));
    assert_eq!((noted.unused_notes().count(), fixed.unused_notes().count()), (0, 1));

    assert!(notes(place.path(), &text.replace("https://", "file:")).is_err());
    assert!(notes(place.path(), "- { column: kv, row: a, kind: documented }").is_err());
}

#[test]
fn a_title_stays_text_in_every_format() {
    let profile = finished(plan(&[column("a|b <i>*c*\x1b[2J", "a")], None), Safe);
    let table = Table::new(&profile, None, Language::En);
    assert!(table.markdown().contains(r"| a\|b \<i\>\*c\*"), "{}", table.markdown());
    assert!(table.html().contains("a|b &lt;i&gt;*c*") && !table.html().contains("<i>*"));
    assert!(!table.terminal(None, Style::Plain).contains('\x1b'));
}

#[test]
fn a_narrow_terminal_gets_every_cell_within_its_width() {
    let stores = ["one", "two", "three", "four", "five"].map(|title| column(title, "a"));
    let profile = finished(plan(&stores, None), NeedsOperator);
    for language in [Language::En, Language::Zh] {
        let word = NeedsOperator.word(language);
        let text = Table::new(&profile, None, language).terminal(Some(80), Style::Plain);
        let rows: Vec<&str> = text.lines().filter(|line| line.starts_with("  ")).collect();
        assert_eq!(rows.concat().matches(word).count(), 15, "{text}");
        assert!(rows.iter().all(|row| columns(row) <= 80), "{text}");
    }
}

#[test]
fn a_file_of_columns_keeps_its_values_as_they_are_written() {
    let place = tempfile::tempdir().unwrap();
    let file = place.path().join("columns.yaml");
    fs::write(
        &file,
        "columns:\n- { store: kv.yaml, set: { sync: no, release: 1.10 } }\n- { store: etcd, title: 3.5 }",
    )
    .unwrap();
    let mut read = ColumnsFile::read(&file).unwrap().columns;
    assert_eq!(
        (read[0].title.as_str(), &read[0].store),
        ("kv release=1.10 sync=no", &place.path().join("kv.yaml"))
    );
    assert_eq!((read[1].title.as_str(), read[1].store.as_path()), ("3.5", Path::new("etcd")));
    read[0].add_defaults(&["sync=yes".to_owned(), "log=on".to_owned()]);
    assert_eq!(read[0].sets, ["log=on", "release=1.10", "sync=no"]);

    fs::write(&file, "columns: [{ store: etcd, sets: {} }]").unwrap();
    assert!(ColumnsFile::read(&file).unwrap_err().message.contains("sets"));
}

#[test]
fn a_file_of_columns_labels_them_and_sets_their_limit() {
    let place = tempfile::tempdir().unwrap();
    let file = place.path().join("columns.yaml");
    let read = |text: &str| {
        fs::write(&file, text).unwrap();
        ColumnsFile::read(&file)
    };
    let mut labelled = read(
        "outage-limit: 1.5s\ncolumns:\n\
         - { store: kv, product: KV, configuration: { en: safest, zh: 最安全 }, version: 1.10 }\n\
         - { store: kv, set: { program: /opt/kv.jar }, show: [tick=500] }",
    )
    .unwrap();
    assert_eq!(labelled.outage_limit_ms, Some(1500));
    let [safest, shown] = &mut labelled.columns[..] else { panic!("{labelled:?}") };
    assert_eq!((safest.title.as_str(), safest.label.version.as_deref()), ("KV, safest", Some("1.10")));
    assert_eq!(shown.title, "kv tick=500");
    shown.add_defaults(&["sync=no".to_owned(), "logs=/tmp/logs".to_owned()]);
    assert_eq!(shown.label.show.as_deref().unwrap(), ["tick=500", "sync=no"]);

    for (text, complaint) in [
        ("outage-limit: 5\ncolumns: [{ store: kv }]", "needs a unit"),
        ("outage-limit: 0s\ncolumns: [{ store: kv }]", "at least 1ms"),
        ("columns: [{ store: kv, configuration: safest }]", "needs a `product`"),
    ] {
        assert!(read(text).unwrap_err().message.contains(complaint), "{text}");
    }
}
