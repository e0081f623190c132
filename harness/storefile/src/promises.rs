//! `consistency` and `isolation`: what the reads and the transactions of a store promise, as a word or as the placeholder of a setting.
//!
//! Invariant: whichever value a suite chooses for that setting, it is the word of a promise.

use checker::transactions::Isolation;
use stores::described::{Description, StoreSetting};
use stores::facts::Consistency;
use stores::isolation::Level;
use util::suggest;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::scalar;
use yaml::tree::{MapEntry, YamlValue};
use yaml::words::word;

/// Reads a value that passes `is_valid`, or the placeholder of a setting whose values all do. Messages name the `words`.
pub(crate) fn word_or_setting(
    entry: &MapEntry,
    words: &[&'static str],
    is_valid: &dyn Fn(&str) -> bool,
    settings: &[StoreSetting],
    out: &mut Diagnostics,
) -> Option<String> {
    let expected = suggest::one_of(words);
    let written = &scalar(&entry.value, &expected, out)?.text;
    let Some(name) = written.strip_prefix('{').and_then(|rest| rest.strip_suffix('}')) else {
        let is_known = is_valid(written) || word(&entry.value, written, words, &entry.key, out).is_some();
        return is_known.then(|| written.clone());
    };
    let setting = settings.iter().find(|setting| setting.name == name);
    if !setting.is_some_and(|setting| !setting.is_open && setting.values.iter().all(|value| is_valid(value)))
    {
        let message = format!("`{}` needs a setting `{name}` whose values are all {expected}", entry.key);
        let help = format!("write `settings: {{ {name}: [{}] }}`", words[..words.len().min(4)].join(", "));
        out.push(Diagnostic::new(entry.value.place.clone(), message).help(help));
    }
    Some(written.clone())
}

/// Reads `consistency`. The settings and `converges` are in `store` already.
pub(crate) fn consistency(entry: &MapEntry, store: &mut Description, out: &mut Diagnostics) {
    if store.converges_ns.is_some() {
        let message =
            "this store is eventually consistent, so its reads may be stale, but `consistency` forbids that";
        let help = "remove `consistency` or `converges`. If only the replicas lag and the reads do not, state that time as `catch-up`";
        out.push(Diagnostic::new(entry.key_place.clone(), message).help(help));
    }
    let is_promise = |word: &str| Consistency::named(word).is_some();
    store.consistency =
        word_or_setting(entry, &Consistency::ALL.map(Consistency::word), &is_promise, &store.settings, out);
}

/// Reads `isolation`. The settings and the client are in `store` already.
pub(crate) fn isolation(entry: &MapEntry, store: &mut Description, out: &mut Diagnostics) {
    let YamlValue::Map(levels) = &entry.value.value else {
        let is_promise = |word: &str| Isolation::named(word).is_some();
        store.isolation = word_or_setting(entry, &Isolation::WORDS, &is_promise, &store.settings, out);
        let promised = store.isolation.as_deref().unwrap_or_default();
        let setting = store.settings.iter().find(|setting| promised == format!("{{{}}}", setting.name));
        let may_be_adya = promised == ADYA
            || setting.is_some_and(|setting| setting.values.iter().any(|value| value == ADYA));
        if store.client.sql.is_some() && may_be_adya {
            warn_of_repeatable_read(entry, out);
        }
        return;
    };
    if store.client.sql.is_none() {
        let help = "name one level, as in `isolation: serializable`";
        out.push(Diagnostic::new(entry.key_place.clone(), "only a SQL client asks for levels").help(help));
    }
    for of_level in levels {
        let Some(level) = Level::named(&of_level.key) else {
            let help = format!("the keys are {}", suggest::one_of(&Level::ALL.map(Level::word)));
            let message = format!("`{}` is no isolation level of SQL", of_level.key);
            out.push(Diagnostic::new(of_level.key_place.clone(), message).help(help));
            continue;
        };
        let written = scalar(&of_level.value, "an isolation level", out);
        let promise = written
            .and_then(|written| word(&of_level.value, &written.text, &Isolation::WORDS, &of_level.key, out));
        if promise == Some(ADYA) {
            warn_of_repeatable_read(of_level, out);
        }
        store.isolation_by_level.extend(promise.map(|promise| (level, promise.to_owned())));
    }
}

/// The name of Adya's PL-2.99, which is far stronger than the level of that name in most databases.
const ADYA: &str = "repeatable-read";

fn warn_of_repeatable_read(entry: &MapEntry, out: &mut Diagnostics) {
    let message = "the promise `repeatable-read` forbids write skew, which the REPEATABLE READ of PostgreSQL and MySQL allows";
    let help = "remove it, and the promise follows from `level` of `client`. Or promise `snapshot-isolation`";
    out.warn(Diagnostic::new(entry.value.place.clone(), message).help(help));
}
