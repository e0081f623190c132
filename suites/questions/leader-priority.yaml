# The preferred node lacks entries when the leader crashes.
# What must be seen: the preferred node campaigns and cannot win. The others wait for it either forever or only a little
# longer.
version: 1
name: leader-priority
question:
  group: P
  asked: []
  zh: "给节点设优先级让某个节点当 leader，会影响安全或可用性吗？"
  en: "Do priorities that prefer one node as leader affect safety or availability?"
  answer:
    zh: "选举优先级不影响安全性，因为投票规则不变。若别的节点一味等待优先的那个，而它日志落后赢不了，就会停住；应当只是多等一会，再自己参选。"
    en: "Election priorities do not affect safety, because the voting rules stay the same. But the cluster stalls if the others wait forever for a preferred node whose log is behind. They should wait only a little longer and then campaign."
  why:
    zh: |
      更稳妥的是先正常选出 leader，再由它把领导权转移给优先的、已经追上的节点。
      代价是故障切换慢一些。
    en: |
      A more robust way is to elect a leader as usual. That leader then hands over to the preferred node, once
      that node has caught up.
      The price is a somewhat slower failover.
  sources: ["thesis 3.10"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timeout: 60ms..120ms, heartbeat_interval: 15ms }
workload: { kind: register, clients: 4, rate: 100/s, keys: 4, mix: { read: 1, write: 3 }, op-timeout: 200ms }
steps:
  - wait: leader() != none
  - timers: manual
  # n5 misses all writes from now on, and another node leads.
  - cut: n5 <-> n1, n2, n3, n4
  - repeat: 5
    until: leader() != n5 and leader() != none
    do:
      - for-each: { N: "{n1, n2, n3, n4}" }
        do:
          - if: leader() = n5 or leader() = none
            then:
              - campaign: { node: N, expect: any }
              - wait: role(N) = leader
                within: 200ms
                else: []
  - let: { L: leader() }
  - let: { begun: commit(L) }
  - wait: commit(L) > begun + 3
  # Every other node has an entry that n5 lacks.
  - for-each: { F: others(L) }
    do:
      - if: F != n5
        then:
          - wait: last_term(F) = last_term(L) and (last_term(n5) < last_term(F) or last_index(n5) < commit(F))
  - kill: L
    label: dead
  # Do not heal the link to L, because its kernel still has entries to send.
  - for-each: { F: others(L) }
    do:
      - if: F != n5
        then:
          - heal: n5 <-> F
  - for-each: { N: "${{ stand }}" }
    do:
      - timers: { nodes: N, elections: armed }
  # The wait is bounded. Eight of the longest election timeouts stand for "forever".
  - wait: elapsed(dead) >= 1s
  - for-each: { N: others(L) }
    do:
      - timers: { nodes: N, elections: armed }
    label: over
  - wait: leader() != none
  - start: L
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: all-alike
    rules: { election_priority: none }
    values: { stand: others(L) }
    expect:
      live: { within: 900ms, after: dead, until: over }
  # n2, n3 and n4 wait one timeout for n5, and then campaign themselves. Their leader hands over to n5 when n5 has
  # caught up.
  - cell: others-wait-longer
    rules: { election_priority: "n5=10" }
    values: { stand: others(L) }
    expect:
      live: { within: 900ms, after: dead, until: over }
      behaviour:
        - { occurs: campaigns, node: n5, after: dead, until: over }
        - { occurs: elected, node: n5, after: dead }
  # In the naive form, only n5 ever campaigns.
  - cell: others-wait-for-ever
    rules: { election_priority: "n5=10" }
    values: { stand: "{n5}" }
    expect:
      stalls: { for: 900ms, after: dead, until: over }
      behaviour:
        - { occurs: campaigns, node: n5, after: dead, until: over }
        - { never: elected, after: dead, until: over }
