//! Whether the thread of a disk stays awake for a moment after an answer.
//!
//! Waking a thread on an idle core costs more than serving a request, and a sync often follows a write at once. So the thread polls
//! after a kind of request as long as that pays.
//!
//! Invariant: if polling never pays, it costs less than a microsecond for each request in the long run.

use std::time::Duration;

/// How long the thread polls for the next request.
const WINDOW: Duration = Duration::from_micros(40);
/// After polling in vain, the thread sleeps at once after at most this many requests of the same kind.
const PAUSE_MAX: u8 = 63;
/// The kernel's numbers for the kinds of requests are smaller than this.
const KINDS: usize = 64;

/// The experience with each kind of request.
pub(super) struct Polling([Experience; KINDS]);

#[derive(Clone, Copy, Default)]
struct Experience {
    /// The length of the last pause, in requests. It doubles with each failure.
    pause: u8,
    /// The part of it that is left.
    left: u8,
}

impl Polling {
    pub(super) fn new() -> Self {
        Self([Experience::default(); KINDS])
    }

    /// Call this after answering a request of this kind. It may call `poll`, which looks for the next request for the given time.
    pub(super) fn after<T>(&mut self, opcode: u32, poll: impl FnOnce(Duration) -> Option<T>) -> Option<T> {
        let experience = self.0.get_mut(opcode as usize)?;
        if experience.left > 0 {
            experience.left -= 1;
            return None;
        }
        let found = poll(WINDOW);
        let pause = if found.is_some() { 0 } else { (experience.pause * 2 + 1).min(PAUSE_MAX) };
        *experience = Experience { pause, left: pause };
        found
    }
}

#[cfg(test)]
mod tests {
    use super::super::wire::op;
    use super::*;

    #[test]
    fn it_polls_after_a_kind_of_request_only_while_that_pays() {
        let mut polling = Polling::new();
        let mut polls = |opcode, pays: bool| {
            let mut count = 0;
            for _ in 0..1000 {
                polling.after(opcode, |_| {
                    count += 1;
                    pays.then_some(())
                });
            }
            count
        };
        assert!(WINDOW * polls(op::FSYNC, false) < Duration::from_micros(1000));
        assert_eq!(polls(op::WRITE, true), 1000);
        assert!(polls(op::FSYNC, true) >= 1000 - u32::from(PAUSE_MAX), "it tries again");
    }
}
