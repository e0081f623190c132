# n2 has voted for n1. It crashes halfway through the write that replaces this vote with the next term. n3 has seen neither term,
# and asks n2 for its vote.
# What must be seen: if a new copy is written and then replaces the old one, the state is either old or new. If it is overwritten
# in place, it may be neither. Half the digits of a large term are a much earlier term.
version: 1
name: hard-state-torn
question:
  group: P
  asked: []
  zh: "写 term 和 votedFor 的过程中崩溃会怎样？"
  en: "What if a node crashes while it writes its term and vote?"
  answer:
    zh: "只要 term 和选票是原子地写入的（写新的，fsync，再切换），写到一半崩溃就是安全的：留下的要么是旧状态，要么是新状态。原地覆盖可能留下半个 term 或没有选票，节点会投两次票或无法启动。"
    en: "A crash while a node writes its term and vote is safe if that write is atomic (write a new copy, fsync, switch). The node then has either the old or the new state. Overwriting in place may leave half a term or no vote. The node then votes twice or cannot start."
  why:
    zh: |
      旧值是安全的，因为落盘之前没有发出过投票的回复。
      带校验和的追加日志也可以：把 term 和选票当作记录追加，末尾写了一半就忽略它。
      覆盖时写到哪里断开要看运气：断在 term 之后只丢了还没告诉任何人的选票，断在数字中间就退回到很早的 term。
    en: |
      The old values are safe, because the node sent no vote before the new values were durable.
      An append-only log with checksums works too. The term and vote are records in it, and a half-written
      last record is ignored.
      If you overwrite in place, the result depends on where the write happens to stop. If it stops after the
      term, the node loses only a vote that it has not sent to anyone. If it stops between the digits of the
      term, the node falls back to a much earlier term.
  sources: ["thesis 3.8"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  # The first terms have one digit.
  young:
    steps:
      - assert: term(n1) = 0 and term(n3) = 0
  # This cluster has had many elections.
  old:
    steps:
      - kill: [n1, n3]
      - edit-hard-state: { node: n1, term: 10000, voted-for: none }
      - edit-hard-state: { node: n3, term: 10000, voted-for: none }
      - start: [n1, n3]
steps:
  - cut: n1 <-> n3
  - call: ${{ cluster }}
  # The log has no entries, because they would tell n2 the term that it has forgotten.
  - elect: n1
  - let: { t: term(n1) }
  - wait: voted_for(n2) = t/n1
  # n1 campaigns for the next term, and n2 crashes when half of the new state is in its file.
  - crash-at: { node: n2, point: hard_state_mid_write }
  - restart: n1
  - repeat: 5
    until: exited(n2)
    do:
      - campaign: { node: n1, expect: any }
      - wait: exited(n2)
        within: 300ms
        else: []
  # The requests of n1 must not be answered later.
  - isolate: n1
  - start: n2
  # n3 either gets the vote for the term that n1 led, or learns of a later term.
  - repeat: 10
    until: voted_for(n2) = t/n3 or term(n3) > t
    do:
      - campaign: { node: n3, expect: any }
      - wait: voted_for(n2) = t/n3 or term(n3) > t
        within: 200ms
        else: []
  - if: voted_for(n2) = t/n3
    then:
      - wait: role(n3) = leader
      - put: { at: n3, key: k, value: 3, expect: ok }
  - heal: all
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: atomic
    rules: { hard_state_write: atomic }
    values: { cluster: old }
    expect: safe
  - cell: in-place
    rules: { hard_state_write: in_place }
    values: { cluster: old }
    expect: { violates: [lost-commits, linearizable, vote-once, election-safety, log-matching, state-machine-safety, leader-completeness] }
  # The first half of this write contains the whole term.
  - cell: in-place-and-the-term-is-whole
    rules: { hard_state_write: in_place }
    values: { cluster: young }
    expect: safe
