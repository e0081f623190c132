//! What `run` shows on a terminal of 80 columns, while it runs and afterwards.

use crate::support::saved::STALE_SUITE;
use crate::support::terminal::Screen;
use crate::support::twin::twin;
use crate::support::{Place, finish, raftcheck};

/// The status line is drawn at intervals, so the pause lasts for several of them.
const FEW: &str = "version: 1
name: few
system: { use: raftkv, nodes: 3, data: memory }
workload: { kind: register, clients: 3, rate: 30/s }
warm-up: 0s
duration: 10m
quiesce: 60s
faults: { within: 60s, steps: [pause: { target: n2 }, wait: 1s, wait: write, wait: 1s, wait: write, wait: 1s] }
";

/// Runs a suite on a terminal.
fn shown(place: &Place, suite: &str, code: i32) -> (String, String) {
    place.write("suite.yaml", suite);
    Screen::new(place.raftcheck("run suite.yaml --out runs")).exits(code)
}

#[test]
fn a_pass_is_a_few_lines_and_claims_nothing_for_a_check_of_nothing() {
    let place = Place::new();
    let (text, status) = shown(&place, FEW, 0);
    assert!(text.lines().count() <= 16 && text.trim_end().ends_with("PASS no violation found"), "{text}");
    for part in ["1 fault installed (pause)", "ok linearizable", "other checks held", "nothing to judge for"]
    {
        assert!(text.contains(part), "{part}\n{text}");
    }
    assert_eq!(text.matches("runs/few/").count(), 1, "{text}");
    assert!(!text.contains(place.path().to_str().unwrap()), "{text}");
    assert!(status.lines().any(|line| line.contains('/') && line.contains(" s  pause")), "{status}");

    let all = finish(raftcheck(&["check", "--verbose"]).arg(place.only_run())).exits(0);
    let all = all.prints("ok election-safety").prints("-- lease-overlap: nothing to judge").stdout;
    assert!(!all.contains("found in 0 "), "{all}");
    let words = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    for remark in all.lines().filter(|line| line.contains("; ") || line.starts_with("  note")) {
        // A high share of wrong answers that would have been noticed is no reservation.
        let remark = remark.split("; the check would have caught").next().unwrap();
        assert!(words(&text).contains(&words(remark)), "{remark}\n{text}");
    }
}

#[test]
fn a_violation_ends_with_the_next_command_and_the_verdict_and_no_narrower_check_is_ok() {
    let place = Place::new();
    let (text, _) = shown(&place, STALE_SUITE, 1);
    let run = place.only_run();
    let near = run.strip_prefix(place.path()).unwrap().display();
    assert!(
        text.contains(&format!("NEXT: raftcheck explain {near}\nFAIL violated: ")) && !text.contains("  ok "),
        "{text}"
    );
    finish(raftcheck(&["check", "--verbose"]).arg(&run)).exits(1).prints("-- stale-read: no violation found");
}

#[test]
fn the_escape_sequences_of_a_store_are_shown_as_text_beside_our_own_colours() {
    let store = twin("register, mix: { read: 1, write: 1 }")
        .functions(&["read", "write", "delete"])
        .store("version: printf 'v1\\033]0;title\\007'");
    let place = store.steps(&["delete: { key: a, expect: ok }"]).place();
    let on_terminal = |line: &str, code| {
        let mut command = place.raftcheck(line);
        command.env_remove("NO_COLOR");
        let (staying, erased) = Screen::new(command).exits(code);
        let text = staying + &erased;
        assert!(text.contains("title"), "{line}: {text}");
        for raw in ["\x1b]", "\x07", "\x07\x1b[31;1m", "\u{9b}", "\u{202e}"] {
            assert!(!text.contains(raw), "{line} has printed {raw:?}: {text:?}");
        }
        text
    };
    let text = on_terminal("run suite.yaml --out runs --set habits=escapes", 2);
    assert!(text.contains("\x1b[33;1mINCONCLUSIVE\x1b[0m") && text.contains(r"\u{1b}[31;1m"), "{text:?}");
    on_terminal("check runs/short/latest", 2);
    on_terminal("try store.yaml --nodes 1 --set habits=escapes", 1);
    let json = place.typed("check runs/short/latest --format json").exits(2).stdout;
    assert!(serde_json::from_str::<serde_json::Value>(&json).is_ok() && !json.contains('\u{9b}'), "{json}");
}
