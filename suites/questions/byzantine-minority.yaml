# One node lies. Messages have a MAC and commands have a hash chain, unless a cell switches that off.
# What must be seen: each lie of a member harms a client. The defences stop only an outsider and a flipped bit.
version: 1
name: byzantine-minority
question:
  group: I
  asked: [S0-122, S2-004, S2-028]
  en: "What can one lying node do to Raft?"
  zh: "一个说谎（拜占庭）的节点能对 Raft 做什么？"
  answer:
    en: "One lying node can break every guarantee of Raft. A double vote gives two leaders, and a false acknowledgement loses a committed write. Authentication stops outsiders, but only a BFT protocol with 3f+1 nodes stops a lying member."
    zh: "一个说谎的节点就能破坏 Raft 的所有保证：投两票会产生两个 leader，虚假的确认会丢掉已提交的写。认证只能挡住外人；要挡住说谎的成员，得用 3f+1 个节点的 BFT 协议。"
  why:
    en: |
      With three nodes, two majorities may share only the liar. With four nodes, they also share an honest
      node, which stops a double vote.
      A fourth node does not stop a forged entry, because Raft never asks a leader for a proof. BFT protocols
      do.
    zh: |
      三个节点时，两个多数派的交集可能只有说谎者。四个节点时交集里还有一个诚实节点，所以重复投票不再奏效。
      但第四个节点挡不住伪造的日志，因为 Raft 从不要求 leader 出示证明；BFT 协议才会。
  sources: ["paper 2", "Castro and Liskov 1999"]
system: { use: byzantine-raft, nodes: 3, data: memory, rules: { election_timer: manual } }
procedures:
  turn:
    takes: [node]
    steps:
      - restart: { node: node, rules: "${{ liar }}" }
  # n1 and n2 cannot reach each other, and both campaign for term 1.
  two-candidates:
    steps:
      - cut: n1 <-> n2
      - call: turn
        with: { node: n3 }
      - campaign: n1
      - wait: role(n1) = leader@1
      - put: { at: n1, key: x, value: 1, expect: ok }
      - campaign: n2
      - wait: role(n2) = leader@1
        within: 400ms
        then:
          - get: { at: n2, key: x, expect: ok }
        else:
          - assert: term(n2) = 1
  only-copy:
    steps:
      - cut: n1 <-> n2
      - call: turn
        with: { node: n3 }
      - elect: n1
      - put: { at: n1, key: x, value: 1, expect: ok }
      - kill: n1
      - elect: [n2, n3]
      - get: { at: leader(), key: x, expect: ok }
  old-leader:
    steps:
      - call: turn
        with: { node: n3 }
      - call: write
      - cut: n1 <-> n2
      - elect: n2
      - put: { at: n2, key: x, value: 2, expect: ok }
      - get: { at: n1, key: x }
  # The forger sends messages as soon as it starts.
  forgery:
    steps:
      - call: write
      - call: turn
        with: { node: n3 }
      - wait: last_index(n1) > last_index(n3)
        within: 400ms
        else: []
      - elect: n1
      - get: { at: n1, key: x, expect: ok }
  # The leader's copies for n2 are damaged.
  damage:
    steps:
      - call: turn
        with: { node: n1 }
      - elect: n1
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: last_index(n2) = last_index(n1)
        within: 200ms
        else: []
      - kill: n1
      - elect: [n2, n3]
      - get: { at: leader(), key: x, expect: ok }
  write:
    steps:
      - elect: n1
      - put: { at: n1, key: x, value: 1, expect: ok }
      - wait: last_index(n2) = last_index(n1) and last_index(n3) = last_index(n1)
steps:
  - call: ${{ story }}
op-timeout: 3s
finish: as-is
checks: [linearizable]
matrix:
  - cell: honest-vote
    values: { story: two-candidates, liar: { byzantine: none } }
    expect: safe
  - cell: double-vote
    values: { story: two-candidates, liar: { byzantine: double_vote } }
    expect: { violates: [linearizable] }
  - cell: double-vote-of-4
    nodes: 4
    values: { story: two-candidates, liar: { byzantine: double_vote } }
    expect: safe
  - cell: honest-ack
    values: { story: only-copy, liar: { byzantine: none } }
    expect: safe
  - cell: false-ack
    values: { story: only-copy, liar: { byzantine: lie_ack } }
    expect: { violates: [linearizable] }
  - cell: honest-term
    values: { story: old-leader, liar: { byzantine: none } }
    expect: safe
  - cell: old-term
    values: { story: old-leader, liar: { byzantine: stale_term_replay } }
    expect: { violates: [linearizable] }
  - cell: forged-entry
    values: { story: forgery, liar: { byzantine: forge_entry } }
    expect: { violates: [linearizable] }
  - cell: forged-entry-of-4
    nodes: 4
    values: { story: forgery, liar: { byzantine: forge_entry } }
    expect: { violates: [linearizable] }
  - cell: outsider-and-mac
    rules: { rpc_auth: mac }
    values: { story: forgery, liar: { byzantine: forge_entry, rpc_key: guessed } }
    expect: safe
  - cell: outsider
    rules: { rpc_auth: none }
    values: { story: forgery, liar: { byzantine: forge_entry, rpc_key: guessed } }
    expect: { violates: [linearizable] }
  - cell: flipped-bit-and-chain
    rules: { entry_hash_chain: on }
    values: { story: damage, liar: { byzantine: flip_bit } }
    expect: safe
  - cell: flipped-bit
    rules: { entry_hash_chain: off }
    values: { story: damage, liar: { byzantine: flip_bit } }
    expect: { violates: [linearizable] }
