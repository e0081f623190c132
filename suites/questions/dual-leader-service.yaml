# Five nodes are split into two and three. One side has the old leader, and the other has a new one. Which requests may they
# serve?
# What must be seen: the old leader acknowledges nothing. It answers no read that needs confirmation. Unconfirmed reads return
# stale values.
version: 1
name: dual-leader-service
question:
  group: B
  asked: [S0-076, S0-078, S0-084, S0-203, S0-211, S1-030, S2-017, S0-040, S0-044, S0-092, S0-132, S4-011, S3-014]
  zh: "raft 出现双主时能对外提供服务吗"
  en: "With two leaders, can Raft serve clients?"
  answer:
    zh: "同时存在两个 leader 时，由 term 较新、拥有多数派的那个提供服务。新 leader 当选之后才开始的写，旧 leader 不会确认；之前已在途的写可能被确认，那时新 leader 也有它。旧 leader 的读只有经过确认（日志、ReadIndex）才安全，本地读会返回旧值。"
    en: "While there are two leaders, the one of the newer term serves clients, because it has the majority. The old leader never acknowledges a write that begins after that election. It may acknowledge an earlier write, and the new leader then has that write. Reads at the old leader are safe only if confirmed (log, ReadIndex), and local reads are stale."
  why:
    zh: |
      不同 term 的两个“leader”是正常现象，只有一个能提交新日志，因为另一个凑不齐多数派。
      两个 leader 并存不会损害日志，但会让没有保护的读出错。lease 读在租约到
      期前可用，前提是时钟误差在界限内并且投票者遵守租约。
      恢复后旧 leader 变成 follower，它未提交的尾部被覆盖。
    en: |
      It is normal to have two "leaders" of different terms. Only one can commit new entries, because the
      other has no majority.
      Two such leaders are harmless for the log, but not for unprotected reads. Lease reads work until the lease ends, if clocks stay within their bound and
      voters respect the lease.
      After the partition heals, the old leader becomes a follower and its uncommitted tail is overwritten.
  sources: ["paper 5.4 and 8", "thesis 6.4"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timer: manual }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: converged()
  - partition: [[n1, n2], [n3, n4, n5]]
    label: split
  # Wait until every promise not to vote has expired, so that no lease is left.
  - wait: elapsed(split) >= 350ms
  - campaign: n3
  - wait: role(n3) = leader@2
  - assert: role(n1) = leader@1
  - put: { at: n3, key: k, value: 2, expect: ok }
  - get: { at: n3, key: k, expect: ok }
  # Both are leaders. The old one receives a write, but cannot acknowledge it.
  - get: { at: n1, key: k, timeout: 150ms }
  - put: { at: n1, key: k, value: 3, timeout: 150ms, expect: unknown }
    label: over
  - heal: all
  - wait: role(n1) = follower@2
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: log
    rules: { read_mode: log }
    expect: safe
  - cell: read-index
    rules: { read_mode: read_index }
    expect: safe
  # The lease has expired. Other questions cover what a lease needs besides time.
  - cell: lease
    rules: { read_mode: lease, leader_stickiness: on }
    expect: safe
  - cell: local
    rules: { read_mode: local }
    expect: { violates: [linearizable] }
