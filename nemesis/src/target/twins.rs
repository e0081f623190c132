//! Second processes that take themselves for a node that is there already.
//!
//! Invariant: the node itself ends as it began, a running process on its own data; when a twin is over, nothing is left on its host.

use std::time::Duration;

use cluster::control::{ClusterControl, ControlError, Endpoint, Link, NodeSignal, ProcessState};
use cluster::edit::DataEdit;
use cluster::start::{StartAs, StartOutcome, Twin, TwinData};
use cluster::system::{BoxFuture, NodeId};
use serde::{Deserialize, Serialize};

use super::family::{Before, Family, Undoing};
use crate::moves::kill;
use crate::outcome::{Effect, Injection, Undone};

/// How long a twin may take until it answers.
const START_LIMIT: Duration = Duration::from_secs(5);
/// The name of the copy that a twin is made of.
const COPY: &str = "twin";

/// A node and its twin.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Twinned {
    /// The node, and the spare host on which its twin runs.
    pub parties: [NodeId; 2],
    pub store: TwinStorage,
}

/// The data that a twin starts with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TwinStorage {
    /// The data directory of the node itself.
    Shared,
    /// A copy of it, for which the node is killed and started again.
    Copy,
    /// Nothing.
    Empty,
}

impl Family for Twinned {
    fn describe(&self) -> String {
        let [of, host] = self.parties;
        let store = match self.store {
            TwinStorage::Shared => "its data directory",
            TwinStorage::Copy => "a copy of its data",
            TwinStorage::Empty => "no data",
        };
        format!("{of} a second time, on the host {host}, with {store}")
    }

    fn processes(&self) -> &[NodeId] {
        &self.parties
    }

    /// The node itself runs beside its twin.
    fn takes_out(&self) -> usize {
        0
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(start(self, control))
    }

    fn effect(&self, _: &Before, _: &dyn ClusterControl) -> Effect {
        // Undoing finds out whether the twin still runs.
        Effect::Seen("it was started".to_owned())
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(async { Ok(end(self, control).await?) })
    }
}

async fn start(twinned: &Twinned, control: &dyn ClusterControl) -> Injection {
    let [of, host] = twinned.parties;
    let copied = match twinned.store {
        TwinStorage::Shared | TwinStorage::Empty => None,
        TwinStorage::Copy => match copy(of, host, control).await {
            Ok(copied) => Some(copied),
            Err(injection) => return injection,
        },
    };
    let data = if twinned.store == TwinStorage::Shared { TwinData::Shared } else { TwinData::Own };
    let how = StartAs { twin: Some(Twin { of, data }), ..StartAs::default() };
    let came = match control.start_as(host, how, START_LIMIT).await {
        Ok(StartOutcome::Answers) => format!("{host} answers as {of}"),
        Ok(StartOutcome::Silent) => format!("{host} runs as {of} and did not answer within {START_LIMIT:?}"),
        Ok(StartOutcome::Refused { status, said, .. }) => {
            format!(
                "{host}, started as {of}, exited at once ({status}): {}",
                said.lines().last().unwrap_or("it said nothing")
            )
        }
        Err(error) if error.did_nothing() && copied.is_none() => {
            return Injection::Skipped(error.to_string());
        }
        Err(error) => return Injection::Indeterminate(error.to_string()),
    };
    Injection::installed(copied.into_iter().chain([came]).collect::<Vec<_>>().join("; "))
}

/// Copies the data of a node to another host. `Err` is how the injection ended if that did not succeed.
async fn copy(of: NodeId, host: NodeId, control: &dyn ClusterControl) -> Result<String, Injection> {
    kill(&[of], control).await?;
    let failed = |error: ControlError| Injection::Indeterminate(format!("{of} was killed, but: {error}"));
    let saved = control.edit_data(of, DataEdit::Save { name: COPY.to_owned() }).await.map_err(failed)?;
    control.start(of).await.map_err(failed)?;
    let restore = DataEdit::Restore { name: COPY.to_owned(), of: Some(of) };
    control.edit_data(host, restore).await.map_err(failed)?;
    Ok(format!("{of}: {saved}"))
}

/// Ends the twin and removes what it has stored of its own, and starts the node if it is down.
async fn end(twinned: &Twinned, control: &dyn ClusterControl) -> Result<Undone, String> {
    let [of, host] = twinned.parties;
    let effect = match control.process(host) {
        ProcessState::Running | ProcessState::Paused => {
            Effect::Seen(format!("{host} ran as {of} until the end"))
        }
        // With a shared directory, the lock on it is what the fault tests.
        ProcessState::Down if twinned.store == TwinStorage::Shared || has_reached_a_node(host, control) => {
            Effect::Seen(format!("{host} had exited by itself"))
        }
        ProcessState::Down => {
            let message =
                control.crash_message(host).map(|message| format!(": {message}")).unwrap_or_default();
            Effect::None(format!("{host} exited before it had sent anything to another node{message}"))
        }
    };
    match control.signal(host, NodeSignal::Kill).await {
        Ok(()) | Err(ControlError::WrongState(_)) => {}
        Err(error) => return Err(format!("{host}: {error}")),
    }
    // A twin without data of its own leaves its host as it was.
    if twinned.store != TwinStorage::Shared {
        control.edit_data(host, DataEdit::Wipe).await.map_err(|error| format!("{host}: {error}"))?;
    }
    let done = match control.process(of) {
        ProcessState::Down => control.start(of).await.map(|()| format!("{host} stopped, {of} started")),
        ProcessState::Running | ProcessState::Paused => Ok(format!("{host} stopped")),
    };
    let done = done.map_err(|error| format!("{of}: {error}"))?;
    Ok(Undone { effect: Some(effect), ..Undone::new(done) })
}

fn has_reached_a_node(host: NodeId, control: &dyn ClusterControl) -> bool {
    control.nodes().into_iter().any(|node| {
        let (_, frames) = control.link(Link { from: Endpoint::Node(host), to: Endpoint::Node(node) });
        frames.passed + frames.dropped > 0
    })
}
