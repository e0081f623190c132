# A leader dies at each stage of its second snapshot, or its power fails behind it, and it starts again.
# What must be seen: the first snapshot or the second is there, whole. Where files are written carelessly, it cannot start.
version: 1
name: snapshot-crash-atomicity
question:
  group: H
  asked: [S0-136, S0-152, S2-034, S2-035, S2-033]
  zh: "Raft算法-快照存储需要注意什么？"
  en: "What must you get right when you store a snapshot?"
  answer:
    zh: "写临时文件，fsync，改名，fsync 目录。直接覆盖旧快照，或改名前不 fsync，崩溃后可能两份都不可用。"
    en: "Write a temporary file, fsync, rename, fsync the directory. To overwrite the old one in place, or to rename before the fsync, may leave neither usable after a crash."
  why:
    zh: |
      改名是原子的，但只对目录项；没有 fsync 的内容在掉电后可能是空的或一半。
      新快照可靠之前，旧快照和旧日志都要留着。
    en: |
      A rename is atomic for the directory entry only; content that was not synced may be empty or
      half there after a power failure.
      Until the new snapshot is safe, the old one and the old log stay.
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
      # n1 notes down that n2 was started again. What it syncs for that makes all names before it durable as well, and the
      # contents of no other file.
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
  # A crash of the process alone does not show it: the page cache outlives it.
  - cell: no-syncs-and-crash
    rules: { snapshot_write: tmp_rename }
    values: { end: crash, point: snapshot_compact }
    expect: { behaviour: { occurs: elected, node: n1, after: again } }
  # The name is there, and what it names is empty.
  - cell: no-syncs-and-power-loss
    rules: { snapshot_write: tmp_rename }
    values: { end: power-loss, point: snapshot_compact }
    expect: { behaviour: { never: restarts, node: n1 } }
  # The old one is overwritten, and the new one is half there.
  - cell: in-place-half-written
    rules: { snapshot_write: in_place }
    values: { end: crash, point: snapshot_write }
    expect: { behaviour: { never: restarts, node: n1 } }
