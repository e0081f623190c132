//! `raftcheck ask` and its kin as people type them.

mod measured;

use std::io::Write;

use crate::support::terminal::Screen;
use crate::support::{finish, raftcheck};

#[test]
fn groups_and_their_questions_are_listed_in_either_language() {
    finish(&mut raftcheck(&["ask", "--lang", "en"])).exits(0).prints("Answered in words").prints("t-term");
    finish(&mut raftcheck(&["ask", "--lang", "zh"])).exits(0).prints("不靠运行回答的问题");
    let mut asked = raftcheck(&["ask"]);
    finish(asked.env("LC_ALL", "zh_CN.UTF-8")).exits(0).prints("不靠运行回答的问题");
}

#[test]
fn a_question_in_words_is_answered_by_name_number_and_words() {
    for query in [&["t-term"][..], &["S0-002"], &["s0-002"]] {
        let arguments = [&["ask", "--lang", "en", "--dry-run"], query].concat();
        finish(&mut raftcheck(&arguments)).exits(0).prints("logical clock");
    }
    let arguments = ["ask", "--lang", "zh", "--dry-run", "t-term"];
    finish(&mut raftcheck(&arguments)).exits(0).prints("逻辑时钟");
}

#[test]
fn an_unknown_question_names_the_three_nearest() {
    let done = finish(&mut raftcheck(&["ask", "t-trem", "--lang", "en"])).exits(64).complains("t-term");
    assert_eq!(done.stderr.lines().filter(|line| line.starts_with("  ")).count(), 3, "{done}");
    finish(&mut raftcheck(&["ask", "S1-9999"]))
        .exits(64)
        .complains("no question S1-9999; that source has S1-001 to");
    finish(&mut raftcheck(&["ask", "a"])).exits(64).complains("ask --group A");
    let cell = ["ask", "pre-vote-conditions", "--cell", "nope"];
    finish(&mut raftcheck(&cell)).exits(64).complains("has no cell `nope`; it has ");
    finish(raftcheck(&cell).arg("--dry-run")).exits(64);
    finish(&mut raftcheck(&["ask", "--group", "X"])).exits(64).complains("there is no group `X`");
    finish(&mut raftcheck(&["ask", "--group", "A", "--all"])).exits(64);
}

#[test]
fn the_understood_question_comes_first() {
    let done = finish(&mut raftcheck(&["ask", "split", "brain", "--lang", "en", "--dry-run"])).exits(0);
    assert!(done.stdout.starts_with("Understood as: What is split brain"), "{done}");
    // An answer in words is followed by a run, and no numbers of sources stand above either.
    assert!(
        done.stdout.contains("A run shows it: With two leaders") && !done.stdout.contains("S0-"),
        "{done}"
    );
}

#[test]
fn a_symptom_gets_its_causes_in_the_language_of_the_question() {
    for (query, title) in
        [("where did my acknowledged write go", "likely causes"), ("我已经确认的写入去哪了", "可能的原因")]
    {
        finish(&mut raftcheck(&["ask", query]))
            .exits(0)
            .prints(title)
            .prints("raftcheck run rules --cell waiter --store my-kv.yaml\n")
            .prints("raftcheck ask ghost-write\n");
    }
}

#[test]
fn two_parts_get_two_answers() {
    let query = "What if the master's drive fills up? What if four of seven servers are down?";
    let done = finish(&mut raftcheck(&["ask", query, "--dry-run", "--format", "json"])).exits(0);
    let document: serde_json::Value = serde_json::from_str(&done.stdout).expect("one JSON document");
    assert_eq!(document["questions"][0]["id"], "disk-full-leader", "{done}");
    assert_eq!(document["questions"][1]["id"], "majority-down", "{done}");
}

#[test]
fn in_a_pipe_each_line_of_a_menu_has_its_command() {
    let browse =
        |path: &[&str]| finish(&mut raftcheck(&[&["ask", "--lang", "en", "--browse"], path].concat()));
    browse(&[]).exits(0).prints("What broke?").prints("raftcheck ask --browse disk\n");
    browse(&["disk"]).exits(0).prints("raftcheck ask --browse disk service\n");
    browse(&["disk", "service"]).exits(0).prints("raftcheck ask disk-full-leader\n");
    browse(&["dsk"]).exits(64).complains("it has nodes, network, disk");
}

#[test]
fn words_that_are_not_clear_get_candidates_and_the_short_answer_of_the_closest() {
    let query = "a question about snapshots";
    let done = finish(&mut raftcheck(&["ask", query, "--json"])).exits(64);
    let document: serde_json::Value = serde_json::from_str(&done.stdout).expect("one JSON document");
    assert_eq!(document["questions"], serde_json::json!([]));
    let first = &document["candidates"][0];
    assert!(first["answer"].is_null(), "{done}");
    let command = format!("raftcheck ask {}\n", first["id"].as_str().expect("a name"));
    let done = finish(&mut raftcheck(&["ask", query])).exits(64).prints(&command);
    assert!(!done.stdout.contains("Understood"), "{done}");
    let second = format!("raftcheck ask {}\n", document["candidates"][1]["id"].as_str().expect("a name"));
    let places =
        ["the closest one", &command, "Its short answer", &second].map(|text| done.stdout.find(text));
    assert!(places[0].is_some() && places.is_sorted(), "{done}");
    finish(&mut raftcheck(&["ask", "how do I bake bread for three guests"]))
        .exits(64)
        .complains("nothing fits");
}

#[test]
fn the_basic_terms_are_defined() {
    for (query, answer) in [
        ("what is a quorum", "A quorum is"),
        ("what is a heartbeat", "A heartbeat is"),
        ("what is prevote", "PreVote is"),
        ("什么是心跳", "心跳是"),
    ] {
        finish(&mut raftcheck(&["ask", query, "--dry-run"])).exits(0).prints(answer);
    }
}

#[test]
fn on_a_terminal_a_candidate_is_picked() {
    for (typed, code, answers) in [("99\n1 2\n", 0, 2), ("\n", 64, 0)] {
        let mut screen =
            Screen::with_keyboard(raftcheck(&["ask", "--dry-run", "a question about snapshots"]));
        screen.wait_for("for none: ");
        screen.terminal.write_all(typed.as_bytes()).unwrap();
        let (text, _) = screen.exits(code);
        assert_eq!(text.matches("Understood as").count(), answers, "{text}");
    }
}

#[test]
fn answers_are_also_for_programs() {
    let done = finish(&mut raftcheck(&["ask", "t-term", "--json", "--lang", "en"])).exits(0);
    let document: serde_json::Value = serde_json::from_str(&done.stdout).expect("one JSON document");
    assert_eq!(document["questions"][0]["id"], "t-term");
    assert!(document["questions"][0]["answer"].as_str().is_some_and(|answer| answer.contains("term")));
    let done = finish(&mut raftcheck(&["ask", "--json"])).exits(0);
    let document: serde_json::Value = serde_json::from_str(&done.stdout).expect("one JSON document");
    assert!(document["questions"].as_array().is_some_and(|questions| questions.len() > 100));
    assert_eq!(document["groups"][0]["group"], "A");
}

#[test]
fn all_questions_can_be_planned() {
    // Nothing is run; every suite of the catalogue is read.
    finish(&mut raftcheck(&["ask", "--all", "--dry-run", "--lang", "en"])).exits(0);
}

#[test]
fn a_dry_run_links_the_paper_and_states_the_bounds_of_the_suite() {
    finish(&mut raftcheck(&["ask", "majority-down", "--dry-run", "--lang", "en"]))
        .exits(0)
        .prints("Sources: Raft paper 5.2")
        .prints("https://raft.github.io/raft.pdf")
        .prints("No write succeeds for at least 350 ms");
}
