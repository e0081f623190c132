# The leader dies at one point of a write, somebody else leads, and the client asks once more under the same number.
# What must be seen: never lost if it was acknowledged, never twice, and the rest is open until the client asks again.
version: 1
name: leader-crash-points
question:
  group: C
  asked: [S0-119, S0-172, S1-018, S3-011, S4-004, S0-135, S2-032, S0-003, S0-126]
  zh: "Master在准备Commit某条Log的时候挂了，Raft如何保证一致性？"
  en: "The leader dies just as it is about to commit an entry: how is consistency kept?"
  answer:
    zh: "已确认的写一定在多数派上，新 leader 必定有它。未确认的写结果未知：可能留下并被提交，也可能被覆盖；客户端用同一个序号重试即可。"
    en: "An acknowledged write is on a majority, so the new leader has it. One that was not acknowledged is unknown: it may survive and be committed, or be overwritten; the client repeats it with the same number."
  why:
    zh: |
      提交是“多数派上有落盘的副本”这个事实，不取决于 leader 的内存里记着什么。leader 死在哪一步，只决
      定这个事实此时是否已经成立。
      “未提交的数据会回滚”只是两种合法结果之一：只要当选的新 leader 有这条日志，它就会留下。
      leader 等的是多数派，不是所有 follower，也不阻塞。应用之后、回复之前崩溃时，重试要靠会话去重才不
      会执行两次。
    en: |
      Being committed is the fact that durable copies are on a majority, not something in the leader's
      memory. Where the leader dies only decides whether that fact holds already.
      "Uncommitted data is rolled back" is one of two legal outcomes: if the new leader has the entry,
      it stays.
      The leader waits for a majority, not for all followers, and does not block. If it dies after
      applying and before answering, deduplicating sessions keep the repetition from being executed
      twice.
  sources: ["paper 5.3, 5.4 and 8"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  to-all:
    steps:
      - crash-at: { node: n1, point: "${{ point }}" }
  to-n3-alone:
    steps:
      - cut: n1 <-> n2, n4, n5
      - crash-at: { node: n1, point: "${{ point }}", to: n3 }
  # Whoever has most wins: not every node has the entry.
  others:
    steps:
      - for-each: { N: others(n1) }
        do:
          - if: >-
              no_leader() and last_index(N) >= last_index(n2) and last_index(N) >= last_index(n3)
              and last_index(N) >= last_index(n4) and last_index(N) >= last_index(n5)
            then:
              - campaign: N
              - wait: role(N) = leader
                within: 500ms
                else: []
      - assert: leader() != none
  # The same node again, before anybody else stands.
  itself:
    steps:
      - start: n1
      - elect: n1
  # n3 alone has the entry, and is elected.
  who-has-it:
    steps:
      - wait: last_index(n3) = 2 and last_index(n2) = 1
      - campaign: n3
      - wait: role(n3) = leader@2
  # n3 alone has the entry, and n2 is elected by the two others.
  who-lacks-it:
    steps:
      - wait: last_index(n3) = 2 and last_index(n2) = 1
      - campaign: n2
      - wait: role(n2) = leader@2
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - append: { at: n1, key: list, value: 1, expect: ok }
  - wait: last_log(n2) = 1/1 and last_log(n3) = 1/1 and last_log(n4) = 1/1 and last_log(n5) = 1/1
  - call: ${{ links }}
  - begin: { append: { at: n1, key: list, value: 2, retries: by-hand }, as: w }
  # Whether the client knows is fixed by the point: only after the last one it has its answer.
  - wait: exited(n1) and ${{ client }}
  - call: ${{ successor }}
  - let: { L: leader() }
  # Before the repetition: it may be there or not, and what a reader has seen stays.
  - begin: { get: { at: L, key: list, timeout: 300ms } }
  - if: unanswered(w)
    then:
      - retry: { op: w, at: L, expect: ok }
  - append: { at: L, key: list, value: 3, expect: ok }
  - get: { at: L, key: list, expect: ok }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # Nothing of it has left: the next leader does not know it.
  - cell: before-append
    values: { point: before_append, client: unanswered(w), links: to-all, successor: others }
    expect: safe
  # On the leader's disk alone: overwritten by another leader,
  - cell: on-its-disk
    values: { point: after_local_append, client: unanswered(w), links: to-all, successor: others }
    expect: safe
  # and committed later, if it leads again.
  - cell: on-its-disk-and-again
    values: { point: after_local_append, client: unanswered(w), links: to-all, successor: itself }
    expect: safe
  # On one follower: both ends are open.
  - cell: on-one-follower-that-wins
    values: { point: after_send_to_k, client: unanswered(w), links: to-n3-alone, successor: who-has-it }
    expect: safe
  - cell: on-one-follower-that-loses
    values: { point: after_send_to_k, client: unanswered(w), links: to-n3-alone, successor: who-lacks-it }
    expect: safe
  # On a majority: whoever can win has it.
  - cell: on-a-majority
    values: { point: after_majority_ack_before_commit, client: unanswered(w), links: to-all, successor: others }
    expect: safe
  - cell: committed
    values: { point: after_commit_before_apply, client: unanswered(w), links: to-all, successor: others }
    expect: safe
  - cell: half-applied
    values: { point: mid_apply, client: unanswered(w), links: to-all, successor: others }
    expect: safe
  - cell: applied
    values: { point: after_apply_before_reply, client: unanswered(w), links: to-all, successor: others }
    expect: safe
  # The client has its answer, and no follower knows that the entry is committed.
  - cell: answered
    values: { point: after_reply_before_commit_broadcast, client: acked(w), links: to-all, successor: others }
    expect: safe
