//! Other versions of a store: `upgrade:` of a store file, and the entries of `programs:` in a suite.

use serde_json::Value;
use stores::described::Description;
use stores::version::{Upgrade, Version};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, scalar};
use yaml::forms::{Custom, Flag, TEXT, Text};
use yaml::key::{Key, key, keys};
use yaml::shape::{described, either, map, object, text};
use yaml::tree::{MapEntry, YamlNode, YamlValue};

keys! {
    /// The keys of `upgrade`.
    pub(crate) fn upgrade_keys;

    /// The old version: the settings in which it differs, or the path of its program. `--upgrade-from` replaces it.
    const FROM: Key<Custom> = key("from", Custom(|| either(text(), map(text()))));

    /// The only role to upgrade. By default, all roles whose command depends on the version are upgraded.
    const ROLE: Key<Text> = key("role", TEXT);

    /// With `false`, no downgrade is tested.
    const DOWNGRADE: Key<Flag> = key("downgrade", Flag);
}

keys! {
    /// The keys of an entry of `programs` in a suite.
    fn version_keys;

    /// The settings in which this version differs.
    const SETTINGS: Key<Custom> = key("settings", Custom(|| map(text())));

    /// The path of its program.
    const PATH: Key<Custom> = key("path", Custom(text));

    /// The only role that runs it.
    const VERSION_ROLE: Key<Text> = ROLE;

    /// The command that gets the program.
    const GET: Key<Text> = key("get", TEXT);
}

/// The schema of what [`read_version`] reads.
pub fn version_shape() -> Value {
    let about = "The settings or the program in which a version differs, with the command that gets it.";
    either(text(), described(about, object([version_keys()])))
}

/// `store` has all other keys of the file.
pub(crate) fn read(entry: &MapEntry, store: &Description, out: &mut Diagnostics) -> Option<Upgrade> {
    if matches!(entry.value.value, YamlValue::Scalar(_)) {
        let help = "write `upgrade: { from: PROGRAM }`, or `upgrade: { from: { SETTING: VALUE } }`";
        out.push(Diagnostic::new(entry.value.place.clone(), "`upgrade` is a map").help(help));
        return None;
    }
    let mut fields = Fields::new(&entry.value, "`upgrade`", out)?;
    let mut from = Version { role: ROLE.read(&mut fields, out), ..Version::default() };
    match FROM.take(&mut fields).map(|from| &from.value) {
        Some(node) if matches!(node.value, YamlValue::Map(_)) => from.settings = settings(node, out)?,
        Some(node) => from.path = path(node, out),
        None => {}
    }
    let is_one_way = DOWNGRADE.read(&mut fields, out) == Some(false);
    fields.finish(out);
    if let Some(mistake) = store.mistake_in_version(&from) {
        out.push(Diagnostic::new(entry.value.place.clone(), mistake));
    }
    Some(Upgrade { from, is_one_way })
}

/// `PATH`, or `{ path: PATH, settings: { NAME: VALUE }, role: ROLE, get: COMMAND }`.
pub fn read_version(entry: &MapEntry, out: &mut Diagnostics) -> Option<Version> {
    if !matches!(entry.value.value, YamlValue::Map(_)) {
        return Some(Version { path: Some(path(&entry.value, out)?), ..Version::default() });
    }
    let before = out.len();
    let owner = format!("the program `{}`", entry.key);
    let mut fields = Fields::new(&entry.value, owner, out)?.at(entry.key_place.clone());
    let settings =
        SETTINGS.take(&mut fields).and_then(|entry| settings(&entry.value, out)).unwrap_or_default();
    let given = match settings.is_empty() {
        true => PATH.require(&mut fields, "path: builds/store-1.0", out),
        false => PATH.take(&mut fields),
    };
    let path = given.and_then(|entry| path(&entry.value, out));
    let [role, get] = [VERSION_ROLE, GET].map(|key| key.read(&mut fields, out));
    fields.finish(out);
    (out.len() == before).then_some(Version { path, settings, role, get })
}

fn path(node: &YamlNode, out: &mut Diagnostics) -> Option<std::path::PathBuf> {
    let text = &scalar(node, "the path of a program", out)?.text;
    if text.is_empty() {
        out.push(Diagnostic::new(node.place.clone(), "this is no path"));
    }
    (!text.is_empty()).then(|| text.into())
}

fn settings(node: &YamlNode, out: &mut Diagnostics) -> Option<std::collections::BTreeMap<String, String>> {
    Fields::new(node, "a set of settings", out)?;
    let setting =
        |entry: &MapEntry| Some((entry.key.clone(), scalar(&entry.value, "a value", out)?.text.clone()));
    Some(node.entries().iter().filter_map(setting).collect())
}
