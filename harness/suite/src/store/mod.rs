//! From the bytes of a store file to a [`Description`], or to everything that is wrong with it at once.
//!
//! The file has the same reader as suites, so that its mistakes are shown with their places, too. Invariant: every placeholder of
//! a description that was read is known, so that no run begins with `{peeers}` in a command. Deliberately absent: what the parts
//! of a description do; see the crate `stores`.

mod adapt;
mod calls;
mod known;
mod requests;
mod rows;
mod schema;
pub mod shipped;

use std::path::Path;

pub(super) use adapt::{adapt, resize};
use basics::suggest;
use checker::transactions::Isolation;
use known::{KnownNames, can_be_a_name};
pub use schema::store_schema;
use stores::described::maelstrom::{Exercise, FirstNode};
use stores::described::{
    Description, FUNCTIONS, Keeps, MemberList, MemberScope, NodeFile, StoreSetting, WriteTime, placeholders,
};

use super::diagnostics::{Diagnostic, Diagnostics, Problems, SourceSpan};
use super::fields::{Fields, items, scalar};
use super::settings::{malformed, word};
use super::tree::{self, MapEntry, YamlNode, YamlValue};
use super::{characters, encoding, scalars};

/// The placeholders that every text about a node may contain.
const OF_NODES: [&str; 8] = ["name", "number", "index", "address", "port", "data", "folder", "count"];
/// The placeholders that the text for one member of a list may contain.
const OF_MEMBERS: [&str; 5] = ["name", "number", "index", "address", "port"];

/// How long the nodes of a Maelstrom program get to agree, as in Maelstrom, and to accept writes again.
const MAELSTROM_CONVERGES_NS: u64 = 10_000_000_000;
const MAELSTROM_RECOVERY_NS: u64 = 30_000_000_000;

/// Reads a store file. `folder` is where it lies.
pub fn read_store(file: &str, bytes: &[u8], folder: &Path) -> Result<Description, Problems> {
    let mut out = Diagnostics::default();
    let source = encoding::text(bytes, &mut out);
    let root = if out.is_empty() { tree::parse(&source, &mut out) } else { None };
    let read = root.and_then(|mut root| {
        characters::clean(&mut root, &source, &mut out);
        store(&root, folder, &KnownNames::nothing(&source), &mut out)
    });
    match read {
        Some(description) if out.is_empty() => Ok(description),
        _ => {
            if out.is_empty() {
                out.push(Diagnostic::new(SourceSpan::file(0..0), "the store file cannot be read"));
            }
            Err(out.into_problems(file, source, &[]))
        }
    }
}

fn store(root: &YamlNode, folder: &Path, nothing: &KnownNames, out: &mut Diagnostics) -> Option<Description> {
    let mut fields = Fields::of(root, "the store file", out)?;
    let name = fields.require("name", "name: my-kv", out).and_then(|entry| {
        let text = &scalar(&entry.value, "a name", out)?.text;
        if super::decode::names_a_directory(text) {
            return Some(text.clone());
        }
        let message = format!("`{text}` cannot name a store");
        out.push(Diagnostic::new(entry.value.place.clone(), message).help(super::decode::DIRECTORY_NAMES));
        None
    });
    let settings = settings(&mut fields, out);
    let lists = lists(&mut fields, nothing, out);
    let chosen = nothing.and(settings.iter().map(|setting| setting.name.as_str()));
    let known = chosen.and(OF_NODES).and(lists.iter().map(|list| list.name.as_str()));
    let (first_start, start) = starts(&mut fields, &known, out);
    let files = files(&mut fields, &known, out);
    let environment = pairs(&mut fields, "environment", out, |entry, text, out| {
        nothing.check(&entry.key, &entry.key_place, out);
        known.check(text, &entry.value.place, out);
        known.refuse_variables(text, &entry.value.place, out);
    });
    let version = command(&mut fields, "version", &chosen.and(["folder"]), out);
    let build = command(&mut fields, "build", &chosen.and(["folder"]), out);
    let maelstrom = choice(&mut fields, "maelstrom", &Exercise::ALL, out);
    let first_node = fields
        .has("maelstrom")
        .then(|| choice(&mut fields, "first-node", &FirstNode::ALL, out).unwrap_or(FirstNode::N0));
    let (mut client, headers) = match maelstrom {
        Some(exercise) => (Some(exercise.client()), Vec::new()),
        // The name of the exercise is wrong, and that was said.
        None if fields.has("maelstrom") => (None, Vec::new()),
        None => calls::read(&mut fields, &chosen, out)
            .map_or((None, Vec::new()), |(client, headers)| (Some(client), headers)),
    };
    let mut probe = |name, out: &mut Diagnostics| {
        let entry = fields.take(name)?;
        requests::probe(&entry.value, name, &known, out)
    };
    let (mut ready, mut leader) = (probe("ready", out), probe("leader", out));
    let mut prepare = fields.take("prepare").and_then(|entry| requests::prepare(&entry.value, &known, out));
    let steps = client.iter_mut().flat_map(|client| &mut client.calls).flat_map(|call| &mut call.steps);
    let probes = [&mut ready, &mut leader, &mut prepare].into_iter().flatten();
    for request in steps.map(|step| &mut step.request).chain(probes.map(|probe| &mut probe.request)) {
        requests::add_headers(request, &headers);
    }
    let keeps =
        choice(&mut fields, "keeps", &[("everything", Keeps::Everything), ("nothing", Keeps::Nothing)], out);
    let ordinary_user = choice(&mut fields, "user", &[("root", false), ("ordinary", true)], out);
    let crash_is_violation = choice(&mut fields, "crashes", &[("note", false), ("violation", true)], out);
    let levels: Vec<_> = Isolation::WORDS.iter().map(|word| (*word, *word)).collect();
    let isolation = choice(&mut fields, "isolation", &levels, out);
    let mut time = |name, out: &mut Diagnostics| time(&mut fields, name, out);
    let (recovery_ns, startup_ns) = (time("recovery", out), time("startup", out));
    let converges_ns = Some(time("converges", out)).filter(|ns| *ns > 0);
    let (start_interval_ns, failover_ns) = (time("start-interval", out), time("failover", out));
    let mut text = |name, out: &mut Diagnostics| {
        let entry = fields.take(name)?;
        scalar(&entry.value, "a text", out).map(|scalar| scalar.text.clone())
    };
    let (about, install) = (text("about", out), text("install", out));
    fields.finish(out);
    Some(Description {
        name: name?,
        about: about.unwrap_or_default(),
        folder: folder.to_owned(),
        settings,
        lists,
        files,
        first_start,
        start,
        environment,
        version,
        install: install.unwrap_or_default(),
        prepare,
        ready,
        leader,
        client: client?,
        recovery_ns: if recovery_ns == 0 && maelstrom.is_some() {
            MAELSTROM_RECOVERY_NS
        } else {
            recovery_ns
        },
        startup_ns,
        start_interval_ns,
        keeps: keeps.or(maelstrom.map(|_| Keeps::Nothing)).unwrap_or_default(),
        build,
        ordinary_user: ordinary_user.unwrap_or(false),
        converges_ns: converges_ns
            .or(maelstrom.is_some_and(Exercise::is_eventual).then_some(MAELSTROM_CONVERGES_NS)),
        isolation: isolation.map(str::to_owned),
        maelstrom,
        first_node: first_node.unwrap_or_default(),
        crash_is_violation: crash_is_violation.unwrap_or(false),
        failover_ns,
    })
}

/// The value of a key that is one of some words.
fn choice<T: Copy>(
    fields: &mut Fields<'_>,
    key: &'static str,
    values: &[(&'static str, T)],
    out: &mut Diagnostics,
) -> Option<T> {
    let node = &fields.take(key)?.value;
    let words: Vec<&str> = values.iter().map(|(word, _)| *word).collect();
    let found = word(node, &scalar(node, &suggest::one_of(&words), out)?.text, &words, key, out)?;
    values.iter().find(|(word, _)| *word == found).map(|(_, value)| *value)
}

/// `settings: { reads: [verify, local] }`.
fn settings(fields: &mut Fields<'_>, out: &mut Diagnostics) -> Vec<StoreSetting> {
    let Some(entry) = fields.take("settings") else { return Vec::new() };
    let YamlValue::Map(entries) = &entry.value.value else {
        let message = "`settings` is a map from names to lists of values";
        out.push(
            Diagnostic::new(entry.value.place.clone(), message)
                .help("write `settings: { reads: [log, local] }`"),
        );
        return Vec::new();
    };
    let reserved = |name: &str| {
        OF_NODES.contains(&name) || FUNCTIONS.iter().any(|(_, placeholders)| placeholders.contains(&name))
    };
    let mut settings = Vec::new();
    for entry in entries {
        if reserved(&entry.key) || !can_be_a_name(&entry.key) {
            let message = format!("a setting cannot be called `{}`", entry.key);
            let help = "its name is also a placeholder: use lower-case letters, digits, `-` and `_`, and no placeholder of the reader's own";
            out.push(Diagnostic::new(entry.key_place.clone(), message).help(help));
            continue;
        }
        let values = items(&entry.value).iter();
        let values: Vec<String> = values
            .filter_map(|item| scalar(item, "a value", out).map(|scalar| scalar.text.clone()))
            .collect();
        // `{name}` and the like may be meant for a client program, which gets the settings as they are.
        for item in items(&entry.value) {
            let YamlValue::Scalar(value) = &item.value else { continue };
            if let Some(found) = placeholders(&value.text)
                .find(|found| ["data", "folder", "address", "members", "others"].contains(&found.name))
            {
                let message = format!("`{{{}}}` is not filled in the value of a setting", found.name);
                out.push(
                    Diagnostic::new(item.place.clone(), message)
                        .help(format!("write it beside `{{{}}}`, where you use the setting", entry.key)),
                );
            }
        }
        if values.is_empty() {
            out.push(Diagnostic::new(entry.key_place.clone(), format!("`{}` has no value", entry.key)));
        }
        settings.push(StoreSetting { name: entry.key.clone(), values });
    }
    settings
}

/// `members: "{name}={address}"` makes `{members}` and `{others}`; a map makes a list of each name.
fn lists(fields: &mut Fields<'_>, nothing: &KnownNames, out: &mut Diagnostics) -> Vec<MemberList> {
    let known = nothing.and(OF_MEMBERS);
    let list = |name: &str, of, each: &str, between: &str| MemberList {
        name: name.to_owned(),
        of,
        each: each.to_owned(),
        between: between.to_owned(),
    };
    let each = fields.take("members").and_then(|entry| {
        let text =
            &scalar(&entry.value, "the text for one member, such as `\"{name}={address}\"`", out)?.text;
        known.check(text, &entry.value.place, out);
        Some(text.clone())
    });
    let each = each.unwrap_or_else(|| "{address}".to_owned());
    let mut lists = vec![
        list("members", MemberScope::Members, &each, ","),
        list("others", MemberScope::Others, &each, ","),
        list("first", MemberScope::First, &each, ","),
    ];
    let Some(entry) = fields.take("lists") else { return lists };
    let YamlValue::Map(entries) = &entry.value.value else {
        let help = "write `lists: { peers: { of: others, each: \"{address}:7000\", between: \",\" } }`";
        out.push(
            Diagnostic::new(entry.value.place.clone(), "`lists` is a map from names to lists of members")
                .help(help),
        );
        return lists;
    };
    for entry in entries {
        let Some(mut fields) = Fields::of(&entry.value, format!("`{}`", entry.key), out) else { continue };
        let of = fields.take("of").and_then(|entry| {
            let text = &scalar(&entry.value, "`members`, `others` or `first`", out)?.text;
            word(&entry.value, text, &["members", "others", "first"], "of", out)
        });
        if !can_be_a_name(&entry.key) {
            let message = format!("`{{{}}}` would not be filled", entry.key);
            out.push(
                Diagnostic::new(entry.key_place.clone(), message)
                    .help("use lower-case letters, digits, `-` and `_`"),
            );
        }
        let mut text = |name: &'static str, known: &KnownNames, out: &mut Diagnostics| {
            let entry = fields.take(name)?;
            let text = match entry.value.value {
                YamlValue::Null => String::new(),
                _ => scalar(&entry.value, "a text", out)?.text.clone(),
            };
            known.check(&text, &entry.value.place, out);
            Some(text)
        };
        let (each, between) = (text("each", &known, out), text("between", nothing, out));
        fields.finish(out);
        let of = match of {
            Some("others") => MemberScope::Others,
            Some("first") => MemberScope::First,
            _ => MemberScope::Members,
        };
        let each = each.unwrap_or_else(|| "{address}".to_owned());
        lists.retain(|known| known.name != entry.key);
        lists.push(list(&entry.key, of, &each, between.as_deref().unwrap_or(",")));
    }
    lists
}

/// `start: ./kv ...`, or `start: { first: ..., again: ... }`.
fn starts(fields: &mut Fields<'_>, known: &KnownNames, out: &mut Diagnostics) -> (Vec<String>, Vec<String>) {
    let example = "start: ./kv -id {name} -addr {address} -peers {members} -data {data}";
    let Some(entry) = fields.require("start", example, out) else { return Default::default() };
    if !matches!(entry.value.value, YamlValue::Map(_)) {
        return (Vec::new(), words(&entry.value, known, out));
    }
    let Some(mut both) = Fields::of(&entry.value, "`start`", out) else { return Default::default() };
    let first =
        both.require("first", "first: ./kv --bootstrap", out).map(|entry| words(&entry.value, known, out));
    let again = both.require("again", "again: ./kv", out).map(|entry| words(&entry.value, known, out));
    both.finish(out);
    (first.unwrap_or_default(), again.unwrap_or_default())
}

/// A command of this host.
fn words(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Vec<String> {
    let words = split(node, out);
    known.check_command(&words, &node.place, out);
    words
}

/// A list is taken word for word, and a text is split as a shell would.
fn split(node: &YamlNode, out: &mut Diagnostics) -> Vec<String> {
    let split = match &node.value {
        YamlValue::List(items) => items
            .iter()
            .filter_map(|item| Some(scalar(item, "a word of the command", out)?.text.clone()))
            .collect(),
        _ => {
            let Some(text) = scalar(node, "a command", out) else { return Vec::new() };
            match shlex::split(&text.text) {
                Some(words) => words,
                None => {
                    out.push(Diagnostic::new(node.place.clone(), "a quote of this command is not closed"));
                    return Vec::new();
                }
            }
        }
    };
    if split.is_empty() {
        out.push(Diagnostic::new(node.place.clone(), "the command is empty"));
    }
    split
}

fn command(
    fields: &mut Fields<'_>,
    name: &'static str,
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Vec<String> {
    fields.take(name).map(|entry| words(&entry.value, known, out)).unwrap_or_default()
}

/// `files: { zoo.cfg: "text" }`, or `{ redis.conf: { once: "text" } }` for a file that the store rewrites.
fn files(fields: &mut Fields<'_>, known: &KnownNames, out: &mut Diagnostics) -> Vec<NodeFile> {
    let Some(entry) = fields.take("files") else { return Vec::new() };
    let YamlValue::Map(entries) = &entry.value.value else {
        out.push(Diagnostic::new(entry.value.place.clone(), "`files` is a map from names to texts"));
        return Vec::new();
    };
    let mut files = Vec::new();
    for entry in entries {
        let below =
            !Path::new(&entry.key).components().any(|part| !matches!(part, std::path::Component::Normal(_)));
        if !below {
            let message = format!("`{}` does not lie in the data directory of the node", entry.key);
            out.push(
                Diagnostic::new(entry.key_place.clone(), message)
                    .help("use a name such as `zoo.cfg` or `conf/node.conf`"),
            );
        }
        known.check(&entry.key, &entry.key_place, out);
        let (node, written) = match &entry.value.value {
            YamlValue::Map(only) if only.len() == 1 && only[0].key == "once" => {
                (&only[0].value, WriteTime::Once)
            }
            _ => (&entry.value, WriteTime::AtEachStart),
        };
        let Some(text) = scalar(node, "the text of the file, or `{ once: text }`", out) else { continue };
        known.check(&text.text, &node.place, out);
        files.push(NodeFile { path: entry.key.clone(), text: text.text.clone(), written });
    }
    files
}

/// A map from names to texts. `check` reports what is wrong with one of them.
fn pairs(
    fields: &mut Fields<'_>,
    name: &'static str,
    out: &mut Diagnostics,
    check: impl Fn(&MapEntry, &str, &mut Diagnostics),
) -> Vec<(String, String)> {
    let Some(entry) = fields.take(name) else { return Vec::new() };
    let YamlValue::Map(entries) = &entry.value.value else {
        out.push(Diagnostic::new(
            entry.value.place.clone(),
            format!("`{name}` is a map from names to texts"),
        ));
        return Vec::new();
    };
    let pair = |entry: &MapEntry| {
        let text = &scalar(&entry.value, "a text", out)?.text;
        check(entry, text, out);
        Some((entry.key.clone(), text.clone()))
    };
    entries.iter().filter_map(pair).collect()
}

fn time(fields: &mut Fields<'_>, name: &'static str, out: &mut Diagnostics) -> u64 {
    let Some(entry) = fields.take(name) else { return 0 };
    let Some(text) = scalar(&entry.value, "a duration such as `30s`", out) else { return 0 };
    scalars::duration(&text.text).unwrap_or_else(|error| {
        out.push(malformed(entry.value.place.clone(), name, &text.text, error));
        0
    })
}
