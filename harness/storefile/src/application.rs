//! `load`, `invariants` and `conditions` of a store file.

use serde_json::Value;
use stores::application::Holds;
use stores::described::{Invariant, Load, Probe, Transport};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::forms::{Custom, Mode};
use yaml::key::{Key, key, keys};
use yaml::shape::{either, map, object, some, text};
use yaml::tree::{MapEntry, YamlNode, YamlValue};

use super::forms::{Command, Pointer, Template, WithPlaceholders, command};
use super::known::{KnownNames, can_be_a_name};
use super::requests;
use super::values::{entries, words};

keys! {
    /// The keys of `load`, if it is a map.
    pub(crate) fn load_keys;

    /// The command of the load. Whenever it exits, it is started again.
    const RUN: Key<Command> = key("run", Command);

    /// A command that creates the data of the load in a new cluster.
    const PREPARE: Key<Command> = key("prepare", Command);

    /// The exit codes with which the load says that the store is wrong. By default, there are none.
    const VIOLATION: Key<Custom> = key("violation", Custom(|| some(text())));
}

keys! {
    /// The keys of an invariant, apart from those of its request.
    pub(crate) fn invariant_keys;

    /// When it must hold. With `equal`, all nodes must give the same answer after the recovery.
    const HOLDS: Key<Mode<Holds>> =
        key("holds", Mode(&[("always", Holds::Always), ("after-recovery", Holds::AfterRecovery), ("equal", Holds::Equal)]));

    /// A pointer to the part of the answer's JSON that counts.
    const VALUE: Key<Pointer> = key("value", Pointer);

    /// The expected answer.
    const EQUALS: Key<Template> = key("equals", Template);

    /// A text that the answer must contain.
    const HAS: Key<Template> = key("has", Template);

    /// A text that the answer must not contain.
    const LACKS: Key<Template> = key("lacks", Template);
}

pub(crate) fn load_shape() -> Value {
    either(command(), object([load_keys()]))
}

pub(crate) fn invariants_shape() -> Value {
    map(object([requests::request_keys(), invariant_keys()]))
}

/// `./load`, or `{ prepare: ./create, run: ./load, violation: 3 }`.
pub(crate) fn load(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Option<Load> {
    if !matches!(node.value, YamlValue::Map(_)) {
        return Some(Load { run: words(node, known, out), ..Load::default() });
    }
    let mut fields = Fields::new(node, "`load`", out)?;
    let run =
        RUN.require(&mut fields, "run: ./load {address}", out).map(|entry| words(&entry.value, known, out));
    let prepare = PREPARE.read(&mut fields, known, out);
    let codes = VIOLATION.take(&mut fields).map(|entry| items(&entry.value)).into_iter().flatten();
    let violation_codes = codes.filter_map(|item| exit_code(item, out)).collect();
    fields.finish(out);
    Some(Load { prepare, run: run?, violation_codes })
}

fn exit_code(node: &YamlNode, out: &mut Diagnostics) -> Option<i32> {
    let text = &scalar(node, "an exit code", out)?.text;
    let code = text.parse().ok().filter(|code| (1..=255).contains(code));
    if code.is_none() {
        let message = format!("`{text}` cannot be the exit code of a violation");
        out.push(Diagnostic::new(node.place.clone(), message).help("write a number from 1 to 255"));
    }
    code
}

/// The invariants, and after them the conditions.
pub(crate) fn invariants(
    [invariants, conditions]: [Option<&MapEntry>; 2],
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Vec<Invariant> {
    let invariants = entries(invariants, "invariants: { total: { get: /total, equals: 100 } }", out);
    let conditions = entries(conditions, "conditions: { idle: { get: /status, has: idle } }", out);
    let mut all: Vec<Invariant> = Vec::new();
    for (position, entry) in invariants.iter().chain(conditions).enumerate() {
        let name = &entry.key;
        if !can_be_a_name(name) || all.iter().any(|other| other.name == *name) {
            let help = "give each invariant and condition a name of its own, in lower-case letters, digits, `-` and `_`";
            out.push(
                Diagnostic::new(entry.key_place.clone(), format!("`{name}` cannot be its name")).help(help),
            );
        }
        all.extend(invariant(entry, position >= invariants.len(), known, out));
    }
    all
}

fn invariant(
    entry: &MapEntry,
    is_condition: bool,
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Option<Invariant> {
    let name = entry.key.clone();
    let mut fields = Fields::new(&entry.value, format!("`{name}`"), out)?;
    let request = requests::request(&mut fields, known, out);
    let holds = if is_condition { Holds::Sometimes } else { HOLDS.read(&mut fields, out) };
    let value = VALUE.read(&mut fields, known, out);
    let [equals, has, lacks] = [EQUALS, HAS, LACKS].map(|key| key.read(&mut fields, known, out));
    fields.finish(out);
    let mut refuse =
        |message: String, help: &str| out.push(Diagnostic::new(entry.key_place.clone(), message).help(help));
    if matches!(holds, Holds::Always | Holds::AfterRecovery)
        && [&equals, &has, &lacks].into_iter().all(Option::is_none)
    {
        let help = "add `equals`, `has` or `lacks`. A command that fails has given no answer, so let it print its result";
        refuse(format!("the invariant `{name}` has no expected answer"), help);
    }
    let request = request?;
    if matches!(request.how, Transport::Call(_)) {
        refuse(
            format!("`{name}` cannot `call` the client program"),
            "use a request, or a command under `run`",
        );
    }
    let probe = Probe { request, value, has: has.unwrap_or_default(), lacks, term: String::new() };
    Some(Invariant { name, holds, probe, equals })
}
