//! What the tests of all crates share: their seed, their number of rounds, and a runner that can skip a test while it runs.
//! `docs/internals/testing.md` describes the commands and the variables.
//!
//! Invariant: a test that this host cannot run, even in part, never counts as passed. The built-in runner cannot report that, so
//! test programs that need something of the host use [`main`] or [`trial`].

pub mod mutated;

use std::cell::RefCell;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::io::Write;
use std::ops::Range;
use std::process::ExitCode;
use std::time::{Duration, Instant};

#[doc(hidden)]
pub use inventory::submit;
pub use libtest_mimic::{Arguments, Trial};
use libtest_mimic::{Completion, Failed};
use proptest::test_runner::{Config, RngSeed};
pub use testkit_macros::{cases, test};

/// If this variable is set, a test fails where it would be skipped for lack of a program or a device.
pub const NO_SKIPS: &str = "RAFTCHECK_TEST_ALL";

/// The variable that replaces the default seed. The program reads it too, wherever it would draw a seed.
const SEED: &str = "RAFTCHECK_TEST_SEED";

/// If this variable is set, [`rounds`] returns all rounds.
const FULL_ROUNDS: &str = "RAFTCHECK_TEST_FULL_ROUNDS";

/// The variable that names a file, to which each [`trial`] appends its time in seconds and its name.
const TIMES: &str = "RAFTCHECK_TEST_TIMES";

/// By default, a test does one round in this many.
const QUICK_DIVISOR: u32 = 20;

thread_local! {
    /// What the test of this thread has left out. `None` on a thread whose runner could not report it.
    static SKIPPED: RefCell<Option<Vec<String>>> = const { RefCell::new(None) };
}

fn is_set(variable: &str) -> bool {
    std::env::var_os(variable).is_some()
}

/// The seed of every random choice of a test. It is 1 unless `RAFTCHECK_TEST_SEED` gives another.
pub fn seed() -> u64 {
    let Ok(text) = std::env::var(SEED) else { return 1 };
    text.parse::<u32>()
        .unwrap_or_else(|_| panic!("{SEED} must be a number below 2^32, but is {text:?}"))
        .into()
}

/// The seeds of a test that needs one for each round. They start at 0 by default, and no two values of [`seed`] share one.
pub fn seeds(count: u32) -> Range<u64> {
    let first = seed().wrapping_sub(1) << 32;
    first..first + u64::from(count)
}

/// The configuration of every `proptest!` block. It writes no regression files, because the [`seed`] reproduces a failure.
pub fn proptest_config(cases: u32) -> Config {
    Config { cases, rng_seed: RngSeed::Fixed(seed()), failure_persistence: None, ..Config::default() }
}

/// The rounds of a property test, a fuzzer or a simulation: all of them in `.ci/slow`, and otherwise a twentieth.
pub fn rounds(full: u32) -> u32 {
    quick_or_full(full.div_ceil(QUICK_DIVISOR), full)
}

/// Like [`rounds`], for a size, a stride, or a number of rounds of which a twentieth is not the right share.
pub fn quick_or_full<T>(quick: T, full: T) -> T {
    if is_set(FULL_ROUNDS) { full } else { quick }
}

/// Says that this host cannot test something. The test is then reported as ignored, or fails under [`NO_SKIPS`].
#[track_caller]
pub fn not_tested(why: impl std::fmt::Display) {
    assert!(!is_set(NO_SKIPS), "{NO_SKIPS} is set, but: {why}");
    unsupported(why);
}

/// Like [`not_tested`], for what nobody can install, such as a feature of the kernel. The test is always reported as ignored.
pub fn unsupported(why: impl std::fmt::Display) {
    SKIPPED.with_borrow_mut(|skipped| {
        skipped.as_mut().expect("only the thread of a test can skip it").push(why.to_string());
    });
}

/// Runs a test on this thread, and returns what it has left out.
pub fn skipped_by(test: impl FnOnce()) -> Vec<String> {
    SKIPPED.set(Some(Vec::new()));
    test();
    SKIPPED.take().unwrap_or_default()
}

/// A test for [`run`]. It gets a thread with its name, which a panic prints.
pub fn trial(name: String, test: impl FnOnce() + Send + 'static) -> Trial {
    Trial::ignorable_test(name.clone(), move || {
        let begun = Instant::now();
        let ended = std::thread::Builder::new().name(name.clone()).spawn(|| skipped_by(test))?.join();
        record_time(&name, begun.elapsed())?;
        let skipped = ended.map_err(|_| Failed::from("its panic is printed above"))?;
        if skipped.is_empty() {
            return Ok(Completion::Completed);
        }
        Ok(Completion::ignored_with(format!("not tested: {}", skipped.join("; "))))
    })
}

fn record_time(name: &str, took: Duration) -> std::io::Result<()> {
    let Some(path) = std::env::var_os(TIMES) else { return Ok(()) };
    // One write keeps the lines of parallel tests apart.
    let line = format!("{:7.1} s  {name}\n", took.as_secs_f64());
    std::fs::File::options().create(true).append(true).open(path)?.write_all(line.as_bytes())
}

/// Runs the tests that the command line selects, `threads` at a time unless it says otherwise.
pub fn run(tests: Vec<Trial>, threads: usize) -> ExitCode {
    // The built-in runner takes any number of filters, and this library only one.
    let (mut options, mut filters) = (Vec::new(), Vec::new());
    for word in std::env::args() {
        let is_value = options.last().is_none_or(|option: &String| TAKE_A_VALUE.contains(&option.as_str()));
        if is_value || word.starts_with('-') {
            options.push(word);
        } else {
            filters.push(word);
        }
    }
    let mut arguments = Arguments::from_iter(options);
    arguments.test_threads.get_or_insert(threads);
    let fits =
        |name: &str, filter: &str| if arguments.exact { name == filter } else { name.contains(filter) };
    let is_selected =
        |test: &Trial| filters.is_empty() || filters.iter().any(|filter| fits(test.name(), filter));
    let selected = tests.into_iter().filter(is_selected).collect();
    libtest_mimic::run(&arguments, selected).exit_code()
}

const TAKE_A_VALUE: [&str; 6] = ["--skip", "--test-threads", "--color", "--format", "--logfile", "-Z"];

/// One row of a table of tests. A function with the attribute [`macro@cases`] returns the rows.
pub struct Case {
    name: String,
    run: Box<dyn FnOnce() + Send>,
}

impl Case {
    /// The name of the test is that of the function, followed by `::` and this name.
    pub fn new(name: impl Into<String>, run: impl FnOnce() + Send + 'static) -> Self {
        Self { name: name.into(), run: Box::new(run) }
    }
}

/// A function with the attribute [`macro@test`] or [`macro@cases`].
#[doc(hidden)]
pub struct Test {
    pub module: &'static str,
    pub name: &'static str,
    pub is_ignored: bool,
    pub body: Body,
}

#[doc(hidden)]
pub enum Body {
    Test(fn()),
    Cases(fn() -> Vec<Case>),
}

inventory::collect!(Test);

impl Test {
    fn trials(&self) -> impl Iterator<Item = Trial> {
        let path = Vec::from_iter(self.module.split("::").skip(1).chain([self.name])).join("::");
        let trials = match self.body {
            Body::Test(run) => vec![trial(path, run)],
            Body::Cases(cases) => {
                let cases = cases();
                assert!(!cases.is_empty(), "{path} has no cases");
                cases.into_iter().map(|case| trial(format!("{path}::{}", case.name), case.run)).collect()
            }
        };
        trials.into_iter().map(|trial| trial.with_ignored_flag(self.is_ignored))
    }
}

/// Runs the tests of this program, and passes the [`seed`] on to every process that they start. Call it first in `main`.
pub fn main(threads: usize) -> ExitCode {
    // SAFETY: the program has not started a thread yet.
    unsafe { std::env::set_var(SEED, seed().to_string()) };
    let mut tests: Vec<Trial> = inventory::iter::<Test>().flat_map(Test::trials).collect();
    // The tests of one module wait or compute alike. A fixed mix of the modules keeps the cores evenly busy.
    tests.sort_by_cached_key(|test| BuildHasherDefault::<DefaultHasher>::new().hash_one(test.name()));
    run(tests, threads)
}

#[cfg(test)]
mod tests {
    use libtest_mimic::Conclusion;

    use super::{Arguments, NO_SKIPS, is_set, not_tested, trial};

    #[test]
    fn a_test_that_leaves_something_out_is_never_counted_as_passed() {
        let tests = vec![trial("whole".into(), || ()), trial("partial".into(), || not_tested("no device"))];
        let arguments = Arguments { logfile: Some("/dev/null".into()), ..Arguments::default() };
        let Conclusion { num_passed, num_ignored, num_failed, .. } = libtest_mimic::run(&arguments, tests);
        let expected = if is_set(NO_SKIPS) { (1, 0, 1) } else { (1, 1, 0) };
        assert_eq!((num_passed, num_ignored, num_failed), expected);
    }
}
