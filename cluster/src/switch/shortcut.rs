//! The way around the switch's thread: the kernel itself passes on the frames of links that nothing disturbs.
//!
//! Invariant: each frame takes exactly one way. The filter sees it first, and a port only gets the frames that the filter leaves.
//! The open links change at one instant. In the language of nft(8), with two rules for each host:
//!
//! ```text
//! table netdev raftcheck {
//!   set open   { }                         # in . out: the links that take the shortcut
//!   set passed { counter; }                # in . out: every link
//!   chain ingress {
//!     type filter hook ingress devices = { p0, p1, ... } priority 0; policy accept;
//!     ether daddr HOST iif p0 ip saddr CONTROL fwd to PORT       # to a node
//!     ether daddr HOST ip daddr CONTROL fwd to PORT              # to the clients
//!     ether daddr HOST iif . PORT @open iif . PORT @passed fwd to PORT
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
const OPEN: &str = "open";
const PASSED: &str = "passed";

/// The filter in front of the ports.
#[derive(Debug)]
pub(crate) struct Shortcut {
    filter: Nftables,
    route: RouteSocket,
    /// The clients' cable first.
    cables: Vec<Cable>,
    is_installed: bool,
    /// The open links, by the numbers of their ports.
    open: Vec<(usize, usize)>,
}

impl Shortcut {
    /// Prepares one in the network namespace of the calling thread. It passes nothing on yet.
    pub(crate) fn new(cables: &[Cable]) -> io::Result<Self> {
        Ok(Self {
            filter: Nftables::open()?,
            route: RouteSocket::open()?,
            cables: cables.to_vec(),
            is_installed: false,
            open: Vec::new(),
        })
    }

    /// Installs the filter with no open link, unless it is there. `Err` if the kernel has no such filters.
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
        let mut batch = NftBatch::of(TABLE);
        batch.add_table();
        batch.add_set(OPEN, 1, size_of::<LinkKey>() as u32, SetExtras::Keys);
        batch.add_set(PASSED, 2, size_of::<LinkKey>() as u32, SetExtras::Counters);
        batch.add_keys(PASSED, &links);
        batch.add_ingress_chain(CHAIN, ports.map(cable_name));
        self.add_rules(&mut batch);
        self.filter.commit(batch)?;
        self.is_installed = true;
        Ok(())
    }

    /// Opens these links too.
    pub(super) fn open(&mut self, links: &[(usize, usize)]) -> io::Result<()> {
        let new: Vec<_> = links.iter().copied().filter(|link| !self.open.contains(link)).collect();
        if !self.is_installed || new.is_empty() {
            return Ok(());
        }
        let mut batch = NftBatch::of(TABLE);
        batch.add_keys(OPEN, &new.iter().map(|link| self.key(*link)).collect::<Vec<_>>());
        self.filter.commit(batch)?;
        self.open.extend(new);
        Ok(())
    }

    /// Closes all links but these.
    pub(super) fn keep_only(&mut self, links: &[(usize, usize)]) -> io::Result<()> {
        let old: Vec<LinkKey> =
            self.open.iter().filter(|link| !links.contains(link)).map(|link| self.key(*link)).collect();
        if old.is_empty() {
            return Ok(());
        }
        let mut batch = NftBatch::of(TABLE);
        batch.remove_keys(OPEN, &old);
        self.filter.commit(batch)?;
        self.open.retain(|link| links.contains(link));
        Ok(())
    }

    /// How many frames of a link have come this way.
    pub(super) fn passed(&mut self, link: (usize, usize)) -> io::Result<u64> {
        if !self.is_installed || link.0.max(link.1) >= self.cables.len() {
            return Ok(0);
        }
        self.filter.lookups(TABLE, PASSED, &self.key(link))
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
                rule.look_up(OPEN, REGISTER);
                rule.look_up(PASSED, REGISTER);
                rule.forward(REGISTER + 1);
            });
        }
    }
}

/// Holds for a frame to this host, and loads the key of its link.
fn load_link(rule: &mut NftRule<'_>, to: &Cable) {
    rule.load_receiver(REGISTER);
    rule.compare(REGISTER, NftComparison::Is, &to.mac);
    rule.load(FRAME_IN, REGISTER);
    rule.load_value(&to.index.to_ne_bytes(), REGISTER + 1);
}
