//! The benchmark of excuses. Each excuse, habit and weaker promise has a pair: a correct store that needs it, and a mutant whose bug lies
//! just behind it. The first must pass, and the second must not.
//!
//! Invariant: a variant of [`ExitExcuse`] or [`Excuse`] without a pair does not compile, and the record of the correct store must show
//! that variant. A [`rundir::Limitation`] needs no pair, because it never turns a violation into a plain pass.

mod application;
mod exits;
mod layers;
mod members;
mod promises;

use rundir::RunRecord;
use rundir::exits::ExitExcuse;
use rundir::layout::RunDir;
use rundir::roster::Excuse;
use stores::system::NodeId;
use testkit::Case;

use crate::support::twin::{Finished, LEADER, Twin, twin};

struct Pair {
    correct: Twin,
    /// A text in the result of the correct store, if it has to say that it has used the excuse.
    note: &'static str,
    /// Each has a text of its result, so that it fails for the intended reason.
    mutants: Vec<(Twin, &'static str)>,
}

impl Pair {
    fn new(correct: Twin, mutant: Twin, result: &'static str) -> Self {
        Self { correct, note: "", mutants: vec![(mutant, result)] }
    }

    fn noting(self, note: &'static str) -> Self {
        Self { note, ..self }
    }

    fn and(mut self, mutant: Twin, result: &'static str) -> Self {
        self.mutants.push((mutant, result));
        self
    }

    fn cases(self, name: &str, has_excuse: impl Fn(&RunRecord) -> bool + Send + 'static) -> Vec<Case> {
        let Self { correct, note, mutants } = self;
        let of_correct = Case::new(format!("{name}::correct"), move || {
            let Finished { place, done, .. } = correct.run().exits(0);
            let record = RunDir::open(&place.only_run()).and_then(|dir| dir.record()).expect("a record");
            assert!(has_excuse(&record), "the store has not needed its excuse: {done}");
            assert!(words(&done.stdout).contains(note), "{done}");
        });
        let of_mutant = |(number, (mutant, result)): (u32, (Twin, &'static str))| {
            Case::new(format!("{name}::mutant-{number}"), move || {
                let done = mutant.run().done;
                assert!([1, 2].contains(&done.code()) && words(&done.stdout).contains(result), "{done}");
            })
        };
        [of_correct].into_iter().chain((1..).zip(mutants).map(of_mutant)).collect()
    }
}

/// The text without its line breaks.
fn words(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

/// A broken store uses up its time for recovery, so that time is short.
fn store() -> Twin {
    twin("register, keys: 1, mix: { read: 1, write: 1 }").rate(20).store(LEADER).suite("quiesce: 5s")
}

/// Each variant with its pair. The list is also a `match`, so the compiler demands all variants.
macro_rules! pairs {
    ($($variant:path => $pair:expr,)+) => {{
        let _ = |excuse| match excuse { $($variant => (),)+ };
        [$(($variant, $pair)),+]
    }};
}

#[cases]
fn pair_of_exit() -> Vec<Case> {
    let pairs = pairs! {
        ExitExcuse::Fault => exits::after_disk_error(),
        ExitExcuse::Damage => exits::on_damaged_data(),
        ExitExcuse::RemovedByStore => exits::after_removal(),
        ExitExcuse::Repair => exits::before_repair(),
        ExitExcuse::RefusedStart => exits::in_start_that_may_fail(),
        ExitExcuse::Expected => exits::after_sigterm(),
    };
    let cases = |(excuse, pair): (ExitExcuse, Pair)| {
        pair.cases(&format!("{excuse:?}"), move |record| record.excused_exits(excuse).next().is_some())
    };
    pairs.into_iter().flat_map(cases).collect()
}

#[cases]
fn pair_of_absence() -> Vec<Case> {
    let pairs = pairs! {
        Excuse::Removed => members::removed(),
        Excuse::RemovedByStore => members::removed_by_store(),
        Excuse::MaybeRemoved => members::maybe_removed(),
        Excuse::Retired => members::retired(),
        Excuse::Damaged => members::damaged(),
        Excuse::HalfAreDamaged => members::half_are_damaged(),
        Excuse::LostItsState => members::lost_its_state(),
    };
    let cases = |(excuse, pair): (Excuse, Pair)| {
        pair.cases(&format!("{excuse:?}"), move |record| {
            record.roster.as_ref().is_some_and(|roster| roster.excuse(NodeId(3)) == Some(excuse))
        })
    };
    pairs.into_iter().flat_map(cases).collect()
}

#[cases]
fn pair_of_application() -> Vec<Case> {
    let pairs = [
        ("load-that-loses-its-connection", application::load_under_kills()),
        ("load-with-calls", application::load_with_calls("set")),
        ("load-with-calls-beside-transactions", application::load_with_calls("transactions")),
        ("load-with-verdict-at-sigterm", application::load_with_verdict_at_sigterm()),
        ("invariant-without-answer", application::invariant_without_answer()),
        ("invariant-after-recovery", application::invariant_after_recovery()),
        ("equal-invariant", application::equal_invariant()),
        ("retries", application::retries()),
        ("writes-after-backup", application::restore()),
        ("audit-after-backup", application::audited_restore()),
    ];
    pairs.into_iter().flat_map(|(name, pair)| pair.cases(name, |_| true)).collect()
}

#[cases]
fn pair_of_habit() -> Vec<Case> {
    let pairs = [
        ("child-that-exits", exits::of_child()),
        ("alarming-line", exits::alarming_line()),
        ("never-served", members::never_served()),
        ("nearly-filled-layer", layers::nearly_filled()),
        ("equal-paths-in-layers", layers::equal_paths()),
        ("slow-restart", members::slow_restart()),
        ("non-voter", members::non_voter()),
        ("restart-after-disk-error", members::restart_after_disk_error()),
        ("outage-until-repair", members::outage_until_repair()),
        ("step-after-restart", members::step_after_restart()),
        ("step-after-deposition", members::step_after_deposition()),
        ("stop-by-request", exits::after_stop_request()),
        ("converges-with-lag", promises::lagging_registers()),
        ("converges-lists", promises::lagging_lists()),
        ("converges-by-wall-clock", promises::order_by_wall_clock()),
        ("converges-by-counter", promises::order_by_counter()),
        ("converges-with-crash", promises::loss_in_crash()),
        ("read-after-write", promises::read_after_write()),
        ("lagging-replica", promises::lagging_replica()),
        ("unknown-dequeue", promises::unknown_dequeue()),
    ];
    pairs.into_iter().flat_map(|(name, pair)| pair.cases(name, |_| true)).collect()
}
