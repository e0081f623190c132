# Some heartbeats do not reach a follower, and it campaigns while the leader is healthy.
# What must be seen: in plain Raft, it wins if the logs are equal. If it lacks an entry, it loses but still deposes the leader.
# With PreVote, nothing happens.
version: 1
name: jitter-election-equal-logs
question:
  group: B
  asked: [S1-020, S3-015]
  zh: "网络抖动造成follower发起leader选举，且该follower的Term比现有leader高，集群中所有结点的日志信息当前一致，这种情况下会选举成功吗？"
  en: "Jitter makes a follower start an election in a higher term while all logs are equal: does it succeed?"
  answer:
    zh: "在原版 Raft 中，各节点日志相同时，因网络抖动而超时的 follower 会赢得选举：日志相等就可以投票，旧 leader 见到更大的 term 也会下台。有 PreVote 时选举根本不会发生；只有 stickiness 还不够：那个 follower 的拒绝带着更大的 term，leader 仍会下台。"
    en: "In plain Raft, a follower that times out because of jitter wins the election if all logs are equal. A candidate with an equal log gets votes, and the old leader steps down when it sees the larger term. With PreVote, there is no election at all. Stickiness alone is not enough, because the follower's rejections carry its larger term and the leader steps down."
  why:
    zh: |
      安全不受影响，只是换了一个同样合格的 leader，有一小段时间不能写。
      若在抖动期间提交过新的日志而它没收到，它就赢不了，但仍会让 leader 下台，再由有日志的节点在下一个
      term 当选。
    en: |
      Nothing unsafe happens. Writes stop for a short time, and then an equally qualified node leads.
      The follower cannot win if it lacks an entry that was committed meanwhile. But it still deposes the
      leader, and a node that has the entry wins the next term.
  sources: ["paper 5.4.1", "thesis 9.6"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  write:
    steps:
      - put: { at: n1, key: k, value: 2, expect: ok }
  nothing:
    steps: []
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: log(n2) = [1] and log(n3) = [1]
  # In this direction only.
  - cut: n1 -> n2
    label: cut
  - wait: elapsed(cut) >= 180ms
  - call: ${{ meanwhile }}
  # The election timeout of n2 expires.
  - campaign: n2
  - wait: role(n2) = leader
    within: 200ms
    else: []
  - heal: all
    label: healed
  - wait: role(n1) = follower
    within: 500ms
    else: []
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: paper-equal-logs
    values: { meanwhile: nothing }
    expect:
      behaviour:
        - { occurs: elected, node: n2, term: 2 }
        - { occurs: follows, node: n1, until: over }
  - cell: paper-behind
    values: { meanwhile: write }
    expect:
      behaviour:
        - { never: elected, node: n2, until: over }
        - { occurs: follows, node: n1, until: over }
  - cell: pre-vote-equal-logs
    rules: { pre_vote: full }
    values: { meanwhile: nothing }
    expect:
      behaviour:
        - { occurs: asks-pre-vote, node: n2 }
        - { never: follows, node: n1, until: over }
  # Nobody votes for n2. But n2 is now in term 2, and its replies to heartbeats depose n1. Stickiness alone is not enough.
  - cell: stickiness-equal-logs
    rules: { leader_stickiness: on }
    values: { meanwhile: nothing }
    expect:
      behaviour:
        - { never: elected, node: n2, until: over }
        - { occurs: follows, node: n1, after: healed, until: over }
