//! Every store file and every suite in the manual is valid, and so is every excerpt of one, once it stands in a whole file.

use std::fs;
use std::path::{Path, PathBuf};

use suite::{read_file, read_store, registry};

const NODE: &str = "name: kv\nmembers: '{address}'\nleader: { get: /role, has: leader }\n";
const STARTS: [&str; 2] = ["start: ./kv {members}\n", "services: { kv: ./kv }\n"];
const CLIENTS: [&str; 2] = [
    "  port: 8000\n  read: { get: '/{key}', missing: 404 }\n  write: { put: '/{key}', body: '{value}' }\n",
    "  sql: postgresql://test@{address}:5432/test\n",
];
const SYSTEMS: [&str; 3] = ["raftkv", "etcd-gateway", "redis-sentinel"];
const LOAD: &str =
    "workload: { kind: register }\nduration: 20s\nfaults: { every: 2s, mix: [kill: { for: 1s }] }\n";

/// These pages show workflows and the files of profiles, or their generator tests them.
const OTHER_PAGES: [&str; 4] = ["ci.md", "profiles.md", "fault-settings.md", "answers"];

fn pages_below(path: &Path) -> Vec<PathBuf> {
    match fs::read_dir(path) {
        _ if OTHER_PAGES.iter().any(|other| path.ends_with(other)) => Vec::new(),
        Ok(entries) => entries.flat_map(|entry| pages_below(&entry.unwrap().path())).collect(),
        Err(_) => Vec::from_iter(path.extension().is_some_and(|end| end == "md").then(|| path.to_owned())),
    }
}

/// The excerpt, followed by those entries of the whole file that it lacks. `indent` is that of their keys.
fn completed(excerpt: &str, whole: &str, indent: &str) -> String {
    let mut is_kept = true;
    let kept = whole.lines().filter(|line| {
        if let Some(entry) = line.strip_prefix(indent).filter(|entry| !entry.starts_with(' ')) {
            let key = format!("{}:", entry.split(':').next().unwrap());
            is_kept = !excerpt.lines().any(|own| own.starts_with(&key));
        }
        is_kept
    });
    let own = excerpt.lines().map(|line| format!("{indent}{line}\n"));
    own.chain(kept.map(|line| format!("{line}\n"))).collect()
}

/// What is wrong with an example in each of the places where it could stand. Empty if it is valid in one.
fn mistakes(example: &str) -> Vec<String> {
    let (mut stores, mut suites) = (vec![example.to_owned()], vec![example.to_owned()]);
    // A file with a name is meant to be complete.
    if !example.lines().any(|line| line.starts_with("name:")) {
        for (start, client) in STARTS.iter().flat_map(|start| CLIENTS.map(|client| (start, client))) {
            stores.push(completed(example, &format!("{NODE}{start}client:\n{client}"), ""));
            stores.push(format!("{NODE}{start}client:\n{}", completed(example, client, "  ")));
        }
        for head in SYSTEMS.map(|system| format!("version: 1\nname: example\nsystem: {{ use: {system} }}\n"))
        {
            suites.push(completed(example, &format!("{head}{LOAD}"), ""));
            suites.push(format!("{head}steps:\n{example}"));
            suites.push(format!("{head}steps: [put: {{ key: k, value: 1 }}]\n{example}"));
            let cell = completed(example, "", "    ");
            suites.push(format!(
                "{head}{LOAD}matrix:\n  - {{ cell: healthy, expect: safe }}\n  - cell: other\n{cell}"
            ));
        }
    }
    let of_stores = stores.iter().map(|text| read_store("kv.yaml", text.as_bytes(), Path::new("/kv")).err());
    let of_suites =
        suites.iter().map(|text| read_file("suite.yaml", text.as_bytes(), &[], &registry()).err());
    let all: Option<Vec<_>> = of_stores.chain(of_suites).collect();
    all.into_iter().flatten().map(|problems| problems.to_string()).collect()
}

#[test]
fn every_example_of_a_store_file_or_a_suite_is_valid() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let (mut examples, mut wrong) = (0, String::new());
    for page in ["docs", "README.md", "README.zh.md"].iter().flat_map(|name| pages_below(&root.join(name))) {
        for block in fs::read_to_string(&page).unwrap().split("```yaml\n").skip(1) {
            // Some blocks go on with the steps that use their store file.
            let example = block.split("```").next().unwrap().split("\n# in a ").next().unwrap();
            // A file of rules is no suite. The crate `rules` reads it.
            if example.contains("\nrules:\n") {
                continue;
            }
            examples += 1;
            let example = example.replace("use: ./my-kv.yaml", "use: etcd-gateway");
            if let Some(nearest) = mistakes(&example).into_iter().min_by_key(String::len) {
                wrong += &format!("{}:\n{example}{nearest}\n", page.display());
            }
        }
    }
    assert!(examples > 50 && wrong.is_empty(), "{examples} examples\n{wrong}");
}
