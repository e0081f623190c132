//! What the program makes of a store file before it starts a node.

mod examples;
mod installation;
mod plans;
mod restores;
mod tables;
