use std::path::Path;
use std::sync::Arc;

use suite::{FitError, Fitted, MEASUREMENT, Measured, Options, Problems, Registry, Source, Target};

use super::*;

const STORE: &str = "name: kv
start: kv
ready: { get: /status }
leader: { get: /status, has: leader }
status: { get: /status, term: /term, commit: /commit, last-index: /last }
actions: { take-snapshot: { post: /snapshot } }
client: { port: 8000, read: { get: '/{key}', missing: 404 }, write: { put: '/{key}', body: '{value}' } }
";
const WATCHED: [&str; 4] = ["pre_vote", "leads_alone", "restarts", "votes_at_once"];

fn with(store: &str) -> Arc<Registry> {
    let file = suite::read_store_file("kv.yaml", store.as_bytes(), Path::new("/"));
    let file = file.unwrap_or_else(|problems| panic!("{problems}"));
    suite::with_store(suite::registry(), "kv.yaml", file.description).into()
}

fn without(key: &str) -> String {
    STORE.lines().filter(|line| !line.starts_with(key)).collect::<Vec<_>>().join("\n")
}

fn fit(source: &Source, rule: &str, measured: Measured, registry: &Registry) -> Result<Fitted, FitError> {
    suite::fit(source, Some(rule), &Target { measured, ..Target::store("kv.yaml") }, registry)
}

fn watched(labels: impl IntoIterator<Item = &'static str>) -> Measured {
    Measured { labels: Some(labels.into_iter().map(str::to_owned).collect()), ..Measured::default() }
}

#[test]
fn every_rule_is_a_suite_whichever_capability_the_store_has_or_lacks() {
    let rules = rules::built_in();
    let on_host = |store: &str, measured| (with(store), measured);
    let stores = [without("status"), without("actions"), format!("{STORE}keeps: nothing")];
    let cases = (WATCHED.into_iter())
        .map(|lacking| on_host(STORE, watched(WATCHED.into_iter().filter(|name| *name != lacking))))
        .chain([on_host(STORE, Measured { lacks_disks: true, ..Measured::default() })])
        .chain(stores.iter().map(|store| on_host(store, Measured::default())));
    for (registry, measured) in cases {
        assert!(fit(&rules, MEASUREMENT, measured.clone(), &registry).is_ok(), "{measured:?}");
        for rule in rules.rules() {
            match fit(&rules, rule, measured.clone(), &registry) {
                Ok(fitted) => assert!(fitted.text.contains("label: reached"), "{rule} with {measured:?}"),
                Err(FitError::NotTested(reason)) => assert!(reason.why().len() > 20, "{rule}: {reason:?}"),
                Err(FitError::Invalid(problems)) => panic!("{rule} with {measured:?}: {problems}"),
            }
        }
    }
    for name in suite::capability_names() {
        assert!(rules::TEXT.contains(&format!("\n  {name}: ")), "`lacks` has no text for `{name}`");
    }
}

#[test]
fn the_text_of_a_rule_stands_alone_with_the_measured_times() {
    let registry = with(STORE);
    let measured = Measured { failover_ns: Some(10_000_000_000), ..Measured::default() };
    let Fitted { suite, text, .. } = fit(&rules::built_in(), "vote", measured, &registry).unwrap();
    let again = suite::read("suite.yaml", text.as_bytes(), &[], &registry).unwrap();
    assert_eq!((again.title(), &again.script), ("rules/vote".to_owned(), &suite.script));
    assert_eq!(again.script.unwrap().op_timeout_ns, 14_000_000_000);
}

#[test]
fn a_rule_that_cannot_run_names_what_would_help() {
    let lack = |store: &str, rule, target: Target| match suite::fit(
        &rules::built_in(),
        Some(rule),
        &target,
        &with(store),
    ) {
        Ok(_) => None,
        Err(FitError::NotTested(reason)) => Some(reason.why()),
        Err(FitError::Invalid(problems)) => panic!("{rule}: {problems}"),
    };
    let usual = || Target::store("kv.yaml");
    assert_eq!(lack(STORE, "vote", usual()), None);
    assert_eq!(lack(&without("status"), "deposed", usual()), None);
    for (store, rule, help) in [
        (without("status"), "vote", "add `term` under `status`"),
        (without("status"), "figure-8", "add `commit` and `last-index` under `status`"),
        (without("leader"), "deposed", "add `leader`"),
        (format!("{STORE}keeps: nothing"), "leader-sync", "`keeps: nothing`"),
        (format!("{STORE}nodes: 5"), "deposed", "Add 3 to `nodes`"),
        (STORE.replace("status: { get: /status,", "status: { run: kv status,"), "term", "not from a command"),
    ] {
        let why = lack(&store, rule, usual()).unwrap_or_default();
        assert!(why.contains(help), "{rule}: {why}");
    }
    assert!(lack(STORE, "deposed", Target { nodes: Some(1), ..usual() }).is_some());
    assert!(lack(STORE, "deposed", Target { measured: watched(["elects_alone"]), ..usual() }).is_some());
}

#[test]
fn each_rule_has_its_answer_two_sentences_and_a_row_in_the_manual() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let page = std::fs::read_to_string(root.join("docs/reference/gate.md")).unwrap();
    let rules = rules::built_in();
    for name in rules.rules() {
        let text = |key| rules.text_of_rule(name, key).unwrap();
        assert!(root.join(format!("suites/questions/{}.yaml", text("question"))).is_file(), "{name}");
        assert_eq!(text("must").split(". ").count(), 2, "{name}");
        assert!(page.contains(&format!("\n| `{name}` |")), "{name}");
    }
}

const OWN: &str = "version: 1
name: own
procedures:
  restart-all: { steps: [restart: all] }
rules:
  restarts:
    says: A write survives 2 failovers.
    must: Keep it.
    needs: term
    steps:
      - call: settle
      - { call: restart-all, only-if: pre_vote }
      - { wait: 2 failovers, unless: pre_vote, label: reached }
";

fn own(text: &str) -> Result<Arc<Source>, Problems> {
    rules::read("own.yaml", text.as_bytes(), &[rules::built_in()])
}

#[test]
fn a_rule_of_the_user_branches_on_the_capabilities_and_calls_both_kinds_of_procedure() {
    let (source, registry) = (own(OWN).unwrap(), with(STORE));
    let Fitted { suite, text, .. } = fit(&source, "restarts", Measured::default(), &registry).unwrap();
    assert_eq!(suite.title(), "own/restarts");
    assert!(
        text.contains("- wait: 2s\n") && text.contains("2 failovers.") && !text.contains("restart-all"),
        "{text}"
    );
    let text = fit(&source, "restarts", watched(WATCHED), &registry).unwrap().text;
    assert!(
        text.contains("restart: all") && text.contains("  settle:") && !text.contains("wait: 2s"),
        "{text}"
    );
}

#[test]
fn a_mistake_in_a_rule_of_the_user_is_shown_at_its_line() {
    for (right, wrong, line, message) in [
        ("only-if: pre_vote", "only-if: prevote", 12, "there is no capability `prevote`"),
        ("needs: term", "needs: terms", 9, "there is no capability `terms`"),
        ("call: settle", "call: setle", 11, "`setle`"),
        ("wait: 2 failovers", "wiat: 2 failovers", 13, "`wiat`"),
        ("  restarts:", "  vote:", 6, "`rules` also has a rule `vote`"),
        ("needs: term", "system: { nodes: 5 }", 9, "a rule has no key `system`"),
        ("    must: Keep it.\n", "", 6, "has no `must`"),
        ("name: own", "name: own\nsteps: []", 3, "has no key `steps`"),
    ] {
        let source = own(&OWN.replace(right, wrong)).map_err(FitError::Invalid);
        let fitted = source.and_then(|source| fit(&source, "restarts", Measured::default(), &with(STORE)));
        let Err(FitError::Invalid(problems)) = fitted else { panic!("{wrong}: {fitted:?}") };
        let first = &problems.located()[0];
        assert!(first.line == line && first.message.contains(message), "{problems}");
    }
}

#[test]
fn a_copy_of_the_built_in_rules_gives_the_same_suites() {
    let registry = with(STORE);
    let suites = |source: &Source| {
        let cells = source.rules().chain([MEASUREMENT]);
        Vec::from_iter(cells.map(|cell| fit(source, cell, Measured::default(), &registry).unwrap().suite))
    };
    assert!(
        suites(&rules::read("copy.yaml", rules::TEXT.as_bytes(), &[]).unwrap()) == suites(&rules::built_in())
    );
}

fn gate(store: &str, options: Options) -> Agenda {
    let mut agenda = Agenda::default();
    let target = Target { may_stretch: true, options, ..Target::store("kv.yaml") };
    agenda.add_gate(&target, &with(store)).unwrap_or_else(|problems| panic!("{problems}"));
    agenda
}

#[test]
fn each_part_of_the_gate_runs_by_its_row_or_is_left_out_with_a_reason() {
    let store = STORE.replace(
        "port: 8000,",
        "port: 8000, add: { put: '/s/{key}/{value}' }, members: { get: '/s/{key}' },",
    );
    let agenda = gate(&store, Options::default());
    assert_eq!(
        Vec::from_iter(agenda.suites.iter().map(LoadedSuite::command)),
        [
            "raftcheck run partition --store kv.yaml",
            "raftcheck run kill --store kv.yaml",
            "raftcheck run pause --store kv.yaml",
            "raftcheck run disk --nodes 3 --for 15s --store kv.yaml",
            "raftcheck run restart --nodes 3 --for 15s --workload set --store kv.yaml",
        ]
    );
    assert_eq!(
        Vec::from_iter(agenda.left_out.iter().map(|part| &part.reason)),
        [&suite::NotTested::NoOldVersion]
    );

    let agenda = gate(&format!("{STORE}keeps: nothing\nnodes: 1"), Options::default());
    assert_eq!(
        Vec::from_iter(agenda.left_out.iter().map(|part| part.item.to_string())),
        ["suite partition", "suite kill", "suite disk", "an upgrade"]
    );
}

#[test]
fn a_measurement_changes_the_times_of_a_part_and_not_its_title_or_its_options() {
    let store = STORE.replace(
        "port: 8000,",
        "port: 8000, add: { put: '/s/{key}/{value}' }, members: { get: '/s/{key}' },",
    );
    let options =
        Options { duration_ns: Some(90_000_000_000), clients: Some(3), speed: Some(2), ..Options::default() };
    for before in gate(&store, options).suites {
        let after =
            before.fitted_to(Measured { failover_ns: Some(9_000_000_000), ..Measured::default() }).unwrap();
        assert_ne!(after.suite.faults, before.suite.faults, "{}", before.word);
        assert_eq!((after.suite.title(), after.command()), (before.suite.title(), before.command()));
        let suite = after.suite;
        assert_eq!((suite.duration_ns, suite.workload.clients, suite.system.speed), (90_000_000_000, 3, 2));
    }
}
