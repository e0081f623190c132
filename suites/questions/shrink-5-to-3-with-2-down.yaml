# Two of five members are down, and the cluster is shrunk to three.
# What must be seen: the dead members can be removed. If a live member is removed first, writes stop until another node comes
# back.
version: 1
name: shrink-5-to-3-with-2-down
question:
  group: P
  asked: []
  zh: "5 个节点坏了 2 个，怎样缩到 3 个？"
  en: "Two of five nodes are down: how is the cluster shrunk to three?"
  answer:
    zh: "五个节点挂了两个时，要缩到三个，应当逐个移除挂掉的节点：5 到 4 需要 3 个确认，4 到 3 需要 2 个，三个活的都够。先移除一个活的则会停住：新配置 4 个里只剩 2 个活的。"
    en: "To shrink a cluster of five with two nodes down, remove the dead nodes, one at a time. A configuration of 4 needs 3 nodes, one of 3 needs 2, and three are alive. If you remove a live node first, the cluster stalls, because only 2 of the remaining 4 are alive."
  why:
    zh: |
      配置一写进日志就生效，所以提交这次变更用的是新配置的多数。
      用 joint 时还要旧配置 5 个的多数 3 个，三个活的也正好够。任何时候再坏一个都会停住。
    en: |
      A configuration takes effect as soon as it is in the log. So the change itself is committed by a
      majority of the new configuration.
      A joint change also needs 3 of the old 5, and the three live nodes are just enough. One more failure at
      any time stalls the change.
  sources: ["thesis 4.1 and 4.2"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, membership: single, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  # The changes need 3 of 4, and then 2 of 3. Afterwards one more node may fail.
  dead-first:
    steps:
      - remove-member: { at: n1, node: n4 }
      - put: { at: n1, key: x, value: 2, timeout: 700ms, expect: ok }
      - remove-member: { at: n1, node: n5 }
      - kill: n3
      - put: { at: n1, key: x, value: 3, timeout: 700ms, expect: ok }
      - start: n3
        label: over
  # A joint configuration removes both at once. It needs 3 of 5 and 2 of 3.
  joint:
    steps:
      - change-members: { at: n1, to: [n1, n2, n3] }
      - kill: n3
      - put: { at: n1, key: x, value: 3, timeout: 700ms, expect: ok }
      - start: n3
        label: over
  # Four members are left, and two are alive. Three are needed, even to undo the change.
  live-first:
    steps:
      - parallel:
          - - remove-member: { at: n1, node: n3, expect: any }
          - - wait: config(n1) = {n1, n2, n4, n5}
              label: removed
            - begin: { put: { at: n1, key: x, value: 2, timeout: 3s }, as: w }
            - wait: elapsed(removed) >= 1s
            - assert: pending(w) and not config_committed(n1)
            - start: n4
              label: over
            - wait: acked(w) and config_committed(n1)
  # 2 of {n1, n2, n4} and 3 of 5 are up. In {n1, n4, n5}, only one node is up.
  joint-keeps-one-dead:
    steps:
      - change-members: { at: n1, to: [n1, n2, n4] }
      - put: { at: n1, key: x, value: 2, timeout: 700ms, expect: ok }
      - start: n4
        label: over
  joint-keeps-two-dead:
    steps:
      - parallel:
          - - change-members: { at: n1, to: [n1, n4, n5], expect: any }
          - - wait: config(n1) = {n1, n4, n5}
              label: removed
            - begin: { put: { at: n1, key: x, value: 2, timeout: 3s }, as: w }
            - wait: elapsed(removed) >= 1s
            - assert: pending(w) and not config_committed(n1)
            - start: n4
              label: over
            - wait: acked(w)
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: converged()
  - kill: [n4, n5]
    label: dead
  - call: ${{ how }}
finish: as-is
checks: [linearizable, vote-once, election-safety, commit-has-quorum, quorum-overlap, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: dead-first
    values: { how: dead-first }
    expect: { live: { within: 700ms, after: dead, until: over } }
  - cell: joint
    rules: { membership: joint }
    values: { how: joint }
    expect: { live: { within: 700ms, after: dead, until: over } }
  - cell: live-first
    values: { how: live-first }
    expect: { stalls: { for: 500ms, after: removed, until: over } }
  - cell: joint-keeps-one-dead
    rules: { membership: joint }
    values: { how: joint-keeps-one-dead }
    expect: { live: { within: 700ms, after: dead, until: over } }
  - cell: joint-keeps-two-dead
    rules: { membership: joint }
    values: { how: joint-keeps-two-dead }
    expect: { stalls: { for: 500ms, after: removed, until: over } }
