# Nodes restart, and a read arrives before they know how far their log is committed.
# What must be seen: the read returns a state from before the acknowledged writes, unless reads wait for a commit of the
# new term. This holds for one node and for three.
version: 1
name: reads-after-restart
question:
  group: P
  asked: []
  zh: "节点重启后、还不知道提交到哪里时，可以回答读吗？"
  en: "May a node answer reads after a restart, before it knows how far its log is committed?"
  answer:
    zh: "节点重启后还不知道日志提交到哪里就回答读是不安全的：重启后 commitIndex 未知，状态机可能只恢复到快照，读到的是旧状态。要等本 term 的第一次提交并应用到那里，单节点也一样。"
    en: "Answering reads right after a restart, before the node knows how far its log is committed, is unsafe. After a restart, commitIndex is unknown and the state may be that of the last snapshot, so reads are stale. The node must wait for the first commit of the term and apply up to it. This also holds for a single node."
  why:
    zh: |
      单节点重启后立刻又是 leader，容易漏掉这条：它确认过的写还在日志里，没有应用。
      follower 的 ReadIndex 也一样，要由在本 term 提交过的 leader 给出。
    en: |
      The rule is easy to forget with a single node, because that node leads again at once. The writes that it
      acknowledged are in its log, but they are not applied yet.
      The same rule holds for ReadIndex at followers. The leader that gives the read index must have committed
      in its own term.
  sources: ["thesis 6.4", "etcd raft pull request 105", "TiKV issue 9239"]
system:
  use: raftkv
  nodes: 3
  data: memory
  # The new leader appends no empty entry. So until a write arrives, no node knows which entries are committed.
  rules: { preset: paper, election_timer: manual, noop_on_election: false, heartbeat_interval: 20ms, read_timeout: 200ms }
procedures:
  again:
    steps:
      - restart: nodes()
      - assert: applied(n1) = 0 and last_index(n1) = 1
      - campaign: n1
      - wait: role(n1) = leader
  # The snapshot holds only some of the acknowledged writes.
  again-from-a-snapshot:
    steps:
      - snapshot: n1
      - wait: snapshot(n1) = 1
      - put: { at: n1, key: x, value: 2, expect: ok }
      - wait: last_index(n2) = 2
      - restart: nodes()
      - wait: applied(n1) = 1
      - campaign: n1
      - wait: role(n1) = leader
  # A single node is its own majority.
  alone:
    steps:
      - restart: n1
      - assert: last_index(n1) = 1
      - campaign: n1
      - wait: role(n1) = leader
      # The node knows of no commit until its disk has an entry of the new term.
      - assert: commit(n1) = 0
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: x, value: 1, expect: ok }
  - for-each: { N: nodes() }
    do:
      - wait: last_index(N) = 1
  - call: ${{ story }}
  - get: { at: "${{ at }}", key: x, timeout: 400ms }
  - put: { at: n1, key: y, value: 1, expect: ok }
  - get: { at: n1, key: x, expect: ok }
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: waits
    rules: { read_index_requires_current_term_commit: true }
    values: { story: again, at: n1 }
    expect: safe
  - cell: does-not-wait
    rules: { read_index_requires_current_term_commit: false }
    values: { story: again, at: n1 }
    expect: { violates: [linearizable] }
  - cell: snapshot-and-waits
    rules: { read_index_requires_current_term_commit: true, log_keep: "0" }
    values: { story: again-from-a-snapshot, at: n1 }
    expect: safe
  - cell: snapshot-and-does-not-wait
    rules: { read_index_requires_current_term_commit: false, log_keep: "0" }
    values: { story: again-from-a-snapshot, at: n1 }
    expect: { violates: [linearizable] }
  - cell: follower-waits
    rules: { read_mode: follower_read_index, read_index_requires_current_term_commit: true, read_redirect: false }
    values: { story: again, at: n2 }
    expect: safe
  - cell: follower-does-not-wait
    rules: { read_mode: follower_read_index, read_index_requires_current_term_commit: false, read_redirect: false }
    values: { story: again, at: n2 }
    expect: { violates: [linearizable] }
  - cell: single-node-waits
    nodes: 1
    rules: { read_index_requires_current_term_commit: true }
    values: { story: alone, at: n1 }
    expect: safe
  - cell: single-node-does-not-wait
    nodes: 1
    rules: { read_index_requires_current_term_commit: false }
    values: { story: alone, at: n1 }
    expect: { violates: [linearizable] }
