//! The reader against a registry of its own: what a suite becomes, how errors read, and bytes that are no suite.

mod characters;
mod errors;
mod hostile;
mod matrix;
mod reading;
mod registry;
mod scenarios;
mod schema;
mod steps;
mod stores;
mod suites;
mod values;
