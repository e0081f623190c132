id: t-sharding
asked: [S0-023, S0-064]
question:
  zh: "元数据服务器能分片吗？怎么保证数据均匀分散到多台机器？"
  en: "Can a metadata service be sharded, and how is data spread evenly over machines?"
answer:
  zh: |
    元数据服务可以分片。把键空间切成片，每片由自己的 Raft 组复制；“哪一片在哪个组”本身也是数据，由一个小的根组保存，
    客户端缓存它，用版本号发现过期。
    元数据分片的难点不是复制，而是跨片操作，例如把目录从一片移到另一片：那需要跨组的事务，或者把相关的
    键放在同一片。
    均匀分布：哈希分片让单点读写均匀，但范围扫描要访问所有片；范围分片能扫描，也能按大小和热度分裂、合
    并、搬迁。之后由调度器把副本和 leader 分散到各台机器。
    分片本身不提供一致性，它只是划分数据；一致性来自每片内部的共识，以及路由表变更时的正确移交。
  en: |
    A metadata service can be sharded. You split the key space into shards, and each shard is replicated by its own Raft group. The map of
    shard locations is data too, and a small root group keeps it. Clients cache the map. A version number
    tells them when their copy is stale.
    The hard part is not replication but operations across shards, such as moving a directory from one shard
    to another. These need a transaction across groups, or a layout that keeps related keys in one shard.
    There are two ways to spread data evenly. Hash sharding balances reads and writes of single keys, but a
    range scan visits all shards. Range shards can be scanned, and you can split, merge and move them by size
    and load. A scheduler then spreads replicas and leaders over the machines.
    Sharding by itself gives no consistency. It only divides data. Consistency comes from consensus inside
    each shard, and from a correct handover when the map changes.
see: [multi-raft-scaling, single-leader-bottleneck]
