//! The way around the switch's thread: the kernel itself passes on the frames of healthy links, and drops those of cut links.
//!
//! Invariant: each frame takes exactly one way. The filter sees it first, and a port only gets the frames that the filter leaves.
//! The sets change at one instant. In the language of nft(8), with three rules for each host:
//!
//! ```text
//! table netdev raftcheck {
//!   set open    { }                        # in . out: the healthy links that take the shortcut
//!   set cut     { }                        # in . out: the cut links that take the shortcut
//!   set passed  { counter; }               # in . out: every link
//!   set dropped { counter; }
//!   chain ingress {
//!     type filter hook ingress devices = { p0, p1, ... } priority 0; policy accept;
//!     ether daddr HOST iif p0 ip saddr CONTROL fwd to PORT       # to a node
//!     ether daddr HOST ip daddr CONTROL fwd to PORT              # to the clients
//!     ether daddr HOST iif . PORT @open iif . PORT @passed fwd to PORT
//!     ether daddr HOST iif . PORT @cut iif . PORT @dropped drop  # after the other rules of all hosts
//!   }
//! }
//! ```

use std::io;

use crate::hosts::{CONTROL, Cable, cable_name};
use crate::netlink::nftables::{
    DESTINATION, FRAME_IN, FRAME_PROTOCOL, LinkKey, NftBatch, NftComparison, NftRule, NftTable, NftVerdict,
    Nftables, REGISTER, SOURCE, SetExtras, link_key,
};
use crate::netlink::route::RouteSocket;

const TABLE: NftTable = NftTable::Netdev;
const CHAIN: &str = "ingress";

/// The fate of all frames of a link on the shortcut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Way {
    Pass,
    Drop,
}

/// A link whose frames all go one way, by the numbers of its ports.
pub(super) type PlainLink = (Way, (usize, usize));

impl Way {
    const ALL: [Self; 2] = [Self::Pass, Self::Drop];

    /// The set of the links that go this way now.
    fn links(self) -> &'static str {
        match self {
            Self::Pass => "open",
            Self::Drop => "cut",
        }
    }

    /// The set that counts their frames.
    fn counters(self) -> &'static str {
        match self {
            Self::Pass => "passed",
            Self::Drop => "dropped",
        }
    }

    /// Holds for a frame of a link that goes this way, and counts it.
    fn look_up(self, rule: &mut NftRule<'_>) {
        rule.look_up(self.links(), REGISTER);
        rule.look_up(self.counters(), REGISTER);
    }
}

/// The filter in front of the ports.
#[derive(Debug)]
pub(crate) struct Shortcut {
    filter: Nftables,
    route: RouteSocket,
    /// The clients' cable first.
    cables: Vec<Cable>,
    is_installed: bool,
    /// The links that take the shortcut.
    taken: Vec<PlainLink>,
}

impl Shortcut {
    /// Prepares a shortcut in the network namespace of the calling thread. It passes nothing on yet.
    pub(crate) fn new(cables: &[Cable]) -> io::Result<Self> {
        Ok(Self {
            filter: Nftables::open()?,
            route: RouteSocket::open()?,
            cables: cables.to_vec(),
            is_installed: false,
            taken: Vec::new(),
        })
    }

    /// Installs the filter with no link, unless it is there. `Err` if the kernel has no such filters.
    ///
    /// A new interface loses frames until it has its queue. Older kernels take up to a second for that, so a later call installs it.
    pub(super) fn install(&mut self) -> io::Result<()> {
        if self.is_installed {
            return Ok(());
        }
        for cable in &self.cables {
            if !self.route.can_send(cable.index)? {
                return Ok(());
            }
        }
        let ports = 0..self.cables.len();
        let links: Vec<LinkKey> = ports
            .clone()
            .flat_map(|from| ports.clone().map(move |to| (from, to)))
            .map(|link| self.key(link))
            .collect();
        let mut batch = NftBatch::new(TABLE);
        batch.add_table();
        for (way, number) in Way::ALL.into_iter().zip([1, 3]) {
            batch.add_set(way.links(), number, size_of::<LinkKey>() as u32, SetExtras::Keys);
            batch.add_set(way.counters(), number + 1, size_of::<LinkKey>() as u32, SetExtras::Counters);
            batch.add_keys(way.counters(), &links);
        }
        batch.add_ingress_chain(CHAIN, ports.map(cable_name));
        self.add_rules(&mut batch);
        self.filter.commit(batch)?;
        self.is_installed = true;
        Ok(())
    }

    /// Takes over these links too.
    pub(super) fn open(&mut self, links: &[PlainLink]) -> io::Result<()> {
        if self.is_installed {
            let new = without(links, &self.taken);
            self.change(&new, NftBatch::add_keys)?;
            self.taken.extend(new);
        }
        Ok(())
    }

    /// Gives up all links but these.
    pub(super) fn keep_only(&mut self, links: &[PlainLink]) -> io::Result<()> {
        self.change(&without(&self.taken, links), NftBatch::remove_keys)?;
        self.taken.retain(|link| links.contains(link));
        Ok(())
    }

    /// How many frames of a link have gone this way.
    pub(super) fn frames(&mut self, (way, link): PlainLink) -> io::Result<u64> {
        if !self.is_installed || link.0.max(link.1) >= self.cables.len() {
            return Ok(0);
        }
        self.filter.lookups(TABLE, way.counters(), &self.key(link))
    }

    /// Changes the sets of these links, at one instant.
    fn change(&mut self, links: &[PlainLink], how: fn(&mut NftBatch, &str, &[LinkKey])) -> io::Result<()> {
        if links.is_empty() {
            return Ok(());
        }
        let mut batch = NftBatch::new(TABLE);
        for way in Way::ALL {
            let keys = links.iter().filter(|link| link.0 == way).map(|link| self.key(link.1));
            how(&mut batch, way.links(), &keys.collect::<Vec<_>>());
        }
        self.filter.commit(batch)
    }

    fn key(&self, (from, to): (usize, usize)) -> LinkKey {
        link_key(self.cables[from].index, self.cables[to].index)
    }

    fn add_rules(&self, batch: &mut NftBatch) {
        batch.add_rule(CHAIN, |rule| {
            rule.load(FRAME_PROTOCOL, REGISTER);
            rule.compare(REGISTER, NftComparison::IsNot, &(libc::ETH_P_IP as u16).to_be_bytes());
            rule.decide(NftVerdict::Drop);
        });
        let clients = self.cables[0].index;
        for to in &self.cables {
            batch.add_rule(CHAIN, |rule| {
                load_link(rule, to);
                if to.index == clients {
                    rule.load_header(DESTINATION, REGISTER);
                } else {
                    rule.compare(REGISTER, NftComparison::Is, &clients.to_ne_bytes());
                    rule.load_header(SOURCE, REGISTER);
                }
                rule.compare(REGISTER, NftComparison::Is, &CONTROL.octets());
                rule.forward(REGISTER + 1);
            });
            batch.add_rule(CHAIN, |rule| {
                load_link(rule, to);
                Way::Pass.look_up(rule);
                rule.forward(REGISTER + 1);
            });
        }
        for to in &self.cables {
            batch.add_rule(CHAIN, |rule| {
                load_link(rule, to);
                Way::Drop.look_up(rule);
                rule.decide(NftVerdict::Drop);
            });
        }
    }
}

fn without(links: &[PlainLink], others: &[PlainLink]) -> Vec<PlainLink> {
    links.iter().copied().filter(|link| !others.contains(link)).collect()
}

/// Holds for a frame to this host, and loads the key of its link.
fn load_link(rule: &mut NftRule<'_>, to: &Cable) {
    rule.load_receiver(REGISTER);
    rule.compare(REGISTER, NftComparison::Is, &to.mac);
    rule.load(FRAME_IN, REGISTER);
    rule.load_value(&to.index.to_ne_bytes(), REGISTER + 1);
}
