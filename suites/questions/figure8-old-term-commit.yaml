# Is an entry of an older term committed once it is on a majority? This is figure 8 of the paper with three nodes.
# The entry can still be overwritten.
version: 1
name: figure8-old-term-commit
question:
  group: C
  asked: [S0-126, S0-143, S1-028, S3-019, S0-109, S2-029, S0-038, S1-009]
  zh: "为什么 leader 只能靠数副本提交当前 term 的日志（论文图 8）？"
  en: "Why may a leader commit only entries of its current term by counting copies?"
  answer:
    zh: "按副本数提交旧 term 的日志是不安全的：旧 term 的日志即使在多数派上，仍可能被一个最后日志 term 更大的节点当选后覆盖。当前 term 的日志在多数派上之后，那样的节点就不能当选了。"
    en: "Committing an entry of an older term by counting its copies is unsafe. Such an entry can be on a majority and still be overwritten. A node whose last entry has a larger term can win an election and replace it. Once an entry of the current term is on a majority, such a node cannot win."
  why:
    zh: |
      论文图 8：S1 在 term 2 写入的日志，到 term 4 才复制到多数派；若此时就算提交，S5 凭 term 3 的日志
      仍能当选并覆盖它。
      所以复制到多数派的日志不一定已经提交，旧日志要随其后的当前 term 日志间接提交。
      no-op 缩短了等待，但不能代替这条规则：旧日志和 no-op 分在两条消息里时，同样的错误仍会发生。
      带 no-op 时怎样出错，可以运行 `raftcheck ask log-1-2-vs-1-3` 来看。
    en: |
      In figure 8, an entry of term 2 reaches a majority only in term 4. Suppose that it counted as committed
      then. S5 could still win with its entry of term 3 and overwrite it.
      So an entry on a majority is not always committed. Older entries are committed indirectly, through a later
      entry of the current term.
      A no-op shortens the wait, but does not replace the rule. If the old entry and the no-op travel in
      different messages, the same problem occurs.
      To see it go wrong in spite of a no-op, run `raftcheck ask log-1-2-vs-1-3`.
  sources: ["paper 5.4.2 and figure 8", "thesis 3.6.2"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: base, value: 1, expect: ok }
  - wait: last_log(n2) = 1/1 and last_log(n3) = 1/1
  # n1 gets an entry of term 1 that no other node has, and crashes.
  - isolate: n1
  - begin: { put: { at: n1, key: a, value: 2 }, as: a }
  - wait: last_log(n1) = 2/1 and durable(n1) = 2
  - kill: n1
  # n3 gets an entry of term 2 that no other node has, and crashes.
  - campaign: n3
  - wait: role(n3) = leader@2
  - isolate: n3
  - begin: { put: { at: n3, key: b, value: 3 }, as: b }
  - wait: last_log(n3) = 2/2 and durable(n3) = 2
  - kill: n3
  # n3 stays cut off, because its kernel still holds the data that n3 wanted to send.
  - heal: n1 <-> n2
  # n1 leads again and replicates its old entry to n2. The entry is now on a majority. Is it committed?
  - start: n1
  - elect: n1
  - wait: match(n1, n2) = 2 and last_log(n2) = 2/1
  - wait: commit(n1) = 2
    within: 200ms
    else:
      - assert: commit(n1) < 2
  - get: { at: n1, key: a, mode: local }
  # n3's log is newer than n2's, so n3 can become leader. It overwrites the entry.
  - kill: n1
  - heal: all
  - start: n3
  - elect: n3
  - put: { at: n3, key: c, value: 4, expect: ok }
  - get: { at: n3, key: a, mode: local }
checks: [linearizable, leader-completeness, state-machine-safety, log-matching]
matrix:
  - cell: off
    rules: { commit_only_current_term: false }
    expect: { violates: [linearizable, leader-completeness, state-machine-safety] }
  - cell: on
    rules: { commit_only_current_term: true }
    expect: safe
