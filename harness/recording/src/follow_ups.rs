//! Makes the calls that follow a hold, each through an ordinary client that is at home at the held node.
//!
//! Invariant: no call goes to a node at which no client of the workload is at home, because such a node may be meant to lag.

use std::time::Duration;

use checker::history::{Event, EventBody, Op, Outcome, ProcessId};
use director::{DirectorEvent, RunEnd};
use events::moment::Moment;
use rundir::Nanos;
use stores::client::Completion;
use stores::system::NodeId;

use crate::error::Result;
use crate::event_loop::{EventLoop, FollowUpClient, Incoming};
use crate::key_suffix::with_fresh_keys;

impl EventLoop {
    /// Handles the beginning of a hold. The calls follow it if a step has waited for it, and the store file does not limit the load.
    pub(super) fn held(&mut self, now: Nanos, node: NodeId, lasts: Duration) -> Result<Option<RunEnd>> {
        let limits = self.facts.limits;
        if self.director.awaited().any(|moment| moment == Moment::Held)
            && self.homes.contains(&node)
            && limits.clients.is_none()
            && limits.rate().is_none()
        {
            // A call of the rush must not time out before the hold ends.
            let (end, rush) = (now.saturating_add(self.clock.span(lasts)), lasts.min(self.op_timeout) / 2);
            self.director.follow_hold(node, end - self.clock.span(rush)..end);
        }
        self.moment(Moment::Held, node, now)
    }

    pub(super) fn follow_up(&mut self, home: NodeId, process: ProcessId, op: Op) -> Result {
        // A client program takes long to start, so its clients are used again.
        self.state.follow_up_clients.retain(|idle| idle.home == home);
        let caller = self.state.follow_up_clients.pop().unwrap_or_else(|| {
            let client = with_fresh_keys(self.cluster.connect(home, self.op_timeout), self.earlier_runs);
            FollowUpClient { home, client }
        });
        let body = EventBody::Invoke(op.clone());
        self.record(&Event { time: self.clock.now(), process, node: Some(home.to_string()), body })?;
        self.state.open_calls += 1;
        self.spawn(async move {
            let completion = caller.client.call(process, &op).await;
            Incoming::FollowedUp { caller, process, op, completion }
        });
        Ok(())
    }

    pub(super) fn followed_up(
        &mut self,
        now: Nanos,
        caller: FollowUpClient,
        process: ProcessId,
        op: Op,
        Completion { outcome, node }: Completion,
    ) -> Result<Option<RunEnd>> {
        self.state.open_calls -= 1;
        // A client stays with the node that has answered it last.
        if node == Some(caller.home) && matches!(outcome, Outcome::Ok(_)) {
            self.state.follow_up_clients.push(caller);
        }
        let (node, body) = (node.map(|node| node.to_string()), EventBody::Complete(outcome.clone()));
        self.record(&Event { time: now, process, node, body })?;
        self.handle_at(now, DirectorEvent::FollowedUp { op, outcome })
    }
}
