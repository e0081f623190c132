//! `repair:` of a store file. It is written like an action, with further keys for what happens around that.

use stores::described::{Action, Description, RepairProcedure, Transport};
use stores::repair::RepairCause;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::tree::{MapEntry, YamlNode, YamlValue};

use super::forms::{Choice, Custom, Pointer};
use super::key::{Key, key, keys};
use super::known::KnownNames;
use super::operator::{AT, TARGET, UNDO, WITHIN, action, refuse_call_without_program};
use super::requests::{request, request_keys};
use super::rows::Row;
use super::shape::{self, command, either, map, object, some};
use super::values::words;

/// How long a repair may take if its file does not say.
const WITHIN_NS: u64 = 60_000_000_000;

keys! {
    /// The keys that only a repair has.
    pub(crate) fn repair_keys;

    /// The events after which the store may need the repair: `all-down`, `majority-lost` and `disk-full`. The
    /// default is `[all-down, disk-full]`.
    const AFTER: Key<Custom> =
        key("after", Custom(|| some(shape::words(&RepairCause::WORDS.map(|(word, _)| word)))));

    /// Stops the nodes before the repair.
    const STOP: Key<Choice<()>> = key("stop", Choice(&[("all", ())]));

    /// A request to each node whose answer, or `value`, is a whole number. The repair goes to the node with
    /// the highest one.
    const RANK: Key<Custom> = key("rank", Custom(|| object([request_keys(), rank_keys()])));

    /// The command with which that node is started, this once. For a node with `services`, it is a map from
    /// their names to commands.
    const START: Key<Custom> = key("start", Custom(|| either(command(), map(command()))));
}

keys! {
    /// The further key of `rank`.
    fn rank_keys;

    /// A pointer to the number, if it is not the whole answer.
    const VALUE: Key<Pointer> = key("value", Pointer);
}

pub(crate) fn read(
    entry: &MapEntry,
    part: &Description,
    known: &KnownNames,
    refusals: &[Row],
    out: &mut Diagnostics,
) -> Option<(Action, RepairProcedure)> {
    // A repair is no fault: it has no target, and is never undone.
    for other in [AT.name, TARGET.name, UNDO.name].into_iter().filter_map(|key| entry.value.entry(key)) {
        out.push(
            Diagnostic::new(other.key_place.clone(), format!("`repair` takes no `{}`", other.key))
                .help("it goes to the first node that clients call, unless `rank` chooses another one"),
        );
    }
    let mut procedure = RepairProcedure::default();
    let mut read_procedure = |fields: &mut Fields<'_>, out: &mut Diagnostics| {
        procedure = RepairProcedure {
            after: AFTER.take(fields).map(|entry| causes(&entry.value, out)).unwrap_or_default(),
            stops_all: STOP.read(fields, out).is_some(),
            rank: RANK.take(fields).and_then(|entry| rank(&entry.value, known, out)),
            starts: START
                .take(fields)
                .map(|entry| starts(&entry.value, part, known, out))
                .unwrap_or_default(),
        };
    };
    let mut repair = if has_request(&entry.value) {
        action(entry, known, refusals, &mut read_procedure, out)?
    } else {
        let mut fields = Fields::new(&entry.value, "`repair`", out)?;
        read_procedure(&mut fields, out);
        let within_ns = WITHIN.read(&mut fields, out).unwrap_or(WITHIN_NS);
        fields.finish(out);
        Action::without_requests(&entry.key, within_ns)
    };
    if entry.value.entry(WITHIN.name).is_none() {
        repair.within_ns = WITHIN_NS;
    }
    refuse_call_without_program(entry, &repair, part, out);
    refuse_requests_to_stopped_nodes(entry, &repair, &procedure, out);
    Some((repair, procedure))
}

/// A repair may consist of only stopping and starting nodes.
fn has_request(node: &YamlNode) -> bool {
    let YamlValue::Map(entries) = &node.value else { return true };
    let own_keys = repair_keys();
    let only_has_own_keys = entries
        .iter()
        .all(|entry| entry.key == WITHIN.name || own_keys.iter().any(|key| key.name == entry.key));
    !(only_has_own_keys && (node.entry(START.name).is_some() || node.entry(STOP.name).is_some()))
}

fn causes(node: &YamlNode, out: &mut Diagnostics) -> Vec<RepairCause> {
    const HELP: &str = "name one or more of `all-down`, `majority-lost` and `disk-full`";
    let mut causes = Vec::new();
    for item in items(node) {
        let Some(word) = scalar(item, "a cause such as `majority-lost`", out) else { continue };
        match RepairCause::WORDS.iter().find(|(known, _)| *known == word.text) {
            Some((_, cause)) => causes.push(*cause),
            None => out.push(
                Diagnostic::new(item.place.clone(), format!("a repair cannot come after `{}`", word.text))
                    .help(HELP),
            ),
        }
    }
    if items(node).is_empty() {
        out.push(Diagnostic::new(node.place.clone(), "`after` is empty").help(HELP));
    }
    causes
}

fn rank(
    node: &YamlNode,
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Option<stores::described::RankQuestion> {
    let mut fields = Fields::new(node, "`rank`", out)?;
    let request = request(&mut fields, known, out);
    let value = VALUE.read(&mut fields, known, out);
    fields.finish(out);
    Some(stores::described::RankQuestion { request: request?, value })
}

/// A command, or a command for some of the services. The only program of a node has the empty name.
fn starts(
    node: &YamlNode,
    part: &Description,
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Vec<(String, Vec<String>)> {
    let Some(first) = part.services.first() else { return vec![(String::new(), words(node, known, out))] };
    let YamlValue::Map(entries) = &node.value else {
        let help = format!("name the service, as in `start: {{ {}: ./server --bootstrap }}`", first.name);
        out.push(
            Diagnostic::new(node.place.clone(), "a node of this store has several `services`").help(help),
        );
        return Vec::new();
    };
    let mut starts = Vec::new();
    for entry in entries {
        if part.services.iter().all(|service| service.name != entry.key) {
            out.push(Diagnostic::new(
                entry.key_place.clone(),
                format!("there is no service `{}`", entry.key),
            ));
        }
        starts.push((entry.key.clone(), words(&entry.value, known, out)));
    }
    starts
}

/// A node that the repair has stopped cannot answer.
fn refuse_requests_to_stopped_nodes(
    entry: &MapEntry,
    repair: &Action,
    procedure: &RepairProcedure,
    out: &mut Diagnostics,
) {
    let is_sent = |how: &Transport| !matches!(how, Transport::Run(_) | Transport::Call(_));
    let is_node_stopped = procedure.stops_all || !procedure.starts.is_empty();
    let mut requests =
        repair.steps.iter().map(|step| &step.request).chain(repair.done.iter().map(|done| &done.request));
    let ranks_stopped_nodes =
        procedure.stops_all && procedure.rank.as_ref().is_some_and(|rank| is_sent(&rank.request.how));
    if ranks_stopped_nodes || (is_node_stopped && requests.any(|request| is_sent(&request.how))) {
        out.push(
            Diagnostic::new(
                entry.key_place.clone(),
                "`repair` sends a request to a node that it has stopped",
            )
            .help("`run` a command instead. It runs after `stop`, and before `start`"),
        );
    }
}
