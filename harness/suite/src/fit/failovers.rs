//! Durations in failover times: replaces `3 failovers` in the values of a suite with a duration such as `4.2s`.
//!
//! Invariant: a user's text stays as it is. That is prose, the data of calls, the store's settings, and text in quotes in a condition.

use crate::tree::{YamlNode, YamlValue};

const UNIT: &str = " failover";
const MILLISECOND_NS: u64 = 1_000_000;
/// The keys below which nothing is a duration of the suite.
const TEXTS: [&str; 9] = ["says", "must", "note", "missed", "question", "system", "key", "value", "has"];

/// Whether a value below this node may have such a duration.
pub(super) fn occur_in(node: &YamlNode) -> bool {
    match &node.value {
        YamlValue::Scalar(scalar) => scalar.text.contains(UNIT) && expanded(&scalar.text, 0).is_some(),
        YamlValue::List(items) => items.iter().any(occur_in),
        YamlValue::Map(entries) => {
            entries.iter().any(|entry| !TEXTS.contains(&&*entry.key) && occur_in(&entry.value))
        }
        YamlValue::Null => false,
    }
}

/// Replaces every such duration below this node, and returns whether there was one.
pub(super) fn expand(node: &mut YamlNode, failover_ns: u64) -> bool {
    let all = |nodes: &mut dyn Iterator<Item = &mut YamlNode>| {
        nodes.fold(false, |any, node| expand(node, failover_ns) | any)
    };
    match &mut node.value {
        YamlValue::Scalar(scalar) => {
            expanded(&scalar.text, failover_ns).map(|text| scalar.text = text).is_some()
        }
        YamlValue::List(items) => all(&mut items.iter_mut()),
        YamlValue::Map(entries) => all(&mut entries
            .iter_mut()
            .filter(|entry| !TEXTS.contains(&&*entry.key))
            .map(|entry| &mut entry.value)),
        YamlValue::Null => false,
    }
}

/// The text with each such duration replaced, or `None` if it has none. A sum such as `1s 2 failovers` becomes one duration.
fn expanded(text: &str, failover_ns: u64) -> Option<String> {
    let mut done = String::new();
    let mut rest = text;
    let mut has_any = false;
    while let Some((before, after)) = rest.split_once(UNIT) {
        // The dots of a range are no part of the number.
        let digits = before.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.').len();
        let (head, number) =
            before.split_at(before[digits..].rfind("..").map_or(digits, |at| digits + at + 2));
        done.push_str(head);
        match number.parse::<f64>() {
            Ok(count) if !is_in_quotes(&done) => {
                let milliseconds = (count * (failover_ns / MILLISECOND_NS) as f64).round() as u64;
                done.push_str(&units::duration_text(milliseconds.saturating_mul(MILLISECOND_NS)));
                rest = after.strip_prefix('s').unwrap_or(after);
                has_any = true;
            }
            _ => {
                done.extend([number, UNIT]);
                rest = after;
            }
        }
    }
    done += rest;
    let sum = || done.split(' ').try_fold(0, |sum: u64, part| sum.checked_add(units::duration(part).ok()?));
    has_any.then(|| sum().map_or_else(|| done.clone(), units::duration_text))
}

/// Whether a quote is still open at the end of this text.
fn is_in_quotes(text: &str) -> bool {
    let toggle = |open: Option<char>, next| match open {
        None if matches!(next, '"' | '\'') => Some(next),
        Some(quote) if quote == next => None,
        _ => open,
    };
    text.chars().fold(None, toggle).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_of_failovers_becomes_a_duration_wherever_it_stands() {
        for (text, expected) in [
            ("1 failover", "2s"),
            ("0.25 failovers", "500ms"),
            ("1s 2 failovers", "5s"),
            ("500ms..1.5 failovers", "500ms..3s"),
            ("1 failover..2 failovers", "2s..4s"),
            ("elapsed(a) >= 3 failovers or elapsed(b) > 1 failover", "elapsed(a) >= 6s or elapsed(b) > 2s"),
            ("after failovers, 2 failovers", "after failovers, 4s"),
        ] {
            assert_eq!(expanded(text, 2_000_000_000).as_deref(), Some(expected));
        }
    }

    #[test]
    fn text_in_quotes_stays() {
        assert_eq!(expanded("event(n1, log, has = \"after 3 failovers\")", 1), None);
    }
}
