//! The clock functions for ARM64. Its vDSO has no `time`, so the C library calls `clock_gettime` for that.
//!
//! The code leaves x18 and x28 alone, in which runtimes keep their shadow stack and their current goroutine.
//! Reference: the Procedure Call Standard for the Arm 64-bit Architecture.

use std::arch::global_asm;

/// The distance from the code to the control page. A kernel may have pages of 4, 16 or 64 KiB, so this is the largest of them.
pub(in crate::clock) const ROOM: usize = 64 << 10;

/// The prefix of the symbols of the vDSO.
pub(super) const PREFIX: &[u8] = b"__kernel_";

// Registers of the first function: w19 the clock id, x20 the caller's timespec, x21 the control page, x22 its version,
// x2 the index of the record, x3 10^9, x4 the real time in nanoseconds, x5 the record, x6 the time since its boundary,
// x7 the time since the origin of the active segment, x10 what the clock shows at that origin, x11 its speed.
global_asm!(
    ".pushsection .rodata.raftcheck_clock, \"a\"",
    ".balign 64",
    ".globl raftcheck_clock_code",
    ".hidden raftcheck_clock_code",
    "raftcheck_clock_code:",
    ".Lraftcheck_clock_start:",
    "    .quad 0",                // the kernel's own clock_gettime
    ".Lraftcheck_clock_records:", // the record of each clock id, 255: left alone
    "    .byte 0, 1, 255, 255, 4, 0, 1, 2, 255, 255, 255, 3",
    ".balign 16",
    ".globl raftcheck_clock_gettime",
    ".hidden raftcheck_clock_gettime",
    "raftcheck_clock_gettime:",
    ".Lraftcheck_clock_gettime:",
    "    stp x29, x30, [sp, #-48]!",
    "    mov x29, sp",
    "    stp x19, x20, [sp, #16]",
    "    stp x21, x22, [sp, #32]",
    "    mov w19, w0",
    "    mov x20, x1",
    "    adr x21, .Lraftcheck_clock_start + {room}",
    // The real time is read between two reads of the version: a thread that was off the processor for longer
    // begins again.
    "2:  ldar x22, [x21]",
    "    mov w0, w19",
    "    mov x1, x20",
    "    ldr x9, .Lraftcheck_clock_start",
    "    blr x9",
    "    cbnz w0, 9f",
    "    cbz x20, 9f",
    "    cmp w19, #11",
    "    b.hi 9f",
    "    adr x9, .Lraftcheck_clock_records",
    "    ldrb w2, [x9, w19, uxtw]",
    "    cmp w2, #255",
    "    b.eq 9f",
    "    movz x3, #0xca00",
    "    movk x3, #0x3b9a, lsl #16",
    "    ldp x4, x9, [x20]",
    "    madd x4, x4, x3, x9",
    "    and x9, x22, #1",
    "    add x5, x21, x9, lsl #9",
    "    add x5, x5, x2, lsl #6",
    "    add x5, x5, #64",
    "    ldr x9, [x5]",
    "    sub x6, x4, x9",
    "    tbnz x6, #63, 4f",
    "    ldp x10, x11, [x5, #32]",
    "    mov x7, x6",
    "    ldp x9, x12, [x5, #48]",
    "    cbz x9, 3f",
    "    udiv x9, x6, x9", // every other period of a strobe is elsewhere
    "    tbz x9, #0, 3f",
    "    add x10, x10, x12",
    "    b 3f",
    "4:  ldp x10, x11, [x5, #16]", // before the boundary: as it was
    "    ldr x9, [x5, #8]",
    "    sub x7, x4, x9",
    "3:  dmb ishld", // the loads of the record must not pass the second load of the version
    "    ldr x9, [x21]",
    "    cmp x9, x22",
    "    b.ne 2b",
    "    mul x9, x7, x11",
    "    smulh x12, x7, x11",
    "    extr x9, x12, x9, #32",
    "    add x10, x10, x9",
    "    tbnz x6, #63, 5f",
    "    add x12, x21, x2, lsl #3",
    "    ldr x9, [x12, #2048]",
    "    cmp x9, x22",
    "    b.eq 5f",
    "    str x22, [x12, #2048]", // the clock has been read with this version
    "5:  udiv x9, x10, x3",
    "    msub x10, x9, x3, x10",
    "    stp x9, x10, [x20]",
    "    mov x0, #0",
    "9:  ldp x21, x22, [sp, #32]",
    "    ldp x19, x20, [sp, #16]",
    "    ldp x29, x30, [sp], #48",
    "    ret",
    ".balign 16",
    ".globl raftcheck_clock_gettimeofday",
    ".hidden raftcheck_clock_gettimeofday",
    "raftcheck_clock_gettimeofday:",
    "    stp x29, x30, [sp, #-48]!",
    "    mov x29, sp",
    "    str x19, [sp, #16]",
    "    mov x19, x0",
    "    cbz x1, 1f",
    "    str xzr, [x1]", // the kernel's time zone, which nobody sets
    "1:  cbz x19, 2f",
    "    mov w0, #0",
    "    add x1, sp, #32",
    "    bl .Lraftcheck_clock_gettime",
    "    cbnz w0, 3f",
    "    ldp x9, x10, [sp, #32]",
    "    mov x11, #1000",
    "    udiv x10, x10, x11",
    "    stp x9, x10, [x19]",
    "2:  mov x0, #0",
    "3:  ldr x19, [sp, #16]",
    "    ldp x29, x30, [sp], #48",
    "    ret",
    ".globl raftcheck_clock_end",
    ".hidden raftcheck_clock_end",
    "raftcheck_clock_end:",
    ".popsection",
    room = const ROOM,
);
