//! Each way in which a passing run can fall short of the run that failed.

use checker::verdict::Counterexample;
use rundir::{CrashEffect, CrashPointHitRecord, FaultOutcome, Side, Stage};
use stores::system::NodeId;

use super::*;
use crate::Expected;
use crate::exercised::ClientAnswers;
use suite::NotTested;

const POINT: &str = "sync log following write";

fn suite(steps: &str) -> Suite {
    let text = format!(
        "version: 1\nname: s\nsystem: {{ use: raftkv, nodes: 3 }}\nworkload: {{ kind: register }}\nduration: 9s\n\
         faults: {{ steps: [{steps}] }}\naudit: {{}}\nchecks: [linearizable]\n"
    );
    suite::read("s.yaml", text.as_bytes(), &[], &suite::registry()).unwrap()
}

fn whole_suite() -> Suite {
    suite(&format!("take-snapshot, wait: snapshot, crash-at: {{ point: {POINT} }}, pause"))
}

fn classes(firsts: &[(&str, Nanos)]) -> std::collections::BTreeMap<String, Nanos> {
    let class = |kind: &str| nemesis::traits::class_id(kind, &checker::params::Params::default());
    firsts.iter().map(|(kind, first)| (class(kind), *first)).collect()
}

/// A run of that suite in which everything happens. n3 is a witness, which never answers the audit.
fn thorough() -> Exercised {
    Exercised {
        struck: ["take-snapshot", "crash-at", "pause"].map(|kind| (kind.to_owned(), 1)).into(),
        classes: classes(&[("take-snapshot", 10), ("kill", 20), ("pause", 90)]),
        crash_points: [(POINT.to_owned(), 1)].into(),
        moments: ["snapshot", "elected"].map(str::to_owned).into(),
        checks: ["linearizable", AUDIT].map(|check| (check.to_owned(), true)).into(),
        clients: ClientAnswers {
            updates_before_healing: 9,
            observations: 9,
            reads_across_crashes: 2,
            successes: [("read", 9), ("write", 9), ("cas", 1)]
                .map(|(name, count)| (name.to_owned(), count))
                .into(),
            ..ClientAnswers::default()
        },
        audit: Some(AuditCoverage {
            audited: [1, 2].map(|node| (NodeId(node), ReadMethod::LocalRead)).into(),
            unaudited: [(NodeId(3), Gap::NoAnswer)].into(),
            ..AuditCoverage::default()
        }),
        ..Exercised::default()
    }
}

/// What that run requires if it fails at 50, before its pause.
fn required() -> Required {
    let span = |kind: &str, start, outcome| FaultSpan {
        bare_target: String::new(),
        id: None,
        kind: kind.to_owned(),
        target: String::new(),
        start,
        outcome,
        undone: None,
        undo_failure: None,
    };
    let installed = || FaultOutcome::Installed { effective: 0, proof: String::new() };
    let (point, stage, how, side) = (POINT.to_owned(), Stage::Run, CrashEffect::Kill, Side::After);
    let hit = CrashPointHitRecord { at: 30, point, stage, nodes: vec![NodeId(1)], how, side };
    let spans = [
        span("take-snapshot", 10, installed()),
        span("crash-at", 20, installed()),
        span("crash-at", 30, FaultOutcome::CrashPoint(hit)),
        span("pause", 90, installed()),
    ];
    let violated = ["linearizable", AUDIT].map(|name| {
        Check::new(name, Expected::Holds, Verdict::Violated(Counterexample::new(String::new(), Vec::new())))
    });
    let verdict = serde_json::json!({
        "format": 1, "suite": "s", "seed": 1, "directory": "", "cluster": "", "expect": "safe", "exit": "differs", "headline": "",
        "lasted": 0, "calls": { "ok": 0, "failed": 0, "unknown": 0 }, "faults": crate::FaultCounts::default(), "exercised": thorough(),
        "checks": [], "thresholds": [], "remarks": [], "reproduce": "",
    });
    let judged = serde_json::from_value(verdict).unwrap();
    Required::from_violations(&violated.each_ref(), &judged, &spans, 50).fitted_to(&whole_suite())
}

#[test]
fn a_pass_counts_only_if_it_has_tested_what_the_failing_run_had() {
    fn audit(run: &mut Exercised) -> &mut AuditCoverage {
        run.audit.as_mut().unwrap()
    }
    let stopped = Omission { item: Item::Run, reason: NotTested::Undecided { why: "stopped".to_owned() } };
    type Change<'a> = &'a dyn Fn(&mut Exercised);
    let rows: [(Change<'_>, &str); 18] = [
        (&|_| (), ""),
        (&|run| run.struck.retain(|kind, _| kind != "pause"), ""),
        (&|run| run.moments.retain(|moment| moment != "elected"), ""),
        (&|run| run.clients.successes.retain(|name, _| name != "cas"), ""),
        (&|run| run.omissions.push(stopped.clone()), "stopped"),
        (&|run| run.struck.retain(|kind, _| kind != "take-snapshot"), "no `take-snapshot` took effect"),
        (&|run| run.crash_points.clear(), "the run never reached the crash point"),
        (&|run| run.crash_points.values_mut().for_each(|hits| *hits = 0), "the nodes passed the crash point"),
        (&|run| run.moments.clear(), "the run never reached the moment `snapshot`"),
        (&|run| run.checks.retain(|name, _| name != AUDIT), "`audit` had nothing to judge"),
        (&|run| run.checks.values_mut().for_each(|examined| *examined = false), "`audit` had nothing"),
        (&|run| audit(run).unaudited.extend([(NodeId(2), Gap::Lags)]), "the audit has left out"),
        (&|run| audit(run).audited.retain(|node, _| node.0 == 1), "the audit judged 1 replica, and 2"),
        (&|run| run.clients.updates_before_healing = 0, "no write was acknowledged"),
        (&|run| run.clients.successes.retain(|name, _| name != "write"), "no `write` succeeded"),
        (&|run| run.classes.retain(|class, _| class != "kill"), "no `kill` took effect"),
        (&|run| run.clients.reads_across_crashes = 0, "no read was answered for a key"),
        (&|run| run.clients.observations = 0, "no read was answered"),
    ];
    let required = required();
    for (number, (change, expected)) in rows.into_iter().enumerate() {
        let mut run = thorough();
        change(&mut run);
        let why = run.covers(&required).err().map(|omission| omission.to_string()).unwrap_or_default();
        assert!(why.starts_with(expected) && why.is_empty() == expected.is_empty(), "row {number}: {why}");
    }
}

#[test]
fn a_verdict_without_this_evidence_covers_nothing() {
    assert!(Exercised::default().covers(&Required::verdict()).is_err());
}

#[test]
fn a_smaller_suite_need_not_inject_the_faults_that_it_has_lost() {
    let run =
        Exercised { struck: [("take-snapshot".to_owned(), 1)].into(), crash_points: [].into(), ..thorough() };
    assert!(run.covers(&required()).is_err());
    assert!(run.covers(&required().fitted_to(&suite("take-snapshot"))).is_ok());
    let timed = required().aimed_elsewhere(&suite("take-snapshot, kill"));
    assert_eq!(run.covers(&timed).unwrap_err().item, Item::Fault("kill".to_owned()));
}

#[test]
fn a_suite_without_its_failing_run_requires_all_its_faults_and_every_replica() {
    let required = Required::from_suite(&whole_suite(), None);
    assert_eq!(thorough().covers(&required).unwrap_err().item, Item::Replica(NodeId(3)));
    let required = Required::from_suite(&whole_suite(), Some("linearizable"));
    assert!(thorough().covers(&required).is_ok());
    let without_pause = Exercised { struck: [("crash-at".to_owned(), 1)].into(), ..thorough() };
    assert_eq!(without_pause.covers(&required).unwrap_err().item, Item::Fault("pause".to_owned()));
}

#[test]
fn a_fix_may_refuse_a_large_value_or_a_start_on_damaged_files() {
    let (required, mut run) = (Required { value_bytes: 9000, ..required() }, thorough());
    assert!(run.covers(&required).is_err());
    run.clients.refused_bytes_max = Some(9000);
    assert!(run.covers(&required).is_ok());

    let audit = run.audit.as_mut().unwrap();
    audit.audited.remove(&NodeId(2));
    audit.unaudited.insert(NodeId(2), Gap::Down);
    assert!(run.covers(&required).is_err());
    run.damaged.push(NodeId(2));
    assert!(run.covers(&required).is_ok());
}

#[test]
fn an_older_finding_of_the_audit_needs_digests_if_its_store_has_them() {
    let required = |call: &str| {
        let text = format!(
            "name: kv\nstart: kv {{address}} {{data}}\nclient:\n  port: 8000\n  read: {{ get: '/{{key}}', missing: 404 }}\n  \
             write: {{ put: '/{{key}}', body: '{{value}}' }}\n  {call}\n"
        );
        let mut suite = whole_suite();
        suite.system.described =
            Some(Box::new(suite::read_store("kv.yaml", text.as_bytes(), "/".as_ref()).unwrap()));
        Required::check(AUDIT).fitted_to(&suite)
    };
    let run = |audit| Exercised { audit: Some(audit), ..thorough() };
    let unaudited = [1, 2].map(|node| (NodeId(node), Gap::LeaderUnknown)).into();
    let uncompared = run(AuditCoverage { unaudited, ..AuditCoverage::default() });
    let audited = [1, 2].map(|node| (NodeId(node), ReadMethod::Digest)).into();
    let compared = run(AuditCoverage { audited, ..AuditCoverage::default() });
    let with_digest = required("digest: { get: /digest }");
    assert!(uncompared.covers(&with_digest).unwrap_err().to_string().contains("`client.digest` failed"));
    assert!(compared.covers(&with_digest).is_ok());
    assert!(uncompared.covers(&required("")).is_ok(), "the failing run could not compare replicas either");
}

#[test]
fn a_build_that_reveals_less_of_a_stalled_function_shows_no_fix() {
    use SymbolLevel::*;
    let counts = |at: &str, failing, passing| {
        let required = Required { symbol_level: Some(failing), ..Required::default() };
        let run = Exercised { symbol_level: Some(passing), ..thorough() };
        run.covers(&required.fitted_to(&suite(&format!("stall-thread: {{ at: {at} }}")))).is_ok()
    };
    assert!(counts("commit", Symbols, Symbols) && counts("commit", Symbols, DebugInformation));
    assert!(!counts("commit", DebugInformation, Symbols) && !counts("commit", Symbols, Exports));
    assert!(counts("syscall write", DebugInformation, Symbols));
}
