# n1 leads, and the link between n1 and n2 is cut. n3 reaches both. In one cell, the link between the two followers is
# cut instead.
# What must be seen: without PreVote, n1 and n2 depose each other through n3. With PreVote, n3 hears n1 and does not
# help n2.
version: 1
name: partial-three-node-chain
question:
  group: B
  asked: [S0-207, S1-019, S0-091]
  zh: "假设Ａ, B, C三节点，A为Leader。A和B之间出现分区，但是A, C和B, C之间连接不受影响，会导致Leader频繁切换，有什么方法优化？"
  en: "A (leader), B, C; A-B is cut, A-C and B-C are fine, and the leader keeps changing: what helps?"
  answer:
    zh: "只有 leader A 与 follower B 之间断开时，PreVote 或 leader stickiness 能让 leader 保持稳定：第三个节点 C 还听得到 A，就不同意 B，A 继续和 C 组成多数派。也可以把 leader 转移给 C，只有它连着所有人。"
    en: "If only the link between the leader A and a follower B is cut, PreVote or leader stickiness keeps the leader stable. The third node C hears A and refuses B, so A keeps its majority with C. You can also transfer leadership to C, the only node that reaches all the others."
  why:
    zh: |
      原版 Raft 里，B 听不到 A 就增大 term 参选，C 采用新 term 后拒绝 A，A 下台后再对 B 做同样的事。空
      闲时会一直轮换；有写入时，通常轮到 C 当选后稳定下来。
      稳定之后 B 没有 leader 也追不上，集群此时不能再容忍任何失效。CheckQuorum 在这里不起作用，因为 A
      有多数派。
      断的是两个 follower 之间的链路时，没有任何影响。
    en: |
      In plain Raft, B does not hear A and campaigns in a larger term. C adopts that term and refuses A. Then
      A does the same to B. An idle cluster keeps repeating this. With writes, the cluster settles once C
      happens to win.
      After that, B has no leader and lags, and the cluster tolerates no further failure. CheckQuorum does
      nothing here, because A has a majority.
      If the cut link is between two followers, nothing happens at all.
  sources: ["Omni-Paxos 2023 (chained scenario)", "Cloudflare 2020-11-27"]
system:
  use: raftkv
  nodes: 3
  data: memory
  # The timeouts are long enough for a busy machine, so n3 never gets a heartbeat of n1 too late.
  rules: { preset: paper, election_timer: manual, election_timeout: 150ms..300ms, heartbeat_interval: 15ms }
procedures:
  idle:
    steps:
      - wait: elapsed(cut) >= 3s
  # This client keeps asking any node that is available.
  writes:
    steps:
      - repeat: 100000
        until: elapsed(cut) >= 3s
        do:
          - put: { key: k, value: 2, timeout: 100ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: converged()
  - cut: ${{ link }}
  # If the election timer of n3 is not armed, n3 never wins.
  - timers: { nodes: "${{ armed }}", elections: armed }
    label: cut
  - call: ${{ during }}
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: pre-vote-idle
    rules: { pre_vote: full }
    values: { link: n1 <-> n2, armed: [n1, n2], during: idle }
    expect:
      behaviour:
        - { occurs: asks-pre-vote, node: n2, after: cut, until: over }
        - { never: elected, after: cut, until: over }
  # n1 and n2 depose each other as long as the link is down.
  - cell: paper-idle
    values: { link: n1 <-> n2, armed: [n1, n2], during: idle }
    expect: { degrades: { measure: leader_changes.count, at-least: 4x, control: pre-vote-idle } }
  # With writes, n2 is behind and cannot win. But it deposes n1 every time its election timer expires.
  - cell: paper-with-writes
    values: { link: n1 <-> n2, armed: [n1, n2], during: writes }
    expect: { behaviour: { occurs: follows, node: n1, after: cut, until: over } }
  - cell: pre-vote-with-writes
    rules: { pre_vote: full }
    values: { link: n1 <-> n2, armed: [n1, n2, n3], during: writes }
    expect:
      live: { within: 1s, after: cut, until: over }
      behaviour: { never: elected, after: cut, until: over }
  # The link does not touch the leader.
  - cell: paper-other-link
    values: { link: n2 <-> n3, armed: [n1, n2, n3], during: idle }
    expect: { behaviour: { never: campaigns, after: cut, until: over } }
