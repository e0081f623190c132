# n2 has an old tail that was never committed. It receives a commit index that lies within this tail. The index comes in a
# heartbeat, or in an append that has verified fewer entries.
# What must be seen: if n2 trusts that index, it applies its own tail in place of the committed entries.
version: 1
name: follower-commit-cap
question:
  group: P
  asked: []
  zh: "follower 可以直接采用 leader 消息里的 commitIndex 吗？"
  en: "May a follower simply adopt the commit index of a leader's message?"
  answer:
    zh: "follower 采用 leader 的 commitIndex 时，不能超过这条消息验证过的最后一条日志。超出的部分可能是与 leader 不同的旧尾部，当作已提交就不安全。"
    en: "A follower may adopt the leader's commit index only up to the last entry that the leader's message has verified. Later entries may be an old tail that differs from the leader's log. It is unsafe to treat them as committed."
  why:
    zh: |
      论文写的是 min(leaderCommit, 最后一条新日志的 index)；用自己日志的末尾来取 min 是常见的错误。
      心跳也一样：没有验证过 follower 的日志时，leader 在心跳里只能带不超过该 follower matchIndex 的提
      交位置。
    en: |
      The paper says min(leaderCommit, index of the last new entry). A common mistake is to use the end of the
      follower's own log instead.
      The same applies to heartbeats. If the follower's log is not checked, the leader may only send a commit
      index up to that follower's matchIndex.
  sources: ["paper figure 2"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  # n2 receives heartbeats first, and entries later.
  by-heartbeat:
    steps:
      - hold-messages: { type: append-entries, to: n2 }
        label: entries
      - heal: all
      - wait: role(n2) = follower@2 and held_back(entries) >= 1
      # Five heartbeats.
      - wait: commit(n2) = 3
        within: 250ms
        else:
          - assert: commit(n2) <= 1
      - release-messages: entries
      - wait: log(n2) = [1, 2, 2]
  # n3 leads next and uses binary search to find the last entry that it shares with n2. It asks about 3/2 and then about 1/1, with
  # no entries.
  by-append:
    steps:
      - wait: commit(n3) = 3
      - campaign: n3
      - wait: role(n3) = leader@3
      # n1 stays cut off from n2, because it already knows which entries n2 lacks.
      - heal: n2 <-> n3
      - wait: event(n2, ack, index = 1, term = 3) and log(n2) = [1, 2, 2]
steps:
  - campaign: n2
  - wait: role(n2) = leader@1
  - put: { at: n2, key: k, value: 0, expect: ok }
  - wait: log(n1) = [1] and log(n3) = [1]
  # The tail of n2.
  - isolate: n2
  - begin: { put: { at: n2, key: m, value: 1 }, as: a }
  - begin: { put: { at: n2, key: m, value: 2 }, as: b }
  - wait: log(n2) = [1, 1, 1]
  - campaign: n1
  - wait: role(n1) = leader@2
  - put: { at: n1, key: k, value: 3, expect: ok }
  - put: { at: n1, key: k, value: 4, expect: ok }
  - wait: log(n3) = [1, 2, 2]
  - call: ${{ story }}
  # The log of n2 is repaired, but its state is not.
  - elect: n2
  - put: { at: n2, key: j, value: 1, expect: ok }
  - get: { at: n2, key: k, expect: ok }
checks: [linearizable, lost-commits, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: heartbeat-min-match
    rules: { heartbeat_commit: min_match }
    values: { story: by-heartbeat }
    expect: safe
  - cell: heartbeat-raw
    rules: { heartbeat_commit: raw }
    values: { story: by-heartbeat }
    expect: { violates: [lost-commits, linearizable, state-machine-safety, leader-completeness] }
  - cell: append-last-new
    rules: { follower_commit_cap: last_new, backtrack: binary }
    values: { story: by-append }
    expect: safe
  - cell: append-own-last
    rules: { follower_commit_cap: own_last, backtrack: binary }
    values: { story: by-append }
    expect: { violates: [lost-commits, linearizable, state-machine-safety, leader-completeness] }
