# The leader removes itself, and the entry does not reach the other node for a while. What may the leader do until then?
# What must be seen: a leader that steps down at once must be elected again to commit its removal. If that is not
# allowed, the cluster stops.
version: 1
name: remove-leader-step-down
question:
  group: G
  asked: [S1-026]
  zh: "如果 C-new 不包含 Leader，使 Leader 在其日志存储了 C-new 时就立即下台，这种方法可能发生的最坏情况是什么？"
  en: "If C-new does not contain the leader and it steps down as soon as C-new is in its log: what is the worst case?"
  answer:
    zh: "移除自己的 leader 若在新配置（C-new）提交之前就下台，集群可能永远停住：只有它的日志里有 C-new，别人当选不了，而它一当选又下台。它不会造成不一致，只是失去活性；所以要等 C-new 提交之后再下台。"
    en: "A leader that removes itself and steps down before the new configuration (C-new) is committed can stall the cluster forever. C-new is only in the old leader's log, so no other node can win, and the old leader steps down whenever it wins. Nothing becomes inconsistent. To avoid the stall, a leader steps down only when C-new is committed."
  why:
    zh: |
      两个节点去掉 leader n1：C-new 只在 n1 上。n2 仍按旧配置需要 n1 的票，而 n1 的日志更新，不投给
      它。必须由 n1 当选并把 C-new 发给 n2。
      如果规则是“日志说自己不是成员就不能参选”，也是同样的结果。旧成员多而且都在时，通常只是多几次选
      举。
      在这段时间里，leader 管理着不包含自己的集群：它复制日志，但计数时不算自己。
      运行里的“永远”是 1.2 秒（十个选举超时）没有写被确认；两个对照格在这段时间里都恢复了。
    en: |
      Take two nodes, where the leader n1 is removed and only n1 has C-new. n2 still uses the old
      configuration, so it needs n1's vote. n1 refuses, because its own log is newer. So n1 must win and send
      C-new to n2.
      The result is the same with the rule "a node may not campaign if its own log says that it is not a
      member". If several old members are up, the cost is some extra elections.
      Until C-new is committed, the leader manages a cluster that it is not a member of. It replicates
      entries, but does not count itself.
      In these runs, "forever" means 1.2 s (ten election timeouts) without an acknowledged write. Two of the other variants recover
      in that time.
  sources: ["paper 6", "thesis 4.2.2"]
system:
  use: raftkv
  nodes: 2
  data: memory
  rules:
    preset: paper
    membership: single
    noop_on_election: true
    election_timeout: 60ms..120ms
    heartbeat_interval: 15ms
workload: { kind: register, clients: 4, rate: 100/s, keys: 2, mix: { write: 1 }, op-timeout: 150ms }
# Healing cannot bring a removed leader back into the cluster.
finish: as-is
procedures:
  removes-itself:
    takes: [L, F]
    steps:
      - let: { begun: commit(L) }
      - wait: commit(L) > begun
      - hold-messages: { type: append-entries, from: L, to: F }
        label: entries
      - parallel:
          - - remove-member: { at: L, node: L, expect: any }
          - - wait: config(L) = {F}
            - timers: { nodes: [n1, n2], elections: armed }
              label: removed
            # Two election timeouts.
            - wait: elapsed(removed) >= 240ms
            - release-messages: entries
              label: released
            - wait: elapsed(released) >= 1400ms
steps:
  - wait: leader() != none
  - timers: manual
  - if: leader() = n1
    then:
      - call: removes-itself
        with: { L: n1, F: n2 }
    else:
      - call: removes-itself
        with: { L: n2, F: n1 }
checks: [linearizable, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: on-commit
    rules: { step_down_when_removed: on_commit }
    expect: { live: { within: 1200ms, after: released } }
  # The leader steps down and is elected again, because n2 cannot win. Then it commits its removal.
  - cell: on-append
    rules: { step_down_when_removed: on_append }
    expect: { live: { within: 1200ms, after: released } }
  - cell: on-append-strict
    rules: { step_down_when_removed: on_append_strict }
    expect: { stalls: { for: 1200ms, after: released } }
  - cell: may-not-campaign
    rules: { step_down_when_removed: on_append, campaign_when_not_in_config: false }
    expect: { stalls: { for: 1200ms, after: released } }
