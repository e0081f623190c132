//! Readings of a clock by system call, past the vDSO. The tracer answers them in place of the kernel.
//!
//! Invariants: the answer is what the code in the vDSO would give ([`super::code`]); a call that the kernel's vDSO makes itself,
//! as it does on some clock sources, gets the real time, which that code then moves; allocates nothing.

use super::page::{ClockPage, SECOND};
use super::patch::{vdso_address, write};
use super::vdso::Vdso;
use crate::tracer::registers::{NO_CALL, Registers};

/// Answers the call, if it reads a clock of the node. The kernel then skips it.
pub(super) fn answer(thread: i32, call: &Registers, vdso: &Vdso, page: &ClockPage) -> Option<()> {
    let number = call.number();
    let [first, second, ..] = call.arguments();
    let clock = match number {
        libc::SYS_clock_gettime => first as libc::clockid_t,
        libc::SYS_gettimeofday => libc::CLOCK_REALTIME,
        #[cfg(target_arch = "x86_64")]
        libc::SYS_time => libc::CLOCK_REALTIME,
        _ => return None,
    };
    if vdso_address(thread)
        .is_some_and(|start| (start..start + vdso.bytes).contains(&call.instruction_pointer()))
    {
        return None;
    }
    let shown = page.read(clock)?;
    let seconds = shown / SECOND;
    let nanos = shown % SECOND;
    let put = |address: u64, words: &[[u8; 8]]| write(thread, address, words.as_flattened());
    let (is_written, result) = match number {
        libc::SYS_clock_gettime => (put(second, &[seconds, nanos].map(u64::to_le_bytes)), 0),
        libc::SYS_gettimeofday => {
            let time = first == 0 || put(first, &[seconds, nanos / 1000].map(u64::to_le_bytes));
            // The kernel's time zone, which nobody sets.
            (time && (second == 0 || put(second, &[[0; 8]])), 0)
        }
        _ => (first == 0 || put(first, &[seconds.to_le_bytes()]), seconds),
    };
    // A wrong address gets its error from the kernel.
    is_written.then_some(())?;
    let mut skipped = *call;
    skipped.set_number(NO_CALL);
    skipped.set_result(result as i64);
    skipped.store(thread).ok()
}
