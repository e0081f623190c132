//! Works on several items side by side, and prints their output in the order of the items.
//!
//! The first unfinished item prints at once. The output of later items waits. Each worker thread lives as long as the processes
//! that it starts.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;

use parking_lot::Mutex;

use crate::Runner;

enum WorkerEvent {
    Said(String),
    Done,
}

/// Works on the item at this position, and prints through the function.
type Work<'w> = &'w (dyn Fn(usize, &dyn Fn(String)) + Sync);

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
        let results: Mutex<Vec<Option<T>>> = Mutex::default();
        let work_and_keep = |at: usize, say: &dyn Fn(String)| {
            let result = work(at, &items[at], say);
            let mut results = results.lock();
            if results.len() <= at {
                results.resize_with(at + 1, || None);
            }
            results[at] = Some(result);
        };
        self.side_by_side(jobs, items.len(), &work_and_keep, &mut hear);
        results.into_inner().into_iter().map_while(|result| result).collect()
    }

    /// This is not generic, so that the threads and the channel are compiled once for all callers.
    fn side_by_side(&self, jobs: usize, count: usize, work: Work<'_>, hear: &mut dyn FnMut(&str)) {
        let next = AtomicUsize::new(0);
        let (sender, events) = mpsc::channel();
        let worker = |sender: mpsc::Sender<(usize, WorkerEvent)>| {
            while !self.interrupt.is_requested() {
                let at = next.fetch_add(1, Ordering::SeqCst);
                if at >= count {
                    return;
                }
                // Somebody listens until the last sender is gone.
                let notify = |event| drop(sender.send((at, event)));
                work(at, &|said| notify(WorkerEvent::Said(said)));
                notify(WorkerEvent::Done);
            }
        };
        std::thread::scope(|scope| {
            for _ in 0..jobs.clamp(1, count.max(1)) {
                let sender = sender.clone();
                scope.spawn(|| worker(sender));
            }
            drop(sender);
            let mut waiting: BTreeMap<usize, (String, bool)> = BTreeMap::new();
            let mut first_unfinished = 0;
            for (at, event) in events {
                let (said, is_done) = waiting.entry(at).or_default();
                match event {
                    WorkerEvent::Said(more) => said.push_str(&more),
                    WorkerEvent::Done => *is_done = true,
                }
                while let Some((said, is_done)) = waiting.get_mut(&first_unfinished) {
                    hear(&std::mem::take(said));
                    if !*is_done {
                        break;
                    }
                    waiting.remove(&first_unfinished);
                    first_unfinished += 1;
                }
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use crate::Runner;

    #[test]
    fn results_are_reported_in_order_whatever_finishes_first() {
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
