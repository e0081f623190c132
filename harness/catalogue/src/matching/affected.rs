//! Reads how many nodes a question is about: "two nodes lose power", "all servers", "五台挂了三台".
//!
//! On a real store, the size of its cluster decides whether that is a majority. So unlike `share.rs`, this keeps the count.

use suite::scenario::Hits;

use super::share::{LEFT, Share, begins, count, fate, join_tens};
use super::terms::{terms, words};

const NODES: &str = "node nodes server servers machine machines replica replicas member members host hosts box boxes \
    instance instances vm vms pod pods process processes disk disks volume volumes drive drives clock clocks 节点 机器 副本 实例 成员 服务器 进程 磁盘 硬盘";
const CLUSTER: &str = "cluster datacenter site rack 集群 机房 机柜 机架";
const ROLES: &str = "leader follower primary master secondary 主 从";
/// What may stand between "all" and the nodes, or between a count and its cluster.
const FILLERS: &str = "the my our of 的 个 台";

/// The nodes that a fault hits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Affected {
    /// The fault hits `nodes` nodes. `of` is the size of the cluster, if the text gives it.
    Count { nodes: u32, of: Option<u32> },
    /// All but this many.
    Survivors { nodes: u32, of: Option<u32> },
    /// "A majority", "all nodes".
    Named(Hits),
}

impl Affected {
    /// The size of the cluster, if the text tells it.
    pub fn cluster_size(self) -> Option<u32> {
        match self {
            Affected::Count { of, .. } | Affected::Survivors { of, .. } => of,
            Affected::Named(_) => None,
        }
    }

    /// What that means for the cluster of the text, or else for one of this size.
    pub fn hits(self, usual_size: u32) -> Hits {
        let size = self.cluster_size().unwrap_or(usual_size);
        let lost = match self {
            Affected::Count { nodes, .. } => nodes,
            Affected::Survivors { nodes, .. } => size.saturating_sub(nodes),
            Affected::Named(hits) => return hits,
        };
        if lost >= size {
            Hits::All
        } else if lost <= 1 {
            Hits::One
        } else if 2 * (size - lost) > size {
            Hits::Minority
        } else {
            Hits::Majority
        }
    }
}

pub(super) fn affected_nodes(text: &str) -> Option<Affected> {
    let mut words = words(text);
    join_tens(&mut words);
    if names_all(&words) {
        return Some(Affected::Named(Hits::All));
    }
    let by_share = || match terms(text).share? {
        Share::Few => Some(Affected::Named(Hits::Minority)),
        Share::Most => Some(Affected::Named(Hits::Majority)),
        Share::Untold => None,
    };
    by_counts(&words).or_else(by_share).or_else(|| by_words(&words))
}

fn by_counts(words: &[String]) -> Option<Affected> {
    let mut size = None;
    let mut counts = Vec::new();
    for at in 0..words.len() {
        match count(words, at).filter(|_| !is_name(words, at)) {
            // "一个集群" is an article.
            Some(nodes) if is_cluster_size(words, at) => size = size.or((nodes > 1).then_some(nodes)),
            Some(nodes) if nodes > 0 => counts.push((nodes, at)),
            _ => {}
        }
    }
    counts.sort_unstable();
    if size.is_none() && counts.len() > 1 {
        size = counts.pop().map(|(nodes, _)| nodes);
    }
    let (nodes, at) = counts.pop()?;
    Some(match fate(words, at) {
        Some((_, LEFT)) => Affected::Survivors { nodes, of: size },
        _ => Affected::Count { nodes, of: size },
    })
}

/// "Node 3", "节点 2", "3 号节点". In "of five nodes 2 die", the noun is a plural or follows a count.
fn is_name(words: &[String], at: usize) -> bool {
    let noun = [1, 2].into_iter().filter_map(|length| at.checked_sub(length)).find(|start| {
        ["node", "server", "member", "host", "节点"].contains(&words[*start..at].concat().as_str())
    });
    let is_counted = |start: usize| (start.saturating_sub(2)..start).any(|at| count(words, at).is_some());
    let is_digits = words[at].bytes().all(|byte| byte.is_ascii_digit());
    begins(words, at + 1, "号") || (is_digits && noun.is_some_and(|start| !is_counted(start)))
}

/// "A 5 node cluster", "a cluster of five", "out of five", "三节点集群".
fn is_cluster_size(words: &[String], at: usize) -> bool {
    let rest = words[at + 1..].concat();
    let rest = rest.trim_start_matches(['个', '台']);
    let rest = ["node", "member", "server", "节点", "副本"]
        .iter()
        .find_map(|unit| rest.strip_prefix(unit))
        .unwrap_or(rest);
    let rest = rest.trim_start_matches('的');
    rest.starts_with("cluster")
        || rest.starts_with("集群")
        || (at >= 2 && ["cluster", "out"].contains(&words[at - 2].as_str()) && words[at - 1] == "of")
}

/// "All" counts only before the nodes, because a single node may lose "all its data".
fn names_all(words: &[String]) -> bool {
    (0..words.len()).any(|at| {
        let next = if words[at].is_ascii() { at + 1 } else { at + 2 };
        (begins(words, at, "all every 所有 全部") && is_followed_by(words, next, NODES))
            || (begins(words, at, "whole entire 整个") && is_followed_by(words, next, CLUSTER))
            || begins(words, at, "everything 全挂 全断 全停 全宕 全部挂 全部断 全部掉 全部宕 全部重 全都")
    })
}

fn is_followed_by(words: &[String], from: usize, list: &str) -> bool {
    let is_filler = |at: &usize| begins(words, *at, FILLERS) || count(words, *at).is_some();
    (from..words.len()).find(|at| !is_filler(at)).is_some_and(|at| begins(words, at, list))
}

fn by_words(words: &[String]) -> Option<Affected> {
    let is_about_data = |at: usize| begins(words, at + 1, "数据");
    let position = |list: &str| (0..words.len()).find(|at| begins(words, *at, list) && !is_about_data(*at));
    let is_left = |at: usize| fate(words, at).is_some_and(|(_, list)| list == LEFT);
    if let Some(at) = position("majority most quorum 多数 过半") {
        return Some(Affected::Named(if is_left(at) { Hits::Minority } else { Hits::Majority }));
    }
    if let Some(at) = position("minority 少数") {
        return Some(Affected::Named(if is_left(at) { Hits::Majority } else { Hits::Minority }));
    }
    // Without half of the nodes, no majority is left.
    let is_half = |at: usize| begins(words, at, "half 半") && is_followed_by(words, at + 1, NODES);
    if (0..words.len()).any(is_half) {
        return Some(Affected::Named(Hits::Majority));
    }
    let is_single = |at: usize| {
        (begins(words, at, "a single 单 某") && begins(words, at + 1, NODES))
            || (count(words, at).is_some() && is_name(words, at))
    };
    // "The leader loses power" names a node, and "there is no leader" does not.
    let is_hit = |at: usize| fate(words, at).is_some_and(|(distance, list)| distance <= 2 && list != LEFT);
    let is_single = |at: usize| is_single(at) || (begins(words, at, ROLES) && is_hit(at));
    (0..words.len()).any(is_single).then_some(Affected::Named(Hits::One))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hits(text: &str, size: u32) -> Option<Hits> {
        affected_nodes(text).map(|affected| affected.hits(size))
    }

    #[test]
    fn a_count_means_what_it_is_in_the_cluster_of_the_store() {
        for text in ["what if two nodes lose power", "两台机器断电会怎样", "kill -9 on 2 servers"] {
            let meanings = [2, 3, 4, 5].map(|size| hits(text, size));
            assert_eq!(
                meanings,
                [Hits::All, Hits::Majority, Hits::Majority, Hits::Minority].map(Some),
                "{text}"
            );
        }
    }

    #[test]
    fn a_size_in_the_question_wins() {
        for text in [
            "two of five are down",
            "五台挂了两台",
            "2 nodes die in a 5 node cluster",
            "five nodes, three survive",
        ] {
            assert_eq!(hits(text, 3), Some(Hits::Minority), "{text}");
            assert_eq!(affected_nodes(text).unwrap().cluster_size(), Some(5), "{text}");
        }
        assert_eq!(hits("一个三节点集群挂了两台", 7), Some(Hits::Majority));
    }

    #[test]
    fn words_stand_for_counts() {
        for (text, wanted) in [
            ("all three nodes reboot", Some(Hits::All)),
            ("the whole cluster loses power", Some(Hits::All)),
            ("所有节点同时掉电", Some(Hits::All)),
            ("a node loses all its data", Some(Hits::One)),
            ("only one node is left", Some(Hits::Majority)),
            ("多数节点宕机", Some(Hits::Majority)),
            ("the leader loses power", Some(Hits::One)),
            ("my 5 node cluster has no leader", None),
            ("power outage", None),
            ("超过一半的机器挂了", Some(Hits::Majority)),
            ("a single machine out of five is offline", Some(Hits::One)),
            ("断电会不会少数据", None),
            ("half of the nodes are down", Some(Hits::Majority)),
            ("node 3 crashed", Some(Hits::One)),
            ("3 号节点挂了", Some(Hits::One)),
            ("", None),
        ] {
            assert_eq!(hits(text, 3), wanted, "{text}");
        }
    }
}
