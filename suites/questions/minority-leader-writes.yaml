# A leader on the smaller side of a partition keeps accepting writes. The larger side elects another leader, which
# accepts writes too.
# What must be seen: no acknowledged write is lost. Entries that the old leader accepted without a majority are removed.
version: 1
name: minority-leader-writes
question:
  group: B
  asked: [S0-040, S0-092, S0-174, S1-007, S3-006, S4-011, S0-074, S0-084, S0-088, S0-211, S1-031, S2-017]
  zh: "网络分区下数据一致性怎么解决"
  en: "How is data kept consistent under a partition, and what becomes of the minority leader's writes?"
  answer:
    zh: "网络分区时，只有多数派一侧能提交。少数派 leader 的写得不到确认；恢复后它变成 follower，冲突的未提交尾部被新 leader 的日志覆盖。前提是等多数派确认。异步复制的存储（如 Valkey）会确认这些写，然后丢掉它们。"
    en: "During a partition, only the side with a majority commits. Writes at the minority leader are not acknowledged. After the partition heals, that leader becomes a follower. The new leader's log overwrites its conflicting uncommitted tail. This depends on waiting for a majority. A store that replicates asynchronously, such as Valkey, acknowledges those writes and loses them."
  why:
    zh: |
      旧 leader 写下的日志不会全部回滚：它在分区之前已提交的一定保留；未提交但新 leader 恰好也有的，会
      留下并被提交。
      所以客户端在旧 leader 上超时的写，结果是未知，不是失败。
    en: |
      Raft does not roll back everything that the old leader did. Entries that it committed before the
      partition stay. Uncommitted entries also stay if the new leader happens to have them, and they get
      committed.
      So if a write timed out at the old leader, its outcome is unknown. You cannot treat it as failed.
  sources: ["paper 5.3 and 5.4"]
system:
  use: raftkv
  nodes: 5
  data: memory
  rules: { preset: paper, election_timeout: 300ms..600ms }
workload: { kind: set, clients: 10, rate: 300/s, keys: 4, op-timeout: 300ms }
steps:
  - wait: leader() != none
  - let: { L: leader() }
  - let: { "F1, F2, F3, F4": others(L) }
  - wait: commit(L) >= 10
  - partition: [[L, F1], [F2, F3, F4]]
    label: split
  # Wait until the old leader accepts a write that it cannot commit. The entries that it has now may have been sent
  # before the cut.
  - let: { left: last_index(L) }
  - wait: last_index(L) > left
  - wait: role(F2) = leader or role(F3) = leader or role(F4) = leader
  - let: { N: leader() }
  - let: { before: commit(N) }
  - wait: commit(N) >= before + 20
  - let: { after: commit(N) }
  - heal: all
    label: healed
  # The old leader's committed entries now come from the log of the other side.
  - wait: commit(L) >= after
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: paper
    expect: { behaviour: { occurs: truncates, after: healed } }
  # The old leader notices the partition and stops accepting writes. It still has the entries that it accepted until
  # then.
  - cell: production
    rules: { preset: production }
    expect: { behaviour: { occurs: truncates, after: healed } }
