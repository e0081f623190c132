//! Why something that a cluster or a node was asked for was not done.

/// Why a request to the cluster or to a node was not carried out.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ControlError {
    /// The cluster is not in the state that this needs (a file edit of a running node, a signal to one that is down).
    #[error("{0}")]
    WrongState(String),
    /// A node was asked and refused, and did nothing.
    #[error("{0}")]
    Refused(String),
    /// The system or the host cannot do this at all.
    #[error("{0}")]
    Unsupported(String),
    /// The request was attempted and failed. It may have taken effect in part.
    #[error("{0}")]
    Failed(String),
}

impl ControlError {
    /// Whether everything is certain to be as it was before.
    pub fn did_nothing(&self) -> bool {
        !matches!(self, ControlError::Failed(_))
    }
}
