# Bits flip in the snapshot of n2 while it is down. The log before the snapshot is gone, so n2 has no other copy of these
# keys.
# What must be seen: with a checksum, n2 refuses the snapshot. Without one, n2 loads the damaged state and becomes the next
# leader.
version: 1
name: snapshot-corrupt
question:
  group: P
  asked: []
  zh: "快照在磁盘上或传输中损坏了怎么办？"
  en: "What if a snapshot is damaged on disk or on its way?"
  answer:
    zh: "快照损坏要靠校验和才能发现：传输中的重传，磁盘上的拒绝加载并向 leader 重新要。没有校验，坏的一位就成了这个副本的状态。怎样恢复取决于实现：节点可能退回较旧的快照加日志，也可能起不来。"
    en: "A damaged snapshot is detected only if it has a checksum. A snapshot that was damaged in transit is sent again. One that was damaged on disk is refused and fetched from the leader. Without a checksum, the flipped bit becomes part of this replica's state. Recovery depends on the implementation: a node may fall back on an older snapshot and its log, or stay down."
  why:
    zh: |
      快照取代了日志，加载之后没有别的东西可以对照，这个副本会一直带着错误，直到它当上 leader 把错误回
      答给客户端。
      拒绝加载时不能就当作空状态启动，那是失忆。
    en: |
      A snapshot replaces the log, so nothing is left to compare it with. The replica keeps the wrong data,
      and returns it to clients once it becomes leader.
      A node that refuses its snapshot must not start with an empty state. That would be amnesia.
  sources: ["thesis 5.1.3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, log_keep: 0 }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  # The keys are long, so nearly every bit of the file belongs to a key.
  - put: { at: n1, key: "a${{ long }}", value: 1, expect: ok }
  - put: { at: n1, key: "b${{ long }}", value: 2, expect: ok }
  - put: { at: n1, key: "c${{ long }}", value: 3, expect: ok }
  - put: { at: n1, key: "d${{ long }}", value: 4, expect: ok }
  - put: { at: n1, key: "e${{ long }}", value: 5, expect: ok }
  - put: { at: n1, key: "f${{ long }}", value: 6, expect: ok }
  - put: { at: n1, key: "g${{ long }}", value: 7, expect: ok }
  - put: { at: n1, key: "h${{ long }}", value: 8, expect: ok }
  - wait: applied(n2) = 8
  - snapshot: n2
  - wait: snapshot(n2) = 8
  - kill: n2
  - flip-bits: { node: n2, file: snapshots/*, bits: 3 }
  - start: { node: n2, expect: any }
  - if: running(n2)
    then:
      - campaign: n2
      - wait: role(n2) = leader
      - put: { at: n2, key: z, value: 1, expect: ok }
      - get: { at: n2, key: "a${{ long }}" }
      - get: { at: n2, key: "b${{ long }}" }
      - get: { at: n2, key: "c${{ long }}" }
      - get: { at: n2, key: "d${{ long }}" }
      - get: { at: n2, key: "e${{ long }}" }
      - get: { at: n2, key: "f${{ long }}" }
      - get: { at: n2, key: "g${{ long }}" }
      - get: { at: n2, key: "h${{ long }}" }
    else:
      - assert: refused_start(n2)
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: checked
    rules: { snapshot_checksum: true }
    values: { long: qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq }
    expect: { behaviour: { never: elected, node: n2 } }
  - cell: unchecked
    rules: { snapshot_checksum: false, periodic_hash_check: off }
    values: { long: qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety] }
