//! `status:`, `membership:` and `actions:` of a store file.

use serde_json::Value;
use stores::action::Asked;
use stores::described::{
    Action, CallStep, Description, KnownAction, MembershipQuestion, OF_ACTIONS, StatusField, StatusQuestion,
    Transport, placeholders,
};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items};
use yaml::forms::{Choice, Custom, Flag, Mode};
use yaml::key::{Key, KeyDoc, key, keys};
use yaml::shape::{either, object, text};
use yaml::tree::{MapEntry, YamlNode, YamlValue};

use super::forms::{Pointer, Template, Time, WithPlaceholders, time_or_default};
use super::known::{KnownNames, can_be_a_name};
use super::requests::{self, request};
use super::rows::Row;
use super::steps::{Purpose, step, step_in, step_keys, steps_shape};
use super::values::{entries, template};

keys! {
    /// The further keys of `membership`.
    pub(crate) fn membership_keys;

    /// A pointer to the list. An entry belongs to the node whose address or name it has.
    const VALUE: Key<Pointer> = key("value", Pointer);

    /// A text that only the entry of a learner has.
    const LEARNER: Key<Template> = key("learner", Template);

    /// A pointer into an entry, to the name that the store has for the member. It fills {id} and {target-id}.
    const ID: Key<Pointer> = key("id", Pointer);
}

keys! {
    /// The keys of an action, apart from those of its request.
    pub(crate) fn action_keys;

    /// Several requests, instead of one.
    const DO: Key<Custom> = key("do", Custom(steps_shape));

    /// The node that is asked: by default the leader for transfers and membership changes, and otherwise the target.
    pub(crate) const AT: Key<Choice<Asked>> =
        key("at", Choice(&[("leader", Asked::Leader), ("target", Asked::Target)]));

    /// A request that is repeated until the action is complete.
    const DONE: Key<Custom> = key("done", Custom(requests::probe_shape));

    /// How long the action may take, with `done`.
    pub(crate) const WITHIN: Key<Time> = key("within", Time).or("5s");

    /// For an action of your own: its default target.
    pub(crate) const TARGET: Key<Mode<&str>> =
        key("target", Mode(&[("any", "any"), ("leader", "leader"), ("follower", "follower")]));

    /// For an action of your own: the requests that end its fault.
    pub(crate) const UNDO: Key<Custom> = key("undo", Custom(steps_shape));

    /// For `restore`: whether it goes to each empty node before that starts. By default, it goes to the leader of the new cluster.
    const BEFORE_START: Key<Flag> = key("before-start", Flag);

    /// For `remove-member`: how the member comes back. With a `join` command the default is `empty`.
    const RETURNS: Key<Choice<bool>> = key("returns", Choice(&[("empty", false), ("with-data", true)]));
}

pub(crate) fn status_keys() -> Vec<KeyDoc> {
    StatusField::ALL.map(|(_, name, meaning)| KeyDoc::new(name, text(), meaning)).into()
}

pub(crate) fn known_actions() -> Vec<KeyDoc> {
    let also = |name: &str, short: &str| {
        if name == short { String::new() } else { format!(" You can also write `{short}`.") }
    };
    KnownAction::ALL
        .map(|(_, name, short, meaning)| {
            KeyDoc::new(name, Value::Null, meaning.to_owned() + &also(name, short))
        })
        .into()
}

/// The schema of an action that has `more_keys` too.
pub(crate) fn action_shape(more_keys: Vec<KeyDoc>) -> Value {
    either(object([requests::request_keys(), step_keys(), action_keys(), more_keys]), steps_shape())
}

/// One request with its fields, or a list of them.
pub(crate) fn status(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Vec<StatusQuestion> {
    let mut known = known.clone();
    let mut questions = Vec::<StatusQuestion>::new();
    for item in items(node) {
        let Some(mut fields) = Fields::new(item, "`status`", out) else { continue };
        let request = request(&mut fields, &known, out);
        let mut found = Vec::new();
        for (field, key, _) in StatusField::ALL {
            let Some(place) = fields.take(key).and_then(|entry| template(&entry.value, &known, out)) else {
                continue;
            };
            if questions.iter().flat_map(|question| &question.fields).any(|(other, _)| *other == field) {
                out.push(Diagnostic::new(
                    item.place.clone(),
                    format!("an earlier request of `status` has `{key}` too"),
                ));
            }
            known = known.and((field == StatusField::Id).then_some("id"));
            found.push((field, place));
        }
        let before = out.len();
        fields.finish(out);
        if found.is_empty() && out.len() == before {
            let help = "say where its answer has something, such as `term: /term` or `commit: /commit_index`";
            out.push(
                Diagnostic::new(item.place.clone(), "`status` takes nothing from this answer").help(help),
            );
        }
        questions.extend(request.map(|request| StatusQuestion { request, fields: found }));
    }
    questions
}

pub(crate) fn membership(
    node: &YamlNode,
    known: &KnownNames,
    out: &mut Diagnostics,
) -> Option<MembershipQuestion> {
    let mut fields = Fields::new(node, "`membership`", out)?;
    let request = request(&mut fields, known, out);
    let [value, id] = [VALUE, ID].map(|key| key.read(&mut fields, known, out));
    let learner = LEARNER.read(&mut fields, known, out).unwrap_or_default();
    fields.finish(out);
    Some(MembershipQuestion { request: request?, value, learner, id })
}

/// The actions of a node whose other keys are read. `refusals` are the response matchers under `client`.
pub(crate) fn actions(
    entry: Option<&MapEntry>,
    part: &Description,
    known: &KnownNames,
    refusals: &[Row],
    out: &mut Diagnostics,
) -> Vec<Action> {
    let has_ids = part.membership.as_ref().is_some_and(|question| !question.id.is_empty())
        || part
            .status
            .iter()
            .flat_map(|question| &question.fields)
            .any(|(field, _)| *field == StatusField::Id);
    let known = known.and(OF_ACTIONS);
    let mut actions: Vec<Action> = Vec::new();
    let given = entries(entry, "actions: { compact: { post: /compact } }", out);
    for entry in given {
        warn_of_near_miss(entry, given, out);
        let Some(action) = action(entry, &known, refusals, &mut |_, _| {}, out) else { continue };
        let mut refuse = |message: String, help: &str| {
            out.push(Diagnostic::new(entry.key_place.clone(), message).help(help))
        };
        let name = &entry.key;
        let kind = KnownAction::named(&entry.key);
        if !can_be_a_name(name) {
            let help = match probably_meant(name) {
                Some(meant) => format!("did you mean `{meant}`?"),
                None => "use lower-case letters, digits, `-` and `_`".to_owned(),
            };
            refuse(format!("an action cannot be called `{name}`"), &help);
        }
        if let Some(other) =
            actions.iter().find(|other| kind.is_some() && KnownAction::named(&other.name) == kind)
        {
            refuse(format!("`{name}` and `{}` are one action", other.name), "keep one of them");
        }
        if !has_ids && names(&action).any(|name| name == "id" || name == "target-id") {
            refuse(
                format!("`{name}` needs the id of a node, and nothing reports it"),
                "add `id: /pointer` to `status` or to `membership`",
            );
        }
        let needs_leader =
            action.at == Asked::Leader || kind.is_some_and(|kind| kind.usually_at() == Asked::Leader);
        if part.leader.is_none() && (needs_leader || action.target != "any") {
            refuse(format!("`{name}` needs to know who leads"), "add `leader:` to the file");
        }
        let has_join =
            !part.join_start.is_empty() || part.services.iter().any(|service| !service.join_start.is_empty());
        if kind == Some(KnownAction::Remove)
            && !action.returns_with_data.unwrap_or(!has_join)
            && part.membership.is_none()
        {
            let help = "add `membership:`. If a member can come back with its data, write `returns: with-data` instead";
            refuse(
                format!("after `{name}` the node loses its data, so raftcheck must see that it is no member"),
                help,
            );
        }
        refuse_call_without_program(entry, &action, part, out);
        actions.push(action);
    }
    actions
}

/// Reports the keys of an action that is a fault, in one that is none.
pub(crate) fn refuse_keys_of_faults(entry: &MapEntry, help: &str, out: &mut Diagnostics) {
    for other in [AT.name, TARGET.name, UNDO.name].into_iter().filter_map(|key| entry.value.entry(key)) {
        let message = format!("`{}` takes no `{}`", entry.key, other.key);
        out.push(Diagnostic::new(other.key_place.clone(), message).help(help));
    }
}

pub(crate) fn refuse_call_without_program(
    entry: &MapEntry,
    action: &Action,
    part: &Description,
    out: &mut Diagnostics,
) {
    let mut steps = action.steps.iter().chain(&action.undo);
    if steps.any(|step| matches!(step.request.how, Transport::Call(_))) && part.client.program.is_empty() {
        let message = format!("`{}` has a `call`, and the client has no `program`", entry.key);
        out.push(
            Diagnostic::new(entry.key_place.clone(), message).help("write a request, or `run` a command"),
        );
    }
}

/// Warns of an action of the user's own whose name resembles a known one that the file lacks.
fn warn_of_near_miss(entry: &MapEntry, all: &[MapEntry], out: &mut Diagnostics) {
    let Some(meant) = probably_meant(&entry.key) else { return };
    if all.iter().any(|other| KnownAction::named(&other.key) == KnownAction::named(meant)) {
        return;
    }
    let message = format!(
        "`{}` is read as an action of your own, so faults and steps that need `{meant}` do not use it",
        entry.key
    );
    out.warn(
        Diagnostic::new(entry.key_place.clone(), message)
            .label(format!("did you mean `{meant}`?"))
            .help("if it does something else, give it a name that says so"),
    );
}

/// The known action that a name resembles: with a typo, other separators, another order of words, or the words of another tool.
fn probably_meant(name: &str) -> Option<&'static str> {
    const SYNONYMS: [(&str, &str); 13] = [
        ("leadership", "leader"),
        ("move", "transfer"),
        ("node", "member"),
        ("peer", "member"),
        ("server", "member"),
        ("voter", "member"),
        ("nonvoter", "learner"),
        ("delete", "remove"),
        ("create", "take"),
        ("make", "take"),
        ("trigger", "take"),
        ("force", "take"),
        ("save", "take"),
    ];
    let lower = name.to_lowercase();
    let mut words: Vec<&str> = lower
        .split(['-', '_', ' ', '.'])
        .map(|word| SYNONYMS.iter().find(|(other, _)| *other == word).map_or(word, |(_, ours)| *ours))
        .collect();
    if words.contains(&"promote") {
        words.retain(|word| !["learner", "member"].contains(word));
    }
    // `delete` and `move` alone are too common to mean a member or the leader.
    if ["delete", "move"].contains(&lower.as_str()) {
        return None;
    }
    let mut spellings = vec![lower.replace(['-', '_', ' ', '.'], ""), words.concat()];
    words.reverse();
    spellings.push(words.concat());
    let resembles = |known: &str| {
        let known = known.replace('-', "");
        let typos = match known.len() {
            0..=4 => 0,
            5..=9 => 1,
            _ => 2,
        };
        spellings.iter().any(|spelling| strsim::damerau_levenshtein(spelling, &known) <= typos)
    };
    KnownAction::ALL
        .iter()
        .find(|(_, long, short, _)| resembles(long) || resembles(short))
        .map(|(_, long, ..)| *long)
}

/// The placeholders in the texts of an action.
fn names(action: &Action) -> impl Iterator<Item = &str> {
    let of_steps = action
        .steps
        .iter()
        .chain(&action.undo)
        .flat_map(|step| step.request.texts().chain(step.with.iter().map(|(_, text)| text)));
    let of_done = action
        .done
        .iter()
        .flat_map(|probe| probe.request.texts().chain([&probe.has, &probe.value]).chain(&probe.lacks));
    of_steps.chain(of_done).flat_map(|text| placeholders(text).map(|found| found.name))
}

/// One request with the keys of the action, a list of requests, or the keys with the requests under `do`.
/// `read_more` takes further keys.
pub(crate) fn action(
    entry: &MapEntry,
    known: &KnownNames,
    refusals: &[Row],
    read_more: &mut dyn FnMut(&mut Fields<'_>, &mut Diagnostics),
    out: &mut Diagnostics,
) -> Option<Action> {
    let owner = format!("`{}`", entry.key);
    let kind = KnownAction::named(&entry.key);
    let purpose = Purpose::Action(&entry.key);
    let list = |node: &YamlNode, known: &KnownNames, out: &mut Diagnostics| {
        let mut known = known.clone();
        let mut steps = Vec::<CallStep>::new();
        for item in items(node) {
            steps.push(step(item, purpose, &mut known, refusals, out)?);
        }
        if steps.is_empty() {
            out.push(Diagnostic::new(node.place.clone(), format!("{owner} has no request")));
        }
        Some((steps, known))
    };
    let (mut fields, steps) = match &entry.value.value {
        YamlValue::Map(_) => {
            let mut fields = Fields::new(&entry.value, owner.clone(), out)?;
            let steps = match DO.take(&mut fields) {
                Some(steps) => list(&steps.value, known, out),
                None => {
                    let mut known = known.clone();
                    step_in(&mut fields, purpose, &mut known, refusals, out).map(|step| (vec![step], known))
                }
            };
            (fields, steps)
        }
        _ => (Fields::none(owner.clone(), entry.key_place.clone()), list(&entry.value, known, out)),
    };
    let at = AT.read(&mut fields, out);
    let with_taken = steps.as_ref().map_or(known, |(_, known)| known);
    let done =
        DONE.take(&mut fields).and_then(|entry| requests::probe(&entry.value, "done", with_taken, out));
    let within_ns = time_or_default(WITHIN, &mut fields, out);
    let mut target = "any";
    let mut undo = None;
    let mut returns_with_data = None;
    let is_before_start =
        entry.key == stores::action::RESTORE && BEFORE_START.read(&mut fields, out) == Some(true);
    match kind {
        None => {
            target = TARGET.read(&mut fields, out);
            undo = UNDO.take(&mut fields).and_then(|entry| list(&entry.value, known, out));
        }
        Some(KnownAction::Remove) => returns_with_data = RETURNS.read(&mut fields, out),
        Some(_) => {}
    }
    read_more(&mut fields, out);
    fields.finish(out);
    let mut action = Action {
        name: entry.key.clone(),
        at: at.or(kind.map(KnownAction::usually_at)).unwrap_or(Asked::Target),
        target: target.to_owned(),
        steps: steps?.0,
        done,
        undo: undo.map(|(steps, _)| steps).unwrap_or_default(),
        within_ns,
        names_target: false,
        returns_with_data,
        is_before_start,
    };
    let names_target = names(&action).any(|name| name.starts_with("target") || name == "id");
    action.names_target =
        names_target || action.steps.iter().any(|step| matches!(step.request.how, Transport::Call(_)));
    Some(action)
}
