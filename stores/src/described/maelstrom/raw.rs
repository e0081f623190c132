//! JSON as the program wrote it.
//!
//! Invariant: no number is rounded. A parsed `serde_json::Value` changes some floats and all integers beyond 64 bits, so messages
//! and stored values stay text, and are only cut into their parts.

use std::collections::BTreeMap;

use serde::de::IgnoredAny;
use vocabulary::Value;

/// Deeper parts of a value are compared as text, so that no value exhausts the stack.
const DEPTH_MAX: usize = 32;

/// The fields of an object, each as the text of its value.
#[derive(Debug, Default)]
pub(super) struct Object<'t>(pub(super) BTreeMap<String, &'t str>);

impl<'t> Object<'t> {
    /// `None` if the text is anything but one object.
    pub(super) fn parse(text: &'t str) -> Option<Self> {
        let fields = separated(text, '{', '}', |rest| {
            let name = serde_json::from_str(take_value(rest)?).ok()?;
            *rest = rest.trim_start().strip_prefix(':')?;
            Some((name, take_value(rest)?))
        });
        fields.map(|fields| Self(fields.into_iter().collect()))
    }

    /// The JSON of a field. An absent field is `null`.
    pub(super) fn json(&self, name: &str) -> &'t str {
        self.0.get(name).copied().unwrap_or("null")
    }

    /// A field that holds a string.
    pub(super) fn text(&self, name: &str) -> Option<String> {
        serde_json::from_str(self.json(name)).ok()
    }

    /// A field that holds an object.
    pub(super) fn object(&self, name: &str) -> Option<Object<'t>> {
        Self::parse(self.json(name))
    }
}

/// The value of valid JSON. Two values are equal if Maelstrom calls them equal: `1`, `1.0` and `"1"` differ, and the order of fields
/// does not count.
pub(super) fn exact(json: &str) -> Value {
    exact_within(json, DEPTH_MAX)
}

fn exact_within(json: &str, depth: usize) -> Value {
    let inner = |part: &str| exact_within(part, depth - 1);
    let value = match json.as_bytes().first() {
        Some(b'n') => Some(Value::Nil),
        Some(b'"') => serde_json::from_str::<String>(json).ok().map(|text| Value::Text(text.into())),
        Some(b'[') if depth > 0 => separated(json, '[', ']', take_value)
            .map(|items| Value::List(items.into_iter().map(inner).collect())),
        Some(b'{') if depth > 0 => Object::parse(json).map(|object| {
            let field = |(name, part): (String, &str)| (Value::Text(name.into()), inner(part));
            Value::map(object.0.into_iter().map(field).collect())
        }),
        _ if json.contains(['.', 'e', 'E']) => {
            json.parse::<f64>().ok().map(|number| Value::Word(format!("{number:?}").into()))
        }
        _ => json.parse().ok().map(Value::Int),
    };
    value.unwrap_or_else(|| Value::Word(json.into()))
}

/// The parts between two brackets, which commas separate.
fn separated<'t, T>(
    text: &'t str,
    open: char,
    close: char,
    take: impl Fn(&mut &'t str) -> Option<T>,
) -> Option<Vec<T>> {
    let mut rest = text.trim().strip_prefix(open)?.strip_suffix(close)?.trim();
    let mut parts = Vec::new();
    while !rest.is_empty() {
        if !parts.is_empty() {
            rest = rest.trim_start().strip_prefix(',')?;
        }
        parts.push(take(&mut rest)?);
    }
    Some(parts)
}

/// Cuts the first value off a text.
fn take_value<'t>(rest: &mut &'t str) -> Option<&'t str> {
    let mut values = serde_json::Deserializer::from_str(rest).into_iter::<IgnoredAny>();
    values.next()?.ok()?;
    let value;
    (value, *rest) = rest.split_at(values.byte_offset());
    Some(value.trim_start())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_keep_their_text() {
        let object =
            Object::parse(r#" { "a" : 0.10000000000000001 ,"b":[1e999, "}"], "c":{"d":"é"} } "#).unwrap();
        assert_eq!(
            [object.json("a"), object.json("b"), object.json("z")],
            ["0.10000000000000001", r#"[1e999, "}"]"#, "null"]
        );
        assert_eq!(object.object("c").unwrap().text("d").unwrap(), "é");
        for broken in
            ["", "[]", "{", r#"{"a":1,}"#, r#"{"a":1}{"b":2}"#, r#"{"a" 1}"#, "{1:2}", r#"{"a":NaN}"#]
        {
            assert!(Object::parse(broken).is_none(), "{broken}");
        }
    }

    #[test]
    fn values_are_equal_as_in_maelstrom() {
        assert_eq!(exact(r#"{"a":[1.50, true],"b":"\u0041"}"#), exact(r#"{ "b":"A", "a":[15e-1,true] }"#));
        let different = [
            "1",
            "1.0",
            r#""1""#,
            "[1]",
            "true",
            r#""true""#,
            "null",
            "340282366920938463463374607431768211455",
            "340282366920938463463374607431768211454",
            "0.3",
            "0.30000000000000004",
        ];
        assert_eq!(
            different.map(exact).iter().collect::<std::collections::BTreeSet<_>>().len(),
            different.len()
        );
        let deep = |core: &str| format!("{}{core}{}", "[".repeat(5000), "]".repeat(5000));
        assert_ne!(exact(&deep("1")), exact(&deep("2")));
    }
}
