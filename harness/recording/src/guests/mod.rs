//! The event loop's part in guests: their questions, the calls that they record, and the exit of their command.
//!
//! Invariant: a call of a guest is in the file before the guest is told to send it, and its answer is stamped when the guest has
//! reported it. So the socket only widens a call. No call begins once the final reads have.

mod calls;
mod socket;
mod steps;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use calls::Calls;
use checker::history::{Event, EventBody, Outcome};
use cluster::cluster::Cluster;
use cluster::control::{ClusterControl, ProcessState};
use director::{DirectorEvent, RunEnd};
use rundir::guests::{CommandRecord, GuestRecord};
use rundir::layout::RunDir;
use rundir::plan::Plan;
use rundir::{Nanos, Phase};
use serde_json::{Value, json};
pub(super) use socket::GuestEvent;
use socket::{Answer, Request};
use steps::LiveSteps;
use stores::system::{NodeId, View};
use tokio::net::UnixListener;
use tokio::sync::mpsc::UnboundedSender;

use crate::application::LoadFolder;
use crate::error::{RecordingError, Result, failed};
use crate::event_loop::{EventLoop, Incoming};
use crate::node_variables::node_variables;

/// A node that has not reported its role for this long has none. A busy host misses single answers.
const ROLE_LASTS: Duration = Duration::from_secs(2);

/// The arguments of the recording process that let guests in.
#[derive(Clone, Debug, Default, clap::Args)]
pub(super) struct GuestArgs {
    /// The socket on which guests connect
    #[arg(long)]
    socket: Option<PathBuf>,
    /// Take more steps from them
    #[arg(long)]
    pub(super) live: bool,
    /// The command whose end the run waits for
    #[arg(long)]
    command: Option<String>,
    /// Give the nodes disks that can fail
    #[arg(long)]
    pub(super) disks: bool,
    /// Give each node its own clock
    #[arg(long)]
    pub(super) clocks: bool,
    /// Let steps stall the threads of the nodes
    #[arg(long)]
    pub(super) stalls: bool,
}

pub(super) struct Guests {
    /// `None` if the only guest is the load of the store file.
    socket: Option<PathBuf>,
    load_folder: Option<Arc<LoadFolder>>,
    /// `None` once the socket is being served.
    listener: Option<UnixListener>,
    port: Option<u16>,
    calls: Calls,
    record: GuestRecord,
    steps: Option<LiveSteps>,
}

impl From<GuestEvent> for Incoming {
    fn from(event: GuestEvent) -> Self {
        Incoming::Guest(event)
    }
}

impl Guests {
    /// `None` for a run without a socket or a load. Guests of a session wait until its first step has ended.
    pub(super) fn admit(
        args: &GuestArgs,
        plan: &Plan,
        dir: &RunDir,
        cluster: &Cluster,
        events: &UnboundedSender<Incoming>,
    ) -> Result<Option<Self>> {
        let has_load = cluster.system().facts().load.is_some() && plan.takes_application();
        if args.socket.is_none() && !has_load {
            return Ok(None);
        }
        let bind = |socket: &PathBuf| {
            socket::bind(socket).map_err(|error| failed(format!("{}: {error}", socket.display())))
        };
        let listener = args.socket.as_ref().map(bind).transpose()?;
        let of_load = has_load.then(|| LoadFolder::create(dir.path())).transpose();
        let (load_folder, of_load) =
            of_load.map_err(|error| failed(format!("no socket for the load: {error}")))?.unzip();
        of_load.map(|listener| tokio::spawn(socket::serve(listener, events.clone())));
        let command = args.command.clone().map(|text| CommandRecord { text, ended: None });
        let mut guests = Self {
            socket: args.socket.clone(),
            load_folder,
            listener,
            port: client_port(cluster),
            calls: Calls::default(),
            record: GuestRecord { is_live: args.live, command, ..GuestRecord::default() },
            steps: args.live.then(|| LiveSteps::new(args, plan, dir)).transpose()?,
        };
        if !args.live {
            guests.listen(events);
        }
        Ok(Some(guests))
    }

    fn listen(&mut self, events: &UnboundedSender<Incoming>) {
        if let Some(listener) = self.listener.take() {
            tokio::spawn(socket::serve(listener, events.clone()));
        }
    }

    pub(super) fn has_command(&self) -> bool {
        self.record.command.is_some()
    }

    pub(super) fn record(&self) -> GuestRecord {
        GuestRecord {
            own_calls: self.calls.begun,
            programs: self.record.programs + u64::from(self.load_folder.is_some() && self.calls.begun > 0),
            own_calls_ok: self.calls.acknowledged,
            ..self.record.clone()
        }
    }
}

impl EventLoop {
    /// Carries out the control of the application, and leaves its load and its invariants running. Meanwhile only guests are served.
    pub(crate) async fn begin_application(&mut self) -> Result<Option<RunEnd>> {
        let Some(application) = self.application.clone() else { return Ok(None) };
        let folder = self.guests.as_ref().and_then(|guests| guests.load_folder.clone());
        let mut control = std::pin::pin!(application.control(folder, self.plan.suite.system.nodes));
        let mut postponed = Vec::new();
        let result = loop {
            tokio::select! {
                result = &mut control => break result,
                Some(incoming) = self.incoming.recv() => match incoming {
                    Incoming::Guest(event) => drop(self.handle_guest_event(self.clock.now(), event)?),
                    Incoming::Interrupted => return Ok(Some(RunEnd::Interrupted)),
                    other => postponed.push(other),
                },
            }
        };
        // A node that has crashed under the load explains its failure, and is a finding.
        let has_exit = postponed.iter().any(|incoming| matches!(incoming, Incoming::Exited(_)));
        postponed.into_iter().for_each(|incoming| drop(self.sender.send(incoming)));
        match result {
            Err(_) if has_exit => self.application = None,
            Err(why) => return Err(RecordingError::Setup(why)),
            Ok(None) => {}
            Ok(Some(load)) => {
                self.director.hold();
                self.spawn(async move {
                    load.run().await;
                    Incoming::LoadEnded
                });
            }
        }
        Ok(None)
    }

    pub(super) fn handle_guest_event(&mut self, now: Nanos, event: GuestEvent) -> Result<Option<RunEnd>> {
        let is_open = self.phase() < Phase::FinalReads;
        let is_interrupted = self.director.is_interrupted();
        let Some(guests) = &mut self.guests else { return Ok(None) };
        let (connection, request, reply) = match event {
            GuestEvent::Asked { connection, request, reply } => (connection, request, reply),
            GuestEvent::Free => return self.next_step(now),
            GuestEvent::Gone { connection } => {
                for process in guests.calls.lose(connection) {
                    let body = EventBody::Complete(Outcome::Unknown("its program is gone".to_owned()));
                    self.record(&Event { time: now, process, node: None, body })?;
                }
                return self.next_step(now);
            }
        };
        let mut end = None;
        let answer: Answer = match request {
            Request::Step { step } => return self.queue_step(now, Some(step), reply),
            Request::Leave => return self.queue_step(now, None, reply),
            Request::Suite => guests.saved(now).map(|(text, _)| json!({ "text": text })),
            Request::Status => Ok(self.status()),
            Request::Enter => {
                guests.record.programs += 1;
                Ok(json!({ "env": self.environment() }))
            }
            Request::Invoke(_) if !is_open => Err("the run is ending, so do not send this call".to_owned()),
            Request::Invoke(invoked) => match guests.calls.invoke(connection, &invoked) {
                Ok((call, process, op)) => {
                    self.record(&Event { time: now, process, node: None, body: EventBody::Invoke(op) })?;
                    self.history.flush()?;
                    Ok(json!({ "call": call }))
                }
                Err(why) => Err(why),
            },
            Request::Complete(completed) => match guests.calls.complete(&completed) {
                Ok((process, outcome)) => {
                    self.record(&Event {
                        time: now,
                        process,
                        node: None,
                        body: EventBody::Complete(outcome),
                    })?;
                    Ok(json!({}))
                }
                Err(why) => Err(why),
            },
            Request::Exit { code } => {
                // A command that fails after Ctrl-C says nothing about the store.
                if !is_interrupted && let Some(command) = guests.record.command.as_mut() {
                    command.ended = code.map(|code| (now, code));
                }
                end = self.handle_at(now, DirectorEvent::Released)?;
                Ok(json!({}))
            }
        };
        // The guest may be gone.
        let _ = reply.send(answer);
        Ok(end)
    }

    /// The last view of a node that runs, unless it is old.
    fn shown_view(&self, node: NodeId) -> Option<&View> {
        let (view, asked) = self.state.views.get(&node)?;
        (self.cluster.process(node) == ProcessState::Running && asked.elapsed() <= ROLE_LASTS).then_some(view)
    }

    fn shown_leader(&self) -> Option<NodeId> {
        let serving = self.state.views.keys().filter(|node| self.facts.serves(**node));
        stores::view::leader(serving.filter_map(|node| Some((*node, self.shown_view(*node)?))))
    }

    fn status(&self) -> Value {
        let port = self.guests.as_ref().and_then(|guests| guests.port);
        let node = |id: NodeId| {
            let view = self.shown_view(id);
            json!({
                "name": id.to_string(),
                "host": cluster::hosts::node_address(id).to_string(),
                "port": if self.facts.serves(id) { port } else { None },
                "process": match self.cluster.process(id) {
                    ProcessState::Running => "running",
                    ProcessState::Paused => "paused",
                    ProcessState::Down => "down",
                },
                "answers": view.is_some(),
                "role": view.and_then(|view| view.role),
                "term": view.and_then(|view| view.term),
            })
        };
        json!({
            "protocol": 1,
            "store": self.plan.suite.system.system,
            "phase": self.phase(),
            "takes_steps": self.guests.as_ref().is_some_and(|guests| guests.steps.is_some()),
            "nodes": self.snapshot_with_spares().nodes.iter().map(|member| node(member.id)).collect::<Vec<_>>(),
            "leader": self.shown_leader().map(|node| node.to_string()),
            "faults": self.faults.active(),
        })
    }

    fn environment(&self) -> BTreeMap<String, String> {
        let suite = &self.plan.suite;
        let port = self.guests.as_ref().and_then(|guests| guests.port);
        let mut all = node_variables(&self.cluster, suite.system.nodes, port);
        let socket = self.guests.as_ref().and_then(|guests| guests.socket.as_ref());
        all.extend(socket.map(|socket| ("RAFTCHECK_SOCKET".to_owned(), socket.display().to_string())));
        let seconds =
            (suite.warm_up() + suite.duration()).div_f64(suite.system.speed.into()).as_secs_f64().ceil();
        all.extend(suite.script.is_none().then(|| ("RAFTCHECK_SECONDS".to_owned(), seconds.to_string())));
        all
    }
}

/// The bundled stores serve their clients at their lowest port.
fn client_port(cluster: &Cluster) -> Option<u16> {
    let lowest = || cluster.listens(NodeId(1)).iter().map(std::net::SocketAddr::port).min();
    cluster.system().facts().stated_port.or_else(lowest)
}
