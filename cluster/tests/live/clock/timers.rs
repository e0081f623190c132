//! A probe that waits for [`LONG_WAIT`] in the ways that libraries seldom use.

use std::ptr::{null, null_mut};

use libc::{c_long, syscall, timespec};

use super::{LONG_WAIT, SECOND, clock, done, raw, say};

const LENGTH: timespec = timespec { tv_sec: LONG_WAIT.as_secs() as _, tv_nsec: 0 };
const ZERO: timespec = timespec { tv_sec: 0, tv_nsec: 0 };
/// Whole seconds are the same in a timeval.
const TIMER: [timespec; 2] = [ZERO, LENGTH];

type Way = (&'static str, unsafe fn());

/// ARM64 has neither `select` nor `alarm`.
pub(crate) const WAYS: &[Way] = &[
    ("interrupted-nanosleep", interrupted_sleep),
    ("interrupted-ppoll", interrupted_ppoll),
    #[cfg(target_arch = "x86_64")]
    ("interrupted-select", interrupted_select),
    #[cfg(target_arch = "x86_64")]
    ("alarm", alarm),
    ("setitimer", setitimer),
    ("timer_settime", posix_timer),
    ("futex_waitv", futex_waitv),
    ("socket", socket_timeout),
    ("semtimedop", semaphore),
    ("clock-by-system-call", clock_by_system_call),
    ("uptime-of-sysinfo", uptime_of_sysinfo),
];

/// Prints how long each way took, by CLOCK_MONOTONIC and by CLOCK_MONOTONIC_RAW. They wait side by side, each in its own process.
pub(crate) fn wait_in_every_way() -> ! {
    extern "C" fn nothing(_: i32) {}
    // SAFETY: the handler does nothing, and this process has one thread.
    unsafe { libc::signal(libc::SIGALRM, nothing as *const () as usize) };
    for (name, wait) in WAYS {
        // SAFETY: this process has one thread.
        if unsafe { nix::unistd::fork() }.unwrap().is_parent() {
            continue;
        }
        let mono = clock(libc::CLOCK_MONOTONIC);
        let by_raw = raw();
        // SAFETY: each way hands the kernel only its own local values.
        unsafe { wait() };
        say(&format!("{name} {} {}", clock(libc::CLOCK_MONOTONIC) - mono, raw() - by_raw));
        std::process::exit(0);
    }
    for _ in WAYS {
        nix::sys::wait::wait().unwrap();
    }
    done()
}

/// Submits one timeout of a millisecond, and says so if the host has io_uring.
pub(crate) fn time_out_in_a_ring() -> ! {
    const TIMEOUT: u64 = 11;
    let length = timespec { tv_sec: 0, tv_nsec: 1_000_000 };
    let mut parameters = [0u32; 30];
    // SAFETY: the structures are as io_uring_setup(2) describes them, and both mappings are one page long.
    unsafe {
        let ring = syscall(libc::SYS_io_uring_setup, 1, parameters.as_mut_ptr()) as i32;
        if ring >= 0 {
            let map = |at| {
                libc::mmap(null_mut(), 4096, libc::PROT_READ | libc::PROT_WRITE, libc::MAP_SHARED, ring, at)
            };
            map(0x1000_0000).cast::<[u64; 4]>().write([TIMEOUT, 0, &raw const length as u64, 1]);
            let tail = parameters[11] as usize;
            map(0).byte_add(tail).cast::<u32>().write(1);
            say(&format!("submitted {}", syscall(libc::SYS_io_uring_enter, ring, 1, 1, 1, 0, 0)));
        }
    }
    done()
}

fn end_of_wait() -> timespec {
    let end = clock(libc::CLOCK_MONOTONIC) + LENGTH.tv_sec * SECOND;
    timespec { tv_sec: end / SECOND, tv_nsec: end % SECOND }
}

/// Sets a timer, and waits for its signal.
unsafe fn until_signal(set: impl FnOnce() -> c_long) {
    let alarm = nix::sys::signal::SigSet::from(nix::sys::signal::Signal::SIGALRM);
    alarm.thread_block().unwrap();
    assert_eq!(set(), 0);
    alarm.wait().unwrap();
    alarm.thread_unblock().unwrap();
}

/// Repeats a call that returns the remaining time, while a signal comes after each fifth of it.
unsafe fn interrupted(call: impl Fn(*mut timespec) -> c_long) {
    let fifth = libc::timeval { tv_sec: LENGTH.tv_sec / 5, tv_usec: 0 };
    let mut left = LENGTH;
    // SAFETY: the values are live.
    unsafe {
        syscall(libc::SYS_setitimer, libc::ITIMER_REAL, &[fifth; 2], 0);
        while call(&raw mut left) != 0 {}
        syscall(libc::SYS_setitimer, libc::ITIMER_REAL, &[ZERO; 2], 0);
    }
}

unsafe fn interrupted_sleep() {
    // SAFETY: the time is live.
    unsafe { interrupted(|left| syscall(libc::SYS_nanosleep, left, left)) }
}

unsafe fn interrupted_ppoll() {
    // SAFETY: the time is live.
    unsafe { interrupted(|left| syscall(libc::SYS_ppoll, null::<u8>(), 0, left, null::<u8>(), 0)) }
}

#[cfg(target_arch = "x86_64")]
unsafe fn interrupted_select() {
    // SAFETY: the time is live, and whole seconds are the same in a timeval.
    unsafe {
        interrupted(|left| syscall(libc::SYS_select, 0, null::<u8>(), null::<u8>(), null::<u8>(), left))
    }
}

#[cfg(target_arch = "x86_64")]
unsafe fn alarm() {
    // SAFETY: plain system calls.
    unsafe {
        syscall(libc::SYS_alarm, 1_000_000);
        assert!((900_000..=1_000_000).contains(&syscall(libc::SYS_alarm, 0)));
        until_signal(|| syscall(libc::SYS_alarm, LENGTH.tv_sec));
    }
}

unsafe fn setitimer() {
    // SAFETY: the timer is live.
    unsafe { until_signal(|| syscall(libc::SYS_setitimer, libc::ITIMER_REAL, &TIMER, null::<u8>())) }
}

unsafe fn posix_timer() {
    let mut timer = 0i32;
    let setting = [ZERO, end_of_wait()];
    // SAFETY: the values are live.
    unsafe {
        syscall(libc::SYS_timer_create, libc::CLOCK_MONOTONIC, null::<u8>(), &raw mut timer);
        until_signal(|| syscall(libc::SYS_timer_settime, timer, libc::TIMER_ABSTIME, &setting, null::<u8>()));
    }
}

unsafe fn futex_waitv() {
    const SIZE_U32: u64 = 2;
    let word = 0u32;
    let end = end_of_wait();
    let waiter = [0, &raw const word as u64, SIZE_U32];
    // SAFETY: the values are live.
    unsafe { syscall(libc::SYS_futex_waitv, &waiter, 1, 0, &end, libc::CLOCK_MONOTONIC) };
    // Linux has it from 5.16 on.
    if nix::errno::Errno::last() == nix::errno::Errno::ENOSYS {
        std::thread::sleep(LONG_WAIT);
    }
}

unsafe fn socket_timeout() {
    let (socket, _other) = std::os::unix::net::UnixDatagram::pair().unwrap();
    // The kernel counts this in its coarse ticks, and may be one of them early.
    socket.set_read_timeout(Some(LONG_WAIT.mul_f64(1.05))).unwrap();
    socket.recv(&mut [0]).unwrap_err();
}

unsafe fn semaphore() {
    let take = libc::sembuf { sem_num: 0, sem_op: -1, sem_flg: 0 };
    // SAFETY: the values are live, and the semaphore goes with the sandbox.
    unsafe { syscall(libc::SYS_semtimedop, libc::semget(libc::IPC_PRIVATE, 1, 0o600), &take, 1, &LENGTH) };
}

unsafe fn clock_by_system_call() {
    let mut end = ZERO;
    // SAFETY: the time is live.
    unsafe {
        syscall(libc::SYS_clock_gettime, libc::CLOCK_MONOTONIC, &raw mut end);
        end.tv_sec += LENGTH.tv_sec;
        libc::clock_nanosleep(libc::CLOCK_MONOTONIC, libc::TIMER_ABSTIME, &end, null_mut());
    }
}

/// The tracer needs the first argument of `sysinfo` after the call, when ARM64 has the result in its place.
unsafe fn uptime_of_sysinfo() {
    let uptime = || {
        // SAFETY: all zeroes is a valid value, and the kernel fills in exactly this structure.
        unsafe {
            let mut info: libc::sysinfo = std::mem::zeroed();
            assert_eq!(libc::sysinfo(&raw mut info), 0);
            info.uptime
        }
    };
    let before = uptime();
    std::thread::sleep(LONG_WAIT);
    assert!(uptime() - before >= LENGTH.tv_sec);
}
