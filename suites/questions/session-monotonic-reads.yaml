# One client writes and reads at a node, then goes on at a follower that is behind. Followers answer from what they have.
# What must be seen: without the index that it has seen, it goes back in time; with it, it does not, but another client may.
version: 1
name: session-monotonic-reads
question:
  group: E
  asked: [S0-215]
  zh: "轮流从不同的 follower 读，客户端怎样才不会读到更旧的状态？"
  en: "Reads at changing followers: how does a client at least not go back in time?"
  answer:
    zh: "客户端带上自己见过的最大 index，服务端应用到那里才回答。这样单个客户端读不会倒退、能读到自己的写，但客户端之间仍不是线性一致。"
    en: "The client carries the highest index it has seen, and a server answers when it has applied that far. One client then never goes back and sees its own writes; among clients it is still not linearizable."
  why:
    zh: |
      不带这个 index 时，换一个节点就可能读到比刚才更旧的状态，甚至看不到自己的写。
      ZooKeeper 的会话按 FIFO，给出的就是这类保证；先 sync 再读，旧的程度会缩小。
    en: |
      Without it, changing the node may show an older state than before, even without one's own write.
      A session of ZooKeeper is FIFO and gives guarantees of this kind; a sync before the read makes
      it less stale.
  sources: ["thesis 6.4.1", "ZooKeeper internals"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, read_mode: follower_local, heartbeat_interval: 20ms }
procedures:
  # Its own write.
  own-write:
    steps:
      - put: { at: n1, key: x, value: 2, client: c, expect: ok }
      - call: reads-at-n3
  # What somebody else wrote, and it has read.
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
  # A client that has seen nothing, after another has read the new value.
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
  # The order of each client is kept, and this is not linearizability.
  - cell: another-client-with-index
    rules: { session_index: on }
    values: { story: another-client }
    expect: { violates: [linearizable] }
