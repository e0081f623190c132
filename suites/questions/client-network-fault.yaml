# A client gets no answer. Its leader was deposed during the request, or the node that forwarded the request retries it.
# What must be seen: it is wrong to report "failed" when the outcome is unknown. A retry with a new sequence number is a different
# command.
version: 1
name: client-network-fault
question:
  group: F
  asked: [S0-110, S0-112]
  zh: "客户端网络故障怎么办？"
  en: "What if the client's network fails in the middle of a request?"
  answer:
    zh: "客户端的网络在请求中途断开时，请求的结果是未知的：可能没到，可能已生效，也可能以后生效。用同一个序号向任何节点重试；不能报告为失败，也不能换新序号重试。"
    en: "If a client's network fails in the middle of a request, the outcome of that request is unknown. The request may never have arrived, may have taken effect, or may take effect later. Retry it at any node with the same sequence number. Do not report it as failed, and do not retry it with a new number."
  why:
    zh: |
      报告失败的写后来生效了，就是错误的结果；换序号重试，则可能执行两次。
      leader 的提示在 term 变化后要丢弃，否则两个节点可能互相指向对方，客户端来回跳。
    en: |
      If a write is reported as failed and then takes effect, the answer was wrong. If you retry it with a new
      sequence number, it may be executed twice.
      Drop hints about the leader when the term changes. Otherwise two nodes can redirect the client to each
      other forever.
  sources: ["thesis 6.2 and 6.3"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false, heartbeat_interval: 20ms }
op-timeout: 3s
procedures:
  # n2 has the entry, but its reply does not reach n1. n2 leads next, so the write takes effect after n1 has answered.
  deposed-meanwhile:
    steps:
      - hold-messages: { type: append-reply, to: n1 }
        label: replies
      - begin: { put: { at: n1, key: x, value: 2 }, as: w }
      - wait: last_index(n2) = 2
      - campaign: n2
      - wait: role(n2) = leader@2 and role(n1) = follower@2
      - wait: not pending(w)
      - put: { at: n2, key: y, value: 1, expect: ok }
      - get: { at: n2, key: x, expect: ok, sees: 2 }
      - release-messages: replies
  # The client moves to another node and retries its command there with the same sequence number.
  repeats-elsewhere:
    steps:
      - hold-messages: { type: append-reply, to: n1 }
        label: replies
      - begin: { append: { at: n1, key: list, value: 2, retries: by-hand }, as: w }
      - wait: last_index(n2) = 2
      - campaign: n2
      - wait: role(n2) = leader@2 and role(n1) = follower@2
      - wait: unanswered(w)
      - retry: { op: w, at: n2, expect: ok }
      - get: { at: n2, key: list, expect: ok }
      - release-messages: replies
  # n3 forwards the command to the leader, which crashes before it answers. n3 retries at the next leader.
  carried-twice:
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
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: applied(n2) = 1 and applied(n3) = 1
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: told-unknown
    rules: { timeout_reply: unknown }
    values: { story: deposed-meanwhile }
    expect: safe
  - cell: told-failed
    rules: { timeout_reply: failed }
    values: { story: deposed-meanwhile }
    expect: { violates: [linearizable] }
  - cell: repeats-elsewhere
    values: { story: repeats-elsewhere }
    expect: safe
  - cell: repeats-elsewhere-and-is-not-recognised
    rules: { dedup_sessions: "off" }
    values: { story: repeats-elsewhere }
    expect: { violates: [linearizable] }
  - cell: same-number
    rules: { forward_writes: proxy, client_retry: same_seq }
    values: { story: carried-twice }
    expect: safe
  - cell: new-number
    rules: { forward_writes: proxy, client_retry: new_seq }
    values: { story: carried-twice }
    expect: { violates: [linearizable] }
