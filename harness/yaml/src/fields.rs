//! The keys of one map, taken one by one; what nobody takes is an error.
//!
//! Invariant: a key that is read is also in the list of what is allowed, because both are the same call. Deliberately
//! absent: values of any type; see `forms.rs`.

use util::suggest;

use super::diagnostics::{Diagnostic, Diagnostics, ExpectedKind, SourceSpan};
use super::tree::{MapEntry, YamlNode, YamlScalar, YamlValue};

/// The entries of one map while it is read.
pub struct Fields<'n> {
    entries: &'n [MapEntry],
    /// The thing that the map describes: "the suite", "`partition`".
    owner: String,
    /// Where to point when a key is missing.
    place: SourceSpan,
    allowed: Vec<&'n str>,
}

impl<'n> Fields<'n> {
    /// The map at a node; another kind of node is reported and read as an empty map by the caller's choice.
    pub fn new(node: &'n YamlNode, owner: impl Into<String>, out: &mut Diagnostics) -> Option<Self> {
        let owner = owner.into();
        match &node.value {
            YamlValue::Map(entries) => {
                Some(Self { entries, owner, place: node.place.clone(), allowed: Vec::new() })
            }
            _ => {
                let message = format!("{owner} is a map of keys and values, not {}", node.kind());
                out.push(Diagnostic::new(node.place.clone(), message).label("expected `key: value` pairs"));
                None
            }
        }
    }

    /// Fields of a map that was left out, so that every default applies.
    pub fn none(owner: impl Into<String>, place: SourceSpan) -> Self {
        Self { entries: &[], owner: owner.into(), place, allowed: Vec::new() }
    }

    /// The thing that the map describes.
    pub fn owner(&self) -> &str {
        &self.owner
    }

    /// Points at another place when a key is missing.
    pub fn at(mut self, place: SourceSpan) -> Self {
        self.place = place;
        self
    }

    /// Where the map begins.
    pub fn place(&self) -> &SourceSpan {
        &self.place
    }

    /// Whether the map has this key.
    pub fn has(&self, name: &str) -> bool {
        self.peek(name).is_some()
    }

    /// The entry of this key, without allowing the key.
    pub fn peek(&self, name: &str) -> Option<&'n MapEntry> {
        self.entries.iter().find(|entry| entry.key == name)
    }

    /// The entry of this key, where there is one.
    pub fn take(&mut self, name: &'n str) -> Option<&'n MapEntry> {
        self.allowed.push(name);
        self.peek(name)
    }

    /// The entry of this key, which must be there.
    pub fn require(
        &mut self,
        name: &'static str,
        example: &str,
        out: &mut Diagnostics,
    ) -> Option<&'n MapEntry> {
        let found = self.take(name);
        if found.is_none() {
            // A misspelt key is reported once, as such, and not a second time as missing.
            let misspelt = |entry: &&MapEntry| {
                suggest::alike(&entry.key, &[name]).is_some() || (entry.key == "steps" && name == "do")
            };
            if !self.entries.iter().any(|entry| misspelt(&entry)) {
                let message = format!("{} has no `{name}`", self.owner);
                out.push(
                    Diagnostic::new(self.place.clone(), message)
                        .expected(ExpectedKind::OtherMap)
                        .help(format!("add for example `{example}`")),
                );
            }
        }
        found
    }

    /// Reports every key that nobody took.
    pub fn finish(self, out: &mut Diagnostics) {
        for entry in self.entries.iter().filter(|entry| !self.allowed.contains(&entry.key.as_str())) {
            let message = format!("{} has no key `{}`", self.owner, entry.key);
            let given: Vec<&str> = self.entries.iter().map(|entry| entry.key.as_str()).collect();
            let free: Vec<&str> = self.allowed.iter().copied().filter(|name| !given.contains(name)).collect();
            let label = suggest::did_you_mean(&entry.key, &free).unwrap_or_else(|| "unknown key".to_owned());
            let help = match self.allowed.as_slice() {
                [] => format!("{} takes no keys", self.owner),
                allowed => format!("allowed here: {}", suggest::one_of(allowed)),
            };
            out.push(Diagnostic::new(entry.key_place.clone(), message).label(label).help(help));
        }
    }
}

/// The scalar at a node; anything else is reported.
pub fn scalar<'n>(node: &'n YamlNode, expected: &str, out: &mut Diagnostics) -> Option<&'n YamlScalar> {
    match &node.value {
        YamlValue::Scalar(scalar) => Some(scalar),
        _ => {
            let message = format!("expected {expected}, not {}", node.kind());
            out.push(Diagnostic::new(node.place.clone(), message).expected(ExpectedKind::Scalar));
            None
        }
    }
}

/// The items of a list; a single value stands for a list of itself.
pub fn items(node: &YamlNode) -> &[YamlNode] {
    match &node.value {
        YamlValue::List(items) => items,
        _ => std::slice::from_ref(node),
    }
}
