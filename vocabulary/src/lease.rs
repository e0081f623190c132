//! The calls of leases. A lease is a key that expires unless somebody renews it within its TTL.
//!
//! Both calls have the argument `[value, ttl]`. The value is a unique number, so a store can use it as the id of the lease. The TTL is
//! in whole seconds, which every store can express.

use crate::op::{Key, Op, Reply};
use crate::value::Value;

/// Writes a key that expires.
pub const GRANT: &str = "grant-lease";
/// Restarts the TTL of a key, or answers [`expired`].
pub const RENEW: &str = "renew-lease";

pub const SECOND_NS: u64 = 1_000_000_000;
/// The TTL for a store that does not ask for a longer one. With its default timers, etcd grants no less.
pub const USUAL_TTL_NS: u64 = 2 * SECOND_NS;
/// How long a store may take to remove an expired key, unless it states another time.
pub const USUAL_EXPIRY_DELAY_NS: u64 = 3 * SECOND_NS;
/// By how much a TTL may be off, unless the store is known to be more exact. A store that gets whole seconds may also count in them.
pub const USUAL_RESOLUTION_NS: u64 = SECOND_NS;
/// The clock of a store may run fast by one in this many parts.
const DRIFT_PARTS: u64 = 10;

/// A key with its value and its TTL.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lease {
    pub key: Key,
    pub value: Value,
    pub ttl_seconds: u32,
}

impl Lease {
    /// The lease that a call grants or renews.
    pub fn of(op: &Op) -> Option<Self> {
        let Op::Other { key, argument: Value::List(parts), .. } = op else { return None };
        let (GRANT | RENEW, [value, Value::Int(ttl)]) = (op.name(), &parts[..]) else { return None };
        Some(Self { key: key.clone(), value: value.clone(), ttl_seconds: (*ttl).try_into().ok()? })
    }

    pub fn ttl_ns(&self) -> u64 {
        u64::from(self.ttl_seconds) * SECOND_NS
    }

    pub fn grant(&self) -> Op {
        self.call(GRANT)
    }

    pub fn renew(&self) -> Op {
        self.call(RENEW)
    }

    pub fn read(&self) -> Op {
        Op::Read { key: self.key.clone() }
    }

    fn call(&self, function: &str) -> Op {
        let argument = Value::List(vec![self.value.clone(), Value::Int(self.ttl_seconds.into())]);
        Op::Other { key: self.key.clone(), function: function.into(), argument }
    }
}

/// The setting `ttl` in seconds.
pub fn whole_seconds(ttl_ns: u64) -> Result<u32, &'static str> {
    match u32::try_from(ttl_ns / SECOND_NS) {
        Ok(seconds @ 1..) if ttl_ns.is_multiple_of(SECOND_NS) => Ok(seconds),
        _ => Err("`ttl` must be a whole number of seconds, from 1s to 136 years"),
    }
}

/// The answer to a renewal of a lease that the store does not have.
pub fn expired() -> Reply {
    Reply::Value(Value::Text("expired".into()))
}

/// How long a store must keep a lease, if it rounds its deadlines to this resolution.
pub fn shortest_life_ns(ttl_ns: u64, resolution_ns: u64) -> u64 {
    let rounded_ns = ttl_ns.saturating_sub(resolution_ns);
    rounded_ns - rounded_ns / DRIFT_PARTS
}

/// How long a healthy store may keep a lease that nobody renews. Some stores, such as Consul, double the TTL.
pub fn longest_life_ns(ttl_ns: u64, expiry_delay_ns: u64) -> u64 {
    ttl_ns.saturating_mul(2).saturating_add(expiry_delay_ns)
}
