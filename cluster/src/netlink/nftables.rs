//! As much of nf_tables as the network of a run needs: sets of keys, rules that look frames up in them, counters.
//!
//! Invariant: a batch is carried out as a whole, at one instant, or not at all. Only the namespace between the hosts and
//! that of the clients get a table: no table of the host, or of a node, is ever named here.
//! Reference: linux/netfilter/nf_tables.h, linux/netfilter/nfnetlink.h; nft(8) for what the objects mean.

use std::io;

use super::Socket;
use super::message::{self, NetlinkRequest};

const NAME: &str = "raftcheck";
/// `struct nfgenmsg` for the frame of a batch: the number of the subsystem, the high byte first.
const SUBSYSTEM: [u8; 4] = [0, 0, 0, libc::NFNL_SUBSYS_NFTABLES as u8];

// Attributes of linux/netfilter/nf_tables.h, which libc lacks.
const TABLE_NAME: u16 = 1;
const CHAIN_TABLE: u16 = 1;
const CHAIN_NAME: u16 = 3;
const CHAIN_HOOK: u16 = 4;
const CHAIN_POLICY: u16 = 5;
const CHAIN_TYPE: u16 = 7;
const HOOK_NUMBER: u16 = 1;
const HOOK_PRIORITY: u16 = 2;
const HOOK_DEVICES: u16 = 4;
const DEVICE_NAME: u16 = 1;
const FORWARD_REGISTER: u16 = 1;
const SET_TABLE: u16 = 1;
const SET_NAME: u16 = 2;
const SET_FLAGS: u16 = 3;
const SET_KEY_LENGTH: u16 = 5;
const SET_ID: u16 = 10;
const SET_EXPRESSION: u16 = 17;
const ELEMENTS_TABLE: u16 = 1;
const ELEMENTS_SET: u16 = 2;
const ELEMENTS: u16 = 3;
const ELEMENT_KEY: u16 = 1;
const ELEMENT_EXPRESSION: u16 = 7;
const RULE_TABLE: u16 = 1;
const RULE_CHAIN: u16 = 2;
const RULE_EXPRESSIONS: u16 = 4;
const LIST_ELEMENT: u16 = 1;
const EXPRESSION_NAME: u16 = 1;
const EXPRESSION_DATA: u16 = 2;
const DATA_VALUE: u16 = 1;
const DATA_VERDICT: u16 = 2;
const VERDICT_CODE: u16 = 1;
const META_REGISTER: u16 = 1;
const META_KEY: u16 = 2;
const PAYLOAD_REGISTER: u16 = 1;
const PAYLOAD_BASE: u16 = 2;
const PAYLOAD_OFFSET: u16 = 3;
const PAYLOAD_LENGTH: u16 = 4;
const COMPARE_REGISTER: u16 = 1;
const COMPARE_HOW: u16 = 2;
const COMPARE_WITH: u16 = 3;
const LOOKUP_SET: u16 = 1;
const LOOKUP_REGISTER: u16 = 2;
const IMMEDIATE_REGISTER: u16 = 1;
const IMMEDIATE_DATA: u16 = 2;
const COUNTER_PACKETS: u16 = 2;
const NAT_TYPE: u16 = 1;
const NAT_FAMILY: u16 = 2;
const NAT_ADDRESS_REGISTER: u16 = 3;

/// `NF_BR_FORWARD` of linux/netfilter_bridge.h.
const FORWARD_HOOK: u32 = 2;
/// How many keys one message carries: the length of an attribute has 16 bits.
const KEYS_PER_MESSAGE: usize = 1000;

/// A 32-bit register; the one after it has the next number.
pub(crate) const REGISTER: u32 = libc::NFT_REG32_00 as u32;
/// The index of the interface that a frame came in by, four bytes in the host's order.
pub(crate) const FRAME_IN: u32 = libc::NFT_META_IIF as u32;
/// The index of the interface that a frame is to leave by.
pub(crate) const FRAME_OUT: u32 = libc::NFT_META_OIF as u32;
/// A frame's EtherType, the high byte first.
pub(crate) const FRAME_PROTOCOL: u32 = libc::NFT_META_PROTOCOL as u32;

/// The offsets of the addresses in the header of IPv4.
pub(crate) const SOURCE: u32 = 12;
pub(crate) const DESTINATION: u32 = 16;

/// A link as a filter names it: the interfaces by which a frame comes in and leaves.
pub(crate) type LinkKey = [u8; 8];

/// The key of the link between two interfaces.
pub(crate) fn link_key(from: u32, to: u32) -> LinkKey {
    let mut key = [0; 8];
    key[..4].copy_from_slice(&from.to_ne_bytes());
    key[4..].copy_from_slice(&to.to_ne_bytes());
    key
}

/// The table of a run, by its family.
#[derive(Clone, Copy, Debug)]
#[repr(u8)]
pub(crate) enum NftTable {
    /// The table that sees the frames of a bridge.
    Bridge = libc::NFPROTO_BRIDGE as u8,
    /// The table that sees the frames of single interfaces.
    Netdev = libc::NFPROTO_NETDEV as u8,
    /// The table that sees the IPv4 packets of a host.
    Ip = libc::NFPROTO_IPV4 as u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NftVerdict {
    Accept,
    Drop,
}

/// Whether a register has to hold a value, or anything else.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NftComparison {
    Is,
    IsNot,
}

/// The data that a set keeps in addition to its keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SetExtras {
    Keys,
    /// For each key how often it was looked up.
    Counters,
}

/// A connection with the packet filter of the network namespace of the thread that opened it.
#[derive(Debug)]
pub(crate) struct Nftables(Socket);

impl Nftables {
    pub(crate) fn open() -> io::Result<Self> {
        Socket::open(libc::NETLINK_NETFILTER).map(Self)
    }

    /// Carries a batch out. When it returns `Ok`, the kernel decides by the new state.
    pub(crate) fn commit(&mut self, batch: NftBatch) -> io::Result<()> {
        self.0.ask_all(batch.requests())
    }

    /// Whether a key is in a set.
    pub(crate) fn has(&mut self, table: NftTable, set: &str, key: &[u8]) -> io::Result<bool> {
        match self.0.query(element(table, set, key)) {
            Ok(_) => Ok(true),
            Err(error) if error.raw_os_error() == Some(libc::ENOENT) => Ok(false),
            Err(error) => Err(error),
        }
    }

    /// How often a key of a set that keeps counters was looked up.
    pub(crate) fn lookups(&mut self, table: NftTable, set: &str, key: &[u8]) -> io::Result<u64> {
        let answer = self.0.query(element(table, set, key))?;
        let path = [ELEMENTS, LIST_ELEMENT, ELEMENT_EXPRESSION, EXPRESSION_DATA, COUNTER_PACKETS];
        answer
            .get(SUBSYSTEM.len()..)
            .and_then(|attributes| message::at(attributes, &path))
            .and_then(|packets| packets.try_into().ok())
            .map(u64::from_be_bytes)
            .ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, "an element of a set has no counter"))
    }
}

fn message(table: NftTable, kind: i32, flags: i32) -> NetlinkRequest {
    let kind = (libc::NFNL_SUBSYS_NFTABLES << 8) | kind;
    NetlinkRequest::new(kind as u16, flags, &[table as u8, 0, 0, 0])
}

fn frame(kind: i32) -> NetlinkRequest {
    NetlinkRequest::new(kind as u16, 0, &SUBSYSTEM)
}

/// The question for one element.
fn element(table: NftTable, set: &str, key: &[u8]) -> NetlinkRequest {
    let mut request = message(table, libc::NFT_MSG_GETSETELEM, 0);
    name_elements(&mut request, set, &[key]);
    request
}

fn name_elements<K: AsRef<[u8]>>(request: &mut NetlinkRequest, set: &str, keys: &[K]) {
    request.text(ELEMENTS_TABLE, NAME);
    request.text(ELEMENTS_SET, set);
    if keys.is_empty() {
        return;
    }
    request.nest(ELEMENTS, |list| {
        for key in keys {
            list.nest(LIST_ELEMENT, |element| {
                element.nest(ELEMENT_KEY, |data| data.attribute(DATA_VALUE, key.as_ref()));
            });
        }
    });
}

/// Changes that take effect together, to one table.
#[derive(Debug)]
pub(crate) struct NftBatch {
    table: NftTable,
    requests: Vec<NetlinkRequest>,
}

impl NftBatch {
    pub(crate) fn new(table: NftTable) -> Self {
        Self { table, requests: Vec::new() }
    }

    fn requests(mut self) -> Vec<NetlinkRequest> {
        // The end of a batch is answered by new kernels only, its last change by all of them, after all is in force.
        let last = self.requests.pop().map(NetlinkRequest::acknowledged);
        let begin = std::iter::once(frame(libc::NFNL_MSG_BATCH_BEGIN));
        let changes = self.requests.into_iter().chain(last);
        begin.chain(changes).chain([frame(libc::NFNL_MSG_BATCH_END)]).collect()
    }

    /// Makes the table, which must not be there.
    pub(crate) fn add_table(&mut self) {
        let mut request = message(self.table, libc::NFT_MSG_NEWTABLE, libc::NLM_F_CREATE | libc::NLM_F_EXCL);
        request.text(TABLE_NAME, NAME);
        self.requests.push(request);
    }

    /// Makes a chain that decides about the frames which a bridge passes from one port to another. What no rule of it
    /// decides, `policy` does.
    pub(crate) fn add_forward_chain(&mut self, name: &str, policy: NftVerdict) {
        self.add_chain(name, "filter", policy, |hook| hook.number(HOOK_NUMBER, FORWARD_HOOK));
    }

    /// Makes a chain that sees the frames which arrive at these interfaces, before any protocol does.
    pub(crate) fn add_ingress_chain(&mut self, name: &str, interfaces: impl Iterator<Item = String>) {
        self.add_chain(name, "filter", NftVerdict::Accept, |hook| {
            hook.number(HOOK_NUMBER, libc::NF_NETDEV_INGRESS as u32);
            hook.nest(HOOK_DEVICES, |list| interfaces.for_each(|name| list.text(DEVICE_NAME, &name)));
        });
    }

    /// Makes a chain that may translate the destination of each connection that the host opens.
    pub(crate) fn add_output_nat_chain(&mut self, name: &str) {
        self.add_chain(name, "nat", NftVerdict::Accept, |hook| {
            hook.number(HOOK_NUMBER, libc::NF_INET_LOCAL_OUT as u32);
        });
    }

    fn add_chain(
        &mut self,
        name: &str,
        kind: &str,
        policy: NftVerdict,
        place: impl FnOnce(&mut NetlinkRequest),
    ) {
        let mut request = message(self.table, libc::NFT_MSG_NEWCHAIN, libc::NLM_F_CREATE | libc::NLM_F_EXCL);
        request.text(CHAIN_TABLE, NAME);
        request.text(CHAIN_NAME, name);
        request.nest(CHAIN_HOOK, |hook| {
            place(hook);
            hook.number(HOOK_PRIORITY, 0);
        });
        request.number(CHAIN_POLICY, policy.code());
        request.text(CHAIN_TYPE, kind);
        self.requests.push(request);
    }

    /// Makes a set of keys of this many bytes. `number` differs from that of the other sets of the batch.
    pub(crate) fn add_set(&mut self, name: &str, number: u32, key_bytes: u32, keeps: SetExtras) {
        let mut request = message(self.table, libc::NFT_MSG_NEWSET, libc::NLM_F_CREATE | libc::NLM_F_EXCL);
        request.text(SET_TABLE, NAME);
        request.text(SET_NAME, name);
        request.number(SET_FLAGS, 0);
        request.number(SET_KEY_LENGTH, key_bytes);
        request.number(SET_ID, number);
        if keeps == SetExtras::Counters {
            request.nest(SET_EXPRESSION, |counter| {
                counter.text(EXPRESSION_NAME, "counter");
                counter.nest(EXPRESSION_DATA, |_| {});
            });
        }
        self.requests.push(request);
    }

    /// Takes all keys out of a set.
    pub(crate) fn clear(&mut self, set: &str) {
        let mut request = message(self.table, libc::NFT_MSG_DELSETELEM, 0);
        name_elements::<[u8; 0]>(&mut request, set, &[]);
        self.requests.push(request);
    }

    /// Puts keys into a set.
    pub(crate) fn add_keys<K: AsRef<[u8]>>(&mut self, set: &str, keys: &[K]) {
        self.change_keys(libc::NFT_MSG_NEWSETELEM, libc::NLM_F_CREATE, set, keys);
    }

    /// Takes keys out of a set, which must have them.
    pub(crate) fn remove_keys<K: AsRef<[u8]>>(&mut self, set: &str, keys: &[K]) {
        self.change_keys(libc::NFT_MSG_DELSETELEM, 0, set, keys);
    }

    fn change_keys<K: AsRef<[u8]>>(&mut self, kind: i32, flags: i32, set: &str, keys: &[K]) {
        for some in keys.chunks(KEYS_PER_MESSAGE) {
            let mut request = message(self.table, kind, flags);
            name_elements(&mut request, set, some);
            self.requests.push(request);
        }
    }

    /// Removes all rules of a chain.
    pub(crate) fn clear_chain(&mut self, chain: &str) {
        let mut request = message(self.table, libc::NFT_MSG_DELRULE, 0);
        request.text(RULE_TABLE, NAME);
        request.text(RULE_CHAIN, chain);
        self.requests.push(request);
    }

    /// Adds a rule at the end of a chain. The first of its expressions that does not hold ends it.
    pub(crate) fn add_rule(&mut self, chain: &str, fill: impl FnOnce(&mut NftRule<'_>)) {
        let mut request = message(self.table, libc::NFT_MSG_NEWRULE, libc::NLM_F_CREATE | libc::NLM_F_APPEND);
        request.text(RULE_TABLE, NAME);
        request.text(RULE_CHAIN, chain);
        request.nest(RULE_EXPRESSIONS, |list| fill(&mut NftRule(list)));
        self.requests.push(request);
    }
}

impl NftVerdict {
    fn code(self) -> u32 {
        match self {
            NftVerdict::Drop => libc::NF_DROP as u32,
            NftVerdict::Accept => libc::NF_ACCEPT as u32,
        }
    }
}

/// The expressions of a rule, in their order.
pub(crate) struct NftRule<'a>(&'a mut NetlinkRequest);

impl NftRule<'_> {
    fn expression(&mut self, name: &str, fill: impl FnOnce(&mut NetlinkRequest)) {
        self.0.nest(LIST_ELEMENT, |expression| {
            expression.text(EXPRESSION_NAME, name);
            expression.nest(EXPRESSION_DATA, fill);
        });
    }

    /// Loads what the kernel knows about the frame.
    pub(crate) fn load(&mut self, what: u32, register: u32) {
        self.expression("meta", |data| {
            data.number(META_KEY, what);
            data.number(META_REGISTER, register);
        });
    }

    /// Loads four bytes of the network header, from this offset on.
    pub(crate) fn load_header(&mut self, offset: u32, register: u32) {
        self.load_bytes(libc::NFT_PAYLOAD_NETWORK_HEADER, offset, 4, register);
    }

    /// Loads the Ethernet address of the receiver into this register and the next one.
    pub(crate) fn load_receiver(&mut self, register: u32) {
        self.load_bytes(libc::NFT_PAYLOAD_LL_HEADER, 0, 6, register);
    }

    /// Loads a constant.
    pub(crate) fn load_value(&mut self, bytes: &[u8], register: u32) {
        self.expression("immediate", |data| {
            data.number(IMMEDIATE_REGISTER, register);
            data.nest(IMMEDIATE_DATA, |value| value.attribute(DATA_VALUE, bytes));
        });
    }

    /// Sends the connection to the IPv4 address in the register instead.
    pub(crate) fn translate_destination(&mut self, register: u32) {
        self.expression("nat", |data| {
            data.number(NAT_TYPE, libc::NFT_NAT_DNAT as u32);
            data.number(NAT_FAMILY, libc::NFPROTO_IPV4 as u32);
            data.number(NAT_ADDRESS_REGISTER, register);
        });
    }

    /// Sends the frame out through the interface whose index is in the register.
    pub(crate) fn forward(&mut self, register: u32) {
        self.expression("fwd", |data| data.number(FORWARD_REGISTER, register));
    }

    fn load_bytes(&mut self, header: i32, offset: u32, length: u32, register: u32) {
        self.expression("payload", |data| {
            data.number(PAYLOAD_REGISTER, register);
            data.number(PAYLOAD_BASE, header as u32);
            data.number(PAYLOAD_OFFSET, offset);
            data.number(PAYLOAD_LENGTH, length);
        });
    }

    /// Holds if the register compares so with these bytes.
    pub(crate) fn compare(&mut self, register: u32, how: NftComparison, with: &[u8]) {
        let how = match how {
            NftComparison::Is => libc::NFT_CMP_EQ,
            NftComparison::IsNot => libc::NFT_CMP_NEQ,
        };
        self.expression("cmp", |data| {
            data.number(COMPARE_REGISTER, register);
            data.number(COMPARE_HOW, how as u32);
            data.nest(COMPARE_WITH, |value| value.attribute(DATA_VALUE, with));
        });
    }

    /// Holds if what begins at this register is in the set, and counts it there if the set keeps counters.
    pub(crate) fn look_up(&mut self, set: &str, register: u32) {
        self.expression("lookup", |data| {
            data.text(LOOKUP_SET, set);
            data.number(LOOKUP_REGISTER, register);
        });
    }

    pub(crate) fn decide(&mut self, verdict: NftVerdict) {
        self.expression("immediate", |data| {
            data.number(IMMEDIATE_REGISTER, libc::NFT_REG_VERDICT as u32);
            data.nest(IMMEDIATE_DATA, |value| {
                value.nest(DATA_VERDICT, |value| value.number(VERDICT_CODE, verdict.code()));
            });
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_change_of_a_batch_is_the_one_that_is_answered() {
        let mut batch = NftBatch::new(NftTable::Bridge);
        batch.clear("s");
        batch.add_keys("s", &vec![[7; 8]; KEYS_PER_MESSAGE + 1]);
        let requests = batch.requests();
        let flags = |request: &NetlinkRequest| {
            let bytes = request.clone().numbered(1).to_vec();
            i32::from(u16::from_ne_bytes([bytes[6], bytes[7]])) & libc::NLM_F_ACK
        };
        let answered: Vec<bool> = requests.iter().map(|request| flags(request) > 0).collect();
        assert_eq!(answered, [false, false, false, true, false], "begin, clear, keys, keys, end");
    }
}
