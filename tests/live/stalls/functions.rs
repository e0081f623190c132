//! Functions as crash points and moments.

use std::process::Command;

use super::{PUT, STORE, faults, force_race, place, plan, run, scenario};
use crate::support::{Place, finish, json};

/// In its mode `race`, the store prints a line inside `swap`.
fn swaps(place: &Place) -> usize {
    let log = std::fs::read_to_string(place.only_run().join("nodes/n1/stdout.log")).unwrap();
    log.matches("swap\n").count()
}

#[test]
fn a_node_crashes_when_it_enters_a_function_also_an_inlined_one() {
    for function in ["answer", "swap"] {
        let Some(place) = place("-g") else { return };
        place.write("cell.yaml", STORE.replace("keeps: nothing\n", ""));
        let crash = format!(
            "crash-at: {{ target: n1, point: enter {function}, limit: none }}, wait: restart, wait: write"
        );
        run(&place, "plain", &plan(&crash)).exits(0);
        let record = json(&place.only_run().join("run.json"));
        assert_eq!(record["strikes"][0]["point"], format!("enter {function}"), "{record}");
        assert_eq!(record["restarts"], 1, "{record}");
        let mut limitations = record["limitations"].as_array().into_iter().flatten();
        assert!(limitations.all(|limitation| limitation["kind"] != "breakpoint"), "{record}");
    }
}

#[test]
fn a_node_is_paused_before_it_executes_the_function_that_a_step_waits_for() {
    let Some(place) = place("-g") else { return };
    let steps = scenario(&[
        PUT,
        // The wait begins first, because a thread that enters before it is not held.
        "parallel: [[wait: enter swap, pause: actor, kill: actor], [begin: { cas: { at: n1, key: k, from: 1, to: 2 }, as: swap }]]",
    ]);
    place.write("cell.yaml", STORE.replace("keeps: nothing\n", ""));
    run(&place, "race", &steps).exits(0);
    assert_eq!(json(&place.only_run().join("run.json"))["moments"]["enter swap"], 1);
    assert_eq!(swaps(&place), 0);
}

#[test]
fn each_entry_is_a_moment_of_its_own_also_in_forked_processes() {
    let Some(place) = place("-g") else { return };
    let waits = "wait: enter answer, pause: { target: actor, for: 20ms, limit: none }, wait: healed";
    run(&place, "forks", &plan(&[waits; 5].join(", "))).exits(0).prints("5 faults installed");
    assert!(json(&place.only_run().join("run.json")).get("missed_moments").is_none());
}

#[test]
fn a_function_that_cannot_be_watched_gets_advice_and_no_verdict() {
    let wait = plan("wait: enter answr, pause: { target: actor, for: 20ms, limit: none }");
    for (option, advice) in [("-g", "The closest names are `answer`"), ("-s", "without `strip`")] {
        let Some(place) = place(option) else { return };
        run(&place, "plain", &wait).exits(64).prints(advice);
    }
    let Some(place) = place("-g") else { return };
    run(&place, "plain", &plan("crash-at: { point: enter swap, how: hold }"))
        .exits(64)
        .complains("use `stall-thread`");
}

#[test]
fn the_functions_of_a_library_are_found_also_if_the_loader_starts_the_program() {
    let Some(place) = place("-g") else { return };
    place.write(
        "main.c",
        "int start(int, char **); int main(int count, char **arguments) { return start(count, arguments); }",
    );
    let library = "-O2 -g -w -pthread -shared -fPIC -Dmain=start cell.c -o libstore.so";
    for arguments in [library, "-s main.c -L. -lstore -Wl,-rpath,$ORIGIN -o cell"] {
        finish(Command::new("cc").args(arguments.split(' ')).current_dir(place.path())).exits(0);
    }
    place.write("cell.yaml", STORE.replace("'{folder}/cell", "'/lib64/ld-linux-x86-64.so.2 {folder}/cell"));
    force_race(&place, "swap").exits(1).prints("linearizable");
    assert!(faults(&place).contains("in `swap` ("));
}

#[test]
fn a_signal_does_not_fail_a_write_that_waits_for_the_watch_of_crash_points() {
    let Some(place) = place("-g") else { return };
    place.write("cell.yaml", STORE.replace("keeps: nothing\n", ""));
    let writes = ["wait: write"; 60].join(", ");
    run(&place, "ticks", &plan(&format!("crash-at: {{ point: rename none, limit: none }}, {writes}")))
        .exits(4);
    let record = json(&place.only_run().join("run.json"));
    assert_eq!((record["restarts"].as_u64(), record.get("deaths")), (Some(0), None), "{record}");
    assert!(record["moments"]["write"].as_u64() >= Some(60), "{record}");
}
