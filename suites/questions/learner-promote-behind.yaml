# A learner has not got the log yet, and a member dies. The learner is promoted before it has caught up, or when it has.
# What must be seen: counted without its log, it raises the majority and cannot help to reach it.
version: 1
name: learner-promote-behind
question:
  group: P
  asked: []
  zh: "learner 还没追上就强行提升会怎样？"
  en: "What if a learner is promoted by force before it has caught up?"
  answer:
    zh: "安全，但可用性下降：它计入多数却帮不上忙，再坏一个旧节点就停写，直到它追上。"
    en: "It is safe but costs availability: it counts and cannot help, so with one more old node down writes stop until it has caught up."
  why:
    zh: |
      这与直接把空节点加成投票成员是同一种情况。
      提升前应检查：剩余的差距能在大约一个选举超时内补上，并且它最近确实在回应。
    en: |
      It is the case of an empty server that is added as a voter.
      The check before: what is missing fits into about an election timeout, and the node has been
      answering lately.
  sources: ["thesis 4.2.1"]
system:
  use: raftkv
  nodes: 3
  spares: 1
  data: memory
  rules: { preset: paper, membership: single, election_timer: manual, heartbeat_interval: 20ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: converged()
  - start: n4
  # What n4 is sent does not reach it yet.
  - hold-messages: { type: append-entries, to: n4 }
    label: late
  - add-member: { at: n1, node: n4, part: learner }
  - wait: held_back(late) >= 1
  - assert: learners(n1) = {n4} and last_index(n4) = 0
  - kill: n3
    label: asked
  - parallel:
      - - begin: { promote: { at: n1, node: n4 }, as: early }
        - wait: failed(early) or config(n1) = {n1, n2, n3, n4}
      - - wait: config(n1) = {n1, n2, n3, n4}
          within: 300ms
          else: []
        - begin: { put: { at: n1, key: x, value: 2, timeout: 3s }, as: w }
        - wait: elapsed(asked) >= 1s
        - release-messages: late
          label: over
        - wait: acked(w) and match(n1, n4) = last_index(n1)
  - repeat: 10
    until: config(n1) = {n1, n2, n3, n4}
    do:
      - promote: { at: n1, node: n4, expect: any }
  - put: { at: n1, key: x, value: 3, timeout: 700ms, expect: ok }
finish: as-is
checks: [linearizable, vote-once, election-safety, commit-has-quorum, quorum-overlap, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: when-it-has-caught-up
    rules: { promote_check: caught_up }
    expect: { live: { within: 500ms, after: asked, until: over } }
  - cell: by-force
    rules: { promote_check: none }
    expect: { stalls: { for: 500ms, after: asked, until: over } }
