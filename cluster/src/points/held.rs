//! A system call that waits at a crash point.
//!
//! Invariant: it is answered once. When it is dropped, it goes on.

use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::calls::{Call, Listener, Reply, ReplyDelivery};
use crate::procfs;

const POLL_INTERVAL: Duration = Duration::from_micros(200);
/// How long a thread may take to notice a signal.
const NOTICE_LIMIT: Duration = Duration::from_millis(200);
/// How long a call may take. A fault may have made the disk slow.
const CALL_LIMIT: Duration = Duration::from_secs(5);

pub(crate) struct HeldCall {
    listener: Arc<Listener>,
    id: u64,
    thread: i32,
}

impl HeldCall {
    pub(super) fn new(listener: &Arc<Listener>, call: &Call) -> Self {
        Self { listener: Arc::clone(listener), id: call.id(), thread: call.thread() }
    }

    pub(crate) fn is_waiting(&self) -> bool {
        self.listener.is_waiting(self.id)
    }

    /// Lets it fail with EIO. False if its process is gone.
    pub(crate) fn fail(&self) -> bool {
        self.listener.answer(self.id, Reply::Fail) == ReplyDelivery::Yes
    }

    /// Has the kernel carry it out, and stops its process before the next instruction of the thread. False if that was not seen.
    ///
    /// A signal does not end the wait of a call, so it takes effect on the way back. Before Linux 5.19 it does end the wait.
    pub(crate) async fn finish_and_stop(&self) -> bool {
        if !self.is_waiting() {
            return false;
        }
        // SAFETY: this only sends a signal. The number is that of the thread, because it still waits.
        unsafe { libc::syscall(libc::SYS_tkill, self.thread, libc::SIGSTOP) };
        // Some kernels lose an answer that comes while the thread looks at its signal.
        self.comes_to(&['D'], NOTICE_LIMIT).await;
        self.listener.answer(self.id, Reply::GoOn) == ReplyDelivery::Yes
            && self.comes_to(&['T', 't'], CALL_LIMIT).await
    }

    async fn comes_to(&self, states: &[char], limit: Duration) -> bool {
        let deadline = Instant::now() + limit;
        loop {
            match procfs::threads(self.thread).iter().find(|thread| thread.id == self.thread) {
                Some(thread) if states.contains(&thread.state) => return true,
                Some(_) if Instant::now() < deadline => tokio::time::sleep(POLL_INTERVAL).await,
                _ => return false,
            }
        }
    }
}

impl Drop for HeldCall {
    fn drop(&mut self) {
        // The kernel refuses a second answer.
        self.listener.answer(self.id, Reply::GoOn);
    }
}
