//! `hunt:` of a store file: the clusters beside the usual ones that a hunt may draw.
//!
//! Invariant: a file without this key gets none of them. Its quorum may be written for three nodes, and its store may rely on the
//! journal of ext4. No run could tell that from a bug.

use stores::search::HuntVariations;
use yaml::diagnostics::Diagnostics;
use yaml::fields::{Fields, items};

use super::roles::{self, RoleKeys};
use super::values::choice;

pub(crate) fn read(store: &mut Fields<'_>, roles: &[RoleKeys], out: &mut Diagnostics) -> HuntVariations {
    let mut hunt = HuntVariations::default();
    let Some(mut fields) = store.take("hunt").and_then(|entry| Fields::new(&entry.value, "`hunt`", out))
    else {
        return hunt;
    };
    hunt.is_stated = true;
    if let Some(entry) = fields.take("nodes") {
        hunt.nodes = items(&entry.value).iter().filter_map(|item| roles::size(item, roles, out)).collect();
    }
    let directories = choice(&mut fields, "directories", &[("journal", false), ("strict", true)], out);
    hunt.has_strict_directories = directories.unwrap_or(false);
    fields.finish(out);
    hunt
}
