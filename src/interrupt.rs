//! The one [`Runner`] of the command, and Ctrl-C for it. Signals belong to a process, so this is the only global of its kind.

use std::sync::LazyLock;

use runs::Runner;
pub use runs::interrupt::Registered;
use util::exit::Failure;

/// Starts the runs of this process, with its own executable.
pub fn runner() -> &'static Runner {
    static RUNNER: LazyLock<Runner> = LazyLock::new(Runner::of_this_program);
    &RUNNER
}

/// Begins to watch for signals. Call this before any other thread exists.
pub fn watch() -> Result<(), Failure> {
    runner()
        .interrupt()
        .on_signals()
        .map_err(|error| Failure::harness(format!("cannot watch for signals: {error}")))
}

/// Whether the user has asked for the end.
pub fn interrupted() -> bool {
    runner().interrupt().is_requested()
}
