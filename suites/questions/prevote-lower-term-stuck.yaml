# n3 is at term 1 while the two others have come to term 4; then one of them dies, and only n2 and n3 are left.
# What must be seen: the refusal of a rehearsal carries the larger term, so that n3 catches up and one of them is elected.
version: 1
name: prevote-lower-term-stuck
question:
  group: P
  asked: []
  zh: "PreVote 下 term 较低的节点和 term 较高的节点互相忽略，会卡住吗？"
  en: "Can nodes of lower and higher terms ignore each other's pre-votes for ever?"
  answer:
    zh: "若对低 term 的 pre-vote 只是不回答，会：双方都凑不齐多数。拒绝时带上自己的 term，让对方跟上，就能恢复。"
    en: "If a pre-vote of a lower term is just not answered, yes: neither finds a majority. A refusal that carries the larger term lets the other catch up, and it is resolved."
  why:
    zh: |
      例如 C 被隔离时 term 是 1，A、B 到了 5；C 回来而 B 失效，只剩 A 和 C。C 的请求因 term 低被 A 丢
      弃；C 同意 A 的回复带着 C 自己的低 term，又被 A 当作过期的消息丢弃。
      只影响活性。
    en: |
      Example: C is cut off at term 1 while A and B reach 5; C returns as B fails. A drops C's
      requests for their low term; C's consent to A carries C's own low term, and A drops it as out of
      date.
      Only liveness is at stake.
  sources: ["etcd issue 8243"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, pre_vote: full, election_timer: manual, noop_on_election: false }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: log(n2) = [1] and log(n3) = [1]
  - kill: [n1, n2]
  - edit-hard-state: { node: n2, term: 5, voted-for: none }
  - start: n2
  - assert: term(n2) = 5 and term(n3) = 1
    label: begun
  # What n3 gets as an answer, and n2 the other way round.
  - if: ${{ answers }} = 0
    then:
      - drop-messages: { type: pre-vote-reply, to: n2 }
      - drop-messages: { type: pre-vote-reply, to: n3 }
  # Longer than either remembers to have heard a leader.
  - wait: elapsed(begun) >= 350ms
  - repeat: 3
    do:
      - for-each: { N: [n2, n3] }
        do:
          - campaign: { node: N, expect: any }
          - wait: event(any, role, role = pre_candidate, since = begun)
          - wait: role(N) = leader
            within: 100ms
            else: []
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: refusals-carry-the-term
    values: { answers: 1 }
    expect: { behaviour: { occurs: elected, after: begun, until: over } }
  # As if a lower term were not answered, and an answer of a lower term not listened to.
  - cell: unanswered
    values: { answers: 0 }
    expect: { behaviour: { never: elected, after: begun, until: over } }
