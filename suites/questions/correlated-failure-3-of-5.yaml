# Five replicas are spread over two or three sites, and one whole site fails at once.
# What must be seen: writes stop if the site with three replicas fails. They continue if any site with at most two fails.
version: 1
name: correlated-failure-3-of-5
question:
  group: P
  asked: []
  zh: "5 个节点分在两个机房（2+3），丢了 3 个的那个机房会怎样？"
  en: "Five nodes in two data centres (2+3), and the one with three is lost: what then?"
  answer:
    zh: "五个节点分在两个机房，放了三个的那个机房失效后，写入会停止，直到这个机房恢复；没有哪个 Raft 设置能改变这一点。第三个地点（2+2+1，哪怕只放 witness）才能容忍任何一个机房失效。"
    en: "If the data centre with three of five nodes is lost, writes stop until it returns. No Raft setting changes this. With a third site (2+2+1), the cluster tolerates the loss of any one site. A witness is enough for the third site."
  why:
    zh: |
      剩下两个不知道另一边是死了还是只是连不上；若让它们继续，另一边也可能在继续。
      强行让两个节点组成新集群是人工操作，可能丢失只在另一边的已确认的写。
    en: |
      The two remaining nodes cannot know whether the others are dead or only unreachable. The others might
      still be working.
      An operator can force the two nodes into a new cluster. This may lose acknowledged writes that were only
      on the other side.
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
  # Four nodes have the data, and a fifth keeps only the log.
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
  # The fifth node is a witness. The lost site has two of the four nodes with data.
  - cell: two-two-and-a-witness
    nodes: 4
    rules: { witness: log_full }
    values: { members: four-and-a-witness, place: [n1, n2] }
    expect: { live: { within: 1s, after: lost, until: over } }
