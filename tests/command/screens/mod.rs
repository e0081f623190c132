//! Whole screens at 80 columns, from saved results. No node is started.
//!
//! The hunts are those of the tutorial, by a user without `/dev/fuse`. `answers.json` has one answer of each verdict from the table of real
//! stores, and `src/cli/ask/measured/show.rs` renders it. `saved_runs` has the screens of `explain`.
//! `INSTA_UPDATE=always` rewrites the snapshots. Read each one as a user would before you commit it.

use std::path::Path;

use hunt::results::StoredResult;
use hunt::summary::Summary;
use hunt::text::Detail;
use report::terminal::wrap;
use suite::Language;

const COLUMNS: usize = 80;
/// A screen has 25 rows. A hunt prints three before its result, and an empty one.
const RESULT_ROWS_MAX: usize = 21;

fn saved(name: &str) -> StoredResult {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/command/screens/hunt-{name}.json"));
    StoredResult::read(&file).unwrap()
}

/// Compares the result with its snapshot in each language, and returns the rows of both screens.
fn screens(name: &str, summary: &Summary, detail: Detail) -> [Vec<String>; 2] {
    [(Language::En, ""), (Language::Zh, "-zh")].map(|(language, suffix)| {
        let text = summary.with_quotes_in(language, &[saved("finding")]).text(detail, language);
        let text = wrap(&text, COLUMNS);
        insta::with_settings!({ snapshot_path => ".", prepend_module_to_snapshot => false, omit_expression => true }, {
            insta::assert_snapshot!(format!("hunt-{name}{suffix}"), text);
        });
        text.lines().map(str::to_owned).collect()
    })
}

#[test]
fn a_pass_fits_one_screen_and_ends_with_its_verdict() {
    let fixed = saved("fixed").summary;
    let pass = Summary { earlier: Vec::new(), ..fixed.clone() };
    for (name, summary) in [("pass", &pass), ("fixed", &fixed)] {
        for rows in screens(name, summary, Detail::Short) {
            assert!(rows.len() <= RESULT_ROWS_MAX && rows[rows.len() - 1].starts_with("PASS"), "{rows:#?}");
        }
    }
    screens("pass-details", &pass, Detail::All);
}

#[test]
fn a_finding_and_a_hunt_that_tested_too_little_end_with_their_verdicts() {
    for (name, verdict) in [("finding", "FAIL"), ("vacuous", "VACUOUS")] {
        for rows in screens(name, &saved(name).summary, Detail::Short) {
            assert!(rows[rows.len() - 1].starts_with(verdict), "{rows:#?}");
        }
    }
}
