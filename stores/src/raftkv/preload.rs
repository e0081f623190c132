//! Data that the store gets before a run. With it, snapshots have several parts, and keys expire while faults are injected.

use std::time::{Duration, Instant};

use vocabulary::{Key, Op, Outcome, ProcessId, Value};

use super::CLIENT_PORT;
use super::client::RaftKvClient;
use crate::client::Client;
use crate::system::{NodeSpec, WriteMode};

const VALUE_BYTES: u64 = 32 << 10;
/// The keys that expire do so one after another, within this time.
const TTL_MS_MAX: u64 = 2000;
const CALL_LIMIT: Duration = Duration::from_secs(1);
/// The pause after a write that no leader took.
const RETRY: Duration = Duration::from_millis(10);

/// Writes this many bytes. `Err` if the cluster has not taken them by `deadline`.
pub(super) async fn write(nodes: &[NodeSpec], bytes: u64, deadline: Instant) -> Result<(), String> {
    let Some(first) = nodes.first() else { return Ok(()) };
    let count = bytes.div_ceil(VALUE_BYTES);
    for number in 0..count {
        let mode = if number % 2 == 0 {
            WriteMode::Plain
        } else {
            WriteMode::Expiring { ttl_ms: 1 + TTL_MS_MAX * number / count }
        };
        let client = RaftKvClient::new(&first.members, first.id, CALL_LIMIT, CLIENT_PORT).writing_by(mode);
        let value = Value::Text(format!("{number:.>8}").repeat(VALUE_BYTES as usize / 8).into());
        let write = Op::Write { key: Key::new(format!("preload-{number}")), value };
        // Each attempt is a session of its own: a session must begin with its first number.
        for attempt in 0.. {
            match client.call(ProcessId(attempt), &write).await.outcome {
                Outcome::Ok(_) => break,
                Outcome::Failed(why) | Outcome::Unknown(why) if Instant::now() >= deadline => {
                    return Err(format!("the cluster did not take the data of `preload`: {why}"));
                }
                Outcome::Failed(_) | Outcome::Unknown(_) => tokio::time::sleep(RETRY).await,
            }
        }
    }
    Ok(())
}
