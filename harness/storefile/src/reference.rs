//! The reference of all keys of a store file, as Markdown: `docs/reference/store-keys.md`.

use stores::described::placeholders;
use yaml::key::KeyDoc;

use super::{
    application, calls, hunt, logs, names, node, operator, repair, requests, roles, sql, steps, stop,
    storage, store, upgrade,
};

const HEAD: &str = "# The keys of a store file

<!-- Written by `raftcheck list store-keys --markdown` from `harness/storefile/src/`. -->

[Your own store](../start/your-store.md) is the guide. Only `name`, `client` and a command for the nodes are required, and most stores add only `members`, `nodes`, `ready`,
`leader`, `startup`, `settings` and `version`. Among values, the default is bold. `raftcheck schema --store` prints a JSON schema for your editor.
";

/// The keys of one map.
type Keys = fn() -> Vec<KeyDoc>;

const SECTIONS: [(&str, &str, Keys); 29] = [
    ("The store", "", store::store_keys),
    ("`hunt`", "See [other clusters](hunts.md#other-clusters).", hunt::hunt_keys),
    ("`upgrade`", "See [versions](store-clusters.md#versions).", upgrade::upgrade_keys),
    ("A node", "These keys stand at the top of the file, or in a role.", node::node_keys),
    ("A role", "It also has the keys of a node. See [roles](store-clusters.md#roles).", roles::role_keys),
    ("`start` as a map", "", node::start_keys),
    (
        "`stop` as a signal",
        "A signal alone is short for `signal`. See [stopping a node](store-clusters.md#stopping-a-node).",
        stop::stop_keys,
    ),
    ("A service", "A command alone is short for `start`.", node::service_keys),
    ("`image` as a map", "", node::image_keys),
    ("A list", "", names::list_keys),
    (
        "A request",
        "It has one HTTP method, or `resp`, `sql`, `line`, `run` or `call`.",
        requests::request_keys,
    ),
    ("`ready`, `leader`, `prepare` and `done`", "Each is a request with these keys.", requests::probe_keys),
    ("`logs`", "See [logs and status](store-events.md).", logs::log_keys),
    ("Built-in patterns", "`valkey` is another name of `redis`.", logs::built_in_patterns),
    ("Events of a log", "Each pattern can also capture `group`.", logs::event_keys),
    (
        "`status`",
        "It is a request with these keys. Each is a pointer into JSON, or the text before the value. With `\"\"`, the value is the first word.",
        operator::status_keys,
    ),
    ("`membership`", "It is a request with these keys.", operator::membership_keys),
    (
        "`storage`",
        "Each is a pattern below `{data}`, a list of patterns, or `{ none: REASON }`. See [log, vote and snapshot files](store-storage.md).",
        storage::storage_keys,
    ),
    (
        "`load`",
        "A command alone is short for `run`. See [your own load](application.md#the-load).",
        application::load_keys,
    ),
    (
        "An invariant",
        "It is a request with these keys. See [invariants](application.md#invariants).",
        application::invariant_keys,
    ),
    (
        "Known actions",
        "Any other name is an [action of your own](store-actions.md#actions-of-your-own).",
        operator::known_actions,
    ),
    ("An action", "It is a request of a call with these keys, or a list of requests.", operator::action_keys),
    (
        "`repair`",
        "It is written like an action, and has these keys too. See [the repair](store-actions.md#the-operators-repair).",
        repair::repair_keys,
    ),
    (
        "`client`",
        "It also has the functions, and response matchers that apply to all of them. See [clients](store-clients.md).",
        calls::client_keys,
    ),
    ("`client` with SQL", "See [SQL](sql.md).", sql::sql_keys),
    ("`limits`", "", calls::limit_keys),
    (
        "Functions",
        "Each is one request or a list of them. Describe only those that your [workloads](workloads.md) call.",
        calls::function_keys,
    ),
    ("A request of a call", "It is a request with these keys.", steps::step_keys),
    ("`page`", "", steps::page_keys),
];

pub fn reference() -> String {
    let mut page = HEAD.to_owned();
    for (title, about, keys) in SECTIONS {
        let about = if about.is_empty() { String::new() } else { format!("{about}\n\n") };
        page += &format!("\n## {title}\n\n{about}");
        page.extend(keys().chunk_by(|one, other| meaning(one) == meaning(other)).map(item));
    }
    page
}

/// One item of the list for keys that have the same meaning.
fn item(keys: &[KeyDoc]) -> String {
    let names: Vec<&str> = keys.iter().map(|key| key.name).collect();
    format!("* `{}`: {}\n", names.join("`, `"), keys.first().map(meaning).unwrap_or_default())
}

fn meaning(key: &KeyDoc) -> String {
    let shape = key.shape();
    let value = |word| if key.default == Some(word) { format!("**`{word}`**") } else { format!("`{word}`") };
    let words = shape["enum"].as_array().into_iter().flatten().filter_map(|word| word.as_str());
    let values: Vec<String> = words.map(value).collect();
    let mut text = if values.is_empty() {
        key.description()
    } else {
        format!("{} Values: {}.", key.meaning, values.join(", "))
    };
    for found in placeholders(&text.clone()).collect::<Vec<_>>().into_iter().rev() {
        let is_in_code = text[..found.range.start].matches('`').count() % 2 == 1;
        if !is_in_code {
            text.replace_range(found.range, &format!("`{{{}}}`", found.name));
        }
    }
    text
}
