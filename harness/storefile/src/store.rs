//! The keys at the top of a store file.

use std::path::Path;

use checker::transactions::Isolation;
use serde_json::Value;
use stores::described::maelstrom::{Exercise, FirstNode};
use stores::described::{Description, Keeps, NodeRole, RequestTemplate, StatusField, TLS_FILES, Transport};
use stores::facts::Crashes;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, scalar};
use yaml::forms::{Choice, Custom, Flag, Mode, TEXT, Text};
use yaml::key::{Key, key, keys};
use yaml::shape::{either, map, object, some, text, texts, words};
use yaml::tree::YamlNode;
use yaml::words::{DIRECTORY_NAMES, names_a_directory};

use super::forms::{Command, Delay, Size, Time, WithPlaceholders, time_or_default};
use super::known::KnownNames;
use super::{calls, hunt, logs, names, node, promises, requests, roles, sql, storage, upgrade};

/// How long the nodes of a Maelstrom program get to agree, as in Maelstrom, and to accept writes again.
const MAELSTROM_CONVERGES_NS: u64 = 10_000_000_000;
const MAELSTROM_RECOVERY_NS: u64 = 30_000_000_000;

keys! {
    /// The keys about the whole store.
    pub(crate) fn store_keys;

    /// The name of the store in reports.
    const NAME: Key<Text> = key("name", TEXT).required("name: my-kv");

    /// With `true`, commands in this folder test this store unless they name another.
    const DEFAULT: Key<Flag> = key("default", Flag);

    /// One sentence about the store.
    const ABOUT: Key<Text> = key("about", TEXT);

    /// The installation command, which is shown if the store is missing.
    const INSTALL: Key<Text> = key("install", TEXT);

    /// A command that prints the version within 30 s. If it fails, the store counts as missing.
    const VERSION: Key<Command> = key("version", Command);

    /// A command that builds the store, in this file's folder, before the first run.
    const BUILD: Key<Command> = key("build", Command);

    /// Placeholders with their possible values, of which the first is the default. `{ default: TEXT }` takes any
    /// value. `{ newest: /opt/db-*/bin, has: FILE }` defaults to the highest version that has this file.
    const SETTINGS: Key<Custom> =
        key("settings", Custom(|| map(either(some(text()), texts(&["default", "newest", "has"])))));

    /// The number of nodes, or a list of numbers whose first is the default.
    const NODES: Key<Custom> = key("nodes", Custom(|| some(text())));

    /// Kinds of nodes, by name. Each has the keys of a node.
    const ROLES: Key<Custom> = key("roles", Custom(|| map(object([roles::role_keys(), node::node_keys()]))));

    /// The role that holds the clients' data. By default, it is the role that clients call, unless that has no `leader` and one
    /// other role does.
    const DATA_ROLE: Key<Custom> = key("data-role", Custom(text));

    /// The old version from which the gate, hunts and questions test an upgrade.
    const UPGRADE: Key<Custom> = key("upgrade", Custom(|| object([upgrade::upgrade_keys()])));

    /// How long a new cluster may take to start. A node that a step restarts gets as long, and at least 20 s.
    const STARTUP: Key<Time> = key("startup", Time);

    /// The time between the first starts of two nodes.
    const START_INTERVAL: Key<Delay> = key("start-interval", Delay);

    /// How long the cluster, and each node, may take to serve again after faults.
    const RECOVERY: Key<Time> = key("recovery", Time);

    /// How long the store needs to replace a leader that is cut off. Without it, `--store` measures that.
    const FAILOVER: Key<Time> = key("failover", Time);

    /// With `defects`, a sanitizer's report or a child process that dies of SIGSEGV or the like fails the run.
    /// `violation` adds aborts, and `note` only reports them all.
    const CRASHES: Key<Mode<Crashes>> =
        key("crashes", Mode(&[("defects", Crashes::Defects), ("note", Crashes::Note), ("violation", Crashes::Violation)]));

    /// What reads promise: `linearizable` (the default), `read-after-write`, or a setting's placeholder.
    const CONSISTENCY: Key<Custom> = key("consistency", Custom(text));

    /// For an eventually consistent store: how long the nodes may take to agree.
    const CONVERGES: Key<Time> = key("converges", Time);

    /// For the audit: how long a replica may lack a write after the healing. A longer lag is a violation.
    const CATCH_UP: Key<Time> = key("catch-up", Time);

    /// The [isolation level](histories.md#transactions) that transactions promise, or a setting's placeholder. The
    /// default is `strict-serializable`. With SQL it follows from `level`, or from a map such as `{ repeatable-read:
    /// snapshot-isolation }`.
    const ISOLATION: Key<Custom> = key("isolation", Custom(|| either(text(), map(words(&Isolation::WORDS)))));

    /// What a killed node keeps. With `nothing`, `--store` leaves out faults that kill nodes.
    const KEEPS: Key<Choice<Keeps>> =
        key("keeps", Choice(&[("everything", Keeps::Everything), ("nothing", Keeps::Nothing)]));

    /// The kinds of events that the nodes write to {trace}, without ever leaving one out.
    const TRACE: Key<Custom> = key("trace", Custom(|| some(words(&logs::trace_words()))));

    /// The exercise, if `start` is a Maelstrom program. The file has no `client` then.
    const MAELSTROM: Key<Choice<Exercise>> = key("maelstrom", Choice(&Exercise::ALL));

    /// The name of the first node for a Maelstrom program.
    const FIRST_NODE: Key<Choice<FirstNode>> = key("first-node", Choice(&FirstNode::ALL));

    /// How clients speak to the store.
    const CLIENT: Key<Custom> = key("client", Custom(calls::client_shape));

    /// The size of each node's simulated disk, or of its data directory with `data: memory`. The default is 1GiB.
    const DISK_SIZE: Key<Size> = key("disk-size", Size(1 << 20..=1 << 40, "4GiB"));

    /// How much each node, and all client programs together, may write to [the layer](sandbox.md#the-layer) in memory.
    /// The default is 256MiB.
    const LAYER_SIZE: Key<Size> = key("layer-size", Size(16 << 20..=1 << 40, "1GiB"));

    /// Paths that hold no data, such as `{shared}/backups`. Disk faults need not reach them. `*` stands for any part
    /// of a path.
    const NOT_DATA: Key<Custom> = key("not-data", Custom(|| some(text())));

    /// The host's paths that nodes and client programs may really change, relative to `{folder}`. A missing one is
    /// created as a folder, which stays only if it is used.
    const WRITABLE: Key<Custom> = key("writable", Custom(|| some(text())));

    /// The further clusters that a hunt may draw. `{}` allows none.
    const HUNT: Key<Custom> = key("hunt", Custom(|| object([hunt::hunt_keys()])));
}

/// The JSON schema, for editors. The reader checks more: placeholders, durations, and keys that need one another.
pub fn store_schema() -> Value {
    let mut schema = object([store_keys(), node::node_keys()]);
    schema["$schema"] = "https://json-schema.org/draft/2020-12/schema".into();
    schema["title"] = "raftcheck store".into();
    schema
}

pub(crate) fn read(
    root: &YamlNode,
    folder: &Path,
    nothing: &KnownNames,
    out: &mut Diagnostics,
) -> Option<Description> {
    let mut fields = Fields::new(root, "the store file", out)?;
    let name = NAME.entry(&mut fields, out).and_then(|entry| name(&entry.value, out));
    let settings = names::settings(SETTINGS.take(&mut fields), out);
    let chosen = nothing.and(settings.iter().map(|setting| setting.name.as_str()));
    let mut store = Description {
        name: name.clone().unwrap_or_default(),
        folder: folder.to_owned(),
        settings,
        ..Description::default()
    };
    read_promises(&mut fields, &mut store, out);
    store.disk_bytes = DISK_SIZE.read(&mut fields, out);
    store.layer_bytes = LAYER_SIZE.read(&mut fields, out);
    store.not_data =
        NOT_DATA.take(&mut fields).map(|entry| storage::not_data(&entry.value, out)).unwrap_or_default();
    let on_host = chosen.and(["folder"]);
    store.writable = WRITABLE
        .take(&mut fields)
        .map(|entry| storage::writable(&entry.value, &on_host, out))
        .unwrap_or_default();
    [store.version, store.build] = [VERSION, BUILD].map(|key| key.read(&mut fields, &on_host, out));
    let (client, shared) = match store.maelstrom {
        Some(exercise) => (Some(exercise.client()), calls::Shared::default()),
        // The name of the exercise is wrong, and that was said.
        None if MAELSTROM.is_in(&fields) => Default::default(),
        None => calls::read(CLIENT.require(&mut fields, calls::EXAMPLE, out), &store.settings, &chosen, out),
    };
    let has_client = client.is_some();
    store.client = client.unwrap_or_default();
    if let Some(entry) = ISOLATION.take(&mut fields) {
        promises::isolation(entry, &mut store, out);
    }
    store.trace = TRACE.take(&mut fields).map(|entry| logs::trace(&entry.value, out)).unwrap_or_default();
    let roles = roles::read(ROLES.take(&mut fields), &mut fields, shared.role.as_ref(), out);
    store.sizes = roles::sizes(NODES.take(&mut fields), &roles, out);
    store.hunt = hunt::read(HUNT.take(&mut fields), &roles, out);
    let parts = read_roles(&store, &roles, has_client, (&shared, &chosen), out)?;
    if roles.is_empty() {
        node::read(&mut fields, &mut store, &roles, &shared, &chosen, out);
        add_default_ready(&mut store, &shared);
    }
    store.roles = parts;
    store.data_role = roles::data_role(DATA_ROLE.take(&mut fields), root, &store.roles, out);
    store.upgrade = UPGRADE.take(&mut fields).and_then(|entry| upgrade::read(entry, &store, out));
    refuse_mixtures(&mut fields, &store, out);
    if has_client && !shared.has_connection_line {
        refuse_sql_without_connection(root, &store, out);
    }
    fields.finish(out);
    let uses_files = TLS_FILES.iter().any(|(name, _)| nothing.file_has(&format!("{{{name}}}")));
    store.has_certificates = store.client.tls || uses_files;
    (name.is_some() && has_client).then_some(store)
}

/// The description of each role: that of the store, with the keys of the role's nodes.
fn read_roles(
    store: &Description,
    roles: &[roles::RoleKeys],
    has_client: bool,
    (shared, chosen): (&calls::Shared, &KnownNames),
    out: &mut Diagnostics,
) -> Option<Vec<NodeRole>> {
    let mut parts = Vec::new();
    for role in roles {
        let mut part = store.clone();
        part.client.calls.clear();
        part.client.port = role.port.unwrap_or(if role.is_backstage { 0 } else { store.client.port });
        let mut fields = Fields::new(&role.keys, format!("the role `{}`", role.name), out)?;
        // `roles::read` has read these.
        for key in roles::role_keys() {
            fields.take(key.name);
        }
        node::read(&mut fields, &mut part, roles, shared, chosen, out);
        fields.finish(out);
        if !role.is_backstage {
            add_default_ready(&mut part, shared);
        }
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
    Some(parts)
}

fn add_default_ready(part: &mut Description, shared: &calls::Shared) {
    if part.client.sql.is_some() && part.ready.is_none() {
        shared.complete(&mut part.ready.insert(sql::default_ready()).request, part.client.port);
    }
}

fn refuse_sql_without_connection(root: &YamlNode, store: &Description, out: &mut Diagnostics) {
    let is_sql = |request: &RequestTemplate| matches!(request.how, Transport::Sql(_));
    let in_calls = store.client.calls.iter().flat_map(|call| &call.steps).any(|step| is_sql(&step.request));
    if in_calls
        || store.parts().any(|part| node::requests_of(&mut part.clone()).any(|request| is_sql(request)))
    {
        let place = root.entry(CLIENT.name).map_or(&root.place, |entry| &entry.key_place);
        let help = "add one, such as `sql: \"postgresql://test@{address}:5432/test\"`";
        out.push(
            Diagnostic::new(place.clone(), "the file has SQL requests, and `client` has no connection line")
                .help(help),
        );
    }
}

fn name(node: &YamlNode, out: &mut Diagnostics) -> Option<String> {
    let text = &scalar(node, "a name", out)?.text;
    if names_a_directory(text) {
        return Some(text.clone());
    }
    out.push(
        Diagnostic::new(node.place.clone(), format!("`{text}` cannot name a store")).help(DIRECTORY_NAMES),
    );
    None
}

/// The keys that say what the store is, and what it promises.
fn read_promises(fields: &mut Fields<'_>, store: &mut Description, out: &mut Diagnostics) {
    // Only the command line needs its value, and a run must not depend on it.
    DEFAULT.read(fields, out);
    [store.about, store.install] = [ABOUT, INSTALL].map(|key| key.read(fields, out).unwrap_or_default());
    store.maelstrom = MAELSTROM.read(fields, out);
    if MAELSTROM.is_in(fields) {
        store.first_node = FIRST_NODE.read(fields, out).unwrap_or(FirstNode::N0);
    }
    store.keeps = KEEPS.read(fields, out).or(store.maelstrom.map(|_| Keeps::Nothing)).unwrap_or_default();
    let crashes = CRASHES.read(fields, out);
    (store.crash_is_violation, store.crash_is_note) =
        (crashes == Crashes::Violation, crashes == Crashes::Note);
    store.recovery_ns = time_or_default(RECOVERY, fields, out);
    store.startup_ns = time_or_default(STARTUP, fields, out);
    store.start_interval_ns = START_INTERVAL.read(fields, out).unwrap_or(0);
    store.failover_ns = time_or_default(FAILOVER, fields, out);
    store.catch_up_ns = time_or_default(CATCH_UP, fields, out);
    store.converges_ns = CONVERGES.read(fields, out);
    if let Some(exercise) = store.maelstrom {
        if store.recovery_ns == 0 {
            store.recovery_ns = MAELSTROM_RECOVERY_NS;
        }
        if exercise.is_eventual() {
            store.converges_ns.get_or_insert(MAELSTROM_CONVERGES_NS);
        }
    }
    if let Some(entry) = CONSISTENCY.take(fields) {
        promises::consistency(entry, store, out);
    }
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
        refuse(TRACE.name, "a trace describes one Raft group, and this store has roles or shards");
    }
    if !store.roles.is_empty() || !store.services.is_empty() || store.image.is_some() || store.stop.is_some()
    {
        refuse(MAELSTROM.name, "a Maelstrom program has no roles, services, image or `stop`");
    }
}
