//! Tells the exceptions that faults cause in any store from those that point to a defect. Pure.
//!
//! Invariant: the type of a defect outweighs all words. The message of a `NullPointerException` may well name a socket.

use super::traces::Trace;

/// The ends of the types that only a mistake in the program raises.
const DEFECT_TYPES: [&str; 20] = [
    "NullPointerException",
    "NullReferenceException",
    "OutOfBoundsException",
    "OutOfRangeException",
    "ClassCastException",
    "InvalidCastException",
    "ArithmeticException",
    "ConcurrentModificationException",
    "NegativeArraySizeException",
    "NoSuchElementException",
    "StackOverflowError",
    "AssertionError",
    "AttributeError",
    "IndexError",
    "KeyError",
    "NameError",
    "RecursionError",
    "ReferenceError",
    "UnboundLocalError",
    "ZeroDivisionError",
];
/// Words that show a defect where the type does not: in a panic, or in the `TypeError` that JavaScript also raises for a failed `fetch`.
const DEFECT_MESSAGES: [&str; 7] = [
    "runtime error: ",
    "`Option::unwrap()`",
    "index out of bounds",
    "with overflow",
    "assertion ",
    "Cannot read properties of",
    "'NoneType'",
];
/// A lost peer, a call that took too long, or a thread that was told to stop.
const CONNECTION_WORDS: [&str; 30] = [
    "connect",
    "econn",
    "socket",
    "broken pipe",
    "brokenpipe",
    "epipe",
    "closedchannel",
    "channel closed",
    "asynchronousclose",
    "closerequest",
    "unreachable host",
    "is unreachable",
    "unreach:",
    "noroutetohost",
    "no route to host",
    "unknownhost",
    "gaierror",
    "statusruntimeexception: unavailable",
    "eofexception",
    "eoferror",
    " eof",
    "unexpectedeof",
    "endofstream",
    "incompleteread",
    "timeout",
    "timed out",
    "timedout",
    "deadline",
    "interrupt",
    "cancel",
];
/// An I/O error in a function with such a name is about a connection, whatever its message says.
const NETWORK_FRAMES: [&str; 7] = ["cnxn", "connect", "socket", "transport", "http", "rpc", "netty"];
const IO_TYPES: [&str; 2] = ["IOException", "OSError"];
/// The errors that the faults of disks, descriptors and memory inject.
const SYSTEM_ERRORS: [&str; 13] = [
    "input/output error",
    "i/o error",
    "eio:",
    "syncfailed",
    "no space left",
    "enospc",
    "quota exceeded",
    "read-only file system",
    "too many open files",
    "emfile",
    "cannot allocate",
    "enomem",
    "memoryerror",
];

fn has_any(text: &str, words: &[&str]) -> bool {
    words.iter().any(|word| text.contains(word))
}

pub(super) fn is_defect(trace: &Trace) -> bool {
    DEFECT_TYPES.iter().any(|name| trace.type_name.ends_with(name))
        || has_any(&trace.message, &DEFECT_MESSAGES)
}

/// A store may also assert that a system call has succeeded.
pub(super) fn is_assertion(trace: &Trace) -> bool {
    trace.type_name.ends_with("AssertionError") || trace.message.contains("assertion ")
}

pub(super) fn is_about_connection(trace: &Trace) -> bool {
    let is_network_io =
        has_any(&trace.type_name, &IO_TYPES) && has_any(&trace.frame.to_lowercase(), &NETWORK_FRAMES);
    !is_defect(trace) && (is_network_io || has_any(&trace.chain, &CONNECTION_WORDS))
}

pub(super) fn names_system_error(trace: &Trace) -> bool {
    has_any(&trace.chain, &SYSTEM_ERRORS)
}
