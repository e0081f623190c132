# n2 has voted for n1, and dies while it replaces that by the next term: half of the write is there. n3 has heard of neither term
# and asks it for its vote.
# What must be seen: what is written anew and then takes the place of the old is old or new; what is overwritten may be neither,
# and half of a long term is a term of long ago.
version: 1
name: hard-state-torn
question:
  group: P
  asked: []
  zh: "写 term 和 votedFor 的过程中崩溃会怎样？"
  en: "What if a node crashes while it writes its term and vote?"
  answer:
    zh: "原子地写（写新的，fsync，再切换）就是要么旧要么新，都安全。原地覆盖可能留下半个 term 或没有选票，节点会投两次票或无法启动。"
    en: "Written atomically (write anew, fsync, switch) it is either old or new, both safe. Overwritten in place it may leave half a term or no vote, and the node votes twice or cannot start."
  why:
    zh: |
      旧值是安全的，因为落盘之前没有发出过投票的回复。
      带校验和的追加日志也可以：把 term 和选票当作记录追加，末尾写了一半就忽略它。
      覆盖时写到哪里断开要看运气：断在 term 之后只丢了还没告诉任何人的选票，断在数字中间就退回到很早的 term。
    en: |
      The old values are safe, because no vote was sent before the new ones were durable.
      An appended log with checksums does as well: term and vote are records, and a half-written last
      one is ignored.
      With overwriting it is luck where the write ends: behind the term only a vote is lost that nobody
      was told of; between its digits the node is back in a term of long ago.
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
  # There are no entries: they would tell n2 the term that it has forgotten.
  - elect: n1
  - let: { t: term(n1) }
  - wait: voted_for(n2) = t/n1
  # n1 stands for the next term, and n2 dies when half of that is in its file.
  - crash-at: { node: n2, point: hard_state_mid_write }
  - restart: n1
  - repeat: 5
    until: exited(n2)
    do:
      - campaign: { node: n1, expect: any }
      - wait: exited(n2)
        within: 300ms
        else: []
  # What n1 asked for is not to be answered later.
  - isolate: n1
  - start: n2
  # n3 may have the vote of the term that n1 led, or comes to hear of a later one.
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
  # Half of this write has all of the term.
  - cell: in-place-and-the-term-is-whole
    rules: { hard_state_write: in_place }
    values: { cluster: young }
    expect: safe
