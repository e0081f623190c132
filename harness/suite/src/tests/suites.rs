//! The suites of this repository and the examples of the registries, against the real registry.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use checker::params::{Param, Setting, SettingType};
use stores::intern;
use stores::registry::SystemKind;
use stores::view::ViewField;

use super::schema::{invalid, yaml};
use crate::registries::registry_of;
use crate::{Suite, WorkloadEntry, is_yaml, read, read_file, registry, schema};

/// The bundled store has no actions, and gives its members by address.
const NEED_A_STORE_FILE: [&str; 3] = ["action", "change-address", "restore-backup"];

fn suites(directory: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(directory).expect("the suites can be listed") {
        let path = entry.expect("the suites can be listed").path();
        if path.is_dir() {
            suites(&path, found);
        } else if is_yaml(&path) {
            found.push(path);
        }
    }
}

fn accept(source: &str) -> Suite {
    read("suite.yaml", source.as_bytes(), &[], &registry())
        .unwrap_or_else(|problems| panic!("{source}\n{problems}"))
}

#[test]
fn every_suite_is_read_and_valid() {
    let mut found = Vec::new();
    suites(Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../suites")), &mut found);
    assert!(found.len() >= 7, "{found:?}");
    let schema = schema(&registry());
    for path in found {
        let source = fs::read_to_string(&path).expect("a suite can be read");
        println!("{}", path.display());
        let tree = yaml(&source);
        assert_eq!(invalid(&schema, &tree, "suite"), None);
        // A portable scenario need not fit the bundled node. The tests of scenarios read each one for several stores.
        if tree.get("scenario").is_some() && crate::scenario::outline("suite", source.as_bytes()).is_ok() {
            continue;
        }
        let file = read_file("suite", source.as_bytes(), &[], &registry())
            .unwrap_or_else(|problems| panic!("{problems}"));
        let comments = source.lines().take_while(|line| line.starts_with("# ")).count();
        // A question says itself what the suite shows.
        let question = file.question.is_some();
        assert!(
            comments == 2 || question || source.starts_with("# This suite violated"),
            "{}: a suite opens with what it shows, in two lines",
            path.display()
        );
    }
}

#[test]
fn every_example_is_read_and_its_own() {
    let words = registry();
    let head = "version: 1\nname: example\nduration: 30s\n";
    for system in words.systems() {
        let example = &system.entry.example;
        let source = |kind| format!("{head}system: {example}\nworkload: {{ kind: {kind} }}\n");
        let kinds = [("write", "register, mix: { write: 1 }"), ("enqueue", "queue"), ("add", "set")];
        let fitting = kinds.iter().find(|(function, _)| system.facts.ops.contains(function));
        let suite = accept(&source(fitting.expect("each store takes one of these workloads").1));
        assert_eq!(suite.system.system, system.entry.name);
    }
    let on = |store| format!("{head}system: {{ use: {store} }}\n");
    let doing = |workload: &WorkloadEntry| {
        let store = match workload.entry.name {
            "append" => "raftkv",
            "watch" => "etcd-gateway",
            "bank" => "postgres",
            _ => "redis-sentinel",
        };
        format!("{}{}", on(store), workload.entry.example)
    };
    for workload in &words.workloads {
        assert_eq!(accept(&doing(workload)).workload.kind, workload.entry.name);
    }
    let head = format!("{}workload: {{ kind: register }}\n", on("raftkv"));
    for fault in &words.faults {
        // A twin needs a host, an upgrade another program.
        let store = if NEED_A_STORE_FILE.contains(&fault.entry.name) {
            "etcd-gateway"
        } else {
            "raftkv, spares: 1, programs: { old: sh }"
        };
        let head = head.replace("raftkv", store);
        let example = fault.entry.example.lines().map(|line| format!("    {line}\n")).collect::<String>();
        let suite = accept(&format!("{head}faults:\n  every: 3s\n  mix:\n{example}"));
        assert!(
            suite.faults.expect("there are faults").mix.iter().any(|used| used.fault == fault.entry.name)
        );
    }
    for check in &words.checks {
        let fits = |workload: &&WorkloadEntry| {
            [workload.checks, workload.optional_checks].concat().contains(&check.entry.name)
        };
        let head = words.workloads.iter().find(fits).map_or_else(|| head.clone(), doing);
        // No built-in store has `never`. The tests of the command have a store with it.
        let head = match check.entry.name {
            "never" => continue,
            "commit-advances" | "assertions" => head.replace("raftkv", "etcd-gateway"),
            _ => head,
        };
        let suite = accept(&format!("{head}{}\n", check.entry.example));
        assert!(suite.checks.iter().any(|used| used.check == check.entry.name), "{}", check.entry.example);
    }
}

/// Every setting without a value, every preset and every listed value of a rule is something that the reader takes.
#[test]
fn defaults_and_listed_values_are_accepted() {
    let words = registry();
    assert!(words.systems().next().is_some() && !words.faults.is_empty() && !words.checks.is_empty());
    for system in words.systems() {
        let Some(rule_book) = &system.rules else { continue };
        assert!(rule_book.presets.iter().any(|(preset, _)| *preset == rule_book.default_preset));
        for rule in &rule_book.rules {
            for value in rule.values.iter().chain([&rule.default]) {
                assert_eq!((rule_book.check)(&rule.name, value), Ok(()), "{}: {value}", rule.name);
            }
            assert!(rule.values.is_empty() != rule.form.is_empty(), "{}: words or a form", rule.name);
        }
    }
    for fault in
        words.faults.iter().filter(|fault| fault.entry.settings.iter().all(|set| set.default.is_some()))
    {
        let source = format!(
            "version: 1\nname: x\nduration: 30s\nsystem: {{ use: raftkv }}\nworkload: {{ kind: set }}\n\
             faults: {{ every: 3s, mix: [{}] }}\n",
            fault.entry.name
        );
        let store = if NEED_A_STORE_FILE.contains(&fault.entry.name) {
            "etcd-gateway"
        } else {
            "raftkv, spares: 1, programs: { old: /bin/true }"
        };
        accept(&source.replace("raftkv", store));
    }
}

/// A fault that no suite uses is one that nobody sees at work.
#[test]
fn every_fault_is_used_by_a_suite_and_those_for_any_process_by_one_of_etcd() {
    let mut found = Vec::new();
    for folder in
        ["suites", "suites/broken", "suites/reads", "suites/upgrade", "suites/etcd", "suites/stores"]
    {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(folder);
        let files = fs::read_dir(&folder).expect("the suites can be listed");
        found.extend(files.map(|file| file.expect("a suite").path()).filter(|path| is_yaml(path)));
    }
    let mut used = BTreeSet::new();
    let mut of_etcd = BTreeSet::new();
    for path in found {
        let suite = accept(&fs::read_to_string(&path).expect("a suite can be read"));
        let faults = suite.faults.iter().flat_map(|plan| plan.mix.iter().map(|entry| entry.fault.clone()));
        match suite.system.system.as_str() {
            "etcd" => of_etcd.extend(faults),
            _ => used.extend(faults),
        }
    }
    let words = registry();
    let etcd = words.systems().find(|system| system.entry.name == "etcd").expect("etcd");
    // Those that break what any Raft relies on say nothing about etcd, and only one build of it is installed.
    let unsafe_by_nature =
        ["upgrade", "disk-error", "disk-full", "disk-flip", "disk-damage", "data-damage", "twin"];
    for kind in nemesis::faults::registry() {
        assert!(used.contains(kind.name), "no suite uses {}", kind.name);
        let fits = etcd.lacks(words.fault(kind.name).expect("a fault"), &crate::defaults(kind.settings));
        // Changes of members and of settings do not work on just any process.
        let needs = (kind.needs)(&crate::defaults(kind.settings));
        if fits.is_empty() && !unsafe_by_nature.contains(&kind.name) && !needs.returns && !needs.starts {
            assert!(of_etcd.contains(kind.name), "no suite of etcd uses {}", kind.name);
        }
    }
}

#[test]
fn a_system_that_is_made_while_the_program_runs_has_words_of_its_own() {
    let reads = Setting {
        name: intern::text(&String::from("reads")),
        kind: SettingType::Word(intern::texts(["local", "log"])),
        default: Some("log"),
        doc: "Where reads are answered.",
    };
    let mine = SystemKind {
        name: intern::text(&["my", "store"].concat()),
        settings: vec![reads].leak(),
        tells: vec![ViewField::Role].leak(),
        failpoints: intern::texts(["mid_apply"]),
        rules: None,
        ..stores::registry::BUNDLED
    };
    let words = registry_of(&[mine]);
    let read = |settings: &str, condition: &str| {
        let text = format!(
            "version: 1\nname: x\nsystem: {{ use: mystore, {settings} }}\nsteps:\n  - wait: {condition}\nchecks: [linearizable]\n"
        );
        read("suite.yaml", text.as_bytes(), &[], &words).map_err(|problems| problems.to_string())
    };
    let suite = read("reads: local", "role(n1) = leader").unwrap_or_else(|problems| panic!("{problems}"));
    assert_eq!(suite.system.settings.0["reads"], Param::Text("local".to_owned()));
    let problems = read("reads: loca", "commit(n1) = 1").expect_err("neither is known");
    assert!(problems.contains("did you mean `local`"), "{problems}");
    assert!(problems.contains("`mystore` does not report `commit`"), "{problems}");
}

#[test]
fn the_places_of_crash_at_are_those_of_the_bundled_node() {
    let words = registry();
    let raftkv = words.systems().find(|system| system.entry.name == "raftkv").expect("raftkv");
    assert_eq!(nemesis::faults::POINTS, raftkv.failpoints);
}

#[test]
fn a_fault_that_needs_a_spare_host_says_so_once() {
    let text = |spares: &str| {
        format!(
            "version: 1\nname: x\nduration: 30s\nsystem: {{ use: raftkv{spares} }}\nworkload: {{ kind: set }}\n\
             faults: {{ every: 3s, mix: [twin] }}\n"
        )
    };
    let refused = |spares: &str| {
        let text = text(spares);
        let refused = read("suite.yaml", text.as_bytes(), &[], &registry());
        refused.expect_err("no spare host").to_string()
    };
    assert!(refused("").contains("say `spares: 1` in `system`"), "{}", refused(""));
    assert!(!refused(", spares: many").contains("a host that no node lives on"));
    accept(&text(", spares: 1"));
    let both = text(", spares: 2").replace("mix: [twin]", "mix: [twin, add-member]");
    let refused = read("suite.yaml", both.as_bytes(), &[], &registry()).expect_err("hosts for both");
    assert!(refused.to_string().contains("either for twins or for new members"), "{refused}");
}
