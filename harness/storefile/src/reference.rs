//! The reference of all keys of a store file, as Markdown: `docs/reference/store-keys.md`.

use stores::described::placeholders;

use super::schema::{self, Key};

const HEAD: &str = "# The keys of a store file

`raftcheck list store-keys --markdown` writes this page. [Your own store](../start/your-store.md) is the tutorial. Only `name`, `client` and a command
for the nodes are required. `raftcheck schema --store` prints a JSON schema for your editor.
";

/// The keys of one map.
type Keys = fn() -> Vec<Key>;

const SECTIONS: [(&str, &str, Keys); 24] = [
    ("The store", "", schema::of_store),
    ("`hunt`", "See [other clusters](hunts.md#other-clusters).", schema::of_hunt),
    ("A node", "These keys stand at the top of the file, or in a role.", schema::of_node),
    ("A role", "It also has the keys of a node. See [roles](store-clusters.md#roles).", schema::of_role),
    ("`start` as a map", "", schema::of_start),
    ("A service", "A command alone is short for `start`.", schema::of_service),
    ("`image` as a map", "", schema::of_image),
    ("A list", "", schema::of_list),
    ("A request", "It has one of the methods, or `resp`, `line`, `run` or `call`.", schema::request),
    ("`ready`, `leader`, `prepare` and `done`", "Each is a request with these keys.", schema::of_probe),
    ("`logs`", "See [logs and status](store-events.md).", schema::of_logs),
    ("Built-in patterns", "`valkey` is another name of `redis`.", schema::patterns),
    ("Events of a log", "Each pattern can also capture `group`.", schema::events),
    (
        "`status`",
        "It is a request with these keys. Each is a pointer into JSON, or the text before the value. With `\"\"`, the value is the first word.",
        schema::of_status,
    ),
    ("`membership`", "It is a request with these keys.", schema::of_membership),
    (
        "`storage`",
        "Each is a pattern below `{data}`, a list of patterns, or `{ none: REASON }`. See [log, vote and snapshot files](store-storage.md).",
        schema::of_storage,
    ),
    (
        "Known actions",
        "Any other name is an [action of your own](store-actions.md#actions-of-your-own).",
        schema::known_actions,
    ),
    ("An action", "It is a request of a call with these keys, or a list of requests.", schema::of_action),
    (
        "`repair`",
        "It is written like an action, and has these keys too. See [the repair](store-actions.md#the-operators-repair).",
        schema::of_repair,
    ),
    (
        "`client`",
        "It also has the functions, and response matchers that apply to all of them. See [clients](store-clients.md).",
        schema::of_client,
    ),
    ("`limits`", "", schema::of_limits),
    (
        "Functions",
        "Each is one request or a list of them, over HTTP or the Redis protocol, and all but `digest` can \
         use `{key}`. Describe only the functions that your store has. [Workloads](workloads.md) says which \
         of them each workload calls.",
        schema::functions,
    ),
    ("A request of a call", "It is a request with these keys.", || {
        [schema::rows(), schema::of_step()].concat()
    }),
    ("`page`", "", schema::of_page),
];

pub fn reference() -> String {
    let mut page = HEAD.to_owned();
    for (title, about, keys) in SECTIONS {
        let about = if about.is_empty() { String::new() } else { format!("{about}\n\n") };
        page += &format!("\n## {title}\n\n{about}| key | meaning |\n|---|---|\n");
        page.extend(keys().iter().map(row));
    }
    page
}

fn row((name, form, meaning): &Key) -> String {
    let mut meaning = meaning.clone();
    for found in placeholders(&meaning.clone()).collect::<Vec<_>>().into_iter().rev() {
        let is_in_code = meaning[..found.range.start].matches('`').count() % 2 == 1;
        if !is_in_code {
            meaning.replace_range(found.range, &format!("`{{{}}}`", found.name));
        }
    }
    let words: Vec<&str> =
        form["enum"].as_array().into_iter().flatten().filter_map(|word| word.as_str()).collect();
    let values = if words.is_empty() { String::new() } else { format!(" Values: `{}`.", words.join("`, `")) };
    format!("| `{name}` | {meaning}{values} |\n")
}
