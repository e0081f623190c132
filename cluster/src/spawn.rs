//! Starts the tasks and threads of this crate.
//!
//! Invariant: the work is boxed first. Otherwise tokio and std would compile their machinery again for each caller.

use std::{io, thread};

use stores::system::BoxFuture;

pub(crate) fn task(work: impl Future<Output = ()> + Send + 'static) -> tokio::task::JoinHandle<()> {
    tokio::spawn(Box::pin(work) as BoxFuture<'static, ()>)
}

pub(crate) fn thread(name: &str, work: impl FnOnce() + Send + 'static) -> io::Result<thread::JoinHandle<()>> {
    thread::Builder::new().name(name.to_owned()).spawn(Box::new(work) as Box<dyn FnOnce() + Send>)
}

/// Does the work on a new thread, and waits for its end. A panic ends only that thread.
pub(crate) fn thread_and_wait(work: Box<dyn FnOnce() + Send + '_>) {
    thread::scope(|scope| drop(scope.spawn(work).join()));
}
