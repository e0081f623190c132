//! Texts that live as long as the process.
//!
//! Built-in stores are constants, so the names and lists of a store are `'static`. A store that is described in a file gets
//! its names and lists from here. Invariant: equal ones are kept once, because a hunt builds its store again for every episode.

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
    static LISTS: Lists<&str> = Lists::new();
    LISTS.keep(items.into_iter().map(text).collect())
}

/// The lists of one type that live for the rest of the process. A process has only a few different ones.
pub(crate) struct Lists<T: 'static>(Mutex<Vec<&'static [T]>>);

impl<T: PartialEq> Lists<T> {
    pub(crate) const fn new() -> Self {
        Self(Mutex::new(Vec::new()))
    }

    pub(crate) fn keep(&self, list: Vec<T>) -> &'static [T] {
        let mut lists = self.0.lock();
        if let Some(kept) = lists.iter().find(|kept| **kept == list) {
            return kept;
        }
        let kept: &'static [T] = list.leak();
        lists.push(kept);
        kept
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_texts_are_kept_once() {
        let first = text(&String::from("zookeeper"));
        assert_eq!(first, "zookeeper");
        assert!(std::ptr::eq(first, texts(["zoo", "zookeeper"])[1]));
        assert!(std::ptr::eq(texts(["zoo", "keeper"]), texts(["zoo", "keeper"])));
    }
}
