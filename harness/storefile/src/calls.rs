//! `client:` of a store file: how a client speaks to the store, and what the answers mean.

use stores::described::steps::is_queued;
use stores::described::{
    CallStep, CallTemplate, ClientDescription, FUNCTIONS, Paging, RequestTemplate, TLS_FILES, Transport,
    placeholders,
};
use stores::facts::CallLimits;
use util::suggest;

use super::known::can_be_a_name;
use super::requests::{self, pointer, port, request};
use super::rows::{self, Row};
use super::values::{choice, command, count, environment, flag, pairs, text, time};
use super::{KnownNames, unused_keys};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::scalars;
use yaml::tree::{YamlNode, YamlValue};
use yaml::words::malformed;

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

/// What a request is part of, by name.
#[derive(Clone, Copy)]
pub(crate) enum Purpose<'n> {
    Call(&'n str),
    Action(&'n str),
}

pub(crate) fn read(
    store: &mut Fields<'_>,
    known: &KnownNames,
    out: &mut Diagnostics,
) -> (Option<ClientDescription>, Shared) {
    let example = "client: { port: 8000, read: { get: \"/kv/{key}\" }, write: { put: \"/kv/{key}\", body: \"{value}\" } }";
    let Some(entry) = store.require("client", example, out) else { return Default::default() };
    let Some(fields) = Fields::new(&entry.value, "`client`", out) else { return Default::default() };
    let mut fields = fields.at(entry.key_place.clone());
    let port = fields.require("port", "port: 8000", out).and_then(|entry| port(&entry.value, out));
    let of_programs = known.and(["folder", "shared"]).and(TLS_FILES.map(|(name, _)| name));
    let program = command(&mut fields, "program", &of_programs, out);
    let environment = environment(&mut fields, &of_programs, out);
    let tls = flag(&mut fields, "tls", out).unwrap_or(false);
    let mut limits = limits(&mut fields, out);
    limits.ttl_resolution_ns = limits.ttl_resolution_ns.or_else(|| resolution_of_requests(&fields));
    let role = fields.take("role").map(|entry| entry.value.clone());
    let headers = requests::headers(&mut fields, known, out);
    let (follow, redirects): (Vec<String>, Vec<Row>) = rows::followed(&mut fields, out).into_iter().unzip();
    let shared = [rows::read(&mut fields, &known.and(["key"]), out), redirects].concat();
    let mut calls = Vec::new();
    let names = FUNCTIONS.map(|(name, _)| name);
    for (op, placeholders) in FUNCTIONS {
        let Some(entry) = fields.take(op) else { continue };
        if !program.is_empty() {
            let message = format!("`{op}` has a request, and a program speaks for the client");
            out.push(Diagnostic::new(entry.key_place.clone(), message).help("name it under `calls` instead"));
            continue;
        }
        if let Some(steps) = steps(&entry.value, op, &known.and(placeholders.iter().copied()), &shared, out) {
            calls.push(CallTemplate { op: op.to_owned(), steps });
        }
    }
    if let Some(entry) = fields.take("calls") {
        for item in items(&entry.value) {
            let Some(name) = scalar(item, "the name of a call", out) else { continue };
            if names.contains(&name.text.as_str()) {
                calls.push(CallTemplate { op: name.text.clone(), steps: Vec::new() });
            } else {
                let message = format!("there is no call `{}`", name.text);
                let label = suggest::did_you_mean(&name.text, &names).unwrap_or_default();
                let help = format!("a client can {}", suggest::one_of(&names));
                out.push(Diagnostic::new(item.place.clone(), message).label(label).help(help));
            }
        }
        if program.is_empty() {
            let help = "add `program:`, or give each call its request";
            out.push(
                Diagnostic::new(
                    entry.key_place.clone(),
                    "`calls` lists the functions of a `program`, and this client has no program",
                )
                .help(help),
            );
        }
    } else if !program.is_empty() {
        calls.extend(["read", "write"].map(|op| CallTemplate { op: op.to_owned(), steps: Vec::new() }));
    }
    fields.finish(out);
    warn_of_idle_rows(&shared, &program, &calls, out);
    let has = |op: &str| calls.iter().any(|call| call.op == op);
    if !["read", "members", "dequeue", "poll", "txn", "acquire", "echo", "generate", "watch"]
        .into_iter()
        .any(has)
    {
        let message = "the client reads nothing, so that no run could show anything";
        out.push(
            Diagnostic::new(entry.key_place.clone(), message).help("add `read: { get: \"/kv/{key}\" }`"),
        );
    }
    let refusals = shared.into_iter().filter(|row| row.name == "failed").collect();
    let shared = Shared { headers, tls_port: if tls { port } else { None }, refusals, role };
    calls
        .iter_mut()
        .flat_map(|call| &mut call.steps)
        .for_each(|step| shared.complete(&mut step.request, port.unwrap_or(0)));
    (port.map(|port| ClientDescription { port, program, calls, environment, follow, tls, limits }), shared)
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
    let Some(mut fields) = client.take("limits").and_then(|entry| Fields::new(&entry.value, "`limits`", out))
    else {
        return limits;
    };
    [limits.timeout_ns, limits.start_ns, limits.ttl_ns, limits.expiry_delay_ns, limits.ttl_resolution_ns] =
        ["op-timeout", "start", "ttl", "expiry-delay", "ttl-resolution"]
            .map(|key| Some(time(&mut fields, key, out)).filter(|ns| *ns > 0));
    limits.clients = fields
        .take("clients")
        .and_then(|entry| count(&entry.value, "clients", 1000, out))
        .map(|clients| clients as usize);
    limits.calls_per_hour = fields.take("rate").and_then(|entry| {
        let text = &scalar(&entry.value, "a rate such as `20/s`", out)?.text;
        let rate = scalars::rate(text)
            .map_err(|error| out.push(malformed(entry.value.place.clone(), "rate", text, error)));
        rate.ok().map(|per_second| (per_second * 3600.0).ceil() as u64)
    });
    limits.value_bytes = fields.take("value-size").and_then(|entry| {
        let text = &scalar(&entry.value, "a size such as `1MiB`", out)?.text;
        scalars::size(text, 0, u64::MAX)
            .map_err(|error| out.push(malformed(entry.value.place.clone(), "value-size", text, error)))
            .ok()
    });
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

/// One request, or several.
fn steps(
    node: &YamlNode,
    op: &str,
    known: &KnownNames,
    shared: &[Row],
    out: &mut Diagnostics,
) -> Option<Vec<CallStep>> {
    let mut known = known.clone();
    let mut steps = Vec::new();
    for item in items(node) {
        steps.push(step(item, Purpose::Call(op), &mut known, shared, out)?);
    }
    if op == "watch"
        && !matches!(
            &steps[..],
            [CallStep { request: RequestTemplate { how: Transport::Http { .. }, .. }, .. }]
        )
    {
        let help = "for another protocol, write a client program: `raftcheck init --from program`";
        out.push(Diagnostic::new(node.place.clone(), "`watch` is one request of HTTP").help(help));
    }
    if steps.is_empty() {
        out.push(Diagnostic::new(node.place.clone(), format!("`{op}` has no request")));
        return None;
    }
    for (index, item) in items(node).iter().enumerate() {
        unused_keys::of_call_step(item, &steps, index, op, out);
    }
    if is_queued(&steps, steps.len() - 1) {
        let message = format!("`{op}` ends after `MULTI`, so nothing is ever done");
        let place = items(node).last().unwrap_or(node).place.clone();
        out.push(Diagnostic::new(place, message).help("add `EXEC` as its last request"));
    }
    Some(steps)
}

/// One request. `known` gets the placeholders that it makes.
pub(crate) fn step(
    node: &YamlNode,
    purpose: Purpose<'_>,
    known: &mut KnownNames,
    shared: &[Row],
    out: &mut Diagnostics,
) -> Option<CallStep> {
    // In a list of commands of Redis, each may stand alone.
    if let YamlValue::Scalar(_) = node.value {
        let request = RequestTemplate::of(requests::resp(node, known, out));
        return Some(CallStep { request, meanings: rows::meanings(shared), ..CallStep::default() });
    }
    let (Purpose::Call(name) | Purpose::Action(name)) = purpose;
    let mut fields = Fields::new(node, format!("`{name}`"), out)?;
    let step = step_in(&mut fields, purpose, known, shared, out);
    fields.finish(out);
    step
}

/// The request among the keys of a map.
pub(crate) fn step_in(
    fields: &mut Fields<'_>,
    purpose: Purpose<'_>,
    known: &mut KnownNames,
    shared: &[Row],
    out: &mut Diagnostics,
) -> Option<CallStep> {
    let op = if let Purpose::Call(op) = purpose { op } else { "" };
    let with = pairs(fields, "with", out, |entry, text, out| known.check_sent(text, &entry.value.place, out));
    *known = known.and(with.iter().map(|(name, _)| name.as_str()));
    let page =
        matches!(op, "members" | "poll").then(|| paging(&fields.take("page")?.value, known, out)).flatten();
    *known = known.and(page.as_ref().map(|_| "page"));
    let request = request(fields, known, out);
    let own = rows::read(fields, known, out);
    let mut events = None;
    let mut revision = None;
    if op == "watch" {
        events = fields.take("events").and_then(|entry| pointer(&entry.value, known, out));
        revision = fields
            .require("revision", "revision: /revision", out)
            .and_then(|entry| pointer(&entry.value, known, out));
        fields.require("value", "value: /value", out);
    }
    let value = fields.take("value").and_then(|entry| pointer(&entry.value, known, out));
    let take = fields.take("take").map(|entry| take(&entry.value, known, out)).unwrap_or_default();
    let mut template = |key, out: &mut Diagnostics| {
        let entry = fields.take(key)?;
        let text = scalar(&entry.value, "a text such as `\"{expected}\"`", out)?.text.clone();
        known.check_sent(&text, &entry.value.place, out);
        if key == "at-least" && text.parse::<i64>().is_err() && placeholders(&text).next().is_none() {
            out.push(Diagnostic::new(
                entry.value.place.clone(),
                format!("`at-least` is a whole number, not `{text}`"),
            ));
        }
        Some(text)
    };
    let equals = template("equals", out);
    let at_least = template("at-least", out);
    let base64 = choice(fields, "decode", &[("base64", ())], out).is_some();
    let changes = flag(fields, "changes", out).unwrap_or(false);
    *known = known.and(take.iter().map(|(name, _)| name.as_str()));
    let request = request?;
    if op.is_empty() && equals.is_none() && at_least.is_none() {
        for key in ["value", "decode"] {
            let help = "add `equals` or `at-least` to compare the value, or remove the key";
            unused_keys::warn_of_key(fields, key, "in an action that compares nothing", help, out);
        }
    }
    if !op.is_empty() && !requests::is_sent(&request) {
        let help = "write a client program: `raftcheck init --from program`";
        out.push(Diagnostic::new(fields.place().clone(), "a call cannot `run` a command").help(help));
    }
    let all = rows::combined(&own, shared);
    rows::warn_of_unfit(&own, &[&request.how], out);
    rows::warn_of_hidden(&own, &all, op, out);
    let meanings = rows::meanings(&all);
    let value = value.unwrap_or_default();
    let events = events.unwrap_or_default();
    let revision = revision.unwrap_or_default();
    Some(CallStep {
        request,
        meanings,
        value,
        take,
        equals,
        base64,
        changes,
        at_least,
        with,
        page,
        events,
        revision,
    })
}

/// `page: { first: 0, next: /cursor, more: /has_more }`.
fn paging(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Option<Paging> {
    let mut fields = Fields::new(node, "`page`", out)?;
    let first = text(&mut fields, "first", known, out).unwrap_or_default();
    let pointers = [fields.require("next", "next: /next", out), fields.take("more")];
    let [next, more] = pointers
        .map(|entry| entry.and_then(|entry| pointer(&entry.value, &known.none(), out)).unwrap_or_default());
    fields.finish(out);
    Some(Paging { first, next, more })
}

/// `take: { version: /index }`.
fn take(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Vec<(String, String)> {
    let YamlValue::Map(entries) = &node.value else {
        let message = "`take` is a map from names to pointers into the answer's JSON";
        out.push(Diagnostic::new(node.place.clone(), message).help("write `take: { version: /index }`"));
        return Vec::new();
    };
    for entry in entries.iter().filter(|entry| !can_be_a_name(&entry.key)) {
        let message = format!("`{{{}}}` would not be filled", entry.key);
        out.warn(
            Diagnostic::new(entry.key_place.clone(), message)
                .help("use lower-case letters, digits, `-` and `_`"),
        );
    }
    entries.iter().filter_map(|entry| Some((entry.key.clone(), pointer(&entry.value, known, out)?))).collect()
}
