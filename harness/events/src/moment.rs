//! Moments: the events in a cluster that a fault can wait for, and the words that aim a fault at the node of such an event.
//!
//! A moment is evidence for aiming, and never for a verdict.

use std::collections::BTreeSet;

use checker::params::{Param, Params};
use parking_lot::Mutex;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use stores::system::{NodeId, StoreFacts};

use crate::{EventKind, EventKinds};

macro_rules! moments {
    ($($variant:ident $name:literal [$($kind:ident)*] $about:literal $never:literal $never_zh:literal,)*) => {
        /// An event at one node. That node is the *actor*.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Moment {
            $(#[doc = $about] $variant,)*
            /// A thread enters a function. This is the whole name of the moment, such as `enter commit`.
            Enter(&'static str),
        }

        impl Moment {
            /// All moments but those at functions.
            pub const ALL: &[Moment] = &[$(Moment::$variant),*];
            /// Their names in suite files, in the same order.
            pub const NAMES: &[&str] = &[$($name),*];
            const NEEDS: &[EventKinds] = &[$(EventKinds::of(&[$(EventKind::$kind),*])),*];
            const ABSENCES: &[(&str, &str)] = &[$(($never_zh, $never)),*];
        }
    };
}

moments! {
    Leader "leader" [Role] "A node is known to lead. This may be so at once." "no node was known to lead" "始终不知道哪个节点是 leader",
    Campaign "campaign" [Vote] "A node stands for election." "no node stood for election" "没有节点发起选举",
    Vote "vote" [Vote] "A node votes for another one." "no node voted for another one" "没有节点给别的节点投票",
    Elected "elected" [Role] "A node becomes the leader." "no new leader was elected" "没有选出新的 leader",
    Deposed "deposed" [Role] "A leader steps down." "no leader stepped down" "没有 leader 下台",
    Transfer "transfer" [Transfer] "A leader tells its successor to stand for election." "no leader handed over" "没有 leader 移交领导权",
    Append "append" [Role Append] "A leader appends entries, which no follower has answered yet." "no leader appended an entry" "没有 leader 追加条目",
    Ack "ack" [Ack] "A follower acknowledges entries." "no follower acknowledged an entry" "没有 follower 确认条目",
    Commit "commit" [Role Commit] "A leader commits entries." "no leader committed an entry" "没有 leader 提交条目",
    Truncate "truncate" [Truncate] "A node removes entries from the end of its log." "no log was truncated" "没有日志被截断",
    Config "config" [Role Config] "A leader appends a new configuration." "no change of the members began" "没有开始过成员变更",
    Rollback "rollback" [Config] "A node goes back to an earlier configuration." "no configuration was rolled back" "没有配置被回滚",
    Snapshot "snapshot" [Snapshot] "A node has taken a snapshot." "no snapshot was taken" "没有生成过快照",
    Install "install" [Snapshot] "A node has installed the snapshot of its leader." "no snapshot was installed" "没有安装过快照",
    Restart "restart" [Boot] "A node is back after its process had exited." "no node came back from a crash" "没有节点从崩溃中恢复",
    Healed "healed" [] "A fault of a node has ended." "no fault ended before the final healing" "在最终恢复之前没有故障结束",
    Held "held" [] "A call of a node is held at a crash point." "no call was held at a crash point" "没有调用在崩溃点被挂起",
    Write "write" [] "A node acknowledges a client's write." "no write was acknowledged during the faults" "故障期间没有写入得到确认",
}

impl Moment {
    /// The moment of this name.
    pub fn named(name: &str) -> Option<Self> {
        if let Some(function) =
            name.strip_prefix(ENTER).map(str::trim).filter(|function| !function.is_empty())
        {
            return Some(Self::Enter(interned(format!("{ENTER}{function}"))));
        }
        Self::ALL.iter().copied().find(|moment| moment.name() == name)
    }

    /// Its place in [`Self::ALL`].
    pub fn position(self) -> Option<usize> {
        Self::ALL.iter().position(|moment| *moment == self)
    }

    /// The function whose entry it is.
    pub fn function(self) -> Option<&'static str> {
        self.name().strip_prefix(ENTER)
    }

    /// Its name in suite files.
    pub fn name(self) -> &'static str {
        match self {
            Self::Enter(name) => name,
            _ => self.position().map_or("", |at| Self::NAMES[at]),
        }
    }

    /// Says in Chinese and in English that it never happened: "no snapshot was installed".
    pub fn absence(self) -> (&'static str, &'static str) {
        self.position().map_or(("没有线程进入该函数", "no thread entered the function"), |at| {
            Self::ABSENCES[at]
        })
    }

    /// Whether it leaves its node in another state than before. The other moments come with every write, or are those of the harness.
    pub fn changes_situation(self) -> bool {
        use Moment::{Campaign, Elected, Install, Restart, Snapshot, Truncate, Vote};
        matches!(self, Campaign | Vote | Elected | Truncate | Snapshot | Install | Restart)
    }

    /// Whether the harness can see it in such a store.
    pub fn is_visible(self, store: &StoreFacts) -> bool {
        self.is_reported(store) || self.is_inferred(store)
    }

    /// Whether the harness infers it from the traffic between the nodes of such a store. See [`crate::ElectionTraffic`].
    pub fn is_inferred(self, store: &StoreFacts) -> bool {
        matches!(self, Moment::Campaign | Moment::Vote)
            && !self.is_reported(store)
            && Moment::Leader.is_reported(store)
    }

    /// Whether the trace, the logs or the status of such a store show it.
    pub fn is_reported(self, store: &StoreFacts) -> bool {
        self.position().is_none_or(|at| store.events.visible().has_all(Self::NEEDS[at]))
            || store.reported_moments.contains(&self.name())
    }
}

impl Serialize for Moment {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(self.name())
    }
}

impl<'de> Deserialize<'de> for Moment {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let name = String::deserialize(from)?;
        Self::named(&name).ok_or_else(|| de::Error::unknown_variant(&name, Self::NAMES))
    }
}

/// Keeps each name once for the life of the program, so that a moment stays a plain value.
fn interned(name: String) -> &'static str {
    static NAMES: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
    let mut names = NAMES.lock();
    let name = names.get(name.as_str()).copied().unwrap_or_else(|| name.leak());
    names.insert(name);
    name
}

/// The beginning of the name of a moment at a function.
pub const ENTER: &str = "enter ";
/// The word for the node of the last moment.
pub const ACTOR: &str = "actor";
/// The targets that depend on that node.
pub const ACTOR_TARGETS: [&str; 7] =
    [ACTOR, "neighbour", "pair", "others", "rest", "successors", "predecessors"];

/// Whether a target is one of [`ACTOR_TARGETS`], or a union of them such as `actor+successors`.
pub fn is_around_actor(target: &str) -> bool {
    target.split('+').all(|word| ACTOR_TARGETS.contains(&word))
}

/// The nodes that a target around the actor means in a cluster of this size, as a target of the nemesis: `n1+n3`.
fn nodes_of(target: &str, actor: NodeId, nodes: u16) -> Option<String> {
    let half = nodes / 2;
    let end = nodes + 1;
    // How many places after the actor the nodes come, in a ring by their numbers.
    let places_of = |word| match word {
        "actor" => Some(0..1),
        "neighbour" => Some(1..2),
        "pair" => Some(0..2),
        "others" => Some(1..end),
        "rest" => Some(2..end),
        "successors" => Some(1..half + 1),
        "predecessors" => Some(half + 1..end),
        _ => None,
    };
    let places: Vec<_> = target.split('+').map(places_of).collect::<Option<_>>()?;
    let place = |node: &NodeId| {
        if actor.0 <= nodes {
            (node.0 + nodes - actor.0) % nodes
        } else {
            // A spare host is not in the ring, so every node comes after it.
            (node.0 - 1 + nodes - actor.0 % nodes) % nodes + 1
        }
    };
    let is_meant = |node: &NodeId| places.iter().any(|range| range.contains(&place(node)));
    Some((1..=nodes).map(NodeId).filter(is_meant).map(|node| node.to_string()).collect::<Vec<_>>().join("+"))
}

/// The settings of a fault with nodes instead of [`ACTOR_TARGETS`]. `Err` says why a target means no node.
pub fn aim(settings: &Params, actor: Option<NodeId>, nodes: u16) -> Result<Params, String> {
    let mut aimed = settings.clone();
    for name in ["target", "peer"] {
        if let Some(Param::Text(word)) = aimed.0.get_mut(name)
            && is_around_actor(word)
        {
            let meant = nodes_of(word, actor.ok_or("its moment did not come")?, nodes)
                .filter(|meant| !meant.is_empty());
            *word = meant.ok_or_else(|| format!("`{name}: {word}` means no node of this cluster"))?;
        }
    }
    Ok(aimed)
}
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn targets_go_round_from_the_actor() {
        let meant = ACTOR_TARGETS.map(|target| nodes_of(target, NodeId(5), 5).unwrap());
        assert_eq!(meant, ["n5", "n1", "n1+n5", "n1+n2+n3+n4", "n2+n3+n4", "n1+n2", "n3+n4"]);
        assert_eq!(nodes_of("successors", NodeId(3), 4).unwrap(), "n1+n4", "a majority with the actor");
        assert_eq!(nodes_of("neighbour+predecessors", NodeId(5), 5).unwrap(), "n1+n3+n4");
        assert_eq!(nodes_of("leader", NodeId(1), 3), None);
        assert!(!is_around_actor("actor+n2") && !is_around_actor("actor+"));
    }

    #[test]
    fn no_other_node_is_taken_for_a_spare_host() {
        let meant = ACTOR_TARGETS.map(|target| nodes_of(target, NodeId(4), 3).unwrap());
        assert_eq!(meant, ["", "n2", "n2", "n1+n2+n3", "n1+n3", "n2", "n1+n3"]);
    }
}
