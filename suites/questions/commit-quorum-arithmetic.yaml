# Half of the nodes, or fewer, are counted as a majority.
# What must be seen: the acknowledgements reveal every commit by so few nodes, even if nothing is lost. Also, two halves make
# decisions independently.
version: 1
name: commit-quorum-arithmetic
question:
  group: P
  asked: []
  zh: "多数算成 ⌊n/2⌋，或者取中位数时没有排序，会怎样？"
  en: "What if a majority is computed as floor(n/2), or the median is taken of an unsorted list?"
  answer:
    zh: "把多数派算成 ⌊n/2⌋，或者不排序就取中位数，都是不安全的：副本不到多数就当作已提交。即使没有丢数据，也要能从确认记录里查出“提交时没有多数”。"
    en: "Computing a majority as floor(n/2), or as the median of an unsorted list, is unsafe, because entries count as committed without a majority. A checker has to detect this from the recorded acknowledgements, even if nothing was lost."
  why:
    zh: |
      多数是 ⌊n/2⌋+1。n 为偶数时，n/2 个节点的两组可以不相交。
      这类错误在正常运行时看不出来，只有在恰好的时刻失效才丢数据，所以检查提交条件本身比等待丢失更可
      靠。
    en: |
      A majority is floor(n/2)+1. If n is even, two groups of n/2 nodes might not overlap.
      Such a bug is invisible in normal operation. Data is lost only if a failure comes at just the right
      moment. So it is more reliable to check the commit condition than to wait for a loss.
  sources: ["paper 5.3", "openraft issue 1802"]
system:
  use: raftkv
  nodes: 4
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, heartbeat_interval: 20ms }
procedures:
  # Two nodes do not get the second entry in time. Nothing is lost.
  nothing-lost:
    steps:
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: converged()
      - for-each: { F: "${{ late }}" }
        do:
          - cut: n1, n2 <-> F
      - begin: { put: { at: n1, key: x, value: 2, timeout: 3s }, as: w }
      - wait: last_index(n2) = 2 and match(n1, n2) = 2
      - wait: acked(w)
        within: 500ms
        then:
          # The others get the entry in a later term. Their replies then say nothing about the commit in this term.
          - campaign: n2
          - wait: role(n2) = leader@2
          # Do not heal the links to n1. Its kernel still holds the entry of its term.
          - for-each: { F: "${{ late }}" }
            do:
              - heal: n2 <-> F
          - put: { at: n2, key: y, value: 1, expect: ok }
          - for-each: { F: "${{ late }}" }
            do:
              - wait: last_log(F) = last_log(n2)
          - get: { at: n2, key: x, expect: ok, sees: 2 }
        else:
          - heal: all
          - wait: acked(w)
          - get: { at: n1, key: x, expect: ok, sees: 2 }
  # Each half elects a leader and acknowledges writes.
  two-halves:
    steps:
      - partition: [[n1, n2], [n3, n4]]
      - campaign: n1
      - campaign: n3
      - wait: voted_for(n2) = 1/n1 and voted_for(n4) = 1/n3
      - wait: role(n1) = leader@1 and role(n3) = leader@1
        within: 200ms
        then:
          - put: { at: n1, key: x, value: 1, expect: ok }
          - put: { at: n3, key: x, value: 3, expect: ok }
          - get: { at: n1, key: x, mode: log }
        else:
          - assert: role(n1) = candidate@1 and role(n3) = candidate@1
      - heal: all
steps:
  - call: ${{ story }}
checks: [linearizable, lost-commits, commit-has-quorum, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: majority-of-4
    rules: { quorum: majority }
    values: { story: nothing-lost, late: "{n3, n4}" }
    expect: safe
  - cell: half-of-4
    rules: { quorum: "election=2,replication=2" }
    values: { story: nothing-lost, late: "{n3, n4}" }
    expect: { violates: [commit-has-quorum] }
  - cell: majority-of-5
    nodes: 5
    rules: { quorum: majority }
    values: { story: nothing-lost, late: "{n3, n4, n5}" }
    expect: safe
  - cell: two-of-5
    nodes: 5
    rules: { quorum: "election=2,replication=2" }
    values: { story: nothing-lost, late: "{n3, n4, n5}" }
    expect: { violates: [commit-has-quorum] }
  - cell: majority-of-4-two-halves
    rules: { quorum: majority }
    values: { story: two-halves, late: "{n3, n4}" }
    expect: safe
  - cell: half-of-4-two-halves
    rules: { quorum: "election=2,replication=2" }
    values: { story: two-halves, late: "{n3, n4}" }
    expect: { violates: [lost-commits, linearizable, commit-has-quorum, election-safety, log-matching, leader-completeness, state-machine-safety] }
