//! Tests of ids and of `accepted.txt`, without processes.

use std::fs;
use std::path::Path;

use judge::store_message::StoreMessage;

use super::accepted::{Accepted, Decision};
use super::cause::FindingCause;
use super::dedup;
use super::finding::Finding;
use super::keep_going_tests::finding;
use super::old_ids::symptom::symptom;
use super::results::StoredResult;
use super::summary::Summary;
use super::tests::clean;

const PREFIX: &str = "panic: this replica has to stop now, and nobody can help it:";
const OLD_ID: &str = "panic-this-replica-has-to-stop-now-and-nobody-can";

fn crash(line: &str) -> Finding {
    let mut finding = old_crash(line);
    let cause = finding.cause.as_mut().unwrap();
    cause.message = Some(StoreMessage::from_line(Path::new("/nowhere"), line).message);
    cause.name();
    finding
}

/// A finding as release 0.1.1 stored it.
fn old_crash(line: &str) -> Finding {
    finding(&symptom(line), &["kill"], "set")
}

fn accepted(bytes: impl AsRef<[u8]>) -> Accepted {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("accepted.txt"), bytes).unwrap();
    Accepted::read(folder.path()).unwrap()
}

fn decide(accepted: &Accepted, findings: &[Finding]) -> Vec<Decision> {
    findings.iter().map(|finding| accepted.decide(finding.cause.as_ref().unwrap(), findings)).collect()
}

fn accepts(accepted: &Accepted, findings: &[Finding]) -> Vec<bool> {
    decide(accepted, findings).iter().map(|decision| decision.reason.is_some()).collect()
}

#[test]
fn an_id_accepts_its_own_message_and_no_other() {
    for (own, other) in [
        (format!("{PREFIX} no term"), format!("{PREFIX} no vote")),
        ("디스크가 가득 참".to_owned(), "로그가 없음".to_owned()),
        ("assert: sorted".to_owned(), "assert: !sorted".to_owned()),
    ] {
        let own = crash(&own);
        let other = crash(&other);
        let file = accepted(format!("{}: known", own.id()));
        assert_eq!(accepts(&file, std::slice::from_ref(&other)), [false]);
        assert_eq!(accepts(&file, &[other, own]), [false, true]);
    }
}

#[test]
fn an_old_id_accepts_one_message_and_names_the_new_id() {
    let both = [crash(&format!("{PREFIX} no term")), crash(&format!("{PREFIX} no vote"))];
    let file = accepted(format!("{OLD_ID}: known\nended: known\npanic-no-log: known"));
    for finding in [both[1].clone(), crash("로그가 없음")] {
        let decision = decide(&file, std::slice::from_ref(&finding)).remove(0);
        assert!(decision.reason.is_some() && decision.warning.unwrap().contains(&finding.id()));
    }
    assert_eq!(accepts(&file, &both), [true, false]);
    let short = decide(&file, &[crash("panic: no log 17")]).remove(0);
    assert_eq!((short.reason.as_deref(), short.warning), (Some("known"), None));
}

#[test]
fn an_old_id_accepts_only_the_message_that_an_earlier_result_or_a_kept_suite_records() {
    let own = format!("{PREFIX} no vote");
    let other = format!("{PREFIX} no term");
    let result =
        StoredResult::new("hunt-1-of-1.json".into(), Summary { findings: vec![old_crash(&own)], ..clean(1) });
    let folder = tempfile::tempdir().unwrap();
    let suite = folder.path().join(format!("{}.yaml", crash(&own).id()));
    fs::write(&suite, format!("# message: {own}\n# old-id: {OLD_ID}\nversion: 1\n")).unwrap();
    for (results, kept) in [(vec![result], vec![]), (vec![], vec![suite.clone()])] {
        let mut file = accepted(format!("{OLD_ID}: known"));
        file.learn_origins(&results, &kept);
        assert_eq!(accepts(&file, &[crash(&other)]), [false]);
        assert_eq!(accepts(&file, &[crash(&other), crash(&own)]), [false, true]);
        assert!(file.has_suite(&suite));
    }
}

#[test]
fn the_id_of_a_line_that_follows_every_panic_still_accepts_one_panic() {
    const ADVICE: &str = "at the time of this error.";
    let panic = |reason: &str| {
        let read = |line: &str| StoreMessage::from_line(Path::new("/nowhere"), line);
        let former = crash(ADVICE);
        let renamed =
            |cause: &FindingCause| cause.with_message(read(reason)).with_former_message(read(ADVICE));
        Finding { cause: former.cause.as_ref().map(renamed), ..former }
    };
    let both = [panic("panic: the key file is corrupt"), panic("panic: the log has a gap")];
    assert_eq!(dedup::findings_of(both.to_vec()).len(), 2);
    for id in [crash(ADVICE).id(), old_crash(ADVICE).id()] {
        let file = accepted(format!("{id}: known"));
        assert_eq!(accepts(&file, &both), [true, false], "{id}");
        assert!(decide(&file, &both)[0].warning.as_ref().unwrap().contains(&both[0].id()));
    }
}

#[test]
fn an_old_finding_does_not_join_two_new_ones() {
    let lines = ["fatal: errno 5", "fatal: errno 28"];
    let findings = dedup::findings_of(vec![old_crash(lines[0]), crash(lines[0]), crash(lines[1])]);
    assert_eq!(Vec::from_iter(findings.iter().map(Finding::id)), lines.map(|line| crash(line).id()));
}

#[test]
fn the_file_is_read_as_people_save_it() {
    let text = "# ours\r\nrecovers+clock: why\r\nwrong-value+kill: why\r\n";
    let utf16 = |text: &str| Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
    let mut files = vec![
        utf16(&format!("\u{feff}{text}")),
        format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_be_bytes).collect(),
        text.replace("\r\n", "\r").into_bytes(),
        b"wrong-value+kill: caf\xe9".to_vec(),
    ];
    for line in [
        "WRONG-VALUE+KILL: why",
        "`wrong-value+kill`: why",
        "\"wrong-value+kill\": why",
        "“wrong-value+kill” : why",
        "wrong-value+kill：理由",
        "- wrong\u{2011}value + kill.yaml:\twhy",
        "\u{a0}ｗｒｏｎｇ-value＋kill\u{200b}: why",
    ] {
        files.push(line.into());
    }
    for bytes in files {
        let file = accepted(&bytes);
        let findings = [finding("wrong-value", &["kill"], "set"), finding("wrong-value", &["pause"], "set")];
        assert_eq!((accepts(&file, &findings), file.warnings), (vec![true, false], vec![]), "{bytes:?}");
    }
}

#[test]
fn a_line_that_powershell_has_appended_gets_a_warning() {
    let appended = "wrong-value+kill: why\r\n".encode_utf16().flat_map(u16::to_le_bytes);
    let file = accepted(Vec::from_iter(b"recovers+clock: why\r\n".iter().copied().chain(appended)));
    assert_eq!(file.ids(), ["recovers+clock"]);
    assert!(
        matches!(&file.warnings[..], [warning] if warning.contains("accepted.txt:2: ")),
        "{:?}",
        file.warnings
    );
}

#[test]
fn a_line_that_can_match_nothing_gets_a_warning() {
    for id in ["*", "panic-*", "wrong-value", "linearizable+kill", "nodes-stay-up", "崩溃", "recovers+"] {
        let warnings = accepted(format!("# ours\r{id}: why")).warnings;
        assert!(warnings.len() == 1 && warnings[0].contains("accepted.txt:2: "), "{id}: {warnings:?}");
    }
}
