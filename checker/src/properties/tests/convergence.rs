//! `converges` on replicas that get 3 s to agree.

use super::*;

/// Judges calls on one key that are a second apart. A call is `node function argument -> answer`; `final` begins the final reads,
/// and `wait` lets the time to agree pass. A call that begins with `+` is by the client of the one before it. `exit`, `clock` and `cut`
/// are faults.
fn on(calls: &str) -> Verdict {
    const SECOND: u64 = 1_000_000_000;
    let mut history = History::default();
    let mut final_reads_from = None;
    let mut time = 0;
    let mut process = ProcessId(0);
    let (mut disturbances, mut exits) = (Disturbances::default(), Vec::new());
    for call in calls.split(';').map(str::trim) {
        time += SECOND;
        process.0 += u64::from(call.contains(" -> ") && !call.starts_with('+'));
        let call = call.trim_start_matches('+');
        let Some((asked, answer)) = call.split_once(" -> ") else {
            match call {
                "final" => final_reads_from = Some(history.events.len()),
                "wait" => time += 3 * SECOND,
                "exit" => exits.push(time),
                "clock" => disturbances.first_clock_fault = Some(time),
                "cut" => disturbances.periods.push(time..time + 3 * SECOND),
                _ => panic!("{call}"),
            }
            continue;
        };
        let words: Vec<&str> = asked.split(' ').collect();
        let key = Key::new("k");
        let value = words.get(2).map_or(Value::Nil, |word| edn(word));
        let op = match words[1] {
            "write" => Op::Write { key, value },
            "append" => Op::Append { key, value },
            "delete" => Op::Delete { key },
            function => op(function, "k", value),
        };
        for body in [EventBody::Invoke(op), EventBody::Complete(outcome(answer, edn))] {
            history.events.push(Event { time, process, node: Some(words[0].to_owned()), body });
        }
    }
    let history = packed(history);
    let disturbances = &Disturbances { exits: Some(exits), ..disturbances };
    let run =
        Run { convergence_ns: Some(3 * SECOND), disturbances, ..Run::of_history(&history, final_reads_from) };
    (find("converges").unwrap().judge)(&run, &Params::default(), &BUDGET)
}

#[test]
fn a_difference_counts_only_if_it_lasts() {
    for (updates, read, one, other) in [
        ("n1 add 1 -> ok; n1 add 2 -> ?", "members", "[2 1]", "[1]"),
        ("n1 append 1 -> ok; n1 append 2 -> ?", "read", "[1 2]", "[1]"),
        ("n1 append 1 -> ok; n2 append 2 -> ?", "read", "[1 2]", "[2 1]"),
        ("n1 increment 1 -> ok; n1 increment 2 -> ?", "read", "3", "1"),
        ("n1 write 1 -> ok; n1 write 2 -> ?", "read", "2", "1"),
        ("n1 write 1 -> ok; n1 delete -> ?", "read", "nil", "1"),
    ] {
        let round = |first, second| format!("n1 {read} -> {first}; n2 {read} -> {second}");
        let differing = format!("{updates}; wait; final; {}", round(one, other));
        assert!(matches!(on(&differing), Verdict::Inconclusive(_)), "{differing}");
        assert_holds(&on(&format!("{differing}; wait; {}", round(one, one))));
        assert_violated(&on(&format!("{differing}; wait; {}", round(one, other))), "do not converge");
    }
}

#[test]
fn an_update_that_takes_effect_between_two_rounds_gets_its_own_time() {
    let rounds = "n1 increment 1 -> ?; n1 increment 1 -> ?; wait; final; n1 read -> 1; n2 read -> 0; wait; n1 read -> 2; n2 read -> 1";
    assert!(matches!(on(rounds), Verdict::Inconclusive(_)));
    assert_holds(&on(&format!("{rounds}; wait; n1 read -> 2; n2 read -> 2")));
}

#[test]
fn the_order_of_a_set_is_no_difference() {
    assert_holds(&on(
        "n1 add 1 -> ok; n2 add 2 -> ok; wait; final; n1 members -> [1 2]; n2 members -> [2 1]",
    ));
}

#[test]
fn without_unknown_updates_one_round_proves_a_difference() {
    let writes = "n1 write 1 -> ok; n2 write 2 -> ok; wait; final";
    assert_violated(&on(&format!("{writes}; n1 read -> 1; n2 read -> 2")), "they hold 1 and 2");
    assert_holds(&on(&format!("{writes}; n1 read -> 1; n2 read -> 1")));
}

#[test]
fn what_a_read_saw_is_real_and_lasts() {
    for (calls, words) in [
        ("n1 add 1 -> ?; n1 members -> [1]; final; n1 members -> []; n2 members -> []", "lost element"),
        ("n1 add 1 -> ?; n1 members -> [1]; final; n1 members -> [1]; n2 members -> []", "do not converge"),
        (
            "n1 add 1 -> ?; final; n1 members -> [1]; n2 members -> []; wait; n1 members -> []; n2 members -> []",
            "do not converge",
        ),
        ("n1 add 1 -> ok; n1 members -> [9]; final; n1 members -> [1]", "no client added it"),
        ("n1 add 1 -> !; n1 members -> [1]; final; n1 members -> []", "its add failed"),
        ("n1 members -> [1]; n1 add 1 -> ok; final; n1 members -> [1]", "before its add began"),
        ("n1 increment -2 -> ?; n1 read -> -2; final; n1 read -> 0", "at most -2"),
        ("n1 increment 2 -> ok; n1 read -> 4; final; n1 read -> 2", "only 0 to 2"),
        ("n1 write 1 -> ?; n1 read -> 1; final; n1 read -> nil", "lost write"),
        ("n1 write 1 -> ok; n1 read -> 5; final; n1 read -> 1", "no client wrote that"),
        ("n1 read -> 1; n1 write 1 -> ok; final; n1 read -> 1", "before its write began"),
    ] {
        assert_violated(&on(calls), words);
    }
    for lagging in [
        "n1 add 1 -> !; n1 add 1 -> ok; n1 members -> [1]; n2 members -> []; final; n2 members -> [1]",
        "n1 increment 5 -> ok; n1 increment -2 -> ok; n2 read -> -2; n3 read -> 5; final; n2 read -> 3",
        "n1 increment 5 -> ok; n1 read -> 5; n1 increment -2 -> ?; final; n1 read -> 3",
        "n1 write 1 -> ok; n1 write 2 -> ok; n2 read -> nil; n2 read -> 1; final; n2 read -> 2",
    ] {
        assert_holds(&on(lagging));
    }
}

#[test]
fn a_register_keeps_the_order_that_every_store_has() {
    let ending = |updates: &str, last: &str| {
        on(&format!("{updates}; wait; final; n1 read -> {last}; n2 read -> {last}"))
    };
    for (updates, last, words) in [
        ("n1 write 1 -> ok; +n1 write 2 -> ok", "1", "lost write"),
        ("n1 write 1 -> ok; cut; +n1 write 2 -> ok", "1", "the same client"),
        ("exit; n1 write 1 -> ok; +n1 write 2 -> ok; exit; clock", "1", "lost write"),
        ("n1 write 1 -> ok; +n1 delete -> ok; n2 write 2 -> ok", "1", "lost delete"),
        ("n1 write 1 -> ok; +n1 delete -> ok; +n1 write 2 -> ok", "nil", "lost write"),
        ("n1 write 1 -> ok; n1 delete -> ok", "1", "the last update"),
        ("n1 write 1 -> ok; wait; n2 delete -> ok", "1", "the last update"),
        ("n1 write 1 -> ok; wait; cut; n2 delete -> ok", "1", "the last update"),
    ] {
        assert_violated(&ending(updates, last), words);
    }
    for (updates, last, discarded) in [
        ("n1 write 1 -> ok; n1 write 2 -> ok; n2 write 3 -> ok", "1", 2),
        ("n1 write 1 -> ok; +n2 write 2 -> ok", "1", 1),
        ("n1 write 1 -> ok; exit; +n1 write 2 -> ok", "1", 1),
        ("clock; n1 write 1 -> ok; +n1 write 2 -> ok", "1", 1),
        ("n1 write 1 -> ok; +n1 write 2 -> ?", "1", 0),
        ("n1 write 1 -> ?; n1 write 2 -> ok", "1", 0),
        ("n1 write 1 -> ok; n2 delete -> ok", "1", 1),
        ("n1 write 1 -> ok; cut; wait; n2 delete -> ok", "1", 1),
        ("n1 delete -> ok; +n1 write 2 -> ok; n2 delete -> ?", "nil", 0),
    ] {
        let Verdict::Holds(coverage) = ending(updates, last) else { panic!("{updates}") };
        let counts = coverage.text().contains(&format!("{discarded} acknowledged update"));
        assert_eq!(counts, discarded > 0, "{updates}: {}", coverage.text());
    }
}

#[test]
fn an_element_of_a_list_appears_as_often_as_it_was_appended() {
    assert_violated(&on("n1 append 1 -> ?; final; n1 read -> [1 1]"), "duplicate element");
    assert_holds(&on("n1 append 1 -> ?; n1 append 1 -> ok; final; n1 read -> [1 1]"));
    assert_holds(&on("n1 add 1 -> ok; final; n1 members -> [1 1]"));
}
