# A follower restarts and the last entry of its log is gone.
# What must be seen: if that copy was needed, a leader is elected that lacks an acknowledged entry.
version: 1
name: log-tail-truncated
question:
  group: D
  asked: [S1-024, S0-069]
  zh: "假设崩溃期间 Follower 的日志被截断（truncated）了，日志丢失了最后的一些记录。该 Follower 重新加入集群是否安全？"
  en: "A follower restarts with the tail of its log lost: may it rejoin?"
  answer:
    zh: "让丢了日志尾部的 follower 重新加入，一般是不安全的：它确认过的日志可能已计入提交的多数派，丢失后一个没有这条日志的多数派可以选出 leader 并覆盖它。丢的是从未确认过的日志则安全。"
    en: "Letting a follower rejoin after it has lost the tail of its log is unsafe in general. An entry that the follower acknowledged may have counted towards a commit. Without that copy, a majority that lacks the entry can elect a leader and overwrite the entry. Rejoining is safe if the follower never acknowledged the lost entries."
  why:
    zh: |
      确认就是承诺。判断标准是：剩下仍持有这条日志的节点，是否还和每个选举多数派相交（至少 n−E+1 个，E
      是选举所需的票数）。三个节点都有、丢了一份，还剩两份，仍安全。
      leader 还活着时会把它补上，那只是运气。etcd 在 leader 要求提交超出日志末尾的位置时会停下
      （"tocommit is out of range"）。
      稳妥的做法是移除这个节点，以新的身份加入。
    en: |
      An acknowledgement is a promise. Ask whether the nodes that still hold the entry overlap with every
      election quorum. If an election needs E votes, at least n-E+1 nodes must still hold the entry. If there
      were three copies and one is lost, two remain, and that is safe.
      If the leader is alive, it sends the entries again, but that is luck. etcd stops a node that is told to
      commit beyond the end of its log ("tocommit is out of range").
      The safe way is to remove the node and let it join with a new identity.
  sources: ["thesis 3.8", "etcd issue 15699"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  # The node campaigns until the voter has heard of it, and waits for the result.
  stand:
    takes: [node, voter]
    steps:
      - repeat: 20
        until: term(voter) = term(node)
        do:
          - campaign: { node: node, expect: any }
          - wait: term(voter) = term(node)
            within: 150ms
            else: []
      - let: { t: term(node) }
      - wait: voted_for(voter) = t/node or voted_for(voter) = t/none
      - if: voted_for(voter) = t/node
        then:
          - wait: role(node) = leader@t
  lead:
    steps:
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: k, value: 0, expect: ok }
      - wait: commit(n2) = 1 and commit(n3) = 1
  # n1 and n2 acknowledge x, y and z. n3 has none of them.
  on-two:
    steps:
      - call: lead
      - isolate: n3
      - put: { at: n1, key: x, value: 1, expect: ok }
      - put: { at: n1, key: y, value: 1, expect: ok }
      - wait: commit(n2) = 3
      # With this entry, n2 writes its commit index to disk.
      - put: { at: n1, key: z, value: 1, expect: ok }
      - wait: commit(n2) = 4
      - kill: n2
      - kill: n1
  # All three nodes have x, y and z.
  on-three:
    steps:
      - call: lead
      - put: { at: n1, key: x, value: 1, expect: ok }
      - put: { at: n1, key: y, value: 1, expect: ok }
      - put: { at: n1, key: z, value: 1, expect: ok }
      - wait: commit(n2) = 4 and commit(n3) = 4
      - kill: n2
      - kill: n1
  # n2 has the entries, but its replies never arrive. So no write is acknowledged.
  not-acknowledged:
    steps:
      - call: lead
      - isolate: n3
      - drop-messages: { type: append-reply, from: n2, to: n1 }
        label: answers
      - begin: { put: { at: n1, key: x, value: 1 }, as: x }
      - begin: { put: { at: n1, key: y, value: 1 }, as: y }
      - begin: { put: { at: n1, key: z, value: 1 }, as: z }
      - wait: log(n2) = [1, 1, 1, 1] and durable(n2) = 4
      - assert: pending(x) and pending(y) and pending(z)
      - kill: n2
      - kill: n1
  # n3 is down. n2 has lost an entry that it acknowledged, and learns that from its leader.
  damage-one:
    steps:
      - call: lead
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: commit(n2) = 2
      - kill: [n2, n3]
      - truncate-log: { node: n2, entries: 1 }
      - cut: n1 <-> n2
      - start: n2
      - heal: n1 <-> n2
steps:
  - call: ${{ before }}
  - truncate-log: { node: n2, entries: 3 }
  - heal: n2 <-> n3
  - start: n2
  - call: stand
    with: { node: n3, voter: n2 }
  - if: role(n3) = leader
    then:
      - put: { at: n3, key: k, value: 2, expect: ok }
      - get: { at: n3, key: x }
    else:
      - call: stand
        with: { node: n2, voter: n3 }
      - put: { at: n2, key: k, value: 2, expect: ok }
      - get: { at: n2, key: x }
checks: [linearizable, lost-commits, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: needed-copy
    rules: { on_log_regression: accept }
    values: { before: on-two }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety] }
  - cell: over-replicated
    rules: { on_log_regression: accept }
    values: { before: on-three }
    expect: safe
  - cell: never-acknowledged
    rules: { on_log_regression: accept }
    values: { before: not-acknowledged }
    expect: safe
  # The leader that got the acknowledgements is dead. No other node can know that the entries existed.
  - cell: needed-copy-refuse
    rules: { on_log_regression: refuse }
    values: { before: on-two }
    expect: { violates: [lost-commits, linearizable, leader-completeness, state-machine-safety] }
  # n2 sees that its stored commit index is beyond the end of its log, and does not start. No leader is elected without
  # n2.
  - cell: needed-copy-refuse-own-commit
    rules: { on_log_regression: refuse, persist_commit_index: true }
    steps:
      - call: on-two
      - truncate-log: { node: n2, entries: 3 }
      - heal: n2 <-> n3
      - start: { node: n2, expect: refused }
        label: refused
      - campaign: n3
      - put: { at: n3, key: k, value: 2, timeout: 200ms }
      - assert: role(n3) = candidate
    checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
    finish: as-is
    expect: { behaviour: { never: elected, after: refused } }
  # The leader is alive and sends the entry again.
  - cell: leader-lives
    rules: { on_log_regression: accept }
    steps:
      - call: damage-one
      - wait: log(n2) = [1, 1] and commit(n2) = 2
        label: back
      - put: { at: n1, key: y, value: 1, expect: ok }
    expect: { live: { within: 1s, after: back } }
  # The same leader sends a commit index for an entry that n2 has acknowledged and no longer has. n2 stops, and n1 is
  # alone.
  - cell: leader-lives-refuse
    rules: { on_log_regression: refuse }
    steps:
      - call: damage-one
      - wait: exited(n2)
      - get: { at: n1, key: x, mode: local, expect: ok, sees: 1 }
        label: stopped
      - put: { at: n1, key: y, value: 1, timeout: 400ms }
    checks: [linearizable, election-safety, log-matching, leader-completeness, state-machine-safety]
    finish: as-is
    expect: { stalls: { for: 300ms, after: stopped } }
