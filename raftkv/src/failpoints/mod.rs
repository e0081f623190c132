//! Named points of the node's work at which an experiment stops it or kills it.
//!
//! Invariants: a point that is not armed costs one relaxed load of one word that hardly ever changes, and does nothing;
//! a crash is a SIGKILL in the middle of the work, so what it leaves behind is what a real one leaves behind; a held
//! thread holds no lock of this module, so that points can be released and looked at meanwhile.
//! The registry is one for the process, since a process is one node and the points lie in threads and layers that share
//! nothing else. What it lacks on purpose: random failures, and errors that are returned instead of a stop.
//! Reference: `gofail` of etcd, whose points and actions these resemble.

mod entries;
mod plan;
mod points;
pub(crate) mod steps;

use std::sync::atomic::{AtomicU32, Ordering};

use parking_lot::{Condvar, Mutex, MutexGuard};

pub use plan::{At, FailpointPlan, PointAction};
pub use points::Point;

/// The threads that can be held without the node's own: the writer of the log, and that of snapshots.
pub(crate) const DISK_THREADS: [&str; 2] = [WRITER, SNAPSHOTS];
pub(crate) const WRITER: &str = "wal";
pub(crate) const SNAPSHOTS: &str = "snapshots";

/// The registry of this process.
static NODE: Registry = Registry::new();

/// Whether `point` is armed. Check this before any work that only the failpoint needs.
#[inline]
pub fn armed(point: Point) -> bool {
    NODE.armed(point)
}

/// Triggers `point` if it is armed.
#[inline]
pub fn hit(point: Point) {
    if NODE.armed(point) {
        NODE.hit(point, &At::default());
    }
}

/// Triggers `point` if it is armed. Only then is `at` called, to describe the entry or peer concerned.
#[inline]
pub fn hit_at(point: Point, at: impl FnOnce() -> At) {
    if NODE.armed(point) {
        NODE.hit(point, &at());
    }
}

/// The registry of this process, for the code that arms, releases and looks.
pub fn registry() -> &'static Registry {
    &NODE
}

/// The armed points.
#[derive(Debug)]
pub struct Registry {
    /// A bit for each point with a plan.
    armed: AtomicU32,
    state: Mutex<State>,
    released: Condvar,
}

#[derive(Debug)]
struct State {
    /// In the order of arming. The first that matches a hit counts it.
    plans: Vec<Armed>,
    /// Threads that stand at a point now.
    held: Vec<HeldAtPoint>,
    next: u64,
}

#[derive(Clone, Debug)]
struct Armed {
    number: u64,
    plan: FailpointPlan,
    hits: u64,
}

/// A plan and how often it matched.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct ArmedPlan {
    #[serde(flatten)]
    pub plan: FailpointPlan,
    /// Matching hits so far.
    pub hits: u64,
}

/// A thread that stands at a point.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct HeldAtPoint {
    #[serde(skip)]
    number: u64,
    pub point: &'static str,
    pub thread: String,
    /// The subject of the hit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    /// The key of the command.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
}

enum Verdict {
    Pass,
    Crash,
    /// Block the thread until the plan with this number is disarmed.
    Hold(u64),
}

impl Registry {
    /// Nothing is armed.
    pub const fn new() -> Self {
        let state = State { plans: Vec::new(), held: Vec::new(), next: 0 };
        Self { armed: AtomicU32::new(0), state: Mutex::new(state), released: Condvar::new() }
    }

    /// Arms a point. An earlier plan for the same hits keeps the precedence until it is disarmed.
    pub fn arm(&self, plan: FailpointPlan) {
        let mut state = self.lock();
        tracing::info!("failpoint armed: {} at {}", plan.action.as_str(), plan.point);
        state.next += 1;
        let number = state.next;
        state.plans.push(Armed { number, plan, hits: 0 });
        self.publish(&state);
    }

    /// Disarms a point, or all of them, and releases the threads that are held there. Returns how many plans there were.
    pub fn disarm(&self, point: Option<Point>) -> usize {
        let mut state = self.lock();
        let before = state.plans.len();
        state.plans.retain(|armed| point.is_some_and(|point| armed.plan.point != point));
        self.publish(&state);
        self.released.notify_all();
        before - state.plans.len()
    }

    pub fn plans(&self) -> Vec<ArmedPlan> {
        let state = self.lock();
        state.plans.iter().map(|armed| ArmedPlan { plan: armed.plan.clone(), hits: armed.hits }).collect()
    }

    pub fn held(&self) -> Vec<HeldAtPoint> {
        self.lock().held.clone()
    }

    #[inline]
    fn armed(&self, point: Point) -> bool {
        // Relaxed: a point that is armed while the node passes it may be missed, as if it had passed earlier.
        self.armed.load(Ordering::Relaxed) & point.bit() != 0
    }

    #[cold]
    fn hit(&self, point: Point, at: &At) {
        let verdict = self.lock().judge(point, at);
        match verdict {
            Verdict::Pass => {}
            Verdict::Crash => crash(point, at),
            Verdict::Hold(number) => self.hold(number, point, at),
        }
    }

    fn hold(&self, number: u64, point: Point, at: &At) {
        tracing::warn!("failpoint: held at {point} ({at:?})");
        let thread = std::thread::current().name().unwrap_or("unnamed").to_owned();
        let held = HeldAtPoint { number, point: point.name(), thread, index: at.index, key: at.key.clone() };
        let mut state = self.lock();
        state.held.push(held.clone());
        while state.plans.iter().any(|armed| armed.number == number) {
            self.released.wait(&mut state);
        }
        if let Some(position) = state.held.iter().position(|other| *other == held) {
            state.held.remove(position);
        }
        tracing::warn!("failpoint: released at {point}");
    }

    /// Recomputes the bit set `armed` from the plans.
    fn publish(&self, state: &State) {
        let set = state.plans.iter().fold(0, |set, armed| set | armed.plan.point.bit());
        self.armed.store(set, Ordering::Relaxed);
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl Default for Registry {
    fn default() -> Self {
        Self::new()
    }
}

impl State {
    fn judge(&mut self, point: Point, at: &At) -> Verdict {
        let Some(armed) = self.plans.iter_mut().find(|armed| armed.plan.matches(point, at)) else {
            return Verdict::Pass;
        };
        armed.hits += 1;
        if armed.hits <= armed.plan.skip {
            return Verdict::Pass;
        }
        match armed.plan.action {
            PointAction::Crash => Verdict::Crash,
            PointAction::Hold => Verdict::Hold(armed.number),
        }
    }
}

/// Kills the process as `kill -9` does.
fn crash(point: Point, at: &At) -> ! {
    // Standard error is not buffered, so this line is out.
    eprintln!("failpoint: crash at {point} ({at:?})");
    // SAFETY: plain system calls on this process.
    unsafe { libc::kill(libc::getpid(), libc::SIGKILL) };
    // The signal is on its way; nothing of this thread's work may happen meanwhile.
    loop {
        std::thread::park();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(text: &str) -> FailpointPlan {
        text.parse().unwrap()
    }

    fn until(mut condition: impl FnMut() -> bool) {
        let began = std::time::Instant::now();
        while !condition() {
            assert!(began.elapsed().as_secs() < 30, "waited in vain");
            std::thread::yield_now();
        }
    }

    #[test]
    fn a_held_thread_goes_on_when_it_is_released() {
        let registry = Registry::new();
        registry.arm(plan("mid_apply=hold:skip=1:index=7"));
        let at = At { index: Some(7), ..At::default() };
        registry.hit(Point::MidApply, &At::default());
        registry.hit(Point::MidApply, &at);
        assert_eq!(
            registry.plans()[0].hits,
            1,
            "the filter did not match the first hit, the second is skipped"
        );
        std::thread::scope(|scope| {
            let thread = scope.spawn(|| registry.hit(Point::MidApply, &at));
            until(|| !registry.held().is_empty());
            assert_eq!((registry.held()[0].point, registry.held()[0].index), ("mid_apply", Some(7)));
            assert!(!thread.is_finished());
            assert_eq!(registry.disarm(Some(Point::BeforeFsync)), 0, "another point");
            assert!(!thread.is_finished());
            assert_eq!(registry.disarm(Some(Point::MidApply)), 1);
        });
        assert!(registry.held().is_empty() && registry.plans().is_empty());
    }

    #[test]
    fn only_points_with_a_plan_are_armed() {
        let registry = Registry::new();
        assert!(Point::ALL.iter().all(|&point| !registry.armed(point)));
        registry.arm(plan("mid_apply=crash:skip=9"));
        registry.arm(plan("before_append=hold:skip=9"));
        assert!(registry.armed(Point::MidApply) && registry.armed(Point::BeforeAppend));
        assert!(!registry.armed(Point::BeforeFsync));
        assert_eq!(registry.disarm(Some(Point::MidApply)), 1);
        assert!(!registry.armed(Point::MidApply) && registry.armed(Point::BeforeAppend));
        assert_eq!(registry.disarm(None), 1);
        assert!(!registry.armed(Point::BeforeAppend));
    }
}
