# Every question that was found, by its number: document, then place in it. `zh` is the question as it was found, `leads-to` are
# the entries of the catalogue that answer it: suites, texts, or questions that no suite decides yet.
- number: S0-001
  zh: "Raft 作用是什么？"
  en: "What is Raft for?"
  leads-to: [t-what-is-raft]
- number: S0-002
  zh: "什么是任期？"
  en: "What is a term?"
  leads-to: [t-term, term-check-off]
- number: S0-003
  zh: "raft kv读写流程"
  en: "Read and write path of a Raft KV"
  leads-to: [t-kv-path, read-mode-matrix, leader-crash-points]
- number: S0-004
  zh: "raft的优势在哪里"
  en: "What are Raft's advantages?"
  leads-to: [t-raft-strengths]
- number: S0-005
  zh: "raft中有哪些角色,怎么转换的(领导,候选人,跟随者)"
  en: "Which roles exist and how do they change into one another?"
  leads-to: [t-roles, restart-role, invariants-soak]
- number: S0-006
  zh: "Raft协议，任期是什么，任期存在哪"
  en: "What is a term and where is it stored?"
  leads-to: [current-term-lost, t-term]
- number: S0-007
  zh: "日志是什么，日志存在哪"
  en: "What is the log and where is it stored?"
  leads-to: [log-not-persisted, t-log-structure]
- number: S0-008
  zh: "日志下标是什么，存在哪里"
  en: "What is a log index and where is it stored (commitIndex, lastApplied)?"
  leads-to: [applied-index-durability, t-log-structure]
- number: S0-009
  zh: "raft 流程"
  en: "The Raft flow, end to end"
  leads-to: [t-raft-flow, invariants-soak]
- number: S0-010
  zh: "raft算法要求的最少节点数"
  en: "Minimum number of nodes Raft needs"
  leads-to: [min-cluster-size]
- number: S0-011
  zh: "raft 有哪些模块"
  en: "Which modules does Raft have?"
  leads-to: [t-raft-parts]
- number: S0-012
  zh: "raft 解决什么问题"
  en: "What problem does Raft solve?"
  leads-to: [t-what-is-raft]
- number: S0-013
  zh: "raft 幽灵复现的问题 + 解决方法"
  en: "Raft ghost-write (phantom reappearance) problem and its fix"
  leads-to: [ghost-write]
- number: S0-014
  zh: "一个任期内 follow 给 candidate 投票后然后宕机了，起来后还会再投票吗"
  en: "A follower votes for a candidate in a term and crashes: will it vote again after restart?"
  leads-to: [voted-for-lost]
- number: S0-015
  zh: "基于raft 的 kv引擎如何做？"
  en: "How to build a KV engine on Raft?"
  leads-to: [t-kv-design]
- number: S0-016
  zh: "raft选举leader需要至少几个节点同意"
  en: "How many nodes must agree to elect a leader?"
  leads-to: [votes-needed]
- number: S0-017
  zh: "raft在集群规模3个、4个节点的情况下，分别需要几个节点同意，才能选出leader"
  en: "With 3 and with 4 nodes, how many must agree to elect a leader?"
  leads-to: [votes-needed, even-cluster-2-2-split]
- number: S0-018
  zh: "paxos中节点宕机后如何去恢复数据"
  en: "How does a crashed node recover its data in Paxos?"
  leads-to: [t-paxos-recovery, amnesia-one-of-three]
- number: S0-019
  zh: "有多个 candidate 发起选举怎么解决？"
  en: "Several candidates start elections at once: how is it resolved?"
  leads-to: [simultaneous-candidates, split-vote-fixed-timeout]
- number: S0-020
  zh: "raft 和 paxos 选举流程有什么区别？"
  en: "How do Raft's and Paxos's elections differ?"
  leads-to: [t-raft-vs-paxos, dueling-proposers]
- number: S0-021
  zh: "选举超时的设置一般多久，为什么这么设置？"
  en: "How long should the election timeout be, and why?"
  leads-to: [election-timeout-choice]
- number: S0-022
  zh: "raft term id 有什么用"
  en: "What is the term id good for?"
  leads-to: [term-check-off]
- number: S0-023
  zh: "元数据服务器能做分片吗？怎么做"
  en: "Can a metadata server be sharded, and how?"
  leads-to: [t-sharding, multi-raft-scaling]
- number: S0-024
  zh: "高可用怎么做？"
  en: "How do you do high availability?"
  leads-to: [one-of-three-down, t-ha]
- number: S0-025
  zh: "分布式kv怎么实现？"
  en: "How to build a distributed KV?"
  leads-to: [t-kv-design]
- number: S0-026
  zh: "新 leader 上线怎么继续去日志复制"
  en: "How does a new leader carry on replicating the log?"
  leads-to: [log-repair-figure7, uncommitted-on-election]
- number: S0-027
  zh: "raft 这种协议要满足奇数节点吗？"
  en: "Must a Raft cluster have an odd number of nodes?"
  leads-to: [even-vs-odd-cost, even-cluster-2-2-split]
- number: S0-028
  zh: "面试官觉得是奇数，因为出现 2 2 的网络分区就不可用了，但其实 Quorum 不等于 majority，可以修改协议，实现偶数节点也能正常应对网络分区"
  en: "Quorum ≠ majority: can a changed protocol let an even cluster survive a 2-2 split?"
  leads-to: [flexible-quorums, even-cluster-2-2-split]
- number: S0-029
  zh: "说一下raft的集群变更"
  en: "Explain Raft membership change"
  leads-to: [membership-direct-vs-joint, single-server-change, t-membership]
- number: S0-030
  zh: "raft 中大多数节点提交某条日志后，未包含该日志的某个节点能成为 leader 吗？"
  en: "After a majority committed an entry, can a node without it become leader?"
  leads-to: [election-restriction]
- number: S0-031
  zh: "raft 论文中 peer 启动的时候是 follower，可以是 candidate 吗？"
  en: "A peer starts as follower in the paper; may it start as candidate?"
  leads-to: [initial-role-candidate]
- number: S0-032
  zh: "多副本如何选主？"
  en: "How do several replicas elect a primary?"
  leads-to: [one-leader-per-term, primary-backup-failover]
- number: S0-033
  zh: "多个副本写入如何保证一致性和可靠性？"
  en: "How do writes to several replicas stay consistent and reliable?"
  leads-to: [ack-before-commit, primary-backup-failover]
- number: S0-034
  zh: "如果用同步复制呢，有什么问题"
  en: "What is wrong with synchronous (all-replica) replication?"
  leads-to: [sync-all-replication]
- number: S0-035
  zh: "Quorum 读写这种方法相比 raft 的问题？"
  en: "What is wrong with quorum (NWR) reads and writes compared with Raft?"
  leads-to: [nwr-quorum]
- number: S0-036
  zh: "如果 Quorum 读写也去设置一个 leader ，然后先写 leader，这种情况会有什么问题"
  en: "If quorum reads/writes also get a leader that is written first, what goes wrong?"
  leads-to: [nwr-with-leader]
- number: S0-037
  zh: "Raft成员变更"
  en: "Raft membership change"
  leads-to: [membership-direct-vs-joint, single-server-change-bug]
- number: S0-038
  zh: "为什么raft安全"
  en: "Why is Raft safe?"
  leads-to: [invariants-soak, election-restriction, figure8-old-term-commit]
- number: S0-039
  zh: "问了项目的append操作是怎么做的，kv用什么存储"
  en: "How is the project's append operation done, and what stores the KV?"
  leads-to: [t-project-specific, retry-duplicate]
- number: S0-040
  zh: "然后问了raft的分区容错，脑裂怎么解决的"
  en: "Raft's partition tolerance, and how split brain is solved"
  leads-to: [t-split-brain, minority-leader-writes, dual-leader-service, partition-matrix]
- number: S0-041
  zh: "聊聊raft，单点负荷你怎么解决呢"
  en: "How do you relieve the single-leader load?"
  leads-to: [single-leader-bottleneck, multi-raft-scaling]
- number: S0-042
  zh: "介绍一下raft特点"
  en: "Introduce Raft's characteristics"
  leads-to: [t-raft-strengths]
- number: S0-043
  zh: "什么是强一致性，一致性有哪些"
  en: "What is strong consistency and which consistency models exist?"
  leads-to: [t-consistency-models, read-mode-matrix]
- number: S0-044
  zh: "脑裂的读取你怎么办"
  en: "What do you do about reads during split brain?"
  leads-to: [read-local-deposed-leader, dual-leader-service]
- number: S0-045
  zh: "raft是如何保证日志一致性的？"
  en: "How does Raft keep logs consistent?"
  leads-to: [consistency-check-off, invariants-soak]
- number: S0-046
  zh: "raft中follower发现日志有缺损后如何恢复？"
  en: "How does a follower that misses log entries recover?"
  leads-to: [log-repair-figure7, snapshot-lagging-follower]
- number: S0-047
  zh: "Raft 有哪些不足，怎么优化"
  en: "What are Raft's shortcomings and how to optimise?"
  leads-to: [t-raft-shortcomings, batching-pipelining, single-leader-bottleneck]
- number: S0-048
  zh: "raft有什么缺点（答了读请求也要经过follower）"
  en: "Raft's drawbacks (answer given: reads must also go through followers)"
  leads-to: [t-raft-shortcomings, read-mode-matrix, read-throughput]
- number: S0-049
  zh: "Prevote机制"
  en: "The PreVote mechanism"
  leads-to: [rejoin-term-inflation, pre-vote-conditions]
- number: S0-050
  zh: "raft 协议选举冲突的优化"
  en: "Optimising election conflicts"
  leads-to: [split-vote-fixed-timeout, simultaneous-candidates]
- number: S0-051
  zh: "说一下 raft，有什么方式减少选举次数。"
  en: "How to reduce the number of elections?"
  leads-to: [fewer-elections]
- number: S0-052
  zh: "怎么优化读请求"
  en: "How to optimise reads?"
  leads-to: [read-throughput, read-mode-matrix]
- number: S0-053
  zh: "raft leader 接受读写请求，如何优化？"
  en: "The leader takes all reads and writes: how to optimise?"
  leads-to: [read-throughput, single-leader-bottleneck]
- number: S0-054
  zh: "raft 如何避免惊群效应？raft 惊群怎么优化"
  en: "How does Raft avoid / optimise the thundering herd?"
  leads-to: [herd-of-elections]
- number: S0-055
  zh: "实现的raft跟工业的raft有什么区别吗（懵了，讲了个prevote机制，刚好看过）"
  en: "Does your Raft differ from industrial Raft (answer: PreVote)?"
  leads-to: [t-industrial-raft, fewer-elections]
- number: S0-056
  zh: "raft 如何实现从 follower 读取？"
  en: "How can Raft serve reads from followers?"
  leads-to: [follower-read]
- number: S0-057
  zh: "写操作一定是写 Leader 吗？"
  en: "Must a write always go to the leader?"
  leads-to: [write-via-follower]
- number: S0-058
  zh: "读操一定从 Leader 吗？"
  en: "Must a read always go to the leader?"
  leads-to: [follower-read, read-mode-matrix]
- number: S0-059
  zh: "能保证读到最新的吗？"
  en: "Is a read guaranteed to see the latest value?"
  leads-to: [read-local-deposed-leader, read-mode-matrix]
- number: S0-060
  zh: "如何解决，有没有优化方式？"
  en: "How to solve that, are there optimisations?"
  leads-to: [read-mode-matrix, lease-read-clock]
- number: S0-061
  zh: "主节点一直收不到大部分从节点的心跳回复会怎样。"
  en: "What happens if the leader never gets heartbeat replies from most followers?"
  leads-to: [leader-loses-majority]
- number: S0-062
  zh: "存不存在 Paxos 写虽然写到了大部分，读却没有读到？"
  en: "Can a Paxos write reach a majority and yet not be read?"
  leads-to: [paxos-chosen-not-read]
- number: S0-063
  zh: "写只能在 Leader，那性能会不会有瓶颈，怎么解决？"
  en: "Writes only on the leader: is that a bottleneck, how to solve it?"
  leads-to: [single-leader-bottleneck, multi-raft-scaling]
- number: S0-064
  zh: "怎么保证数据均匀分散到多台机器"
  en: "How to spread data evenly over machines?"
  leads-to: [t-sharding, multi-raft-scaling]
- number: S0-065
  zh: "那怎么让 Leader 尽量均匀分布？"
  en: "How to spread leaders evenly?"
  leads-to: [multi-raft-scaling]
- number: S0-066
  zh: "怎么确定集群的数量比较合适？"
  en: "How to choose the number of nodes / clusters?"
  leads-to: [cluster-size-cost]
- number: S0-067
  zh: "怎么测试的性能？"
  en: "How was performance tested?"
  leads-to: [t-how-to-benchmark, batching-pipelining]
- number: S0-068
  zh: "解释一下 WAL，必须在事务前落盘吗？"
  en: "Explain the WAL: must it be on disk before the transaction?"
  leads-to: [fsync-matrix]
- number: S0-069
  zh: "如果缓存的日志丢失了怎么办？事务会有问题吗？"
  en: "What if buffered log records are lost; is the transaction affected?"
  leads-to: [fsync-matrix, log-tail-truncated]
- number: S0-070
  zh: "为什么并发日志性能会好？（是真的疑问）"
  en: "Why does concurrent logging perform better?"
  leads-to: [leader-parallel-disk-write, batching-pipelining]
- number: S0-071
  zh: "为什么你们可以并发日志？"
  en: "Why may you log concurrently at all?"
  leads-to: [leader-parallel-disk-write]
- number: S0-072
  zh: "对比 redis 的日志。"
  en: "Compare with Redis's log (AOF)"
  leads-to: [fsync-matrix, t-redis-log]
- number: S0-073
  zh: "raft怎么保证只有一个leader"
  en: "How does Raft guarantee a single leader?"
  leads-to: [one-leader-per-term, voted-for-lost]
- number: S0-074
  zh: "RAFT如何解决网络分片"
  en: "How does Raft deal with network partitions?"
  leads-to: [partition-matrix, minority-leader-writes]
- number: S0-075
  zh: "Raft leader 选举过程"
  en: "Raft leader election procedure"
  leads-to: [t-election, simultaneous-candidates]
- number: S0-076
  zh: "RAFT是否会出现多个leader的情况，如果出现了怎么保证一致性的"
  en: "Can there be several leaders at once, and if so how is consistency kept?"
  leads-to: [dual-leader-service, one-leader-per-term]
- number: S0-077
  zh: "RAFT的消息是怎样的"
  en: "What messages does Raft use?"
  leads-to: [t-messages, message-loss-dup-reorder]
- number: S0-078
  zh: "脑裂是什么，什么情况下会出现脑裂（数据分区/Split-brain），项目中对于脑裂的情况是怎么处理的"
  en: "What is split brain, when does it arise, how does your project handle it?"
  leads-to: [t-split-brain, dual-leader-service, flexible-quorums, membership-direct-vs-joint]
- number: S0-079
  zh: "怎么保证网络分区恢复后leader无故下任的情况"
  en: "After a partition heals, how to avoid the leader being deposed for no reason?"
  leads-to: [rejoin-term-inflation]
- number: S0-080
  zh: "Split-Vote 怎么处理的"
  en: "How are split votes handled?"
  leads-to: [split-vote-fixed-timeout]
- number: S0-081
  zh: "选举投票的条件"
  en: "Conditions for granting a vote"
  leads-to: [t-election, election-restriction, vote-compare-rule, voted-for-lost]
- number: S0-082
  zh: "Raft选举哪些限制"
  en: "Which restrictions does Raft put on elections?"
  leads-to: [election-restriction, vote-compare-rule]
- number: S0-083
  zh: "Raft投票分裂怎么处理"
  en: "How are split votes handled?"
  leads-to: [split-vote-fixed-timeout]
- number: S0-084
  zh: "Raft如何防止脑裂"
  en: "How does Raft prevent split brain?"
  leads-to: [t-split-brain, dual-leader-service, minority-leader-writes]
- number: S0-085
  zh: "讲一下 raft 的选举机制，为什么要初始化为 follower"
  en: "Why does a server start as follower?"
  leads-to: [initial-role-candidate, restart-role]
- number: S0-086
  zh: "为什么要随机超时？"
  en: "Why randomised timeouts?"
  leads-to: [split-vote-fixed-timeout]
- number: S0-087
  zh: "讲一下新 leader 上任为什么要 append 一条空 entry？"
  en: "Why does a new leader append an empty entry?"
  leads-to: [noop-commit-lag, read-index-new-leader-noop, ghost-write, single-server-change-bug]
- number: S0-088
  zh: "Raft 集群发生网络分区会怎么样"
  en: "What happens to a Raft cluster under a network partition?"
  leads-to: [partition-matrix, minority-leader-writes]
- number: S0-089
  zh: "raft选举过程，节点怎么判断落后的"
  en: "How does a node decide that another is behind (election)?"
  leads-to: [vote-compare-rule]
- number: S0-090
  zh: "分区问题"
  en: "The partition problem"
  leads-to: [partition-matrix]
- number: S0-091
  zh: "选举会出现活锁问题吗"
  en: "Can elections livelock?"
  leads-to: [split-vote-fixed-timeout, partial-three-node-chain, dueling-proposers]
- number: S0-092
  zh: "出现网络分区对 raft 有什么影响？会脑裂吗，描述下场景，怎么解决？"
  en: "What does a partition do to Raft; is there split brain; describe and solve"
  leads-to: [t-split-brain, minority-leader-writes, dual-leader-service, rejoin-term-inflation]
- number: S0-093
  zh: "raft的心跳是什么？raft选举竞争问题怎么解决（心跳时间加上随机值）"
  en: "What is the heartbeat; how is election contention solved (heartbeat time plus a random value)?"
  leads-to: [election-timeout-choice, split-vote-fixed-timeout]
- number: S0-094
  zh: "Raft 实现了 CAP 中的哪两个原则"
  en: "Which two of C, A, P does Raft give?"
  leads-to: [t-cap, majority-down]
- number: S0-095
  zh: "Raft 如何高可用"
  en: "How is Raft highly available?"
  leads-to: [one-of-three-down, unavailability-during-election]
- number: S0-096
  zh: "采用什么策略保证的强一致性"
  en: "What strategy gives strong consistency?"
  leads-to: [ack-before-commit, read-mode-matrix]
- number: S0-097
  zh: "基于raft的kv存储如何实现线性一致性？"
  en: "How does a Raft KV achieve linearizability?"
  leads-to: [read-mode-matrix, retry-duplicate]
- number: S0-098
  zh: "raft协议的线性一致性是推理得出的还是实验证明出来的？"
  en: "Is Raft's linearizability proved or shown by experiment?"
  leads-to: [t-proof-vs-experiment, invariants-soak]
- number: S0-099
  zh: "你对于线性一致性怎么理解？怎么保证线性一致性？"
  en: "How do you understand and guarantee linearizability?"
  leads-to: [read-mode-matrix, retry-duplicate, t-linearizability]
- number: S0-100
  zh: "讲一下 raft 为啥能保证一致性"
  en: "Why can Raft guarantee consistency?"
  leads-to: [invariants-soak, ack-before-commit]
- number: S0-101
  zh: "raft 的可用性"
  en: "Raft's availability"
  leads-to: [unavailability-during-election, one-of-three-down, majority-down]
- number: S0-102
  zh: "raft本身能保证线性一致吗？raft本身保证了什么？"
  en: "Does Raft itself guarantee linearizability? What does it guarantee?"
  leads-to: [retry-duplicate, read-local-deposed-leader, t-linearizability]
- number: S0-103
  zh: "关于读可以有什么优化，前提是强一致？"
  en: "Which read optimisations keep strong consistency?"
  leads-to: [read-mode-matrix, lease-read-clock]
- number: S0-104
  zh: "讲一下raft共识算法，raft实现了什么一致性？"
  en: "Which consistency does Raft implement?"
  leads-to: [t-linearizability, read-mode-matrix]
- number: S0-105
  zh: "客户端总能读到最新的吗？"
  en: "Can a client always read the latest value?"
  leads-to: [read-mode-matrix, read-local-deposed-leader]
- number: S0-106
  zh: "raft 容灾"
  en: "Raft disaster tolerance"
  leads-to: [majority-down, amnesia-one-of-three, amnesia-majority, restart-all-recovers]
- number: S0-107
  zh: "Raft中如果部分节点落后，如何保证一致性"
  en: "If some nodes lag, how is consistency kept?"
  leads-to: [node-rejoin-catchup, read-lagging-follower]
- number: S0-108
  zh: "get put线性一致性怎么实现的"
  en: "How are get/put made linearizable?"
  leads-to: [read-mode-matrix, retry-put-aba]
- number: S0-109
  zh: "raft 延时提交的场景分析"
  en: "Scenario analysis of delayed commit in Raft"
  leads-to: [noop-commit-lag, figure8-old-term-commit]
- number: S0-110
  zh: "客户端网络故障怎么办？"
  en: "What if the client's network fails?"
  leads-to: [client-network-fault]
- number: S0-111
  zh: "如何防止重复请求"
  en: "How to prevent duplicate requests?"
  leads-to: [retry-duplicate, dedup-table-durability]
- number: S0-112
  zh: "客户端交互的具体实现"
  en: "Implementation of client interaction"
  leads-to: [client-network-fault, write-via-follower, t-client-protocol]
- number: S0-113
  zh: "异步 schema 变更原理"
  en: "Principle of asynchronous schema change"
  leads-to: [t-schema-change]
- number: S0-114
  zh: "异步 schema 变更的实现，真正可用吗？"
  en: "Implementation of asynchronous schema change: does it really work?"
  leads-to: [t-schema-change]
- number: S0-115
  zh: "如何处理脑裂，同步配置时出现网络分区怎么处理"
  en: "Split brain / partition while a configuration is being synchronised"
  leads-to: [config-change-in-partition, membership-direct-vs-joint]
- number: S0-116
  zh: "如果 Raft 集群超过半数节点挂了会怎么样"
  en: "What if more than half of the nodes are down?"
  leads-to: [majority-down]
- number: S0-117
  zh: "multi-Raft 原理"
  en: "How Multi-Raft works"
  leads-to: [multi-raft-scaling, t-multi-raft]
- number: S0-118
  zh: "用哈希分片好吗？"
  en: "Is hash sharding a good choice for it?"
  leads-to: [t-multi-raft]
- number: S0-119
  zh: "Leader Down 了怎么处理，怎么保障一致性"
  en: "The leader goes down: what is done, how is consistency kept?"
  leads-to: [leader-crash-points, one-of-three-down]
- number: S0-120
  zh: "raft no-op理解"
  en: "Understanding the Raft no-op"
  leads-to: [noop-commit-lag, read-index-new-leader-noop]
- number: S0-121
  zh: "raft在选举时不能正常对外提供服务，这影响大吗？"
  en: "No service during an election: does it matter?"
  leads-to: [unavailability-during-election]
- number: S0-122
  zh: "你怎么看待Raft在拜占庭问题中出现的问题，如果让你改进怎么改进（我说加固leader安全面试官直接否认，又汗流浃背了）"
  en: "Raft under Byzantine faults, and how would you improve it?"
  leads-to: [byzantine-minority, t-byzantine]
- number: S0-123
  zh: "如果单机出现网络分区会出现什么后果，你应该怎样避免这些"
  en: "What if a single machine is partitioned away, how to avoid the damage?"
  leads-to: [single-node-isolated, rejoin-term-inflation]
- number: S0-124
  zh: "Raft协议中出现网络故障导致分区时，如何解决任期号一直增加的问题"
  en: "How to stop the term from growing during a partition?"
  leads-to: [rejoin-term-inflation]
- number: S0-125
  zh: "raft如何确定一个修改是否能够读了"
  en: "How does Raft decide that a change may be read?"
  leads-to: [read-without-wait-apply, apply-before-commit, read-mode-matrix]
- number: S0-126
  zh: "raft如何commit一个log"
  en: "How does Raft commit a log entry?"
  leads-to: [figure8-old-term-commit, ack-before-commit, leader-crash-points]
- number: S0-127
  zh: "如果要进行存储和读取，写请求和读请求需要设计哪些字段"
  en: "Which fields do read and write requests need?"
  leads-to: [t-request-fields, retry-duplicate]
- number: S0-128
  zh: "给了个raft的log场景的term，一号节点是1 2，二号节点是1，三号节点是1 3。问这个时候，三号节点挂了，一号节点成为了leader，是否能够把一号节点的log同步到二和三"
  en: "Logs n1=[1,2], n2=[1], n3=[1,3]; n3 dies, n1 leads: can n1's log be replicated to n2 and n3?"
  leads-to: [log-1-2-vs-1-3]
- number: S0-129
  zh: "发生网络故障时raft协议如何工作的"
  en: "How does Raft work during network faults?"
  leads-to: [partition-matrix, message-loss-dup-reorder]
- number: S0-130
  zh: "RAFT算法，PBFT算法你是怎么结合的（项目提到的）"
  en: "How did you combine Raft and PBFT (project)?"
  leads-to: [t-project-specific, t-pbft]
- number: S0-131
  zh: "如何仿真？"
  en: "How do you simulate it?"
  leads-to: [crash-kinds, t-simulation]
- number: S0-132
  zh: "Raft哪些情况下会发生脑裂？怎么解决脑裂？面试官说主要是靠任期"
  en: "When does split brain happen; is it solved mainly by the term?"
  leads-to: [t-split-brain, term-check-off, dual-leader-service]
- number: S0-133
  zh: "分区故障恢复后由于小分区中一直存在选举，所以有的节点任期会很大，会扰乱主分区的正常工作，然后说了解决办法是Raft的prevote机制"
  en: "After healing, the minority's huge term disturbs the majority; PreVote is the fix"
  leads-to: [rejoin-term-inflation]
- number: S0-134
  zh: "raft底层选举如何实现的，leader和follower方的逻辑分别如何实现"
  en: "(6.824) How is election implemented on both sides?"
  leads-to: [t-election, t-project-specific]
- number: S0-135
  zh: "详细介绍下服务端接收到客户端的数据后进行的存储和处理操作流程"
  en: "(6.824) Server-side path of a client request"
  leads-to: [t-kv-path, leader-crash-points]
- number: S0-136
  zh: "日志快照存储和持久化存储的方式"
  en: "(6.824) How are snapshots and state persisted?"
  leads-to: [snapshot-crash-atomicity, snapshot-contents, fsync-matrix]
- number: S0-137
  zh: "什么时候更新快照以及同步快照，谁来判断是否更新快照以及如何判断"
  en: "(6.824) When are snapshots taken/sent and who decides?"
  leads-to: [snapshot-interval, snapshot-lagging-follower]
- number: S0-138
  zh: "复制日志怎么实现的"
  en: "How is log replication implemented?"
  leads-to: [t-raft-flow, batching-pipelining]
- number: S0-139
  zh: "raft的日志需要有什么特点"
  en: "What properties must the log have?"
  leads-to: [invariants-soak, t-log-structure]
- number: S0-140
  zh: "新 leader 上线怎么继续去日志复制"
  en: "How does a new leader carry on replicating?"
  leads-to: [log-repair-figure7, uncommitted-on-election]
- number: S0-141
  zh: "日志压缩如何实现的"
  en: "How is log compaction implemented?"
  leads-to: [snapshot-contents, snapshot-of-uncommitted, t-snapshot]
- number: S0-142
  zh: "什么时候做日志压缩"
  en: "When is the log compacted?"
  leads-to: [snapshot-interval]
- number: S0-143
  zh: "Raft日志覆盖和回溯的关键点（term ）"
  en: "Key points (term) of log overwrite and back-tracking"
  leads-to: [figure8-old-term-commit, log-repair-figure7]
- number: S0-144
  zh: "raft怎么进行日志同步"
  en: "How does Raft synchronise logs?"
  leads-to: [log-repair-figure7, t-raft-flow]
- number: S0-145
  zh: "Raft会存在follower比leader日志多的情况吗，如何解决"
  en: "Can a follower have more entries than the leader; what then?"
  leads-to: [log-repair-figure7, append-truncate-always]
- number: S0-146
  zh: "follower收到一个日志，有冲突怎么办"
  en: "A follower receives a conflicting entry: what happens?"
  leads-to: [log-repair-figure7, append-truncate-always, consistency-check-off]
- number: S0-147
  zh: "如果一个Follower缺了一些日志怎么发现"
  en: "How is a follower that misses entries noticed?"
  leads-to: [log-repair-figure7, consistency-check-off]
- number: S0-148
  zh: "leader 和 follower 的日志 有一个index 上的 日志 term 相同，那么之前的日志也是相同的吗？"
  en: "Same term at the same index on leader and follower: are all earlier entries the same?"
  leads-to: [consistency-check-off]
- number: S0-149
  zh: "raft kv数据库是怎么实现的；"
  en: "How is a Raft KV database implemented?"
  leads-to: [t-kv-design]
- number: S0-150
  zh: "raft能保证kv数据库不读到脏数据吗？（不能，有可能没apply到状态机上）"
  en: "Can Raft keep a KV from dirty reads? (answer given: no, entries may be unapplied)"
  leads-to: [apply-before-commit, read-without-wait-apply]
- number: S0-151
  zh: "那和mysql那些主从模式有什么区别（我答了主从模式只关注数据一致性，没有关注分布式事务的一致性）。"
  en: "How does it differ from MySQL primary/replica modes?"
  leads-to: [primary-backup-failover, t-raft-vs-mysql]
- number: S0-152
  zh: "raft中snapshot怎么实现的"
  en: "How is a snapshot implemented?"
  leads-to: [snapshot-crash-atomicity, snapshot-contents, snapshot-blocking]
- number: S0-153
  zh: "snapshot的作用是什么"
  en: "What is a snapshot for?"
  leads-to: [snapshot-lagging-follower, snapshot-interval]
- number: S0-154
  zh: "raft 中网络延迟/网络分区的情况"
  en: "Network delay / partition in Raft"
  leads-to: [partition-matrix, election-timeout-choice]
- number: S0-155
  zh: "etcd如何用raft，etcd底层是如何存储的"
  en: "How does etcd use Raft, how does it store data?"
  leads-to: [t-etcd]
- number: S0-156
  zh: "基于Raft的开源项目或中间件有什么？"
  en: "Open-source projects and middleware based on Raft"
  leads-to: [t-raft-projects]
- number: S0-157
  zh: "Redis里面使用到了Raft协议，你有了解么？ 啊？？？？"
  en: "Redis uses Raft: do you know about it?"
  leads-to: [t-redis]
- number: S0-158
  zh: "为什么zk不用raft？"
  en: "Why does ZooKeeper not use Raft?"
  leads-to: [t-zookeeper]
- number: S0-159
  zh: "实现paxos算法的工程还有哪个？"
  en: "Which other systems implement Paxos?"
  leads-to: [t-paxos-projects]
- number: S0-160
  zh: "上层业务如何使用 Raft？（面试官想的是和 etcd 那样单独作为一个存储服务"
  en: "How does an upper-layer service use Raft (library or separate store)?"
  leads-to: [t-kv-design]
- number: S0-161
  zh: "项目相关6.824 lab"
  en: "(heading) project: 6.824 lab"
  leads-to: [t-project-specific]
- number: S0-162
  zh: "分片怎么迁移"
  en: "How are shards migrated?"
  leads-to: [t-shard-migration]
- number: S0-163
  zh: "重复请求怎么解决"
  en: "How are duplicate requests solved?"
  leads-to: [retry-duplicate, dedup-table-durability]
- number: S0-164
  zh: "rpc协议简单介绍一下 继续问rpc流程和序列化"
  en: "Introduce RPC, its flow and serialisation"
  leads-to: [t-rpc]
- number: S0-165
  zh: "Rpc的Roundbin怎么回事的。"
  en: "What about RPC round-robin?"
  leads-to: [t-rpc]
- number: S0-166
  zh: "讲讲Rpc的主要工作流程。"
  en: "Main RPC work flow"
  leads-to: [t-rpc]
- number: S0-167
  zh: "如何使用Raft构建一个分布式数据库"
  en: "How to build a distributed database on Raft?"
  leads-to: [t-kv-design]
- number: S0-168
  zh: "假如我用raft实现一个分布式数据库，和我用mysql实现一个分布式数据库，二者有什么区别吗？有什么场景上的区分吗？哪个更好一点？"
  en: "A distributed database on Raft versus on MySQL: differences, scenarios, which is better?"
  leads-to: [primary-backup-failover, t-raft-vs-mysql]
- number: S0-169
  zh: "Raft prevote防止集群被vote 干扰"
  en: "PreVote keeps votes from disturbing the cluster"
  leads-to: [rejoin-term-inflation, pre-vote-conditions]
- number: S0-170
  zh: "Raft如何在leader 变化的瞬间也能保持一致性"
  en: "How does Raft stay consistent at the instant of a leader change?"
  leads-to: [leader-change-instant, old-leader-commits-old-entry]
- number: S0-171
  zh: "那如果leader磁盘坏了，又收到另一个follower的OK，但是这个follower还没有成功apply，怎么办？"
  en: "The leader's disk breaks after another follower's OK arrived, but that follower has not applied yet: what now?"
  leads-to: [leader-disk-dead]
- number: S0-172
  zh: "Leader异常下线会发生什么"
  en: "What happens when the leader goes away abnormally?"
  leads-to: [leader-crash-points, one-of-three-down]
- number: S0-173
  zh: "一共三个节点Leader挂了描述一下之后发生的事"
  en: "Three nodes, the leader dies: describe what follows"
  leads-to: [one-of-three-down]
- number: S0-174
  zh: "raft网络分区以后怎么同步日志，以及新老leader节点问题。"
  en: "After a partition, how are logs synchronised; old and new leader"
  leads-to: [minority-leader-writes, node-rejoin-catchup]
- number: S0-175
  zh: "弱一致性协议有哪些。（答Paxos，Raft，面试官说不对，这是强一致性协议）"
  en: "Which protocols are weakly consistent (Paxos/Raft is the wrong answer)?"
  leads-to: [t-weak-protocols, nwr-quorum]
- number: S0-176
  zh: "raft通过单机协程模拟和多进程的区别"
  en: "Simulating Raft with coroutines in one process versus several processes"
  leads-to: [crash-kinds, t-simulation]
- number: S0-177
  zh: "如何选举leader,判定的条件是什么(term,日志,日志index)"
  en: "How is the leader chosen, by which criteria (term, log, index)?"
  leads-to: [vote-compare-rule, election-restriction]
- number: S0-178
  zh: "raft和分布式事务的区别"
  en: "Raft versus distributed transactions"
  leads-to: [t-consensus-vs-tx]
- number: S0-179
  zh: "raft、paxos，zab 各解决的什么问题，有什么区别，有什么缺点、性能对比、选举流程区别都讲一下"
  en: "What do Raft, Paxos and ZAB solve; differences, weaknesses, performance, elections"
  leads-to: [t-raft-vs-paxos, t-zookeeper, dueling-proposers]
- number: S0-180
  zh: "raft选主过程，append entries过程"
  en: "Leader election and AppendEntries procedure"
  leads-to: [t-election, t-raft-flow]
- number: S0-181
  zh: "为什么选主要随机选举超时"
  en: "Why randomised election timeouts?"
  leads-to: [split-vote-fixed-timeout]
- number: S0-182
  zh: "怎么判断log是最新的"
  en: "How is a log judged most up to date?"
  leads-to: [vote-compare-rule]
- number: S0-183
  zh: "不随机选举超时会有什么问题"
  en: "What goes wrong without randomised timeouts?"
  leads-to: [split-vote-fixed-timeout]
- number: S0-184
  zh: "raft的term有什么作用"
  en: "What is the term for?"
  leads-to: [term-check-off]
- number: S0-185
  zh: "raft现在有什么应用，raft强一致性的应用场景，抛开应用场景强一致性和弱一致性应该怎么选择"
  en: "Where is Raft used; how to choose strong or weak consistency?"
  leads-to: [t-raft-projects, t-consistency-models]
- number: S0-186
  zh: "Paxos项目做了什么"
  en: "What did the Paxos project do?"
  leads-to: [t-project-specific]
- number: S0-187
  zh: "Raft能当注册中心吗（当然可以"
  en: "Can Raft be a service registry?"
  leads-to: [t-registry, majority-down]
- number: S0-188
  zh: "讲一下paxos（因为聊的很开心，我直接说我就开始吟唱了😼"
  en: "Explain Paxos"
  leads-to: [t-raft-vs-paxos]
- number: S0-189
  zh: "从CAP--》PACELC"
  en: "From CAP to PACELC"
  leads-to: [t-cap]
- number: S0-190
  zh: "应该再讲NWR的"
  en: "NWR should be explained too"
  leads-to: [nwr-quorum]
- number: S0-191
  zh: "然后Paxos"
  en: "then Paxos"
  leads-to: [t-raft-vs-paxos]
- number: S0-192
  zh: "活锁"
  en: "Livelock"
  leads-to: [dueling-proposers, split-vote-fixed-timeout]
- number: S0-193
  zh: "mutil-paxos"
  en: "Multi-Paxos"
  leads-to: [t-raft-vs-paxos, ghost-write]
- number: S0-194
  zh: "你觉得raft和paxos他们有什么本质的区别吗？它为了工程实现丢弃了什么东西？"
  en: "Essential difference between Raft and Paxos; what did Raft give up for engineering?"
  leads-to: [t-raft-vs-paxos]
- number: S0-195
  zh: "讲讲raft的子功能过程"
  en: "Raft's sub-problems"
  leads-to: [t-raft-parts]
- number: S0-196
  zh: "如果有个节点落后其他节点很多日志，raft怎么处理？"
  en: "A node is far behind the others: what does Raft do?"
  leads-to: [snapshot-lagging-follower, node-rejoin-catchup]
- number: S0-197
  zh: "有个读请求到了follower，raft怎么操作"
  en: "A read reaches a follower: what does Raft do?"
  leads-to: [follower-read]
- number: S0-198
  zh: "读请求正好打到了刚才那个落后了很多日志的节点上怎么办？"
  en: "The read hits exactly the node that is far behind: what then?"
  leads-to: [read-lagging-follower]
- number: S0-199
  zh: "如果实现了线性一致性读，是可以从follower读的"
  en: "With linearizable reads implemented, followers may serve reads"
  leads-to: [follower-read]
- number: S0-200
  zh: "三节点，有一个节点（可能是leader可能是follower宕机），说下此时集群内部是什么情况"
  en: "Three nodes, one (leader or follower) dies: state of the cluster?"
  leads-to: [one-of-three-down]
- number: S0-201
  zh: "宕机节点重新加入集群后发生什么？"
  en: "What happens when the dead node comes back?"
  leads-to: [node-rejoin-catchup, rejoin-term-inflation]
- number: S0-202
  zh: "网络分区时，候选者的term不停+1后，另外两个节点正常服务，网络恢复后，集群发生什么？"
  en: "Partition: the candidate's term keeps growing while two nodes serve; what happens after healing?"
  leads-to: [rejoin-term-inflation]
- number: S0-203
  zh: "最后说到raft，面试官问raft怎么应对脑裂，我说根据Leader Election和Log Replication，Raft不会有实质的脑裂现象，面试官还举了一些场景，不过我觉得那些场景上述两个机制都覆盖到了，然后就没有然后了"
  en: "How does Raft face split brain (answer given: there is no real split brain)?"
  leads-to: [t-split-brain, dual-leader-service, read-local-deposed-leader]
- number: S0-204
  zh: "raft分布式集群的项目，"
  en: "(lead-in) the distributed Raft cluster project"
  leads-to: [t-project-specific]
- number: S0-205
  zh: "raft算法整体介绍"
  en: "Overall introduction to Raft"
  leads-to: [t-raft-flow]
- number: S0-206
  zh: "为什么节点个数是奇数（节约成本）"
  en: "Why an odd number of nodes (saves cost)?"
  leads-to: [even-vs-odd-cost]
- number: S0-207
  zh: "3个结点，其中两个无法通讯会怎样（Leader和可通讯的结点保持连接）"
  en: "Three nodes, two of which cannot talk: what happens (answer given: the leader stays with the reachable node)?"
  leads-to: [partial-three-node-chain]
- number: S0-208
  zh: "如何扩容，增加结点如何数据迁移（没做）"
  en: "How to add nodes, how does data move?"
  leads-to: [add-empty-server, single-server-change]
- number: S0-209
  zh: "商用的zookeeper和redis怎么做的"
  en: "How do commercial ZooKeeper and Redis do it?"
  leads-to: [t-zookeeper, t-redis]
- number: S0-210
  zh: "LSM-tree 存储引擎和 Raft 的关系"
  en: "LSM-tree storage engine and Raft"
  leads-to: [t-lsm]
- number: S0-211
  zh: "出现网络分区，会脑裂吗"
  en: "Is there split brain under a partition?"
  leads-to: [t-split-brain, dual-leader-service, minority-leader-writes]
- number: S0-212
  zh: "raft 这种协议要满足奇数节点吗？面试官觉得是奇数，因为出现 2 2 的网络分区就不可用了，但其实 Quorum 不等于 majority，可以修改协议，实现偶数节点也能正常应对网络分区"
  en: "Odd nodes? 2-2 split? Quorum ≠ majority (asked again)"
  leads-to: [flexible-quorums, even-cluster-2-2-split]
- number: S0-213
  zh: "项目6.824；"
  en: "(heading) project 6.824"
  leads-to: [t-project-specific]
- number: S0-214
  zh: "raft强一致，什么叫强一致；向客户端保证了什么问题；"
  en: "What is strong consistency; what is promised to clients?"
  leads-to: [t-linearizability, read-mode-matrix]
- number: S0-215
  zh: "从leader读比较强，从follower读的时候怎么办（讲了zk的FIFO队列和readIndex）"
  en: "Reading from a follower (ZooKeeper FIFO, ReadIndex)"
  leads-to: [follower-read, session-monotonic-reads]
- number: S0-216
  zh: "leader失效了解过吗，怎么保证你读的时候leader还是真正的leader？（说了读之前先发个心跳）"
  en: "Leader expiry: how do you know the leader is still the leader when you read (heartbeat first)?"
  leads-to: [read-index-unconfirmed, read-mode-matrix]
- number: S0-217
  zh: "这个太浪费资源了，还有其他办法吗，提示一下和任期相关（没想到，后来突然想起了lease机制，但是不太会说，然后面试官可能赶时间，就帮我从头捋了一遍，我就在那“啊对对对我就想说这个”）"
  en: "That is wasteful: another way, related to the term (lease)?"
  leads-to: [lease-read-clock, lease-without-stickiness]
- number: S0-218
  zh: "分布式一致性怎么保证，mysql的XA和tcc"
  en: "How is distributed consistency ensured; MySQL XA and TCC"
  leads-to: [t-2pc, t-consensus-vs-tx]
- number: S1-001
  zh: "领导选举流程"
  en: "Leader election procedure"
  leads-to: [t-election]
- number: S1-002
  zh: "选举限制"
  en: "Election restriction"
  leads-to: [election-restriction, vote-compare-rule]
- number: S1-003
  zh: "什么时候发起选举"
  en: "When is an election started?"
  leads-to: [election-timeout-choice, t-election]
- number: S1-004
  zh: "什么节点才可以做领导"
  en: "Which nodes may become leader?"
  leads-to: [election-restriction, vote-compare-rule]
- number: S1-005
  zh: "日志复制流程、日志结构及特点"
  en: "Log replication, structure, properties"
  leads-to: [t-raft-flow, t-log-structure]
- number: S1-006
  zh: "日志不正常情况、如何保证日志的正常复制"
  en: "Abnormal logs; how correct replication is ensured"
  leads-to: [log-repair-figure7, consistency-check-off]
- number: S1-007
  zh: "网络分区下数据一致性怎么解决"
  en: "Data consistency under a partition"
  leads-to: [minority-leader-writes, partition-matrix]
- number: S1-008
  zh: "raft 一致性怎么实现"
  en: "How is consistency implemented?"
  leads-to: [ack-before-commit, invariants-soak]
- number: S1-009
  zh: "如何保证安全性"
  en: "How is safety guaranteed?"
  leads-to: [invariants-soak, election-restriction, figure8-old-term-commit]
- number: S1-010
  zh: "日志压缩流程、快照结构"
  en: "Log compaction procedure, snapshot structure"
  leads-to: [snapshot-contents, snapshot-of-uncommitted, snapshot-lagging-follower]
- number: S1-011
  zh: "成员变更、联合共识流程"
  en: "Membership change: joint consensus"
  leads-to: [membership-direct-vs-joint]
- number: S1-012
  zh: "单节点变更流程"
  en: "Membership change: one node at a time"
  leads-to: [single-server-change, single-server-change-bug]
- number: S1-013
  zh: "prevote 机制应对的场景、具体流程"
  en: "PreVote: scenario and procedure (and the explanation in lines 13–15)"
  leads-to: [rejoin-term-inflation, pre-vote-conditions]
- number: S1-014
  zh: "Lease 机制应对的场景、具体流程"
  en: "Lease: scenario and procedure"
  leads-to: [lease-read-clock, lease-without-stickiness]
- number: S1-015
  zh: "节点故障后为何不重置为Candidate，而是Follower"
  en: "Why is a restarted node Follower and not Candidate?"
  leads-to: [initial-role-candidate, restart-role]
- number: S1-016
  zh: "多个节点同时选举能否成功？"
  en: "Can several simultaneous elections succeed?"
  leads-to: [simultaneous-candidates]
- number: S1-017
  zh: "选举时不首先投给自己呢？"
  en: "What if a candidate does not vote for itself first?"
  leads-to: [vote-self-first]
- number: S1-018
  zh: "Ｍaster在准备Commit某条Log的时候挂了，Raft如何保证一致性？"
  en: "The master dies just as it is about to commit an entry: how is consistency kept?"
  leads-to: [leader-crash-points, uncommitted-on-election]
- number: S1-019
  zh: "假设Ａ, B, C三节点，A为Leader。A和B之间出现分区，但是A, C和B, C之间连接不受影响，会导致Leader频繁切换，有什么方法优化？"
  en: "A (leader), B, C; A–B cut, A–C and B–C fine: leader flapping; how to optimise?"
  leads-to: [partial-three-node-chain]
- number: S1-020
  zh: "Raft协议的leader选举，正常情况下，网络抖动造成follower发起leader选举，且该follower的Term比现有leader高，集群中所有结点的日志信息当前一致，这种情况下会选举成功吗？"
  en: "Jitter makes a follower start an election with a higher term; all logs equal: does the election succeed?"
  leads-to: [jitter-election-equal-logs]
- number: S1-021
  zh: "假设硬件或软件错误破坏了 Leader 为某个特定 Follower 存储的 nextIndex 值。这是否会影响系统的安全？请简要解释你的答案"
  en: "nextIndex of a follower is corrupted on the leader: is safety affected?"
  leads-to: [next-index-corrupted]
- number: S1-022
  zh: "假设你实现了 Raft，并将它部署在同一个数据中心的所有服务器上。现在假设你要将系统部署到分布在世界各地的不同数据中心的每台服务器，与单数据中心版本相比，多数据中心的 Raft 需要做哪些更改？为什么？"
  en: "From one data centre to world-wide data centres: what must change in Raft and why?"
  leads-to: [wan-deployment]
- number: S1-023
  zh: "假设 Follower 崩溃了，并且当它重启时，它最近的投票信息已丢失。该 Follower 重新加入集群是否安全？"
  en: "A follower restarts having lost votedFor: may it rejoin?"
  leads-to: [voted-for-lost]
- number: S1-024
  zh: "另一假设崩溃期间 Follower 的日志被截断（truncated）了，日志丢失了最后的一些记录。该 Follower 重新加入集群是否安全？"
  en: "A follower restarts with the tail of its log lost: may it rejoin?"
  leads-to: [log-tail-truncated]
- number: S1-025
  zh: "即使其它服务器认为 Leader 崩溃并选出了新的 Leader 后，（老的）Leader 依然可能继续运行。新的 Leader 将与集群中的多数派联系并更新它们的任期，因此，老的 Leader 将在与多数派中的任何一台服务器通信后立即下台。然而，与此期间，它也可以继续充当 Leader，并向尚未被新 Leader 联系到的 Follower 发出请求；此外，客户端可以继续向老的 Leader 发送请求。我们知道，在选举结束后，老的 Leader 不能提交（commit）任何新的日志记录，因为这样做需要联系选举多数派中的至少一台服务器。但是，老的 Leader 是否有可能执行一个成功 AppendEntries RPC，从而完成在选举开始前收到的旧日志记录的提交？如果可以，请解释这种情况是如何发生的，并讨论这是否会给 Raft 协议带来问题。如果不能发生这种情况，请说明原因。"
  en: "Can the old leader still complete the commit of an entry received before the election; is it a problem?"
  leads-to: [old-leader-commits-old-entry]
- number: S1-026
  zh: "在配置变更过程中，如果当前 Leader 不在 C-new 中，一旦 C-new 的日志记录被提及，它就会下台。然而，这意味着有一段时间，Leader 不属于它所领导的集群（Leader 上存储的当前配置条目是 C-new，它不包括 Leader）。假设修改算法，如果 C-new 不包含 Leader，则使 Leader 在其日志存储了 C-new 时就立即下台。这种方法可能发生的最坏情况是什么？"
  en: "Leader not in C-new steps down as soon as C-new is in its log: worst case?"
  leads-to: [remove-leader-step-down]
- number: S1-027
  zh: "Raft 如何在 leader 变化的一瞬间也能保持一致性"
  en: "How does Raft stay consistent at the instant of a leader change?"
  leads-to: [leader-change-instant, old-leader-commits-old-entry]
- number: S1-028
  zh: "raft 日志覆盖和回溯的关键点"
  en: "Key points of log overwrite and back-tracking"
  leads-to: [figure8-old-term-commit, log-repair-figure7]
- number: S1-029
  zh: "raft 算法有什么不足"
  en: "Raft's shortcomings"
  leads-to: [t-raft-shortcomings]
- number: S1-030
  zh: "raft 出现双主时能对外提供服务吗"
  en: "With two leaders, can Raft serve clients?"
  leads-to: [dual-leader-service]
- number: S1-031
  zh: "Raft选主过程、脑裂问题如何解决、网络分区恢复后发生什么"
  en: "Election, split brain, and what follows healing"
  leads-to: [rejoin-term-inflation, minority-leader-writes]
- number: S1-032
  zh: "节点重启后如何恢复数据、日志如何记录、日志压缩"
  en: "How a restarted node recovers; logging; compaction"
  leads-to: [restart-all-recovers, fsync-matrix, snapshot-interval]
- number: S1-033
  zh: "分片控制器的作用、是否是单节点部署、迁移分片数据是同步还是异步"
  en: "Shard controller; single node? migration sync or async?"
  leads-to: [t-shard-migration]
- number: S1-034
  zh: "从节点能否处理读请求"
  en: "Can a follower serve reads?"
  leads-to: [follower-read]
- number: S1-035
  zh: "单点负荷怎么解决"
  en: "How to relieve single-point load?"
  leads-to: [single-leader-bottleneck]
- number: S1-036
  zh: "一致性有哪些"
  en: "Which consistency models are there?"
  leads-to: [t-consistency-models]
- number: S1-037
  zh: "先按答案来，再按这些题目去源码中验证，这个过程加深印象"
  en: "(instruction) take the answers, then verify each against source code"
  leads-to: [t-links]
- number: S1-038
  zh: "https://www.jianshu.com/p/b28e73eefa88"
  en: "(link) reading material"
  leads-to: [t-links]
- number: S1-039
  zh: "https://blog.csdn.net/daaikuaichuan/article/details/98627822"
  en: "(link) reading material"
  leads-to: [t-links]
- number: S1-040
  zh: "https://juejin.cn/post/6902221596765716488"
  en: "(link) reading material"
  leads-to: [t-links]
- number: S1-041
  zh: "https://zhuanlan.zhihu.com/p/187506841"
  en: "(link) reading material"
  leads-to: [t-links]
- number: S1-042
  zh: "https://zhuanlan.zhihu.com/p/169840204"
  en: "(link) reading material"
  leads-to: [t-links]
- number: S1-043
  zh: "https://zhuanlan.zhihu.com/p/169904153"
  en: "(link) reading material"
  leads-to: [t-links]
- number: S1-044
  zh: "https://github.com/baidu/braft/blob/master/docs/cn/raft_protocol.md"
  en: "(link) reading material"
  leads-to: [t-links]
- number: S1-045
  zh: "源码解读"
  en: "(heading) source walk-throughs"
  leads-to: [t-links]
- number: S2-001
  zh: "什么叫复制日志的一致性算法，复制日志是什么意思"
  en: "What is a replicated-log consensus algorithm, what does replicated log mean?"
  leads-to: [t-replicated-log]
- number: S2-002
  zh: "什么是拜占庭将军问题"
  en: "What is the Byzantine generals problem?"
  leads-to: [t-byzantine]
- number: S2-003
  zh: "一致性算法有什么特性"
  en: "Properties of consensus algorithms"
  leads-to: [t-consensus-properties]
- number: S2-004
  zh: "拜占庭将军问题的解决方案是什么？"
  en: "What solves the Byzantine generals problem?"
  leads-to: [t-byzantine, t-pbft, byzantine-minority]
- number: S2-005
  zh: "分布式系统解决了什么问题？"
  en: "What do distributed systems solve?"
  leads-to: [t-ds-basics]
- number: S2-006
  zh: "当今分布式系统面临的挑战是什么？"
  en: "Challenges of distributed systems today"
  leads-to: [t-ds-basics]
- number: S2-007
  zh: "什么是分布式共识算法？"
  en: "What is a distributed consensus algorithm?"
  leads-to: [t-consensus-properties]
- number: S2-008
  zh: "共识和一致性的区别"
  en: "Consensus versus consistency"
  leads-to: [t-consensus-vs-consistency]
- number: S2-009
  zh: "除了分布式共识算法，要达成分布式一致性还有什么手段"
  en: "Other means than consensus for distributed consistency"
  leads-to: [t-other-means, primary-backup-failover, nwr-quorum]
- number: S2-010
  zh: "FLR不可能定理是什么？"
  en: "What is the FLP (sic: FLR) impossibility theorem?"
  leads-to: [t-flp, split-vote-fixed-timeout]
- number: S2-011
  zh: "分布式算法中的安全性(safety)和活性(liveness)是什么?"
  en: "What are safety and liveness?"
  leads-to: [t-safety-liveness]
- number: S2-012
  zh: "分布式共识和分布式事务的区别？"
  en: "Consensus versus distributed transactions"
  leads-to: [t-consensus-vs-tx]
- number: S2-013
  zh: "Raft算法，commitIndex和lastApplied分别是什么意思，有什么区别"
  en: "commitIndex and lastApplied: meaning and difference"
  leads-to: [applied-index-durability, t-commit-vs-applied]
- number: S2-014
  zh: "Raft算法比起其它共识算法有什么优势?"
  en: "Advantages over other consensus algorithms"
  leads-to: [t-raft-strengths]
- number: S2-015
  zh: "Raft算法的原则和特性"
  en: "Principles and properties of Raft (the five)"
  leads-to: [invariants-soak, uncommitted-on-election]
- number: S2-016
  zh: "Raft算法如何解决follower日志不一致问题？"
  en: "How does Raft repair inconsistent follower logs?"
  leads-to: [log-repair-figure7]
- number: S2-017
  zh: "Raft算法如何解决网络分区导致的双主问题？"
  en: "How does Raft resolve two leaders after a partition?"
  leads-to: [dual-leader-service, minority-leader-writes]
- number: S2-018
  zh: "如何解决客户端访问错误leader导致的一致性问题？"
  en: "How to solve clients talking to the wrong leader?"
  leads-to: [read-local-deposed-leader, read-index-unconfirmed]
- number: S2-019
  zh: "Raft算法如何解决Leader提交状态机后crash导致客户端重试的问题？"
  en: "The leader applied, then crashed: how is the client's retry handled?"
  leads-to: [retry-duplicate, retry-put-aba]
- number: S2-020
  zh: "Raft算法如何解决配置变化下新老集群配置不一致导致多主的问题？"
  en: "Configuration change: two majorities, several leaders; how solved?"
  leads-to: [membership-direct-vs-joint, single-server-change-bug]
- number: S2-021
  zh: "Raft算法Pre-vote的作用是什么？解决了什么场景？"
  en: "What is Pre-vote for, which scenario does it solve (and its stated conditions, lines 226–228)?"
  leads-to: [rejoin-term-inflation, pre-vote-conditions]
- number: S2-022
  zh: "Raft算法Pre-vote机制导致下图场景下的活性问题，如何解决？"
  en: "PreVote's liveness problem in the pictured scenario: how to solve it?"
  leads-to: [pre-vote-liveness-hole]
- number: S2-023
  zh: "Raft算法的Learner是什么？作用是什么？"
  en: "What is a learner, what is it for?"
  leads-to: [add-empty-server]
- number: S2-024
  zh: "Raft算法日志压缩的关键点是什么？"
  en: "Key points of log compaction"
  leads-to: [snapshot-contents, snapshot-of-uncommitted, compact-before-durable]
- number: S2-025
  zh: "Raft算法什么场景下需要witnesses节点？"
  en: "When are witness nodes needed?"
  leads-to: [witness-two-plus-one]
- number: S2-026
  zh: "Raft算法Linearizable语义如何理解？"
  en: "How to understand linearizable semantics?"
  leads-to: [t-linearizability, read-mode-matrix]
- number: S2-027
  zh: "如何解决脏读问题？"
  en: "How to solve dirty reads?"
  leads-to: [apply-before-commit]
- number: S2-028
  zh: "Raft算法不存在拜占庭故障问题，为什么？"
  en: "Why does Raft not have Byzantine faults?"
  leads-to: [byzantine-minority, t-byzantine]
- number: S2-029
  zh: "Raft算法是如何保证Leader变换时的log一致性问题？"
  en: "How does Raft keep the log consistent across leader changes?"
  leads-to: [leader-change-instant, figure8-old-term-commit, uncommitted-on-election]
- number: S2-030
  zh: "Raft算法为什么说Log日志一定要持久化？不持久化的后果是什么？"
  en: "Why must the log be persisted; what if it is not?"
  leads-to: [log-not-persisted, amnesia-one-of-three]
- number: S2-031
  zh: "半数节点以上复位且数据丢失，剩余的Leader或者节点是否能成功升主？"
  en: "More than half of the nodes reset and lost data: can the remaining leader/node win an election?"
  leads-to: [amnesia-majority]
- number: S2-032
  zh: "Raft算法如何解决Leader已经Commit但是follower尚未commit时，Leader Crash后数据不丢失的情况？"
  en: "The leader committed, followers have not; the leader crashes: how is the data kept?"
  leads-to: [uncommitted-on-election, leader-crash-points]
- number: S2-033
  zh: "Raft算法如何在运行时生产快照？"
  en: "How to take a snapshot at run time?"
  leads-to: [snapshot-blocking, snapshot-crash-atomicity]
- number: S2-034
  zh: "Raft算法-快照存储需要注意什么？"
  en: "What to mind when storing snapshots?"
  leads-to: [snapshot-crash-atomicity, compact-before-durable]
- number: S2-035
  zh: "(1) 保存和加载快照"
  en: "(1) saving and loading snapshots"
  leads-to: [snapshot-crash-atomicity, snapshot-contents]
- number: S2-036
  zh: "(2) 传输快照"
  en: "(2) transferring snapshots"
  leads-to: [snapshot-transfer-interrupted, stale-snapshot-install]
- number: S2-037
  zh: "(3) 消除不安全的日志访问和丢弃日志条目"
  en: "(3) eliminating unsafe log access and discarding entries"
  leads-to: [compact-before-durable, snapshot-lagging-follower]
- number: S2-038
  zh: "(4) 写时复制的缺点和其它解决方案"
  en: "(4) drawbacks of copy-on-write and other solutions"
  leads-to: [snapshot-blocking]
- number: S2-039
  zh: "Raft算法-批处理和流水线"
  en: "Batching and pipelining"
  leads-to: [batching-pipelining]
- number: S3-001
  zh: "增加或者减少的成员太多了，导致旧成员组和新成员组没有交集，因此出现了双主"
  en: "(claim) problem of ordinary membership change: 3 → 5, two leaders"
  leads-to: [membership-direct-vs-joint, config-effective-when]
- number: S3-002
  zh: "Raft解决方法是每次成员变更只允许增加或删除一个成员（如果要变更多个成员，连续变更多次）"
  en: "(claim) one member at a time solves it"
  leads-to: [single-server-change, single-server-change-bug, overlapping-config-changes]
- number: S3-003
  zh: "1、Raft分为哪几个部分？"
  en: "Which parts make up Raft?"
  leads-to: [t-raft-parts]
- number: S3-004
  zh: "2、Raft中任何节点都可以发起选举吗？"
  en: "May any node start an election?"
  leads-to: [t-who-may-campaign, witness-two-plus-one, add-empty-server]
- number: S3-005
  zh: "3、Raft中选举中给候选人投票的前提？"
  en: "Preconditions for granting a vote"
  leads-to: [vote-compare-rule, election-restriction, voted-for-lost]
- number: S3-006
  zh: "4、Raft网络分区下的数据一致性怎么解决？"
  en: "Data consistency under a partition"
  leads-to: [minority-leader-writes, partition-matrix]
- number: S3-007
  zh: "5、Raft数据一致性如何实现？"
  en: "How is data consistency implemented?"
  leads-to: [ack-before-commit, invariants-soak]
- number: S3-008
  zh: "6、Raft的日志有什么特点？"
  en: "Properties of Raft's log"
  leads-to: [t-log-structure, invariants-soak]
- number: S3-009
  zh: "7、Raft和Paxos的区别和优缺点？"
  en: "Raft versus Paxos"
  leads-to: [t-raft-vs-paxos]
- number: S3-010
  zh: "8、Raft prevote机制？"
  en: "The PreVote mechanism"
  leads-to: [rejoin-term-inflation, pre-vote-conditions]
- number: S3-011
  zh: "9、Raft里面怎么保证数据被commit，leader宕机了会怎样，之前的没提交的数据会怎样？"
  en: "How is commit ensured; the leader crashes: what about uncommitted data?"
  leads-to: [leader-crash-points, uncommitted-on-election, sync-all-replication]
- number: S3-012
  zh: "10、Raft日志压缩是怎么实现的？"
  en: "How is log compaction implemented?"
  leads-to: [snapshot-contents, snapshot-of-uncommitted]
- number: S3-013
  zh: "增加或删除节点呢？？"
  en: "Adding or removing nodes?"
  leads-to: [single-server-change, add-empty-server, removed-server-disrupts]
- number: S3-014
  zh: "11、Raft里面的lease机制是什么，有什么作用？"
  en: "What is the lease mechanism for?"
  leads-to: [lease-read-clock, lease-without-stickiness, dual-leader-service]
- number: S3-015
  zh: "12、Raft协议的leader选举，正常情况下，网络抖动造成follower发起leader选举"
  en: "Jitter-caused election with equal logs: does it succeed?"
  leads-to: [jitter-election-equal-logs]
- number: S3-016
  zh: "做snapshot既不要做的太频繁"
  en: "(claim) how often to snapshot"
  leads-to: [snapshot-interval]
- number: S3-017
  zh: "可以通过使用copy-on-write技术避免snapshot过程影响正常日志同步"
  en: "(claim) copy-on-write keeps snapshots from blocking replication"
  leads-to: [snapshot-blocking]
- number: S3-018
  zh: "只能对已经提交的日志记录进行snapshot"
  en: "(claim) only committed entries may be snapshotted"
  leads-to: [snapshot-of-uncommitted]
- number: S3-019
  zh: "Leader只能推进commit index来提交当前term的已经复制到大多数服务器上的日志"
  en: "(claim) only current-term entries are committed by counting"
  leads-to: [figure8-old-term-commit]
- number: S3-020
  zh: "一个Follower可能会丢失掉Leader上的一些条目，也有可能包含一些Leader没有的条目"
  en: "(claim) Figure 7 divergences"
  leads-to: [log-repair-figure7]
- number: S4-001
  zh: "raft 用在什么地方"
  en: "Where is Raft used?"
  leads-to: [t-raft-projects]
- number: S4-002
  zh: "如何发起选举"
  en: "How is an election started?"
  leads-to: [t-election, vote-compare-rule]
- number: S4-003
  zh: "如何避免同时成为candidate"
  en: "How to avoid several candidates at once?"
  leads-to: [split-vote-fixed-timeout, simultaneous-candidates]
- number: S4-004
  zh: "常见的分布式故障如何解决,"
  en: "How are the common failures handled (leader dies after the ack)?"
  leads-to: [leader-crash-points, uncommitted-on-election]
- number: S4-005
  zh: "怎么选择最新, 最多数据的候选者作为新的 leader 呢"
  en: "How is the candidate with the newest / most data chosen?"
  leads-to: [vote-compare-rule]
- number: S4-006
  zh: "raft 是否是强一致的"
  en: "Is Raft strongly consistent, and how?"
  leads-to: [read-mode-matrix, read-index-unconfirmed]
- number: S4-007
  zh: "为什么要提交一个blankno-opentry ? 没懂"
  en: "Why commit a blank no-op entry? (“did not understand”)"
  leads-to: [read-index-new-leader-noop, noop-commit-lag, ghost-write]
- number: S4-008
  zh: "如何保证客户端请求只执行了一次呢？"
  en: "How is a client request executed exactly once?"
  leads-to: [retry-duplicate, dedup-table-durability]
- number: S4-009
  zh: "日志一致性的保证"
  en: "Guarantees of log consistency"
  leads-to: [consistency-check-off, log-repair-figure7]
- number: S4-010
  zh: "定期备份，snapshot"
  en: "Periodic backup, snapshot"
  leads-to: [snapshot-interval, snapshot-lagging-follower, snapshot-blocking]
- number: S4-011
  zh: "Raft网络分区下的数据一致性怎么解决？"
  en: "Data consistency under a partition"
  leads-to: [minority-leader-writes, dual-leader-service]
