# A client reads at a follower that lacks many entries. The follower waits until it has them, redirects the client, or
# answers at once.
# What must be seen: waiting and redirecting cost time. Answering at once is fast, but wrong.
version: 1
name: read-lagging-follower
question:
  group: E
  asked: [S0-198, S0-107]
  zh: "读请求正好打到了刚才那个落后了很多日志的节点上怎么办？"
  en: "The read hits exactly the node that is far behind: what then?"
  answer:
    zh: "在落后很多的节点上做本地读很快，但读到的值很旧。用 ReadIndex 时，节点要等到应用到 read index 才能回答，或者让客户端去找别的节点；不会给出旧值，只是慢。"
    en: "A local read at a node that is far behind is fast, but very stale. With ReadIndex, the node waits until it has applied up to the read index, or it sends the client elsewhere. That is slow, but not stale."
  why:
    zh: |
      给等待设一个上限，超过就重定向到 leader，否则这个节点的客户端会一直挂着。
      允许旧值的应用可以规定最多旧多少，但“旧多少”也要由 leader 的信息来判断，落后的节点自己不知道。
    en: |
      The wait needs a time limit, after which the node redirects clients to the leader. Otherwise they hang
      on this node.
      If stale values are allowed, you can limit how stale they may be. But a lagging node knows how far
      behind it is only from its leader's messages.
  sources: ["thesis 6.4"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, heartbeat_interval: 20ms }
op-timeout: 2s
procedures:
  # The follower's entries arrive after a while, and then it answers.
  answered-late:
    steps:
      - begin: { get: { at: n3, key: x }, as: r }
      - wait: pending(r)
        for: 150ms
      - release-messages: entries
      - wait: acked(r)
  # The follower's entries do not arrive. A client that follows the redirect gets its answer from the leader.
  sent-away:
    steps:
      - get: { at: n3, key: x, expect: failed }
      - get: { key: x, expect: ok, sees: 21 }
      - release-messages: entries
  refused:
    steps:
      - get: { at: n3, key: x, expect: [failed, unknown] }
      - release-messages: entries
  answered:
    steps:
      - get: { at: n3, key: x, expect: ok }
      - release-messages: entries
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: applied(n3) = applied(n1)
  - hold-messages: { type: append-entries, to: n3 }
    label: entries
  - repeat: 20
    do:
      - append: { at: n1, key: list, value: 1, expect: ok }
  - put: { at: n1, key: x, value: 21, expect: ok }
  - assert: applied(n1) >= applied(n3) + 20
  - call: ${{ answer }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: waits
    rules: { read_mode: follower_read_index, read_timeout: 2s }
    values: { answer: answered-late }
    expect: safe
  - cell: sends-away
    rules: { read_mode: follower_read_index, read_timeout: 150ms, read_redirect: true }
    values: { answer: sent-away }
    expect: safe
  - cell: gives-up
    rules: { read_mode: follower_read_index, read_timeout: 150ms, read_redirect: false }
    values: { answer: refused }
    expect: safe
  - cell: local
    rules: { read_mode: follower_local }
    values: { answer: answered }
    expect: { violates: [linearizable] }
