# The leader removes itself, and the entry does not reach the other for a while. What may it do until then?
# What must be seen: whoever gives up at once has to be elected again to commit its removal; whoever may not be, stops everything.
version: 1
name: remove-leader-step-down
question:
  group: G
  asked: [S1-026]
  zh: "如果 C-new 不包含 Leader，使 Leader 在其日志存储了 C-new 时就立即下台，这种方法可能发生的最坏情况是什么？"
  en: "If C-new does not contain the leader and it steps down as soon as C-new is in its log: what is the worst case?"
  answer:
    zh: "最坏是永远停住：只有它的日志里有 C-new，别人当选不了，而它一当选又下台。它不会造成不一致，只是失去活性；所以要等 C-new 提交之后再下台。"
    en: "The worst case is a cluster that stalls for ever: C-new is in its log only, nobody else can win, and whenever it wins it resigns. Nothing becomes inconsistent; so it steps down only when C-new is committed."
  why:
    zh: |
      两个节点去掉 leader n1：C-new 只在 n1 上。n2 仍按旧配置需要 n1 的票，而 n1 的日志更新，不投给
      它。必须由 n1 当选并把 C-new 发给 n2。
      如果规则是“日志说自己不是成员就不能参选”，也是同样的结果。旧成员多而且都在时，通常只是多几次选
      举。
      在这段时间里，leader 管理着不包含自己的集群：它复制日志，但计数时不算自己。
      运行里的“永远”是 1.2 秒（十个选举超时）没有写被确认；两个对照格在这段时间里都恢复了。
    en: |
      Two nodes, the leader n1 is removed, and C-new is only at n1. n2 counts by the old configuration
      and needs n1's vote, which n1 refuses as its log is newer. n1 must win and send C-new to n2.
      A rule "who is not a member by its own log may not campaign" ends alike. With several old
      members that are up it costs some elections.
      Meanwhile the leader manages a cluster that it is not in: it replicates, and does not count
      itself.
      In these runs, "for ever" is 1.2 s without a write, or ten election timeouts. Two other cells recover in that time.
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
# A removed leader is no part of what could be healed.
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
  # It gives up, is elected again, because n2 cannot be, and commits its removal then.
  - cell: on-append
    rules: { step_down_when_removed: on_append }
    expect: { live: { within: 1200ms, after: released } }
  - cell: on-append-strict
    rules: { step_down_when_removed: on_append_strict }
    expect: { stalls: { for: 1200ms, after: released } }
  - cell: may-not-campaign
    rules: { step_down_when_removed: on_append, campaign_when_not_in_config: false }
    expect: { stalls: { for: 1200ms, after: released } }
