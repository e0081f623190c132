# The disk of a follower, of the leader, or of all nodes is full while clients write.
# What must be seen: entries that are acknowledged but not written are lost. A node that stops accepting writes or exits loses
# nothing. A leader that cannot write gives up its leadership.
version: 1
name: disk-full-leader
question:
  group: P
  asked: []
  zh: "磁盘写满（leader、一个 follower、或全部）时安全吗？"
  en: "Is it safe when the disk fills up, on the leader, on one follower, or on all?"
  answer:
    zh: "磁盘写满时，节点停止接受写入或者退出都是安全的：follower 满了照常服务，leader 满了要换 leader，全部满了就停写，腾出空间后恢复。忽略写失败而继续确认则不安全。"
    en: "A full disk is safe if the node stops accepting writes or exits. If a follower's disk is full, service continues, but a leader with a full disk must be replaced. If all disks are full, writes stop until there is space. It is unsafe to ignore the failed write and acknowledge it."
  why:
    zh: |
      确认意味着已落盘；没有地方写就没有资格确认。
      磁盘满的 leader 仍能发心跳，所以不会自动被换掉：它必须自己下台或退出，否则集群一直停写。
      恢复本身也要空间：压缩日志先要写快照，所以要留余量。
    en: |
      An acknowledgement says that the entry is on disk. A node without disk space has nothing to acknowledge.
      A leader with a full disk still sends heartbeats, so nobody replaces it. It must step down or exit, or
      writes stop permanently.
      Recovery also needs space, because a node writes a snapshot before it compacts the log. So you must keep
      some space in reserve.
  sources: ["derived from thesis 3.8"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  write:
    steps:
      - put: { at: n1, key: "${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}", value: 1, timeout: 400ms }
  # The first log file (512 KiB) is allocated from the start. The full disk matters when the next file is needed.
  fill:
    steps:
      - repeat: 100
        until: last_index(n1) >= 440 or commit(n1) < last_index(n1) or role(n1) != leader
        do:
          - parallel:
              - - call: write
              - - call: write
              - - call: write
              - - call: write
              - - call: write
              - - call: write
              - - call: write
              - - call: write
      # Write one at a time from here on, so that no write fits after another one did not.
      - repeat: 540
        until: last_index(n1) >= 540 or commit(n1) < last_index(n1) or role(n1) != leader
        do:
          - call: write
  # Only n1 and n2 get the writes that are sent to n1.
  needed-copy:
    steps:
      - isolate: n3
      - fault: { disk-full: { target: n2 } }
        label: full
      - call: fill
      # This write is as long as the others, because a short one might still fit.
      - begin: { put: { at: n1, key: "x${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}", value: 1 }, as: w }
      - wait: acked(w)
        within: 300ms
        else:
          - wait: exited(n2) or last_index(n2) < last_index(n1) or durable(n2) < last_index(n1)
      - kill: n1
      - if: running(n2)
        then:
          - kill: n2
      - heal: full
      - heal: n2 <-> n3
      - if: not running(n2)
        then:
          - start: n2
      - elect: n2
      - put: { at: n2, key: y, value: 1, expect: ok }
      - get: { at: n2, key: "x${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}${{ s }}" }
  follower:
    steps:
      - fault: { disk-full: { target: n2 } }
        label: full
      - call: fill
      - assert: last_index(n1) >= 540
      - put: { at: n1, key: x, value: 1, expect: ok }
      - assert: exited(n2) or durable(n2) < 540
  leader:
    steps:
      - fault: { disk-full: { target: n1 } }
        label: full
      - call: fill
      - wait: exited(n1) or role(n1) = follower
      # One of them may lack entries that the other has.
      - elect: [n2, n3]
      - put: { at: leader(), key: x, value: 1, expect: ok }
  everybody:
    steps:
      - fault: { disk-full: { target: all } }
        label: full
      - call: fill
      - put: { key: x, value: 1, timeout: 400ms, expect: [failed, unknown] }
      - heal: full
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 0, expect: ok }
  - wait: log(n2) = [1] and log(n3) = [1]
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: copy-stop-accepting
    rules: { on_disk_full: stop_accepting }
    values: { story: needed-copy, s: qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq }
    expect: safe
  - cell: copy-crash
    rules: { on_disk_full: crash }
    values: { story: needed-copy, s: qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq }
    expect: safe
  - cell: copy-ignore
    rules: { on_disk_full: ignore }
    values: { story: needed-copy, s: qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety, log-matching] }
  - cell: follower-stop-accepting
    rules: { on_disk_full: stop_accepting }
    values: { story: follower, s: qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq }
    expect: safe
  - cell: leader-stop-accepting
    rules: { on_disk_full: stop_accepting }
    values: { story: leader, s: qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq }
    expect: { behaviour: { occurs: follows, node: n1 } }
  - cell: leader-crash
    rules: { on_disk_full: crash }
    values: { story: leader, s: qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq }
    expect: safe
  # Nothing is acknowledged. Once there is space again, everything works as before.
  - cell: all-stop-accepting
    rules: { on_disk_full: stop_accepting }
    values: { story: everybody, s: qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq }
    expect: safe
