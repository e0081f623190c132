//! Giving one program clocks of its own, at the moment when it has been loaded and has not executed anything yet.
//!
//! Invariant: the registers and the memory of the program are as the kernel made them, but for the new pages (code, and
//! the control page after it) and the symbol table of its private copy of the vDSO. Runs in the tracer, which was forked
//! from a process with threads: it allocates nothing and takes no lock.
//! Reference: ptrace(2), vdso(7).

use super::code::ROOM;
use super::page::{SIGNATURE, SIGNATURE_AT};
use super::vdso::Vdso;
use crate::tracer::calls::{SYSCALL_STOP, errno, read_file, trace};
use crate::tracer::registers::{NO_CALL, Registers, SYSCALL_STEP};

/// The data that a tracer gets before it is forked.
pub(super) struct PatchData {
    pub(super) vdso: Vdso,
    pub(super) code: &'static [u8],
    /// The id of the control page.
    pub(super) segment: i32,
}

/// Why a program keeps the host's clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PatchError {
    /// The process was killed before the patch was complete.
    Gone,
    /// This step failed with this error number.
    Step(PatchStep, i32),
}

/// The steps of patching a program, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u32)]
pub(super) enum PatchStep {
    /// Waiting until it has left execve.
    Exec = 1,
    /// Finding its vDSO.
    Vdso,
    /// Mapping the pages.
    Map,
    /// Mapping the control page.
    Page,
    /// Writing the code.
    Code,
    /// Changing the symbols.
    Symbols,
}

impl PatchStep {
    /// Describes the step with this number, which comes from a counter.
    pub(super) fn in_words(number: u64) -> &'static str {
        match number {
            1 => "waiting for the end of execve",
            2 => "finding its vDSO (is it a 32-bit program?)",
            3 => "mapping the code",
            4 => "mapping the control page (has it an IPC namespace of its own?)",
            5 => "writing the code",
            _ => "changing the symbols of its vDSO",
        }
    }
}

type Outcome<T> = Result<T, PatchError>;

fn last(step: PatchStep) -> PatchError {
    match errno() {
        libc::ESRCH => PatchError::Gone,
        error => PatchError::Step(step, error),
    }
}

/// Replaces the clock functions of `pid`, which is in the stop that follows an exec. Leaves it stopped.
pub(super) fn patch(pid: i32, data: &PatchData) -> Outcome<()> {
    let mut program = Stopped { pid, base: 0, held: 0 };
    program.leave_execve()?;
    let result = program.saved_registers().and_then(|saved| {
        let result = program.change(data);
        set_registers(pid, &saved)?;
        result
    });
    program.send_held_signals();
    result
}

/// A program that executes only what it is told to.
struct Stopped {
    pid: i32,
    base: u64,
    /// Signals that arrived meanwhile, as a bit set.
    held: u64,
}

impl Stopped {
    /// From the exec event to the end of the system call: before that the kernel would overwrite a register.
    fn leave_execve(&mut self) -> Outcome<()> {
        self.resume_until(libc::PTRACE_SYSCALL.into(), SYSCALL_STOP, PatchStep::Exec)
    }

    /// Resumes the program with this request until it reaches this stop.
    fn resume_until(&mut self, request: i64, stop: i32, step: PatchStep) -> Outcome<()> {
        loop {
            trace(request, self.pid, 0, 0).map_err(|()| last(step))?;
            match self.stop()? {
                reached if reached == stop => return Ok(()),
                signal => self.hold(signal),
            }
        }
    }

    fn saved_registers(&self) -> Outcome<Registers> {
        Registers::of(self.pid).map_err(|()| last(PatchStep::Exec))
    }

    fn change(&mut self, data: &PatchData) -> Outcome<()> {
        let pid = self.pid;
        self.base = vdso_address(pid).ok_or(PatchError::Step(PatchStep::Vdso, libc::ENOENT))?;
        let mut head = [0u8; 512];
        if !read(pid, self.base, &mut head) || !data.vdso.is_same_image(&head) {
            return Err(PatchError::Step(PatchStep::Vdso, libc::ENOEXEC));
        }
        let call = |program: &mut Self, step, number, arguments| {
            program.call(self_syscall(program.base, data), step, number, arguments)
        };
        let writable = libc::PROT_READ | libc::PROT_WRITE;
        let private = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS;
        let code = call(
            self,
            PatchStep::Map,
            libc::SYS_mmap,
            [0, 2 * ROOM as u64, writable as u64, private as u64, NO_FD, 0],
        )?;
        let page = code + ROOM as u64;
        let attach = [data.segment as u64, page, libc::SHM_REMAP as u64, 0, 0, 0];
        call(self, PatchStep::Page, libc::SYS_shmat, attach)?;
        let mut signature = [0; SIGNATURE.len()];
        if !read(pid, page + SIGNATURE_AT as u64, &mut signature) || signature != SIGNATURE {
            return Err(PatchError::Step(PatchStep::Page, libc::EINVAL));
        }

        let original = (self.base + data.vdso.clock_gettime).to_le_bytes();
        if !write(pid, code, data.code) || !write(pid, code, &original) {
            return Err(PatchError::Step(PatchStep::Code, libc::EFAULT));
        }
        let executable = (libc::PROT_READ | libc::PROT_EXEC) as u64;
        call(self, PatchStep::Code, libc::SYS_mprotect, [code, ROOM as u64, executable, 0, 0, 0])?;
        for (value, entry) in &data.vdso.symbols {
            let bias = self.base.wrapping_sub(data.vdso.linked_at);
            let replaced = code.wrapping_add(*entry as u64).wrapping_sub(bias);
            trace(libc::PTRACE_POKEDATA, pid, self.base + value, replaced)
                .map_err(|()| last(PatchStep::Symbols))?;
        }
        Ok(())
    }

    /// Has the program make a system call, at this system call instruction.
    fn call(&mut self, at: u64, step: PatchStep, number: libc::c_long, arguments: [u64; 6]) -> Outcome<u64> {
        let pid = self.pid;
        let mut registers = Registers::of(pid).map_err(|()| last(step))?;
        registers.jump_to_call(at, number);
        registers.set_number(NO_CALL);
        registers.set_arguments(arguments);
        set_registers(pid, &registers)?;
        for stop in SYSCALL_STEP.stops {
            self.resume_until(SYSCALL_STEP.request, *stop, step)?;
        }
        let result = Registers::of(pid).map_err(|()| last(step))?.result();
        if (-4095..0).contains(&result) {
            Err(PatchError::Step(step, -result as i32))
        } else {
            Ok(result as u64)
        }
    }

    /// Waits for the next stop: a signal, or [`SYSCALL_STOP`], or 0 for a stop of the whole group.
    fn stop(&self) -> Outcome<i32> {
        let mut status = 0;
        loop {
            // SAFETY: the pointer is valid for the call.
            let waited = unsafe { libc::waitpid(self.pid, &raw mut status, libc::__WALL) };
            if waited == self.pid {
                break;
            }
            if errno() != libc::EINTR {
                return Err(PatchError::Gone);
            }
        }
        if !libc::WIFSTOPPED(status) {
            return Err(PatchError::Gone);
        }
        let is_group_stop = status >> 16 == libc::PTRACE_EVENT_STOP;
        Ok(if is_group_stop { 0 } else { libc::WSTOPSIG(status) })
    }

    fn hold(&mut self, signal: i32) {
        if signal == libc::SIGCONT {
            // It undoes a stop that came before it.
            self.held &= !(1 << libc::SIGSTOP);
        }
        if (1..64).contains(&signal) {
            self.held |= 1 << signal;
        }
    }

    fn send_held_signals(&self) {
        for signal in (1..64).filter(|signal| self.held & (1 << signal) != 0) {
            // SAFETY: a plain system call on a process that is stopped, so that its number is its own.
            unsafe { libc::kill(self.pid, signal) };
        }
    }
}

fn self_syscall(base: u64, data: &PatchData) -> u64 {
    base + data.vdso.syscall
}

const NO_FD: u64 = u64::MAX;

fn set_registers(pid: i32, registers: &Registers) -> Outcome<()> {
    registers.store(pid).map_err(|()| last(PatchStep::Exec))
}

/// Reads memory of a process; false if not all of it is there.
pub(super) fn read(pid: i32, address: u64, into: &mut [u8]) -> bool {
    let local = libc::iovec { iov_base: into.as_mut_ptr().cast(), iov_len: into.len() };
    let remote = libc::iovec { iov_base: address as *mut _, iov_len: into.len() };
    // SAFETY: the local vector covers `into`; the kernel checks the remote one.
    unsafe {
        libc::process_vm_readv(pid, &raw const local, 1, &raw const remote, 1, 0) == into.len() as isize
    }
}

/// Writes memory of a process; false if not all of it can be written.
pub(super) fn write(pid: i32, address: u64, from: &[u8]) -> bool {
    let local = libc::iovec { iov_base: from.as_ptr().cast_mut().cast(), iov_len: from.len() };
    let remote = libc::iovec { iov_base: address as *mut _, iov_len: from.len() };
    // SAFETY: the local vector covers `from` and is only read; the kernel checks the remote one.
    unsafe {
        libc::process_vm_writev(pid, &raw const local, 1, &raw const remote, 1, 0) == from.len() as isize
    }
}

/// Where the kernel mapped the vDSO of a process.
pub(super) fn vdso_address(pid: i32) -> Option<u64> {
    let mut vector = [0u8; 1024];
    let vector = read_file(format_args!("/proc/{pid}/auxv"), &mut vector)?;
    let word = |pair: &[u8], at: usize| {
        let mut word = [0u8; 8];
        word.copy_from_slice(&pair[at..at + 8]);
        u64::from_le_bytes(word)
    };
    let pairs = vector.as_chunks::<16>().0.iter();
    pairs
        .map(|pair| (word(pair, 0), word(pair, 8)))
        .find(|(key, _)| *key == libc::AT_SYSINFO_EHDR)
        .map(|p| p.1)
}
