# One node fails in clusters of one, two and three nodes.
# What must be seen: a single node keeps its acknowledged writes. A cluster of two stalls, and a cluster of three
# continues.
version: 1
name: min-cluster-size
question:
  group: A
  asked: [S0-010]
  zh: "raft算法要求的最少节点数"
  en: "What is the minimum number of nodes for Raft?"
  answer:
    zh: "Raft 只有一个节点也能运行（持久，但不能容忍失效）；要容忍一个失效至少需要 3 个。2 个节点比 1 个更不可用。"
    en: "Raft runs with one node, which is durable but tolerates no failure. You need at least 3 nodes to tolerate one failure. Two nodes are less available than one."
  why:
    zh: |
      容忍 f 个失效需要 2f+1 个。两个节点的多数是 2，任何一个停下整个集群就停下，所以可用性比单节点
      低。
      单节点时多数派就是自己：如果在 fsync 之前就把自己算作已确认，掉电会丢掉已确认的写。
    en: |
      To tolerate f failures, you need 2f+1 nodes. A majority of two nodes is two, so the cluster stops if
      either node fails. That is worse than a single node.
      A single node is its own majority. If it counts itself before its fsync, a power failure loses
      acknowledged writes.
  sources: ["paper 2", "etcd issue 14370"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual }
procedures:
  kill:
    steps:
      - kill: n1
  power-loss:
    steps:
      - power-loss: n1
  # n1 leads. One node fails, and another node tries to continue.
  one-fails:
    takes: [failed, other]
    steps:
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: k, value: 1, expect: ok }
      - wait: converged()
      - kill: failed
        label: failed
      - if: role(other) != leader
        then:
          - campaign: other
          - wait: role(other) = leader
            within: 400ms
            else: []
      - repeat: 3
        do:
          - put: { at: other, key: k, value: 2, timeout: 120ms }
        label: tried
  # The only node fails after an acknowledgement, and comes back.
  alone:
    takes: []
    steps:
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: k, value: 1, expect: ok }
      - call: ${{ crash }}
      - start: n1
      - campaign: n1
      - wait: role(n1) = leader@2
      - get: { at: n1, key: k }
steps:
  - call: one-fails
    with: { failed: "${{ failed }}", other: "${{ other }}" }
checks: [linearizable, lost-commits, vote-once, election-safety, state-machine-safety]
matrix:
  # A single node is durable, but not available while it is down.
  - cell: one-of-1-killed
    nodes: 1
    steps:
      - call: alone
    values: { crash: kill }
    expect: safe
  - cell: one-of-1-without-power
    nodes: 1
    steps:
      - call: alone
    values: { crash: power-loss }
    expect: safe
  - cell: follower-of-2
    nodes: 2
    values: { failed: n2, other: n1, crash: kill }
    expect: { stalls: { for: 300ms, after: failed } }
  - cell: leader-of-2
    nodes: 2
    values: { failed: n1, other: n2, crash: kill }
    expect: { stalls: { for: 300ms, after: failed, of: elections } }
  - cell: follower-of-3
    nodes: 3
    values: { failed: n3, other: n1, crash: kill }
    expect: { live: { within: 1s, after: failed } }
  - cell: leader-of-3
    nodes: 3
    values: { failed: n1, other: n2, crash: kill }
    expect: { live: { within: 1s, after: failed } }
