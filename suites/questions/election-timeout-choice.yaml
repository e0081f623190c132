# Messages take 10 to 20 ms, so a round trip takes 20 to 40 ms. The cells use different election timeouts.
# What must be seen: with a timeout of one round trip, elections follow each other. With ten round trips, there is no needless
# election. After a leader crashes, the time without a leader grows with the timeout.
version: 1
name: election-timeout-choice
question:
  group: A
  asked: [S0-021, S0-093, S1-003, S0-154]
  zh: "选举超时的设置一般多久，为什么这么设置？"
  en: "How long should the election timeout be, and why?"
  answer:
    zh: "选举超时应满足：广播时间 ≪ 选举超时 ≪ 平均故障间隔，一般取往返加落盘时间的 10 倍以上；论文在局域网用 150–300 ms。它只影响可用性。"
    en: "The election timeout should satisfy broadcast time << election timeout << mean time between failures. The timeout is usually at least ten times a round trip with fsync. The paper uses 150-300 ms in a local network. The choice matters only for availability."
  why:
    zh: |
      太短，正常的抖动就会引发选举，甚至选票还没回来就又超时，一直选不出。太长，leader 失效后要等更
      久。
      心跳间隔要明显小于超时，丢一两次心跳不应触发选举。etcd 的默认值是心跳 100 ms、超时 1000 ms。
    en: |
      If the timeout is too short, ordinary jitter starts elections, or candidates time out before their votes
      arrive. If it is too long, the cluster waits longer after a leader has failed.
      The heartbeat interval must be clearly shorter than the timeout. One or two lost heartbeats then do not
      start an election. etcd's defaults are 100 ms for heartbeats and 1000 ms for the timeout.
  sources: ["paper 5.6", "thesis 3.9"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper }
procedures:
  # Nothing fails, so any election is needless.
  calm:
    steps:
      - fault: { network: { target: all, delay: 10ms, jitter: 10ms } }
        label: slow
      - wait: elapsed(slow) >= 1s
        label: begun
      - wait: elapsed(begun) >= 4s
      - heal: all
        label: over
  # The leader crashes four times.
  failover:
    steps:
      - fault: { network: { target: all, delay: 10ms, jitter: 10ms } }
        label: slow
      - repeat: 4
        do:
          - wait: leader() != none and converged()
            within: 15s
          - let: { L: leader() }
          - kill: L
          - wait: leader() != none
            within: 15s
          - start: L
steps:
  - call: ${{ story }}
checks: [vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: calm-ten-round-trips
    rules: { election_timeout: 300ms..600ms, heartbeat_interval: 50ms }
    values: { story: calm }
    expect: { behaviour: { never: campaigns, after: begun, until: over } }
  - cell: calm-one-round-trip
    rules: { election_timeout: 20ms..30ms, heartbeat_interval: 15ms }
    values: { story: calm }
    expect: { behaviour: { occurs: campaigns, after: begun, until: over } }
  # The timeout is ten round trips, and the heartbeat interval is about as long.
  - cell: calm-rare-heartbeats
    rules: { election_timeout: 300ms..600ms, heartbeat_interval: 500ms }
    values: { story: calm }
    expect: { behaviour: { occurs: campaigns, after: begun, until: over } }
  - cell: failover-ten-round-trips
    rules: { election_timeout: 300ms..600ms, heartbeat_interval: 50ms }
    values: { story: failover }
    expect: safe
  - cell: failover-forty-round-trips
    rules: { election_timeout: 1200ms..2400ms, heartbeat_interval: 50ms }
    values: { story: failover }
    expect: { degrades: { measure: leaderless.total, at-least: 2x, control: failover-ten-round-trips } }
