# n2 and n3 do not get an entry. n4, a removed member or a learner, has the entry and acknowledges it.
# What must be seen: the leader does not count n4, and the entry stays uncommitted until a voter has it.
version: 1
name: removed-node-still-acks
question:
  group: P
  asked: []
  zh: "已移除的 follower 仍在确认日志，可以计数吗？learner 的确认呢？"
  en: "A removed follower still acknowledges entries: may it be counted, or a learner?"
  answer:
    zh: "把已移除的节点或 learner 的确认计入多数派是不安全的。只有当前配置里的投票成员才计数，否则得到的“多数”与下一次选举的多数可以不相交，已确认的写会丢。"
    en: "Counting the acknowledgement of a removed node or of a learner towards a majority is unsafe. Only voting members of the current configuration count. Otherwise the \"majority\" might not overlap with the majority of the next election, and acknowledged writes are lost."
  why:
    zh: |
      移除生效之后它的消息仍会到达，因为它可能还不知道。
      计数时先按配置筛选，再取中位数。
      raftkv 没有让它们计数的开关，所以这里只有安全的一面；多数算错时会怎样，可以运行 `raftcheck ask commit-quorum-arithmetic` 来看。
    en: |
      A removed node may not know about its removal, so its messages still arrive.
      First select the voters of the configuration, and then take the median over those nodes.
      raftkv has no rule that counts removed nodes or learners, so this suite runs only the safe case.
      `raftcheck ask commit-quorum-arithmetic` shows what happens when the majority is too small.
  sources: ["paper 6"]
system:
  use: raftkv
  nodes: 3
  spares: 1
  data: memory
  rules: { preset: paper, membership: single, election_timer: manual, noop_on_election: true, heartbeat_interval: 20ms }
procedures:
  # n4 got the entry while it was a member. Its reply arrives after its removal.
  removed:
    steps:
      - start: n4
      - add-member: { at: n1, node: n4 }
      - wait: config(n2) = {n1, n2, n3, n4} and config(n3) = {n1, n2, n3, n4} and commit(n4) = last_index(n1)
      - call: cut-off
      - hold-messages: { type: append-reply, from: n4, to: n1 }
        label: answers
      - begin: { put: { at: n1, key: x, value: 2, timeout: 3s }, as: w }
      - wait: last_log(n4) = last_log(n1) and held_back(answers) >= 1
      - parallel:
          - - remove-member: { at: n1, node: n4, expect: any }
          - - wait: config(n1) = {n1, n2, n3}
            - release-messages: answers
              label: said
            - call: not-counted
  learner:
    steps:
      - start: n4
      - add-member: { at: n1, node: n4, part: learner }
      - wait: learners(n2) = {n4} and learners(n3) = {n4} and commit(n4) = last_index(n1)
      - call: cut-off
      - begin: { put: { at: n1, key: x, value: 2, timeout: 3s }, as: w }
      - wait: last_log(n4) = last_log(n1) and match(n1, n4) = last_index(n1)
        label: said
      - call: not-counted
  cut-off:
    steps:
      - hold-messages: { type: append-entries, to: n2 }
        label: entries2
      - hold-messages: { type: append-entries, to: n3 }
        label: entries3
  not-counted:
    steps:
      - wait: elapsed(said) >= 300ms
      - assert: pending(w) and commit(n1) < last_index(n1) and last_index(n2) < last_index(n1) and last_index(n3) < last_index(n1)
      - release-messages: entries2
        label: over
      - release-messages: entries3
      - wait: acked(w)
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: converged()
  - call: ${{ story }}
finish: as-is
checks: [linearizable, commit-has-quorum, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: removed
    values: { story: removed }
    expect: { stalls: { for: 250ms, after: said, until: over } }
  - cell: learner
    values: { story: learner }
    expect: { stalls: { for: 250ms, after: said, until: over } }
