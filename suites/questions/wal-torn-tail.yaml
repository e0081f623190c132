# The last record is incomplete on a node whose copy is needed. Either the node crashed while writing it, or it was damaged
# later.
# What must be seen: both cases look the same in the file. Truncating is right in the first case, but loses a write in the
# second.
version: 1
name: wal-torn-tail
question:
  group: P
  asked: []
  zh: "日志末尾写了一半的记录一定没有确认过吗？"
  en: "Was a torn last record certainly never acknowledged?"
  answer:
    zh: "日志最后一条残缺的记录若是写到一半时崩溃留下的，就从未被确认，可以截掉。若它已 fsync 并确认、后来才损坏，截掉就不安全；两者从文件上看是一样的。"
    en: "A torn last record of the log may be truncated if the node crashed in the middle of writing it, because it was never acknowledged. Truncating it is unsafe if it was synced, acknowledged and damaged later. Both cases look the same in the file."
  why:
    zh: |
      要区分它们，需要另外一个落盘的标记，说明 fsync 已经到过哪里。
      多数实现接受这个风险，因为末尾恰好损坏的机会很小，而崩溃很常见；损坏若发生，等同于丢失日志尾部。
    en: |
      To tell the two cases apart, you need a separate durable marker that says how far the log was synced.
      Most implementations accept the risk, because crashes are common and damage to exactly the last record
      is rare. When such damage happens, the effect is the same as losing the tail of the log.
  sources: ["Protocol-Aware Recovery, FAST 2018"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  # n2 crashes while it writes x, so only n1 has x.
  crash:
    steps:
      - crash-at: { node: n2, point: wal_mid_record }
      - begin: { put: { at: n1, key: x, value: 1 }, as: w }
      - wait: exited(n2)
      - assert: pending(w)
      - kill: n1
  # n2 has x on disk and has acknowledged it. The record is damaged afterwards.
  rot:
    steps:
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: durable(n2) = 2
      - kill: [n1, n2]
      - corrupt-record: { node: n2, index: 2 }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 0, expect: ok }
  - wait: log(n2) = [1] and log(n3) = [1]
  - isolate: n3
  - call: ${{ tail }}
  - heal: n2 <-> n3
  - start: { node: n2, expect: any }
    label: begun
  - if: refused_start(n2)
    then:
      - assert: no_leader()
    else:
      - assert: log(n2) = [1]
      - elect: n3
      - put: { at: n3, key: z, value: 1, expect: ok }
      - get: { at: n3, key: x }
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: crash-and-truncate
    rules: { wal_tail_repair: truncate_torn_last }
    values: { tail: crash }
    expect: { behaviour: { occurs: elected, node: n3, after: begun, until: over } }
  - cell: crash-and-refuse
    rules: { wal_tail_repair: refuse }
    values: { tail: crash }
    expect: { behaviour: { never: elected, after: begun, until: over } }
  # Nothing after the record shows that it was once complete.
  - cell: rot-and-truncate
    rules: { wal_tail_repair: truncate_torn_last }
    values: { tail: rot }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety, log-matching] }
  - cell: rot-and-refuse
    rules: { wal_tail_repair: refuse }
    values: { tail: rot }
    expect: { behaviour: { never: elected, after: begun, until: over } }
