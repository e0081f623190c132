# Every node runs for a fifth of the time. All its threads stop for 72 to 104 ms at a time, as under a quota of the kernel's
# scheduler. No two nodes stop in the same rhythm.
# What must be seen: this is safe. If such a gap can reach the timeout, the cluster holds elections again and again. With longer
# timeouts it works, but slowly.
version: 1
name: cpu-starvation
question:
  group: P
  asked: []
  zh: "CPU 严重不足时会怎样？"
  en: "What happens when the nodes get far too little CPU?"
  answer:
    zh: "CPU 严重不足时集群仍然安全，但心跳来不及处理，会反复选举。心跳要有自己的优先级，不能排在大量请求之后；过载时要拒绝新请求。会不会换 leader 取决于实现的选举超时；按 etcd 的超时，变慢的 leader 可以继续在位。"
    en: "A cluster that gets far too little CPU stays safe, but heartbeats are handled too late and elections repeat. Heartbeats need priority over the mass of requests. An overloaded node should refuse new requests. Whether the leader changes depends on the implementation's election timeout. With that of etcd, a slowed leader can stay in office."
  why:
    zh: |
      过载引起选举，选举后积压的请求一起到来，又造成过载，这是正反馈。
      被拒绝且确定没有执行的请求，客户端可以放心地换时间重试。
    en: |
      Overload causes an election. After the election, the waiting requests arrive together and cause overload
      again. This is a feedback loop.
      A refused request was certainly not executed, so the client can safely retry it later.
  sources: ["derived from paper 5.6"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: production, heartbeat_interval: 20ms }
workload: { kind: register, clients: 5, rate: 50/s, keys: 3, mix: { write: 1, read: 1 }, op-timeout: 2s }
steps:
  - wait: leader() != none
  - let: { L: leader() }
  - wait: commit(L) >= 5
    label: begun
  - fault: { starve: { target: n1, share: 20%, period: 90ms } }
    label: short1
  - fault: { starve: { target: n2, share: 20%, period: 100ms } }
    label: short2
  - fault: { starve: { target: n3, share: 20%, period: 110ms } }
    label: short3
  - fault: { starve: { target: n4, share: 20%, period: 120ms } }
    label: short4
  - fault: { starve: { target: n5, share: 20%, period: 130ms } }
    label: short5
  - wait: elapsed(short5) >= 3s
  - heal: all
    label: over
quiesce: 5s
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: short-timeouts
    rules: { preset: paper, election_timeout: 60ms..120ms, heartbeat_interval: 20ms }
    expect: { behaviour: { occurs: elected, after: begun, until: over } }
  # Followers time out just as often. Most of them learn from the others that the leader is still alive.
  - cell: short-timeouts-and-pre-vote
    rules: { election_timeout: 60ms..120ms, heartbeat_interval: 20ms }
    expect: { behaviour: { occurs: asks-pre-vote, after: begun, until: over } }
  - cell: long-timeouts
    rules: { election_timeout: 2s..4s, heartbeat_interval: 20ms }
    expect:
      live: { within: 3s, after: begun, until: over }
      behaviour: { never: elected, after: begun, until: over }
