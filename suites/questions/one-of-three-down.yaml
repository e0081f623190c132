# One of three nodes fails: a follower is killed, the leader is killed, or the leader is paused. Then a second node
# fails.
# What must be seen: losing a follower causes no outage, and losing the leader causes an election. The cluster tolerates
# no further failure.
version: 1
name: one-of-three-down
question:
  group: B
  asked: [S0-024, S0-095, S0-173, S0-200, S0-101, S0-119, S0-172]
  zh: "一共三个节点Leader挂了描述一下之后发生的事"
  en: "Three nodes, one dies (leader or follower): what follows?"
  answer:
    zh: "三个节点的集群可以容忍任意一个节点宕机。follower 宕机：服务不中断。leader 宕机：剩下两个中日志够新的当选，中断时间约为故障检测加一次选举。之后再宕机一个，集群就不可用。"
    en: "A cluster of three nodes survives the loss of any one. If a follower dies, there is no outage. If the leader dies, one of the other two times out, and a node whose log is new enough wins. The outage is the detection time plus an election. One more failure then stops the cluster."
  why:
    zh: |
      两个节点的日志可能不同：落后的那个参选会被拒绝，由另一个当选，可能多用一个 term。
      新 leader 保留自己的全部日志，在新 term 里提交一条之后，之前未决的日志也随之提交。进程暂停
      （SIGSTOP）的 leader 与宕机一样处理，但它醒来后会短暂地以为自己仍是 leader。
    en: |
      The logs of the two remaining nodes may differ. The node that is behind is refused, and the other one
      wins, perhaps one term later.
      The new leader keeps its whole log. Once it has committed an entry of its own term, the earlier pending
      entries are committed too. A paused leader is treated like a dead one. But when it wakes up, it believes
      for a moment that it still leads.
  sources: ["paper 5.2 and 5.4"]
system:
  use: raftkv
  nodes: 3
  data: memory
  # The timeouts are long enough for a busy machine, so a running node is never late with a heartbeat.
  rules: { preset: production, election_timeout: 500ms..1s, heartbeat_interval: 50ms }
workload: { kind: register, clients: 4, rate: 100/s, keys: 3, mix: { read: 1, write: 2 }, op-timeout: 200ms }
procedures:
  kill-follower:
    takes: [leader, one, two]
    steps:
      - kill: two
  kill-leader:
    takes: [leader, one, two]
    steps:
      - kill: leader
  pause-leader:
    takes: [leader, one, two]
    steps:
      - pause: leader
  kill-both-followers:
    takes: [leader, one, two]
    steps:
      - kill: [one, two]
steps:
  - wait: leader() != none
  - let: { L: leader() }
  - let: { "F1, F2": others(L) }
  - wait: commit(L) >= 3 and commit(F1) >= 3 and commit(F2) >= 3
  - call: ${{ fail }}
    with: { leader: L, one: F1, two: F2 }
    label: failed
  - wait: elapsed(failed) >= 4s
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # No client has to wait. The bound is less than any election timeout.
  - cell: follower
    values: { fail: kill-follower }
    expect:
      live: { within: 500ms, after: failed, until: over }
      behaviour: { never: elected, after: failed, until: over }
  # Detection and one election take less than twice the longest timeout. The clients get another half second to find the
  # new leader.
  - cell: leader
    values: { fail: kill-leader }
    expect:
      live: { within: 2500ms, after: failed, until: over }
      behaviour: { occurs: elected, after: failed, until: over }
  - cell: paused-leader
    values: { fail: pause-leader }
    expect:
      live: { within: 2500ms, after: failed, until: over }
      behaviour: { occurs: elected, after: failed, until: over }
  - cell: two-of-3
    values: { fail: kill-both-followers }
    expect: { stalls: { for: 3s, after: failed, until: over } }
