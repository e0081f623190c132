//! `expect:` what has to come out: no violation, a violation, or no violation and claims of progress, cost and behaviour.

use std::collections::BTreeSet;

use events::EventKinds;
use serde_json::{Value, json};
use util::suggest;
use yaml::forms::{Choice, Count, Custom};
use yaml::key::{Derived, Key, Read, key, keys, without};
use yaml::shape::{any_of, described, object, one_or_more, pattern, text, words};

use super::forms::Time;
use super::system::SystemSection;
use super::{EXPECT, Section, checks, shapes, unknown};
use crate::audit::AuditUse;
use crate::claim::{
    Behaviour, Claim, ClaimedEvent, Degrades, Factor, Liveness, ProgressKind, RunSection, When,
};
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::entries::Registry;
use crate::fields::{Fields, items, scalar};
use crate::model::{CheckUse, Expect};
use crate::settings;
use crate::tree::{MapEntry, YamlNode, YamlValue};

/// The most that a measure can be said to be worse.
const FACTOR_MAX: f64 = 1e6;

/// The word for no violation, and no further claim.
pub(super) const SAFE: &str = "safe";

const BOUND: Time = Time::above_zero("2s", "a bound is above 0");

keys! {
    fn violation_keys(registry: &Registry);

    /// At least one of these is violated, and no other check.
    const VIOLATES: Section =
        key("violates", Derived(|registry| one_or_more(words(&[checks::names(registry), vec![crate::AUDIT]].concat()))));
}

keys! {
    fn claim_keys(registry: &Registry);

    /// Progress is never missing for longer than this.
    const LIVE: Key<Custom> = key("live", Custom(|| object([without(liveness_keys(), FOR.name), part_keys()])));
    /// Progress is missing for at least this.
    const STALLS: Key<Custom> = key("stalls", Custom(|| object([without(liveness_keys(), WITHIN.name), part_keys()])));
    /// A measure is worse, or no worse, than in another cell.
    const DEGRADES: Section = key("degrades", Derived(|registry| object([comparison_keys(registry)])));
    /// Events that happen, or never do.
    const BEHAVIOUR: Key<Custom> =
        key("behaviour", Custom(|| one_or_more(described("An event of the nodes.", object([event_keys(), part_keys()])))));
}

keys! {
    fn liveness_keys;

    /// The longest time without progress.
    const WITHIN: Key<Time> = key("within", BOUND).required("within: 2s");
    /// The shortest time without progress.
    const FOR: Key<Time> = key("for", BOUND).required("for: 2s");
    /// The calls that count as progress.
    const OF: Key<Choice<ProgressKind>> = key("of", Choice(&ProgressKind::ALL)).or("writes");
}

keys! {
    fn part_keys;

    /// Looks only behind the step with this label.
    const AFTER: Key<Custom> = key("after", Custom(text));
    /// Looks only before the step with this label.
    const UNTIL: Key<Custom> = key("until", Custom(text));
}

keys! {
    fn comparison_keys(registry: &Registry);

    /// What is compared.
    const MEASURE: Section =
        key("measure", Derived(|registry| json!({ "enum": aggregates(registry) }))).required("measure: latency.p99");
    /// Of this node, where the measure is one of nodes.
    const OF_NODE: Key<Custom> = NODE;
    /// The measure must be worse by at least this factor.
    const AT_LEAST: Key<Custom> = key("at-least", Custom(|| pattern(r"^[0-9]+(\.[0-9]+)?x$")));
    /// The measure may be worse by at most this factor.
    const AT_MOST: Key<Custom> = key("at-most", AT_LEAST.form);
    /// The cell that it is compared with.
    const CONTROL: Key<Custom> = key("control", Custom(text)).required("control: the-other-cell");
}

keys! {
    fn event_keys;

    /// This happens.
    const OCCURS: Key<Choice<ClaimedEvent>> = key("occurs", Choice(&ClaimedEvent::ALL));
    /// This does not happen.
    const NEVER: Key<Choice<ClaimedEvent>> = key("never", OCCURS.form);
    /// On this node.
    const NODE: Key<Custom> = key("node", Custom(shapes::node));
    /// In this term.
    const TERM: Key<Count> = key("term", Count(0, u64::MAX));
}

pub(super) fn shape(registry: &Registry) -> Value {
    let violation = violation_keys(registry).into_iter().map(|key| key.required_if(true));
    any_of([
        json!({ "const": SAFE }),
        described("A violation is expected.", object([violation.collect()])),
        described("No check is violated, and all of these come out.", object([claim_keys(registry)])),
    ])
}

pub(super) struct ExpectContext<'c> {
    pub(super) checks: Option<&'c [CheckUse]>,
    pub(super) audit: Option<&'c AuditUse>,
    pub(super) system: &'c SystemSection<'c>,
    pub(super) registry: &'c Registry,
    /// The other cells of the matrix; none outside of one.
    pub(super) others: &'c [&'c str],
    /// The labels of the steps; `None` where those could not be read.
    pub(super) labels: Option<BTreeSet<&'c str>>,
}

/// `expect: safe`, `expect: { violates: [property, ...] }`, or claims: `expect: { stalls: { for: 2s } }`.
pub(super) fn read(
    suite: &mut Fields<'_>,
    context: &ExpectContext<'_>,
    out: &mut Diagnostics,
) -> Option<Expect> {
    let Some(entry) = EXPECT.take(suite) else { return Some(Expect::Safe) };
    match &entry.value.value {
        YamlValue::Scalar(scalar) if scalar.text == SAFE => Some(Expect::Safe),
        YamlValue::Map(_) => map(entry, context, out),
        found => {
            let message = match found {
                YamlValue::Scalar(scalar) => format!("`expect` cannot be `{}`", scalar.text),
                _ => format!("`expect` cannot be {}", entry.value.kind()),
            };
            let help = "write `expect: safe` or `expect: { violates: [linearizable] }`";
            let mut diagnostic = Diagnostic::new(entry.value.place.clone(), message);
            if let YamlValue::Scalar(scalar) = found
                && context.registry.check(&scalar.text).is_some()
            {
                diagnostic = diagnostic.label("this is a check, so it belongs in `checks`");
            }
            out.push(diagnostic.help(help));
            None
        }
    }
}

fn map(entry: &MapEntry, context: &ExpectContext<'_>, out: &mut Diagnostics) -> Option<Expect> {
    let before = out.len();
    let mut fields = Fields::new(&entry.value, "`expect`", out)?.at(entry.key_place.clone());
    let violates = VIOLATES.take(&mut fields);
    let mut claims = Vec::new();
    let mut given = Vec::new();
    if let Some(live) = LIVE.take(&mut fields) {
        given.push(live);
        claims.extend(liveness(live, WITHIN, context, out).map(Claim::Live));
    }
    if let Some(stalls) = STALLS.take(&mut fields) {
        given.push(stalls);
        claims.extend(liveness(stalls, FOR, context, out).map(Claim::Stalls));
    }
    if let Some(degrades) = DEGRADES.take(&mut fields) {
        given.push(degrades);
        claims.extend(self::degrades(degrades, context, out).map(Claim::Degrades));
    }
    if let Some(behaviours) = BEHAVIOUR.take(&mut fields) {
        given.push(behaviours);
        for item in items(&behaviours.value) {
            claims.extend(behaviour(item, context, out).map(Claim::Behaviour));
        }
    }
    if let YamlValue::Map(entries) = &entry.value.value
        && let Some(safe) = entries.iter().find(|entry| entry.key == SAFE)
    {
        let message = "`safe` is a word of its own";
        out.push(Diagnostic::new(safe.key_place.clone(), message).label("write `expect: safe`"));
        return None;
    }
    fields.finish(out);
    match (violates, given.first()) {
        (Some(violates), None) => violated(&violates.value, context, out).map(Expect::Violates),
        (Some(violates), Some(claim)) => {
            let message = format!("`violates` and `{}` cannot be expected together", claim.key);
            let diagnostic = Diagnostic::new(claim.key_place.clone(), message);
            let label = "a claim presupposes that nothing is violated";
            out.push(
                diagnostic.label(label).also(violates.key_place.clone(), "a violation is expected here"),
            );
            None
        }
        (None, None) if out.len() == before => {
            let message = "nothing is expected here";
            let help = "write `expect: safe`, or for example `expect: { violates: [linearizable] }`";
            out.push(Diagnostic::new(entry.value.place.clone(), message).help(help));
            None
        }
        (None, _) => (out.len() == before).then_some(Expect::Shows(claims)),
    }
}

/// `live: { within: 2s }`, `stalls: { for: 2s, of: elections }`.
fn liveness(
    entry: &MapEntry,
    bound: Key<Time>,
    context: &ExpectContext<'_>,
    out: &mut Diagnostics,
) -> Option<Liveness> {
    let owner = format!("`{}`", entry.key);
    let mut fields = Fields::new(&entry.value, owner, out)?.at(entry.key_place.clone());
    let bound = bound.read(&mut fields, out);
    let of = OF.read_or_default(&mut fields, out);
    if let (Some(ProgressKind::Elections), Some(of)) = (of, OF.of(&entry.value)) {
        needs_trace(&of.value, "elections are", ClaimedEvent::Elected.needs(), context, out);
    }
    let part = part(&mut fields, context, out);
    fields.finish(out);
    Some(Liveness { of: of?, bound_ns: bound?.ns, part: part? })
}

fn needs_trace(
    node: &YamlNode,
    what: &str,
    needed: EventKinds,
    context: &ExpectContext<'_>,
    out: &mut Diagnostics,
) {
    if let Some(why) = context.system.entry.and_then(|system| system.untraced(needed)) {
        out.push(Diagnostic::new(
            node.place.clone(),
            format!("{what} read from the traces of the nodes, and {why}"),
        ));
    }
}

/// The labels that bound the part of the run that is looked at.
fn part(fields: &mut Fields<'_>, context: &ExpectContext<'_>, out: &mut Diagnostics) -> Option<RunSection> {
    let [after, until] = [AFTER, UNTIL]
        .map(|key| key.take(fields).map_or(Some(None), |entry| label(&entry.value, context, out).map(Some)));
    Some(RunSection { after: after?, until: until? })
}

/// The label of a step. Only the run shows whether that step is reached.
fn label(node: &YamlNode, context: &ExpectContext<'_>, out: &mut Diagnostics) -> Option<String> {
    let text = &scalar(node, "the label of a step", out)?.text;
    if let Some(labels) = context.labels.as_ref().filter(|labels| !labels.contains(text.as_str())) {
        let known: Vec<&str> = labels.iter().copied().collect();
        let diagnostic = Diagnostic::new(node.place.clone(), format!("no step has the label `{text}`"));
        let help = match known.as_slice() {
            [] => format!("name the moment in `steps`: `label: {text}` beside the verb"),
            known => format!(
                "there is {}; `label: {text}` beside a verb makes another one",
                suggest::one_of(known)
            ),
        };
        let nearest = suggest::did_you_mean(text, &known);
        out.push(match nearest {
            Some(nearest) => diagnostic.label(nearest).help(help),
            None => diagnostic.help(help),
        });
        return None;
    }
    Some(text.clone())
}

/// `degrades: { measure: latency.p99, at-least: 2x, control: cell }`.
fn degrades(entry: &MapEntry, context: &ExpectContext<'_>, out: &mut Diagnostics) -> Option<Degrades> {
    let mut fields = Fields::new(&entry.value, "`degrades`", out)?.at(entry.key_place.clone());
    let measure = MEASURE.entry(&mut fields, out);
    let measure = measure.and_then(|entry| measured(entry, context, out));
    let node = match (OF_NODE.take(&mut fields), &measure) {
        (Some(entry), Some((measure, _))) => self::of_node(entry, measure, context, out).map(Some),
        _ => Some(None),
    };
    let at_least = AT_LEAST.take(&mut fields);
    let at_most = AT_MOST.take(&mut fields);
    let factor = match (at_least, at_most) {
        (Some(entry), None) => factor(entry, out).map(Factor::AtLeast),
        (None, Some(entry)) => factor(entry, out).map(Factor::AtMost),
        _ => {
            let message = "`degrades` needs one of `at-least` and `at-most`";
            let help = "write for example `at-least: 2x`";
            out.push(Diagnostic::new(entry.key_place.clone(), message).help(help));
            None
        }
    };
    let control = CONTROL.entry(&mut fields, out);
    let control = control.and_then(|entry| cell(entry, context, out));
    fields.finish(out);
    let (measure, aggregate) = measure?;
    Some(Degrades { measure, aggregate, node: node?, control: control?, factor: factor? })
}

/// The node of a measure.
fn of_node(
    entry: &MapEntry,
    measure: &str,
    context: &ExpectContext<'_>,
    out: &mut Diagnostics,
) -> Option<String> {
    let text = &scalar(&entry.value, "a node such as `n1`", out)?.text;
    let measures = &context.registry.measures;
    if context.registry.measure(measure).is_some_and(|measure| !measure.of_nodes) {
        let known: Vec<&str> =
            measures.iter().filter(|measure| measure.of_nodes).map(|measure| measure.name).collect();
        let message = format!("`{measure}` is one number of a whole run, and not of a node");
        let help = format!("only {} is measured of single nodes", suggest::one_of(&known));
        out.push(Diagnostic::new(entry.key_place.clone(), message).label("remove this").help(help));
        return None;
    }
    settings::is_node(&entry.value, text, &context.system.scope_of_hosts(), out).then(|| text.clone())
}

fn measured(
    entry: &MapEntry,
    context: &ExpectContext<'_>,
    out: &mut Diagnostics,
) -> Option<(String, String)> {
    let text = &scalar(&entry.value, "a measure such as `latency.p99`", out)?.text;
    let known = aggregates(context.registry);
    if known.contains(text)
        && let Some((measure, aggregate)) = text.split_once('.')
    {
        return Some((measure.to_owned(), aggregate.to_owned()));
    }
    let known: Vec<&str> = known.iter().map(String::as_str).collect();
    out.push(unknown(&entry.value.place, "measure", text, &known));
    None
}

/// The names of all aggregates of all measures, such as `latency.p99`.
fn aggregates(registry: &Registry) -> Vec<String> {
    let measures = registry.measures.iter();
    measures
        .flat_map(|measure| measure.aggregates.iter().map(|(name, _)| format!("{}.{name}", measure.name)))
        .collect()
}

/// `2x`: from 1 on.
fn factor(entry: &MapEntry, out: &mut Diagnostics) -> Option<f64> {
    let text = &scalar(&entry.value, "a factor such as `2x`", out)?.text;
    let number = text.strip_suffix('x').and_then(|number| number.parse::<f64>().ok());
    let found = number.filter(|number| (1.0..=FACTOR_MAX).contains(number));
    if found.is_none() {
        let diagnostic =
            Diagnostic::new(entry.value.place.clone(), format!("`{}` cannot be `{text}`", entry.key));
        out.push(diagnostic.help("a factor is a number from 1 on with an `x`, such as `2x` or `1.5x`"));
    }
    found
}

fn cell(entry: &MapEntry, context: &ExpectContext<'_>, out: &mut Diagnostics) -> Option<String> {
    let text = &scalar(&entry.value, "the name of a cell", out)?.text;
    if context.others.contains(&text.as_str()) {
        return Some(text.clone());
    }
    let diagnostic = match context.others {
        [] => Diagnostic::new(entry.value.place.clone(), "there is no other cell to compare with")
            .help("a measure is compared with that of another cell of the same `matrix`"),
        others => unknown(&entry.value.place, "other cell", text, others),
    };
    out.push(diagnostic);
    None
}

/// `behaviour: { occurs: elected, node: n3, term: 2 }`, `behaviour: { never: truncates }`.
fn behaviour(node: &YamlNode, context: &ExpectContext<'_>, out: &mut Diagnostics) -> Option<Behaviour> {
    let before = out.len();
    let mut fields = Fields::new(node, "`behaviour`", out)?;
    let occurs = OCCURS.take(&mut fields);
    let never = NEVER.take(&mut fields);
    let event = match (occurs, never) {
        (Some(entry), None) => OCCURS.form.read(entry, out).map(|event| (When::Occurs, event)),
        (None, Some(entry)) => NEVER.form.read(entry, out).map(|event| (When::Never, event)),
        _ => {
            let message = "a behaviour names one event that `occurs`, or one that does `never`";
            let help = "write for example `behaviour: { never: elected, node: n3 }`";
            out.push(Diagnostic::new(node.place.clone(), message).help(help));
            None
        }
    };
    let who = NODE.take(&mut fields).map(|entry| {
        let text = &scalar(&entry.value, "a node such as `n1`", out)?.text;
        settings::is_node(&entry.value, text, &context.system.scope_of_hosts(), out).then(|| text.clone())
    });
    let term = TERM.read(&mut fields, out);
    let part = part(&mut fields, context, out);
    fields.finish(out);
    if let Some((_, event)) = event {
        needs_trace(node, "events are", event.needs(), context, out);
    }
    let (when, event) = event?;
    (out.len() == before).then_some(Behaviour { when, event, node: who.flatten(), term, part: part? })
}

fn violated(node: &YamlNode, context: &ExpectContext<'_>, out: &mut Diagnostics) -> Option<Vec<String>> {
    let ExpectContext { checks, registry, audit, .. } = *context;
    let before = out.len();
    let mut violated: Vec<String> = Vec::new();
    for item in items(node) {
        let Some(name) = super::scalar(item, "the name of a check", out).map(|scalar| scalar.text.as_str())
        else {
            continue;
        };
        if name == crate::AUDIT {
            if audit.is_none() {
                let message = "`audit` is expected to be violated, but the suite has none";
                out.push(Diagnostic::new(item.place.clone(), message).help("add `audit: {}` to the suite"));
            }
        } else if registry.check(name).is_none() {
            out.push(unknown(&item.place, "check", name, &checks::names(registry)));
        } else if let Some(checks) = checks.filter(|checks| checks.iter().all(|check| check.check != name)) {
            let message = format!("`{name}` is expected to be violated, but it is not among the checks");
            let judged: Vec<&str> = checks.iter().map(|check| check.check.as_str()).collect();
            let help = format!("add it to `checks`, or expect one of {}", suggest::one_of(&judged));
            out.push(Diagnostic::new(item.place.clone(), message).label("nobody looks at it").help(help));
        } else if violated.iter().any(|known| known == name) {
            out.push(Diagnostic::new(item.place.clone(), format!("`{name}` stands here twice")));
        }
        violated.push(name.to_owned());
    }
    if violated.is_empty() && out.len() == before {
        let message = "no check is expected to be violated";
        out.push(Diagnostic::new(node.place.clone(), message).help("write `expect: safe` for that"));
    }
    (out.len() == before).then_some(violated)
}
