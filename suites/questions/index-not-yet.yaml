# Questions that no suite decides yet: other designs of replication, several Raft groups, and systems that are not driven so far.
# An entry leaves this list when its suite is written.
- id: sync-all-replication
  asked: [S0-034, S3-011]
  en: "What is wrong with replication that waits for all replicas?"
  zh: "同步复制（等待所有副本）有什么问题？"
  answer:
    en: "One slow or dead replica stops all writes, so each added replica lowers availability. To go on without it, the others must agree on who is still a replica, and that is consensus again."
    zh: "一个副本变慢或宕机，所有写都会停下，所以副本越多可用性越低。要绕过它继续写，其余节点必须就“谁还是副本”达成一致，这又是共识。"
- id: nwr-quorum
  asked: [S0-035, S0-175, S0-190, S2-009]
  en: "What do quorum (NWR) reads and writes lack compared with Raft?"
  zh: "Quorum（NWR）读写相比 Raft 有什么问题？"
  answer:
    en: "W + R > N makes a read meet the last completed write, but an unfinished write can be read once and then vanish. A write-back by the reader (ABD) mends that; compare-and-set still needs consensus."
    zh: "W + R > N 只保证读能碰到最近一次完成的写；没完成的写可能先被读到、之后又读不到。读者回写（ABD）能解决这一点，但 CAS 仍然需要共识。"
- id: nwr-with-leader
  asked: [S0-036]
  en: "If quorum reads and writes also get a leader that is written first, what goes wrong?"
  zh: "如果 Quorum 读写也设置一个 leader 并且先写 leader，会有什么问题？"
  answer:
    en: "The leader has a write before any quorum has it, so a client can read a value that is lost with that leader. To mend this you need a commit point, terms and an election restriction, which is Raft."
    zh: "leader 先于 quorum 拿到写，客户端可能读到一个随 leader 宕机而丢失的值。要修好就得加上提交点、任期和选举限制，那就是 Raft。"
- id: primary-backup-failover
  asked: [S0-032, S0-033, S0-151, S0-168, S2-009]
  en: "What do a primary and its replicas lose at a failover, compared with Raft?"
  zh: "和主从复制相比，故障切换时会丢什么？多个副本如何选主？"
  answer:
    en: "They lose the acknowledged writes that the promoted replica has not received, and an old primary without fencing goes on taking writes. Raft acknowledges after a majority, elects only a node that has those writes, and fences by the term."
    zh: "被提升的副本还没收到的已确认写会丢失；没被隔离（fencing）的旧主还会继续接受写。Raft 在多数派落盘后才确认，只选有这些写的节点，并用 term 挡住旧主。"
- id: paxos-chosen-not-read
  asked: [S0-062]
  en: "Can a Paxos write reach a majority and yet not be read?"
  zh: "Paxos 的写已经到了多数派，读却可能读不到吗？"
  answer:
    en: "Yes, if the reader only looks: it may ask acceptors of which too few have the value. A read must run both phases, which brings any chosen value back."
    zh: "会，如果读者只是查看：它问到的 acceptor 里可能没有足够多的节点有这个值。读必须完整走两个阶段，这样已选定的值一定会被带回来。"
- id: dueling-proposers
  asked: [S0-020, S0-091, S0-179, S0-192]
  en: "Can proposers of Paxos hold each other up for ever, and how do its elections differ from those of Raft?"
  zh: "Paxos 会活锁吗？它的选举和 Raft 有什么区别？"
  answer:
    en: "Yes, this is the livelock of Paxos: each proposer's prepare cancels the accept of the other one. A single leader or a random backoff ends it, as random election timeouts end Raft's split votes."
    zh: "会，这就是 Paxos 的活锁：每个 proposer 的 prepare 都让对方的 accept 作废。固定一个 leader 或随机退避可以解决，正如 Raft 用随机选举超时解决分票。"
- id: byzantine-minority
  asked: [S0-122, S2-004, S2-028]
  en: "What can one lying node do to Raft?"
  zh: "一个说谎（拜占庭）的节点能对 Raft 做什么？"
  answer:
    en: "It can break every guarantee: two votes give two leaders, and a false acknowledgement loses a committed write. Authentication stops outsiders, but only a BFT protocol with 3f+1 nodes stops a lying member."
    zh: "它能破坏所有保证：投两票会产生两个 leader，虚假的确认会丢掉已提交的写。认证只能挡住外人；要挡住说谎的成员，得用 3f+1 个节点的 BFT 协议。"
- id: multi-raft-scaling
  asked: [S0-023, S0-041, S0-063, S0-064, S0-065, S0-117]
  en: "How do several Raft groups spread leaders and load?"
  zh: "multi-Raft 怎样分散 leader 和负载？"
  answer:
    en: "Each shard has its own group and leader, and a scheduler moves leaders so that every machine has its share. The groups of a machine share syncs and heartbeats; one hot key still has only one leader."
    zh: "每个分片有自己的 Raft 组和 leader，由调度器把 leader 均匀分到各台机器。同一台机器上的组共用 fsync 和心跳；一个热点 key 仍然只有一个 leader。"
- id: two-phase-commit-blocks
  asked: [S0-218]
  en: "What happens to the participants of a two-phase commit when its coordinator fails between the votes and the decision?"
  zh: "两阶段提交的协调者在投票之后、决定之前失效，参与者会怎样？"
  answer:
    en: "A participant that voted yes can neither commit nor abort, so it waits and keeps its locks until the coordinator returns. The remedy is to keep the decision in a consensus log."
    zh: "投了赞成票的参与者既不能提交也不能回滚，只能持锁等待协调者恢复。解决办法是把协调者的决定放进共识日志。"
- id: shard-migration
  asked: [S0-162, S1-033]
  en: "Is a client's request executed once while its shard moves to another group?"
  zh: "分片迁移到另一个组的过程中，客户端的请求只执行一次吗？"
  answer:
    en: "Yes, if the deduplication table moves with the data, and the old group stops serving before the new one begins. Without the table, a retry at the new group is executed a second time."
    zh: "是的，前提是去重表随数据一起迁移，并且旧组先停止服务、新组才开始。不带去重表，在新组上的重试会被再执行一次。"
