//! How a command ends with a [`Failure`].
//!
//! Invariant: each failure is printed once. One that is printed already has an empty message.

use std::io;

use report::{Style, terminal};
use suite::{Colour, Problems};
use util::exit::{Exit, Failure};
use util::printable;

use crate::interrupt;

/// Prints the message to standard error, and returns the exit code.
pub(super) fn print(failure: Failure) -> Exit {
    if !failure.message.is_empty() {
        terminal::note(&format!("error: {failure}"));
    }
    failure.exit
}

/// The exit code of a part of a command, after which the command goes on. A failure is printed.
pub(super) fn exit_of(result: Result<(), Failure>) -> Exit {
    result.map_or_else(print, |()| Exit::AsExpected)
}

/// A failure whose reasons are on the screen already.
pub fn printed(exit: Exit) -> Failure {
    Failure::new(exit, "")
}

/// Ctrl-C kills children and cuts runs short. The errors that follow from that are not worth a message.
pub fn unless_interrupted(failure: Failure) -> Failure {
    if interrupt::interrupted() { printed(Exit::Interrupted) } else { failure }
}

/// Prints the mistakes or warnings of a file, with their source lines.
pub(super) fn print_problems(problems: &Problems) {
    let colour = if Style::of(&io::stderr()) == Style::Ansi { Colour::Ansi } else { Colour::Plain };
    let rendered = problems.render(colour);
    terminal::note(&if colour == Colour::Ansi { printable::with_own_colours(&rendered) } else { rendered });
}
