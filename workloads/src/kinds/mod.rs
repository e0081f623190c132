//! The kinds of workload, one per file, and the list of them.
//!
//! To add one: a file here that opens with what it does, an example and what the reader will see, and a line in
//! [`registry`]. The reference pages, `raftcheck list` and the suite reader take everything from there.

mod append;
mod bank;
mod counter;
mod echo;
mod lease;
mod lock;
mod log;
mod queue;
mod register;
mod set;
mod transactions;
mod unique_ids;
mod watch;

use vocabulary::params::{Params, Setting};
use vocabulary::{Key, Op, Value};

use crate::step::Workload;

/// Makes a workload from its settings, the number of clients and a seed.
pub type WorkloadBuilder = fn(&Params, usize, u64) -> Result<Box<dyn Workload>, String>;

#[derive(Clone, Copy)]
pub struct WorkloadKind {
    /// The name in suite files.
    pub name: &'static str,
    /// A description in one sentence.
    pub summary: &'static str,
    /// The effect of the workload, as the reader of a run sees it.
    pub sees: &'static str,
    /// The `workload:` entry of a suite file.
    pub example: &'static str,
    /// The settings, apart from those that all workloads have (clients, rate, op-timeout).
    pub settings: &'static [Setting],
    /// The functions of [`vocabulary::Op`], by name, that the workload calls with these settings, final reads
    /// included.
    pub functions: fn(&Params) -> Vec<&'static str>,
    /// The model, by name, that its histories are judged against.
    pub model: &'static str,
    /// The checks of client histories, by name, that make sense for the workload.
    pub checks: &'static [&'static str],
    /// The checks that also fit the workload, but are made only if the suite or the store asks for them.
    pub optional_checks: &'static [&'static str],
    pub after_restore: AfterRestore,
    /// Builds the workload for a number of clients.
    pub build: WorkloadBuilder,
}

/// What the checks of a workload are worth once the restore of a backup has taken updates back, whose outcomes then count as unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AfterRestore {
    /// They show what the backup has lost or torn.
    ShowsDamage,
    /// They accuse no correct store, but the unknown outcomes can hide a loss, or there is nothing to lose.
    ShowsLittle,
    /// They would accuse a correct store, for this reason.
    Invalid(&'static str),
}

/// All kinds, in the order of the reference pages.
pub fn registry() -> &'static [WorkloadKind] {
    &[
        register::KIND,
        set::KIND,
        append::KIND,
        counter::KIND,
        queue::KIND,
        lock::KIND,
        transactions::KIND,
        log::KIND,
        echo::KIND,
        unique_ids::KIND,
        watch::KIND,
        lease::KIND,
        bank::KIND,
    ]
}

/// A call of a function that [`Op`] has no variant for.
fn call(function: &str, key: Key, argument: Value) -> Op {
    Op::Other { key, function: function.into(), argument }
}

/// The kind of this name.
pub fn find(name: &str) -> Option<&'static WorkloadKind> {
    registry().iter().find(|kind| kind.name == name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;

    /// The fenced example in the `//!` comment that a file opens with.
    fn example_in_header(source: &str) -> String {
        let header = source.lines().map_while(|line| line.strip_prefix("//!"));
        let fenced =
            header.map(|line| line.strip_prefix(' ').unwrap_or(line)).skip_while(|line| *line != "```yaml");
        fenced.skip(1).take_while(|line| *line != "```").map(|line| format!("{line}\n")).collect()
    }

    #[test]
    fn every_file_opens_with_its_example() {
        let sources = [
            include_str!("register.rs"),
            include_str!("set.rs"),
            include_str!("append.rs"),
            include_str!("counter.rs"),
            include_str!("queue.rs"),
            include_str!("lock.rs"),
            include_str!("transactions.rs"),
            include_str!("log.rs"),
            include_str!("echo.rs"),
            include_str!("unique_ids.rs"),
            include_str!("watch.rs"),
            include_str!("lease.rs"),
            include_str!("bank.rs"),
        ];
        for (kind, source) in registry().iter().zip(sources) {
            assert_eq!(example_in_header(source), kind.example, "{}", kind.name);
        }
    }

    #[test]
    fn names_are_unique_and_found() {
        for kind in registry() {
            assert_eq!(find(kind.name).map(|found| found.summary), Some(kind.summary));
        }
        assert!(find("registers").is_none());
    }

    #[test]
    fn settings_of_the_wrong_type_are_errors_and_not_panics() {
        for kind in registry() {
            assert!((kind.build)(&Params::default(), 3, 1).is_err(), "{}", kind.name);
            assert!((kind.build)(&testing::defaults(kind), 3, 1).is_ok(), "{}", kind.name);
            assert!((kind.build)(&testing::defaults(kind), 1001, 1).is_err(), "{}", kind.name);
        }
    }

    #[test]
    fn only_announced_functions_are_called() {
        for kind in registry() {
            let params = testing::defaults(kind);
            let functions = (kind.functions)(&params);
            let run = testing::run(kind, &params, 5, 11, 2000);
            for op in run.calls.iter().map(|call| &call.op).chain(&run.final_reads) {
                assert!(functions.contains(&op.name()), "{}: {} is not announced", kind.name, op.name());
            }
        }
    }
}
