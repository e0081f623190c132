# A partition splits four nodes into two and two. For comparison, three nodes are split into two and one, and four into three and
# one.
# What must be seen: neither side makes progress while four nodes are split in half. Nothing is lost, and the outage ends with the
# partition.
version: 1
name: even-cluster-2-2-split
question:
  group: A
  asked: [S0-017, S0-027, S0-028, S0-212]
  zh: "raft 这种协议要满足奇数节点吗？出现 2 2 的网络分区就不可用了"
  en: "Must a Raft cluster have an odd number of nodes, since a 2-2 split stops an even one?"
  answer:
    zh: "偶数个节点的 Raft 集群是安全的，但对半分区会让它停止服务。2-2 分区时两边都凑不齐 3 票，于是停止写入，但不会丢数据也不会脑裂，网络恢复后继续。这说的是四个节点同属一个 Raft 组。若实现只放三个副本（如 NATS 的 stream），有一半可以继续。"
    en: "A Raft cluster with an even number of nodes is safe, but a split in half stops it. In a 2-2 split, neither side has the 3 nodes needed for a majority, so writes stop. But no data is lost, and there is no split brain. The cluster continues when the network is back. This holds for one Raft group of all four nodes. If an implementation keeps only three replicas, as a stream of NATS may, one half goes on."
  why:
    zh: |
      4 的多数是 3。停止的时间正好是分区的时间加一次选举（若 leader 在分区期间下台）。
      奇数的集群没有恰好对半的分区，但遇到三方分区同样会停。奇偶不影响安全，只影响成本和可用性。
    en: |
      The majority of 4 is 3. The outage lasts as long as the partition, plus one election if the leader
      stepped down meanwhile.
      A cluster of odd size cannot be split in half, but a partition into three parts stops it too. Odd or
      even size matters only for cost and availability, not for safety.
  sources: ["paper 5.2"]
system:
  use: raftkv
  nodes: 4
  data: memory
  rules: { preset: paper, election_timer: manual }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: converged()
  - partition: ${{ sides }}
    label: split
  # The other side tries to elect its own leader.
  - campaign: ${{ other }}
  - repeat: 3
    do:
      - put: { at: n1, key: k, value: 2, timeout: 150ms }
      - put: { at: "${{ other }}", key: k, value: 3, timeout: 150ms }
  - assert: role(n1) = leader@1 and role(${{ other }}) = candidate@2
  - heal: all
    label: healed
  # The other side's term is higher, so the previous leader has to campaign again.
  - wait: role(n1) = follower
  - elect: n1
  - put: { at: n1, key: k, value: 4, expect: ok }
  - get: { at: n1, key: k, expect: ok, sees: 4 }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: halves-of-4
    nodes: 4
    values: { sides: [[n1, n2], [n3, n4]], other: n3 }
    expect:
      stalls: { for: 400ms, after: split, until: healed }
      live: { within: 2s, after: healed }
  - cell: two-and-one-of-3
    nodes: 3
    values: { sides: [[n1, n2], [n3]], other: n3 }
    expect: { live: { within: 1s, after: split, until: healed } }
  - cell: three-and-one-of-4
    nodes: 4
    values: { sides: [[n1, n2, n3], [n4]], other: n4 }
    expect: { live: { within: 1s, after: split, until: healed } }
