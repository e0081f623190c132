//! Descriptors for the connections of a run's clients.
//!
//! Invariant: a run begins only if all of its clients can be connected to all nodes at once. The soft limit of an ordinary
//! shell is 1024, and a client that gets no descriptor says nothing about the store.

use nix::sys::resource::{Resource, getrlimit, setrlimit};

/// The descriptors that the recording process needs apart from its clients' connections. They are for files, the sockets of the
/// network, and its own requests to the nodes.
const OWN: u64 = 256;
/// The descriptors of a client that speaks through a program.
const PIPES: usize = 3;

/// Raises the soft limit as far as the clients need it. `Err` says why that is not possible, and what to change.
pub(super) fn reserve(clients: usize, hosts: usize) -> Result<(), String> {
    let needed = OWN + 16 * hosts as u64 + clients as u64 * hosts.max(PIPES) as u64;
    let (soft, hard) = getrlimit(Resource::RLIMIT_NOFILE).map_err(|error| error.to_string())?;
    if needed <= soft {
        return Ok(());
    }
    if needed > hard {
        return Err(format!(
            "{clients} clients of {hosts} nodes need {needed} descriptors, and this process may have {hard}\n  \
             to fix it: ulimit -Hn {needed} as root before the run, or fewer clients in the suite"
        ));
    }
    setrlimit(Resource::RLIMIT_NOFILE, needed, hard)
        .map_err(|error| format!("cannot raise the limit of descriptors to {needed}: {error}"))
}

#[cfg(test)]
mod tests {
    use super::reserve;

    #[test]
    fn clients_that_do_not_fit_are_refused_before_the_run() {
        assert_eq!(reserve(4, 3), Ok(()));
        let refused = reserve(1 << 40, 9).expect_err("no host has so many");
        assert!(refused.contains("ulimit -Hn"), "{refused}");
    }
}
