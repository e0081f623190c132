# A committed command panics when it is applied, on every node or on only one.
# What must be seen: nodes stop, and stop again after each restart. Or replicas skip the entry, either all in the same
# way or not.
version: 1
name: poison-entry
question:
  group: P
  asked: []
  zh: "一条使应用崩溃的日志会怎样？"
  en: "What happens when applying an entry causes a panic?"
  answer:
    zh: "一条应用时会引发 panic 的日志会让每个副本都崩溃，重启后再崩溃：安全但停住。所有副本都确定地跳过它可以恢复；只有一个跳过则与别人不同，不安全。"
    en: "An entry that causes a panic when it is applied crashes every replica, and does so again after each restart. The cluster is safe, but stalled. If all replicas skip the entry in the same way, service returns. If only one skips it, that replica differs from the others, which is unsafe."
  why:
    zh: |
      已提交的日志不能从日志里删除，只能让应用对它给出确定的结果，例如一个错误。
      所以命令要在提出之前检查，应用时的失败要作为结果返回，而不是崩溃。
    en: |
      You cannot remove a committed entry from the log. Applying it has to give a deterministic result, such
      as an error.
      So check commands before you propose them. If applying a command fails, return the failure as a result
      instead of panicking.
  sources: ["derived from paper 2"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, heartbeat_interval: 20ms, periodic_hash_check: on }
procedures:
  # Every node that applies the entry stops. After each restart, it stops again as soon as it knows that the entry is
  # committed.
  everywhere-and-stops:
    steps:
      - begin: { poison: { at: n1, key: p, value: 1, timeout: 300ms }, as: w }
      - wait: exited(n1)
        label: stopped
      - parallel:
          - - repeat: 30
              do:
                - put: { key: k, value: 2, timeout: 100ms, expect: [failed, unknown], as: asked }
                - wait: acked(asked)
                  within: 25ms
                  else: []
          - - repeat: 3
              do:
                - for-each: { M: nodes() }
                  do:
                    - if: exited(M)
                      then:
                        - start: M
                # A node that can win stops as soon as it knows which entries are committed.
                - repeat: 5
                  until: exited(n1) or exited(n2) or exited(n3)
                  do:
                    - for-each: { N: nodes() }
                      do:
                        - if: running(n1) and running(n2) and running(n3)
                          then:
                            - campaign: { node: N, expect: any }
                            - wait: exited(n1) or exited(n2) or exited(n3)
                              within: 200ms
                              else: []
      - put: { key: k, value: 3, timeout: 100ms, expect: [failed, unknown] }
        label: over
  everywhere-and-is-left-out:
    steps:
      - poison: { at: n1, key: p, value: 1, timeout: 500ms }
      - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
        label: stopped
      - call: goes-on
  on-one-and-stops:
    steps:
      - poison: { at: n1, key: p, value: 1, only: n3, expect: ok }
      - wait: exited(n3)
        label: stopped
      - put: { at: n1, key: k, value: 2, expect: ok }
      - get: { at: n1, key: p, expect: ok }
        label: over
  on-one-and-is-left-out:
    steps:
      - poison: { at: n1, key: p, value: 1, only: n3, expect: ok }
      - wait: applied(n2) = applied(n1) and applied(n3) = applied(n1)
        label: stopped
      - campaign: n3
      - wait: role(n3) = leader@2
      - get: { at: n3, key: p, expect: ok }
      - call: goes-on
  goes-on:
    steps:
      - put: { key: k, value: 2, expect: ok }
      - get: { key: k, expect: ok, sees: 2 }
        label: over
      - put: { key: k, value: 3, expect: ok }
      - wait: event(n1, state, since = over) and event(n2, state, since = over) and event(n3, state, since = over)
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: converged()
  - call: ${{ story }}
finish: as-is
checks: [linearizable, state-hash-equal, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: everywhere-and-stops
    rules: { on_apply_panic: stop_node }
    values: { story: everywhere-and-stops }
    checks: [linearizable, log-matching, leader-completeness, state-machine-safety]
    expect:
      stalls: { for: 400ms, after: stopped, until: over }
      behaviour: { occurs: exits }
  - cell: everywhere-and-is-left-out
    rules: { on_apply_panic: skip_entry }
    values: { story: everywhere-and-is-left-out }
    expect: { live: { within: 1s, after: stopped, until: over } }
  - cell: on-one-and-stops
    rules: { on_apply_panic: stop_node }
    values: { story: on-one-and-stops }
    checks: [linearizable, log-matching, leader-completeness, state-machine-safety]
    expect: { behaviour: { occurs: exits, node: n3 } }
  - cell: on-one-and-is-left-out
    rules: { on_apply_panic: skip_entry }
    values: { story: on-one-and-is-left-out }
    expect: { violates: [linearizable, state-hash-equal] }
