# n3 is at term 1, while the other two nodes have reached term 5. Then one of them crashes, and only n2 and n3 are left.
# What must be seen: the refusal of a pre-vote carries the larger term. So n3 catches up, and one of the two is elected.
version: 1
name: prevote-lower-term-stuck
question:
  group: P
  asked: []
  zh: "PreVote 下 term 较低的节点和 term 较高的节点互相忽略，会卡住吗？"
  en: "Can nodes of lower and higher terms ignore each other's pre-votes for ever?"
  answer:
    zh: "节点若对低 term 的 pre-vote 不作回答，term 不同的节点就可能一直互相忽略：双方都凑不齐多数。拒绝时带上自己的 term，让对方跟上，就能恢复。"
    en: "Nodes with different terms can ignore each other's pre-votes for ever, if a node simply does not answer a pre-vote with a lower term. Then neither node gets a majority. The fix is a refusal that carries the larger term, so the other node can catch up."
  why:
    zh: |
      例如 C 被隔离时 term 是 1，A、B 到了 5；C 回来而 B 失效，只剩 A 和 C。C 的请求因 term 低被 A 丢
      弃；C 同意 A 的回复带着 C 自己的低 term，又被 A 当作过期的消息丢弃。
      只影响活性。
    en: |
      For example, C is cut off at term 1 while A and B reach term 5. C returns just as B fails. A drops C's
      requests because of their low term. C grants A's pre-vote, but the reply carries C's own low term. So A
      drops that reply as out of date.
      This affects only liveness.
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
  # This decides whether n3 gets replies from n2, and whether n2 gets replies from n3.
  - if: ${{ answers }} = 0
    then:
      - drop-messages: { type: pre-vote-reply, to: n2 }
      - drop-messages: { type: pre-vote-reply, to: n3 }
  # Wait until both nodes have forgotten that they heard a leader.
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
  # This simulates nodes that do not answer requests with a lower term, and ignore replies with a lower term.
  - cell: unanswered
    values: { answers: 0 }
    expect: { behaviour: { never: elected, after: begun, until: over } }
