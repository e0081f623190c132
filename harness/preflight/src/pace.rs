//! The pause between two tries.

use std::time::{Duration, Instant};

/// Waits a tenth of the time that has passed. So a measured time stays close, and a minute has about a hundred tries.
pub(super) async fn back_off(begun: Instant) {
    tokio::time::sleep((begun.elapsed() / 10).clamp(Duration::from_millis(20), Duration::from_secs(1))).await;
}
