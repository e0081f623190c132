# Two members are added, committed and applied by some; two nodes have the entries, and restart before they apply them.
# What must be seen where a configuration counts from its application on: candidates that count by members of long ago.
version: 1
name: config-effective-when
question:
  group: G
  asked: [S3-001]
  zh: "新的成员配置从什么时候开始生效：写进日志时，提交时，还是应用时？"
  en: "From when on does a configuration count: when it is in the log, when it is committed, or when it is applied?"
  answer:
    zh: "论文：写进日志就生效，不管是否提交。改为应用时才生效也可以，但要保证有未应用的配置时不参选，否则一个 term 可能有两个 leader。"
    en: "In the paper when it is in the log, committed or not. \"When applied\" can be made to work, but a node must not campaign with a committed configuration that it has not applied, or a term can have two leaders."
  why:
    zh: |
      应用得慢的节点按几次变更之前的成员计数，那个多数派与最新配置的多数派可以不相交。
      应用时生效还有活性问题：两个成员去掉一个，提交这次变更需要两个都在；其中一个在得知提交之前失效，
      另一个就永远停住。
    en: |
      A node that applies slowly counts by the members of several changes ago, and that majority need
      not meet the newest one's.
      There is a liveness problem too: when one of two members is removed, both are needed to commit
      it; if one fails before the other knows that it is committed, that one is stuck for ever.
  sources: ["paper 6", "etcd raft issues 456 and 469", "etcd issue 7625"]
system:
  use: raftkv
  nodes: 3
  spares: 2
  data: memory
  rules: { preset: paper, membership: single, learners: false, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  # n3 counts {n1, n2, n3}, or does not; n4 counts five.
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
      # What they have committed is not on disk, so after a restart they have applied nothing.
      - partition: [[n1, n3], [n2, n4, n5]]
      - restart: n1
      # The first entry of n3 has to be a write. Once it commits an entry, it applies the new members.
      - restart: { node: n3, rules: { noop_on_election: false } }
      - campaign: { node: n3, expect: any }
      # With the guard it has applied what it must know by now, and stands.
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
  # n2 is removed and gone for ever; n1 restarts.
  two-to-one:
    steps:
      # The hosts of the other story: they wait to be added.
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
  # What etcd does: whoever knows of a change that it has not applied does not stand.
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
