//! Soft limits of the running processes of a node, lowered and put back.
//!
//! Invariant: only the soft limit moves, so that putting it back needs no privilege, and a process of the node that was
//! forked meanwhile gets back what its leader had.
//! Reference: prlimit(2), getrlimit(2).

use std::io;

use super::LimitError;
use crate::process::NodeProcess;

#[derive(Clone, Copy, Debug)]
pub(super) enum Resource {
    /// The numbers that a descriptor may have, `RLIMIT_NOFILE`.
    Descriptors,
    /// Writable memory of a process's own, in bytes, `RLIMIT_DATA`.
    Data,
}

/// The soft limits before they were lowered.
#[derive(Debug)]
pub(super) struct Lowered {
    resource: Resource,
    /// Each process with its limit.
    before: Vec<(i32, u64)>,
}

/// Lowers the soft limit of each process of the node to `wanted(pid)`, which is `None` for a process that has
/// exited. A limit is never raised.
pub(super) fn lower(
    process: &NodeProcess,
    resource: Resource,
    wanted: impl Fn(i32) -> Option<u64>,
) -> Result<Lowered, LimitError> {
    let mut before = Vec::new();
    let mut lower = 0;
    for (member, round) in members(process) {
        // A latecomer may have inherited the lowered limit.
        let is_untouched = |soft| before.iter().any(|(_, other)| *other == soft);
        if round > 0 && !limit(member, resource).is_some_and(is_untouched) {
            continue;
        }
        let Some(wanted) = wanted(member) else { continue };
        match change(member, resource, |limit| limit.rlim_cur = wanted.min(limit.rlim_cur)) {
            Ok(limit) => {
                lower += usize::from(wanted < limit.rlim_cur);
                before.push((member, limit.rlim_cur));
            }
            Err(error) if gone(&error) => {}
            Err(error) => {
                let _ = Lowered { resource, before }.restore(process);
                return Err(error.into());
            }
        }
    }
    if before.is_empty() {
        return Err(LimitError::Nothing("the usage of its processes cannot be read".to_owned()));
    }
    if lower == 0 {
        let what = match resource {
            Resource::Descriptors => "open no more descriptors",
            Resource::Data => "get no more memory",
        };
        return Err(LimitError::Nothing(format!("its processes may already {what} than that")));
    }
    Ok(Lowered { resource, before })
}

/// The processes of a node, each once and with the number of the look that found it. A later look finds those that were forked
/// while the caller changed their parents.
fn members(process: &NodeProcess) -> impl Iterator<Item = (i32, usize)> {
    const LOOKS: usize = 3;
    let mut seen = Vec::new();
    let found = (0..LOOKS).flat_map(|round| process.members().into_iter().map(move |member| (member, round)));
    found.filter(move |(member, _)| {
        let is_new = !seen.contains(member);
        seen.push(*member);
        is_new
    })
}

/// The soft limit of a process; `None` if it has exited.
pub(super) fn limit(process: i32, resource: Resource) -> Option<u64> {
    change(process, resource, |_| {}).ok().map(|limit| limit.rlim_cur)
}

impl Lowered {
    /// Puts the limits back.
    pub(super) fn restore(&self, process: &NodeProcess) -> io::Result<()> {
        let before = |id| self.before.iter().find(|(member, _)| *member == id);
        let of_leader = before(process.id()).or(self.before.iter().min());
        for (member, _) in members(process) {
            let Some(&(_, soft)) = before(member).or(of_leader) else { continue };
            match change(member, self.resource, |limit| limit.rlim_cur = soft.min(limit.rlim_max)) {
                Err(error) if !gone(&error) => return Err(error),
                _ => {}
            }
        }
        Ok(())
    }
}

/// Reads the limit of a process, sets what the change makes of it, and returns what it was.
fn change(
    process: i32,
    resource: Resource,
    change: impl FnOnce(&mut libc::rlimit),
) -> io::Result<libc::rlimit> {
    let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
    prlimit(process, resource, std::ptr::null(), &mut limit)?;
    let before = limit;
    change(&mut limit);
    if limit.rlim_cur != before.rlim_cur {
        prlimit(process, resource, &limit, std::ptr::null_mut())?;
    }
    Ok(before)
}

fn prlimit(
    process: i32,
    resource: Resource,
    new: *const libc::rlimit,
    old: *mut libc::rlimit,
) -> io::Result<()> {
    let resource = match resource {
        Resource::Descriptors => libc::RLIMIT_NOFILE,
        Resource::Data => libc::RLIMIT_DATA,
    };
    // SAFETY: each pointer is null or points to a limit of the caller that outlives the call.
    match unsafe { libc::prlimit(process, resource, new, old) } {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}

fn gone(error: &io::Error) -> bool {
    error.raw_os_error() == Some(libc::ESRCH)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_own_limits_are_read() {
        let own = std::process::id() as i32;
        for resource in [Resource::Descriptors, Resource::Data] {
            let limit = change(own, resource, |_| {}).unwrap();
            assert!(limit.rlim_cur > 0 && limit.rlim_cur <= limit.rlim_max, "{resource:?}");
            assert!(change(i32::MAX, resource, |_| {}).is_err_and(|error| gone(&error)));
        }
    }
}
