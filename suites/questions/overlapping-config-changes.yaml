# Two members are added one after the other. The second change starts before the first one is committed.
# What must be seen: three of the five nodes commit without the other two old members. Those two elect their own leader.
version: 1
name: overlapping-config-changes
question:
  group: G
  asked: [S3-002]
  zh: "如果要变更多个成员，连续变更多次，可以不等前一次提交吗？"
  en: "May the next membership change start before the one before is committed?"
  answer:
    zh: "上一个成员变更还没提交就开始下一个是不安全的。两次未提交的单成员变更相差两个成员，多数派可能不相交，两边各自提交。必须一次一个，逐个提交。"
    en: "Starting a membership change before the previous one is committed is unsafe. Two uncommitted single-server changes add up to a difference of two members. The old and the new majority then may not overlap, so both sides can commit. Make one change at a time, and commit it before the next."
  why:
    zh: |
      从 3 个连续加两个而不等待，就等于直接从 3 个变成 5 个。
      leader 在有未提交的配置时拒绝新的变更请求，让客户端稍后再试。
    en: |
      Adding two nodes to a cluster of three without waiting is the same as going from 3 to 5 directly.
      A leader with an uncommitted configuration refuses further changes, and the client retries later.
  sources: ["thesis 4.1"]
system:
  use: raftkv
  nodes: 3
  spares: 2
  data: memory
  rules: { preset: paper, membership: single, learners: false, election_timer: manual, noop_on_election: false, heartbeat_interval: 20ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 0, expect: ok }
  - wait: commit(n2) = 1 and commit(n3) = 1
  - start: [n4, n5]
  - partition: [[n1, n4, n5], [n2, n3]]
  - parallel:
      - - add-member: { at: n1, node: n4, expect: any }
      - - wait: config(n1) = {n1, n2, n3, n4}
        - begin: { add-member: { at: n1, node: n5 }, as: second }
        - wait: failed(second) or config(n1) = {n1, n2, n3, n4, n5}
      - - wait: config(n1) = {n1, n2, n3, n4, n5}
          within: 200ms
          else: []
        - begin: { put: { at: n1, key: x, value: 1 }, as: w }
        - wait: acked(w)
          within: 150ms
          else: []
        - campaign: n2
        - wait: role(n2) = leader@2
        - put: { at: n2, key: y, value: 2, expect: ok }
        - heal: all
        - wait: role(n1) = follower
        - get: { at: n2, key: x, expect: ok }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: one-at-a-time
    rules: { config_one_at_a_time: true }
    expect: safe
  - cell: overlapping
    rules: { config_one_at_a_time: false }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety] }
