//! The situations that the nodes of any replicated store go through, and the pairs of a situation and a fault that a hunt covers.
//!
//! `choice` picks the pairs that are missing, `episode/rounds.rs` draws the steps that aim at a pair, and `observed` reads from the
//! files of a run which pairs it has reached. Invariant: only `observed` counts. A round that misses its aim covers nothing.

pub mod choice;
pub mod observed;

use std::collections::BTreeMap;

use checker::params::Params;
use events::moment::Moment;
use nemesis::settings;
use nemesis::traits::ACTION;

/// The name of a `disk-error` of reads among the faults of a pair. It reaches other code than failing writes do.
pub const READ_ERROR: &str = "read-error";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Situation {
    LeadsBareMajority,
    CompletesMajority,
    LeadsMinority,
    FollowsMinority,
    UnreplicatedTail,
    LogRepaired,
    Voted,
    Elected,
    StaleMessages,
    CatchingUp,
    TookSnapshot,
    InstalledSnapshot,
    Restarted,
    NewMembers,
    Other,
}

/// The facts about one situation.
pub struct Description {
    /// The name of the situation in results, and the name of its rounds in `fault_patterns.yaml`.
    pub id: &'static str,
    /// What follows "a node that".
    pub phrase: &'static str,
    pub phrase_zh: &'static str,
    /// The targets around the actor that its rounds may put into it.
    pub(crate) nodes: &'static [&'static str],
    pub(crate) nodes_min: u16,
    /// The moment that the store must show.
    pub(crate) moment: Option<Moment>,
    /// Whether only a partition brings it about.
    pub(crate) needs_partition: bool,
}

impl Situation {
    pub const ALL: [Self; 15] = [
        Self::LeadsBareMajority,
        Self::CompletesMajority,
        Self::LeadsMinority,
        Self::FollowsMinority,
        Self::UnreplicatedTail,
        Self::LogRepaired,
        Self::Voted,
        Self::Elected,
        Self::StaleMessages,
        Self::CatchingUp,
        Self::TookSnapshot,
        Self::InstalledSnapshot,
        Self::Restarted,
        Self::NewMembers,
        Self::Other,
    ];

    pub fn description(self) -> Description {
        const ACTOR: &[&str] = &["actor"];
        const NEIGHBOUR: &[&str] = &["neighbour"];
        const EITHER: &[&str] = &["actor", "neighbour"];
        let of_any_store = |id, (phrase_zh, phrase), nodes| Description {
            id,
            phrase,
            phrase_zh,
            nodes,
            nodes_min: 3,
            moment: None,
            needs_partition: false,
        };
        let at = |moment, id, phrase, nodes| Description {
            moment: Some(moment),
            ..of_any_store(id, phrase, nodes)
        };
        let partitioned = |id, phrase, nodes| Description {
            needs_partition: true,
            ..at(Moment::Elected, id, phrase, nodes)
        };
        match self {
            Self::LeadsBareMajority => partitioned(
                "leads-bare-majority",
                ("作为 leader 只有刚过半数的支持", "leads with a bare majority"),
                ACTOR,
            ),
            Self::CompletesMajority => {
                partitioned("completes-majority", ("恰好凑足多数派", "completes a bare majority"), NEIGHBOUR)
            }
            Self::LeadsMinority => partitioned("leads-minority", ("领导少数派", "leads a minority"), ACTOR),
            Self::FollowsMinority => Description {
                nodes_min: 5,
                ..partitioned(
                    "follows-minority",
                    ("跟随少数派的 leader 工作", "follows the leader of a minority"),
                    NEIGHBOUR,
                )
            },
            Self::UnreplicatedTail => {
                partitioned("unreplicated-tail", ("有尚未复制的日志", "has an unreplicated tail"), ACTOR)
            }
            Self::LogRepaired => {
                partitioned("log-repaired", ("日志刚被修复", "has just had its log repaired"), ACTOR)
            }
            Self::Voted => at(Moment::Vote, "voted", ("刚投完票", "has just voted"), ACTOR),
            Self::Elected => at(Moment::Elected, "elected", ("刚当选", "has just been elected"), ACTOR),
            Self::StaleMessages => at(
                Moment::Elected,
                "stale-messages",
                ("即将收到旧 leader 的消息", "is about to get a deposed leader's messages"),
                &["actor", "actor", "neighbour"],
            ),
            Self::CatchingUp => of_any_store("catching-up", ("正在追赶日志", "is catching up"), NEIGHBOUR),
            Self::TookSnapshot => Description {
                nodes_min: 1,
                ..at(Moment::Snapshot, "took-snapshot", ("刚生成快照", "has just taken a snapshot"), ACTOR)
            },
            Self::InstalledSnapshot => at(
                Moment::Install,
                "installed-snapshot",
                ("刚安装快照", "has just installed a snapshot"),
                NEIGHBOUR,
            ),
            Self::Restarted => Description {
                nodes_min: 1,
                ..of_any_store("restarted", ("刚重启", "has just restarted"), EITHER)
            },
            Self::NewMembers => {
                at(Moment::Elected, "new-members", ("所在集群有新成员", "has new members"), EITHER)
            }
            Self::Other => Description {
                nodes_min: 1,
                ..of_any_store("other", ("处于其他状态", "is in any other state"), EITHER)
            },
        }
    }

    pub fn id(self) -> &'static str {
        self.description().id
    }

    pub fn with_id(id: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|situation| situation.id() == id)
    }
}

/// A fault that hits a node in a situation.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Pair {
    pub situation: Situation,
    /// The kind of the fault, the name of an action, or [`READ_ERROR`].
    pub fault: String,
}

/// The name of a fault in a [`Pair`].
pub(crate) fn name_in_pair(fault: &str, settings: &Params) -> String {
    match fault {
        ACTION => settings::text(settings, "name").unwrap_or(fault).to_owned(),
        "disk-error" if settings::words(settings, "on").is_ok_and(|on| on == ["read"]) => {
            READ_ERROR.to_owned()
        }
        _ => fault.to_owned(),
    }
}

/// A count for each pair, by the id of its situation and then by its fault.
#[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct PairCounts(BTreeMap<String, BTreeMap<String, u64>>);

impl PairCounts {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn count(&mut self, pair: &Pair, times: u64) {
        let row = self.0.entry(pair.situation.id().to_owned()).or_default();
        let count = row.entry(pair.fault.clone()).or_default();
        *count = count.saturating_add(times);
    }

    /// `None` for a pair that no hunt could have reached.
    pub fn get(&self, situation: Situation, fault: &str) -> Option<u64> {
        self.0.get(situation.id())?.get(fault).copied()
    }

    pub fn add(&mut self, other: Self) {
        for (situation, faults) in other.0 {
            crate::exercised::add_counts(self.0.entry(situation).or_default(), faults);
        }
    }

    pub fn situations(&self) -> Vec<Situation> {
        Situation::ALL.into_iter().filter(|situation| self.0.contains_key(situation.id())).collect()
    }

    pub fn faults(&self) -> Vec<&str> {
        let names = self.0.values().flat_map(BTreeMap::keys).map(String::as_str);
        Vec::from_iter(std::collections::BTreeSet::from_iter(names))
    }

    /// How many pairs were reached, and how many there are.
    pub fn share(&self) -> (usize, usize) {
        let counts = || self.0.values().flat_map(BTreeMap::values);
        (counts().filter(|count| **count > 0).count(), counts().count())
    }
}
