//! The JSON schema of store files, for editors. The reference of the keys is made of its descriptions.

mod function_docs;

use checker::transactions::Isolation;
use function_docs::FUNCTION_DOCS;
use serde_json::{Value, json};
use stores::described::maelstrom::Exercise;
use stores::described::{FUNCTIONS, KnownAction, StatusField};
use stores::logs::{LogEvent, shipped};
use stores::repair::RepairCause;
use vocabulary::event::EventKinds;

/// A key, the form of its value, and its meaning.
pub(crate) type Key = (&'static str, Value, String);

fn key(name: &'static str, form: Value, meaning: &str) -> Key {
    (name, form, meaning.to_owned())
}

/// The schema. The reader checks more: placeholders, durations, and keys that need one another.
pub fn store_schema() -> Value {
    let mut schema = object([of_store(), of_node()].concat());
    schema["$schema"] = "https://json-schema.org/draft/2020-12/schema".into();
    schema["title"] = "raftcheck store".into();
    schema["required"] = json!(["name"]);
    schema
}

pub(crate) fn of_store() -> Vec<Key> {
    let hunt = key("hunt", object(of_hunt()), "The further clusters that a hunt may draw. `{}` allows none.");
    [of_cluster(), of_disks(), vec![hunt]].concat()
}

pub(crate) fn of_hunt() -> Vec<Key> {
    vec![
        key(
            "nodes",
            some(text()),
            "Further numbers of nodes with which the store keeps all its promises, such as `[1, 5]`.",
        ),
        key(
            "directories",
            json!({ "enum": ["journal", "strict"] }),
            "With `strict`, some power failures lose each file name whose directory was not synced, as POSIX allows.",
        ),
    ]
}

fn of_cluster() -> Vec<Key> {
    let kinds = [&["all"], &EventKinds::TRACED.names()[..]].concat();
    vec![
        key("name", text(), "The name of the store in reports."),
        key("about", text(), "One sentence about the store."),
        key("install", text(), "The command that installs the store. It is shown if the store is missing."),
        key(
            "version",
            command(),
            "A command that prints the version. If it fails, the store is missing. It may take 30 s.",
        ),
        key(
            "build",
            command(),
            "A command that builds the store. It runs beside the store file, before the first run.",
        ),
        key(
            "settings",
            map(either(some(text()), object(["default", "newest", "has"].map(|name| key(name, text(), ""))))),
            "The values that a suite can choose from. The first is the default. `{ default: TEXT }` takes any value. So does `{ newest: /opt/db-*/bin, has: FILE }`, whose default is the path with the highest version that has this file. Each name is a placeholder.",
        ),
        key(
            "nodes",
            some(text()),
            "The number of nodes, or a list of those that make sense. The first is the default of every command.",
        ),
        key(
            "roles",
            map(object([of_role(), of_node()].concat())),
            "Kinds of nodes, by name. Each has the keys of a node.",
        ),
        key(
            "startup",
            text(),
            "How long a new cluster may take to start. A node that a step restarts gets as long, and at least 20 s.",
        ),
        key("start-interval", text(), "The time between the first starts of two nodes."),
        key("recovery", text(), "How long the cluster, and each node, may take to serve again after faults."),
        key(
            "failover",
            text(),
            "How long the store needs to replace a leader that is cut off. Without it, `--store` measures that.",
        ),
        key(
            "crashes",
            words(&["note", "violation"]),
            "What it means if a further process of a node crashes.",
        ),
        key(
            "consistency",
            text(),
            "What reads promise: `linearizable`, which is the default, or `read-after-write`. The placeholder of a setting with these values also works.",
        ),
        key("converges", text(), "For an eventually consistent store: how long the nodes may take to agree."),
        key(
            "catch-up",
            text(),
            "For the audit: how long a replica of the healed cluster may lack a write, as until anti-entropy repairs it. A longer lag is a violation.",
        ),
        key("isolation", words(&Isolation::WORDS), "The isolation level that transactions promise."),
        key(
            "keeps",
            words(&["everything", "nothing"]),
            "Say `nothing` if a killed node forgets its data. `--store` then leaves out faults that kill nodes.",
        ),
        key(
            "trace",
            some(words(&kinds)),
            "The kinds of events that the nodes write to {trace}, without ever leaving one out.",
        ),
        key(
            "maelstrom",
            words(&Exercise::ALL.map(|(name, _)| name)),
            "The exercise, if `start` is a Maelstrom program. The file has no `client` then.",
        ),
        key("first-node", words(&["n0", "n1"]), "The name of the first node for a Maelstrom program."),
        key("client", object([of_client(), rows(), functions()].concat()), "How clients speak to the store."),
    ]
}

fn of_disks() -> Vec<Key> {
    vec![
        key(
            "disk-size",
            text(),
            "The size of each node's simulated disk, which lies in memory. The default is 1GiB.",
        ),
        key(
            "not-data",
            some(text()),
            "Files and folders that hold no data, such as `{shared}/backups`. Disk faults need not reach them. `*` stands for any part of a path.",
        ),
    ]
}

pub(crate) fn of_node() -> Vec<Key> {
    let probe = || object([request(), of_probe()].concat());
    let like = || some(words(&like_names()));
    let action = object([request(), rows(), of_step(), of_action()].concat());
    vec![
        key(
            "start",
            start(),
            "The command of a node. The server must stay in the foreground, and listen at {address}.",
        ),
        key(
            "services",
            map(either(command(), object(of_service()))),
            "Several programs of a node, by name, instead of `start`.",
        ),
        key(
            "image",
            either(text(), object(of_image())),
            "A container image that the node runs from: a file of `docker save`, or an OCI layout.",
        ),
        key(
            "members",
            text(),
            "The text for one node in {members}, {others} and {first}. Commas separate the nodes.",
        ),
        key("lists", map(object(of_list())), "More lists of nodes. The name of each is a placeholder."),
        key(
            "files",
            map(either(text(), object([key("once", text(), "")]))),
            "Files in {data}, written before each start. Write `{ once: TEXT }` if the store changes the file.",
        ),
        key("environment", map(text()), "Environment variables of a node."),
        key(
            "user",
            words(&["root", "ordinary"]),
            "Say `ordinary` if the server refuses root. It then has user id 1000. This needs `unshare` of util-linux.",
        ),
        key(
            "ready",
            probe(),
            "A request that succeeds when a node serves. Without it, a node is ready when its port takes connections.",
        ),
        key("leader", probe(), "A request, and the text that the answer of a leader has."),
        key(
            "prepare",
            either(words(&["client"]), probe()),
            "A request that makes a new cluster usable. It is sent when all nodes are `ready`, or when waiting for that has failed, and is repeated until it succeeds. `client` asks your client program.",
        ),
        key(
            "logs",
            either(like(), object(of_logs())),
            "What the lines of the log mean. A name alone is short for `like`.",
        ),
        key(
            "status",
            some(object([request(), of_status()].concat())),
            "A request whose response reports the state of a node, or a list of them.",
        ),
        key(
            "membership",
            object([request(), of_membership()].concat()),
            "A request whose answer lists the members.",
        ),
        key(
            "actions",
            map(either(action.clone(), steps())),
            "What an operator can ask of the store, by name.",
        ),
        key(
            "repair",
            either(object([request(), rows(), of_step(), of_action(), of_repair()].concat()), steps()),
            "What an operator does if the cluster stays down, as after all nodes were down.",
        ),
        key(
            "storage",
            object(of_storage()),
            "The files in which a node keeps its log, its vote and its snapshots.",
        ),
    ]
}

fn like_names() -> Vec<&'static str> {
    shipped::ALL.iter().map(|shipped| shipped.name).chain(["valkey"]).collect()
}

pub(crate) fn of_role() -> Vec<Key> {
    vec![
        key(
            "nodes",
            text(),
            "How many nodes have this role. The last role gets all the rest, so it needs no number.",
        ),
        key("port", text(), "The port for its requests. A role that clients call has their port by default."),
    ]
}

fn start() -> Value {
    either(command(), object(of_start()))
}

pub(crate) fn of_start() -> Vec<Key> {
    vec![
        key("first", command(), "The command on an empty data directory."),
        key("again", command(), "The command at every other start."),
        key(
            "join",
            command(),
            "The command of a node that was added to a running cluster, at each of its starts.",
        ),
    ]
}

pub(crate) fn of_service() -> Vec<Key> {
    vec![
        key("start", start(), "Its command, as for a node."),
        key(
            "restart",
            words(&["never", "on-failure", "always"]),
            "What happens when it exits. With `never`, the default, the node goes down with it.",
        ),
        key("environment", map(text()), "Its own environment variables."),
    ]
}

pub(crate) fn of_image() -> Vec<Key> {
    vec![
        key("file", text(), "The archive or the folder, relative to the store file."),
        key("user", text(), "A name or a number, instead of the image's own user."),
    ]
}

pub(crate) fn of_list() -> Vec<Key> {
    vec![
        key(
            "of",
            json!({ "anyOf": [words(&["members", "others", "first"]), text()] }),
            "`members`, `others` or `first` of the node's own role, the name of a role, or `all`.",
        ),
        key("each", text(), "The text for one node. The default is {address}."),
        key("between", text(), "The text between two nodes. The default is a comma."),
    ]
}

pub(crate) fn request() -> Vec<Key> {
    let methods = ["get", "put", "post", "delete", "patch"]
        .map(|method| key(method, text(), "The path of an HTTP request with this method."));
    let others = [
        key("body", text(), "The body of an HTTP request."),
        key("headers", map(text()), "Its headers. They win over those of `client`."),
        key("resp", command(), "A command in the Redis protocol."),
        key(
            "line",
            text(),
            "A line over TCP. The answer is all that the node sends until it closes the connection.",
        ),
        key(
            "run",
            command(),
            "A command on this host. It must exit with 0, and its output is the answer. The calls of clients cannot use it.",
        ),
        key("call", text(), "A function of your client program. Only actions can use it."),
        key("port", text(), "Another port than that of the clients."),
        key(
            "tls",
            flag(),
            "Whether the request uses TLS. By default, it does so if `client` says that of its port.",
        ),
    ];
    methods.into_iter().chain(others).collect()
}

pub(crate) fn of_probe() -> Vec<Key> {
    vec![
        key("value", text(), "A pointer to the part of the answer's JSON that counts."),
        key("has", text(), "The check succeeds if the response contains this text."),
        key("lacks", text(), "The check succeeds if the response does not contain this text."),
        key(
            "term",
            text(),
            "For `leader`: a pointer to the term, or the text before it. If two nodes lead, the higher term counts. No check judges it.",
        ),
    ]
}

pub(crate) fn of_logs() -> Vec<Key> {
    vec![
        key(
            "like",
            some(words(&like_names())),
            "Built-in patterns. Name several if a node runs several programs, and the store's own first.",
        ),
        key(
            "events",
            object(events()),
            "Your own patterns, by event. They replace the built-in ones of that event.",
        ),
        key("never", some(text()), "Patterns of lines that violate the check `never`."),
        key(
            "files",
            some(text()),
            "Log files below {data}, beside the standard output and error. `*` stands for any part of a name.",
        ),
        key(
            "group",
            text(),
            "For a node with several Raft groups: a pattern that captures the `group` of a line.",
        ),
    ]
}

pub(crate) fn of_storage() -> Vec<Key> {
    let files = || either(some(text()), object([key("none", text(), "")]));
    vec![
        key("log", files(), "The segments of the log, for `truncate-log`, `torn-write` and {log}."),
        key(
            "vote",
            files(),
            "The files that hold only the term and the vote, for `lose-vote`, `lose-term` and {vote}.",
        ),
        key("snapshot", files(), "The snapshots, for {snapshot}."),
    ]
}

pub(crate) fn events() -> Vec<Key> {
    let captures = |event: LogEvent| match event.captures() {
        [] => String::new(),
        names => format!(" It can capture `{}`.", names.join("`, `")),
    };
    LogEvent::ALL
        .iter()
        .map(|event| (event.name(), some(text()), event.about().to_owned() + &captures(*event)))
        .collect()
}

pub(crate) fn patterns() -> Vec<Key> {
    let one = |shipped: &shipped::Shipped| {
        let mut events: Vec<&str> = shipped::find(shipped.name)
            .iter()
            .flat_map(|set| &set.events)
            .map(|(event, _)| event.name())
            .collect();
        events.dedup();
        (shipped.name, Value::Null, format!("{}: {}.", shipped.about, events.join(", ")))
    };
    shipped::ALL.iter().map(one).collect()
}

pub(crate) fn of_status() -> Vec<Key> {
    StatusField::ALL.map(|(_, name, meaning)| key(name, text(), meaning)).into()
}

pub(crate) fn of_membership() -> Vec<Key> {
    vec![
        key(
            "value",
            text(),
            "A pointer to the list. An entry belongs to the node whose address or name it has.",
        ),
        key("learner", text(), "A text that only the entry of a learner has."),
        key(
            "id",
            text(),
            "A pointer into an entry, to the name that the store has for the member. It fills {id} and {target-id}.",
        ),
    ]
}

pub(crate) fn known_actions() -> Vec<Key> {
    let also = |name: &str, short: &str| {
        if name == short { String::new() } else { format!(" You can also write `{short}`.") }
    };
    KnownAction::ALL
        .map(|(_, name, short, meaning)| (name, Value::Null, meaning.to_owned() + &also(name, short)))
        .into()
}

pub(crate) fn of_action() -> Vec<Key> {
    vec![
        key("do", steps(), "Several requests, instead of one."),
        key(
            "at",
            words(&["leader", "target"]),
            "The node that is asked. Transfers and changes of members go to the leader by default, all others to the target.",
        ),
        key(
            "done",
            object([request(), of_probe()].concat()),
            "A request that is repeated until the action is complete.",
        ),
        key("within", text(), "How long the action may take, with `done`. The default is 5 s."),
        key(
            "target",
            words(&["any", "leader", "follower"]),
            "For an action of your own: its target, unless a suite names another one.",
        ),
        key(
            "undo",
            steps(),
            "For an action of your own: the requests that take it back when its fault ends.",
        ),
        key(
            "returns",
            words(&["empty", "with-data"]),
            "For `remove-member`: how the member comes back. With a `join` command the default is `empty`.",
        ),
    ]
}

pub(crate) fn of_repair() -> Vec<Key> {
    let value = key("value", text(), "A pointer to the number, if it is not the whole answer.");
    vec![
        key(
            "after",
            some(words(&RepairCause::WORDS.map(|(word, _)| word))),
            "The events after which the store may need the repair: `all-down`, `majority-lost` and `disk-full`. The default is `[all-down, disk-full]`.",
        ),
        key("stop", words(&["all"]), "Stops the nodes before the repair."),
        key(
            "rank",
            object([request(), vec![value]].concat()),
            "A request to each node whose answer, or `value`, is a whole number. The repair goes to the node with the highest one.",
        ),
        key(
            "start",
            either(command(), map(command())),
            "The command with which that node is started, this once. For a node with `services`, it is a map from their names to commands.",
        ),
    ]
}

pub(crate) fn of_client() -> Vec<Key> {
    vec![
        key("port", text(), "The port that clients call."),
        key("role", some(text()), "The roles that clients call. The default is the last one."),
        key("program", command(), "A program that speaks for the clients, instead of requests."),
        key(
            "calls",
            some(words(&FUNCTIONS.map(|(name, _)| name))),
            "The functions of that program. The default is `read` and `write`.",
        ),
        key(
            "environment",
            map(text()),
            "Environment variables for that program, and for each command under `run`.",
        ),
        key("headers", map(text()), "Headers for every HTTP request in the file."),
        key(
            "follow",
            some(text()),
            "The redirects that prove that nothing was done, and are followed: 301, 302, 303, 307, 308, 421, MOVED, ASK, REDIRECT.",
        ),
        key("tls", flag(), "Whether the port speaks TLS, with the certificates of the run."),
        key(
            "limits",
            object(of_limits()),
            "What a slow store can take. It holds for `try`, `hunt` and `--store`.",
        ),
    ]
}

pub(crate) fn of_limits() -> Vec<Key> {
    vec![
        key("op-timeout", text(), "The least time that a call gets."),
        key("rate", text(), "The most calls of all clients together, such as `20/s`."),
        key("clients", text(), "The most clients."),
        key("start", text(), "The time that your client program gets to start. The default is 10 s."),
        key(
            "value-size",
            text(),
            "The largest value that `hunt` writes, such as `1MiB`. With 0, it writes only small numbers. By default it probes the store.",
        ),
        key("ttl", text(), "The shortest TTL that the store grants. The default is 2 s."),
        key(
            "ttl-resolution",
            text(),
            "By how much the store may round a TTL. The default is 1 s, or 1 ms if the requests pass it in milliseconds.",
        ),
        key(
            "expiry-delay",
            text(),
            "How long the store may keep a lease beyond twice its TTL. The default is 3 s.",
        ),
    ]
}

pub(crate) fn functions() -> Vec<Key> {
    FUNCTION_DOCS
        .map(|(name, meaning, example)| (name, steps(), format!("{meaning} Example: `{example}`")))
        .into()
}

pub(crate) fn rows() -> Vec<Key> {
    let row = || some(either(text(), object(["status", "has", "lacks"].map(|part| key(part, text(), "")))));
    vec![
        key(
            "ok",
            row(),
            "The answers that prove the effect. By default, these are the successes of the protocol.",
        ),
        key("missing", row(), "The answers that say that there is no such key."),
        key("mismatch", row(), "The answers of a `cas` that found another value, and changed nothing."),
        key("failed", row(), "The answers that prove that nothing was done, and never will be."),
    ]
}

pub(crate) fn of_step() -> Vec<Key> {
    vec![
        key(
            "value",
            text(),
            "A pointer to the value in the answer's JSON. In a list, `-1` is the last item and `*` is each item.",
        ),
        key("decode", words(&["base64"]), "How the value is encoded."),
        key("with", map(text()), "Further placeholders, each made of others."),
        key("take", map(text()), "Placeholders for later requests, each with a pointer into this answer."),
        key("equals", text(), "The value that lets the call go on."),
        key("at-least", text(), "The smallest number that is a success. A smaller one means unknown."),
        key("changes", flag(), "Whether this request makes the change, although it is not the last one."),
        key(
            "page",
            object(of_page()),
            "For `members` and `poll`: how to ask for further pages. The request gets {page}.",
        ),
        key(
            "events",
            text(),
            "For `watch`: a pointer to the events in a line of the stream. Without it, each line is one event.",
        ),
        key(
            "revision",
            text(),
            "For `watch`: a pointer to the revision in an event. `value` points into the event too.",
        ),
    ]
}

pub(crate) fn of_page() -> Vec<Key> {
    vec![
        key("first", text(), "The value of {page} in the first request."),
        key(
            "next",
            text(),
            "A pointer to the next value. The last page has none, an empty one, or the first one.",
        ),
        key(
            "more",
            text(),
            "A pointer to a field that says whether more pages follow: `true` or `false`, or 1 or 0.",
        ),
    ]
}

fn steps() -> Value {
    some(either(text(), object([request(), rows(), of_step()].concat())))
}

fn object(keys: impl IntoIterator<Item = Key>) -> Value {
    let described = |(name, mut form, meaning): Key| {
        if !meaning.is_empty() {
            form["description"] = meaning.into();
        }
        (name, form)
    };
    json!({ "type": "object", "properties": Value::from_iter(keys.into_iter().map(described)), "additionalProperties": false })
}

fn text() -> Value {
    json!({ "type": ["string", "number", "boolean"] })
}

fn flag() -> Value {
    json!({ "enum": [true, false] })
}

fn command() -> Value {
    some(text())
}

fn words(words: &[&str]) -> Value {
    json!({ "enum": words })
}

fn map(values: Value) -> Value {
    json!({ "type": "object", "additionalProperties": values })
}

/// One item, or a list of them.
fn some(item: Value) -> Value {
    either(item.clone(), json!({ "type": "array", "items": item }))
}

fn either(one: Value, other: Value) -> Value {
    json!({ "anyOf": [one, other] })
}
