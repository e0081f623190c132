//! The short form of a step, as you type it at a prompt: `kill leader`, `put x 1 at=n2`, `partition n1 | n2 n3`.
//!
//! Invariant: this only spells a line out as YAML. The reader of suites decides what it means, and whether it is right.

use suite::BESIDE;

/// The entry of `steps` that a line stands for, without its dash. A line that is YAML already stays as it is.
pub(super) fn spelled_out(line: &str) -> Result<String, String> {
    let line = line.trim();
    if line.contains(char::is_control) {
        return Err("a step is one line, without control characters".to_owned());
    }
    let (verb, rest) = line.split_once(' ').unwrap_or((line, ""));
    if verb.ends_with(':') || line.starts_with('{') {
        return Ok(line.to_owned());
    }
    let places = places_of(verb);
    let words = match places {
        Some(_) => shlex::split(rest).ok_or("a quote is not closed")?,
        None => rest.split_whitespace().map(str::to_owned).collect(),
    };
    // A key or a value may have a `=` of its own.
    let least = places.map_or(usize::from(verb == "let"), <[&str]>::len).min(words.len());
    let count = words.iter().rposition(|word| option(word).is_none()).map_or(0, |at| at + 1).max(least);
    let (words, options) = words.split_at(count);
    let (mut beside, options): (Vec<_>, Vec<_>) =
        options.iter().filter_map(|word| option(word)).partition(|(name, _)| BESIDE.contains(name));
    let label = words.first().map(|fault| fault.replace('-', "_")).unwrap_or_default();
    if verb == "fault" && beside.iter().all(|(name, _)| *name != "label") {
        beside.push(("label", &label));
    }
    let argument = match places {
        Some(places) => operation(verb, places, words, &options)?,
        None => argument(verb, words, &options)?,
    };
    let beside: String = beside.iter().map(|(name, value)| format!("\n{name}: {value}")).collect();
    Ok(format!("{verb}: {argument}{beside}"))
}

/// The keys that the words after an operation stand for.
fn places_of(verb: &str) -> Option<&'static [&'static str]> {
    match verb {
        "put" | "append" | "add" | "poison" => Some(&["key", "value"]),
        "get" | "delete" | "members" | "lock" | "unlock" => Some(&["key"]),
        "cas" => Some(&["key", "from", "to"]),
        _ => None,
    }
}

/// `at=n1`
fn option(word: &str) -> Option<(&str, &str)> {
    let is_name = |name: &str| !name.is_empty() && name.chars().all(|c| c.is_ascii_lowercase() || c == '-');
    word.split_once('=').filter(|(name, value)| is_name(name) && !value.is_empty())
}

fn operation(
    verb: &str,
    places: &[&str],
    words: &[String],
    options: &[(&str, &str)],
) -> Result<String, String> {
    if words.len() != places.len() {
        return Err(format!(
            "write `{verb} {}`. Options such as `at=n1` come last",
            places.join(" ").to_uppercase()
        ));
    }
    let given = places.iter().zip(words).map(|(place, word)| match *place {
        "key" => format!("key: {}", suite::write::word(word)),
        _ => format!("{place}: {}", value(word)),
    });
    // A line that names a node or an outcome is about this very moment. Any other one wants an answer.
    let is_exact = options.iter().any(|(name, _)| ["at", "via", "expect"].contains(name));
    let via = (!is_exact).then(|| "via: leader".to_owned());
    let options = options.iter().map(|(name, word)| match (*name, *word) {
        ("sees", "none") => "sees: none".to_owned(),
        ("via", word) => format!("via: {word}"),
        ("sees", word) => format!("sees: {}", value(word)),
        _ => format!("{name}: {}", node(word)),
    });
    Ok(map(given.chain(options).chain(via)))
}

/// A number as it is, and any other word as a text.
fn value(word: &str) -> String {
    match word.parse::<u64>() {
        Ok(number) if number.to_string() == word => word.to_owned(),
        _ => serde_json::Value::from(word).to_string(),
    }
}

fn argument(verb: &str, words: &[String], options: &[(&str, &str)]) -> Result<String, String> {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let line = words.join(" ");
    let keyed = || options.iter().map(|(name, word)| format!("{name}: {}", node(word)));
    Ok(match (verb, words.as_slice()) {
        // The targets of faults are words of their own.
        ("fault", [fault]) => {
            map([format!("{fault}: {}", map(options.iter().map(|(name, word)| format!("{name}: {word}"))))])
        }
        ("fault", _) => return Err("write for example `fault network target=n1 delay=50ms`".to_owned()),
        ("let", [name, "=", value @ ..] | [name, value @ ..]) if !value.is_empty() && options.is_empty() => {
            map([format!("{name}: {}", node(&value.join(" ")))])
        }
        (_, []) if !options.is_empty() => map(keyed()),
        _ if !options.is_empty() => map([format!("node: {}", nodes(&line))].into_iter().chain(keyed())),
        ("heal", []) => "all".to_owned(),
        ("wait" | "assert", _) => line,
        ("partition", _) => {
            let groups = line.split('|').map(|group| format!("[{}]", listed(group).join(", ")));
            format!("[{}]", groups.collect::<Vec<_>>().join(", "))
        }
        ("cut" | "heal", _) if line.contains("->") => {
            words.iter().map(|word| node(word)).collect::<Vec<_>>().join(" ")
        }
        ("cut", [one, other]) => format!("{} <-> {}", node(one), node(other)),
        _ => nodes(&line),
    })
}

fn node(word: &str) -> &str {
    match word {
        "leader" => "leader()",
        "leaders" => "leaders()",
        "followers" => "followers()",
        _ => word,
    }
}

fn listed(line: &str) -> Vec<&str> {
    line.split([' ', ',']).filter(|word| !word.is_empty()).map(node).collect()
}

fn nodes(line: &str) -> String {
    match listed(line).as_slice() {
        _ if line.contains(['[', '{']) => line.to_owned(),
        [only] => (*only).to_owned(),
        [] => String::new(),
        several => format!("[{}]", several.join(", ")),
    }
}

fn map(entries: impl IntoIterator<Item = String>) -> String {
    suite::write::map(entries)
}

#[cfg(test)]
mod tests {
    use super::spelled_out;

    #[test]
    fn a_line_is_spelled_out_as_suites_write_it() {
        for (line, step) in [
            ("isolate n1", "isolate: n1"),
            ("kill leader", "kill: leader()"),
            ("kill n1 n2", "kill: [n1, n2]"),
            ("heal", "heal: all"),
            ("cut n1 leader", "cut: n1 <-> leader()"),
            ("cut n1 -> clients", "cut: n1 -> clients"),
            ("partition n1 | n2, n3", "partition: [[n1], [n2, n3]]"),
            ("put x 1 at=leader", "put: { key: x, value: 1, at: leader() }"),
            ("put 'a, b' c=007", r#"put: { key: "a, b", value: "c=007", via: leader }"#),
            ("get x sees=none", "get: { key: x, sees: none, via: leader }"),
            ("get x expect=failed", "get: { key: x, expect: failed }"),
            ("get x via=leader", "get: { key: x, via: leader }"),
            ("wait role(n1) = leader within=3s", "wait: role(n1) = leader\nwithin: 3s"),
            ("let old = leader", "let: { old: leader() }"),
            ("transfer from=leader to=n2", "transfer: { from: leader(), to: n2 }"),
            ("fault disk-slow target=leader", "fault: { disk-slow: { target: leader } }\nlabel: disk_slow"),
            ("cut: n1 <-> n2, n3", "cut: n1 <-> n2, n3"),
        ] {
            assert_eq!(spelled_out(line).as_deref(), Ok(step));
        }
        for line in ["put x", "put x 'open", "fault", "kill n1\n- kill: n2"] {
            assert!(spelled_out(line).is_err(), "{line}");
        }
    }
}
