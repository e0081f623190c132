# Shards move between two groups while clients append. Replies are lost for a while, so the clients retry their writes.
# What must be seen: without the session table, a write is executed twice. If the new group does not wait for the old one, a
# write is lost.
version: 1
name: shard-migration
question:
  group: I
  asked: [S0-162, S1-033]
  en: "Is a client's request executed once while its shard moves to another group?"
  zh: "分片迁移到另一个组的过程中，客户端的请求只执行一次吗？"
  answer:
    en: "A request is executed once while its shard moves, if the deduplication table moves with the data and the old group stops serving before the new one begins. Without the table, a retry at the new group is executed a second time."
    zh: "分片迁移期间请求可以只执行一次，前提是去重表随数据一起迁移，并且旧组先停止服务、新组才开始。不带去重表，在新组上的重试会被再执行一次。"
  why:
    en: |
      The old group freezes the shard with an entry in its log. So each write is either in the copy or
      refused.
      A client that missed its reply retries at the new group. Only the moved table tells that group that the
      write is already done.
    zh: |
      旧组用一条日志冻结分片，所以每次写要么在拷贝里，要么被拒绝。
      没收到回复的客户端会去问新组；只有随数据迁来的去重表能告诉新组这次写已经执行过。
  sources: ["thesis 6.3"]
system: { use: sharded, nodes: 3, data: memory, resend-after: 200ms }
workload: { kind: append, clients: 24, rate: 600/s, keys: 8, mix: { append: 5, read: 1 }, op-timeout: 5s }
procedures:
  # config_index counts the finished moves. Each of the four shards moves once.
  moves:
    steps:
      - let: { before: config_index(n1) }
      - wait: config_index(n1) >= before + 5
        within: 10s
steps:
  - fault: { network: { target: all, links: nodes, delay: 3ms } }
    label: slow
  - call: moves
  - call: moves
  - cut: n1, n2, n3 -> clients
  - call: moves
  - heal: all
checks: [linearizable, lost-commits, exactly-once]
matrix:
  - cell: table-moves
    rules: { shard_sessions: moved }
    expect: safe
  - cell: table-stays
    rules: { shard_sessions: left_behind }
    expect: { violates: [exactly-once, linearizable] }
  - cell: served-early
    rules: { shard_handover: at_once }
    expect: { violates: [lost-commits, linearizable] }
