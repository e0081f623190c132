//! Each test begins with the record of a wrong replica, and takes away one piece of the evidence at a time.

use rundir::audit::{Change, Replica};
use stores::system::NodeId;

use super::*;

const PATIENCE: Nanos = 3000;
/// The keys up to this one were written before the first pass.
const NEWEST: u64 = 39;

fn read(key: u64, start: Nanos, found: Found) -> KeyRead {
    KeyRead { key, start, end: start + 1, found }
}

/// A record with one replica that lacks these keys at 50 and at 4000, although ordinary reads find them. It has shown 100
/// neighbours of the first of them at once.
fn lacking(lost: &[u64]) -> AuditRecord {
    let known = |key| (key, KnownKey { change: Change::Write, start: key, end: key + 1, node: None });
    let found = |key| if lost.contains(&key) { Found::Nothing } else { Found::ItsValue };
    let first_pass = (0..=NEWEST).map(|key| read(key, 50, found(key)));
    let neighbour = |(number, side)| Neighbour {
        of: lost[0],
        side,
        number,
        written: 200,
        missed: None,
        shown: Some(250),
    };
    let reading = Reading {
        replica: Some(Replica { node: NodeId(3), method: ReadMethod::LocalRead }),
        first_pass_end: 100,
        reads: first_pass.chain(lost.iter().map(|key| read(*key, 4000, Found::Nothing))).collect(),
        ordinary_reads: lost.iter().map(|key| read(*key, 300, Found::ItsValue)).collect(),
        neighbours: (100..200).zip([Side::Before, Side::After].into_iter().cycle()).map(neighbour).collect(),
        rewrites: BTreeMap::new(),
    };
    let keys = (0..=NEWEST).map(known).collect();
    AuditRecord { patience_ns: PATIENCE, keys, readings: vec![reading], ..AuditRecord::new(3) }
}

/// The replica shows a rewrite of the key 7 after this time.
fn rewritten_after(delay: Nanos, mut record: AuditRecord) -> AuditRecord {
    record.readings[0].rewrites.insert(7, 4100);
    record.readings[0].reads.push(read(7, 4100 + delay, Found::SecondValue));
    record
}

fn changed(record: &AuditRecord, change: impl FnOnce(&mut Reading)) -> AuditRecord {
    let mut record = record.clone();
    change(&mut record.readings[0]);
    record
}

fn proof(record: &AuditRecord) -> Option<Proof<'_>> {
    first_error(record).map(|(_, error)| error.proof)
}

#[track_caller]
fn assert_undecided(record: &AuditRecord, gap: Gap) {
    assert_eq!((proof(record), Answers::new(record, &record.readings[0]).gap()), (None, Some(gap)));
}

fn miss(neighbour: &mut Neighbour) {
    (neighbour.missed, neighbour.shown) = (Some(3900), None);
}

const MANY: [u64; 12] = [7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18];

#[test]
fn many_lost_keys_are_proved_by_their_neighbours_unless_a_shard_may_lag() {
    let record = lacking(&MANY);
    assert_eq!(proof(&record), Some(Proof::Neighbours(100)));
    assert_undecided(&changed(&record, |reading| miss(&mut reading.neighbours[40])), Gap::Lags);
    assert_undecided(&changed(&record, |reading| reading.neighbours.truncate(20)), Gap::Lags);
    let elsewhere =
        |reading: &mut Reading| reading.neighbours.iter_mut().for_each(|neighbour| neighbour.of = 30);
    assert_undecided(&changed(&record, elsewhere), Gap::Lags);
}

#[test]
fn one_lost_key_needs_a_rewrite_or_a_wrong_answer_to_clients() {
    let record = lacking(&[7]);
    assert_undecided(&record, Gap::Lags);
    assert_eq!(Answers::new(&record, &record.readings[0]).key_to_rewrite(), Some(7));
    let for_clients = changed(&record, |reading| reading.ordinary_reads[0].found = Found::Nothing);
    assert_eq!(proof(&for_clients), Some(Proof::Neighbours(100)));
    assert_undecided(&rewritten_after(PATIENCE / 2, record.clone()), Gap::Lags);
    assert!(matches!(proof(&rewritten_after(20, record)), Some(Proof::Rewrite(_))));
}

#[test]
fn a_replica_that_drops_nearly_all_writes_is_wrong_unless_one_side_of_the_key_is_dead() {
    let record = rewritten_after(900, lacking(&MANY));
    let showing = |count| changed(&record, |reading| reading.neighbours[count..].iter_mut().for_each(miss));
    assert!(matches!(proof(&showing(2)), Some(Proof::Rewrite(_))));
    assert_undecided(&showing(1), Gap::Lags);
}

#[test]
fn a_rewrite_proves_nothing_if_the_shard_has_caught_up_with_it() {
    let record = rewritten_after(20, lacking(&[7, 20]));
    assert!(proof(&record).is_some());
    assert_undecided(
        &changed(&record, |reading| reading.reads.push(read(20, 4200, Found::ItsValue))),
        Gap::Lags,
    );
    let late = |reading: &mut Reading| {
        (reading.neighbours[9].missed, reading.neighbours[9].shown) = (Some(3900), Some(4200))
    };
    assert_undecided(&changed(&record, late), Gap::Lags);
}

#[test]
fn a_replica_gets_its_read_repair_and_the_whole_patience() {
    let record = lacking(&MANY);
    assert_undecided(&changed(&record, |reading| reading.ordinary_reads.clear()), Gap::Lags);
    assert_undecided(
        &changed(&record, |reading| reading.reads.push(read(18, 1500, Found::ItsValue))),
        Gap::Lags,
    );
    assert_undecided(&AuditRecord { patience_ns: 3900, ..record }, Gap::Lags);
}

#[test]
fn a_store_without_a_log_owes_a_replica_only_the_writes_before_the_faults() {
    let from = |time| AuditRecord { may_miss_writes_from: Some(time), ..lacking(&MANY) };
    assert!(proof(&from(10)).is_some());
    assert_undecided(&from(5), Gap::AwaitsRepair);
    assert!(proof(&changed(&from(5), |reading| reading.ordinary_reads[0].found = Found::Nothing)).is_some());
}

#[test]
fn a_replica_that_shows_nothing_is_wrong_only_if_the_lag_is_limited_or_it_is_alone() {
    let record = changed(&lacking(&MANY), |reading| reading.neighbours.iter_mut().for_each(miss));
    assert_undecided(&record, Gap::Lags);
    let alone = Some(Replica { node: NodeId(1), method: ReadMethod::OnlyNode });
    assert_eq!(proof(&changed(&record, |reading| reading.replica = alone)), Some(Proof::Repeated));
    assert_eq!(proof(&AuditRecord { is_lag_limited: true, ..record }), Some(Proof::LagLimit));
}

#[test]
fn a_foreign_value_and_a_deleted_key_are_errors_and_a_key_of_unknown_outcome_is_none() {
    let answering = |found: Found| {
        let of_key = |reading: &mut Reading| {
            reading.reads.iter_mut().filter(|read| read.key == 7).for_each(|read| read.found = found.clone());
        };
        changed(&lacking(&[7]), of_key)
    };
    assert_eq!(proof(&answering(Found::Other("7".to_owned()))), Some(Proof::Repeated));
    let mut record = answering(Found::ItsValue);
    record.keys.entry(7).and_modify(|known| known.change = Change::Delete);
    record.readings[0].ordinary_reads[0].found = Found::Nothing;
    let mut record = rewritten_after(20, record);
    assert!(matches!(proof(&record), Some(Proof::Rewrite(_))));
    record.keys.remove(&7);
    assert!(Answers::new(&record, &record.readings[0]).are_right());
}

#[test]
fn a_majority_of_undecided_replicas_is_no_pass() {
    let with = |gaps: &[Gap]| {
        let gaps = (1..).map(NodeId).zip(gaps.iter().copied()).collect();
        do_most_replicas_lag(&AuditRecord { gaps, ..AuditRecord::new(3) })
    };
    assert!(with(&[Gap::Lags, Gap::Lags]));
    assert!(!with(&[Gap::Lags, Gap::Down]) && !with(&[Gap::Lags, Gap::NotCalled]));
    assert!(!with(&[Gap::AwaitsRepair, Gap::AwaitsRepair]));
}

fn digests(rounds: &[[&str; 2]], lasts: Nanos) -> AuditRecord {
    let round = |pair: &[&str; 2]| DigestRound {
        start: 0,
        end: lasts,
        digests: (1..).map(NodeId).zip(pair.map(str::to_owned)).collect(),
    };
    AuditRecord { patience_ns: PATIENCE, digests: rounds.iter().map(round).collect(), ..AuditRecord::new(2) }
}

#[test]
fn digests_differ_only_if_every_replica_follows_all_writes_or_the_lag_is_limited() {
    let followed =
        |last, lasts| AuditRecord { writes_in_digests: DIGEST_WRITES, ..digests(&[["a", "x"], last], lasts) };
    let record = followed(["b", "y"], PATIENCE);
    assert!(has_violation(&record));
    assert!(
        !has_violation(&followed(["b", "b"], PATIENCE))
            && !has_violation(&followed(["b", "y"], PATIENCE - 1))
    );
    assert!(!has_violation(&AuditRecord { may_miss_writes_from: Some(9), ..record.clone() }));
    let stuck = AuditRecord { writes_in_digests: DIGEST_WRITES - 1, ..record };
    assert!(!has_violation(&stuck));
    assert!(has_violation(&AuditRecord { is_lag_limited: true, ..stuck }));
}

#[test]
fn a_record_of_format_1_is_judged_by_its_own_evidence() {
    let differ = |rounds| has_violation(&AuditRecord { format: 1, ..digests(rounds, PATIENCE) });
    assert!(differ(&[["a", "x"], ["b", "y"], ["c", "z"]]));
    assert!(!differ(&[["a", "x"], ["b", "y"], ["c", "y"]]));

    let with_newer_keys = |shown: u64| {
        let mut record = AuditRecord { format: 1, ..lacking(&[7]) };
        let known = KnownKey { change: Change::Write, start: 200, end: 201, node: None };
        record.keys.extend((100..120).map(|key| (key, known)));
        changed(&record, |reading| {
            (reading.neighbours, reading.ordinary_reads) = Default::default();
            reading.reads.extend((100..100 + shown).map(|key| read(key, 300, Found::ItsValue)));
        })
    };
    assert_eq!(proof(&with_newer_keys(20)), Some(Proof::NewerKeys(20)));
    assert_undecided(&with_newer_keys(19), Gap::Lags);
}
