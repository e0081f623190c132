# Two members are added. The changes are committed, and some nodes apply them. Two nodes have the entries, but restart before they
# apply them.
# What must be seen: if a configuration takes effect only when it is applied, candidates count votes by a long outdated member
# list.
version: 1
name: config-effective-when
question:
  group: G
  asked: [S3-001]
  zh: "新的成员配置从什么时候开始生效：写进日志时，提交时，还是应用时？"
  en: "When does a configuration count: when it is in the log, when it is committed, or when it is applied?"
  answer:
    zh: "按照 Raft 论文，配置一写进日志就生效，不管是否提交。改为应用时才生效也可以，但要保证有未应用的配置时不参选，否则一个 term 可能有两个 leader。"
    en: "In the Raft paper, a configuration counts as soon as it is in the log, committed or not. \"When applied\" can also be made to work. But then a node must not campaign while it has a committed configuration that it has not applied. Otherwise a term can have two leaders."
  why:
    zh: |
      应用得慢的节点按几次变更之前的成员计数，那个多数派与最新配置的多数派可以不相交。
      应用时生效还有活性问题：两个成员去掉一个，提交这次变更需要两个都在；其中一个在得知提交之前失效，
      另一个就永远停住。
    en: |
      A node that applies slowly uses the member list from several changes ago. A majority of that list might
      not overlap with a majority of the newest list.
      "When applied" also has a liveness problem. When one of two members is removed, both are needed to
      commit the removal. If one fails before the other learns of the commit, the remaining node is stuck
      forever.
  sources: ["paper 6", "etcd raft issues 456 and 469", "etcd issue 7625"]
system:
  use: raftkv
  nodes: 3
  spares: 2
  data: memory
  rules: { preset: paper, membership: single, learners: false, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  # n3 may or may not use the members {n1, n2, n3}. n4 uses all five.
  two-majorities:
    steps:
      - campaign: n2
      - wait: role(n2) = leader@1
      - put: { at: n2, key: x, value: 0, expect: ok }
      - start: [n4, n5]
      - add-member: { at: n2, node: n4 }
      - add-member: { at: n2, node: n5 }
      - wait: last_log(n1) = last_log(n2) and last_log(n3) = last_log(n2) and last_log(n4) = last_log(n2) and last_log(n5) = last_log(n2)
      - wait: applied(n4) = last_index(n4) and applied(n5) = last_index(n5)
      # Their commit index is not on disk, so after a restart they have applied nothing.
      - partition: [[n1, n3], [n2, n4, n5]]
      - restart: n1
      # The first entry of n3 has to be a write. Once it commits an entry, it applies the new members.
      - restart: { node: n3, rules: { noop_on_election: false } }
      - campaign: { node: n3, expect: any }
      # With the guard, n3 has by now applied the entries that it must know, and it campaigns.
      - if: role(n3) = follower
        then:
          - campaign: { node: n3, expect: any }
      - wait: role(n3) = leader@2
        within: 150ms
        else: []
      - campaign: n4
      - wait: role(n4) = leader@2
      - put: { at: n4, key: x, value: 1, expect: ok }
      - if: role(n3) = leader
        then:
          - put: { at: n3, key: y, value: 2, expect: ok }
          - get: { at: n4, key: y, expect: ok }
          - heal: all
        else:
          - heal: all
          - wait: last_log(n2) = last_log(n4) and last_log(n1) = last_log(n4) and last_log(n3) = last_log(n4)
          - campaign: n2
          - wait: role(n2) = leader
  # n2 is removed and never comes back. n1 restarts.
  two-to-one:
    steps:
      # These hosts belong to the other scenario. They wait to be added.
      - start: [n3, n4]
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: x, value: 0, expect: ok }
      - remove-member: { at: n1, node: n2 }
      - wait: durable(n1) = 3
      - kill: [n1, n2]
      - start: n1
        label: alone
      - campaign: { node: n1, expect: any }
      - wait: term(n1) = 2
      - begin: { put: { at: n1, key: x, value: 1, timeout: 400ms }, as: w }
      - wait: elapsed(alone) >= 500ms
steps:
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: on-append
    rules: { config_effective: on_append }
    values: { story: two-majorities }
    expect: safe
  # As in etcd, a node does not campaign if it knows of a change that it has not applied.
  - cell: on-apply-and-guard
    rules: { config_effective: on_apply, campaign_guard_unapplied: true }
    values: { story: two-majorities }
    expect: safe
  - cell: on-apply-without-guard
    rules: { config_effective: on_apply, campaign_guard_unapplied: false }
    values: { story: two-majorities }
    expect: { violates: [lost-commits, linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety] }
  - cell: two-to-one-on-append
    nodes: 2
    rules: { config_effective: on_append }
    values: { story: two-to-one }
    finish: as-is
    checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
    expect: { behaviour: { occurs: elected, node: n1, term: 2, after: alone } }
  # n1 needs n2 in order to learn that it does not need n2.
  - cell: two-to-one-on-apply
    nodes: 2
    rules: { config_effective: on_apply }
    values: { story: two-to-one }
    finish: as-is
    checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
    expect:
      stalls: { for: 450ms, of: elections, after: alone }
