# A follower is down while hundreds of entries are written, and comes back.
# What must be seen: if those entries were compacted, the follower catches up from the leader's snapshot. Otherwise it
# catches up from the log.
version: 1
name: snapshot-lagging-follower
question:
  group: H
  asked: [S0-153, S0-196, S0-046, S0-137, S2-037, S4-010, S1-010]
  zh: "如果有个节点落后其他节点很多日志，raft怎么处理？"
  en: "A node is far behind the others: what does Raft do?"
  answer:
    zh: "节点落后很多时，它缺的日志若还在，leader 就发日志；已被压缩掉就发快照，再从快照之后继续发日志。"
    en: "A node that is far behind gets the missing entries from the leader, if the leader still has them. If they were compacted, the leader sends a snapshot and then the entries after it."
  why:
    zh: |
      leader 发现 nextIndex 不大于自己保留的第一条时改发快照。快照之后保留一段日志，使稍慢的 follower
      不必每次都收全量。
      从不做快照则磁盘和重启时间无限增长；保留的日志太少，写得快时 follower 会反复收快照。
    en: |
      The leader switches to a snapshot when nextIndex is not above the first entry that it keeps. It keeps
      part of the log after it takes a snapshot. Followers that are only a little behind then do not have to
      load the whole state.
      Without snapshots, disk use and restart time grow without limit. If too little log is kept and writes
      are fast, a follower loads one snapshot after another.
  sources: ["paper 7", "thesis 5"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: production, election_timeout: 300ms..600ms, heartbeat_interval: 30ms }
workload: { kind: register, clients: 8, rate: 600/s, keys: 16, mix: { read: 1, write: 9 }, op-timeout: 1s }
steps:
  - wait: leader() != none
  - timers: manual
  - let: { L: leader() }
  - let: { "G, F": others(L) }
  - kill: F
  - wait: commit(L) >= 400
    within: 10s
  - wait: ${{ kept }}
  - let: { target: commit(L) }
  - start: F
    label: back
  # The follower catches up while the load continues.
  - wait: applied(F) >= target
    label: reached
  # The followers are asked for their states.
  - wait: event(F, state, since = reached) and event(G, state, since = reached)
checks: [linearizable, lost-commits, state-hash-equal, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: every-100
    rules: { snapshot: "100", log_keep: "20" }
    values: { kept: snapshot(L) > 200 }
    expect: { behaviour: { occurs: installs-snapshot, after: back } }
  # After a snapshot, the leader keeps enough log for a follower that was down this long.
  - cell: long-log
    rules: { snapshot: "100", log_keep: "100000" }
    values: { kept: snapshot(L) > 200 }
    expect: { behaviour: { never: installs-snapshot, after: back } }
  - cell: none
    rules: { snapshot: "off" }
    values: { kept: snapshot(L) = 0 }
    expect: { behaviour: { never: installs-snapshot, after: back } }
