//! The requests of a call or an action, with what is taken from their answers.

use serde_json::Value;
use stores::described::steps::is_queued;
use stores::described::{CallStep, Paging, RequestTemplate, Transport, placeholders};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::forms::{Choice, Custom, Flag};
use yaml::key::{Key, KeyDoc, key, keys};
use yaml::shape::{either, map, object, some, text};
use yaml::tree::{YamlNode, YamlValue};

use super::forms::{Pointer, Template, WithPlaceholders};
use super::known::{KnownNames, can_be_a_name};
use super::requests::{self, request};
use super::rows::{self, Row};
use super::unused_keys;
use super::values::{pairs, pointer};

keys! {
    /// The keys that say what to do with an answer, apart from the response matchers.
    fn answer_keys;

    /// A pointer to the value in the answer's JSON. In a list, `-1` is the last item and `*` is each item.
    const VALUE: Key<Pointer> = key("value", Pointer);

    /// How the value is encoded.
    const DECODE: Key<Choice<()>> = key("decode", Choice(&[("base64", ())]));

    /// Further placeholders, each made of others.
    const WITH: Key<Custom> = key("with", Custom(|| map(text())));

    /// Placeholders for later requests, each with a pointer into this answer.
    const TAKE: Key<Custom> = key("take", Custom(|| map(text())));

    /// The value without which the call does not continue.
    const EQUALS: Key<Template> = key("equals", Template);

    /// The smallest number that is a success. A smaller one means unknown.
    const AT_LEAST: Key<Template> = key("at-least", Template);

    /// Whether this request makes the change, although it is not the last one.
    const CHANGES: Key<Flag> = key("changes", Flag);

    /// For `members` and `poll`: how to ask for further pages. The request gets {page}.
    const PAGE: Key<Custom> = key("page", Custom(|| object([page_keys()])));

    /// For `watch`: a pointer to the events in a line of the stream. Without it, each line is one event.
    const EVENTS: Key<Pointer> = key("events", Pointer);

    /// For `watch`: a pointer to the revision in an event. `value` points into the event too.
    const REVISION: Key<Pointer> = key("revision", Pointer);
}

keys! {
    /// The keys of `page`.
    pub(crate) fn page_keys;

    /// The value of {page} in the first request.
    const FIRST: Key<Template> = key("first", Template);

    /// A pointer to the next value. The last page has none, an empty one, or the first one.
    const NEXT: Key<Pointer> = key("next", Pointer);

    /// A pointer to a Boolean, or to 1 or 0, that says whether more pages follow.
    const MORE: Key<Pointer> = key("more", Pointer);
}

/// The keys that a request has only in a call or an action.
pub(crate) fn step_keys() -> Vec<KeyDoc> {
    [rows::matcher_keys(), answer_keys()].concat()
}

pub(crate) fn steps_shape() -> Value {
    some(either(text(), object([requests::request_keys(), step_keys()])))
}

/// What a request is part of, by name.
#[derive(Clone, Copy)]
pub(crate) enum Purpose<'n> {
    Call(&'n str),
    Action(&'n str),
}

/// One request, or several.
pub(crate) fn steps(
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
    let with =
        pairs(WITH.take(fields), out, |entry, text, out| known.check_sent(text, &entry.value.place, out));
    *known = known.and(with.iter().map(|(name, _)| name.as_str()));
    let page =
        matches!(op, "members" | "poll").then(|| paging(&PAGE.take(fields)?.value, known, out)).flatten();
    *known = known.and(page.as_ref().map(|_| "page"));
    let request = request(fields, known, out);
    let own = rows::read(fields, known, out);
    let (mut events, mut revision) = (String::new(), String::new());
    if op == "watch" {
        events = EVENTS.read(fields, known, out);
        revision = REVISION
            .require(fields, "revision: /revision", out)
            .and_then(|entry| pointer(&entry.value, known, out))
            .unwrap_or_default();
        VALUE.require(fields, "value: /value", out);
    }
    let value = VALUE.read(fields, known, out);
    let take = TAKE.take(fields).map(|entry| take(&entry.value, known, out)).unwrap_or_default();
    let mut template = |key: Key<Template>, out: &mut Diagnostics| {
        let entry = key.take(fields)?;
        let text = scalar(&entry.value, "a text such as `\"{expected}\"`", out)?.text.clone();
        known.check_sent(&text, &entry.value.place, out);
        if key.name == AT_LEAST.name && text.parse::<i64>().is_err() && placeholders(&text).next().is_none() {
            out.push(Diagnostic::new(
                entry.value.place.clone(),
                format!("`at-least` is a whole number, not `{text}`"),
            ));
        }
        Some(text)
    };
    let equals = template(EQUALS, out);
    let at_least = template(AT_LEAST, out);
    let base64 = DECODE.read(fields, out).is_some();
    let changes = CHANGES.read(fields, out).unwrap_or(false);
    *known = known.and(take.iter().map(|(name, _)| name.as_str()));
    let request = request?;
    if op.is_empty() && equals.is_none() && at_least.is_none() {
        for key in [VALUE.name, DECODE.name] {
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
    let first = FIRST.read(&mut fields, known, out).unwrap_or_default();
    let pointers = [NEXT.require(&mut fields, "next: /next", out), MORE.take(&mut fields)];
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
        out.push(
            Diagnostic::new(entry.key_place.clone(), message)
                .help("use lower-case letters, digits, `-` and `_`"),
        );
    }
    entries.iter().filter_map(|entry| Some((entry.key.clone(), pointer(&entry.value, known, out)?))).collect()
}
