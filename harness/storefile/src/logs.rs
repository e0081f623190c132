//! `logs:` and `trace:` of a store file.
//!
//! Invariant: every pattern that was read compiles, and each of its named groups means something.

use serde_json::Value;
use stores::logs::{LogEvent, LogRules, PatternSet, capture_names, shipped};
use util::suggest;
use vocabulary::event::EventKinds;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::forms::Custom;
use yaml::key::{Key, KeyDoc, key, keys};
use yaml::shape::{either, object, some, text, words};
use yaml::tree::{YamlNode, YamlValue};
use yaml::words::word;

use super::values::{below_data, entries};

keys! {
    /// The keys of `logs`.
    pub(crate) fn log_keys;

    /// Built-in patterns. Name several if a node runs several programs, and the store's own first.
    const LIKE: Key<Custom> = key("like", Custom(|| some(words(&like_names()))));

    /// Your own patterns, by event. They replace the built-in ones of that event.
    const EVENTS: Key<Custom> = key("events", Custom(|| object([event_keys()])));

    /// Patterns of lines that violate the check `never`.
    const NEVER: Key<Custom> = key("never", Custom(|| some(text())));

    /// Log files below {data}, beside the standard output and error. `*` stands for any part of a name.
    const FILES: Key<Custom> = key("files", Custom(|| some(text())));

    /// For a node with several Raft groups: a pattern that captures the `group` of a line.
    const GROUP: Key<Custom> = key("group", Custom(text));
}

pub(crate) fn logs_shape() -> Value {
    either(LIKE.form.0(), object([log_keys()]))
}

fn like_names() -> Vec<&'static str> {
    shipped::ALL.iter().map(|shipped| shipped.name).chain(["valkey"]).collect()
}

pub(crate) fn event_keys() -> Vec<KeyDoc> {
    let captures = |event: LogEvent| match event.captures() {
        [] => String::new(),
        names => format!(" It can capture `{}`.", names.join("`, `")),
    };
    LogEvent::ALL
        .iter()
        .map(|event| KeyDoc::new(event.name(), some(text()), event.about().to_owned() + &captures(*event)))
        .collect()
}

pub(crate) fn built_in_patterns() -> Vec<KeyDoc> {
    let one = |shipped: &shipped::Shipped| {
        let mut events: Vec<&str> = shipped::find(shipped.name)
            .iter()
            .flat_map(|set| &set.events)
            .map(|(event, _)| event.name())
            .collect();
        events.dedup();
        KeyDoc::new(shipped.name, Value::Null, format!("{}: {}.", shipped.about, events.join(", ")))
    };
    shipped::ALL.iter().map(one).collect()
}

/// `logs: etcd-raft`, or a map.
pub(crate) fn read(node: &YamlNode, out: &mut Diagnostics) -> LogRules {
    let mut rules = LogRules::default();
    if !matches!(node.value, YamlValue::Map(_)) {
        rules.sets = like(node, out);
        return rules;
    }
    let Some(mut fields) = Fields::new(node, "`logs`", out) else { return rules };
    rules.sets = LIKE.take(&mut fields).map(|entry| like(&entry.value, out)).unwrap_or_default();
    for entry in entries(EVENTS.take(&mut fields), r"events: { leader: 'leads term (?<term>\d+)' }", out) {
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
    rules.never = NEVER.take(&mut fields).map(|entry| patterns(&entry.value, &[], out)).unwrap_or_default();
    if let Some(entry) = GROUP.take(&mut fields) {
        rules.group = pattern(&entry.value, &["group"], out).unwrap_or_default();
        if !rules.group.is_empty() && !rules.group.contains("<group>") {
            let help = r"name the part that identifies the group: `group: 'range (?<group>\d+)'`";
            out.push(Diagnostic::new(entry.value.place.clone(), "`group` captures no group").help(help));
        }
    }
    let files = FILES.take(&mut fields).map_or(&[][..], |entry| items(&entry.value));
    rules.files = files.iter().filter_map(|item| file(item, out)).collect();
    fields.finish(out);
    rules
}

fn like(node: &YamlNode, out: &mut Diagnostics) -> Vec<PatternSet> {
    let names = like_names();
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

pub(crate) fn trace_words() -> Vec<&'static str> {
    [&EventKinds::TRACED.names()[..], &["all"]].concat()
}

/// `trace: all`, or the kinds of events that the nodes write.
pub(crate) fn trace(node: &YamlNode, out: &mut Diagnostics) -> Vec<String> {
    let kinds = EventKinds::TRACED.names();
    let words = trace_words();
    let one = |item| word(item, &scalar(item, "a kind of event", out)?.text, &words, "trace", out);
    let named: Vec<&str> = items(node).iter().filter_map(one).collect();
    if named.contains(&"all") { kinds } else { named }.into_iter().map(str::to_owned).collect()
}
