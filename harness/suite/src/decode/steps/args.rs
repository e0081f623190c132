//! The arguments of steps: expressions, nodes, numbers, durations, names.

use script::check::demand;
use script::expr::{Text, Type, WORDS};
use script::model::Nodes;
use script::parse::{self, ParseError};
use yaml::forms::{chosen, parsed};

use super::super::forms::Time;
use super::Reader;
use crate::diagnostics::{Diagnostic, Diagnostics, SourceSpan};
use crate::fields::{Fields, items, scalar};
use crate::tree::{Quoting, YamlNode, YamlScalar, YamlValue};
use crate::{lacks, scalars};

/// The types for a single node and for several nodes.
pub(super) const NODES: [Type; 2] = [Type::Node, Type::Nodes];

/// Whether a name may be given to something.
pub(super) fn is_name(text: &str) -> Result<(), String> {
    let plain = |c: char| c.is_ascii_alphanumeric() || c == '_';
    if !text.starts_with(|c: char| c.is_ascii_alphabetic()) || !text.chars().all(plain) {
        return Err("a name is a letter, then letters, digits and `_`".to_owned());
    }
    if WORDS.contains(&text) || matches!(text, "clients" | "all" | "true" | "false") {
        return Err("this word has a meaning of its own".to_owned());
    }
    if parse::node_named(text).is_some() {
        return Err("this is the name of a node".to_owned());
    }
    Ok(())
}

/// The form of the durations in steps.
pub(super) const DURATION: Time = Time::above_zero("300ms", "");

pub(super) fn duration(node: &YamlNode, name: &str, out: &mut Diagnostics) -> Option<u64> {
    DURATION.parse(node, name, out).map(|time| time.ns)
}

pub(super) fn count(node: &YamlNode, name: &str, least: u64, out: &mut Diagnostics) -> Option<u64> {
    parsed(node, name, "a whole number", |text| scalars::count(text, least, i64::MAX as u64), out)
}

/// A key that a verb needs, and what `read` makes of its value.
pub(super) fn required<'n, T>(
    fields: &mut Fields<'n>,
    (key, example): (&'static str, &str),
    out: &mut Diagnostics,
    read: impl FnOnce(&'n YamlNode, &mut Diagnostics) -> Option<T>,
) -> Option<T> {
    let entry = fields.require(key, example, out)?;
    read(&entry.value, out)
}

/// A key that a verb may have, and what `read` makes of its value; `None` only for a value that is wrong.
pub(super) fn possible<'n, T>(
    fields: &mut Fields<'n>,
    key: &'static str,
    absent: T,
    out: &mut Diagnostics,
    read: impl FnOnce(&'n YamlNode, &mut Diagnostics) -> Option<T>,
) -> Option<T> {
    match fields.take(key) {
        None => Some(absent),
        Some(entry) => read(&entry.value, out),
    }
}

/// A key whose value is one of some words.
pub(super) fn one_of<T: Copy, const N: usize>(
    fields: &mut Fields<'_>,
    key: &'static str,
    absent: T,
    words: [(&'static str, T); N],
    out: &mut Diagnostics,
) -> Option<T> {
    possible(fields, key, absent, out, |node, out| choice(node, key, words, out))
}

/// One of some words.
pub(crate) fn choice<T: Copy, const N: usize>(
    node: &YamlNode,
    key: &str,
    words: [(&'static str, T); N],
    out: &mut Diagnostics,
) -> Option<T> {
    chosen(node, key, &words, out)
}

/// The keys of operations after which a value stands.
const VALUES: [&str; 4] = ["value", "from", "to", "sees"];

/// A value as it stands in the file, on one line.
pub(super) fn shown(node: &YamlNode) -> String {
    match &node.value {
        YamlValue::Null => String::new(),
        YamlValue::Scalar(scalar) => scalar.text.clone(),
        YamlValue::List(items) => format!("[{}]", items.iter().map(shown).collect::<Vec<_>>().join(", ")),
        YamlValue::Map(entries) => {
            let one = |entry: &super::MapEntry| match &entry.value.value {
                // The quotes say that it is a text.
                YamlValue::Scalar(YamlScalar { text, style: Quoting::Quoted })
                    if VALUES.contains(&entry.key.as_str()) =>
                {
                    format!("{}: \"{text}\"", entry.key)
                }
                _ => format!("{}: {}", entry.key, shown(&entry.value)),
            };
            format!("{{ {} }}", entries.iter().map(one).collect::<Vec<_>>().join(", "))
        }
    }
}

/// The place of a part of the text of a scalar, if it can be located, or else that of the whole.
pub(super) fn part(place: &SourceSpan, text: &str, range: std::ops::Range<usize>) -> SourceSpan {
    let quotes = match (place.range.len()).checked_sub(text.len()) {
        Some(0) => 0,
        Some(2) => 1,
        _ => return place.clone(),
    };
    let start = place.range.start + quotes;
    let end = range.end.min(text.len());
    let range = if range.start < end { range.start..end } else { 0..text.len() };
    SourceSpan { origin: place.origin, range: start + range.start..start + range.end }
}

/// The parts of a text between commas that stand in no brackets, each with where it begins.
pub(super) fn split(text: &str) -> Vec<(usize, &str)> {
    let mut parts = Vec::new();
    let mut start = 0;
    let mut depth = 0_i32;
    for (index, c) in text.char_indices() {
        match c {
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth -= 1,
            ',' if depth == 0 => {
                parts.push((start, &text[start..index]));
                start = index + 1;
            }
            _ => {}
        }
    }
    parts.push((start, &text[start..]));
    parts
}

impl<'r, 'n> Reader<'r, 'n> {
    /// A part of a scalar as an expression of one of these types.
    pub(super) fn expression(
        &self,
        node: &YamlNode,
        whole: &str,
        start: usize,
        part_text: &str,
        wanted: &[Type],
        out: &mut Diagnostics,
    ) -> Option<(Text, Type)> {
        let diagnostic = |problem: ParseError| {
            let range = start + problem.range.start..start + problem.range.end;
            let mut diagnostic =
                Diagnostic::new(part(&node.place, whole, range), problem.message).label(problem.label);
            if !problem.help.is_empty() {
                diagnostic = diagnostic.help(problem.help);
            }
            diagnostic
        };
        let expr = match parse::parse(part_text) {
            Ok(expr) => expr,
            Err(problem) => {
                out.push(diagnostic(problem));
                return None;
            }
        };
        let mut problems = Vec::new();
        let found = demand(&expr, wanted, &self.check_context(), &mut problems);
        if problems.is_empty() {
            return Some((Text { text: part_text.trim().to_owned(), expr: trimmed(part_text)? }, found));
        }
        let lacks = self.system.entry.map(|store| lacks::of_expression(&expr, store)).unwrap_or_default();
        for problem in problems {
            out.push(diagnostic(problem).lacks(lacks.clone()));
        }
        None
    }

    /// A scalar as an expression of one of these types.
    pub(super) fn text(&self, node: &YamlNode, wanted: &[Type], out: &mut Diagnostics) -> Option<Text> {
        let expected = wanted.first().map_or("a value", |wanted| wanted.noun());
        let text = scalar(node, expected, out)?.text.as_str();
        self.expression(node, text, 0, text, wanted, out).map(|(text, _)| text)
    }

    pub(super) fn node(&self, node: &YamlNode, out: &mut Diagnostics) -> Option<Text> {
        self.text(node, &[Type::Node], out)
    }

    /// A node, several after commas, or a list.
    pub(super) fn nodes(&self, node: &YamlNode, out: &mut Diagnostics) -> Option<Nodes> {
        let mut read = Vec::new();
        for item in items(node) {
            let text = scalar(item, "a node such as `n1`", out)?.text.as_str();
            for (start, part) in split(text) {
                // As with `heal: all` and with the targets of faults.
                if part.trim() == "all" {
                    read.push(Text::try_from("nodes()".to_owned()).ok());
                    continue;
                }
                read.push(self.expression(item, text, start, part, &NODES, out).map(|(text, _)| text));
            }
        }
        if read.is_empty() {
            out.push(Diagnostic::new(node.place.clone(), "no node is named here"));
            return None;
        }
        read.into_iter().collect()
    }

    /// Reads the argument of a verb. It is either the nodes alone, or a map that has the nodes under one key.
    pub(super) fn nodes_and(
        &self,
        given: &super::Given<'n>,
        key: &'static str,
        out: &mut Diagnostics,
    ) -> Option<(Nodes, Fields<'n>)> {
        let owner = format!("`{}`", given.verb);
        if !matches!(given.value.value, YamlValue::Map(_)) {
            return Some((self.nodes(given.value, out)?, Fields::none(owner, given.place.clone())));
        }
        let mut fields = Fields::new(given.value, owner, out)?.at(given.place.clone());
        let nodes = fields.require(key, &format!("{key}: n1"), out);
        let nodes = nodes.and_then(|entry| self.nodes(&entry.value, out));
        Some((nodes?, fields))
    }

    /// Reads the nodes of a verb, and what `rest` takes of the map beside them. Nothing else may stand there.
    pub(super) fn nodes_with<T>(
        &mut self,
        given: &super::Given<'n>,
        key: &'static str,
        out: &mut Diagnostics,
        rest: impl FnOnce(&mut Self, &mut Fields<'n>, &mut Diagnostics) -> Option<T>,
    ) -> Option<(Nodes, T)> {
        let (nodes, mut fields) = self.nodes_and(given, key, out)?;
        let rest = rest(self, &mut fields, out);
        fields.finish(out);
        Some((nodes, rest?))
    }

    /// The map after a verb.
    pub(super) fn map(&self, given: &super::Given<'n>, out: &mut Diagnostics) -> Option<Fields<'n>> {
        Some(Fields::new(given.value, format!("`{}`", given.verb), out)?.at(given.place.clone()))
    }

    /// A key of a map that is an expression, where it is there.
    pub(super) fn optional(
        &self,
        fields: &mut Fields<'n>,
        key: &'static str,
        wanted: &[Type],
        out: &mut Diagnostics,
    ) -> Result<Option<Text>, ()> {
        match fields.take(key) {
            None => Ok(None),
            Some(entry) => self.text(&entry.value, wanted, out).map(Some).ok_or(()),
        }
    }
}

/// An expression without white space around it: a plan keeps texts, and ranges belong to them.
fn trimmed(text: &str) -> Option<script::expr::Expr> {
    parse::parse(text.trim()).ok()
}
