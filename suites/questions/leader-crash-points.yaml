# The leader crashes at one point of a write, and another node leads. The client retries with the same sequence number.
# What must be seen: an acknowledged write is never lost, and no write is executed twice. The outcome of any other write
# is unknown until the client retries.
version: 1
name: leader-crash-points
question:
  group: C
  asked: [S0-119, S0-172, S1-018, S3-011, S4-004, S0-135, S2-032, S0-003, S0-126]
  zh: "Master在准备Commit某条Log的时候挂了，Raft如何保证一致性？"
  en: "The leader dies just as it is about to commit an entry: how is consistency kept?"
  answer:
    zh: "leader 崩溃不会丢失已确认的写：这样的写一定在多数派上，新 leader 必定有它。未确认的写结果未知：可能留下并被提交，也可能被覆盖；客户端用同一个序号重试即可。"
    en: "A crash of the leader loses no acknowledged write. Such a write is on a majority, so the new leader has it. An unacknowledged write has an unknown outcome: it may survive and be committed, or it may be overwritten. The client retries it with the same sequence number."
  why:
    zh: |
      提交是“多数派上有落盘的副本”这个事实，不取决于 leader 的内存里记着什么。leader 死在哪一步，只决
      定这个事实此时是否已经成立。
      未提交的日志不一定会回滚：只要当选的新 leader 有这条日志，它就会留下。
      leader 等的是多数派，不是所有 follower，也不阻塞。应用之后、回复之前崩溃时，重试要靠会话去重才不
      会执行两次。
    en: |
      "Committed" means that a majority has durable copies. It does not depend on the leader's memory. The
      point of the crash only decides whether those copies exist already.
      An uncommitted entry is not always rolled back. If the new leader has the entry,
      the entry stays.
      The leader waits for a majority, not for all followers, and it does not block. It may crash after it
      applies the entry and before it answers. Then sessions deduplicate the retry, so the write is not
      executed twice.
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
  # Not every node has the entry, so the node with the longest log wins.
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
  # The same node is elected again, before any other node campaigns.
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
  # The crash point decides whether the client gets an answer. It gets one only at the last point.
  - wait: exited(n1) and ${{ client }}
  - call: ${{ successor }}
  - let: { L: leader() }
  # Before the retry, the write may or may not be there. If a reader has seen it, it must stay.
  - begin: { get: { at: L, key: list, timeout: 300ms } }
  - if: unanswered(w)
    then:
      - retry: { op: w, at: L, expect: ok }
  - append: { at: L, key: list, value: 3, expect: ok }
  - get: { at: L, key: list, expect: ok }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # The entry has not left the leader, so the next leader does not have it.
  - cell: before-append
    values: { point: before_append, client: unanswered(w), links: to-all, successor: others }
    expect: safe
  # The entry is only on the leader's disk. Another leader overwrites it.
  - cell: on-its-disk
    values: { point: after_local_append, client: unanswered(w), links: to-all, successor: others }
    expect: safe
  # If the same node leads again, the entry is committed later.
  - cell: on-its-disk-and-again
    values: { point: after_local_append, client: unanswered(w), links: to-all, successor: itself }
    expect: safe
  # The entry is on one follower, so both outcomes are possible.
  - cell: on-one-follower-that-wins
    values: { point: after_send_to_k, client: unanswered(w), links: to-n3-alone, successor: who-has-it }
    expect: safe
  - cell: on-one-follower-that-loses
    values: { point: after_send_to_k, client: unanswered(w), links: to-n3-alone, successor: who-lacks-it }
    expect: safe
  # The entry is on a majority, so every node that can win has it.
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
