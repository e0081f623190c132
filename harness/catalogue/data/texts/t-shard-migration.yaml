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
    The shard controller keeps numbered configurations. Each one lists the servers of every group, and the
    group that owns each shard. The controller is itself a Raft group. As a single node, it would be a single
    point of failure.
    Each group processes the configurations one by one. It writes "take the new configuration" into its own
    log, so all its replicas switch at the same position. From that position on, a group that loses a shard
    rejects requests for it. The group that gains the shard starts to serve it when it has all the data.
    Migration runs in the background. Other shards are still served, and a shard is available as soon as it
    has arrived. The deduplication table moves with the data. Otherwise, a request that is retried across the
    move is executed twice. The new group installs the data through its log.
    The old group deletes the shard only after the new group has confirmed it. That confirmation is safe to
    repeat.
see: [multi-raft-scaling, retry-duplicate, membership-direct-vs-joint]
shown-by: shard-migration
