# The new version of the program deduplicates commands, and the old one does not. A command is retried while some nodes run
# the new version.
# What must be seen: the logs are equal but the states differ. A client sees this when the leader changes.
version: 1
name: rolling-upgrade-mixed-rules
question:
  group: P
  asked: []
  zh: "滚动升级期间两个版本混跑，应用规则不同，安全吗？"
  en: "During a rolling upgrade two versions apply the log by different rules: is that safe?"
  answer:
    zh: "新旧版本应用日志的规则不同时，滚动升级是不安全的：同一条日志在两个版本上得到不同的状态。新规则要等所有成员升级后，由日志里的一条命令统一启用；不认识的日志条目必须停下，不能跳过。"
    en: "A rolling upgrade is unsafe if the two versions apply the log by different rules. The same entry leads to different states on the two versions. Upgrade all members first, and then switch the new rule on with a log entry. A node that does not understand an entry must stop, not skip it."
  why:
    zh: |
      状态机复制要求应用是同一个确定的函数；升级改变了函数，就要让它在日志的同一位置改变。
      回退版本也一样：新版本写过的条目，旧版本看不懂。
    en: |
      State machine replication needs one deterministic function. If an upgrade changes that function, it must
      change at the same log position on every node.
      The same holds for a downgrade. The old version does not understand the entries that the new one wrote.
  sources: ["etcd issue 13514", "derived"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, heartbeat_interval: 20ms }
procedures:
  # The nodes are upgraded one at a time. Each catches up before the next one restarts.
  upgrade:
    takes: [node]
    steps:
      - restart: { node: node, rules: { dedup_sessions: replicated } }
      - wait: applied(node) = applied(n1)
  all-old:
    steps:
      - wait: applied(n3) = applied(n1)
  new-is-n3:
    steps:
      - call: upgrade
        with: { node: n3 }
  new-are-n2-and-n3:
    steps:
      - call: upgrade
        with: { node: n2 }
      - call: upgrade
        with: { node: n3 }
  all-new:
    steps:
      - call: new-are-n2-and-n3
      - restart: { node: n1, rules: { dedup_sessions: replicated } }
      - campaign: n1
      - wait: role(n1) = leader
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  # No client writes during the upgrade. Otherwise the session tables of old and new nodes would already differ.
  - wait: converged()
  - call: ${{ versions }}
  - wait: converged() and match(n1, n2) = last_index(n1) and match(n1, n3) = last_index(n1)
  # The leader crashes before it replies, and the client retries at the next leader.
  - crash-at: { node: n1, point: after_apply_before_reply }
  - begin: { append: { at: n1, key: list, value: 2, retries: by-hand }, as: w }
  - wait: exited(n1) and unanswered(w)
  - campaign: n2
  - wait: role(n2) = leader
  - retry: { op: w, at: n2, expect: ok }
  - wait: applied(n3) = applied(n2)
  - get: { at: n2, key: list, expect: ok }
  - campaign: n3
  - wait: role(n3) = leader
  - get: { at: n3, key: list, expect: ok }
  # n1 comes back with the rules that it had. It applies the same entries and reports its state.
  - start: n1
    label: back
  # n1 has applied all entries, so its local state must be current.
  - wait: applied(n1) = applied(n3) or exited(n1)
  - get: { at: n1, key: list, mode: local }
  - wait: event(n1, state, since = back)
finish: as-is
checks: [linearizable, state-hash-equal, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  # Old nodes execute the command twice. That is also wrong, but all nodes do the same.
  - cell: all-old
    rules: { dedup_sessions: off, periodic_hash_check: on }
    values: { versions: all-old }
    expect: { violates: [linearizable] }
  - cell: one-of-three-new
    rules: { dedup_sessions: off, periodic_hash_check: on }
    values: { versions: new-is-n3 }
    expect: { violates: [linearizable, state-hash-equal] }
  - cell: two-of-three-new
    rules: { dedup_sessions: off, periodic_hash_check: on }
    values: { versions: new-are-n2-and-n3 }
    expect: { violates: [linearizable, state-hash-equal] }
  - cell: all-new
    rules: { dedup_sessions: off, periodic_hash_check: on }
    values: { versions: all-new }
    expect: safe
