//! The registers of x86-64.

use super::SyscallStep;
use crate::tracer::calls::{trace, trace_into};

/// The instruction `syscall`.
pub(crate) const SYSCALL_INSTRUCTION: &[u8] = &[0x0f, 0x05];

pub(crate) const SYSCALL_STEP: SyscallStep =
    SyscallStep { request: libc::PTRACE_SINGLESTEP as i64, stops: &[libc::SIGTRAP] };

#[derive(Clone, Copy, Debug)]
pub(crate) struct Registers(libc::user_regs_struct);

impl Registers {
    pub(crate) fn of(thread: i32) -> Result<Self, ()> {
        // SAFETY: all zeroes is a valid value, and the kernel fills in exactly this structure.
        unsafe {
            let mut registers: libc::user_regs_struct = std::mem::zeroed();
            trace_into(libc::PTRACE_GETREGS, thread, 0, &raw mut registers as u64)?;
            Ok(Self(registers))
        }
    }

    pub(crate) fn store(&self, thread: i32) -> Result<(), ()> {
        trace(libc::PTRACE_SETREGS, thread, 0, &raw const self.0 as u64)
    }

    /// The number of the system call in which the thread is stopped.
    pub(crate) fn number(&self) -> libc::c_long {
        self.0.orig_rax as libc::c_long
    }

    pub(crate) fn set_number(&mut self, number: libc::c_long) {
        self.0.orig_rax = number as u64;
    }

    pub(crate) fn arguments(&self) -> [u64; 6] {
        let libc::user_regs_struct { rdi, rsi, rdx, r10, r8, r9, .. } = self.0;
        [rdi, rsi, rdx, r10, r8, r9]
    }

    pub(crate) fn set_arguments(&mut self, arguments: [u64; 6]) {
        let libc::user_regs_struct { rdi, rsi, rdx, r10, r8, r9, .. } = &mut self.0;
        [*rdi, *rsi, *rdx, *r10, *r8, *r9] = arguments;
    }

    /// The first argument of the call from which the thread has just returned.
    pub(crate) fn first_argument_after_call(&self, _thread: i32) -> Option<u64> {
        Some(self.0.rdi)
    }

    pub(crate) fn result(&self) -> i64 {
        self.0.rax as i64
    }

    pub(crate) fn set_result(&mut self, result: i64) {
        self.0.rax = result as u64;
    }

    pub(crate) fn instruction_pointer(&self) -> u64 {
        self.0.rip
    }

    pub(crate) fn stack_pointer(&self) -> u64 {
        self.0.rsp
    }

    /// Makes the thread go on at the system call instruction at this address, with this number.
    pub(crate) fn jump_to_call(&mut self, address: u64, number: libc::c_long) {
        (self.0.rip, self.0.rax) = (address, number as u64);
    }
}
