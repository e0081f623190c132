//! One operation or event of a counterexample, and who was behind it.

use std::fmt;

use serde::{Deserialize, Serialize, Serializer};

use crate::history::ProcessId;

/// How a report names a process, such as `process 7` or `client 7`.
pub type ProcessNamer<'n> = &'n dyn Fn(ProcessId) -> String;

/// The name of a process in a history: `process 7`.
pub fn process_name(process: ProcessId) -> String {
    Caller::new(process).to_string()
}

/// One operation or event of a counterexample.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Evidence {
    /// When the operation or event began, in nanoseconds since the start of the run.
    pub start: u64,
    /// When the operation ended, in nanoseconds since the start of the run. It is `None` for an open
    /// operation, and equal to `start` for an event.
    pub end: Option<u64>,
    pub actor: Actor,
    /// For a call of the history, the position of its invocation among the events.
    /// [`Recording::position_of`](crate::history::Recording::position_of) finds its operation.
    pub call: Option<usize>,
    /// The action, in words: "read r3 -> 17".
    pub what: String,
}

impl Evidence {
    /// Something that lasted from `start` to `end`, and is no call of the history.
    pub fn period(start: u64, end: Option<u64>, actor: Actor, what: String) -> Self {
        Self { start, end, actor, call: None, what }
    }

    /// Something that happened at one instant.
    pub fn event(at: u64, actor: Actor, what: String) -> Self {
        Self::period(at, Some(at), actor, what)
    }
}

/// JSON also has the actor in words, as `who`.
impl Serialize for Evidence {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(Serialize)]
        struct Json<'e> {
            start: u64,
            end: Option<u64>,
            who: String,
            what: &'e str,
            actor: &'e Actor,
            #[serde(skip_serializing_if = "Option::is_none")]
            call: Option<usize>,
        }
        let &Self { start, end, ref actor, call, ref what } = self;
        Json { start, end, who: actor.to_string(), what, actor, call }.serialize(serializer)
    }
}

/// Who made a call, or where an event happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "type")]
pub enum Actor {
    Client(Caller),
    Node {
        name: String,
    },
    /// The author of a write that was not recorded, and stands for the initial value of a key.
    InitialValue,
    /// Several clients or nodes together, or a part of the tool that has recorded the run: "all clients", "the audit".
    Other {
        name: String,
    },
}

impl Actor {
    pub fn node(name: impl fmt::Display) -> Self {
        Self::Node { name: name.to_string() }
    }

    pub fn other(name: impl fmt::Display) -> Self {
        Self::Other { name: name.to_string() }
    }

    pub fn caller(&self) -> Option<&Caller> {
        if let Self::Client(caller) = self { Some(caller) } else { None }
    }

    /// Whether it is the node of this name. A client that has called that node is not.
    pub fn is_node(&self, node: &str) -> bool {
        matches!(self, Self::Node { name } if name == node)
    }

    /// The node itself, or the one that a client has called.
    pub fn at_node(&self) -> Option<&str> {
        match self {
            Self::Client(caller) => caller.node.as_deref(),
            Self::Node { name } => Some(name),
            Self::InitialValue | Self::Other { .. } => None,
        }
    }

    /// The actor in words, with a client named by `namer`.
    pub fn text(&self, namer: ProcessNamer<'_>) -> String {
        self.caller().map_or_else(|| self.to_string(), |caller| caller.text(namer))
    }
}

impl fmt::Display for Actor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Client(caller) => caller.fmt(f),
            Self::Node { name } | Self::Other { name } => f.write_str(name),
            Self::InitialValue => f.write_str("initially"),
        }
    }
}

/// The client that made a call. As text, it is `process 12 via n3` or `T1 process 4`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Caller {
    pub process: ProcessId,
    /// The name of the process, if its history has names in place of numbers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The node that the call was sent to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// The number by which the summary of an anomaly refers to the transaction.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transaction: Option<usize>,
}

impl Caller {
    pub fn new(process: ProcessId) -> Self {
        Self { process, name: None, node: None, transaction: None }
    }

    /// Sets the node that the call was sent to.
    pub fn via(self, node: Option<impl fmt::Display>) -> Self {
        Self { node: node.map(|node| node.to_string()), ..self }
    }

    /// The caller in words. `namer` names a process that has no name of its own.
    pub fn text(&self, namer: ProcessNamer<'_>) -> String {
        let label = self.transaction.map(|number| format!("T{number} ")).unwrap_or_default();
        let process = self.name.as_ref().map_or_else(|| namer(self.process), process_called);
        let via = self.node.as_ref().map(|node| format!(" via {node}")).unwrap_or_default();
        format!("{label}{process}{via}")
    }
}

fn process_called(name: impl fmt::Display) -> String {
    format!("process {name}")
}

impl fmt::Display for Caller {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text(&|process| process_called(process.0)))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_client_without_a_name_is_named_by_the_report() {
        let caller = Caller::new(ProcessId(12));
        let named = Caller { name: Some("Ann".to_owned()), transaction: Some(1), ..caller.clone() };
        for (actor, text) in [
            (Actor::Client(caller.via(Some("process 1"))), "client 12 via process 1"),
            (Actor::Client(named), "T1 process Ann"),
            (Actor::node("process 1"), "process 1"),
        ] {
            assert_eq!(actor.text(&|process| format!("client {}", process.0)), text);
        }
    }

    #[test]
    fn json_has_the_actor_as_a_value_and_in_words() {
        let actor = Actor::Client(Caller::new(ProcessId(12)).via(Some("n3")));
        let call = Evidence { start: 1, end: None, actor, call: Some(4), what: "read x".to_owned() };
        let json = json!({
            "start": 1, "end": null, "who": "process 12 via n3", "what": "read x",
            "actor": { "type": "client", "process": 12, "node": "n3" }, "call": 4,
        });
        assert_eq!(json!(call), json);
        assert_eq!(serde_json::from_value::<Evidence>(json).unwrap(), call);
    }
}
