use std::path::Path;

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
    let registry = suite::with_store(suite::registry(), "kv.yaml", file.description);
    Checklist {
        files: vec![RuleFile::built_in()],
        store: Some("kv.yaml".to_owned()),
        sets: Vec::new(),
        registry,
        nodes: None,
    }
}

/// The reason why a rule is not tested.
fn lack(checklist: &Checklist, rule: &str) -> Option<String> {
    match checklist.assumed_habits().and_then(|habits| checklist.scenario(rule, &habits)) {
        Ok(_) => None,
        Err(Unfit::Lacks(why)) => Some(why),
        Err(Unfit::Invalid(problems)) => panic!("{rule}: {problems}"),
    }
}

#[test]
fn every_scenario_is_a_suite_whichever_habit_the_store_has_or_lacks() {
    let checklist = checklist(STORE);
    let usual = checklist.assumed_habits().unwrap();
    for habit in habits::names() {
        assert!(file::built_in("lacks").value.entry(habit).is_some(), "{habit}");
        assert!(usual.has(habit) || habit == "pre_vote", "nothing finds the habit `{habit}`");
        let mut habits = usual.clone();
        if !habits.names.remove(habit) {
            habits.names.insert(habit);
        }
        assert!(checklist.measurement(&habits).is_ok(), "{habit}");
        for rule in checklist.names() {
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
    let Scenario { suite, text, .. } = checklist.scenario("vote", &habits).unwrap();
    let again = suite::read("suite.yaml", text.as_bytes(), &[], &checklist.registry).unwrap();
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
        (without("status"), "figure-8", "add `commit` and `last-index` under `status`"),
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
    for MapEntry { key: name, value: rule, .. } in file::built_in("rules").value.entries() {
        let text = |key| String::from_iter(file::words(rule, key));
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

fn own(text: &str) -> Result<Checklist, Problems> {
    Ok(Checklist {
        files: vec![RuleFile::read("own.yaml", text.as_bytes(), &[RuleFile::built_in()])?],
        ..checklist(STORE)
    })
}

#[test]
fn a_rule_of_the_user_branches_on_the_habits_and_calls_both_kinds_of_procedure() {
    let checklist = own(OWN).unwrap();
    let mut habits = checklist.assumed_habits().unwrap();
    let Scenario { suite, text, .. } = checklist.scenario("restarts", &habits).unwrap();
    assert_eq!(suite.title(), "own/restarts");
    assert!(
        text.contains("- wait: 2s\n") && text.contains("2 failovers.") && !text.contains("restart-all"),
        "{text}"
    );
    habits.names.insert("pre_vote");
    let text = checklist.scenario("restarts", &habits).unwrap().text;
    assert!(
        text.contains("restart: all") && text.contains("  settle:") && !text.contains("wait: 2s"),
        "{text}"
    );
}

#[test]
fn a_mistake_in_a_rule_of_the_user_is_shown_at_its_line() {
    for (right, wrong, line, message) in [
        ("only-if: pre_vote", "only-if: prevote", 12, "there is no habit `prevote`"),
        ("call: settle", "call: setle", 11, "`setle`"),
        ("wait: 2 failovers", "wiat: 2 failovers", 13, "`wiat`"),
        ("  restarts:", "  vote:", 6, "`rules` also has a rule `vote`"),
        ("needs: term", "system: { nodes: 5 }", 9, "a rule has no key `system`"),
        ("    must: Keep it.\n", "", 6, "has no `must`"),
        ("name: own", "name: own\nsteps: []", 3, "has no key `steps`"),
    ] {
        let fitted = own(&OWN.replace(right, wrong)).map_err(Unfit::Invalid).and_then(|checklist| {
            checklist.scenario("restarts", &checklist.assumed_habits()?).map(|scenario| scenario.text)
        });
        let Err(Unfit::Invalid(problems)) = fitted else { panic!("{wrong}: {fitted:?}") };
        let first = &problems.located()[0];
        assert!(first.line == line && first.message.contains(message), "{problems}");
    }
}

#[test]
fn the_built_in_rules_name_only_habits_that_exist() {
    let mut out = yaml::diagnostics::Diagnostics::default();
    file::check_habits(&RuleFile::built_in().root, &mut out);
    assert!(out.is_empty(), "{}", out.into_problems(NAME, TEXT.to_owned(), &[]));
}

#[test]
fn a_copy_of_the_built_in_rules_gives_the_same_scenarios() {
    let original = checklist(STORE);
    let copy = Checklist {
        files: vec![RuleFile::read("copy.yaml", TEXT.as_bytes(), &[]).unwrap()],
        ..original.clone()
    };
    let habits = original.assumed_habits().unwrap();
    let suites = |checklist: &Checklist| {
        let scenarios = checklist.names().map(|rule| checklist.scenario(rule, &habits));
        Vec::from_iter(
            scenarios.chain([checklist.measurement(&habits)]).map(|scenario| scenario.unwrap().suite),
        )
    };
    assert!(suites(&copy) == suites(&original));
}
