//! A part of a budget, so that one hard question does not use up what others need.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::verdict::Budget;

/// Runs `work` with a budget that expires after `looks` polls, or together with `budget`. Counting polls
/// instead of time makes the limit independent of the speed of the host.
pub(super) fn with_sub_budget<R>(budget: &Budget<'_>, looks: u64, work: impl FnOnce(&Budget<'_>) -> R) -> R {
    let left = AtomicU64::new(looks);
    let expired = || {
        let spent =
            left.try_update(Ordering::Relaxed, Ordering::Relaxed, |left| left.checked_sub(1)).is_err();
        spent || (budget.expired)()
    };
    work(&Budget { expired: &expired, memory_bytes: budget.memory_bytes })
}
