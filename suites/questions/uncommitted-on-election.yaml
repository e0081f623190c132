# A write is acknowledged, and the leader crashes before the followers learn that it is committed. One follower becomes
# leader.
# What must be seen: if the new leader discards entries that it does not know to be committed, the acknowledged write is
# lost.
version: 1
name: uncommitted-on-election
question:
  group: C
  asked: [S2-032, S0-026, S0-140, S1-018, S2-015, S3-011, S4-004, S2-029]
  zh: "Raft算法如何解决Leader已经Commit但是follower尚未commit时，Leader Crash后数据不丢失的情况？"
  en: "The leader has committed, the followers do not know it yet, and the leader crashes: how is the data kept?"
  answer:
    zh: "新 leader 保留自己的全部日志，包括它不知道是否已提交的；它们随新 term 的日志一起提交。把不确定的丢掉会丢失已确认的写。"
    en: "A new leader keeps its whole log, even entries that it does not know to be committed. They are committed together with an entry of its new term. Discarding them would lose acknowledged writes."
  why:
    zh: |
      follower 的 commitIndex 落后是常态。“没提交”和“提交了但没人告诉我”从它的角度无法区分。
      选举限制保证当选者有所有已提交的日志，所以只要不丢弃，就不会丢。
    en: |
      A follower's commitIndex is usually behind. It cannot tell "not committed" from "committed, but nobody
      told me".
      The election restriction makes sure that the winner has all committed entries. So it is enough that the
      winner discards nothing.
  sources: ["paper 5.4", "thesis 3.6"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: commit(n2) = 1 and commit(n3) = 1
  # The majority needs n2, so n2 is sure to have the entry.
  - cut: n1 <-> n3
  - crash-at: { node: n1, point: after_reply_before_commit_broadcast }
  - begin: { put: { at: n1, key: x, value: 2 }, as: w }
  - wait: exited(n1) and acked(w)
  - wait: last_index(n2) = 2
  - assert: commit(n2) = 1
  - campaign: n2
  - wait: role(n2) = leader@2
  - put: { at: n2, key: y, value: 1, expect: ok }
  - get: { at: n2, key: x, expect: ok }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: keep
    rules: { uncommitted_on_election: keep }
    expect: safe
  - cell: discard
    rules: { uncommitted_on_election: discard }
    expect: { violates: [linearizable, lost-commits, leader-completeness, state-machine-safety] }
