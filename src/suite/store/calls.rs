//! `client:` of a store file: how a client speaks to the store, and what the answers mean.

use stores::described::outcome::{Meanings, Pattern};
use stores::described::{CallStep, CallTemplate, ClientDescription, FUNCTIONS, Transport};

use super::super::diagnostics::{Diagnostic, Diagnostics};
use super::super::fields::{Fields, items, scalar};
use super::super::tree::{YamlNode, YamlValue};
use super::requests::{port, request};
use super::{Known, choice, command, pairs};
use crate::suggest;

/// Statuses that servers also send after they have begun to change something.
const NEVER_SURE: [&str; 4] = ["500", "502", "503", "504"];

/// The client, and the headers for all HTTP requests of the file.
pub(super) fn read(
    store: &mut Fields<'_>,
    known: &Known,
    out: &mut Diagnostics,
) -> Option<(ClientDescription, Vec<(String, String)>)> {
    let example = "client: { port: 8000, read: { get: \"/kv/{key}\" }, write: { put: \"/kv/{key}\", body: \"{value}\" } }";
    let entry = store.require("client", example, out)?;
    let mut fields = Fields::of(&entry.value, "`client`", out)?.at(entry.key_place.clone());
    let port = fields.require("port", "port: 8000", out).and_then(|entry| port(&entry.value, out));
    let program = command(&mut fields, "program", &known.and(["folder"]), out);
    let headers = pairs(&mut fields, "headers", known, out);
    let shared = meanings(&mut fields, out);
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
    let has = |op: &str| calls.iter().any(|call| call.op == op);
    if !["read", "members", "dequeue", "poll", "txn", "acquire", "echo", "generate"].into_iter().any(has) {
        let message = "the client reads nothing, so that no run could show anything";
        out.push(
            Diagnostic::new(entry.key_place.clone(), message).help("add `read: { get: \"/kv/{key}\" }`"),
        );
    }
    Some((ClientDescription { port: port?, program, calls }, headers))
}

/// One request, or several.
fn steps(
    node: &YamlNode,
    op: &str,
    known: &Known,
    shared: &Meanings,
    out: &mut Diagnostics,
) -> Option<Vec<CallStep>> {
    let mut known = known.clone();
    let mut steps = Vec::new();
    for item in items(node) {
        let step = step(item, op, &known, shared, out)?;
        known = known.and(step.take.iter().map(|(name, _)| name.as_str()));
        steps.push(step);
    }
    if steps.is_empty() {
        out.push(Diagnostic::new(node.place.clone(), format!("`{op}` has no request")));
        return None;
    }
    Some(steps)
}

fn step(
    node: &YamlNode,
    op: &str,
    known: &Known,
    shared: &Meanings,
    out: &mut Diagnostics,
) -> Option<CallStep> {
    // In a list of commands of Redis, each may stand alone.
    if let YamlValue::Scalar(_) = node.value {
        let how = Transport::Resp(super::words(node, known, out));
        let request = stores::described::RequestTemplate { how, port: 0 };
        return Some(CallStep { request, meanings: shared.clone(), ..CallStep::default() });
    }
    let mut fields = Fields::of(node, format!("`{op}`"), out)?;
    let request = request(&mut fields, known, out);
    let meanings = meanings(&mut fields, out);
    let pointer = |node: &YamlNode, out: &mut Diagnostics| {
        let text = scalar(node, "a pointer into JSON such as `/kv/value`", out)?.text.clone();
        if !text.starts_with('/') {
            let message = format!("`{text}` is no pointer into JSON");
            out.push(Diagnostic::new(node.place.clone(), message).help(format!("did you mean `/{text}`?")));
        }
        Some(text)
    };
    let value = fields.take("value").and_then(|entry| pointer(&entry.value, out));
    let mut take = Vec::new();
    if let Some(entry) = fields.take("take") {
        match &entry.value.value {
            YamlValue::Map(entries) => {
                take = entries
                    .iter()
                    .filter_map(|entry| Some((entry.key.clone(), pointer(&entry.value, out)?)))
                    .collect();
            }
            _ => {
                let message = "`take` is a map from names to pointers into the answer's JSON";
                out.push(
                    Diagnostic::new(entry.value.place.clone(), message)
                        .help("write `take: { version: /index }`"),
                );
            }
        }
    }
    let mut template = |key| {
        fields.take(key).and_then(|entry| {
            let text = scalar(&entry.value, "a text such as `\"{expected}\"`", out)?.text.clone();
            known.check(&text, &entry.value.place, out);
            Some(text)
        })
    };
    let (equals, at_least) = (template("equals"), template("at-least"));
    let base64 = choice(&mut fields, "decode", &[("base64", ())], out).is_some();
    let changes = choice(&mut fields, "changes", &[("true", true), ("false", false)], out).unwrap_or(false);
    if request.as_ref().is_some_and(|request| matches!(request.how, Transport::Run(_))) {
        let help = "write a client program: `raftcheck init --from program`";
        out.push(Diagnostic::new(node.place.clone(), "a call cannot `run` a command").help(help));
    }
    fields.finish(out);
    let own = |own: Vec<Pattern>, shared: &[Pattern]| if own.is_empty() { shared.to_vec() } else { own };
    let meanings = Meanings {
        ok: own(meanings.ok, &shared.ok),
        missing: own(meanings.missing, &shared.missing),
        mismatch: own(meanings.mismatch, &shared.mismatch),
        failed: [meanings.failed, shared.failed.clone()].concat(),
    };
    Some(CallStep {
        request: request?,
        meanings,
        value: value.unwrap_or_default(),
        take,
        equals,
        base64,
        changes,
        at_least,
    })
}

/// `failed: 421`, `failed: [421, { has: ForwardToLeader }]`, and the same for the other rows.
fn meanings(fields: &mut Fields<'_>, out: &mut Diagnostics) -> Meanings {
    let mut row = |name: &'static str| -> Vec<Pattern> {
        let Some(entry) = fields.take(name) else { return Vec::new() };
        items(&entry.value).iter().filter_map(|item| pattern(item, name, out)).collect()
    };
    let (ok, missing, mismatch, failed) = (row("ok"), row("missing"), row("mismatch"), row("failed"));
    Meanings { ok, missing, mismatch, failed }
}

fn pattern(node: &YamlNode, row: &str, out: &mut Diagnostics) -> Option<Pattern> {
    if let YamlValue::Map(_) = node.value {
        let mut fields = Fields::of(node, format!("`{row}`"), out)?;
        let mut text = |name: &'static str, out: &mut Diagnostics| {
            let entry = fields.take(name)?;
            scalar(&entry.value, "a text", out).map(|scalar| scalar.text.clone())
        };
        let (code, has, lacks) = (text("status", out), text("has", out), text("lacks", out));
        fields.finish(out);
        if code.is_none() && has.is_none() {
            let help = "write `{ status: 200, has: \"no leader\" }`, or one of the two";
            out.push(
                Diagnostic::new(node.place.clone(), format!("this fits every answer as `{row}`")).help(help),
            );
            return None;
        }
        return Some(Pattern { code: code.unwrap_or_default(), has: has.unwrap_or_default(), lacks });
    }
    let code = scalar(node, "a status such as `404`, or `{ has: text }`", out)?.text.clone();
    if row == "failed" && NEVER_SURE.contains(&code.as_str()) {
        let message = format!("a status {code} alone does not prove that nothing was done");
        let help = format!(
            "leave it out: the outcome is then unknown. If this server proves it, write `{{ status: {code} }}`, best with the words \
             that prove it: `{{ status: {code}, has: \"no leader\" }}`"
        );
        out.push(
            Diagnostic::new(node.place.clone(), message).label("servers send it half-way, too").help(help),
        );
        return None;
    }
    Some(Pattern { code, ..Pattern::default() })
}
