//! Several builds of one store in one cluster: which nodes run which.
//!
//! Invariant: a node keeps its program from one start to the next, until a start names another one. The same program also edits
//! the node's files, because a newer program might leave them in a format that the node cannot read.
//! Left out on purpose: any notion of versions. A name is only the suite's label for a program.

use std::collections::BTreeMap;
use std::path::PathBuf;

use stores::error::ControlError;

use stores::system::{NodeCommand, NodeId, System};

/// The name of the program that the system itself starts.
pub const OWN: &str = "own";

/// The programs that nodes can run.
#[derive(Clone, Debug, Default)]
pub struct Programs {
    /// Other builds of the store, by name.
    pub others: BTreeMap<String, PathBuf>,
    /// The programs that these nodes run first. The rest runs the system's own.
    pub first: BTreeMap<NodeId, String>,
}

impl Programs {
    pub fn names(&self) -> Vec<String> {
        std::iter::once(OWN.to_owned()).chain(self.others.keys().cloned()).collect()
    }

    /// The command as this program runs it.
    pub(crate) fn run(
        &self,
        program: &str,
        system: &dyn System,
        command: NodeCommand,
    ) -> Result<NodeCommand, ControlError> {
        if program == OWN {
            return Ok(command);
        }
        match self.others.get(program) {
            Some(path) => Ok(system.with_program(command, path)),
            None => Err(ControlError::Unsupported(format!("there is no program `{program}`"))),
        }
    }
}
