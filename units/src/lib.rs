//! Durations and sizes as people write them: `1h30m`, `2GiB`.
//!
//! Suites, rules of the bundled store and the command line all read them here, so that what works in one place works in every
//! other. A value is one or more numbers, each followed by its unit; spaces between them do not matter. Invariant: no text
//! makes a function panic, and what [`duration_text`] and [`bytes_text`] write is read back as the same value. Deliberately
//! absent: bounds, which differ from place to place, and units of the calendar.

#![forbid(unsafe_code)]

mod parts;

use parts::PartsError;

/// Why a text is not a duration or a size.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnitError {
    /// The mistake, in one sentence without a full stop.
    pub why: String,
    /// The likely intention, if that is clear.
    pub meant: Option<String>,
}

impl UnitError {
    /// An error without a suggestion.
    pub fn because(why: impl Into<String>) -> Self {
        Self { why: why.into(), meant: None }
    }

    /// Adds what was probably meant.
    #[must_use]
    pub fn meant(mut self, meant: impl Into<String>) -> Self {
        self.meant = Some(meant.into());
        self
    }
}

impl std::fmt::Display for UnitError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.why)?;
        match &self.meant {
            Some(meant) => write!(f, "; did you mean `{meant}`?"),
            None => Ok(()),
        }
    }
}

impl std::error::Error for UnitError {}

const MILLISECOND_NS: u64 = 1_000_000;

/// The units of time in nanoseconds, the smallest first.
const TIME: [(&str, u64); 6] = [
    ("ns", 1),
    ("us", 1_000),
    ("ms", 1_000_000),
    ("s", 1_000_000_000),
    ("m", 60_000_000_000),
    ("h", 3_600_000_000_000),
];

/// Other names of units of time, for suggestions only.
const TIME_ALIASES: [(&str, &str); 17] = [
    ("nanos", "ns"),
    ("micros", "us"),
    ("µs", "us"),
    ("μs", "us"),
    ("millis", "ms"),
    ("msec", "ms"),
    ("msecs", "ms"),
    ("sec", "s"),
    ("secs", "s"),
    ("second", "s"),
    ("seconds", "s"),
    ("min", "m"),
    ("mins", "m"),
    ("minute", "m"),
    ("minutes", "m"),
    ("hour", "h"),
    ("hours", "h"),
];

/// The units of size in bytes: the binary ones, the smallest first, then the decimal ones.
const SIZE: [(&str, u64); 7] = [
    ("B", 1),
    ("KiB", 1 << 10),
    ("MiB", 1 << 20),
    ("GiB", 1 << 30),
    ("kB", 1_000),
    ("MB", 1_000_000),
    ("GB", 1_000_000_000),
];

/// How many of [`SIZE`] are binary.
const BINARY: usize = 4;

/// A duration such as `250ms`, `1.5s` or `1h30m` in nanoseconds. One of more than 584 years has [`u64::MAX`].
pub fn duration(text: &str) -> Result<u64, UnitError> {
    parts::sum(text, &TIME).map_err(|error| match error {
        PartsError::NoUnit => UnitError::because("a duration needs a unit: ns, us, ms, s, m or h")
            .meant(format!("{}s", text.trim())),
        PartsError::Unit(unit) => {
            let why = format!("`{unit}` is not a unit of time; there are ns, us, ms, s, m or h");
            UnitError { why, meant: with_unit(text, unit, time_unit(unit), |meant| duration(meant).is_ok()) }
        }
        PartsError::Form => UnitError::because("expected a duration such as `250ms`, `2s` or `1m30s`"),
    })
}

/// A size such as `64MiB`, `1.5GiB` or `2GB` in bytes. One of more than 16 EiB has [`u64::MAX`].
pub fn bytes(text: &str) -> Result<u64, UnitError> {
    let why = "expected a number of bytes with its unit: B, KiB, MiB or GiB";
    parts::sum(text, &SIZE).map_err(|error| match error {
        PartsError::Unit(unit) => UnitError {
            why: why.to_owned(),
            meant: with_unit(text, unit, size_unit(unit), |meant| bytes(meant).is_ok()),
        },
        // A bare number does not say which unit was meant.
        PartsError::NoUnit | PartsError::Form => UnitError::because(why),
    })
}

/// Nanoseconds as one writes them: `1m30s`, `1.6s`, `250ms`.
pub fn duration_text(mut ns: u64) -> String {
    if ns == 0 {
        return "0s".to_owned();
    }
    let mut text = String::new();
    for (unit, factor) in TIME.iter().rev() {
        let milliseconds = ns / MILLISECOND_NS;
        if *unit == "s" && ns > *factor && ns.is_multiple_of(MILLISECOND_NS) {
            return format!("{text}{}s", milliseconds as f64 / 1e3);
        }
        if ns >= *factor {
            text.push_str(&format!("{}{unit}", ns / factor));
            ns %= factor;
        }
    }
    text
}

/// Bytes as one writes them, in the largest unit that leaves no rest: `64MiB`, `1536KiB`.
pub fn bytes_text(bytes: u64) -> String {
    let whole = SIZE[..BINARY].iter().rev().find(|(_, factor)| bytes.is_multiple_of(*factor) && bytes > 0);
    let (unit, factor) = whole.unwrap_or(&SIZE[0]);
    format!("{}{unit}", bytes / factor)
}

/// The unit that another spelling probably means.
fn time_unit(unit: &str) -> Option<&'static str> {
    let lower = unit.to_lowercase();
    let known = TIME.iter().map(|(name, _)| *name).find(|name| *name == lower);
    known.or_else(|| TIME_ALIASES.iter().find(|(alias, _)| *alias == lower).map(|(_, name)| *name))
}

/// `mib`, `mb`, `M`: memory is counted in binary units.
fn size_unit(unit: &str) -> Option<&'static str> {
    let lower = unit.to_lowercase();
    let alike = |name: &&str| {
        let name = name.to_lowercase();
        lower == name || lower == name.replace('i', "") || lower == name[..1]
    };
    SIZE[..BINARY].iter().map(|(name, _)| *name).find(alike)
}

/// The text with the right unit in the place of the wrong one, if that makes it right.
fn with_unit(
    text: &str,
    wrong: &str,
    right: Option<&str>,
    is_right: impl Fn(&str) -> bool,
) -> Option<String> {
    let meant: String = text.replacen(wrong, right?, 1).split_whitespace().collect();
    is_right(&meant).then_some(meant)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: u64 = 1_000_000;
    const S: u64 = 1000 * MS;

    #[test]
    fn durations() {
        for (text, ns) in [
            ("0s", 0),
            ("7ns", 7),
            ("3us", 3000),
            ("250ms", 250 * MS),
            ("2s", 2 * S),
            ("1.5s", 1500 * MS),
            (".5s", 500 * MS),
            ("0.1s", 100 * MS),
            ("1m30s", 90 * S),
            ("1h30m", 5400 * S),
            ("1h 30m", 5400 * S),
            (" 50 ms ", 50 * MS),
            ("99999999999999999999999999999999999999999h", u64::MAX),
        ] {
            assert_eq!(duration(text), Ok(ns), "{text}");
        }
    }

    #[test]
    fn sizes() {
        for (text, size) in [
            ("17B", 17),
            ("64MiB", 64 << 20),
            ("64 MiB", 64 << 20),
            ("1.5GiB", 3 << 29),
            ("2GB", 2_000_000_000),
            ("512kB", 512_000),
            ("18446744073709551615GiB", u64::MAX),
        ] {
            assert_eq!(bytes(text), Ok(size), "{text}");
        }
    }

    #[test]
    fn what_is_written_is_read_back() {
        for value in [0, 1, 999, 1024, 1536, MS, 90 * S, 3600 * S, 3_723_004_005_006, 1 << 30, u64::MAX] {
            assert_eq!(duration(&duration_text(value)), Ok(value), "{}", duration_text(value));
            assert_eq!(bytes(&bytes_text(value)), Ok(value), "{}", bytes_text(value));
        }
        assert_eq!(
            (bytes_text(64 << 20), bytes_text(1536 << 10)),
            ("64MiB".to_owned(), "1536KiB".to_owned())
        );
    }

    #[test]
    fn milliseconds_after_seconds_are_a_decimal_fraction() {
        assert_eq!(
            [1600, 2020, 90_000, 61_500].map(|ms| duration_text(ms * MS)),
            ["1.6s", "2.02s", "1m30s", "1m1.5s"]
        );
        assert!((0..=61_000).all(|ms| duration(&duration_text(ms * MS)) == Ok(ms * MS)));
    }

    #[test]
    fn wrong_durations_say_what_was_meant() {
        for (text, meant) in [
            ("5", Some("5s")),
            ("0.5", Some("0.5s")),
            ("5sec", Some("5s")),
            ("2 minutes", Some("2m")),
            ("1h 30 Min", Some("1h30m")),
            ("100MS", Some("100ms")),
            ("10µs", Some("10us")),
            ("", None),
            ("s", None),
            ("-5s", None),
            ("5d", None),
            ("1..2s", None),
            ("5s5", None),
            ("1e3s", None),
            ("五秒", None),
        ] {
            assert_eq!(duration(text).expect_err(text).meant.as_deref(), meant, "{text}");
        }
    }

    #[test]
    fn wrong_sizes_say_what_was_meant() {
        for (text, meant) in [
            ("64mib", Some("64MiB")),
            ("64 mb", Some("64MiB")),
            ("64M", Some("64MiB")),
            ("2g", Some("2GiB")),
            ("64", None),
            ("-1B", None),
            ("", None),
            ("B", None),
            ("many", None),
            ("64 megabytes", None),
        ] {
            assert_eq!(bytes(text).expect_err(text).meant.as_deref(), meant, "{text}");
        }
        assert_eq!(
            bytes("2g").expect_err("no unit").to_string(),
            "expected a number of bytes with its unit: B, KiB, MiB or GiB; did you mean `2GiB`?"
        );
    }
}
