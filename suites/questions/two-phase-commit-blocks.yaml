# Both participants have voted yes. The coordinator commits and crashes before its decision has reached both.
# What must be seen: a participant that waits blocks its key. A participant that guesses breaks the transaction.
version: 1
name: two-phase-commit-blocks
question:
  group: I
  asked: [S0-218]
  en: "What happens to the participants of a two-phase commit when its coordinator fails between the votes and the decision?"
  zh: "两阶段提交的协调者在投票之后、决定之前失效，参与者会怎样？"
  answer:
    en: "If the coordinator of a two-phase commit fails before its decision is known, a participant that voted yes can neither commit nor abort. It waits and keeps its locks until the coordinator returns. The solution is to keep the decision in a consensus log."
    zh: "两阶段提交的协调者在宣布决定之前失效时，投了赞成票的参与者既不能提交也不能回滚，只能持锁等待协调者恢复。解决办法是把协调者的决定放进共识日志。"
  why:
    en: |
      The coordinator may have committed or aborted, and a participant cannot tell which.
      Asking the other participants helps only if one of them has the decision. Other keys stay readable.
    zh: |
      协调者可能已经提交，也可能已经回滚，参与者无法区分。
      询问其他参与者，只在其中有人已收到决定时才有用。别的 key 仍然可读。
  sources: ["Gray and Lamport, Consensus on transaction commit"]
system: { use: two-phase-commit, nodes: 3, data: memory }
steps:
  - for-each: { P: "${{ deaf }}" }
    do:
      - drop-messages: { type: append-entries, from: n1, to: P }
  - put: { at: n1, key: x, value: 1, expect: ok }
  - wait: last_index(n2) = ${{ records }}
  - kill: n1
  - get: { at: n3, key: y, expect: ok }
    label: alone
  - get: { at: n3, key: x, timeout: 1200ms, expect: "${{ read }}" }
  # The locks survive a restart. The coordinator returns and announces its decision.
  - restart: [n2, n3]
    label: over
  - start: n1
  - get: { at: n2, key: x, expect: ok }
  - get: { at: n3, key: x, expect: ok }
op-timeout: 3s
finish: as-is
checks: [linearizable]
matrix:
  - cell: wait
    rules: { in_doubt: wait }
    values: { deaf: "{n3}", records: 2, read: failed }
    expect: { stalls: { for: 1s, of: reads, after: alone, until: over } }
  - cell: ask-and-one-knows
    rules: { in_doubt: ask_others }
    values: { deaf: "{n3}", records: 2, read: ok }
    expect: safe
  - cell: ask-and-nobody-knows
    rules: { in_doubt: ask_others }
    values: { deaf: "{n2, n3}", records: 1, read: failed }
    expect: { stalls: { for: 1s, of: reads, after: alone, until: over } }
  - cell: guess
    rules: { in_doubt: abort }
    values: { deaf: "{n3}", records: 2, read: ok }
    expect: { violates: [linearizable] }
