//! Keeps a signal from failing a call on a file that waits for the seccomp listener of [`crate::calls`].
//!
//! That wait can be interrupted, although the call itself cannot. A handler without `SA_RESTART` would then see EINTR from a local disk,
//! which correct programs do not expect. Invariant: a write that may block by itself, such as one to a pipe, is left as it is.
//! Reference: seccomp_unotify(2), "Interaction with SA_RESTART signal handlers".

/// Whether [`after_signal`] works here. On ARM64, the kernel has taken the result out of the registers before the tracer sees the signal.
pub(crate) const RESTARTS_CALLS: bool = cfg!(target_arch = "x86_64");

/// Call this while a thread is stopped to get a signal.
#[cfg(target_arch = "x86_64")]
pub(super) fn after_signal(thread: i32) {
    use super::calls::trace;
    use super::registers::Registers;

    /// The kernel restarts a call after `ERESTARTSYS` only if the handler has `SA_RESTART`, and after
    /// `ERESTARTNOINTR` always. A program never sees either code.
    const ERESTARTSYS: i64 = -512;
    const ERESTARTNOINTR: i64 = -513;
    const RESULT: usize = std::mem::offset_of!(libc::user_regs_struct, rax);

    let Some(now) = Registers::of(thread).ok().filter(|now| now.result() == ERESTARTSYS) else { return };
    let cannot_block = match now.number() {
        libc::SYS_write
        | libc::SYS_writev
        | libc::SYS_pwrite64
        | libc::SYS_pwritev
        | libc::SYS_pwritev2
        | libc::SYS_sendfile => never_blocks(thread, now.arguments()[0] as i32),
        libc::SYS_copy_file_range => true,
        call => crate::calls::is_on_files_only(call),
    };
    if cannot_block {
        // This fails only for a thread that has been killed.
        let _ = trace(libc::PTRACE_POKEUSER, thread, RESULT as u64, ERESTARTNOINTR as u64);
    }
}

/// Whether a descriptor is that of a regular file, or has `O_NONBLOCK`.
#[cfg(target_arch = "x86_64")]
fn never_blocks(thread: i32, descriptor: i32) -> bool {
    use std::io::Write;

    let mut info = [0u8; 128];
    let info = super::calls::read_file(format_args!("/proc/{thread}/fdinfo/{descriptor}"), &mut info);
    let mut lines = info.and_then(|info| str::from_utf8(info).ok()).unwrap_or_default().lines();
    let flags = lines.find_map(|line| i32::from_str_radix(line.strip_prefix("flags:")?.trim(), 8).ok());
    if flags.is_some_and(|flags| flags & libc::O_NONBLOCK != 0) {
        return true;
    }
    let mut path = [0u8; 64];
    let is_named = write!(&mut path[..63], "/proc/{thread}/fd/{descriptor}").is_ok();
    // SAFETY: the path ends with a zero byte, all zeroes is a valid result, and the kernel fills in exactly this structure.
    unsafe {
        let mut file: libc::statx = std::mem::zeroed();
        // A disk that a fault has made slow must not hold up the tracer, so it is not asked.
        let (path, how) = (path.as_ptr(), libc::AT_STATX_DONT_SYNC);
        is_named
            && libc::syscall(libc::SYS_statx, libc::AT_FDCWD, path, how, libc::STATX_TYPE, &raw mut file) == 0
            && u32::from(file.stx_mode) & libc::S_IFMT == libc::S_IFREG
    }
}

#[cfg(not(target_arch = "x86_64"))]
pub(super) fn after_signal(_: i32) {}
