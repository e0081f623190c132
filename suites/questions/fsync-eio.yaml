# One sync fails on a node whose copy is needed for the majority. Then that node loses power.
# What must be seen: a second sync succeeds without the data. So a node that retries or ignores the error acknowledges data that
# is not on disk.
version: 1
name: fsync-eio
question:
  group: P
  asked: []
  zh: "fsync 返回 EIO 之后可以重试吗？"
  en: "May fsync be tried again after EIO?"
  answer:
    zh: "fsync 返回 EIO 之后再重试是不安全的。Linux 可能已把写失败的脏页标为干净，第二次 fsync 成功，数据却不在盘上。应当停止进程，重启后按磁盘上的内容恢复。"
    en: "Retrying fsync after EIO is unsafe. Linux may have marked the failed pages as clean, so a second fsync succeeds without writing the data. Stop the process and recover from the data on disk."
  why:
    zh: |
      重试成功后节点会确认一条并未落盘的日志；再掉电，这份副本就没了，而它可能正是提交所需的那份。
      PostgreSQL 在 2018 年因此改为 PANIC。停止一个节点由多数派容忍，远比一个说错话的节点好。
    en: |
      After the "successful" retry, the node acknowledges an entry that is not on disk. A power failure then
      destroys a copy that a commit may have needed.
      For this reason, PostgreSQL changed to PANIC in 2018. The majority tolerates a stopped node far better
      than a node that gives wrong answers.
  sources: ["fsyncgate 2018", "Rebello et al., USENIX ATC 2020"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  kill:
    steps:
      - kill: n2
  power-loss:
    steps:
      - power-loss: n2
steps:
  # n2 meets both peers first. Otherwise the sync that fails would be the one that records a new peer.
  - campaign: n3
  - wait: role(n3) = leader@1 and term(n1) = 1 and term(n2) = 1
  - campaign: n1
  - wait: role(n1) = leader@2
  - put: { at: n1, key: k, value: 0, expect: ok }
  - wait: log(n3) = [2] and durable(n2) = 1
  - isolate: n3
  # One sync of n2 fails.
  - fault: { disk-error: { target: n2, on: sync, errors: 1 } }
    label: broken
  - begin: { put: { at: n1, key: x, value: 1 }, as: w }
  # A node that stops does not acknowledge. A node that continues does, and the write has its majority.
  - wait: acked(w) or exited(n2)
  - heal: broken
  - call: ${{ end }}
  - kill: n1
  - heal: n2 <-> n3
  - start: n2
  # n3 lacks x. Whether it is elected depends on the entries that n2 still has.
  - elect: [n3, n2]
  - let: { L: leader() }
  - put: { at: L, key: y, value: 1, expect: ok }
  - get: { at: L, key: x }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: crash
    rules: { on_fsync_error: crash }
    values: { end: power-loss }
    expect: safe
  - cell: retry
    rules: { on_fsync_error: retry }
    values: { end: power-loss }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once] }
  - cell: ignore
    rules: { on_fsync_error: ignore }
    values: { end: power-loss }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety, log-matching, vote-once] }
  # The page cache still has the data that the disk refused, so killing the process reveals nothing.
  - cell: retry-and-killed
    rules: { on_fsync_error: retry }
    values: { end: kill }
    expect: safe
