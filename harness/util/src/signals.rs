//! The names of signals.

use nix::sys::signal::Signal;

/// The number of a signal that can ask a process to exit, written as `SIGINT`, `int` or `2`.
pub fn stop_signal_named(name: &str) -> Option<i32> {
    let name = name.to_uppercase();
    let name = name.strip_prefix("SIG").unwrap_or(&name);
    let number = match name.strip_prefix("RTMIN+") {
        Some(offset) => libc::SIGRTMIN().checked_add(offset.parse().ok()?)?,
        None => name.parse().ok().or_else(|| Some(format!("SIG{name}").parse::<Signal>().ok()? as i32))?,
    };
    let is_for_jobs = [libc::SIGSTOP, libc::SIGCONT, libc::SIGCHLD].contains(&number);
    ((1..=libc::SIGRTMAX()).contains(&number) && !is_for_jobs).then_some(number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signal_is_read_as_images_and_units_write_it() {
        for name in ["SIGINT", "INT", "sigint", "2"] {
            assert_eq!(stop_signal_named(name), Some(libc::SIGINT), "{name}");
        }
        assert_eq!(stop_signal_named("SIGRTMIN+3"), Some(libc::SIGRTMIN() + 3));
        for name in ["", "0", "-1", "999", "SIGSTOP", "SIGNONE", "SIGRTMIN+99"] {
            assert_eq!(stop_signal_named(name), None, "{name}");
        }
    }
}
