//! What the violation of a check shows about a store.
//!
//! Each check declares its harm once, and hunts, answers and reports treat all checks of one harm alike. Invariant: the harm decides
//! the id and the severity of a finding, so a released check keeps its harm.

use serde::{Deserialize, Serialize};

/// What a violation shows. The checks of a run's recovery and of its nodes' reports are not in this crate, but have their harm here too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Harm {
    /// An acknowledged write is gone for good.
    LostWrite,
    /// A direct read of a replica finds wrong data, or data that stays behind.
    WrongReplica,
    /// The final reads of the replicas disagree, or lack an update.
    DivergedReplicas,
    /// An update has taken effect twice.
    DuplicateUpdate,
    /// A read has returned a value that had been replaced. That proves no loss.
    StaleRead,
    /// No order of the calls explains a value. A stale read is enough for that, but the cause may be worse.
    WrongValue,

    /// The cluster does not recover, or a majority of its nodes has crashed.
    ClusterDown,
    /// A node has crashed, or does not come back.
    NodeDown,
    /// The cluster has made no progress while the suite claims that it does.
    NoProgress,
    /// Another claim of the suite is false, or the user's own test has failed.
    UnmetExpectation,

    /// A committed entry is missing from a log.
    LostEntry,
    /// The nodes disagree on what is committed or applied.
    DivergedState,
    /// A node has stopped committing while the others go on.
    StuckNode,
    /// A node has printed a line that its store file forbids.
    LoggedError,
    /// An assertion inside the store has failed.
    FailedAssertion,
    /// The nodes have broken another rule of their protocol.
    BrokenRule,

    /// Clients have seen another promise broken, such as that of a lock, a queue or an isolation level. This also stands for the
    /// harms of later releases.
    #[serde(other)]
    WrongAnswer,
}

impl Harm {
    /// Whether it is about the values of keys. One lost write or old value may show as any of these harms.
    pub fn is_of_values(self) -> bool {
        use Harm::{DivergedReplicas, DuplicateUpdate, LostWrite, WrongReplica};
        self.may_be_stale_read()
            || matches!(self, LostWrite | WrongReplica | DivergedReplicas | DuplicateUpdate)
    }

    /// Whether a single stale read is enough to cause it.
    pub fn may_be_stale_read(self) -> bool {
        matches!(self, Harm::StaleRead | Harm::WrongValue)
    }

    /// Whether a correct node causes it if it stops serving, or exits, for example to protect a disk that is nearly full.
    pub fn may_be_loss_of_service(self) -> bool {
        use Harm::{ClusterDown, LoggedError, NoProgress, NodeDown, StuckNode, WrongReplica};
        matches!(self, ClusterDown | NodeDown | NoProgress | StuckNode | LoggedError | WrongReplica)
    }
}
