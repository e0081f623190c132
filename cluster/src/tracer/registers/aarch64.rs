//! The registers of ARM64.
//!
//! The first argument and the result share x0, so a caller that sets both has to set the result last.
//! Reference: ptrace(2), `PTRACE_GETREGSET`; proc_pid_syscall(5).

use super::SyscallStep;
use crate::tracer::calls::{SYSCALL_STOP, read_file, trace_into};

/// The instruction `svc #0`.
pub(crate) const SYSCALL_INSTRUCTION: &[u8] = &0xd400_0001_u32.to_le_bytes();

/// At the entry and the exit of a call, the kernel shows a flag in place of x7, and restores x7 afterwards. Registers that were saved
/// at such a stop must therefore be stored at another one, and not after a single step.
pub(crate) const SYSCALL_STEP: SyscallStep =
    SyscallStep { request: libc::PTRACE_SYSCALL as i64, stops: &[SYSCALL_STOP; 2] };

/// The set of the general registers.
const NT_PRSTATUS: u64 = 1;
/// The set that has the number of the current call. The kernel reads x8 only once, before the tracer sees the call.
const NT_ARM_SYSTEM_CALL: u64 = 0x404;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Registers {
    general: libc::user_regs_struct,
    number: i32,
}

impl Registers {
    pub(crate) fn of(thread: i32) -> Result<Self, ()> {
        let general = libc::user_regs_struct { regs: [0; 31], sp: 0, pc: 0, pstate: 0 };
        let mut registers = Self { general, number: 0 };
        registers.transfer(libc::PTRACE_GETREGSET, thread)?;
        Ok(registers)
    }

    pub(crate) fn store(&self, thread: i32) -> Result<(), ()> {
        let mut copy = *self;
        copy.transfer(libc::PTRACE_SETREGSET, thread)
    }

    /// Reads or writes both sets of registers.
    fn transfer(&mut self, request: impl Into<i64> + Copy, thread: i32) -> Result<(), ()> {
        let sets = [
            (NT_PRSTATUS, (&raw mut self.general).cast(), size_of_val(&self.general)),
            (NT_ARM_SYSTEM_CALL, (&raw mut self.number).cast(), size_of_val(&self.number)),
        ];
        sets.into_iter().try_for_each(|(set, iov_base, iov_len)| {
            let mut vector = libc::iovec { iov_base, iov_len };
            // SAFETY: the vector covers a field of `self`, for which any bytes are valid.
            unsafe { trace_into(request, thread, set, &raw mut vector as u64) }
        })
    }

    /// The number of the system call in which the thread is stopped.
    pub(crate) fn number(&self) -> libc::c_long {
        self.number.into()
    }

    pub(crate) fn set_number(&mut self, number: libc::c_long) {
        self.number = number as i32;
    }

    pub(crate) fn arguments(&self) -> [u64; 6] {
        std::array::from_fn(|index| self.general.regs[index])
    }

    pub(crate) fn set_arguments(&mut self, arguments: [u64; 6]) {
        self.general.regs[..6].copy_from_slice(&arguments);
    }

    /// The first argument of the call from which the thread has just returned. The result has replaced it in x0, and the kernel shows
    /// its own copy only in `/proc`.
    pub(crate) fn first_argument_after_call(&self, thread: i32) -> Option<u64> {
        let mut line = [0; 64];
        let line = read_file(format_args!("/proc/{thread}/syscall"), &mut line)?;
        let word = str::from_utf8(line).ok()?.split(' ').nth(1)?;
        u64::from_str_radix(word.strip_prefix("0x")?, 16).ok()
    }

    pub(crate) fn result(&self) -> i64 {
        self.general.regs[0] as i64
    }

    pub(crate) fn set_result(&mut self, result: i64) {
        self.general.regs[0] = result as u64;
    }

    pub(crate) fn instruction_pointer(&self) -> u64 {
        self.general.pc
    }

    pub(crate) fn stack_pointer(&self) -> u64 {
        self.general.sp
    }

    /// Makes the thread go on at the system call instruction at this address, with this number.
    pub(crate) fn jump_to_call(&mut self, address: u64, number: libc::c_long) {
        (self.general.pc, self.general.regs[8]) = (address, number as u64);
    }
}
