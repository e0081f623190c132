# A write is on a majority when its leader crashes. A client reads it at the next leader, and nobody writes.
# What must be seen: without an empty entry of the new term, nothing is committed and reads wait until somebody writes.
version: 1
name: noop-commit-lag
question:
  group: C
  asked: [S0-087, S0-109, S0-120, S4-007]
  zh: "什么是延迟提交？新 leader 的 no-op 有什么用？"
  en: "What is delayed commit, and what is the no-op of a new leader for?"
  answer:
    zh: "旧 term 的日志只能随新 term 的日志间接提交。没有新的写时它一直不能提交，线性一致的读也要等；新 leader 一上任就写一条空日志，约一轮往返就解决。"
    en: "Entries of old terms are committed only through an entry of the new term. Without new writes they stay uncommitted, and linearizable reads wait. An empty entry (no-op) at the start of a term solves this in about one round trip."
  why:
    zh: |
      例如一条写已复制到所有 follower，leader 在确认提交之前死了。新 leader 有它，却不能数副本提交它，
      要等下一条写。
      这只影响活性：没有 no-op 也是安全的，只是可能等很久，取决于何时有下一次写。
    en: |
      For example, a write is on all followers, and the leader crashes before it learns of the commit. The new
      leader has the entry, but must not commit it by counting copies. So it waits for the next write.
      This affects only liveness. Raft is safe without the no-op, but the wait lasts until somebody writes.
  sources: ["paper 5.4.2 and 8"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, read_timeout: 3s }
op-timeout: 3s
steps:
  - campaign: n1
  - wait: role(n1) = leader@1 and term(n2) = 1 and term(n3) = 1
  # n2 completes the majority, so it is sure to have the entry.
  - cut: n1 <-> n3
  - crash-at: { node: n1, point: after_majority_ack_before_commit }
  - begin: { put: { at: n1, key: x, value: 1, retries: by-hand }, as: w }
  - wait: exited(n1) and unanswered(w)
  - wait: last_index(n2) = ${{ index }}
  - campaign: n2
  - wait: role(n2) = leader@2
    label: elected
  - begin: { get: { at: n2, key: x }, as: r }
  # The wait is bounded. Half a second stands for "as long as nobody writes".
  - wait: elapsed(elected) >= 500ms
  - put: { at: n2, key: y, value: 1, expect: ok }
    label: waited
  - wait: acked(r)
  - assert: commit(n2) > ${{ index }}
  - retry: { op: w, at: n2, expect: ok }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: no-op
    rules: { noop_on_election: true }
    values: { index: 2 }
    expect:
      live: { within: 300ms, of: reads, after: elected, until: waited }
  - cell: none
    rules: { noop_on_election: false }
    values: { index: 1 }
    expect:
      stalls: { for: 450ms, of: reads, after: elected, until: waited }
