//! Works on several items side by side, and prints their output in the order of the items.
//!
//! The first unfinished item prints at once. The output of later items waits. Each worker thread lives as long as the processes
//! that it starts.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;

use crate::Runner;

enum WorkerEvent<T> {
    Said(String),
    Done(T),
}

impl Runner {
    /// Does `work` for each of `items`, `jobs` of them at a time, and returns what came out, in their order. After an interruption
    /// nothing more is begun, and what was not begun is missing at the end.
    pub fn in_order<I: Sync, T: Send>(
        &self,
        jobs: usize,
        items: &[I],
        work: impl Fn(usize, &I, &dyn Fn(String)) -> T + Sync,
        mut hear: impl FnMut(&str),
    ) -> Vec<T> {
        let next = AtomicUsize::new(0);
        let (sender, news) = mpsc::channel();
        let worker = |sender: mpsc::Sender<(usize, WorkerEvent<T>)>| {
            while !self.interrupt.is_requested() {
                let at = next.fetch_add(1, Ordering::SeqCst);
                let Some(item) = items.get(at) else { return };
                // Somebody listens until the last sender is gone.
                let tell = |news| drop(sender.send((at, news)));
                let done = work(at, item, &|said| tell(WorkerEvent::Said(said)));
                tell(WorkerEvent::Done(done));
            }
        };
        std::thread::scope(|scope| {
            for _ in 0..jobs.clamp(1, items.len().max(1)) {
                let sender = sender.clone();
                scope.spawn(|| worker(sender));
            }
            drop(sender);
            let mut waiting: BTreeMap<usize, (String, Option<T>)> = BTreeMap::new();
            let mut results = Vec::new();
            for (at, news) in news {
                let (said, done) = waiting.entry(at).or_default();
                match news {
                    WorkerEvent::Said(more) => said.push_str(&more),
                    WorkerEvent::Done(result) => *done = Some(result),
                }
                while let Some((said, done)) = waiting.get_mut(&results.len()) {
                    hear(&std::mem::take(said));
                    let Some(result) = done.take() else { break };
                    waiting.remove(&results.len());
                    results.push(result);
                }
            }
            results
        })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use crate::Runner;

    #[test]
    fn whatever_ends_first_is_told_in_order() {
        // All have begun before any ends.
        let barrier = Barrier::new(3);
        let mut heard = String::new();
        let work = |at: usize, item: &char, say: &dyn Fn(String)| {
            say(format!("{item}1 "));
            barrier.wait();
            say(format!("{item}2 "));
            at
        };
        let results = Runner::default().in_order(3, &['a', 'b', 'c'], work, |said| heard.push_str(said));
        assert_eq!((results.as_slice(), heard.as_str()), ([0, 1, 2].as_slice(), "a1 a2 b1 b2 c1 c2 "));
        assert!(Runner::default().in_order(3, &[] as &[char], |_, _, _| (), |_| ()).is_empty());
    }
}
