# Nodes start as candidates instead of followers. They all start at once for the first time, or they restart one after another.
# What must be seen: nothing is violated. A node that asks for votes as soon as it starts deposes a working leader, unless it uses
# PreVote.
version: 1
name: initial-role-candidate
question:
  group: A
  asked: [S0-031, S0-085, S1-015]
  zh: "raft 论文中 peer 启动的时候是 follower，可以是 candidate 吗？"
  en: "A server starts as follower in the paper; may it start as candidate?"
  answer:
    zh: "节点以 candidate 身份启动是安全的；但没有 PreVote 时，每个节点的启动都会赶走一个正常的 leader，冷启动时第一轮也多半平分。"
    en: "Starting a server as a candidate is safe. But without PreVote, every start of a node deposes a working leader. At a cold start, the first vote is also usually split."
  why:
    zh: |
      term 和 votedFor 已经持久化，所以以 candidate 启动只是立刻开始一次合法的选举。
      作为 follower 启动，给了它先听到现有 leader 的机会。开启 PreVote 后，以 candidate 启动也不会干扰
      集群。
    en: |
      The term and the vote are persistent. So a node that starts as candidate only begins a legal election at
      once.
      A node that starts as follower has a chance to hear from the current leader first. With PreVote, even
      starting as candidate disrupts nothing.
  sources: ["paper 5.2", "thesis 9.6"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, noop_on_election: false, election_timeout: 50ms..150ms, heartbeat_interval: 15ms }
procedures:
  # All nodes have just started.
  cold:
    steps:
      - wait: leader() != none
        label: led
      - wait: elapsed(led) >= 300ms
  # n1 leads, and its followers restart one at a time.
  rolling:
    steps:
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: k, value: 1, expect: ok }
      - wait: log(n2) = [1] and log(n3) = [1]
        label: working
      - restart: n2
        label: second
      - wait: elapsed(second) >= 200ms
      - restart: n3
        label: third
      - wait: elapsed(third) >= 200ms
      - heal: all
        label: over
steps:
  - call: ${{ story }}
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: cold-followers
    rules: { initial_role: follower }
    workload: { kind: register, clients: 3, rate: 100/s, keys: 2, mix: { write: 1 }, op-timeout: 200ms }
    values: { story: cold }
    expect: { live: { within: 1500ms } }
  # The first round splits, because each node has voted for itself. The timers let the next round succeed.
  - cell: cold-candidates
    rules: { initial_role: candidate }
    workload: { kind: register, clients: 3, rate: 100/s, keys: 2, mix: { write: 1 }, op-timeout: 200ms }
    values: { story: cold }
    expect: { live: { within: 1500ms } }
  - cell: restarted-followers
    rules: { restart_role: follower, election_timer: manual }
    values: { story: rolling }
    expect: { behaviour: { never: follows, node: n1, after: working, until: over } }
  - cell: restarted-candidates
    rules: { restart_role: candidate, election_timer: manual }
    values: { story: rolling }
    expect: { behaviour: { occurs: follows, node: n1, after: working, until: over } }
  - cell: restarted-candidates-with-pre-vote
    rules: { restart_role: candidate, pre_vote: full, election_timer: manual }
    values: { story: rolling }
    expect:
      behaviour:
        - { never: follows, node: n1, after: working, until: over }
        - { occurs: asks-pre-vote, node: n2 }
