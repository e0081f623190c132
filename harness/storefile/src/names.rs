//! The placeholders that a store file makes itself: `settings:`, `members:` and `lists:`.

use stores::described::{FUNCTIONS, MemberList, MemberScope, StoreSetting, placeholders};
use stores::environment;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::forms::Custom;
use yaml::key::{Key, key, keys};
use yaml::shape::{self, either, map, object};
use yaml::tree::{MapEntry, YamlNode, YamlValue};
use yaml::words::word;

use super::forms::{Template, text_or_default};
use super::known::{KnownNames, can_be_a_name};
use super::roles::RoleKeys;
use super::{OF_NODES, versions};

/// The placeholders that the text for one member of a list may contain.
const OF_MEMBERS: [&str; 6] = ["name", "number", "index", "address", "port", "role"];

keys! {
    /// The keys of a node that make placeholders.
    pub(crate) fn member_keys;

    /// The text for one node in {members}, {others} and {first}. Commas separate the nodes.
    const MEMBERS: Key<Template> = key("members", Template).or("{address}");

    /// More lists of nodes. The name of each is a placeholder.
    const LISTS: Key<Custom> = key("lists", Custom(|| map(object([list_keys()]))));
}

keys! {
    /// The keys of one of the `lists`.
    pub(crate) fn list_keys;

    /// `members`, `others` or `first` of the node's own role, the name of a role, or `all`.
    const OF: Key<Custom> =
        key("of", Custom(|| either(shape::words(&["members", "others", "first"]), shape::text())));

    /// The text for one node.
    const EACH: Key<Template> = key("each", Template).or("{address}");

    /// The text between two nodes.
    const BETWEEN: Key<Template> = key("between", Template).or(",");
}

/// `settings: { reads: [verify, local] }`.
pub(crate) fn settings(entry: Option<&MapEntry>, out: &mut Diagnostics) -> Vec<StoreSetting> {
    let Some(entry) = entry else { return Vec::new() };
    let YamlValue::Map(entries) = &entry.value.value else {
        let message = "`settings` is a map from names to lists of values";
        out.push(
            Diagnostic::new(entry.value.place.clone(), message)
                .help("write `settings: { reads: [log, local] }`"),
        );
        return Vec::new();
    };
    let reserved = |name: &str| {
        // Files that are older than `watch` and leases may have settings of these names.
        let of_calls = !matches!(name, "revision" | "ttl")
            && FUNCTIONS.iter().any(|(_, placeholders)| placeholders.contains(&name));
        OF_NODES.contains(&name) || of_calls
    };
    let mut settings = Vec::new();
    for entry in entries {
        if reserved(&entry.key) || !can_be_a_name(&entry.key) {
            let message = format!("a setting cannot be called `{}`", entry.key);
            let help = "its name is also a placeholder: use lower-case letters, digits, `-` and `_`, and no placeholder of the reader's own";
            out.push(Diagnostic::new(entry.key_place.clone(), message).help(help));
            continue;
        }
        if matches!(&entry.value.value, YamlValue::Map(keys) if keys.iter().any(|key| key.key == "newest")) {
            let values = Vec::from_iter(versions::read(&entry.value, out));
            settings.push(StoreSetting { name: entry.key.clone(), values, is_open: true });
            continue;
        }
        let open = open_default(&entry.value);
        let given = open.unwrap_or(&entry.value);
        let values = items(given).iter();
        let values: Vec<String> = values
            .filter_map(|item| scalar(item, "a value", out).map(|scalar| scalar.text.clone()))
            .collect();
        // `{name}` and the like may be meant for a client program, which gets the settings as they are.
        for item in items(given) {
            let YamlValue::Scalar(value) = &item.value else { continue };
            if let Err(why) = environment::refuse_misspelt(&value.text) {
                out.push(Diagnostic::new(item.place.clone(), why));
            }
            if let Some(found) = placeholders(&value.text)
                .find(|found| ["data", "folder", "address", "members", "others"].contains(&found.name))
            {
                let message = format!("`{{{}}}` is not filled in the value of a setting", found.name);
                out.push(
                    Diagnostic::new(item.place.clone(), message)
                        .help(format!("write it beside `{{{}}}`, where you use the setting", entry.key)),
                );
            }
        }
        if values.is_empty() {
            out.push(Diagnostic::new(entry.key_place.clone(), format!("`{}` has no value", entry.key)));
        }
        settings.push(StoreSetting { name: entry.key.clone(), values, is_open: open.is_some() });
    }
    settings
}

/// The value in `{ default: etcd }`, which makes a setting that takes any text.
fn open_default(node: &YamlNode) -> Option<&YamlNode> {
    match &node.value {
        YamlValue::Map(only) if only.len() == 1 && only[0].key == "default" => Some(&only[0].value),
        _ => None,
    }
}

/// The text for one member: `members: "{name}={address}"`.
fn each_member(fields: &mut Fields<'_>, known: &KnownNames, out: &mut Diagnostics) -> String {
    let each = MEMBERS.take(fields).and_then(|entry| {
        let text =
            &scalar(&entry.value, "the text for one member, such as `\"{name}={address}\"`", out)?.text;
        known.check(text, &entry.value.place, out);
        Some(text.clone())
    });
    text_or_default(MEMBERS, each)
}

/// The lists of a node: `{members}`, `{others}` and `{first}` of its own role, `{ROLE-members}` and `{ROLE-first}`, and those of `lists`.
pub(crate) fn lists(
    fields: &mut Fields<'_>,
    roles: &[RoleKeys],
    nothing: &KnownNames,
    out: &mut Diagnostics,
) -> Vec<MemberList> {
    let known = nothing.and(OF_MEMBERS);
    let list = |name: &str, (of, role): (MemberScope, &str), each: &str, between: &str| MemberList {
        name: name.to_owned(),
        of,
        each: each.to_owned(),
        between: between.to_owned(),
        role: role.to_owned(),
    };
    let scopes =
        [("members", MemberScope::Members), ("others", MemberScope::Others), ("first", MemberScope::First)];
    let each = each_member(fields, &known, out);
    let mut lists: Vec<MemberList> =
        scopes.iter().map(|(name, of)| list(name, (*of, ""), &each, ",")).collect();
    for role in roles {
        let Some(mut fields) = Fields::new(&role.keys, "a role", out) else { continue };
        let each = each_member(&mut fields, &known, out);
        lists.extend(
            [scopes[0], scopes[2]]
                .iter()
                .map(|(name, of)| list(&format!("{}-{name}", role.name), (*of, &role.name), &each, ",")),
        );
    }
    let of_roles =
        roles.iter().map(|role| stores::intern::text(&role.name)).chain(roles.first().map(|_| "all"));
    let words: Vec<&str> = ["members", "others", "first"].into_iter().chain(of_roles).collect();
    let Some(entry) = LISTS.take(fields) else { return lists };
    let YamlValue::Map(entries) = &entry.value.value else {
        let help = "write `lists: { peers: { of: others, each: \"{address}:7000\", between: \",\" } }`";
        out.push(
            Diagnostic::new(entry.value.place.clone(), "`lists` is a map from names to lists of members")
                .help(help),
        );
        return lists;
    };
    for entry in entries {
        let Some(mut fields) = Fields::new(&entry.value, format!("`{}`", entry.key), out) else { continue };
        let of = OF.take(&mut fields).and_then(|entry| {
            let text = &scalar(&entry.value, "`members`, `others` or `first`", out)?.text;
            word(&entry.value, text, &words, "of", out)
        });
        if !can_be_a_name(&entry.key) {
            let message = format!("`{{{}}}` would not be filled", entry.key);
            out.push(
                Diagnostic::new(entry.key_place.clone(), message)
                    .help("use lower-case letters, digits, `-` and `_`"),
            );
        }
        let mut text = |key: Key<Template>, known: &KnownNames, out: &mut Diagnostics| {
            let entry = key.take(&mut fields)?;
            let text = match entry.value.value {
                YamlValue::Null => String::new(),
                _ => scalar(&entry.value, "a text", out)?.text.clone(),
            };
            known.check(&text, &entry.value.place, out);
            Some(text)
        };
        let each = text(EACH, &known, out);
        let between = text(BETWEEN, &known, out);
        if let Some(between) = &between {
            nothing.check(between, fields.place(), out);
        }
        fields.finish(out);
        let of = match of {
            None | Some("members") => (MemberScope::Members, ""),
            Some("others") => (MemberScope::Others, ""),
            Some("first") => (MemberScope::First, ""),
            Some(role) => (MemberScope::Members, role),
        };
        lists.retain(|known| known.name != entry.key);
        lists.push(list(&entry.key, of, &text_or_default(EACH, each), &text_or_default(BETWEEN, between)));
    }
    lists
}
