//! Durations in failover times: replaces `3 failovers` in the values of a scenario with a duration such as `4.2s`.

use crate::tree::{YamlNode, YamlValue};

/// The shortest time that `1 failover` stands for. Shorter faults would test the load of the host, and not the store.
pub(super) const FAILOVER_NS_MIN: u64 = 1_000_000_000;

const UNIT: &str = " failover";
const MILLISECOND_NS: u64 = 1_000_000;

/// Replaces every such duration below this node. Notes are prose, and stay as they are.
pub(super) fn expand(node: &mut YamlNode, failover_ns: u64) {
    match &mut node.value {
        YamlValue::Scalar(scalar) => scalar.text = expanded(&scalar.text, failover_ns),
        YamlValue::List(items) => items.iter_mut().for_each(|item| expand(item, failover_ns)),
        YamlValue::Map(entries) => {
            for entry in entries.iter_mut().filter(|entry| entry.key != "note") {
                expand(&mut entry.value, failover_ns);
            }
        }
        YamlValue::Null => {}
    }
}

/// The text with each such duration replaced.
pub fn expanded(text: &str, failover_ns: u64) -> String {
    let mut done = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once(UNIT) {
        let head = before.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.');
        match before[head.len()..].parse::<f64>() {
            Ok(count) => {
                let milliseconds = (count * (failover_ns / MILLISECOND_NS) as f64).round() as u64;
                done.push_str(head);
                done.push_str(&units::duration_text(milliseconds.saturating_mul(MILLISECOND_NS)));
                rest = after.strip_prefix('s').unwrap_or(after);
            }
            Err(_) => {
                done.push_str(before);
                done.push_str(UNIT);
                rest = after;
            }
        }
    }
    done + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_of_failovers_becomes_a_duration_wherever_it_stands() {
        let failover_ns = 2_000_000_000;
        assert_eq!(expanded("1 failover", failover_ns), "2s");
        assert_eq!(expanded("0.25 failovers", failover_ns), "500ms");
        assert_eq!(
            expanded("elapsed(a) >= 3 failovers or elapsed(b) > 1 failover", failover_ns),
            "elapsed(a) >= 6s or elapsed(b) > 2s"
        );
    }

    #[test]
    fn the_word_without_a_number_stays() {
        assert_eq!(expanded("after failovers, 2 failovers", 1_000_000_000), "after failovers, 2s");
    }
}
