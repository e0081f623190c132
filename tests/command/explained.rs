//! The manual explains every key, option and exit code that the program has.
//!
//! The names come from the schemas, the registries and the definition of the command line, so a new name fails here until
//! a page has it. A generated page must give each name an entry with a text. A written page must name a key in its prose, a
//! heading, a table, or a commented line of an example. An example alone explains nothing.

use std::collections::BTreeSet;
use std::fs;

use clap::{Arg, Command};
use serde_json::Value;
use util::exit::Exit;

use crate::support::manual::{files_below, root};
use crate::support::{finish, raftcheck};

fn reference(file: &str) -> String {
    fs::read_to_string(root().join("docs/reference").join(file)).unwrap()
}

/// The text between this heading and the next one.
fn section<'p>(page: &'p str, heading: &str) -> &'p str {
    let (_, rest) = page.split_once(&format!("\n{heading}\n")).unwrap_or_else(|| panic!("no {heading}"));
    rest.split("\n#").next().unwrap()
}

/// The words in inline code, outside of code blocks.
fn code_words(text: &str) -> BTreeSet<&str> {
    let spans = text.split("```").step_by(2).flat_map(|prose| prose.split('`').skip(1).step_by(2));
    spans.flat_map(|code| code.split(|c: char| !c.is_alphanumeric() && !"-_".contains(c))).collect()
}

/// The keys that begin the commented lines of the examples.
fn commented_keys(text: &str) -> impl Iterator<Item = &str> {
    let lines =
        text.split("```yaml").skip(1).filter_map(|rest| rest.split("```").next()).flat_map(str::lines);
    lines.filter_map(|line| Some(line.split_once(" # ")?.0.split_once(':')?.0.trim_start_matches([' ', '-'])))
}

/// A check or a fault has a section under its name.
fn headings(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter_map(|line| line.strip_prefix("## "))
}

fn has_words(text: &str) -> bool {
    text.contains(char::is_alphabetic)
}

/// Whether a list has an item that begins with this name, and has a text after `separator`.
fn has_item(list: &str, name: &str, separator: &str) -> bool {
    let items = list.lines().filter_map(|line| line.strip_prefix("* `")?.strip_prefix(name));
    let mut items = items.filter(|rest| rest.starts_with(['`', ' ', '[']));
    items.any(|rest| rest.split_once(separator).is_some_and(|(_, text)| has_words(text)))
}

/// Whether a section has the item itself, or refers to the item of the `shared` section.
fn explains(own: &str, shared: &str, name: &str, separator: &str) -> bool {
    let mentions = own.lines().filter(|line| line.contains("Shared")).flat_map(|line| line.split('`'));
    let refers = mentions.filter_map(|mention| mention.split(':').next()).any(|mentioned| mentioned == name);
    has_item(own, name, separator) || refers && has_item(shared, name, separator)
}

/// Calls `visit` with the path and the schema of each key below `schema`.
fn walk<'s>(schema: &'s Value, path: &mut Vec<&'s str>, visit: &mut impl FnMut(&[&'s str], &'s Value)) {
    for item in schema.as_array().into_iter().flatten() {
        walk(item, path, visit);
    }
    for (keyword, value) in schema.as_object().into_iter().flatten() {
        if keyword != "properties" {
            walk(value, path, visit);
            continue;
        }
        for (key, inner) in value.as_object().unwrap() {
            path.push(key);
            visit(path, inner);
            walk(inner, path, visit);
            path.pop();
        }
    }
}

#[test]
fn each_key_of_a_store_file_is_explained() {
    let page = reference("store-keys.md");
    let items = page.lines().filter_map(|line| line.strip_prefix("* ")?.split_once(": "));
    let items = items.filter(|(_, meaning)| has_words(meaning));
    let with_an_item: BTreeSet<&str> = items.flat_map(|(names, _)| code_words(names)).collect();
    let named = code_words(&page);
    let (mut seen, mut missing) = (0, BTreeSet::new());
    walk(&suite::store_schema(), &mut Vec::new(), &mut |path, schema| {
        let key = path[path.len() - 1];
        // A key without a description, such as `once`, is a form of its parent, whose text explains it.
        let is_explained = match schema["description"].as_str() {
            Some(text) => has_words(text) && with_an_item.contains(key),
            None => path.len() > 1 && named.contains(key),
        };
        seen += 1;
        missing.extend((!is_explained).then(|| path.join(".")));
    });
    assert!(seen > 0 && missing.is_empty(), "store-keys.md does not explain {missing:#?}");
}

#[test]
fn each_key_of_a_suite_is_explained() {
    let mut files = files_below("docs", "md");
    files.retain(|file| !file.starts_with(root().join("docs/answers")));
    // The manual links to this page for the keys of questions.
    files.push(root().join("suites/README.md"));
    let pages: Vec<String> = files.iter().map(|file| fs::read_to_string(file).unwrap()).collect();
    let named: BTreeSet<&str> = pages
        .iter()
        .flat_map(|page| code_words(page).into_iter().chain(commented_keys(page)).chain(headings(page)))
        .collect();
    let (mut seen, mut missing) = (0, BTreeSet::new());
    walk(&suite::schema(&suite::registry()), &mut Vec::new(), &mut |path, schema| {
        let (key, parents) = path.split_last().unwrap();
        // A store file chooses the names of its own settings, and `list stores NAME` prints that file.
        let is_of_a_store_file = parents.last() == Some(&"rules") && schema["description"] == "";
        seen += 1;
        missing.extend((!is_of_a_store_file && !named.contains(key)).then(|| path.join(".")));
    });
    assert!(seen > 0 && missing.is_empty(), "no page explains {missing:#?}");
}

#[test]
fn each_setting_of_a_fault_a_workload_and_a_check_is_explained_in_its_section() {
    let registry = suite::registry();
    let (settings, checks) = (reference("fault-settings.md"), reference("checks.md"));
    let (of_faults, of_workloads) =
        (section(&settings, "## Shared settings"), section(&settings, "## Workloads"));
    let faults = registry.faults.iter().map(|fault| (&fault.entry, &settings, "##", of_faults));
    let workloads =
        registry.workloads.iter().map(|workload| (&workload.entry, &settings, "###", of_workloads));
    let checks = registry.checks.iter().map(|check| (&check.entry, &checks, "##", ""));
    for (entry, page, level, shared) in faults.chain(workloads).chain(checks) {
        let own = section(page, &format!("{level} {}", entry.name));
        for setting in entry.settings {
            assert!(explains(own, shared, setting.name, "): "), "`{}` of {}", setting.name, entry.name);
        }
    }
}

fn arguments(command: &Command) -> impl Iterator<Item = &Arg> {
    command.get_arguments().filter(|arg| !arg.is_hide_set() && arg.get_long() != Some("help"))
}

/// The page only names the commands for developing raftcheck, and leaves their options to `--help`.
#[test]
fn each_option_and_argument_is_explained() {
    let page = reference("commands.md");
    let (shared, other_names) = (section(&page, "## Shared options"), section(&page, "## Other names"));
    let development = code_words(section(&page, "## Commands for developing raftcheck"));
    let mut all = raftcheck::cli::command().disable_help_subcommand(true);
    all.build();
    for command in all.get_subcommands().filter(|command| !command.is_hide_set()) {
        let name = command.get_name();
        for arg in arguments(command) {
            assert!(
                arg.get_help().is_some_and(|help| has_words(&help.to_string())),
                "{name} {arg} has no help"
            );
            if development.contains(name) {
                continue;
            }
            let typed = arg.get_long().map_or_else(|| arg.to_string(), |long| format!("--{long}"));
            assert!(explains(section(&page, &format!("## {name}")), shared, &typed, "`: "), "{name} {arg}");
            for alias in arg.get_all_aliases().into_iter().flatten() {
                assert!(other_names.contains(&format!("* `--{alias}`: `{typed}`\n")), "{name} --{alias}");
            }
        }
    }
}

#[test]
fn each_exit_code_is_explained() {
    let page = reference("exit-codes.md");
    for code in Exit::ALL.map(Exit::code) {
        let row = page.lines().find_map(|line| line.strip_prefix(&format!("| {code} | ")));
        assert!(row.is_some_and(has_words), "{code}");
    }
}

/// Puts the definitions in the place of the references to them.
fn resolved(schema: &Value, definitions: &Value) -> Value {
    match schema {
        Value::Object(members) => match members.get("$ref").and_then(Value::as_str) {
            Some(name) => resolved(&definitions[name.trim_start_matches("#/$defs/")], definitions),
            None => {
                members.iter().map(|(key, member)| (key.clone(), resolved(member, definitions))).collect()
            }
        },
        Value::Array(items) => items.iter().map(|item| resolved(item, definitions)).collect(),
        other => other.clone(),
    }
}

#[test]
fn the_printed_schemas_are_small_and_lose_nothing() {
    let suites = suite::schema(&suite::registry());
    for (command, whole) in [(&["schema"][..], suites), (&["schema", "--store"], suite::store_schema())] {
        let text = finish(&mut raftcheck(command)).exits(0).stdout;
        assert!(text.len() < 500_000, "{command:?} prints {} bytes", text.len());
        let mut printed: Value = serde_json::from_str(&text).unwrap();
        let definitions = printed.as_object_mut().unwrap().remove("$defs").unwrap();
        assert!(resolved(&printed, &definitions) == whole, "{command:?}");
    }
}
