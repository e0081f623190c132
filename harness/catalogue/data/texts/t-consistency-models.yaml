id: t-consistency-models
asked: [S0-043, S0-185, S1-036]
question:
  zh: "什么是强一致性，一致性有哪些，怎么选择？"
  en: "What is strong consistency, which consistency models are there, and how does one choose?"
answer:
  zh: |
    一致性模型由强到弱依次是：线性一致（每个操作像在调用和返回之间的某一刻一次完成，遵守真实时间）；顺序一致（有一个全
    局顺序，符合每个客户端自己的先后，但不管真实时间）；因果一致；会话保证（读己之写、单调读等）；最终
    一致（停止写入后各副本趋于相同，此前读到什么不保证）。
    对事务而言，对应的最强是严格可串行化；可串行化本身不涉及真实时间。
    “强一致”通常指线性一致。它不要求每个副本立刻看到更新，只要求：一个写返回之后才开始的读，不会返回更
    旧的值。副本可以落后，只要落后的副本不回答这样的读。
    选择看代价：旧值或丢失的回答会造成钱、锁、配置上的错误，就用线性一致；能容忍旧值而更在乎延迟和分区
    时的可用性（缓存、计数展示、服务发现），就用弱的。
  en: |
    Consistency models range from strong to weak, and they begin with linearizability. Each operation seems to happen
    once, at one moment between its call and its return. So the order respects real time. Sequential
    consistency has one global order that agrees with each client's own order, but it ignores real time. Next
    comes causal consistency, and then the session guarantees (read your writes, monotonic reads and others).
    With eventual consistency, replicas become equal after writes stop. It promises nothing about reads before
    that.
    For transactions, the strongest model is strict serializability. Serializability alone says nothing about
    real time.
    "Strong" usually means linearizable. That does not require all replicas to see a write at once. It
    requires that a read never returns an older value if it begins after a write has returned. A replica may
    lag, as long as it does not answer such reads by itself.
    Choose by cost. Use linearizability if a stale or lost answer causes errors in money, locks or
    configuration. Use a weaker model if you can accept stale values, and latency or availability during
    partitions matters more. Examples are caches, displayed counts and service discovery.
see: [read-mode-matrix, session-monotonic-reads, follower-read, nwr-quorum]
