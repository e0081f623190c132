//! [`ClusterControl`] for a running cluster.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use crate::control::NewMemberExits;
use stores::action::{ActionCall, RESTORE, RestoreFacts};
use stores::error::ControlError;

use crate::clock::{COARSE_TICK, ClockFamily, ClockSetting, ClockState};
use crate::control::{ClusterControl, no_disk};
use crate::disk::{DiskEdit, DiskFault, DiskState, FaultyStorage};
use crate::limits::{LimitError, LimitState, Limits};
use crate::links::{Link, LinkRule, LinkStats};
use crate::points::{ArmedCrashPoint, CrashPointHit};
use crate::process::NodeProcess;
use crate::process_state::{NodeSignal, ProcessState};
use crate::programs::OWN;
use crate::spawn;
use crate::stalls::{Stall, StalledPlace};
use crate::start::{StartAs, StartOutcome};
use stores::edit::{DataEdit, FileEdit};
use stores::order::{FailpointAction, Order};
use stores::system::{BoxFuture, NodeId, View};

use super::node::NodeHost;
use super::{Cluster, ORDER_LIMIT, SETTLE_LIMIT};

impl ClusterControl for Cluster {
    fn crash_message(&self, node: NodeId) -> Option<String> {
        self.exit_message(node)
    }

    fn nodes(&self) -> Vec<NodeId> {
        self.members.iter().map(|(id, _)| *id).collect()
    }

    fn spares(&self) -> Vec<NodeId> {
        self.nodes[self.members.len()..].iter().map(NodeHost::host).collect()
    }

    fn set_links(&self, rules: &[(Link, LinkRule)]) -> Result<Instant, ControlError> {
        self.network.set_links(rules)
    }

    fn link(&self, link: Link) -> (LinkRule, LinkStats) {
        self.network.link(link)
    }

    fn process(&self, node: NodeId) -> ProcessState {
        let process = self.node(node).ok().and_then(NodeHost::running);
        process.map_or(ProcessState::Down, |process| process.state())
    }

    fn awake(&self, node: NodeId) -> Vec<String> {
        self.node(node).ok().and_then(NodeHost::running).map(|process| process.awake()).unwrap_or_default()
    }

    fn lost_servers(&self, node: NodeId) -> Vec<String> {
        let process = self.node(node).ok().and_then(NodeHost::running);
        process.map(|process| process.lost_servers()).unwrap_or_default()
    }

    fn is_shutting_down(&self, node: NodeId) -> bool {
        let process = self.node(node).ok().and_then(NodeHost::running);
        process.is_some_and(|process| process.asked() == Some(NodeSignal::Terminate))
    }

    fn signal(&self, node: NodeId, signal: NodeSignal) -> BoxFuture<'_, Result<(), ControlError>> {
        Box::pin(self.signal_and_settle(node, signal))
    }

    fn wait_down(&self, node: NodeId, timeout: Duration) -> BoxFuture<'_, bool> {
        let process = self.node(node).ok().and_then(NodeHost::running);
        Box::pin(async move {
            let Some(process) = process else { return true };
            process.ends_within(timeout, SETTLE_LIMIT).await
        })
    }

    fn start(&self, node: NodeId) -> BoxFuture<'_, Result<(), ControlError>> {
        Box::pin(self.start_again(node))
    }

    fn own_rules(&self, node: NodeId) -> Vec<(String, String)> {
        self.node(node).map(|node| node.identity().rules.clone()).unwrap_or_default()
    }

    fn program(&self, node: NodeId) -> String {
        self.node(node).map_or_else(|_| OWN.to_owned(), |node| node.identity().program.clone())
    }

    fn programs(&self, node: NodeId) -> Vec<String> {
        let others = self.node(node).into_iter().flat_map(|node| node.versions.keys().cloned());
        std::iter::once(OWN.to_owned()).chain(others).collect()
    }

    fn stop_method(&self, node: NodeId) -> String {
        super::stopping::name_of(self.spec(node).map(|spec| self.system.shutdown(&spec)).unwrap_or_default())
    }

    fn look(&self, node: NodeId, timeout: Duration) -> BoxFuture<'_, Option<View>> {
        Box::pin(async move {
            // An answer is worth nothing once the process that gave it has exited.
            let process = self.node(node).ok()?.running()?;
            self.observe(node, timeout).await.filter(|_| process.exit_status().is_none())
        })
    }

    fn start_as(
        &self,
        node: NodeId,
        how: StartAs,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<StartOutcome, ControlError>> {
        Box::pin(self.start_otherwise(node, how, timeout))
    }

    fn edit_data(&self, node: NodeId, edit: DataEdit) -> BoxFuture<'_, Result<String, ControlError>> {
        Box::pin(self.edit_data_of(node, edit))
    }

    fn data_files(&self, node: NodeId) -> BoxFuture<'_, Result<Vec<String>, ControlError>> {
        Box::pin(self.data_files_of(node))
    }

    fn change_address(&self, node: NodeId) -> BoxFuture<'_, Result<String, ControlError>> {
        Box::pin(self.change_address_of(node))
    }

    fn edit(&self, node: NodeId, edit: FileEdit) -> BoxFuture<'_, Result<String, ControlError>> {
        Box::pin(self.edit_files(node, edit))
    }

    fn set_disk(&self, node: NodeId, fault: DiskFault) -> Result<Instant, ControlError> {
        let host = self.node(node)?;
        let errors = host.disk_errors();
        let since = host.disk.as_ref().ok_or_else(|| no_disk(node))?.set_fault(fault)?;
        host.note_disk(fault, since, errors);
        if fault != DiskFault::default() {
            host.written.note_fault(crate::written::Reach::NodeDirectory);
        }
        Ok(since)
    }

    fn disk(&self, node: NodeId) -> Option<DiskState> {
        self.node(node).ok()?.disk.as_ref().map(FaultyStorage::state)
    }

    fn edit_disk(
        &self,
        node: NodeId,
        edit: DiskEdit,
        seed: u64,
    ) -> BoxFuture<'_, Result<String, ControlError>> {
        Box::pin(async move { self.edit_disk_of(node, &edit, seed).await })
    }

    fn order(&self, node: NodeId, order: Order) -> BoxFuture<'_, Result<String, ControlError>> {
        Box::pin(self.order_and_note(node, order))
    }

    fn act(&self, id: NodeId, call: ActionCall) -> BoxFuture<'_, Result<String, ControlError>> {
        Box::pin(async move {
            let node = self.node(id)?;
            let is_before_start =
                call.name == RESTORE && self.system.facts().restore == Some(RestoreFacts::BeforeStart);
            if node.running().is_some() == is_before_start {
                let state = if is_before_start { "running" } else { "down" };
                return Err(ControlError::WrongState(format!("{id} is {state}")));
            }
            self.system.act(&node.spec(&self.nodes), &call).await
        })
    }

    fn has_backup(&self) -> BoxFuture<'_, bool> {
        self.system.has_backup()
    }

    fn arm_crash_point(&self, armed: &ArmedCrashPoint) -> Result<(), ControlError> {
        self.arm_crash_point_now(armed)
    }

    fn disarm_crash_point<'a>(&'a self, armed: &'a ArmedCrashPoint) -> BoxFuture<'a, Vec<CrashPointHit>> {
        Box::pin(self.disarm(armed))
    }

    fn begin_stall<'a>(&'a self, stall: &'a Stall) -> BoxFuture<'a, Result<String, ControlError>> {
        Box::pin(self.begin_stalling(stall))
    }

    fn end_stall(&self, stall: &Stall) {
        self.end_stalling(stall);
    }

    fn stalled(&self, stall: &Stall) -> Vec<StalledPlace> {
        self.stalled_by(stall)
    }

    fn shard(&self, node: NodeId) -> Option<String> {
        self.system.shard(node)
    }

    fn set_outside(&self, node: NodeId, is_outside: bool) {
        let Ok(host) = self.node(node) else { return };
        host.is_outside.store(is_outside, Ordering::SeqCst);
        if let Some(process) = host.running() {
            process.set_may_exit(is_outside);
        }
    }

    fn note_exits_of_new_member(&self, exits: NewMemberExits) {
        self.exits_of_new_members.lock().push(exits);
    }

    fn is_outside(&self, node: NodeId) -> bool {
        self.node(node).is_ok_and(|host| host.is_outside.load(Ordering::SeqCst))
    }

    fn set_clock(
        &self,
        node: NodeId,
        family: ClockFamily,
        setting: &ClockSetting,
    ) -> Result<Instant, ControlError> {
        let clock = self.node(node)?.machine.clock();
        let host = || ControlError::Unsupported(format!("{node} goes by the clocks of the host"));
        let instant = clock.ok_or_else(host)?.set(family, setting)?;
        // Only a wall clock of the host can be set back, to before the change.
        if family == ClockFamily::Wall {
            let nodes = Arc::clone(&self.nodes);
            spawn::task(async move {
                tokio::time::sleep_until((instant + COARSE_TICK).into()).await;
                let host = nodes.iter().find(|host| host.host() == node);
                if let Some(clock) = host.and_then(|host| host.machine.clock()) {
                    clock.forget_before_wall();
                }
            });
        }
        Ok(instant)
    }

    fn set_limits(&self, node: NodeId, limits: Limits) -> Result<Instant, ControlError> {
        let host = self.node(node)?;
        let down = || ControlError::WrongState(format!("{node} is down"));
        let alive = |process: &Arc<NodeProcess>| process.state() != ProcessState::Down;
        let process = host.running().filter(alive).ok_or_else(down)?;
        match host.limited.set(&process, limits) {
            // The limits may have crashed it by now, which counts as their effect.
            Ok(()) => Ok(Instant::now()),
            Err(LimitError::Nothing(why)) => Err(ControlError::WrongState(format!("{node}: {why}"))),
            Err(LimitError::Kernel(error)) => {
                Err(ControlError::Failed(format!("cannot limit {node}: {error}")))
            }
        }
    }

    fn limits(&self, node: NodeId) -> LimitState {
        self.node(node).map(|node| node.limited.state()).unwrap_or_default()
    }

    fn clock(&self, node: NodeId, family: ClockFamily) -> Option<ClockState> {
        self.node(node).ok()?.machine.clock().map(|clock| clock.state(family))
    }
}

impl Cluster {
    /// Sends an order to a node. If the order is to crash, the exit counts as requested.
    async fn order_and_note(&self, id: NodeId, order: Order) -> Result<String, ControlError> {
        let node = self.node(id)?;
        let down = || ControlError::WrongState(format!("{id} is down"));
        let process = node.running().ok_or_else(down)?;
        let crash =
            matches!(&order, Order::Failpoint(failpoint) if failpoint.action == FailpointAction::Crash);
        if crash {
            // Noted before the order is sent, because the node may die before it answers.
            process.may_crash();
        }
        let result = self.system.order(&node.spec(&self.nodes), order, ORDER_LIMIT).await;
        if crash && result.as_ref().is_err_and(ControlError::did_nothing) {
            process.may_not_crash();
        }
        result
    }

    async fn signal_and_settle(&self, id: NodeId, signal: NodeSignal) -> Result<(), ControlError> {
        let down = || ControlError::WrongState(format!("{id} is down"));
        let process = self.node(id)?.running().ok_or_else(down)?;
        if signal == NodeSignal::Terminate {
            return self.ask_to_stop(self.node(id)?, &process).await?.then_some(()).ok_or_else(down);
        }
        match process.signal(signal) {
            Ok(true) => {}
            Ok(false) => return Err(down()),
            Err(error) => return Err(ControlError::Failed(format!("cannot signal {id}: {error}"))),
        }
        if signal == NodeSignal::Pause {
            self.paused_so_far.lock().insert(id);
            self.node(id)?.stalls.stop_held_threads();
        }
        // A thread that waits for its disk could not die. It never sees the error: it has been killed.
        let disk = if signal == NodeSignal::Kill { self.node(id)?.disk.as_ref() } else { None };
        let _fail_pending_io = disk.and_then(FaultyStorage::fail_waiting);
        let settled = match signal {
            NodeSignal::Pause => process.settled(ProcessState::Paused, SETTLE_LIMIT).await,
            NodeSignal::Resume => process.settled(ProcessState::Running, SETTLE_LIMIT).await,
            NodeSignal::Kill => tokio::time::timeout(SETTLE_LIMIT, process.exited()).await.is_ok(),
            NodeSignal::Terminate => true,
        };
        match (settled, process.exit_status()) {
            (true, _) => Ok(()),
            // It went on, and ended at once. That exit is reported like any other.
            (false, Some(_)) if signal == NodeSignal::Resume => Ok(()),
            (false, Some(status)) => Err(ControlError::WrongState(format!("{id} has exited ({status})"))),
            (false, None) => {
                let message = format!("{id} did not obey {signal:?} within {SETTLE_LIMIT:?}");
                Err(ControlError::Failed(message))
            }
        }
    }
}
