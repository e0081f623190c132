//! How the kernel wakes the node's threads: at once while the node has little work, and in turn under load.
//!
//! A node usually shares its cores with its peers and its clients. A woken thread normally takes the core from the sender, and may then
//! find a single request. Under `SCHED_BATCH` the sender finishes first, so one step and one sync can serve more requests (sched(7)).
//! That policy may delay timers on a busy host, so a node only uses it under load.
//!
//! Invariant: a policy under which the user has started the node, such as `SCHED_FIFO`, stays. A refusal by the kernel only costs speed.

use std::time::{Duration, Instant};

/// The load is counted over at least this time.
const WINDOW: Duration = Duration::from_millis(50);
/// A node is under load from this many requests a second. That is ten times the rate of most bundled suites.
const LOADED_PER_SECOND: f64 = 4000.0;

/// The way in which a thread wants to be woken.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Wakeups {
    /// The woken thread may preempt a running thread.
    #[default]
    Prompt,
    /// The woken thread waits for its turn.
    Batched,
}

/// Counts the requests of a node.
#[derive(Debug)]
pub(crate) struct LoadMeter {
    since: Instant,
    requests: usize,
    wakeups: Wakeups,
}

impl LoadMeter {
    /// A meter that has counted nothing.
    pub(crate) fn new(now: Instant) -> Self {
        Self { since: now, requests: 0, wakeups: Wakeups::Prompt }
    }

    /// The node has served more requests. An applied entry counts as one, because a follower sees nothing else of them.
    pub(crate) fn count(&mut self, requests: usize) {
        self.requests += requests;
    }

    /// Ends the window if it is long enough.
    pub(crate) fn update(&mut self, now: Instant) {
        let lasted = now.saturating_duration_since(self.since);
        if lasted >= WINDOW {
            let is_loaded = self.requests as f64 >= LOADED_PER_SECOND * lasted.as_secs_f64();
            let wakeups = if is_loaded { Wakeups::Batched } else { Wakeups::Prompt };
            *self = Self { since: now, requests: 0, wakeups };
        }
    }

    /// The wake-ups that fit the last window.
    pub(crate) fn wakeups(&self) -> Wakeups {
        self.wakeups
    }
}

/// The scheduling policy of the thread that uses this value.
#[derive(Debug, Default)]
pub(crate) struct ThreadPolicy {
    wanted: Wakeups,
    /// Whether the thread is under `SCHED_BATCH` because of this value.
    is_changed: bool,
}

impl ThreadPolicy {
    /// Changes the policy of the calling thread. It asks the kernel only if the wish has changed.
    pub(crate) fn set(&mut self, wanted: Wakeups) {
        if std::mem::replace(&mut self.wanted, wanted) == wanted {
            return;
        }
        if std::mem::take(&mut self.is_changed) {
            set_policy(libc::SCHED_OTHER);
        } else if wanted == Wakeups::Batched && policy() == libc::SCHED_OTHER {
            set_policy(libc::SCHED_BATCH);
            self.is_changed = true;
        }
    }
}

// These two use the system calls, because the functions of musl always fail.

fn policy() -> libc::c_int {
    // SAFETY: the call takes no pointer.
    unsafe { libc::syscall(libc::SYS_sched_getscheduler, 0) as libc::c_int }
}

fn set_policy(policy: libc::c_int) {
    let priority: libc::c_int = 0;
    // SAFETY: the kernel's `sched_param` is one integer, and the kernel only reads it.
    unsafe { libc::syscall(libc::SYS_sched_setscheduler, 0, policy, &raw const priority) };
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wakeups_are_batched_only_while_the_load_lasts() {
        let mut now = Instant::now();
        let mut meter = LoadMeter::new(now);
        let mut after = |requests, millis| {
            now += Duration::from_millis(millis);
            meter.count(requests);
            meter.update(now);
            meter.wakeups()
        };
        assert_eq!(after(20, 50), Wakeups::Prompt);
        assert_eq!(after(300, 10), Wakeups::Prompt, "the window is not over");
        assert_eq!(after(0, 40), Wakeups::Batched);
        assert_eq!(after(300, 1000), Wakeups::Prompt);
    }

    #[test]
    fn the_policy_changes_and_comes_back_unless_the_user_has_chosen_one() {
        let check = || {
            let mut thread = ThreadPolicy::default();
            let mut under = |wakeups| {
                thread.set(wakeups);
                policy()
            };
            if policy() == libc::SCHED_OTHER {
                assert_eq!(under(Wakeups::Batched), libc::SCHED_BATCH);
                assert_eq!(under(Wakeups::Prompt), libc::SCHED_OTHER);
            }
            for chosen in [libc::SCHED_BATCH, libc::SCHED_IDLE] {
                set_policy(chosen);
                let before = policy();
                assert_ne!(before, libc::SCHED_OTHER);
                assert_eq!([Wakeups::Batched, Wakeups::Prompt].map(&mut under), [before; 2]);
            }
        };
        std::thread::spawn(check).join().unwrap();
    }
}
