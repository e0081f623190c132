//! Durations and sizes of arguments: `1h30m`, `2GiB`. They are written as in suites.

use std::time::Duration;

/// `250ms`, `60s`, `1h30m`.
pub fn duration(text: &str) -> Result<Duration, units::UnitError> {
    units::duration(text).map(Duration::from_nanos)
}

/// `512MiB`, `1GiB`, `2GB`.
pub(super) fn bytes(text: &str) -> Result<usize, units::UnitError> {
    units::bytes(text).map(|bytes| usize::try_from(bytes).unwrap_or(usize::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_needs_its_unit() {
        assert_eq!(duration("60s"), Ok(Duration::from_secs(60)));
        assert_eq!(duration("1h30m"), Ok(Duration::from_secs(5400)));
        assert_eq!(bytes("1GiB"), Ok(1 << 30));
        assert_eq!(bytes("2GB"), Ok(2_000_000_000));
        for wrong in ["", "60", "s", "-1s", "1e999s", "NaNs", "5 parsecs"] {
            assert!(duration(wrong).is_err(), "{wrong}");
            assert!(bytes(wrong).is_err(), "{wrong}");
        }
    }
}
