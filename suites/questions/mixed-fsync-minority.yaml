# One of three nodes acknowledges entries without a sync. It loses power when its copy is needed.
# What must be seen: one such node is enough to lose an acknowledged write.
version: 1
name: mixed-fsync-minority
question:
  group: P
  asked: []
  zh: "只有一个节点不 fsync，可以容忍吗？"
  en: "Is one node that never syncs tolerable?"
  answer:
    zh: "哪怕只有一个节点从不 fsync，集群也是不安全的。它的确认和别人的一样被计数；若它正好凑成多数又掉电，而另一份副本暂时够不到，已确认的写就丢了。"
    en: "Even one node that never syncs makes a cluster unsafe. Its acknowledgement counts like any other. Suppose that it completes a majority and then loses power. If the other copy is unreachable for a moment, an acknowledged write is lost."
  why:
    zh: |
      多数派的算术没有给“不太可靠的一票”留余地：容忍 f 个失效指的是停止，不是忘记。
      要用这样的节点，就把它设为 learner，不让它计数。
    en: |
      Counting a majority does not allow for a less reliable vote. The f tolerated failures are nodes that
      stop, not nodes that forget.
      You can make such a node a learner, because a learner does not count.
  sources: ["thesis 3.8"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, fsync: before_ack }
steps:
  - restart: { node: n2, rules: { fsync: "${{ sync }}" } }
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 0, expect: ok }
  - wait: log(n2) = [1] and log(n3) = [1]
  - isolate: n3
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: log(n2) = [1, 1]
  - power-loss: n2
  - kill: n1
  - heal: n2 <-> n3
  - start: n2
  # n3 lacks x. It is elected only if n2 has lost x too.
  - repeat: 5
    until: term(n2) >= 2 and term(n2) = term(n3)
    do:
      - campaign: { node: n3, expect: any }
      - wait: term(n2) >= 2 and term(n2) = term(n3)
        within: 200ms
        else: []
  - wait: role(n3) = leader
    within: 250ms
    else:
      - assert: last_index(n2) > last_index(n3)
      - campaign: n2
      - wait: role(n2) = leader
  - let: { L: leader() }
  - put: { at: L, key: y, value: 1, expect: ok }
  - get: { at: L, key: x }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: all-sync
    values: { sync: before_ack }
    expect: safe
  - cell: one-does-not
    values: { sync: never }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once] }
