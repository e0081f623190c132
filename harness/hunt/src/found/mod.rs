//! The folder of suites that have failed once. People commit it, and `hunt` and `run` try its suites first.
//!
//! Each subject has a folder of its own. A suite that failed under one setting says nothing about the store under another.

mod folders;
pub mod selection;
mod wanted;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use episodes::store::Store;
use judge::Required;
use runs::run_pool::Rate;
use suite::Suite;
use util::files;
use util::files::named;
use yaml::diagnostics::Diagnostics;

pub use self::wanted::Wanted;
use super::lifecycle::{FailureRate, FindingState, Timestamp};
use super::older_releases;

/// The usual folder.
pub const FOLDER: &str = "raftcheck-found";

/// Why the suite of an accepted finding does not run.
pub const ACCEPTED: &str = "accepted.txt accepts its finding";

/// The field of a header that records the state of its finding, and the states that a later hunt must know of.
const STATE: &str = "state";
const SINCE: &str = "since";
const FIXED_IN: &str = "fixed-in";
const RECORDED_STATES: [FindingState; 2] = [FindingState::Fixed, FindingState::BackAgain];

/// A suite that has failed before.
pub struct KeptSuite {
    pub file: String,
    pub suite: Suite,
    pub text: String,
    /// Whether `accepted.txt` accepts its finding.
    pub is_accepted: bool,
    pub header: Header,
}

impl KeptSuite {
    /// The suite that was read from `file`.
    pub fn new(file: String, suite: Suite, text: String) -> Self {
        let header = Header::read(file.as_ref());
        Self { file, suite, text, is_accepted: false, header }
    }

    /// The subject that it was found with, which is the name of its folder.
    pub(super) fn subject(&self) -> String {
        let file = fs::canonicalize(&self.file).unwrap_or_else(|_| self.file.clone().into());
        let folder = [Path::new(&self.file), &file].into_iter().find_map(|file| file.parent()?.file_name());
        folder.unwrap_or_default().to_string_lossy().into_owned()
    }

    /// What a run must test to show that its finding is fixed.
    pub(super) fn required(&self) -> Required {
        match &self.header.required {
            Some(required) => required.clone().fitted_to(&self.suite),
            None => Required::from_suite(&self.suite, self.header.check.as_deref()).fitted_to(&self.suite),
        }
    }
}

/// The name of a subject, and of its folder: `raftkv+fsync=never`, or `raftkv+mixed` for a suite. One that is too long for
/// a folder, as with a Java class path, ends in a hash.
pub fn key(store: &str, suite: Option<&str>, sets: &[String]) -> String {
    const FILE_NAME_BYTES_MAX: usize = 255;
    const KEPT_BYTES: usize = 60;
    let mut sets: Vec<&str> = sets.iter().map(String::as_str).collect();
    sets.sort_unstable();
    let parts: Vec<&str> = [store].into_iter().chain(suite).chain(sets).collect();
    let key = as_in_folder_name(&parts.join("+"));
    if key.len() <= FILE_NAME_BYTES_MAX {
        return key;
    }
    format!("{}-{}", &key[..key.floor_char_boundary(KEPT_BYTES)], super::id::short_hash(&key))
}

fn as_in_folder_name(text: &str) -> String {
    text.replace(|c: char| !c.is_alphanumeric() && !"+=-_.,".contains(c), "-")
}

/// Whether a suite lies below the folder of `--found`, or in the folder of a subject in any `raftcheck-found`.
pub fn is_kept(file: &Path, named: Option<&Path>) -> bool {
    let Ok(real) = file.canonicalize() else { return false };
    let is_below_root =
        named.unwrap_or(FOLDER.as_ref()).canonicalize().is_ok_and(|root| real.starts_with(root));
    is_below_root
        || [file, &real].iter().any(|path| path.ancestors().nth(2).is_some_and(|root| root.ends_with(FOLDER)))
}

/// A file for a new suite of this name. A file that is there may have been shrunk or edited.
pub fn free_file(folder: &Path, name: &str) -> PathBuf {
    numbered_file(folder, name, '-')
}

/// A file for another suite of a finding. No id has a dot, so the number does not change the id.
pub(super) fn free_file_for_id(folder: &Path, id: &str) -> PathBuf {
    numbered_file(folder, id, '.')
}

fn numbered_file(folder: &Path, name: &str, separator: char) -> PathBuf {
    let mut file = folder.join(format!("{name}.yaml"));
    for number in 2.. {
        if file.symlink_metadata().is_err() {
            break;
        }
        file = folder.join(format!("{name}{separator}{number}.yaml"));
    }
    file
}

/// The id of the finding that a kept suite is named after.
pub fn id_of(file: &Path) -> String {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    match stem.rsplit_once('.') {
        Some((id, number)) if number.parse::<u32>().is_ok() => id.to_owned(),
        _ => stem.into_owned(),
    }
}

/// An id, shortened and changed so that it is a valid `name:` of a suite.
pub(super) fn suite_name(id: &str) -> String {
    const NAME_BYTES_MAX: usize = 64;
    id[..id.floor_char_boundary(NAME_BYTES_MAX)].replace('+', ".")
}

/// Calls a kept suite by the whole id of its finding, if `name:` holds as much of that as it can.
pub fn complete_name(suite: &mut Suite, file: &Path) {
    let id = id_of(file);
    if suite.name == suite_name(&id) {
        suite.name = id;
    }
}

/// Calls a kept suite by the id of its finding, unless its user has named it.
pub fn name_by_id(suite: &mut Suite, file: &Path) {
    let name = suite_name(&id_of(file));
    // `shrink` and release 0.1.1 name a suite by its check and its seed.
    let has_seed = suite.name.rsplit_once('-').is_some_and(|(_, seed)| seed.parse::<u64>().is_ok());
    if has_seed && yaml::words::names_a_directory(&name) {
        suite.name = name;
    }
    complete_name(suite, file);
}

/// The fields in the comment at the top of a kept suite.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Header {
    /// The fingerprint of the store that had the bug.
    pub store: Option<String>,
    pub(super) message: Option<String>,
    /// The id of release 0.1.1, if a line with it in `accepted.txt` stands for this finding.
    pub(super) old_id: Option<String>,
    /// The sentence of the check `assertions`. It is the only message that release 0.1.1 wrote here.
    pub(super) assertion: Option<String>,
    pub(super) title: Option<String>,
    /// The id of the finding that this one was merged into.
    pub(super) same_as: Option<String>,
    /// How often the suite failed on the store that had the bug.
    pub(super) rate: Option<FailureRate>,
    /// The classes of faults that it was shown to need. Older releases did not record this.
    pub(super) proven_needs: Option<BTreeSet<String>>,
    /// Set once a hunt has called the finding fixed.
    pub(super) state: Option<FindingState>,
    /// When it got that state. Older releases did not record this.
    pub(super) since: Option<Timestamp>,
    /// The fingerprint of the store whose passes have shown the fix. Older releases did not record this.
    pub(super) fixed_in: Option<String>,
    /// What the failing run had tested. Older releases recorded only the `check` that it violated.
    pub(super) required: Option<Required>,
    pub(super) check: Option<String>,
    /// The run that `shrink` has made this suite from.
    pub source: Option<String>,
}

impl Header {
    pub fn read(file: &Path) -> Self {
        let text = yaml::encoding::text(&fs::read(file).unwrap_or_default(), &mut Diagnostics::default());
        let field = |name: &str| {
            let mut comment = text.lines().map_while(|line| line.strip_prefix("# "));
            comment.find_map(|line| line.strip_prefix(name)?.strip_prefix(": ")).map(str::to_owned)
        };
        Self {
            store: field("store"),
            message: field("message"),
            old_id: field("old-id"),
            assertion: field("assertions"),
            title: field("title"),
            same_as: field("same-as"),
            rate: field("failures").and_then(|text| {
                let (failed, runs) = text.trim().split_once('/')?;
                Some(FailureRate { failed: failed.parse().ok()?, runs: runs.parse().ok()? })
            }),
            since: field(SINCE).and_then(|text| text.parse().ok()),
            fixed_in: field(FIXED_IN),
            required: field("requires").and_then(|text| serde_json::from_str(&text).ok()),
            proven_needs: field("needs").and_then(|text| serde_json::from_str(&text).ok()),
            check: text
                .lines()
                .map_while(|line| line.strip_prefix("# "))
                .find_map(older_releases::violated_check),
            source: field("shrunk-from"),
            state: field(STATE)
                .and_then(|text| RECORDED_STATES.into_iter().find(|state| state.words() == text.trim())),
        }
    }

    /// The header of a suite that `shrink` writes. It keeps the identity of the finding whose suite it replaces in `file`.
    pub fn of_shrunk(
        file: &Path,
        store: String,
        rate: &Rate,
        required: Required,
        source: Option<String>,
    ) -> Self {
        let rate = FailureRate::new(rate);
        Self { store: Some(store), rate, required: Some(required), source, ..Self::read(file) }
    }

    pub fn lines(&self) -> Vec<String> {
        let failures = self.rate.map(|rate| format!("{}/{}", rate.failed, rate.runs));
        let required = self.required.as_ref().and_then(|required| serde_json::to_string(required).ok());
        let needs = self.proven_needs.as_ref().and_then(|needs| serde_json::to_string(needs).ok());
        let fields = [
            ("title", &self.title),
            ("same-as", &self.same_as),
            ("message", &self.message),
            ("old-id", &self.old_id),
            ("store", &self.store),
            ("failures", &failures),
            ("needs", &needs),
            ("requires", &required),
            ("shrunk-from", &self.source),
        ];
        fields.into_iter().filter_map(|(name, value)| Some(format!("{name}: {}", value.as_ref()?))).collect()
    }
}

/// Records in a kept suite that its finding is fixed, in this store if that is known, or back again. So a hunt in another checkout can tell a regression.
pub(super) fn record_state(
    kept: &KeptSuite,
    state: FindingState,
    store: Option<&str>,
    since: Timestamp,
) -> io::Result<()> {
    let path = Path::new(&kept.file);
    let fixed_in = store.filter(|_| state == FindingState::Fixed);
    let header = Header::read(path);
    if !RECORDED_STATES.contains(&state)
        || header.state == Some(state) && fixed_in.is_none_or(|_| header.fixed_in.as_deref() == fixed_in)
    {
        return Ok(());
    }
    let text = fs::read_to_string(path).map_err(|error| named(path, error))?;
    let fields = [STATE, SINCE, FIXED_IN].map(|name| format!("# {name}: "));
    let lines = text.trim_start_matches('\u{feff}').split_inclusive('\n');
    let rest: String = lines.filter(|line| !fields.iter().any(|field| line.starts_with(field))).collect();
    let mut new = vec![format!("{STATE}: {}", state.words()), format!("{SINCE}: {since}")];
    if let Some(store) = fixed_in {
        new.push(format!("{FIXED_IN}: {store}"));
    }
    files::replace(path, (comment(&new) + &rest).as_bytes())
}

/// Writes a suite below these lines of comment. `text` makes the suite from the word after `use:`.
pub fn save(path: &Path, lines: &[String], text: &dyn Fn(&str) -> String, store: &Store) -> io::Result<()> {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    fs::create_dir_all(folder).map_err(|error| named(folder, error))?;
    files::replace(path, (comment(lines) + &text(&store.word_in(folder))).as_bytes())
}

/// Formats `lines` as a YAML comment.
pub fn comment(lines: &[String]) -> String {
    lines.iter().map(|line| format!("# {}\n", line.replace(char::is_control, " "))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_settings_get_a_folder_each_and_a_name_that_fits_stays() {
        let with = |value: String| key("kv", None, &[format!("p={value}")]);
        let top = tempfile::tempdir().unwrap();
        for end in ["a", "b"] {
            fs::create_dir(top.path().join(with("é".repeat(200) + end))).unwrap();
        }
        assert_eq!(with("x".repeat(250)).len(), 255);
    }
}
