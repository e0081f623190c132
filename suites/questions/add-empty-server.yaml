# One member is down. An empty server is added, and it does not answer for a while.
# What must be seen: if the new server counts at once, three of four nodes are needed and only two are up. Writes stop until it
# starts.
version: 1
name: add-empty-server
question:
  group: G
  asked: [S0-208, S2-023, S3-013, S3-004]
  zh: "什么是 learner？把空节点直接加为投票成员会怎样？"
  en: "What is a learner, and what happens if an empty server is added as a voter at once?"
  answer:
    zh: "learner 复制日志，但不投票、不计入多数。直接把空节点加成投票成员，多数变大而它帮不上忙，再坏一个就停写，直到它追上。"
    en: "A learner replicates the log, but does not vote or count towards a majority. An empty server added as a voter makes the majority larger, but cannot help to reach it. If one more node fails, writes stop until the new server has caught up."
  why:
    zh: |
      3 个加到 4 个，多数变成 3；新节点还空着时，旧节点再坏一个，就要等它收完全部数据。
      先作为 learner 追上（差距小于一个选举超时能补上的量）再提升。这是可用性问题，不是安全问题。
      learner 还可以用来分担允许的读。
    en: |
      When you go from 3 nodes to 4, the majority becomes 3. If an old node fails while the new one is empty,
      writes wait until the new node has received all the data.
      So let the new node catch up as a learner. Promote it when the rest of the log can be replicated in
      about one election timeout. This is about availability, not safety. Learners may also serve reads.
  sources: ["thesis 4.2.1"]
system:
  use: raftkv
  nodes: 3
  spares: 1
  data: memory
  rules: { preset: paper, membership: single, election_timeout: 300ms..600ms, heartbeat_interval: 20ms }
workload: { kind: register, clients: 4, rate: 100/s, keys: 2, mix: { write: 1 }, op-timeout: 300ms }
steps:
  - wait: leader() != none
  - timers: manual
  - let: { L: leader() }
  - let: { "F, G": others(L) }
  - let: { begun: commit(L) }
  - wait: commit(L) > begun
  - kill: F
  - parallel:
      - - add-member: { at: L, node: n4, expect: any }
      - - wait: config(L) = {n1, n2, n3, n4} or learners(L) = {n4}
          label: added
        # The wait is bounded. One second stands for the time needed to transfer a large state.
        - wait: elapsed(added) >= 1s
        - start: n4
          label: came
        - wait: elapsed(came) >= 1200ms
  - start: F
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: learner-first
    rules: { learners: true, promote_check: caught_up }
    expect: { live: { within: 700ms, after: added, until: over } }
  - cell: voter-at-once
    rules: { learners: false }
    expect:
      stalls: { for: 800ms, after: added, until: came }
      live: { within: 1s, after: came, until: over }
  # It is no better to promote a learner without checking that it has caught up.
  - cell: promoted-at-once
    rules: { learners: true, promote_check: none }
    expect:
      stalls: { for: 800ms, after: added, until: came }
      live: { within: 1s, after: came, until: over }
