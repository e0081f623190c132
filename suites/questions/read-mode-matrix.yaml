# Every read mode is tested in two situations: at a deposed leader that does not know it, and at a lagging follower.
# What must be seen: only the local modes give stale answers.
version: 1
name: read-mode-matrix
question:
  group: E
  asked: [S0-048, S0-060, S0-097, S0-099, S0-103, S0-105, S0-108, S4-006, S0-003, S0-043, S0-052, S0-058, S0-059, S0-096, S0-104, S0-214, S0-216, S2-026, S0-125]
  zh: "基于raft的kv存储如何实现线性一致性读？有哪些方式？"
  en: "How can a Raft KV read linearizably, and which ways of reading are safe?"
  answer:
    zh: "日志读、ReadIndex、follower 上的 ReadIndex 都安全；lease 读在时钟误差有界并且投票者遵守租约时安全；leader 本地读和 follower 本地读会读到旧值。"
    en: "Reads through the log, ReadIndex, and ReadIndex at followers are safe. Lease reads are safe as long as clocks stay within a bound and voters respect the lease. Local reads can be stale, at a leader or at a follower."
  why:
    zh: |
      “读到最新”需要两个证明：在读请求到达之后，回答者（或它询问的 leader）仍是 leader；并且它的状态机
      已应用到当时已提交的位置。
      三种方式给出第一个证明：一条日志、一轮多数派心跳、或时钟。本地读两个都没有：leader 在被取代时、
      或刚上任还没在本 term 提交时会出错，follower 没有故障也会落后。
      读只需要多数派确认 leader 的身份，数据在一个节点读；lease 连确认也省掉。
    en: |
      To return the latest value, a node needs two proofs. First, the node (or the leader that it asks) still
      leads after the read has arrived. Second, its state machine has applied all entries that were committed
      at that time.
      The first proof comes from a log entry, a round of heartbeats to a majority, or a clock. A local read
      has neither proof. A leader gives wrong answers when it has been deposed, or before it has committed in
      its own term. A follower can lag without any fault.
      A majority confirms the leader, and the data is read
      at one node. A lease avoids even that confirmation.
  sources: ["paper 8", "thesis 6.4"]
system:
  use: raftkv
  nodes: 3
  data: memory
  # In the protocol of the thesis, voters keep the promise that a lease depends on.
  rules: { preset: thesis, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  # n1 is cut off, with clients. n2 leads as soon as n3 may vote again, and acknowledges a newer value.
  deposed-leader:
    steps:
      - isolate: n1
      # n2 is refused for as long as the promise to n1 holds.
      - elect: n2
      - assert: role(n1) = leader@1
      - put: { at: n2, key: x, value: 2, expect: ok }
      - get: { at: n1, key: x, timeout: 150ms }
      - get: { at: n1, key: x, timeout: 150ms }
  # n3 misses a write that n1 and n2 have committed. Then a client reads at n3.
  lagging-follower:
    steps:
      - hold-messages: { type: append-entries, to: n3 }
        label: entries
      - put: { at: n1, key: x, value: 2, expect: ok }
      - get: { at: n3, key: x, timeout: 200ms }
      - assert: held_back(entries) >= 1
      - release-messages: entries
      - wait: applied(n3) = applied(n1)
      - get: { at: n3, key: x, timeout: 500ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
  - get: { at: n1, key: x, expect: ok, sees: 1 }
  - call: ${{ where }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: log-at-a-deposed-leader
    rules: { read_mode: log }
    values: { where: deposed-leader }
    expect: safe
  - cell: read-index-at-a-deposed-leader
    rules: { read_mode: read_index }
    values: { where: deposed-leader }
    expect: safe
  # The old leader's lease expired before another node could be elected.
  - cell: lease-at-a-deposed-leader
    rules: { read_mode: lease }
    values: { where: deposed-leader }
    expect: safe
  - cell: local-at-a-deposed-leader
    rules: { read_mode: local }
    values: { where: deposed-leader }
    expect: { violates: [linearizable] }
  - cell: follower-read-index-at-a-deposed-leader
    rules: { read_mode: follower_read_index }
    values: { where: deposed-leader }
    expect: safe
  # Under this rule, leaders still confirm that they lead. Only followers answer without asking.
  - cell: follower-local-at-a-deposed-leader
    rules: { read_mode: follower_local }
    values: { where: deposed-leader }
    expect: safe
  - cell: log-at-a-follower
    rules: { read_mode: log }
    values: { where: lagging-follower }
    expect: safe
  - cell: read-index-at-a-follower
    rules: { read_mode: read_index }
    values: { where: lagging-follower }
    expect: safe
  - cell: lease-at-a-follower
    rules: { read_mode: lease }
    values: { where: lagging-follower }
    expect: safe
  - cell: local-at-a-follower
    rules: { read_mode: local }
    values: { where: lagging-follower }
    expect: { violates: [linearizable] }
  - cell: follower-read-index-at-a-follower
    rules: { read_mode: follower_read_index }
    values: { where: lagging-follower }
    expect: safe
  # This needs no fault at all, only a late message.
  - cell: follower-local-at-a-follower
    rules: { read_mode: follower_local }
    values: { where: lagging-follower }
    expect: { violates: [linearizable] }
