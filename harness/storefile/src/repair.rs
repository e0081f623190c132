//! `repair:` of a store file. It is written like an action, with further keys for what happens around that.

use stores::described::{Action, Description, NodeRepair, RepairProcedure, Transport};
use stores::repair::{NodeRepairCause, RepairCause};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::forms::{Choice, Custom};
use yaml::key::{Key, key, keys};
use yaml::shape::{self, either, map, object, some};
use yaml::tree::{MapEntry, YamlNode, YamlValue};

use super::forms::{Pointer, WithPlaceholders, command};
use super::known::KnownNames;
use super::operator::{WITHIN, action, refuse_call_without_program, refuse_keys_of_faults};
use super::requests::{request, request_keys};
use super::rows::Row;
use super::values::words;

/// How long a repair may take if its file does not say.
const WITHIN_NS: u64 = 60_000_000_000;

keys! {
    /// The keys that only a repair has.
    pub(crate) fn repair_keys;

    /// The events after which the cluster may need the repair: `all-down`, `majority-lost` and `disk-full`. The default is
    /// `[all-down, disk-full]`. With `restart` or `deposed` instead, it is the step for one node.
    const AFTER: Key<Custom> = key("after", Custom(|| some(shape::words(&words_of_causes()))));

    /// Stops all nodes before the repair of the cluster, or the one node before its step.
    const STOP: Key<Choice<Scope>> = key("stop", Choice(&[("all", Scope::Cluster), ("node", Scope::Node)]));

    /// A request whose answer, or `value`, is a whole number. The node with the highest one gets the repair.
    const RANK: Key<Custom> = key("rank", Custom(|| object([request_keys(), rank_keys()])));

    /// The command that starts that node this once, or a map of commands for its `services`.
    const START: Key<Custom> = key("start", Custom(|| either(command(), map(command()))));
}

keys! {
    /// The further key of `rank`.
    fn rank_keys;

    /// A pointer to the number, if it is not the whole answer.
    const VALUE: Key<Pointer> = key("value", Pointer);
}

/// What a repair is for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    Cluster,
    Node,
}

fn words_of_causes() -> Vec<&'static str> {
    let of_nodes = NodeRepairCause::WORDS.map(|(word, _)| word);
    RepairCause::WORDS.map(|(word, _)| word).into_iter().chain(of_nodes).collect()
}

/// Reads one repair, or a list of them, into `part`.
pub(crate) fn read(
    entry: &MapEntry,
    part: &mut Description,
    known: &KnownNames,
    refusals: &[Row],
    out: &mut Diagnostics,
) {
    // Without `after`, a list has the requests of one repair.
    let are_several = items(&entry.value).iter().any(|item| item.entry(AFTER.name).is_some());
    for value in if are_several { items(&entry.value) } else { std::slice::from_ref(&entry.value) } {
        let entry = &MapEntry { value: value.clone(), ..entry.clone() };
        let before =
            (part.repair.is_some(), Vec::from_iter(part.node_repairs.iter().map(|repair| repair.after)));
        let words = value.entry(AFTER.name).map_or(&[][..], |after| items(&after.value));
        let causes = Vec::from_iter(words.iter().filter_map(node_cause));
        let is_repeated =
            if causes.is_empty() { before.0 } else { causes.iter().any(|cause| before.1.contains(cause)) };
        if is_repeated {
            out.push(
                Diagnostic::new(value.place.clone(), "an earlier `repair` is for the same case")
                    .help("put all its requests under `do`"),
            );
        } else if causes.is_empty() {
            if let Some((action, procedure)) = of_cluster(entry, part, known, refusals, out) {
                (part.repair, part.repair_procedure) = (Some(action), procedure);
            }
        } else if causes.len() < words.len() {
            let message = "a `repair` is either for the cluster or for one node";
            out.push(
                Diagnostic::new(value.place.clone(), message)
                    .help("write a list of two repairs, each with its own `after`"),
            );
        } else if let Some((action, stops_node)) = of_node(entry, part, known, refusals, out) {
            if causes.contains(&NodeRepairCause::Deposed) && part.leader.is_none() {
                let message = "`after: deposed` needs to know who leads";
                out.push(Diagnostic::new(value.place.clone(), message).help("add `leader:` beside `repair`"));
            }
            part.node_repairs.extend(causes.into_iter().map(|after| NodeRepair {
                after,
                stops_node,
                action: action.clone(),
            }));
        }
    }
}

fn node_cause(node: &YamlNode) -> Option<NodeRepairCause> {
    let YamlValue::Scalar(word) = &node.value else { return None };
    NodeRepairCause::WORDS.iter().find(|(known, _)| *known == word.text).map(|(_, cause)| *cause)
}

/// Reads `stop`, which must fit the scope of its repair.
fn stops(fields: &mut Fields<'_>, scope: Scope, out: &mut Diagnostics) -> bool {
    let given = STOP.read(fields, out);
    if given.is_some_and(|given| given != scope) {
        let help =
            "`stop: all` is for the cluster, and `stop: node` goes with `after: restart` or `after: deposed`";
        out.push(Diagnostic::new(fields.place().clone(), "this `stop` does not fit `after`").help(help));
    }
    given.is_some()
}

/// The step for one node, and whether the node is stopped for it.
fn of_node(
    entry: &MapEntry,
    part: &Description,
    known: &KnownNames,
    refusals: &[Row],
    out: &mut Diagnostics,
) -> Option<(Action, bool)> {
    refuse_keys_of_faults(entry, "it goes to the node that needs it", out);
    let mut stops_node = false;
    let mut read_more = |fields: &mut Fields<'_>, out: &mut Diagnostics| {
        AFTER.take(fields);
        stops_node = stops(fields, Scope::Node, out);
    };
    let mut repair = if has_request(&entry.value) {
        action(entry, known, refusals, &mut read_more, out)?
    } else {
        let mut fields = Fields::new(&entry.value, "`repair`", out)?;
        read_more(&mut fields, out);
        fields.finish(out);
        Action::without_requests(&entry.key, WITHIN_NS)
    };
    if entry.value.entry(WITHIN.name).is_none() {
        repair.within_ns = WITHIN_NS;
    }
    refuse_call_without_program(entry, &repair, part, out);
    let procedure = RepairProcedure { stops_all: stops_node, ..RepairProcedure::default() };
    refuse_requests_to_stopped_nodes(entry, &repair, &procedure, out);
    Some((repair, stops_node))
}

fn of_cluster(
    entry: &MapEntry,
    part: &Description,
    known: &KnownNames,
    refusals: &[Row],
    out: &mut Diagnostics,
) -> Option<(Action, RepairProcedure)> {
    refuse_keys_of_faults(
        entry,
        "it goes to the first node of its role, unless `rank` chooses another one",
        out,
    );
    let mut procedure = RepairProcedure::default();
    let mut read_procedure = |fields: &mut Fields<'_>, out: &mut Diagnostics| {
        procedure = RepairProcedure {
            after: AFTER.take(fields).map(|entry| causes(&entry.value, out)).unwrap_or_default(),
            stops_all: stops(fields, Scope::Cluster, out),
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
    const HELP: &str = "name one or more of `all-down`, `majority-lost` and `disk-full`, or of `restart` and `deposed` for one node";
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
