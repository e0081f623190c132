//! Readings of a clock by system call, past the vDSO. The tracer answers them in place of the kernel.
//!
//! Invariants: the answer is what the code in the vDSO would give ([`super::code`]); a call that the kernel's vDSO makes itself,
//! as it does on some clock sources, gets the real time, which that code then moves; allocates nothing.

use super::page::{ClockPage, SECOND};
use super::patch::{set_registers, vdso_address, write};
use super::vdso::Vdso;

/// Answers the call, if it reads a clock of the node. The kernel then skips it.
pub(super) fn answer(
    thread: i32,
    call: &libc::user_regs_struct,
    vdso: &Vdso,
    page: &ClockPage,
) -> Option<()> {
    let number = call.orig_rax as libc::c_long;
    let clock = match number {
        libc::SYS_clock_gettime => call.rdi as libc::clockid_t,
        libc::SYS_gettimeofday | libc::SYS_time => libc::CLOCK_REALTIME,
        _ => return None,
    };
    if vdso_address(thread).is_some_and(|start| (start..start + vdso.bytes).contains(&call.rip)) {
        return None;
    }
    let shown = page.read(clock)?;
    let seconds = shown / SECOND;
    let nanos = shown % SECOND;
    let put = |address: u64, words: &[[u8; 8]]| write(thread, address, words.as_flattened());
    let (is_written, result) = match number {
        libc::SYS_clock_gettime => (put(call.rsi, &[seconds, nanos].map(u64::to_le_bytes)), 0),
        libc::SYS_gettimeofday => {
            let time = call.rdi == 0 || put(call.rdi, &[seconds, nanos / 1000].map(u64::to_le_bytes));
            // The kernel's time zone, which nobody sets.
            (time && (call.rsi == 0 || put(call.rsi, &[[0; 8]])), 0)
        }
        _ => (call.rdi == 0 || put(call.rdi, &[seconds.to_le_bytes()]), seconds),
    };
    // A wrong address gets its error from the kernel.
    is_written.then_some(())?;
    set_registers(thread, &libc::user_regs_struct { orig_rax: u64::MAX, rax: result, ..*call }).ok()
}
