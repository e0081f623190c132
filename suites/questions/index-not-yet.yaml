# Questions that no suite decides yet: other designs of replication, several Raft groups, and systems that are not driven so far.
# An entry leaves this list when its suite is written.
- id: sync-all-replication
  asked: [S0-034, S3-011]
  en: "What is wrong with replication that waits for all replicas?"
  zh: "同步复制（等待所有副本）有什么问题？"
- id: nwr-quorum
  asked: [S0-035, S0-175, S0-190, S2-009]
  en: "What do quorum (NWR) reads and writes lack compared with Raft?"
  zh: "Quorum（NWR）读写相比 Raft 有什么问题？"
- id: nwr-with-leader
  asked: [S0-036]
  en: "If quorum reads and writes also get a leader that is written first, what goes wrong?"
  zh: "如果 Quorum 读写也设置一个 leader 并且先写 leader，会有什么问题？"
- id: primary-backup-failover
  asked: [S0-032, S0-033, S0-151, S0-168, S2-009]
  en: "What do a primary and its replicas lose at a failover, compared with Raft?"
  zh: "和主从复制相比，故障切换时会丢什么？多个副本如何选主？"
- id: paxos-chosen-not-read
  asked: [S0-062]
  en: "Can a Paxos write reach a majority and yet not be read?"
  zh: "Paxos 的写已经到了多数派，读却可能读不到吗？"
- id: dueling-proposers
  asked: [S0-020, S0-091, S0-179, S0-192]
  en: "Can proposers of Paxos hold each other up for ever, and how do its elections differ from those of Raft?"
  zh: "Paxos 会活锁吗？它的选举和 Raft 有什么区别？"
- id: byzantine-minority
  asked: [S0-122, S2-004, S2-028]
  en: "What can one lying node do to Raft?"
  zh: "一个说谎（拜占庭）的节点能对 Raft 做什么？"
- id: multi-raft-scaling
  asked: [S0-023, S0-041, S0-063, S0-064, S0-065, S0-117]
  en: "How do several Raft groups spread leaders and load?"
  zh: "multi-Raft 怎样分散 leader 和负载？"
- id: two-phase-commit-blocks
  asked: [S0-218]
  en: "What happens to the participants of a two-phase commit when its coordinator fails between the votes and the decision?"
  zh: "两阶段提交的协调者在投票之后、决定之前失效，参与者会怎样？"
- id: shard-migration
  asked: [S0-162, S1-033]
  en: "Is a client's request executed once while its shard moves to another group?"
  zh: "分片迁移到另一个组的过程中，客户端的请求只执行一次吗？"
