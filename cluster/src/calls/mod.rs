//! The system calls of a node that the kernel hands to the harness before it carries them out.
//!
//! Linux allows one listener for a process, so watched syncs, crash points and the lists of loaded and written files share it.
//! Invariant: the thread that answers runs before the process does, because even a failed `exec` writes.

mod access;
mod files;
mod listener;
mod loading;
mod view;

use std::io;
use std::sync::{Arc, OnceLock, mpsc};
use std::time::Instant;

use crate::seccomp::{RETURN, op};
use crate::spawn;
pub(crate) use access::{Access, AccessCall};
#[cfg(target_arch = "x86_64")]
pub(crate) use files::is_on_files_only;
pub(crate) use files::{FileCall, Operation};
pub(crate) use listener::{Call, FilterFd, Listener, Reply, ReplyDelivery, timeout_until};
use listener::{CallFilter, ListenerEvent};
pub(crate) use loading::LoadCall;
pub(crate) use view::{DataView, plain};

/// The crate `libc` lacks this number for aarch64.
pub(crate) const SYS_RENAMEAT: libc::c_long = if cfg!(target_arch = "x86_64") { 264 } else { 38 };

/// A handler for the calls of one start of a node.
pub(crate) trait CallHandler: Send {
    /// Whether it wants to see every change of a file, and not only of syncs.
    fn wants_all(&self) -> bool {
        false
    }

    /// Whether it wants to see the files that are executed or read, and nothing else.
    fn wants_loads(&self) -> bool {
        false
    }

    /// Sees such a call before it goes on.
    fn sees_load(&mut self, _: &LoadCall) {}

    /// Whether the handler wants to see each [`Access`].
    fn wants_accesses(&self) -> bool {
        false
    }

    /// Sees such a call before it goes on.
    fn sees_access(&mut self, _: &AccessCall) {}

    /// True if it answers this call, now or later.
    fn takes(&mut self, listener: &Arc<Listener>, call: &Call, file: &FileCall) -> bool;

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
    let (filter, socket) = CallFilter::new(filter_for(&handlers))?;
    let (notify, has_listener) = mpsc::channel();
    spawn::thread("calls", move || match Listener::receive(socket) {
        Ok(listener) => {
            let _ = notify.send(Ok(()));
            serve(handlers, &Arc::new(listener));
        }
        Err(error) => drop(notify.send(Err(error))),
    })?;
    Ok(Some(CallListening { filter, has_listener }))
}

/// The filter that hands over what these handlers want, and no more.
fn filter_for(handlers: &[Box<dyn CallHandler>]) -> &'static [libc::sock_filter] {
    static FILTERS: [[[OnceLock<Vec<libc::sock_filter>>; 2]; 2]; 3] =
        [const { [const { [const { OnceLock::new() }; 2] }; 2] }; 3];
    let (level, changes): (usize, &[libc::sock_filter]) = match () {
        () if handlers.iter().any(|handler| handler.wants_all()) => (2, files::filter()),
        () if handlers.iter().any(|handler| !handler.wants_loads()) => (1, &listener::SYNCS),
        () => (0, &const { [op(RETURN, libc::SECCOMP_RET_ALLOW)] }),
    };
    let loads = handlers.iter().any(|handler| handler.wants_loads());
    let accesses = handlers.iter().any(|handler| handler.wants_accesses());
    FILTERS[level][usize::from(loads)][usize::from(accesses)].get_or_init(|| {
        let filter = if loads { loading::filter_before(changes) } else { changes.to_vec() };
        if accesses { access::filter_before(&filter) } else { filter }
    })
}

fn serve(mut handlers: Vec<Box<dyn CallHandler>>, listener: &Arc<Listener>) {
    let watches_changes = handlers.iter().any(|handler| !handler.wants_loads());
    let watches_accesses = handlers.iter().any(|handler| handler.wants_accesses());
    loop {
        match listener.next_event(handlers.iter().filter_map(|handler| handler.answer_due()).min()) {
            ListenerEvent::Call(call) => {
                if let Some(handler) = handlers.iter_mut().find(|handler| handler.wants_loads())
                    && let Some(load) = LoadCall::new(&call)
                {
                    handler.sees_load(&load);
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
