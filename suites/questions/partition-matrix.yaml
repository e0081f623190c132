# Partitions of every shape come and go under load. Each cell tests one shape.
# What must be seen: no shape causes a wrong answer. Writes resume soon if some leader reaches a majority in both
# directions.
version: 1
name: partition-matrix
question:
  group: B
  asked: [S0-074, S0-088, S0-090, S0-129, S0-154, S1-007, S3-006, S0-040]
  zh: "Raft 集群发生网络分区会怎么样"
  en: "What happens to a Raft cluster under each kind of network partition?"
  answer:
    zh: "Raft 集群在任何形状的分区下都是安全的。只要有一个 leader 能和多数派双向通信就能继续服务，网络恢复后几个选举超时之内恢复。"
    en: "A Raft cluster stays safe under every kind of partition. It serves requests if some leader can talk with a majority in both directions. After the network heals, it recovers within a few election timeouts."
  why:
    zh: |
      对半、环形多数、桥接、隔离 leader 或 follower、单向断开、链路抖动，区别只在可用性：单向断开和桥
      接最容易引起反复选举或没有用的 leader，需要 PreVote 加 CheckQuorum。
      少数派一侧停下，正是一致性的代价。
    en: |
      The kinds are halves, majority rings, bridges, an isolated leader or follower, one-way cuts and flapping
      links. They differ only in availability. One-way cuts and bridges are the kinds that cause repeated
      elections or useless leaders. PreVote with CheckQuorum prevents that.
      The minority side stops, and that is the price of consistency.
  sources: ["paper 5.4", "thesis 6.2 and 9.6"]
system: { use: raftkv, nodes: 5, data: memory, rules: { preset: production } }
workload: { kind: register, clients: 10, rate: 300/s, keys: 6, mix: { read: 5, write: 4, cas: 1 }, op-timeout: 500ms }
duration: 6s
quiesce: 5s
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
thresholds: { faults_installed: [count>=2] }
faults:
  every: 1200ms..1800ms
  mix:
    - ${{ fault }}
matrix:
  - cell: halves
    values: { fault: { partition: { shape: majority, for: 600ms..1s } } }
    expect: { live: { within: 3s } }
  - cell: majority-ring
    values: { fault: { partition: { shape: ring, for: 600ms..1s } } }
    expect: { live: { within: 3s } }
  # If the leader is the bridge, no node notices, because followers do not talk to each other.
  - cell: bridge
    faults:
      every: 500ms..800ms
      mix:
        - partition: { shape: bridge, for: 300ms..500ms }
    expect: { live: { within: 3s } }
  - cell: isolated-leader
    values: { fault: { partition: { shape: isolate-leader, for: 600ms..1s } } }
    expect: { live: { within: 3s } }
  - cell: isolated-follower
    values: { fault: { partition: { shape: isolate, target: follower, for: 600ms..1s } } }
    expect: { live: { within: 3s } }
  - cell: one-way-out
    values: { fault: { partition: { shape: one-way, target: leader, direction: outgoing, for: 600ms..1s } } }
    expect: { live: { within: 3s } }
  - cell: one-way-in
    values: { fault: { partition: { shape: one-way, target: leader, direction: incoming, for: 600ms..1s } } }
    expect: { live: { within: 3s } }
  - cell: cut-clients
    values: { fault: { partition: { shape: clients, target: leader, for: 600ms..1s } } }
    expect: { live: { within: 3s } }
  - cell: loss
    values: { fault: { network: { target: any, loss: 30%, for: 600ms..1s } } }
    expect: { live: { within: 3s } }
  - cell: delay
    values: { fault: { network: { target: leader, delay: 200ms, for: 600ms..1s } } }
    expect: { live: { within: 3s } }
