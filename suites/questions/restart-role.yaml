# A leader loses power and restarts. Its last entry had reached a follower, but not its own disk.
# What must be seen: if it continues as leader of its old term, two different commands get the same index and term.
version: 1
name: restart-role
question:
  group: A
  asked: [S0-005, S0-085, S1-015]
  zh: "节点故障后为何不重置为Candidate，而是Follower"
  en: "Why is a restarted node a follower, and not a candidate or the leader that it was?"
  answer:
    zh: "重启成 candidate 安全，只是多一次选举；重启后继续当原 term 的 leader 不安全：它可能丢了未落盘的尾部，又在同一个 (index, term) 上写别的命令。"
    en: "Restarting as a candidate is safe, but it costs an election. Continuing as leader of the old term is unsafe. The node may have lost a log tail that was not on disk. It then puts a different command at the same index and term."
  why:
    zh: |
      leader 可以边发送边写盘，所以 follower 可能已有它自己丢掉的日志。换一个新 term，新的日志就不会和
      旧的混淆；角色因此故意不持久化。
      如果 leader 总是先落盘再发送，继续当 leader 不会重复编号，但也没有好处。
    en: |
      A leader may send entries while it is still writing them to disk. So followers may have entries that the
      leader itself has lost. In a new term, new entries cannot be mistaken for old ones. That is why Raft
      deliberately does not persist the role.
      If a leader writes before it sends, it can continue as leader without reusing an index and term. But it
      gains nothing from that.
  sources: ["thesis 3.8 and 10.2.1"]
system:
  use: raftkv
  nodes: 3
  data: memory
  # The hash check would stop the diverged node before a client sees the damage.
  rules: { preset: paper, election_timer: manual, noop_on_election: false, periodic_hash_check: off }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 0, expect: ok }
  - wait: log(n2) = [1] and log(n3) = [1] and durable(n1) = 1
  # n3 never gets the next entry.
  - drop-messages: { type: append-entries, from: n1, to: n3, index: 2 }
    label: lost
  - hold-fsync: n1
  - begin: { put: { at: n1, key: k, value: 1 }, as: a }
  # With `before_send`, n2 does not get it either.
  - wait: log(n2) = [1, 1]
    within: 150ms
    else: []
  # n1 loses the command that was in flight.
  - power-loss: n1
  - release-messages: lost
  - cut: n1 <-> n2
  - start: n1
  - assert: log(n1) = [1]
  - elect: n1
  - put: { at: n1, key: j, value: 2, expect: ok }
  - heal: n1 <-> n2
  - wait: commit(n2) >= 2
  - wait: last_log(n2) = last_log(n1)
  - elect: n2
  - put: { at: n2, key: m, value: 3, expect: ok }
  - get: { at: n2, key: j, expect: ok }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: follower
    rules: { restart_role: follower, leader_disk: parallel }
    expect: safe
  - cell: candidate
    rules: { restart_role: candidate, leader_disk: parallel }
    expect: safe
  - cell: leader
    rules: { restart_role: leader, leader_disk: parallel }
    expect: { violates: [lost-commits, linearizable, log-matching, state-machine-safety, leader-completeness] }
  # No other node has seen the first entry 2/1, so no harm follows. But two commands had this index and term, and nothing is
  # gained.
  - cell: leader-before-send
    rules: { restart_role: leader, leader_disk: before_send }
    expect: { violates: [log-matching] }
