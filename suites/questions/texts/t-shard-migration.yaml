id: t-shard-migration
asked: [S0-162, S1-033]
question:
  zh: "分片怎么迁移？分片控制器的作用，是单节点吗，迁移是同步还是异步？"
  en: "How are shards migrated; what is the shard controller, is it a single node, and is migration synchronous?"
answer:
  zh: |
    分片控制器保存一列编号递增的配置：哪些组有哪些服务器，每个分片属于哪个组。它自己也是一个 Raft 组，
    不是单节点，否则就是单点。
    各组按编号逐个处理配置，并且把“采用新配置”写进自己的日志，让组内所有副本在同一位置切换。失去某分片
    的组从那一刻起拒绝该分片的请求；得到它的组收齐数据之后才开始服务。
    迁移在后台异步进行：其他分片照常服务，先到的分片先可用。搬的是分片数据“和去重表”，否则客户端在迁移
    前后的重试会执行两次；安装数据也要经过新组的日志。
    新组确认之后旧组才能删除，这个确认要能重复执行。
  en: |
    The shard controller keeps numbered configurations: which groups have which servers, and which
    shard belongs to which group. It is a Raft group itself; as a single node it would be a single
    point of failure.
    Each group goes through the configurations one by one and writes "take the new configuration" into
    its own log, so that all its replicas switch at the same position. A group that loses a shard
    refuses its requests from there on; the group that gets it serves it when it has all the data.
    Migration runs in the background: other shards are served, and a shard is available as soon as it
    has arrived. What moves is the data and the deduplication table, or a retry around the
    move is executed twice; the data is installed through the new group's log.
    The old group deletes only after the new one has confirmed, and the confirmation can be repeated.
see: [multi-raft-scaling, retry-duplicate, membership-direct-vs-joint]
