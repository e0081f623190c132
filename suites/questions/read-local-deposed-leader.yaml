# A leader is cut off together with a client. A new leader acknowledges a newer value, and the client reads at the old
# leader.
# What must be seen: if the old leader answers on its own, it returns the old value after the new one was acknowledged.
version: 1
name: read-local-deposed-leader
question:
  group: E
  asked: [S0-044, S0-059, S2-018, S0-102, S0-105, S0-203]
  zh: "脑裂的读取你怎么办？能保证读到最新的吗？"
  en: "What about reads at a leader that has been deposed and does not know it?"
  answer:
    zh: "在已被取代的 leader 上做本地读会返回旧值：新 leader 上已确认的写它看不到。用 ReadIndex 或日志读，它确认不了自己的身份，就不会回答。用的是哪种读取决于实现：etcd 默认每次读都确认，NATS 的 leader 不确认。"
    en: "A local read at a leader that has been deposed returns a stale value, because it misses the writes that the new leader has acknowledged. With ReadIndex or a log read, the old leader cannot confirm that it leads, so it gives no answer. Which kind of read you get depends on the implementation. etcd confirms each read by default, and a leader of NATS does not."
  why:
    zh: |
      被隔离的 leader 无法分辨“网络慢”和“已被取代”，所以必须在读到达之后重新取得多数派的确认。
      CheckQuorum 让它较快下台，但在下台之前仍有一段时间，单靠它不够。
    en: |
      A leader that is cut off cannot tell whether the network is slow or it has been deposed. So it has to
      get confirmation from a majority after the read has arrived.
      CheckQuorum makes the leader step down sooner, but not at once. So CheckQuorum alone is not enough.
  sources: ["paper 8", "aphyr 2014 on etcd 0.4.1 and Consul"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - get: { at: n1, key: x, expect: ok, sees: 1 }
  # A node that has not heard of this term would campaign in the same term.
  - wait: last_log(n2) = last_log(n1) and last_log(n3) = last_log(n1)
  # The clients of n1 still reach it.
  - isolate: n1
  - campaign: n2
  - wait: role(n2) = leader@2 and role(n1) = leader@1
  - put: { at: n2, key: x, value: 2, expect: ok }
  - get: { at: n1, key: x, timeout: 300ms }
  - assert: role(n1) = leader@1
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: local
    rules: { read_mode: local }
    expect: { violates: [linearizable] }
  - cell: read-index
    rules: { read_mode: read_index }
    expect: safe
  - cell: log
    rules: { read_mode: log }
    expect: safe
