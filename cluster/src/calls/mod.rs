//! The system calls of a node that the kernel hands to the harness before it carries them out.
//!
//! Linux allows one listener for a process, so watched syncs and crash points share it.
//! Invariant: the thread that answers runs before the process does, because even a failed `exec` writes.

mod files;
mod listener;

use std::io;
use std::sync::{Arc, mpsc};

use crate::disk::watched::WatchedDirectory;
use crate::points::LifeWatch;
use crate::spawn;
pub(crate) use files::FileCall;
pub(crate) use listener::{Call, FilterFd, Listener, Reply, ReplyDelivery};
use listener::{CallFilter, ListenerEvent};

/// Those who hear of the calls of one start of a node.
pub(crate) struct Hearers {
    pub(crate) watched: Option<Arc<WatchedDirectory>>,
    pub(crate) points: Option<LifeWatch>,
}

/// A thread that waits for a process to be started under the filter.
pub(crate) struct Hearing {
    filter: CallFilter,
    has_listener: mpsc::Receiver<io::Result<()>>,
}

impl Hearers {
    /// Begins to listen, until the process and all that it starts are gone. `None` if nobody wants to hear.
    pub(crate) fn listen(self) -> io::Result<Option<Hearing>> {
        let program = match (&self.points, &self.watched) {
            (Some(_), _) => files::filter(),
            (None, Some(_)) => &listener::SYNCS,
            (None, None) => return Ok(None),
        };
        let (filter, socket) = CallFilter::new(program)?;
        let (tell, has_listener) = mpsc::channel();
        spawn::thread("calls", move || match Listener::receive(socket) {
            Ok(listener) => {
                let _ = tell.send(Ok(()));
                self.serve(&Arc::new(listener));
            }
            Err(error) => drop(tell.send(Err(error))),
        })?;
        Ok(Some(Hearing { filter, has_listener }))
    }

    fn serve(mut self, listener: &Arc<Listener>) {
        loop {
            match listener.next_event(self.watched.as_ref().and_then(|watched| watched.next_due())) {
                ListenerEvent::Call(call) => self.decide(listener, &call),
                ListenerEvent::Nothing => {}
                ListenerEvent::End => return,
            }
            self.watched.iter().for_each(|watched| watched.answer_due());
        }
    }

    fn decide(&mut self, listener: &Arc<Listener>, call: &Call) {
        let is_taken = FileCall::of(call).is_some_and(|file| {
            self.points.as_mut().is_some_and(|points| points.takes(listener, call, &file))
                || self.watched.as_ref().is_some_and(|watched| watched.takes(listener, call, &file))
        });
        if !is_taken {
            listener.answer(call.id(), Reply::GoOn);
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
