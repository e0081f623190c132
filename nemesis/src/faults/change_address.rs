//! Kills nodes, and gives them new IP addresses for good, like a rescheduled pod. This finds peers that resolve a name only
//! once.
//!
//! ```yaml
//! - change-address: { target: follower, for: 1s..3s }
//! ```
//!
//! The store file must list the members by host name, as in `members: "{name}:7000"`, and must not use an `image`. The host
//! needs NAT in nftables.
//!
//! You see the old and the new address.

// The node keeps its data and its host name, which resolves to the new address on all nodes. It also gets that address as
// `{address}`. Packets from its peers to the old address are lost. Clients still reach it at its first address, through NAT.

use cluster::control::ClusterControl;
use rand::Rng;
use stores::facts::Addressing;
use stores::system::{BoxFuture, NodeId, StoreFacts};
use vocabulary::params::Params;

use crate::description::{FaultTraits, Overrides, Phrase, Silence};
use crate::fault::{Fault, FaultKind, Injection, TargetChoice};
use crate::moves::kill;
use crate::select::{Limit, Selector, take_out};
use crate::settings::{FOR, LIMIT, TARGET};
use crate::snapshot::ClusterSnapshot;
use crate::target::Target;

pub(crate) const KIND: FaultKind = FaultKind {
    name: "change-address",
    summary: "Kills nodes, and starts them again under their names with new addresses.",
    source: include_str!("change_address.rs"),
    settings: &[TARGET, FOR, LIMIT],
    needs: Selector::needs,
    build,
    traits: FaultTraits {
        class: None,
        can_end_process: true,
        silences_target: Some(Silence::PoweredOff),
        acts_on_links: false,
        is_drawn_by_hunts: true,
        overrides: Overrides {
            phrase: Some(|_| Phrase::new("a restart with a new address", "换地址重启")),
            simpler: Some(&super::kill::KIND),
            unsupported: Some(unsupported),
            ..Overrides::NONE
        },
    },
};

fn unsupported(_: &Params, store: &StoreFacts) -> Option<String> {
    (store.addressing == Addressing::Fixed)
        .then(|| "give the members by host name in the store file, and use no image".to_owned())
}

struct ChangeAddress {
    selector: Selector,
    limit: Limit,
}

fn build(params: &Params, nodes: usize) -> Result<Box<dyn Fault>, String> {
    Ok(Box::new(ChangeAddress { selector: Selector::read(params, nodes)?, limit: Limit::read(params)? }))
}

impl Fault for ChangeAddress {
    fn choose(&self, snapshot: &ClusterSnapshot, rng: &mut dyn Rng) -> TargetChoice {
        TargetChoice::of(take_out(self.selector, self.limit, snapshot, rng).map(Target::Down))
    }

    fn inject<'a>(&'a self, target: &'a Target, control: &'a dyn ClusterControl) -> BoxFuture<'a, Injection> {
        Box::pin(change_addresses(target.processes(), control))
    }
}

async fn change_addresses(nodes: &[NodeId], control: &dyn ClusterControl) -> Injection {
    if let Err(injection) = kill(nodes, control).await {
        return injection;
    }
    let mut proofs = Vec::new();
    for node in nodes {
        match control.change_address(*node).await {
            Ok(proof) => proofs.push(proof),
            Err(error) => {
                proofs.push(format!("{node} was killed, but: {error}"));
                return Injection::Indeterminate(proofs.join("; "));
            }
        }
    }
    Injection::installed(proofs.join("; "))
}
