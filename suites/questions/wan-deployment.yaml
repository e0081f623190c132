# The nodes run on different continents. A message between any two nodes takes 180 ms.
# What must be seen: with the timeouts for one data centre, one election follows another. With timeouts ten times as long,
# the cluster works, and a write takes as long as the trip to the nearest majority. Nothing is unsafe.
version: 1
name: wan-deployment
question:
  group: B
  asked: [S1-022]
  zh: "假设要将系统部署到分布在世界各地的不同数据中心，与单数据中心版本相比，多数据中心的 Raft 需要做哪些更改？为什么？"
  en: "From one data centre to data centres all over the world: what must change in Raft, and why?"
  answer:
    zh: "把 Raft 部署到全球多个机房时，必须改的只有时间参数：广播时间大了约百倍，选举超时和心跳要随之放大，否则选票没回来就又超时。安全不依赖时间，协议不用改。"
    en: "To run Raft across distant data centres, only its timing must change. Broadcast time grows about a hundredfold, so election timeouts and heartbeat intervals must grow with it. Otherwise candidates time out before their votes arrive. Safety does not depend on timing."
  why:
    zh: |
      其余是性能：写延迟约等于到最近多数派的往返，所以要把 leader 放在合适的地方，用批处理和流水线，读
      用 lease 或就近的 follower 读。
      例外是 lease 读：它依赖时钟速率的界限，广域并不改变这一点，但租约长度随超时变长。
      多数派的摆放决定能否容忍一个地区失效：两个地区不行，至少三个。
    en: |
      All other changes are about performance. A write takes about one round trip to the nearest majority. So
      place the leader well, use batching and pipelining, and read with leases or from nearby followers.
      Lease reads are the exception to "timing does not matter". They rely on a bound on clock speeds, just as
      they do in one data centre.
      The placement of the majority decides whether the cluster survives the loss of a region. Two regions are
      not enough. You need at least three.
  sources: ["paper 5.6", "Ongaro and Ousterhout, Raft quiz"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timer: manual }
op-timeout: 3s
steps:
  # Any two nodes are 180 ms apart, so a round trip takes 360 ms, as between Auckland and Johannesburg.
  - fault: { network: { target: all, delay: 180ms, jitter: 8ms } }
    label: far
  - timers: armed
    label: begun
  - wait: leader() != none
    within: ${{ patience }}
    then:
      - let: { L: leader() }
      - put: { at: L, key: k, value: 1, expect: ok }
      - get: { at: L, key: k, expect: ok, sees: 1 }
    else: []
  - heal: far
    label: over
quiesce: 10s
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # These timeouts are usual within a data centre. A candidate times out before the first vote arrives.
  - cell: one-data-centre
    rules: { election_timeout: 150ms..300ms, heartbeat_interval: 50ms }
    values: { patience: 4s }
    expect: { stalls: { for: 3s, of: elections, after: begun, until: over } }
  # Ten times as long.
  - cell: scaled
    rules: { election_timeout: 1500ms..3s, heartbeat_interval: 500ms }
    values: { patience: 7s }
    expect: { live: { within: 6s, of: elections, after: begun, until: over } }
