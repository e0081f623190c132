//! Numbers with their units, added up.

/// Why a text has no value.
pub(crate) enum PartsError<'t> {
    /// The text is a number alone.
    NoUnit,
    /// This is none of the units.
    Unit(&'t str),
    /// The text does not consist of numbers with units.
    Form,
}

/// How many digits after a point count: more than any unit can be divided into.
const FRACTION_DIGITS: usize = 15;

/// The sum of all parts in the smallest unit, rounded, and at most [`u64::MAX`].
pub(crate) fn sum<'t>(text: &'t str, units: &[(&str, u64)]) -> Result<u64, PartsError<'t>> {
    let mut rest = text.trim();
    if rest.is_empty() {
        return Err(PartsError::Form);
    }
    let mut total: u128 = 0;
    while !rest.is_empty() {
        let digits = rest.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(rest.len());
        let (number, tail) = rest.split_at(digits);
        let number = Number::read(number).ok_or(PartsError::Form)?;
        let tail = tail.trim_start();
        let letters =
            tail.find(|c: char| c.is_ascii_digit() || c == '.' || c.is_whitespace()).unwrap_or(tail.len());
        let (unit, tail) = tail.split_at(letters);
        if unit.is_empty() {
            let alone = digits == text.trim().len();
            return Err(if alone { PartsError::NoUnit } else { PartsError::Form });
        }
        let Some((_, factor)) = units.iter().find(|(name, _)| *name == unit) else {
            return Err(PartsError::Unit(unit));
        };
        total = total.saturating_add(number.times(*factor));
        rest = tail.trim_start();
    }
    Ok(u64::try_from(total).unwrap_or(u64::MAX))
}

/// A number without a sign.
struct Number {
    whole: u128,
    /// The digits after the point, in units of 10^-[`FRACTION_DIGITS`].
    fraction: u128,
}

impl Number {
    /// `15`, `1.5`, `.5`
    fn read(text: &str) -> Option<Self> {
        let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
        if whole.len() + fraction.len() == 0 || fraction.contains('.') {
            return None;
        }
        let digit =
            |number: u128, digit: u8| number.saturating_mul(10).saturating_add(u128::from(digit - b'0'));
        let fraction = fraction.bytes().chain(std::iter::repeat(b'0')).take(FRACTION_DIGITS);
        Some(Self { whole: whole.bytes().fold(0, digit), fraction: fraction.fold(0, digit) })
    }

    fn times(&self, factor: u64) -> u128 {
        const ONE: u128 = 10_u128.pow(FRACTION_DIGITS as u32);
        let fraction = (self.fraction * u128::from(factor) + ONE / 2) / ONE;
        self.whole.saturating_mul(u128::from(factor)).saturating_add(fraction)
    }
}
