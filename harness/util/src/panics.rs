//! Turns a panic of raftcheck into a failure of the harness, so that it costs only the work in which it happened.

use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::exit::Failure;

/// Does some work whose state nobody uses after a failure. The hook of the standard library has printed the place of a panic.
pub fn contain<T>(work: impl FnOnce() -> T) -> Result<T, Failure> {
    catch_unwind(AssertUnwindSafe(work)).map_err(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref().copied());
        let text = text.unwrap_or("no message");
        Failure::harness(format!(
            "raftcheck has panicked ({text}). This says nothing about your store. Please report this bug"
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exit::Exit;

    #[test]
    fn a_panic_is_a_failure_of_the_harness_that_quotes_it() {
        let failure = contain(|| Vec::<u8>::new()[3]).unwrap_err();
        assert_eq!(failure.exit, Exit::Harness);
        assert!(failure.message.contains("the index is 3"), "{failure}");
        assert_eq!(contain(|| 7), Ok(7));
    }
}
