//! The rules about snapshots and compaction.

use super::super::switch::{RuleValue, switch};

group! {
    /// Snapshots and compaction.
    SnapshotRules {
        /// When snapshots are taken. `outgrown` compares the log's size with the last snapshot's.
        snapshot: SnapshotEvery = SnapshotEvery::Outgrown,
            "With `off`, the log grows without limit. Frequent snapshots cost disk and processor time.";
        /// How many entries stay after a snapshot.
        log_keep: LogKeep = LogKeep(5_000),
            "With few entries, lagging followers keep needing snapshots.";
        /// The last entry of a snapshot.
        snapshot_at: SnapshotAt = SnapshotAt::Applied,
            "The state includes uncommitted entries.";
        /// What a snapshot holds besides keys.
        snapshot_contents: SnapshotContents = SnapshotContents::Full,
            "`no_sessions` applies retries twice, and `no_term` blocks replication. `no_config` and `latest_config` allow two majorities.";
        /// How a snapshot is written.
        snapshot_write: SnapshotWrite = SnapshotWrite::Full,
            "A crash leaves neither the old snapshot nor the new one.";
        /// Whether a snapshot's checksum is verified.
        snapshot_checksum: bool = true,
            "A flipped bit enters the state.";
        /// Whether a follower ignores outdated snapshots.
        snapshot_install_guard: bool = true,
            "A delayed snapshot erases acknowledged entries.";
        /// Whether matching entries after an installed snapshot stay.
        snapshot_install_keep_suffix: bool = true,
            "Acknowledged entries are forgotten.";
        /// How a snapshot is sent.
        snapshot_transfer: SnapshotTransfer = SnapshotTransfer::ChunkedVerified,
            "Parts of two snapshots are mixed.";
        /// The thread that writes a snapshot.
        snapshot_mode: SnapshotMode = SnapshotMode::BackgroundCopy,
            "Heartbeats stop meanwhile, and the leader is deposed.";
        /// When a snapshot's entries leave the log.
        compact: Compact = Compact::AfterSnapshotDurable,
            "A crash leaves neither log nor snapshot.";
        /// The term after installing a snapshot.
        snapshot_install_term: SnapshotInstallTerm = SnapshotInstallTerm::Own,
            "The term falls, and the node votes again.";
        /// The configuration after installing a snapshot.
        snapshot_install_config: SnapshotInstallConfig = SnapshotInstallConfig::OfSnapshot,
            "A node uses a configuration that was never committed.";
    }
}

/// When a node takes a snapshot by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotEvery {
    /// Never: only by order.
    Off,
    /// After [`SnapshotEvery::OUTGROWN_ENTRIES_MIN`] applied entries, and once these are four times as large as the last snapshot.
    Outgrown,
    /// After this many applied entries.
    Entries(u64),
    /// After this many bytes of applied entries.
    Bytes(u64),
}

impl SnapshotEvery {
    /// Fewer entries are not worth a snapshot, whatever their size.
    pub const OUTGROWN_ENTRIES_MIN: u64 = 10_000;
}

impl RuleValue for SnapshotEvery {
    fn values() -> Vec<&'static str> {
        vec!["off", "outgrown", "a number of entries such as 10000", "a number of bytes such as 64MiB"]
    }
    fn parse(text: &str) -> Option<Self> {
        let text = text.strip_prefix("every ").unwrap_or(text).trim();
        match text {
            "off" => return Some(Self::Off),
            "outgrown" => return Some(Self::Outgrown),
            _ => {}
        }
        let entries = text.strip_suffix("entries").unwrap_or(text).trim();
        let every = match entries.parse() {
            Ok(entries) => Self::Entries(entries),
            Err(_) => Self::Bytes(units::bytes(text).ok()?),
        };
        // A size too large for the number type means that the unit is wrong.
        let is_possible = !matches!(every, Self::Entries(0) | Self::Bytes(0 | u64::MAX));
        is_possible.then_some(every)
    }
    fn text(&self) -> String {
        match self {
            Self::Off => "off".to_owned(),
            Self::Outgrown => "outgrown".to_owned(),
            Self::Entries(entries) => entries.to_string(),
            Self::Bytes(bytes) => units::bytes_text(*bytes),
        }
    }
}

/// How many entries are kept after a snapshot, for followers that are a little late.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogKeep(pub u64);

impl RuleValue for LogKeep {
    fn values() -> Vec<&'static str> {
        vec!["a number of entries, also 0"]
    }
    fn parse(text: &str) -> Option<Self> {
        text.trim().parse().ok().map(Self)
    }
    fn text(&self) -> String {
        self.0.to_string()
    }
}

switch! {
    /// The configuration of a node after a snapshot has replaced its log.
    SnapshotInstallConfig {
        /// The configuration in the snapshot.
        OfSnapshot = "of_snapshot",
        /// The node's own configuration, if that had a higher index (openraft#1808).
        HighestIndex = "highest_index",
    }
}

switch! {
    /// The term of a node after it has installed a snapshot.
    SnapshotInstallTerm {
        /// The node's own term.
        Own = "own",
        /// The term of the last entry in the snapshot (WRaft#4 in the SandTable paper).
        OfSnapshot = "of_snapshot",
    }
}

switch! {
    /// Up to where a snapshot reaches.
    SnapshotAt {
        /// To the last applied entry.
        Applied = "applied",
        /// To the last entry of the log, committed or not.
        LastLog = "last_log",
    }
}

switch! {
    /// The data that a snapshot holds in addition to the keys.
    SnapshotContents {
        /// The place it reaches to, the configuration in force there, the sessions of clients.
        Full = "full",
        /// All but the configuration.
        NoConfig = "no_config",
        /// All but the sessions.
        NoSessions = "no_sessions",
        /// All but the term of the last entry.
        NoTerm = "no_term",
        /// The latest configuration of the log, committed or not (canonical/raft#250).
        LatestConfig = "latest_config",
    }
}

switch! {
    /// How a snapshot file is written.
    SnapshotWrite {
        /// To a temporary file that is synced and renamed, and then the directory is synced.
        Full = "tmp_fsync_rename_fsyncdir",
        /// To a temporary file that is renamed. The disk gets it when it likes.
        TmpRename = "tmp_rename",
        /// Over the snapshot before.
        InPlace = "in_place",
    }
}

switch! {
    /// How a snapshot travels.
    SnapshotTransfer {
        /// Parts are taken in order and of one snapshot only, and the whole is verified before it is used.
        ChunkedVerified = "chunked_verified",
        /// A part is stored at the place that it names, whatever it belongs to.
        ChunkedNaive = "chunked_naive",
    }
}

switch! {
    /// The thread that writes a snapshot.
    ///
    /// There is no `fork_cow`. A process with several threads may call almost nothing between fork and exec, so a child
    /// cannot safely encode a map. Instead, the thread of `background_copy` gets a copy that shares parts of the map until
    /// they change. This has the same effect as the shared pages of a forked child.
    SnapshotMode {
        /// A thread, from a copy that shares what does not change meanwhile.
        BackgroundCopy = "background_copy",
        /// The thread that does everything else, which waits for the disk.
        Blocking = "blocking",
    }
}

switch! {
    /// When the log before a snapshot goes.
    Compact {
        /// Once the snapshot is durable.
        AfterSnapshotDurable = "after_snapshot_durable",
        /// When the snapshot is begun.
        Before = "before",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn intervals_are_read_and_written() {
        let cases = [
            ("off", SnapshotEvery::Off, "off"),
            ("1000", SnapshotEvery::Entries(1000), "1000"),
            ("every 1000 entries", SnapshotEvery::Entries(1000), "1000"),
            ("64MiB", SnapshotEvery::Bytes(64 << 20), "64MiB"),
            ("every 512 B", SnapshotEvery::Bytes(512), "512B"),
            ("1024KiB", SnapshotEvery::Bytes(1 << 20), "1MiB"),
            ("1536KiB", SnapshotEvery::Bytes(1536 << 10), "1536KiB"),
            ("2GiB", SnapshotEvery::Bytes(2 << 30), "2GiB"),
            ("1.5 GiB", SnapshotEvery::Bytes(3 << 29), "1536MiB"),
        ];
        for (text, value, written) in cases {
            assert_eq!(SnapshotEvery::parse(text), Some(value), "{text}");
            assert_eq!(value.text(), written);
            assert_eq!(SnapshotEvery::parse(written), Some(value));
        }
        for bad in ["", "0", "0MiB", "-1", "on", "64 megabytes", "18446744073709551615GiB"] {
            assert_eq!(SnapshotEvery::parse(bad), None, "{bad}");
        }
    }
}
