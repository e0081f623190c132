# A learner does not have the log yet, and a member crashes. The learner is promoted before or after it has caught up.
# What must be seen: if the node counts before it has the log, it makes the majority larger but cannot help to reach it.
version: 1
name: learner-promote-behind
question:
  group: P
  asked: []
  zh: "learner 还没追上就强行提升会怎样？"
  en: "What if a learner is promoted by force before it has caught up?"
  answer:
    zh: "learner 还没追上就提升它是安全的，但可用性下降：它计入多数却帮不上忙，再坏一个旧节点就停写，直到它追上。"
    en: "Promoting a learner before it has caught up is safe, but it costs availability. The node counts as a voter but cannot help to commit. If one more old node is down, writes stop until the new node has caught up."
  why:
    zh: |
      这与直接把空节点加成投票成员是同一种情况。
      提升前应检查：剩余的差距能在大约一个选举超时内补上，并且它最近确实在回应。
    en: |
      This is the same case as adding an empty server as a voter.
      Check two things before you promote a learner. It should be able to get its missing entries in about one
      election timeout. It should also have answered recently.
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
  # The entries sent to n4 do not reach it yet.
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
