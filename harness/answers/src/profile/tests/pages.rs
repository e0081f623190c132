//! Whole pages of a saved profile of three made-up stores. `UPDATE=1` writes the snapshots again.

use super::*;

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("src/profile/tests/snapshots")
}

fn saved() -> Profile {
    file::read(&folder().join("profile.json")).unwrap()
}

fn only(titles: &[&str]) -> Profile {
    let mut profile = saved();
    profile.columns.retain(|column| titles.contains(&column.title.as_str()));
    profile
}

fn assert_snapshot(name: &str, text: &str) {
    let path = folder().join(name);
    if std::env::var_os("UPDATE").is_some() {
        fs::write(&path, text).unwrap();
    }
    let advice = "if that is right, run `UPDATE=1 cargo test --workspace --lib profile::tests::pages`";
    assert!(fs::read_to_string(path).unwrap() == text, "{name} is now:\n{text}\n{advice}");
}

/// The line of a column in the summary of the Markdown.
fn summary_of(profile: &Profile, title: &str) -> String {
    let page = Table::new(profile, None, Language::En).markdown();
    page.lines().find(|line| line.starts_with(&format!("| {title}"))).unwrap().to_owned()
}

#[test]
fn the_markdown_and_the_page_of_six_columns_have_one_column_for_each_store() {
    let english = Table::new(&saved(), None, Language::En);
    assert_snapshot("six-columns.md", &english.markdown());
    assert_snapshot("six-columns.zh.md", &Table::new(&saved(), None, Language::Zh).markdown());
    // The frame has the release, and the details are the sentences of `ask`.
    let page = english.html();
    let main = &page[page.find("<main").unwrap()..page.find("</main>").unwrap()];
    let mut pieces = main.split("<p>");
    let first = pieces.next().unwrap().to_owned();
    assert_snapshot(
        "six-columns.html",
        &pieces.fold(first, |text, piece| text + piece.split_once("</p>").unwrap().1),
    );
}

#[test]
fn a_terminal_shows_the_summary_and_both_results_of_each_cell() {
    let screen = |profile: Profile, language, width| {
        Table::new(&profile, None, language).terminal(width, Style::Plain)
    };
    assert_snapshot("one-column.txt", &screen(only(&["Elm, defaults"]), Language::En, Some(80)));
    let two = || only(&["Elm, defaults", "Elm, safest"]);
    assert_snapshot("two-columns.zh.txt", &screen(two(), Language::Zh, Some(100)));
    assert_snapshot("two-columns.log.txt", &screen(two(), Language::En, None));
}

#[test]
fn a_summary_claims_nothing_about_rows_without_a_verdict() {
    let mut profile = only(&["Fir, defaults"]);
    profile.columns[0].cells.retain(|id, _| id == "lock-fencing/holder");
    assert!(summary_of(&profile, "Fir").ends_with("| not tested | not tested | not asked | 0 of 1 |"));
}

fn answer_at<'a>(profile: &'a mut Profile, column: usize, id: &str) -> &'a mut Answer {
    profile.columns[column].cells.get_mut(id).unwrap().answer.as_mut().unwrap()
}

#[test]
fn a_summary_counts_a_loss_that_other_columns_were_not_tested_for() {
    let mut profile = only(&["Oak, defaults", "Elm, defaults"]);
    profile.columns[0].cells.remove("power-loss-whole-rack/all");
    assert!(summary_of(&profile, "Elm").contains("| **yes, in 4 situations**"));
}

#[test]
fn any_violation_by_a_fault_outside_the_fault_model_counts_only_in_its_own_column() {
    let mut profile = only(&["Elm, defaults"]);
    profile.columns[0].cells.retain(|id, _| id == "lock-fencing/holder");
    assert!(summary_of(&profile, "Elm").contains("**yes, in 1 situation**"));
    profile.rows.iter_mut().for_each(|row| row.fault_model = suite::scenario::FaultModel::Outside);
    let line = summary_of(&profile, "Elm");
    assert!(line.contains("| data harmed in 1 situation |") && !line.contains("**"), "{line}");
}

#[test]
fn a_cell_shows_no_time_that_is_within_the_noise() {
    let is_outage_shown = |longest_pause_ms, leader_changes, limit_ms| {
        let mut profile = only(&["Oak, defaults"]);
        let store = profile.columns[0].store.clone();
        let control = Control { longest_pause_ms, ..Control::default() };
        profile.columns[0].calibration =
            Some(Calibration { store, failover: Failover::NotMeasurable, control });
        let answer = answer_at(&mut profile, 0, "zombie-leader-resume/leader");
        answer.numbers.as_mut().unwrap().leader_changes = Some(leader_changes);
        answer.service.as_mut().unwrap().limit_ms = limit_ms;
        Table::new(&profile, None, Language::En).markdown().contains("down for 1.5 s")
    };
    assert!(is_outage_shown(Some(100), 0, 5000));
    assert!(!is_outage_shown(Some(800), 0, 5000) && !is_outage_shown(None, 0, 5000));
    assert!(is_outage_shown(Some(800), 1, 5000), "a failover");
    assert!(is_outage_shown(Some(800), 0, 1000), "a stall");

    let page = Table::new(&saved(), None, Language::En).markdown();
    assert!(page.contains("4.0 ms → 305 ms") && !page.contains("4.0 ms → 4.1 ms"), "{page}");
}

#[test]
fn a_summary_tells_of_stale_reads_that_need_no_fault() {
    let mut profile = only(&["Oak, defaults"]);
    first_answer(&mut profile).without_fault = violations("stale-read");
    assert!(summary_of(&profile, "Oak").contains("| **yes, even without a fault**"));
}

#[test]
fn columns_without_labels_show_neither_paths_nor_an_unknown_version() {
    let mut profile = saved();
    profile.columns.iter_mut().for_each(|column| column.label = Label::default());
    let table = Table::new(&profile, None, Language::En);
    for page in [table.markdown(), table.html(), table.terminal(None, Style::Plain)] {
        assert!(!page.contains("/opt/") && !page.contains("version unknown"), "{page}");
    }
    assert!(table.markdown().contains("`wait=1`"));
}
