//! How a key of the store file is declared. [`keys!`] gives its name, its form, its default and its description once, beside the
//! code that reads it. The JSON schema and the reference are made from the same declarations.
//!
//! The form decides how the value is read. `forms.rs` has one `read` for each form.

use std::rc::Rc;

use serde_json::Value;
use yaml::diagnostics::Diagnostics;
use yaml::fields::Fields;
use yaml::tree::MapEntry;

/// Declares the keys of one map as constants, and a function that lists them. The comment of a key is its text in the reference.
macro_rules! keys {
    (
        $(#[$about:meta])* $list_visibility:vis fn $list:ident;
        $($(#[doc = $meaning:literal])+ $visibility:vis const $name:ident: $type:ty = $key:expr;)+
    ) => {
        $($visibility const $name: $type = $key;)+

        $(#[$about])*
        $list_visibility fn $list() -> Vec<$crate::key::KeyDoc> {
            vec![$($name.doc(concat!($($meaning),+))),+]
        }
    };
}
pub(crate) use keys;

/// A kind of value, such as a duration or one of some words.
pub(crate) trait Form: 'static {
    /// The JSON schema of such a value.
    fn shape(&self) -> Value;

    /// The default, if it follows from the form.
    fn default(&self) -> Option<&'static str> {
        None
    }
}

pub(crate) struct Key<F> {
    pub(crate) name: &'static str,
    pub(crate) form: F,
    /// The default, as a store file would write it.
    pub(crate) default: Option<&'static str>,
}

pub(crate) const fn key<F: Form>(name: &'static str, form: F) -> Key<F> {
    Key { name, form, default: None }
}

impl<F: Form> Key<F> {
    /// The entry of this key. The call also makes the key a known one in this map.
    pub(crate) fn take<'n>(&self, fields: &mut Fields<'n>) -> Option<&'n MapEntry> {
        fields.take(self.name)
    }

    /// Like [`Self::take`], but reports a missing key with an example.
    pub(crate) fn require<'n>(
        &self,
        fields: &mut Fields<'n>,
        example: &str,
        out: &mut Diagnostics,
    ) -> Option<&'n MapEntry> {
        fields.require(self.name, example, out)
    }

    pub(crate) fn is_in(&self, fields: &Fields<'_>) -> bool {
        fields.has(self.name)
    }

    pub(crate) fn doc(self, meaning: &str) -> KeyDoc {
        let Self { name, form, default } = self;
        let default = default.or(form.default());
        KeyDoc { name, shape: Rc::new(move || form.shape()), meaning: meaning.trim().to_owned(), default }
    }
}

/// What the schema and the reference say about a key.
#[derive(Clone)]
pub(crate) struct KeyDoc {
    pub(crate) name: &'static str,
    /// Making a schema is slow, and the readers of roles and repairs ask only for names.
    shape: Rc<dyn Fn() -> Value>,
    pub(crate) meaning: String,
    pub(crate) default: Option<&'static str>,
}

impl KeyDoc {
    /// For a key that comes from a table, such as a function of the client.
    pub(crate) fn new(name: &'static str, shape: Value, meaning: impl Into<String>) -> Self {
        Self { name, shape: Rc::new(move || shape.clone()), meaning: meaning.into(), default: None }
    }

    pub(crate) fn shape(&self) -> Value {
        (self.shape)()
    }

    /// The meaning and the default, in sentences.
    pub(crate) fn description(&self) -> String {
        match self.default {
            Some(default) => format!("{} The default is `{default}`.", self.meaning),
            None => self.meaning.clone(),
        }
    }
}
