//! `consistency:` what the reads of a store promise, as a word or as the placeholder of a setting.
//!
//! Invariant: whichever value a suite chooses for that setting, it is the word of a promise.

use stores::described::Description;
use stores::facts::Consistency;
use util::suggest;
use yaml::diagnostics::{Diagnostic, Diagnostics};
use yaml::fields::scalar;
use yaml::tree::MapEntry;
use yaml::words::word;

/// Reads the key. The settings and `converges` are in `store` already.
pub(crate) fn read(entry: &MapEntry, store: &mut Description, out: &mut Diagnostics) {
    let words = Consistency::ALL.map(Consistency::word);
    let expected = suggest::one_of(&words);
    let Some(written) = scalar(&entry.value, &expected, out) else { return };
    store.consistency = Some(written.text.clone());
    if store.converges_ns.is_some() {
        let message =
            "this store is eventually consistent, so its reads may be stale, but `consistency` forbids that";
        let help = "remove `consistency` or `converges`. If only the replicas lag and the reads do not, state that time as `catch-up`";
        out.push(Diagnostic::new(entry.key_place.clone(), message).help(help));
    }
    let Some(name) = store.consistency_setting() else {
        word(&entry.value, &written.text, &words, &entry.key, out);
        return;
    };
    let setting = store.settings.iter().find(|setting| setting.name == name);
    let has_only_promises = setting.is_some_and(|setting| {
        !setting.is_open && setting.values.iter().all(|value| Consistency::named(value).is_some())
    });
    if !has_only_promises {
        let message = format!("`consistency` needs a setting `{name}` whose values are all {expected}");
        let help = format!("write `settings: {{ {name}: [{}] }}`", words.join(", "));
        out.push(Diagnostic::new(entry.value.place.clone(), message).help(help));
    }
}
