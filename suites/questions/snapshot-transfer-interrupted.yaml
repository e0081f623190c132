# A follower needs the leader's snapshot, which is sent in chunks. During the transfer a chunk is lost, the follower crashes,
# or the leader changes.
# What must be seen: the follower ends up with a complete state. This holds even if it stores chunks without checking them,
# because the file has its own checksums.
version: 1
name: snapshot-transfer-interrupted
question:
  group: H
  asked: [S2-036]
  zh: "传输快照被中断、或者两个快照的分块混在一起怎么办？"
  en: "What if the transfer of a snapshot is interrupted, or parts of two snapshots are mixed?"
  answer:
    zh: "只要每块都带快照的标识和偏移，收完后整体校验，快照传输中断就是安全的；换了 leader、term 或快照就重新开始。不校验就拼接，会得到一个从未存在过的状态。"
    en: "An interrupted transfer of a snapshot is safe if each chunk carries the snapshot's identity and an offset, and the receiver verifies the whole snapshot. If the leader, term or snapshot changes, the transfer starts again. Joining chunks without these checks produces a state that never existed."
  why:
    zh: |
      块可能丢失、重复、乱序，接收者可能中途崩溃；临时文件在校验通过之前不能被当作快照。
      校验失败就丢弃重传，代价只是时间。这里不看标识就存的做法也没有造成错误：快照文件自己的校验和发现了缺
      口；没有这一层，就会得到错的状态。
    en: |
      Chunks may be lost, duplicated or reordered, and the receiver may crash during the transfer. The
      temporary file does not count as a snapshot until it is verified.
      A file that fails verification is dropped and sent again, which only costs time. In this test, even a
      receiver that stores every chunk unchecked is safe, because the file has its own checksums. Without
      them, it would load a state that never existed.
  sources: ["paper 7 and figure 13"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timeout: 300ms..600ms, heartbeat_interval: 30ms, log_keep: "0" }
# Each key is written once, so that the state grows. A snapshot chunk has 64 KiB.
workload: { kind: register, clients: 32, rate: 20000/s, keys: 64, ops-per-key: 1, mix: { write: 1 }, op-timeout: 1s }
procedures:
  # The first chunk is lost, and the others arrive.
  part-lost:
    takes: [L, F, G]
    steps:
      - drop-messages: { type: install-snapshot, to: F, count: 1 }
        label: parts
      - heal: all
  # F has the first chunk when G becomes leader.
  leader-changes:
    takes: [L, F, G]
    steps:
      - hold-messages: { type: install-snapshot, to: F, skip: 1 }
        label: parts
      - heal: all
      - wait: held_back(parts) >= 1
      - isolate: L
      - call: lead
        with: { node: G }
      - release-messages: parts
  receiver-dies:
    takes: [L, F, G]
    steps:
      - hold-messages: { type: install-snapshot, to: F, skip: 1 }
        label: parts
      - heal: all
      - wait: held_back(parts) >= 1
      - restart: F
  lead:
    takes: [node]
    steps:
      - elect: node
steps:
  - wait: leader() != none
  - timers: manual
  - let: { L: leader() }
  - let: { "F, G": others(L) }
  - kill: F
  - wait: commit(L) >= 6000
    within: 30s
  - snapshot: [L, G]
  - wait: snapshot(L) >= 6000 and snapshot(G) >= 6000
  - isolate: F
  - start: F
    label: back
  - call: ${{ trouble }}
    with: { L: L, F: F, G: G }
  - wait: event(F, snapshot, state = installed, since = back)
  # Clients see F's state once F is leader.
  - repeat: 10
    until: role(F) = leader
    do:
      - let: { now: leader() }
      - transfer: { from: now, to: F, expect: any }
      - wait: role(F) = leader
        within: 500ms
        else: []
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: verified-and-part-lost
    rules: { snapshot_transfer: chunked_verified }
    values: { trouble: part-lost }
    expect: safe
  - cell: verified-and-leader-changes
    rules: { snapshot_transfer: chunked_verified }
    values: { trouble: leader-changes }
    expect: safe
  - cell: verified-and-receiver-dies
    rules: { snapshot_transfer: chunked_verified }
    values: { trouble: receiver-dies }
    expect: safe
  # A receiver that stores chunks unchecked gets a file without its beginning. The checksums detect that, and the whole
  # snapshot is sent again.
  - cell: naive-and-part-lost
    rules: { snapshot_transfer: chunked_naive }
    values: { trouble: part-lost }
    expect: safe
