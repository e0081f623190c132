//! The response matchers `ok`, `missing`, `mismatch` and `failed` of a store file.
//!
//! Invariant: a matcher that can match no answer, or can never decide, gets a warning. It leaves its answers
//! to another matcher.

use serde_json::Value;
use stores::described::outcome::{Meanings, Pattern};
use stores::described::sql::statements::NO_ROWS;
use stores::described::{Transport, placeholders};

use super::KnownNames;
use yaml::diagnostics::{Diagnostic, Diagnostics, SourceSpan};
use yaml::fields::{Fields, items, scalar};
use yaml::forms::Custom;
use yaml::key::{Key, key, keys};
use yaml::shape::{either, some, text, texts};
use yaml::tree::{MapEntry, YamlNode, YamlValue};

/// The names of the response matchers, in the order in which an answer is compared with them.
const ORDER: [&str; 4] = [FAILED.name, MISMATCH.name, MISSING.name, OK.name];
/// Statuses that servers also send after they have begun to change something.
const NEVER_SURE: [&str; 4] = ["500", "502", "503", "504"];

keys! {
    /// The response matchers.
    pub(crate) fn matcher_keys;

    /// The answers that prove the effect, by default the protocol's successes.
    const OK: Key<Custom> = key("ok", Custom(matchers_shape));

    /// The answers that mean that the key is absent.
    const MISSING: Key<Custom> = key("missing", Custom(matchers_shape));

    /// The answers of a `cas` that found another value, and changed nothing.
    const MISMATCH: Key<Custom> = key("mismatch", Custom(matchers_shape));

    /// The answers that prove that nothing was done, and never will be.
    const FAILED: Key<Custom> = key("failed", Custom(matchers_shape));
}

fn matchers_shape() -> Value {
    some(either(text(), texts(&["status", "has", "lacks"])))
}

/// One response matcher: an item of `failed`, `mismatch`, `missing` or `ok`.
#[derive(Clone)]
pub(crate) struct Row {
    pub(crate) name: &'static str,
    pattern: Pattern,
    pub(crate) place: SourceSpan,
}

/// Reads response matchers, such as `failed: 421` or `failed: [421, { has: "no leader" }]`.
pub(crate) fn read(fields: &mut Fields<'_>, known: &KnownNames, out: &mut Diagnostics) -> Vec<Row> {
    let mut rows = Vec::new();
    for key in [OK, MISSING, MISMATCH, FAILED] {
        let name = key.name;
        for item in key.take(fields).map_or(&[][..], |entry| items(&entry.value)) {
            let Some(pattern) = pattern(item, name, out) else { continue };
            for text in [&pattern.code, &pattern.has].into_iter().chain(&pattern.lacks) {
                known.check_quoted(text, &item.place, out);
            }
            rows.push(Row { name, pattern, place: item.place.clone() });
        }
    }
    rows
}

/// Reads `follow: [MOVED, ASK]`. Such a redirect also proves that nothing was done, so it becomes a response
/// matcher of `failed`.
pub(crate) fn followed(entry: Option<&MapEntry>, out: &mut Diagnostics) -> Vec<(String, Row)> {
    const REDIRECTS: [&str; 9] = ["301", "302", "303", "307", "308", "421", "MOVED", "ASK", "REDIRECT"];
    let one = |item: &YamlNode| {
        let code =
            yaml::words::word(item, &scalar(item, "a redirect", out)?.text, &REDIRECTS, "follow", out)?
                .to_owned();
        Some((
            code.clone(),
            Row {
                name: "failed",
                pattern: Pattern { code, ..Pattern::default() },
                place: item.place.clone(),
            },
        ))
    };
    entry.map_or(&[][..], |entry| items(&entry.value)).iter().filter_map(one).collect()
}

/// The response matchers of one request. Its own replace those of `client`, except that the lists of `failed`
/// add up.
pub(crate) fn combined(own: &[Row], shared: &[Row]) -> Vec<Row> {
    let holds = |row: &&Row| row.name == "failed" || own.iter().all(|own| own.name != row.name);
    own.iter().chain(shared.iter().filter(holds)).cloned().collect()
}

pub(crate) fn meanings(rows: &[Row]) -> Meanings {
    let row = |name| rows.iter().filter(|row| row.name == name).map(|row| row.pattern.clone()).collect();
    Meanings { ok: row("ok"), missing: row("missing"), mismatch: row("mismatch"), failed: row("failed") }
}

/// Warns of the response matchers that match no answer of any of these requests.
pub(crate) fn warn_of_unfit(rows: &[Row], requests: &[&Transport], out: &mut Diagnostics) {
    for row in rows {
        let reasons: Option<Vec<_>> = requests.iter().map(|how| why_never(row, how)).collect();
        if let Some(help) = reasons.and_then(|reasons| reasons.into_iter().next()) {
            let message = format!("`{}: {}` can never fit", row.name, row.pattern.code);
            out.warn(Diagnostic::new(row.place.clone(), message).help(help));
        }
    }
}

/// Warns of each response matcher that is shadowed by an earlier matcher with another meaning for this
/// function.
pub(crate) fn warn_of_hidden(own: &[Row], all: &[Row], op: &str, out: &mut Diagnostics) {
    let rank = |row: &Row| ORDER.iter().position(|name| *name == row.name);
    let effect = |row: &Row| match (row.name, op) {
        ("ok", _) | ("missing", "delete") => "success",
        ("missing", "read" | "members" | "dequeue" | "poll") => "nothing there",
        ("missing" | "mismatch", "cas") => "mismatch",
        _ => "failure",
    };
    let hider = |row: &Row| {
        all.iter().find(|first| {
            rank(first) < rank(row) && effect(first) != effect(row) && covers(&first.pattern, &row.pattern)
        })
    };
    for row in own {
        // `ok: [200, 404]` beside `missing: 404` is only said twice. A success that is also a failure is never right.
        let is_all_hidden =
            own.iter().filter(|other| other.name == row.name).all(|other| hider(other).is_some());
        if let Some(first) =
            hider(row).filter(|first| is_all_hidden || (first.name, row.name) == ("failed", "ok"))
        {
            let message = format!("`{}` never counts, because `{}` takes its answers", row.name, first.name);
            let help = format!(
                "tell the two apart with `has` or `lacks`, or write `{}` only in the calls that it is for",
                first.name
            );
            out.warn(
                Diagnostic::new(row.place.clone(), message)
                    .also(first.place.clone(), "this comes first")
                    .help(help),
            );
        }
    }
}

/// Whether each answer that fits `narrow` also fits `wide`.
fn covers(wide: &Pattern, narrow: &Pattern) -> bool {
    (wide.code.is_empty() || wide.code == narrow.code)
        && narrow.has.contains(&wide.has)
        && wide
            .lacks
            .as_ref()
            .is_none_or(|wide| narrow.lacks.as_ref().is_some_and(|narrow| wide.contains(narrow)))
}

/// What to write instead, if no answer to this request has the status or word of the response matcher.
fn why_never(row: &Row, how: &Transport) -> Option<String> {
    let code = row.pattern.code.as_str();
    if code.is_empty() || placeholders(code).next().is_some() {
        return None;
    }
    let status = if code.len() == 3 { code.parse::<u16>().ok() } else { None };
    let as_text = format!("for a text in the answer, write `{{ has: {code:?} }}`");
    match how {
        Transport::Http { .. } => status.is_none_or(|status| status < 200).then(|| {
            format!(
                "an answer of HTTP has a status from 200 on: list each one, as in `[404, 410]`; {as_text}"
            )
        }),
        Transport::Resp(_) if status.is_some_and(|status| (400..600).contains(&status)) => Some(
            "that is a status of HTTP. Write `nil`, or the first word of an error, such as `READONLY`"
                .to_owned(),
        ),
        Transport::Resp(_) => {
            let is_word = |rest: &&str| rest.starts_with(|c: char| c.is_ascii_uppercase());
            let bare = (code.strip_prefix(['-', '+']).filter(is_word))
                .or_else(|| {
                    code.strip_prefix(':')
                        .or(code.strip_prefix("(integer) "))
                        .or(code.strip_prefix("(error) "))
                })
                .or_else(|| {
                    ["(nil)", "null", "NIL", "Nil", "None", "$-1", "*-1"].contains(&code).then_some("nil")
                });
            let first = code.split(' ').next().unwrap_or_default();
            let is_whole_error =
                row.name != "ok" && first != code && first.chars().all(|c| c.is_ascii_uppercase());
            let by_word =
                || format!("only the first word of an error is compared: write `{first}`; {as_text}");
            bare.map(|bare| format!("write `{bare}`")).or_else(|| is_whole_error.then(by_word))
        }
        Transport::Sql(_) => (code != NO_ROWS
            && !(code.len() <= 5 && code.bytes().all(|byte| byte.is_ascii_alphanumeric())))
        .then(|| {
            format!("write a SQLSTATE of PostgreSQL, an error number of MySQL, or `{NO_ROWS}`; {as_text}")
        }),
        Transport::Line(_) | Transport::Run(_) | Transport::Client | Transport::Call(_) => {
            Some(format!("this answer has no status: {as_text}"))
        }
    }
}

fn pattern(node: &YamlNode, row: &str, out: &mut Diagnostics) -> Option<Pattern> {
    if let YamlValue::Map(_) = node.value {
        return by_parts(node, row, out);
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
    selective(Pattern { code, ..Pattern::default() }, node, row, out)
}

/// `{ status: 200, has: Err }`.
fn by_parts(node: &YamlNode, row: &str, out: &mut Diagnostics) -> Option<Pattern> {
    let mut fields = Fields::new(node, format!("`{row}`"), out)?;
    let mut text = |name: &'static str, out: &mut Diagnostics| {
        let entry = fields.take(name)?;
        scalar(&entry.value, "a text", out).map(|scalar| scalar.text.clone())
    };
    let code = text("status", out);
    let has = text("has", out);
    let lacks = text("lacks", out);
    fields.finish(out);
    selective(Pattern { code: code.unwrap_or_default(), has: has.unwrap_or_default(), lacks }, node, row, out)
}

/// The pattern, unless it would take every answer for a refusal.
fn selective(pattern: Pattern, node: &YamlNode, row: &str, out: &mut Diagnostics) -> Option<Pattern> {
    if pattern.code.is_empty() && pattern.has.is_empty() {
        let problem = Diagnostic::new(node.place.clone(), format!("this fits every answer as `{row}`"))
            .help("write `{ status: 200, has: \"no leader\" }`, or one of the two");
        let is_written_empty = match &node.value {
            YamlValue::Map(parts) => parts.iter().any(|part| part.key == "has" || part.key == "status"),
            _ => true,
        };
        // An empty text was a way to write `lacks` alone, or to accept every answer.
        if !is_written_empty || (row != "ok" && pattern.lacks.is_none()) {
            out.push(problem);
            return None;
        }
        if pattern.lacks.is_none() {
            out.warn(problem);
        }
    } else if pattern.lacks.as_ref().is_some_and(|lacks| pattern.has.contains(lacks)) {
        let help = "`lacks` needs a text that is not empty, and is no part of `has`";
        out.warn(Diagnostic::new(node.place.clone(), format!("this fits no answer as `{row}`")).help(help));
    }
    Some(pattern)
}
