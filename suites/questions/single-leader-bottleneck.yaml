# Each node's link to its clients carries half a megabit a second. Nearly all requests are reads. Either the leader answers
# them, or all nodes do.
# What must be seen: the leader's link is saturated while the other links are idle. With follower reads, all three links are
# used.
version: 1
name: single-leader-bottleneck
question:
  group: J
  asked: [S0-041, S0-063, S1-035, S0-053, S0-047]
  zh: "聊聊raft，单点负荷你怎么解决呢？写只能在 Leader，那性能会不会有瓶颈"
  en: "All writes go through the leader: is that a bottleneck, and how is it relieved?"
  answer:
    zh: "leader 是 Raft 组的瓶颈：它的 CPU 和出口带宽先饱和。先用批处理和流水线，读移到 follower（ReadIndex），写只能靠分成多个 Raft 组来扩展。"
    en: "The leader is the bottleneck of a Raft group. Its CPU and outgoing bandwidth are saturated first. Use batching and pipelining, and move reads to followers (ReadIndex). Writes scale only with several Raft groups."
  why:
    zh: |
      leader 对每条日志要发 n−1 份，还要处理客户端连接；follower 只收一份。
      多个组的 leader 分散在不同机器上，负载才均匀；代价是组之间没有顺序和原子性。
    en: |
      The leader sends each entry n-1 times and also serves the clients. A follower receives each entry only
      once.
      Several groups spread the load evenly if their leaders are on different machines. The price is that the
      groups have no common order, and nothing is atomic across them.
  sources: ["thesis 10 and 6.4"]
system:
  use: ${{ store }}
  nodes: 3
  data: memory
workload: { kind: register, clients: 24, rate: 100000/s, keys: 64, mix: { read: 19, write: 1 }, op-timeout: 4s }
procedures:
  # Here the links between the nodes have little bandwidth. One leader uses two links, and three leaders use six.
  large-writes:
    steps:
      - wait: not no_leader()
        for: 700ms
      - fault: { network: { target: all, links: nodes, rate-kbit: 600 } }
        label: thin
      - parallel:
          - [{ repeat: 16, do: [put: { key: user0, value: 1, bytes: 2KiB, timeout: 3s }] }]
          - [{ repeat: 16, do: [put: { key: user1, value: 1, bytes: 2KiB, timeout: 3s }] }]
          - [{ repeat: 16, do: [put: { key: user2, value: 1, bytes: 2KiB, timeout: 3s }] }]
          - [{ repeat: 16, do: [put: { key: user3, value: 1, bytes: 2KiB, timeout: 3s }] }]
          - [{ repeat: 16, do: [put: { key: user4, value: 1, bytes: 2KiB, timeout: 3s }] }]
          - [{ repeat: 16, do: [put: { key: user5, value: 1, bytes: 2KiB, timeout: 3s }] }]
          - [{ repeat: 16, do: [put: { key: user6, value: 1, bytes: 2KiB, timeout: 3s }] }]
          - [{ repeat: 16, do: [put: { key: user7, value: 1, bytes: 2KiB, timeout: 3s }] }]
          - [{ repeat: 16, do: [put: { key: user8, value: 1, bytes: 2KiB, timeout: 3s }] }]
steps:
  - wait: leader() != none
  - fault: { network: { target: all, links: clients, rate-kbit: 500 } }
    label: narrow
  - wait: elapsed(narrow) >= 3s
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: at-all-nodes
    values: { store: raftkv }
    rules: { election_timeout: 500ms..1000ms, read_mode: follower_read_index }
    expect: safe
  - cell: at-the-leader
    values: { store: raftkv }
    rules: { election_timeout: 500ms..1000ms, read_mode: read_index }
    expect: { degrades: { measure: throughput.mean, at-least: 1.4x, control: at-all-nodes } }
  - cell: writes-in-eight-groups
    values: { store: multi-raft }
    rules: { groups: 8 }
    workload: { kind: register, clients: 1, rate: 2/s }
    steps: [call: large-writes]
    checks: [linearizable, lost-commits]
    expect: safe
  - cell: writes-in-one-group
    values: { store: multi-raft }
    rules: { groups: 1 }
    workload: { kind: register, clients: 1, rate: 2/s }
    steps: [call: large-writes]
    checks: [linearizable, lost-commits]
    expect: { degrades: { measure: throughput.mean, at-least: 1.2x, control: writes-in-eight-groups } }
