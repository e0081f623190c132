//! The machine code that stands in for the clock functions of the vDSO in a node's process.
//!
//! Invariant: it is position independent, touches only its own page, the control page that is mapped [`ROOM`] bytes after it and what
//! the caller hands in, and never makes a system call of its own: the real time comes from the kernel's own
//! function, whose address is written into the first word of each copy. A reading is a function of the real
//! time and of one version of the control page ([`super::page`]); where the version changed half-way it is
//! taken again. Not covered: CPU-time clocks and `clock_getres`, which stay the kernel's. Reference: vdso(7).

#[cfg(target_arch = "aarch64")]
mod aarch64;
#[cfg(target_arch = "x86_64")]
mod x86_64;

#[cfg(target_arch = "aarch64")]
use aarch64 as native;
#[cfg(target_arch = "x86_64")]
use x86_64 as native;

pub(super) use native::ROOM;

unsafe extern "C" {
    static raftcheck_clock_code: u8;
    static raftcheck_clock_gettime: u8;
    static raftcheck_clock_gettimeofday: u8;
    #[cfg(target_arch = "x86_64")]
    static raftcheck_clock_time: u8;
    static raftcheck_clock_end: u8;
}

/// The code, with zero in its first word.
pub(super) fn bytes() -> &'static [u8] {
    let start = &raw const raftcheck_clock_code;
    let end = &raw const raftcheck_clock_end;
    // SAFETY: both are labels of one section of this program that is never written, in this order.
    unsafe { std::slice::from_raw_parts(start, end as usize - start as usize) }
}

/// Where in [`bytes`] the function begins that stands in for this symbol of the vDSO.
pub(super) fn entry(symbol: &[u8]) -> Option<usize> {
    let label = match symbol.strip_prefix(native::PREFIX).unwrap_or(symbol) {
        b"clock_gettime" => &raw const raftcheck_clock_gettime,
        b"gettimeofday" => &raw const raftcheck_clock_gettimeofday,
        #[cfg(target_arch = "x86_64")]
        b"time" => &raw const raftcheck_clock_time,
        _ => return None,
    };
    Some(label as usize - &raw const raftcheck_clock_code as usize)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The functions, and their first instruction: `push rbx`, or `stp x29, x30, [sp, #-48]!`.
    #[cfg(target_arch = "x86_64")]
    const FUNCTIONS: (&[&str], &[u8]) = (&["clock_gettime", "gettimeofday", "time"], &[0x53]);
    #[cfg(target_arch = "aarch64")]
    const FUNCTIONS: (&[&str], &[u8]) = (&["clock_gettime", "gettimeofday"], &0xa9bd_7bfd_u32.to_le_bytes());

    #[test]
    fn the_code_fits_its_page_and_has_an_entry_for_each_function() {
        assert!(bytes().len() < 2048, "{}", bytes().len());
        assert_eq!(bytes()[..8], [0; 8]);
        let (names, prologue) = FUNCTIONS;
        let prefixed = |name: &str| entry(&[native::PREFIX, name.as_bytes()].concat());
        assert!(names.iter().all(|name| prefixed(name) == entry(name.as_bytes())));
        let entries = Vec::from_iter(names.iter().map(|name| prefixed(name).unwrap()));
        assert!(entries.is_sorted_by(|one, next| one < next), "{entries:?}");
        assert!(entries.iter().all(|at| bytes()[*at..].starts_with(prologue)));
        assert_eq!(prefixed("getcpu"), None);
        assert_eq!(prefixed("clock_getres"), None);
    }
}
