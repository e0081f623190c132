//! The description of a fault, which is a part of its [`FaultKind`].
//!
//! What a fault needs from the store and from the host depends on its settings, and is [`FaultKind::needs`].

use stores::system::StoreFacts;
use vocabulary::params::Params;

use crate::fault::FaultKind;

/// The description of one kind of fault.
#[derive(Clone, Copy)]
pub struct FaultTraits {
    /// The class that stands for it in the id of a finding. With `None`, it is a class of its own, under its own name.
    pub class: Option<FaultClass>,
    /// Whether a node may exit or be killed. A store that keeps nothing on disk does not get such a fault.
    pub can_end_process: bool,
    /// How the target falls silent, if its peers hear nothing from it. Aimed at a leader, such a fault forces a failover.
    pub silences_target: Option<Silence>,
    /// Whether it acts on links between hosts. Aimed at a role or a shard, it then cuts the links to all other hosts too.
    pub acts_on_links: bool,
    /// Whether a hunt draws this fault by itself. A correct store must survive such a fault.
    pub is_drawn_by_hunts: bool,
    pub overrides: Overrides,
}

/// The parts of a description that few faults need.
#[derive(Clone, Copy)]
pub struct Overrides {
    /// The id of its class, if the settings decide that.
    pub class_id: Option<fn(&Params) -> String>,
    /// What a finding calls it, if the phrase of its class is too vague.
    pub phrase: Option<fn(&Params) -> Phrase>,
    /// Whether it stops its nodes with SIGTERM, although its class is that of a kill.
    pub is_graceful: Option<fn(&Params) -> bool>,
    /// A simpler fault that `shrink` tries in its place.
    pub simpler: Option<&'static FaultKind>,
    /// Why a store cannot take it, although the store meets [`FaultKind::needs`].
    pub unsupported: Option<StoreCheck>,
    /// Whether it may change or wipe the files of a node that is down, although [`FaultKind::needs`] does not imply that.
    pub edits_files: bool,
    /// Whether it can make a disk refuse a write.
    pub refuses_writes: Option<fn(&Params) -> bool>,
}

/// Says why a store cannot take a fault with these settings, or returns `None` if it can.
pub type StoreCheck = fn(&Params, &StoreFacts) -> Option<String>;

impl Overrides {
    pub const NONE: Self = Self {
        class_id: None,
        phrase: None,
        is_graceful: None,
        simpler: None,
        unsupported: None,
        edits_files: false,
        refuses_writes: None,
    };
}

/// What a sentence calls a fault, in English and in Chinese.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Phrase {
    pub en: String,
    pub zh: String,
}

impl Phrase {
    pub fn new(en: impl Into<String>, zh: impl Into<String>) -> Self {
        Self { en: en.into(), zh: zh.into() }
    }
}

/// A real event that several faults stand for. Findings that needed faults of the same class are counted as one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FaultClass {
    /// A part of the ids of findings. Users keep those in files, so it never changes.
    pub id: &'static str,
    /// The name of the class as used in a sentence, such as "a power failure".
    pub phrase: &'static str,
    pub phrase_zh: &'static str,
}

impl FaultClass {
    pub const KILL: Self = Self::new("kill", "a kill", "进程被杀");
    pub const POWER_FAILURE: Self = Self::new("power-failure", "a power failure", "断电");
    pub const DISK_ERROR: Self = Self::new("disk-error", "a failing disk", "磁盘出错");
    pub const SLOW_DISK: Self = Self::new("slow-disk", "a slow disk", "磁盘变慢");
    pub const PAUSE: Self = Self::new("pause", "a pause", "进程暂停");
    pub const STALL: Self = Self::new("stall-thread", "a stalled thread", "线程停顿");
    pub const NETWORK: Self = Self::new("network", "a bad network", "网络异常");
    pub const CLOCK: Self = Self::new("clock", "a wrong clock", "时钟偏差");
    pub const MEMBERS: Self = Self::new("members", "a change of members", "成员变更");
    pub const RESTORE: Self = Self::new("restore", "the restore of a backup", "恢复备份");
    pub const UPGRADE: Self = Self::new("upgrade", "an upgrade", "升级");

    /// The classes that are rare in production, the rarest first.
    pub const RARE: [Self; 2] = [Self::DISK_ERROR, Self::POWER_FAILURE];

    const fn new(id: &'static str, phrase: &'static str, phrase_zh: &'static str) -> Self {
        Self { id, phrase, phrase_zh }
    }
}

/// How a node falls silent. The order is that of the time until its peers notice, the longest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Silence {
    /// The node's packets are dropped.
    CutOff,
    /// The node's connections stay open, but it does not answer.
    Frozen,
    /// The node disappears without closing its connections.
    PoweredOff,
    /// The kernel closes its connections.
    Killed,
    /// The node shuts down gracefully, so it can tell its peers before it exits.
    ShutDown,
}
