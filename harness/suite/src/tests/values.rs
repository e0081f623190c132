//! Reading values as people write them.

use script::expr::Text;
use script::model::{StepOperation, Verb};

use super::registry::registry;
use crate::{Colour, SuiteFile, read_file};

const HEAD: &str = "version: 1\nname: x\nsystem: { use: raftkv, nodes: 3 }\nchecks: [linearizable]\nsteps:\n";

fn file(steps: &str) -> Result<SuiteFile, String> {
    read_file("suite.yaml", format!("{HEAD}{steps}").as_bytes(), &[], &registry())
        .map_err(|problems| problems.render(Colour::Plain))
}

/// The value of the last step, and what its author is warned of.
fn written(steps: &str) -> (Text, String) {
    let mut file = file(steps).unwrap_or_else(|problems| panic!("{steps}: {problems}"));
    let warnings = file.warnings.map(|warnings| warnings.to_string()).unwrap_or_default();
    let mut steps = file.suites.remove(0).script.expect("there are steps").steps;
    match steps.pop().expect("there is one").verb {
        Verb::Operation(StepOperation { call, sees, .. }) => {
            (call.value.or(sees).expect("it has a value"), warnings)
        }
        other => panic!("{other:?}"),
    }
}

fn put(value: &str) -> String {
    format!("  - put:\n      key: k\n      value: {value}\n")
}

#[test]
fn what_stands_in_quotes_is_a_text() {
    for text in [
        "2026-01-01",
        "555-1234",
        "007",
        "1.10",
        "12:30",
        "0x1F",
        "yes",
        "no",
        "on",
        "off",
        "true",
        "null",
        "~",
        "none",
        "n1",
        "leader",
        "5s",
        "3/2",
        "+49 30 1234",
        "{ \\\"a\\\": 1 }",
        "it's",
        "",
        " ",
        "term(",
    ] {
        let (value, warnings) = written(&put(&format!("\"{text}\"")));
        assert_eq!(value, Text::literal(&text.replace('\\', "")), "{text}");
        assert_eq!(warnings, "", "{text}");
    }
    let (value, _) = written(&put("'it''s'"));
    assert_eq!(value, Text::literal("it's"));
    let json = serde_json::to_string(&value).expect("a text");
    assert_eq!(serde_json::from_str::<Text>(&json).expect("what was written is read"), value);
}

#[test]
fn without_quotes_only_numbers_and_names_are_values() {
    for (value, stored) in [("7", "7"), ("-5", "-5"), ("99999999999999999999", "99999999999999999999")] {
        let (read, warnings) = written(&put(value));
        assert_eq!((read.text.as_str(), warnings.as_str()), (stored, ""));
    }
    for value in
        ["1.10", "12:30", "0x1F", "yes", "alice", "n1", "leader", "none", "5s", "3/2", "two words", "1,000"]
    {
        let problems = file(&put(value)).map(drop).expect_err(value);
        assert!(problems.contains(&format!("`{value}` is no value")), "{problems}");
        assert!(problems.contains(&format!("a text stands in quotes: `\"{value}\"`")), "{problems}");
    }
    for value in ["", "null", "~"] {
        let problems = file(&put(value)).map(drop).expect_err(value);
        assert!(problems.contains("a value is missing here"), "{problems}");
    }
}

#[test]
fn what_looks_like_a_calculation_gets_a_warning() {
    for (value, read, warning) in [
        ("555-1234", "'555-1234'", "`555-1234` is a text, and no calculation"),
        ("2026-01-01", "'2026-01-01'", "`2026-01-01` is a text, and no calculation"),
        ("5 - 1", "5 - 1", "`5 - 1` is calculated, and its result is the value"),
        ("007", "007", "`007` is the number 7"),
    ] {
        let (found, warnings) = written(&put(value));
        assert_eq!(found.text, read);
        assert!(warnings.contains(warning) && warnings.contains("suite.yaml: 1 warning\n"), "{warnings}");
        assert!(warnings.contains("suite.yaml:8:14"), "with its place: {warnings}");
    }
}

#[test]
fn names_and_replies_are_values_only_without_quotes() {
    let steps = |value: &str| format!("  - get: {{ key: k, as: r }}\n  - let: {{ x: 5 }}\n{}", put(value));
    for value in ["x", "x + 1", "reply(r)"] {
        assert_eq!(
            written(&steps(value)),
            (Text::try_from(value.to_owned()).unwrap(), String::new()),
            "{value}"
        );
        let (text, warnings) = written(&steps(&format!("\"{value}\"")));
        assert_eq!(text, Text::literal(value));
        assert!(warnings.contains(&format!("`{value}` is a text here")), "{warnings}");
    }
    let problems = file(&steps("reply(s)")).map(drop).expect_err("there is no s");
    assert!(problems.contains("there is no operation `s`"), "{problems}");
}

#[test]
fn a_read_sees_a_value_a_list_or_nothing() {
    for (sees, read) in [
        ("1", "1"),
        ("none", "none"),
        ("\"none\"", "'none'"),
        ("[1, 2]", "[1, 2]"),
        ("[\"a\", 'b c']", "['a', 'b c']"),
        ("[]", "[]"),
        ("\"[1, 2]\"", "'[1, 2]'"),
    ] {
        assert_eq!(written(&format!("  - get: {{ key: k, sees: {sees} }}\n")).0.text, read);
    }
}

#[test]
fn a_condition_or_a_node_may_have_quotes() {
    let steps = "  - elect: \"n1\"\n    label: led\n  - wait: \"elapsed(led) >= 1s\"\n  - let: { L: \"leader()\", d: \"2026-01-01\" }\n  \
                 - kill: \"L\"\n  - call: write\n    with: { node: \"n2\", value: \"007\" }\n  - put: { at: \"n2\", key: k, value: d }\n\
                 procedures:\n  write:\n    takes: [node, value]\n    steps: [{ put: { at: node, key: k, value: value } }]\n";
    let file = file(steps).unwrap_or_else(|problems| panic!("{problems}"));
    assert_eq!(file.warnings.map(|warnings| warnings.to_string()), None);
    let steps = &file.suites[0].script.as_ref().expect("there are steps").steps;
    let Verb::Let(bindings) = &steps[2].verb else { panic!("{:?}", steps[2]) };
    assert_eq!(bindings[1].1, Text::literal("2026-01-01"));
    let Verb::Call { with, .. } = &steps[4].verb else { panic!("{:?}", steps[4]) };
    assert_eq!((with[0].1.text.as_str(), &with[1].1), ("n2", &Text::literal("007")));
}

#[test]
fn a_key_is_not_empty() {
    for step in [
        "get: { key: \"\" }",
        "put: { key: '', value: 1 }",
        "crash-at: { node: n1, point: mid_apply, key: \"\" }",
    ] {
        let problems = file(&format!("  - {step}\n")).map(drop).expect_err(step);
        assert!(problems.contains("a key has at least one character"), "{problems}");
    }
}

#[test]
fn a_run_that_ends_as_it_is_is_not_asked_for_final_reads() {
    let read = |more: &str| {
        let text = format!(
            "{}  - put: {{ key: k, value: 1 }}\nfinish: as-is\n{more}",
            HEAD.replace("checks: [linearizable]\n", "")
        );
        let file = read_file("suite.yaml", text.as_bytes(), &[], &crate::registry());
        let mut file = file.unwrap_or_else(|problems| panic!("{problems}"));
        let checks = file.suites.remove(0).checks.into_iter().map(|check| check.check);
        (checks.collect::<Vec<_>>(), file.warnings.map(|warnings| warnings.to_string()).unwrap_or_default())
    };
    let (checks, warnings) = read("");
    assert!(
        checks.contains(&"linearizable".to_owned()) && !checks.contains(&"lost-commits".to_owned()),
        "{checks:?}"
    );
    assert_eq!(warnings, "");
    let (checks, warnings) = read("checks: [lost-commits]\n");
    assert_eq!(checks, ["lost-commits"]);
    assert!(
        warnings.contains("`lost-commits` stays undecided") && warnings.contains("`finish: heal`"),
        "{warnings}"
    );
    let other = "checks: [lost-commits, linearizable]\nexpect: { violates: [linearizable] }\n";
    assert_eq!(read(other).1, "", "the expected violation decides this run");
}
