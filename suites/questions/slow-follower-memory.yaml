# One follower stops accepting data while clients keep writing. The leader compacts its log all the time, so its memory shows
# how much it keeps for that follower.
# What must be seen: with a limit on in-flight data, the leader uses as much memory as in a healthy cluster. Without a limit,
# its memory grows by all the data that was written.
version: 1
name: slow-follower-memory
question:
  group: P
  asked: []
  zh: "一个 follower 很慢或卡住了，leader 的内存会被撑爆吗？"
  en: "One follower is very slow or stands still. Does the leader run out of memory?"
  answer:
    zh: "很慢的 follower 可能耗尽 leader 的内存，除非给每个 follower 的在途消息设上限；不设上限，没送出去的日志条目全堆在 leader 的内存里，换了 leader 也一样。"
    en: "A slow follower can exhaust the leader's memory, unless you limit the data in flight to each follower. Without a limit, all entries that the follower has not accepted pile up in the leader's memory. After a leader change, the same happens to the next leader."
  why:
    zh: |
      写只要多数确认，所以慢的 follower 不会让客户端慢下来，堆积没有自然的尽头。
      有了上限，leader 停止给它发新条目，等它应答；条目在日志里，反正要留一段。它落后太多，日志已压缩，就发快照。
      上限要同时管条数和字节数，还要管传输层的队列。内存是在外面从内核读的，不是节点自己说的。
    en: |
      A write needs only a majority, so a slow follower does not slow the clients down. Nothing else stops the
      backlog from growing.
      With a limit, the leader sends the follower nothing new until it replies. The entries are in the log,
      which keeps some of them anyway. A follower that is too far behind for those entries gets a snapshot.
      The limit must count both messages and bytes, and it must also cover the transport's queue. The test
      reads the memory use from the kernel. It does not ask the nodes.
  sources: ["etcd-io/raft: MaxInflightMsgs, MaxInflightBytes", "thesis 10.2.2"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules:
    preset: paper
    election_timer: manual
    heartbeat_interval: 20ms
    snapshot: 8
    log_keep: "4"
    max_inflight: 4
op-timeout: 5s
procedures:
  stands-still:
    steps:
      - pause: n3
  # At most 10 KB a second.
  is-slow:
    steps:
      - fault: { network: { target: n3, links: nodes, rate-kbit: 80 } }
        label: slow
  is-well:
    steps:
      - assert: running(n3)
  write:
    steps:
      - repeat: 25
        do:
          - put: { at: n1, key: x, value: 1, bytes: 262144, expect: ok }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 0, expect: ok }
  - wait: converged()
  - call: ${{ follower }}
  # Write 25 MiB within seconds. A connection that is not read for 5 s is closed, and its queued data is dropped.
  - parallel:
      - - call: write
      - - call: write
      - - call: write
      - - call: write
    label: written
  # Wait longer than the interval between two memory samples.
  - wait: elapsed(written) >= 300ms
checks: [lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: well
    rules: { flow_control: on }
    values: { follower: is-well }
    expect: safe
  - cell: stands-still-bounded
    rules: { flow_control: on }
    values: { follower: stands-still }
    expect: { degrades: { measure: memory.max, node: n1, at-most: 1.5x, control: well } }
  - cell: stands-still-unbounded
    rules: { flow_control: off }
    values: { follower: stands-still }
    expect: { degrades: { measure: memory.max, node: n1, at-least: 1.8x, control: well } }
  - cell: slow-bounded
    rules: { flow_control: on }
    values: { follower: is-slow }
    expect: { degrades: { measure: memory.max, node: n1, at-most: 1.5x, control: well } }
  - cell: slow-unbounded
    rules: { flow_control: off }
    values: { follower: is-slow }
    expect: { degrades: { measure: memory.max, node: n1, at-least: 1.8x, control: well } }
