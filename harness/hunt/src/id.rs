//! The id of a finding.
//!
//! Invariant: the id of a message ends in a hash of all of it, so two messages never share one. An id is lower-case ASCII, because it
//! is also the name of a file.

use std::collections::BTreeSet;

use nemesis::traits::FaultClass;

use super::cause::FindingCause;

/// Stands in an id for the fault classes of a finding that needs none.
const NO_FAULT: &str = "no-fault";
/// Stands in an id for a message that has no ASCII word.
pub(super) const WITHOUT_WORDS: &str = "message";
/// The wildcard in `accepted.txt`.
pub(super) const ANY: &str = "*";
const HASH_DIGITS: usize = 8;
/// The distance from a full-width sign to the same sign in ASCII.
const FULL_WIDTH_OFFSET: u32 = 0xfee0;
pub(super) const WORDS_MAX: usize = 10;
/// With the hash, this makes the 64 bytes that the name of a suite may have.
const SLUG_BYTES_MAX: usize = 55;

pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|sign: char| !sign.is_ascii_alphanumeric()).filter(|word| !word.is_empty())
}

pub(super) fn slug(text: &str) -> String {
    words(text).take(WORDS_MAX).collect::<Vec<_>>().join("-").to_lowercase()
}

/// The first words of a message, and a hash of the message and its location.
fn of_message(message: &str, location: Option<&str>) -> String {
    let mut readable = slug(message);
    while readable.len() > SLUG_BYTES_MAX {
        readable.truncate(readable.rfind('-').unwrap_or(SLUG_BYTES_MAX));
    }
    if readable.is_empty() {
        readable.push_str(WITHOUT_WORDS);
    }
    let hash = short_hash(&format!("{message}\n{}", location.unwrap_or_default()));
    let id = format!("{readable}-{hash}");
    debug_assert_eq!(readable_part(&id), Some(readable.as_str()), "the id of a message ends in a hash");
    id
}

/// Eight hex digits that are the same in every release.
pub(super) fn short_hash(text: &str) -> String {
    let hash = hmac_sha256::Hash::hash(text.as_bytes());
    format!("{:08x}", u32::from_be_bytes([hash[0], hash[1], hash[2], hash[3]]))
}

impl FindingCause {
    /// Gives it the id of its message or symptom, and of its needs.
    pub(super) fn name(&mut self) {
        self.id = match &self.message {
            Some(message) => self.with_needs(of_message(message, self.location.as_deref())),
            None => self.id_of_symptom(),
        };
        debug_assert!(
            self.id.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'+')),
            "an id can name a file: {}",
            self.id
        );
    }

    /// Takes over what the hunt that kept this suite has learned, if this is the finding of that `id`. A suite may have more faults
    /// than its finding needs.
    pub(super) fn adopt(&mut self, id: &str, proven_needs: Option<&BTreeSet<String>>) {
        if covers(id, &self.id) {
            if !self.is_distinctive && proven_needs.is_some() {
                self.needs.retain(|class| id.split('+').skip(1).any(|part| part == slug(class)));
                self.name();
            }
            self.proven_needs = proven_needs.cloned();
        }
    }

    /// The first ten ASCII words of its symptom, and its needs.
    pub(super) fn id_of_symptom(&self) -> String {
        let symptom = slug(&self.symptom);
        self.with_needs(if symptom.is_empty() { "ended".to_owned() } else { symptom })
    }

    fn with_needs(&self, mut id: String) -> String {
        if self.is_distinctive {
            return id;
        }
        if self.needs.is_empty() {
            return format!("{id}+{NO_FAULT}");
        }
        for class in &self.needs {
            id.push('+');
            id.push_str(&slug(class));
        }
        id
    }
}

/// An id is a symptom and its fault classes. A finding may have more classes than the entry, if the hunt could not tell which it
/// needs. In an entry with classes, `*` is any symptom or any fault.
pub fn covers(entry: &str, id: &str) -> bool {
    let parts = |text| -> BTreeSet<&str> { str::split(text, '+').skip(1).collect() };
    let wanted = parts(entry);
    let classes = parts(id);
    let symptom = entry.split('+').next();
    // A stalled thread is only a slow one, so it shows the same bugs as no fault does.
    let is_calm = classes == BTreeSet::from([FaultClass::STALL.id]);
    let has = |class: &&str| {
        classes.contains(class)
            || (*class == ANY && !classes.contains(NO_FAULT))
            || (*class == NO_FAULT && is_calm)
    };
    (symptom == id.split('+').next() || (symptom == Some(ANY) && !wanted.is_empty()))
        && wanted.iter().all(has)
        && wanted.is_empty() == classes.is_empty()
}

/// The id without its fault classes and its hash. `None` if it has no hash.
pub(super) fn readable_part(id: &str) -> Option<&str> {
    let (readable, hash) = id.split('+').next()?.rsplit_once('-')?;
    (hash.len() == HASH_DIGITS && hash.bytes().all(|byte| byte.is_ascii_hexdigit())).then_some(readable)
}

/// An id as people type or paste it: in capitals, in quotes, in full-width letters, or as the name of its file.
pub fn as_typed(text: &str) -> String {
    let ascii = |sign: char| match sign {
        '\u{ff01}'..='\u{ff5e}' => char::from_u32(u32::from(sign) - FULL_WIDTH_OFFSET).unwrap_or(sign),
        '\u{2010}'..='\u{2015}' | '\u{2212}' => '-',
        _ => sign,
    };
    let is_decoration =
        |sign: &char| "\"'`´‘’‚“”„«»「」\u{ad}\u{200b}\u{200e}\u{200f}\u{2060}\u{feff}".contains(*sign);
    let text: String = text.chars().map(ascii).filter(|sign| !is_decoration(sign)).collect();
    let id = text.to_lowercase().split('+').map(str::trim).collect::<Vec<_>>().join("+");
    id.strip_suffix(".yaml").unwrap_or(&id).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_is_bounded_and_depends_on_all_of_the_message() {
        assert_eq!(of_message("panic: no log", None), "panic-no-log-d6106276");
        let long = "x".repeat(5000);
        let ids = [
            of_message(&long, None),
            of_message(&format!("{long}y"), None),
            of_message(&long, Some("a.rs:1")),
            of_message("ディスクが壊れた", None),
            of_message("ログが壊れた", None),
        ];
        assert_eq!(BTreeSet::from_iter(&ids).len(), ids.len());
        assert!(ids.iter().all(|id| yaml::words::names_a_directory(id)), "{ids:?}");
    }
}
