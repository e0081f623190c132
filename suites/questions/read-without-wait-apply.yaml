# A follower asks its leader which index a read needs. It gets the index, but has not applied that far yet.
# What must be seen: if the follower does not wait, its answer is stale, although the leader was confirmed and the index
# was right.
version: 1
name: read-without-wait-apply
question:
  group: E
  asked: [S0-125, S0-150]
  zh: "raft如何确定一个修改是否能够读了"
  en: "When may a change be read?"
  answer:
    zh: "节点必须先应用到 read index（读到达时的 commitIndex），才能回答读。只提交而还没有应用，读状态机会得到旧值。"
    en: "A node may answer a read only when it has applied up to the read index. That index is the commitIndex at the time when the read arrived. If a change is committed but not applied, the state machine still returns the old value."
  why:
    zh: |
      提交和应用是两件事：写若在提交后、应用前就确认，紧接着的读必须等待应用。
      follower 读更明显：先向 leader 要 read index，再等自己应用到那里。
    en: |
      Committing and applying are two separate steps. If a write is acknowledged at commit time, the next read
      must wait until the write is applied.
      This is most visible at followers. A follower gets the read index from the leader, and then waits until
      it has applied up to that index.
  sources: ["thesis 6.4"]
system:
  use: raftkv
  nodes: 3
  data: memory
  # In this system, a leader commits and applies in the same step. So the question arises at followers.
  rules: { preset: paper, election_timer: manual, read_mode: follower_read_index, heartbeat_interval: 20ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: applied(n3) = applied(n1)
  - hold-messages: { type: append-entries, to: n3 }
    label: entries
  - put: { at: n1, key: x, value: 2, expect: ok }
  - get: { at: n1, key: x, expect: ok, sees: 2 }
  - begin: { get: { at: n3, key: x }, as: r }
  - wait: acked(r)
    within: 200ms
    else: []
  - assert: held_back(entries) >= 1 and applied(n3) < applied(n1)
  - release-messages: entries
  - wait: acked(r)
  - get: { at: n3, key: x, expect: ok }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: waits
    rules: { read_wait_apply: true }
    expect: safe
  - cell: does-not-wait
    rules: { read_wait_apply: false }
    expect: { violates: [linearizable] }
