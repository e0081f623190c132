//! Starting nodes: all of a new cluster, one again, one otherwise than before.

use std::path::Path;
use std::process::ExitStatus;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use stores::assertion_files::AssertionGuard;
use stores::described::{ASSERTIONS_FILES, ASSERTIONS_VARIABLE};
use stores::error::ControlError;
use stores::node_directory::{CONTAINERS, DataLocation};

use crate::calls::DataView;
use crate::disk::{Disk, FaultyStorage};
use crate::points::{CrashPointRegistry, LifeWatch};
use crate::process::{Interposers, NodeProcess};
use crate::process_state::ProcessState;
use crate::programs::OWN;
use crate::running_clock::{self, RunningInstant};
use crate::spawn;
use crate::start::{StartAs, StartOutcome};
use crate::written::WriteWatch;
use stores::order::FailpointAction;
use stores::system::{Bootstrap, JoinMode, NodeCommand, NodeId, NodeSpec, StartOptions, System};

use super::node::NodeHost;
use super::{Cluster, NodeExited, Reporter, StartError};

/// How often a starting node is asked whether it is there, and how long it may take over the answer.
pub(super) const READY_INTERVAL: Duration = Duration::from_millis(5);
const READY_ANSWER_LIMIT: Duration = Duration::from_millis(250);

impl Cluster {
    /// Starts the process of a host with the host's current identity, and with the options of `how` that
    /// apply to this start only.
    pub(super) fn spawn(&self, node: &NodeHost, how: &StartAs) -> Result<(), StartError> {
        let host = node.host();
        let mut spec = node.spec(&self.nodes);
        spec.start.failpoints = how.failpoints.clone();
        spec.start.bootstrap = how.bootstrap;
        // The node is told the address that its host has now. The harness goes on using the first one.
        let own_spec = NodeSpec { address: self.hosts.address(host).into(), ..spec.clone() };
        self.lay_out(node, &own_spec)?;
        let command = self.system.command(&own_spec);
        let failed = |error| StartError::Spawn(host, command.program.display().to_string(), error);
        let netns = self.hosts.node(host).ok_or_else(|| failed(std::io::ErrorKind::NotFound.into()))?;
        // A twin may use the data of another host.
        let data_host = self.nodes.iter().find(|other| other.data_dir() == spec.data_dir);
        let (ends, failed_processes) = tokio::sync::mpsc::unbounded_channel();
        let is_recovering = Arc::new(AtomicBool::new(node.lock().is_some()));
        self.points.iter().for_each(|registry| registry.note_start(host, Arc::clone(&is_recovering)));
        let of_files = self.points.clone().filter(|_| self.watches_files);
        let view = DataView::new(spec.data_dir.clone(), node.location);
        let points =
            of_files.map(|registry| LifeWatch::new(registry, host, view.clone(), node.written.clone()));
        let writes =
            self.watches_writes.load(Ordering::Relaxed).then(|| WriteWatch::new(node.written.clone(), view));
        let cache_calls =
            data_host.and_then(NodeHost::own_disk).filter(|_| writes.is_some()).map(Disk::cache_calls);
        let interposers = Interposers {
            cache_calls: cache_calls.as_ref(),
            points: points.as_ref(),
            writes: writes.as_ref(),
            quotas: self.intercepts_calls.then_some(&self.quotas),
            exits: (!self.system.is_one_process()).then_some(&ends),
            stalls: Some(&node.stalls),
            machine: Some(&node.machine),
            output: Some(&node.output),
            clock: node.machine.clock(),
            watched: data_host.and_then(|host| host.disk.as_ref()).and_then(FaultyStorage::watched),
        };
        let last = node.lock().clone();
        last.iter().for_each(|last| node.mark_end(last, self.points.as_deref()));
        node.begin_logs();
        let life = node.note_start();
        prepare_machine(node, &spec, last.is_some()).map_err(failed)?;
        node.set_assertion_guard(guard_assertions(&command, &node.records));
        // The process may get an error in its very first read, before the spawn has returned.
        let errors = node.disk_errors();
        node.disk_errors_at_start.store(errors, Ordering::SeqCst);
        let process = NodeProcess::spawn(&command, netns, &node.home, interposers).map_err(failed)?;
        tracing::debug!(node = %host, pid = process.id(), "started");
        if how.failpoints.iter().any(|failpoint| failpoint.action == FailpointAction::Crash) {
            process.may_crash();
        }
        process.set_may_exit(node.is_outside.load(Ordering::SeqCst));
        self.exits.started.fetch_add(1, Ordering::SeqCst);

        let nodes = Arc::clone(&self.nodes);
        spawn::task(super::deaths::note_deaths(nodes, host, errors, Arc::clone(&process), failed_processes));
        spawn::task(report_exit(
            Arc::clone(&self.nodes),
            host,
            life,
            errors,
            Arc::clone(&process),
            self.exits.clone(),
            self.points.clone(),
        ));
        let follows_files = self.is_launched.load(Ordering::SeqCst) && writes.is_some();
        if follows_files || (self.points.is_some() && is_recovering.load(Ordering::Relaxed)) {
            self.await_answer(host, spec, Arc::clone(&process), is_recovering);
        }
        *node.lock() = Some(process);
        Ok(())
    }

    /// Notes the first answer of a process in the background, because nothing else may ask it.
    fn await_answer(
        &self,
        host: NodeId,
        spec: NodeSpec,
        process: Arc<NodeProcess>,
        is_recovering: Arc<AtomicBool>,
    ) {
        let (system, cluster) = (Arc::clone(&self.system), self.this.clone());
        spawn::task(async move {
            tokio::select! {
                _ = first_answer(system, spec) => {
                    is_recovering.store(false, Ordering::Relaxed);
                    cluster.upgrade().iter().for_each(|cluster| cluster.note_serving(host, &process));
                }
                _ = process.exited() => {}
            }
        });
    }

    pub(super) fn note_answer(&self, node: &NodeHost, process: &NodeProcess) {
        process.has_answered();
        self.note_serving(node.host(), process);
    }

    /// A node of a new cluster serves only once that cluster is prepared.
    fn note_serving(&self, host: NodeId, process: &NodeProcess) {
        if self.is_launched.load(Ordering::SeqCst) && process.exit_status().is_none() {
            self.node(host).into_iter().for_each(NodeHost::note_serving);
        }
    }

    /// Writes the files that the store needs before a start. A fault of the node's disk does not slow that down.
    fn lay_out(&self, node: &NodeHost, spec: &NodeSpec) -> Result<(), StartError> {
        let lay_out = || self.system.lay_out(spec);
        let written = match node.own_disk() {
            Some(disk) => {
                disk.note_down();
                disk.without_waits(lay_out)
            }
            None => lay_out(),
        };
        written.map_err(|error| StartError::Prepare(format!("the files of {}", node.host()), error))
    }

    pub(super) async fn start_again(&self, id: NodeId) -> Result<(), ControlError> {
        let node = self.node(id)?;
        let _changing = node.changing.lock().await;
        self.start_down(node, &StartAs::default()).await
    }

    /// Starts a node with the options in `how`, and waits until it answers or exits, at most for `timeout`.
    pub(super) async fn start_otherwise(
        &self,
        id: NodeId,
        how: StartAs,
        timeout: Duration,
    ) -> Result<StartOutcome, ControlError> {
        let deadline = RunningInstant::now() + timeout;
        let node = self.node(id)?;
        let printed = {
            let _changing = node.changing.lock().await;
            self.check_start(node, &how)?;
            let mut identity = node.identity().started(&how);
            // A version that does not concern this node leaves it as it is.
            if !node.versions.contains_key(&identity.program) {
                OWN.clone_into(&mut identity.program);
            }
            let before = std::mem::replace(&mut *node.identity(), identity);
            let printed = node.printed();
            if let Err(error) = self.start_down(node, &how).await {
                *node.identity() = before;
                return Err(error);
            }
            printed
        };
        let Some(process) = node.lock().clone() else { return Ok(StartOutcome::Silent) };
        let spec = node.spec(&self.nodes);
        tokio::select! {
            biased;
            status = process.exited() => Ok(refused(status, node.printed_since(printed))),
            _ = first_answer(Arc::clone(&self.system), spec) => {
                self.note_answer(node, &process);
                Ok(StartOutcome::Answers)
            }
            _ = running_clock::timeout(deadline.time_left(), std::future::pending::<()>()) => Ok(StartOutcome::Silent),
        }
    }

    /// Gives a node that is down a new address, to which its name resolves on all nodes. Returns the proof.
    pub(super) async fn change_address_of(&self, id: NodeId) -> Result<String, ControlError> {
        let node = self.node(id)?;
        let _changing = node.changing.lock().await;
        if !node.is_down().await {
            return Err(ControlError::WrongState(format!("{id} is not down")));
        }
        let failed = |error| ControlError::Failed(format!("cannot change the address of {id}: {error}"));
        let old = self.hosts.address(id);
        let new = self.hosts.change_address(id).map_err(failed)?;
        for host in self.nodes.iter() {
            host.machine.replace_address(old.into(), new.into()).map_err(failed)?;
        }
        Ok(format!("{id} moved from {old} to {new}"))
    }

    /// Fails if this system or this host cannot be started in this way.
    fn check_start(&self, node: &NodeHost, how: &StartAs) -> Result<(), ControlError> {
        let start = StartOptions {
            rules: how.rules.clone().unwrap_or_default(),
            program: None,
            failpoints: how.failpoints.clone(),
            bootstrap: how.bootstrap,
            entry: JoinMode::Initial,
            cluster: how.cluster.clone(),
        };
        let is_known = |name: &String| name == OWN || self.programs.others.contains_key(name);
        if let Some(program) = how.program.as_ref().filter(|name| !is_known(name)) {
            return Err(ControlError::Unsupported(format!("there is no program `{program}`")));
        }
        let plain = start.is_plain() && how.members.is_none();
        let by_rules_only = StartOptions { rules: Vec::new(), ..start }.is_plain() && how.members.is_none();
        let is_of_repair = self.system.facts().repair.has_start
            && *how == StartAs { bootstrap: Bootstrap::Announced, ..StartAs::default() };
        if !(plain || is_of_repair)
            && (!self.system.facts().has_start_options
                || (!by_rules_only && self.system.facts().starts_by_rules_only))
        {
            let message = format!("{} nodes cannot be started otherwise than the others", self.system.name());
            return Err(ControlError::Unsupported(message));
        }
        let Some(twin) = how.twin else { return Ok(()) };
        self.node(twin.of)?;
        if self.members.iter().any(|(member, _)| *member == node.host()) {
            let message =
                format!("{} is a member itself, a twin of {} needs a spare host", node.host(), twin.of);
            return Err(ControlError::WrongState(message));
        }
        Ok(())
    }

    /// How many processes of nodes have exited so far. Each is reported, but maybe a moment later.
    pub fn ended(&self) -> usize {
        let lives =
            |node: &&NodeHost| node.running().is_some_and(|process| process.state() != ProcessState::Down);
        self.exits.started.load(Ordering::SeqCst).saturating_sub(self.nodes.iter().filter(lives).count())
    }

    pub(super) async fn start_down(&self, node: &NodeHost, how: &StartAs) -> Result<(), ControlError> {
        if self.exits.stopping.load(Ordering::SeqCst) {
            return Err(ControlError::WrongState(format!("the run is over, {} is not started", node.host())));
        }
        if !node.is_down().await {
            return Err(ControlError::WrongState(format!("{} is not down", node.host())));
        }
        self.spawn(node, how).map_err(|error| ControlError::Failed(error.to_string()))
    }
}

/// Gives the machine of a host the name and the files that its next process must see.
fn prepare_machine(node: &NodeHost, spec: &NodeSpec, is_restart: bool) -> std::io::Result<()> {
    node.machine.set_name(spec.id);
    if spec.data_dir != node.data_dir() {
        node.machine.show_all_nodes()?;
    }
    if node.location == DataLocation::Container {
        node.machine.renew_containers(&node.home.directory.join(CONTAINERS))?;
    }
    if is_restart { node.machine.layer().refresh() } else { Ok(()) }
}

/// Guards the file of assertions of this start. A path that the store file has chosen itself is left alone.
fn guard_assertions(command: &NodeCommand, home: &Path) -> Option<AssertionGuard> {
    let (_, path) = command.env.iter().rfind(|(name, _)| name == ASSERTIONS_VARIABLE)?;
    let path = Path::new(path);
    let name = path.file_name()?.to_str()?;
    // A twin that shares its data has the directory of its original.
    let is_ours = name.starts_with(ASSERTIONS_FILES) && path.parent()?.parent() == home.parent();
    if !is_ours {
        return None;
    }
    AssertionGuard::start(path)
        .inspect_err(|error| tracing::info!("the processes of a node share {}: {error}", path.display()))
        .ok()
}

fn refused(status: ExitStatus, said: String) -> StartOutcome {
    StartOutcome::Refused { code: status.code(), status: status.to_string(), said }
}

async fn report_exit(
    nodes: Arc<[NodeHost]>,
    node: NodeId,
    life: usize,
    errors_before: u64,
    process: Arc<NodeProcess>,
    exits: Reporter,
    points: Option<Arc<CrashPointRegistry>>,
) {
    let status = process.exited().await;
    let host = nodes.iter().find(|member| member.host() == node);
    if let Some(host) = host {
        host.mark_end(&process, points.as_deref());
        host.ended_life.fetch_max(life, Ordering::SeqCst);
    }
    let disk_errors =
        host.map_or(0, |host| host.disk_errors_to_blame(errors_before)) + process.errors_to_blame();
    if !exits.stopping.load(Ordering::SeqCst) {
        if process.asked().is_none() && disk_errors == 0 && !process.limits().may_crash_node() {
            host.iter().for_each(|host| host.note_failure(status, Some(life)));
        }
        // Nobody listens any more at the end of a run.
        let _ = exits.sender.send(NodeExited {
            node,
            status,
            asked: process.asked(),
            was_killed_after_sigterm: process.was_killed_after_sigterm(),
            answered: process.answered(),
            disk_errors,
            limits: process.limits(),
        });
    }
}

pub(super) async fn first_answer(system: Arc<dyn System>, spec: NodeSpec) -> NodeId {
    let begun = Instant::now();
    while system.observe(&spec, READY_ANSWER_LIMIT).await.is_none() {
        // Questions cost a slow node the time that it needs to start.
        tokio::time::sleep((begun.elapsed() / 20).clamp(READY_INTERVAL, 10 * READY_INTERVAL)).await;
    }
    spec.id
}
