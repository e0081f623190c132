//! From the bytes of a store file to a [`Description`], or to everything that is wrong with it at once.
//!
//! The file has the same reader as suites, so that its mistakes are shown with their places, too. Invariant: every placeholder of
//! a description that was read is known, so that no run begins with `{peeers}` in a command. What only looks suspicious gets a
//! warning, and the file is read. Deliberately absent: what the parts of a description do; see the crate `stores`.
//!
//! Each key is declared once, in the file that reads it. See [`yaml::key`].

#![forbid(unsafe_code)]

mod application;
mod calls;
pub mod etcd;
mod forms;
mod function_docs;
mod hunt;
mod known;
mod logs;
mod names;
mod node;
mod operator;
mod promises;
mod reference;
mod repair;
mod request_ids;
mod requests;
mod roles;
mod rows;
mod shell_syntax;
pub mod shipped;
mod sql;
mod steps;
mod stop;
mod storage;
mod store;
#[cfg(test)]
mod tests;
mod unused;
mod unused_keys;
mod upgrade;
mod values;
mod versions;

use std::path::Path;

use known::KnownNames;
pub use reference::reference;
pub use roles::NODES_MAX;
pub use store::store_schema;
use stores::described::Description;
pub use upgrade::{read_version, version_shape};
use yaml::diagnostics::{Diagnostic, Diagnostics, Problems, SourceSpan};
use yaml::{characters, encoding, tree};

/// The placeholders that every text about a node may contain.
const OF_NODES: [&str; 8] = ["name", "number", "index", "address", "port", "data", "folder", "count"];

/// A store file that can be run.
#[derive(Debug)]
pub struct StoreFile {
    pub description: Description,
    /// What probably does not mean what its author meant.
    pub warnings: Option<Problems>,
}

/// Like [`read_store_file`], for a caller that shows no warnings.
pub fn read_store(file: &str, bytes: &[u8], folder: &Path) -> Result<Description, Problems> {
    read_store_file(file, bytes, folder).map(|read| read.description)
}

/// Reads a store file. `folder` is where it lies.
pub fn read_store_file(file: &str, bytes: &[u8], folder: &Path) -> Result<StoreFile, Problems> {
    let mut out = Diagnostics::default();
    let source = encoding::text(bytes, &mut out);
    let root = if out.is_empty() { tree::parse(&source, &mut out) } else { None };
    let read = root.and_then(|mut root| {
        characters::clean(&mut root, &source, &mut out);
        let description = store::read(&root, folder, &KnownNames::nothing(&source), &mut out)?;
        unused::of_file(&root, &description, &mut out);
        Some(description)
    });
    match read {
        Some(description) if out.is_empty() => {
            Ok(StoreFile { description, warnings: out.into_warnings(file, &source, &[]) })
        }
        _ => {
            if out.is_empty() {
                out.push(Diagnostic::new(SourceSpan::file(0..0), "the store file cannot be read"));
            }
            Err(out.into_problems(file, source, &[]))
        }
    }
}
