//! The system calls of a node that the kernel hands to the harness before it carries them out.
//!
//! Linux allows one listener for a process, so watched syncs and crash points share it.
//! Invariant: the thread that answers runs before the process does, because even a failed `exec` writes.

mod files;
mod listener;
mod view;

use std::io;
use std::sync::{Arc, mpsc};
use std::time::Instant;

use crate::spawn;
pub(crate) use files::{FileCall, Operation};
pub(crate) use listener::{Call, FilterFd, Listener, Reply, ReplyDelivery, timeout_until};
use listener::{CallFilter, ListenerEvent};
pub(crate) use view::DataView;

/// Somebody who hears of the calls of one start of a node.
pub(crate) trait Hearer: Send {
    /// Whether it wants to hear of every change of a file, and not only of syncs.
    fn wants_all(&self) -> bool {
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
pub(crate) struct Hearing {
    filter: CallFilter,
    has_listener: mpsc::Receiver<io::Result<()>>,
}

/// Begins to listen, until the process and all that it starts are gone. The first hearer has the first say. `None` without any.
pub(crate) fn listen(hearers: Vec<Box<dyn Hearer>>) -> io::Result<Option<Hearing>> {
    if hearers.is_empty() {
        return Ok(None);
    }
    let wants_all = hearers.iter().any(|hearer| hearer.wants_all());
    let (filter, socket) = CallFilter::new(if wants_all { files::filter() } else { &listener::SYNCS })?;
    let (tell, has_listener) = mpsc::channel();
    spawn::thread("calls", move || match Listener::receive(socket) {
        Ok(listener) => {
            let _ = tell.send(Ok(()));
            serve(hearers, &Arc::new(listener));
        }
        Err(error) => drop(tell.send(Err(error))),
    })?;
    Ok(Some(Hearing { filter, has_listener }))
}

fn serve(mut hearers: Vec<Box<dyn Hearer>>, listener: &Arc<Listener>) {
    loop {
        match listener.next_event(hearers.iter().filter_map(|hearer| hearer.answer_due()).min()) {
            ListenerEvent::Call(call) => {
                let files = FileCall::all_of(&call);
                let is_taken = hearers
                    .iter_mut()
                    .any(|hearer| files.iter().any(|file| hearer.takes(listener, &call, file)));
                if !is_taken {
                    listener.answer(call.id(), Reply::GoOn);
                }
            }
            ListenerEvent::Nothing => {}
            ListenerEvent::End => return,
        }
    }
}

impl Hearing {
    /// What the process enters between fork and exec.
    pub(crate) fn fd(&self) -> FilterFd {
        self.filter.fd()
    }

    /// Whether the process that was started is heard.
    pub(crate) fn confirm(self) -> io::Result<()> {
        drop(self.filter);
        self.has_listener.recv().map_err(io::Error::other)?
    }
}
