id: t-raft-shortcomings
asked: [S0-047, S1-029]
question:
  zh: "Raft 有哪些不足，怎么优化？"
  en: "What are Raft's shortcomings, and what can be done about them?"
answer:
  zh: |
    Raft 主要有六个缺点。
    一，所有写经过一个 leader：用批处理和流水线，再大就分成多个 Raft 组；读可以用 ReadIndex、lease 或
    follower 读分担。日志读和 ReadIndex 需要多数派确认（数据仍只在一个
    节点读），lease 连这一轮也省掉。
    二，每次写要等多数派落盘，跨地域时延迟就是到最近多数派的往返，选举超时也要跟着放大。日志按序提交，
    一条大的或慢的会拖住后面的。
    三，选举期间不能写；没有 PreVote 时，被隔离的节点带着更大的 term 回来会赶走正常的 leader；部分分区
    （有的链路断、有的不断）下可能反复选举，有些拓扑任何 Raft 变体都选不出 leader。
    四，单靠日志既防不住读到旧值，也防不住重复的请求，二者都要另有机制。五，多数派永久丢失后只能人工恢
    复，可能丢数据。六，不防拜占庭故障。
  en: |
    Raft has six main shortcomings.
    First, all writes go through one leader. Batching and pipelining help. Beyond that, use several Raft
    groups. You can offload reads with ReadIndex, leases or follower reads. A log read or ReadIndex needs
    confirmation from a majority, but the data is still read at one node. A lease saves even that round trip.
    Second, each write waits for the disks of a majority. Over a wide-area network, that costs the round trip
    to the nearest majority. Election timeouts must grow with that round trip. Entries commit in order, so a
    large or slow entry delays the entries after it.
    Third, there are no writes during an election. Without PreVote, a node that was cut off returns with a
    higher term and deposes a working leader. Under partial partitions, elections may repeat. In some network
    topologies, no variant of Raft can elect a leader.
    Fourth, the log alone prevents neither stale reads nor duplicated requests. Each needs its own mechanism.
    Fifth, if a majority is lost permanently, only an operator can restore service. That may lose data.
    Sixth, Raft does not protect against Byzantine faults.
see: [single-leader-bottleneck, wan-deployment, partial-three-node-chain, rejoin-term-inflation, omni-constrained-election, majority-down]
