//! What the tests of all crates share: their two tiers, and a runner that can skip a test while it runs.
//!
//! The quick tier is `cargo test --workspace`. The full tier adds the tests with `#[ignore = "slow"]` by `--include-ignored`, and
//! the full [`rounds`] by the variable `RAFTCHECK_TEST_ALL`.
//!
//! Invariant: a test that this host cannot run, even in part, never counts as passed. The built-in runner cannot report that, so
//! test programs that need something of the host use [`main`] or [`trial`].

use std::cell::RefCell;
use std::process::ExitCode;

#[doc(hidden)]
pub use inventory::submit;
pub use libtest_mimic::{Arguments, Trial};
use libtest_mimic::{Completion, Failed};
pub use testkit_macros::test;

/// The variable that asks for the full tier.
pub const FULL_TIER: &str = "RAFTCHECK_TEST_ALL";

/// The quick tier does one round in this many.
const QUICK_DIVISOR: u32 = 20;

thread_local! {
    /// What the test of this thread has left out. `None` on a thread whose runner could not report it.
    static SKIPPED: RefCell<Option<Vec<String>>> = const { RefCell::new(None) };
}

fn is_full_tier() -> bool {
    std::env::var_os(FULL_TIER).is_some()
}

/// The rounds of a property test, a fuzzer or a simulation: all of them in the full tier, and a twentieth in the quick one.
pub fn rounds(full: u32) -> u32 {
    if is_full_tier() { full } else { full.div_ceil(QUICK_DIVISOR) }
}

/// Says that this host cannot test something. The test is then reported as ignored. In the full tier it fails.
#[track_caller]
pub fn not_tested(why: impl std::fmt::Display) {
    assert!(!is_full_tier(), "{FULL_TIER} is set, but: {why}");
    unsupported(why);
}

/// Like [`not_tested`], for what nobody can install, such as a feature of the kernel. The test is ignored in the full tier too.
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
        let thread = std::thread::Builder::new().name(name).spawn(|| skipped_by(test))?;
        let skipped = thread.join().map_err(|_| Failed::from("its panic is printed above"))?;
        if skipped.is_empty() {
            return Ok(Completion::Completed);
        }
        Ok(Completion::ignored_with(format!("not tested: {}", skipped.join("; "))))
    })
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

/// A function with the attribute [`macro@test`].
#[doc(hidden)]
pub struct Test {
    pub module: &'static str,
    pub name: &'static str,
    pub is_ignored: bool,
    pub run: fn(),
}

inventory::collect!(Test);

/// Runs the functions of this program that have the attribute [`macro@test`].
pub fn main(threads: usize) -> ExitCode {
    let of_function = |test: &Test| {
        let path: Vec<&str> = test.module.split("::").skip(1).chain([test.name]).collect();
        trial(path.join("::"), test.run).with_ignored_flag(test.is_ignored)
    };
    let mut tests: Vec<Trial> = inventory::iter::<Test>().map(of_function).collect();
    tests.sort_by(|one, other| one.name().cmp(other.name()));
    run(tests, threads)
}

#[cfg(test)]
mod tests {
    use libtest_mimic::Conclusion;

    use super::{Arguments, is_full_tier, not_tested, trial};

    #[test]
    fn a_test_that_leaves_something_out_is_never_counted_as_passed() {
        let tests = vec![trial("whole".into(), || ()), trial("partial".into(), || not_tested("no device"))];
        let arguments = Arguments { logfile: Some("/dev/null".into()), ..Arguments::default() };
        let Conclusion { num_passed, num_ignored, num_failed, .. } = libtest_mimic::run(&arguments, tests);
        let expected = if is_full_tier() { (1, 0, 1) } else { (1, 1, 0) };
        assert_eq!((num_passed, num_ignored, num_failed), expected);
    }
}
