//! A store that a file describes: how its nodes start, how a client speaks to it, and what its answers mean.
//!
//! This file defines the [`Description`], which is plain data. It is complete: a run needs nothing else of
//! the store file, so the run can be repeated after that file has changed. The YAML is read elsewhere, by the
//! crate `storefile`, which reports mistakes with their positions.
//!
//! [`Described`] implements [`System`](crate::system::System) for any description, so the harness treats it
//! like a store that is written in Rust. Commands, files and requests are templates with placeholders such as
//! `{address}`. They are filled in when they are used, and escaped for the URL, JSON or shell around them.
//!
//! * `launch` writes the files of a node, and builds its command for a first start, a restart or a join.
//! * `probe` asks a node whether it is ready, whether it leads, and for its status. `actions` sends an
//!   operator's requests. The requests of both travel over the control link, which no fault cuts.
//! * There are three kinds of clients. `calls` sends the requests of the file, through `wire` or `sql`. `program`
//!   passes each call to the user's own program as a line of JSON. `maelstrom` speaks Maelstrom's protocol.
//! * `facts` derives what the store supports, so that an unfit suite is refused before anything starts.
//!
//! The checker trusts the recorded outcomes. A write that is recorded as failed but took effect, or that was
//! silently sent twice, makes a correct store look broken. An unknown outcome only weakens the check. So the
//! clients resolve every doubt about an update to "unknown", and keep these invariants:
//!
//! * There are no hidden retries. A call moves on to another node only if it provably had no effect.
//! * One table of response matchers ([`outcome`]) says what an answer means. If neither a matcher nor the
//!   protocol decides, an update is unknown and a read has failed.
//! * In a call with several requests, exactly one decides the outcome (`steps`). Earlier requests change
//!   nothing, and later requests can only put a success in doubt.
//! * An answer of the wrong shape is never a success (`answers`), because a mistake in a store file must not
//!   look like a bug of the store.

mod actions;
mod answers;
mod application;
mod calls;
mod commands;
mod deployment;
#[cfg(test)]
mod etcd_client_tests;
mod exchange;
mod facts;
mod fill;
mod http;
mod json_pointer;
mod kind;
mod launch;
pub mod maelstrom;
mod members;
mod node;
mod operator;
pub mod outcome;
mod probe;
mod program;
mod replica;
mod request_ids;
mod resp;
pub mod services;
mod settings;
mod shell;
pub mod spellings;
pub mod sql;
pub mod steps;
mod store_answer;
mod stream;
mod tls;
mod versions;
mod watch;
mod wire;

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use vocabulary::sql::Level;

use crate::facts::CallLimits;
pub use crate::facts::Keeps;
use crate::logs::LogRules;
use crate::storage::Storage;
use crate::version::Upgrade;
pub use answers::answers_with_a_value;
pub use application::{Invariant, Load};
pub use deployment::{Image, NodeRole, Restart, Service, Stop, UnpackedImage};
pub use fill::{Placeholder, placeholders};
pub(crate) use kind::build;
pub use kind::{ANY_TEXT, kind};
pub use node::Described;
pub use operator::{
    Action, KnownAction, MembershipQuestion, NodeRepair, OF_ACTIONS, RankQuestion, RepairProcedure,
    StatusField, StatusQuestion,
};
use outcome::Meanings;
pub use replica::{DIGEST, LOCAL_READ};
pub use request_ids::OF_REQUEST_IDS;
pub use shell::{is_plain_path, is_script};
pub use tls::TLS_FILES;

/// What stands for the version of a store whose file has no `version`. Saved results have this text, so it must not change.
pub const UNKNOWN_VERSION: &str = "version unknown";

/// The variable that tells the SDK of Antithesis where to write, and how those files begin in the directory of a node.
pub const ASSERTIONS_VARIABLE: &str = "ANTITHESIS_SDK_LOCAL_OUTPUT";
pub use crate::node_directory::ASSERTIONS_FILES;

/// A store, as its file describes it. Texts may hold placeholders such as `{address}`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Description {
    pub name: String,
    /// A description in one sentence.
    pub about: String,
    /// The folder of the file: names of files in the description are relative to it.
    pub folder: PathBuf,
    /// The settings that a suite can choose.
    pub settings: Vec<StoreSetting>,
    /// Lists of members, in the spelling of the store.
    pub lists: Vec<MemberList>,
    /// Files that a node needs.
    pub files: Vec<NodeFile>,
    /// The command of a node whose data directory is empty.
    pub first_start: Vec<String>,
    /// The command of a node at every other start.
    pub start: Vec<String>,
    /// Variables of the node's environment.
    pub environment: Vec<(String, String)>,
    /// The command that prints the version of the store.
    pub version: Vec<String>,
    /// The command that installs the store.
    pub install: String,
    /// The request that is made once, when all nodes are ready. It is repeated until the answer is a yes.
    pub prepare: Option<Probe>,
    /// Whether a node serves. Without it: whether it takes connections at the port of the clients.
    pub ready: Option<Probe>,
    /// Whether a node leads.
    pub leader: Option<Probe>,
    /// How a client speaks to the store.
    pub client: ClientDescription,
    /// How long the store may take until it acknowledges writes again, in nanoseconds; 0: the usual.
    pub recovery_ns: u64,
    /// How long a new cluster may take until all nodes are ready, in nanoseconds; 0: the usual.
    pub startup_ns: u64,
    /// How long to wait between the starts of two nodes of a new cluster, in nanoseconds.
    pub start_interval_ns: u64,
    /// The state that survives a kill.
    pub keeps: Keeps,
    /// A command that makes the programs of the store. It runs in `folder`, once before the first run.
    pub build: Vec<String>,
    /// Whether the nodes run as a user other than root.
    pub ordinary_user: bool,
    /// What reads promise: the word of a [`crate::facts::Consistency`], or the placeholder of a setting that has such words.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub consistency: Option<String>,
    /// For an eventually consistent store: the time after healing in which all nodes agree, in nanoseconds.
    pub converges_ns: Option<u64>,
    /// How long a replica of the healed cluster may lack a write, in nanoseconds; 0: not stated.
    pub catch_up_ns: u64,
    /// The isolation level that its transactions promise, or the placeholder of a setting that has such words.
    pub isolation: Option<String>,
    /// The promises for single levels of SQL.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub isolation_by_level: Vec<(Level, String)>,
    /// The exercise, if `start` is a program that speaks the protocol of Maelstrom.
    pub maelstrom: Option<maelstrom::Exercise>,
    /// The name of the first node for a Maelstrom program.
    pub first_node: maelstrom::FirstNode,
    /// This field and the next one are the stored form of [`crate::facts::Crashes`].
    pub crash_is_violation: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub crash_is_note: bool,
    /// How long the store needs to replace a leader that is cut off, in nanoseconds; 0: the file does not say.
    pub failover_ns: u64,
    /// The numbers of nodes that make sense. Empty: the file does not say.
    pub sizes: Vec<u16>,
    #[serde(skip_serializing_if = "crate::search::HuntVariations::is_absent")]
    pub hunt: crate::search::HuntVariations,
    /// The kinds of nodes. If there are any, all that is said about a node stands in them.
    pub roles: Vec<NodeRole>,
    /// The role that holds the clients' data, if the file names it or its `leader` shows it. Otherwise clients call that role.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_role: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub upgrade: Option<Upgrade>,
    /// `None` leaves it to the image, or else to the default.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stop: Option<Stop>,
    /// The command of a node that is no first member, or was added again.
    pub join_start: Vec<String>,
    /// The programs of a node that has several. It has no `start` then.
    pub services: Vec<Service>,
    pub image: Option<Image>,
    /// The images of all roles and versions, by their names in [`Self::image_files`]. The caller sets this before building the store.
    #[serde(skip)]
    pub unpacked_images: BTreeMap<String, UnpackedImage>,
    pub logs: LogRules,
    pub status: Vec<StatusQuestion>,
    pub membership: Option<MembershipQuestion>,
    pub actions: Vec<Action>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub load: Option<Load>,
    /// The invariants, and the conditions for steps.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub invariants: Vec<Invariant>,
    /// What an operator does if the cluster stays down, as after all of its nodes were down.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub repair: Option<Action>,
    #[serde(skip_serializing_if = "RepairProcedure::is_empty")]
    pub repair_procedure: RepairProcedure,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub node_repairs: Vec<NodeRepair>,
    /// The kinds of events that the nodes write to `{trace}`.
    pub trace: Vec<String>,
    /// Whether anything needs the certificates of the run.
    pub has_certificates: bool,
    /// The files of the log, the vote and the snapshots.
    #[serde(skip_serializing_if = "Storage::is_empty")]
    pub storage: Storage,
    /// The patterns of the files that hold no data.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub not_data: Vec<String>,
    /// The paths of the host that nodes may really change, as the file gives them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub writable: Vec<String>,
    /// The size of the simulated disk of each node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk_bytes: Option<u64>,
    /// The size of each layer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub layer_bytes: Option<u64>,
}

impl Description {
    /// Whether clients can call this function.
    pub fn has(&self, function: &str) -> bool {
        self.client.calls.iter().any(|call| call.op == function)
    }

    /// Whether this setting decides what the store promises, so that it must keep its value.
    pub fn promise_follows(&self, setting: &str) -> bool {
        let level = self.client.sql.iter().map(|sql| &sql.level);
        let mut promises = self.consistency.iter().chain(&self.isolation).chain(level);
        promises.any(|text| placeholders(text).any(|found| found.name == setting))
    }

    /// Whether any of the facts about the store depends on its settings.
    pub fn facts_follow_settings(&self) -> bool {
        self.client.sql.is_some() || self.settings.iter().any(|setting| self.promise_follows(&setting.name))
    }
}

/// A setting that a suite can choose: `reads: [verify, local]`. The first value applies where it says nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreSetting {
    /// The name, also that of a placeholder.
    pub name: String,
    /// The values; at least one.
    pub values: Vec<String>,
    /// Whether the setting also accepts values that are not listed.
    #[serde(default)]
    pub is_open: bool,
}

/// A list of members: `{members}` becomes `n1=10.77.0.1,n2=10.77.0.2`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberList {
    /// The name of its placeholder.
    pub name: String,
    /// Which members the list contains.
    pub of: MemberScope,
    /// The text for each node.
    pub each: String,
    /// The text between two nodes.
    pub between: String,
    /// The role that the members have. Empty: that of the node itself. `all`: any.
    #[serde(default)]
    pub role: String,
}

/// Which members are in a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MemberScope {
    /// All members.
    Members,
    /// All but the node itself.
    Others,
    First,
}

/// A file in the data directory of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeFile {
    /// The path below the data directory.
    pub path: String,
    pub text: String,
    pub written: WriteTime,
}

/// When a file is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WriteTime {
    /// Before each start.
    AtEachStart,
    /// Only if the file does not exist, because the store rewrites it.
    Once,
}

/// A question to one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Probe {
    pub request: RequestTemplate,
    /// Where in the answer's JSON to look (`/cluster/leader`). Empty: in all of the answer's text.
    #[serde(default)]
    pub value: String,
    /// The probe succeeds if the response contains this text. If it is empty, any successful response is
    /// enough.
    pub has: String,
    /// The check succeeds if the response does not contain this text.
    #[serde(default)]
    pub lacks: Option<String>,
    /// Where the answer has the term: a pointer into its JSON (`/term`), or the text before the number. Of two nodes that say that
    /// they lead, the node with the higher term counts.
    pub term: String,
}

/// One request to one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct RequestTemplate {
    pub how: Transport,
    /// The port; 0: that of the clients.
    pub port: u16,
    /// Whether the request uses TLS. With `None`, a request to the client port follows the clients' setting.
    pub tls: Option<bool>,
}

impl RequestTemplate {
    /// A request to the port of the clients.
    pub fn of(how: Transport) -> Self {
        Self { how, ..Self::default() }
    }

    /// The parts of the request that may contain placeholders.
    pub fn texts(&self) -> impl Iterator<Item = &String> {
        match &self.how {
            Transport::Http { path, body, headers, .. } => {
                [path, body].into_iter().chain(headers.iter().map(|(_, value)| value)).collect()
            }
            Transport::Resp(words) | Transport::Run(words) => words.iter().collect(),
            Transport::Sql(text) | Transport::Line(text) | Transport::Call(text) => vec![text],
            Transport::Client => Vec::new(),
        }
        .into_iter()
    }
}

/// How a request travels.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Transport {
    /// By HTTP.
    Http {
        method: String,
        /// The path, with its query.
        path: String,
        body: String,
        headers: Vec<(String, String)>,
    },
    /// By the protocol of Redis: the words of one command.
    Resp(Vec<String>),
    /// One or more statements of SQL, over the protocol of the connection line.
    Sql(String),
    /// A line over TCP. What comes back until the node closes the connection is the answer.
    Line(String),
    /// A command on this host. It must print the answer and exit with code 0.
    Run(Vec<String>),
    /// The program that speaks for the clients is asked to `prepare`.
    Client,
    /// The client program is asked to run this function, as a step of an action.
    Call(String),
}

impl Default for Transport {
    fn default() -> Self {
        Transport::Http { method: "GET".into(), path: "/".into(), body: String::new(), headers: Vec::new() }
    }
}

/// How a client speaks to the store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct ClientDescription {
    /// The port of the nodes for clients.
    pub port: u16,
    /// The command of a program that speaks for the client. Empty: the calls below do.
    pub program: Vec<String>,
    /// The functions of the store, with the requests of each.
    pub calls: Vec<CallTemplate>,
    /// The functions for which the program is given the id of each call.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub request_ids: Vec<String>,
    /// Variables for the program, and for the commands of probes and actions.
    pub environment: Vec<(String, String)>,
    /// The statuses and error words of the redirects that are followed.
    pub follow: Vec<String>,
    /// Whether the port speaks TLS.
    pub tls: bool,
    pub limits: CallLimits,
    /// The connection line, and the keys that go with it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sql: Option<sql::SqlClient>,
}

/// One function of the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct CallTemplate {
    /// The name of the function in histories: `read`, `write`, `cas`...
    pub op: String,
    /// The requests, which go to the same node one after the other. A program has none. Nor has the `txn` of a SQL client, which uses
    /// the statements of `read`, `append` and `write`.
    pub steps: Vec<CallStep>,
}

impl CallTemplate {
    /// Whether a SQL client runs this call as a transaction.
    pub fn is_sql(&self) -> bool {
        self.steps.iter().all(|step| matches!(step.request.how, Transport::Sql(_)))
    }
}

/// One request of a call.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct CallStep {
    pub request: RequestTemplate,
    pub meanings: Meanings,
    /// Where the value stands in the answer: a pointer into its JSON (`/kv/value`). Empty: the whole answer, as text.
    pub value: String,
    /// The parts of the answer that later requests of the call need: a name for a placeholder, and a pointer into the JSON.
    pub take: Vec<(String, String)>,
    /// The value that lets the call go on. Another one ends it: as a failure before the change, and as unknown from there on.
    pub equals: Option<String>,
    /// Whether the value in the answer is written in base64.
    pub base64: bool,
    /// Whether this request changes something although it is not the last. After it, no answer proves a failure.
    pub changes: bool,
    /// The smallest number that is a success. A smaller one is an unknown outcome.
    pub at_least: Option<String>,
    /// Further placeholders, each made of others.
    pub with: Vec<(String, String)>,
    pub page: Option<Paging>,
    /// Of `watch`: where a document has its events, and where an event has its revision. `value` points into an event too.
    pub events: String,
    pub revision: String,
}

/// How to ask for the next page of an answer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Paging {
    /// The value of `{page}` in the first request.
    pub first: String,
    /// Where an answer has the next value. It is the last page if that is absent, empty, or the first value again.
    pub next: String,
    /// Where an answer says whether more pages follow. Empty: `next` alone decides.
    pub more: String,
}

/// The function that returns the isolation level of a SQL client's transactions, as the server reports it.
pub const ISOLATION_LEVEL: &str = "isolation-level";

/// The functions that a description can have, as histories name them. Each comes with the placeholders of its requests.
pub const FUNCTIONS: [(&str, &[&str]); 27] = [
    ("read", &["key"]),
    (LOCAL_READ, &["key"]),
    (DIGEST, &[]),
    ("write", &["key", "value"]),
    ("cas", &["key", "expected", "new"]),
    ("delete", &["key"]),
    ("append", &["key", "value"]),
    ("add", &["key", "value"]),
    ("members", &["key"]),
    ("increment", &["key", "value"]),
    ("enqueue", &["key", "value"]),
    ("dequeue", &["key"]),
    ("send", &["key", "value"]),
    ("poll", &["key", "offset"]),
    ("txn", &["key", "steps"]),
    ("transfer", &["key", "from", "to", "amount"]),
    ("balances", &["key"]),
    ("acquire", &["key", "owner"]),
    ("release", &["key", "owner"]),
    ("fenced-write", &["key", "lock", "token", "value"]),
    ("echo", &["key", "value"]),
    ("generate", &["key"]),
    ("change", &["key", "value"]),
    ("erase", &["key"]),
    ("watch", &["key", "revision"]),
    ("grant-lease", &["key", "value", "ttl"]),
    ("renew-lease", &["key", "value", "ttl"]),
];
