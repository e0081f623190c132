//! How a key of a file is declared. [`keys!`] gives its name, its form, its default and its description once, beside the code that
//! reads it. The JSON schemas and the reference of store files are made from the same declarations.
//!
//! The form decides how the value is read. `forms.rs` has the forms that suites and store files share.

use std::rc::Rc;

use serde_json::Value;

use crate::diagnostics::Diagnostics;
use crate::fields::Fields;
use crate::tree::{MapEntry, Quoting, YamlNode, YamlScalar, YamlValue};

/// Declares the keys of one map as constants, and a function that lists them. The comment of a key is its description.
///
/// If the function has a parameter, the shapes of the [`Derived`] keys are made from it.
#[macro_export]
macro_rules! keys {
    (
        $(#[$about:meta])* $list_visibility:vis fn $list:ident $(($context:ident: $context_type:ty))?;
        $($(#[doc = $meaning:literal])+ $visibility:vis const $name:ident: $type:ty = $key:expr;)+
    ) => {
        $($visibility const $name: $type = $key;)+

        $(#[$about])*
        $list_visibility fn $list($($context: $context_type)?) -> Vec<$crate::key::KeyDoc> {
            let context = &($($context)?);
            vec![$($name.doc(concat!($($meaning),+), context)),+]
        }
    };
}
pub use keys;

/// A kind of value, such as a duration or one of some words.
pub trait Form: 'static {
    /// The JSON schema of such a value.
    fn shape(&self) -> Value;

    /// The default, if it follows from the form.
    fn default(&self) -> Option<&'static str> {
        None
    }
}

/// A form whose values can be read without knowing the rest of the file.
pub trait Read: Form {
    type Value;

    /// Reports a wrong value, and returns `None` for it.
    fn read(&self, entry: &MapEntry, out: &mut Diagnostics) -> Option<Self::Value>;
}

/// A value that has a reader of its own, and whose schema depends on a context such as a registry.
pub struct Derived<C: ?Sized>(pub fn(&C) -> Value);

pub struct Key<F> {
    pub name: &'static str,
    pub form: F,
    /// The default, as a file would write it.
    pub default: Option<&'static str>,
    /// An example for the message that this key is missing. Only a key that is always required has one.
    pub example: Option<&'static str>,
}

pub const fn key<F>(name: &'static str, form: F) -> Key<F> {
    Key { name, form, default: None, example: None }
}

impl<F> Key<F> {
    pub const fn or(mut self, default: &'static str) -> Self {
        self.default = Some(default);
        self
    }

    pub const fn required(mut self, example: &'static str) -> Self {
        self.example = Some(example);
        self
    }

    /// The entry of this key. The call also makes the key a known one in this map.
    pub fn take<'n>(&self, fields: &mut Fields<'n>) -> Option<&'n MapEntry> {
        fields.take(self.name)
    }

    /// Like [`Self::take`], but reports a missing key that is declared as required.
    pub fn entry<'n>(&self, fields: &mut Fields<'n>, out: &mut Diagnostics) -> Option<&'n MapEntry> {
        match self.example {
            Some(example) => self.require(fields, example, out),
            None => self.take(fields),
        }
    }

    /// Like [`Self::take`], for a key that the rest of this file makes necessary.
    pub fn require<'n>(
        &self,
        fields: &mut Fields<'n>,
        example: &str,
        out: &mut Diagnostics,
    ) -> Option<&'n MapEntry> {
        fields.require(self.name, example, out)
    }

    pub fn is_in(&self, fields: &Fields<'_>) -> bool {
        fields.has(self.name)
    }

    /// The entry of this key in a map that is not being read.
    pub fn of<'n>(&self, map: &'n YamlNode) -> Option<&'n MapEntry> {
        map.entry(self.name)
    }
}

impl<F: Read> Key<F> {
    /// The value that the file gives. `None` if it is absent or wrong.
    pub fn read(&self, fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<F::Value> {
        self.form.read(self.entry(fields, out)?, out)
    }

    /// The value that the file gives, or else `absent`. `None` if it is wrong.
    pub fn read_or(
        &self,
        fields: &mut Fields<'_>,
        absent: F::Value,
        out: &mut Diagnostics,
    ) -> Option<F::Value> {
        self.take(fields).map_or(Some(absent), |entry| self.form.read(entry, out))
    }

    /// The value that the file gives, or else the declared default. `None` if it is wrong.
    pub fn read_or_default(&self, fields: &mut Fields<'_>, out: &mut Diagnostics) -> Option<F::Value> {
        self.take(fields).map_or_else(|| self.default_in(fields), |entry| self.form.read(entry, out))
    }

    /// The declared default, read as if it stood at the beginning of this map.
    pub fn default_in(&self, fields: &Fields<'_>) -> Option<F::Value> {
        let scalar = YamlScalar { text: self.default?.to_owned(), style: Quoting::Plain };
        let value = YamlNode { place: fields.place().clone(), value: YamlValue::Scalar(scalar) };
        let entry = MapEntry { key: self.name.to_owned(), key_place: value.place.clone(), value };
        Some(self.form.read(&entry, &mut Diagnostics::default()).expect("a default has the form of its key"))
    }
}

impl<F: Form> Key<F> {
    pub fn doc<C>(self, meaning: &str, _: &C) -> KeyDoc {
        let Self { name, form, default, example } = self;
        let (default, is_required) = (default.or(form.default()), example.is_some());
        KeyDoc {
            name,
            shape: Rc::new(move || form.shape()),
            meaning: meaning.trim().to_owned(),
            default,
            is_required,
        }
    }
}

impl<C: ?Sized> Key<Derived<C>> {
    pub fn doc(self, meaning: &str, context: &C) -> KeyDoc {
        let doc = KeyDoc::new(self.name, self.form.0(context), meaning.trim());
        KeyDoc { default: self.default, is_required: self.example.is_some(), ..doc }
    }
}

/// What the schema and the reference say about a key.
#[derive(Clone)]
pub struct KeyDoc {
    pub name: &'static str,
    /// Making a schema is slow, and the readers of roles and repairs ask only for names.
    shape: Rc<dyn Fn() -> Value>,
    pub meaning: String,
    pub default: Option<&'static str>,
    pub is_required: bool,
}

impl KeyDoc {
    /// For a key that comes from a table, such as a function of the client.
    pub fn new(name: &'static str, shape: Value, meaning: impl Into<String>) -> Self {
        Self {
            name,
            shape: Rc::new(move || shape.clone()),
            meaning: meaning.into(),
            default: None,
            is_required: false,
        }
    }

    pub fn required_if(self, is_required: bool) -> Self {
        Self { is_required, ..self }
    }

    pub fn shape(&self) -> Value {
        (self.shape)()
    }

    /// The meaning and the default, in sentences.
    pub fn description(&self) -> String {
        match self.default {
            Some(default) => format!("{} The default is `{default}`.", self.meaning),
            None => self.meaning.clone(),
        }
    }
}

/// These keys, apart from the one of this name.
pub fn without(mut keys: Vec<KeyDoc>, name: &str) -> Vec<KeyDoc> {
    keys.retain(|key| key.name != name);
    keys
}
