//! The clocks of one node: what they show, and changing it.
//!
//! Invariant: a change is whole or has not happened; its instant is exact, because it is chosen a moment ahead and written
//! down before it comes. The clocks stay as they are when the node is started again, like those of a machine.

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use stores::error::ControlError;

use super::duties::ClockDuties;
use super::page::{
    BOOT, CLOCKS, ClockPage, ClockRecord, MONOTONIC, RAW, SPEED_ONE, TAI, TracerCounter, WALL, now,
};
use super::patch::{PatchData, PatchStep};
use super::unscaled::Unscaled;
use super::vdso::Vdso;
use super::{
    COARSE_TICK, ClockFamily, ClockSetting, ClockShift, ClockState, ClockTrial, RawClock, TRUE_SPEED_PPM,
    code,
};
use crate::tracer::{Stopping, Tracer};

/// How far ahead the instant of a change is chosen, and how much of that must be left when it is published.
const LEAD: Duration = Duration::from_micros(300);
const MARGIN: Duration = Duration::from_micros(60);
/// How often a change is prepared again because this process was descheduled for too long.
const TRIES: usize = 50;

/// The clocks of one node.
#[derive(Debug)]
pub struct NodeClock {
    page: Arc<ClockPage>,
    current: Mutex<CurrentRecords>,
}

#[derive(Debug)]
struct CurrentRecords {
    /// The clocks without any fault. Settings and states are relative to them.
    base: [ClockRecord; CLOCKS.len()],
    records: [ClockRecord; CLOCKS.len()],
    /// The version that the last change of each family made, and its instant.
    versions: [u64; 2],
    instants: [Option<Instant>; 2],
}

impl NodeClock {
    /// Creates clocks that show real time, for a node that is about to be started.
    pub fn new() -> io::Result<Self> {
        let current = CurrentRecords {
            base: [ClockRecord::TRUE; CLOCKS.len()],
            records: [ClockRecord::TRUE; CLOCKS.len()],
            versions: [1; 2],
            instants: [None; 2],
        };
        Ok(Self { page: Arc::new(ClockPage::new()?), current: Mutex::new(current) })
    }

    /// Lets these clocks go `speed` times as fast from now on, all alike. Call this before their nodes start.
    pub(crate) fn speed_up<'a>(clocks: impl Iterator<Item = &'a Self>, speed: u32, raw: RawClock) {
        let mut base = CLOCKS.map(now).map(|now| {
            ClockRecord {
                boundary: now,
                after: now,
                speed_after: SPEED_ONE * u64::from(speed),
                ..ClockRecord::TRUE
            }
            .without_before()
        });
        if raw == RawClock::True {
            base[RAW] = ClockRecord::TRUE;
        }
        for clock in clocks {
            clock.page.set_run_speed(base[MONOTONIC].speed_after);
            clock.page.set_run_origin(base[WALL].boundary);
            let mut current = clock.current.lock();
            (current.base, current.records) = (base, base);
            clock.page.publish(&base);
        }
    }

    /// Starts the tracer of a process that is about to be started.
    pub(crate) fn tracer(&self, stopping: Stopping) -> io::Result<Tracer> {
        let vdso = Vdso::own().map_err(io::Error::other)?;
        let data = PatchData { vdso, code: code::bytes(), segment: self.page.segment() };
        Tracer::start(ClockDuties::new(data, &self.page), stopping)
    }

    /// Changes a family of clocks and returns the instant from which on all of the node's processes see the change.
    pub fn set(&self, family: ClockFamily, setting: &ClockSetting) -> Result<Instant, ControlError> {
        if let Some(objection) = setting.objection(family) {
            return Err(ControlError::Unsupported(objection.to_owned()));
        }
        // Resetting a clock to the real time is correct for any program.
        if *setting != ClockSetting::healed(family) {
            self.all_patched()?;
        }
        let mut current = self.current.lock();
        // A record knows one boundary, and the coarse clocks reach it late.
        if let Some(last) = current.instants[family as usize] {
            std::thread::sleep((last + COARSE_TICK).saturating_duration_since(Instant::now()));
        }
        for _ in 0..TRIES {
            let mut records = current.records;
            let instant = Instant::now() + LEAD;
            for clock in clocks(family) {
                let boundary = now(CLOCKS[clock]) + LEAD.as_nanos() as u64;
                records[clock] = changed(&current.records[clock], &current.base[clock], boundary, setting);
            }
            if instant.saturating_duration_since(Instant::now()) < MARGIN {
                continue;
            }
            let version = self.page.publish(&records);
            let published = Instant::now();
            let first = clocks(family)[0];
            let slows_down = records[first].speed_after < current.records[first].speed_after;
            current.records = records;
            current.versions[family as usize] = version;
            current.instants[family as usize] = Some(instant);
            // A wall clock may go back anyway, and a clock that does not slow down only takes a step forward.
            if published > instant && family == ClockFamily::Monotonic && slows_down {
                let message =
                    "the change was published after its instant; a clock may have gone back a little";
                return Err(ControlError::Failed(message.to_owned()));
            }
            return Ok(instant.max(published));
        }
        Err(ControlError::WrongState("the host is too busy to change a clock at an exact instant".to_owned()))
    }

    /// Discards the offset and speed that the wall clocks had before their last change, once no reading needs
    /// them. They would otherwise apply again if the host's clock were set back.
    pub(crate) fn forget_before_wall(&self) {
        let mut current = self.current.lock();
        let last = current.instants[ClockFamily::Wall as usize];
        // Another change may have come since, and is seen to by its own caller.
        if last.is_some_and(|last| last + COARSE_TICK <= Instant::now()) {
            for clock in clocks(ClockFamily::Wall) {
                current.records[clock] = current.records[clock].without_before();
            }
            self.page.publish(&current.records);
        }
    }

    /// The state of a family of clocks since the last change, which may be a fraction of a millisecond ahead: a caller that has made
    /// it sees its own change.
    pub fn state(&self, family: ClockFamily) -> ClockState {
        let current = self.current.lock();
        let first = clocks(family)[0];
        let record = &current.records[first];
        let real = now(CLOCKS[first]).max(record.boundary);
        let base = &current.base[first];
        let speed = record.speed_after / (base.speed_after / SPEED_ONE);
        let version = current.versions[family as usize];
        ClockState {
            offset_ns: record.steady(real).wrapping_sub(base.steady(real)) as i64,
            speed_ppm: ((u128::from(speed) * u128::from(TRUE_SPEED_PPM) + u128::from(SPEED_ONE / 2)) >> 32)
                as u32,
            strobing: record.strobe_period != 0,
            read: clocks(family).iter().any(|clock| self.page.seen(*clock) >= version),
        }
    }

    /// What the node has done that did not follow these clocks, as the rest of a sentence about it, with a hint.
    pub(crate) fn unscaled(&self) -> Option<String> {
        let timer = Unscaled::noted(&self.page).map(|unscaled| unscaled.in_words().to_owned());
        if !self.page.is_sped_up() {
            return timer
                .map(|what| format!("{what}. So a moved clock misleads it: run without the fault `clock`"));
        }
        let program =
            || self.failure().map(|why| format!("has a program that kept the host's clocks ({why})"));
        timer
            .or_else(program)
            .map(|what| format!("{what}. So its time cannot go faster: run at `--speed 1x`"))
    }

    /// What CLOCK_BOOTTIME shows now. This does not count as a reading by the node.
    pub(crate) fn uptime(&self) -> Duration {
        Duration::from_nanos(self.page.record(BOOT).shows(now(CLOCKS[BOOT])))
    }

    /// The longest that any of its programs was held up at its start.
    pub fn patch_time(&self) -> Duration {
        Duration::from_nanos(self.page.counter(TracerCounter::PatchNanos).load(Ordering::Relaxed))
    }

    pub(super) fn page(&self) -> &Arc<ClockPage> {
        &self.page
    }

    /// How many programs of the node were given these clocks, over all its starts.
    pub fn programs(&self) -> u64 {
        self.page.counter(TracerCounter::Patched).load(Ordering::Relaxed)
    }

    /// How many waits were translated, over all starts of the node.
    pub fn translated_waits(&self) -> u64 {
        self.page.counter(TracerCounter::Waits).load(Ordering::Relaxed)
    }

    /// Tests whether this host allows per-node clocks, by running a shell with them. `Err` says why it does
    /// not.
    pub fn trial() -> Result<ClockTrial, String> {
        let begun = Instant::now();
        let clock = Self::new().map_err(|error| error.to_string())?;
        let mut tracer = clock.tracer(Stopping::Nothing).map_err(|error| error.to_string())?;
        let mut command = std::process::Command::new("/bin/sh");
        command.args(["-c", ":"]).stdin(std::process::Stdio::null());
        if let Some(socket) = tracer.socket() {
            // SAFETY: entering allocates nothing and takes no lock.
            unsafe { std::os::unix::process::CommandExt::pre_exec(&mut command, move || socket.enter()) };
        }
        let started = command.spawn();
        tracer.close_socket();
        let mut child = started
            .map_err(|error| format!("a process may not be traced: {error}\n  to fix it: {}", fix()))?;
        child.wait().map_err(|error| error.to_string())?;
        clock.all_patched().map_err(|error| error.to_string())?;
        Ok(ClockTrial { patch: clock.patch_time(), all: begun.elapsed() })
    }

    /// Why a program could not be given these clocks, if one could not.
    fn failure(&self) -> Option<String> {
        let count = |counter| self.page.counter(counter).load(Ordering::Relaxed);
        let last = count(TracerCounter::LastError);
        let step = PatchStep::in_words(last >> 32);
        let error = io::Error::from_raw_os_error(last as i32);
        (count(TracerCounter::Failed) > 0).then(|| format!("{step}: {error}"))
    }

    /// Says which program kept the host's clocks, if one did: then nothing that is set here is true of the whole node.
    fn all_patched(&self) -> Result<(), ControlError> {
        if let Some(why) = self.failure() {
            return Err(ControlError::Unsupported(format!(
                "a program of the node kept the host's clocks: {why}"
            )));
        }
        if self.programs() == 0 {
            return Err(ControlError::WrongState(
                "no program of the node has clocks of its own yet".to_owned(),
            ));
        }
        Ok(())
    }
}

/// Advice on how to let one process of a sandbox trace another, as far as the cause is known.
fn fix() -> &'static str {
    let scope = std::fs::read_to_string("/proc/sys/kernel/yama/ptrace_scope").unwrap_or_default();
    if scope.trim() == "3" {
        "kernel.yama.ptrace_scope is 3, which only a restart with another value changes (1 suffices)"
    } else {
        "allow ptrace and seccomp; in a container, start it with `--cap-add SYS_PTRACE --security-opt seccomp=unconfined`"
    }
}

/// The records of a family, the best known clock first.
fn clocks(family: ClockFamily) -> [usize; 2] {
    match family {
        ClockFamily::Wall => [WALL, TAI],
        ClockFamily::Monotonic => [MONOTONIC, BOOT],
    }
}

/// The record of a clock that changes at this real time.
fn changed(record: &ClockRecord, base: &ClockRecord, boundary: u64, setting: &ClockSetting) -> ClockRecord {
    let factor = base.speed_after / SPEED_ONE;
    let after = match setting.shift {
        ClockShift::None => record.steady(boundary),
        ClockShift::By(ns) => record.steady(boundary).saturating_add_signed(ns),
        ClockShift::ToTrue => base.steady(boundary),
    };
    let speed = (u128::from(setting.speed_ppm) << 32) / u128::from(TRUE_SPEED_PPM);
    let (strobe_period, strobe_by) =
        setting.strobe.map_or((0, 0), |strobe| (strobe.period_ns.div_ceil(factor), strobe.by_ns as u64));
    ClockRecord {
        boundary,
        origin: record.boundary,
        before: record.after,
        speed_before: record.speed_after,
        after,
        speed_after: speed as u64 * factor,
        strobe_period,
        strobe_by,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn setting(shift: ClockShift, speed_ppm: u32) -> ClockSetting {
        ClockSetting { shift, speed_ppm, strobe: None }
    }

    #[test]
    fn changes_meet_at_their_boundaries() {
        let mut record = ClockRecord::TRUE;
        let speeds = [2_000_000, 0, 500_000, 1_000_000, 100_000_000, 1];
        let mut last = 0;
        for (step, speed) in speeds.into_iter().enumerate() {
            let boundary = 1_000_000 * (step as u64 + 1);
            record = changed(&record, &ClockRecord::TRUE, boundary, &setting(ClockShift::None, speed));
            for real in (boundary - 500_000..boundary + 500_000).step_by(1_000) {
                assert!(record.shows(real) >= last, "{speed} at {real}");
                last = record.shows(real);
            }
        }
    }

    #[test]
    fn a_wall_clock_comes_back_to_the_true_time() {
        let fast =
            changed(&ClockRecord::TRUE, &ClockRecord::TRUE, 1_000, &setting(ClockShift::By(-700), 3_000_000));
        assert_eq!(fast.shows(2_000), 3_300);
        let healed = changed(&fast, &ClockRecord::TRUE, 5_000, &ClockSetting::healed(ClockFamily::Wall));
        assert_eq!((healed.shows(4_999), healed.shows(5_000), healed.shows(9_000)), (12_297, 5_000, 9_000));
    }

    #[test]
    fn a_monotonic_clock_refuses_to_go_back() {
        let strobe = Some(super::super::Strobe { period_ns: 1, by_ns: 1 });
        for wrong in [
            setting(ClockShift::By(-1), TRUE_SPEED_PPM),
            setting(ClockShift::ToTrue, TRUE_SPEED_PPM),
            ClockSetting { strobe, ..setting(ClockShift::None, TRUE_SPEED_PPM) },
        ] {
            assert!(wrong.objection(ClockFamily::Monotonic).is_some());
            assert!(wrong.objection(ClockFamily::Wall).is_none());
        }
        assert!(ClockSetting::healed(ClockFamily::Monotonic).objection(ClockFamily::Monotonic).is_none());
    }
}
