//! The last guard of `--timeout`.
//!
//! The checker checks its budget often, and then says how far it came. But a pipe may stay silent, and a single step may be long. So the
//! work runs in a thread that nobody waits for beyond the deadline. Such a thread ends with the process.

use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

/// The time that work gets to notice the end of its budget, and to report.
const GRACE: Duration = Duration::from_secs(2);
/// The stack size of the worker thread, which is the usual size for a main thread.
const STACK: usize = 8 << 20;

/// The time after which nobody waits for work.
#[derive(Clone, Copy)]
pub(super) struct Deadline(Option<Instant>);

impl Deadline {
    /// The deadline of work that begins now.
    pub(super) fn after(timeout: Option<Duration>) -> Self {
        Deadline(timeout.and_then(|timeout| Instant::now().checked_add(timeout.saturating_add(GRACE))))
    }

    /// The result of the work, or `None` if the deadline comes first.
    pub(super) fn wait_for<T: Send + 'static>(
        self,
        work: impl Fn() -> T + Send + Sync + 'static,
    ) -> Option<T> {
        let Some(deadline) = self.0 else { return Some(work()) };
        let work = Arc::new(work);
        let (sender, result) = mpsc::channel();
        let shared = Arc::clone(&work);
        let Ok(thread) = std::thread::Builder::new().stack_size(STACK).spawn(move || sender.send(shared()))
        else {
            // Without room for another thread, only the budget ends the work.
            return Some(work());
        };
        match result.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
            Ok(result) => Some(result),
            Err(mpsc::RecvTimeoutError::Timeout) => None,
            Err(mpsc::RecvTimeoutError::Disconnected) => std::panic::resume_unwind(thread.join().err()?),
        }
    }
}
