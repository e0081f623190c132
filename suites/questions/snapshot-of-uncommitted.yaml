# An isolated leader takes a snapshot while it has entries that will never be committed. It restarts and rejoins.
# What must be seen: if the snapshot contains those entries, they can no longer be removed, and the node's state diverges.
version: 1
name: snapshot-of-uncommitted
question:
  group: H
  asked: [S3-018, S0-141, S1-010, S2-024, S3-012]
  zh: "为什么只能对已提交的日志做快照？"
  en: "Why may only committed entries go into a snapshot?"
  answer:
    zh: "把未提交的日志放进快照是不安全的。快照取代了日志，不能再回滚；未提交的日志可能被新 leader 覆盖。准确地说，快照到“已应用”的位置为止。"
    en: "Putting uncommitted entries into a snapshot is unsafe. A snapshot replaces the log and cannot be rolled back, but uncommitted entries may still be overwritten. To be exact, a snapshot covers the entries up to the last applied one."
  why:
    zh: |
      若把未提交的尾部也做进快照，新 leader 发来不同的日志时，这个节点已经没有可以截断的东西，状态从此
      与别人不同。
      快照里记的 index 和 term 是其中最后一条已应用的日志的，供之后的一致性检查使用。
    en: |
      Suppose a snapshot contains an uncommitted tail. When a new leader sends different entries, the node has
      nothing left to truncate. Its state differs from the others from then on.
      A snapshot stores the index and term of the last applied entry in it. The consistency check of the
      following entries needs them.
  sources: ["paper 7"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, log_keep: "0", heartbeat_interval: 20ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - append: { at: n1, key: list, value: 1, expect: ok }
  - wait: applied(n2) = 1 and applied(n3) = 1 and applied(n1) = 1
  - isolate: n1
  - begin: { append: { at: n1, key: list, value: 11 }, as: a }
  - wait: last_index(n1) = 2
  - begin: { append: { at: n1, key: list, value: 12 }, as: b }
  - wait: last_index(n1) = 3
  - snapshot: n1
  - wait: snapshot(n1) >= 1
  - restart: n1
  - campaign: n2
  - wait: role(n2) = leader@2
  - append: { at: n2, key: list, value: 2, expect: ok }
  - append: { at: n2, key: list, value: 3, expect: ok }
  - heal: all
  - append: { at: n2, key: list, value: 4, expect: ok }
  - wait: commit(n1) = 4
    within: 500ms
    else: []
  # Clients see n1's state once n1 is leader.
  - campaign: { node: n1, expect: any }
  - wait: role(n1) = leader
    within: 200ms
    then:
      - append: { at: n1, key: list, value: 5, expect: ok }
      - get: { at: n1, key: list, expect: ok }
    else: []
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: applied
    rules: { snapshot_at: applied }
    expect: safe
  - cell: last-log
    rules: { snapshot_at: last_log }
    expect: { violates: [linearizable, lost-commits, log-matching, leader-completeness, state-machine-safety] }
