//! The system calls of a node that the kernel hands to the harness before it carries them out.
//!
//! Linux allows one listener for a process, so watched syncs, crash points and the lists of loaded and written files share it.
//! Invariant: the thread that answers runs before the process does, because even a failed `exec` writes.

mod access;
mod files;
mod listener;
mod loading;
mod lookups;
mod reservations;
mod view;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::{Arc, mpsc};
use std::time::Instant;

use parking_lot::Mutex;

use crate::seccomp::{RETURN, op};
use crate::spawn;
pub(crate) use access::{Access, AccessCall};
#[cfg(target_arch = "x86_64")]
pub(crate) use files::is_on_files_only;
pub(crate) use files::{FileCall, Operation};
pub(crate) use listener::{Call, FilterFd, Listener, Reply, ReplyDelivery, timeout_until};
use listener::{CallFilter, ListenerEvent};
pub(crate) use loading::LoadCall;
pub(crate) use lookups::Lookup;
pub(crate) use reservations::Reservation;
pub(crate) use view::{DataView, plain};

/// The crate `libc` lacks this number for aarch64.
pub(crate) const SYS_RENAMEAT: libc::c_long = if cfg!(target_arch = "x86_64") { 264 } else { 38 };

/// A kind of calls that a filter can hand over.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Interest {
    Syncs,
    /// Every change of a file, and the syncs.
    Changes,
    /// The files that are executed or read.
    Loads,
    /// Each [`Access`] to a single file, except for the syncs.
    Accesses,
    /// Each [`Access`] to the page cache.
    Cache,
    Lookups,
    Reservations,
}

/// A handler for the calls of one start of a node, or of one command. It also gets the calls that only another handler wants.
pub(crate) trait CallHandler: Send {
    fn interests(&self) -> &'static [Interest];

    /// Sees a call before it goes on.
    fn sees(&mut self, _: &Call) {}

    /// Sees a call that loads a file before it goes on.
    fn sees_load(&mut self, _: &LoadCall) {}

    /// Sees an [`Access`] before it goes on.
    fn sees_access(&mut self, _: &AccessCall) {}

    /// True if it answers this call, now or later.
    fn takes(&mut self, _: &Arc<Listener>, _: &Call, _: &FileCall) -> bool {
        false
    }

    /// Answers the calls that are due. Returns when the next one is.
    fn answer_due(&self) -> Option<Instant> {
        None
    }
}

/// A thread that waits for a process to be started under the filter.
pub(crate) struct CallListening {
    filter: CallFilter,
    has_listener: mpsc::Receiver<io::Result<()>>,
}

/// Begins to listen, until the process and all that it starts are gone. The first handler is asked first. `None` without any.
pub(crate) fn listen(handlers: Vec<Box<dyn CallHandler>>) -> io::Result<Option<CallListening>> {
    if handlers.is_empty() {
        return Ok(None);
    }
    let interests = BTreeSet::from_iter(handlers.iter().flat_map(|handler| handler.interests()).copied());
    let (filter, socket) = CallFilter::new(filter_for(&interests))?;
    let (notify, has_listener) = mpsc::channel();
    spawn::thread("calls", move || match Listener::receive(socket) {
        Ok(listener) => {
            let _ = notify.send(Ok(()));
            serve(handlers, &interests, &Arc::new(listener));
        }
        Err(error) => drop(notify.send(Err(error))),
    })?;
    Ok(Some(CallListening { filter, has_listener }))
}

/// Hands the calls of a command to these handlers.
pub(crate) fn intercept(command: &mut Command, handlers: Vec<Box<dyn CallHandler>>) -> io::Result<()> {
    if let Some(CallListening { filter, .. }) = listen(handlers)? {
        // SAFETY: entering allocates nothing and takes no lock.
        unsafe { command.pre_exec(move || filter.fd().enter()) };
    }
    Ok(())
}

/// The filter that hands over these calls, and no more.
fn filter_for(interests: &BTreeSet<Interest>) -> &'static [libc::sock_filter] {
    static FILTERS: Mutex<BTreeMap<BTreeSet<Interest>, &[libc::sock_filter]>> = Mutex::new(BTreeMap::new());
    let build = || {
        let last = match () {
            () if interests.contains(&Interest::Changes) => files::filter().to_vec(),
            () if interests.contains(&Interest::Syncs) => listener::SYNCS.to_vec(),
            () => vec![op(RETURN, libc::SECCOMP_RET_ALLOW)],
        };
        let filter = interests.iter().fold(last, |rest, interest| match interest {
            Interest::Syncs | Interest::Changes => rest,
            Interest::Loads => loading::filter_before(&rest),
            Interest::Accesses => access::filter_before(&rest),
            Interest::Cache => access::cache_filter_before(&rest),
            Interest::Lookups => lookups::filter_before(&rest),
            Interest::Reservations => reservations::filter_before(&rest),
        });
        &*filter.leak()
    };
    FILTERS.lock().entry(interests.clone()).or_insert_with(build)
}

fn serve(mut handlers: Vec<Box<dyn CallHandler>>, interests: &BTreeSet<Interest>, listener: &Arc<Listener>) {
    let wants = |kinds: &[Interest]| kinds.iter().any(|kind| interests.contains(kind));
    let watches_changes = wants(&[Interest::Syncs, Interest::Changes]);
    let watches_accesses = wants(&[Interest::Accesses, Interest::Cache]);
    let watches_loads = wants(&[Interest::Loads]);
    loop {
        match listener.next_event(handlers.iter().filter_map(|handler| handler.answer_due()).min()) {
            ListenerEvent::Call(call) => {
                handlers.iter_mut().for_each(|handler| handler.sees(&call));
                if watches_loads && let Some(load) = LoadCall::new(&call) {
                    handlers.iter_mut().for_each(|handler| handler.sees_load(&load));
                }
                let files = if watches_changes { FileCall::all_of(&call) } else { Vec::new() };
                if watches_accesses && let Some(access) = AccessCall::new(&call, &files) {
                    handlers.iter_mut().for_each(|handler| handler.sees_access(&access));
                }
                let is_taken = handlers
                    .iter_mut()
                    .any(|handler| files.iter().any(|file| handler.takes(listener, &call, file)));
                if !is_taken {
                    listener.answer(call.id(), Reply::GoOn);
                }
            }
            ListenerEvent::Nothing => {}
            ListenerEvent::End => return,
        }
    }
}

impl CallListening {
    /// What the process enters between fork and exec.
    pub(crate) fn fd(&self) -> FilterFd {
        self.filter.fd()
    }

    /// Confirms that the listener of the started process is installed.
    pub(crate) fn confirm(self) -> io::Result<()> {
        drop(self.filter);
        self.has_listener.recv().map_err(io::Error::other)?
    }
}
