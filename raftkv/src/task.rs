//! Starts the tasks of a node.
//!
//! Invariant: a task is boxed first. Otherwise tokio would compile its machinery again for each kind of task.

use std::pin::Pin;

use tokio::task::JoinHandle;

pub(crate) fn spawn(task: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
    tokio::spawn(Box::pin(task) as Pin<Box<dyn Future<Output = ()> + Send>>)
}
