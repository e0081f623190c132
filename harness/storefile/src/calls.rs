//! `client:` of a store file: how a client speaks to the store, and what the answers mean.

use serde_json::Value;
use stores::described::sql::SqlClient;
use stores::described::{
    CallTemplate, ClientDescription, FUNCTIONS, OF_REQUEST_IDS, RequestTemplate, StoreSetting, TLS_FILES,
};
use stores::facts::CallLimits;
use util::suggest;

use super::forms::{Command, Port, Size, Time, WithPlaceholders};
use super::function_docs::FUNCTION_DOCS;
use super::rows::{self, Row};
use super::steps::{steps, steps_shape};
use super::values::{environment, port};
use super::{KnownNames, requests, sql};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::forms::{Count, Custom, Flag, parsed};
use yaml::key::{Key, KeyDoc, key, keys};
use yaml::scalars;
use yaml::shape::{map, object, some, text, words};
use yaml::tree::{MapEntry, YamlNode, YamlValue};

pub(crate) const EXAMPLE: &str =
    "client: { port: 8000, read: { get: \"/kv/{key}\" }, write: { put: \"/kv/{key}\", body: \"{value}\" } }";

keys! {
    /// The keys of `client`, apart from its functions and response matchers.
    pub(crate) fn client_keys;

    /// The port that clients call. A connection line for SQL can name it instead.
    const PORT: Key<Port> = key("port", Port);

    /// The roles that clients call. The default is the last one.
    const ROLE: Key<Custom> = key("role", Custom(|| some(text())));

    /// A program that speaks for the clients, instead of requests.
    const PROGRAM: Key<Command> = key("program", Command);

    /// The functions of that program, by default `read` and `write`. With SQL, it selects among the built-in
    /// functions.
    const CALLS: Key<Custom> = key("calls", Custom(|| some(words(&FUNCTIONS.map(|(name, _)| name)))));

    /// The functions for which that program gets [the id of each call](store-clients.md#clients-that-retry). Clients then retry them.
    const REQUEST_IDS: Key<Custom> = key("request-ids", Custom(|| some(words(&FUNCTIONS.map(|(name, _)| name)))));

    /// Environment variables for that program, for the load, and for each command under `run`.
    const ENVIRONMENT: Key<Custom> = key("environment", Custom(|| map(text())));

    /// Headers for every HTTP request in the file.
    const HEADERS: Key<Custom> = key("headers", Custom(|| map(text())));

    /// The redirects that prove that nothing was done, and are followed: 301, 302, 303, 307, 308, 421, MOVED,
    /// ASK, REDIRECT.
    const FOLLOW: Key<Custom> = key("follow", Custom(|| some(text())));

    /// Whether the port speaks TLS, with the certificates of the run.
    const TLS: Key<Flag> = key("tls", Flag);

    /// What a slow store can take in `try`, `hunt` and `--store`.
    const LIMITS: Key<Custom> = key("limits", Custom(|| object([limit_keys()])));
}

keys! {
    /// The keys of `limits`.
    pub(crate) fn limit_keys;

    /// The shortest timeout of a call.
    const OP_TIMEOUT: Key<Time> = key("op-timeout", Time);

    /// The most calls of all clients together, such as `20/s`.
    const RATE: Key<Custom> = key("rate", Custom(text));

    /// The most clients.
    const CLIENTS: Key<Count> = key("clients", Count(1, 1000));

    /// How long your client program may take to start. The default is 10 s.
    const START: Key<Time> = key("start", Time);

    /// The largest value that `hunt` writes, such as `1MiB`. With 0, it writes only small numbers. By default
    /// it probes the store.
    const VALUE_SIZE: Key<Size> = key("value-size", Size(0..=u64::MAX, "1MiB"));

    /// The shortest TTL that the store grants. The default is 2 s.
    const TTL: Key<Time> = key("ttl", Time);

    /// By how much the store may round a TTL. The default is 1 s, or 1 ms if the requests pass it in
    /// milliseconds.
    const TTL_RESOLUTION: Key<Time> = key("ttl-resolution", Time);

    /// How long the store may keep a lease beyond twice its TTL. The default is 3 s.
    const EXPIRY_DELAY: Key<Time> = key("expiry-delay", Time);
}

pub(crate) fn function_keys() -> Vec<KeyDoc> {
    let function = |(name, meaning, example)| {
        KeyDoc::new(name, steps_shape(), format!("{meaning} Example: `{example}`"))
    };
    FUNCTION_DOCS.map(function).into()
}

pub(crate) fn client_shape() -> Value {
    object([client_keys(), sql::sql_keys(), rows::matcher_keys(), function_keys()])
}

/// What `client` says about all requests of the file.
#[derive(Default)]
pub(crate) struct Shared {
    headers: Vec<(String, String)>,
    /// The port that speaks TLS.
    tls_port: Option<u16>,
    /// The response matchers of `failed`.
    pub(crate) refusals: Vec<Row>,
    /// The roles that clients call.
    pub(crate) role: Option<YamlNode>,
    pub(crate) has_connection_line: bool,
}

impl Shared {
    /// Adds the headers to a request, and decides on TLS. It goes to the `usual` port unless it names one.
    pub(crate) fn complete(&self, request: &mut RequestTemplate, usual: u16) {
        requests::add_headers(request, &self.headers);
        request.tls = request
            .tls
            .or(self.tls_port.map(|port| port == if request.port == 0 { usual } else { request.port }));
    }
}

pub(crate) fn read(
    entry: Option<&MapEntry>,
    settings: &[StoreSetting],
    known: &KnownNames,
    out: &mut Diagnostics,
) -> (Option<ClientDescription>, Shared) {
    let Some(entry) = entry else { return Default::default() };
    let Some(fields) = Fields::new(&entry.value, "`client`", out) else { return Default::default() };
    let mut fields = fields.at(entry.key_place.clone());
    let has_connection_line = sql::is_in(&fields);
    let connection = sql::read(&mut fields, settings, known, out);
    let port = client_port(&mut fields, connection.as_ref(), out);
    let mut sql = connection.map(|connection| connection.client);
    let of_programs = known.and(["folder", "shared"]).and(TLS_FILES.map(|(name, _)| name));
    let program = PROGRAM.read(&mut fields, &of_programs, out);
    let environment = environment(ENVIRONMENT.take(&mut fields), &of_programs, out);
    let tls = TLS.read(&mut fields, out).unwrap_or(false);
    let mut limits = limits(&mut fields, out);
    limits.ttl_resolution_ns = limits.ttl_resolution_ns.or_else(|| resolution_of_requests(&fields));
    let role = ROLE.take(&mut fields).map(|entry| entry.value.clone());
    let headers = requests::headers(HEADERS.take(&mut fields), known, out);
    let (follow, redirects): (Vec<String>, Vec<Row>) =
        rows::followed(FOLLOW.take(&mut fields), out).into_iter().unzip();
    let shared = [rows::read(&mut fields, &known.and(["key"]), out), redirects].concat();
    let mut calls = own_calls(&mut fields, !program.is_empty(), sql.as_ref(), known, &shared, out);
    let listed = CALLS.take(&mut fields).map(|entry| (entry, function_names(entry, out)));
    let without_requests = |op: &str| CallTemplate { op: op.to_owned(), steps: Vec::new() };
    match (&listed, &mut sql) {
        (Some((_, names)), _) if !program.is_empty() => {
            calls.extend(names.iter().map(|op| without_requests(op)))
        }
        (None, _) if !program.is_empty() => calls.extend(["read", "write"].map(without_requests)),
        (_, Some(sql)) => {
            sql::add_default_calls(sql, &mut calls, listed.as_ref().map(|(_, names)| &names[..]));
            sql.failed = rows::meanings(&shared).failed;
            listed.iter().for_each(|(entry, names)| refuse_without_statement(entry, names, &calls, out));
        }
        (Some((entry, names)), None) if !has_connection_line => {
            calls.extend(names.iter().map(|op| without_requests(op)));
            let message = "`calls` lists the functions of a `program`, and this client has no program";
            out.push(
                Diagnostic::new(entry.key_place.clone(), message)
                    .help("add `program:`, or give each call its request"),
            );
        }
        (_, None) => {}
    }
    let request_ids = request_ids(&mut fields, !program.is_empty(), out);
    fields.finish(out);
    warn_of_idle_rows(&shared, &program, &calls, out);
    if has_connection_line == sql.is_some() {
        refuse_without_reads(entry, &calls, has_connection_line, out);
    }
    let refusals = shared.into_iter().filter(|row| row.name == "failed").collect();
    let shared =
        Shared { headers, tls_port: if tls { port } else { None }, refusals, role, has_connection_line };
    calls
        .iter_mut()
        .flat_map(|call| &mut call.steps)
        .for_each(|step| shared.complete(&mut step.request, port.unwrap_or(0)));
    (
        port.map(|port| ClientDescription {
            port,
            program,
            calls,
            request_ids,
            environment,
            follow,
            tls,
            limits,
            sql,
        }),
        shared,
    )
}

fn refuse_without_reads(client: &MapEntry, calls: &[CallTemplate], is_sql: bool, out: &mut Diagnostics) {
    let reads =
        ["read", "members", "dequeue", "poll", "txn", "balances", "acquire", "echo", "generate", "watch"];
    if calls.iter().all(|call| !reads.contains(&call.op.as_str())) {
        let message = "the client reads nothing, so that no run could show anything";
        let help = match is_sql {
            true => "add `read` to `calls`. `txn` needs `read` and `append`",
            false => "add `read: { get: \"/kv/{key}\" }`",
        };
        out.push(Diagnostic::new(client.key_place.clone(), message).help(help));
    }
}

fn request_ids(client: &mut Fields<'_>, has_program: bool, out: &mut Diagnostics) -> Vec<String> {
    let Some(entry) = REQUEST_IDS.take(client) else { return Vec::new() };
    if !has_program {
        let message = "`request-ids` lists functions of a `program`, and this client has no program";
        out.push(
            Diagnostic::new(entry.key_place.clone(), message).help("write `{request-id}` into the requests"),
        );
    }
    function_names(entry, out)
}

/// The port of `port` or of the connection line.
fn client_port(
    client: &mut Fields<'_>,
    connection: Option<&sql::Connection>,
    out: &mut Diagnostics,
) -> Option<u16> {
    let entry = if sql::is_in(client) { PORT.take(client) } else { PORT.require(client, "port: 8000", out) };
    let own = entry.and_then(|entry| port(&entry.value, out));
    let named = connection.and_then(|connection| connection.named_port);
    if let (Some(entry), Some(own), Some(named)) = (entry, own, named)
        && own != named
    {
        let message = format!("`port` differs from the port {named} of the connection line");
        out.push(Diagnostic::new(entry.value.place.clone(), message).help("remove one of them"));
    }
    own.or(named).or(connection.map(|connection| connection.usual_port))
}

/// The functions to which the file gives requests.
fn own_calls(
    client: &mut Fields<'_>,
    has_program: bool,
    sql: Option<&SqlClient>,
    known: &KnownNames,
    shared: &[Row],
    out: &mut Diagnostics,
) -> Vec<CallTemplate> {
    let mut calls = Vec::new();
    for (op, placeholders) in FUNCTIONS {
        let Some(entry) = client.take(op) else { continue };
        if has_program {
            let message = format!("`{op}` has a request, and a program speaks for the client");
            out.push(Diagnostic::new(entry.key_place.clone(), message).help("name it under `calls` instead"));
        } else if let Some(steps) =
            steps(&entry.value, op, &known.and(placeholders.iter().copied()).and(OF_REQUEST_IDS), shared, out)
        {
            let call = CallTemplate { op: op.to_owned(), steps };
            super::request_ids::refuse_ambiguous(&call, &entry.value, known, out);
            calls.push(match sql {
                Some(sql) => sql::own_call(call, &entry.value, sql.dialect, out),
                None => call,
            });
        }
    }
    calls
}

/// The functions that `calls` lists.
fn function_names(entry: &MapEntry, out: &mut Diagnostics) -> Vec<String> {
    let names = FUNCTIONS.map(|(name, _)| name);
    let mut listed = Vec::new();
    for item in items(&entry.value) {
        let Some(name) = scalar(item, "the name of a call", out) else { continue };
        if names.contains(&name.text.as_str()) {
            listed.push(name.text.clone());
        } else {
            let message = format!("there is no call `{}`", name.text);
            let label = suggest::did_you_mean(&name.text, &names).unwrap_or_default();
            let help = format!("a client can {}", suggest::one_of(&names));
            out.push(Diagnostic::new(item.place.clone(), message).label(label).help(help));
        }
    }
    listed
}

/// Reports the functions that `calls` of a SQL client lists, and that it did not get.
fn refuse_without_statement(
    entry: &MapEntry,
    listed: &[String],
    calls: &[CallTemplate],
    out: &mut Diagnostics,
) {
    for name in listed.iter().filter(|name| calls.iter().all(|call| call.op != **name)) {
        let help = match name.as_str() {
            "txn" => "it uses the statements of `read` and `append`, so the client needs both".to_owned(),
            _ => format!("write its own, as `{name}: {{ sql: STATEMENT }}`"),
        };
        let message = format!("`{name}` has no default statement that fits the other functions");
        out.push(Diagnostic::new(entry.value.place.clone(), message).help(help));
    }
}

/// A millisecond, if every request passes the TTL as `{ttl}000`.
fn resolution_of_requests(client: &Fields<'_>) -> Option<u64> {
    fn count(node: &YamlNode, text: &str) -> usize {
        match &node.value {
            YamlValue::Null => 0,
            YamlValue::Scalar(scalar) => scalar.text.matches(text).count(),
            YamlValue::List(items) => items.iter().map(|item| count(item, text)).sum(),
            YamlValue::Map(entries) => entries.iter().map(|entry| count(&entry.value, text)).sum(),
        }
    }
    let calls = || ["grant-lease", "renew-lease"].into_iter().filter_map(|call| client.peek(call));
    let uses = |text| calls().map(|call| count(&call.value, text)).sum::<usize>();
    (uses("{ttl}000") > 0 && uses("{ttl}000") == uses("{ttl}")).then_some(1_000_000)
}

/// `limits: { op-timeout: 5s, rate: 20/s, clients: 4, start: 30s }`.
fn limits(client: &mut Fields<'_>, out: &mut Diagnostics) -> CallLimits {
    let mut limits = CallLimits::default();
    let Some(mut fields) = LIMITS.take(client).and_then(|entry| Fields::new(&entry.value, "`limits`", out))
    else {
        return limits;
    };
    [limits.timeout_ns, limits.start_ns, limits.ttl_ns, limits.expiry_delay_ns, limits.ttl_resolution_ns] =
        [OP_TIMEOUT, START, TTL, EXPIRY_DELAY, TTL_RESOLUTION].map(|key| key.read(&mut fields, out));
    limits.clients = CLIENTS.read(&mut fields, out).map(|clients| clients as usize);
    limits.calls_per_hour = RATE.take(&mut fields).and_then(|entry| {
        let rate = parsed(&entry.value, RATE.name, "a rate such as `20/s`", scalars::rate, out);
        rate.map(|per_second| (per_second * 3600.0).ceil() as u64)
    });
    limits.value_bytes = VALUE_SIZE.read(&mut fields, out);
    fields.finish(out);
    limits
}

/// Warns of the response matchers under `client` that no answer can match.
fn warn_of_idle_rows(shared: &[Row], program: &[String], calls: &[CallTemplate], out: &mut Diagnostics) {
    let requests: Vec<_> = calls.iter().flat_map(|call| &call.steps).map(|step| &step.request.how).collect();
    rows::warn_of_unfit(shared, &requests, out);
    // For a `cas`, the most rows differ in their meaning.
    rows::warn_of_hidden(shared, shared, "cas", out);
    if program.is_empty() {
        return;
    }
    for row in shared {
        let message = format!("`{}` can never fit, because a program speaks for the client", row.name);
        let help = format!("leave it out, and let the program answer `{{\"{}\": ...}}`", row.name);
        out.warn(Diagnostic::new(row.place.clone(), message).help(help));
    }
}
