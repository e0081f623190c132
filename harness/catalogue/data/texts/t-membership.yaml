id: t-membership
asked: [S0-029]
question:
  zh: "说一下 Raft 的成员变更"
  en: "Explain Raft's membership changes"
answer:
  zh: |
    成员变更的危险在于：直接从旧配置切到新配置时，各节点切换的时刻不同，旧配置和新配置各有一个多数派，而这两个多
    数派可以不相交，于是同一个 term 里可能有两个 leader。注意不相交的是“多数派”，两组成员本身通常有交
    集。
    joint consensus：先写入 C-old,new，选举和提交都要两边各自的多数；它提交后再写 C-new。可以任意改变
    成员。
    一次只增或删一个成员：相邻配置的多数派必然相交，不需要中间态。但必须等上一次变更提交，并且新
    leader 要先在自己的 term 里提交一条日志才能开始变更（2015 年补上的条件），否则两个未提交的变更可能
    各有不相交的多数派。
    节点一旦把配置写进日志就按它计数，不等它提交；未提交的配置若被截断，要退回前一个。
    新成员先作为 learner 追上日志再参与投票；被移除的 leader 在 C-new 提交后才下台；成员变更本身不会引
    发选举。
  en: |
    Switching directly from the old configuration to the new one is dangerous. Servers switch at different
    moments, and a majority of the old members may not overlap with a majority of the new members. Then one
    term can have two leaders. Note that the majorities are disjoint, while the two groups of members usually
    overlap.
    Joint consensus first writes C-old,new. In that configuration, elections and commits need a majority of
    the old members and a majority of the new ones. After C-old,new is committed, the leader writes C-new.
    This method allows any change of members.
    You can also change one server at a time. Majorities of consecutive configurations then always overlap, so
    you need no intermediate state. But each change must be committed before the next one starts. Also, a new
    leader must commit an entry of its own term before it starts a change. This condition was added in 2015.
    Without these rules, two uncommitted changes can have majorities that do not overlap.
    A server uses a configuration as soon as the entry is in its log, committed or not. If the entry is
    truncated, the server goes back to the previous configuration.
    New members catch up as learners before they vote. A removed leader steps down when C-new is committed. A
    membership change by itself starts no election.
see: [membership-direct-vs-joint, single-server-change, single-server-change-bug, config-effective-when, add-empty-server]
shown-by: membership-direct-vs-joint
