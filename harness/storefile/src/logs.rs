//! `logs:` and `trace:` of a store file.
//!
//! Invariant: every pattern that was read compiles, and each of its named groups means something.

use stores::logs::{LogEvent, LogRules, PatternSet, capture_names, shipped};
use util::suggest;
use vocabulary::event::EventKinds;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::tree::{YamlNode, YamlValue};
use yaml::words::word;

use super::values::{below_data, entries};

/// `logs: etcd-raft`, or a map.
pub(crate) fn read(node: &YamlNode, out: &mut Diagnostics) -> LogRules {
    let mut rules = LogRules::default();
    if !matches!(node.value, YamlValue::Map(_)) {
        rules.sets = like(node, out);
        return rules;
    }
    let Some(mut fields) = Fields::new(node, "`logs`", out) else { return rules };
    rules.sets = fields.take("like").map(|entry| like(&entry.value, out)).unwrap_or_default();
    for entry in entries(&mut fields, "events", r"events: { leader: 'leads term (?<term>\d+)' }", out) {
        let names: Vec<&str> = LogEvent::ALL.iter().map(|event| event.name()).collect();
        let key = YamlNode { place: entry.key_place.clone(), value: YamlValue::Null };
        let Some(name) = word(&key, &entry.key, &names, "an event", out) else { continue };
        let Some(event) = LogEvent::ALL.iter().copied().find(|event| event.name() == name) else { continue };
        let own = patterns(&entry.value, &[event.captures(), &["group"]].concat(), out);
        rules.sets.resize_with(rules.sets.len().max(1), PatternSet::default);
        // Both could fit one line, or the built-in one may be what is wrong for this store.
        rules.sets[0].events.retain(|(other, _)| *other != event);
        rules.sets[0].events.extend(own.into_iter().map(|pattern| (event, pattern)));
    }
    rules.never = fields.take("never").map(|entry| patterns(&entry.value, &[], out)).unwrap_or_default();
    if let Some(entry) = fields.take("group") {
        rules.group = pattern(&entry.value, &["group"], out).unwrap_or_default();
        if !rules.group.is_empty() && !rules.group.contains("<group>") {
            let help = r"name the part that identifies the group: `group: 'range (?<group>\d+)'`";
            out.push(Diagnostic::new(entry.value.place.clone(), "`group` captures no group").help(help));
        }
    }
    let files = fields.take("files").map_or(&[][..], |entry| items(&entry.value));
    rules.files = files.iter().filter_map(|item| file(item, out)).collect();
    fields.finish(out);
    rules
}

fn like(node: &YamlNode, out: &mut Diagnostics) -> Vec<PatternSet> {
    let names: Vec<&str> = shipped::ALL.iter().map(|shipped| shipped.name).chain(["valkey"]).collect();
    let one = |item| {
        shipped::find(word(
            item,
            &scalar(item, "the name of built-in patterns", out)?.text,
            &names,
            "like",
            out,
        )?)
    };
    items(node).iter().filter_map(one).collect()
}

fn patterns(node: &YamlNode, captures: &[&str], out: &mut Diagnostics) -> Vec<String> {
    items(node).iter().filter_map(|item| pattern(item, captures, out)).collect()
}

fn pattern(node: &YamlNode, captures: &[&str], out: &mut Diagnostics) -> Option<String> {
    let text = &scalar(node, "a regular expression", out)?.text;
    let problem = match capture_names(text).map(|names| names.into_iter().find(|name| !captures.contains(&name.as_str()))) {
        Ok(None) => return Some(text.clone()),
        Ok(Some(name)) => Diagnostic::new(node.place.clone(), format!("`(?<{name}>...)` means nothing here")).help(match captures {
            [] => "leave the name out".to_owned(),
            captures => format!("this pattern can capture {}", suggest::one_of(captures)),
        }),
        Err(why) => Diagnostic::new(node.place.clone(), "this is no pattern for a line")
            .label(why)
            .help(r"it is a regular expression, so write `\[` and `\(` for the brackets themselves. In '...', YAML keeps a `\` as it is"),
    };
    out.push(problem);
    None
}

/// A path below the data directory, with or without `{data}/`.
fn file(node: &YamlNode, out: &mut Diagnostics) -> Option<String> {
    let text = &scalar(node, "the name of a log file", out)?.text;
    let path = below_data(text);
    if path.is_none() {
        let help = "write a path below `{data}`, such as `log/server.log` or `log/*.log`";
        out.push(
            Diagnostic::new(node.place.clone(), format!("`{text}` names no log file of a node")).help(help),
        );
    }
    path.map(str::to_owned)
}

/// `trace: all`, or the kinds of events that the nodes write.
pub(crate) fn trace(node: &YamlNode, out: &mut Diagnostics) -> Vec<String> {
    let kinds = EventKinds::TRACED.names();
    let words = [&kinds[..], &["all"]].concat();
    let one = |item| word(item, &scalar(item, "a kind of event", out)?.text, &words, "trace", out);
    let named: Vec<&str> = items(node).iter().filter_map(one).collect();
    if named.contains(&"all") { kinds } else { named }.into_iter().map(str::to_owned).collect()
}
