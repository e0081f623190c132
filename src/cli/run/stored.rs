//! The small files in the `--out` folder in which `run` leaves lists for `summary`.
//!
//! Invariant: no verdict depends on them, so one that cannot be written or read is no error.

use std::fs;
use std::path::Path;

use report::terminal::note;
use serde::Serialize;
use serde::de::DeserializeOwned;
use util::files;

/// Replaces the file, or removes it if there is no content. `what` names the list in a warning.
pub(super) fn save(file: &Path, format: u64, content: Option<&impl Serialize>, what: &str) {
    let Some(content) = content else {
        // Most commands have none to remove.
        let _ = fs::remove_file(file);
        return;
    };
    let mut document = serde_json::json!(content);
    document["format"] = format.into();
    let text = format!("{document:#}\n");
    let folder = file.parent().unwrap_or(file);
    if let Err(error) =
        util::output_folder::create(folder).and_then(|()| files::replace(file, text.as_bytes()))
    {
        note(&format!("warning: `summary` will not list {what}: {error}"));
    }
}

/// A file that is damaged or of a later format counts as empty.
pub(super) fn read<T: DeserializeOwned + Default>(file: &Path, format: u64) -> T {
    let document: serde_json::Value =
        serde_json::from_slice(&fs::read(file).unwrap_or_default()).unwrap_or_default();
    if document["format"] != format {
        return T::default();
    }
    serde_json::from_value(document).unwrap_or_default()
}
