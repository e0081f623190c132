# Five copies stand in two or three places, and one place is gone at once.
# What must be seen: without the place that has three nothing is written; without any place of at most two, writes go on.
version: 1
name: correlated-failure-3-of-5
question:
  group: P
  asked: []
  zh: "5 个节点分在两个机房（2+3），丢了 3 个的那个机房会怎样？"
  en: "Five nodes in two data centres (2+3), and the one with three is lost: what then?"
  answer:
    zh: "停写，直到机房回来；没有哪个 Raft 设置能改变这一点。第三个地点（2+2+1，哪怕只放 witness）才能容忍任何一个机房失效。"
    en: "Writes stop until it returns; no setting of Raft changes that. A third place (2+2+1, be it only a witness) tolerates the loss of any one."
  why:
    zh: |
      剩下两个不知道另一边是死了还是只是连不上；若让它们继续，另一边也可能在继续。
      强行让两个节点组成新集群是人工操作，可能丢失只在另一边的已确认的写。
    en: |
      The two that are left cannot know whether the others are dead or only out of reach, and might be
      going on themselves.
      To force the two into a new cluster is an operator's act and may lose acknowledged writes that
      were only on the other side.
  sources: ["derived from paper 5.2"]
system:
  use: raftkv
  nodes: 5
  spares: 1
  data: memory
  rules: { preset: production, election_timeout: 100ms..200ms, heartbeat_interval: 25ms }
workload: { kind: register, clients: 4, rate: 100/s, keys: 4, mix: { read: 1, write: 3 }, op-timeout: 300ms }
procedures:
  five-with-data:
    steps:
      - assert: config(n1) = {n1, n2, n3, n4, n5}
  # Four with data, and a fifth that keeps the log alone.
  four-and-a-witness:
    steps:
      - start: n5
      - let: { L: leader() }
      - add-member: { at: L, node: n5, part: witness }
      - wait: config(n1) = {n1, n2, n3, n4, n5}
steps:
  - wait: leader() != none and converged()
  - call: ${{ members }}
  - kill: ${{ place }}
    label: lost
  - wait: elapsed(lost) >= 1500ms
  - start: ${{ place }}
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: two-and-three-lose-three
    values: { members: five-with-data, place: [n3, n4, n5] }
    expect: { stalls: { for: 1200ms, after: lost, until: over } }
  - cell: two-and-three-lose-two
    values: { members: five-with-data, place: [n1, n2] }
    expect: { live: { within: 1s, after: lost, until: over } }
  - cell: two-two-one-lose-the-second
    values: { members: five-with-data, place: [n3, n4] }
    expect: { live: { within: 1s, after: lost, until: over } }
  - cell: two-two-one-lose-the-third
    values: { members: five-with-data, place: [n5] }
    expect: { live: { within: 1s, after: lost, until: over } }
  # The fifth is a witness, and the place that is lost has two of the four with data.
  - cell: two-two-and-a-witness
    nodes: 4
    rules: { witness: log_full }
    values: { members: four-and-a-witness, place: [n1, n2] }
    expect: { live: { within: 1s, after: lost, until: over } }
