//! Saved runs of real bugs in real stores keep their findings and their explanations. No node is started.
//!
//! `real-stores/runs` has the archives, the snapshots, and a README that says how to renew them.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use checker::verdict::Verdict;
use hunt::accepted::Accepted;
use hunt::cause::FindingCause;
use hunt::finding::Finding;
use hunt::summary::Summary;
use judge::JudgeLimits;
use rundir::layout::RunDir;
use suite::Language;

use crate::support::{Place, finish, raftcheck};

/// The id that release 0.1.1 gave to the finding of each run. Users have such ids in their `accepted.txt`.
const OLD_IDS: [(&str, &str); 14] = [
    ("etcd-watch-compaction", "watch-order+compact"),
    ("nats-compare-and-set", "wrong-value+no-fault"),
    ("nats-unsynced-writes", "wrong-value+power-failure"),
    ("pysyncobj-empty-journal", "valueerror-cannot-mmap-an-empty-file"),
    ("pysyncobj-forgotten-term", "election-safety"),
    ("pysyncobj-repeated-append", "commit-monotonic"),
    ("pysyncobj-snapshot-rename", "wrong-value+kill+take-snapshot"),
    ("pysyncobj-stale-follower", "commit-advances"),
    ("pysyncobj-unsynced-journal", "wrong-value+power-failure"),
    ("valkey-failover", "wrong-value+pause"),
    ("valkey-nodes-conf", "guru-meditation-unrecoverable-error-corrupted-cluster-config-file-tls-port"),
    ("zookeeper-empty-log", "java-io-eofexception"),
    ("zookeeper-old-epoch", "java-io-ioexception-the-current-epoch-is-older-than-the"),
    ("zookeeper-unsynced-snapshot", "java-io-ioexception-no-snapshot-found-but-there-are-log"),
];

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("real-stores/runs")
}

/// Each saved run, unpacked, by the name of its suite.
fn saved_runs() -> BTreeMap<String, Place> {
    let mut runs = BTreeMap::new();
    for entry in fs::read_dir(folder()).unwrap() {
        let archive = entry.unwrap().path();
        let Some(name) = archive.file_name().unwrap().to_str().unwrap().strip_suffix(".tar.gz") else {
            continue;
        };
        let place = Place::new();
        finish(Command::new("tar").arg("-xzf").arg(&archive).arg("-C").arg(place.path())).exits(0);
        runs.insert(name.to_owned(), place);
    }
    assert!(!runs.is_empty());
    runs
}

fn assert_snapshot(name: &str, text: &str) {
    insta::with_settings!({ snapshot_path => folder(), prepend_module_to_snapshot => false, omit_expression => true }, {
        insta::assert_snapshot!(name, text);
    });
}

fn findings(run: &Place) -> Vec<FindingCause> {
    let dir = RunDir::open(run.path()).unwrap();
    hunt::cause::of_run(&judge::look(&dir, &JudgeLimits::default()).unwrap())
}

#[test]
fn each_run_keeps_the_id_and_the_severity_of_its_finding() {
    let mut text = String::new();
    for (name, run) in saved_runs() {
        text += &format!("{name}\n");
        for finding in findings(&run) {
            let stored = serde_json::to_value(&finding).unwrap();
            text += &format!(
                "  id {}\n  severity {}\n  {}\n",
                finding.id,
                stored["weight"],
                finding.sentence(Language::En)
            );
            if let Some(message) = &finding.message {
                text += &format!("  message {message}\n");
            }
        }
    }
    assert_snapshot("findings", &text);
}

#[test]
fn the_ids_of_the_previous_release_still_accept_the_findings() {
    let runs = saved_runs();
    for (name, old_id) in OLD_IDS {
        let run = &runs[name];
        run.write("accepted.txt", format!("{old_id}: known\n"));
        let accepted = Accepted::read(run.path()).unwrap();
        let reasons: Vec<_> =
            findings(run).iter().map(|finding| accepted.decide(finding, &[]).reason).collect();
        assert_eq!(reasons, [Some("known".to_owned())], "{name}");
    }
}

#[test]
fn a_proof_is_restated_in_chinese_only_from_its_own_run() {
    let run = &saved_runs()["nats-unsynced-writes"];
    let dir = RunDir::open(run.path()).unwrap();
    let judged = judge::look(&dir, &JudgeLimits::default()).unwrap().judged;
    dir.write_json("verdict.json", &judged).unwrap();
    let check = judged.checks.iter().find(|check| check.is_violated()).unwrap();
    let Verdict::Violated(found) = &check.verdict else { unreachable!() };
    let shown = |proof: &str, directory: &Path| {
        let mut finding = Finding::default();
        finding.violated.push((check.name.clone(), proof.to_owned()));
        finding.directory = directory.display().to_string();
        let summary = Summary { findings: vec![finding], ..Summary::default() };
        summary.with_quotes_in(Language::Zh, &[]).findings[0].violated[0].1.clone()
    };
    assert!(shown(&found.summary, run.path()).contains("客户端"), "{found:?}");
    assert_eq!(shown("the proof of another run", run.path()), "the proof of another run");
    assert_eq!(shown(&found.summary, &run.path().join("gone")), found.summary);
}

#[test]
fn each_run_keeps_its_explanation() {
    for (name, run) in saved_runs() {
        let explained = finish(raftcheck(&["explain"]).arg(run.path())).exits(0);
        assert_snapshot(&name, &explained.stdout);
    }
}

#[test]
fn a_page_draws_no_roles_for_the_wait_in_which_none_were_recorded() {
    let run = &saved_runs()["hashicorp-raft-stuck-follower"];
    finish(raftcheck(&["report"]).arg(run.path())).exits(0);
    let page = fs::read_to_string(run.path().join("report.html")).unwrap();
    // A span is `[from,to,role,term]`. The run ends before 3 s, and its proof after 32 s.
    let (before, _) = page.split_once(r#","leader",4]"#).unwrap();
    let end: u64 = before.rsplit(',').next().unwrap().parse().unwrap();
    assert_eq!(end / 1_000_000_000, 2);
}

#[test]
fn each_run_has_a_suite_that_records_it_again() {
    let planned = finish(raftcheck(&["run", "--dry-run"]).arg(folder())).exits(0);
    for name in saved_runs().keys() {
        assert!(planned.stdout.contains(&format!("{name}.yaml: {name}\n")), "{planned}");
    }
}
