//! The keys of a store file that are about one kind of node: what it runs, and what it is asked.

use std::path::Path;

use serde_json::Value;
use stores::described::{
    Description, Image, NodeFile, RequestTemplate, Restart, Service, Stop, TLS_FILES, WriteTime,
};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, scalar};
use yaml::forms::{Custom, Flag, Mode};
use yaml::key::{Key, KeyDoc, key, keys};
use yaml::shape::{self, either, map, object, some, text, texts};
use yaml::tree::{MapEntry, YamlNode, YamlValue};

use super::calls::Shared;
use super::forms::{Command, Template, WithPlaceholders, command};
use super::known::{KnownNames, can_be_a_name};
use super::roles::RoleKeys;
use super::values::{entries, environment, words};
use super::{OF_NODES, application, logs, names, operator, repair, requests, stop, storage};

keys! {
    /// The keys about what a node runs. Every role inherits them.
    pub(crate) fn launch_keys;

    /// The command of a node. The server must stay in the foreground, and listen at {address}.
    const START: Key<Custom> = key("start", Custom(start_shape));

    /// The signal or action that stops a node gracefully. The default is its image's `STOPSIGNAL`, or else SIGTERM to
    /// all its processes.
    const STOP: Key<Custom> = key("stop", Custom(stop::shape));

    /// Several programs of a node, by name, instead of `start`.
    const SERVICES: Key<Custom> =
        key("services", Custom(|| map(either(command(), object([service_keys()])))));

    /// The node's container image: a file of `docker save`, or an OCI layout.
    const IMAGE: Key<Custom> = key("image", Custom(|| either(text(), object([image_keys()]))));

    /// Files in {data}, written before each start. Write `{ once: TEXT }` if the store changes the file.
    const FILES: Key<Custom> = key("files", Custom(|| map(either(text(), texts(&["once"])))));

    /// Environment variables of a node.
    const ENVIRONMENT: Key<Custom> = key("environment", Custom(|| map(text())));

    /// Choose `ordinary`, which is user id 1000, if the server refuses root. That needs `unshare` of util-linux.
    const USER: Key<Mode<bool>> = key("user", Mode(&[("root", false), ("ordinary", true)]));
}

keys! {
    /// The keys about what a node is asked. Only the roles that clients call inherit them.
    pub(crate) fn question_keys;

    /// A request that succeeds when a node serves. By default, an open port is enough.
    const READY: Key<Custom> = key("ready", Custom(requests::probe_shape));

    /// A request, and the text by which its answer shows a leader.
    const LEADER: Key<Custom> = key("leader", Custom(requests::probe_shape));

    /// A request that makes a new cluster usable. It follows the wait for `ready`, and is repeated until it succeeds.
    /// `client` asks your client program.
    const PREPARE: Key<Custom> =
        key("prepare", Custom(|| either(shape::words(&["client"]), requests::probe_shape())));

    /// What the lines of the log mean. A name alone is short for `like`.
    const LOGS: Key<Custom> = key("logs", Custom(logs::logs_shape));

    /// A request whose response reports the state of a node, or a list of them.
    const STATUS: Key<Custom> =
        key("status", Custom(|| some(object([requests::request_keys(), operator::status_keys()]))));

    /// A request whose answer lists the members.
    const MEMBERSHIP: Key<Custom> =
        key("membership", Custom(|| object([requests::request_keys(), operator::membership_keys()])));

    /// What an operator can ask of the store, by name.
    const ACTIONS: Key<Custom> = key("actions", Custom(|| map(operator::action_shape(Vec::new()))));

    /// What an operator does if the cluster or one node stays down. In a list of repairs, each needs `after`.
    const REPAIR: Key<Custom> = key("repair", Custom(|| some(operator::action_shape(repair::repair_keys()))));

    /// A command of your own that runs beside the faults, such as `pgbench`.
    const LOAD: Key<Custom> = key("load", Custom(application::load_shape));

    /// Requests with their expected answers, by name. Every run checks them.
    const INVARIANTS: Key<Custom> = key("invariants", Custom(application::invariants_shape));

    /// Invariants without `holds`, for which steps can wait with `holds(NODE, NAME)`.
    const CONDITIONS: Key<Custom> = key("conditions", Custom(application::invariants_shape));

    /// The files in which a node keeps its log, its vote and its snapshots.
    const STORAGE: Key<Custom> = key("storage", Custom(|| object([storage::storage_keys()])));
}

keys! {
    /// The keys of `start`, if it is a map.
    pub(crate) fn start_keys;

    /// The command on an empty data directory.
    const FIRST: Key<Command> = key("first", Command);

    /// The command at every other start.
    const AGAIN: Key<Command> = key("again", Command);

    /// The command at every start of a node that was added later.
    const JOIN: Key<Command> = key("join", Command);
}

keys! {
    /// The keys of one of the `services`.
    pub(crate) fn service_keys;

    /// The command of the service, written like `start` of a node.
    const SERVICE_START: Key<Custom> = key("start", Custom(start_shape));

    /// When it is restarted. With `never`, the node goes down with it.
    const RESTART: Key<Mode<Restart>> =
        key("restart", Mode(&[
            ("never", Restart::Never),
            ("on-failure", Restart::OnFailure),
            ("always", Restart::Always),
        ]));

    /// With `true`, its remaining processes are killed before a restart, as under systemd.
    const KILL_CHILDREN: Key<Flag> = key("kill-children", Flag);

    /// Environment variables of this service only.
    const SERVICE_ENVIRONMENT: Key<Custom> = key("environment", Custom(|| map(text())));
}

keys! {
    /// The keys of `image`, if it is a map.
    pub(crate) fn image_keys;

    /// The archive or the folder, relative to the store file.
    const IMAGE_FILE: Key<Template> = key("file", Template);

    /// A name or a number, instead of the image's own user.
    const IMAGE_USER: Key<Template> = key("user", Template);
}

/// All keys about a node. They stand at the top of the file, or in a role.
pub(crate) fn node_keys() -> Vec<KeyDoc> {
    [launch_keys(), names::member_keys(), question_keys()].concat()
}

/// Whether a role that clients do not call inherits this key about a node.
pub(crate) fn is_inherited_by_all(name: &str) -> bool {
    question_keys().iter().all(|key| key.name != name)
}

fn start_shape() -> Value {
    either(command(), object([start_keys()]))
}

/// Reads these keys into a description that has all others. `chosen` are the settings.
pub(crate) fn read(
    fields: &mut Fields<'_>,
    part: &mut Description,
    roles: &[RoleKeys],
    shared: &Shared,
    chosen: &KnownNames,
    out: &mut Diagnostics,
) {
    part.lists = names::lists(fields, roles, &chosen.none(), out);
    let known = chosen.and(OF_NODES).and(["role", "trace", "shared"]).and(TLS_FILES.map(|(name, _)| name));
    let known = known.and(part.lists.iter().map(|list| list.name.as_str()));
    part.image = IMAGE.take(fields).and_then(|entry| image(&entry.value, chosen, out));
    part.services = entries(SERVICES.take(fields), "services: { db: ./server, agent: ./agent }", out)
        .iter()
        .filter_map(|entry| service(entry, &known, out))
        .collect();
    let example = "start: ./kv -id {name} -addr {address} -peers {members} -data {data}";
    let start = if SERVICES.is_in(fields) || IMAGE.is_in(fields) {
        START.take(fields)
    } else {
        START.require(fields, example, out)
    };
    [part.first_start, part.start, part.join_start] =
        start.map(|entry| starts(&entry.value, &known, out)).unwrap_or_default();
    if let Some(start) = start
        && SERVICES.is_in(fields)
    {
        out.push(
            Diagnostic::new(start.key_place.clone(), "a node has `start` or `services`, not both")
                .help("make this command a service too"),
        );
    } else if start.is_none() && SERVICES.is_in(fields) && part.services.is_empty() && out.is_empty() {
        out.push(Diagnostic::new(fields.place().clone(), "`services` is empty"));
    }
    part.files = files(fields, &known, out);
    part.environment = environment(ENVIRONMENT.take(fields), &known, out);
    part.ordinary_user = USER.read(fields, out);
    [part.ready, part.leader] =
        [READY, LEADER].map(|key| requests::probe(&key.take(fields)?.value, key.name, &known, out));
    part.prepare = PREPARE.take(fields).and_then(|entry| requests::prepare(&entry.value, &known, out));
    part.logs = LOGS.take(fields).map(|entry| logs::read(&entry.value, out)).unwrap_or_default();
    part.storage = STORAGE.take(fields).map(|entry| storage::read(&entry.value, out)).unwrap_or_default();
    part.status =
        STATUS.take(fields).map(|entry| operator::status(&entry.value, &known, out)).unwrap_or_default();
    part.membership =
        MEMBERSHIP.take(fields).and_then(|entry| operator::membership(&entry.value, &known, out));
    part.actions = operator::actions(ACTIONS.take(fields), part, &known, &shared.refusals, out);
    if let Some(entry) = REPAIR.take(fields) {
        repair::read(entry, part, &known, &shared.refusals, out);
    }
    part.load = LOAD.take(fields).and_then(|entry| application::load(&entry.value, &known, out));
    part.invariants =
        application::invariants([INVARIANTS, CONDITIONS].map(|key| key.take(fields)), &known, out);
    part.stop = STOP.take(fields).and_then(|entry| stop::read(entry, part, &known, &shared.refusals, out));
    let port = part.client.port;
    requests_of(part).for_each(|request| shared.complete(request, port));
}

/// All requests that a node is asked, but for the calls of clients.
pub(crate) fn requests_of(part: &mut Description) -> impl Iterator<Item = &mut RequestTemplate> {
    let probes = [&mut part.ready, &mut part.leader, &mut part.prepare]
        .into_iter()
        .flatten()
        .map(|probe| &mut probe.request);
    let status = part.status.iter_mut().map(|question| &mut question.request);
    let stop = part
        .stop
        .iter_mut()
        .filter_map(|stop| if let Stop::Request(action) = stop { Some(&mut **action) } else { None });
    let repairs = part.repair.iter_mut().chain(part.node_repairs.iter_mut().map(|repair| &mut repair.action));
    let actions = part.actions.iter_mut().chain(repairs).chain(stop).flat_map(|action| {
        let steps = action.steps.iter_mut().chain(&mut action.undo).map(|step| &mut step.request);
        steps.chain(action.done.iter_mut().map(|probe| &mut probe.request))
    });
    probes
        .chain(status)
        .chain(part.invariants.iter_mut().map(|invariant| &mut invariant.probe.request))
        .chain(part.membership.iter_mut().map(|question| &mut question.request))
        .chain(actions)
        .chain(part.repair_procedure.rank.iter_mut().map(|rank| &mut rank.request))
}

/// `./kv ...`, or `{ first: ..., again: ..., join: ... }`. Returns these three.
fn starts(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> [Vec<String>; 3] {
    let is_map = matches!(node.value, YamlValue::Map(_));
    let Some(mut fields) = is_map.then(|| Fields::new(node, "`start`", out)).flatten() else {
        return [Vec::new(), words(node, known, out), Vec::new()];
    };
    let first = if JOIN.is_in(&fields) {
        FIRST.take(&mut fields)
    } else {
        FIRST.require(&mut fields, "first: ./kv --bootstrap", out)
    };
    let all = [first, AGAIN.require(&mut fields, "again: ./kv", out), JOIN.take(&mut fields)];
    fields.finish(out);
    all.map(|entry| entry.map(|entry| words(&entry.value, known, out)).unwrap_or_default())
}

/// A command, or `{ start: ..., restart: always, environment: ... }`.
fn service(entry: &MapEntry, known: &KnownNames, out: &mut Diagnostics) -> Option<Service> {
    if !can_be_a_name(&entry.key) {
        let message = format!("a service cannot be called `{}`", entry.key);
        out.push(
            Diagnostic::new(entry.key_place.clone(), message)
                .help("use lower-case letters, digits, `-` and `_`"),
        );
    }
    let mut service = Service { name: entry.key.clone(), ..Service::default() };
    if !matches!(entry.value.value, YamlValue::Map(_)) {
        return Some(Service { start: words(&entry.value, known, out), ..service });
    }
    let mut fields =
        Fields::new(&entry.value, format!("the service `{}`", entry.key), out)?.at(entry.key_place.clone());
    let start = SERVICE_START.require(&mut fields, "start: ./agent", out);
    [service.first_start, service.start, service.join_start] =
        start.map(|entry| starts(&entry.value, known, out)).unwrap_or_default();
    service.restart = RESTART.read(&mut fields, out);
    service.kills_children = KILL_CHILDREN.read(&mut fields, out);
    service.environment = environment(SERVICE_ENVIRONMENT.take(&mut fields), known, out);
    fields.finish(out);
    Some(service)
}

/// `./db.tar`, or `{ file: ./db.tar, user: postgres }`.
fn image(node: &YamlNode, chosen: &KnownNames, out: &mut Diagnostics) -> Option<Image> {
    let mut file = node;
    let mut user = None;
    if let YamlValue::Map(_) = node.value {
        let mut fields = Fields::new(node, "`image`", out)?;
        let entry = IMAGE_FILE.require(&mut fields, "file: ./db.tar", out);
        user = IMAGE_USER.read(&mut fields, &chosen.none(), out);
        fields.finish(out);
        file = &entry?.value;
    }
    let text = &scalar(file, "the file of an image", out)?.text;
    chosen.and(["folder"]).check(text, &file.place, out);
    Some(Image { file: text.clone(), user: user.unwrap_or_default() })
}

/// `files: { zoo.cfg: "text" }`, or `{ redis.conf: { once: "text" } }` for a file that the store rewrites.
fn files(fields: &mut Fields<'_>, known: &KnownNames, out: &mut Diagnostics) -> Vec<NodeFile> {
    let Some(entry) = FILES.take(fields) else { return Vec::new() };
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
        known.check_for_program(&text.text, &node.place, out);
        files.push(NodeFile { path: entry.key.clone(), text: text.text.clone(), written });
    }
    files
}
