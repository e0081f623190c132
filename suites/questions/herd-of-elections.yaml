# There are seven nodes, a message takes 10 ms, and the leader crashes again and again.
# What must be seen: with equal timers, all survivors campaign at once and the votes split. With random timers, a term or two is
# enough.
version: 1
name: herd-of-elections
question:
  group: A
  asked: [S0-054]
  zh: "raft 如何避免惊群效应？raft 惊群怎么优化"
  en: "How does Raft avoid a thundering herd?"
  answer:
    zh: "Raft 的“惊群”是 leader 失效后所有节点同时参选；随机的选举超时让通常只有一个先参选。"
    en: "In Raft, a thundering herd means that all survivors campaign at once when the leader fails. With random timeouts, one node usually campaigns first."
  why:
    zh: |
      超时固定时，每次故障切换都有多个 candidate，RequestVote 的数量和用掉的 term 都成倍增加，但不影响
      安全。
      多个 Raft 组的系统里还有第二种：一台机器宕机，它领导的所有组同时选举，要靠分散 leader、合并心
      跳、让空闲组休眠来缓解。
    en: |
      With fixed timeouts, each failover has several candidates. The number of vote requests and terms
      multiplies, but nothing becomes unsafe.
      Systems with many Raft groups have a second kind of herd. When a machine fails, all groups that it led
      hold elections at once. It helps to spread the leaders, share heartbeats, and let idle groups sleep.
  sources: ["paper 5.2"]
system:
  use: raftkv
  nodes: 7
  data: memory
  rules: { preset: paper, noop_on_election: false, heartbeat_interval: 40ms }
steps:
  - fault: { network: { target: all, delay: 10ms } }
    label: slow
  - timers: manual
  - repeat: 3
    do:
      - elect: n1
      - wait: converged()
      - timers: { nodes: [n2, n3, n4, n5, n6, n7], elections: armed }
      - kill: n1
      # Wait for a new leader, however many terms it takes, but for at most two seconds.
      - wait: leader() != none
        within: 2s
        else: []
      - timers: { nodes: [n2, n3, n4, n5, n6, n7], elections: manual }
      - start: n1
      - timers: { nodes: n1, elections: manual }
checks: [vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: random
    rules: { election_timer: "random:150ms..300ms" }
    expect: safe
  - cell: fixed
    rules: { election_timer: "fixed:150ms" }
    expect: { degrades: { measure: terms.count, at-least: 2x, control: random } }
