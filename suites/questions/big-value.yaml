# The links between nodes carry four kilobytes a second, and several large writes arrive together.
# What must be seen: heartbeats wait behind the writes for longer than an election timeout, and followers depose a working leader.
version: 1
name: big-value
question:
  group: P
  asked: []
  zh: "很大的值（几十 MB）会影响心跳和选举吗？"
  en: "Do very large values disturb heartbeats and elections?"
  answer:
    zh: "很大的值若与心跳共用一条连接，就会干扰心跳和选举：大消息没发完，心跳排在后面，follower 超时，反复选举。限制条目的大小和在途的量，或让心跳走单独的通道。"
    en: "Very large values disturb heartbeats and elections if they share a connection with the heartbeats. Heartbeats wait behind the large messages, followers time out, and elections repeat. Limit the size of entries and the data in flight, or give heartbeats their own channel."
  why:
    zh: |
      始终是安全的，只是没有进展。要紧的是“在途的字节除以线路的速度”与选举超时之比，所以这里用窄的线路和 650
      字节的值，代替宽的线路和几十 MB 的值。
      收到一部分数据也可以算作 leader 还活着的证据，但要小心：只证明它在发送。
    en: |
      The cluster stays safe the whole time, but makes no progress. Divide the bytes in flight by the speed of
      the link. What matters is how this time compares with the election timeout. So this test uses a slow
      link and values of 650 bytes, in place of a fast link and tens of megabytes.
      A follower may count incoming data as a sign that the leader is alive. Be careful with this, because it
      only shows that the leader is sending.
  sources: ["derived from paper 5.6"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timeout: 1s..2s, heartbeat_interval: 200ms }
steps:
  - wait: leader() != none
  - put: { key: x, value: 1, expect: ok }
  - wait: converged()
  - fault: { network: { target: all, links: nodes, rate-kbit: 32 } }
    label: narrow
  # Pause the leader for a moment, so that it receives all writes at once.
  - let: { L: leader() }
  - pause: L
    label: still
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 1, timeout: 6s }, as: w1 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 2, timeout: 6s }, as: w2 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 3, timeout: 6s }, as: w3 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 4, timeout: 6s }, as: w4 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 5, timeout: 6s }, as: w5 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 6, timeout: 6s }, as: w6 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 7, timeout: 6s }, as: w7 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 8, timeout: 6s }, as: w8 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 9, timeout: 6s }, as: w9 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 10, timeout: 6s }, as: w10 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 11, timeout: 6s }, as: w11 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 12, timeout: 6s }, as: w12 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 13, timeout: 6s }, as: w13 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 14, timeout: 6s }, as: w14 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 15, timeout: 6s }, as: w15 }
  - begin: { put: { at: L, key: k, bytes: "${{ size }}", value: 16, timeout: 6s }, as: w16 }
  - wait: elapsed(still) >= 150ms
  - resume: L
  - wait: elapsed(narrow) >= 6s
    within: 8s
  - heal: narrow
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: all-at-once
    values: { size: 650 }
    expect: { behaviour: { occurs: follows, after: narrow, until: over } }
  # The leader sends nothing more to a follower until that follower has replied.
  - cell: one-at-a-time
    rules: { batching: off, pipelining: off }
    values: { size: 650 }
    expect: { behaviour: { never: follows, after: narrow, until: over } }
  # Entries of this size are refused.
  - cell: limited
    rules: { max_entry_bytes: 512 }
    values: { size: 650 }
    expect: { behaviour: { never: follows, after: narrow, until: over } }
  - cell: small
    values: { size: 10 }
    expect:
      live: { within: 2s, after: narrow, until: over }
      behaviour: { never: follows, after: narrow, until: over }
