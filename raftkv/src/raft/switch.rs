//! The types of the values that a rule can have, and how they are read and written as text.
//!
//! Invariant: `parse(&text()) == Some(self)` for every value. Nothing here knows what a rule means.

use std::fmt::Debug;

/// A type whose values can be written in a suite file.
pub trait RuleValue: Sized + Clone + Debug + PartialEq {
    /// The allowed values, for messages and the reference page.
    fn values() -> Vec<&'static str>;
    fn parse(text: &str) -> Option<Self>;
    fn text(&self) -> String;
}

/// Defines the enum of a rule's values. Plain words come first. Variants that hold a value follow after `or`,
/// each with the prefix of its text form and an example.
macro_rules! switch {
    ($(#[$doc:meta])* $name:ident { $( $(#[$vdoc:meta])* $variant:ident = $text:literal, )* }
     $( or { $( $(#[$hdoc:meta])* $held:ident($inner:ty) = $prefix:literal $example:literal, )* } )?) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $name {
            $( $(#[$vdoc])* $variant, )*
            $( $( $(#[$hdoc])* $held($inner), )* )?
        }

        impl RuleValue for $name {
            fn values() -> Vec<&'static str> {
                vec![ $( $text, )* $( $( concat!($prefix, $example), )* )? ]
            }
            fn parse(text: &str) -> Option<Self> {
                match text {
                    $( $text => return Some(Self::$variant), )*
                    _ => {}
                }
                $( $(
                    if let Some(held) = text.strip_prefix($prefix).and_then(<$inner as RuleValue>::parse) {
                        return Some(Self::$held(held));
                    }
                )* )?
                None
            }
            fn text(&self) -> String {
                match self {
                    $( Self::$variant => $text.to_owned(), )*
                    $( $( Self::$held(held) => format!(concat!($prefix, "{}"), held.text()), )* )?
                }
            }
        }
    };
}
pub(crate) use switch;

impl RuleValue for bool {
    fn values() -> Vec<&'static str> {
        vec!["true", "false"]
    }
    fn parse(text: &str) -> Option<Self> {
        text.parse().ok()
    }
    fn text(&self) -> String {
        self.to_string()
    }
}

switch! {
    /// A mechanism that is there or not.
    Toggle {
        On = "on",
        Off = "off",
    }
}

/// A number of something, at least 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Count(pub usize);

impl RuleValue for Count {
    fn values() -> Vec<&'static str> {
        vec!["a number >= 1"]
    }
    fn parse(text: &str) -> Option<Self> {
        text.parse().ok().filter(|&count| count >= 1).map(Self)
    }
    fn text(&self) -> String {
        self.0.to_string()
    }
}

/// A duration of at least one millisecond.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Millis(pub u64);

/// Durations above an hour are taken for a mistake in the unit.
const MILLIS_MAX: u64 = 3_600_000;

impl RuleValue for Millis {
    fn values() -> Vec<&'static str> {
        vec!["a duration such as 50ms, at most 1 h"]
    }
    fn parse(text: &str) -> Option<Self> {
        const MS: u64 = 1_000_000;
        let millis = match text.trim().parse::<u64>() {
            // Without a unit it counts milliseconds.
            Ok(millis) => millis,
            Err(_) => units::duration(text).ok().filter(|ns| ns % MS == 0)? / MS,
        };
        (1..=MILLIS_MAX).contains(&millis).then_some(Self(millis))
    }
    fn text(&self) -> String {
        format!("{}ms", self.0)
    }
}

/// A range of durations, both ends included.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MillisRange {
    pub min: u64,
    pub max: u64,
}

impl RuleValue for MillisRange {
    fn values() -> Vec<&'static str> {
        vec!["a range such as 150ms..300ms"]
    }
    fn parse(text: &str) -> Option<Self> {
        let (min, max) =
            text.split_once("..").or_else(|| text.split_once('-')).or_else(|| text.split_once('–'))?;
        let min = Millis::parse(min.trim())?.0;
        let max = Millis::parse(max.trim())?.0;
        (min <= max).then_some(Self { min, max })
    }
    fn text(&self) -> String {
        format!("{}ms..{}ms", self.min, self.max)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_have_units_and_bounds() {
        assert_eq!(Millis::parse("50"), Some(Millis(50)));
        assert_eq!(Millis::parse("50ms"), Some(Millis(50)));
        assert_eq!(Millis::parse("2s"), Some(Millis(2000)));
        assert_eq!(Millis::parse("1m 30s"), Some(Millis(90_000)));
        assert_eq!(Millis::parse("1h"), Some(Millis(3_600_000)));
        for bad in ["0", "-1", "ms", "5 years", "61m", "1.5ms", "500us", "99999999s", "18446744073709551615s"]
        {
            assert_eq!(Millis::parse(bad), None, "{bad}");
        }
        assert_eq!(MillisRange::parse("150-300"), Some(MillisRange { min: 150, max: 300 }));
        assert_eq!(MillisRange::parse("150ms..300ms"), Some(MillisRange { min: 150, max: 300 }));
        assert_eq!(MillisRange::parse("1s..1.5s"), Some(MillisRange { min: 1000, max: 1500 }));
        assert_eq!(MillisRange::parse("300..150"), None);
    }

    #[test]
    fn counts_begin_with_one() {
        assert_eq!(Count::parse("0"), None);
        assert_eq!(Count::parse("1"), Some(Count(1)));
    }
}
