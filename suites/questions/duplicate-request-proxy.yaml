# A proxy sits between a client and the leader. It gets no answer, and sends the request again over another path.
# What must be seen: if the client's sequence number identifies the request, it is executed once. With no number or a new number,
# it is executed twice.
version: 1
name: duplicate-request-proxy
question:
  group: P
  asked: []
  zh: "负载均衡或代理超时后自动重试 POST，会怎样？"
  en: "What if a proxy repeats POST requests after a timeout?"
  answer:
    zh: "代理重发的请求会执行两次，除非存储在复制的状态机里做了去重。代理若把超时变成 5xx“失败”告诉客户端，也是错误：结果其实未知。"
    en: "A request that a proxy repeats is executed twice, unless the store has replicated deduplication. A proxy must also not turn a timeout into a 5xx \"failed\", because the outcome is unknown."
  why:
    zh: |
      重试可能走另一条路到另一个节点，与原请求同时在途，所以按连接去重没有用，要按客户端的编号。
      客户端库里隐藏的重试是同样的问题。
    en: |
      The retry may take another path to another node while the first request is still in flight. So
      deduplication by connection is useless. You need the client's sequence number.
      Hidden retries in client libraries cause the same problem.
  sources: ["thesis 6.3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, heartbeat_interval: 20ms, forward_writes: proxy }
op-timeout: 3s
procedures:
  # Two paths at once. The request goes through n3, and then through n2 while the leader still works on the first copy.
  two-ways-at-once:
    steps:
      - hold-messages: { type: append-reply, to: n1 }
        label: replies
      - begin: { append: { at: n3, key: list, value: 2, timeout: 400ms, retries: by-hand }, as: w }
      - wait: last_index(n2) = base + 1
      - wait: unanswered(w)
      - retry: { op: w, at: n2, expect: [ok, unknown] }
      - release-messages: replies
      - wait: commit(n1) = last_index(n1)
      - append: { at: n1, key: list, value: 3, expect: ok }
      - get: { at: n1, key: list, expect: ok }
  # The proxy itself retries. The leader crashes before it answers, and n3 sends the request to the next leader.
  after-a-leader:
    steps:
      - crash-at: { node: n1, point: after_apply_before_reply }
      - begin: { append: { at: n3, key: list, value: 2 }, as: w }
      - wait: exited(n1)
      - campaign: n2
      - wait: role(n2) = leader@2
      - wait: not pending(w)
      - append: { at: n2, key: list, value: 3, expect: ok }
      - get: { at: n2, key: list, expect: ok }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - append: { at: n1, key: list, value: 1, expect: ok }
  - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
  - let: { base: last_index(n1) }
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: two-ways-recognised
    rules: { dedup_sessions: replicated }
    values: { story: two-ways-at-once }
    expect: safe
  - cell: two-ways-not-recognised
    rules: { dedup_sessions: "off" }
    values: { story: two-ways-at-once }
    expect: { violates: [linearizable] }
  - cell: same-number
    rules: { client_retry: same_seq }
    values: { story: after-a-leader }
    expect: safe
  - cell: new-number
    rules: { client_retry: new_seq }
    values: { story: after-a-leader }
    expect: { violates: [linearizable] }
