# A snapshot is complete but not yet durable when its node crashes, or when all nodes crash. Writes continue meanwhile.
# What must be seen: if the log was already discarded, there is neither a log nor a snapshot, and acknowledged entries are lost.
version: 1
name: compact-before-durable
question:
  group: H
  asked: [S2-037, S2-034, S2-024]
  zh: "消除不安全的日志访问和丢弃日志条目：什么时候可以删日志？"
  en: "When may the log before a snapshot be discarded?"
  answer:
    zh: "快照落盘之后，才可以删除它之前的日志。先删日志后存快照，崩溃后两样都没有，节点就成了失忆的节点，已确认的日志可能丢失。"
    en: "The log before a snapshot may be discarded only once that snapshot is durable. If you discard the log first, a crash leaves neither the log nor the snapshot. The node has then forgotten entries that it acknowledged, and committed entries may be lost."
  why:
    zh: |
      一个节点这样失忆，与丢了磁盘一样危险；全部节点一起掉电，数据就没有了。
      删除之后，还要用到旧位置的代码（例如 leader 取前一条的 term）必须改用快照里的 index 和 term，或
      改发快照，不能越界。
    en: |
      A node in this state is as dangerous as a node that lost its disk. If all nodes lose power at once, the
      data is gone.
      Some code still needs an old log position. For example, the leader needs the term of the previous
      entry. Such code must use the snapshot's index and term, or send a snapshot. It must never read out of
      range.
  sources: ["paper 7", "thesis 5.1.3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, snapshot: "4", log_keep: "0", heartbeat_interval: 20ms }
# A node that has lost its data refuses to start, and cannot be healed.
finish: as-is
procedures:
  one:
    steps:
      - hold-at: { node: n2, point: snapshot_fsync }
      - call: fill
      - wait: held(n2, snapshot_fsync) and last_log(n2) = last_log(n1)
      - put: { at: n1, key: x, value: 2, expect: ok }
      - wait: durable(n2) = last_index(n1)
      - kill: n2
      - start: { node: n2, expect: any }
      - assert: running(n2) or refused_start(n2)
      - get: { at: n1, key: x, expect: ok, sees: 2 }
  all:
    steps:
      - for-each: { N: nodes() }
        do:
          - hold-at: { node: N, point: snapshot_fsync }
      - call: fill
      - for-each: { N: nodes() }
        do:
          - wait: held(N, snapshot_fsync) and last_log(N) = last_log(n1)
      - put: { at: n1, key: x, value: 2, expect: ok }
      - wait: durable(n1) = last_index(n1) and durable(n2) = last_index(n1) and durable(n3) = last_index(n1)
      - kill: nodes()
      - for-each: { N: nodes() }
        do:
          - start: { node: N, expect: any }
          - assert: running(N) or refused_start(N)
      - if: running(n1)
        then:
          - campaign: n1
          - wait: role(n1) = leader@2
      - get: { key: x }
  # Only a whole log file can be deleted, and the first one has 512 KiB. The snapshot begins after both of these writes.
  fill:
    steps:
      - put: { at: n1, key: big, value: 1, bytes: 300000, expect: ok }
      - put: { at: n1, key: big, value: 2, bytes: 300000, expect: ok }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
  - call: ${{ who }}
checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: after-and-one
    rules: { compact: after_snapshot_durable }
    values: { who: one }
    expect: { behaviour: { occurs: restarts, node: n2 } }
  # The node no longer starts. This is the same as a lost disk.
  - cell: before-and-one
    rules: { compact: before }
    values: { who: one }
    expect: { behaviour: { never: restarts, node: n2 } }
  - cell: after-and-all
    rules: { compact: after_snapshot_durable }
    values: { who: all }
    expect: { behaviour: { occurs: elected, node: n1, term: 2 } }
  # The write was acknowledged, and no node has it.
  - cell: before-and-all
    rules: { compact: before }
    values: { who: all }
    expect: { behaviour: { never: restarts } }
