//! Texts with a unit: durations, rates, ratios, counts, ranges, bounds.
//!
//! Invariant: pure functions from text to a value or to a sentence that says what is wrong and, where it is clear, what
//! was meant; none panics or rounds silently. Deliberately absent: positions, which the caller adds, and the units of a
//! calendar.

use serde::{Deserialize, Serialize};
pub use units::UnitError;

type Read<T> = Result<T, UnitError>;

/// The longest duration: 1000 days. Sums of some of them still fit into 64 bits.
const DURATION_MAX_NS: u64 = 1000 * 24 * 3600 * 1_000_000_000;

/// `250ms`, `1.5s`, `1m30s` in nanoseconds.
pub fn duration(text: &str) -> Read<u64> {
    match units::duration(text)? {
        0..=DURATION_MAX_NS => units::duration(text),
        _ => Err(UnitError::because("longer than 1000 days")),
    }
}

/// `2s..8s`, or a duration alone.
pub fn duration_range(text: &str) -> Read<(u64, u64)> {
    let Some((low, high)) = text.split_once("..") else {
        return duration(text).map(|both| (both, both));
    };
    let low = low.trim();
    let high = high.trim();
    if low.is_empty() || high.is_empty() {
        return Err(UnitError::because("a range has two ends: `2s..8s`"));
    }
    let read = (duration(low), duration(high));
    let (low_ns, high_ns) = match read {
        (Ok(low), Ok(high)) => (low, high),
        (low_read, high_read) => {
            let repaired = |text: &str, read: &Read<u64>| match read {
                Ok(_) => Some(text.to_owned()),
                Err(error) => error.meant.clone(),
            };
            // In `2..8s` the unit of the high end was meant for both.
            let shared = high.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
            let low_meant = match low.parse::<f64>() {
                Ok(_) if high_read.is_ok() => Some(format!("{low}{shared}")),
                _ => repaired(low, &low_read),
            };
            let meant = low_meant.zip(repaired(high, &high_read)).map(|(low, high)| format!("{low}..{high}"));
            let why = low_read.err().or(high_read.err()).map_or_else(String::new, |error| error.why);
            return Err(UnitError { why, meant });
        }
    };
    if low_ns > high_ns {
        return Err(UnitError::because("the low end lies above the high end").meant(format!("{high}..{low}")));
    }
    Ok((low_ns, high_ns))
}

/// `64MiB`.
pub fn bytes(text: &str) -> Read<u64> {
    match units::bytes(text)? {
        u64::MAX => Err(UnitError::because("larger than any memory")),
        bytes => Ok(bytes),
    }
}

/// A number of bytes within bounds, with a unit or without.
pub fn size(text: &str, min: u64, max: u64) -> Read<u64> {
    let bytes =
        if text.bytes().all(|b| b.is_ascii_digit()) { count(text, min, max)? } else { units::bytes(text)? };
    if (min..=max).contains(&bytes) {
        return Ok(bytes);
    }
    Err(UnitError::because(format!(
        "expected a size from {} to {}",
        units::bytes_text(min),
        units::bytes_text(max)
    )))
}

/// The whole numbers within bounds, as a noun phrase.
pub fn whole_number(min: u64, max: u64) -> String {
    match max {
        u64::MAX => format!("a whole number from {min}"),
        _ => format!("a whole number from {min} to {max}"),
    }
}

/// A whole number within bounds.
pub fn count(text: &str, min: u64, max: u64) -> Read<u64> {
    let expected = format!("expected {}", whole_number(min, max));
    let compact = text.replace(['_', ',', ' '], "");
    match text.parse::<u64>() {
        Ok(number) if (min..=max).contains(&number) && !text.starts_with('+') => Ok(number),
        Ok(_) => Err(UnitError::because(expected)),
        Err(_) if compact.parse::<u64>().is_ok_and(|number| (min..=max).contains(&number)) => {
            Err(UnitError::because(expected).meant(compact))
        }
        Err(_) => Err(UnitError::because(expected)),
    }
}

/// The time units of a rate, each with its length in seconds.
const PER: [(&str, f64); 3] = [("s", 1.0), ("m", 60.0), ("h", 3600.0)];

/// `400/s` per second.
pub fn rate(text: &str) -> Read<f64> {
    let expected = || UnitError::because("expected operations per time such as `400/s`");
    let Some((number, unit)) = text.split_once('/') else {
        return Err(match text.parse::<f64>() {
            Ok(number) if number.is_finite() && number > 0.0 => expected().meant(format!("{text}/s")),
            _ => expected(),
        });
    };
    let Some((_, seconds)) = PER.iter().find(|(name, _)| *name == unit) else {
        let error = UnitError::because(format!("a rate is per s, m or h, not per `{unit}`"));
        // "400/sec"
        let meant = units::duration(&format!("1{unit}")).err().and_then(|error| error.meant);
        return Err(match meant.as_deref().and_then(|meant| meant.strip_prefix('1')) {
            Some(unit) if number.parse::<f64>().is_ok() => error.meant(format!("{number}/{unit}")),
            _ => error,
        });
    };
    match number.parse::<f64>() {
        Ok(number) if number.is_finite() && number > 0.0 && number <= 1e9 => Ok(number / seconds),
        Ok(_) => Err(UnitError::because("a rate lies above 0 and below 1000000000")),
        Err(_) => Err(expected()),
    }
}

/// `0.25` or `25%`.
pub fn ratio(text: &str) -> Read<f64> {
    let (number, scale) = text.strip_suffix('%').map_or((text, 1.0), |number| (number.trim_end(), 100.0));
    match number.parse::<f64>() {
        Ok(number) if number.is_finite() && (0.0..=scale).contains(&number) => Ok(number / scale),
        Ok(number) if scale == 1.0 && (1.0..=100.0).contains(&number) => {
            Err(UnitError::because("a ratio lies between 0 and 1, or is a percentage")
                .meant(format!("{text}%")))
        }
        Ok(_) => Err(UnitError::because("a ratio lies between 0 and 1, or between 0% and 100%")),
        Err(_) => Err(UnitError::because("expected a ratio such as `0.25` or `25%`")),
    }
}

/// How a measured number compares with a bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BoundComparison {
    /// `>=`
    #[serde(rename = ">=")]
    AtLeast,
    /// `>`
    #[serde(rename = ">")]
    Above,
    /// `<=`
    #[serde(rename = "<=")]
    AtMost,
    /// `<`
    #[serde(rename = "<")]
    Below,
    /// `==`
    #[serde(rename = "==")]
    Exactly,
}

impl BoundComparison {
    /// Whether a measured number passes.
    pub fn holds(self, measured: f64, bound: f64) -> bool {
        match self {
            BoundComparison::AtLeast => measured >= bound,
            BoundComparison::Above => measured > bound,
            BoundComparison::AtMost => measured <= bound,
            BoundComparison::Below => measured < bound,
            BoundComparison::Exactly => measured == bound,
        }
    }
}

/// `count>=5000` as its three parts.
pub fn bound(text: &str) -> Read<(&str, BoundComparison, &str)> {
    // Two characters before one, so that `>=` is not read as `>`.
    const SIGNS: [(&str, BoundComparison); 5] = [
        (">=", BoundComparison::AtLeast),
        ("<=", BoundComparison::AtMost),
        ("==", BoundComparison::Exactly),
        (">", BoundComparison::Above),
        ("<", BoundComparison::Below),
    ];
    let position = text.find(['<', '>', '=']).unwrap_or(text.len());
    let (aggregate, rest) = text.split_at(position);
    for (sign, comparison) in SIGNS {
        if let Some(value) = rest.strip_prefix(sign) {
            return Ok((aggregate.trim(), comparison, value.trim()));
        }
    }
    let error = UnitError::because("expected a bound such as `count>=5000` or `max<8s`");
    Err(match rest.strip_prefix('=') {
        Some(value) => error.meant(format!("{}=={}", aggregate.trim(), value.trim())),
        None => error,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const S: u64 = 1_000_000_000;

    #[test]
    fn durations_end_after_1000_days() {
        assert_eq!(duration("24000h"), Ok(24000 * 3600 * S));
        for text in ["24000h1ns", "99999999h", "99999999999999999999999999h"] {
            assert_eq!(duration(text).expect_err(text).why, "longer than 1000 days", "{text}");
        }
    }

    #[test]
    fn ranges() {
        assert_eq!(duration_range("2s..8s"), Ok((2 * S, 8 * S)));
        assert_eq!(duration_range("250ms .. 1s"), Ok((S / 4, S)));
        assert_eq!(duration_range("3s"), Ok((3 * S, 3 * S)));
        for (text, meant) in [
            ("2..8s", Some("2s..8s")),
            ("8s..2s", Some("2s..8s")),
            ("2..8", Some("2s..8s")),
            ("2s..", None),
            ("..", None),
            ("a..b", None),
        ] {
            assert_eq!(duration_range(text).expect_err(text).meant.as_deref(), meant, "{text}");
        }
    }

    #[test]
    fn rates_ratios_and_counts() {
        assert_eq!(rate("400/s"), Ok(400.0));
        assert_eq!(rate("30/m"), Ok(0.5));
        assert_eq!(rate("400").unwrap_err().meant.as_deref(), Some("400/s"));
        assert_eq!(rate("400/sec").unwrap_err().meant.as_deref(), Some("400/s"));
        for text in ["0/s", "-1/s", "inf/s", "nan/s", "/s", "400/", "400/ms", "1e99/s"] {
            assert!(rate(text).is_err(), "{text}");
        }
        assert_eq!(ratio("0.25"), Ok(0.25));
        assert_eq!(ratio("25%"), Ok(0.25));
        assert_eq!(ratio("25").unwrap_err().meant.as_deref(), Some("25%"));
        for text in ["1.1", "101%", "-0.1", "nan", "inf", "", "%"] {
            assert!(ratio(text).is_err(), "{text}");
        }
        assert_eq!(count("5", 1, 9), Ok(5));
        assert_eq!(count("5_000", 1, 9000).unwrap_err().meant.as_deref(), Some("5000"));
        for text in ["0", "10", "-1", "+5", "5.0", "five", "", "99999999999999999999999"] {
            assert!(count(text, 1, 9).is_err(), "{text}");
        }
    }

    #[test]
    fn a_size_has_a_unit_or_counts_bytes() {
        assert_eq!((size("512", 1, 16 << 20), size("16MiB", 1, 16 << 20)), (Ok(512), Ok(16 << 20)));
        assert_eq!(size("17MiB", 1, 16 << 20).unwrap_err().why, "expected a size from 1B to 16MiB");
        assert_eq!(size("2g", 1, 4 << 30).unwrap_err().meant.as_deref(), Some("2GiB"));
        for text in ["", "0", "0B", "-1", "99999999999GiB", "many"] {
            assert!(size(text, 1, 16 << 20).is_err(), "{text}");
        }
        assert!(bytes("99999999999GiB").is_err());
    }

    #[test]
    fn bounds() {
        assert_eq!(bound("count>=5000"), Ok(("count", BoundComparison::AtLeast, "5000")));
        assert_eq!(bound("max < 8s"), Ok(("max", BoundComparison::Below, "8s")));
        assert_eq!(bound("count=5").unwrap_err().meant.as_deref(), Some("count==5"));
        assert!(bound("5000").is_err());
    }
}
