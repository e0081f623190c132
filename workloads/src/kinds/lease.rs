//! `lease`: clients write keys with a TTL, renew some of them, and watch the others expire.
//!
//! ```yaml
//! workload: { kind: lease, ttl: 2s, renewed: 2 }
//! ```
//!
//! Each lease has a new key, and only the client that was granted it renews it, as in an application. If renewals came through all
//! nodes, they would also reach a deposed leader and hide its mistakes. A client gives a lease up after some TTLs, and reads its key
//! until that is gone. The newest expired keys are read again now and then, and after the healing, because a restart or a failover may
//! bring them back. Deliberately absent: revoking a lease, and several keys under one lease.

use std::collections::{BTreeMap, VecDeque};

use vocabulary::lease::{self, GRANT, Lease, RENEW};
use vocabulary::params::{Param, Params, Setting, SettingType};
use vocabulary::{Key, Op, Outcome, ProcessId, Reply, Value};

use super::{AfterRestore, WorkloadKind};
use crate::draw::{Draws, FunctionMix};
use crate::settings;
use crate::step::{Context, Step, Workload};
use crate::values::UniqueValues;

pub(super) const KIND: WorkloadKind = WorkloadKind {
    name: "lease",
    summary: "clients write keys with a TTL, renew some of them, and watch the others expire",
    sees: "calls like `grant-lease lease-17003 [17003, 2]` and `renew-lease lease-17003 [17003, 2]`, where 2 is the TTL in seconds",
    example: "workload: { kind: lease, ttl: 2s, renewed: 2 }\n",
    settings: &[
        Setting {
            name: "ttl",
            kind: SettingType::Duration,
            default: Some("2s"),
            doc: "The time to live of each lease, in whole seconds.",
        },
        Setting {
            name: RENEWED,
            kind: SettingType::Count { min: 0, max: 100 },
            default: Some("2"),
            doc: "How many leases each client keeps renewing. With 0, the store needs no `renew-lease`.",
        },
        settings::mix(&WORDS, "{ grant-lease: 1, read: 3 }"),
    ],
    functions: |params| match params.0.get(RENEWED) {
        Some(Param::Count(0)) => vec![GRANT, "read"],
        _ => vec![GRANT, RENEW, "read"],
    },
    model: "lease",
    checks: &["lease-expiry"],
    optional_checks: &[],
    after_restore: AfterRestore::ShowsLittle,
    build,
};

const RENEWED: &str = "renewed";
const WORDS: [&str; 2] = [GRANT, "read"];
/// With this many renewals in a TTL, a lease survives some that fail.
const RENEWALS_PER_TTL: u32 = 5;
/// A client keeps a lease for one to this many TTLs.
const HELD_TTLS_MAX: u32 = 10;
/// One in this many reads is of an expired key.
const REREAD_EVERY: u32 = 5;
/// How many of its expired keys a client keeps reading, and how many of those get a final read.
const EXPIRED_MAX: usize = 8;
const FINAL_READS: usize = 2;

fn build(params: &Params, clients: usize, seed: u64) -> Result<Box<dyn Workload>, String> {
    let ttl_seconds = lease::whole_seconds(settings::duration(params, "ttl")?)?;
    let values = UniqueValues::new(clients)?;
    let mix = FunctionMix::new(&WORDS, settings::weights(params, "mix")?)?;
    Ok(Box::new(Leases {
        draws: Draws::new(seed, clients, 1, mix),
        values,
        ttl_seconds,
        renewed_max: settings::count(params, RENEWED)? as usize,
        granted: vec![Vec::new(); clients],
        expired: vec![VecDeque::new(); clients],
        has_just_renewed: vec![false; clients],
        open: BTreeMap::new(),
    }))
}

struct Leases {
    draws: Draws,
    values: UniqueValues,
    ttl_seconds: u32,
    renewed_max: usize,
    /// For each client, the leases that it has not seen expire.
    granted: Vec<Vec<Granted>>,
    /// For each client, the last leases that its reads have found gone, the newest first.
    expired: Vec<VecDeque<Lease>>,
    /// For each client, whether its last call was a renewal.
    has_just_renewed: Vec<bool>,
    /// The client and the time of each open call.
    open: BTreeMap<ProcessId, Context>,
}

#[derive(Clone)]
struct Granted {
    lease: Lease,
    /// When the grant or the last renewal was sent.
    sent_ns: u64,
    renewals_left: u32,
}

impl Granted {
    fn is_due(&self, now_ns: u64) -> bool {
        self.renewals_left > 0
            && now_ns.saturating_sub(self.sent_ns) >= self.lease.ttl_ns() / u64::from(RENEWALS_PER_TTL)
    }
}

impl Leases {
    /// A renewal of a client, if one is due. None follows another, because under a quiet load there would be no other calls.
    /// A client that cannot keep all its leases then keeps the freshest one.
    fn renewal(&mut self, cx: &Context) -> Option<Op> {
        if std::mem::take(&mut self.has_just_renewed[cx.client]) {
            return None;
        }
        let due = self.granted[cx.client].iter_mut().filter(|granted| granted.is_due(cx.now_ns));
        let granted = due.max_by_key(|granted| granted.sent_ns)?;
        self.has_just_renewed[cx.client] = true;
        granted.sent_ns = cx.now_ns;
        granted.renewals_left -= 1;
        Some(granted.lease.renew())
    }

    fn grant_or_read(&mut self, cx: &Context) -> Op {
        let draw = self.draws.next(cx.client);
        let granted = &mut self.granted[cx.client];
        let expired = &self.expired[cx.client];
        let (is_read, pick) = (WORDS[draw.function] != GRANT, (draw.pick / REREAD_EVERY) as usize);
        if is_read && draw.pick.is_multiple_of(REREAD_EVERY) && !expired.is_empty() {
            return expired[pick % expired.len()].read();
        }
        if is_read && !granted.is_empty() {
            return granted[pick % granted.len()].lease.read();
        }
        let value = self.values.fresh(cx.client);
        let lease = Lease { key: Key::new(format!("lease-{value}")), value, ttl_seconds: self.ttl_seconds };
        let is_renewed = granted.iter().filter(|other| other.renewals_left > 0).count() < self.renewed_max;
        let renewals_left = if is_renewed { RENEWALS_PER_TTL * (1 + draw.pick % HELD_TTLS_MAX) } else { 0 };
        let grant = lease.grant();
        granted.push(Granted { lease, sent_ns: cx.now_ns, renewals_left });
        grant
    }
}

impl Workload for Leases {
    fn next(&mut self, cx: &Context) -> Step {
        self.open.insert(cx.process, *cx);
        Step::Call(self.renewal(cx).unwrap_or_else(|| self.grant_or_read(cx)))
    }

    fn follow_up(&self, update: &Op, _: &Reply) -> Option<Op> {
        Lease::of(update).map(|lease| if self.renewed_max > 0 { lease.renew() } else { lease.read() })
    }

    fn completed(&mut self, process: ProcessId, op: &Op, outcome: &Outcome) {
        let Some(cx) = self.open.remove(&process) else { return };
        let all = &mut self.granted[cx.client];
        let Some(at) = all.iter().position(|granted| granted.lease.key == *op.key()) else { return };
        let granted = &mut all[at];
        let is_over = match outcome {
            Outcome::Failed(_) | Outcome::Unknown(_) => op.name() == GRANT,
            // A key that is missing too early is read again, because the read may have been stale.
            Outcome::Ok(Reply::Value(Value::Nil)) => {
                cx.now_ns.saturating_sub(granted.sent_ns) >= granted.lease.ttl_ns()
            }
            Outcome::Ok(reply) => *reply == lease::expired(),
        };
        if is_over {
            let lease = all.swap_remove(at).lease;
            if op.is_read() {
                self.expired[cx.client].push_front(lease);
                self.expired[cx.client].truncate(EXPIRED_MAX);
            }
        }
    }

    fn final_reads(&mut self) -> Vec<Op> {
        self.expired.iter().flat_map(|leases| leases.iter().take(FINAL_READS)).map(Lease::read).collect()
    }
}

#[cfg(test)]
mod tests {
    use vocabulary::lease::SECOND_NS;

    use super::*;
    use crate::testing;

    /// The calls of one client in 60 s, with their times, at a correct store.
    fn calls(params: &Params) -> Vec<(u64, Op)> {
        let mut workload = build(params, 1, 7).unwrap();
        let mut deadlines: BTreeMap<Key, u64> = BTreeMap::new();
        let call = |now_ns: u64| {
            let Step::Call(op) = workload.next(&Context { client: 0, process: ProcessId(0), now_ns }) else {
                panic!("a client of leases never waits")
            };
            let is_alive = deadlines.get(op.key()).is_some_and(|deadline| now_ns < *deadline);
            assert!(is_alive || op.name() != RENEW, "{op:?} comes too late");
            let reply = match Lease::of(&op) {
                Some(lease) => {
                    deadlines.insert(lease.key.clone(), now_ns + lease.ttl_ns());
                    Reply::Done
                }
                None => Reply::Value(if is_alive { Value::Int(1) } else { Value::Nil }),
            };
            workload.completed(ProcessId(0), &op, &Outcome::Ok(reply));
            (now_ns, op)
        };
        (0..1200).map(|turn| turn * SECOND_NS / 20).map(call).collect()
    }

    #[test]
    fn a_slow_client_still_grants_and_reads() {
        let mut workload = build(&testing::defaults(&KIND), 1, 7).unwrap();
        let calls = Vec::from_iter((0..60).map(|second| {
            match workload.next(&Context { client: 0, process: ProcessId(0), now_ns: second * SECOND_NS }) {
                Step::Call(op) => op,
                other => panic!("{other:?}"),
            }
        }));
        let count = |name| calls.iter().filter(|op| op.name() == name).count();
        assert!(
            count(RENEW) <= 30 && [GRANT, RENEW, "read"].into_iter().all(|name| count(name) >= 5),
            "{calls:?}"
        );
    }

    #[test]
    fn some_leases_are_renewed_for_many_ttls_and_the_others_are_read_after_theirs() {
        let calls = calls(&testing::defaults(&KIND));
        let granted_at = |key: &Key| calls.iter().find(|(_, op)| op.key() == key).unwrap().0;
        let oldest = |name: &str| {
            let named = calls.iter().filter(|(_, op)| op.name() == name);
            named.map(|(at, op)| at - granted_at(op.key())).max().unwrap()
        };
        assert!(oldest(RENEW) > 10 * SECOND_NS);
        assert!(oldest("read") > oldest(RENEW));
    }

    #[test]
    fn without_renewals_none_is_called() {
        let mut params = testing::defaults(&KIND);
        params.0.insert(RENEWED.to_owned(), Param::Count(0));
        assert_eq!((KIND.functions)(&params), [GRANT, "read"]);
        assert!(calls(&params).iter().all(|(_, op)| op.name() != RENEW));
    }

    #[test]
    fn a_ttl_is_whole_seconds() {
        for ttl_ns in [0, SECOND_NS / 2, 3 * SECOND_NS / 2, u64::MAX] {
            let mut params = testing::defaults(&KIND);
            params.0.insert("ttl".to_owned(), Param::Duration(ttl_ns));
            assert!(build(&params, 1, 1).is_err(), "{ttl_ns}");
        }
    }
}
