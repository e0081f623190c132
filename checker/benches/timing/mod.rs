//! Times the cases of a benchmark. Words after `cargo bench --` choose the cases whose names contain one of them.

use std::hint::black_box;
use std::time::Instant;

const ROUNDS: usize = 10;

pub(crate) fn is_chosen(name: &str) -> bool {
    let mut words = std::env::args().skip(1).filter(|word| !word.starts_with('-')).peekable();
    words.peek().is_none() || words.any(|word| name.contains(&word))
}

/// Prints the shortest and the median time of a case, if it is chosen.
pub(crate) fn measure<R>(name: &str, work: impl Fn() -> R) {
    if !is_chosen(name) {
        return;
    }
    let mut times = [(); ROUNDS].map(|()| {
        let start = Instant::now();
        black_box(work());
        start.elapsed()
    });
    times.sort();
    println!("{name}: best {:.2?}, median {:.2?}", times[0], times[ROUNDS / 2]);
}
