//! Whether two fingerprints belong to the same build of a store.
//!
//! A fingerprint is `NAMED-CODE`: a checksum of what the store file names, and one of the code that the nodes load. Earlier releases
//! wrote only `NAMED`. If settings refer to variables, a digest of their values follows as `-VARIABLES`.
//! Invariant: nobody else compares fingerprints as text.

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
        let ([named, code, variables], [other_named, other_code, other_variables]) =
            (parts(one), parts(other));
        // In 0.5.0, the values of variables went into the first part.
        let is_named_comparable = variables.is_some() == other_variables.is_some();
        match (code, other_code) {
            _ if named != other_named && is_named_comparable => Self::Different,
            // Results of an earlier release keep the meaning that they had.
            (None, None) => Self::Same,
            (None | Some(UNKNOWN_CODE), _) | (_, None | Some(UNKNOWN_CODE)) => Self::Unknown,
            _ if code != other_code => Self::Different,
            // Other values make another configuration of the same build, which says nothing about this one.
            _ if variables != other_variables => Self::Unknown,
            _ => Self::Same,
        }
    }

    /// Whether the settings of two stores are known to have had different values from the environment.
    pub fn has_other_variables(one: &str, other: &str) -> bool {
        parts(one)[2].zip(parts(other)[2]).is_some_and(|(one, other)| one != other)
    }
}

/// The text of a fingerprint.
pub(crate) fn fingerprint(named: u32, code: Option<u32>, variables: Option<u32>) -> String {
    let code = code.map_or_else(|| UNKNOWN_CODE.to_owned(), |code| format!("{code:08x}"));
    let variables = variables.map(|digest| format!("-{digest:08x}")).unwrap_or_default();
    format!("{named:08x}-{code}{variables}")
}

fn parts(fingerprint: &str) -> [Option<&str>; 3] {
    let mut parts = fingerprint.trim().split('-');
    std::array::from_fn(|_| parts.next())
}

#[cfg(test)]
mod tests {
    use super::StoreMatch::{Different, Same, Unknown};
    use super::*;

    #[test]
    fn a_new_algorithm_never_makes_a_store_look_changed() {
        let fingerprint = |named, code| fingerprint(named, code, None);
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

    #[test]
    fn another_value_of_a_variable_is_neither_the_same_store_nor_a_changed_one() {
        let one = fingerprint(10, Some(1), Some(7));
        for (other, expected) in [
            (fingerprint(10, Some(1), Some(7)), Same),
            (fingerprint(10, Some(1), Some(8)), Unknown),
            (fingerprint(11, Some(1), Some(7)), Different),
            (fingerprint(11, Some(1), None), Unknown),
            (fingerprint(11, Some(2), None), Different),
        ] {
            assert_eq!(StoreMatch::of(&one, &other), expected, "{other}");
        }
    }
}
