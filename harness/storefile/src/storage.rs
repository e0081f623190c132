//! The keys about the files of a node: `storage`, `not-data` and `writable`.
//!
//! Invariant: every pattern under `storage` lies below the data directory, so no fault can damage another file.

use serde_json::Value;
use stores::storage::{FileKind, Storage};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::forms::Custom;
use yaml::key::{Key, key, keys};
use yaml::shape::{either, some, text, texts};
use yaml::tree::{YamlNode, YamlValue};

use super::known::KnownNames;
use super::values::{below_data, template};

/// The placeholders with which a pattern of `not-data` may begin.
const TOPS: [&str; 3] = ["{data}", "{shared}", "{folder}"];

keys! {
    /// The keys of `storage`.
    pub(crate) fn storage_keys;

    /// The segments of the log, for `truncate-log`, `torn-write` and {log}.
    const LOG: Key<Custom> = key("log", Custom(files_shape));

    /// The files that hold only the term and the vote, for `lose-vote`, `lose-term` and {vote}.
    const VOTE: Key<Custom> = key("vote", Custom(files_shape));

    /// The snapshots, for {snapshot}.
    const SNAPSHOT: Key<Custom> = key("snapshot", Custom(files_shape));
}

fn files_shape() -> Value {
    either(some(text()), texts(&["none"]))
}

pub(crate) fn not_data(node: &YamlNode, out: &mut Diagnostics) -> Vec<String> {
    items(node).iter().filter_map(|item| path_pattern(item, out)).collect()
}

fn path_pattern(node: &YamlNode, out: &mut Diagnostics) -> Option<String> {
    let text = &scalar(node, "a pattern of file names", out)?.text;
    let rest = TOPS.iter().find_map(|top| text.strip_prefix(top)).unwrap_or(text);
    if text.is_empty() || rest.contains('{') {
        out.push(Diagnostic::new(node.place.clone(), format!("`{text}` is no pattern of paths")).help(
            "write a path such as `{shared}/backups`. It may begin with `{data}`, `{shared}`, `{folder}` or `$HOME`. Write `*` \
             for a part that differs between nodes",
        ));
        return None;
    }
    Some(text.clone())
}

pub(crate) fn writable(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Vec<String> {
    items(node).iter().filter_map(|item| host_path(item, known, out)).collect()
}

fn host_path(node: &YamlNode, known: &KnownNames, out: &mut Diagnostics) -> Option<String> {
    let text = template(node, known, out)?;
    let is_of_other_user = text.starts_with('~') && !text.starts_with("~/");
    if text.trim_matches('/').is_empty() || text.contains(['*', '$']) || is_of_other_user {
        out.push(Diagnostic::new(node.place.clone(), format!("`{text}` names no single file or folder")).help(
            "write a path such as `coverage`, `~/profiles` or `/var/tmp/kv`, without wildcards or variables. A relative one starts at \
             the folder of the store file",
        ));
        return None;
    }
    Some(text)
}

pub(crate) fn read(node: &YamlNode, out: &mut Diagnostics) -> Storage {
    let mut storage = Storage::default();
    let Some(mut fields) = Fields::new(node, "`storage`", out) else { return storage };
    for (kind, key) in [(FileKind::Log, LOG), (FileKind::Vote, VOTE), (FileKind::Snapshot, SNAPSHOT)] {
        let Some(entry) = key.take(&mut fields) else { continue };
        if matches!(entry.value.value, YamlValue::Map(_)) {
            storage.set_absent(kind, reason(&entry.value, kind, out).unwrap_or_default());
            continue;
        }
        let given = items(&entry.value);
        if given.is_empty() {
            out.push(
                Diagnostic::new(entry.value.place.clone(), format!("`{}` names no file", kind.key()))
                    .help("write a pattern such as `wal/*.log`, or `{ none: REASON }`"),
            );
        }
        storage.set_patterns(kind, given.iter().filter_map(|item| pattern(item, out)).collect());
    }
    fields.finish(out);
    storage
}

/// `{ none: the vote is a record of the log }`.
fn reason(node: &YamlNode, kind: FileKind, out: &mut Diagnostics) -> Option<String> {
    let mut fields = Fields::new(node, format!("`{}`", kind.key()), out)?;
    let entry = fields.require("none", "none: the vote is a record of the log", out);
    fields.finish(out);
    Some(scalar(&entry?.value, "the reason why the store has no such file", out)?.text.clone())
}

fn pattern(node: &YamlNode, out: &mut Diagnostics) -> Option<String> {
    let text = &scalar(node, "a pattern of file names", out)?.text;
    let path = below_data(text);
    if path.is_none() {
        out.push(
            Diagnostic::new(node.place.clone(), format!("`{text}` names no file in the data directory of a node"))
                .help("write a path below `{data}`, such as `wal/*.log`. Write `*` for a part that differs between nodes"),
        );
    }
    path.map(str::to_owned)
}
