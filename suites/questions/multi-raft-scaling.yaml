# The links between nodes have little bandwidth, and clients write large values. Or one node is killed and comes back.
# What must be seen: all six links are used only if the leaders are spread out. The returning node gets work again only
# with a balancer.
version: 1
name: multi-raft-scaling
question:
  group: J
  asked: [S0-023, S0-041, S0-063, S0-064, S0-065, S0-117]
  en: "How do several Raft groups spread leaders and load?"
  zh: "multi-Raft 怎样分散 leader 和负载？"
  answer:
    en: "With several Raft groups, each shard has its own group and its own leader. A scheduler moves leaders so that every machine has its share. The groups on one machine share syncs and heartbeats. One hot key still has only one leader."
    zh: "使用 Multi-Raft 时，每个分片有自己的 Raft 组和 leader，由调度器把 leader 均匀分到各台机器。同一台机器上的组共用 fsync 和心跳；一个热点 key 仍然只有一个 leader。"
  why:
    en: |
      Hash sharding spreads keys evenly, but a scan must then ask every group. Range sharding keeps
      neighbouring keys together, so keys with a common prefix load one leader.
      All nodes here share one machine, so links with little bandwidth stand for the limit of a
      node. In the repository, `cargo xtask bench groups` counts syncs and heartbeats.
    zh: |
      哈希让 key 分布均匀，但范围扫描要问每个组。按范围分片让相邻的 key 在一起，于是相同前缀的 key 都压在一个 leader 上。
      这里所有节点共用一台机器，所以用窄带宽代表单个节点的上限。fsync 和心跳的次数可在仓库中用 `cargo xtask bench groups` 统计。
  sources: ["thesis 3.10"]
system: { use: multi-raft, nodes: 3, data: memory }
procedures:
  load:
    steps:
      - wait: not no_leader()
        for: 700ms
      - fault: { network: { target: all, links: nodes, rate-kbit: 600 } }
        label: narrow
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
  failure:
    steps:
      - wait: not no_leader()
      - kill: n3
        label: gone
      - wait: elapsed(gone) >= 2500ms
      - start: n3
      - wait: role(n3) = ${{ role }}
        for: 1500ms
        within: 10s
      - put: { key: user0, value: 1 }
steps:
  - call: ${{ story }}
checks: [linearizable, lost-commits]
matrix:
  - cell: eight-groups
    rules: { groups: 8 }
    values: { story: load, role: leader }
    expect: safe
  - cell: one-group
    rules: { groups: 1 }
    values: { story: load, role: leader }
    expect: { degrades: { measure: throughput.mean, at-least: 1.2x, control: eight-groups } }
  - cell: hot-range
    rules: { shard: range }
    values: { story: load, role: leader }
    expect: { degrades: { measure: throughput.mean, at-least: 1.2x, control: eight-groups } }
  - cell: balanced
    rules: { groups: 64, leader_balance: on }
    values: { story: failure, role: leader }
    expect: safe
  - cell: unbalanced
    rules: { groups: 64, leader_balance: off }
    values: { story: failure, role: follower }
    expect: safe
