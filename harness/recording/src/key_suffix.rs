//! Gives the workload new keys in a cluster that starts from the files of earlier runs.
//!
//! The checks of a history take each key for absent at first. Invariant: every client whose calls are in the history has the suffix,
//! because any other one would read the values of an earlier run.

use std::sync::Arc;

use checker::history::{Key, Op, ProcessId};
use stores::client::{Client, Completion};
use stores::system::BoxFuture;

/// The client that adds the number of this run to each key, unless the cluster is new.
pub(super) fn with_fresh_keys(client: Arc<dyn Client>, earlier_runs: u64) -> Arc<dyn Client> {
    match earlier_runs {
        0 => client,
        earlier => Arc::new(Suffixed { client, suffix: format!("-run{}", earlier.saturating_add(1)) }),
    }
}

struct Suffixed {
    client: Arc<dyn Client>,
    suffix: String,
}

impl Client for Suffixed {
    fn call<'a>(&'a self, process: ProcessId, op: &'a Op) -> BoxFuture<'a, Completion> {
        let mut renamed = op.clone();
        *renamed.key_mut() = Key::new(format!("{}{}", op.key().0, self.suffix));
        Box::pin(async move { self.client.call(process, &renamed).await })
    }
}
