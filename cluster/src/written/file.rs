//! What a node has done with one file outside `{data}`, and whether that makes it data.
//!
//! Invariant: a file that the node has changed only while it started is never data.

use super::purpose::Purpose;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct FileUse {
    pub(super) purpose: Purpose,
    /// Whether the file lies in `/dev/shm` or in the layer of a container, so that a restarted node may not find it.
    pub(super) is_volatile: bool,
    /// Whether the file lies directly in `{shared}`, where a node may put a secret after it has begun to serve.
    pub(super) is_shared: bool,
    /// Whether the node has changed the file while it served.
    pub(super) is_changed: bool,
    /// How often the node has synced the file while it served.
    pub(super) syncs: u64,
    /// Whether the node has opened the file with `O_SYNC` or `O_DSYNC`, so that each write is a sync.
    pub(super) is_synchronous: bool,
    /// Whether each restart has found the file empty, and so had no reason to read it. `None` until one has found the file.
    pub(super) is_empty_at_restarts: Option<bool>,
    /// Whether the node has opened the changed file only to read it.
    pub(super) is_read: bool,
    /// Whether the node has read the changes after a restart.
    pub(super) is_recovered: bool,
    /// Whether the program that wrote those changes has read them. That tells a write-ahead log from output that `tail` follows.
    pub(super) is_replayed: bool,
}

/// What else is known about the node.
#[derive(Clone, Copy, Debug)]
pub(super) struct NodeUse {
    /// Whether the node keeps data where faults reach it.
    pub(super) has_other_data: bool,
    /// Whether the node has served again after a restart, which shows the files that it needs.
    pub(super) has_restarted: bool,
}

impl FileUse {
    pub(super) fn note_restart(&mut self, is_empty: bool) {
        *self.is_empty_at_restarts.get_or_insert(true) &= is_empty;
    }

    /// A backup or a secret is synced only once.
    fn is_synced(self) -> bool {
        self.syncs > 1 || self.is_synchronous
    }

    /// Whether no restart has shown that the node can do without the content of the file.
    fn may_be_needed(self, node: NodeUse) -> bool {
        !node.has_restarted || self.is_volatile || self.is_empty_at_restarts == Some(true)
    }

    /// Whether only a restart that finds content in the file could tell a journal from output.
    pub(super) fn is_undecided(self, node: NodeUse) -> bool {
        let may_be_journal = match self.purpose {
            Purpose::Unknown => !self.is_volatile && !self.is_shared,
            Purpose::Log => self.is_synced(),
            Purpose::Runtime | Purpose::Cache => false,
        };
        self.is_changed && may_be_journal && self.may_be_needed(node) && !self.is_data(node)
    }

    pub(super) fn is_data(self, node: NodeUse) -> bool {
        let is_only_copy = !node.has_other_data;
        let (is_synced, may_be_needed) = (self.is_synced(), self.may_be_needed(node));
        let is_accessory = (self.is_volatile || self.is_shared) && !is_only_copy && !is_synced;
        match self.purpose {
            _ if !self.is_changed || is_accessory => false,
            Purpose::Runtime => false,
            Purpose::Cache => self.is_recovered && is_only_copy,
            Purpose::Log if self.is_recovered => is_only_copy || is_synced || self.is_replayed,
            Purpose::Log => may_be_needed && is_only_copy && is_synced,
            Purpose::Unknown if may_be_needed => self.is_recovered || is_only_copy || is_synced,
            Purpose::Unknown => self.is_recovered || (is_only_copy && self.is_read),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn data_differs_from_the_other_files_of_a_node() {
        use Purpose::{Cache, Log, Unknown};
        for (what, purpose, facts, is_data) in [
            ("a generated script", Unknown, "recovered restarted", false),
            ("the only file", Unknown, "changed", true),
            ("a dump that no restart reads", Unknown, "changed restarted", false),
            ("a file for each key", Unknown, "changed read restarted", true),
            ("a second folder of data", Unknown, "changed recovered restarted other", true),
            ("a separate journal", Unknown, "changed synced other", true),
            ("a journal with O_DSYNC", Unknown, "changed synchronous other", true),
            ("a journal after a checkpoint", Unknown, "changed synced empty restarted other", true),
            ("an emptied scratch file", Unknown, "changed empty restarted other", false),
            ("a scratch file", Unknown, "changed read other", false),
            ("shared memory", Unknown, "changed volatile recovered restarted other", false),
            ("a late secret", Unknown, "changed shared recovered restarted other", false),
            ("data in a layer", Unknown, "changed volatile restarted", true),
            ("the output of a store in memory", Log, "changed", false),
            ("synced output", Log, "changed synced other", false),
            ("output that a script follows", Log, "changed recovered restarted other", false),
            ("a replayed log", Log, "changed recovered restarted", true),
            (
                "an unsynced log beside a vote in the data",
                Log,
                "changed recovered replayed restarted other",
                true,
            ),
            ("a cache", Cache, "changed recovered restarted other", false),
            ("the data of a cache server", Cache, "changed recovered restarted", true),
        ] {
            let (file, node) = uses(purpose, facts);
            assert_eq!(file.is_data(node), is_data, "{what}");
        }
    }

    #[test]
    fn a_possible_journal_is_undecided_until_a_restart_finds_content_in_it() {
        use Purpose::{Log, Unknown};
        for (what, purpose, facts, is_undecided) in [
            ("an unsynced journal", Unknown, "changed other", true),
            ("the same after a checkpoint", Unknown, "changed empty restarted other", true),
            ("a journal that is named like a log", Log, "changed synced other", true),
            ("a file that a restart has ignored", Unknown, "changed restarted other", false),
            ("known data", Unknown, "changed synced other", false),
            ("ordinary output", Log, "changed other", false),
            ("shared memory", Unknown, "changed volatile other", false),
        ] {
            let (file, node) = uses(purpose, facts);
            assert_eq!(file.is_undecided(node), is_undecided, "{what}");
        }
    }

    fn uses(purpose: Purpose, facts: &str) -> (FileUse, NodeUse) {
        let has = |fact| facts.contains(fact);
        let file = FileUse {
            purpose,
            is_volatile: has("volatile"),
            is_shared: has("shared"),
            is_changed: has("changed"),
            syncs: if has("synced") { 9 } else { 0 },
            is_synchronous: has("synchronous"),
            is_empty_at_restarts: has("restarted").then(|| has("empty")),
            is_read: has("read"),
            is_recovered: has("recovered"),
            is_replayed: has("replayed"),
        };
        (file, NodeUse { has_other_data: has("other"), has_restarted: has("restarted") })
    }
}
