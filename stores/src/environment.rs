//! The values of the user's environment, and the references that stand for them in all that raftcheck writes.
//!
//! Invariant: a plan holds only the reference `{environment:NAME}`. The value is put in when a store is built from the plan.
//! A value is recognised as it is and as JSON escapes it, and not in another encoding.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::path::Path;
use std::sync::LazyLock;

use memchr::memmem;
use regex::{Captures, Regex};

/// The variables that describe a session. Every machine has its own, and nobody keeps a secret in them.
const OF_THE_SESSION: [&str; 17] = [
    "_",
    "CI",
    "COLORTERM",
    "HOME",
    "HOSTNAME",
    "LANG",
    "LANGUAGE",
    "LOGNAME",
    "NO_COLOR",
    "OLDPWD",
    "PATH",
    "PWD",
    "SHELL",
    "SHLVL",
    "TERM",
    "TMPDIR",
    "USER",
];
/// A shorter value would be found by chance in other texts.
const SECRET_BYTES_MIN: usize = 6;
/// The same limit, for a variable whose name does not say that it is a secret.
const VALUE_BYTES_MIN: usize = 8;
/// A shorter number would be found by chance in a timestamp.
const DIGITS_MIN: usize = 16;

static REFERENCE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\{environment:([A-Za-z0-9_]+)\}").expect("a valid pattern"));
static PRIVATE: LazyLock<Vec<(String, String)>> =
    LazyLock::new(|| variables().filter(|(name, value)| is_private(name, value)).collect());
static SECRETS: LazyLock<Secrets> = LazyLock::new(|| {
    Secrets::new(PRIVATE.iter().flat_map(|(name, value)| Secret::all_in(value, &reference(name))))
});

/// A text that must not be written, and what is written in its place.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Secret {
    text: String,
    replacement: String,
}

impl Secret {
    /// A value, and those of its parts that a program may print alone: its lines, and the password of a URL.
    pub fn all_in(value: &str, replacement: &str) -> Vec<Self> {
        let password =
            || value.split_once("://")?.1.rsplit_once('@')?.0.split_once(':').map(|(_, text)| text);
        let lines = value.lines().map(str::trim).filter(|line| is_distinctive(line));
        let texts = [value].into_iter().chain(password()).filter(|text| can_be_recognised(text)).chain(lines);
        // A history is JSON, and may quote an answer that is JSON too.
        let forms = texts.flat_map(|text| [text.to_owned(), escaped(text), escaped(&escaped(text))]);
        forms.map(|text| Self { text, replacement: replacement.to_owned() }).collect()
    }

    pub fn text(&self) -> &str {
        &self.text
    }
}

/// A text as it stands between the quotes of a JSON string.
fn escaped(text: &str) -> String {
    let quoted = serde_json::Value::from(text).to_string();
    quoted[1..quoted.len() - 1].to_owned()
}

/// Some secrets, the longest first, because one may contain another.
#[derive(Clone, Debug, Default)]
pub struct Secrets(Vec<Secret>);

impl Secrets {
    pub fn new(secrets: impl IntoIterator<Item = Secret>) -> Self {
        let mut secrets = Vec::from_iter(secrets);
        secrets.sort_by_cached_key(|secret| (Reverse(secret.text.len()), secret.clone()));
        secrets.dedup_by(|later, first| later.text == first.text);
        Self(secrets)
    }

    /// The length of the longest secret, or `None` if there is no secret.
    pub fn longest(&self) -> Option<usize> {
        self.0.first().map(|secret| secret.text.len())
    }

    pub fn are_in(&self, bytes: &[u8]) -> bool {
        self.found_in(bytes).next().is_some()
    }

    fn found_in<'s>(&'s self, bytes: &[u8]) -> impl Iterator<Item = &'s Secret> {
        self.0.iter().filter(move |secret| memmem::find(bytes, secret.text.as_bytes()).is_some())
    }

    /// Replaces each secret. A replacement is not searched again.
    pub fn mask<'b>(&self, bytes: &'b [u8]) -> Cow<'b, [u8]> {
        let mut places = Vec::new();
        for secret in self.found_in(bytes) {
            places.extend(memmem::find_iter(bytes, secret.text.as_bytes()).map(|at| (at, secret)));
        }
        if places.is_empty() {
            return Cow::Borrowed(bytes);
        }
        places.sort_by_key(|(at, _)| *at);
        let mut masked = Vec::with_capacity(bytes.len());
        let mut copied = 0;
        for (at, secret) in places {
            if at >= copied {
                masked.extend_from_slice(&bytes[copied..at]);
                masked.extend_from_slice(secret.replacement.as_bytes());
                copied = at + secret.text.len();
            }
        }
        masked.extend_from_slice(&bytes[copied..]);
        Cow::Owned(masked)
    }

    pub fn mask_text<'t>(&self, text: &'t str) -> Cow<'t, str> {
        match self.mask(text.as_bytes()) {
            Cow::Borrowed(_) => Cow::Borrowed(text),
            Cow::Owned(bytes) => Cow::Owned(String::from_utf8_lossy(&bytes).into_owned()),
        }
    }
}

/// The variables of this process, apart from those that describe its session.
pub fn variables() -> impl Iterator<Item = (String, String)> {
    let all = std::env::vars_os();
    let all = all.filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)));
    all.filter(|(name, _)| !OF_THE_SESSION.contains(&name.as_str()) && !name.starts_with("LC_"))
}

/// The private values of this process's environment.
pub fn secrets() -> &'static Secrets {
    &SECRETS
}

/// Replaces the private values in a message or in a line of a log.
pub fn mask(text: &str) -> Cow<'_, str> {
    SECRETS.mask_text(text)
}

/// Replaces the private values in a setting. Unlike [`mask`], this can be undone, by [`expand`].
pub fn refer(text: &str) -> String {
    let whole =
        PRIVATE.iter().map(|(name, value)| Secret { text: value.clone(), replacement: reference(name) });
    let whole = Secrets::new(whole.filter(|secret| REFERENCE.is_match(&secret.replacement)));
    let referring = whole.mask_text(text);
    // A value may be a part of a reference that the text had already.
    if expand(&referring) == expand(text) { referring.into_owned() } else { text.to_owned() }
}

pub fn reference(name: &str) -> String {
    format!("{{environment:{name}}}")
}

/// Puts the value of each variable in the place of its references. A reference to a variable that is not set stays.
pub fn expand(text: &str) -> Cow<'_, str> {
    REFERENCE.replace_all(text, |found: &Captures<'_>| {
        std::env::var(&found[1]).unwrap_or_else(|_| found[0].to_owned())
    })
}

/// The names of the variables that a text refers to.
pub fn referenced(text: &str) -> impl Iterator<Item = &str> {
    REFERENCE.captures_iter(text).filter_map(|found| Some(found.get(1)?.as_str()))
}

/// Whether the value of a variable may be a secret. Paths are not, because a plan needs them.
pub fn is_private(name: &str, value: &str) -> bool {
    (is_distinctive(value) || names_a_secret(name) && can_be_recognised(value)) && !is_path(value)
}

/// Whether a name is like `DB_PASSWORD` or `API_KEY`.
pub fn names_a_secret(name: &str) -> bool {
    name.to_ascii_uppercase().split('_').any(|word| {
        ["SECRET", "TOKEN", "PASS", "CREDENTIAL"].iter().any(|sign| word.contains(sign))
            || word.ends_with("KEY")
            || ["AUTH", "PW", "PWD"].contains(&word)
    })
}

/// Whether a text is unlikely to stand anywhere by chance, unlike a word such as `production`.
pub fn is_distinctive(text: &str) -> bool {
    text.len() >= VALUE_BYTES_MIN
        && can_be_recognised(text)
        && !text.bytes().all(|byte| byte.is_ascii_lowercase())
}

fn can_be_recognised(text: &str) -> bool {
    let is_number = text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    text.trim().len() >= if is_number { DIGITS_MIN } else { SECRET_BYTES_MIN }
}

/// Whether a value is a path, or a search path. A key in base64 may begin with a slash too, but it names no file.
fn is_path(value: &str) -> bool {
    let entries = || value.split(':').filter(|entry| !entry.is_empty()).map(Path::new);
    value.starts_with("./")
        || value.starts_with("../")
        || Path::new(value).exists()
        || entries().all(Path::is_absolute) && entries().any(Path::exists)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_numbers_and_paths_are_not_private() {
        for (name, value) in [
            ("DB_PASSWORD", "secret"),
            ("ANYTHING", "tok-5f3a91"),
            ("ANYTHING", "correct horse"),
            ("KEY", "/9j4AAQSkZJRg=="),
            ("DATABASE", "postgresql://root:pw@db/test"),
            ("CARD", "4111111111111111"),
        ] {
            assert!(is_private(name, value), "{name}={value}");
        }
        for (name, value) in [
            ("NODE_ENV", "production"),
            ("USE_AUTH", "true"),
            ("RUN_ID", "12345678901"),
            ("DB_PASSWORD", "123456"),
            ("SERVER", "10.77.0.1"),
            ("KEY", "/dev/null"),
            ("PYTHONPATH", "/nowhere:/dev:"),
            ("PROGRAM", "./not-built-yet"),
        ] {
            assert!(!is_private(name, value), "{name}={value}");
        }
    }

    #[test]
    fn a_secret_is_masked_whole_and_in_its_parts() {
        let values = [
            ("postgresql://kv:s3same@db/test", "<url>"),
            ("first-line\nsecond-line", "<key>"),
            ("token-1", "<short>"),
            (r#"a"b\c-123"#, "<quoted>"),
            ("token-12", "<long token-1>"),
        ];
        let secrets = Secrets::new(values.iter().flat_map(|(value, name)| Secret::all_in(value, name)));
        for (text, masked) in [
            ("at postgresql://kv:s3same@db/test with s3same", "at <url> with <url>"),
            (r"'first-line\nsecond-line' or first-line second-line", "'<key>' or <key> <key>"),
            ("token-12token-1 é", "<long token-1><short> é"),
            ("token-2", "token-2"),
            (r#"["a\"b\\c-123", "\"a\\\"b\\\\c-123\""]"#, r#"["<quoted>", "\"<quoted>\""]"#),
        ] {
            assert_eq!(secrets.mask_text(text), masked);
        }
    }

    #[test]
    fn a_reference_to_a_variable_that_is_not_set_stays() {
        let text = "{environment:PATH} {environment:RAFTCHECK_NEVER_SET} {environment:} {data}";
        assert_eq!(Vec::from_iter(referenced(text)), ["PATH", "RAFTCHECK_NEVER_SET"]);
        assert_eq!(expand(text), text.replace("{environment:PATH}", &std::env::var("PATH").unwrap()));
    }
}
