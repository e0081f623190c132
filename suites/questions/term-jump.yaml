# One node's term is set to a number near the integer limit, and elections continue from there.
# What must be seen: each jump costs one election and does no harm. No term is mistaken for a smaller one.
version: 1
name: term-jump
question:
  group: P
  asked: []
  zh: "一个节点的 term 被改成极大的值（接近整数上限）会怎样？"
  en: "What if a node's term is set to a huge value, near the largest integer?"
  answer:
    zh: "很大的 term 本身是安全的，只引起一次选举。到达上限时必须拒绝再加，不能回绕：回绕之后旧的 term 会显得更新。"
    en: "A large term is safe and costs one election. At the limit, a node must refuse to increment its term and must not wrap around. After a wraparound, old terms look newer."
  why:
    zh: |
      term 只用来比较大小，跳过多少个都没有关系；它也会传给所有节点。
      这里跑的是 2^62，以及越过有符号整数的上限 2^63-1。到了 2^64-1 就没有下一个 term，节点不再参选，
      leader 一死集群就停住，要人工处理；正常运行下用不完，所以那说明磁盘或内存坏了。
    en: |
      Terms are only compared, so it does not matter how many are skipped. The large term spreads to all
      nodes.
      This suite tests 2^62, and the step beyond 2^63-1, the largest signed integer. After 2^64-1 there is no
      next term, so no node campaigns any more. Once the leader dies, an operator has to step in. Normal
      operation never reaches that term, so it indicates a damaged disk or damaged memory.
  sources: ["derived from paper 5.1"]
system:
  use: raftkv
  nodes: 3
  data: memory
  rules: { preset: paper, election_timer: manual, noop_on_election: false }
procedures:
  another:
    steps:
      - campaign: n1
      - wait: role(n1) = leader
      - put: { at: n1, key: k, value: 3, expect: ok }
      - get: { at: n1, key: k, expect: ok, sees: 3 }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: log(n2) = [1] and log(n3) = [1]
  - kill: n3
  - edit-hard-state: { node: n3, term: "${{ jump }}", voted-for: none }
  - start: n3
  # n3's replies make n1 step down once. n2 learns of the term through its own vote request.
  - wait: term(n1) = ${{ jump }} and role(n1) = follower
  - elect: n2
  - put: { at: n2, key: k, value: 2, expect: ok }
  - get: { at: n2, key: k, expect: ok, sees: 2 }
  - wait: log(n1) = log(n2) and log(n3) = log(n2)
  - assert: term(n2) = ${{ last }}
  - call: ${{ then }}
finish: as-is
checks: [linearizable, vote-once, election-safety, term-monotonic, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: term-of-2-to-the-62
    values: { jump: 4611686018427387904, last: 4611686018427387905, then: another }
    expect:
      behaviour:
        - { occurs: elected, node: n2, term: 4611686018427387905 }
        - { occurs: elected, node: n1, term: 4611686018427387906 }
  # The next term needs the bit that is the sign bit in a signed integer.
  - cell: last-signed-term
    values: { jump: 9223372036854775806, last: 9223372036854775807, then: another }
    expect:
      behaviour:
        - { occurs: elected, node: n2, term: 9223372036854775807 }
        - { occurs: elected, node: n1, term: 9223372036854775808 }
