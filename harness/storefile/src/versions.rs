//! `{ newest: /usr/lib/postgresql/*/bin, has: postgres }`: a setting whose default depends on the version that is installed.
//!
//! The path is chosen when the file is read, so a run records the one that it has used.

use std::fs;
use std::path::Path;

use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::{Fields, scalar};
use yaml::tree::YamlNode;

/// The default of such a setting. If no path matches, it is the pattern itself, which the error of a missing store then shows.
pub(crate) fn read(node: &YamlNode, out: &mut Diagnostics) -> Option<String> {
    let mut fields = Fields::new(node, "the setting", out)?;
    let pattern = fields.take("newest");
    let has = fields.take("has").and_then(|entry| scalar(&entry.value, "the name of a file", out));
    fields.finish(out);
    let pattern = &pattern?.value;
    let text = &scalar(pattern, "a path with one `*`", out)?.text;
    if !text.starts_with('/') || text.matches('*').count() != 1 {
        let problem = Diagnostic::new(pattern.place.clone(), "`newest` is an absolute path with one `*`");
        out.push(problem.help("write for example `/usr/lib/postgresql/*/bin`"));
    }
    Some(newest(text, has.map(|has| has.text.as_str())).unwrap_or_else(|| text.clone()))
}

/// The existing path with the highest version number in the place of `*`. With `has`, it is a folder that has this file.
fn newest(pattern: &str, has: Option<&str>) -> Option<String> {
    let (before, after) = pattern.split_once('*')?;
    let (folder, prefix) = before.split_at(before.rfind('/')? + 1);
    let suffix = after.split('/').next()?;
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).ok()?.flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        let Some(version) = name.strip_prefix(prefix).and_then(|rest| rest.strip_suffix(suffix)) else {
            continue;
        };
        let path = format!("{before}{version}{after}");
        let exists = match has {
            Some(file) => Path::new(&path).join(file).exists(),
            None => Path::new(&path).exists(),
        };
        if exists {
            let numbers: Vec<u64> = version
                .split(|c: char| !c.is_ascii_digit())
                .filter_map(|digits| digits.parse().ok())
                .collect();
            found.push((numbers, path));
        }
    }
    found.into_iter().max().map(|(_, path)| path)
}
