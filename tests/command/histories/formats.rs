//! Histories as people have them, from the file to the exit code and the words.

use super::{HOLDS, INCONCLUSIVE, USAGE, VACUOUS, VIOLATED, check, judge};
use crate::support::{Place, finish, raftcheck};

/// Calls, each followed by its answer: process, function, argument, answer.
fn calls(calls: &[(&str, &str, &str, &str)]) -> String {
    let entry = |kind: &str, process: &str, f: &str, value: &str| {
        format!("{{:process {process}, :type :{kind}, :f :{f}, :value {value}}}\n")
    };
    let both = |(process, f, argument, answer): &(&str, &str, &str, &str)| {
        entry("invoke", process, f, argument) + &entry("ok", process, f, answer)
    };
    calls.iter().map(both).collect()
}

#[test]
fn clients_have_names() {
    let text = calls(&[("\"importer\"", "write", "20", "20"), ("0", "read", "nil", "20")]);
    judge("h.edn", &text, &[]).exits(HOLDS);
    let text = calls(&[("0", "write", "1", "1"), (":reader", "read", "nil", "2")]);
    let done = judge("h.edn", &text, &["--explain"])
        .exits(VIOLATED)
        .prints("lines 3 .. 4  process reader  read x -> 2");
    done.prints("    process reader  |---a---|");
    let json = judge("h.edn", &text, &["--format", "json"]).exits(VIOLATED);
    assert!(json.stdout.contains("\"who\": \"process reader\""), "{json}");
    let steps = "{:type :ok, :process \"b\", :value [[:append x 1] [:r y [1]]]}
                 {:type :ok, :process \"a\", :value [[:append x 2] [:append y 1]]}
                 {:type :ok, :process \"a\", :value [[:r x [1 2]]]}\n";
    judge("h.edn", steps, &[]).exits(VIOLATED).prints("G1c: ").prints("process b  append x 1");
}

#[test]
fn joined_logs_are_noticed_and_shown_with_their_times() {
    let entry = |kind: &str, process: u8, f: &str, value: u8, ms: i64| {
        format!("{{:type :{kind} :f :{f} :value {value} :process {process} :time {}}}\n", ms * 1_000_000)
    };
    let text = |first: i64| {
        [
            entry("invoke", 0, "write", 1, first),
            entry("ok", 0, "write", 1, first + 10),
            entry("invoke", 0, "write", 2, first + 40),
            entry("ok", 0, "write", 2, first + 50),
            entry("invoke", 1, "read", 0, first + 20),
            entry("ok", 1, "read", 1, first + 30),
        ]
    };
    let place = Place::new();
    let page = place.path().join("page.html");
    let file = place.write("h.edn", text(10).concat());
    let done = check(&file, &["--explain", "--html", &page.display().to_string()]).exits(VIOLATED);
    done.prints("  30.000 .. 40.000 ms  process 1  read x -> 1")
        .prints("note: times go back in line 5")
        .prints("b stands before c in the file");
    let sorted = |first| [0, 1, 4, 5, 2, 3].map(|at| text(first)[at].clone()).concat();
    let done = judge("h.edn", &sorted(10), &[]).exits(HOLDS);
    assert!(!done.stdout.contains("go back"), "{done}");
    // A clock may have begun anywhere.
    let wrong = sorted(-70).replace(":value 1 :process 1", ":value 2 :process 1");
    judge("h.edn", &wrong, &[]).exits(VIOLATED).prints("  -50.000 .. -40.000 ms  process 1  read x -> 2");
    judge("h.edn", &wrong, &["--format", "json"]).exits(VIOLATED).prints("\"start\": -50000000");
    let file = place.write("early.edn", &wrong);
    check(&file, &["--html", &page.display().to_string()]).exits(VIOLATED);
    assert!(std::fs::read_to_string(&page).expect("a page").contains("-50.000 .. -40.000 ms"));
}

#[test]
fn what_could_not_have_shown_anything_is_no_success() {
    let nothing = "could not have shown anything";
    for text in [
        calls(&[("0", "add", "3", "3"), ("1", "add", "4", "4")]),
        calls(&[("0", "enqueue", "3", "3")]),
        calls(&[("0", "write", "3", "3")])
            + "{:process 1 :type :invoke :f :read}\n{:process 1 :type :fail :f :read}\n",
        calls(&[("0", "txn", "[[:append 1 1]]", "[[:append 1 1]]")]),
        calls(&[("0", "txn", "[[:w 1 1]]", "[[:w 1 1]]")]),
    ] {
        judge("h.edn", &text, &[]).exits(VACUOUS).prints(nothing);
    }
    // A refused CAS could have been carried out, and a read that found nil could have found something else.
    let refused =
        "{:process 0 :type :invoke :f :cas :value [1 2]}\n{:process 0 :type :fail :f :cas :value [1 2]}\n";
    let write = calls(&[("0", "write", "3", "3")]);
    judge("h.edn", &format!("{write}{refused}"), &[]).exits(HOLDS);
    judge("h.edn", &(write + &calls(&[("0", "read", "nil", "nil")])), &["--nil-reads", "any"]).exits(HOLDS);
}

/// Maelstrom's counters and sets.
#[test]
fn where_last_reads_are_marked_the_others_may_lag() {
    let last = |process: &str, value: &str| {
        calls(&[(process, "read", "nil", value)]).replace("}\n", ", :final? true}\n")
    };
    let unknown = "{:process 5 :type :invoke :f :add :value 10}\n";
    let text = calls(&[("0", "add", "3", "3"), ("1", "read", "nil", "0")]) + unknown;
    let both = format!("{text}{}{}", last("1", "13"), last("2", "3"));
    judge("h.edn", &both, &[])
        .exits(HOLDS)
        .prints("may lag (1 read); --model counter allows no read to lag")
        .prints("not checked: whether the replicas converge");
    judge("h.edn", &both, &["--model", "counter"]).exits(VIOLATED);
    judge("h.edn", &(text.clone() + &last("1", "10")), &[]).exits(VIOLATED).prints("read x -> 10");
    judge("h.edn", &(text.clone() + &last("1", "0")), &["--initial", "-3"]).exits(HOLDS);
    let failed = last("1", "0").replace(":type :ok", ":type :fail");
    judge("h.edn", &(text + &failed), &[]).exits(VACUOUS);
    let set = calls(&[("0", "add", "3", "3"), ("1", "read", "nil", "#{}")]) + &last("1", "#{3}");
    judge("h.edn", &set, &[]).exits(HOLDS).prints("model set");
    let broadcast = set.replace(":add", ":broadcast").replace("#{}", "[]");
    judge("h.edn", &broadcast.replace("#{3}", "[3]"), &[]).exits(HOLDS);
    judge("h.edn", &broadcast.replace("#{3}", "[]"), &[]).exits(VIOLATED);
}

#[test]
fn a_final_read_does_not_cancel_what_earlier_reads_saw() {
    let last = |value| calls(&[("7", "read", "nil", value)]).replace("}\n", ", :final? true}\n");
    let read = |value| calls(&[("1", "read", "nil", value)]);
    let add = |value, end| calls(&[("2", "add", value, value)]).replace(":type :ok", end);
    let done = add("4", ":type :ok");
    let failed = add("6", ":type :fail");
    let unknown = add("6", ":type :info").replace(":process 2", ":process 3");
    for (parts, exit, words) in [
        ([&done, &unknown, &read("#{6}"), &last("#{4 6}")], HOLDS, "no violation"),
        ([&done, &unknown, &read("#{4}"), &last("#{4}")], HOLDS, "no violation"),
        ([&done, &unknown, &read("#{6}"), &last("#{4}")], VIOLATED, "lost element"),
        ([&done, &unknown, &read("#{5}"), &last("#{4}")], VIOLATED, "no client added it"),
        ([&done, &failed, &read("#{6}"), &last("#{4}")], VIOLATED, "its add failed"),
        ([&done, &read("#{6}"), &unknown, &last("#{4 6}")], VIOLATED, "before its add began"),
        ([&done, &unknown, &read("6"), &last("10")], HOLDS, "no violation"),
        ([&done, &unknown, &read("10"), &last("4")], VIOLATED, "lost update"),
        ([&unknown, &read("6"), &done, &last("4")], VIOLATED, "at least 10"),
        ([&done, &failed, &read("10"), &last("4")], VIOLATED, "only 0 to 4"),
        ([&done, &read("10"), &unknown, &last("10")], VIOLATED, "only 0 to 4"),
    ] {
        judge("h.edn", &parts.map(String::as_str).concat(), &[]).exits(exit).prints(words);
    }
    let of_key = |text: &str, key: &str| text.replace(":f ", &format!(":key \"{key}\" :f "));
    let two_keys = of_key(&done, "a") + &of_key(&done, "b") + &of_key(&last("#{4}"), "a");
    judge("h.edn", &two_keys, &[]).exits(HOLDS).prints("not checked: whether updates of key b were lost");
}

#[test]
fn a_g_set_of_maelstrom_is_judged_by_the_reads_after_its_pause() {
    let store = tempfile::tempdir().unwrap();
    let test = store.path().join("g-set/20260101T120000");
    std::fs::create_dir_all(&test).unwrap();
    let at = |time: u64, call| calls(&[call]).replace("}\n", &format!(", :time {time}}}\n"));
    for (last, exit) in [("[3]", HOLDS), ("[]", VIOLATED)] {
        let text = at(1, ("0", "add", "3", "3"))
            + &at(2, ("1", "read", "nil", "[]"))
            + &at(900, ("1", "read", "nil", last));
        std::fs::write(test.join("history.edn"), text).unwrap();
        crate::support::finish(crate::support::raftcheck(&["check"]).arg(&test)).exits(exit);
    }
}

#[test]
fn what_is_no_history_of_a_model_is_refused_in_words() {
    let drain = calls(&[("0", "enqueue", "1", "1"), ("0", "drain", "nil", ":exhausted")]);
    judge("h.edn", &drain, &[])
        .exits(USAGE)
        .complains("h.edn:3:1: ")
        .complains("such as [1 2], or nil for none, and not :exhausted");
    let balances = calls(&[("0", "read", "nil", "{0 50, 1 50}")]);
    judge("h.edn", &balances, &[]).exits(USAGE).complains("--model multi-register");
    judge("h.edn", &balances, &["--model", "multi-register", "--initial", "{0 50, 1 50}"]).exits(HOLDS);
    judge("h.edn", &balances, &["--model", "register", "--initial", "{1 50, 0 50}"]).exits(HOLDS);
}

#[test]
fn every_encoding_that_windows_saves_is_read() {
    let text =
        calls(&[("0", "write", "\"é\"", "\"é\""), ("0", "read", "nil", "\"è\"")]).replace('\n', "\r\n");
    let place = Place::new();
    let units = || std::iter::once(0xfeff).chain(text.encode_utf16());
    for (name, bytes) in [
        ("utf8", ["\u{feff}".as_bytes(), text.as_bytes()].concat()),
        ("utf16le", units().flat_map(u16::to_le_bytes).collect()),
        ("utf16be", units().flat_map(u16::to_be_bytes).collect()),
    ] {
        let file = place.path().join(name);
        std::fs::write(&file, bytes).expect("written");
        check(&file, &[]).exits(VIOLATED).prints("lines 3 .. 4  process 0  read x -> \"è\"");
    }
    judge("returns", &text.replace("\r\n", "\r"), &[]).exits(USAGE).complains("a carriage return alone");
    let unmarked = place.write("unmarked", Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes)));
    check(&unmarked, &[]).exits(USAGE).complains("the file is not in UTF-8");
    let file = place.path().join("cp1252");
    std::fs::write(&file, text.chars().map(|letter| letter as u8).collect::<Vec<u8>>()).expect("written");
    check(&file, &[])
        .exits(USAGE)
        .complains("cp1252:1:47: this string is not UTF-8; ")
        .complains("iconv -f WINDOWS-1252");
}

/// A key, a node and the name of a file can hold what moves the cursor or looks like a result.
#[test]
fn nothing_in_a_history_acts_on_the_terminal() {
    let line = |rest: &str| {
        format!("{{\"t\":1,\"p\":0,\"key\":\"a\\u001b[31m\\nPASS\",\"node\":\"n\\u001b[2J\",{rest}}}\n")
    };
    let text = "{\"format\":\"raftcheck-history\",\"version\":1}\n".to_owned()
        + &line("\"type\":\"invoke\",\"f\":\"get\"")
        + &line("\"type\":\"ok\",\"f\":\"get\",\"value\":5");
    let done = judge("h\u{1b}.jsonl", &text, &["--explain"]).exits(VIOLATED);
    assert!(!done.stdout.contains('\u{1b}') && !done.stdout.contains("\nPASS"), "{done}");
    done.prints("process 0 via n\\u{1b}[2J  read a\\u{1b}[31m\\nPASS -> 5");
}

/// The lines and the program of docs/guides/histories.md do what it says.
#[test]
fn the_example_in_the_docs_is_a_history() {
    let manual = include_str!("../../../docs/guides/histories.md");
    let block = |language: &str| {
        manual.split(&format!("```{language}\n")).nth(1).and_then(|rest| rest.split("```").next())
    };
    let lines = block("json").expect("lines of a history");
    judge("h.jsonl", lines, &[])
        .exits(VIOLATED)
        .prints("process b  read x -> null".replace("null", "nil").as_str());
    let place = Place::new();
    let program = place.write("record.py", block("python").expect("a program"));
    let python = std::process::Command::new("python3").arg(&program).current_dir(place.path()).output();
    let python = python.expect("python3 is installed");
    assert!(python.status.success(), "{}", String::from_utf8_lossy(&python.stderr));
    finish(raftcheck(&["check"]).arg(place.path().join("history.jsonl")))
        .exits(HOLDS)
        .prints("2 operations on 1 key");
}

#[test]
fn elements_that_never_came_out_of_a_queue_are_counted() {
    let enqueues = ["7", "8", "8", "9"].map(|element| ("0", "enqueue", element, element));
    let with = |last| judge("h.edn", &(calls(&enqueues) + &calls(&[last])), &[]);
    let drained = with(("1", "drain", "nil", "[7 8]")).exits(HOLDS);
    drained.prints("2 of 4 acknowledged elements never came out, such as 8");
    with(("1", "dequeue", "nil", "7")).exits(HOLDS).prints("3 of 4 acknowledged elements");
    let all = with(("1", "drain", "nil", "[7 8 8 9]")).exits(HOLDS);
    assert!(!all.stdout.contains("never came out"), "{all}");
}

#[test]
fn brackets_do_not_change_the_verdict_on_transactions() {
    let text =
        calls(&[("0", "txn", "[[:w :x 1]]", "[[:w :x 1]]"), ("0", "txn", "[[:r :x nil]]", "[[:r :x nil]]")]);
    for text in [format!("[{text}]"), text] {
        judge("h.edn", &text, &[]).exits(VIOLATED);
        judge("h.edn", &text, &["--model", "rw-register"]).exits(VIOLATED).prints("model rw-register");
    }
}

#[test]
fn a_long_fork_breaks_snapshot_isolation() {
    let history = |last_read| {
        let both = "[[:r 0 nil] [:r 1 nil]]";
        calls(&[
            ("0", "write", "[[:w 0 1]]", "[[:w 0 1]]"),
            ("1", "write", "[[:w 1 1]]", "[[:w 1 1]]"),
            ("2", "read", both, "[[:r 0 1] [:r 1 nil]]"),
            ("3", "read", both, last_read),
        ])
    };
    let level = ["--consistency", "snapshot-isolation"];
    judge("h.edn", &history("[[:r 0 1] [:r 1 1]]"), &level).exits(HOLDS);
    judge("h.edn", &history("[[:r 0 nil] [:r 1 1]]"), &level).exits(VIOLATED);
}

#[test]
fn the_name_of_a_process_may_be_wider_than_any_column() {
    let name = format!("\"{}\"", "p".repeat(70_000));
    let history = calls(&[(&name, "write", "1", "1"), (&name, "read", "nil", "2")]);
    judge("h.edn", &history, &["--explain"]).exits(VIOLATED);
}

#[test]
fn the_reads_of_a_bank_have_one_total() {
    let history = |reads: &[&str]| {
        let transfer = "{:from 0, :to 1, :amount 5}";
        let reads = reads.iter().map(|balances| ("0", "read", "nil", *balances));
        calls(&Vec::from_iter([("1", "transfer", transfer, transfer)].into_iter().chain(reads)))
    };
    let right = history(&["{0 60, 1 40}", "[55 45]"]);
    judge("h.edn", &right, &[]).exits(HOLDS).prints("--initial TOTAL");
    judge("h.edn", &right, &["--initial", "100"]).exits(HOLDS);
    judge("h.edn", &right, &["--initial", "90"]).exits(VIOLATED).prints("the total of the bank is 90");
    judge("h.edn", &right, &["--initial", "much"]).exits(USAGE);
    judge("h.edn", &history(&["[55 40]", "[55 45]", "[55 45]"]), &[])
        .exits(VIOLATED)
        .prints("100 in one read and to 95");
    judge("h.edn", &history(&["[55 45]"]), &[]).exits(INCONCLUSIVE).prints("only one read");
    judge("h.edn", &history(&["nil", "nil"]), &[]).exits(INCONCLUSIVE);
    judge("h.edn", &history(&["[55 45]", "[55 45]", "[54.5 45]"]), &[]).exits(INCONCLUSIVE);
    judge("h.edn", &history(&["[55 45]", "[55 40]", "[54.5 45]"]), &[]).exits(VIOLATED);
    judge("h.edn", &history(&["[55 45]", "[107 -7]"]), &[]).exits(HOLDS).prints("the balance -7. Negative");
    for empty in ["{}", "[]", "nil"] {
        judge("h.edn", &history(&[empty, "[55 45]", "[55 45]"]), &[]).exits(HOLDS);
        let emptied = history(&["[55 45]", empty, empty]);
        judge("h.edn", &emptied, &[]).exits(VIOLATED).prints("100 in one read and to 0 in another");
        judge("h.edn", &emptied, &["--initial", "100"]).exits(VIOLATED).prints("add up to 0");
    }
}

#[test]
fn a_read_beside_the_first_one_that_finds_the_accounts_may_find_none() {
    let line = |process: u8, kind: &str, value: &str| {
        format!(r#"{{"process": {process}, "type": "{kind}", "f": "read", "value": {value}}}"#) + "\n"
    };
    let transfer = (line(3, "invoke", "{}") + &line(3, "ok", "{}")).replace("read", "transfer");
    let [slow, quick, empty] = [(0, "[9, 1]"), (1, "[9, 1]"), (2, "{}")]
        .map(|(process, value)| [line(process, "invoke", "null"), line(process, "ok", value)]);
    let history = |lines: [&String; 6]| String::from_iter(lines.map(String::as_str)) + &transfer;
    let beside = history([&slow[0], &quick[0], &empty[0], &quick[1], &slow[1], &empty[1]]);
    judge("h.json", &beside, &[]).exits(HOLDS);
    let after = history([&slow[0], &quick[0], &quick[1], &empty[0], &empty[1], &slow[1]]);
    judge("h.json", &after, &[]).exits(VIOLATED);
}

#[test]
fn brackets_hide_no_element_that_a_queue_or_a_set_has_lost() {
    for (update, read) in [("enqueue", "dequeue"), ("add", "read")] {
        let lines = calls(&[("0", update, "1", "1"), ("1", read, "nil", "nil")]);
        judge("h.edn", &lines, &[]).exits(VIOLATED);
        judge("h.edn", &format!("[{lines}]"), &[]).exits(VIOLATED);
    }
}

#[test]
fn a_pass_counts_the_reads_of_nil_that_it_has_ignored() {
    let lines = calls(&[("0", "write", "1", "1"), ("1", "read", "nil", "nil")]);
    judge("h.edn", &format!("[{lines}]"), &[]).exits(HOLDS).prints("1 read of nil was ignored");
}
