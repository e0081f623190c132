id: t-redis
asked: [S0-157, S0-209]
question:
  zh: "Redis 里用到 Raft 了吗？商用的 Redis 怎么做高可用？"
  en: "Does Redis use Raft, and how does Redis stay available?"
answer:
  zh: |
    Redis 本身不用 Raft 复制数据：数据从主到从是异步复制，写在主节点执行后就确认。
    用到的只是相似的选举。Sentinel：多个 Sentinel 认为主节点下线后，按 epoch 用多数票选出一个 Sentinel
    来执行故障切换；quorum 参数只决定何时判定下线，真正切换还需要 Sentinel 的多数。
    Cluster：从节点带着递增的 epoch 向各主节点要票，得到主节点多数才接管槽位；复制进度靠前的从节点会更
    早发起。
    因此切换可能丢掉已确认的写，分区时旧主节点在一段时间内还会接受写。min-replicas-to-write 和 WAIT 能
    减小、但不能消除这种丢失。
    RedisRaft 是另外的模块，用 Raft 复制命令，与普通 Redis 的保证不同。
  en: |
    Redis does not use Raft to replicate data. Replication from the primary to the replicas is asynchronous. A
    write is acknowledged when the primary has executed it.
    The part that resembles Raft is the election. With Sentinel, several Sentinels first agree that the
    primary is down. A majority then elects one Sentinel for an epoch, and that Sentinel performs the
    failover. The quorum setting only decides when the primary counts as down. The failover itself needs a
    majority of the Sentinels.
    In Redis Cluster, a replica asks the primaries for votes, with an increasing epoch. It takes over the
    slots when a majority of the primaries vote for it. Replicas with more data ask earlier.
    So a failover can lose acknowledged writes. During a partition, the old primary still accepts writes for
    some time. min-replicas-to-write and WAIT reduce the loss, but they do not eliminate it.
    RedisRaft is a separate module that replicates commands with Raft. Its guarantees differ from those of
    plain Redis.
see: [ack-before-commit, read-local-deposed-leader]
