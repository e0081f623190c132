//! Correct programs that a tracer could misread: one with a leak sanitizer, one under a debugger, and one whose main thread has exited.

use super::{GET, PUT, STORE, place, run, scenario, stall};
use crate::support::{lacks_program, not_tested};

const START: &str = "{folder}/cell {address} {mode}; exit $?";

#[test]
fn faults_hit_a_node_whose_main_thread_has_exited() {
    let Some(place) = place("-DMAIN_THREAD_EXITS") else { return };
    place.write("cell.yaml", STORE.replace(START, "exec {folder}/cell {address} {mode}"));
    run(&place, "plain", &scenario(&[PUT, &stall("serve"), GET, "pause: n1", "resume: n1", GET])).exits(0);
}

#[test]
fn a_leak_check_that_the_tracer_prevents_is_no_failure_of_the_store() {
    let library = format!("/usr/lib/{}-linux-gnu/libasan.so.8", std::env::consts::ARCH);
    if !std::path::Path::new(&library).exists() {
        return not_tested(format!("a leak sanitizer ({library} is not installed)"));
    }
    let Some(place) = place("-g") else { return };
    let outcome = |variables: &str| {
        let check = format!("test ! -e cells || {variables} LD_PRELOAD={library} /bin/true || exit; {START}");
        place.write("cell.yaml", STORE.replace(START, &check).replace("keeps: nothing", "recovery: 60s"));
        let steps = scenario(&[PUT, &stall("syscall write"), GET, "kill: n1", "start: n1"]);
        run(&place, "plain", &steps)
    };
    outcome("").exits(0);
    outcome("LSAN_OPTIONS=").prints("no verdict: the leak sanitizer of n1 failed");
}

#[test]
fn eintr_in_a_node_under_a_debugger_is_no_failure_of_the_store() {
    let Some(place) = place("-g").filter(|_| !lacks_program("strace", "a node under a debugger")) else {
        return;
    };
    let outcome = |before: &str, redirection: &str, steps: &[&str]| {
        let start =
            format!("{before} strace -o /dev/null {{folder}}/cell {{address}} {{mode}} {redirection}");
        let store = STORE.replace("keeps: nothing", "logs: { files: cell.log }").replace(START, &start);
        place.write("cell.yaml", store);
        let armed = "{ fault: { crash-at: { point: rename none, limit: none } }, label: armed }";
        let steps =
            scenario(&[steps, &[armed, "put: { at: n1, key: k, value: 1 }", "wait: exited(n1)"]].concat());
        run(&place, "ticks", &format!("{steps}\nfinish: as-is"))
    };
    for redirection in ["", "2>{data}/cell.log"] {
        outcome("exec", redirection, &[])
            .exits(2)
            .prints("no verdict: n1 has logged EINTR")
            .prints("n1 exited (");
    }
    // A line of an earlier start does not explain a silent crash.
    let once = "mkdir once 2>/dev/null && echo EINTR; exec";
    outcome(once, "2>/dev/null", &["kill: n1", "start: n1"]).exits(1).prints("n1 ran without the tracer");
}
