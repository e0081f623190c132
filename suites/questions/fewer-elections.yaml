# Followers are cut off and paused again and again, while the leader is healthy.
# What must be seen: without PreVote, each follower deposes the leader when it returns. With PreVote, hardly any does.
version: 1
name: fewer-elections
question:
  group: A
  asked: [S0-051, S0-055]
  zh: "说一下 raft，有什么方式减少选举次数。"
  en: "How can the number of elections be reduced?"
  answer:
    zh: "PreVote 和 leader stickiness 避免不能赢或不必赢的节点干扰；更长的选举超时避免抖动引发的选举；计划内停机先转移 leader。"
    en: "PreVote and leader stickiness prevent disruption by nodes that cannot win or do not need to win. Longer timeouts avoid elections caused by jitter. Before a planned stop, transfer the leadership."
  why:
    zh: |
      被隔离或暂停过的节点带着更大的 term 回来，会赶走正常的 leader；PreVote 让它先问，不增加 term。
      代价：超时变长则失效后恢复变慢。CheckQuorum 反而会增加选举，但只在 leader 已经没用的时候，值得。
    en: |
      A node that was cut off or paused returns with a larger term and deposes a working leader. With PreVote,
      it asks first and does not increase its term.
      The price of longer timeouts is slower recovery. CheckQuorum adds elections, but only when a leader has
      become useless, so it is worth the cost.
  sources: ["thesis 9.6 and 6.2"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timeout: 100ms..200ms, heartbeat_interval: 25ms }
workload: { kind: register, clients: 5, rate: 100/s, keys: 4, mix: { read: 1, write: 1 }, op-timeout: 500ms }
duration: 8s
faults:
  every: 400ms..700ms
  mix:
    - partition: { shape: isolate, target: follower, for: 300ms..500ms }
    - pause: { target: follower, for: 300ms..500ms }
quiesce: 5s
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
thresholds: { faults_installed: [count>=8] }
matrix:
  - cell: pre-vote
    rules: { pre_vote: full }
    expect: safe
  - cell: paper
    expect: { degrades: { measure: elections.count, at-least: 2x, control: pre-vote } }
  # Requests from a returning node are ignored, but its rejections still carry the newer term to the leader.
  - cell: stickiness
    rules: { leader_stickiness: on }
    expect: { degrades: { measure: elections.count, at-least: 1.5x, control: pre-vote } }
  # The timeout is longer than any of the faults, so no follower asks for votes at all.
  - cell: patience
    rules: { election_timeout: 800ms..1600ms }
    thresholds: { faults_installed: [count>=8], elections: [count<=2] }
    expect: safe
