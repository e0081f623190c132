# A client sends its command to a follower, which redirects it or forwards it to the leader. Then one of the two nodes
# crashes.
# What must be seen: both ways are safe with deduplication. Without it, a retry executes the command twice.
version: 1
name: write-via-follower
question:
  group: F
  asked: [S0-057, S0-112]
  zh: "写操作一定是写 Leader 吗？"
  en: "Must a write always go to the leader?"
  answer:
    zh: "写请求可以发给任何节点，它重定向或转发；但排序和提交都由 leader 做。转发增加了一个会重试的环节，所以更需要去重。"
    en: "You may send a write to any node, which redirects or forwards it. But only the leader orders and commits it. Forwarding adds another party that retries requests, so deduplication matters even more."
  why:
    zh: |
      转发的 follower 在 leader 提交之后、回复之前崩溃，客户端会重试；没有去重就执行两次。
      重定向少一跳，由客户端记住 leader；转发对客户端简单，多一跳延迟。
    en: |
      If the forwarding follower crashes after the leader has committed, the client retries. Without
      deduplication, the write is executed twice.
      Redirection saves a hop, and the client remembers the leader. Forwarding is simpler for clients, but
      costs a hop.
  sources: ["thesis 6.2"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, heartbeat_interval: 20ms }
op-timeout: 3s
procedures:
  # The follower does not execute the command. A client that follows the redirect gets an answer.
  named:
    steps:
      - append: { at: n3, key: list, value: 2, expect: failed }
      - append: { key: list, value: 3, expect: ok }
  carried:
    steps:
      - append: { at: n3, key: list, value: 2, expect: ok }
  # The leader crashes before it replies, and n3 retries the command at the next leader.
  leader-dies:
    steps:
      # n2 is sure to have the entry. n3's replies are dropped, so the commit needs n2's acknowledgement.
      - drop-messages: { type: append-reply, from: n3, to: n1 }
      - crash-at: { node: n1, point: after_apply_before_reply }
      - begin: { append: { at: n3, key: list, value: 2 }, as: w }
      - wait: exited(n1)
      - wait: last_index(n2) = 2
      - campaign: n2
      - wait: role(n2) = leader@2
      - wait: not pending(w)
      - append: { at: n2, key: list, value: 3, expect: ok }
  # n3 crashes while the leader handles the command, and the client retries at the leader.
  follower-dies:
    steps:
      - hold-messages: { type: append-reply, to: n1 }
        label: replies
      - begin: { append: { at: n3, key: list, value: 2, retries: by-hand }, as: w }
      - wait: last_index(n1) = 2 and last_index(n2) = 2
      - kill: n3
      - wait: unanswered(w)
      - release-messages: replies
      - wait: commit(n1) = 2
      - retry: { op: w, at: n1, expect: ok }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - append: { at: n1, key: list, value: 1, expect: ok }
  - wait: applied(n2) = 1 and applied(n3) = 1
  - call: ${{ story }}
  - get: { key: list, expect: ok }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: redirect
    rules: { forward_writes: redirect }
    values: { story: named }
    expect: safe
  - cell: proxy
    rules: { forward_writes: proxy }
    values: { story: carried }
    expect: safe
  - cell: proxy-and-leader-dies
    rules: { forward_writes: proxy, dedup_sessions: replicated }
    values: { story: leader-dies }
    expect: safe
  - cell: proxy-and-leader-dies-unrecognised
    rules: { forward_writes: proxy, dedup_sessions: "off" }
    values: { story: leader-dies }
    expect: { violates: [linearizable] }
  - cell: proxy-dies
    rules: { forward_writes: proxy, dedup_sessions: replicated }
    values: { story: follower-dies }
    expect: safe
  - cell: proxy-dies-unrecognised
    rules: { forward_writes: proxy, dedup_sessions: "off" }
    values: { story: follower-dies }
    expect: { violates: [linearizable] }
