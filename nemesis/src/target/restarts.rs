//! Nodes that are taken down and come back, one after another, under other rules, or as another program.
//!
//! Invariant: whatever a start came to, undoing ends with nodes that run the program that they ran before, under its rules.

use std::collections::BTreeSet;
use std::time::Duration;

use cluster::control::{ClusterControl, ControlError, NodeSignal, ProcessState};
use cluster::start::{StartAs, StartOutcome};
use serde::{Deserialize, Serialize};
use stores::ids::list;
use stores::system::{BoxFuture, NodeId};
use tokio::time::sleep;
use vocabulary::params::Params;

use super::family::{Before, Family, Undoing};
use crate::moves::{AfterExit, all_in, bring_back, signal_all, still_in, stop_methods, terminate};
use crate::outcome::{Effect, Injection, NotUndone, Undone};
use crate::settings;

/// How long a node may take until it answers.
const START_LIMIT: Duration = Duration::from_secs(10);
/// How long a node that was told to stop may take.
const STOP_LIMIT: Duration = Duration::from_secs(5);

/// How a node is taken out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StopMethod {
    /// SIGKILL.
    Kill,
    /// SIGTERM.
    Stop,
    /// SIGSTOP.
    Pause,
}

/// The time that a node gets to exit after SIGTERM.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GracePeriod {
    length: Duration,
    /// Whether a node that is still running then gets SIGKILL.
    ends_with_kill: bool,
}

impl Default for GracePeriod {
    fn default() -> Self {
        Self { length: STOP_LIMIT, ends_with_kill: false }
    }
}

impl GracePeriod {
    /// Reads the settings `grace` and `then`. Plans of earlier releases may lack them.
    pub(crate) fn read(params: &Params) -> Result<Self, String> {
        let mut grace = Self::default();
        if params.0.contains_key("grace") {
            grace.length = settings::duration(params, "grace")?;
        }
        if params.0.contains_key("then") {
            grace.ends_with_kill = settings::text(params, "then")? == "kill";
        }
        Ok(grace)
    }

    /// Stops these nodes at once, and returns those that had to be killed. `Err` is how the injection ended if not all are down.
    pub(crate) async fn stop(
        self,
        nodes: &[NodeId],
        control: &dyn ClusterControl,
    ) -> Result<Vec<NodeId>, Injection> {
        let running = terminate(nodes, self.length, control).await?;
        if !running.is_empty() && !self.ends_with_kill {
            let why = format!(
                "{} did not exit within the `grace` of {:?} after {}. Give the fault a longer `grace`, or `then: kill`",
                list(&running),
                self.length,
                stop_methods(&running, control)
            );
            return Err(Injection::Indeterminate(why));
        }
        let mut killed = Vec::new();
        for node in running {
            match control.signal(node, NodeSignal::Kill).await {
                Ok(()) => killed.push(node),
                // It has exited at the last moment.
                Err(ControlError::WrongState(_)) => {}
                Err(error) => return Err(Injection::Indeterminate(format!("{node}: {error}"))),
            }
        }
        all_in(nodes, ProcessState::Down, control).map(|()| killed)
    }
}

/// Nodes that go and come back one after another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rolled {
    /// In this order.
    pub nodes: Vec<NodeId>,
    pub way: StopMethod,
    /// For how long each is out, in milliseconds.
    pub out_ms: u64,
    /// How long until the next goes, in milliseconds.
    pub between_ms: u64,
    #[serde(default)]
    pub grace: GracePeriod,
}

/// Nodes that run under other rules, or another program, for a while.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reconfigured {
    pub nodes: Vec<NodeId>,
    /// The rules, beside those that they have.
    pub rules: Vec<(String, String)>,
    /// The rules of its own that each node had before.
    #[serde(default)]
    pub before: Vec<(NodeId, Vec<(String, String)>)>,
    /// The program that they run instead, if it is another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub program: Option<Replaced>,
}

/// A program that takes the place of another one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replaced {
    /// The name of the new one.
    pub by: String,
    /// The earlier program of each node.
    pub before: Vec<(NodeId, String)>,
    /// Whether the nodes keep the new one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stays: bool,
}

impl Reconfigured {
    /// The rules of its own that this node had before.
    fn own(&self, node: NodeId) -> Vec<(String, String)> {
        let before = self.before.iter().find(|(id, _)| *id == node);
        before.map(|(_, rules)| rules.clone()).unwrap_or_default()
    }

    /// The options with which this node is started when the fault begins.
    fn start(&self, node: NodeId) -> StartAs {
        // After its own, whose place they take where they are about the same.
        let rules = (!self.rules.is_empty()).then(|| [self.own(node), self.rules.clone()].concat());
        StartAs {
            rules,
            program: self.program.as_ref().map(|program| program.by.clone()),
            ..StartAs::default()
        }
    }

    /// The options with which this node is started when the fault is undone.
    fn restart(&self, node: NodeId) -> StartAs {
        let rules = (!self.rules.is_empty()).then(|| self.own(node));
        let mut before = self.program.iter().flat_map(|program| &program.before);
        let program = before.find(|(id, _)| *id == node).map(|(_, program)| program.clone());
        StartAs { rules, program, ..StartAs::default() }
    }
}

impl StopMethod {
    /// The signal that takes a node out.
    fn signal(self) -> NodeSignal {
        match self {
            StopMethod::Kill => NodeSignal::Kill,
            StopMethod::Stop => NodeSignal::Terminate,
            StopMethod::Pause => NodeSignal::Pause,
        }
    }

    /// "killed".
    pub(crate) fn word(self) -> &'static str {
        match self {
            StopMethod::Kill => "killed",
            StopMethod::Stop => "stopped",
            StopMethod::Pause => "paused",
        }
    }
}

impl Family for Rolled {
    fn describe(&self) -> String {
        format!("{} {} one after another", list(&self.nodes), self.way.word())
    }

    fn processes(&self) -> &[NodeId] {
        &self.nodes
    }

    /// The next node goes after the last one is back.
    fn takes_out(&self) -> usize {
        self.nodes.len().min(1)
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(roll(self, control))
    }

    fn effect(&self, _: &Before, control: &dyn ClusterControl) -> Effect {
        still_in(&self.nodes, ProcessState::Running, control)
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        Box::pin(bring_back(&self.nodes, AfterExit::Start, control))
    }
}

impl Family for Reconfigured {
    fn describe(&self) -> String {
        let nodes = list(&self.nodes);
        let rules: Vec<String> = self.rules.iter().map(|(name, value)| format!("{name}={value}")).collect();
        match &self.program {
            None => format!("{nodes} under {}", rules.join(" ")),
            Some(Replaced { by, before, .. }) => {
                let before: BTreeSet<&str> = before.iter().map(|(_, program)| program.as_str()).collect();
                let before: Vec<&str> = before.into_iter().collect();
                format!("{nodes} from {} to {by}", before.join(" "))
            }
        }
    }

    fn processes(&self) -> &[NodeId] {
        &self.nodes
    }

    /// The next node goes after the last one is back.
    fn takes_out(&self) -> usize {
        self.nodes.len().min(1)
    }

    fn install<'a>(&'a self, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(reconfigure(self, control))
    }

    fn effect(&self, _: &Before, control: &dyn ClusterControl) -> Effect {
        still_in(&self.nodes, ProcessState::Running, control)
    }

    fn undo<'a>(&'a self, control: &'a dyn ClusterControl) -> Undoing<'a> {
        if self.program.as_ref().is_some_and(|program| program.stays) {
            return Box::pin(bring_back(&self.nodes, AfterExit::Start, control));
        }
        Box::pin(restore_rules(self, control))
    }
}

/// Takes one node out. `Err` is how the injection ended if that did not succeed.
pub(crate) async fn take_out(
    node: NodeId,
    method: StopMethod,
    grace: GracePeriod,
    control: &dyn ClusterControl,
) -> Result<(), Injection> {
    if method == StopMethod::Stop {
        return grace.stop(&[node], control).await.map(drop);
    }
    signal_all(&[node], method.signal(), control).await?;
    let wanted = if method == StopMethod::Pause { ProcessState::Paused } else { ProcessState::Down };
    all_in(&[node], wanted, control)
}

/// Lets all of the nodes go and come back. The last one is back when this ends.
async fn roll(rolled: &Rolled, control: &dyn ClusterControl) -> Injection {
    for (position, node) in rolled.nodes.iter().enumerate() {
        if position > 0 {
            sleep(Duration::from_millis(rolled.between_ms)).await;
        }
        if let Err(injection) = take_out(*node, rolled.way, rolled.grace, control).await {
            return if position == 0 { injection } else { begun(injection) };
        }
        sleep(Duration::from_millis(rolled.out_ms)).await;
        let back = match rolled.way {
            StopMethod::Pause => control.signal(*node, NodeSignal::Resume).await,
            StopMethod::Kill | StopMethod::Stop => control.start(*node).await,
        };
        if let Err(error) = back {
            return Injection::Indeterminate(format!("{node} did not come back: {error}"));
        }
    }
    Injection::installed(rolled.describe())
}

/// Turns `Skipped` into `Indeterminate`, for a fault that has already affected a node.
pub(crate) fn begun(injection: Injection) -> Injection {
    match injection {
        Injection::Skipped(why) => Injection::Indeterminate(format!("it had begun; {why}")),
        other => other,
    }
}

/// Kills the nodes one after another, and restarts each with the new rules or program.
async fn reconfigure(reconfigured: &Reconfigured, control: &dyn ClusterControl) -> Injection {
    let mut proofs = Vec::new();
    for (position, node) in reconfigured.nodes.iter().enumerate() {
        if let Err(injection) = take_out(*node, StopMethod::Kill, GracePeriod::default(), control).await {
            return if position == 0 { injection } else { begun(injection) };
        }
        match control.start_as(*node, reconfigured.start(*node), START_LIMIT).await {
            Ok(StartOutcome::Answers) => proofs.push(format!("{node} answers")),
            Ok(outcome) => return Injection::Indeterminate(format!("{node}: {}", in_words(&outcome))),
            Err(error) => return Injection::Indeterminate(format!("{node} was killed, but: {error}")),
        }
    }
    Injection::installed(proofs.join(", "))
}

/// Starts the nodes as they were.
async fn restore_rules(
    reconfigured: &Reconfigured,
    control: &dyn ClusterControl,
) -> Result<Undone, NotUndone> {
    let failed = |node: &NodeId, error: ControlError| NotUndone::Lever(format!("{node}: {error}"));
    let mut done = Vec::new();
    for node in &reconfigured.nodes {
        match control.signal(*node, NodeSignal::Kill).await {
            Ok(()) | Err(ControlError::WrongState(_)) => {}
            Err(error) => return Err(failed(node, error)),
        }
        let back = match &reconfigured.program {
            None => "under its rules",
            Some(_) => "with its program",
        };
        match control.start_as(*node, reconfigured.restart(*node), START_LIMIT).await {
            Ok(StartOutcome::Answers) => done.push(format!("{node} back {back}")),
            Ok(outcome) => return Err(NotUndone::Cluster(format!("{node}: {}", in_words(&outcome)))),
            Err(error) => return Err(failed(node, error)),
        }
    }
    Ok(Undone::new(done.join(", ")))
}

fn in_words(outcome: &StartOutcome) -> String {
    match outcome {
        StartOutcome::Answers => "it answers".to_owned(),
        StartOutcome::Silent => format!("it did not answer within {START_LIMIT:?}"),
        StartOutcome::Refused { status, said, .. } => format!("it refused to start ({status}): {said}"),
    }
}
