//! `lease-expiry`: a lease lives for its TTL after each acknowledged renewal, and expires once nobody renews it.
//!
//! ```yaml
//! checks: [{ lease-expiry: { expiry-delay: 10s } }]
//! ```
//!
//! *Early expiry.* A TTL counts from the moment at which the grant or the renewal was sent, and a lease is gone only when the answer
//! that says so has arrived. So slow calls, pauses and unknown outcomes can hide a violation, and never make one. A store may
//! round a deadline by its `resolution`, so a TTL that is no longer than that promises nothing by itself. But rounded deadlines lie a
//! whole resolution apart, so two such leases that end early one after the other, within less than that time, are a violation too.
//!
//! *No expiry.* Stores restart every TTL when the leader changes, and cannot remove a key while they cannot write. So a lease is overdue
//! only after a calm period: no fault, no new leader, no unknown outcome, and a steady flow of acknowledged grants. Each renewal of
//! unknown outcome may arrive at any later time, and so makes the period longer.
//!
//! *Return.* A key that a read has found expired stays gone. `returns` tells that from a stale read.
//!
//! A TTL is a promise by the clocks of the nodes. By default, nothing is judged once a fault has moved one of them.

mod returns;

use std::collections::BTreeMap;
use std::ops::Range;

use vocabulary::lease::{self, GRANT, Lease, RENEW};

use self::returns::Returns;
use super::by_key::{answer, is_set, precedes};
use super::{Applies, Harm, PropertyInput, PropertyKind, Run};
use crate::history::{Key, Operation, Reply, Value};
use crate::linearizability::evidence;
use crate::params::{Param, Params, Setting, SettingType};
use crate::sort;
use crate::verdict::{Budget, Cause, Coverage, LeaseViolation, Summary, Verdict, ViolationKind};

pub(super) const KIND: PropertyKind = PropertyKind {
    name: super::names::LEASE_EXPIRY,
    summary: "A lease that is renewed in time never expires, and one that is not renewed does.",
    example: "checks: [lease-expiry]",
    settings: &[
        Setting {
            name: "expiry-delay",
            kind: SettingType::Duration,
            default: Some("3s"),
            doc: "How long a healthy store may keep a lease beyond twice its TTL.",
        },
        Setting {
            name: "resolution",
            kind: SettingType::Duration,
            default: Some("1s"),
            doc: "By how much the store may round a TTL. The store file decides the default.",
        },
        Setting {
            name: "clock-faults",
            kind: SettingType::Word(&["excuse", "judge"]),
            default: Some("excuse"),
            doc: "With `judge`, a lease must not expire early even if a fault has moved a clock.",
        },
    ],
    needs: PropertyInput::History,
    shows: Harm::WrongAnswer,
    applies: Applies::WithItsWorkload,
    judge,
};

/// The verdict, and a sentence for each promise that the run could not test.
#[derive(Clone, Debug)]
pub struct LeaseJudgement {
    pub verdict: Verdict,
    pub unchecked: Vec<String>,
}

fn judge(run: &Run<'_>, params: &Params, budget: &Budget<'_>) -> Verdict {
    judge_leases(run, params, budget).verdict
}

/// Judges the leases of a run, and tells what it could not test.
pub fn judge_leases(run: &Run<'_>, params: &Params, budget: &Budget<'_>) -> LeaseJudgement {
    let decided = |verdict| LeaseJudgement { verdict, unchecked: Vec::new() };
    let duration = |setting, usual_ns| match params.0.get(setting) {
        Some(Param::Duration(ns)) => *ns,
        _ => usual_ns,
    };
    let expiry_delay_ns = duration("expiry-delay", lease::USUAL_EXPIRY_DELAY_NS);
    let resolution_ns = duration("resolution", lease::USUAL_RESOLUTION_NS);
    let clocks_right_until = run.disturbances.first_clock_fault.unwrap_or(u64::MAX);
    let judged_until = if is_set(params, "clock-faults", "judge") { u64::MAX } else { clocks_right_until };
    let calm = calm_periods(run);
    let mut tally = Tally::default();
    let mut returns = Returns::new(run);
    for calls in LeaseCalls::all(run) {
        let calls = match calls {
            Ok(calls) => calls,
            Err(key) => {
                tally.rewritten.get_or_insert(key);
                continue;
            }
        };
        if (budget.expired)() {
            return decided(Verdict::Inconclusive(Cause::Time {
                reached: format!("key {}", calls.lease.key),
            }));
        }
        let early = calls.early_expiry(judged_until, resolution_ns).map(|early| early.violation(None));
        if let Some(violated) = early.or_else(|| calls.overdue(&calm, expiry_delay_ns, resolution_ns)) {
            return decided(violated);
        }
        tally.add(&calls, judged_until, resolution_ns);
        returns.add(&calls, resolution_ns);
    }
    if let Some(violated) = tally.expiry_between_ticks(resolution_ns).or_else(|| returns.violation()) {
        return decided(violated);
    }
    if !tally.too_short.is_empty() {
        // A pass would also be that of a store whose keys vanish at once.
        let reason = format!(
            "a TTL may be off by {}, so leases this short may expire at once, and some did expire early. Give the workload a longer `ttl`, \
             or state a finer `ttl-resolution` under `limits` in the store file",
            seconds(resolution_ns)
        );
        return decided(Verdict::Inconclusive(Cause::Evidence { reason }));
    }
    let mut unchecked = Vec::from_iter(returns.doubt());
    if judged_until < u64::MAX {
        unchecked.push(
            "not checked: leases from the first clock fault on, because a TTL relies on the clocks. To judge them anyway, give \
             `lease-expiry` the setting `clock-faults: judge`"
                .to_owned(),
        );
    }
    if let Some(key) = &tally.rewritten {
        unchecked.push(format!(
            "not checked: leases whose key was written more than once, such as {key}. Give each lease a key of its own"
        ));
    }
    if tally.expired == 0 {
        unchecked.push(
            "not checked: whether a lease that nobody renews expires. None was seen to, and none was left alone in a calm cluster \
             for long enough to demand it. A cluster counts as calm only while it grants a lease in each half of a TTL"
                .to_owned(),
        );
    }
    let remark = format!("{} renewed, {} seen to expire", tally.renewed, tally.expired);
    let coverage = Coverage::new(tally.examined, "leases");
    LeaseJudgement { verdict: Verdict::Holds(coverage.with_remarks([remark])), unchecked }
}

/// The leases about which the store has said anything after their grant.
#[derive(Default)]
struct Tally<'h> {
    examined: u64,
    renewed: u64,
    expired: u64,
    /// The leases that were gone before their TTL, which was too short to promise anything.
    too_short: Vec<EarlyExpiry<'h>>,
    /// The first key that was left out, because it was written more than once.
    rewritten: Option<Key>,
}

impl<'h> Tally<'h> {
    fn add(&mut self, calls: &LeaseCalls<'h>, judged_until: u64, resolution_ns: u64) {
        let answered =
            || calls.later.iter().filter(|call| answered_at(call).is_some_and(|at| at < judged_until));
        self.examined += u64::from(answered().next().is_some());
        self.renewed += u64::from(answered().any(is_renewal));
        self.expired += u64::from(answered().any(finds_it_gone));
        if calls.lease.ttl_ns() <= resolution_ns {
            self.too_short.extend(calls.early_expiry(judged_until, 0));
        }
    }

    /// Rounding ends a lease at a tick of the store's clock, which lies between its promise and the answer that it is gone. Nodes may
    /// tick at different times, so only the calls of one node are compared.
    fn expiry_between_ticks(&mut self, resolution_ns: u64) -> Option<Verdict> {
        let tick_ns = lease::shortest_life_ns(resolution_ns, 0);
        crate::sort::by_key(&mut self.too_short, |early| early.promise.invoked.time);
        self.too_short.iter().enumerate().find_map(|(at, first)| {
            let next_tick = first.promise.invoked.time.saturating_add(tick_ns);
            let mut later = self.too_short[at..].iter().take_while(|second| second.promise.invoked.time < next_tick);
            let second = later.find(|second| {
                let nodes = [first.gone.node, second.promise.node, second.gone.node];
                first.gone_at < second.promise.invoked.time
                    && second.gone_at < next_tick
                    && nodes.iter().all(|node| *node == first.promise.node)
            })?;
            let span = seconds(second.gone_at - first.promise.invoked.time);
            Some(second.violation(Some(format!(
                "Rounding does not explain that, because {} had ended early just before, and both did so within {span}",
                first.lease.key
            ))))
        })
    }
}

/// A lease that was gone before its time.
struct EarlyExpiry<'h> {
    lease: Lease,
    grant: Operation<'h>,
    /// The last grant or renewal, and the call that found the lease gone.
    promise: Operation<'h>,
    gone: Operation<'h>,
    gone_at: u64,
}

impl EarlyExpiry<'_> {
    fn violation(&self, addition: Option<String>) -> Verdict {
        let summary = format!(
            "{} expired early: {} only {} after {} had been sent and then acknowledged, but the TTL is {} s",
            self.lease.key,
            if self.gone.op.is_read() { "a read found no key" } else { "a renewal found no lease" },
            seconds(self.gone_at.saturating_sub(self.promise.invoked.time)),
            if is_renewal(&self.promise) { "its last renewal" } else { "its grant" },
            self.lease.ttl_seconds
        );
        let summary = Summary::from(summary).then_all(addition);
        violated(LeaseViolation::ExpiredEarly, summary, [&self.grant, &self.promise, &self.gone])
    }
}

/// The calls of a lease whose grant was acknowledged.
struct LeaseCalls<'h> {
    lease: Lease,
    grant: Operation<'h>,
    /// The reads and renewals, in the order of their invocations.
    later: Vec<Operation<'h>>,
}

impl<'h> LeaseCalls<'h> {
    /// The acknowledged leases. `Err` has the key of one that cannot be judged, because it is granted twice or other functions change it.
    fn all(run: &Run<'h>) -> impl Iterator<Item = Result<Self, Key>> {
        let mut keys: BTreeMap<&Key, Vec<Operation<'h>>> = BTreeMap::new();
        for call in run.history.operations().filter(|call| !call.failed()) {
            keys.entry(call.op.key()).or_default().push(call);
        }
        keys.into_values().filter_map(|mut calls| {
            let at =
                calls.iter().position(|call| call.op.name() == GRANT && call.acknowledged().is_some())?;
            let later = calls.split_off(at + 1);
            let grant = calls.pop()?;
            let lease = Lease::of(grant.op)?;
            let is_plain = calls.iter().all(|earlier| earlier.op.is_read())
                && later.iter().all(|call| call.op.is_read() || *call.op == lease.renew());
            Some(if is_plain { Ok(Self { lease, grant, later }) } else { Err(lease.key) })
        })
    }

    fn early_expiry(&self, judged_until: u64, resolution_ns: u64) -> Option<EarlyExpiry<'h>> {
        let life_ns = lease::shortest_life_ns(self.lease.ttl_ns(), resolution_ns);
        let last_sighting = self.later.iter().rfind(|call| finds_the_key(call));
        self.later.iter().filter(|call| finds_it_gone(call)).find_map(|gone| {
            // The read was stale if a later one finds the key. That is a matter for other checks.
            if gone.op.is_read() && last_sighting.is_some_and(|seen| seen.invoked.index > gone.invoked.index)
            {
                return None;
            }
            let gone_at = answered_at(gone).filter(|at| *at < judged_until)?;
            let renewals = self.later.iter().rev().filter(|call| is_renewal(call));
            let promise = renewals.chain([&self.grant]).find(|promise| precedes(promise, gone))?;
            let age_ns = gone_at.saturating_sub(promise.invoked.time);
            (age_ns < life_ns).then(|| EarlyExpiry {
                lease: self.lease.clone(),
                grant: self.grant,
                promise: *promise,
                gone: *gone,
                gone_at,
            })
        })
    }

    fn overdue(&self, calm: &[Range<u64>], expiry_delay_ns: u64, resolution_ns: u64) -> Option<Verdict> {
        let ttl_ns = self.lease.ttl_ns();
        let life_ns =
            lease::longest_life_ns(ttl_ns, expiry_delay_ns).max(ttl_ns.saturating_add(resolution_ns));
        self.later.iter().filter(|call| finds_the_key(call)).find_map(|seen| {
            let seen_at = seen.acknowledged()?;
            let renewals = || {
                self.later.iter().filter(move |call| !call.op.is_read() && call.invoked.index < seen_at.index)
            };
            let answered = renewals().filter(|call| call.reply().is_some());
            let last = answered.max_by_key(|call| answered_at(call)).unwrap_or(&self.grant);
            let period = calm.get(calm.partition_point(|period| period.end <= seen.invoked.time))?;
            let calm_ns = seen.invoked.time.checked_sub(period.start.max(answered_at(last)?))?;
            let unknown = renewals().filter(|call| call.reply().is_none()).count() as u64;
            (calm_ns > life_ns.saturating_mul(1 + unknown)).then(|| {
                let summary = Summary::from(format!(
                    "{} did not expire: its TTL is {} s, and a read still found it after {} without a renewal, a fault or a \
                     new leader",
                    self.lease.key,
                    self.lease.ttl_seconds,
                    seconds(calm_ns)
                )).then("If the store removes keys that late by design, state `expiry-delay`");
                violated(LeaseViolation::DidNotExpire, summary, [&self.grant, last, seen])
            })
        })
    }
}

fn violated(violation: LeaseViolation, summary: Summary, proof: [&Operation<'_>; 3]) -> Verdict {
    let found = super::evidence::counterexample(summary, proof.map(evidence).into());
    Verdict::Violated(found.of_kind(ViolationKind::Lease { violation }))
}

fn answered_at(call: &Operation<'_>) -> Option<u64> {
    Some(call.acknowledged()?.time)
}

/// Whether it is a renewal that succeeded.
fn is_renewal(call: &Operation<'_>) -> bool {
    call.op.name() == RENEW && call.reply() == Some(&Reply::Done)
}

fn finds_the_key(call: &Operation<'_>) -> bool {
    call.op.is_read() && answer(call).is_some_and(|value| *value != Value::Nil)
}

fn finds_it_gone(call: &Operation<'_>) -> bool {
    if call.op.is_read() {
        answer(call) == Some(&Value::Nil)
    } else {
        call.reply() == Some(&lease::expired())
    }
}

fn seconds(ns: u64) -> String {
    format!("{:.2} s", ns as f64 / 1e9)
}

/// The periods in which the store is known to have been healthy, in the order of time. Each lies between two acknowledged grants, and
/// has one in every half of a TTL.
fn calm_periods(run: &Run<'_>) -> Vec<Range<u64>> {
    let mut troubled = run.disturbances.periods.clone();
    troubled.extend(run.disturbances.first_clock_fault.map(|start| start..u64::MAX));
    let mut grants = Vec::new();
    for call in run.history.operations() {
        match (call.settled(), call.completed) {
            (None, Some(given_up)) => troubled.push(call.invoked.time..given_up.time),
            _ if call.op.name() == GRANT => grants.extend(answered_at(&call).zip(Lease::of(call.op))),
            _ => {}
        }
    }
    sort::by_number(&mut grants, |(at, _)| *at);
    sort::by_number(&mut troubled, |period| period.start);
    let mut troubled = troubled.into_iter().peekable();
    let mut troubled_until = 0;
    let mut calm: Vec<Range<u64>> = Vec::new();
    for ((from, lease), (to, _)) in grants.iter().zip(grants.iter().skip(1)) {
        while let Some(period) = troubled.next_if(|period| period.start <= *to) {
            troubled_until = troubled_until.max(period.end);
        }
        if troubled_until > *from || to - from > lease.ttl_ns() / 2 {
            continue;
        }
        match calm.last_mut() {
            Some(last) if last.end == *from => last.end = *to,
            _ => calm.push(*from..*to),
        }
    }
    calm
}

#[cfg(test)]
mod tests;
