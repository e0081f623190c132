//! The registers of a stopped thread, by their roles in a system call, so that the tracer's logic is the same on each architecture.
//!
//! Invariant: nothing here allocates or takes a lock. Reference: syscall(2), "Architecture calling conventions".

#[cfg(target_arch = "aarch64")]
mod aarch64;
#[cfg(target_arch = "x86_64")]
mod x86_64;

#[cfg(target_arch = "aarch64")]
pub(crate) use aarch64::{Registers, SYSCALL_INSTRUCTION, SYSCALL_STEP};
#[cfg(target_arch = "x86_64")]
pub(crate) use x86_64::{Registers, SYSCALL_INSTRUCTION, SYSCALL_STEP};

/// The number of a system call that the kernel skips.
pub(crate) const NO_CALL: libc::c_long = -1;

/// How a tracer lets a thread execute one system call instruction.
pub(crate) struct SyscallStep {
    /// The ptrace request that resumes the thread.
    pub(crate) request: i64,
    /// The stops that follow, one for each request. The call has returned at the last one.
    pub(crate) stops: &'static [i32],
}

/// The position of an argument of a system call. The tracer never changes the sixth.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Argument {
    First,
    Second,
    Third,
    Fourth,
    Fifth,
}

impl Registers {
    pub(crate) fn set_argument(&mut self, argument: Argument, value: u64) {
        let mut arguments = self.arguments();
        arguments[argument as usize] = value;
        self.set_arguments(arguments);
    }
}
