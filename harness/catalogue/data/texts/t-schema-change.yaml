id: t-schema-change
asked: [S0-113, S0-114]
question:
  zh: "异步 schema 变更的原理和实现，真正可用吗？"
  en: "How does asynchronous schema change work, and does it really work?"
answer:
  zh: |
    异步 schema 变更是共识之上的数据库层的事，没有哪条 Raft 规则决定它。做法来自 F1：各节点不会同时换到新 schema，所
    以把一次变更拆成几个中间状态，例如加索引是“不存在 → 只删（delete-only）→ 只写（write-only）→ 回填
    旧数据 → 公开”。
    每一步只要求一件事：同一时刻最多有两个相邻的版本在使用，并且相邻的两个状态对数据是相容的。
    保证“最多两个版本”靠 schema 租约：节点必须定期续约，续不上就停止服务或拒绝提交；等所有租约都过期或
    更新之后才进入下一步。事务还要检查自己用的版本在提交时是否仍然有效。
    它在生产中可用（F1、TiDB、CockroachDB）。代价是变更要经历几个租约时间，回填大表很慢，并且正确性依
    赖租约不被时钟错误或暂停的进程破坏。
  en: |
    Schema change belongs to the database layer above consensus. No rule of Raft decides it. The method comes
    from F1. Nodes do not all change their schema at the same moment, so a change is split into intermediate
    states. For example, a new index goes from absent to delete-only, and then to write-only. Next, the old
    rows are backfilled. Finally, the index becomes public.
    Each step has the same requirement. At any time, at most two consecutive schema versions are in use.
    Consecutive states must also handle the data in compatible ways.
    Schema leases enforce "at most two". A node renews its lease regularly. If it cannot, it stops serving or
    refuses to commit. The next step waits until every lease has been renewed or has expired. At commit, a
    transaction also checks that the version it used is still valid.
    The method works in production (F1, TiDB, CockroachDB). A change takes several lease periods, and
    backfilling a large table is slow. The method is correct only as long as wrong clocks and paused processes
    do not break the leases.
see: [rolling-upgrade-mixed-rules]
