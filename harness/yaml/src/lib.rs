//! YAML in which every value knows its place, and mistakes that are shown there. Suites and store files are read with it.
//!
//! Order: bytes -> text ([`encoding`]) -> tree ([`tree`]) -> keys ([`fields`]) -> values ([`scalars`], [`words`]).
//! Each key is declared once ([`key`], [`forms`]), and the JSON schemas follow from the declarations ([`shape`], [`schema`]).
//! Invariant: each step reports into one list of [`diagnostics`], goes on as far as it can, and never panics.

#![forbid(unsafe_code)]

pub mod characters;
mod comments;
pub mod diagnostics;
pub mod encoding;
pub mod fields;
pub mod forms;
pub mod key;
mod placeholders;
pub mod scalars;
pub mod schema;
pub mod shape;
pub mod template;
pub mod tree;
pub mod words;
pub mod write;
