//! The tests of the public interface. They are one program, so that they are linked once.

mod budget;
mod fuzz;
mod honest;
mod recorded;
