//! Each check passes the habits of correct stores, and catches their mutants.
//!
//! `rows.rs` is the table, and `table.rs` runs it. `scenario_rows.rs` and `scenario_table.rs` do the same for the rows of
//! `ask --store`. The other tests are about the words of a result, on the same store.

mod mixed;
mod processes;
mod promises;
mod replicas;
mod rows;
mod scenario_rows;
mod scenario_table;
mod sizes_and_leases;
mod status;
mod table;
mod unchecked;

use rows::{REGISTER, SET, SIZED, pauses};
