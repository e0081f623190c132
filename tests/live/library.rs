//! Runs that a test starts itself, through the crate `runs`, in a process that is not `raftcheck`.

use std::sync::mpsc::channel;

use judge::Judged;
use report::Reporter;
use rundir::plan::Plan;
use rundir::{Phase, RunEvent};
use runs::{RunRequest, Runner};
use util::exit::{Exit, Failure};

use crate::support::{Place, verdict};

/// Calls its function when the warm-up of a run is over.
pub(crate) struct AfterWarmUp<'a>(pub(crate) &'a (dyn Fn() + Sync));

impl Reporter for AfterWarmUp<'_> {
    fn event(&self, _: &Plan, event: &RunEvent) {
        if matches!(event, RunEvent::Phase { phase: Phase::Faults, .. }) {
            self.0();
        }
    }

    fn judged(&self, _: &Judged) {}

    fn finished(&self, _: &[Judged]) {}
}

fn run(runner: &Runner, steps: &str, after_warm_up: &(dyn Fn() + Sync)) -> Judged {
    attempt(runner, steps, after_warm_up).unwrap()
}

fn attempt(runner: &Runner, steps: &str, after_warm_up: &(dyn Fn() + Sync)) -> Result<Judged, Failure> {
    let text = crate::runs::suite("", &[steps]);
    let suite = suite::read("library.yaml", text.as_bytes(), &[], &suite::registry());
    let suite = suite.unwrap_or_else(|problems| panic!("{problems}"));
    let version = runner.probe(&suite, "library.yaml").unwrap();
    let request = RunRequest { version: &version, ..RunRequest::new(&suite, &text, "", 1) };
    runner.execute(&request, &Place::new().out(), &AfterWarmUp(after_warm_up))
}

#[test]
fn a_run_gets_its_verdict_while_that_of_another_runner_is_interrupted() {
    let [first, second] = [(); 2].map(|()| Runner::new(env!("CARGO_BIN_EXE_raftcheck")));
    let (begins, has_begun) = channel();
    let (whole, cut_short) = std::thread::scope(|scope| {
        let long = scope.spawn(|| run(&second, "wait: 9m", &move || begins.send(()).unwrap()));
        has_begun.recv().expect("the long run begins");
        // Both runs are in progress at the request.
        (run(&first, crate::runs::ONE_FAULT, &|| second.interrupt().request()), long.join().unwrap())
    });
    assert_eq!(whole.exit, Exit::AsExpected, "{}", whole.headline);
    assert_eq!(verdict(&serde_json::json!(whole), "linearizable"), "holds");
    assert!(whole.calls.ok > 0 && !first.interrupt().is_requested());
    assert_eq!(cut_short.exit, Exit::Interrupted, "{}", cut_short.headline);
}

#[test]
fn a_panic_in_one_run_is_a_failure_of_the_harness_and_spares_the_next_run() {
    let runner = Runner::new(env!("CARGO_BIN_EXE_raftcheck"));
    let failure =
        attempt(&runner, crate::runs::ONE_FAULT, &|| panic!("planted")).expect_err("it has panicked");
    assert!(failure.exit == Exit::Harness && failure.message.contains("planted"), "{failure}");
    assert_eq!(run(&runner, crate::runs::ONE_FAULT, &|| ()).exit, Exit::AsExpected);
}
