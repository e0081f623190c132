# The data of one node is copied while the cluster runs, and later all nodes are lost. One node restarts from the copy, and the
# others start empty.
# What must be seen: writes that the copied node did not have are lost, however well the restore works.
version: 1
name: backup-from-minority
question:
  group: P
  asked: []
  zh: "从落后的 follower 或已被取代的 leader 上做备份，会怎样？"
  en: "How good is a backup that was taken from a lagging follower or a deposed leader?"
  answer:
    zh: "从落后的 follower 或已被取代的 leader 取得的备份可以恢复，但缺少最近已确认的写，缺少的部分应当报告。备份接口要先像线性一致读那样确认（ReadIndex），并记下 index。"
    en: "A backup from a lagging follower or a deposed leader can be restored, but it lacks the latest acknowledged writes. The missing tail should be reported. A backup should first get a confirmation, as a linearizable read does (ReadIndex), and record its index."
  why:
    zh: |
      这里复制的是整个数据目录，所以日志也在其中；状态快照则只含已应用的部分。无论哪种，被取代的 leader 和
      落后的 follower 都不知道别人已经确认了什么。
      先做一次确认过的读，就知道备份至少包含到哪里；之后的写仍然不在里面，所以备份里要写下位置。
    en: |
      This test copies the whole data directory, so the copy includes the log. A snapshot of the state holds
      only applied entries. In both cases, a deposed leader or a lagging follower does not know which writes
      other nodes have acknowledged.
      After a confirmed read, you know the minimum that the backup contains. Later writes are not in it, so
      the backup should record its index.
  sources: ["derived from thesis 6.4"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, node_identity: configured, on_empty_dir: join_as_voter, heartbeat_interval: 20ms, read_mode: read_index }
procedures:
  # n3 has not received the second write when its data is copied.
  lagging-follower:
    steps:
      - isolate: n3
      - put: { at: n1, key: x, value: 2, expect: ok }
      - assert: last_index(n3) < last_index(n1)
      - kill: n3
      - copy-data: { node: n3, to: backup }
      - call: lost
        with: { of: n3 }
  # n1 believes that it is the leader. A confirmed read would have shown that it is not.
  deposed-leader:
    steps:
      - isolate: n1
      - campaign: n2
      - wait: role(n2) = leader@2
      - put: { at: n2, key: x, value: 2, expect: ok }
      - assert: role(n1) = leader@1
      - get: { at: n1, key: x, timeout: 300ms, expect: [failed, unknown] }
      - kill: n1
      - copy-data: { node: n1, to: backup }
      - call: lost
        with: { of: n1 }
  # A read confirmed the leader after the last write.
  confirmed-leader:
    steps:
      - put: { at: n1, key: x, value: 2, expect: ok }
      - get: { at: n1, key: x, expect: ok, sees: 2 }
      - wait: durable(n1) = last_index(n1)
      - kill: n1
      - copy-data: { node: n1, to: backup }
      - call: lost
        with: { of: n1 }
  # The same, but the cluster keeps running. Writes after a backup are not in it.
  confirmed-leader-and-a-later-write:
    steps:
      - get: { at: n1, key: x, expect: ok, sees: 1 }
      - wait: durable(n1) = last_index(n1)
      - kill: n1
      - copy-data: { node: n1, to: backup }
      - campaign: n2
      - wait: role(n2) = leader@2
      - put: { at: n2, key: x, value: 2, expect: ok }
      - call: lost
        with: { of: n1 }
  lost:
    takes: [of]
    steps:
      - kill: others(of)
      - restore-data: { node: of, from: backup }
      - wipe: others(of)
      - heal: all
      - start: [n1, n2, n3]
      - elect: of
      - get: { at: of, key: x, expect: ok }
      - put: { at: of, key: y, value: 1, expect: ok }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: converged()
  - call: ${{ backup }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: lagging-follower
    values: { backup: lagging-follower }
    expect: { violates: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety] }
  - cell: deposed-leader
    values: { backup: deposed-leader }
    expect: { violates: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety] }
  - cell: confirmed-leader
    values: { backup: confirmed-leader }
    expect: safe
  - cell: confirmed-leader-and-a-later-write
    values: { backup: confirmed-leader-and-a-later-write }
    expect: { violates: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety] }
