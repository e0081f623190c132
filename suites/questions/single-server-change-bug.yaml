# Two leaders that do not know of each other each make a single-server change. Both changes start from the same four members
# (Ongaro, July 2015).
# What must be seen: if the second leader does not first commit an entry of its own term, the two majorities do not overlap.
version: 1
name: single-server-change-bug
question:
  group: G
  asked: [S0-037, S1-012, S2-020, S3-002, S0-087]
  zh: "每次只变更一个成员就一定安全吗？"
  en: "Is one server at a time always safe?"
  answer:
    zh: "一次只变更一个成员并不总是安全的。2015 年发现：前任留下未提交的变更，新 leader 又做另一个变更时，两者的多数派可以不相交。必须先提交一条本 term 的日志，再开始变更。"
    en: "Changing one server at a time is not always safe, as was found in 2015. An old leader may leave an uncommitted change, and a new leader may make another one. The majorities of these two configurations might not overlap. A leader must commit an entry of its own term before it starts a change."
  why:
    zh: |
      两个变更来自同一个父配置，是“兄弟”，彼此差两个成员。父配置为 4 个：{1..5} 的多数可以是 1、4、5，
      {1,2,3} 的多数可以是 2、3。
      先在父配置的多数派上提交本 term 的一条，持有旧变更的节点就因日志旧而不能当选。这样的兄弟只在父配
      置是偶数时存在。
      新 leader 的 no-op 会顺带提交前任的变更，所以必须等 no-op 提交之后再变更。
    en: |
      Both changes start from the same parent configuration. So the two new configurations are siblings and
      differ by two members. Take a parent with 4 members. In {1..5}, nodes 1, 4 and 5 are a majority. In
      {1,2,3}, nodes 2 and 3 are a majority.
      Suppose an entry of the new term is committed on a majority of the parent. Then the node with the old
      change cannot win an election, because its log is older. Siblings with disjoint majorities exist only if
      the parent has an even size.
      The no-op of a new leader also commits the previous leader's change, so the leader has to wait until the
      no-op is committed.
  sources: ["Ongaro, raft-dev, July 2015", "braft issue 182"]
system:
  use: raftkv
  nodes: 4
  spares: 1
  data: memory
  rules: { preset: paper, membership: single, learners: false, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  # n1 adds n5 and reaches only n5. n2 removes n4 and reaches only n3.
  four:
    steps:
      - wait: commit(n2) = base and commit(n3) = base and commit(n4) = base
      - start: n5
      - partition: [[n1, n5], [n2, n3, n4]]
      - parallel:
          - - add-member: { at: n1, node: n5, expect: any }
          - - wait: config(n1) = {n1, n2, n3, n4, n5} and last_index(n5) = base + 1
            - call: rival
              with: { out: n4 }
            # n1 reaches n4 and learns of term 2. It then campaigns and gets the votes of n4 and n5.
            - partition: [[n1, n4, n5], [n2, n3]]
            - wait: role(n1) = follower
            - elect: n1
      - put: { at: n1, key: y, value: 2, expect: ok }
      - heal: all
      - wait: role(n2) = follower
      - get: { at: n1, key: x, expect: ok }
      # A leader that has committed in its term accepts the change that was refused before.
      - if: failed(removal)
        then:
          - remove-member: { at: n1, node: n4 }
  # The same with three members: n1 adds n4, n2 removes n3.
  three:
    steps:
      - wait: commit(n2) = base and commit(n3) = base
      - start: n4
      - partition: [[n1, n4], [n2, n3]]
      - parallel:
          - - add-member: { at: n1, node: n4, expect: any }
          - - wait: config(n1) = {n1, n2, n3, n4} and last_index(n4) = base + 1
            - call: rival
              with: { out: n3 }
            - partition: [[n1, n3, n4], [n2]]
            - wait: role(n1) = follower
            - elect: n1
      - put: { at: n1, key: y, value: 2, expect: ok }
      - heal: all
      - wait: role(n2) = follower
      - get: { at: n1, key: x, expect: ok }
  # The nodes that n1 cannot reach elect n2. n2's entries do not reach the node that it removes.
  rival:
    takes: [out]
    steps:
      - drop-messages: { type: append-entries, from: n2, to: out }
        label: entries
      - campaign: n2
      - wait: role(n2) = leader@2 and term(out) = 2
      - cut: n2 <-> out
      - begin: { remove-member: { at: n2, node: out }, as: removal }
      - wait: ${{ removal }}
      - begin: { put: { at: n2, key: x, value: 1, timeout: 400ms }, as: w }
      - wait: acked(w)
        within: 300ms
        else: []
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 0, expect: ok }
  - let: { base: last_index(n1) }
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: guarded
    rules: { config_requires_current_term_commit: true, noop_on_election: true }
    values: { story: four, removal: failed(removal) }
    expect: safe
  - cell: unguarded
    rules: { config_requires_current_term_commit: false, noop_on_election: false }
    values: { story: four, removal: "config_index(n2) > base" }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety] }
  # A no-op alone does not help, because the leader does not wait for it.
  - cell: unguarded-with-no-op
    rules: { config_requires_current_term_commit: false, noop_on_election: true }
    values: { story: four, removal: "config_index(n2) > base" }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety] }
  # With an odd number of members, the majorities of any two such changes overlap.
  - cell: three-unguarded
    nodes: 3
    rules: { config_requires_current_term_commit: false, noop_on_election: false }
    values: { story: three, removal: "config_index(n2) > base" }
    expect: safe
