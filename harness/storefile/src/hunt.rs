//! `hunt:` of a store file: the clusters beside the usual ones that a hunt may draw.
//!
//! Invariant: a file without this key gets none of them. Its quorum may be written for three nodes, and its store may rely on the
//! journal of ext4. No run could tell that from a bug.

use stores::search::HuntVariations;
use yaml::diagnostics::Diagnostics;
use yaml::fields::{Fields, items};
use yaml::forms::{Custom, Mode};
use yaml::key::{Key, key, keys};
use yaml::shape::{some, text};
use yaml::tree::MapEntry;

use super::roles::{self, RoleKeys};

keys! {
    /// The keys of `hunt`.
    pub(crate) fn hunt_keys;

    /// Further cluster sizes that the store supports, such as `[1, 5]`.
    const NODES: Key<Custom> = key("nodes", Custom(|| some(text())));

    /// With `strict`, some power failures lose each file name whose directory was not synced, as POSIX
    /// allows.
    const DIRECTORIES: Key<Mode<bool>> = key("directories", Mode(&[("journal", false), ("strict", true)]));
}

pub(crate) fn read(entry: Option<&MapEntry>, roles: &[RoleKeys], out: &mut Diagnostics) -> HuntVariations {
    let mut hunt = HuntVariations::default();
    let Some(mut fields) = entry.and_then(|entry| Fields::new(&entry.value, "`hunt`", out)) else {
        return hunt;
    };
    hunt.is_stated = true;
    if let Some(entry) = NODES.take(&mut fields) {
        hunt.nodes = items(&entry.value).iter().filter_map(|item| roles::size(item, roles, out)).collect();
    }
    hunt.has_strict_directories = DIRECTORIES.read(&mut fields, out);
    fields.finish(out);
    hunt
}
