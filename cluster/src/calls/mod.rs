//! The system calls of a node that the kernel hands to the harness before it carries them out.
//!
//! Linux allows one listener for a process, so watched syncs, crash points and the list of loaded files share it.
//! Invariant: the thread that answers runs before the process does, because even a failed `exec` writes.

mod files;
mod listener;
mod loading;
mod view;

use std::io;
use std::sync::{Arc, LazyLock, mpsc};
use std::time::Instant;

use crate::seccomp::{RETURN, op};
use crate::spawn;
#[cfg(target_arch = "x86_64")]
pub(crate) use files::is_on_files_only;
pub(crate) use files::{FileCall, Operation};
pub(crate) use listener::{Call, FilterFd, Listener, Reply, ReplyDelivery, timeout_until};
use listener::{CallFilter, ListenerEvent};
pub(crate) use loading::LoadCall;
pub(crate) use view::{DataView, plain};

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
    type Filter = LazyLock<Vec<libc::sock_filter>>;
    static LOADS: Filter = LazyLock::new(|| loading::filter_before(&[op(RETURN, libc::SECCOMP_RET_ALLOW)]));
    static LOADS_AND_SYNCS: Filter = LazyLock::new(|| loading::filter_before(&listener::SYNCS));
    static LOADS_AND_CHANGES: Filter = LazyLock::new(|| loading::filter_before(files::filter()));
    let wants_all = handlers.iter().any(|handler| handler.wants_all());
    match handlers.iter().filter(|handler| handler.wants_loads()).count() {
        0 if wants_all => files::filter(),
        0 => &listener::SYNCS,
        _ if wants_all => &LOADS_AND_CHANGES,
        loaders if loaders < handlers.len() => &LOADS_AND_SYNCS,
        _ => &LOADS,
    }
}

fn serve(mut handlers: Vec<Box<dyn CallHandler>>, listener: &Arc<Listener>) {
    let watches_changes = handlers.iter().any(|handler| !handler.wants_loads());
    loop {
        match listener.next_event(handlers.iter().filter_map(|handler| handler.answer_due()).min()) {
            ListenerEvent::Call(call) => {
                if let Some(handler) = handlers.iter_mut().find(|handler| handler.wants_loads())
                    && let Some(load) = LoadCall::of(&call)
                {
                    handler.sees_load(&load);
                }
                let files = if watches_changes { FileCall::all_of(&call) } else { Vec::new() };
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
