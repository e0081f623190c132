//! Converts the results of format 1, which have English phrases as keys, and most of their sentences only in English.
//!
//! Invariant: a phrase that this file does not know stays as it is.

use std::mem::take;

use serde_json::{Map, Value, json};

/// The keys of the scope, each with its id.
const IDS: &[(&str, &str)] = &[
    ("leads with a bare majority", "leads-bare-majority"),
    ("completes a bare majority", "completes-majority"),
    ("leads a minority", "leads-minority"),
    ("follows the leader of a minority", "follows-minority"),
    ("has an unreplicated tail", "unreplicated-tail"),
    ("has just had its log repaired", "log-repaired"),
    ("has just voted", "voted"),
    ("has just been elected", "elected"),
    ("is about to get a deposed leader's messages", "stale-messages"),
    ("is catching up", "catching-up"),
    ("has just taken a snapshot", "took-snapshot"),
    ("has just installed a snapshot", "installed-snapshot"),
    ("has just restarted", "restarted"),
    ("has new members", "new-members"),
    ("your own load", "own-load"),
    ("your own invariants", "own-invariants"),
    ("clients that retry", "retrying-clients"),
    ("thousands of keys", "many-keys"),
    ("files of an earlier episode", "earlier-files"),
    ("large values", "large-values"),
    ("empty values", "empty-values"),
    ("deleted keys", "deleted-keys"),
    ("the loss of unsynced file names", "unsynced-names"),
    ("the lists of members after a restore", "members-after-restore"),
    ("a member that is removed for good", "fewer-members"),
    ("the coverage of functions", "function-coverage"),
    ("stalls and crashes in functions", "faults-in-functions"),
    ("file descriptors", "descriptors"),
    ("by local reads", "local-read"),
    ("by its digest", "digest"),
    ("as the leader", "as-leader"),
    ("as the only node", "only-node"),
    ("the store file has neither `client.local-read` nor `leader`", "leader-unknown"),
    ("it did not become the leader; `client.local-read` would read it without that", "never-led"),
    ("it holds only a shard of the keys", "sharded"),
    ("clients do not call its role", "not-called"),
    ("it is a proxy", "proxy"),
    ("it was down, or no member", "down"),
    ("it did not answer all reads", "no-answer"),
    ("`client.digest` failed", "no-digest"),
    ("it did not catch up in time; `catch-up` in the store file would make that a violation", "lags"),
    (
        "it lacks writes from the time of the faults; `catch-up` in the store file would say by when it must have them",
        "awaits-repair",
    ),
    ("the audit ended at its first violation", "after-violation"),
];

/// Stands for a name or a number, which is copied. Both languages have their placeholders in the same order.
const PLACEHOLDER: &str = "{}";

/// The Chinese for what format 1 may have only in English. The first entry that matches counts.
const PATTERNS: &[(&str, &str)] = &[
    // Faults.
    ("a kill", "进程被杀"),
    ("a stop with SIGTERM", "进程被 SIGTERM 停止"),
    ("a rolling restart", "滚动重启"),
    ("a restart with a new address", "换地址重启"),
    ("a power failure", "断电"),
    ("a failing disk", "磁盘出错"),
    ("a full or read-only disk", "磁盘写满或只读"),
    ("a slow disk", "磁盘变慢"),
    ("a pause", "进程暂停"),
    ("a stalled thread", "线程停顿"),
    ("a bad network", "网络异常"),
    ("a partition", "网络分区"),
    ("late messages", "消息延迟"),
    ("a wrong clock", "时钟偏差"),
    ("a change of members", "成员变更"),
    ("the restore of a backup", "恢复备份"),
    ("an upgrade", "升级"),
    // Remedies.
    ("left out by --without", "已被 --without 排除"),
    ("not possible with this store", "这个存储不支持"),
    ("only a store file can have them", "只有用存储文件描述的存储才支持"),
    (
        "a hunt injects these only if it is given a suite that names them",
        "只有搜索的套件列出了这些故障，才会注入",
    ),
    (
        "if the store has such calls, add them to `client` (see raftcheck list store-keys)",
        "如果存储支持这类调用，请把它们加入 `client`（见 raftcheck list store-keys）",
    ),
    ("`client.limits.value-size` allows only small values", "`client.limits.value-size` 只允许较小的值"),
    ("the checks of traces must see each log from its first entry", "对 trace 的检查必须从第一条日志看起"),
    (
        "give the members by host name in the store file, and use no image",
        "请在存储文件中用主机名指定成员，并且不使用镜像",
    ),
    (
        "a restore may bring back the members of its backup, or those of the first start",
        "恢复备份可能带回备份时或首次启动时的成员",
    ),
    // Remarks.
    (
        "not checked: whether the disk faults reached all data of the nodes. That needs seccomp, and no RAFTCHECK_TRACER=off",
        "未检查磁盘故障是否触及了节点的全部数据。这需要 seccomp，并且不能设置 RAFTCHECK_TRACER=off",
    ),
    (
        "nodes made no progress after a disk error, and were restarted",
        "有节点在磁盘错误后停止工作，已将其重启",
    ),
    (
        "the cluster stayed down after all nodes had been down, so its `repair` was run",
        "所有节点都停止过之后集群没有恢复，因此执行了 `repair`",
    ),
    (
        "the cluster stayed down after the majority had been lost, so its `repair` was run",
        "失去多数派之后集群没有恢复，因此执行了 `repair`",
    ),
    (
        "the cluster stayed down after a disk had been full, so its `repair` was run",
        "磁盘写满之后集群没有恢复，因此执行了 `repair`",
    ),
    // Phrases with names or numbers.
    ("stalls of threads in `{}`", "线程在 `{}` 处停顿"),
    ("a failed {}", "{} 失败"),
    ("a slow {}", "{} 变慢"),
    ("add --{}", "请加上 --{}"),
    (
        "`{}` is an interpreter or a script, so the functions of the store are not in it",
        "`{}` 是解释器或脚本，其中没有存储自己的函数",
    ),
    (
        "disk faults need access to /dev/fuse: Permission denied (os error 13); to fix it: {}",
        "磁盘故障需要 /dev/fuse 的访问权限；解决办法：{}",
    ),
    ("disk faults need access to /dev/fuse: {}", "磁盘故障需要访问 /dev/fuse：{}"),
    (
        "The store file promises only `{}`, so linearizability was not checked",
        "存储文件只承诺 `{}`，所以没有检查线性一致性",
    ),
    ("the runs of {} at 1x: {}", "以 1x 重跑 {}：{}"),
    ("the failure rate of {}: {}", "测量 {} 的失败率：{}"),
    ("the retest of {}: {}", "重测 {}：{}"),
    ("the recovery of an episode: {}", "等待某一轮的集群恢复：{}"),
    (
        "--for was too short to measure the failover time of the store, so the hunt assumed {}",
        "--for 太短，来不及测量存储的故障切换时间，所以按 {} 计",
    ),
];

/// The circumstances of a fault, the outermost first. The first placeholder is the rest of the phrase.
const CIRCUMSTANCES: &[(&str, &str)] = &[
    ("{} in an earlier episode", "{}，发生在此前的轮次中"),
    ("{} (one of {} injections)", "{}（{} 次注入之一）"),
    ("{}, in the first start", "{}，在首次启动时"),
    ("{}, during a recovery", "{}，在恢复过程中"),
    ("{} before `{}`", "{}，在 `{}` 之前"),
    ("{} after `{}`", "{}，在 `{}` 之后"),
    ("{} at `{}`", "{}，在 `{}` 处"),
    ("{} on all nodes at once", "{}，同时发生在所有节点上"),
    ("{} on {} nodes at once", "{}，同时发生在 {} 个节点上"),
];

/// Turns a result of format 1 into one of format 2. What is damaged stays for the reader to refuse.
pub(crate) fn convert(result: &mut Value) {
    if result["format"].as_u64().is_none_or(|format| format >= 2) {
        return;
    }
    result["format"] = 2.into();
    for counts in ["/undecided", "/exercised/vacuous"] {
        if let Some(counts) = result.pointer_mut(counts)
            && let Some(by_reason) = counts.as_object()
        {
            *counts = by_reason.iter().map(|(why, count)| json!({ "why": why, "count": count })).collect();
        }
    }
    for (topic, items) in object(result, "/scope/items").into_iter().flatten() {
        let Some(items) = items.as_object_mut() else { continue };
        items.values_mut().for_each(convert_reason);
        convert_keys(items, topic == "clusters");
    }
    for counts in ["/scope/unaudited", "/left_out"] {
        object(result, counts).into_iter().for_each(|counts| convert_keys(counts, false));
    }
    let lines =
        ["remarks", "unfinished_work"].into_iter().filter_map(|list| result[list].as_array()).flatten();
    let translation = |en: &str| {
        let stored = result["unfinished_work_zh"][en].as_str().map(str::to_owned);
        Some(json!({ "en": en, "zh": stored.or_else(|| in_chinese(en))? }))
    };
    let translations = lines.filter_map(Value::as_str).filter_map(translation).collect();
    result["translations"] = translations;
}

fn object<'a>(result: &'a mut Value, pointer: &str) -> Option<&'a mut Map<String, Value>> {
    result.pointer_mut(pointer)?.as_object_mut()
}

/// The key of a cluster was its size with a noun, such as "3 nodes".
fn convert_keys(items: &mut Map<String, Value>, are_clusters: bool) {
    for (key, item) in take(items) {
        let size = key.split_once(' ').filter(|_| are_clusters).map(|(size, _)| size);
        let id = size.or(IDS.iter().find(|(phrase, _)| *phrase == key).map(|(_, id)| *id));
        items.insert(id.unwrap_or(&key).to_owned(), item);
    }
}

/// The reason in words was the `remedy`, and the oldest results have nothing else.
fn convert_reason(item: &mut Value) {
    let Some(why) = item["remedy"].as_str().map(str::to_owned) else { return };
    item["why_zh"] = json!(in_chinese(&why));
    if item["reason"].is_null() {
        item["reason"] = "other".into();
        item["why"] = why.into();
    }
}

fn in_chinese(phrase: &str) -> Option<String> {
    PATTERNS.iter().find_map(|(en, zh)| Some(filled(zh, &values_in(phrase, en)?)))
}

/// The faults of one class, such as "a kill on all nodes at once, and a stop with SIGTERM".
pub(super) fn faults_in_chinese(phrase: &str) -> String {
    Vec::from_iter(phrase.split(", and ").map(|fault| fault_in_chinese(fault, CIRCUMSTANCES))).join("，以及")
}

fn fault_in_chinese(phrase: &str, circumstances: &[(&str, &str)]) -> String {
    let Some(((en, zh), inner)) = circumstances.split_first() else {
        return in_chinese(phrase).unwrap_or_else(|| phrase.to_owned());
    };
    let Some(mut values) = values_in(phrase, en) else { return fault_in_chinese(phrase, inner) };
    let fault = fault_in_chinese(values[0], inner);
    values[0] = &fault;
    filled(zh, &values)
}

/// What a phrase has in place of each placeholder. `None` if it does not fit the pattern.
fn values_in<'p>(phrase: &'p str, pattern: &str) -> Option<Vec<&'p str>> {
    let mut literals = Vec::from_iter(pattern.split(PLACEHOLDER)).into_iter();
    let rest = phrase.strip_prefix(literals.next()?)?;
    let Some(ending) = literals.next_back() else { return rest.is_empty().then(Vec::new) };
    let mut rest = rest.strip_suffix(ending)?;
    let mut values = Vec::new();
    for literal in literals {
        let (value, after) = rest.split_once(literal)?;
        values.push(value);
        rest = after;
    }
    values.push(rest);
    Some(values)
}

fn filled(pattern: &str, values: &[&str]) -> String {
    let values = values.iter().copied().chain([""]);
    pattern.split(PLACEHOLDER).zip(values).flat_map(|(literal, value)| [literal, value]).collect()
}

#[cfg(test)]
mod tests {
    use episodes::scope::parse;
    use episodes::situations::Situation;
    use judge::{Feature, Resource};
    use rundir::audit::{Gap, ReadMethod};

    use super::*;
    use crate::summary::Summary;

    #[test]
    fn each_phrase_becomes_an_id_of_this_release() {
        for (_, id) in IDS {
            let is_of_audit = parse::<Gap>(id).is_some() || parse::<ReadMethod>(id).is_some();
            let is_item = parse::<Feature>(id).is_some() || parse::<Resource>(id).is_some();
            assert!(is_of_audit || is_item || Situation::with_id(id).is_some(), "{id}");
        }
    }

    #[test]
    fn a_result_of_format_1_gets_ids_and_keeps_all_that_it_says() {
        let mut result = json!(crate::tests::clean(1));
        let old = json!({
            "format": 1,
            "undecided": { "n1 hangs": 2 },
            "exercised": { "vacuous": { "no fault": 1 } },
            "remarks": ["nodes made no progress after a disk error, and were restarted", "something else"],
            "unfinished_work": ["some work"],
            "unfinished_work_zh": { "some work": "一些工作" },
            "scope": {
                "items": {
                    "clusters": { "1 node": { "count": 4 } },
                    "faults": { "faults at snapshots": { "count": 0, "remedy": "not possible with this store" } },
                    "situations": { "has just voted": { "count": 0, "reason": "missing-keys", "keys": ["leader"], "remedy": "x" } },
                },
                "unaudited": { "it is a proxy": 3 },
            },
        });
        result.as_object_mut().unwrap().extend(old.as_object().unwrap().clone());
        convert(&mut result);
        let mut new = json!(serde_json::from_value::<Summary>(result).unwrap());
        let unknown = json!({ "count": 0, "reason": "other", "why": "not possible with this store", "why_zh": "这个存储不支持" });
        for (pointer, expected) in [
            ("/format", json!(2)),
            ("/undecided", json!([{ "why": "n1 hangs", "count": 2 }])),
            ("/exercised/vacuous", json!([{ "why": "no fault", "count": 1 }])),
            ("/scope/items/clusters", json!({ "1": { "count": 4 } })),
            ("/scope/items/faults/faults at snapshots", unknown),
            ("/scope/items/situations/voted/why", json!("add `leader` to the store file")),
            ("/scope/unaudited", json!({ "proxy": 3 })),
            ("/translations/0/zh", json!("有节点在磁盘错误后停止工作，已将其重启")),
            ("/translations/1", json!({ "en": "some work", "zh": "一些工作" })),
        ] {
            assert_eq!(new.pointer(pointer), Some(&expected), "{pointer}");
        }
        let converted = new.clone();
        convert(&mut new);
        assert_eq!(new, converted);
    }

    #[test]
    fn a_damaged_result_is_converted_without_a_panic() {
        for mut result in [
            json!(7),
            json!({ "format": 1, "scope": { "items": { "data": { "a": 1 }, "faults": [] } }, "remarks": 2 }),
        ] {
            convert(&mut result);
            assert!(serde_json::from_value::<Summary>(result).is_err());
        }
    }

    #[test]
    fn a_fault_keeps_all_its_circumstances() {
        let phrase = "a comet, and a kill on 2 nodes at once before `write log`, in the first start (one of 3 injections)";
        assert_eq!(
            faults_in_chinese(phrase),
            "a comet，以及进程被杀，同时发生在 2 个节点上，在 `write log` 之前，在首次启动时（3 次注入之一）"
        );
    }
}
