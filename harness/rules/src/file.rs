//! `raft.yaml` as a tree. The program carries that file, and the tests read all of it, so a mistake in it is a panic.

use std::sync::LazyLock;

use yaml::diagnostics::Diagnostics;
use yaml::fields::items;
use yaml::tree::{self, YamlNode, YamlValue};

/// One of the sections `lacks`, `common`, `habits`, `procedures` and `rules`.
pub(crate) fn section(name: &str) -> &'static YamlNode {
    static ROOT: LazyLock<YamlNode> =
        LazyLock::new(|| tree::parse(crate::TEXT, &mut Diagnostics::default()).expect("raft.yaml is YAML"));
    &ROOT.entry(name).expect("raft.yaml has each section").value
}

pub(crate) fn rule(name: &str) -> Option<&'static YamlNode> {
    Some(&section("rules").entry(name)?.value)
}

/// The value of a key, or the items of its list. There are none if the map lacks the key.
pub(crate) fn words<'n>(map: &'n YamlNode, key: &str) -> impl Iterator<Item = &'n str> + use<'n> {
    let text = |node: &'n YamlNode| {
        if let YamlValue::Scalar(word) = &node.value { Some(word.text.as_str()) } else { None }
    };
    map.entry(key).map_or(&[][..], |entry| items(&entry.value)).iter().filter_map(text)
}
