//! Texts that live as long as the process.
//!
//! Built-in stores are constants, so the names and lists of a store are `'static`. A store that is described in a file gets
//! its names from here, and its lists from [`Vec::leak`]. Each description is read once in a process, so this costs no more
//! memory than the description has. Invariant: equal texts are kept once.

use std::collections::BTreeSet;

use parking_lot::Mutex;

static TEXTS: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());

/// A copy of the text that lives for the rest of the process.
pub fn text(text: &str) -> &'static str {
    let mut texts = TEXTS.lock();
    if let Some(kept) = texts.get(text) {
        return kept;
    }
    let kept: &'static str = String::leak(text.to_owned());
    texts.insert(kept);
    kept
}

/// A copy of the list that lives for the rest of the process.
pub fn texts<'t>(items: impl IntoIterator<Item = &'t str>) -> &'static [&'static str] {
    items.into_iter().map(text).collect::<Vec<_>>().leak()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_texts_are_kept_once() {
        let first = text(&String::from("zookeeper"));
        assert_eq!(first, "zookeeper");
        assert!(std::ptr::eq(first, texts(["zoo", "zookeeper"])[1]));
    }
}
