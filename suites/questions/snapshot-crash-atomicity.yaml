# A leader crashes at each stage of its second snapshot, or loses power after it. Then it restarts.
# What must be seen: either the first or the second snapshot is there and complete. If files are written carelessly, the node
# cannot start.
version: 1
name: snapshot-crash-atomicity
question:
  group: H
  asked: [S0-136, S0-152, S2-034, S2-035, S2-033]
  zh: "Raft算法-快照存储需要注意什么？"
  en: "What must you get right when you store a snapshot?"
  answer:
    zh: "安全地保存快照的步骤是：写临时文件，fsync，改名，fsync 目录。直接覆盖旧快照，或改名前不 fsync，崩溃后可能两份都不可用。"
    en: "To store a snapshot safely, write a temporary file, fsync it, rename it, and fsync the directory. Do not overwrite the old snapshot in place, and do not rename before the fsync. Otherwise a crash may leave neither snapshot usable."
  why:
    zh: |
      改名是原子的，但只对目录项；没有 fsync 的内容在掉电后可能是空的或一半。
      新快照可靠之前，旧快照和旧日志都要留着。
    en: |
      A rename is atomic only for the directory entry. After a power failure, a file that was not synced may
      be empty or half written.
      Keep the old snapshot and the old log until the new snapshot is durable.
  sources: ["thesis 5.1.3"]
system:
  use: raftkv
  nodes: 2
  data: memory
  rules: { preset: paper, election_timer: manual, log_keep: "0", heartbeat_interval: 20ms }
# A node that cannot read its snapshot refuses to start, and cannot be healed.
finish: as-is
procedures:
  crash:
    steps:
      - crash-at: { node: n1, point: "${{ point }}" }
      - snapshot: { node: n1, expect: any }
      - wait: exited(n1)
  power-loss:
    steps:
      - snapshot: n1
      - wait: snapshot(n1) = last_index(n1)
      # n1 records that n2 has restarted. That sync also makes all earlier file names durable, but not the contents of any
      # other file.
      - restart: n2
      - add: { at: n1, key: set, value: 3, expect: ok }
      - power-loss: n1
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - add: { at: n1, key: set, value: 1, expect: ok }
  - snapshot: n1
  - wait: snapshot(n1) = last_index(n1)
  - add: { at: n1, key: set, value: 2, expect: ok }
  - call: ${{ end }}
  - start: { node: n1, expect: any }
    label: again
  - assert: running(n1) or refused_start(n1)
  - if: running(n1)
    then:
      - elect: n1
      - members: { at: n1, key: set, expect: ok }
checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: whole-sequence-half-written
    rules: { snapshot_write: tmp_fsync_rename_fsyncdir }
    values: { end: crash, point: snapshot_write }
    expect: { behaviour: { occurs: elected, node: n1, after: again } }
  - cell: whole-sequence-not-synced
    rules: { snapshot_write: tmp_fsync_rename_fsyncdir }
    values: { end: crash, point: snapshot_fsync }
    expect: { behaviour: { occurs: elected, node: n1, after: again } }
  - cell: whole-sequence-not-renamed
    rules: { snapshot_write: tmp_fsync_rename_fsyncdir }
    values: { end: crash, point: snapshot_rename }
    expect: { behaviour: { occurs: elected, node: n1, after: again } }
  - cell: whole-sequence-log-not-shortened
    rules: { snapshot_write: tmp_fsync_rename_fsyncdir }
    values: { end: crash, point: snapshot_compact }
    expect: { behaviour: { occurs: elected, node: n1, after: again } }
  - cell: whole-sequence-and-power-loss
    rules: { snapshot_write: tmp_fsync_rename_fsyncdir }
    values: { end: power-loss, point: snapshot_compact }
    expect: { behaviour: { occurs: elected, node: n1, after: again } }
  # A process crash alone does not show the bug, because the page cache survives it.
  - cell: no-syncs-and-crash
    rules: { snapshot_write: tmp_rename }
    values: { end: crash, point: snapshot_compact }
    expect: { behaviour: { occurs: elected, node: n1, after: again } }
  # The file name exists, but the file is empty.
  - cell: no-syncs-and-power-loss
    rules: { snapshot_write: tmp_rename }
    values: { end: power-loss, point: snapshot_compact }
    expect: { behaviour: { never: restarts, node: n1 } }
  # The old snapshot is overwritten, and the new one is half written.
  - cell: in-place-half-written
    rules: { snapshot_write: in_place }
    values: { end: crash, point: snapshot_write }
    expect: { behaviour: { never: restarts, node: n1 } }
