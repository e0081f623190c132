//! What the program makes of a store file before it starts a node.

mod installation;
mod plans;
mod tables;
