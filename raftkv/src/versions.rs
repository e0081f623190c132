//! Which release this is, and what a node says about data of a newer one.
//!
//! Invariant: everything that a node stores or sends begins with the number of its format, at a place that never moves. So a
//! node can refuse a newer format with a sentence that helps, and never mistakes it for damage. Numbers only rise:
//!
//! | what | number | where it stands |
//! |---|---|---|
//! | the data directory as a whole | `datadir::FORMAT` | `format` in `identity.json` |
//! | a segment of the log | `wal::record::FORMAT` | the second number of its first record |
//! | a snapshot file | `snapshot::format::FORMAT` | the first number of its first block |
//! | the image of a state that is kept | `store::image::VERSION` | its fourth byte |
//! | the messages between nodes | `peers::codec::PROTOCOL` | the first number of a connection |
//!
//! A change that an older release cannot read raises the number of its part, and the number of the directory too. An older
//! release then refuses the directory before it touches anything.
//! Left out on purpose: the migrations. Each reader knows the older formats of its own part.

use std::fmt;

pub const RELEASE: &str = env!("CARGO_PKG_VERSION");

/// Something that only a newer release can read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Newer {
    /// The kind of data: "the log", "its data directory".
    pub what: &'static str,
    /// The number of the format that was found.
    pub found: u32,
    /// The highest format that this release reads.
    pub known: u32,
    /// The release that wrote the data, if that is known.
    pub release: Option<String>,
}

impl fmt::Display for Newer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { what, found, known, release } = self;
        let (by, with) = match release {
            Some(release) => {
                (format!("raftcheck {release}"), format!("raftcheck {release} or a later release"))
            }
            None => ("a newer release".to_owned(), "the release that ran here last".to_owned()),
        };
        write!(
            f,
            "{by} has written {what} in format {found}, and this release, {RELEASE}, reads up to format {known}. Nothing was \
             changed: start the node with {with}"
        )
    }
}

/// Whether release `one` is later than `other`. A text that is not a version counts as earlier than any
/// version.
pub fn is_later(one: &str, other: &str) -> bool {
    fn numbers(release: &str) -> Option<[u64; 3]> {
        let release = release.split(['-', '+']).next()?;
        let mut numbers = release.split('.').map(|number| number.parse().ok());
        Some([numbers.next()??, numbers.next()??, numbers.next()??])
    }
    numbers(one) > numbers(other)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn releases_are_compared_by_their_numbers() {
        assert!(
            is_later("0.10.0", "0.9.1") && is_later("1.0.0", "0.99.99") && is_later("0.2.0-dev", "0.1.9")
        );
        assert!(!is_later("0.1.0", "0.1.0") && !is_later("0.1.0", "0.2.0") && !is_later("new", "0.1.0"));
        assert!(is_later("0.1.0", "?"), "a damaged one is replaced");
    }
}
