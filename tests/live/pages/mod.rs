//! The pages of new runs, also in a real browser.

mod browser;

use std::fmt::Write;
use std::fs;
use std::path::Path;

use browser::Browser;

use crate::support::{Place, finish, lacks_program, raftcheck, run_dirs};

const HOSTILE: &str = "</script><img src=x onerror=\"alert('1')\"><!--&amp;(.*";

/// n3 is cut off, and answers a read by itself. In the second cell the leader answers it.
const STALE: &str = "version: 1
name: stale
system: { use: raftkv, nodes: 3, rules: { election_timer: manual, read_mode: local } }
within: 60s
op-timeout: 60s
quiesce: 60s
steps:
  - campaign: n1
  - wait: role(n1) = leader
  - isolate: n3
  - put: { at: n1, key: k, value: 1, expect: ok }
  - get: { at: \"${{ reader }}\", key: k, expect: ok }
checks: [linearizable]
matrix:
  - { cell: follower, values: { reader: n3 }, expect: safe }
  - { cell: leader, values: { reader: n1 }, expect: safe }
";

fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Puts a hostile line and a hostile file name at the start of a node's log, and behind them more lines than a page holds.
fn flood(run: &Path) {
    let path = run.join("nodes/n3/timed.log");
    let mut lines = format!("0.000001 n3 err {HOSTILE}\n0.000002 n3 lost {HOSTILE}\n");
    for number in 0..20_000 {
        let _ =
            writeln!(lines, "{}.000000 n3 out compacted segment {number} {}", 100 + number, "x".repeat(200));
    }
    fs::write(&path, lines + &read(&path)).expect("written");
}

#[test]
fn a_reader_clicks_from_the_overview_to_the_moment_of_the_wrong_call() {
    if lacks_program(browser::PROGRAM, "the pages in a browser") {
        return;
    }
    let place = Place::new();
    place.run(STALE, &["--seed", "1"]).exits(1).complains("runs/index.html");
    let run = run_dirs(&place.out().join("stale")).remove(0);
    flood(&run);
    finish(raftcheck(&["report"]).arg(&run)).exits(0).prints("report.html");
    assert!(read(&run.join("report.html")).len() < 4_000_000);
    // The links survive any name of a folder, and a move after the page was written.
    fs::rename(place.out().join("stale"), place.out().join("javascript:a b#?\"<%41")).expect("renamed");
    place.typed("report runs").exits(0).prints("runs/index.html");
    fs::rename(place.out(), place.path().join("moved")).expect("moved");

    let mut browser = Browser::start();
    for width in [1400, 390] {
        browser.resize(width);
        browser.open(&place.path().join("moved/index.html"));
        assert_eq!(browser.texts(".cells .run"), ["FAIL seed 1", "PASS seed 1"]);
        fits(&mut browser);
        browser.follow(".group .run");
        fits(&mut browser);
        goes_to_the_moments(&mut browser);
        searches_the_logs(&mut browser);
    }
    browser.open(&place.path().join("moved/index.html"));
    browser.follow(".run.good");
    assert_eq!(browser.texts(".wrong"), [""; 0], "a pass has nothing red");
    assert_eq!(browser.texts(".story .name"), ["n1", "n2", "n3"]);
    browser.click("#picture summary");
    assert!(!browser.texts(".lanes .item").is_empty());
}

/// Nothing reaches beyond the window, not even a bar of the proof.
fn fits(browser: &mut Browser) {
    let beyond = "[...document.querySelectorAll('.sketch .core, .run, section')].filter((node) => node.getBoundingClientRect().right > innerWidth)";
    assert_eq!(browser.ask(&format!("{beyond}.length")), 0);
    let clipped = "[...document.querySelectorAll('svg.label > text')].filter((node) => node.getComputedTextLength() > \
                   node.parentNode.width.baseVal.value)";
    assert_eq!(browser.ask(&format!("{clipped}.length")), 0);
    assert_eq!(browser.ask("document.documentElement.scrollWidth <= innerWidth"), true);
}

fn goes_to_the_moments(browser: &mut Browser) {
    for red in [".sketch .wrong .letter", ".story .wrong .letter", ".lanes .is-wrong text"] {
        let letters = browser.texts(red);
        assert!(letters.len() == 1 && letters[0].starts_with('b'), "{red}: {letters:?}");
    }
    assert!(browser.texts("tr.wrong .faults")[0].contains("active: partition"));
    assert_eq!(browser.texts("h1"), ["A client did not see an acknowledged write to k"]);
    assert_eq!(browser.ask(r"/\d ms\b/.test(document.querySelector('.found').textContent)"), false);
    assert!(browser.texts(".story .bandname")[0].starts_with("partition"));
    assert!(!browser.texts(".story .traffic path").is_empty());

    browser.click("table.core tbody tr");
    let moment = browser.texts(".moment").concat();
    assert!(moment.contains("(a) · n1: leader, term 1"), "{moment}");
    assert!(browser.texts(".log .here").concat().ends_with("n1a sent: write k = 1"));
    let calls =
        ["a sent: write k = 1", "a acknowledged: write k = 1", "b sent: read k", "b answered: read k -> nil"];
    assert_eq!(browser.texts(".log .proof .text"), calls);
    let cursor = "Number(document.querySelector('.cursor').getAttribute('x1'))";
    let before = browser.ask(cursor);

    browser.click(".story .call.wrong rect");
    assert!(browser.texts(".log .here").concat().ends_with("n3b sent: read k"));
    assert!(browser.ask(cursor).as_f64() > before.as_f64());
    let is_in_view = "((row, log) => row.top >= log.top && row.top < log.bottom)(...['.log .here', '.log'].map((name) => \
                      document.querySelector(name).getBoundingClientRect()))";
    assert_eq!(browser.ask(is_in_view), true);
}

fn searches_the_logs(browser: &mut Browser) {
    assert!(browser.texts(".left-out").concat().contains("log lines, far from the proof"));
    browser.fill("input[type=search]", "&AMP;(.*");
    assert_eq!(browser.texts(".log mark"), ["&amp;(.*"; 2]);
    let lines = browser.texts(".log > :not(.proof) .text");
    assert_eq!(lines, [HOSTILE.to_owned(), format!("loses: {HOSTILE}")]);
    assert_eq!(browser.texts("img"), [""; 0]);
    browser.click("[title='Show or hide the lines of n3']");
    assert!(browser.texts(".count")[0].starts_with("0 of "));
}

#[test]
fn the_page_of_a_question_opens_with_its_answer_and_shows_the_decisive_step() {
    let place = Place::new();
    place.typed("ask amnesia-majority --cell forgetful-first --out runs").exits(0);
    let page = read(&place.out().join("amnesia-majority/forgetful-first/latest/report.html"));
    let part =
        |from: &str, to: &str| page.split_once(from).and_then(|(_, rest)| rest.split(to).next()).expect(from);
    let head = part("<header>", "</header>");
    assert!(head.contains("<h1>More than half of the nodes") && head.contains("class=\"answer\""), "{head}");
    assert!(head.contains(">unsafe<") && !head.contains("PASS"), "{head}");
    assert!(part("Between the nodes", "</section>").contains("wipe: [n2, n3]"));
    assert!(page.contains("last client") && !page.contains("process 1000000"));
}
