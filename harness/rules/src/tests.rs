use std::path::Path;

use yaml::tree::{YamlNode, YamlValue};

use super::*;

const STORE: &str = "name: kv
start: kv
ready: { get: /status }
leader: { get: /status, has: leader }
status: { get: /status, term: /term, commit: /commit, last-index: /last }
actions: { take-snapshot: { post: /snapshot } }
client: { port: 8000, read: { get: '/{key}', missing: 404 }, write: { put: '/{key}', body: '{value}' } }
";

fn checklist(store: &str) -> Checklist {
    let file = suite::read_store_file("kv.yaml", store.as_bytes(), Path::new("/"))
        .unwrap_or_else(|problems| panic!("{problems}"));
    let vocabulary = suite::with_store(suite::vocabulary(), "kv.yaml", file.description);
    Checklist { store: Some("kv.yaml".to_owned()), sets: Vec::new(), vocabulary, nodes: None }
}

/// The reason why a rule is not tested.
fn lack(checklist: &Checklist, rule: &str) -> Option<String> {
    match checklist.assumed_habits().and_then(|habits| checklist.scenario(rule, &habits)) {
        Ok(_) => None,
        Err(Unfit::Lacks(why)) => Some(why),
        Err(Unfit::Invalid(problems)) => panic!("{rule}: {problems}"),
    }
}

fn add_habits(node: &'static YamlNode, named: &mut Vec<&'static str>) {
    named.extend(["needs", "only-if", "unless"].into_iter().flat_map(|key| file::words(node, key)));
    match &node.value {
        YamlValue::List(items) => items.iter().for_each(|item| add_habits(item, named)),
        _ => node.entries().iter().for_each(|entry| add_habits(&entry.value, named)),
    }
}

#[test]
fn every_scenario_is_a_suite_whichever_habit_the_store_has_or_lacks() {
    let checklist = checklist(STORE);
    let usual = checklist.assumed_habits().unwrap();
    let mut named = Vec::new();
    ["habits", "procedures", "rules"]
        .into_iter()
        .for_each(|section| add_habits(file::section(section), &mut named));
    named.sort_unstable();
    named.dedup();
    for habit in named {
        assert!(usual.has(habit) || habit == "pre_vote", "nothing finds the habit `{habit}`");
        let mut habits = usual.clone();
        if !habits.names.remove(habit) {
            habits.names.insert(habit);
        }
        assert!(checklist.measurement(&habits).is_ok(), "{habit}");
        for rule in names() {
            match checklist.scenario(rule, &habits) {
                Ok(Scenario { text, .. }) => {
                    assert!(text.contains("label: reached"), "{rule} without {habit}")
                }
                Err(Unfit::Lacks(why)) => assert!(why.len() > 20, "{rule} without {habit}: {why}"),
                Err(Unfit::Invalid(problems)) => panic!("{rule} without {habit}: {problems}"),
            }
        }
    }
}

#[test]
fn the_text_of_a_scenario_stands_alone_with_the_measured_times() {
    let checklist = checklist(STORE);
    let mut habits = checklist.assumed_habits().unwrap();
    habits.set_failover(10_000_000_000);
    let Scenario { suite, text } = checklist.scenario("vote", &habits).unwrap();
    let again = suite::read("suite.yaml", text.as_bytes(), &[], &checklist.vocabulary).unwrap();
    assert_eq!((again.title(), &again.script), ("rules/vote".to_owned(), &suite.script));
    assert_eq!(again.script.unwrap().op_timeout_ns, 14_000_000_000);
}

#[test]
fn a_rule_that_cannot_run_names_what_would_help() {
    let without =
        |key: &str| STORE.lines().filter(|line| !line.starts_with(key)).collect::<Vec<_>>().join("\n");
    assert_eq!(lack(&checklist(STORE), "vote"), None);
    assert_eq!(lack(&checklist(&without("status")), "deposed"), None);
    for (store, rule, help) in [
        (without("status"), "vote", "add `term` under `status`"),
        (without("status"), "figure-8", "add `commit` under `status`"),
        (without("leader"), "deposed", "add `leader`"),
        (format!("{STORE}keeps: nothing"), "leader-sync", "`keeps: nothing`"),
        (format!("{STORE}nodes: 5"), "deposed", "Add 3 to `nodes`"),
        (STORE.replace("status: { get: /status,", "status: { run: kv status,"), "term", "not from a command"),
    ] {
        let why = lack(&checklist(&store), rule).unwrap_or_default();
        assert!(why.contains(help), "{rule}: {why}");
    }
    assert!(lack(&Checklist { nodes: Some(1), ..checklist(STORE) }, "deposed").is_some());
}

#[test]
fn each_rule_has_its_answer_two_sentences_and_a_row_in_the_manual() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let page = std::fs::read_to_string(root.join("docs/reference/gate.md")).unwrap();
    for name in names() {
        let text = |key| String::from_iter(file::words(file::rule(name).unwrap(), key));
        assert!(root.join(format!("suites/questions/{}.yaml", text("question"))).is_file(), "{name}");
        assert_eq!(text("must").split(". ").count(), 2, "{name}");
        assert!(page.contains(&format!("\n| `{name}` |")), "{name}");
    }
}
