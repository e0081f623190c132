//! `storage:` of a store file: the files in which a node keeps its log, its vote and its snapshots.
//!
//! Invariant: every pattern lies below the data directory, so no fault can damage another file.

use stores::storage::{FileKind, Storage};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::tree::{YamlNode, YamlValue};

use super::values::below_data;

pub(crate) fn read(node: &YamlNode, out: &mut Diagnostics) -> Storage {
    let mut storage = Storage::default();
    let Some(mut fields) = Fields::new(node, "`storage`", out) else { return storage };
    for kind in FileKind::ALL {
        let Some(entry) = fields.take(kind.name()) else { continue };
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
