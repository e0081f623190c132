//! Prints a line, and then runs generic code, and a function that is inlined into the start of a thread.

use std::hint::black_box;
use std::thread;
use std::time::Duration;

struct Log<T>(T);

impl<T> Log<T> {
    #[inline(never)]
    fn append(&self) {
        black_box(&self.0);
    }
}

#[inline(never)]
fn commit<T>(entry: T) {
    Log(entry).append();
}

#[inline(always)]
fn snapshot() {
    commit(1);
    commit("one");
}

fn main() {
    println!("started");
    let snapshots = thread::spawn(|| {
        loop {
            snapshot();
            thread::sleep(Duration::from_millis(10));
        }
    });
    snapshots.join().unwrap();
}
