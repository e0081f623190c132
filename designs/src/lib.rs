//! Small replicated stores of other designs than plain Raft. Each is one file, and runs as a real process with a disk.
//!
//! Read `node` first. `docs/raft/designs.md` compares them, and `tests/live/designs.rs` of the workspace tests them.
//! They are made for short experiments: none compacts its log or changes its members.

#![forbid(unsafe_code)]

mod byzantine;
mod multi_raft;
mod paxos;
mod primary_backup;
mod quorum;
mod quorum_leader;
mod sharded;
mod two_phase_commit;

mod failover;
mod groups;
mod kind;
mod node;
mod register;

use std::error::Error;
use std::path::PathBuf;

use raftkv::host::Host;
use raftkv::node::Member;
use raftkv::raft::io::NodeId;
use raftkv::raft::quorum::Configuration;

pub use kind::{DesignKind, Switch};

/// All designs.
pub const ALL: &[DesignKind] = &[
    primary_backup::KIND,
    quorum::KIND,
    quorum_leader::KIND,
    paxos::KIND,
    two_phase_commit::KIND,
    byzantine::KIND,
    multi_raft::KIND,
    sharded::KIND,
];

/// The arguments of one node.
#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// The design of this node
    #[arg(value_parser = clap::builder::PossibleValuesParser::new(ALL.iter().map(|kind| kind.name)))]
    design: String,
    /// This node: n1, n2, ...
    #[arg(long)]
    id: NodeId,
    /// All nodes: n1=127.0.0.1,n2=127.0.0.2
    #[arg(long, value_delimiter = ',', required = true)]
    members: Vec<Member>,
    /// The folder for the log
    #[arg(long)]
    data_dir: PathBuf,
    /// Set a switch of the design; may be repeated
    #[arg(long = "rule", value_name = "NAME=VALUE")]
    rules: Vec<String>,
}

/// Runs a node until a signal stops it. `Err` if it cannot start.
pub fn run(args: &Args) -> Result<(), Box<dyn Error>> {
    let kind = ALL.iter().find(|kind| kind.name == args.design).ok_or("there is no such design")?;
    let members = Configuration::new(args.members.iter().map(|member| member.id).collect());
    let setup = kind.setup(args.id, members.voters().to_vec(), &args.rules)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    // A task that panics must not leave half a node behind.
    std::panic::set_hook(Box::new(|panic| node::stop(panic)));
    tokio::task::LocalSet::new().block_on(&runtime, async {
        (kind.start)(setup, Host::open(args.id, &args.members, kind.name, &args.data_dir)?)?;
        std::future::pending().await
    })
}
