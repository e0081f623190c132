//! Portable scenarios: the shipped ones against several stores, and how one is fitted.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use script::model::{OpFunction, ScriptStep, Verb};

use super::schema::{invalid, yaml};
use crate::scenario::{self, ClusterSize, Majority};
use crate::{
    Case, FitError, Fitted, Measured, NotTested, Registry, Source, Target, read_store, registry, with_store,
};

const STORE: &str = "store.yaml";
const SECOND: u64 = 1_000_000_000;

const MINIMAL: &str = r#"
name: minimal
start: ./kv {name} {members} {data}
leader: { get: /status, has: leader }
client:
  port: 8000
  read:  { get: "/kv/{key}", missing: 404 }
  write: { put: "/kv/{key}", body: "{value}" }
"#;

const LEADERLESS_SETS: &str = r#"
name: sets
start: ./sets {name} {members}
converges: 1s
keeps: nothing
client:
  port: 8000
  add:     { put: "/{key}/{value}" }
  members: { get: "/{key}" }
"#;

/// The usual words, and the store of this file as [`STORE`].
fn with(store_file: &str) -> Registry {
    let store = read_store(STORE, store_file.as_bytes(), Path::new("/here"));
    with_store(registry(), STORE, store.unwrap_or_else(|problems| panic!("{problems}")))
}

/// The name and the text of each shipped scenario.
fn shipped() -> Vec<(String, String)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../suites/black-box");
    let files = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    files
        .filter(|path| crate::is_yaml(path))
        .map(|path| {
            (path.file_stem().unwrap().to_str().unwrap().to_owned(), fs::read_to_string(path).unwrap())
        })
        .collect()
}

/// The cases of a cell that are run.
fn cases(situation: &scenario::Situation) -> impl Iterator<Item = Case> + use<> {
    situation.worst_case.as_ref().map(|_| Case::Ordinary).into_iter().chain([Case::Worst])
}

fn scenario_with(situation: &str, steps: &str) -> String {
    format!(
        "version: 1\nname: x\nscenario: {{ topic: nodes, en: Why, zh: 为何 }}\nsteps: [{steps}]\n\
         matrix: [{{ cell: only, situation: {{ en: So, zh: 如此, {situation} }} }}]\n"
    )
}

fn fit(text: &str, target: Target, store_file: &str) -> Result<Fitted, FitError> {
    let source = Source::read("x.yaml", text.as_bytes()).map_err(FitError::Invalid)?;
    crate::fit(&source, None, &Target { store: Some(STORE.to_owned()), ..target }, &with(store_file))
}

fn after_failover(failover_ns: Option<u64>) -> Target {
    Target { measured: Measured { failover_ns, ..Measured::default() }, ..Target::default() }
}

fn steps(fitted: &Fitted) -> Vec<&ScriptStep> {
    let mut steps = Vec::new();
    fitted.suite.script.as_ref().unwrap().walk(&mut |step| steps.push(step));
    steps
}

#[test]
fn an_eventually_consistent_store_gets_a_workload_that_compares_its_replicas() {
    let locks = "  acquire: { post: \"/lock/{key}\", body: \"{owner}\", mismatch: 409 }\n  release: { post: \"/free/{key}\", body: \"{owner}\" }\n";
    let sets = "  add: { put: \"/{key}/{value}\" }\n  members: { get: \"/{key}\" }\n";
    for (functions, workload) in [(locks.to_owned(), "register"), (format!("{locks}{sets}"), "set")] {
        let store = format!("{MINIMAL}{functions}converges: 1s\n");
        let scenario = scenario_with("", "{ kill: n1, label: fault }");
        let suite = fit(&scenario, Target::default(), &store).unwrap().suite;
        assert_eq!(suite.workload.kind, workload);
        assert!(suite.checks.iter().any(|used| used.check == "converges"), "{workload}");
    }
}

#[test]
fn every_scenario_has_its_labels_and_is_valid_by_the_schema() {
    let mut registry = registry();
    registry.upgrade_from("raftkv", &["/old/raftcheck".to_owned()]).unwrap();
    let schema = crate::schema(&registry);
    let control = ("control".to_owned(), scenario::CONTROL.to_owned());
    for (name, text) in shipped().into_iter().chain([control]) {
        assert_eq!(invalid(&schema, &yaml(&text), &name), None);
        let source = Source::read(&name, text.as_bytes()).unwrap();
        let outline = source.scenario().unwrap();
        assert_eq!(outline.name, name);
        for (situation, case) in outline
            .situations
            .iter()
            .flat_map(|situation| cases(situation).map(move |case| (situation, case)))
        {
            let fit =
                |target| crate::fit(&source, Some(&situation.cell), &Target { case, ..target }, &registry);
            let mut others = ["etcd-gateway", "patroni", "postgres"].into_iter().map(Target::store);
            let on_others = || others.find_map(|target| fit(target).ok());
            let fitted = fit(Target::default()).ok().or_else(on_others).unwrap();
            let labels: BTreeSet<&str> =
                steps(&fitted).iter().filter_map(|step| step.label.as_deref()).collect();
            let reported = situation.reports.keys().map(String::as_str);
            for label in reported.chain([scenario::FAULT, scenario::HEALED]) {
                assert!(labels.contains(label), "{name}/{} has no step `{label}`", situation.cell);
            }
        }
    }
}

#[test]
fn times_follow_the_measured_failover() {
    let text = scenario_with("", "{ wait: 2.5 failovers, label: fault }");
    let hold_ns = |failover_ns| {
        let fitted = fit(&text, after_failover(failover_ns), MINIMAL).unwrap();
        let step = steps(&fitted).into_iter().find(|step| step.label.as_deref() == Some("fault")).unwrap();
        let Verb::Wait { hold_ns, .. } = step.verb else { panic!("{step:?}") };
        assert!(fitted.suite.quiesce_ns >= 10 * fitted.failover_ns);
        hold_ns
    };
    assert_eq!(hold_ns(Some(4 * SECOND)), 10 * SECOND);
    assert_eq!(hold_ns(Some(SECOND / 10)), 5 * SECOND / 2);
    assert_eq!(hold_ns(None), 5 * SECOND / 2);
}

#[test]
fn what_a_store_file_lacks_is_named_by_its_key() {
    let keys = |step: &str, store_file| match fit(&scenario_with("", step), Target::default(), store_file) {
        Err(FitError::NotTested(NotTested::MissingKeys { keys })) => keys,
        other => panic!("{step}: {other:?}"),
    };
    assert_eq!(keys("{ transfer: { from: L } }", MINIMAL), ["actions.transfer-leader"]);
    assert_eq!(keys("{ append: { key: k, value: 1 } }", MINIMAL), ["client.append"]);
    assert_eq!(keys("{ truncate-log: { node: L, entries: 1 } }", MINIMAL), ["storage.log"]);
    assert_eq!(keys("{ wait: snapshot }", MINIMAL), ["logs"]);
    assert_eq!(
        keys("{ fault: { remove-member: { target: L } }, label: fault }", MINIMAL),
        ["actions.add-member", "actions.remove-member"]
    );
    assert_eq!(keys("{ assert: role(L) = leader }", LEADERLESS_SETS), ["leader"]);
}

#[test]
fn an_optional_step_is_left_out_only_if_the_store_cannot_take_it() {
    let text = scenario_with(
        "",
        "{ snapshot: L, optional: true, label: order }, { put: { key: k, value: 1 }, optional: true, label: write }",
    );
    let fitted = fit(&text, Target::default(), MINIMAL).unwrap();
    let labels: Vec<&str> = steps(&fitted).iter().filter_map(|step| step.label.as_deref()).collect();
    assert!(labels.contains(&"write") && !labels.contains(&"order"), "{labels:?}");

    let text = scenario_with("", "{ wait: role(L) = leader, optional: true, label: leads }");
    let waits = |store_file| {
        let fitted = fit(&text, Target::default(), store_file).unwrap();
        steps(&fitted).iter().any(|step| step.label.as_deref() == Some("leads"))
    };
    assert!(waits(MINIMAL) && !waits(LEADERLESS_SETS));
}

#[test]
fn a_store_of_sets_without_a_leader_gets_its_own_calls_at_any_node() {
    let fitted = fit(&scenario_with("role: leader", "{ isolate: L }"), Target::default(), LEADERLESS_SETS);
    let fitted = fitted.unwrap();
    assert!(fitted.hits_any_node());
    let functions: Vec<OpFunction> = steps(&fitted)
        .iter()
        .filter_map(|step| match &step.verb {
            Verb::Operation(operation) => Some(operation.call.function),
            _ => None,
        })
        .collect();
    assert_eq!(functions, [OpFunction::Add, OpFunction::Members]);
    let killed = fit(&scenario_with("", "{ kill: L }"), Target::default(), LEADERLESS_SETS);
    assert_eq!(killed, Err(NotTested::KeepsNothing.into()));
}

#[test]
fn a_small_cluster_keeps_no_majority_and_may_be_too_small() {
    let two = Target { nodes: Some(2), ..Target::default() };
    let fitted = fit(&scenario_with("", "{ kill: L }"), two.clone(), MINIMAL).unwrap();
    assert_eq!((fitted.suite.system.nodes, fitted.situation.unwrap().majority), (2, Majority::Lost));
    let refused = fit(&scenario_with("size: 3+", "{ kill: L }"), two, MINIMAL);
    assert_eq!(refused, Err(NotTested::ClusterSize { needs: ClusterSize::ThreeOrMore }.into()));
}

#[test]
fn a_cell_that_does_not_fit_is_left_out_with_a_note() {
    let text = "version: 1\nname: x\nscenario: { topic: nodes, en: Why, zh: 为何 }\nmatrix:\n\
        - { cell: crash, situation: { en: A, zh: 甲 }, steps: [{ kill: L }] }\n\
        - { cell: transfer, situation: { en: B, zh: 乙 }, steps: [{ transfer: { from: L } }] }\n";
    let source = Source::read("x.yaml", text.as_bytes()).unwrap();
    let crate::FittedFile { cells, notes, .. } =
        crate::fit_all(&source, &Target::store(STORE), &with(MINIMAL)).unwrap();
    assert_eq!(Vec::from_iter(cells.iter().map(|fitted| fitted.suite.title())), ["x/crash"]);
    let expected = "the cell `transfer` cannot run: add `actions.transfer-leader` to the store file";
    assert!(notes.iter().any(|note| note == expected), "{notes:?}");
}

#[test]
fn mistakes_in_a_scenario_are_shown_where_they_stand() {
    let problems = |text: &str| match fit(text, Target::default(), MINIMAL) {
        Err(FitError::Invalid(problems)) => problems.to_string(),
        other => panic!("{other:?}"),
    };
    let misspelt = problems(&scenario_with("", "{ kil: L }"));
    assert!(misspelt.contains("x.yaml:4") && misspelt.contains("did you mean `kill`?"), "{misspelt}");
    assert!(problems(&scenario_with("majority: gone", "{ kill: L }")).contains("x.yaml:5"));
    let expecting = scenario_with("", "{ kill: L }").replace("cell: only,", "cell: only, expect: safe,");
    assert!(problems(&expecting).contains("its cells expect nothing"));
}

fn ordinary(sections: &str) -> String {
    format!("version: 1\nname: x\nsystem: {{ use: raftkv, nodes: 3 }}\n{sections}")
}

fn texts(fitted: &Fitted) -> Vec<&str> {
    steps(fitted).into_iter().map(|step| step.text.as_str()).collect()
}

#[test]
fn an_ordinary_suite_chooses_its_steps_and_counts_in_failovers() {
    let text = ordinary(
        "steps:\n  - { call: crash, only-if: pre_vote }\n  - { wait: 1s 2 failovers, unless: pre_vote, note: after 2 failovers }\n  \
         - { transfer: { from: n1 }, optional: true }\n  - { put: { key: k, value: 1 }, optional: true }\n\
         procedures: { crash: { steps: [kill: n1] } }\n",
    );
    let assumed = fit(&text, Target::default(), MINIMAL).unwrap();
    assert_eq!(assumed.needs, crate::Needs { failover: true, labels: true, disks: false });
    assert_eq!(Vec::from_iter(steps(&assumed).iter().map(|step| step.line)), [6, 8]);
    assert_eq!(texts(&assumed)[0], "wait: 3s");
    assert_eq!(steps(&assumed)[0].note.as_deref(), Some("after 2 failovers"));
    assert_eq!(
        assumed.remarks,
        [
            "x.yaml:5: this step is left out, because the store lacks the capability `pre_vote`",
            "x.yaml:7: this step is left out, because the store cannot take it",
        ]
    );

    let mut target = after_failover(Some(4 * SECOND));
    assert_eq!(texts(&fit(&text, target.clone(), MINIMAL).unwrap())[0], "wait: 9s");
    target.measured.labels = Some(["pre_vote".to_owned()].into());
    assert!(texts(&fit(&text, target, MINIMAL).unwrap()).contains(&"kill: n1"));

    let stated = fit(&text, Target::default(), &format!("{MINIMAL}failover: 3s\n")).unwrap();
    assert_eq!((texts(&stated)[0], stated.needs.failover), ("wait: 7s", false));
}

#[test]
fn the_text_of_a_fitted_cell_is_a_suite_of_its_own() {
    let text = ordinary(
        "steps: [{ wait: '${{ n }} failovers' }, { kill: n1, unless: keeps }, { heal: all }]\n\
         matrix: [{ cell: short, values: { n: 1 }, expect: safe }, { cell: long, values: { n: 3 }, expect: safe }]\n",
    );
    let source = Source::read("x.yaml", format!("# About it.\n{text}").as_bytes()).unwrap();
    let long = crate::fit(&source, Some("long"), &after_failover(Some(2 * SECOND)), &registry()).unwrap();
    let again =
        crate::fit(&Source::read("", long.text.as_bytes()).unwrap(), None, &Target::default(), &registry())
            .unwrap();
    assert_eq!((again.suite.title(), texts(&again)), ("x/long".to_owned(), vec!["wait: 6s", "heal: all"]));
    assert!(long.text.starts_with("# About it.\n"), "{}", long.text);
    assert_eq!((texts(&long), &again.text), (texts(&again), &long.text));
}

#[test]
fn a_step_that_is_not_optional_stays_a_mistake_of_an_ordinary_suite() {
    for (steps, message) in [
        ("{ transfer: { from: n1 } }", "transfer"),
        ("{ transfer: { from: n1 }, optional: one-of }, { snapshot: n1, optional: one-of }", "transfer"),
        ("{ kill: n1, only-if: disk }", "there is no capability `disk`"),
    ] {
        let refused = fit(&ordinary(&format!("steps: [{steps}]\n")), Target::default(), MINIMAL);
        let Err(FitError::Invalid(problems)) = refused else { panic!("{refused:?}") };
        assert!(problems.all().len() == 1 && problems.to_string().contains(message), "{problems}");
    }
}
