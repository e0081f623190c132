//! Tasks that are polled in a loop. They need no wakers, because the loop polls all of them a few times a second.

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, Waker};

/// Lets a task go on until it has to wait. Returns its result if it has ended.
pub fn poll<T>(task: Pin<&mut (impl Future<Output = T> + ?Sized)>) -> Option<T> {
    match task.poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(result) => Some(result),
        Poll::Pending => None,
    }
}

pub async fn until(mut condition: impl FnMut() -> bool) {
    poll_fn(|_| if condition() { Poll::Ready(()) } else { Poll::Pending }).await
}

pub async fn next_poll() {
    let mut has_waited = false;
    until(|| std::mem::replace(&mut has_waited, true)).await
}

/// Runs two tasks side by side. If both want a worker, the first one gets it.
pub async fn join(first: impl Future<Output = ()>, second: impl Future<Output = ()>) {
    let (first, second) = (pin!(first), pin!(second));
    let mut open: Vec<Pin<&mut dyn Future<Output = ()>>> = vec![first, second];
    until(|| {
        open.retain_mut(|task| poll(task.as_mut()).is_none());
        open.is_empty()
    })
    .await
}
