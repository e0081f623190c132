//! Requests of a store file: `{ get: /status }`, `{ resp: PING }`, `{ sql: SELECT 1 }`, `{ line: srvr }`, `{ run: status --json }`.

use serde_json::Value;
use stores::described::{Probe, RequestTemplate, Transport};

use super::forms::{Command, Pointer, Port, Template, WithPlaceholders};
use super::values::{pairs, pointer, split, words};
use super::{KnownNames, unused_keys};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, scalar};
use yaml::forms::{Custom, Flag, TEXT, Text};
use yaml::key::{Key, KeyDoc, key, keys};
use yaml::shape::{map, object, text};
use yaml::tree::{MapEntry, YamlNode, YamlValue};

/// The methods of HTTP, as keys.
const METHODS: [&str; 5] = ["get", "put", "post", "delete", "patch"];
const EXAMPLE: &str = "write for example `{ get: /status }`, `{ resp: PING }`, `{ line: ruok, port: 2181 }` or `{ run: ./status }`";

keys! {
    /// The keys of a request, apart from the methods of HTTP.
    fn other_keys;

    /// The body of an HTTP request.
    const BODY: Key<Template> = key("body", Template);

    /// The headers of an HTTP request. They win over those of `client`.
    const HEADERS: Key<Custom> = key("headers", Custom(|| map(text())));

    /// A command in the Redis protocol.
    const RESP: Key<Command> = key("resp", Command);

    /// SQL statements, for a client with a connection line. The answer is the rows of the last one that has any.
    const SQL: Key<Template> = key("sql", Template);

    /// A line over TCP. The answer ends when the node closes the connection.
    const LINE: Key<Template> = key("line", Template);

    /// A command that prints the answer and exits with 0. Clients cannot use it.
    const RUN: Key<Command> = key("run", Command);

    /// A function of your client program. Only actions can use it.
    const CALL: Key<Text> = key("call", TEXT);

    /// Another port than that of the clients.
    const PORT: Key<Port> = key("port", Port);

    /// Whether the request uses TLS. On the clients' port, the default is that of `client`.
    const TLS: Key<Flag> = key("tls", Flag);
}

keys! {
    /// The further keys of `ready`, `leader`, `prepare` and `done`.
    pub(crate) fn probe_keys;

    /// A pointer to the part of the answer's JSON that counts.
    const VALUE: Key<Pointer> = key("value", Pointer);

    /// The check succeeds if the response contains this text.
    const HAS: Key<Template> = key("has", Template);

    /// The check succeeds if the response does not contain this text.
    const LACKS: Key<Template> = key("lacks", Template);

    /// For `leader`: a pointer to the term, or the text before it. If two nodes lead, the higher term counts.
    /// No check judges it.
    const TERM: Key<Template> = key("term", Template);
}

pub(crate) fn request_keys() -> Vec<KeyDoc> {
    let method = |name| KeyDoc::new(name, text(), "The path of an HTTP request with this method.");
    [METHODS.map(method).into(), other_keys()].concat()
}

pub(crate) fn probe_shape() -> Value {
    object([request_keys(), probe_keys()])
}

/// The request among the keys of a map.
pub(crate) fn request(
    fields: &mut Fields<'_>,
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Option<RequestTemplate> {
    let before = out.len();
    let mut found = transports(fields, known, out);
    let body = BODY.take(fields).and_then(|entry| {
        let text = match entry.value.value {
            YamlValue::Null => String::new(),
            _ => scalar(&entry.value, "the body of the request, as text", out)?.text.clone(),
        };
        known.check_sent(&text, &entry.value.place, out);
        Some(text)
    });
    let headers = headers(HEADERS.take(fields), known, out);
    if found.iter().any(|(_, how)| matches!(how, Transport::Run(_) | Transport::Call(_))) {
        for key in [PORT.name, TLS.name] {
            let help = "a command or a client program makes its own connections: pass the value to it, or remove the key";
            unused_keys::warn_of_key(
                fields,
                key,
                "on a request that raftcheck does not send itself",
                help,
                out,
            );
        }
    }
    let port = PORT.read(fields, out);
    let tls = TLS.read(fields, out);
    if found.len() > 1 {
        let first = found[0].0;
        let second = found[1].0;
        let message = format!("`{}` and `{}` are two requests", first.key, second.key);
        out.push(
            Diagnostic::new(second.key_place.clone(), message).also(first.key_place.clone(), "the first"),
        );
        return None;
    }
    let Some((entry, mut how)) = found.pop() else {
        if out.len() == before {
            let message = format!("{} has no request", fields.owner());
            out.push(Diagnostic::new(fields.place().clone(), message).help(EXAMPLE));
        }
        return None;
    };
    if let Transport::Http { body: text, headers: list, .. } = &mut how {
        (*text, *list) = (body.unwrap_or_default(), headers);
    } else if body.is_some() || !headers.is_empty() {
        let message = format!("`{}` sends no `body` and no `headers`", entry.key);
        out.warn(Diagnostic::new(entry.key_place.clone(), message).help("leave them out: they are for HTTP"));
    }
    Some(RequestTemplate { how, port: port.unwrap_or(0), tls })
}

/// Each key that names a kind of request, with that request.
fn transports<'n>(
    fields: &mut Fields<'n>,
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Vec<(&'n MapEntry, Transport)> {
    let mut found = Vec::new();
    for method in METHODS {
        if let Some(entry) = fields.take(method) {
            let path = path(&entry.value, known, out).unwrap_or_default();
            let body = String::new();
            let headers = Vec::new();
            found.push((entry, Transport::Http { method: method.to_uppercase(), path, body, headers }));
        }
    }
    if let Some(entry) = RESP.take(fields) {
        found.push((entry, resp(&entry.value, known, out)));
    }
    let texts = [
        (SQL, "a statement of SQL", Transport::Sql as fn(String) -> Transport),
        (LINE, "a line", Transport::Line),
    ];
    for (key, expected, transport) in texts {
        if let Some(entry) = key.take(fields) {
            let text =
                scalar(&entry.value, expected, out).map(|scalar| scalar.text.clone()).unwrap_or_default();
            known.check_sent(&text, &entry.value.place, out);
            found.push((entry, transport(text)));
        }
    }
    if let Some(entry) = RUN.take(fields) {
        found.push((entry, Transport::Run(words(&entry.value, known, out))));
    }
    if let Some(entry) = CALL.is_in(fields).then(|| CALL.take(fields)).flatten() {
        let function =
            scalar(&entry.value, "a function of the client program", out).map(|scalar| scalar.text.clone());
        found.push((entry, Transport::Call(function.unwrap_or_default())));
    }
    found
}

/// Whether a request goes to a port of the node.
pub(crate) fn is_sent(request: &RequestTemplate) -> bool {
    matches!(
        request.how,
        Transport::Http { .. } | Transport::Resp(_) | Transport::Sql(_) | Transport::Line(_)
    )
}

fn path(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Option<String> {
    let path = scalar(node, "a path such as `/kv/{key}`", out)?.text.clone();
    if !path.starts_with('/') {
        let message = format!("the path `{path}` does not begin with `/`");
        out.push(
            Diagnostic::new(node.place.clone(), message).help("the address and the port are added to it"),
        );
    }
    if path.contains('#') {
        out.warn(
            Diagnostic::new(node.place.clone(), "a path ends at `#`, and the rest is not sent")
                .help("write `%23`"),
        );
    }
    known.check_sent(&path, &node.place, out);
    Some(path)
}

/// One command of Redis.
pub(crate) fn resp(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Transport {
    let words = split(node, out);
    words.iter().for_each(|word| known.check_sent(word, &node.place, out));
    Transport::Resp(words)
}

/// `headers: { Authorization: Bearer abc }`.
pub(crate) fn headers(
    entry: Option<&MapEntry>,
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Vec<(String, String)> {
    pairs(entry, out, |entry, text, out| {
        if entry.key.is_empty()
            || !entry.key.chars().all(|c| c.is_ascii_alphanumeric() || "!#$%&'*+-.^_`|~".contains(c))
        {
            let message = format!("`{}` cannot name a header", entry.key);
            out.push(
                Diagnostic::new(entry.key_place.clone(), message)
                    .help("use letters, digits and `-`, and no placeholder"),
            );
        }
        if text.contains(['\r', '\n']) {
            let help = "write it on one line, or begin it with `>-`";
            out.push(
                Diagnostic::new(entry.value.place.clone(), "a header cannot have a line break").help(help),
            );
        }
        known.check_sent(text, &entry.value.place, out);
        text.split(' ').for_each(|word| known.refuse_bare_variable(word, &entry.value.place, out));
    })
}

/// Gives an HTTP request the headers of `client`, except those that it has itself.
pub(crate) fn add_headers(request: &mut RequestTemplate, shared: &[(String, String)]) {
    let Transport::Http { headers, .. } = &mut request.how else { return };
    for header in shared {
        if !headers.iter().any(|(own, _)| own.eq_ignore_ascii_case(&header.0)) {
            headers.push(header.clone());
        }
    }
}

/// `ready: { get: /health }`, `leader: { get: /status, has: '"leader"', term: /term }`.
pub(crate) fn probe(node: &YamlNode, name: &str, known: &KnownNames, out: &mut Diagnostics) -> Option<Probe> {
    let mut fields = Fields::new(node, format!("`{name}`"), out)?;
    let request = request(&mut fields, known, out);
    // An empty pointer is the whole answer.
    let is_empty = |node: &YamlNode| matches!(&node.value, YamlValue::Scalar(text) if text.text.is_empty());
    let value = VALUE.take(&mut fields).filter(|entry| !is_empty(&entry.value));
    let value = value.and_then(|entry| pointer(&entry.value, known, out));
    let [has, lacks] = [HAS, LACKS].map(|key| key.read(&mut fields, known, out));
    let term = (name != "done").then(|| TERM.read(&mut fields, known, out)).flatten();
    if matches!(name, "ready" | "prepare") {
        unused_keys::warn_of_key(
            &fields,
            TERM.name,
            &format!("under `{name}`"),
            "move it to `leader` or `status`",
            out,
        );
    }
    if request.as_ref().is_some_and(|request| matches!(request.how, Transport::Call(_))) && name != "done" {
        out.push(
            Diagnostic::new(node.place.clone(), format!("`{name}` cannot `call` the client program"))
                .help(EXAMPLE),
        );
    }
    if name == "leader" && has.is_none() && lacks.is_none() {
        let message = "`leader` does not name the text in a leader's answer";
        let help = match request.as_ref().map(|request| &request.how) {
            Some(Transport::Sql(_)) => {
                "add for example `has: t` for PostgreSQL's true, or `has: \"1\"` for MySQL's"
            }
            _ => "add for example `has: '\"role\":\"leader\"'`",
        };
        out.push(Diagnostic::new(node.place.clone(), message).help(help));
    }
    fields.finish(out);
    Some(Probe {
        request: request?,
        value: value.unwrap_or_default(),
        has: has.unwrap_or_default(),
        lacks,
        term: term.unwrap_or_default(),
    })
}

/// `prepare: { post: /init, body: '...' }`, or `prepare: client`.
pub(crate) fn prepare(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Option<Probe> {
    if matches!(&node.value, YamlValue::Scalar(text) if text.text == "client") {
        return Some(Probe { request: RequestTemplate::of(Transport::Client), ..Probe::default() });
    }
    probe(node, "prepare", known, out)
}
