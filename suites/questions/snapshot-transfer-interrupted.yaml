# A follower needs the leader's state, which travels in parts. A part is lost, the follower dies, or the leader changes meanwhile.
# What must be seen: a state that is whole, also where parts are stored wherever they say, as the file has checksums of its own.
version: 1
name: snapshot-transfer-interrupted
question:
  group: H
  asked: [S2-036]
  zh: "传输快照被中断、或者两个快照的分块混在一起怎么办？"
  en: "What if the transfer of a snapshot is interrupted, or parts of two snapshots are mixed?"
  answer:
    zh: "每块带快照的标识和偏移，收完整体校验；换了 leader、term 或快照就重新开始。不校验就拼接，会得到一个从未存在过的状态。"
    en: "Each part carries the snapshot's identity and offset, and the whole is verified; with another leader, term or snapshot the transfer begins anew. Parts joined without that make a state that never was."
  why:
    zh: |
      块可能丢失、重复、乱序，接收者可能中途崩溃；临时文件在校验通过之前不能被当作快照。
      校验失败就丢弃重传，代价只是时间。这里不看标识就存的做法也没有造成错误：快照文件自己的校验和发现了缺
      口；没有这一层，就会得到错的状态。
    en: |
      Parts may be lost, duplicated or reordered, and the receiver may crash in between; the temporary
      file is no snapshot until it is verified.
      What does not verify is dropped and sent again; that costs only time. Here even a receiver that
      stores every part unseen comes to no harm, because the file has checksums of its own; without
      those it would load a state that never was.
  sources: ["paper 7 and figure 13"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timeout: 300ms..600ms, heartbeat_interval: 30ms, log_keep: "0" }
# A key is written once, so that the state grows: a part of a snapshot has 64 KiB.
workload: { kind: register, clients: 32, rate: 20000/s, keys: 64, ops-per-key: 1, mix: { write: 1 }, op-timeout: 1s }
procedures:
  # The first part does not arrive, the others do.
  part-lost:
    takes: [L, F, G]
    steps:
      - drop-messages: { type: install-snapshot, to: F, count: 1 }
        label: parts
      - heal: all
  # F has the first part, and G leads.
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
  # What F has is what clients see when it leads.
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
  # Whoever stores parts without looking has a file without its begin. Its checksums say so, and all of it comes again.
  - cell: naive-and-part-lost
    rules: { snapshot_transfer: chunked_naive }
    values: { trouble: part-lost }
    expect: safe
