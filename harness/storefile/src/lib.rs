//! From the bytes of a store file to a [`Description`], or to everything that is wrong with it at once.
//!
//! The file has the same reader as suites, so that its mistakes are shown with their places, too. Invariant: every placeholder of
//! a description that was read is known, so that no run begins with `{peeers}` in a command. What only looks suspicious gets a
//! warning, and the file is read. Deliberately absent: what the parts of a description do; see the crate `stores`.

mod calls;
mod consistency;
mod hunt;
mod known;
mod logs;
mod names;
mod node;
mod operator;
mod reference;
mod repair;
mod requests;
mod roles;
mod rows;
mod schema;
pub mod shipped;
mod storage;
#[cfg(test)]
mod tests;
mod unused;
mod unused_keys;
mod values;
mod versions;

use std::path::Path;

use checker::transactions::Isolation;
use known::KnownNames;
pub use reference::reference;
pub use roles::NODES_MAX;
pub use schema::store_schema;
use stores::described::maelstrom::{Exercise, FirstNode};
use stores::described::{Description, Keeps, NodeRole, StatusField, TLS_FILES};
use values::{choice, command, time};
use yaml::diagnostics::{Diagnostic, Diagnostics, Problems, SourceSpan};
use yaml::fields::{Fields, scalar};
use yaml::tree::{self, YamlNode};
use yaml::words::{DIRECTORY_NAMES, names_a_directory};
use yaml::{characters, encoding};

/// The placeholders that every text about a node may contain.
const OF_NODES: [&str; 8] = ["name", "number", "index", "address", "port", "data", "folder", "count"];
/// How long the nodes of a Maelstrom program get to agree, as in Maelstrom, and to accept writes again.
const MAELSTROM_CONVERGES_NS: u64 = 10_000_000_000;
const MAELSTROM_RECOVERY_NS: u64 = 30_000_000_000;

/// A store file that can be run.
#[derive(Debug)]
#[non_exhaustive]
pub struct StoreFile {
    pub description: Description,
    /// What probably does not mean what its author meant.
    pub warnings: Option<Problems>,
}

/// Like [`read_store_file`], for a caller that shows no warnings.
pub fn read_store(file: &str, bytes: &[u8], folder: &Path) -> Result<Description, Problems> {
    read_store_file(file, bytes, folder).map(|read| read.description)
}

/// Reads a store file. `folder` is where it lies.
pub fn read_store_file(file: &str, bytes: &[u8], folder: &Path) -> Result<StoreFile, Problems> {
    let mut out = Diagnostics::default();
    let source = encoding::text(bytes, &mut out);
    let root = if out.is_empty() { tree::parse(&source, &mut out) } else { None };
    let read = root.and_then(|mut root| {
        characters::clean(&mut root, &source, &mut out);
        let description = store(&root, folder, &KnownNames::nothing(&source), &mut out)?;
        unused::of_file(&root, &description, &mut out);
        Some(description)
    });
    match read {
        Some(description) if out.is_empty() => {
            Ok(StoreFile { description, warnings: out.into_warnings(file, &source, &[]) })
        }
        _ => {
            if out.is_empty() {
                out.push(Diagnostic::new(SourceSpan::file(0..0), "the store file cannot be read"));
            }
            Err(out.into_problems(file, source, &[]))
        }
    }
}

fn store(root: &YamlNode, folder: &Path, nothing: &KnownNames, out: &mut Diagnostics) -> Option<Description> {
    let mut fields = Fields::new(root, "the store file", out)?;
    let name = fields.require("name", "name: my-kv", out).and_then(|entry| {
        let text = &scalar(&entry.value, "a name", out)?.text;
        if names_a_directory(text) {
            return Some(text.clone());
        }
        let message = format!("`{text}` cannot name a store");
        out.push(Diagnostic::new(entry.value.place.clone(), message).help(DIRECTORY_NAMES));
        None
    });
    let settings = names::settings(&mut fields, out);
    let chosen = nothing.and(settings.iter().map(|setting| setting.name.as_str()));
    let mut store = Description {
        name: name.clone().unwrap_or_default(),
        folder: folder.to_owned(),
        settings,
        ..Description::default()
    };
    promises(&mut fields, &mut store, out);
    storage::read_disks(&mut fields, &mut store, out);
    [store.version, store.build] =
        ["version", "build"].map(|key| command(&mut fields, key, &chosen.and(["folder"]), out));
    let (client, shared) = match store.maelstrom {
        Some(exercise) => (Some(exercise.client()), calls::Shared::default()),
        // The name of the exercise is wrong, and that was said.
        None if fields.has("maelstrom") => Default::default(),
        None => calls::read(&mut fields, &chosen, out),
    };
    let has_client = client.is_some();
    store.client = client.unwrap_or_default();
    store.trace = fields.take("trace").map(|entry| logs::trace(&entry.value, out)).unwrap_or_default();
    let roles = roles::read(&mut fields, shared.role.as_ref(), out);
    store.sizes = roles::sizes(&mut fields, &roles, out);
    store.hunt = hunt::read(&mut fields, &roles, out);
    let mut parts = Vec::new();
    for role in &roles {
        let mut part = store.clone();
        part.client.calls.clear();
        part.client.port = role.port.unwrap_or(if role.is_backstage { 0 } else { store.client.port });
        let mut fields = Fields::new(&role.keys, format!("the role `{}`", role.name), out)?;
        let _ = (fields.take("nodes"), fields.take("port"));
        node::read(&mut fields, &mut part, &roles, &shared, &chosen, out);
        fields.finish(out);
        if part.client.port == 0
            && has_client
            && node::requests_of(&mut part).any(|request| request.port == 0 && requests::is_sent(request))
        {
            let message = format!("the role `{}` is asked something, and has no `port`", role.name);
            out.push(
                Diagnostic::new(role.keys.place.clone(), message)
                    .help("clients do not call it, so it does not get their port"),
            );
        }
        parts.push(NodeRole {
            name: role.name.clone(),
            nodes: role.nodes.unwrap_or(0),
            is_backstage: role.is_backstage,
            description: part,
        });
    }
    if roles.is_empty() {
        node::read(&mut fields, &mut store, &roles, &shared, &chosen, out);
    }
    store.roles = parts;
    refuse_mixtures(&mut fields, &store, out);
    fields.finish(out);
    let uses_files = TLS_FILES.iter().any(|(name, _)| nothing.file_has(&format!("{{{name}}}")));
    store.has_certificates = store.client.tls || uses_files;
    (name.is_some() && has_client).then_some(store)
}

/// The keys that say what the store is, and what it promises.
fn promises(fields: &mut Fields<'_>, store: &mut Description, out: &mut Diagnostics) {
    [store.about, store.install] = ["about", "install"].map(|key| {
        fields
            .take(key)
            .and_then(|entry| Some(scalar(&entry.value, "a text", out)?.text.clone()))
            .unwrap_or_default()
    });
    store.maelstrom = choice(fields, "maelstrom", &Exercise::ALL, out);
    if fields.has("maelstrom") {
        store.first_node_is_open = !fields.has("first-node");
        store.first_node = choice(fields, "first-node", &FirstNode::ALL, out).unwrap_or(FirstNode::N0);
    }
    let keeps =
        choice(fields, "keeps", &[("everything", Keeps::Everything), ("nothing", Keeps::Nothing)], out);
    store.keeps = keeps.or(store.maelstrom.map(|_| Keeps::Nothing)).unwrap_or_default();
    store.crash_is_violation =
        choice(fields, "crashes", &[("note", false), ("violation", true)], out).unwrap_or(false);
    let levels: Vec<_> = Isolation::WORDS.iter().map(|word| (*word, *word)).collect();
    store.isolation = choice(fields, "isolation", &levels, out).map(str::to_owned);
    [store.recovery_ns, store.startup_ns, store.start_interval_ns, store.failover_ns, store.catch_up_ns] =
        ["recovery", "startup", "start-interval", "failover", "catch-up"].map(|key| time(fields, key, out));
    if store.recovery_ns == 0 && store.maelstrom.is_some() {
        store.recovery_ns = MAELSTROM_RECOVERY_NS;
    }
    let converges_ns = Some(time(fields, "converges", out)).filter(|ns| *ns > 0);
    store.converges_ns =
        converges_ns.or(store.maelstrom.is_some_and(Exercise::is_eventual).then_some(MAELSTROM_CONVERGES_NS));
    consistency::read(fields, store, out);
}

/// Reports keys that do not work together.
fn refuse_mixtures(fields: &mut Fields<'_>, store: &Description, out: &mut Diagnostics) {
    let mut refuse = |key: &'static str, message: &str| {
        if fields.has(key) {
            fields.take(key).inspect(|entry| out.push(Diagnostic::new(entry.key_place.clone(), message)));
        }
    };
    let has_shards = store
        .status
        .iter()
        .flat_map(|question| &question.fields)
        .any(|(field, _)| *field == StatusField::Group);
    if has_shards || !store.roles.is_empty() {
        refuse("trace", "a trace describes one Raft group, and this store has roles or shards");
    }
    if !store.roles.is_empty() || !store.services.is_empty() || store.image.is_some() {
        refuse("maelstrom", "a Maelstrom program has no roles, services or image");
    }
}
