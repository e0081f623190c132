//! Values as JSON has them.

use std::borrow::Cow;
use std::fmt::Formatter;

use serde::Deserialize;
use serde::de::{self, MapAccess, SeqAccess, Visitor};

use crate::history::Value;

/// Distinguishes `"value":null` (nil) from no `value` at all, which `Option` alone does not.
pub(super) fn present<'de, D: de::Deserializer<'de>, T: Deserialize<'de>>(
    from: D,
) -> Result<Option<T>, D::Error> {
    T::deserialize(from).map(Some)
}

/// The name of a process or a key.
pub(super) enum JsonName<'a> {
    Number(i64),
    Text(Cow<'a, str>),
}

impl<'de: 'a, 'a> Deserialize<'de> for JsonName<'a> {
    fn deserialize<D: de::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_any(NameVisitor)
    }
}

struct NameVisitor;

impl<'de> Visitor<'de> for NameVisitor {
    type Value = JsonName<'de>;

    fn expecting(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        f.write_str("a string or an integer")
    }

    fn visit_i64<E: de::Error>(self, n: i64) -> Result<JsonName<'de>, E> {
        Ok(JsonName::Number(n))
    }

    fn visit_u64<E: de::Error>(self, n: u64) -> Result<JsonName<'de>, E> {
        i64::try_from(n)
            .map(JsonName::Number)
            .map_err(|_| E::invalid_value(de::Unexpected::Unsigned(n), &self))
    }

    fn visit_borrowed_str<E: de::Error>(self, text: &'de str) -> Result<JsonName<'de>, E> {
        Ok(JsonName::Text(Cow::Borrowed(text)))
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<JsonName<'de>, E> {
        Ok(JsonName::Text(Cow::Owned(text.to_owned())))
    }
}

/// A value in JSON. For a CAS that found a value, [`CasFound`] handles `true`.
#[derive(Clone)]
pub(super) struct JsonScalar(pub(super) Value);

/// The value that a CAS found.
pub(super) enum CasFound {
    Reported(JsonScalar),
    Unreported,
}

impl<'de> Deserialize<'de> for JsonScalar {
    fn deserialize<D: de::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_any(ValueVisitor).map(JsonScalar)
    }
}

impl<'de> Deserialize<'de> for CasFound {
    fn deserialize<D: de::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_any(CasFoundVisitor)
    }
}

struct ValueVisitor;

impl<'de> Visitor<'de> for ValueVisitor {
    type Value = Value;

    fn expecting(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        f.write_str("null, true, false, a 64-bit integer, a string, or a list or an object of these")
    }

    fn visit_unit<E: de::Error>(self) -> Result<Value, E> {
        Ok(Value::Nil)
    }

    fn visit_bool<E: de::Error>(self, value: bool) -> Result<Value, E> {
        Ok(Value::boolean(value))
    }

    fn visit_i64<E: de::Error>(self, n: i64) -> Result<Value, E> {
        Ok(Value::Int(n))
    }

    fn visit_u64<E: de::Error>(self, n: u64) -> Result<Value, E> {
        i64::try_from(n).map(Value::Int).map_err(|_| E::invalid_value(de::Unexpected::Unsigned(n), &self))
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Value, E> {
        Ok(Value::Text(text.into()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let mut list = Vec::new();
        while let Some(item) = items.next_element::<JsonScalar>()? {
            list.push(item.0);
        }
        Ok(Value::List(list))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Value, A::Error> {
        let mut entries = Vec::new();
        while let Some((name, value)) = fields.next_entry::<String, JsonScalar>()? {
            entries.push((Value::Text(name.into()), value.0));
        }
        Ok(match entries.as_slice() {
            [(Value::Text(name), value)] => tagged(name, value).unwrap_or_else(|| Value::map(entries)),
            _ => Value::map(entries),
        })
    }
}

/// JSON has no notation for a word, a set, or a map whose keys are not texts. Each is written as an object with one field.
pub(super) const WORD: &str = "$word";
pub(super) const SET: &str = "$set";
pub(super) const MAP: &str = "$map";

/// The value that an object with the single field `$word`, `$set` or `$map` stands for.
fn tagged(name: &str, value: &Value) -> Option<Value> {
    match (name, value) {
        (WORD, Value::Text(word)) => Some(Value::Word(word.clone())),
        (SET, Value::List(items)) => Some(Value::set(items.clone())),
        (MAP, Value::List(entries)) => {
            let entry = |entry: &Value| match entry {
                Value::List(pair) if pair.len() == 2 => Some((pair[0].clone(), pair[1].clone())),
                _ => None,
            };
            entries.iter().map(entry).collect::<Option<_>>().map(Value::map)
        }
        _ => None,
    }
}

struct CasFoundVisitor;

impl<'de> Visitor<'de> for CasFoundVisitor {
    type Value = CasFound;

    fn expecting(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        f.write_str("true, or the value that was found")
    }

    fn visit_bool<E: de::Error>(self, flag: bool) -> Result<CasFound, E> {
        Ok(if flag { CasFound::Unreported } else { CasFound::Reported(JsonScalar(Value::boolean(false))) })
    }

    fn visit_unit<E: de::Error>(self) -> Result<CasFound, E> {
        ValueVisitor.visit_unit().map(JsonScalar).map(CasFound::Reported)
    }

    fn visit_i64<E: de::Error>(self, n: i64) -> Result<CasFound, E> {
        ValueVisitor.visit_i64(n).map(JsonScalar).map(CasFound::Reported)
    }

    fn visit_u64<E: de::Error>(self, n: u64) -> Result<CasFound, E> {
        ValueVisitor.visit_u64(n).map(JsonScalar).map(CasFound::Reported)
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<CasFound, E> {
        ValueVisitor.visit_str(text).map(JsonScalar).map(CasFound::Reported)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, items: A) -> Result<CasFound, A::Error> {
        ValueVisitor.visit_seq(items).map(JsonScalar).map(CasFound::Reported)
    }
    fn visit_map<A: MapAccess<'de>>(self, fields: A) -> Result<CasFound, A::Error> {
        ValueVisitor.visit_map(fields).map(JsonScalar).map(CasFound::Reported)
    }
}
