//! Replaces secrets in a text. `runs` decides what the secrets of a store are, and hands them to the process that runs its cluster.
//!
//! Invariant: that process masks a text before it writes or shortens it, and after it has judged it.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io;
use std::sync::OnceLock;

use aho_corasick::{AhoCorasick, MatchKind};
use serde_json::Value as Json;

/// A shorter text cannot be masked, because other texts contain it by chance.
pub const BYTES_MIN: usize = 6;

static OF_PROCESS: OnceLock<Secrets> = OnceLock::new();

/// Each text that must not be written, and what stands in its place.
pub type Replacements = BTreeMap<String, String>;

#[derive(Clone, Debug, Default)]
pub struct Secrets {
    /// `None` if there is no secret.
    finder: Option<AhoCorasick>,
    replacements: Vec<String>,
}

impl Secrets {
    pub fn new(all: &Replacements) -> Self {
        let build = || AhoCorasick::builder().match_kind(MatchKind::LeftmostLongest).build(all.keys());
        let finder = (!all.is_empty()).then(|| build().expect("secrets are far smaller than 2 GiB"));
        Self { finder, replacements: all.values().cloned().collect() }
    }

    /// The length of the longest secret, or `None` if there is no secret.
    pub fn longest(&self) -> Option<usize> {
        self.finder.as_ref().map(AhoCorasick::max_pattern_len)
    }

    pub fn are_in(&self, bytes: &[u8]) -> bool {
        self.finder.as_ref().is_some_and(|finder| finder.is_match(bytes))
    }

    pub fn mask<'b>(&self, bytes: &'b [u8]) -> Cow<'b, [u8]> {
        let finder = self.finder.as_ref().filter(|finder| finder.is_match(bytes));
        finder.map_or(bytes.into(), |finder| finder.replace_all_bytes(bytes, &self.replacements).into())
    }

    pub fn mask_text<'t>(&self, text: &'t str) -> Cow<'t, str> {
        let finder = self.finder.as_ref().filter(|finder| finder.is_match(text));
        finder.map_or(text.into(), |finder| finder.replace_all(text, &self.replacements).into())
    }

    /// Masks the strings of a JSON value. Its keys, its numbers and the names of its variants stay, so it can still be read.
    pub fn mask_json<'t>(&self, json: &'t str) -> Cow<'t, str> {
        let Some(mut value) = self.are_in(json.as_bytes()).then(|| json.parse::<Json>().ok()).flatten()
        else {
            return json.into();
        };
        let mut open = vec![&mut value];
        while let Some(value) = open.pop() {
            match value {
                Json::Array(items) => open.extend(items),
                Json::Object(fields) => open.extend(fields.values_mut()),
                Json::String(text) if !is_name_or_number(text) => *text = self.mask_text(text).into_owned(),
                _ => {}
            }
        }
        (value.to_string() + &json[json.trim_end().len()..]).into()
    }
}

/// Whether a string may be the name of a variant or of a check, or a value that equals a number.
fn is_name_or_number(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_lowercase() || b"-_".contains(&byte)) || text.parse::<i64>().is_ok()
}

/// Reads the secrets of this process, which its parent has written to its standard input as JSON.
pub fn receive() -> io::Result<()> {
    let replacements = serde_json::from_reader(io::stdin().lock())?;
    OF_PROCESS.get_or_init(|| Secrets::new(&replacements));
    Ok(())
}

/// The secrets that this process has received. A process that runs no cluster has none.
pub fn of_process() -> &'static Secrets {
    static NONE: Secrets = Secrets { finder: None, replacements: Vec::new() };
    OF_PROCESS.get().unwrap_or(&NONE)
}

/// Masks the secrets of this process in a text.
pub fn mask(text: &str) -> Cow<'_, str> {
    of_process().mask_text(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn secrets(all: &[(&str, &str)]) -> Secrets {
        Secrets::new(&all.iter().map(|(text, name)| (text.to_string(), name.to_string())).collect())
    }

    #[test]
    fn the_longest_secret_wins_and_a_replacement_is_not_searched() {
        let secrets = secrets(&[("token-1", "<short>"), ("token-12", "<long token-1>")]);
        assert_eq!(secrets.mask_text("token-12token-1 é token-2"), "<long token-1><short> é token-2");
    }

    #[test]
    fn a_record_stays_readable_whatever_its_secrets_are() {
        let secrets = secrets(&[("follower", "<a>"), ("123456", "<b>")]);
        let record = r#"{"follower":[11234567,"123456"],"role":"follower","text":"as follower, PIN 123456"}"#;
        let masked = record.replace("as follower, PIN 123456", "as <a>, PIN <b>");
        assert_eq!(secrets.mask_json(&format!("{record}\n")), masked + "\n");
    }
}
