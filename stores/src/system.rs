//! The seam between raftcheck and a store: how to start it, speak to it, and look into it.

use std::ffi::OsString;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use vocabulary::sql::TransactionOptions;

use crate::action::ActionCall;
use crate::application::{InvariantAnswer, LoadCommand, LoadProcess, LoadSetting};
use crate::client::Client;
use crate::error::ControlError;
use crate::node_directory::DataLocation;
use crate::order::{Failpoint, Order};
use crate::repair::NodeRepairCause;
use crate::stop::Shutdown;
use crate::version::Version;

pub use crate::edit::FileEdit;
pub use crate::facts::StoreFacts;
pub use crate::ids::{BoxFuture, NodeId};
pub use crate::obstacle::{Obstacle, Outlook};
use crate::view::Membership;
pub use crate::view::{Role, View};

/// Everything about one node that a system needs in order to start it and to talk to it.
#[derive(Clone, Debug)]
pub struct NodeSpec {
    /// The id of the node. A twin has the same id as the node that it duplicates.
    pub id: NodeId,
    /// The address of the host that the node runs on.
    pub address: IpAddr,
    /// All members of the initial cluster with their addresses, in the order of their ids.
    pub members: Vec<(NodeId, IpAddr)>,
    /// All hosts with their addresses: those of the members, and the spare ones after them.
    pub hosts: Vec<(NodeId, IpAddr)>,
    /// The directory that survives a restart of the node. Exists.
    pub data_dir: PathBuf,
    /// Where the node writes its trace, if the system writes one.
    pub trace_file: PathBuf,
    /// A number that differs between runs and nodes, for the node's own randomness.
    pub seed: u64,
    pub start: StartOptions,
}

/// The options of one start.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StartOptions {
    /// Rules of this node alone. They come after those of the suite, and the last of a name counts.
    pub rules: Vec<(String, String)>,
    /// The program that takes the place of the store's own.
    pub program: Option<PathBuf>,
    /// Failpoints that are armed before the node serves anybody.
    pub failpoints: Vec<Failpoint>,
    /// Whether the node is told that this is its first start, so that an empty data directory is expected.
    pub bootstrap: Bootstrap,
    /// How the node becomes a member.
    pub entry: JoinMode,
    /// The cluster name that this node gets, if it differs from that of the other nodes.
    pub cluster: Option<String>,
}

impl StartOptions {
    /// Whether the start needs no option of [`StoreFacts::has_start_options`], so that every system supports it.
    pub fn is_plain(&self) -> bool {
        let otherwise = self.bootstrap != Bootstrap::AtFirstStart || self.cluster.is_some();
        self.rules.is_empty() && self.failpoints.is_empty() && !otherwise
    }
}

/// When a node is told that this is its first start, so that an empty data directory is expected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Bootstrap {
    /// At the first start of the node in this run.
    #[default]
    AtFirstStart,
    /// At this start.
    Announced,
    /// Not at this start.
    NotAnnounced,
}

/// How a node comes to be a member.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum JoinMode {
    /// The node is one of the initial members.
    #[default]
    Initial,
    /// The node waits until the cluster adds it.
    Joins,
}

/// A program to start, before any sandbox detail.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeCommand {
    pub program: PathBuf,
    /// The arguments, without the program itself.
    pub args: Vec<OsString>,
    /// Variables added to a minimal environment.
    pub env: Vec<(OsString, OsString)>,
}

/// The options of a client that calls only one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Direct {
    /// The longest that one call may take until its outcome is unknown.
    pub op_timeout: Duration,
    pub read_mode: ReadMode,
    pub write_mode: WriteMode,
}

/// How a read is served, if the caller may choose.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReadMode {
    /// As the rules of the node say.
    #[default]
    ByRules,
    /// Through the log, as a write.
    Log,
    /// The leader asks a majority whether it still leads (thesis, section 6.4).
    ReadIndex,
    /// The leader answers by its lease (thesis, section 6.4.1).
    Lease,
    /// The node answers what it has.
    Local,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WriteMode {
    /// An ordinary write.
    #[default]
    Plain,
    /// The written value, or the lock that was taken, expires by itself.
    Expiring {
        /// After this many milliseconds.
        ttl_ms: u64,
    },
    /// The write takes effect only while a lock is held under a token.
    Fenced {
        /// The key of the lock.
        lock: String,
        token: u64,
    },
    /// A command that panics when it is applied. It exists for experiments.
    Poison {
        /// On this node alone; on all if absent.
        only: Option<NodeId>,
    },
}

/// The behaviour of a member's process after its removal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum AfterRemoval {
    #[default]
    Stays,
    /// The process exits by itself, which does not count as a crash.
    Ends,
}

/// Why a system cannot be run on this host.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{what}\n  to fix it: {fix}")]
pub struct Unavailable {
    pub what: String,
    /// The command or change that fixes the problem.
    pub fix: String,
}

/// What a command on this host does for a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// The command builds the programs. It runs before [`System::probe`].
    Build,
    /// The command prints the version. It runs after [`System::probe`], whose version it replaces.
    Version,
}

/// A command that runs outside the sandbox, with the user's network, files and identity.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostCommand {
    /// The program and its arguments.
    pub words: Vec<String>,
    /// The working directory.
    pub folder: PathBuf,
    /// What supplies its program, if that is missing.
    pub fix: String,
}

/// The hosts of a running cluster.
pub trait NodeHosts: Send + Sync {
    /// Gives a command the layer, host name, `/dev/shm` and IPC objects of the host with this address. It keeps the clients' network.
    fn enter(&self, address: IpAddr, command: &mut std::process::Command) -> std::io::Result<()>;

    /// Gives a command the layer of the client programs.
    fn enter_as_client(&self, command: &mut std::process::Command) -> std::io::Result<()>;

    /// The folder that all nodes and clients of the cluster share.
    fn shared_folder(&self) -> Option<&Path> {
        None
    }
}

/// A replicated store that raftcheck can run.
pub trait System: Send + Sync {
    /// The name in suite files.
    fn name(&self) -> &'static str;

    /// What the store can do, and what else the harness needs to know about it.
    fn facts(&self) -> &StoreFacts;

    /// What `{members}` stands for at this node, if the store has a store file.
    fn member_list(&self, _node: &NodeSpec) -> Option<String> {
        None
    }

    /// Where this node may keep its data.
    fn data_location(&self, node: NodeId) -> DataLocation {
        let _ = node;
        DataLocation::DataDirectory
    }

    /// Receives the hosts of its cluster, before the first node starts.
    fn use_hosts(&self, hosts: Arc<dyn NodeHosts>) {
        let _ = hosts;
    }

    /// Receives what the suite asks of the transactions of its workload, before the first client connects.
    fn use_transaction_options(&self, options: TransactionOptions) {
        let _ = options;
    }

    /// Looks for its programs; called before the sandbox is entered. Returns the version, for `env.json`.
    fn probe(&self) -> Result<String, Unavailable>;

    /// The command for this purpose, if the store has one.
    fn host_command(&self, purpose: Purpose) -> Result<Option<HostCommand>, Unavailable> {
        let _ = purpose;
        Ok(None)
    }

    /// The command that starts this node, on its first start and on every later one. A start that is not plain is asked
    /// for only where [`StoreFacts::has_start_options`] says so.
    fn command(&self, node: &NodeSpec) -> NodeCommand;

    /// Whether another version changes the start of this node. [`StartOptions`] then has its settings and its program.
    fn takes_version(&self, _: NodeId, _: &Version) -> bool {
        true
    }

    /// The command that edits the files of this stopped node and prints one line of proof ("removed 3 entries,
    /// 118..=120") on its standard output; `None` if the system cannot.
    fn edit(&self, node: &NodeSpec, edit: &FileEdit) -> Option<NodeCommand>;

    /// The command of the program that speaks for the clients, if there is one. Its variables are added to those of the harness.
    fn client_command(&self) -> Option<NodeCommand> {
        None
    }

    /// How long to wait between the starts of two nodes of a new cluster.
    fn start_interval(&self) -> Duration {
        Duration::ZERO
    }

    /// Whether a node never starts another process. It then needs no tracer to report the deaths of such processes.
    fn is_one_process(&self) -> bool {
        false
    }

    /// Writes what a node needs before it starts: configuration files, directories. Called before each [`System::command`].
    fn lay_out(&self, node: &NodeSpec) -> std::io::Result<()> {
        let _ = node;
        Ok(())
    }

    /// How long a new cluster may take until all of its nodes answer, if that is longer than usual.
    fn startup(&self) -> Option<Duration> {
        None
    }

    /// Does what is done once in the life of a cluster, when all of its nodes answer. `Err` says why it did not succeed until
    /// `deadline`.
    fn prepare<'a>(&'a self, nodes: &'a [NodeSpec], deadline: Instant) -> BoxFuture<'a, Result<(), String>> {
        let _ = (nodes, deadline);
        Box::pin(async { Ok(()) })
    }

    /// The behaviour of a member's process after the cluster has removed the member.
    fn after_removal(&self) -> AfterRemoval {
        AfterRemoval::default()
    }

    /// A client that lives on the clients' host. `home` is the node that it turns to first, `op_timeout` the longest
    /// that one call may take until its outcome is unknown.
    fn connect(&self, members: &[(NodeId, IpAddr)], home: NodeId, op_timeout: Duration) -> Arc<dyn Client>;

    /// A client that turns to this node alone and follows no redirect. An answer that it does not lead is a failure where
    /// that proves that nothing was done. `Err` if the system has no such client, or no such reads or writes.
    fn connect_to(&self, node: &NodeSpec, direct: Direct) -> Result<Arc<dyn Client>, ControlError> {
        let _ = (node, direct);
        let why = format!("{} has no clients that turn to one node alone", self.name());
        Err(ControlError::Unsupported(why))
    }

    /// Asks one node about itself, over the control link that no fault ever cuts. `None` if it does not answer within
    /// `timeout`.
    fn observe<'a>(&'a self, node: &'a NodeSpec, timeout: Duration) -> BoxFuture<'a, Option<View>>;

    /// Like [`System::observe`], but every part of the view was asked for after this call began, and the role after the term. It
    /// may take longer than `timeout`, because it waits for commands whose last answer `observe` would reuse.
    fn observe_fresh<'a>(&'a self, node: &'a NodeSpec, timeout: Duration) -> BoxFuture<'a, Option<View>> {
        self.observe(node, timeout)
    }

    /// Drops the answers of a node that [`System::observe`] would reuse, because its process has exited.
    fn forget_answers(&self, _: NodeId) {}

    /// The members as this node lists them, whether it leads or not. `None` if it does not answer, or cannot be asked.
    fn listed_members<'a>(
        &'a self,
        node: &'a NodeSpec,
        timeout: Duration,
    ) -> BoxFuture<'a, Option<Membership>> {
        let _ = (node, timeout);
        Box::pin(async { None })
    }

    /// Like [`System::listed_members`], but also `None` if some entry of the answer names no known node. Only such a list shows that
    /// a node is no member.
    fn all_members<'a>(&'a self, node: &'a NodeSpec, timeout: Duration) -> BoxFuture<'a, Option<Membership>> {
        self.listed_members(node, timeout)
    }

    /// Does what an operator has to do after all nodes were down, such as bootstrapping the cluster again. Returns the store's answer.
    fn repair<'a>(&'a self, node: &'a NodeSpec) -> BoxFuture<'a, Result<String, ControlError>> {
        Box::pin(async { Err(ControlError::Unsupported(format!("{} has no repair", node.id))) })
    }

    /// Does what an operator has to do for this node after such an event.
    fn repair_node<'a>(
        &'a self,
        node: &'a NodeSpec,
        _: NodeRepairCause,
    ) -> BoxFuture<'a, Result<String, ControlError>> {
        Box::pin(async { Err(ControlError::Unsupported(format!("{} has no repair", node.id))) })
    }

    /// How this node is stopped in order.
    fn shutdown(&self, _: &NodeSpec) -> Shutdown {
        Shutdown::default()
    }

    /// Asks a node to exit, if that is its [`System::shutdown`].
    fn request_stop<'a>(&'a self, node: &'a NodeSpec) -> BoxFuture<'a, Result<String, ControlError>> {
        Box::pin(async {
            Err(ControlError::Unsupported(format!("{} has no request that stops it", node.id)))
        })
    }

    /// How recent the data of a node is. The repair goes to the node with the highest number.
    fn repair_rank<'a>(&'a self, node: &'a NodeSpec) -> BoxFuture<'a, Result<i64, ControlError>> {
        Box::pin(async { Err(ControlError::Unsupported(format!("{} has no rank", node.id))) })
    }

    /// Why [`System::observe`] gets no answer from a node that runs, and listens at these addresses.
    fn why_unready<'a>(
        &'a self,
        node: &'a NodeSpec,
        listens: &'a [SocketAddr],
    ) -> BoxFuture<'a, Option<Obstacle>> {
        let _ = (node, listens);
        Box::pin(async { None })
    }

    /// Whether a node answers the question for its readiness with an error that does not come from a slow start.
    fn rejects_ready<'a>(&'a self, node: &'a NodeSpec) -> BoxFuture<'a, bool> {
        let _ = node;
        Box::pin(async { false })
    }

    /// Why [`System::prepare`] has not succeeded so far.
    fn why_unprepared(&self) -> Option<Obstacle> {
        None
    }

    /// Why the last observations may not have shown one leader. The cause has a line for the answer of each node.
    fn why_no_leader(&self) -> Option<Obstacle> {
        None
    }

    /// A hint for a node that exited by itself, if its crash message shows the cause.
    fn cure_for_exit(&self, said: &str) -> Option<String> {
        let _ = said;
        None
    }

    /// The shard that a node has last named as its own.
    fn shard(&self, node: NodeId) -> Option<String> {
        let _ = node;
        None
    }

    /// Carries out one of [`StoreFacts::actions`] at a running node. The result is as for [`System::order`].
    fn act<'a>(
        &'a self,
        node: &'a NodeSpec,
        call: &'a ActionCall,
    ) -> BoxFuture<'a, Result<String, ControlError>> {
        let _ = node;
        Box::pin(async move {
            Err(ControlError::Unsupported(format!("{} has no action `{}`", self.name(), call.name)))
        })
    }

    /// Whether the last action `backup` was completed. It waits for one that is under way.
    fn has_backup(&self) -> BoxFuture<'_, bool> {
        Box::pin(async { false })
    }

    /// Starts a command of [`StoreFacts::load`] that turns to this node.
    fn start_load(&self, _: &NodeSpec, _: LoadCommand, _: &LoadSetting) -> std::io::Result<LoadProcess> {
        Err(std::io::ErrorKind::Unsupported.into())
    }

    /// Sends the request of one of [`StoreFacts::invariants`] over the control link. `None` if it is not about this node.
    fn ask_invariant<'a>(
        &'a self,
        _: &'a NodeSpec,
        _: &'a str,
        _: Duration,
    ) -> BoxFuture<'a, Option<InvariantAnswer>> {
        Box::pin(async { None })
    }

    /// Lets each later view have [`View::conditions`].
    fn observe_conditions(&self) {}

    /// Asks a running node for something, over the control link that no fault ever cuts. `Ok` is what it answered, in
    /// words, once it has begun; [`ControlError::Refused`] means that it did not want to.
    fn order<'a>(
        &'a self,
        node: &'a NodeSpec,
        order: Order,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<String, ControlError>> {
        let _ = (node, timeout);
        let why = format!("{} cannot be told to {order}", self.name());
        Box::pin(async move { Err(ControlError::Unsupported(why)) })
    }
}
