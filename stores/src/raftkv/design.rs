//! The other bundled designs. Their nodes speak the HTTP of the bundled Raft, so they share its client.

use std::ffi::OsString;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use vocabulary::event::EventKinds;

use super::PRESET;
use crate::client::Client;
use crate::error::ControlError;
use crate::facts::{StoreFacts, ToldEvents};
use crate::order::{Order, OrderKind};
use crate::registry::SystemOptions;
use crate::system::{
    BoxFuture, Direct, FileEdit, NodeCommand, NodeId, NodeSpec, ReadMode, System, Unavailable, View,
};

struct Design {
    name: &'static str,
    facts: StoreFacts,
    rules: Vec<(String, String)>,
    raftkv: Arc<dyn System>,
}

/// The system of the design `name`, whose clients have the functions `ops`.
pub fn build(
    name: &'static str,
    ops: &'static [&'static str],
    has_leader: bool,
    options: &SystemOptions,
) -> Result<Arc<dyn System>, String> {
    let orders: &[_] =
        if has_leader { &[OrderKind::Messages, OrderKind::Campaign] } else { &[OrderKind::Messages] };
    let facts = StoreFacts {
        ops,
        has_registers: true,
        events: ToldEvents::new(EventKinds::NONE, has_leader),
        reports_leader: has_leader,
        has_start_options: true,
        orders,
        ..StoreFacts::default()
    };
    Ok(Arc::new(Design { name, facts, rules: options.rules.clone(), raftkv: super::build(options)? }))
}

impl System for Design {
    fn name(&self) -> &'static str {
        self.name
    }

    fn is_one_process(&self) -> bool {
        true
    }

    fn facts(&self) -> &StoreFacts {
        &self.facts
    }

    fn probe(&self) -> Result<String, Unavailable> {
        self.raftkv.probe()
    }

    fn command(&self, node: &NodeSpec) -> NodeCommand {
        let members = node.members.iter().map(|(id, address)| format!("--members={id}={address}"));
        let rules = self.rules.iter().chain(&node.start.rules).filter(|(name, _)| name != PRESET);
        let mut args: Vec<OsString> = vec![
            "design-node".into(),
            self.name.into(),
            format!("--id={}", node.id).into(),
            "--data-dir".into(),
            node.data_dir.clone().into(),
        ];
        args.extend(
            members.chain(rules.map(|(name, value)| format!("--rule={name}={value}"))).map(OsString::from),
        );
        NodeCommand { args, ..self.raftkv.command(node) }
    }

    fn edit(&self, _: &NodeSpec, _: &FileEdit) -> Option<NodeCommand> {
        None
    }

    fn connect(&self, members: &[(NodeId, IpAddr)], home: NodeId, op_timeout: Duration) -> Arc<dyn Client> {
        self.raftkv.connect(members, home, op_timeout)
    }

    fn connect_to(&self, node: &NodeSpec, direct: Direct) -> Result<Arc<dyn Client>, ControlError> {
        if direct.read_mode != ReadMode::ByRules {
            return Err(ControlError::Unsupported(format!("a read of {} has no `mode`", self.name)));
        }
        self.raftkv.connect_to(node, direct)
    }

    fn observe<'a>(&'a self, node: &'a NodeSpec, timeout: Duration) -> BoxFuture<'a, Option<View>> {
        self.raftkv.observe(node, timeout)
    }

    fn order<'a>(
        &'a self,
        node: &'a NodeSpec,
        order: Order,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<String, ControlError>> {
        self.raftkv.order(node, order, timeout)
    }
}
