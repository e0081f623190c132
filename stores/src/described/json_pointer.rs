//! Finds the part of a JSON answer that a pointer of a store file names.

use std::borrow::Cow;
use std::fmt;

use serde::Deserializer as _;
use serde::de::{IgnoredAny, MapAccess, Visitor};
use serde_json::Value as Json;

/// Follows a pointer of RFC 6901. In a list, `-1` is the last item, and `*` gives what the rest of the pointer finds in each item.
pub(super) fn point(json: &Json, pointer: &str) -> Option<Json> {
    if let Some(part) = json.pointer(pointer) {
        return Some(part.clone());
    }
    let (first, rest) = split_first(pointer)?;
    match (first, json) {
        ("/*", Json::Array(items)) => items.iter().map(|item| point(item, rest)).collect(),
        ("/-1", Json::Array(items)) => point(items.last()?, rest),
        _ if rest.is_empty() => None,
        _ => point(json.pointer(first)?, rest),
    }
}

/// Follows a pointer in unparsed JSON, as [`point`] does. In an object, only the field that the pointer
/// enters is built: a status such as Go's `/debug/vars` has thousands of numbers, and is read many times a
/// second.
pub(super) fn point_in_text(text: &str, pointer: &str) -> Option<Json> {
    let field = split_first(pointer).and_then(|(first, rest)| Some((first.strip_prefix('/')?, rest)));
    let Some((name, rest)) = field.filter(|_| text.trim_start().starts_with('{')) else {
        return point(&serde_json::from_str(text).ok()?, pointer);
    };
    let mut reader = serde_json::Deserializer::from_str(text);
    let value = reader.deserialize_map(Field(&name.replace("~1", "/").replace("~0", "~"))).ok()?;
    reader.end().ok()?;
    point(&value?, rest)
}

fn split_first(pointer: &str) -> Option<(&str, &str)> {
    Some(pointer.split_at(pointer.get(1..)?.find('/').map_or(pointer.len(), |at| at + 1)))
}

/// Reads the field of this name from an object, and skips the others.
struct Field<'a>(&'a str);

impl<'de> Visitor<'de> for Field<'_> {
    type Value = Option<Json>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<Self::Value, A::Error> {
        let mut found = None;
        while let Some(name) = fields.next_key::<Cow<'_, str>>()? {
            if name == self.0 {
                found = Some(fields.next_value()?);
            } else {
                fields.next_value::<IgnoredAny>()?;
            }
        }
        Ok(found)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_gives_what_its_whole_tree_gives() {
        let texts = [
            r#" {"a": 1, "a/b": {"~": [{"c": 2}, {"c": 3}]}, "": {"": 4}, "\u0061": {"x": null}}"#,
            r#"[{"c": 2}, {"c": 3}]"#,
            r#"{"a": 1} more"#,
            r#"{"a": 1, "cut"#,
        ];
        for text in texts {
            for pointer in [
                "",
                "/",
                "//",
                "/a",
                "/a/x",
                "/a/y",
                "/a~1b/~0/*/c",
                "/a~1b/~0/-1",
                "/*/c",
                "/1/c",
                "a",
                "é/a",
            ] {
                let of_tree = serde_json::from_str(text).ok().and_then(|tree| point(&tree, pointer));
                assert_eq!(point_in_text(text, pointer), of_tree, "{pointer} in {text}");
            }
        }
        assert_eq!(point_in_text(texts[0], "/a~1b/~0/*/c"), Some(serde_json::json!([2, 3])));
    }
}
