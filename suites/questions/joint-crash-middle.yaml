# A joint change goes from n1, n2, n3 to n1, n4, n5. The leader crashes at each point of the change, or while half of the nodes
# have it.
# What must be seen: the next leader continues by itself, with or without the change. No two groups make decisions independently.
version: 1
name: joint-crash-middle
question:
  group: P
  asked: []
  zh: "joint consensus 的过程中 leader 崩溃了会怎样？"
  en: "What if the leader crashes in the middle of a joint membership change?"
  answer:
    zh: "joint 成员变更期间，leader 在任何时刻崩溃都是安全的：新 leader 日志里有 C-old,new 或 C-new 就按它继续，没有就退回旧配置；不需要人工处理。"
    en: "A crash of the leader is safe at every moment of a joint membership change. A new leader that has C-old,new or C-new continues with that configuration. A new leader that has neither falls back to the old configuration. No operator is needed."
  why:
    zh: |
      C-old,new 期间，提交和选举都要旧、新两个多数，所以不会有一方单独行动。
      C-old,new 提交之后，任何能当选的节点都有它；提交之前，两种结局都合法，客户端应把这次变更当作未
      知，查询后再决定。
    en: |
      During C-old,new, commits and elections need both the old and the new majority. So neither side can act
      alone.
      Once C-old,new is committed, every node that can win has it. Before that, both outcomes are legal. If
      you requested the change, you should check the result before you retry.
  sources: ["paper 6", "thesis 4.3"]
system:
  use: raftkv
  nodes: 3
  spares: 2
  data: memory
  # New members count at once, so the first configuration of the change is C-old,new.
  rules: { preset: paper, membership: joint, learners: false, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  # n1 exits by itself at the crash point. The first configuration to pass that point is C-old,new, and the second is C-new.
  at-the-first:
    steps:
      - crash-at: { node: n1, point: "${{ point }}" }
      - call: change
  at-the-second:
    steps:
      - crash-at: { node: n1, point: "${{ point }}", skip: 1 }
      - call: change
  change:
    steps:
      - parallel:
          - - change-members: { at: n1, to: [n1, n4, n5], expect: any }
          - - wait: exited(n1)
      # A node that has enough of the change to win takes over. n1 comes back after that.
      - repeat: 4
        until: running(n1)
        do:
          - for-each: { N: "{n2, n3, n4, n5}" }
            do:
              - if: not running(n1)
                then:
                  - campaign: { node: N, expect: any }
                  - wait: role(N) = leader
                    within: 150ms
                    then:
                      - call: settles
                        with: { node: N }
                    else: []
  settles:
    takes: [node]
    steps:
      # The result is the old members or the new ones, with no state in between.
      - wait: (config(node) = {n1, n2, n3} or config(node) = {n1, n4, n5}) and outgoing(node) = {} and config_committed(node)
      # If the leader has removed itself, it has stepped down by now.
      - if: role(node) = leader
        then:
          - call: goes-on
            with: { node: node }
        else:
          - elect: n4
          - call: goes-on
            with: { node: n4 }
  goes-on:
    takes: [node]
    steps:
      - put: { at: node, key: x, value: 2, expect: ok }
      - get: { at: node, key: x, expect: ok, sees: 2 }
      - start: n1
      - wait: last_log(n1) = last_log(node) and config(n1) = config(node)
  # n1, n4 and n5 have C-old,new or C-new, but n2 and n3 do not. Then n1 crashes.
  half-of-it:
    steps:
      - drop-messages: { type: append-entries, from: n1, to: n2 }
        label: entries2
      - drop-messages: { type: append-entries, from: n1, to: n3 }
        label: entries3
      - parallel:
          - - change-members: { at: n1, to: [n1, n4, n5], expect: any }
          - - wait: config(n4) = {n1, n4, n5} and config(n5) = {n1, n4, n5}
            - begin: { put: { at: n1, key: x, value: 1 }, as: w }
            - wait: last_index(n4) = last_index(n1) and last_index(n5) = last_index(n1)
            - partition: [[n1], [n2, n3], [n4, n5]]
            - kill: n1
      - campaign: { node: n4, expect: any }
      - wait: role(n4) = leader
        within: 200ms
        then:
          - put: { at: n4, key: x, value: 4, expect: ok }
        else: []
      - elect: n2
      - put: { at: n2, key: y, value: 2, expect: ok }
      - partition: [[n1], [n2, n3, n4, n5]]
      - get: { at: n2, key: x }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 0, expect: ok }
  - wait: converged()
  - start: [n4, n5]
  - call: ${{ when }}
finish: as-is
checks: [linearizable, vote-once, election-safety, quorum-overlap, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: first-appended
    values: { when: at-the-first, point: config_append }
    expect: safe
  - cell: first-committed
    values: { when: at-the-first, point: config_commit }
    expect: safe
  - cell: first-applied
    values: { when: at-the-first, point: config_apply }
    expect: safe
  - cell: second-appended
    values: { when: at-the-second, point: config_append }
    expect: safe
  - cell: second-committed
    values: { when: at-the-second, point: config_commit }
    expect: safe
  - cell: second-applied
    values: { when: at-the-second, point: config_apply }
    expect: safe
  - cell: half-of-it
    values: { when: half-of-it, point: config_append }
    expect: safe
  # The same without a joint configuration in between. Both groups have a majority.
  - cell: half-of-it-direct
    rules: { membership: direct }
    values: { when: half-of-it, point: config_append }
    expect: { violates: [linearizable, quorum-overlap, election-safety, log-matching, leader-completeness, state-machine-safety] }
