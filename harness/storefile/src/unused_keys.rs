//! Warns of keys of one request that have no effect at their place. `unused` looks at the whole file.

use stores::described::steps::{deciding, is_queued};
use stores::described::{CallStep, answers_with_a_value, placeholders};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::Fields;
use yaml::tree::{MapEntry, YamlNode};

/// "`KEY` has no effect CIRCUMSTANCE", if there is such an entry.
pub(crate) fn warn(entry: Option<&MapEntry>, circumstance: &str, help: &str, out: &mut Diagnostics) {
    if let Some(entry) = entry {
        let message = format!("`{}` has no effect {circumstance}", entry.key);
        out.warn(Diagnostic::new(entry.key_place.clone(), message).help(help));
    }
}

/// Warns if the map has this key.
pub(crate) fn warn_of_key(
    fields: &Fields<'_>,
    key: &str,
    circumstance: &str,
    help: &str,
    out: &mut Diagnostics,
) {
    warn(fields.peek(key), circumstance, help, out);
}

/// The keys of one request that do nothing at its place in the call.
pub(crate) fn of_call_step(
    node: &YamlNode,
    steps: &[CallStep],
    index: usize,
    op: &str,
    out: &mut Diagnostics,
) {
    let step = &steps[index];
    let deciding = deciding(steps);
    let mut unused = |keys: &[&str], circumstance: &str, help: &str| {
        for key in keys {
            warn(node.entry(key), circumstance, help, out);
        }
    };
    if is_queued(steps, index) {
        return unused(
            &["value", "take", "equals", "at-least", "missing", "mismatch", "page"],
            "after `MULTI`, where the reply is only `QUEUED`",
            "move it to `EXEC`, whose reply is the list of all replies: `{ resp: EXEC, value: /0 }`",
        );
    }
    if op == "watch" {
        let keys = ["take", "equals", "at-least", "ok", "missing", "mismatch"];
        return unused(
            &keys,
            "in `watch`",
            "remove it. Only `failed` is matched against the lines of a stream",
        );
    }
    let gives_the_value = index == deciding && answers_with_a_value(op);
    if gives_the_value {
        let help = "remove it. To reject some answers, list them under `failed`, or narrow `ok`";
        unused(&["equals"], &format!("in the request that gives `{op}` its value"), help);
    } else if step.equals.is_none() && step.at_least.is_none() {
        if !answers_with_a_value(op) {
            let help = "to require a value in the answer, add `equals`, or write `ok: { has: TEXT }`";
            unused(&["value", "decode"], &format!("here, because `{op}` returns no value"), help);
        } else if steps[deciding].value.is_empty() {
            let circumstance = format!("here, because `{op}` takes its value from request {}", deciding + 1);
            unused(
                &["value", "decode"],
                &circumstance,
                "move it there, or mark this request with `changes: true`",
            );
        }
    }
    if index != deciding {
        unused(
            &["page"],
            &format!("here, because the items come from request {}", deciding + 1),
            "move it there",
        );
    } else if !has_placeholder(step, "page") {
        unused(
            &["page"],
            "unless the request has `{page}`",
            "put `{page}` where the store expects the cursor or offset",
        );
    }
    for (key, users) in [("take", &steps[index + 1..]), ("with", &steps[index..])] {
        for name in node.entry(key).map_or(&[][..], |entry| entry.value.entries()) {
            if !users.iter().any(|step| has_placeholder(step, &name.key)) {
                let help = format!("write `{{{}}}` in a request that follows, or remove it", name.key);
                warn(Some(name), "because no request uses it", &help, out);
            }
        }
    }
}

fn has_placeholder(step: &CallStep, name: &str) -> bool {
    let meanings = &step.meanings;
    let patterns =
        [&meanings.ok, &meanings.missing, &meanings.mismatch, &meanings.failed].into_iter().flatten();
    step.request
        .texts()
        .chain([&step.value, &step.events, &step.revision])
        .chain(step.equals.iter().chain(&step.at_least))
        .chain(step.with.iter().chain(&step.take).map(|(_, text)| text))
        .chain(step.page.iter().map(|page| &page.first))
        .chain(patterns.flat_map(|pattern| [&pattern.code, &pattern.has].into_iter().chain(&pattern.lacks)))
        .any(|text| placeholders(text).any(|found| found.name == name))
}
