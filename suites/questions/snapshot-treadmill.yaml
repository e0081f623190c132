# n3 lacks entries that the leader has already compacted, so it gets a snapshot. During the transfer, the leader keeps
# writing and takes the next snapshot.
# What must be seen: right after it installs one snapshot, the follower needs another, unless the leader kept the entries
# after the first.
version: 1
name: snapshot-treadmill
question:
  group: P
  asked: []
  zh: "写得太快，follower 装完快照时所需的日志又被压缩了，会怎样？"
  en: "Writes are so fast that a follower's snapshot is out of date when it has arrived: what then?"
  answer:
    zh: "写入快到快照一传完就过时，follower 就永远追不上，一直收快照。正在给某个 follower 传快照时，要保留之后的日志，或限制写入速度。"
    en: "If writes outrun the transfer of a snapshot, the follower never catches up, and loads one snapshot after another. While a snapshot is being sent, keep the log entries that follow it, or slow writes down."
  why:
    zh: |
      集群仍然安全，其余节点照常服务，但少了一份副本，再坏一个就可能停住。
      这里的 leader 自己会保留；它重启之后忘了正在传，日志又没有多留，follower 就要再装一次。
      保留也要有上限，超过就放弃这个 follower，避免磁盘写满。
    en: |
      The cluster stays safe, and the other nodes keep serving. But it is one copy short, so the next failure
      may stop it.
      In this test, the leader keeps those entries automatically. After a restart, though, it has forgotten
      that a snapshot is in transit. If it then keeps no more log than it must, the follower needs another
      snapshot.
      The retained log needs a limit too. Beyond that limit, give up on this follower before the disks fill
      up.
  sources: ["derived from thesis 5.1.2"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, heartbeat_interval: 20ms, snapshot: "off" }
procedures:
  write-and-snapshot:
    takes: [writes]
    steps:
      - let: { target: last_index(n1) + writes }
      - repeat: 40
        until: last_index(n1) >= target
        do:
          - put: { at: n1, key: x, value: 2, expect: ok }
      - let: { last: last_index(n1) }
      - wait: applied(n1) = last
      - snapshot: n1
      - wait: snapshot(n1) = last
  same-leader:
    steps:
      - assert: role(n1) = leader@1
  # n1 leads again, and has forgotten that a snapshot is in transit.
  leader-restarts:
    steps:
      - wait: durable(n1) = last_index(n1)
      - restart: n1
      - campaign: n1
      - wait: role(n1) = leader@2
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: converged()
  # n3 gets no entries.
  - hold-messages: { type: append-entries, to: n3 }
    label: entries
  - hold-messages: { type: install-snapshot, to: n3 }
    label: parts
  - call: write-and-snapshot
    with: { writes: 30 }
  - let: { first: snapshot(n1) }
  - wait: held_back(parts) >= 1
  # Until the snapshot arrives, n3 gets no other message either, such as one with a later term.
  - hold-messages: { to: n3 }
    label: rest
  - call: ${{ meanwhile }}
  - call: write-and-snapshot
    with: { writes: 5 }
  - discard-messages: entries
  - release-messages: parts
  - wait: applied(n3) >= first
    label: installed
  - release-messages: rest
  - wait: applied(n3) = applied(n1)
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # While it sends a snapshot, the leader keeps the entries that follow it.
  - cell: kept-while-it-is-sent
    rules: { log_keep: "0" }
    values: { meanwhile: same-leader }
    expect: { behaviour: { never: installs-snapshot, node: n3, after: installed } }
  - cell: not-kept
    rules: { log_keep: "0" }
    values: { meanwhile: leader-restarts }
    expect: { behaviour: { occurs: installs-snapshot, node: n3, after: installed } }
  # The leader keeps enough of the log after every snapshot.
  - cell: a-part-is-always-kept
    rules: { log_keep: "16" }
    values: { meanwhile: leader-restarts }
    expect: { behaviour: { never: installs-snapshot, node: n3, after: installed } }
