//! Whether two fingerprints belong to the same build of a store.
//!
//! A fingerprint is `NAMED-CODE`: a checksum of what the store file names, and one of the code that the nodes load. Earlier releases
//! wrote only `NAMED`. Invariant: nobody else compares fingerprints as text.

/// The second part of a fingerprint if the store did not start, or the host does not show what it loads.
const UNKNOWN_CODE: &str = "unknown";

/// What two fingerprints say about the stores that they were taken from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StoreMatch {
    Same,
    Different,
    /// The fingerprints cannot be compared, so they justify neither the claim of a fix nor the reuse of a
    /// result.
    Unknown,
}

impl StoreMatch {
    /// Compares two results of [`crate::Runner::fingerprint`], of this release or an earlier one. It reads no file.
    pub fn of(one: &str, other: &str) -> Self {
        let ((named, code), (other_named, other_code)) = (parts(one), parts(other));
        match (code, other_code) {
            _ if named != other_named => Self::Different,
            // Results of an earlier release keep the meaning that they had.
            (None, None) => Self::Same,
            (None | Some(UNKNOWN_CODE), _) | (_, None | Some(UNKNOWN_CODE)) => Self::Unknown,
            _ if code == other_code => Self::Same,
            _ => Self::Different,
        }
    }
}

/// The text of a fingerprint.
pub(crate) fn fingerprint(named: u32, code: Option<u32>) -> String {
    match code {
        Some(code) => format!("{named:08x}-{code:08x}"),
        None => format!("{named:08x}-{UNKNOWN_CODE}"),
    }
}

fn parts(fingerprint: &str) -> (&str, Option<&str>) {
    let fingerprint = fingerprint.trim();
    fingerprint.split_once('-').map_or((fingerprint, None), |(named, code)| (named, Some(code)))
}

#[cfg(test)]
mod tests {
    use super::StoreMatch::{Different, Same, Unknown};
    use super::*;

    #[test]
    fn a_new_algorithm_never_makes_a_store_look_changed() {
        let (old, new, unseen) = ("0000000a", &fingerprint(10, Some(1)), &fingerprint(10, None));
        for (one, other, expected) in [
            (old, old, Same),
            (old, "0000000b", Different),
            (old, new, Unknown),
            (old, &fingerprint(11, Some(1)), Different),
            (new, new, Same),
            (new, &fingerprint(10, Some(2)), Different),
            (new, &fingerprint(11, Some(1)), Different),
            (new, unseen, Unknown),
            (unseen, unseen, Unknown),
            (unseen, &fingerprint(11, None), Different),
        ] {
            assert_eq!(
                (StoreMatch::of(one, other), StoreMatch::of(other, one)),
                (expected, expected),
                "{one} {other}"
            );
        }
    }
}
