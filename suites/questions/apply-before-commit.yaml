# A leader that is cut off receives a write that is never committed. A client then reads the key from that leader.
# What must be seen: if entries are applied before they are committed, the client reads a value that never existed for anybody
# else.
version: 1
name: apply-before-commit
question:
  group: D
  asked: [S0-150, S2-027, S0-125]
  zh: "raft能保证kv数据库不读到脏数据吗？如何解决脏读问题？"
  en: "Can Raft keep a KV from dirty reads?"
  answer:
    zh: "日志还没提交就应用到状态机是不安全的。提交之后再应用是安全的，不会有脏读。没来得及应用只会读到“旧”值，不是“脏”值，用 ReadIndex 并等待应用可以消除。"
    en: "Applying an entry before it is committed is unsafe. Applying it afterwards is safe, and gives no dirty reads. An entry that is not applied yet causes a stale read, not a dirty one. You can prevent stale reads too, by using ReadIndex and waiting for the apply."
  why:
    zh: |
      脏读是读到后来被撤销的值。若在追加时就应用，少数派 leader 上的客户端会读到从未提交的写，恢复后它
      又消失，而且各副本的状态已经不同。
    en: |
      A dirty read returns a value that is undone later. Suppose that entries are applied as soon as they are
      appended. Clients of a leader in the minority then read a write that never commits. The write disappears
      after the partition heals, and the replicas differ.
  sources: ["paper 5.3", "thesis 6.4"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 0, expect: ok }
  - wait: commit(n2) = 1 and commit(n3) = 1
  - isolate: n1
  - begin: { put: { at: n1, key: x, value: 1 }, as: w }
  - wait: log(n1) = [1, 1]
  # This read asks no other node. So only the order of commit and apply keeps it from seeing the write.
  - get: { at: n1, key: x, mode: local, expect: ok }
  - campaign: n2
  - wait: role(n2) = leader@2
  - put: { at: n2, key: y, value: 2, expect: ok }
  # Read the same key on a node that never received the write.
  - get: { at: n2, key: x, mode: local, expect: ok }
  - heal: all
  - wait: log(n1) = [1, 2]
checks: [linearizable, lost-commits, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: commit
    rules: { apply_at: commit }
    expect: safe
  - cell: append
    rules: { apply_at: append }
    expect: { violates: [linearizable, state-machine-safety, lost-commits] }
