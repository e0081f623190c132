# One node is restored from an earlier copy of its disk, and comes back under its own name.
# What must be seen: it has forgotten entries and votes. Nodes that know about its later start ignore it.
version: 1
name: restore-one-node-from-old-copy
question:
  group: P
  asked: []
  zh: "可以用昨天的磁盘镜像或虚拟机快照恢复一个节点吗？"
  en: "May one node be restored from yesterday's disk image or VM snapshot?"
  answer:
    zh: "用旧的磁盘镜像或虚拟机快照恢复单个节点是不安全的。它的日志尾部和选票都回到了过去，等于既丢日志又丢选票：可能丢失已提交的写，也可能重复投票。应当作为新成员加入。"
    en: "Restoring one node from an old disk image or VM snapshot is unsafe. The node's log and its vote both go back in time, so it loses a log tail and a vote at once. Committed writes can be lost, and the node can vote twice. Let it join as a new member."
  why:
    zh: |
      看上去它只是落后，会追上来；但在追上之前，它可以和另一个落后的节点组成多数派，选出没有最新日志的
      leader。
      防范：数据目录记录启动次数，其他节点记住见过的最大值，就能认出旧的副本——前提是在场的节点见过那次
      启动；没见过的认不出来，所以这只是防范，不是许可。
    en: |
      The node looks as if it were only behind and would catch up. But before it catches up, it can form a
      majority with another lagging node. The two can elect a leader that lacks the latest entries.
      As a guard, the data directory can count the node's starts, and the other nodes remember the highest
      count. This reveals an old copy, but only to a node that has heard of the later start. So the guard does
      not mean that you may restore old copies.
  sources: ["thesis 3.8", "etcd issue 13509"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  # n2 starts again after the copy was made. n3 learns of this start, because n2 asks for its vote.
  heard:
    steps:
      - start: n2
      - elect: n2
      - wait: term(n3) = term(n2)
      - isolate: n3
  # n3 hears nothing of that start.
  unheard:
    steps:
      - isolate: n3
      - start: n2
      - elect: n2
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 0, expect: ok }
  - wait: log(n2) = [1] and log(n3) = [1]
  - kill: n2
  - copy-data: { node: n2, to: yesterday }
  - call: ${{ start }}
  # x is on n1 and n2. n1 must be the sender, because messages from a dead leader may still arrive.
  - elect: n1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: last_index(n2) = 2
  - assert: last_index(n3) = 1
  - kill: n2
  - restore-data: { node: n2, from: yesterday }
  - isolate: n1
  - heal: n2 <-> n3
  - start: n2
    label: back
  - assert: log(n2) = [1]
  # n3 tries six times if it gets no votes.
  - let: { t: term(n3) }
  - repeat: 8
    until: role(n3) = leader or term(n3) > t + 5
    do:
      - campaign: { node: n3, expect: any }
      - wait: role(n3) = leader
        within: 200ms
        else: []
  - if: role(n3) = leader
    then:
      - put: { at: n3, key: y, value: 1, expect: ok }
      - get: { at: n3, key: x }
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: configured
    rules: { node_identity: configured }
    values: { start: heard }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once, election-safety] }
  # The restored node does not know that it is a copy, and may well vote a second time. n3 ignores it.
  - cell: identified
    rules: { node_identity: data_dir_uuid }
    values: { start: heard }
    checks: [linearizable, lost-commits, election-safety, log-matching, leader-completeness, state-machine-safety]
    expect: { behaviour: { never: elected, after: back, until: over } }
  # Only n1 knows about the later start that would reveal the old copy.
  - cell: identified-by-nobody-there
    rules: { node_identity: data_dir_uuid }
    values: { start: unheard }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once, election-safety] }
