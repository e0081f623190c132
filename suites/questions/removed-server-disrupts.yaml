# n4 is removed but never learns about it. It gets no more heartbeats, so it asks for votes.
# What must be seen: without PreVote and stickiness, the leader steps down again and again. With either one, it stays leader.
version: 1
name: removed-server-disrupts
question:
  group: G
  asked: [S3-013]
  zh: "删除节点之后，被移除的节点会干扰集群吗？"
  en: "Does a server that was removed disturb the cluster?"
  answer:
    zh: "已被移除却还在运行的节点可能干扰集群：它收不到心跳，不断增大 term 参选，让 leader 一次次下台。PreVote（含“没有听到 leader”的条件）或 leader stickiness 可以挡住。"
    en: "A removed server that keeps running can disturb the cluster. It gets no heartbeats, so it campaigns in higher and higher terms. This makes the leader step down again and again. Leader stickiness prevents it, and so does PreVote if nodes refuse while they hear from a leader."
  why:
    zh: |
      只比日志的 PreVote 不够：C-new 还只在 leader 上时，被移除的节点日志并不旧；空闲的集群里也一样。
      stickiness 要为 leader 转移（TimeoutNow）留一个例外。安全不受影响，只是反复选举。
    en: |
      A PreVote that only compares logs is not enough. While only the leader has C-new, the log of the removed
      server is not behind. In an idle cluster it is not behind either.
      Stickiness needs an exception for leadership transfer (TimeoutNow). The disruption does not affect
      safety. It only causes elections.
  sources: ["thesis 4.2.3"]
system:
  use: raftkv
  nodes: 4
  data: memory
  rules: { preset: paper, membership: single, election_timer: manual, election_timeout: 100ms..200ms, heartbeat_interval: 20ms }
# The removed node never converges with the others.
finish: as-is
procedures:
  # All other nodes have the entry that removed n4.
  committed:
    steps:
      - remove-member: { at: n1, node: n4 }
      - wait: config(n2) = {n1, n2, n3} and config(n3) = {n1, n2, n3} and config_committed(n1)
        label: back
      - call: returns
  # Only the leader has that entry, and it no longer sends to n4. The logs of n2 and n3 are as long as n4's.
  at-the-leader-alone:
    steps:
      - hold-messages: { type: append-entries, to: n2 }
        label: entries2
      - hold-messages: { type: append-entries, to: n3 }
        label: entries3
      - parallel:
          - - remove-member: { at: n1, node: n4, expect: any }
          - - wait: config(n1) = {n1, n2, n3}
            - wait: held_back(entries2) >= 1
              label: back
            - call: returns
            - release-messages: entries2
            - release-messages: entries3
  returns:
    steps:
      # The wait is bounded. Three times the longest election timeout stands for "again and again".
      - timers: armed
        label: armed
      - wait: elapsed(armed) >= 600ms
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: commit(n2) = last_index(n1) and commit(n3) = last_index(n1) and commit(n4) = last_index(n1)
  # Any entries and heartbeats that n1 still sends to n4 are lost.
  - drop-messages: { type: [append-entries, heartbeat], to: n4 }
    label: unheard
  - call: ${{ when }}
  - assert: config(n4) = {n1, n2, n3, n4}
checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: plain
    values: { when: committed }
    expect: { behaviour: { occurs: follows, node: n1, after: back } }
  - cell: stickiness
    rules: { leader_stickiness: on }
    values: { when: committed }
    expect: { behaviour: { never: follows, node: n1, after: back } }
  - cell: pre-vote
    rules: { pre_vote: full }
    values: { when: committed }
    expect: { behaviour: { never: follows, node: n1, after: back } }
  # n4's log is behind, so it would get no votes.
  - cell: log-only
    rules: { pre_vote: log_only }
    values: { when: committed }
    expect: { behaviour: { never: follows, node: n1, after: back } }
  # n4's log is not behind yet.
  - cell: log-only-at-the-leader-alone
    rules: { pre_vote: log_only }
    values: { when: at-the-leader-alone }
    expect: { behaviour: { occurs: follows, node: n1, after: back } }
  - cell: pre-vote-at-the-leader-alone
    rules: { pre_vote: full }
    values: { when: at-the-leader-alone }
    expect: { behaviour: { never: follows, node: n1, after: back } }
  - cell: stickiness-at-the-leader-alone
    rules: { leader_stickiness: on }
    values: { when: at-the-leader-alone }
    expect: { behaviour: { never: follows, node: n1, after: back } }
