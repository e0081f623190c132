//! The language of scenarios: steps, conditions, and their evaluation.
//!
//! Pure: from text to tree (`parse`), whether a tree makes sense (`check`), what it is worth (`eval`) in what is known
//! (`scene`), and the steps themselves (`model`, `operation`). The page for authors is docs/reference/steps.md. Deliberately absent: reading of
//! suite files (the crate `suite`), the order of steps in time (`director`), and doing anything (`recording`).

#![forbid(unsafe_code)]

pub mod check;
pub mod eval;
pub mod expr;
mod groups;
pub mod model;
pub mod operation;
pub mod parse;
pub mod rule;
pub mod scene;
