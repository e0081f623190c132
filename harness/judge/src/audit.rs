//! The check `audit`: every replica has the keys that were written once, and none of those that were deleted. The replicas of
//! one log also agree on the keys whose outcome is unknown, and on their members.
//!
//! Invariant: a replica counts as audited only if its own state has answered for every key of the sample. All others are named.

mod damage;
mod members;
mod missing_members;
pub mod rules;

use std::collections::{BTreeMap, BTreeSet};

use checker::history::{Op, Operation, Recording, visible};
use checker::verdict::{Actor, Coverage, Evidence, Summary, Verdict, counted};
use rundir::Nanos;
use rundir::audit::{
    AuditRecord, Change, DigestRound, Dispute, Found, Gap, KeyRead, ReadMethod, Reading, key_name,
    second_value_of, value_of,
};
use rundir::layout::RunDir;
use rundir::plan::Plan;
use serde::{Deserialize, Serialize};
use stores::ids::list;
use stores::system::NodeId;
use suite::AUDIT;

pub use self::damage::ReplicaDamage;
pub(super) use self::members::exits_of_new_member;
use self::rules::{Answers, LastingError, Proof};
use super::evidence::RecordedRun;
use super::judged::Check;
use super::{Item, Omission, expected, undecided, violated};

/// The most characters of a digest in a message.
const DIGEST_LENGTH_MAX: usize = 40;
/// The end of a violation that a store with anti-entropy could show too.
const MUST_AGREE: &str =
    "The last call for that key has an unknown outcome, but the replicas of one log must agree on it";
const REPAIR_HINT: &str = "If the store repairs such a replica in the background, state the time for that as `catch-up` in the store file";
const LAG_LIMIT_OVER: &str =
    "That has lasted longer than the store file allows with `catch-up` or `converges`";

/// What the audit of a run has covered.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct AuditCoverage {
    /// The keys whose final state is known, the deleted ones among them, and those that were read.
    pub keys: u64,
    pub deleted: u64,
    pub keys_read: u64,
    /// The keys that were known before the first fault.
    pub keys_at_start: u64,
    /// How many runs had left the files that this one started from. 0 for a new cluster.
    pub earlier_runs: u64,
    /// If the violation may have been in those files already: the classes of the faults of those runs, each with its phrase.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub earlier_faults: BTreeMap<String, String>,
    pub audited: BTreeMap<NodeId, ReadMethod>,
    pub unaudited: BTreeMap<NodeId, Gap>,
    /// How many replicas have listed their members after one was removed for good. It is 0 if their lists decide nothing.
    #[serde(skip_serializing_if = "is_zero")]
    pub member_lists: u64,
    /// Whether a restore has kept the audit from comparing the lists of members.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub skips_members: bool,
    /// The keys whose write or delete has an unknown outcome, and that were compared between replicas.
    #[serde(skip_serializing_if = "is_zero")]
    pub unknown_keys: u64,
    /// The keys whose write or delete has an unknown outcome, and on which two replicas disagree.
    #[serde(skip_serializing_if = "is_zero")]
    pub disputed_keys: u64,
    /// The times of the hits of crash points at which a loss of the newest write would not have been seen.
    pub blind_hits: Vec<Nanos>,
}

/// The part of the audit that is about the members, among what was not checked.
const MEMBERSHIP: &str = "membership";

fn is_zero(count: &u64) -> bool {
    *count == 0
}

/// The audit's part of a verdict.
#[derive(Default)]
pub(super) struct JudgedAudit {
    pub(super) check: Option<Check>,
    pub(super) coverage: Option<AuditCoverage>,
    pub(super) unchecked: Vec<Omission>,
}

/// Why the audit compares no lists of members in a run with a restore.
pub const WHY_NO_MEMBER_LISTS: &str =
    "a restore may bring back the members of its backup, or those of the first start";

pub(super) fn judge(plan: &Plan, dir: &RunDir, recorded: &RecordedRun) -> JudgedAudit {
    let Some(run) = &recorded.record else { return JudgedAudit::default() };
    // A run that was cut off, or did not recover, says so. That explains why nothing was read.
    if plan.suite.audit.is_none() || !recorded.is_whole() || !run.has_recovered() {
        return JudgedAudit::default();
    }
    let check = |verdict| Check::new(AUDIT, expected(AUDIT, &plan.suite), verdict);
    let record = match AuditRecord::read(dir.path()) {
        Ok(record) => record,
        Err(error) => {
            let verdict = undecided(format!("the audit did not come to its end: {error}"));
            return JudgedAudit { check: Some(check(verdict)), ..JudgedAudit::default() };
        }
    };
    let hits: Vec<Nanos> = run.strikes.iter().map(|hit| hit.at).collect();
    let skips_members = plan.suite.system.facts().has_membership && !recorded.restores.is_empty();
    let coverage = AuditCoverage { skips_members, ..coverage(&record, &hits, &recorded.history) };
    let mut unchecked = remarks(&coverage);
    let doubt = match &record.removal {
        Some(removal) => members::doubt(removal),
        None if skips_members => {
            Some(format!("not checked: the lists of members, because {WHY_NO_MEMBER_LISTS}"))
        }
        None => members::unproven_removal(plan, recorded),
    };
    unchecked.extend(unchecked_parts(&record));
    let doubts = doubt.into_iter().chain(missing_members::doubt(&record.members));
    unchecked.extend(doubts.map(|why| Omission::unjudged(Item::Check(MEMBERSHIP.to_owned()), why)));
    let check = match verdict(&record) {
        Ok(verdict) => Some(check(verdict)),
        Err(why) if plan.demands.may_lack_audit || plan.demands.is_kept_suite => {
            let why = format!("not checked: `{AUDIT}`, because {why}");
            unchecked.push(Omission::unjudged(Item::Check(AUDIT.to_owned()), why));
            None
        }
        Err(why) => Some(check(undecided(why.to_owned()))),
    };
    JudgedAudit { check, coverage: Some(coverage), unchecked }
}

/// `Err` says why there is nothing to judge.
fn verdict(record: &AuditRecord) -> Result<Verdict, &'static str> {
    if let Some((reading, error)) = rules::first_error(record) {
        return Ok(wrong_replica(record, reading, error));
    }
    if let Some(round) = rules::lasting_digest_difference(record) {
        return Ok(different_digests(record, round));
    }
    if let Some(wrong) = record.removal.as_ref().and_then(members::violation) {
        return Ok(wrong);
    }
    if let Some(wrong) = missing_members::violation(&record.members) {
        return Ok(wrong);
    }
    // No violation is proven. A pass also needs enough replicas that have answered rightly.
    if rules::do_most_replicas_lag(record) {
        return Err(
            "most replicas lack acknowledged writes, and may have lost them or only lag. Give them more time with \
                    `within` under `audit`, or limit the lag with `catch-up` in the store file",
        );
    }
    if rules::lacks_promised_answers(record) {
        return Err("a replica did not answer for all keys within the time of `catch-up` or `converges`");
    }
    let settled = record.readings.iter().filter(|reading| Answers::new(record, reading).are_right());
    let right_reads = settled.flat_map(|reading| &reading.reads).filter(|read| record.is_right(read));
    match right_reads.count() as u64 {
        0 if record.keys.is_empty() => Err("the store acknowledged none of its writes"),
        0 => Err("no replica answered its reads, or caught up in time"),
        examined => {
            let lost = (record.lost_in_crashes > 0).then(|| {
                let updates = checker::verdict::counted(record.lost_in_crashes, "acknowledged updates");
                format!("no replica has {updates}, which a crash may have destroyed")
            });
            Ok(Verdict::Holds(Coverage::new(examined, "reads of replicas").with_remarks(lost)))
        }
    }
}

fn wrong_replica(record: &AuditRecord, reading: &Reading, error: LastingError<'_>) -> Verdict {
    let LastingError { key: known, first, last, proof } = error;
    let (name, value) = (key_name(last.key), value_of(last.key));
    let who = reading.replica.map_or_else(|| Actor::other("a replica"), |replica| Actor::node(replica.node));
    let when = if known.is_inherited() { " in an earlier run" } else { "" };
    let dispute = record.unknown_outcomes.disputes.get(&last.key);
    // The summary says what is wrong, how much of the replica is, and why that is no lag.
    let wrong = match (&last.found, dispute) {
        (_, Some(Dispute { reference, read, .. })) => {
            format!("{who} has {} in the key {name}, and {reference} has {}", answer(last), answer(read))
        }
        (Found::Nothing, None) => {
            let lacks = if is_lost_everywhere(record, last.key) { "has lost" } else { "lacks" };
            format!("{who} {lacks} the key {name}, whose write was acknowledged{when}")
        }
        (Found::ItsValue | Found::SecondValue, None) => {
            format!("{who} still has the key {name}, whose delete was acknowledged{when}")
        }
        (Found::Other(other), None) => {
            format!("{who} has {} in the key {name}, which nobody wrote there", visible(other))
        }
    };
    let how = reading.replica.map(|replica| format!(" {}", replica.method.text())).unwrap_or_default();
    let read: BTreeSet<u64> =
        reading.reads.iter().filter(|read| read.end <= reading.first_pass_end).map(|read| read.key).collect();
    let is_local = reading.replica.is_some_and(|replica| replica.method == ReadMethod::LocalRead);
    let may_be_repaired = is_local && matches!(proof, Proof::Neighbours(_) | Proof::Rewrite(_));
    let (subject, differed) =
        if dispute.is_some() { (who.to_string(), "differed") } else { ("It".to_owned(), "was wrong") };
    let summary = Summary::from(wrong)
        .then_all(dispute.map(|_| MUST_AGREE))
        .then(format!(
            "{subject} was read{how} after the healing, and {differed} for {} of {}",
            Answers::new(record, reading).unconfirmed(),
            counted(read.len() as u64, "keys"),
        ))
        .then(why_no_lag(proof))
        .then_all(may_be_repaired.then_some(REPAIR_HINT));
    // The evidence is the update, the first and the last wrong read, and the read that rules out a lag.
    let outcome = match dispute {
        Some(_) => ", outcome unknown".to_owned(),
        None => known.node.map(|node| format!(", acknowledged by {node}")).unwrap_or_default(),
    };
    let what = match dispute.map_or(known.change, |dispute| dispute.change) {
        Change::Write => format!("write {name} = {value}{outcome}{when}"),
        Change::Delete => format!("delete {name}{outcome}{when}"),
    };
    let change = Evidence::period(known.start, Some(known.end), Actor::other("the audit"), what);
    let of_read = |read: &KeyRead| Evidence {
        start: read.start,
        end: Some(read.end),
        actor: who.clone(),
        call: None,
        what: format!("read {name} -> {}", answer(read)),
    };
    let mut evidence = vec![change, of_read(first), of_read(last)];
    if let Some(dispute) = dispute {
        evidence.push(Evidence { actor: Actor::node(dispute.reference), ..of_read(&dispute.read) });
    }
    if let Proof::Rewrite(shown) = proof {
        evidence.push(of_read(shown));
    }
    evidence.sort_by_key(|line| line.start);
    violated(summary, evidence)
}

fn answer(read: &KeyRead) -> String {
    match &read.found {
        Found::Nothing => "nil".to_owned(),
        Found::ItsValue => value_of(read.key).to_string(),
        Found::SecondValue => second_value_of(read.key).to_string(),
        Found::Other(other) => visible(other).into_owned(),
    }
}

/// Whether every node that clients call has answered for a key, and no read has shown it.
fn is_lost_everywhere(record: &AuditRecord, key: u64) -> bool {
    let asked = record.readings.iter().filter(|reading| reading.reads.iter().any(|read| read.key == key));
    let asked: BTreeSet<NodeId> = asked.filter_map(|reading| Some(reading.replica?.node)).collect();
    let uncalled = record.gaps.values().filter(|gap| matches!(gap, Gap::NotCalled | Gap::Proxy)).count();
    let mut reads =
        record.readings.iter().flat_map(|reading| reading.reads.iter().chain(&reading.ordinary_reads));
    asked.len() + uncalled >= usize::from(record.nodes)
        && !reads.any(|read| read.key == key && record.is_right(read))
}

fn why_no_lag(proof: Proof<'_>) -> String {
    let again = "That is no lag: it gave this answer again";
    match proof {
        Proof::LagLimit => LAG_LIMIT_OVER.to_owned(),
        Proof::Repeated => format!("{again} seconds later"),
        Proof::NewerKeys(count) => format!("{again} after it had shown {count} newer writes"),
        Proof::Neighbours(count) => {
            format!(
                "{again} after it had shown {count} newer writes, also of the keys right next to this one"
            )
        }
        Proof::Rewrite(_) => {
            format!("{again} seconds later, but then showed a new write of the same key at once")
        }
    }
}

fn different_digests(record: &AuditRecord, round: &DigestRound) -> Verdict {
    let evidence = round.digests.iter().map(|(node, digest)| Evidence {
        start: round.start,
        end: Some(round.end),
        actor: Actor::node(node),
        call: None,
        what: format!("digest -> {}", visible(&digest[..digest.floor_char_boundary(DIGEST_LENGTH_MAX)])),
    });
    let why = match record.writes_in_digests {
        _ if record.is_lag_limited => LAG_LIMIT_OVER.to_owned(),
        0 => "That is no lag: each digest changed with each of two further writes, and then stayed the same"
            .to_owned(),
        count => format!(
            "Each digest changed with each of {count} further writes all over the key space, and then stayed the same. `digest` \
             promises that replicas become equal by themselves. If only reads repair a replica, or one of many shards may lag, \
             state `local-read` instead. {REPAIR_HINT}"
        ),
    };
    violated(
        Summary::from("the replicas have different digests after the healing").then(why),
        evidence.collect(),
    )
}

fn coverage(record: &AuditRecord, hits: &[Nanos], history: &Recording) -> AuditCoverage {
    let mut audited = BTreeMap::new();
    let is_conclusive =
        |reading: &Reading| !reading.reads.is_empty() && Answers::new(record, reading).are_right();
    let mut unaudited = record.gaps.clone();
    unaudited.retain(|_, gap| *gap != Gap::Proxy);
    if let Some(round) = record.digests.last().filter(|round| round.agrees()) {
        // Equal replicas may all be wrong, so one of them must have been read.
        if record.readings.iter().any(is_conclusive) {
            audited.extend(round.digests.keys().map(|node| (*node, ReadMethod::Digest)));
        } else {
            unaudited.extend(round.digests.keys().map(|node| (*node, Gap::NoAnswer)));
        }
    }
    let different_round = rules::lasting_digest_difference(record);
    if let Some(round) = different_round {
        audited.extend(round.digests.keys().map(|node| (*node, ReadMethod::Digest)));
    }
    // The method by which a replica was read replaces its digest, and a gap overrides both.
    for replica in record.readings.iter().filter_map(|reading| reading.replica) {
        audited.insert(replica.node, replica.method);
    }
    audited.retain(|node, _| !unaudited.contains_key(node));
    let reads = record.readings.iter().flat_map(|reading| &reading.reads);
    let read: BTreeMap<u64, Nanos> =
        reads.filter_map(|read| Some((read.key, record.keys.get(&read.key)?.end))).collect();
    let newest_read = |hit: Nanos| read.values().copied().filter(|end| *end <= hit).max().unwrap_or(0);
    let may_be_old_damage = match rules::first_error(record) {
        Some((_, error)) => error.key.is_inherited(),
        // A digest names no key, so it does not show when the damage was done.
        None => different_round.is_some(),
    };
    let member_lists = match &record.removal {
        Some(removal) if members::doubt(removal).is_none() => removal.lists.len() as u64,
        _ => 0,
    };
    AuditCoverage {
        keys: record.keys.len() as u64,
        deleted: record.keys.values().filter(|known| known.change == Change::Delete).count() as u64,
        keys_read: read.len() as u64,
        keys_at_start: record.keys_at_start,
        earlier_runs: record.earlier_runs,
        earlier_faults: if may_be_old_damage { record.earlier_faults.clone() } else { BTreeMap::new() },
        audited,
        unaudited,
        member_lists,
        skips_members: false,
        disputed_keys: record.unknown_outcomes.disputes.len() as u64,
        unknown_keys: record.unknown_outcomes.compared,
        blind_hits: hits.iter().copied().filter(|hit| hides_loss(history, newest_read(*hit), *hit)).collect(),
    }
}

/// Whether the newest write before a crash was one of the workload, and was overwritten before anybody read it. `audited` is the
/// time of the newest write before the crash that the audit has read.
fn hides_loss(history: &Recording, audited: Nanos, crash: Nanos) -> bool {
    let overwrites =
        |call: &Operation<'_>| matches!(call.op, Op::Write { .. } | Op::Cas { .. } | Op::Delete { .. });
    let writes =
        history.operations().filter(overwrites).filter_map(|call| Some((call.acknowledged()?.time, call)));
    let newest = writes.filter(|(at, _)| (audited..=crash).contains(at)).max_by_key(|(at, _)| *at);
    let Some((_, newest)) = newest else { return false };
    let mut later = history.operations().skip(history.since(crash));
    let next = later.find(|call| call.op.key() == newest.op.key() && !call.failed());
    // The answer to a compare-and-set depends on the value too.
    !next.is_some_and(|call| matches!(call.op, Op::Read { .. } | Op::Cas { .. }) && call.reply().is_some())
}

fn remarks(coverage: &AuditCoverage) -> Vec<Omission> {
    let unaudited = coverage.unaudited.iter().filter(|(_, gap)| **gap != Gap::AfterViolation);
    unaudited
        .map(|(node, gap)| {
            Omission::unjudged(
                Item::Replica(*node),
                format!("not checked: the replica on {node}, because {}", gap.text()),
            )
        })
        .collect()
}

fn unchecked_parts(record: &AuditRecord) -> impl Iterator<Item = Omission> {
    let mut reasons = Vec::new();
    if let Some(why) = &record.digest_failure {
        reasons.push(format!("not checked: the digests of the replicas, because {}", visible(why)));
    }
    let undecided = Vec::from_iter(record.unknown_outcomes.undecided.iter().copied());
    if !undecided.is_empty() && !rules::has_violation(record) {
        reasons.push(format!(
            "not checked: whether the replicas agree on the writes and deletes of unknown outcome. The answers of {} are \
             missing, or differ in a way that a lag may explain",
            list(&undecided)
        ));
    }
    reasons.into_iter().map(|why| Omission::unjudged(Item::PartOfCheck(AUDIT.to_owned()), why))
}

#[cfg(test)]
mod tests {
    use checker::history::{Key, Outcome, ProcessId, Recorder, Reply, Value};
    use rundir::audit::{KnownKey, Replica};

    use super::*;

    /// The write of `k` at 10, and this call at 30.
    fn history(next: Op) -> Recording {
        let mut recorder = Recorder::default();
        for (at, op) in [(10, Op::Write { key: Key::new("k"), value: Value::Int(1) }), (30, next)] {
            let reply = if op.is_read() { Reply::Value(Value::Int(1)) } else { Reply::Done };
            recorder.invoke(at, ProcessId(0), None, op).unwrap();
            recorder.complete(at, ProcessId(0), None, Outcome::Ok(reply)).unwrap();
        }
        recorder.finish()
    }

    #[test]
    fn a_crash_is_blind_if_the_newest_write_before_it_is_overwritten_unread() {
        let overwritten = history(Op::Write { key: Key::new("k"), value: Value::Int(2) });
        assert!(hides_loss(&overwritten, 5, 20));
        assert!(!hides_loss(&overwritten, 15, 20), "the audit has written a newer key");
        assert!(!hides_loss(&overwritten, 0, 9), "nothing could be lost");
        assert!(!hides_loss(&history(Op::Read { key: Key::new("k") }), 5, 20));
    }

    #[test]
    fn a_lagging_replica_is_neither_a_violation_nor_audited() {
        let reading = |node, found| Reading {
            replica: Some(Replica { node: NodeId(node), method: ReadMethod::LocalRead }),
            first_pass_end: 9,
            reads: vec![KeyRead { key: 0, start: 5, end: 6, found }],
            ..Reading::default()
        };
        let mut record = AuditRecord {
            keys: [(0, KnownKey { change: Change::Write, start: 1, end: 2, node: None })].into(),
            readings: vec![reading(2, Found::Nothing)],
            gaps: [(NodeId(2), Gap::Lags)].into(),
            ..AuditRecord::new(2)
        };
        assert!(verdict(&record).is_err());
        record.readings.push(reading(1, Found::ItsValue));
        assert!(matches!(verdict(&record), Ok(Verdict::Holds(Coverage { examined: 1, .. }))));
        let coverage = coverage(&record, &[], &Recording::default());
        assert_eq!(coverage.audited, [(NodeId(1), ReadMethod::LocalRead)].into());
        assert_eq!(
            remarks(&coverage)[0].to_string(),
            format!("not checked: the replica on n2, because {}", Gap::Lags.text())
        );
    }
}
