# The log is only in memory. The term and the vote are on disk. One node restarts, or one after the other, or two
# together, or all.
# What must be seen: nothing goes wrong while the other nodes still have every entry. Writes are lost as soon as they do
# not.
version: 1
name: log-not-persisted
question:
  group: D
  asked: [S0-007, S2-030]
  zh: "日志不持久化会怎样？"
  en: "What if the log is not persisted?"
  answer:
    zh: "日志不持久化是不安全的，节点一重启就丢掉它确认过的日志。多个节点一起重启，已确认的写直接丢失；只有一个重启，也可能在特定的时序下丢失。"
    en: "Keeping the log only in memory is unsafe, because a restart loses entries that the node has acknowledged. If several nodes restart together, acknowledged writes are lost. With the wrong order of events, even one restart can be enough."
  why:
    zh: |
      逐个重启、每次都等追上，看起来没有问题，是因为其他节点还有数据，这是运气，不是保证。
      持久化的是 term、votedFor 和日志三样；状态机和 commitIndex 可以不持久化。
    en: |
      You can restart the nodes one by one, and let each catch up before the next restart. This looks fine,
      because the other nodes have the data. But that is luck, not a guarantee.
      Three things must be persistent: the term, the vote and the log. The state machine and commitIndex do
      not have to be.
  sources: ["paper figure 2", "thesis 3.8"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  # All nodes have every entry, and one node restarts.
  one:
    steps:
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: log(n2) = [1, 1] and log(n3) = [1, 1]
      - restart: n2
      - wait: log(n2) = [1, 1]
      - get: { at: n1, key: x }
  # n3 lacks x. The node that restarts was needed for the majority.
  needed-one:
    steps:
      - isolate: n3
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: log(n2) = [1, 1]
      - isolate: n1
      - heal: n2 <-> n3
      - restart: n2
      # The first request may use a connection that closed with the old process.
      - repeat: 4
        do:
          - campaign: { node: n3, expect: any }
          - wait: role(n3) = leader
            within: 120ms
            else: []
      - assert: term(n2) >= 2
      - if: role(n3) = leader
        then:
          - put: { at: n3, key: y, value: 1, expect: ok }
          - get: { at: n3, key: x }
  # Each node catches up before the next one restarts.
  rolling:
    steps:
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: log(n2) = [1, 1] and log(n3) = [1, 1]
      - restart: n2
      - wait: log(n2) = [1, 1]
      - restart: n3
      - wait: log(n3) = [1, 1]
      - restart: n1
      - campaign: n2
      - wait: role(n2) = leader@2
      - put: { at: n2, key: y, value: 1, expect: ok }
      - wait: log(n1) = [1, 1, 2]
      - get: { at: n2, key: x }
  # Both followers restart at once.
  two:
    steps:
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: log(n2) = [1, 1] and log(n3) = [1, 1]
      - kill: [n2, n3]
      - isolate: n1
      - start: [n2, n3]
      - campaign: n2
      - wait: role(n2) = leader@2
      - put: { at: n2, key: y, value: 1, expect: ok }
      - get: { at: n2, key: x }
  all:
    steps:
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: log(n2) = [1, 1] and log(n3) = [1, 1]
      - kill: [n1, n2, n3]
      - start: [n1, n2, n3]
      - campaign: n1
      - wait: role(n1) = leader@2
      - put: { at: n1, key: y, value: 1, expect: ok }
      - get: { at: n1, key: x }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: log(n2) = [1] and log(n3) = [1]
  - call: ${{ restarts }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # This looks fine as long as the other nodes have every entry.
  - cell: one-lost
    rules: { persist_log: false }
    values: { restarts: one }
    expect: safe
  - cell: needed-one-kept
    rules: { persist_log: true }
    values: { restarts: needed-one }
    expect: safe
  - cell: needed-one-lost
    rules: { persist_log: false }
    values: { restarts: needed-one }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching] }
  # This looks fine too, for the same reason.
  - cell: rolling-lost
    rules: { persist_log: false }
    values: { restarts: rolling }
    expect: safe
  - cell: two-kept
    rules: { persist_log: true }
    values: { restarts: two }
    expect: safe
  - cell: two-lost
    rules: { persist_log: false }
    values: { restarts: two }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching] }
  - cell: all-kept
    rules: { persist_log: true }
    values: { restarts: all }
    expect: safe
  - cell: all-lost
    rules: { persist_log: false }
    values: { restarts: all }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching] }
