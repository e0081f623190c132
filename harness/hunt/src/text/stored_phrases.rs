//! The Chinese for the phrases that a result stores in English. Format 1 uses them as keys and values, so they cannot become types.
//!
//! Invariant: only the wording depends on this catalogue. A phrase that it lacks, such as an error of the host, stays as it is.

use suite::Language;

/// Stands for a name or a number, which is copied.
const PLACEHOLDER: &str = "{}";

/// The first entry that matches counts.
const CATALOGUE: &[(&str, &str)] = &[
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
    ("stalls of threads in `{}`", "线程在 `{}` 处停顿"),
    ("a bad network", "网络异常"),
    ("a partition", "网络分区"),
    ("late messages", "消息延迟"),
    ("a wrong clock", "时钟偏差"),
    ("a change of members", "成员变更"),
    ("an upgrade", "升级"),
    // Situations of a node.
    ("leads with a bare majority", "作为 leader 只有刚过半数的支持"),
    ("completes a bare majority", "恰好凑足多数派"),
    ("leads a minority", "领导少数派"),
    ("follows the leader of a minority", "跟随少数派的 leader 工作"),
    ("has an unreplicated tail", "有尚未复制的日志"),
    ("has just had its log repaired", "日志刚被修复"),
    ("has just voted", "刚投完票"),
    ("has just been elected", "刚当选"),
    ("is about to get a deposed leader's messages", "即将收到旧 leader 的消息"),
    ("is catching up", "正在追赶日志"),
    ("has just taken a snapshot", "刚生成快照"),
    ("has just installed a snapshot", "刚安装快照"),
    ("has just restarted", "刚重启"),
    ("has new members", "所在集群有新成员"),
    // Clusters, data and resources.
    ("1 node", "1 个节点"),
    ("{} nodes", "{} 个节点"),
    ("thousands of keys", "数千个键"),
    ("files of an earlier episode", "此前轮次留下的文件"),
    ("large values", "大值"),
    ("empty values", "空值"),
    ("deleted keys", "已删除的键"),
    ("a member that is removed for good", "永久移除成员"),
    ("the coverage of functions", "函数覆盖率"),
    ("file descriptors", "文件描述符"),
    ("sockets", "套接字"),
    ("threads", "线程"),
    ("memory", "内存"),
    // Audits.
    ("by local reads", "通过本地读"),
    ("by its digest", "通过摘要"),
    ("as the leader", "作为 leader"),
    ("as the only node", "作为唯一的节点"),
    (
        "the store file has neither `client.local-read` nor `leader`",
        "存储文件中既没有 `client.local-read`，也没有 `leader`",
    ),
    (
        "it did not become the leader; `client.local-read` would read it without that",
        "副本没有成为 leader；有了 `client.local-read` 就可以直接读取它",
    ),
    ("it holds only a shard of the keys", "副本只保存一部分键"),
    ("clients do not call its role", "客户端不访问这种角色"),
    ("it was down, or no member", "副本已宕机，或不是集群成员"),
    ("it did not answer all reads", "副本没有应答全部读请求"),
    ("the audit ended at its first violation", "核对在发现第一个违例后就结束了"),
    // Remedies.
    ("add --{}", "请加上 --{}"),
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
        "`{}` is an interpreter or a script, so the functions of the store are not in it",
        "`{}` 是解释器或脚本，其中没有存储自己的函数",
    ),
    (
        "disk faults need access to /dev/fuse: Permission denied (os error 13); to fix it: {}",
        "磁盘故障需要 /dev/fuse 的访问权限；解决办法：{}",
    ),
    ("disk faults need access to /dev/fuse: {}", "磁盘故障需要访问 /dev/fuse：{}"),
    // Remarks.
    (
        "--for was too short to measure the failover time of the store, so the hunt assumed {}",
        "--for 太短，来不及测量存储的故障切换时间，所以按 {} 计",
    ),
];

pub(super) fn translated(phrase: &str, language: Language) -> String {
    let in_chinese = |(en, zh): &(&str, &str)| match en.split_once(PLACEHOLDER) {
        Some((before, after)) => {
            let value = phrase.strip_prefix(before)?.strip_suffix(after)?;
            // Any sentence might end with "nodes", so only a number fills a placeholder at the beginning.
            (!before.is_empty() || value.parse::<u64>().is_ok()).then(|| zh.replace(PLACEHOLDER, value))
        }
        None => (*en == phrase).then(|| (*zh).to_owned()),
    };
    match language {
        Language::Zh => CATALOGUE.iter().find_map(in_chinese).unwrap_or_else(|| phrase.to_owned()),
        Language::En => phrase.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use episodes::scope::{Scope, Topic};
    use episodes::situations::choice::Offer;
    use episodes::subject::Subject;

    use super::*;

    #[test]
    fn names_are_copied_and_unknown_phrases_stay() {
        for (phrase, expected) in [
            ("5 nodes", "5 个节点"),
            ("stalls of threads in `a kill`", "线程在 `a kill` 处停顿"),
            ("it needs two more nodes", "it needs two more nodes"),
        ] {
            assert_eq!(translated(phrase, Language::Zh), expected);
            assert_eq!(translated(phrase, Language::En), phrase);
        }
    }

    #[test]
    fn each_class_of_faults_and_each_item_of_a_scope_has_its_translation() {
        let subject = Subject::of_store("etcd-gateway", &[], &suite::vocabulary()).unwrap();
        let scope = Scope::of(&subject, &Offer::of(&subject));
        let items = scope.gaps().into_iter().flat_map(|gap| gap.items);
        let phrases = items.filter(|(topic, _)| !matches!(topic, Topic::Faults | Topic::Workloads));
        let classes = nemesis::traits::all().filter_map(|(_, traits)| Some(traits.class?.phrase));
        for phrase in phrases.map(|(_, phrase)| phrase).chain(Vec::from_iter(classes)) {
            assert_ne!(translated(phrase, Language::Zh), phrase);
        }
    }
}
