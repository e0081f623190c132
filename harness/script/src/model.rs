//! The steps of a scenario, as they were read.
//!
//! Invariant: every name is known and every type fits, so that a step that cannot be taken is one that the cluster refuses.
//! Nodes are still expressions: who leads is known only when it is needed. A step keeps the line that it stands on, because a
//! run that stops there has to say so.

use checker::params::Params;
use cluster::start::TwinData;
use events::EventKinds;
use events::moment::Moment;
use serde::{Deserialize, Serialize};
use stores::edit::{DataEdit, FileEdit};
use stores::messages::{MessageAction, MessageKind};
use stores::order::{FailpointAction, MemberRole, Order};
use stores::system::Bootstrap;

use super::expr::{Expr, ExprKind, Function, Text};

pub use super::operation::{
    AnsweredBy, OpExpect, OpFunction, Retries, ScriptCall, StepOperation, Via, WriteUse,
};
use super::rule::Rule;

/// A scenario.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Script {
    /// The steps, procedures put in their places.
    pub steps: Vec<ScriptStep>,
    pub finish: Finish,
    /// How long a wait may take that says nothing else, in nanoseconds.
    pub within_ns: u64,
    /// How long an operation of a step may take until its outcome is unknown, in nanoseconds.
    pub op_timeout_ns: u64,
    /// How many runs `run` makes at most while the scenario is missed. `None` means one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attempts: Option<u64>,
    /// The rule that the scenario puts to the test.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rule: Option<Rule>,
    /// Whether it is a cell of a portable scenario. Each of its faults must then take effect.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_portable: bool,
    /// Whether the cell is about the leader, and the first node stands in for it because the store file has no `leader`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub assumes_leader: bool,
}

/// The action after the last step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Finish {
    /// Everything is healed, and the final state is read.
    #[default]
    Heal,
    /// The run ends with its faults in force.
    AsIs,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ScriptStep {
    /// The line of the suite file.
    pub line: usize,
    /// The step in short: `campaign: n1`.
    pub text: String,
    /// The name of the moment at which it was done.
    pub label: Option<String>,
    /// The purpose of the step, in the words of the author.
    pub note: Option<String>,
    /// What it means if the step is missed, in the words of the author.
    pub missed: Option<String>,
    /// The longest that it may take, in nanoseconds, where it says so.
    pub within_ns: Option<u64>,
    pub verb: Verb,
}

/// Nodes: one expression or several.
pub type Nodes = Vec<Text>;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[allow(clippy::large_enum_variant, reason = "a scenario has few steps, and they are read once")]
pub enum Verb {
    /// Sends a signal to processes.
    Signal {
        nodes: Nodes,
        signal: Signal,
    },
    Start {
        nodes: Nodes,
        /// Kills them first where they run.
        first: BeforeStart,
        how: StartUse,
        expect: StartExpect,
    },
    /// Kills nodes, and everything that they had not synced is gone.
    PowerLoss {
        nodes: Nodes,
    },
    Failpoint {
        node: Text,
        point: String,
        action: FailpointAction,
        /// The number of hits that pass before the action applies.
        skip: u64,
        /// Only this index.
        index: Option<Text>,
        /// Only this key.
        key: Option<String>,
        /// Only this peer.
        to: Option<Text>,
    },
    /// Disarms failpoints, and lets go on who stands there.
    Release {
        node: Text,
        /// Which; all of them if absent.
        point: Option<String>,
    },
    Cut(Vec<Ends>),
    /// Cuts nodes from all others.
    Isolate(Nodes),
    /// Cuts nodes that stand in no common group.
    Partition(Vec<Nodes>),
    Heal(Heal),
    /// A fault of the registry.
    Fault {
        used: FaultUse,
        /// Settings that are nodes which only the run knows, by name.
        bound: Vec<(String, Text)>,
    },
    /// Changes the speed of the monotonic clocks of nodes, and with it that of their election timers.
    Timers {
        nodes: Nodes,
        speed: TimerSpeed,
    },
    /// Does something to messages that arrive.
    Messages {
        action: MessageAction,
        /// Of which types; of any if empty.
        kinds: Vec<MessageKind>,
        /// From whom; from anybody if absent.
        from: Option<Text>,
        to: Text,
        /// Only of this term.
        term: Option<Text>,
        /// Only with the entry of this index.
        index: Option<Text>,
        /// The number of matching messages that pass before the action applies.
        skip: u64,
        /// Then the action applies to this many.
        count: Option<u64>,
    },
    /// Does something with what is held or recorded under a label.
    Held {
        held: String,
        action: HeldAction,
        /// How many, oldest first. All if absent.
        count: Option<u64>,
    },
    /// Asks nodes for something.
    Order {
        nodes: Nodes,
        order: OrderUse,
        expect: OrderExpect,
        /// Whether the step ends when the order does.
        #[serde(rename = "ground")]
        run_mode: RunMode,
        /// The name of the order in conditions, if the order goes on in the background.
        name: Option<String>,
    },
    /// Edits what nodes that are down have stored.
    Edit {
        nodes: Nodes,
        edit: EditUse,
    },
    Operation(StepOperation),
    /// An operation that has begun before is sent again.
    Retry {
        op: String,
        /// To whom; to any node if absent.
        at: Option<Text>,
        expect: Vec<OpExpect>,
    },
    Wait {
        until: Text,
        /// The moment that `until` names, if it is no condition.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        moment: Option<Moment>,
        /// For how long it has to hold, in nanoseconds.
        hold_ns: u64,
        /// The steps to take if the condition comes true.
        then: Vec<ScriptStep>,
        /// The steps to take if it does not. If they are absent, the run ends.
        otherwise: Option<Vec<ScriptStep>>,
    },
    Assert(Text),
    /// States that the store has violated a check.
    Violation {
        check: String,
        says: String,
        /// The labels of the steps that prove it.
        proof: Vec<String>,
    },
    /// Does one or the other.
    If {
        condition: Text,
        then: Vec<ScriptStep>,
        otherwise: Vec<ScriptStep>,
    },
    /// Binds names, one after another; several of one set in the order of their numbers.
    Let(Vec<(Vec<String>, Text)>),
    Repeat {
        /// The most attempts.
        times: u64,
        until: Option<Text>,
        steps: Vec<ScriptStep>,
    },
    ForEach {
        /// The name that it is bound to.
        name: String,
        nodes: Nodes,
        steps: Vec<ScriptStep>,
    },
    /// Does lists of steps side by side.
    Parallel(Vec<Vec<ScriptStep>>),
    /// The steps of a procedure, with its arguments.
    Call {
        /// The parameters of the procedure, and what they are bound to.
        with: Vec<(String, Text)>,
        steps: Vec<ScriptStep>,
    },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TimerSpeed {
    /// Each node gets this fault of its clock.
    Slow(FaultUse),
    /// The same, except for the nodes that lead. A slow clock would prolong their leases.
    SlowUnlessLeading(FaultUse),
    Normal,
}

/// A fault with its settings, in a step or in a mix of faults.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct FaultUse {
    /// The fault's name in the registry.
    pub fault: String,
    /// How often it is chosen, relative to the others; at least 1.
    pub weight: u64,
    pub settings: Params,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Signal {
    /// SIGKILL.
    Kill,
    /// SIGTERM.
    Stop,
    /// SIGSTOP.
    Pause,
    /// SIGCONT.
    Resume,
}

/// The action before a start.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BeforeStart {
    /// Nothing: the node is down.
    Nothing,
    Kill,
}

/// The options of one start. What is absent stays as it is.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct StartUse {
    /// Rules of these nodes alone.
    pub rules: Option<Vec<(String, String)>>,
    /// Whether they are told that an empty data directory is no loss.
    pub bootstrap: Bootstrap,
    /// The name of their cluster.
    pub cluster: Option<String>,
    /// The initial members that they are given.
    pub members: Option<Nodes>,
    /// The node whose identity the started nodes take.
    pub twin: Option<TwinUse>,
    /// The program that they run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub program: Option<String>,
}

/// A second process that runs with the identity of an existing node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct TwinUse {
    pub of: Text,
    pub data: TwinData,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StartExpect {
    /// The started node answers.
    #[default]
    Up,
    /// The started node exits by itself.
    Refused,
    Any,
    /// The process exists. The step does not wait for an answer.
    Running,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LinkEnd {
    /// The host of the clients.
    Clients,
    Nodes(Text),
}

/// The links between two sets of endpoints.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Ends {
    pub from: Vec<LinkEnd>,
    pub to: Vec<LinkEnd>,
    pub way: LinkDirection,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LinkDirection {
    /// `->`
    There,
    /// `<->`
    Both,
}

/// The faults to heal.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Heal {
    All,
    Links(Vec<Ends>),
    /// All links of these nodes.
    Nodes(Nodes),
    /// The fault of this label.
    Fault(String),
}

/// The treatment of messages that are held or recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum HeldAction {
    /// The held messages are delivered, and later ones pass.
    Release,
    Discard,
    /// The recorded messages are delivered once more.
    Replay,
}

/// An order with nodes that are still expressions.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[allow(clippy::large_enum_variant, reason = "as in `Verb`")]
pub enum OrderUse {
    /// Hand leadership over.
    Transfer(Option<Text>),
    /// Overwrite the leader's record of a follower's progress.
    Poke {
        of: Text,
        /// The follower's new next index, if it is to change.
        next: Option<Text>,
        /// The follower's new match index, if it is to change.
        matched: Option<Text>,
    },
    Add(Text, MemberRole),
    /// Make a learner a voter.
    Promote(Text),
    Remove(Text),
    /// Make these the voters.
    Replace(Nodes),
    /// An order without expressions. It goes from the reader to the node as it is.
    #[serde(untagged)]
    Ready(Order),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OrderExpect {
    /// The order is carried out, or begun.
    #[default]
    Done,
    Refused,
    Any,
}

/// An edit with values that are still expressions.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum EditUse {
    /// Set term and vote.
    HardState {
        term: Option<Text>,
        /// The vote: a node, or `none`.
        voted_for: Option<Text>,
    },
    TruncateLog(u64),
    /// Replace the log by entries of these terms.
    SeedLog(Vec<u64>),
    /// Flip a bit in the record of an entry.
    CorruptRecord(Text),
    /// Leave this many bytes of the last write.
    TornWrite(u64),
    /// Keep a copy.
    Save(String),
    /// Put a copy in its place.
    Restore {
        from: String,
        /// Of whom; its own if absent.
        of: Option<Text>,
    },
    /// Exchange data with another node.
    Swap(Text),
    FlipBits {
        file: String,
        bits: u32,
    },
    DeleteFile(String),
    /// An edit without expressions, in the terms of the store. It goes from the reader to the cluster as it is.
    #[serde(untagged)]
    File(FileEdit),
    /// An edit of plain files, without expressions.
    #[serde(untagged)]
    Data(DataEdit),
}

/// Whether steps go on beside an operation or an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RunMode {
    /// The step ends when it does.
    Foreground,
    /// The step ends when it has begun.
    Background,
}

impl ScriptStep {
    /// The steps inside of it.
    pub fn inner(&self) -> Vec<&[ScriptStep]> {
        match &self.verb {
            Verb::Wait { then, otherwise, .. } => {
                vec![then.as_slice(), otherwise.as_deref().unwrap_or_default()]
            }
            Verb::If { then, otherwise, .. } => vec![then, otherwise],
            Verb::Repeat { steps, .. } | Verb::ForEach { steps, .. } | Verb::Call { steps, .. } => {
                vec![steps]
            }
            Verb::Parallel(branches) => branches.iter().map(Vec::as_slice).collect(),
            _ => Vec::new(),
        }
    }

    /// Whether it only acts: neither it nor a step inside of it waits for a condition or asserts one.
    fn only_acts(&self) -> bool {
        !matches!(self.verb, Verb::Wait { .. } | Verb::Assert(_))
            && self.inner().into_iter().flatten().all(Self::only_acts)
    }

    fn inner_mut(&mut self) -> Vec<&mut [ScriptStep]> {
        match &mut self.verb {
            Verb::Wait { then, otherwise, .. } => {
                vec![then.as_mut_slice(), otherwise.as_deref_mut().unwrap_or_default()]
            }
            Verb::If { then, otherwise, .. } => vec![then, otherwise],
            Verb::Repeat { steps, .. } | Verb::ForEach { steps, .. } | Verb::Call { steps, .. } => {
                vec![steps]
            }
            Verb::Parallel(branches) => branches.iter_mut().map(Vec::as_mut_slice).collect(),
            _ => Vec::new(),
        }
    }

    /// The expressions that stand in it alone.
    fn conditions(&self) -> Vec<&Text> {
        match &self.verb {
            Verb::Wait { until, .. } => vec![until],
            Verb::Assert(condition) | Verb::If { condition, .. } => vec![condition],
            Verb::Repeat { until, .. } => until.iter().collect(),
            Verb::Let(bindings) => bindings.iter().map(|(_, text)| text).collect(),
            Verb::Call { with, .. } => with.iter().map(|(_, text)| text).collect(),
            _ => Vec::new(),
        }
    }
}

impl Script {
    /// Calls `visit` with every step, outer ones first.
    pub fn walk<'s>(&'s self, visit: &mut dyn FnMut(&'s ScriptStep)) {
        fn all<'s>(steps: &'s [ScriptStep], visit: &mut dyn FnMut(&'s ScriptStep)) {
            for step in steps {
                visit(step);
                step.inner().into_iter().for_each(|steps| all(steps, visit));
            }
        }
        all(&self.steps, visit);
    }

    /// Whether the step with this label only acts. A node may react to such a step before its end is recorded.
    pub fn acts_at(&self, label: &str) -> bool {
        let mut acts = false;
        self.walk(&mut |step| acts |= step.label.as_deref() == Some(label) && step.only_acts());
        acts
    }

    /// Lets `visit` change every step, outer ones first.
    pub fn walk_mut(&mut self, visit: &mut dyn FnMut(&mut ScriptStep)) {
        fn all(steps: &mut [ScriptStep], visit: &mut dyn FnMut(&mut ScriptStep)) {
            for step in steps {
                visit(step);
                step.inner_mut().into_iter().for_each(|steps| all(steps, visit));
            }
        }
        all(&mut self.steps, visit);
    }

    /// The kinds of events that its conditions ask for.
    pub fn events(&self) -> EventKinds {
        let mut kinds = EventKinds::NONE;
        self.walk(&mut |step| {
            step.conditions().iter().for_each(|text| kinds = kinds.and(text.expr.events()))
        });
        kinds
    }

    /// Whether a step asks for a condition or an invariant of the store file.
    pub fn asks_conditions(&self) -> bool {
        let mut is_asked = false;
        let mut visit =
            |expr: &Expr| is_asked |= matches!(expr.kind, ExprKind::Call { function: Function::Holds, .. });
        self.walk(&mut |step| step.conditions().iter().for_each(|text| text.expr.walk(&mut visit)));
        is_asked
    }

    /// The moments that its steps wait for.
    pub fn moments(&self) -> Vec<Moment> {
        let mut moments = Vec::new();
        self.walk(&mut |step| {
            if let Verb::Wait { moment, .. } = step.verb {
                moments.extend(moment);
            }
        });
        moments
    }

    /// Whether any step is a `power-loss`, which needs disks that can fail.
    pub fn loses_power(&self) -> bool {
        let mut loses = false;
        self.walk(&mut |step| loses |= matches!(step.verb, Verb::PowerLoss { .. }));
        loses
    }

    /// Whether its verdict rests on all of its steps, so that none of them may be left out.
    pub fn is_argument(&self) -> bool {
        let mut states_violation = false;
        self.walk(&mut |step| states_violation |= matches!(step.verb, Verb::Violation { .. }));
        states_violation || self.rule.is_some()
    }

    /// Whether any step puts a value that expires.
    pub fn expires(&self) -> bool {
        self.calls(|operation| {
            operation.call.function == OpFunction::Put
                && matches!(operation.write_mode, WriteUse::Expiring(_))
        })
    }

    /// Whether a step expects that a read is not answered.
    pub fn expects_failed_read(&self) -> bool {
        self.calls(|operation| {
            operation.call.function == OpFunction::Get
                && operation.expect.iter().any(|outcome| *outcome != OpExpect::Ok)
        })
    }

    /// Whether an operation is one of a lock.
    pub fn locks(&self) -> bool {
        self.calls(|operation| matches!(operation.call.function, OpFunction::Lock | OpFunction::Unlock))
    }

    pub fn grants_leases(&self) -> bool {
        self.calls(|operation| operation.call.function == OpFunction::GrantLease)
    }

    /// Whether there is such an operation.
    fn calls(&self, such: impl Fn(&StepOperation) -> bool) -> bool {
        let mut found = false;
        self.walk(&mut |step| found |= matches!(&step.verb, Verb::Operation(one) if such(one)));
        found
    }

    /// The faults of the registry that it uses.
    pub fn faults(&self) -> Vec<&FaultUse> {
        let mut faults = Vec::new();
        self.walk(&mut |step| {
            if let Verb::Fault { used, .. }
            | Verb::Timers {
                speed: TimerSpeed::Slow(used) | TimerSpeed::SlowUnlessLeading(used), ..
            } = &step.verb
            {
                faults.push(used);
            }
        });
        faults
    }
}
