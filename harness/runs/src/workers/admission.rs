//! Lets threads that each make a run begin one after the other, as long as the host has time for them.

use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};

use super::capacity::Capacity;
use super::executor::HostLoad;
use crate::load::{self, Load};

/// How often a thread that waits looks at the load.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub struct Admission {
    state: Mutex<State>,
    has_ended: Condvar,
    begun: Instant,
}

struct State {
    capacity: Capacity,
    busy: usize,
    load: Load,
}

impl Admission {
    pub fn new(capacity: Capacity) -> Self {
        let state = Mutex::new(State { capacity, busy: 0, load: Load::from_now() });
        Self { state, has_ended: Condvar::new(), begun: Instant::now() }
    }

    /// Does the work once the capacity admits one more run.
    pub fn when_admitted<T>(&self, work: impl FnOnce() -> T) -> T {
        let mut state = self.state.lock();
        loop {
            let State { capacity, busy, load } = &mut *state;
            capacity.update(self.begun.elapsed(), *busy, || HostLoad {
                busy_share: std::mem::replace(load, Load::from_now()).share(),
                free_ram_share: load::free_ram_share().unwrap_or(0.0),
            });
            if capacity.admits(*busy, 0) {
                break;
            }
            self.has_ended.wait_for(&mut state, POLL_INTERVAL);
        }
        state.busy += 1;
        drop(state);
        let result = work();
        self.state.lock().busy -= 1;
        self.has_ended.notify_one();
        result
    }
}
