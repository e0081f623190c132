//! Small changes of the tree of a suite.

use crate::diagnostics::{Diagnostics, SourceSpan};
use crate::fields::items;
use crate::tree::{self, MapEntry, Quoting, YamlNode, YamlScalar, YamlValue};

/// A value that no file has, at a place that the file has.
pub(super) fn text(text: &str, place: &SourceSpan) -> YamlNode {
    let scalar = YamlScalar { text: text.to_owned(), style: Quoting::Plain };
    YamlNode { place: place.clone(), value: YamlValue::Scalar(scalar) }
}

/// The tree of a text that raftcheck has written, at a place that the file has.
pub(super) fn parsed(text: &str, place: &SourceSpan) -> Option<YamlNode> {
    let mut node = tree::parse(text, &mut Diagnostics::default())?;
    node.move_to(place);
    Some(node)
}

pub(super) fn scalar_at<'n>(map: &'n YamlNode, key: &str) -> Option<&'n str> {
    if let YamlValue::Scalar(scalar) = &map.entry(key)?.value.value { Some(&scalar.text) } else { None }
}

/// The value of a key, or the items of its list. There are none if the map lacks the key.
pub(super) fn words<'n>(map: &'n YamlNode, key: &str) -> impl Iterator<Item = &'n str> + use<'n> {
    let text = |node: &'n YamlNode| {
        if let YamlValue::Scalar(word) = &node.value { Some(word.text.as_str()) } else { None }
    };
    map.entry(key).map_or(&[][..], |entry| items(&entry.value)).iter().filter_map(text)
}

/// The value at the end of a path of keys.
pub(super) fn entry_mut<'n>(map: &'n mut YamlNode, path: &[&str]) -> Option<&'n mut YamlNode> {
    let Some((key, rest)) = path.split_first() else { return Some(map) };
    let YamlValue::Map(entries) = &mut map.value else { return None };
    entry_mut(&mut entries.iter_mut().find(|entry| entry.key == *key)?.value, rest)
}

pub(super) fn remove(map: &mut YamlNode, key: &str) -> Option<YamlNode> {
    let YamlValue::Map(entries) = &mut map.value else { return None };
    let at = entries.iter().position(|entry| entry.key == key)?;
    Some(entries.remove(at).value)
}

pub(super) fn push(map: &mut YamlNode, entry: MapEntry) {
    if let YamlValue::Map(entries) = &mut map.value {
        entries.push(entry);
    }
}

/// Replaces the value of a key, which then stands last.
pub(super) fn set(map: &mut YamlNode, key: &str, value: &str, place: &SourceSpan) {
    remove(map, key);
    push(map, MapEntry { key: key.to_owned(), key_place: place.clone(), value: text(value, place) });
}

/// Adds the entries of `defaults` that a map lacks.
pub(super) fn fill_in(map: &mut YamlNode, defaults: &YamlNode) {
    for entry in defaults.entries() {
        if map.entry(&entry.key).is_none() {
            push(map, entry.clone());
        }
    }
}

/// Visits the entries of each map below a node, the outer maps first.
pub(super) fn for_each_map(node: &mut YamlNode, visit: &mut impl FnMut(&mut Vec<MapEntry>)) {
    match &mut node.value {
        YamlValue::List(items) => items.iter_mut().for_each(|item| for_each_map(item, visit)),
        YamlValue::Map(entries) => {
            visit(entries);
            entries.iter_mut().for_each(|entry| for_each_map(&mut entry.value, visit));
        }
        YamlValue::Scalar(_) | YamlValue::Null => {}
    }
}
