//! The keys about the files of a node: `storage`, `not-data` and `disk-size`.
//!
//! Invariant: every pattern under `storage` lies below the data directory, so no fault can damage another file.

use stores::described::Description;
use stores::storage::{FileKind, Storage};
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, items, scalar};
use yaml::scalars;
use yaml::tree::{YamlNode, YamlValue};
use yaml::words::malformed;

use super::values::below_data;

/// The placeholders with which a pattern of `not-data` may begin.
const TOPS: [&str; 3] = ["{data}", "{shared}", "{folder}"];
const DISK_BYTES_MIN: u64 = 1 << 20;
const DISK_BYTES_MAX: u64 = 1 << 40;

/// Reads the keys that apply to the disks of all nodes.
pub(crate) fn read_disks(fields: &mut Fields<'_>, store: &mut Description, out: &mut Diagnostics) {
    store.disk_bytes = fields.take("disk-size").and_then(|entry| {
        let text = &scalar(&entry.value, "a size such as `4GiB`", out)?.text;
        scalars::size(text, DISK_BYTES_MIN, DISK_BYTES_MAX)
            .map_err(|error| out.push(malformed(entry.value.place.clone(), "disk-size", text, error)))
            .ok()
    });
    if let Some(entry) = fields.take("not-data") {
        store.not_data = items(&entry.value).iter().filter_map(|item| not_data(item, out)).collect();
    }
}

fn not_data(node: &YamlNode, out: &mut Diagnostics) -> Option<String> {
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
