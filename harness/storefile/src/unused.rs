//! Warns of keys that a store file may have, but that have no effect in this file.
//!
//! Invariant: a key gets a warning only if no suite and no command could make use of it. What only a run can show, such as a pattern
//! that matches no line, is not judged here.

use std::collections::BTreeSet;

use stores::described::{Description, RequestTemplate, Transport, placeholders};
use util::suggest;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::items;
use yaml::tree::{MapEntry, YamlNode, YamlValue};

use super::roles::MERGED;
use super::unused_keys::warn;
use super::{node, requests};

/// Calls that no workload makes unless the client also has one of some others.
const COMPANIONS: [(&str, &[&str]); 21] = [
    ("read", &["write", "cas", "append", "increment", "fenced-write", "grant-lease"]),
    ("write", &["read", "acquire"]),
    ("cas", &["read"]),
    ("delete", &["read"]),
    ("append", &["read"]),
    ("increment", &["read"]),
    ("add", &["members"]),
    ("members", &["add"]),
    ("enqueue", &["dequeue"]),
    ("dequeue", &["enqueue"]),
    ("send", &["poll"]),
    ("poll", &["send"]),
    ("transfer", &["balances"]),
    ("balances", &["transfer"]),
    ("acquire", &["release"]),
    ("release", &["acquire"]),
    ("fenced-write", &["acquire"]),
    ("change", &["watch"]),
    ("erase", &["watch"]),
    ("grant-lease", &["read"]),
    ("renew-lease", &["grant-lease"]),
];

/// The keys that have no effect because of what the rest of the file says.
pub(crate) fn of_file(root: &YamlNode, store: &Description, out: &mut Diagnostics) {
    let mut used = BTreeSet::new();
    collect_placeholders(root, &mut used);
    of_names(root, store, &used, out);
    of_promises(root, store, &used, out);
    if let Some(client) = root.entry("client") {
        of_client(&client.value, store, out);
    }
    of_roles(root, store, out);
    let roles = root.entry("roles").map_or(&[][..], |roles| roles.value.entries());
    for (index, part) in store.parts().enumerate() {
        let own = roles.get(index).map(|role| &role.value);
        of_node(&|key| own.and_then(|role| role.entry(key)).or_else(|| root.entry(key)), part, out);
    }
}

fn collect_placeholders<'n>(node: &'n YamlNode, used: &mut BTreeSet<&'n str>) {
    match &node.value {
        YamlValue::Null => {}
        YamlValue::Scalar(scalar) => used.extend(placeholders(&scalar.text).map(|found| found.name)),
        YamlValue::List(items) => items.iter().for_each(|item| collect_placeholders(item, used)),
        YamlValue::Map(entries) => {
            for entry in entries.iter().filter(|entry| entry.key != "about") {
                used.extend(placeholders(&entry.key).map(|found| found.name));
                collect_placeholders(&entry.value, used);
            }
        }
    }
}

/// Settings and lists whose placeholders stand nowhere.
fn of_names(root: &YamlNode, store: &Description, used: &BTreeSet<&str>, out: &mut Diagnostics) {
    let roles = root.entry("roles").map_or(&[][..], |roles| roles.value.entries());
    let nodes = || roles.iter().map(|role| &role.value).chain([root]);
    let mut named: Vec<&MapEntry> = nodes().filter_map(|node| node.entry("lists")).collect();
    // A client program gets all settings.
    if store.client.program.is_empty() {
        named.extend(root.entry("settings"));
    }
    for entry in named.iter().flat_map(|map| map.value.entries()) {
        if !used.contains(entry.key.as_str()) {
            let help = format!(
                "write `{{{}}}` in a command, a file, `environment` or a request, or remove it",
                entry.key
            );
            warn(Some(entry), "because nothing in the file uses it", &help, out);
        }
    }
    let lists_members = |name: &&str| matches!(name.rsplit('-').next(), Some("members" | "others" | "first"));
    if !used.iter().any(lists_members) {
        for node in nodes() {
            let help = "pass one of them to the nodes, or they do not learn of each other";
            warn(node.entry("members"), "without `{members}`, `{others}` or `{first}`", help, out);
        }
    }
}

/// Promises that no check gets to see.
fn of_promises(root: &YamlNode, store: &Description, used: &BTreeSet<&str>, out: &mut Diagnostics) {
    if !store.has("txn") && !store.has("transfer") {
        warn(
            root.entry("isolation"),
            "on a store without the call `txn`",
            "describe `txn`, or remove the key",
            out,
        );
    }
    if store.converges_ns.is_some()
        && !["write", "append", "add", "increment", "send"].into_iter().any(|call| store.has(call))
    {
        let help = "only registers, lists, sets, counters and logs have a check of convergence: describe such calls, or remove the key";
        warn(root.entry("converges"), "on any check of this store's calls", help, out);
    }
    if !["write", "append", "add", "increment"].into_iter().any(|call| store.has(call)) {
        let help =
            "it applies to registers, lists, sets and counters: describe such calls, or remove the key";
        warn(root.entry("consistency"), "on any check of this store's calls", help, out);
    }
    if !(store.has("read") && store.has("write")) {
        let help = "only the audit uses it: describe these calls, or remove the key";
        warn(root.entry("catch-up"), "on a store without the calls `read` and `write`", help, out);
    }
    if !used.contains("trace") {
        let help = "pass `{trace}` to the nodes: it is the file that they must write to";
        warn(root.entry("trace"), "unless the nodes know where to write", help, out);
    }
    let is_own_name = store.settings.iter().any(|setting| setting.name == "trace")
        || store.parts().flat_map(|part| &part.lists).any(|list| list.name == "trace");
    if used.contains("trace") && store.trace.is_empty() && !is_own_name {
        let problem = Diagnostic::new(
            root.place.clone(),
            "the file passes `{trace}` to its nodes, but no check reads that trace",
        );
        out.warn(problem.help("name the kinds of events that the nodes write: `trace: all`, or a list"));
    }
}

fn of_client(client: &YamlNode, store: &Description, out: &mut Diagnostics) {
    let mut sent: Vec<RequestTemplate> =
        store.client.calls.iter().flat_map(|call| &call.steps).map(|step| step.request.clone()).collect();
    for part in store.parts() {
        sent.extend(node::requests_of(&mut part.clone()).map(|request| request.clone()));
    }
    if !sent.iter().any(|request| matches!(request.how, Transport::Http { .. })) {
        let help = "remove it. A client program can get values through `environment`";
        warn(client.entry("headers"), "in a file without HTTP requests", help, out);
    }
    if store.client.program.is_empty() && !sent.iter().any(|request| matches!(request.how, Transport::Run(_)))
    {
        let help = "for variables of the nodes, move it to the top of the file";
        warn(client.entry("environment"), "under `client` without a `program` or a `run`", help, out);
    }
    for (call, others) in COMPANIONS {
        if !store.has(call) || others.iter().any(|other| store.has(other)) {
            continue;
        }
        let Some(entry) = client.entry(call).or_else(|| client.entry("calls")) else { continue };
        let message =
            format!("no workload calls `{call}` unless the client also has {}", suggest::one_of(others));
        out.warn(
            Diagnostic::new(entry.key_place.clone(), message)
                .help("describe that call too, or remove this one"),
        );
    }
}

/// Keys at the top that every role replaces, and `prepare` of a role that is never prepared.
fn of_roles(root: &YamlNode, store: &Description, out: &mut Diagnostics) {
    let Some(roles) = root.entry("roles").map(|roles| roles.value.entries()) else { return };
    if roles.is_empty() || roles.len() != store.roles.len() {
        return;
    }
    for key in node::node_keys().iter().map(|key| key.name).filter(|key| !MERGED.contains(key)) {
        let replaces = |role: &YamlNode| match key {
            "start" | "services" => role.entry("start").or_else(|| role.entry("services")).is_some(),
            _ => role.entry(key).is_some(),
        };
        let mut heirs = roles
            .iter()
            .zip(&store.roles)
            .filter(|(_, role)| !role.is_backstage || node::is_inherited_by_all(key));
        if heirs.all(|(entry, _)| replaces(&entry.value)) {
            let help = "a role's own key replaces this one as a whole: move its content into the roles";
            warn(root.entry(key), "here, because no role inherits it", help, out);
        }
    }
    let prepared = store.roles.iter().position(|role| !role.is_backstage);
    for (index, role) in roles.iter().enumerate() {
        if Some(index) != prepared {
            let help = "a cluster is prepared once, at the first node that clients call. Move it to that role, where `run` can reach any node";
            warn(role.value.entry("prepare"), "in this role", help, out);
            let own = store.roles.get(index).filter(|own| Some(&own.name) != store.data_role.as_ref());
            if own.is_some_and(|own| own.description.repair.is_some()) {
                let help = "a cluster is repaired at the role that holds its data. Move it there, where `run` can reach any node";
                warn(role.value.entry("repair"), "in this role", help, out);
            }
        }
    }
}

/// The keys of one kind of node. `entry` finds the one that holds for it.
fn of_node<'n>(entry: &dyn Fn(&str) -> Option<&'n MapEntry>, part: &Description, out: &mut Diagnostics) {
    if part.membership.is_some() && part.actions.is_empty() && part.leader.is_none() {
        let help = "add `leader`, so that the audit can compare the lists, or remove it";
        warn(entry("membership"), "without `leader` or `actions`", help, out);
    }
    if !part.logs.group.is_empty() && part.logs.events().next().is_none() {
        let group = entry("logs").and_then(|logs| logs.value.entry("group"));
        warn(group, "without patterns of events", "add `like` or `events`", out);
    }
    if part.image.as_ref().is_some_and(|image| !image.user.is_empty() || !part.ordinary_user) {
        let help = "name the user there: `image: { file: ..., user: root }`";
        warn(entry("user"), "here, because `image` decides on the user", help, out);
    }
    if part.maelstrom.is_some() {
        let mut part = part.clone();
        let port = part.client.port;
        if node::requests_of(&mut part)
            .any(|request| requests::is_sent(request) && [0, port].contains(&request.port))
        {
            let keys = ["ready", "leader", "prepare", "status", "membership"].into_iter().filter_map(entry);
            let actions = entry("actions").map_or(&[][..], |actions| actions.value.entries());
            for request in
                keys.chain(actions).filter(|entry| items(&entry.value).iter().any(goes_to_the_client_port))
            {
                let help = "give it the `port` of a server that your program opens itself, or use `run`";
                warn(
                    Some(request),
                    "here, because a Maelstrom program answers only messages on its standard input",
                    help,
                    out,
                );
            }
        }
    }
}

fn goes_to_the_client_port(request: &YamlNode) -> bool {
    request.entry("port").is_none() && request.entry("run").is_none()
}
