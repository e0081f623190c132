//! The number of descriptors that the processes of a node may have.
//!
//! The kernel's limit is on the *number* of a descriptor, not on how many there are: a process may still use numbers below it
//! that are free. So the limit is chosen at which exactly the wanted count of numbers is free.

use std::fs;

use super::LimitError;
use super::soft::{self, Lowered, Resource};
use crate::process::NodeProcess;

/// Lets each process of the node open only `spare` more descriptors.
pub(super) fn lower(process: &NodeProcess, spare: u32) -> Result<Lowered, LimitError> {
    let wanted = |member| Some(limit_for(&open_numbers(member)?, u64::from(spare)));
    soft::lower(process, Resource::Descriptors, wanted)
}

/// The number of descriptors that the node has open, and the fewest that any of its processes may still open.
pub(super) fn usage(process: &NodeProcess) -> (u64, Option<u64>) {
    let mut all = 0;
    let mut left = None;
    for member in process.members() {
        let Some(open) = open_numbers(member) else { continue };
        let Some(limit) = soft::limit(member, Resource::Descriptors) else { continue };
        all += open.len() as u64;
        let below = open.iter().filter(|number| **number < limit).count() as u64;
        let free = limit - below;
        left = Some(left.map_or(free, |least: u64| least.min(free)));
    }
    (all, left)
}

/// The highest limit below which exactly `spare` numbers are free: what the process closes below it can be used again.
fn limit_for(open: &[u64], spare: u64) -> u64 {
    let mut sorted = open.to_vec();
    sorted.sort_unstable();
    // Every open number that lies below the limit pushes it up by one.
    sorted.iter().fold(spare, |limit, number| if *number <= limit { limit + 1 } else { limit })
}

/// The numbers of the descriptors of a process; `None` if it has exited.
fn open_numbers(process: i32) -> Option<Vec<u64>> {
    let entries = fs::read_dir(format!("/proc/{}/fd", crate::procfs::live_thread(process))).ok()?;
    let names = entries.map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
    names.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_leaves_exactly_the_wanted_numbers_free() {
        for (open, spare, limit) in [
            (vec![0, 1, 2], 0, 3),
            (vec![0, 1, 2], 4, 7),
            (vec![2, 0, 1, 7, 5], 0, 3),
            (vec![2, 0, 1, 7, 5], 2, 6),
            (vec![2, 0, 1, 7, 5], 3, 8),
            (vec![2, 0, 1, 7, 5], 4, 9),
            (vec![], 0, 0),
        ] {
            let found = limit_for(&open, spare);
            let free = (0..found).filter(|number| !open.contains(number)).count() as u64;
            assert_eq!((found, free), (limit, spare), "{open:?}");
        }
        assert!(open_numbers(std::process::id() as i32).unwrap().contains(&0));
    }
}
