//! Writes a suite as the text of a file. `hunt` and `shrink` hand their results over in this form.
//!
//! Invariant: the text reads back to the same system, workload, steps of faults and checks. Defaults are left out.
//! Deliberately absent: mixes, scenarios, claims and matrices, which people write.

use checker::params::{Param, Params, Setting, SettingType};
use cluster::network::NetworkKind;
use units::duration_text;

use super::model::{DataPlace, Expect, FaultPlan, FaultStep, FaultUse, Suite, SystemUse};
use super::settings;

/// The whole file. `store` is the word after `use:`.
pub fn suite(suite: &Suite, store: &str) -> String {
    let faults = suite.faults.as_ref().map(faults).unwrap_or_default();
    let used = &suite.workload;
    let mut workload = vec![
        format!("kind: {}", used.kind),
        format!("clients: {}", used.clients),
        used.rate.map_or_else(|| "rate: max".to_owned(), |rate| format!("rate: {rate}/s")),
        format!("op-timeout: {}", duration_text(used.op_timeout_ns)),
    ];
    let known_of = |kind| workloads::find(kind).map_or(&[][..], |kind| kind.settings);
    workload.extend(changed(known_of(&used.kind), &used.settings));
    let further = used.also.iter().map(|(kind, settings)| named(kind, known_of(kind), settings));
    workload.extend((!used.also.is_empty()).then(|| format!("also: {}", list(further))));
    let checks = suite.checks.iter().map(|used| {
        let known = checker::properties::find(&used.check).map_or(&[][..], |kind| kind.settings);
        named(&used.check, known, &used.settings)
    });
    let audit = suite.audit.as_ref().map(|audit| changed(crate::audit::SETTINGS, &audit.params()));
    let audit = audit.map(|settings| format!("audit: {}\n", map(settings))).unwrap_or_default();
    let expect = match &suite.expect {
        Expect::Violates(names) => format!("{{ violates: [{}] }}", names.join(", ")),
        Expect::Safe | Expect::Shows(_) => "safe".to_owned(),
    };
    [
        format!("version: {}\nname: {}", suite.version, suite.name),
        format!("system:\n  {}", system(&suite.system, store).join("\n  ")),
        format!("workload: {}", map(workload)),
        format!(
            "warm-up: {}\nduration: {}",
            duration_text(suite.warm_up_ns),
            duration_text(suite.duration_ns)
        ),
        format!("{faults}quiesce: {}", duration_text(suite.quiesce_ns)),
        format!("{audit}checks: {}", list(checks)),
        format!("expect: {expect}\n"),
    ]
    .join("\n")
}

/// The name alone, or with the settings that are no defaults.
fn named(name: &str, known: &[Setting], settings: &Params) -> String {
    match changed(known, settings) {
        given if given.is_empty() => name.to_owned(),
        given => map([format!("{name}: {}", map(given))]),
    }
}

pub fn system(system: &SystemUse, store: &str) -> Vec<String> {
    let mut lines = vec![format!("use: {}", word(store)), format!("nodes: {}", system.nodes)];
    lines.extend((system.spares > 0).then(|| format!("spares: {}", system.spares)));
    lines.extend((system.data == DataPlace::Memory).then(|| "data: memory".to_owned()));
    lines.extend((system.network == NetworkKind::Kernel).then(|| "network: kernel".to_owned()));
    lines.extend((system.speed > 1).then(|| format!("speed: {}x", system.speed)));
    lines.extend(system.tcp_retry_ns.map(|ns| format!("tcp-retry: {}", duration_text(ns))));
    lines.extend(changed(system.known_settings(), &system.settings));
    if let Some(rules) = &system.rules {
        let preset = system.described.is_none().then(|| format!("preset: {}", rules.preset));
        let rules: Vec<String> = preset
            .into_iter()
            .chain(rules.set.iter().map(|(name, value)| format!("{name}: {}", word(value))))
            .collect();
        lines.extend((!rules.is_empty()).then(|| format!("rules: {}", map(rules))));
    }
    if !system.programs.is_empty() {
        let programs = system.programs.iter().map(|(name, other)| format!("{name}: {}", version(other)));
        lines.push(format!("programs: {}", map(programs)));
    }
    if !system.program.is_empty() {
        lines.push(format!(
            "program: {}",
            map(system.program.iter().map(|(node, name)| format!("{node}: {name}")))
        ));
    }
    lines
}

fn version(version: &stores::version::Version) -> String {
    let path = version.path.as_ref().map(|path| word(&path.to_string_lossy()));
    let settings = version.settings.iter().map(|(name, value)| format!("{name}: {}", word(value)));
    let settings = (!version.settings.is_empty()).then(|| map(settings));
    match [("path", path), ("settings", settings), ("role", version.role.as_deref().map(word))] {
        [(_, Some(path)), (_, None), (_, None)] => path,
        all => map(all.into_iter().filter_map(|(key, value)| Some(format!("{key}: {}", value?)))),
    }
}

/// The section `faults:` of a plan of steps. It is empty if only waits are left.
fn faults(plan: &FaultPlan) -> String {
    if plan.uses().next().is_none() && plan.writes().next().is_none() {
        return String::new();
    }
    let mut lines = vec!["faults:".to_owned(), "steps:".to_owned()];
    lines.extend(plan.steps.iter().map(|planned| format!("  - {}", step(planned))));
    lines.extend((plan.repeat > 1).then(|| format!("repeat: {}", plan.repeat)));
    lines.extend(plan.within_ns.map(|ns| format!("within: {}", duration_text(ns))));
    lines.extend(plan.ends_early.then(|| "end: after-failover".to_owned()));
    lines.extend(plan.permanent.as_ref().map(|used| format!("permanent: {}", map([fault(used)]))));
    lines.join("\n  ") + "\n"
}

/// The name of a function may have any signs of YAML.
fn moment_text(moment: events::moment::Moment) -> String {
    match moment.function() {
        Some(_) => serde_json::Value::from(moment.name()).to_string(),
        None => moment.name().to_owned(),
    }
}

/// One step, without its dash.
pub fn step(step: &FaultStep) -> String {
    match step {
        FaultStep::Fault(used) => fault(used),
        FaultStep::Delay(ns) => format!("wait: {}", duration_text(*ns)),
        FaultStep::Wait(moment) => format!("wait: {}", moment_text(*moment)),
        FaultStep::After(moment) => format!("after: {}", moment_text(*moment)),
        FaultStep::Heal(kinds) => match &kinds[..] {
            [only] => format!("heal: {only}"),
            _ => format!("heal: [{}]", kinds.join(", ")),
        },
        FaultStep::Writes(step) => {
            format!("{}: {}", step.name(), map(changed(step.kind().settings, &step.params())))
        }
    }
}

/// One fault with its settings.
pub fn fault(used: &FaultUse) -> String {
    let known = nemesis::faults::find(&used.fault).map_or(&[][..], |kind| kind.settings);
    format!("{}: {}", used.fault, map(changed(known, &used.settings)))
}

/// The settings that differ from their defaults, and those that a reader would miss. `for` comes last.
fn changed(known: &[Setting], params: &Params) -> Vec<String> {
    let defaults = settings::defaults(known);
    let is_written = |name: &str, param: &Param| {
        // The store file has the default target of an action.
        let is_of_action = params.0.contains_key("name") && matches!(name, "name" | "target");
        is_of_action || matches!(name, "for" | "how" | "shape") || defaults.0.get(name) != Some(param)
    };
    let kind_of = |name: &str| known.iter().find(|setting| setting.name == name).map(|setting| setting.kind);
    let unknown = params.0.keys().map(String::as_str).filter(|name| kind_of(name).is_none());
    unknown
        .chain(known.iter().map(|setting| setting.name))
        .filter(|name| *name != "for")
        .chain(["for"])
        .filter_map(|name| params.0.get(name).map(|param| (name, param)))
        .filter(|(name, param)| is_written(name, param))
        .map(|(name, param)| format!("{name}: {}", value(param, kind_of(name))))
        .collect()
}

fn value(param: &Param, kind: Option<SettingType>) -> String {
    match (param, kind) {
        (Param::Range(low, high), _) if low != high => {
            format!("{}..{}", duration_text(*low), duration_text(*high))
        }
        (Param::Duration(ns) | Param::Range(ns, _), _) => duration_text(*ns),
        (Param::Count(bytes), Some(SettingType::Bytes { .. })) if bytes % 1024 == 0 => {
            format!("{}KiB", bytes / 1024)
        }
        (Param::Count(number), _) => number.to_string(),
        (Param::Number(rate), Some(SettingType::Rate)) => format!("{rate}/s"),
        (Param::Number(share), _) => format!("{}%", (share * 1e8).round() / 1e6),
        (Param::Flag(flag), _) => flag.to_string(),
        (Param::Text(text), _) => word(text),
        (Param::List(items), Some(SettingType::List(_))) if items.len() == 1 => value(&items[0], None),
        (Param::List(items), _) => list(items.iter().map(|item| value(item, None))),
        (Param::Weights(weights), _) => map(weights.iter().map(|(name, weight)| format!("{name}: {weight}"))),
    }
}

/// A text, in quotes if YAML needs them.
pub fn word(text: &str) -> String {
    let is_plain = text.chars().all(|c| c.is_ascii_alphanumeric() || "-_./=".contains(c))
        && !matches!(text, "" | "-" | "null");
    if is_plain { text.to_owned() } else { serde_json::Value::from(text).to_string() }
}

pub fn map(entries: impl IntoIterator<Item = String>) -> String {
    let entries = entries.into_iter().collect::<Vec<_>>().join(", ");
    if entries.is_empty() { "{}".to_owned() } else { format!("{{ {entries} }}") }
}

fn list(items: impl Iterator<Item = String>) -> String {
    format!("[{}]", items.collect::<Vec<_>>().join(", "))
}
