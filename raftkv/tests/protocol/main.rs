//! The tests that need no node process: scripts, simulated clusters, hostile input, and the tables of rules.
//!
//! They keep the processor busy, so they do not share a program with the real nodes of `tests/live`.

mod docs;
mod fuzz;
mod hostile;
mod rules;
mod script;
mod scripts;
mod simulation;
