# Clusters of three and five nodes run under the same load, once with distant members and once with two members down.
# What must be seen: more nodes tolerate more failures, but every write waits for more nodes. Here it waits for a distant one.
version: 1
name: cluster-size-cost
question:
  group: J
  asked: [S0-066]
  zh: "怎么确定集群的数量比较合适？"
  en: "How many nodes should a cluster have?"
  answer:
    zh: "集群一般用 3 个或 5 个节点。每多两个节点多容忍一个失效，但 leader 的发送量线性增加，写要等更多的确认；更多的副本可以做成 learner。"
    en: "A cluster should usually have 3 or 5 nodes. Every two extra nodes tolerate one more failure. But the leader sends proportionally more data, and a write waits for more acknowledgements. Further replicas can be learners."
  why:
    zh: |
      5 个的好处是：一个在维护时，还能再坏一个。
      增加节点不会提高写吞吐，所有写都经过每个节点；要扩展写，得分成多个 Raft 组。
    en: |
      With five nodes, one can fail while another is down for maintenance.
      More nodes do not raise write throughput, because every write goes through every node. To scale writes,
      use several Raft groups.
  sources: ["thesis 10", "paper 2"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: production, election_timeout: 500ms..1000ms, heartbeat_interval: 50ms }
workload: { kind: register, clients: 16, rate: 100000/s, keys: 64, mix: { write: 1 }, op-timeout: 1s }
procedures:
  # n1 and n2 are close to each other, and all other nodes are 20 ms away.
  one-is-far:
    steps:
      - call: n1-leads
      - fault: { network: { target: n3, delay: 20ms } }
        label: farn3
      - wait: elapsed(begun) >= 2s
  three-are-far:
    steps:
      - call: n1-leads
      - fault: { network: { target: n3, delay: 20ms } }
        label: farn3
      - fault: { network: { target: n4, delay: 20ms } }
        label: farn4
      - fault: { network: { target: n5, delay: 20ms } }
        label: farn5
      - wait: elapsed(begun) >= 2s
  two-are-gone:
    steps:
      - call: n1-leads
      - kill: [n2, n3]
        label: killed
      - wait: elapsed(killed) >= 2s
  n1-leads:
    steps:
      - repeat: 10
        until: role(n1) = leader
        do:
          - let: { L: leader() }
          - if: L != n1
            then:
              - transfer: { from: L, to: n1, expect: any }
          - wait: role(n1) = leader
            within: 1s
            else: []
      - timers: manual
        label: begun
steps:
  - wait: leader() != none
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: one-of-three-far
    values: { story: one-is-far }
    expect: safe
  # A majority needs three members, and one of them is far away.
  - cell: three-of-five-far
    nodes: 5
    values: { story: three-are-far }
    expect: { degrades: { measure: latency.p50, at-least: 2x, control: one-of-three-far } }
  - cell: two-of-three-gone
    values: { story: two-are-gone }
    expect: { stalls: { for: 1800ms, after: killed } }
  - cell: two-of-five-gone
    nodes: 5
    values: { story: two-are-gone }
    expect: { live: { within: 1500ms, after: killed } }
