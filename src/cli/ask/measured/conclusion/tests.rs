//! The closing sentence of a broad question, for answers that are made up here.

use answers::{Numbers, Service};
use suite::NotTested;

use super::*;
use crate::cli::ask::openings_tests::replies;
use catalogue::black_box::BlackBoxIndex;

/// The English sentence, after `change` has edited answers in which nothing went wrong and writes stopped for 1.2 s.
fn concluded(id: &str, change: impl Fn(&mut Vec<Answer>)) -> String {
    let index = BlackBoxIndex::read().unwrap();
    let broad = index.broad_questions().iter().find(|broad| broad.id == id).unwrap();
    let writes = Outage { ms: 1200, lasted_until_healing: false, after_healing_ms: None, has_ended: true };
    let service =
        Service { writes: Some(writes), reads: None, limit_ms: 5000, before_fault: None, during_fault: None };
    let safe = |row| Answer {
        verdict: AnswerVerdict::Safe,
        data: Some(Data::Kept),
        service: Some(service),
        numbers: Some(Numbers { stale_reads: Some(0), ..Numbers::default() }),
        not_tested: None,
        ..Answer::untested(row, NotTested::KeepsNothing)
    };
    let mut answers = broad.rows.iter().flat_map(|row| index.rows_of(&row.id)).map(safe).collect();
    change(&mut answers);
    let [zh, en] = [Language::Zh, Language::En].map(|language| sentence(broad, &answers, language));
    assert!(zh.ends_with('。'));
    assert_eq!(replies([zh.as_str(), &en]), [""; 0]);
    en
}

#[test]
fn a_loss_in_any_run_is_named_with_only_its_situation() {
    let text = concluded("lost-writes", |answers| {
        answers.push(Answer { data: Some(Data::Lost), ..answers[0].clone() });
        answers[1].data = Some(Data::Stale);
    });
    assert_eq!(text, "Writes were lost when the leader crashed.");
}

#[test]
fn a_clean_result_rests_only_on_the_rows_that_can_tell() {
    let text = concluded("lost-writes", |answers| {
        answers.truncate(4);
        answers[1].verdict = AnswerVerdict::NotTested;
        answers[2].data = None;
        answers[3].data = Some(Data::Wrong);
    });
    assert_eq!(
        text,
        "In these runs, no acknowledged write was lost when the leader crashed, and other faults were not tested; \
         5 of the 6 situations gave no result."
    );
    assert!(concluded("lost-writes", Vec::clear).starts_with("There is no answer"));
}

#[test]
fn stale_reads_count_although_the_store_file_allows_them() {
    assert!(concluded("stale-reads", |_| {}).starts_with("In these runs, no read was stale"));
    let text = concluded("stale-reads", |answers| answers[0].numbers.as_mut().unwrap().stale_reads = Some(3));
    assert_eq!(text, "Reads were stale when a follower was cut off.");
}

#[test]
fn the_wait_of_a_scenario_is_no_failover_time() {
    let text = concluded("failover-time", |answers| {
        answers.truncate(2);
        answers[1].service.as_mut().unwrap().writes.as_mut().unwrap().lasted_until_healing = true;
    });
    assert_eq!(
        text,
        "In these runs, writes stopped for 1.2 s when the leader crashed, and until the fault was ended when the leader was cut off; \
         1 of the 3 situations gave no result."
    );
}

#[test]
fn either_harm_refutes_linearizability_and_a_clean_row_must_rule_out_both() {
    for data in [Data::Stale, Data::Lost] {
        let text = concluded("linearizable", |answers| answers[0].data = Some(data));
        assert_eq!(text, "The history was not linearizable when a follower was cut off.");
    }
    let text = concluded("linearizable", |answers| answers[0].numbers.as_mut().unwrap().stale_reads = None);
    assert!(text.starts_with("In these runs, no read was stale and "), "{text}");
    assert!(text.ends_with("1 of the 9 situations gave no result."), "{text}");
}
