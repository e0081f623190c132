//! The system calls of a node that the kernel hands to the harness before it carries them out.
//!
//! Linux allows one listener for a process, so watched syncs, crash points, stalls and the list of loaded files share it.
//! Invariant: the thread that answers runs before the process does, because even a failed `exec` writes.

mod files;
mod listener;
mod loading;
mod view;

use std::io;
use std::sync::{Arc, OnceLock, mpsc};
use std::time::Instant;

use crate::seccomp::{ARCHITECTURE, EQUAL, LOAD_ARCHITECTURE, LOAD_CALL, RETURN, jump, op};
use crate::spawn;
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

    /// The calls at which threads are stalled, if it wants those and nothing else. They are the same for every node.
    fn stalled_calls(&self) -> Vec<libc::c_long> {
        Vec::new()
    }

    /// True if it lets this call go on later. It is asked if no handler takes the call.
    fn delays(&mut self, _: &Arc<Listener>, _: &Call) -> bool {
        false
    }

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
    /// One for each combination of wishes.
    static FILTERS: [OnceLock<Vec<libc::sock_filter>>; 16] = [const { OnceLock::new() }; 16];
    let all = handlers.iter().any(|handler| handler.wants_all());
    let loads = handlers.iter().any(|handler| handler.wants_loads());
    let (syncs, stalls) =
        (watches_changes(handlers), handlers.iter().find(|handler| !handler.stalled_calls().is_empty()));
    let wishes =
        [all, syncs, loads, stalls.is_some()].into_iter().fold(0, |bits, wish| bits << 1 | usize::from(wish));
    FILTERS[wishes].get_or_init(|| {
        let of_changes: &[libc::sock_filter] = match () {
            () if all => files::filter(),
            () if syncs => &listener::SYNCS,
            () => &[op(RETURN, libc::SECCOMP_RET_ALLOW)],
        };
        let filter = if loads { loading::filter_before(of_changes) } else { of_changes.to_vec() };
        stalls.map_or(filter.clone(), |handler| handing_over(&handler.stalled_calls(), &filter))
    })
}

/// A filter that hands these calls over, and leaves all others to `rest`.
fn handing_over(calls: &[libc::c_long], rest: &[libc::sock_filter]) -> Vec<libc::sock_filter> {
    let test =
        |call: &libc::c_long| [jump(EQUAL, *call as u32, 0, 1), op(RETURN, libc::SECCOMP_RET_USER_NOTIF)];
    let tests: Vec<libc::sock_filter> = [LOAD_CALL].into_iter().chain(calls.iter().flat_map(test)).collect();
    [&[LOAD_ARCHITECTURE, jump(EQUAL, ARCHITECTURE, 0, tests.len() as u8)], &tests[..], rest].concat()
}

fn watches_changes(handlers: &[Box<dyn CallHandler>]) -> bool {
    handlers.iter().any(|handler| !handler.wants_loads() && handler.stalled_calls().is_empty())
}

fn serve(mut handlers: Vec<Box<dyn CallHandler>>, listener: &Arc<Listener>) {
    let watches_changes = watches_changes(&handlers);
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
                if !is_taken && !handlers.iter_mut().any(|handler| handler.delays(listener, &call)) {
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
