//! The arguments of a node, and the cluster that they describe.
//!
//! Invariant: arguments that contradict each other are refused before anything is opened or created.
//! Left out on purpose: the defaults of rules, which are in the presets, and the addresses of later members, which are in the log.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::str::FromStr;

use super::NodeError;
use crate::failpoints::{self, FailpointPlan, PointAction};
use crate::raft::io::NodeId;
use crate::raft::quorum::Configuration;
use crate::raft::rules::Rules;

/// The arguments of a node.
#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// Which member this node is: n1, n2, ...
    #[arg(long, value_name = "NODE")]
    pub id: NodeId,
    /// All members of the cluster with their addresses: n1=10.0.0.1,n2=10.0.0.2
    #[arg(long, value_name = "NODE=IP,...", value_delimiter = ',', required = true)]
    pub members: Vec<Member>,
    /// The directory for the node's data. It is created if it does not exist
    #[arg(long, value_name = "DIR")]
    pub data_dir: PathBuf,
    /// Accept an empty data directory, because this is the first start of the node
    #[arg(long)]
    pub bootstrap: bool,
    /// Append a trace of everything the node does to this file
    #[arg(long, value_name = "FILE")]
    pub trace: Option<PathBuf>,
    /// The seed for the node's timeouts; random if not given
    #[arg(long)]
    pub seed: Option<u64>,
    /// A named set of rules
    #[arg(long, value_name = "NAME", default_value = "production")]
    pub preset: String,
    /// Change one rule of the preset; may be repeated
    #[arg(long = "rule", value_name = "NAME=VALUE")]
    pub rules: Vec<String>,
    /// The port for clients, the same on all members
    #[arg(long, value_name = "PORT", default_value_t = 7001)]
    pub client_port: u16,
    /// The port for the other members, the same on all members
    #[arg(long, value_name = "PORT", default_value_t = 7002)]
    pub peer_port: u16,
    /// Start as a new node that the leader will add. Give the first members with --members, and its own address with --bind
    #[arg(long, requires = "bind")]
    pub join: bool,
    /// Listen on this address instead of the member's own
    #[arg(long, value_name = "IP")]
    pub bind: Option<IpAddr>,
    /// The name of the cluster; a data directory of another one is refused
    #[arg(long, value_name = "NAME", default_value = "raftkv")]
    pub cluster: String,
    /// Take orders: elections, changes of members, failpoints and more below /control/
    #[arg(long)]
    pub control: bool,
    /// A second port for orders. It has its own thread, so it also answers while the node is held
    #[arg(long, value_name = "PORT", default_value_t = 7003)]
    pub control_port: u16,
    /// Kill the node at a named point, or hold it there once it has started; may be repeated
    #[arg(
        long = "failpoint",
        value_name = "POINT=ACTION[:skip=N][:index=I][:key=K][:to=NODE]",
        requires = "control"
    )]
    pub failpoints: Vec<FailpointPlan>,
    /// After this time, a client is told that its outcome is unknown. Write 10s, or a number of milliseconds
    #[arg(long = "request-timeout", value_name = "DURATION", default_value = "10s", value_parser = milliseconds)]
    pub request_timeout_ms: u64,
}

/// `10s`, or a number of milliseconds.
fn milliseconds(text: &str) -> Result<u64, units::UnitError> {
    text.parse().or_else(|_| units::duration(text).map(|ns| ns / 1_000_000))
}

/// A member and its address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Member {
    pub id: NodeId,
    pub address: IpAddr,
}

impl FromStr for Member {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (id, address) =
            text.split_once('=').ok_or_else(|| format!("`{text}` is not a member: expected n1=10.0.0.1"))?;
        let address = address.parse().map_err(|_| format!("`{address}` is not an IP address"))?;
        Ok(Self { id: id.parse()?, address })
    }
}

/// The cluster as the arguments describe it.
pub(super) struct ClusterArgs {
    /// The client addresses of all members.
    pub(super) members: BTreeMap<NodeId, SocketAddr>,
    /// This node's client address.
    pub(super) own: SocketAddr,
    /// The identity that a data directory is bound to: the cluster's name and the initial members.
    pub(super) identity: String,
}

impl ClusterArgs {
    pub(super) fn new(args: &Args) -> Result<Self, NodeError> {
        let mut members = BTreeMap::new();
        for member in &args.members {
            let address = SocketAddr::new(member.address, args.client_port);
            if members.insert(member.id, address).is_some() {
                return Err(NodeError::Arguments(format!("--members names {} twice", member.id)));
            }
        }
        let own = match (members.get(&args.id), args.bind) {
            (Some(_), _) if args.join => {
                let reason = "but --members names it: it is one of the first members already";
                return Err(NodeError::Arguments(format!("--id is {} with --join, {reason}", args.id)));
            }
            (None, Some(bind)) if args.join => SocketAddr::new(bind, args.client_port),
            (Some(&own), _) => own,
            (None, _) => {
                let reason =
                    "but --members does not name it; add it, or use --join for a node that comes later";
                return Err(NodeError::Arguments(format!("--id is {}, {reason}", args.id)));
            }
        };
        let names: Vec<String> = members.keys().map(NodeId::to_string).collect();
        Ok(Self { members, own, identity: format!("{}/{}", args.cluster, names.join(",")) })
    }

    /// The configuration that this node assumes before it has a log. It is empty for a node that joins later.
    pub(super) fn first_members(&self, args: &Args) -> Configuration {
        if args.join {
            return Configuration::default();
        }
        Configuration::new(self.members.keys().copied().collect())
    }
}

/// The members other than `own`, each with its address at this port.
pub(crate) fn peer_addresses(members: &[Member], own: NodeId, port: u16) -> BTreeMap<NodeId, SocketAddr> {
    let mut others = BTreeMap::new();
    for member in members.iter().filter(|member| member.id != own) {
        others.insert(member.id, SocketAddr::new(member.address, port));
    }
    others
}

/// Arms the points of the arguments that have this action.
pub(super) fn arm(args: &Args, action: PointAction) {
    for plan in args.failpoints.iter().filter(|plan| plan.action == action) {
        failpoints::registry().arm(plan.clone());
    }
}

/// The rules that the arguments ask for.
pub(super) fn rules(args: &Args) -> Result<Rules, NodeError> {
    let mut rules = Rules::preset(&args.preset)?;
    for rule in &args.rules {
        let (name, value) = rule
            .split_once('=')
            .ok_or_else(|| NodeError::Arguments(format!("--rule {rule}: expected NAME=VALUE")))?;
        rules.set(name.trim(), value.trim())?;
    }
    rules.validate()?;
    Ok(rules)
}

/// The value of a rule as text, for showing it.
pub(super) fn rule_text(rules: &Rules, name: &str) -> String {
    rules.list().into_iter().find(|(rule, _)| *rule == name).map(|(_, value)| value).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(clap::Parser)]
    struct Cli {
        #[command(flatten)]
        args: Args,
    }

    fn parse(line: &str) -> Result<Args, clap::Error> {
        let words = std::iter::once("node").chain(line.split_whitespace());
        <Cli as clap::Parser>::try_parse_from(words).map(|cli| cli.args)
    }

    #[test]
    fn arguments_are_read() {
        let line = "--id n2 --members n1=10.0.0.1,n2=10.0.0.2 --data-dir d --rule read_mode=local --rule pre_vote=off";
        let args = parse(line).unwrap();
        let cluster = ClusterArgs::new(&args).unwrap();
        assert_eq!(cluster.own, "10.0.0.2:7001".parse().unwrap());
        assert_eq!(
            peer_addresses(&args.members, args.id, args.peer_port),
            [(NodeId(1), "10.0.0.1:7002".parse().unwrap())].into()
        );
        assert_eq!(rule_text(&rules(&args).unwrap(), "read_mode"), "local");
        for (timeout, ms) in
            [("", 10_000), (" --request-timeout 400", 400), (" --request-timeout 1m30s", 90_000)]
        {
            assert_eq!(parse(&format!("{line}{timeout}")).unwrap().request_timeout_ms, ms, "{timeout}");
        }
    }

    #[test]
    fn contradictions_are_refused() {
        for (line, expected) in [
            ("--id n3 --members n1=10.0.0.1 --data-dir d", "does not name it"),
            ("--id n1 --members n1=10.0.0.1,n1=10.0.0.2 --data-dir d", "names n1 twice"),
        ] {
            let Err(error) = ClusterArgs::new(&parse(line).unwrap()) else { panic!("{line} is accepted") };
            assert!(error.to_string().contains(expected), "{error}");
        }
        for (line, expected) in [
            ("--id n1 --members n1=10.0.0.1 --data-dir d --rule read_mode", "expected NAME=VALUE"),
            ("--id n1 --members n1=10.0.0.1 --data-dir d --rule read_mod=log", "did you mean `read_mode`"),
            ("--id n1 --members n1=10.0.0.1 --data-dir d --preset x", "no preset `x`"),
        ] {
            let error = rules(&parse(line).unwrap()).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
        for line in ["--id x --members n1=10.0.0.1 --data-dir d", "--id n1 --members n1 --data-dir d"] {
            assert!(parse(line).is_err(), "{line}");
        }
    }
}
