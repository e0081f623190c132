//! The Chinese for the fixed phrases that the result of a hunt stores in English. Format 1 uses them as keys and values, so they cannot become types.
//!
//! Invariant: only the wording depends on this catalogue. A phrase that it lacks, such as an error of the host, stays as it is.

use rundir::older_releases;
use suite::{Language, localized};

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
    ("a failed sync", "sync 失败"),
    ("a failed write", "write 失败"),
    ("a failed read", "read 失败"),
    ("a stalled thread", "线程停顿"),
    ("a bad network", "网络异常"),
    ("a partition", "网络分区"),
    ("late messages", "消息延迟"),
    ("a wrong clock", "时钟偏差"),
    ("a change of members", "成员变更"),
    ("the restore of a backup", "恢复备份"),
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
    // Moments that never came.
    ("no node was known to lead", "始终不知道哪个节点是 leader"),
    ("no node stood for election", "没有节点发起选举"),
    ("no node voted for another one", "没有节点给别的节点投票"),
    ("no new leader was elected", "没有选出新的 leader"),
    ("no leader stepped down", "没有 leader 下台"),
    ("no leader handed over", "没有 leader 移交领导权"),
    ("no leader appended an entry", "没有 leader 追加条目"),
    ("no follower acknowledged an entry", "没有 follower 确认条目"),
    ("no leader committed an entry", "没有 leader 提交条目"),
    ("no log was truncated", "没有日志被截断"),
    ("no change of the members began", "没有开始过成员变更"),
    ("no configuration was rolled back", "没有配置被回滚"),
    ("no snapshot was taken", "没有生成过快照"),
    ("no snapshot was installed", "没有安装过快照"),
    ("no node came back from a crash", "没有节点从崩溃中恢复"),
    ("no fault ended before the final healing", "在最终恢复之前没有故障结束"),
    ("no call was held at a crash point", "没有调用在崩溃点被挂起"),
    ("no write was acknowledged during the faults", "故障期间没有写入得到确认"),
    // Clusters, data and resources.
    ("1 node", "1 个节点"),
    ("thousands of keys", "数千个键"),
    ("files of an earlier episode", "此前轮次留下的文件"),
    ("the loss of unsynced file names", "丢失未同步的文件名"),
    ("large values", "大值"),
    ("empty values", "空值"),
    ("deleted keys", "已删除的键"),
    ("a member that is removed for good", "永久移除成员"),
    ("the lists of members after a restore", "恢复备份后的成员列表"),
    (
        "a restore may bring back the members of its backup, or those of the first start",
        "恢复备份可能带回备份时或首次启动时的成员",
    ),
    ("your own load", "你自己的负载"),
    ("your own invariants", "你自己的不变量"),
    ("clients that retry", "会重试的客户端"),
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
    ("`client.digest` failed", "`client.digest` 请求失败"),
    ("it did not answer all reads", "副本没有应答全部读请求"),
    ("the audit ended at its first violation", "核对在发现第一个违例后就结束了"),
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
    // Remarks.
    (
        "The store file promises only `read-after-write`, so linearizability was not checked",
        "存储文件只承诺 `read-after-write`，所以没有检查线性一致性",
    ),
    (
        "--for was too short to measure the failover time of the store, so the hunt assumed 1s",
        "--for 太短，来不及测量存储的故障切换时间，所以按 1s 计",
    ),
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
];

pub fn translated(phrase: &str, language: Language) -> String {
    let listed = || CATALOGUE.iter().find(|(en, _)| *en == phrase).map(|(_, zh)| (*zh).to_owned());
    let translation =
        localized!(language, listed().or_else(|| older_releases::phrases::in_chinese(phrase)), None);
    translation.unwrap_or_else(|| phrase.to_owned())
}

#[cfg(test)]
mod tests {
    use crate::scope::{Scope, Topic};
    use crate::situations::choice::Offer;
    use crate::subject::Subject;

    use super::*;

    #[test]
    fn each_class_of_faults_each_moment_and_each_item_of_a_scope_has_its_translation() {
        let subject = Subject::from_store("etcd-gateway", &[], &suite::registry()).unwrap();
        let scope = Scope::of(&subject, &Offer::new(&subject));
        let items = scope.gaps().into_iter().flat_map(|gap| gap.items);
        let phrases = items.filter(|(topic, _)| !matches!(topic, Topic::Faults | Topic::Workloads));
        let classes = nemesis::traits::all().filter_map(|(_, traits)| Some(traits.class?.phrase));
        let absences = events::moment::Moment::ALL.iter().map(|moment| moment.absence());
        for phrase in phrases.map(|(_, phrase)| phrase).chain(Vec::from_iter(classes.chain(absences))) {
            assert_ne!(translated(phrase, Language::Zh), phrase);
        }
    }
}
