//! The names of signals.

use std::ops::RangeInclusive;

use nix::sys::signal::Signal;

/// The real-time signals, as Docker, systemd and glibc number them. musl begins at 35, but a name must not depend on how raftcheck was built.
const REAL_TIME: RangeInclusive<i32> = 34..=64;

/// The number of a signal that can ask a process to exit, written as `SIGINT`, `int`, `SIGRTMAX-1` or `2`.
pub fn stop_signal_named(name: &str) -> Option<i32> {
    let name = name.to_uppercase();
    let number = name.parse().ok().or_else(|| number_of(name.strip_prefix("SIG").unwrap_or(&name)))?;
    let is_for_jobs = [libc::SIGSTOP, libc::SIGCONT, libc::SIGCHLD].contains(&number);
    ((1..=*REAL_TIME.end()).contains(&number) && !is_for_jobs).then_some(number)
}

/// The number of a name in capitals, without `SIG`.
fn number_of(name: &str) -> Option<i32> {
    let offset = |prefix| name.strip_prefix(prefix)?.parse::<u8>().ok().map(i32::from);
    match name {
        "IOT" => Some(libc::SIGABRT),
        "POLL" => Some(libc::SIGIO),
        "RTMIN" => Some(*REAL_TIME.start()),
        "RTMAX" => Some(*REAL_TIME.end()),
        _ => (offset("RTMIN+").map(|offset| REAL_TIME.start() + offset))
            .or_else(|| offset("RTMAX-").map(|offset| REAL_TIME.end() - offset))
            .filter(|number| REAL_TIME.contains(number))
            .or_else(|| Some(format!("SIG{name}").parse::<Signal>().ok()? as i32)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signal_is_read_as_images_and_units_write_it() {
        for name in ["SIGINT", "INT", "sigint", "2"] {
            assert_eq!(stop_signal_named(name), Some(libc::SIGINT), "{name}");
        }
        let names = ["SIGRTMIN", "rtmin+3", "SIGRTMAX-14", "RTMAX", "64", "SIGIOT", "POLL", "STKFLT", "PWR"];
        assert_eq!(names.map(stop_signal_named), [34, 37, 50, 64, 64, 6, 29, 16, 30].map(Some));
        for name in ["", "0", "-1", "999", "SIGSTOP", "SIGNONE", "SIGRTMIN+31", "RTMAX-31", "RTMIN+-1", "CLD"]
        {
            assert_eq!(stop_signal_named(name), None, "{name}");
        }
    }
}
