//! How a node is asked to shut down in order.

use serde::{Deserialize, Serialize};

/// The processes of a node that get its stop signal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Recipients {
    /// The first process of the node, or of each of its services. The other processes are killed when it has exited.
    Main,
    #[default]
    All,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StopSignal {
    pub number: i32,
    pub to: Recipients,
}

impl Default for StopSignal {
    fn default() -> Self {
        Self { number: libc::SIGTERM, to: Recipients::All }
    }
}

/// The way to stop a node. The default is SIGTERM to all of its processes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shutdown {
    Signal(StopSignal),
    /// By [`crate::system::System::request_stop`]. A supervisor of services first gets SIGTERM, so that it restarts none of them.
    Request {
        has_supervisor: bool,
    },
}

impl Default for Shutdown {
    fn default() -> Self {
        Self::Signal(StopSignal::default())
    }
}
