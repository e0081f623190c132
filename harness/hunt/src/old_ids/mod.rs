//! The ids that earlier releases gave to findings. Users have them in `accepted.txt` and in the names of their kept suites.
//!
//! Release 0.1.1 named a message by the first words of its `symptom`, and some later releases named `panics` by the wrong line.
//! Several messages can share such an id, so `origins` decides which of them a line of `accepted.txt` stands for.
//! Invariant: nothing here changes the id that a finding has today.

pub(super) mod origins;
pub(super) mod panics;
pub(super) mod symptom;

use std::path::Path;

use judge::store_message::StoreMessage;
use rundir::ExitRecord;

use self::panics::{FormerName, former_words};
use crate::cause::FindingCause;
use crate::id::{WORDS_MAX, covers, slug, words};

impl FindingCause {
    /// The id in release 0.1.1: the first ten ASCII words of the symptom. Different messages may share it.
    pub(super) fn old_id(&self) -> String {
        self.id_of_symptom()
    }

    /// All ids that earlier releases gave to it, the latest first. Different messages may share each of them.
    pub fn old_ids(&self) -> impl Iterator<Item = String> {
        self.former.iter().map(|former| former.id.clone()).chain([self.old_id()])
    }

    /// Whether the old id spells out the whole message, so that a line with it was hardly written for another one.
    pub(super) fn is_old_id_complete(&self) -> bool {
        let Some(message) = &self.message else { return true };
        let is_plain = |sign: char| sign.is_ascii_alphanumeric() || " #:;.,'\"`()[]/_-".contains(sign);
        message.chars().all(is_plain)
            && words(message).count() < WORDS_MAX
            && slug(message) == slug(&self.symptom)
    }

    /// Whether an entry covers its id, or one that it had in an earlier release.
    pub(super) fn is_or_was_covered_by(&self, entry: &str) -> bool {
        covers(entry, &self.id) || self.old_ids().any(|old| covers(entry, &old))
    }

    /// Whether this is its old id, and hardly that of another message.
    pub(super) fn had_own_id(&self, id: &str) -> bool {
        self.is_old_id_complete() && self.old_id() == id
    }

    /// Whether `earlier` is this panic, under the name that an earlier release gave it.
    pub(super) fn is_renamed_from(&self, earlier: &FindingCause) -> bool {
        self.former.as_ref().is_some_and(|former| former.id == earlier.id)
    }

    /// Adds the name that earlier releases gave to this exit, if they took another line for its message.
    pub(super) fn with_former_name(self, run: &Path, exit: &ExitRecord) -> FindingCause {
        match former_words(run, exit) {
            Some(words) => self.with_former_message(StoreMessage::from_words(run, exit, Some(&words))),
            None => self,
        }
    }

    /// The symptom comes from the former message too, because the id of release 0.1.1 is made from it.
    pub(super) fn with_former_message(self, former: StoreMessage) -> FindingCause {
        let message = former.message.clone();
        let FindingCause { id, symptom, .. } = self.with_message(former);
        FindingCause { symptom, former: Some(FormerName { id, message }), ..self }
    }
}
