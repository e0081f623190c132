//! Clients that send an update again under its id, after an unknown outcome.
//!
//! Invariant: all attempts are one call of the history. Only an answer ends its doubt, because an attempt that has failed says nothing
//! about the earlier ones.

use std::sync::Arc;
use std::time::Duration;

use checker::history::{Op, Outcome, ProcessId};
use cluster::cluster::Cluster;
use cluster::running_clock::RunningInstant;
use parking_lot::Mutex;
use rundir::application::RetryCounts;
use stores::client::{Client, Completion, RequestNumbers};
use stores::system::{BoxFuture, NodeId};
use suite::Suite;

/// A call is retried for this many of its timeouts, which outlasts a failover.
const TIMEOUTS_MAX: u32 = 6;
/// The pause before an attempt is this part of the timeout.
const PAUSES_PER_TIMEOUT: u32 = 10;

/// What the retrying clients of a run share.
pub(super) struct Retries {
    /// The functions whose calls have ids.
    functions: Vec<String>,
    nodes: Vec<NodeId>,
    op_timeout: Duration,
    /// Makes a new client that is at home at a node.
    connect: Box<dyn Fn(NodeId) -> Arc<dyn Client> + Send + Sync>,
    pub(super) counts: Mutex<RetryCounts>,
}

impl Retries {
    /// `None` if no call has an id.
    pub(super) fn of(cluster: &Arc<Cluster>, suite: &Suite, op_timeout: Duration) -> Option<Arc<Self>> {
        let (facts, connected) = (cluster.system().facts(), cluster.clone());
        let retries = Self {
            functions: facts.request_ids.clone(),
            nodes: facts.serving(suite.system.nodes),
            op_timeout,
            connect: Box::new(move |home| connected.connect(home, op_timeout)),
            counts: Mutex::default(),
        };
        suite
            .functions()
            .iter()
            .any(|called| retries.functions.iter().any(|function| function == called))
            .then(|| retries.into())
    }

    pub(super) fn client(self: &Arc<Self>, home: NodeId) -> Arc<dyn Client> {
        Arc::new(Retrying { first: (self.connect)(home), numbers: Mutex::default(), retries: self.clone() })
    }
}

struct Retrying {
    first: Arc<dyn Client>,
    numbers: Mutex<RequestNumbers>,
    retries: Arc<Retries>,
}

impl Retrying {
    async fn perform(&self, process: ProcessId, op: &Op) -> Completion {
        let Retries { functions, nodes, op_timeout, connect, counts } = &*self.retries;
        if functions.iter().all(|function| function != op.name()) {
            return self.first.call(process, op).await;
        }
        let number = self.numbers.lock().fresh();
        let first = self.first.call_as(process, op, number).await;
        if !matches!(first.outcome, Outcome::Unknown(_)) {
            return first;
        }
        counts.lock().calls += 1;
        let deadline = RunningInstant::now() + *op_timeout * TIMEOUTS_MAX;
        let asked = nodes.iter().position(|node| Some(*node) == first.node).unwrap_or_default();
        for home in nodes.iter().cycle().skip(asked + 1).take_while(|_| RunningInstant::now() < deadline) {
            tokio::time::sleep(*op_timeout / PAUSES_PER_TIMEOUT).await;
            let attempt = connect(*home).call_as(process, op, number).await;
            if matches!(attempt.outcome, Outcome::Ok(_)) {
                counts.lock().answered += 1;
                return attempt;
            }
        }
        // A store may expect the numbers of a session without a gap.
        *self.numbers.lock() = RequestNumbers::default();
        first
    }
}

impl Client for Retrying {
    fn call<'a>(&'a self, process: ProcessId, op: &'a Op) -> BoxFuture<'a, Completion> {
        Box::pin(self.perform(process, op))
    }
}

#[cfg(test)]
mod tests {
    use checker::history::{Key, Reply, Value};
    use stores::client::RequestNumber;

    use super::*;

    type Attempts = Arc<Mutex<Vec<(NodeId, RequestNumber)>>>;

    /// n1 loses its answers, n2 refuses, and n3 answers.
    struct Node(NodeId, Attempts);

    impl Client for Node {
        fn call<'a>(&'a self, _: ProcessId, _: &'a Op) -> BoxFuture<'a, Completion> {
            let outcome = match self.0 {
                NodeId(1) => Outcome::Unknown("timeout".to_owned()),
                NodeId(2) => Outcome::Failed("no leader".to_owned()),
                _ => Outcome::Ok(Reply::Done),
            };
            Box::pin(async { Completion { outcome, node: Some(self.0) } })
        }

        fn call_as<'a>(
            &'a self,
            process: ProcessId,
            op: &'a Op,
            number: RequestNumber,
        ) -> BoxFuture<'a, Completion> {
            self.1.lock().push((self.0, number));
            self.call(process, op)
        }
    }

    async fn write_among(nodes: u16, function: &str) -> (Outcome, Vec<(NodeId, RequestNumber)>) {
        let attempts = Attempts::default();
        let noted = attempts.clone();
        let retries = Arc::new(Retries {
            functions: vec![function.to_owned()],
            nodes: (1..=nodes).map(NodeId).collect(),
            op_timeout: Duration::from_millis(if nodes == 3 { 1000 } else { 10 }),
            connect: Box::new(move |home| Arc::new(Node(home, noted.clone()))),
            counts: Mutex::default(),
        });
        let write = Op::Write { key: Key::new("k"), value: Value::Int(1) };
        let outcome = retries.client(NodeId(1)).call(ProcessId(0), &write).await.outcome;
        (outcome, attempts.lock().clone())
    }

    #[tokio::test]
    async fn a_call_goes_from_node_to_node_under_one_number_and_only_an_answer_ends_its_doubt() {
        let (outcome, attempts) = write_among(3, "write").await;
        assert_eq!(outcome, Outcome::Ok(Reply::Done));
        assert_eq!(attempts, [1, 2, 3].map(|node| (NodeId(node), attempts[0].1)));
        assert!(matches!(write_among(2, "write").await.0, Outcome::Unknown(_)));
        assert!(matches!(write_among(3, "append").await.0, Outcome::Unknown(_)), "a write has no id");
    }
}
