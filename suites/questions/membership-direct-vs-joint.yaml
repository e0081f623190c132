# Several members change at once during a partition. The leader reaches the new members, and the other nodes do not hear
# of the change.
# What must be seen: if the change does not need a majority of the old members, there are two leaders. Each has a
# majority, and both acknowledge writes.
version: 1
name: membership-direct-vs-joint
question:
  group: G
  asked: [S0-029, S0-037, S1-011, S2-020, S3-001, S0-115, S0-078]
  zh: "成员变更为什么不能直接从旧配置切到新配置？联合共识流程"
  en: "Why may a cluster not switch directly from the old configuration to the new one?"
  answer:
    zh: "不用 joint consensus 就一步变更多个成员是不安全的。各节点切换的时刻不同，旧配置的多数和新配置的多数可以不相交，于是两边各自提交。joint consensus 期间选举和提交都要两个多数，就不会。"
    en: "Changing several members in one step is unsafe without joint consensus. Nodes switch at different moments. A majority of the old configuration and a majority of the new one may not overlap, so both can commit. During joint consensus, elections and commits need both majorities."
  why:
    zh: |
      3 个变 5 个：新配置里的 3 个和旧配置里的 2 个可以没有共同节点。不相交的是两个“多数派”，两组成员
      本身是有交集的。
      流程：写入 C-old,new，写入即生效；它提交后写 C-new；C-new 提交后，不在其中的节点退出。C-old,new
      提交之前换了 leader，它可能被截断，退回旧配置。
    en: |
      Take a change from 3 nodes to 5. Three nodes of the new configuration and two of the old one may have no
      node in common. The two majorities are disjoint, even though the two sets of members overlap.
      In joint consensus, the leader first appends C-old,new, which takes effect at once. When that entry is
      committed, the leader appends C-new. When C-new is committed, the nodes outside it leave. Before
      C-old,new is committed, a new leader may truncate it. Then the old configuration applies again.
  sources: ["paper 6 and figure 10", "thesis 4.3"]
system:
  use: raftkv
  nodes: 3
  spares: 2
  data: memory
  # New members count at once. Whether they have caught up is a separate question.
  rules: { preset: paper, election_timer: manual, noop_on_election: false, learners: false, heartbeat_interval: 20ms }
procedures:
  grow:
    steps:
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: x, value: 0, expect: ok }
      - wait: commit(n2) = 1 and commit(n3) = 1
      - start: [n4, n5]
      - partition: [[n1, n4, n5], [n2, n3]]
      - parallel:
          - - change-members: { at: n1, to: [n1, n2, n3, n4, n5], expect: any }
          - - wait: config(n1) = {n1, n2, n3, n4, n5}
            - call: both-sides
              with: { old: n2 }
  shrink:
    steps:
      # These hosts are for the other stories. Here they only wait to be added.
      - start: [n6, n7]
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: x, value: 0, expect: ok }
      - wait: commit(n2) = 1 and commit(n3) = 1 and commit(n4) = 1 and commit(n5) = 1
      - partition: [[n1, n2], [n3, n4, n5]]
      - parallel:
          - - change-members: { at: n1, to: [n1, n2, n3], expect: any }
          - - wait: config(n1) = {n1, n2, n3}
            - call: both-sides
              with: { old: n3 }
  # One write goes to the side with the change. Another goes to a leader that does not know of the change.
  both-sides:
    takes: [old]
    steps:
      - begin: { put: { at: n1, key: x, value: 1 }, as: w }
      - wait: acked(w)
        within: 150ms
        else: []
      - campaign: old
      - wait: role(old) = leader@2 and role(n1) = leader@1
      - put: { at: old, key: y, value: 2, expect: ok }
      - heal: all
      - wait: role(n1) = follower
      - get: { at: old, key: x, expect: ok }
  # The leader crashes during a joint change. The next leader has the first half of the change and continues it. In the
  # end, that leader is not a member.
  leader-dies:
    steps:
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: x, value: 0, expect: ok }
      - wait: commit(n2) = 1 and commit(n3) = 1
      - start: [n4, n5]
      - partition: [[n1, n2], [n3, n4, n5]]
      - parallel:
          - - change-members: { at: n1, to: [n1, n4, n5], expect: any }
          - - wait: config(n2) = {n1, n4, n5} and outgoing(n2) = {n1, n2, n3} and durable(n1) >= 2
            - kill: n1
      - heal: all
      - campaign: n2
      - wait: role(n2) = leader@2
      - put: { at: n2, key: x, value: 1, expect: ok }
      - wait: config(n4) = {n1, n4, n5} and config_committed(n4) and outgoing(n4) = {}
      - campaign: n4
      - wait: role(n4) = leader@3
      - put: { at: n4, key: x, value: 2, expect: ok }
      - start: n1
      - wait: last_log(n1) = last_log(n4)
steps:
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: direct-3-to-5
    rules: { membership: direct }
    values: { story: grow }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety] }
  - cell: joint-3-to-5
    rules: { membership: joint }
    values: { story: grow }
    expect: safe
  - cell: direct-5-to-3
    nodes: 5
    rules: { membership: direct }
    values: { story: shrink }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety] }
  - cell: joint-5-to-3
    nodes: 5
    rules: { membership: joint }
    values: { story: shrink }
    expect: safe
  - cell: joint-and-the-leader-dies
    rules: { membership: joint }
    values: { story: leader-dies }
    # n2 and n3 are no longer members and match no other node. So the nodes have no common state at the end.
    finish: as-is
    checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
    expect: safe
