# The leader of five nodes is cut off from the others. Some clients talk only to this leader.
# What must be seen: the paper's leader keeps leading without followers, and its clients wait. With CheckQuorum it steps
# down and tells them.
version: 1
name: leader-loses-majority
question:
  group: B
  asked: [S0-061]
  zh: "主节点一直收不到大部分从节点的心跳回复会怎样。"
  en: "What happens if the leader never gets heartbeat replies from most followers?"
  answer:
    zh: "按照 Raft 论文，收不到多数派回应的 leader 会一直以为自己是 leader，但什么也提交不了；加上 CheckQuorum，一个选举超时内没有多数派回应就下台，客户端可以换地方。"
    en: "In the Raft paper, a leader that gets no replies from a majority keeps believing that it leads, but it commits nothing. With CheckQuorum, it steps down after an election timeout without replies from a majority. Its clients then move to another node."
  why:
    zh: |
      这是为了客户端的活性，不是为了安全：没有它，固定连着旧 leader 的写会一直挂到网络恢复，结果未知。
      即使有它，新旧 leader 也会并存一小段时间，所以线性一致的读仍需要 ReadIndex 或 lease。
    en: |
      CheckQuorum gives clients liveness. It is not needed for safety. Without it, clients that stay with the
      old leader wait until the network is back, and their writes have unknown outcomes.
      Even with CheckQuorum, the old and the new leader coexist for a while. So linearizable reads still need
      ReadIndex or a lease.
  sources: ["thesis 6.2"]
system:
  use: raftkv
  nodes: 5
  data: memory
  # The timeouts are long enough for a busy machine, so the others keep the leader that they elect.
  rules: { preset: paper, election_timer: manual, election_timeout: 200ms..400ms, heartbeat_interval: 25ms }
steps:
  - campaign: n1
  - wait: role(n1) = leader@1
  - put: { at: n1, key: k, value: 1, expect: ok }
  - wait: converged()
  - isolate: n1
    label: cut
  - timers: armed
  - begin: { put: { at: n1, key: k, value: 2, timeout: 4s }, as: w }
  # In both cells, the others elect their own leader.
  - wait: leader() != none and leader() != n1
  - let: { L: leader() }
  - put: { at: L, key: j, value: 1, expect: ok }
  # n1 keeps its clients waiting either until it steps down, or for as long as it is cut off.
  - wait: ${{ end }}
  - heal: all
    label: over
checks: [linearizable, lost-commits, vote-once, election-safety, log-matching, leader-completeness, state-machine-safety]
matrix:
  - cell: paper
    rules: { check_quorum: off }
    values: { end: elapsed(cut) >= 800ms and role(n1) = leader@1 and pending(w) }
    expect:
      behaviour:
        - { never: follows, node: n1, after: cut, until: over }
        - { occurs: elected, after: cut, until: over }
  - cell: check-quorum
    rules: { check_quorum: on }
    values: { end: role(n1) != leader and not pending(w) }
    expect:
      behaviour:
        - { occurs: follows, node: n1, term: 1, after: cut, until: over }
        - { occurs: elected, after: cut, until: over }
