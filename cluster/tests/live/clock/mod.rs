//! Clocks of a node's own, read from inside real processes.
//!
//! A probe reads its clocks between two readings of CLOCK_MONOTONIC_RAW, which no fault moves. A delay only widens that bracket.
//! Waits have lower bounds only. One that a fast clock must shorten is so long that it would otherwise count as a hang.

mod timers;

use std::fs;
use std::io::Write;
use std::path::Path;
use std::process::Command;
use std::sync::{Condvar, Mutex};
use std::time::{Duration, Instant};

use cluster::clock::{ClockFamily, ClockSetting, ClockShift, Strobe, TRUE_SPEED_PPM};
use cluster::cluster::{ClockSource, Cluster, ClusterOptions, Pace};
use cluster::control::{ClusterControl, ControlError, NodeSignal, ProcessState};
use stores::system::NodeId;

use crate::common::{TIMEOUT, block_on, eventually, scripts, start};
use crate::runner::Scene;

const N1: NodeId = NodeId(1);
const N2: NodeId = NodeId(2);
const SECOND: i64 = 1_000_000_000;
const MS: i64 = SECOND / 1_000;

const SHORT_WAIT: Duration = Duration::from_millis(50);
/// This wait ends before [`TIMEOUT`] only if it follows a fast clock.
const LONG_WAIT: Duration = Duration::from_secs(TIMEOUT.as_secs() + 10);

pub(crate) const SCENES: &[Scene] = &[
    Scene::inside("readings_follow_offset_and_speed", readings_follow),
    Scene::inside("a_frozen_clock_stands_still", a_frozen_clock_stands_still),
    Scene::inside("a_wall_clock_jumps_and_comes_back", a_wall_clock_jumps),
    Scene::inside("no_change_sends_a_monotonic_clock_back_unreported", monotonic_stays_so),
    Scene::inside("a_slow_clock_makes_waits_longer", slow_waits),
    Scene::inside("a_fast_clock_makes_waits_shorter", fast_waits),
    Scene::inside("all_timers_follow_a_faster_run", timers_follow_a_faster_run),
    Scene::inside("a_timeout_of_io_uring_is_noticed", a_ring_timeout_is_noticed),
    Scene::inside("clocks_reach_what_a_wrapper_starts", wrappers),
    Scene::inside("stops_and_kills_work_under_a_tracer", stops_and_kills),
    Scene::inside("exit_codes_pass_a_tracer", exit_codes),
    Scene::inside("clocks_outlive_a_restart", clocks_outlive_a_restart),
    Scene::inside("nodes_by_the_hosts_clocks_have_no_others", no_clocks),
    Scene::inside("python_is_reached", python),
    Scene::inside("java_is_reached", java),
];

// ---- the probe ------------------------------------------------------------------------------------------------------

fn clock(id: libc::clockid_t) -> i64 {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the pointer is to a live timespec.
    unsafe { libc::clock_gettime(id, &raw mut time) };
    time.tv_sec * SECOND + time.tv_nsec
}

fn raw() -> i64 {
    clock(libc::CLOCK_MONOTONIC_RAW)
}

/// One line per reading, forever; or what else it is asked for.
pub(crate) fn probe(what: &str) -> ! {
    match what {
        "spin" => spin(),
        "short-waits" => waits(SHORT_WAIT),
        "long-waits" => waits(LONG_WAIT),
        "timers" => timers::wait_in_every_way(),
        "ring" => timers::time_out_in_a_ring(),
        "exit" => std::process::exit(7),
        _ => {}
    }
    loop {
        let Reading { before, mono, wall, boot, day, after } = Reading::now();
        say(&format!("R {before} {mono} {wall} {boot} {day} {after}"));
        std::thread::sleep(Duration::from_millis(2));
    }
}

fn say(line: &str) {
    let mut out = std::io::stdout().lock();
    // Several processes share the log, so a line is one write.
    out.write_all(format!("{line}\n").as_bytes()).and_then(|()| out.flush()).expect("the log can be written");
}

fn done() -> ! {
    say("DONE");
    loop {
        std::thread::park();
    }
}

fn time_of_day() -> i64 {
    let mut time = libc::timeval { tv_sec: 0, tv_usec: 0 };
    // SAFETY: the pointer is to a live timeval, and no time zone is asked for.
    unsafe { libc::gettimeofday(&raw mut time, std::ptr::null_mut()) };
    time.tv_sec * SECOND + time.tv_usec * 1000
}

/// Two threads that look for a monotonic clock that goes back.
fn spin() -> ! {
    let look = |ids: [libc::clockid_t; 3]| {
        let mut last = ids.map(clock);
        let mut readings = 0u64;
        loop {
            let now = ids.map(clock);
            if let Some(at) = (0..3).find(|at| now[*at] < last[*at]) {
                say(&format!("BACK clock {} by {} ns", ids[at], last[at] - now[at]));
            }
            last = now;
            readings += 1;
            if readings.is_multiple_of(10_000) {
                say(&format!("S {readings}"));
            }
        }
    };
    let ids = [libc::CLOCK_MONOTONIC, libc::CLOCK_BOOTTIME, libc::CLOCK_MONOTONIC_COARSE];
    std::thread::spawn(move || look(ids));
    look(ids)
}

type Wait = (&'static str, fn(Duration));

const WAITS: [Wait; 9] = [
    ("sleep", std::thread::sleep),
    ("wall-sleep", wall_sleep),
    ("condvar", |length| drop(Condvar::new().wait_timeout(Mutex::new(()).lock().unwrap(), length))),
    ("park", std::thread::park_timeout),
    ("poll", |length| {
        // SAFETY: no descriptor is passed.
        unsafe { libc::poll(std::ptr::null_mut(), 0, length.as_millis() as i32) };
    }),
    ("timerfd", |length| {
        let end = clock(libc::CLOCK_MONOTONIC) + length.as_nanos() as i64;
        timerfd_wait(libc::CLOCK_MONOTONIC, libc::TFD_TIMER_ABSTIME, end);
    }),
    ("wall-timerfd", |length| timerfd_wait(libc::CLOCK_REALTIME, 0, length.as_nanos() as i64)),
    ("epoll", |length| epoll_wait(length.as_millis() as i32)),
    ("tokio", |length| block_on(async { tokio::time::sleep(length).await })),
];

/// Waits in all common ways side by side, and prints how long each took by the process's own clock.
fn waits(length: Duration) -> ! {
    std::thread::scope(|scope| {
        for (name, wait) in WAITS {
            scope.spawn(move || {
                let begun = Instant::now();
                wait(length);
                say(&format!("{name} {}", begun.elapsed().as_nanos()));
            });
        }
    });
    done()
}

fn wall_sleep(length: Duration) {
    let time = libc::timespec { tv_sec: length.as_secs() as _, tv_nsec: length.subsec_nanos().into() };
    // SAFETY: the time is live, and the remaining time is not asked for.
    let result =
        unsafe { libc::clock_nanosleep(libc::CLOCK_REALTIME, 0, &raw const time, std::ptr::null_mut()) };
    assert_eq!(result, 0);
}

/// Waits for a time in nanoseconds, a length or an instant by the flags.
fn timerfd_wait(clock: libc::clockid_t, flags: libc::c_int, time: i64) {
    // SAFETY: all pointers are to live values; the descriptor is closed here.
    unsafe {
        let fd = libc::timerfd_create(clock, 0);
        let mut setting: libc::itimerspec = std::mem::zeroed();
        setting.it_value = libc::timespec { tv_sec: time / SECOND, tv_nsec: time % SECOND };
        libc::timerfd_settime(fd, flags, &raw const setting, std::ptr::null_mut());
        let mut count = 0u64;
        libc::read(fd, (&raw mut count).cast(), 8);
        libc::close(fd);
    }
}

fn epoll_wait(millis: i32) {
    // SAFETY: the event is live; the descriptor is closed here.
    unsafe {
        let fd = libc::epoll_create1(0);
        let mut event = libc::epoll_event { events: 0, u64: 0 };
        libc::epoll_wait(fd, &raw mut event, 1, millis);
        libc::close(fd);
    }
}

// ---- what the probe said ----------------------------------------------------------------------------------------------

/// One line of the probe.
#[derive(Clone, Copy, Debug)]
struct Reading {
    /// The true time before and after the other clocks were read.
    before: i64,
    after: i64,
    mono: i64,
    wall: i64,
    boot: i64,
    day: i64,
}

impl Reading {
    /// Reads the clocks of this process.
    fn now() -> Self {
        let before = raw();
        let mono = clock(libc::CLOCK_MONOTONIC);
        let wall = clock(libc::CLOCK_REALTIME);
        let boot = clock(libc::CLOCK_BOOTTIME);
        let day = time_of_day();
        let after = raw();
        Self { before, after, mono, wall, boot, day }
    }
}

type Clock = fn(&Reading) -> i64;

const MONO: Clock = |reading| reading.mono;
const WALL: Clock = |reading| reading.wall;
const BOOT: Clock = |reading| reading.boot;
const DAY: Clock = |reading| reading.day;

fn lines(directory: &Path, node: NodeId) -> Vec<String> {
    let text = fs::read_to_string(directory.join("run/nodes").join(node.to_string()).join("stdout.log"));
    let text = text.unwrap_or_default();
    let whole = text.rfind('\n').map_or("", |end| &text[..end]);
    whole.lines().map(str::to_owned).collect()
}

fn parse(line: &str) -> Option<Reading> {
    let numbers: Vec<i64> =
        line.strip_prefix("R ")?.split(' ').filter_map(|word| word.parse().ok()).collect();
    let [before, mono, wall, boot, day, after] = numbers.try_into().ok()?;
    Some(Reading { before, after, mono, wall, boot, day })
}

/// The next reading that was begun after this call.
fn next(directory: &Path, node: NodeId) -> Reading {
    begun_after(directory, node, raw())
}

/// A reading that began at least this many nanoseconds of true time after another. The two together give a speed.
fn later(directory: &Path, node: NodeId, than: Reading, by: i64) -> Reading {
    begun_after(directory, node, than.after + by)
}

/// A reading that was begun after this true time.
fn begun_after(directory: &Path, node: NodeId, from: i64) -> Reading {
    let mut found = None;
    eventually("a reading", || {
        found = lines(directory, node)
            .last()
            .and_then(|line| parse(line))
            .filter(|reading| reading.before > from);
        found.is_some()
    });
    found.unwrap()
}

/// Whether a clock has gone at this speed between two readings, apart from one step.
fn has_advanced(clock: Clock, [one, two]: [Reading; 2], speed: f64, step: i64) -> bool {
    // NTP adjusts the rate of all clocks but the raw one, and `gettimeofday` rounds to microseconds.
    let least = (two.before - one.after) as f64 * speed * 0.99 - 1000.0;
    let most = (two.after - one.before) as f64 * speed * 1.01 + 1000.0;
    (least..=most).contains(&((clock(&two) - clock(&one) - step) as f64))
}

#[track_caller]
fn assert_speed(clock: Clock, readings: [Reading; 2], speed: f64) {
    assert!(has_advanced(clock, readings, speed, 0), "the speed is not {speed}: {readings:?}");
}

#[track_caller]
fn assert_step(clock: Clock, readings: [Reading; 2], step: i64) {
    assert!(has_advanced(clock, readings, 1.0, step), "the step is not {step}: {readings:?}");
}

fn probes(script: &'static str, nodes: u16, directory: &Path) -> ClusterOptions {
    // A name that the scripts can use: the program that plays this scene.
    fs::copy("/proc/self/exe", directory.join("probe")).expect("a copy of the probe");
    ClusterOptions { clocks: ClockSource::PerNode, ..scripts(script, nodes, directory) }
}

/// The probe as a node: `$1` is the node's data directory, which lies four below the scene's.
const PROBE: &str = "touch $1/ready; exec $1/../../../../probe --probe read";

fn setting(shift: ClockShift, speed: f64) -> ClockSetting {
    let speed_ppm = (speed * f64::from(TRUE_SPEED_PPM)) as u32;
    ClockSetting { shift, speed_ppm, strobe: None }
}

/// Moves a clock, and waits until the change is in effect.
///
/// Returns false if the cluster reports that it was preempted while it published the change. The change then holds all the same,
/// but a clock that slows down may have gone back.
fn set(cluster: &Cluster, node: NodeId, family: ClockFamily, setting: ClockSetting) -> bool {
    let (instant, is_exact) = match cluster.set_clock(node, family, &setting) {
        Ok(instant) => (instant, true),
        Err(ControlError::Failed(why)) if why.contains("published after its instant") => {
            (Instant::now(), false)
        }
        Err(error) => panic!("{error}"),
    };
    // The clocks of a family change within a fraction of a millisecond of that instant.
    eventually("the instant of the change", || instant.elapsed() >= Duration::from_millis(1));
    is_exact
}

// ---- the scenes -------------------------------------------------------------------------------------------------------

fn readings_follow(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(probes(PROBE, 2, directory)).await;
        let host = Reading::now();
        let first = next(directory, N1);
        for clock in [MONO, WALL] {
            assert_step(clock, [host, first], 0);
        }
        assert!(!cluster.clock(N1, ClockFamily::Wall).unwrap().strobing);

        let hour = 3600 * SECOND;
        set(&cluster, N1, ClockFamily::Wall, setting(ClockShift::By(hour), 1.0));
        set(&cluster, N1, ClockFamily::Monotonic, setting(ClockShift::By(hour), 3.0));
        let one = next(directory, N1);
        assert_step(WALL, [first, one], hour);
        assert_step(DAY, [first, one], hour);
        assert!(cluster.clock(N1, ClockFamily::Wall).unwrap().read);
        assert!(cluster.clock(N1, ClockFamily::Monotonic).unwrap().read);
        let two = later(directory, N1, one, 100 * MS);
        for (clock, speed) in [(MONO, 3.0), (BOOT, 3.0), (WALL, 1.0)] {
            assert_speed(clock, [one, two], speed);
        }
        assert!(one.mono - first.mono > hour);
        let state = cluster.clock(N1, ClockFamily::Monotonic).unwrap();
        assert_eq!(state.speed_ppm, 3_000_000);

        // Neither the other node nor the host noticed.
        for unmoved in [next(directory, N2), Reading::now()] {
            for clock in [MONO, WALL] {
                assert_step(clock, [host, unmoved], 0);
            }
        }
        assert!(!cluster.clock(N2, ClockFamily::Wall).unwrap().strobing);
        assert_eq!(cluster.clock(N2, ClockFamily::Monotonic).unwrap().speed_ppm, TRUE_SPEED_PPM);
    });
}

fn a_frozen_clock_stands_still(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(probes(PROBE, 1, directory)).await;
        for family in [ClockFamily::Wall, ClockFamily::Monotonic] {
            set(&cluster, N1, family, setting(ClockShift::None, 0.0));
        }
        let one = next(directory, N1);
        let two = next(directory, N1);
        assert!(two.before > one.after);
        assert_eq!((one.mono, one.wall, one.boot), (two.mono, two.wall, two.boot));
        // The monotonic clock goes on where it stood.
        set(&cluster, N1, ClockFamily::Monotonic, ClockSetting::healed(ClockFamily::Monotonic));
        let three = next(directory, N1);
        let four = next(directory, N1);
        assert!(three.mono >= two.mono && three.mono - two.mono < three.after - two.before);
        assert_speed(MONO, [three, four], 1.0);
        assert!(cluster.clock(N1, ClockFamily::Monotonic).unwrap().offset_ns < 0);
    });
}

fn a_wall_clock_jumps(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(probes(PROBE, 1, directory)).await;
        let first = next(directory, N1);
        set(&cluster, N1, ClockFamily::Wall, setting(ClockShift::By(-10 * SECOND), 1.0));
        assert_step(WALL, [first, next(directory, N1)], -10 * SECOND);
        let strobe = Some(Strobe { period_ns: 20_000_000, by_ns: -SECOND });
        let flicker = ClockSetting { strobe, ..setting(ClockShift::ToTrue, 1.0) };
        set(&cluster, N1, ClockFamily::Wall, flicker);
        for step in [-SECOND, 0] {
            eventually("each place of a strobe", || {
                has_advanced(WALL, [first, next(directory, N1)], 1.0, step)
            });
        }
        set(&cluster, N1, ClockFamily::Wall, ClockSetting::healed(ClockFamily::Wall));
        for _ in 0..10 {
            assert_step(WALL, [first, next(directory, N1)], 0);
        }
        assert_eq!(cluster.clock(N1, ClockFamily::Wall).unwrap().offset_ns, 0);
        let back = setting(ClockShift::By(-1), 1.0);
        let refused = cluster.set_clock(N1, ClockFamily::Monotonic, &back);
        assert!(matches!(refused, Err(ControlError::Unsupported(_))), "{refused:?}");
    });
}

fn monotonic_stays_so(directory: &Path) {
    const SPIN: &str = "touch $1/ready; exec $1/../../../../probe --probe spin";
    block_on(async {
        let (cluster, _exits) = start(probes(SPIN, 1, directory)).await;
        eventually("the probe runs", || lines(directory, N1).len() > 2);
        let mut all_are_exact = true;
        for speed in [10.0, 0.0, 1.0, 0.001, 50.0, 0.5, 2.0].repeat(3) {
            all_are_exact &= set(&cluster, N1, ClockFamily::Monotonic, setting(ClockShift::None, speed));
        }
        let before = lines(directory, N1).len();
        eventually("the probe still runs", || lines(directory, N1).len() > before);
        let back: Vec<String> =
            lines(directory, N1).into_iter().filter(|line| line.starts_with("BACK")).collect();
        assert!(back.is_empty() || !all_are_exact, "a clock went back without a report: {back:?}");
    });
}

fn slow_waits(directory: &Path) {
    assert_none_is_early(&waits_at(0.1, "short-waits", directory), WAITS.len(), SHORT_WAIT);
}

fn fast_waits(directory: &Path) {
    assert_none_is_early(&waits_at(100.0, "long-waits", directory), WAITS.len(), LONG_WAIT);
}

/// Runs a probe whose monotonic clock has this speed from its start, until it prints `DONE`.
fn waits_at(speed: f64, probe: &str, directory: &Path) -> Vec<String> {
    const WAIT: &str = "mkfifo $1/go; touch $1/ready; exec $1/../../../../probe --probe $(cat $1/go)";
    block_on(async {
        let (cluster, _exits) = start(probes(WAIT, 1, directory)).await;
        // Lengths follow the monotonic clock, whatever the wall clock does.
        set(&cluster, N1, ClockFamily::Wall, setting(ClockShift::None, 0.5));
        set(&cluster, N1, ClockFamily::Monotonic, setting(ClockShift::None, speed));
        fs::write(cluster.spec(N1).unwrap().data_dir.join("go"), probe).unwrap();
        eventually("the probe is done", || lines(directory, N1).iter().any(|line| line == "DONE"));
        lines(directory, N1)
    })
}

/// Each line before `DONE` has the name of a wait, and its lengths by the node's clocks.
fn assert_none_is_early(lines: &[String], count: usize, length: Duration) {
    assert_eq!(lines.len(), count + 1, "{lines:?}");
    for line in &lines[..count] {
        let mut lengths = line.split(' ').skip(1).map(|nanos| Duration::from_nanos(nanos.parse().unwrap()));
        assert!(lengths.all(|found| found >= length.mul_f64(0.999)), "{line}");
    }
}

/// Runs a script in a faster run and under another user, until it prints `DONE`.
fn faster(script: &'static str, speed: u32, directory: &Path) -> (Vec<String>, Option<String>) {
    block_on(async {
        let pace = Pace { speed, ..Pace::default() };
        let (cluster, _exits) = Cluster::start_at(pace, probes(script, 1, directory)).await.unwrap();
        eventually("the probe is done", || lines(directory, N1).iter().any(|line| line == "DONE"));
        (lines(directory, N1), cluster.unscaled_time())
    })
}

fn timers_follow_a_faster_run(directory: &Path) {
    const TIMERS: &str = "touch $1/ready; exec unshare --map-user=1000 $1/../../../../probe --probe timers";
    let (lines, unscaled) = faster(TIMERS, 100, directory);
    assert_eq!(unscaled, None);
    assert_none_is_early(&lines, timers::WAYS.len(), LONG_WAIT);
}

fn a_ring_timeout_is_noticed(directory: &Path) {
    const RING: &str = "touch $1/ready; exec $1/../../../../probe --probe ring";
    for (speed, is_noticed) in [(1, false), (2, true)] {
        let place = directory.join(speed.to_string());
        fs::create_dir(&place).unwrap();
        let (lines, unscaled) = faster(RING, speed, &place);
        if lines.len() == 1 {
            return testkit::unsupported("this host has no io_uring");
        }
        let says_why =
            |text: &String| text.starts_with("n1 ") && text.contains("io_uring") && text.contains("1x");
        assert_eq!(unscaled.as_ref().map(says_why), is_noticed.then_some(true), "{unscaled:?}");
    }
}

fn wrappers(directory: &Path) {
    const WRAPPED: &str = "touch $1/ready; (/bin/sh -c \"/bin/sh -c 'exec $1/../../../../probe --probe read'; true\"; true) & wait";
    block_on(async {
        let (cluster, _exits) = start(probes(WRAPPED, 1, directory)).await;
        let first = next(directory, N1);
        set(&cluster, N1, ClockFamily::Wall, setting(ClockShift::By(SECOND), 1.0));
        let second = next(directory, N1);
        assert_step(WALL, [first, second], SECOND);
    });
}

fn stops_and_kills(directory: &Path) {
    const FAMILY: &str =
        "rm -f $1/ready; test $NODE = n1 && (setsid $1/../../../../probe --probe spin >/dev/null &)
        $1/../../../../probe --probe read & touch $1/ready; wait";
    block_on(async {
        let (cluster, mut exits) = start(probes(FAMILY, 2, directory)).await;
        for _ in 0..2 {
            next(directory, N1);
            cluster.signal(N1, NodeSignal::Pause).await.unwrap();
            assert_eq!(cluster.process(N1), ProcessState::Paused);
            let paused_at = raw();
            let pause = paused_at..begun_after(directory, N2, paused_at + 20 * MS).before;
            assert_eq!(cluster.process(N1), ProcessState::Paused);
            cluster.signal(N1, NodeSignal::Resume).await.unwrap();
            assert_eq!(cluster.process(N1), ProcessState::Running);
            next(directory, N1);
            let mut readings = lines(directory, N1).into_iter().filter_map(|line| parse(&line));
            assert!(readings.all(|reading| !pause.contains(&reading.before)), "a stopped process went on");
        }
        for is_paused in [false, true] {
            if is_paused {
                cluster.signal(N1, NodeSignal::Pause).await.unwrap();
            }
            cluster.signal(N1, NodeSignal::Kill).await.unwrap();
            assert_eq!(cluster.process(N1), ProcessState::Down);
            assert_eq!(exits.recv().await.unwrap().asked, Some(NodeSignal::Kill));
            ClusterControl::start(&*cluster, N1).await.unwrap();
            next(directory, N1);
        }
        for node in [N1, N2] {
            cluster.signal(node, NodeSignal::Kill).await.unwrap();
        }
        // Neither a process of a node nor a tracer is left.
        let left = fs::read_dir("/proc").unwrap().flatten();
        let left: Vec<String> = left.filter_map(|entry| entry.file_name().into_string().ok()).collect();
        let left: Vec<&String> =
            left.iter().filter(|name| name.parse::<u32>().is_ok_and(|id| id != 1)).collect();
        assert!(left.is_empty(), "{left:?}");
    });
}

fn exit_codes(directory: &Path) {
    const EXIT: &str =
        "touch $1/ready; while ! test -e $1/go; do sleep 0.01; done; $1/../../../../probe --probe exit";
    block_on(async {
        let (cluster, mut exits) = start(probes(EXIT, 1, directory)).await;
        fs::write(cluster.spec(N1).unwrap().data_dir.join("go"), "").unwrap();
        let exited = exits.recv().await.unwrap();
        assert_eq!((exited.status.code(), exited.asked), (Some(7), None));
    });
}

fn clocks_outlive_a_restart(directory: &Path) {
    block_on(async {
        let (cluster, _exits) = start(probes(PROBE, 1, directory)).await;
        let first = next(directory, N1);
        set(&cluster, N1, ClockFamily::Wall, setting(ClockShift::By(5 * SECOND), 1.0));
        cluster.signal(N1, NodeSignal::Kill).await.unwrap();
        ClusterControl::start(&*cluster, N1).await.unwrap();
        let second = next(directory, N1);
        assert_step(WALL, [first, second], 5 * SECOND);
    });
}

fn no_clocks(directory: &Path) {
    block_on(async {
        let options = ClusterOptions { clocks: ClockSource::Host, ..probes(PROBE, 1, directory) };
        let (cluster, _exits) = start(options).await;
        let refused = cluster.set_clock(N1, ClockFamily::Wall, &setting(ClockShift::By(SECOND), 1.0));
        assert!(matches!(refused, Err(ControlError::Unsupported(_))), "{refused:?}");
        assert_eq!(cluster.clock(N1, ClockFamily::Wall), None);
    });
}

/// Programs of other languages read the clock in ways of their own.
fn python(directory: &Path) {
    const PYTHON: &str = "touch $1/ready; exec /usr/bin/python3 -u -c 'import time
while True:
    raw = time.clock_gettime_ns(time.CLOCK_MONOTONIC_RAW)
    a, b = time.monotonic_ns(), time.time_ns()
    print(\"R\", raw, a, b, a, b, time.clock_gettime_ns(time.CLOCK_MONOTONIC_RAW))
    time.sleep(0.002)'";
    if !Path::new("/usr/bin/python3").exists() {
        return testkit::not_tested("/usr/bin/python3 is not there");
    }
    block_on(async {
        let (cluster, _exits) = start(probes(PYTHON, 1, directory)).await;
        let first = next(directory, N1);
        set(&cluster, N1, ClockFamily::Wall, setting(ClockShift::By(9 * SECOND), 1.0));
        set(&cluster, N1, ClockFamily::Monotonic, setting(ClockShift::None, 2.0));
        let one = next(directory, N1);
        assert_step(WALL, [first, one], 9 * SECOND);
        assert_speed(MONO, [one, later(directory, N1, one, 50 * MS)], 2.0);
    });
}

fn java(directory: &Path) {
    const JAVA: &str = "cat > $1/P.java <<'END'
public class P {
    public static void main(String[] a) throws Exception {
        while (true) {
            long m = System.nanoTime(), w = System.currentTimeMillis() * 1000000;
            System.out.println(\"J \" + m + \" \" + w);
            System.out.flush();
            Thread.sleep(5);
        }
    }
}
END
touch $1/ready; exec java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC $1/P.java";
    let modules = Command::new("java").arg("--list-modules").output();
    if !modules.is_ok_and(|output| String::from_utf8_lossy(&output.stdout).contains("jdk.compiler")) {
        return testkit::unsupported("there is no java that runs source files");
    }
    let last = || {
        let line = lines(directory, N1).into_iter().rev().find(|line| line.starts_with("J "))?;
        let mut numbers = line.split(' ').skip(1).filter_map(|word| word.parse::<i64>().ok());
        Some((numbers.next()?, numbers.next()?))
    };
    block_on(async {
        let (cluster, _exits) = start(probes(JAVA, 1, directory)).await;
        eventually("java reads its clocks", || last().is_some());
        let (mono, wall) = last().unwrap();
        set(&cluster, N1, ClockFamily::Wall, setting(ClockShift::By(3600 * SECOND), 1.0));
        eventually("java sees an hour more", || last().unwrap().1 - wall >= 3600 * SECOND);
        set(&cluster, N1, ClockFamily::Monotonic, setting(ClockShift::By(7200 * SECOND), 1.0));
        eventually("java sees two hours more", || last().unwrap().0 - mono >= 7200 * SECOND);
    });
}
