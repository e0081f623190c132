# A client writes and reads at one node, and then moves to a follower that lags. Followers answer from their local state.
# What must be seen: the client goes back in time unless it sends the highest index it has seen. Even then, another client
# may read stale data.
version: 1
name: session-monotonic-reads
question:
  group: E
  asked: [S0-215]
  zh: "轮流从不同的 follower 读，客户端怎样才不会读到更旧的状态？"
  en: "A client reads from changing followers. How does it at least not go back in time?"
  answer:
    zh: "在不同的 follower 上读时，要让读不倒退，客户端须带上自己见过的最大 index，服务端应用到那里才回答。这样单个客户端读不会倒退、能读到自己的写，但客户端之间仍不是线性一致。"
    en: "To keep its reads at changing followers from going back in time, a client sends the highest index it has seen. A server answers only when it has applied that index. One client then never goes back in time, and it sees its own writes. Across clients, reads are still not linearizable."
  why:
    zh: |
      不带这个 index 时，换一个节点就可能读到比刚才更旧的状态，甚至看不到自己的写。
      ZooKeeper 的会话按 FIFO，给出的就是这类保证；先 sync 再读，旧的程度会缩小。
    en: |
      Without this index, a client that switches nodes may see an older state than before. It may even miss
      its own write.
      A ZooKeeper session is FIFO and gives this kind of guarantee. A sync before the read makes the result
      less stale.
  sources: ["thesis 6.4.1", "ZooKeeper internals"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, read_mode: follower_local, heartbeat_interval: 20ms }
procedures:
  # The client reads its own write.
  own-write:
    steps:
      - put: { at: n1, key: x, value: 2, client: c, expect: ok }
      - call: reads-at-n3
  # The client has already read another client's write.
  read-before:
    steps:
      - put: { at: n1, key: x, value: 2, expect: ok }
      - wait: applied(n2) = applied(n1)
      - get: { at: n2, key: x, client: c, expect: ok, sees: 2 }
      - call: reads-at-n3
  reads-at-n3:
    steps:
      - begin: { get: { at: n3, key: x, client: c }, as: r }
      - wait: acked(r)
        within: 150ms
        else: []
      - assert: applied(n3) < applied(n1)
      - release-messages: entries
      - wait: acked(r)
  # One client has read the new value. Then a client that has seen nothing reads.
  another-client:
    steps:
      - put: { at: n1, key: x, value: 2, client: c, expect: ok }
      - get: { at: n1, key: x, client: c, expect: ok, sees: 2 }
      - get: { at: n3, key: x, client: d, expect: ok }
      - assert: applied(n3) < applied(n1)
      - release-messages: entries
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
  - hold-messages: { type: append-entries, to: n3 }
    label: entries
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: own-write-without-index
    rules: { session_index: "off" }
    values: { story: own-write }
    expect: { violates: [linearizable] }
  - cell: own-write-with-index
    rules: { session_index: on }
    values: { story: own-write }
    expect: safe
  - cell: read-before-without-index
    rules: { session_index: "off" }
    values: { story: read-before }
    expect: { violates: [linearizable] }
  - cell: read-before-with-index
    rules: { session_index: on }
    values: { story: read-before }
    expect: safe
  # Each client's own order is kept, but that is not linearizability.
  - cell: another-client-with-index
    rules: { session_index: on }
    values: { story: another-client }
    expect: { violates: [linearizable] }
